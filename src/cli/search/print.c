/* Into a pipe go the lines as they are stored. On a terminal they get their time, topic and level,
 * and nothing in them can move the cursor or pass for another record. */
#include "cli/search/print.h"

#include <math.h>
#include "base/units.h"
#include "base/utf8.h"
#include "cli/printable.h"
#include "line/json.h"
#include "search/cells.h"
#include "search/needle.h"

#define DIM   "2"
#define MATCH "1;31"

bool rw_search_printer_init(struct rw_search_printer *p, struct rw_cli *cli,
                            const struct rw_search_plan *plan, struct rw_arena *arena)
{
    const struct rw_query *q = plan->query;
    const char *names[2 * RW_QUERY_NAMES_MAX + 2] = {0};
    size_t n = 0;
    *p = (struct rw_search_printer){.cli = cli, .plan = plan, .has_colours = rw_cli_colour(cli, 1)};
    rw_line_record_init(&p->message);
    if (q->step_ms)
        names[n++] = "_time";
    for (size_t i = 0; i < q->n_by; i++)
        names[n++] = rw_arena_cstr(arena, q->by[i]);
    for (size_t i = 0; i < q->n_stats; i++)
        names[n++] = rw_arena_printf(arena, ">%.*s", q->stats[i].name.n, q->stats[i].name.p);
    if (n > 0 && n <= RW_TABLE_COLUMNS_MAX)
        rw_table_init(&p->table, names);
    return n <= RW_TABLE_COLUMNS_MAX;
}

void rw_search_printer_deinit(struct rw_search_printer *p)
{
    rw_line_record_deinit(&p->message);
    rw_table_deinit(&p->table);
    rw_buf_deinit(&p->marks);
    rw_buf_deinit(&p->place);
}

struct rw_str rw_search_member(struct rw_search_printer *p, const char *name)
{
    for (size_t i = 0; i < p->message.n; i++)
        if (rw_str_is(p->message.fields[i].name, name))
            return p->message.fields[i].value.text;
    return RW_STR_LIT("");
}

int64_t rw_search_number(struct rw_search_printer *p, const char *name)
{
    int64_t n;
    return rw_units_parse_int(rw_search_member(p, name), &n) ? n : 0;
}

static struct rw_str inner_member(struct rw_search_printer *p, const char *object,
                                  struct rw_str name)
{
    struct rw_line_value v;
    const bool found =
        rw_line_json_member(rw_search_member(p, object), name, &p->message.arena, &v);
    return found && v.kind != RW_LINE_NULL ? v.text : RW_STR_LIT("");
}

/* ---- records ---- */

/* Keeps tabs, and indents further lines, so that a stack trace stays readable. */
static void put_text(const struct rw_search_printer *p, struct rw_buf *out, const char *colour,
                     struct rw_str text)
{
    const bool coloured = colour && p->has_colours;
    if (coloured)
        rw_buf_printf(out, "\033[%sm", colour);
    for (int32_t from = 0, i = 0; i <= text.n; i++) {
        if (i < text.n && text.p[i] != '\n' && text.p[i] != '\r' && text.p[i] != '\t')
            continue;
        rw_printable_n(out, text.p + from, (size_t)(i - from));
        if (i < text.n && text.p[i] == '\t')
            rw_buf_add_u8(out, '\t');
        else if (i + 1 == text.n || (i < text.n && memcmp(text.p + i, "\r\n", 2) != 0))
            rw_buf_add_str(out, "\n    ");
        from = i + 1;
    }
    if (coloured)
        rw_buf_add_str(out, "\033[0m");
}

