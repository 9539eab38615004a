/*
 * A template is interpreted straight from its text. Branches that are not taken are read all the
 * same, without calling their functions, which is also how the syntax is checked.
 */
#include <math.h>
#include "base/assert.h"
#include "base/order.h"
#include "base/unquote.h"
#include "logql/labels.h"
#include "logql/template/functions.h"
#include "line/text.h"

enum { DEPTH_MAX = 32, VARIABLES_MAX = 32, WORK_MAX = 64 << 20, ACTION_WORK = 1024 };
/* Enough for a loop over a record's labels, or over a list in its text. */
enum { RECORD_WORK = 64 * ACTION_WORK, LABEL_WORK = 8 * ACTION_WORK, BYTE_WORK = 256 };

#define BLANKS    " \t\r\n"
#define WORD_ENDS BLANKS "|()}"
#define NAME_ENDS WORD_ENDS ",.:=\"`"
#define EMPTY     RW_STR_LIT("")

/* The value of "$", and at first of ".". It is known by its address. */
static const char all_labels[] = "labels";

struct value {
    struct rw_str text;
    bool is_typed;
};

struct variable {
    struct rw_str name;
    struct value value;
};

struct interpreter {
    struct rw_logql_pipeline *pipeline;
    const char *at, *end;
    struct rw_buf out;
    bool skips;                                  /* this branch is not taken */
    enum jump { NO_JUMP, CONTINUE, BREAK } jump; /* skips the rest of a range's body */
    struct value dot;
    struct variable variables[VARIABLES_MAX];
    int n_variables, depth, open_ranges;
};

static struct value string_of(struct rw_str text)
{
    return (struct value){text, false};
}

static struct value give_up(struct interpreter *t, const char *problem)
{
    if (!t->pipeline->failure)
        t->pipeline->failure = problem;
    t->at = t->end;
    return string_of(EMPTY);
}

void rw_logql_allow_work(struct rw_logql_pipeline *p, int64_t bytes)
{
    const int64_t labels = (int64_t)(p->n_labels + p->n_skipped);
    const int64_t allowed = RECORD_WORK + labels * LABEL_WORK + bytes * BYTE_WORK;
    p->work = rw_max(rw_min(p->work, WORK_MAX) - allowed, 0);
}

bool rw_logql_count_work(struct rw_logql_pipeline *p, int64_t bytes)
{
    p->work += bytes;
    if (p->work > WORK_MAX && !p->failure)
        p->failure = "a template takes too many steps: use fewer loops, or shorter texts";
    if (p->stop && atomic_load_explicit(p->stop, memory_order_relaxed))
        p->failure = "the query was stopped";
    return !p->failure;
}

static void count_work(struct interpreter *t, int64_t bytes)
{
    if (!rw_logql_count_work(t->pipeline, bytes))
        t->at = t->end;
}

static bool take_token(struct interpreter *t, const char *token)
{
    size_t n = strlen(token);
    t->at += strspn(t->at, BLANKS);
    if (strncmp(t->at, token, n) != 0 || (rw_text_is_word(*token) && rw_text_is_word(t->at[n])))
        return false;
    t->at += n;
    return true;
}

static bool at_string(const struct interpreter *t)
{
    const char next = t->at[strspn(t->at, BLANKS)];
    return next == '"' || next == '`';
}

static struct rw_str keep_text(struct interpreter *t, struct rw_buf *take_text)
{
    struct rw_str text =
        rw_logql_copy(t->pipeline, rw_text_of(rw_slice(take_text->p, take_text->n)));
    if (take_text->failed || take_text->n > RW_LOGQL_TEXT_MAX || t->pipeline->failure)
        give_up(t, "a template makes a text of more than 4 MiB");
    count_work(t, text.n);
    rw_buf_deinit(take_text);
    return text;
}

static struct rw_str take_name(struct interpreter *t)
{
    const char *from = t->at;
    while (*t->at && !strchr(NAME_ENDS, *t->at))
        t->at++;
    return rw_text_between(from, t->at);
}

