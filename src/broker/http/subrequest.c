/* See subrequest.h. The handler gets a connection that has no socket and is in no list. */
#include "broker/http/subrequest.h"

#include "base/mem.h"
#include "broker/http/http_private.h"

struct rw_http *rw_http_server_of(struct rw_http_call *call)
{
    return rw_http_conn_of(call)->http;
}

const struct rw_http_subrequest *rw_http_subrequest_of(struct rw_http_call *call)
{
    return rw_http_conn_of(call)->subrequest;
}

static void fail_for_memory(struct rw_http_subrequest *sub)
{
    static const char why[] = "out of memory";
    sub->done(sub, 503, RW_HTTP_TEXT, rw_slice(why, strlen(why)));
}

void rw_http_subrequest_start(struct rw_http_subrequest *sub, const struct rw_http_route *routes)
{
    struct rw_http_conn *c = rw_zalloc(sizeof(*c));
    size_t used;
    if (!c) {
        fail_for_memory(sub);
        return;
    }
    c->http = sub->server;
    c->subrequest = sub;
    c->call = (struct rw_http_call){.shard = sub->shard,
                                    .req = &c->parse.req,
                                    .peer = sub->peer,
                                    .principal = sub->principal,
                                    .body = sub->body};
    sub->call = &c->call;
    rw_http_parser_init(&c->parse);
    if (rw_http_parse(&c->parse, sub->head.p, (size_t)sub->head.n, &used) != RW_HTTP_COMPLETE) {
        rw_http_fail(&c->call, 400, "the headers are malformed or too large");
        return;
    }
    c->route = rw_http_find_route(routes, c);
    RW_ASSERT(c->route && c->route->guard == RW_HTTP_INGEST);
    c->route->handle(&c->call);
}

void rw_http_end_subrequest(struct rw_http_conn *c, int status, const char *type,
                            struct rw_slice body)
{
    c->subrequest->call = NULL;
    if (c->out.failed) /* a parameter could not be read */
        fail_for_memory(c->subrequest);
    else
        c->subrequest->done(c->subrequest, status, type, body);
    rw_buf_deinit(&c->parse.long_query);
    rw_buf_deinit(&c->call.headers);
    rw_arena_deinit(&c->call.arena);
    rw_free(c);
}
