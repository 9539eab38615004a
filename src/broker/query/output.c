/* The formats are described in docs/logs/http-api.md. */
#include "broker/query/output.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/base64.h"
#include "base/assert.h"
#include "base/datetime.h"
#include "base/json.h"
#include "base/json_scan.h"
#include "base/json_text.h"
#include "line/text.h"
#include "search/cells.h"
#include "search/elements.h"
#include "search/key.h"

enum { TIME_SIZE = RW_TIME_SIZE + 8 };

static const char *const default_columns[] = {"_time", "topic",        "_partition", "_offset",
                                              "level", "service_name", "_line"};

static const char *time_of(const struct rw_search_record *r, char text[TIME_SIZE])
{
    int64_t ns = rw_search_record_time_ns(r) % 1000000;
    rw_time_format(text, r->raw.timestamp);
    if (ns > 0)
        snprintf(text + strlen(text) - 1, 8, "%06uZ", (unsigned)ns);
    return text;
}

static size_t count_columns(const struct rw_query *q)
{
    return q->n_fields ? q->n_fields : RW_COUNT(default_columns);
}

static struct rw_str column_name(const struct rw_query *q, size_t i)
{
    return q->n_fields ? q->fields[i] : rw_str(default_columns[i]);
}

static struct rw_str column_value(struct rw_result_output *o, size_t i, char time[TIME_SIZE])
{
    struct rw_str name = column_name(o->query, i);
    return rw_str_is(name, "_time") ? rw_str(time_of(&o->record, time))
                                    : rw_elements_get(&o->record, name);
}

size_t rw_result_count_keys(const struct rw_query *q)
{
    return q->kind == RW_QUERY_FIELD_NAMES ? 2 : q->n_by;
}

struct rw_str rw_result_key_name(const struct rw_query *q, size_t i)
{
    return q->kind == RW_QUERY_FIELD_NAMES ? rw_str(i ? "origin" : "name") : q->by[i];
}

/* ---- CSV and text ---- */

/* A spreadsheet would evaluate it. */
static bool is_formula(struct rw_str text)
{
    int32_t i = 0;
    while (i < text.n && (uint8_t)text.p[i] <= ' ')
        i++;
    return i < text.n && strchr("=+-@", text.p[i]) && !rw_json_is_number(text);
}

/* Always in quotes: in many countries spreadsheets also split at ";". */
static void put_cell(struct rw_result_output *o, struct rw_str text)
{
    if (o->format == RW_OUTPUT_TEXT) {
        rw_buf_add(&o->buf, text.p, text.n > 0 ? (size_t)text.n : 0);
        rw_buf_add_u8(&o->buf, '\t');
        return;
    }
    rw_buf_add_str(&o->buf, is_formula(text) ? "\"'" : "\"");
    uint8_t *to = text.n > 0 ? rw_buf_extend(&o->buf, 2 * (size_t)text.n) : NULL;
    for (int32_t i = 0; to && i < text.n; i++) {
        to[0] = to[1] = (uint8_t)text.p[i];
        to += 1 + (text.p[i] == '"');
    }
    o->buf.n = to ? (size_t)(to - o->buf.p) : o->buf.n;
    rw_buf_add_str(&o->buf, "\",");
}

static void put_number_cell(struct rw_result_output *o, double value)
{
    char text[32] = "";
    if (!isnan(value))
        snprintf(text, sizeof(text), "%.15g", value);
    put_cell(o, rw_str(text));
}

/* Replaces the separator behind the last cell. */
static void end_cells(struct rw_result_output *o)
{
    o->buf.n -= !o->buf.failed;
    rw_buf_add_str(&o->buf, o->format == RW_OUTPUT_CSV ? "\r\n" : "\n");
}

void rw_result_put_heading(struct rw_result_output *o)
{
    const struct rw_query *q = o->query;
    if (o->format != RW_OUTPUT_CSV)
        return;
    rw_buf_add_str(&o->buf, "\xef\xbb\xbf"); /* without it Excel does not read UTF-8 */
    if (q->kind == RW_QUERY_ROWS) {
        for (size_t i = 0; i < count_columns(q); i++)
            put_cell(o, column_name(q, i));
    } else {
        if (q->step_ms)
            put_cell(o, RW_STR_LIT("_time"));
        for (size_t i = 0; i < rw_result_count_keys(q); i++)
            put_cell(o, rw_result_key_name(q, i));
        for (size_t i = 0; i < q->n_stats; i++)
            put_cell(o, q->stats[i].name);
        if (!q->n_stats)
            put_cell(o, RW_STR_LIT("count"));
    }
    end_cells(o);
}

