/* Makes the rows of `| fields` from columns. Such a row is a record without a line, whose headers
 * have its level and the fields. Whoever prints it, also a broker of an older release, finds there
 * what the stored record would give. */
#include "search/run/columns.h"

enum { ROWS_AT_A_TIME = 64 };

static void add_header(struct rw_buf *headers, struct rw_str prefix, struct rw_str name,
                       struct rw_str value)
{
    rw_pack_number(headers, 2 * (uint64_t)(prefix.n + name.n));
    rw_buf_add(headers, prefix.p, (size_t)prefix.n);
    rw_buf_add(headers, name.p, (size_t)name.n);
    rw_pack_text(headers, value);
}

void rw_task_set_stand_in(struct rw_task *t, int64_t offset, int64_t ms)
{
    const struct rw_record raw = {.offset = offset,
                                  .timestamp = ms,
                                  .value = rw_slice("", 0),
                                  .headers =
                                      t->packed.failed ? rw_slice("", 0) : rw_packed(&t->packed)};
    t->record.failed |= t->packed.failed;
    rw_search_record_set(&t->record, t->source.topic, t->source.partition, &raw);
}

/* The start of the key of the field's header. Null: the record gives the field without one. */
static struct rw_str prefix_for(const struct rw_field_column *f)
{
    if (rw_str_is(f->of.name, "service_name"))
        return RW_STR_LIT("");
    return f->of.name.n > 0 && rw_search_field_is_stored(f->of.name)
               ? RW_STR_LIT(RW_SEARCH_HEADER_META)
               : RW_STR_NULL;
}

struct rows {
    struct rw_str prefixes[RW_FIELD_COLUMNS_MAX];
    int64_t data[RW_FIELD_COLUMNS_MAX][ROWS_AT_A_TIME]; /* both by position in `fields` */
};

static void set_record(struct rw_task *t, const struct rw_columns *c, const struct rows *rows,
                       size_t i)
{
    char room[RW_DATUM_TEXT_SIZE];
    rw_buf_clear(&t->packed);
    add_header(&t->packed, RW_STR_LIT(""), RW_STR_LIT(RW_SEARCH_HEADER_LEVEL),
               rw_field_text(&c->fields[RW_COLUMN_LEVEL], rows->data[RW_COLUMN_LEVEL][i], room));
    for (size_t k = RW_FIXED_COLUMNS; k < c->n_fields; k++) {
        const struct rw_str value = rows->prefixes[k].p
                                        ? rw_field_text(&c->fields[k], rows->data[k][i], room)
                                        : RW_STR_NULL;
        if (value.p)
            add_header(&t->packed, rows->prefixes[k], c->fields[k].of.name, value);
    }
    if (rw_datum_number(rows->data[RW_COLUMN_NS][i]) != 0)
        add_header(&t->packed, RW_STR_LIT(""), RW_STR_LIT(RW_SEARCH_HEADER_NS),
                   rw_field_text(&c->fields[RW_COLUMN_NS], rows->data[RW_COLUMN_NS][i], room));
    rw_task_set_stand_in(t, rw_datum_number(rows->data[RW_COLUMN_OFFSET][i]),
                         rw_datum_number(rows->data[RW_COLUMN_TIME][i]));
}

int rw_columns_read_rows(struct rw_task *t, const struct rw_columns *c, const struct rw_span *span,
                         int (*visit)(struct rw_task *t))
{
    const int64_t start = rw_source_start(&t->source); /* retention goes on between pages */
    struct rows rows;
    int rc = RW_OK;
    memset(rows.prefixes, 0, sizeof(rows.prefixes));
    for (size_t k = 0; k < c->n_outputs; k++)
        rows.prefixes[c->outputs[k] - c->fields] = prefix_for(c->outputs[k]);
    for (size_t row = span->first_row, n; !rc && row < span->end_row; row += n) {
        if (atomic_load_explicit(&t->run->stop, memory_order_relaxed))
            return RW_E_CANCELED;
        n = rw_column_rows_in_block(row, span->end_row);
        n = n < ROWS_AT_A_TIME ? n : ROWS_AT_A_TIME;
        for (size_t k = 0; k < c->n_outputs; k++)
            rw_field_unpack(c->outputs[k], row, n, rows.data[c->outputs[k] - c->fields]);
        for (size_t i = 0; !rc && i < n; i++) {
            if (!(c->matches[(row + i) / 8] >> (row + i) % 8 & 1) ||
                rw_datum_number(rows.data[RW_COLUMN_OFFSET][i]) < start)
                continue;
            set_record(t, c, &rows, i);
            rc = visit(t);
        }
    }
    return rc;
}
