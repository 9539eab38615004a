/* A Fetch without a session: its partitions become items and rows that live in its arena. */
#include "base/assert.h"
#include "base/same.h"
#include "broker/api/fetch.h"

struct listing {
    struct rw_fetch *fetch;
    int32_t *same;   /* by topic of the request: rw_find_same(); NULL: there is one only */
    uint64_t **seen; /* by topic of the request, the first of its name */
    uint64_t n_items;
};

static bool find_same_topics(struct rw_request *req, struct listing *l)
{
    const struct rw_fetch_request *in = req->in;
    bool by_id = req->header.api_version >= 13;
    struct rw_str *keys = NULL;
    l->seen = rw_api_array(req, in->n_topics, sizeof(*l->seen));
    if (l->seen && in->n_topics < 2)
        return true;
    keys = rw_api_array(req, in->n_topics, sizeof(*keys));
    for (int32_t i = 0; keys && i < in->n_topics; i++)
        keys[i] = by_id ? (struct rw_str){(const char *)in->topics[i].topic_id.b,
                                          sizeof(in->topics[i].topic_id.b)}
                        : in->topics[i].topic;
    return l->seen && keys && rw_find_same(keys, in->n_topics, &req->arena, &l->same) == RW_OK;
}

/* What was seen of this topic: a topic may be named twice too, and shares it then. */
static uint64_t *seen_of(struct rw_request *req, const struct listing *l, int32_t i,
                         const struct rw_meta_topic *topic)
{
    int32_t first = l->same && l->same[i] >= 0 && l->same[i] < i ? l->same[i] : i;
    if (!l->seen[first])
        l->seen[first] = rw_arena_zalloc(
            &req->arena, topic ? ((size_t)topic->n_partitions / 64 + 1) * sizeof(uint64_t) : 8);
    return l->seen[first];
}

/* A partition is read once, however often it is named: each time would be read anew with every
 * batch that comes. As in Kafka there is one row for it. `seen` has a bit for each partition of the
 * topic. */
static bool is_first_mention(uint64_t *seen, const struct rw_meta_topic *topic, int32_t partition)
{
    if (!topic || partition < 0 || partition >= topic->n_partitions)
        return true; /* an error for each */
    uint64_t bit = UINT64_C(1) << (partition % 64);
    bool first = !(seen[partition / 64] & bit);
    seen[partition / 64] |= bit;
    return first;
}

/* NULL: no memory. */
static struct rw_fetch_watch *watch_of(struct rw_fetch *f, const struct rw_fan_item *item)
{
    struct rw_request *req = f->fan.req;
    int s = rw_partition_shard(req->shard->broker, item->topic_id, item->index);
    if (!f->watches[s] && (f->watches[s] = rw_arena_alloc(&req->arena, sizeof(*f->watches[s]))))
        rw_fetch_watch_init(f->watches[s], req->shard->broker->shards[s]);
    return f->watches[s];
}

static bool list_partition(struct listing *l, const struct rw_fetch_request_partition *in,
                           struct rw_api_topic topic, struct rw_fetch_response_partition *row)
{
    struct rw_fetch *f = l->fetch;
    rw_fetch_row_init(f, row, in->partition, topic.error);
    f->has_errors |= topic.error != 0;
    if (topic.error)
        return true;
    RW_ASSERT(topic.meta);
    struct rw_fetch_item *item = rw_arena_zalloc(&f->fan.req->arena, sizeof(*item));
    if (!item)
        return false;
    item->base.topic_id = topic.meta->id;
    item->row = row;
    item->turn = l->n_items++;
    item->told.log_start = -1;
    rw_fetch_item_ask(item, in);
    struct rw_fetch_watch *w = watch_of(f, &item->base);
    if (w)
        rw_fetch_watch_add(w, item);
    return w != NULL;
}

static bool list_topic(struct rw_request *req, struct listing *l, int32_t at,
                       struct rw_fetch_response_topic *out)
{
    const struct rw_fetch_request *request = req->in;
    const struct rw_fetch_request_topic *in = &request->topics[at];
    bool by_id = req->header.api_version >= 13;
    struct rw_api_topic topic = rw_api_find_topic(req, in->topic, by_id ? &in->topic_id : NULL);
    rw_fetch_response_topic_init(out);
    out->topic = in->topic;
    out->topic_id = topic.meta ? topic.meta->id : in->topic_id; /* usage is counted by id */
    out->partitions = rw_api_array(req, in->n_partitions, sizeof(*out->partitions));
    uint64_t *seen = seen_of(req, l, at, topic.meta);
    if (!out->partitions || !seen)
        return false;
    for (int32_t i = 0; i < in->n_partitions; i++)
        if (is_first_mention(seen, topic.meta, in->partitions[i].partition) &&
            !list_partition(l, &in->partitions[i], topic, &out->partitions[out->n_partitions++]))
            return false;
    return true;
}

bool rw_fetch_list(struct rw_fetch *f)
{
    struct rw_request *req = f->fan.req;
    const struct rw_fetch_request *in = req->in;
    struct rw_fetch_response *out = req->out;
    struct listing l = {.fetch = f};
    f->watches = rw_api_array(req, req->shard->broker->n_shards, sizeof(struct rw_fetch_watch *));
    out->responses = rw_api_array(req, in->n_topics, sizeof(*out->responses));
    bool fine = f->watches && out->responses && find_same_topics(req, &l);
    for (int32_t i = 0; fine && i < in->n_topics; i++)
        fine = list_topic(req, &l, i, &out->responses[out->n_responses++]);
    return fine;
}