static void put_row_cells(struct rw_result_output *o)
{
    char time[TIME_SIZE];
    if (o->format == RW_OUTPUT_TEXT && !o->query->n_fields)
        put_cell(o, o->record.line);
    else
        for (size_t i = 0; i < count_columns(o->query); i++)
            put_cell(o, column_value(o, i, time));
    end_cells(o);
}

static void put_group_cells(struct rw_result_output *o, const struct rw_search_group *group)
{
    char time[RW_TIME_SIZE];
    if (o->query->step_ms)
        put_cell(o, rw_str(rw_time_format(time, group->time_ms)));
    for (size_t i = 0; i < rw_result_count_keys(o->query); i++)
        put_cell(o, group->values[i]);
    for (size_t i = 0; i < o->query->n_stats; i++)
        if (group->digits[i].n)
            put_cell(o, group->digits[i]);
        else
            put_number_cell(o, group->stats[i]);
    if (!o->query->n_stats)
        put_number_cell(o, (double)group->count);
    end_cells(o);
}

/* ---- JSON ---- */

static void put_statistic(struct rw_json *j, const char *key, double value, struct rw_str digits)
{
    if (!digits.n)
        rw_json_double(j, key, value);
    else if (value < 0)
        rw_json_int(j, key, strtoll(digits.p, NULL, 10));
    else
        rw_json_uint(j, key, strtoull(digits.p, NULL, 10));
}

static void begin_line(struct rw_result_output *o, struct rw_json *j, const char *type)
{
    rw_json_init(j, &o->buf, 0);
    rw_json_object(j, NULL);
    rw_json_cstr(j, "type", type);
}

static void end_line(struct rw_json *j)
{
    rw_json_end(j);
    rw_buf_add_u8(j->out, '\n');
}

/* Valid until the next row or group. */
static const char *json_key(struct rw_result_output *o, struct rw_str name)
{
    const char *key = rw_arena_cstr(&o->record.arena, name);
    o->buf.failed |= !key;
    return key ? key : "";
}

static bool has_name(const struct rw_search_field *fields, size_t n, struct rw_str name)
{
    while (n > 0 && !rw_str_eq(fields[n - 1].name, name))
        n--;
    return n > 0;
}

/* Each name once: of those that were added the last counts, of the others the first. */
static void put_fields(struct rw_result_output *o, struct rw_json *j, const char *key,
                       struct rw_search_fields fields, struct rw_search_fields added)
{
    rw_json_object(j, key);
    for (size_t i = 0; i < fields.n; i++)
        if (!has_name(fields.at, i, fields.at[i].name) &&
            !has_name(added.at, added.n, fields.at[i].name))
            rw_json_str(j, json_key(o, fields.at[i].name), fields.at[i].value);
    for (size_t i = 0; i < added.n; i++)
        if (!has_name(added.at + i + 1, added.n - i - 1, added.at[i].name))
            rw_json_str(j, json_key(o, added.at[i].name), added.at[i].value);
    rw_json_end(j);
}

static void put_key(struct rw_result_output *o, struct rw_json *j, struct rw_slice key)
{
    struct rw_buf exact = {0};
    rw_json_str(j, "key", rw_text_of(key));
    if (rw_key_is_text(key))
        return;
    rw_base64_encode(RW_BASE64_STANDARD, key, &exact);
    rw_json_cstr(j, "key_base64", rw_buf_cstr(&exact));
    o->buf.failed |= exact.failed;
    rw_buf_deinit(&exact);
}

