/* The names are those of VictoriaLogs, Loki and Elasticsearch. An option of theirs that protects or
 * changes the data is obeyed or refused, never passed over. */
#include "broker/ingest/options.h"

#include <strings.h>
#include "base/typed_time.h"
#include "line/time.h"
#include "search/zones.h"

enum { REPEATS_MAX = 256 };

/* All values of a parameter that may be repeated, and the header's, with commas between. */
static struct rw_str read_list(struct rw_http_call *call, const char *name, const char *header,
                               const char **problem)
{
    struct rw_buf all = {0};
    struct rw_str value;
    size_t i = 0;
    rw_buf_add_str(&all, header);
    for (; i < REPEATS_MAX && (value = rw_http_param_at(call, name, i)).p; i++)
        rw_buf_printf(&all, "%s%s", all.n && value.n ? "," : "", value.p);
    value = rw_str(all.failed ? NULL : rw_arena_cstr(&call->arena, rw_ingest_text(&all)));
    rw_buf_deinit(&all);
    if (i == REPEATS_MAX || !value.p)
        *problem = "a parameter is repeated too often: put commas between its values";
    return value;
}

static bool misspells_ignore_fields(const char *query)
{
    for (const char *name = query; name; name = strchr(name, '&')) {
        name += *name == '&';
        const size_t n = strcspn(name, "=&");
        if (!strncasecmp(name, "ignore", strlen("ignore")) && memmem(name, n, "ield", 4) &&
            (n != strlen("ignore_fields") || strncmp(name, "ignore_fields", n) != 0))
            return true;
    }
    return false;
}

static const char *what_is_not_done(struct rw_http_call *call)
{
    const struct rw_http_request *r = call->req;
    const struct rw_str pipeline = rw_http_param(call, "pipeline");
    if (rw_http_flag(call, "debug") || (r->vl_debug[0] && !strchr("0fF", r->vl_debug[0])))
        return "debug asks that nothing be stored, and there is no such mode: send to a topic "
               "for trials";
    if (rw_http_param(call, "decolorize_fields").n > 0 || r->vl_decolorize_fields[0])
        return "decolorize_fields is not supported: lines keep their colours, and searches read "
               "through them";
    if (misspells_ignore_fields(r->query))
        return "fields are kept out by ignore_fields, in exactly this spelling";
    if (pipeline.n > 0 && !rw_ingest_may_skip_pipeline(pipeline))
        return RW_INGEST_NO_PIPELINES;
    return strchr(r->tenant, '|') ? "X-Scope-OrgID names several tenants; lines belong to one"
                                  : NULL;
}

bool rw_ingest_read_options(struct rw_http_call *call, struct rw_ingest_options *ret_options,
                            struct rw_str *ret_message_fields)
{
    const struct rw_http_request *r = call->req;
    const struct rw_str format = rw_http_param(call, "_time_format");
    const struct rw_str spread = rw_http_param(call, "spread");
    const char *problem = what_is_not_done(call);
    struct rw_ingest_options o = {.arrival_ns = rw_http_arrival_ns(call),
                                  .tenant = rw_str(r->tenant),
                                  .time_format = format.n > 0 ? format.p : NULL,
                                  .time_zone = rw_http_param(call, "_time_zone"),
                                  .zone_files = rw_search_zone_files(call->shard->env)};
    o.time_field = read_list(call, "_time_field", r->vl_time_field, &problem);
    o.level_field = read_list(call, "_level_field", "", &problem);
    *ret_message_fields = read_list(call, "_msg_field", r->vl_msg_field, &problem);
    o.label_fields = read_list(call, "_stream_fields", r->vl_stream_fields, &problem);
    o.extra_labels = read_list(call, "extra_fields", r->vl_extra_fields, &problem);
    o.ignored_fields = read_list(call, "ignore_fields", r->vl_ignore_fields, &problem);
    if (problem)
        rw_http_fail(call, 400, "%s", problem);
    else if (spread.n > 0 && !rw_spread_parse(spread, &o.spread))
        rw_http_fail(call, 400, "%s is " RW_SPREAD_WORDS, problem = "spread");
    else if (!rw_line_scale_read(rw_http_param(call, "_level_scale"), &o.level_scale))
        rw_http_fail(call, 400, "%s is " RW_LINE_SCALE_WORDS, problem = "_level_scale");
    else if (o.time_format && (problem = rw_line_time_format_problem(o.time_format)))
        rw_http_fail(call, 400, "_time_format: %s; in a URL, %% is written %%25", problem);
    else
        *ret_options = o;
    if (!problem && o.spread.is_doubtful)
        rw_buf_add_str(&call->headers, "Rollway-Warning: spread: " RW_TYPED_WARNING "\r\n");
    return !problem;
}
