/* {selector} and the stages that follow it. */
#include "base/assert.h"
#include "logql/lexer.h"
#include "logql/pipeline.h"
#include "line/text.h"

static struct rw_logql_condition *new_condition(struct rw_lexer *x, enum rw_logql_test test)
{
    struct rw_logql_condition *c = rw_lex_node(x, sizeof(*c));
    c->test = test;
    return c;
}

static size_t add_regex(struct rw_lexer *x, struct rw_str pattern, bool whole)
{
    struct rw_logql_selection *s = x->selection;
    if (s->n_regexes == RW_LOGQL_REGEXES_MAX)
        rw_lex_fail(x, "more than %d regular expressions", RW_LOGQL_REGEXES_MAX);
    rw_lex_check_regex(x, pattern, whole);
    if (x->err.code)
        return 0;
    s->regexes[s->n_regexes] = pattern;
    s->is_whole[s->n_regexes] = whole;
    return s->n_regexes++;
}

/* ---- patterns ---- */

/* Of <name> at p; 0: there is none. */
static int capture_length(const char *p)
{
    int n = 1;
    while (*p == '<' && rw_text_is_word(p[n]))
        n++;
    return n > 1 && p[n] == '>' && !rw_text_is_digit(p[1]) ? n + 1 : 0;
}

static const char *put_literal(struct rw_buf *regex, const char *p)
{
    for (; *p && !capture_length(p); p++) {
        if (strchr("\\^$.|?*+()[]{}", *p))
            rw_buf_add_u8(regex, '\\');
        rw_buf_add(regex, p, 1);
    }
    return p;
}

/* A pattern as a regular expression. Atomic groups make each capture end at the first place where
 * the next literal stands, in linear time. For the parser (not `to_end`), a capture whose literal
 * is missing takes the rest of the line, and the later ones stay empty. */
static struct rw_str parse_pattern(struct rw_lexer *x, bool to_end)
{
    struct rw_buf regex = {0};
    rw_buf_add_str(&regex, "(?s)^");
    for (const char *p = put_literal(&regex, rw_lex_string(x).p); *p;) {
        int n = capture_length(p);
        if (!strncmp(p, "<_>", 3))
            rw_buf_printf(&regex, "(?>.*%s", p[n] ? "?" : "");
        else
            rw_buf_printf(&regex, "(?>(?%.*s.*%s)", n, p, p[n] ? "?" : "");
        rw_buf_add_str(&regex, to_end ? "" : "(?:");
        p = put_literal(&regex, p + n);
        rw_buf_add_str(&regex, !to_end ? "|$))" : *p ? ")" : "$)");
    }
    rw_buf_add_str(&regex, to_end ? "$" : "");
    return rw_lex_keep(x, &regex);
}

/* ---- conditions ---- */

static void parse_ip(struct rw_lexer *x, struct rw_logql_condition *c)
{
    c->test = RW_LOGQL_IP;
    rw_lex_set_role(x, RW_TOKEN_FUNCTION);
    rw_lex_expect(x, "(");
    if (!rw_logql_ip_range(rw_lex_string(x), &c->addresses))
        rw_lex_fail(x, "expected an address, 10.0.0.0/8 or 10.0.0.1-10.0.0.9");
    rw_lex_expect(x, ")");
}

/* What follows the name of a label. */
static struct rw_logql_condition *parse_comparison(struct rw_lexer *x, struct rw_str name,
                                                   bool strings_only)
{
    struct rw_logql_condition *c = new_condition(x, RW_LOGQL_MATCHES);
    c->name = name;
    c->negated = rw_lex_take(x, "!~");
    if (c->negated || rw_lex_take(x, "=~")) {
        c->text = rw_lex_string(x);
        c->regex = add_regex(x, c->text, true);
        return c;
    }
    unsigned order = rw_lex_order(x);
    if (!order && rw_lex_take(x, "="))
        order = RW_EQUAL;
    c->negated = order == (RW_LESS | RW_GREATER);
    bool is_equality = c->negated || order == RW_EQUAL;
    if (!order || (strings_only && !is_equality)) {
        rw_lex_fail(x,
                    strings_only ? "expected =, !=, =~ or !~ after %s"
                                 : "%s is neither a stage nor followed by a comparison",
                    name.p);
    } else if (is_equality && (strings_only || rw_lex_at_string(x))) {
        c->test = RW_LOGQL_EQUALS;
        c->text = rw_lex_string(x);
    } else if (is_equality && rw_lex_take(x, "ip")) {
        parse_ip(x, c);
    } else {
        *c = (struct rw_logql_condition){.test = RW_LOGQL_COMPARES, .name = name, .order = order};
        c->number = rw_lex_quantity(x, &c->is_size);
    }
    return c;
}