static struct variable *find_variable(struct interpreter *t, struct rw_str name)
{
    int i = t->n_variables - 1;
    while (i > 0 && !rw_str_eq(t->variables[i].name, name))
        i--;
    if (i == 0 && name.n)
        give_up(t, "a $variable is not declared");
    return &t->variables[i];
}

static void declare_variable(struct interpreter *t, struct rw_str name, struct value value)
{
    if (t->n_variables == VARIABLES_MAX)
        give_up(t, "it has too many variables");
    else if (name.n > 0)
        t->variables[t->n_variables++] = (struct variable){name, value};
}

/* ---- expressions ---- */

static struct value evaluate_chain(struct interpreter *t);
static struct value evaluate_operand(struct interpreter *t);

static const struct rw_template_function *take_function(struct interpreter *t)
{
    static const struct rw_template_function *const tables[] = {
        rw_template_texts, rw_template_numbers, rw_template_times, rw_template_alerts};
    const size_t n_tables = RW_COUNT(tables) - (t->pipeline->alert.n == 0);
    t->at += strspn(t->at, BLANKS);
    for (size_t i = 0; i < n_tables && rw_text_is_word(*t->at); i++)
        for (const struct rw_template_function *f = tables[i]; f->name; f++)
            if (*t->at == f->name[0] && take_token(t, f->name))
                return f;
    return NULL;
}

static void add_argument(struct rw_template_call *c, struct value value)
{
    c->typed[c->n] = value.is_typed;
    c->args[c->n++] = value.text;
}

static struct value apply_function(struct interpreter *t, const struct rw_template_function *f,
                                   struct rw_template_call *c)
{
    if (!t->skips)
        f->apply(c);
    return (struct value){keep_text(t, &c->out), c->is_typed};
}

/* `piped` becomes the last argument; null: there is none. */
static struct value call_function(struct interpreter *t, const struct rw_template_function *f,
                                  struct value piped)
{
    struct rw_template_call c = {.pipeline = t->pipeline, .variant = f->variant};
    while (f->arity && c.n < RW_TEMPLATE_ARGUMENTS_MAX &&
           !strchr("|)}", *(t->at += strspn(t->at, BLANKS))) && strncmp(t->at, "-}", 2) != 0)
        add_argument(&c, evaluate_operand(t));
    if (piped.text.p)
        add_argument(&c, piped);
    if (f->arity < 0 ? c.n < -f->arity : c.n != f->arity)
        return give_up(t, "a function has the wrong number of arguments");
    if (c.n == 2 && c.args[0].p == all_labels && !strcmp(f->name, "index"))
        return string_of(rw_logql_label(t->pipeline, c.args[1]));
    return apply_function(t, f, &c);
}

/* After a call or a bracket: .Hour, or .Format "15:04". */
static struct value call_methods(struct interpreter *t, struct value value)
{
    while (*t->at == '.' && (value.text.n == 0 || rw_text_is_digit(value.text.p[0]))) {
        const struct rw_template_function *f = rw_template_time_methods;
        const char *before = t->at++;
        while (f->name && !take_token(t, f->name))
            f++;
        struct rw_template_call c = {.pipeline = t->pipeline, .variant = f->variant};
        if (f->arity > 1 && at_string(t))
            add_argument(&c, evaluate_operand(t));
        add_argument(&c, value);
        if (c.n != f->arity) {
            t->at = before;
            break;
        }
        value = value.text.n ? apply_function(t, f, &c) : value;
    }
    return value;
}

/* .a.b: a label, or a member of JSON. */
static struct value follow_fields(struct interpreter *t, struct value value)
{
    while (*t->at == '.') {
        t->at++;
        struct rw_str name = take_name(t);
        count_work(t, value.text.n);
        if (name.n && value.text.p == all_labels)
            value = string_of(rw_logql_label(t->pipeline, name));
        else if (name.n)
            value.text = rw_logql_json_part(t->pipeline, value.text, name, &value.is_typed);
    }
    count_work(t, value.text.n);
    return value;
}

