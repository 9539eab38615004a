/* Into a pipe go the lines as they are stored. On a terminal they get their time, topic and level,
 * and nothing in them can move the cursor or pass for another record. */
#include "cli/search/print.h"

#include <math.h>
#include "base/lanes.h"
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
    p->is_long = rw_cli_has(cli, "long") ||
                 (rw_cli_stdout_is_terminal(cli) && !rw_cli_plain(cli) && !q->n_fields);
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
    rw_buf_deinit(&p->valid_utf8);
    rw_buf_deinit(&p->place);
}

struct rw_str rw_search_member(struct rw_search_printer *p, const char *name)
{
    for (size_t i = 0; i < p->message.n; i++)
        if (rw_str_is(p->message.fields[i].name, name))
            return p->message.fields[i].value.text;
    return RW_STR_LIT("");
}

static int64_t number_of(struct rw_str text)
{
    int64_t n;
    return rw_units_parse_int(text, &n) ? n : 0;
}

int64_t rw_search_number(struct rw_search_printer *p, const char *name)
{
    return number_of(rw_search_member(p, name));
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

/* From JSON or from cells. Details that are not printed may be empty. */
struct row {
    struct rw_str details[RW_DETAILS];
    struct rw_str values[RW_QUERY_NAMES_MAX]; /* the query's fields, or else the line */
};

static int32_t count_visible_ascii(struct rw_str text)
{
    int32_t at = 0;
    while (text.n - at >= RW_LANES &&
           !rw_lanes_mask(~rw_lanes_between(rw_lanes_load(text.p + at), ' ', '~')))
        at += RW_LANES;
    while (at < text.n && text.p[at] >= ' ' && text.p[at] <= '~')
        at++;
    return at;
}

/* Keeps tabs, and indents further lines, so that a stack trace stays readable. */
static void put_text(const struct rw_search_printer *p, struct rw_buf *out, const char *colour,
                     struct rw_str text)
{
    const bool coloured = colour && p->has_colours;
    if (coloured)
        rw_buf_printf(out, "\033[%sm", colour);
    for (int32_t from = 0, i = count_visible_ascii(text); i <= text.n; i++) {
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

static void put_line(struct rw_search_printer *p, struct rw_buf *out, struct rw_str line,
                     bool is_context)
{
    line = rw_text_without_line_end(line);
    rw_buf_clear(&p->marks);
    uint8_t *marks = rw_buf_extend(&p->marks, 2 * (size_t)line.n + 1);
    line = rw_text_remove_colours(memcpy(marks + line.n, line.p, (size_t)line.n), line.n);
    memset(marks, 0, (size_t)line.n);
    if (!is_context)
        mark_matches(p->plan->required, line, marks);
    for (int32_t from = 0, to = 0; from < line.n; from = to) {
        const uint8_t *other = memchr(marks + from, !marks[from], (size_t)(line.n - from));
        to = other ? (int32_t)(other - marks) : line.n;
        put_text(p, out,
                 is_context    ? DIM
                 : marks[from] ? MATCH
                               : NULL,
                 (struct rw_str){line.p + from, to - from});
    }
}

static struct rw_str place_of(struct rw_search_printer *p, const struct row *r)
{
    const struct rw_str topic = r->details[RW_DETAIL_TOPIC],
                        number = r->details[RW_DETAIL_PARTITION];
    rw_buf_clear(&p->marks);
    rw_buf_add(&p->marks, topic.p, (size_t)topic.n);
    rw_buf_add_u8(&p->marks, '-');
    rw_buf_add(&p->marks, number.p, (size_t)number.n);
    return rw_text_of(rw_slice(p->marks.p, p->marks.n));
}

static void put_prefix(struct rw_search_printer *p, const struct row *r, struct rw_buf *out)
{
    static const char *const labels[RW_SEARCH_LEVELS] = {
        " -     ", " TRACE ", " DEBUG ", " INFO  ", " WARN  ", " ERROR ", " CRIT  ", " FATAL "};
    static const char *const colours[RW_SEARCH_LEVELS] = {DIM,  DIM,  "34",   "32",
                                                          "33", "31", "1;35", "1;35"};
    enum rw_search_level level = RW_SEARCH_UNKNOWN;
    rw_search_level_parse(r->details[RW_DETAIL_LEVEL], &level);
    put_text(p, out, DIM, r->details[RW_DETAIL_TIME]);
    put_text(p, out, colours[level], rw_str(labels[level]));
    put_text(p, out, "36", place_of(p, r));
    rw_buf_add_u8(out, '@');
    put_text(p, out, "36", r->details[RW_DETAIL_OFFSET]);
    rw_buf_add_u8(out, ' ');
}

/* As grep does between lines that are no neighbours. */
static void put_separator(struct rw_search_printer *p, const struct row *r, struct rw_buf *out)
{
    const struct rw_str place = place_of(p, r);
    const int64_t offset = number_of(r->details[RW_DETAIL_OFFSET]);
    const uint64_t distance = (uint64_t)offset - (uint64_t)p->last_offset;
    if (p->place.n &&
        (!rw_str_is(place, rw_buf_cstr(&p->place)) || (distance != 1 && distance != UINT64_MAX)))
        rw_buf_add_str(out, "--\n");
    rw_buf_clear(&p->place);
    rw_buf_add(&p->place, place.p, (size_t)place.n);
    p->last_offset = offset;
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

static void put_field(struct rw_search_printer *p, struct rw_str value, struct rw_buf *out)
{
    if (count_visible_ascii(value) == value.n) {
        rw_buf_add(out, value.p, (size_t)value.n);
        return;
    }
    value = as_utf8(value, &p->valid_utf8);
    rw_printable_n(out, value.p, (size_t)value.n);
}

static void put_row(struct rw_search_printer *p, const struct row *r, struct rw_buf *out)
{
    const struct rw_query *q = p->plan->query;
    if ((q->before || q->after) && q->context == RW_CONTEXT_OF_PARTITION)
        put_separator(p, r, out);
    if (p->is_long)
        put_prefix(p, r, out);
    for (size_t i = 0; i < q->n_fields; i++) {
        if (i > 0)
            rw_buf_add_u8(out, '\t');
        put_field(p, r->values[i], out);
    }
    const struct rw_str line = q->n_fields ? RW_STR_LIT("") : as_utf8(r->values[0], &p->valid_utf8);
    if (p->is_long || p->has_colours || rw_cli_stdout_is_terminal(p->cli))
        put_line(p, out, line, r->details[RW_DETAIL_CONTEXT].n > 0);
    else if (line.n > 0)
        rw_buf_add(out, line.p, (size_t)line.n - (line.p[line.n - 1] == '\n'));
    rw_buf_add_u8(out, '\n');
}

void rw_search_print_record(struct rw_search_printer *p, struct rw_buf *out)
{
    static const char *const members[RW_DETAILS] = {
        [RW_DETAIL_TIME] = "time",     [RW_DETAIL_LEVEL] = "level",
        [RW_DETAIL_TOPIC] = "topic",   [RW_DETAIL_PARTITION] = "partition",
        [RW_DETAIL_OFFSET] = "offset", [RW_DETAIL_CONTEXT] = "context"};
    const struct rw_query *q = p->plan->query;
    struct row r = {.values = {rw_search_member(p, "line")}};
    for (int i = 0; i < RW_DETAILS; i++)
        r.details[i] = rw_search_member(p, members[i]);
    for (size_t i = 0; i < q->n_fields; i++)
        r.values[i] = inner_member(p, "fields", q->fields[i]);
    put_row(p, &r, out);
}

bool rw_search_needs_details(const struct rw_search_printer *p)
{
    return p->is_long || p->plan->query->before || p->plan->query->after;
}

int rw_search_print_cells(struct rw_search_printer *p, struct rw_slice *rest, struct rw_buf *out)
{
    const size_t n_fields = p->plan->query->n_fields;
    const size_t n_details = rw_search_needs_details(p) ? RW_DETAILS : 0;
    const size_t n = n_details + (n_fields ? n_fields : 1);
    struct rw_slice ahead = *rest;
    struct row r; /* zeroing all its values would take as long as printing one */
    memset(r.details, 0, sizeof(r.details));
    for (size_t i = 0; i < n; i++) {
        bool is_last;
        if (!rw_cell_read(&ahead, i < n_details ? &r.details[i] : &r.values[i - n_details],
                          &is_last))
            return RW_E_AGAIN;
        if (is_last != (i + 1 == n))
            return RW_E_CORRUPT;
    }
    put_row(p, &r, out);
    *rest = ahead;
    return RW_OK;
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
