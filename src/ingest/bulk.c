/*
 * Elasticsearch's _bulk: lines of {"ACTION": {"_index": ...}}, each but "delete" followed by a
 * document. The answer has one item for each action, from which shippers learn what to send again.
 */
#include "base/json.h"
#include "ingest/formats.h"
#include "ingest/join.h"
#include "line/text.h"

enum { INDEX_NAME_MAX = 255 }; /* as in Elasticsearch */
enum { ANSWER_SHARE = 4 };     /* the answer may take this part of what the records may */

struct action {
    struct rw_str verb, index;
    bool needs_pipeline;
};

static bool read_action(struct rw_ingest *in, struct rw_str line, struct action *action)
{
    struct rw_json_scan scan = rw_json_scan(line, NULL);
    struct rw_json_value name, value;
    if (rw_json_next(&scan, &value) || value.kind != RW_JSON_OBJECT || rw_json_end_of_text(&scan))
        return false;
    scan = rw_json_inside(&scan, &value);
    if (rw_json_next_member(&scan, &name, &value) || value.kind != RW_JSON_OBJECT)
        return false;
    action->verb = name.text;
    scan = rw_json_inside(&scan, &value);
    while (rw_json_next_member(&scan, &name, &value) == RW_OK)
        if (rw_str_is(name.text, "_index") && value.kind == RW_JSON_STRING)
            action->index = rw_ingest_json_text(&value, &in->value);
        else if (rw_str_is(name.text, "pipeline") && value.kind == RW_JSON_STRING)
            action->needs_pipeline = value.text.n > 0 && !rw_ingest_may_skip_pipeline(value.text);
    return rw_str_is(action->verb, "create") || rw_str_is(action->verb, "index") ||
           rw_str_is(action->verb, "update") || rw_str_is(action->verb, "delete");
}

/* They become labels, as through its Loki output; else nothing would tell level and service. */
static void push_telegraf_tags(struct rw_ingest *in, struct rw_str document)
{
    static const char sign[] = "\"measurement_name\":";
    struct rw_json_scan scan = rw_json_scan(document, NULL);
    struct rw_json_value name, value;
    struct rw_buf scratch = {0};
    if (!memmem(document.p, (size_t)document.n, sign, strlen(sign)) ||
        rw_json_next(&scan, &value) || value.kind != RW_JSON_OBJECT)
        return;
    for (scan = rw_json_inside(&scan, &value); !rw_json_next_member(&scan, &name, &value);) {
        if (!rw_str_is(name.text, "tag") || value.kind != RW_JSON_OBJECT)
            continue;
        struct rw_json_scan tags = rw_json_inside(&scan, &value);
        while (rw_json_next_member(&tags, &name, &value) == RW_OK)
            rw_ingest_push_label(in, rw_ingest_json_text(&name, &in->name),
                                 rw_ingest_json_text(&value, &scratch));
    }
    in->headers.failed |= scratch.failed;
    rw_buf_deinit(&scratch);
}

static bool apply_action(struct rw_ingest *in, const struct action *action, struct rw_str document)
{
    if (rw_str_is(action->verb, "update") || rw_str_is(action->verb, "delete"))
        return rw_ingest_reject(in, "a log can only be appended to: use create or index");
    if (action->needs_pipeline)
        return rw_ingest_reject(in, RW_INGEST_NO_PIPELINES);
    struct rw_ingest_mark mark = rw_ingest_mark(in);
    rw_ingest_push_label(in, RW_STR_LIT("index"), action->index);
    push_telegraf_tags(in, document);
    bool added = rw_ingest_document(in, document);
    rw_ingest_pop(in, mark);
    return added;
}

/* Typed clients refuse an answer without it. */
static void put_index(struct rw_buf *out, struct rw_str index)
{
    rw_buf_add_str(out, "{\"_index\":\"");
    if (index.n > 0)
        rw_json_escape(out, index.p, index.n < INDEX_NAME_MAX ? (size_t)index.n : INDEX_NAME_MAX);
    rw_buf_add_str(out, "\",");
}

