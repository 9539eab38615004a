/*
 * What Filebeat, Logstash and Vector ask an Elasticsearch before they send. Indexes, aliases,
 * templates and policies mean nothing here: they are said to exist, and new ones are accepted and
 * ignored. A pipeline would change documents, so it is refused.
 */
#include "broker/ingest/ingest.h"
#include "base/json.h"
#include "ingest/batches.h"

static void answer_fixed(struct rw_http_call *call, const char *json)
{
    rw_buf_add_str(&call->headers, RW_ELASTIC_HEADER);
    rw_http_answer_text(call, 200, RW_HTTP_JSON, json);
}

void rw_elasticsearch_version(struct rw_http_call *call)
{
    answer_fixed(call,
                 "{\"name\":\"rollway\",\"cluster_name\":\"rollway\",\"cluster_uuid\":\"_na_\","
                 "\"version\":{\"number\":\"8.9.0\",\"build_flavor\":\"default\"},"
                 "\"tagline\":\"You Know, for Search\"}");
}

static void answer_license(struct rw_http_call *call)
{
    answer_fixed(call,
                 "{\"license\":{\"uid\":\"rollway\",\"type\":\"oss\",\"status\":\"active\"}}");
}

static void answer_health(struct rw_http_call *call)
{
    answer_fixed(call, "{\"cluster_name\":\"rollway\",\"status\":\"green\"}");
}

static void answer_setup(struct rw_http_call *call)
{
    answer_fixed(call, call->req->method == RW_HTTP_GET ? "{}" : "{\"acknowledged\":true}");
}

/* Names with "_" are Elasticsearch's own routes: {} would look like the result of a _search. */
static void answer_index(struct rw_http_call *call)
{
    const struct rw_str name = rw_http_wildcard(call);
    if (name.n > 0 && name.p[0] == '_')
        rw_http_fail(call, 404, "of Elasticsearch's API, only what shippers need is answered");
    else
        answer_setup(call);
}

static void answer_pipeline(struct rw_http_call *call)
{
    if (call->req->method == RW_HTTP_GET || rw_ingest_may_skip_pipeline(rw_http_wildcard(call)))
        answer_setup(call);
    else
        rw_http_fail(call, 400, RW_INGEST_NO_PIPELINES);
}

/* Clients go on with the address in the answer, so it is the one that they have used. Filebeat
 * sends nothing while a node lacks a processor that one of its modules needs. */
static void answer_nodes(struct rw_http_call *call)
{
    const char *host = call->req->host, *colon = strrchr(host, ':');
    struct rw_buf out = {0};
    rw_buf_add_str(&out,
                   "{\"cluster_name\":\"rollway\",\"nodes\":{\"rollway\":{\"name\":\"rollway\","
                   "\"version\":\"8.9.0\",\"roles\":[\"data\",\"ingest\"],\"attributes\":{},"
                   "\"ingest\":{\"processors\":[{\"type\":\"geoip\"},{\"type\":\"user_agent\"}]},"
                   "\"http\":{\"publish_address\":\"");
    rw_json_escape(&out, host, strlen(host));
    rw_buf_printf(&out, "%s\"}}}}", colon && !strchr(colon, ']') ? "" : ":80");
    rw_buf_add_str(&call->headers, RW_ELASTIC_HEADER);
    rw_http_answer_json(call, 200, &out);
}

#define ROOT  "/insert/elasticsearch"
#define ANY   RW_HTTP_GET | RW_HTTP_PUT | RW_HTTP_POST, RW_HTTP_INGEST
#define SETUP ANY, answer_setup
#define READS RW_HTTP_GET, RW_HTTP_INGEST
/* With and without the prefix: not every shipper can be given one. */
#define BOTH(path, ...)                                                                            \
    {ROOT path, __VA_ARGS__},                                                                      \
    {                                                                                              \
        path, __VA_ARGS__                                                                          \
    }

const struct rw_http_route rw_elasticsearch_routes[] = {
    {ROOT, READS, rw_elasticsearch_version},
    BOTH("/_license", READS, answer_license),
    BOTH("/_cluster/health", READS, answer_health),
    BOTH("/_cat/health", READS, answer_health),
    BOTH("/_xpack", SETUP),
    BOTH("/logstash", SETUP),
    BOTH("/ecs-logstash", SETUP),
    BOTH("/_nodes", READS, answer_nodes),
    BOTH("/_nodes/**", READS, answer_nodes),
    BOTH("/_cat/**", SETUP),
    BOTH("/_ilm/**", SETUP),
    BOTH("/_template/**", SETUP),
    BOTH("/_index_template/**", SETUP),
    BOTH("/_component_template/**", SETUP),
    BOTH("/_ingest/pipeline/*", ANY, answer_pipeline),
    BOTH("/_ingest/**", SETUP),
    BOTH("/_alias/**", SETUP),
    BOTH("/_aliases", SETUP),
    BOTH("/_data_stream/**", SETUP),
    BOTH("/*/_alias/**", SETUP),
    BOTH("/*/_mapping", SETUP),
    BOTH("/*/_refresh", SETUP),
    {"/<*", SETUP}, /* <logs-{now/d}-000001>, the first index of an alias */
    {ROOT "/*", RW_HTTP_GET | RW_HTTP_PUT, RW_HTTP_INGEST, answer_index},
    {0}};