static void mark_matches(const struct rw_filter *f, struct rw_str line, uint8_t *marks)
{
    for (; f; f = f->next) {
        const struct rw_needle needle = rw_needle(f->text, true);
        const char *at = line.p, *end = line.p + line.n;
        mark_matches(f->child, line, marks);
        for (; f->text.n && (at = rw_needle_find(&needle, at, end)); at += f->text.n)
            if ((f->left == RW_EDGE_ANYWHERE || rw_text_is_edge(line, at)) &&
                (f->right == RW_EDGE_ANYWHERE || rw_text_is_edge(line, at + f->text.n)))
                memset(marks + (at - line.p), 1, (size_t)f->text.n);
    }
}

static void put_line(struct rw_search_printer *p, struct rw_buf *out, struct rw_str line)
{
    const bool is_context = rw_search_member(p, "context").n > 0;
    line = rw_text_without_line_end(line);
    rw_buf_clear(&p->marks);
    uint8_t *marks = rw_buf_extend(&p->marks, 2 * (size_t)line.n + 1);
    line = rw_text_remove_colours(memcpy(marks + line.n, line.p, (size_t)line.n), line.n);
    memset(marks, 0, (size_t)line.n);
    if (!is_context)
        mark_matches(p->plan->required, line, marks);
    for (int32_t from = 0, to = 0; from < line.n; from = to) {
        while (to < line.n && marks[to] == marks[from])
            to++;
        put_text(p, out,
                 is_context    ? DIM
                 : marks[from] ? MATCH
                               : NULL,
                 (struct rw_str){line.p + from, to - from});
    }
}

static struct rw_str place_of(struct rw_search_printer *p)
{
    const struct rw_str topic = rw_search_member(p, "topic");
    const char *place = rw_arena_printf(&p->message.arena, "%.*s-%d", topic.n, topic.p,
                                        (int)rw_search_number(p, "partition"));
    return place ? rw_str(place) : topic;
}

static void put_prefix(struct rw_search_printer *p, struct rw_buf *out)
{
    static const char *const labels[RW_SEARCH_LEVELS] = {
        " -     ", " TRACE ", " DEBUG ", " INFO  ", " WARN  ", " ERROR ", " CRIT  ", " FATAL "};
    static const char *const colours[RW_SEARCH_LEVELS] = {DIM,  DIM,  "34",   "32",
                                                          "33", "31", "1;35", "1;35"};
    enum rw_search_level level = RW_SEARCH_UNKNOWN;
    rw_search_level_parse(rw_search_member(p, "level"), &level);
    put_text(p, out, DIM, rw_search_member(p, "time"));
    put_text(p, out, colours[level], rw_str(labels[level]));
    put_text(p, out, "36", place_of(p));
    rw_buf_add_u8(out, '@');
    put_text(p, out, "36", rw_search_member(p, "offset"));
    rw_buf_add_u8(out, ' ');
}

/* As grep does between lines that are no neighbours. */
static void put_separator(struct rw_search_printer *p, struct rw_buf *out)
{
    const struct rw_str place = place_of(p);
    const uint64_t distance = (uint64_t)rw_search_number(p, "offset") - (uint64_t)p->last_offset;
    if (p->place.n &&
        (!rw_str_is(place, rw_buf_cstr(&p->place)) || (distance != 1 && distance != UINT64_MAX)))
        rw_buf_add_str(out, "--\n");
    rw_buf_clear(&p->place);
    rw_buf_add(&p->place, place.p, (size_t)place.n);
    p->last_offset = rw_search_number(p, "offset");
}

void rw_search_print_record(struct rw_search_printer *p, struct rw_buf *out)
{
    const struct rw_query *q = p->plan->query;
    const bool is_terminal = rw_cli_stdout_is_terminal(p->cli);
    const bool is_long =
        rw_cli_has(p->cli, "long") || (is_terminal && !rw_cli_plain(p->cli) && !q->n_fields);
    const struct rw_str line = rw_search_member(p, "line");
    if (q->before || q->after)
        put_separator(p, out);
    if (is_long)
        put_prefix(p, out);
    for (size_t i = 0; i < q->n_fields; i++) {
        const struct rw_str value = inner_member(p, "fields", q->fields[i]);
        rw_buf_add_str(out, i ? "\t" : "");
        rw_printable_n(out, value.p, (size_t)value.n);
    }
    if (is_long || is_terminal || p->has_colours)
        put_line(p, out, line);
    else
        rw_buf_add(out, line.p, (size_t)line.n - (line.n > 0 && line.p[line.n - 1] == '\n'));
    rw_buf_add_u8(out, '\n');
}