#define CREATED "\"result\":\"created\",\"status\":201}}"

static void put_outcome(struct rw_buf *items, const char *why_rejected)
{
    if (why_rejected)
        rw_buf_printf(items,
                      "\"status\":400,\"error\":{\"type\":\"illegal_argument_exception\","
                      "\"reason\":\"%s\"}}}",
                      why_rejected);
    else
        rw_buf_add_str(items, CREATED);
}

static void put_item(struct rw_buf *items, const struct action *action, const char *why_rejected)
{
    rw_buf_add_str(items, items->n ? ",{\"" : "{\"");
    rw_buf_add(items, action->verb.p, (size_t)action->verb.n);
    rw_buf_add_str(items, "\":");
    put_index(items, action->index);
    put_outcome(items, why_rejected);
}

/* The lines that are still held will be rejected, but their last pieces were called created. */
static void take_back_held(const struct rw_ingest *in, struct rw_buf *items)
{
    for (size_t at = SIZE_MAX; (at = rw_ingest_last_held_answer(in, at)) != SIZE_MAX;) {
        const uint8_t *created =
            items->failed ? NULL : memmem(items->p + at, items->n - at, CREATED, strlen(CREATED));
        struct rw_buf rest = {0};
        if (!created)
            return;
        const size_t from = (size_t)(created - items->p), to = from + strlen(CREATED);
        put_outcome(&rest, rw_ingest_why_no_pieces(in));
        rw_buf_add(&rest, items->p + to, items->n - to);
        items->n = from;
        rw_buf_add(items, rest.p, rest.n);
        items->failed |= rest.failed;
        rw_buf_deinit(&rest);
    }
}

void rw_ingest_bulk(struct rw_ingest *in, struct rw_str body, struct rw_str default_index)
{
    struct rw_buf items = {0};
    struct rw_str line;
    in->body = body = rw_ingest_without_bom(body);
    for (size_t n = 1; !in->err.code && rw_ingest_take_line(&body, &line); n++) {
        struct action action = {.index = default_index};
        in->answer_end = items.n;
        if (!read_action(in, line, &action))
            rw_ingest_fail(in, "action %zu is malformed: expected a line like {\"create\":{}}", n);
        else if (!rw_str_is(action.verb, "delete") && !rw_ingest_take_line(&body, &line))
            rw_ingest_fail(in, "action %zu has no document", n);
        else
            put_item(&items, &action, apply_action(in, &action, line) ? NULL : in->why_rejected);
        if (items.n > in->options.bytes_max / ANSWER_SHARE)
            rw_err_set(&in->err, RW_E_TOO_BIG,
                       "the answer would take more than %zu bytes; send smaller batches",
                       in->options.bytes_max / ANSWER_SHARE);
    }
    if (rw_ingest_why_no_pieces(in))
        take_back_held(in, &items);
    rw_ingest_end_joining(in);
    /* Fluent Bit looks for exactly this spelling. */
    rw_buf_printf(&in->reply, "{\"took\":0,\"errors\":%s,\"items\":[%s]}",
                  in->rejected ? "true" : "false", rw_buf_cstr(&items));
    in->reply.failed |= items.failed;
    rw_buf_deinit(&items);
}

void rw_ingest_single(struct rw_ingest *in, struct rw_str body, struct rw_str index)
{
    body = rw_text_without_line_end(rw_ingest_without_bom(body));
    in->joins_nothing = true;
    if (!body.n)
        rw_ingest_fail(in, "the body is empty: expected a document");
    else if (!apply_action(in, &(struct action){RW_STR_LIT("index"), index, false}, body) &&
             in->rejected)
        rw_ingest_fail(in, "%s", in->why_rejected);
    put_index(&in->reply, index);
    rw_buf_add_str(&in->reply, "\"_id\":\"\",\"_version\":1,\"result\":\"created\","
                               "\"_shards\":{\"total\":1,\"successful\":1,\"failed\":0}}");
}