static struct value evaluate_operand(struct interpreter *t)
{
    const struct rw_template_function *f = take_function(t);
    if (f)
        return f->arity ? give_up(t, "a call inside a call needs (brackets)")
                        : call_methods(t, call_function(t, f, string_of(RW_STR_NULL)));
    if (take_token(t, "__line__"))
        return follow_fields(t, string_of(t->pipeline->line));
    if (take_token(t, "$"))
        return follow_fields(t, find_variable(t, take_name(t))->value);
    if (take_token(t, "(")) {
        struct value value = evaluate_chain(t);
        return take_token(t, ")") ? follow_fields(t, call_methods(t, value))
                                  : give_up(t, "expected )");
    }
    if (at_string(t)) {
        struct rw_buf text = {0};
        if (!rw_unquote(&t->at, t->end, &text))
            give_up(t, "a string is not closed");
        return string_of(keep_text(t, &text));
    }
    struct rw_str word = {t->at, (int32_t)strcspn(t->at, WORD_ENDS)};
    if (*t->at == '.' && !rw_text_is_digit(t->at[1])) {
        /* The headers of Kafka records may have dots in their names. */
        const struct rw_search_field *label =
            t->dot.text.p == all_labels
                ? rw_logql_find_label(t->pipeline, (struct rw_str){word.p + 1, word.n - 1})
                : NULL;
        t->at += label ? word.n : 0;
        return follow_fields(t, label ? string_of(label->value) : t->dot);
    }
    t->at += word.n;
    if (isnan(rw_text_number(word)) && !rw_str_is(word, "true") && !rw_str_is(word, "false"))
        return give_up(t, "expected .label or a supported function");
    return (struct value){word, true};
}

static struct value evaluate_chain(struct interpreter *t)
{
    struct value value = string_of(RW_STR_NULL);
    if (++t->depth > DEPTH_MAX)
        return give_up(t, "it is nested too deeply");
    do {
        const struct rw_template_function *f = take_function(t);
        if (!f && value.text.p)
            give_up(t, "expected a supported function after |");
        value = f ? call_methods(t, call_function(t, f, value)) : evaluate_operand(t);
    } while (take_token(t, "|"));
    t->depth--;
    return value;
}

/* ---- actions ---- */

enum ending { END_OF_TEXT, END, ELSE };

static enum ending perform_block(struct interpreter *t, bool taken, struct value dot);

static void close_action(struct interpreter *t)
{
    if (take_token(t, "-}}"))
        t->at += strspn(t->at, BLANKS);
    else if (!take_token(t, "}}"))
        give_up(t, "expected }}");
}

/* Takes "$name SIGN" if that comes next. Null: it does not. */
static struct rw_str take_target(struct interpreter *t, const char *sign)
{
    const char *before = t->at;
    struct rw_str name = take_token(t, "$") ? take_name(t) : EMPTY;
    if (name.n && take_token(t, sign))
        return name;
    t->at = before;
    return RW_STR_NULL;
}

static void finish_branches(struct interpreter *t, enum ending ending, bool else_is_taken)
{
    if (ending == ELSE) {
        close_action(t);
        ending = perform_block(t, else_is_taken, t->dot);
    }
    if (ending != END)
        give_up(t, "expected {{end}}");
}

/* `with` is an `if` that also sets the dot. */
static void perform_choice(struct interpreter *t, bool sets_dot)
{
    enum ending ending;
    bool settled = false;
    do {
        const struct rw_str name = take_target(t, ":=");
        const struct value value = evaluate_chain(t);
        const bool is_true =
            value.text.p == all_labels || rw_template_is_true(value.text, value.is_typed);
        declare_variable(t, name, value);
        close_action(t);
        ending = perform_block(t, !settled && is_true, sets_dot ? value : t->dot);
        settled |= is_true;
    } while (ending == ELSE && take_token(t, sets_dot ? "with" : "if"));
    finish_branches(t, ending, !settled);
}

/* What `range` goes through: a JSON array or object, or the labels. */
struct items {
    bool are_labels;
    struct rw_json_value whole;
    struct rw_json_scan scan;
    size_t index;
};