/* ---- records as cells ---- */

bool rw_search_prints_cells(struct rw_cli *cli, const struct rw_query *q)
{
    return q->kind == RW_QUERY_ROWS && !q->before && !q->after && !rw_cli_json(cli) &&
           !rw_cli_has(cli, "csv") && !rw_cli_has(cli, "long") && !rw_cli_stdout_is_terminal(cli) &&
           !rw_cli_colour(cli, 1);
}

/* Returns the text with U+FFFD for each byte that is not UTF-8, as it would be in JSON. */
static struct rw_str as_utf8(struct rw_str text, struct rw_buf *scratch)
{
    if (rw_utf8_valid(text.p, (size_t)text.n))
        return text;
    rw_buf_clear(scratch);
    for (size_t at = 0; at < (size_t)text.n; at++) {
        const size_t n = rw_utf8_prefix(text.p + at, (size_t)text.n - at);
        rw_buf_add(scratch, text.p + at, n);
        at += n;
        if (at < (size_t)text.n)
            rw_buf_add_str(scratch, "\xef\xbf\xbd");
    }
    return (struct rw_str){(const char *)scratch->p, (int32_t)scratch->n};
}

bool rw_search_print_cells(struct rw_search_printer *p, struct rw_slice *rest, struct rw_buf *out)
{
    struct rw_str value;
    bool is_last = false;
    for (struct rw_slice ahead = *rest; !is_last;)
        if (!rw_cell_read(&ahead, &value, &is_last))
            return false;
    const bool are_fields = p->plan->query->n_fields > 0;
    for (is_last = false; !is_last && rw_cell_read(rest, &value, &is_last);) {
        value = as_utf8(value, &p->marks);
        if (are_fields)
            rw_printable_n(out, value.p, (size_t)value.n);
        else
            rw_buf_add(out, value.p,
                       (size_t)value.n - (value.n > 0 && value.p[value.n - 1] == '\n'));
        rw_buf_add_u8(out, is_last ? '\n' : '\t');
    }
    return true;
}

/* ---- groups ---- */

static void add_cell(struct rw_search_printer *p, struct rw_str text)
{
    rw_buf_clear(&p->marks);
    rw_printable_n(&p->marks, text.p, (size_t)text.n);
    rw_table_cell(&p->table, "%s", text.n ? rw_buf_cstr(&p->marks) : "-");
}

void rw_search_print_group(struct rw_search_printer *p)
{
    const struct rw_query *q = p->plan->query;
    if (q->step_ms)
        add_cell(p, rw_search_member(p, "time"));
    for (size_t i = 0; i < q->n_by; i++)
        add_cell(p, inner_member(p, "by", q->by[i]));
    for (size_t i = 0; i < q->n_stats; i++) {
        const struct rw_str text = inner_member(p, "stats", q->stats[i].name);
        const double value = rw_text_number(text);
        if (isnan(value))
            add_cell(p, RW_STR_LIT(""));
        else if (fabs(value) >= 1e15 && !memchr(text.p, '.', (size_t)text.n))
            add_cell(p, text); /* a long id keeps its digits */
        else
            rw_table_cell(&p->table, value == floor(value) || fabs(value) >= 1e9 ? "%.15g" : "%.9g",
                          value);
    }
}

void rw_search_print_table(struct rw_search_printer *p, struct rw_buf *out)
{
    if (p->table.n_cells > 0)
        rw_table_render(&p->table, rw_cli_plain(p->cli) || p->table.n_columns == 1, p->has_colours,
                        out);
}