static void put_row_json(struct rw_result_output *o, const struct rw_search_row *row)
{
    struct rw_search_record *r = &o->record;
    char time[TIME_SIZE];
    struct rw_json j;
    begin_line(o, &j, "record");
    rw_json_cstr(&j, "time", time_of(r, time));
    rw_json_str(&j, "topic", row->topic);
    rw_json_int(&j, "partition", row->partition);
    rw_json_int(&j, "offset", row->raw.offset);
    rw_json_cstr(&j, "level", rw_search_level_name(rw_search_record_level(r)));
    if (row->context)
        rw_json_bool(&j, "context", true);
    if (o->query->n_fields) {
        rw_json_object(&j, "fields");
        for (size_t i = 0; i < o->query->n_fields; i++)
            rw_json_str(&j, json_key(o, o->query->fields[i]), column_value(o, i, time));
        rw_json_end(&j);
    } else {
        rw_json_str(&j, "line", r->line);
        if (row->raw.key.p)
            put_key(o, &j, row->raw.key);
        put_fields(o, &j, "labels", rw_search_record_labels(r), (struct rw_search_fields){0});
        if (o->all_fields)
            put_fields(o, &j, "fields", *rw_search_record_fields(r), rw_search_record_added(r));
    }
    end_line(&j);
}

static void put_details(struct rw_result_output *o, const struct rw_search_row *row)
{
    char time[TIME_SIZE], partition[RW_INT_TEXT_SIZE], offset[RW_INT_TEXT_SIZE];
    const struct rw_str details[RW_DETAILS] = {
        [RW_DETAIL_TIME] = rw_str(time_of(&o->record, time)),
        [RW_DETAIL_LEVEL] = rw_str(rw_search_level_name(rw_search_record_level(&o->record))),
        [RW_DETAIL_TOPIC] = row->topic,
        [RW_DETAIL_PARTITION] = rw_json_int_text(row->partition, partition),
        [RW_DETAIL_OFFSET] = rw_json_int_text(row->raw.offset, offset),
        [RW_DETAIL_CONTEXT] = rw_str(row->context ? "true" : "")};
    for (int i = 0; i < RW_DETAILS; i++)
        rw_cell_write(&o->buf, details[i], false);
}

static void put_row_unescaped(struct rw_result_output *o, const struct rw_search_row *row)
{
    const size_t n = o->query->n_fields;
    char time[TIME_SIZE];
    if (row->follows_gap && o->has_details)
        rw_buf_add_str(&o->buf, "{\"type\":\"gap\"}\n");
    if (o->has_details)
        put_details(o, row);
    if (n == 0)
        rw_cell_write(&o->buf, o->record.line, true);
    for (size_t i = 0; i < n; i++)
        rw_cell_write(&o->buf, column_value(o, i, time), i + 1 == n);
}

static void put_group_json(struct rw_result_output *o, const struct rw_search_group *group)
{
    const struct rw_query *q = o->query;
    char time[RW_TIME_SIZE];
    struct rw_json j;
    begin_line(o, &j, "group");
    if (q->step_ms)
        rw_json_cstr(&j, "time", rw_time_format(time, group->time_ms));
    rw_json_object(&j, "by");
    for (size_t i = 0; i < rw_result_count_keys(q); i++)
        rw_json_str(&j, json_key(o, rw_result_key_name(q, i)),
                    group->values[i].n > 0 ? group->values[i] : RW_STR_LIT(""));
    rw_json_end(&j);
    rw_json_uint(&j, "count", group->count);
    rw_json_object(&j, "stats");
    for (size_t i = 0; i < q->n_stats; i++)
        put_statistic(&j, json_key(o, q->stats[i].name), group->stats[i], group->digits[i]);
    rw_json_end(&j);
    end_line(&j);
    rw_arena_reset(&o->record.arena);
}