static bool next_item(struct interpreter *t, struct items *items, struct variable *item)
{
    struct rw_logql_pipeline *p = t->pipeline;
    struct rw_json_value key, v;
    struct rw_buf index = {0};
    while (items->are_labels && items->index < p->n_labels) {
        const struct rw_search_field *label = &p->labels[items->index++];
        *item = (struct variable){label->name, string_of(label->value)};
        if (label->value.n)
            return true;
    }
    if (items->whole.kind == RW_JSON_OBJECT && !rw_json_next_member(&items->scan, &key, &v)) {
        item->name = rw_logql_json_text(p, &key);
    } else if (items->whole.kind == RW_JSON_ARRAY && !rw_json_next_element(&items->scan, &v)) {
        rw_buf_printf(&index, "%zu", items->index++);
        item->name = keep_text(t, &index);
    } else {
        return false;
    }
    item->value = (struct value){rw_logql_json_text(p, &v), v.kind != RW_JSON_STRING};
    return true;
}

/* Other lines may have a list there, so a query goes on. */
static void fail_range(struct interpreter *t)
{
    static const char why[] = "range needs a list, an object or the labels";
    if (t->pipeline->alert.n)
        give_up(t, why);
    else
        rw_template_fail(&(struct rw_template_call){.pipeline = t->pipeline}, why);
}

static void perform_range(struct interpreter *t)
{
    const struct rw_str key_name = take_target(t, ","), value_name = take_target(t, ":=");
    const struct rw_str list = evaluate_chain(t).text;
    struct items items = {.are_labels = list.p == all_labels, .scan = rw_json_scan(list, NULL)};
    struct variable item = {EMPTY, string_of(EMPTY)};
    enum ending ending;
    if (rw_json_next(&items.scan, &items.whole) == RW_OK && items.whole.kind >= RW_JSON_OBJECT)
        items.scan = rw_json_inside(&items.scan, &items.whole);
    else
        items.whole.kind = RW_JSON_NULL;
    if (items.whole.kind == RW_JSON_NULL && list.n > 0 && !t->skips)
        fail_range(t);
    close_action(t);
    const char *body = t->at;
    const int n_variables = t->n_variables;
    const bool any = !t->skips && next_item(t, &items, &item);
    bool goes_on;
    t->open_ranges++;
    do {
        t->at = body;
        declare_variable(t, key_name, (struct value){item.name, items.whole.kind == RW_JSON_ARRAY});
        declare_variable(t, value_name, item.value);
        ending = perform_block(t, any, item.value);
        t->n_variables = n_variables;
        count_work(t, t->at - body);
        goes_on = any && t->jump != BREAK && !t->pipeline->failure;
        if (any) {
            t->jump = NO_JUMP;
            t->skips = false;
        }
    } while (goes_on && next_item(t, &items, &item));
    t->open_ranges--;
    finish_branches(t, ending, !any);
}

static void perform_jump(struct interpreter *t, enum jump jump)
{
    if (t->open_ranges == 0)
        give_up(t, "{{break}} or {{continue}} is outside of {{range}}");
    if (!t->skips)
        t->jump = jump;
    t->skips = true;
}

static void print_text(struct interpreter *t, struct rw_str text)
{
    if (!t->skips)
        rw_logql_put_text(&t->out, text);
}

/* An alert's $labels, as Go prints a map. */
static void print_value(struct interpreter *t, struct value value)
{
    if (!t->pipeline->alert.n || !value.is_typed || !rw_text_begins(value.text, "{")) {
        print_text(t, value.text);
        return;
    }
    struct rw_json_scan scan = rw_logql_scan_labels(value.text);
    print_text(t, RW_STR_LIT("map["));
    bool is_first = true;
    for (struct rw_json_value k, v; rw_json_next_member(&scan, &k, &v) == RW_OK; is_first = false) {
        print_text(t, is_first ? EMPTY : RW_STR_LIT(" "));
        print_text(t, rw_logql_json_text(t->pipeline, &k));
        print_text(t, RW_STR_LIT(":"));
        print_text(t, rw_logql_json_text(t->pipeline, &v));
    }
    print_text(t, RW_STR_LIT("]"));
}