/* An OR of ANDs. A comma, or nothing at all, also means "and". */
static struct rw_logql_condition *parse_label_filter(struct rw_lexer *x)
{
    struct rw_logql_condition *any = new_condition(x, RW_LOGQL_ANY);
    struct rw_logql_condition *all = any->child = new_condition(x, RW_LOGQL_ALL);
    for (struct rw_logql_condition **last = &all->child;;) {
        bool nested = rw_lex_take(x, "(");
        *last = nested ? parse_label_filter(x) : parse_comparison(x, rw_lex_name(x), false);
        last = &(*last)->next;
        if (nested)
            rw_lex_expect(x, ")");
        if (rw_lex_take(x, "or")) {
            all = all->next = new_condition(x, RW_LOGQL_ALL);
            last = &all->child;
        } else if (!rw_lex_take(x, "and") && !rw_lex_take(x, ",") && !rw_lex_at_name(x)) {
            return any;
        }
    }
}

/* `sign` is one of |= != |~ !~ |> !>. */
static struct rw_logql_condition *parse_line_filter(struct rw_lexer *x, const char *sign)
{
    struct rw_logql_condition *any = new_condition(x, RW_LOGQL_ANY), **last = &any->child;
    any->negated = sign[0] == '!';
    do {
        struct rw_logql_condition *c = *last =
            new_condition(x, sign[1] == '=' ? RW_LOGQL_CONTAINS : RW_LOGQL_MATCHES);
        last = &c->next;
        if (sign[1] == '=' && rw_lex_take(x, "ip"))
            parse_ip(x, c);
        else
            c->text = sign[1] == '>' ? parse_pattern(x, true) : rw_lex_string(x);
        if (sign[1] != '=')
            c->regex = add_regex(x, c->text, false);
    } while (rw_lex_take(x, "or"));
    return any;
}

static void choose_line(struct rw_lexer *x, const struct rw_logql_condition *c)
{
    const bool is_stored = rw_str_is(c->text, "stored");
    if (c->test != RW_LOGQL_EQUALS || c->negated || !(is_stored || rw_str_is(c->text, "unwrapped")))
        rw_lex_fail(x, "expected __line__=\"stored\" or __line__=\"unwrapped\"");
    x->selection->line = is_stored ? RW_LOGQL_LINE_STORED : RW_LOGQL_LINE_UNWRAPPED;
}

void rw_logql_parse_selector(struct rw_lexer *x)
{
    struct rw_logql_condition **last = &x->selection->matchers;
    rw_lex_expect(x, "{");
    do {
        if (rw_lex_peek(x) == '}')
            break;
        struct rw_logql_condition *c = parse_comparison(x, rw_lex_name(x), true);
        if (rw_str_is(c->name, "__line__")) {
            choose_line(x, c);
        } else {
            *last = c;
            last = &c->next;
        }
    } while (rw_lex_take(x, ","));
    rw_lex_expect(x, "}");
}

/* ---- stages ---- */

static struct rw_str parse_template(struct rw_lexer *x)
{
    struct rw_str text = rw_lex_string(x);
    const char *problem = rw_logql_template_problem(text);
    if (problem)
        rw_lex_fail(x, "bad template: %s", problem);
    return text;
}

static void parse_items(struct rw_lexer *x, struct rw_logql_stage *stage)
{
    struct rw_logql_item **last = &stage->items;
    do {
        struct rw_logql_item *item = *last = rw_lex_node(x, sizeof(*item));
        struct rw_str name = item->name = rw_lex_name(x);
        last = &item->next;
        if (stage->kind == RW_LOGQL_LABEL_FORMAT) {
            rw_lex_expect(x, "=");
            item->renames = rw_lex_at_name(x);
            item->text = item->renames ? rw_lex_name(x) : parse_template(x);
        } else if (stage->kind == RW_LOGQL_JSON || stage->kind == RW_LOGQL_LOGFMT) {
            item->text = rw_lex_take(x, "=") ? rw_lex_string(x) : name;
        } else if (rw_lex_peek(x) == '=' || rw_lex_peek(x) == '!') {
            item->only = parse_comparison(x, name, true);
        }
    } while (rw_lex_take(x, ","));
}

