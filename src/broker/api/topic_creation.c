/* Hands the topics that a request asks for, or only names, to controller_link/creation.c. */
#include "base/same.h"
#include "broker/api/api.h"
#include "broker/controller_link/creation.h"

struct creation {
    struct rw_creation topics;
    struct rw_request *req;
    /* One of the two. With then(), the client never sees the response. */
    void (*answer)(struct rw_request *req, int code);
    void (*then)(struct rw_request *req);
};

static void creation_finished(struct rw_creation *topics)
{
    struct creation *c = RW_CONTAINER(topics, struct creation, topics);
    if (c->then)
        c->then(c->req);
    else
        c->answer(c->req, topics->code);
}

static void creation_submit(struct rw_request *req, struct creation what)
{
    what.req = req;
    struct creation *c = rw_arena_alloc(&req->arena, sizeof(*c));
    if (!c) {
        what.topics.code = RW_E_NOMEM;
        creation_finished(&what.topics);
        return;
    }
    *c = what;
    c->topics.arena = &req->arena;
    c->topics.done = creation_finished;
    c->topics.automatic = c->then != NULL;
    c->topics.by = c->then && !c->topics.unlimited ? req->principal : NULL; /* not internal ones */
    c->topics.client_id = req->header.client_id;
    rw_request_parks(req);
    rw_creation_submit(req->shard, &c->topics);
}

void rw_api_create_topics(struct rw_request *req, void (*then)(struct rw_request *req, int code))
{
    creation_submit(req,
                    (struct creation){.topics = {.in = req->in, .out = req->out}, .answer = then});
}

static bool request_with_defaults(struct rw_request *req, const struct rw_str *names, int32_t n,
                                  struct rw_create_topics_request *in)
{
    int32_t *same;
    rw_create_topics_request_init(in);
    in->topics = rw_api_array(req, n, sizeof(*in->topics));
    if (!in->topics || rw_find_same(names, n, &req->arena, &same))
        return false;
    for (int32_t i = 0; i < n; i++) {
        if (same[i] >= 0 && same[i] < i)
            continue;
        struct rw_create_topics_request_topic *t = &in->topics[in->n_topics++];
        rw_create_topics_request_topic_init(t);
        t->name = names[i];
        t->num_partitions = -1;
        t->replication_factor = -1;
        if (!rw_creation_of_internal_topic(req->shard, &req->arena, t))
            return false;
    }
    return true;
}

static void create_with_defaults(struct rw_request *req, const struct rw_str *names, int32_t n,
                                 bool unlimited, void (*then)(struct rw_request *req))
{
    struct rw_create_topics_request *in = rw_arena_alloc(&req->arena, sizeof(*in));
    struct rw_create_topics_response *out = rw_arena_alloc(&req->arena, sizeof(*out));
    if (!in || !out || !request_with_defaults(req, names, n, in)) {
        then(req);
        return;
    }
    rw_create_topics_response_init(out);
    if (!unlimited)
        req->state = out; /* for the reasons of rejections */
    creation_submit(req, (struct creation){.topics = {.in = in, .out = out, .unlimited = unlimited},
                                           .then = then});
}

void rw_api_create_missing(struct rw_request *req, const struct rw_str *names, int32_t n,
                           void (*then)(struct rw_request *req))
{
    create_with_defaults(req, names, n, false, then);
}

void rw_api_create_internal(struct rw_request *req, struct rw_str name,
                            void (*then)(struct rw_request *req))
{
    create_with_defaults(req, &name, 1, true, then);
}