/* What is between "{{" and "}}". */
static void perform_action(struct interpreter *t)
{
    struct rw_str name;
    if (take_token(t, "/*")) {
        const char *close = strstr(t->at, "*/");
        t->at = close ? close + 2 : t->end;
    } else if (take_token(t, "if")) {
        perform_choice(t, false);
    } else if (take_token(t, "with")) {
        perform_choice(t, true);
    } else if (take_token(t, "range")) {
        perform_range(t);
    } else if (take_token(t, "break")) {
        perform_jump(t, BREAK);
    } else if (take_token(t, "continue")) {
        perform_jump(t, CONTINUE);
    } else if ((name = take_target(t, ":=")).p) {
        declare_variable(t, name, evaluate_chain(t));
    } else if ((name = take_target(t, "=")).p) {
        struct variable *v = find_variable(t, name);
        struct value value = evaluate_chain(t);
        v->value = t->skips ? v->value : value;
    } else {
        print_value(t, evaluate_chain(t));
    }
}

static enum ending perform_actions(struct interpreter *t)
{
    for (const char *open; (open = strstr(t->at, "{{"));) {
        struct rw_str before = rw_text_between(t->at, open);
        const bool trims = open[2] == '-' && strspn(open + 3, BLANKS);
        while (trims && before.n && strchr(BLANKS, before.p[before.n - 1]))
            before.n--;
        print_text(t, before);
        t->at = open + 2 + trims;
        count_work(t, t->open_ranges ? ACTION_WORK : 0); /* the others are as few as were written */
        if (take_token(t, "end"))
            return END;
        if (take_token(t, "else"))
            return ELSE;
        perform_action(t);
        close_action(t);
    }
    print_text(t, rw_text_between(t->at, t->end));
    return END_OF_TEXT;
}

static enum ending perform_block(struct interpreter *t, bool taken, struct value dot)
{
    const struct value outer_dot = t->dot;
    const int outer_variables = t->n_variables;
    const bool outer_skips = t->skips;
    t->depth++; /* evaluate_chain() checks it */
    t->dot = dot;
    t->skips |= !taken;
    const enum ending ending = perform_actions(t);
    t->depth--;
    t->dot = outer_dot;
    t->skips = outer_skips || t->jump != NO_JUMP;
    t->n_variables = outer_variables;
    return ending;
}

struct rw_str rw_template_interpret(struct rw_logql_pipeline *p, struct rw_str source, bool skips)
{
    const struct value labels = string_of(p->alert.n ? p->alert : (struct rw_str){all_labels, 0});
    struct interpreter t = {.pipeline = p,
                            .at = source.p,
                            .end = source.p + source.n,
                            .skips = skips,
                            .dot = labels,
                            .variables = {{.value = labels}},
                            .n_variables = 1};
    if (perform_actions(&t) != END_OF_TEXT)
        give_up(&t, "{{end}} or {{else}} has no matching opening action");
    return keep_text(&t, &t.out);
}

struct rw_str rw_logql_format(struct rw_logql_pipeline *p, struct rw_str source)
{
    p->template_failed = false;
    const struct rw_str text = rw_template_interpret(p, source, false);
    return p->template_failed ? RW_STR_NULL : text;
}

/* Only `range` and `index` can reach a label whose name does not follow a dot. */
void rw_logql_projection_add_template(struct rw_logql_projection *p, struct rw_str source)
{
    const bool has_nul = strlen(source.p) < (size_t)source.n; /* it would hide the rest */
    p->needs_all |= has_nul || strstr(source.p, "range") || strstr(source.p, "index");
    for (const char *at = source.p; !p->needs_all && (at = strchr(at, '.'));) {
        at++;
        rw_logql_projection_add(p, rw_text_between(at, at + strcspn(at, NAME_ENDS)));
        rw_logql_projection_add(p, rw_text_between(at, at + strcspn(at, WORD_ENDS)));
    }
}

const char *rw_logql_template_problem(struct rw_str source)
{
    struct rw_logql_pipeline *p = rw_logql_pipeline_new(NULL, NULL);
    if (!p)
        return "out of memory";
    p->line = RW_STR_LIT("");
    rw_template_interpret(p, source, true);
    const char *problem = p->failure;
    rw_logql_pipeline_free(p);
    return problem;
}