static void parse_parser_options(struct rw_lexer *x, struct rw_logql_stage *stage)
{
    while (stage->kind == RW_LOGQL_LOGFMT && rw_lex_peek(x) == '-') {
        if (rw_lex_take(x, "--strict"))
            stage->strict = true;
        else
            rw_lex_expect(x, "--keep-empty");
    }
    if (rw_lex_at_name(x))
        parse_items(x, stage);
}

static void parse_regexp_stage(struct rw_lexer *x, struct rw_logql_stage *stage)
{
    struct rw_str regex = rw_lex_string(x);
    if (!strstr(regex.p, "(?P<") && !strstr(regex.p, "(?<"))
        rw_lex_fail(x, "regexp needs a named group, such as (?P<name>...)");
    stage->regex = add_regex(x, regex, false);
}

static void parse_pattern_stage(struct rw_lexer *x, struct rw_logql_stage *stage)
{
    stage->regex = add_regex(x, parse_pattern(x, false), false);
}

static void parse_line_format(struct rw_lexer *x, struct rw_logql_stage *stage)
{
    stage->text = parse_template(x);
}

/* Units are always understood. bytes() only decides that "2M" is not two minutes. */
static void parse_unwrap(struct rw_lexer *x, struct rw_logql_stage *stage)
{
    static const char *const conversions[] = {"duration", "duration_seconds", "bytes", NULL};
    x->selection->unwraps = true;
    stage->text = rw_lex_name(x);
    rw_lex_set_role(x, RW_TOKEN_FUNCTION);
    if (rw_text_is_one_of(stage->text, conversions) && rw_lex_take(x, "(")) {
        stage->is_size = rw_str_is(stage->text, "bytes");
        stage->text = rw_lex_name(x);
        rw_lex_expect(x, ")");
    }
}

static void parse_stage(struct rw_lexer *x, struct rw_logql_stage *stage)
{
    static const char *const signs[] = {"|=", "!=", "|~", "!~", "|>", "!>"};
    static const struct {
        const char *name;
        enum rw_logql_stage_kind kind;
        void (*parse)(struct rw_lexer *x, struct rw_logql_stage *stage);
    } stages[] = {{"json", RW_LOGQL_JSON, parse_parser_options},
                  {"logfmt", RW_LOGQL_LOGFMT, parse_parser_options},
                  {"regexp", RW_LOGQL_REGEXP, parse_regexp_stage},
                  {"pattern", RW_LOGQL_REGEXP, parse_pattern_stage},
                  {"unpack", RW_LOGQL_UNPACK, NULL},
                  {"line_format", RW_LOGQL_LINE_FORMAT, parse_line_format},
                  {"label_format", RW_LOGQL_LABEL_FORMAT, parse_items},
                  {"drop", RW_LOGQL_DROP, parse_items},
                  {"keep", RW_LOGQL_KEEP, parse_items},
                  {"decolorize", RW_LOGQL_DECOLORIZE, NULL},
                  {"unwrap", RW_LOGQL_UNWRAP, parse_unwrap}};
    for (size_t i = 0; i < RW_COUNT(signs); i++) {
        if (rw_lex_take(x, signs[i])) {
            rw_lex_set_role(x, RW_TOKEN_STAGE);
            stage->condition = parse_line_filter(x, signs[i]);
            return;
        }
    }
    rw_lex_expect(x, "|");
    rw_lex_set_role(x, RW_TOKEN_STAGE);
    for (size_t i = 0; i < RW_COUNT(stages); i++) {
        if (rw_lex_take(x, stages[i].name)) {
            stage->kind = stages[i].kind;
            if (stages[i].parse)
                stages[i].parse(x, stage);
            return;
        }
    }
    stage->condition = parse_label_filter(x);
}

void rw_logql_parse_pipeline(struct rw_lexer *x)
{
    struct rw_logql_stage **last = &x->selection->stages;
    while (rw_lex_peek(x) == '|' || rw_lex_peek(x) == '!') {
        while (*last)
            last = &(*last)->next;
        *last = rw_lex_node(x, sizeof(**last));
        struct rw_logql_stage *stage = *last;
        const char *source = x->at;
        parse_stage(x, stage);
        stage->source = rw_text_between(source, x->at);
    }
}

void rw_logql_put_selection(struct rw_buf *out, const struct rw_logql_selection *s)
{
    /* A line end closes a comment. */
    rw_buf_printf(out, "%.*s\n", s->selector.n, s->selector.p);
    for (const struct rw_logql_stage *stage = s->stages; stage; stage = stage->next)
        if (stage->kind != RW_LOGQL_UNWRAP)
            rw_buf_printf(out, "%.*s\n", stage->source.n, stage->source.p);
}