void rw_result_put_status(struct rw_result_output *o, const char *type,
                          const struct rw_search_progress *progress, const char *key,
                          const char *text)
{
    struct rw_json j;
    if (o->format != RW_OUTPUT_NDJSON)
        return;
    begin_line(o, &j, type);
    if (progress) {
        rw_json_uint(&j, "matches", progress->matches);
        rw_json_uint(&j, "partitions", progress->partitions);
        rw_json_uint(&j, "records_total", progress->records_total);
        rw_json_uint(&j, "records_done", progress->records_done);
        rw_json_uint(&j, "records_unindexed", progress->records_unindexed);
        rw_json_uint(&j, "records_held_back", progress->records_held_back);
        rw_json_uint(&j, "records_undecoded", progress->records_undecoded);
        rw_json_uint(&j, "records_scanned", progress->records_scanned);
        rw_json_uint(&j, "bytes_scanned", progress->bytes_scanned);
        rw_json_uint(&j, "bytes_skipped", progress->bytes_skipped);
        rw_json_uint(&j, "skipped_by_time", progress->skipped_by_time);
        rw_json_uint(&j, "work_us", progress->work_us);
        rw_json_uint(&j, "elapsed_us", progress->elapsed_us);
        if (o->query->step_ms)
            rw_json_int(&j, "step_ms", o->query->step_ms);
    }
    if (key)
        rw_json_cstr(&j, key, text);
    if (o->advice)
        rw_json_cstr(&j, "advice", o->advice);
    if (o->warning[0])
        rw_json_cstr(&j, "warning", o->warning);
    end_line(&j);
}

/* ---- any format ---- */

static void add_warning(char text[RW_WARNING_SIZE], uint64_t n, const char *one, const char *many)
{
    const size_t at = strlen(text);
    if (n > 0)
        snprintf(text + at, RW_WARNING_SIZE - at, "%s%llu %s", at ? "; " : "",
                 (unsigned long long)n, n == 1 ? one : many);
}

bool rw_result_warning(const struct rw_search_progress *progress, char ret_text[RW_WARNING_SIZE])
{
    ret_text[0] = 0;
    add_warning(
        ret_text, progress->records_held_back,
        "record was not searched, because an open transaction holds it back: see `rollway txn "
        "list`",
        "records were not searched, because an open transaction holds them back: see `rollway txn "
        "list`");
    add_warning(ret_text, progress->records_undecoded,
                "record was not decoded, because its schema is unknown or does not fit it",
                "records were not decoded, because their schemas are unknown or do not fit them");
    return ret_text[0] != 0;
}

void rw_result_output_deinit(struct rw_result_output *o)
{
    if (o->stage)
        o->close_stage(o->stage);
    rw_search_record_deinit(&o->record);
    rw_buf_deinit(&o->buf);
}

/* Rows come as they are stored, so what the query extracts from them is made again. */
static void apply_stage(struct rw_result_output *o)
{
    const struct rw_query_stage *stage = o->query->stage;
    if (!o->stage)
        o->stage = stage->open(stage, NULL);
    o->close_stage = stage->close;
    o->buf.failed |= !o->stage || stage->apply(o->stage, &o->record, NULL) < 0;
}

void rw_result_look_at(struct rw_result_output *o, const struct rw_search_row *row)
{
    rw_search_record_set(&o->record, row->topic, row->partition, &row->raw);
    if (o->query->stage)
        apply_stage(o);
}

void rw_result_each_field(struct rw_result_output *o,
                          void (*visit)(void *arg, struct rw_str name, struct rw_str value),
                          void *arg)
{
    char time[TIME_SIZE];
    for (size_t i = 0; i < o->query->n_fields; i++)
        visit(arg, o->query->fields[i], column_value(o, i, time));
    if (o->query->n_fields || !o->all_fields)
        return;
    const struct rw_search_fields parsed = *rw_search_record_fields(&o->record);
    const struct rw_search_fields added = rw_search_record_added(&o->record);
    for (size_t i = 0; i < parsed.n; i++)
        if (!has_name(parsed.at, i, parsed.at[i].name) &&
            !has_name(added.at, added.n, parsed.at[i].name))
            visit(arg, parsed.at[i].name, parsed.at[i].value);
    for (size_t i = 0; i < added.n; i++)
        visit(arg, added.at[i].name, added.at[i].value);
}

void rw_result_put_row(struct rw_result_output *o, const struct rw_search_row *row)
{
    rw_result_look_at(o, row);
    if (o->has_cells)
        put_row_unescaped(o, row);
    else if (o->format == RW_OUTPUT_NDJSON)
        put_row_json(o, row);
    else
        put_row_cells(o);
    o->buf.failed |= o->record.failed;
}

void rw_result_put_group(struct rw_result_output *o, const struct rw_search_group *group)
{
    if (o->format == RW_OUTPUT_NDJSON)
        put_group_json(o, group);
    else
        put_group_cells(o, group);
}
