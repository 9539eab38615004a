/* See to_leaders.h. */
#include "broker/route/to_leaders.h"

#include <stdlib.h>
#include "base/assert.h"
#include "broker/metadata/view.h"
#include "wire/api.h"
#include "wire/error.h"

/*
 * ---- messages by their schemas ----
 *
 * In all these requests and responses, the first list of a message holds its topics, and that of a
 * topic its partitions. A topic's first string is its name, a partition's first int32 its number,
 * and the first int16 in a response or in one of its partitions is the error.
 */

static const struct rw_field *first_field(const struct rw_desc *d, enum rw_type type, int is_list)
{
    for (const struct rw_field *f = d->fields; f < d->fields + d->n_ordinary; f++)
        if (f->type == type && (f->flags & RW_F_ARRAY) == is_list)
            return f;
    return NULL;
}

/* NULL: it has no such field. */
static void *first_value(const struct rw_desc *d, void *m, enum rw_type type)
{
    const struct rw_field *f = first_field(d, type, 0);
    return f ? (char *)m + f->offset : NULL;
}

struct message_list {
    const struct rw_desc *schema; /* of an element */
    int32_t *n;
    char **first;
};

static struct message_list first_list(const struct rw_desc *d, void *m)
{
    const struct rw_field *f = first_field(d, RW_T_STRUCT, RW_F_ARRAY);
    return (struct message_list){f->sub, (void *)((char *)m + f->count),
                                 (void *)((char *)m + f->offset)};
}

static void *element(struct message_list list, int32_t i)
{
    return *list.first + (size_t)i * list.schema->size;
}

/* ---- 1. Rows are added, and sorted by leader ---- */

struct rw_leader_query *rw_leader_query_new(struct rw_shard *s, struct rw_arena *arena,
                                            int16_t api_key, int16_t version, size_t capacity)
{
    const struct rw_api *api = rw_api_find(api_key);
    const struct rw_desc *topic = first_field(api->request, RW_T_STRUCT, RW_F_ARRAY)->sub;
    const struct rw_desc *row = first_field(topic, RW_T_STRUCT, RW_F_ARRAY)->sub;
    struct rw_leader_query *q = rw_arena_alloc(arena, sizeof(*q));
    if (!q)
        return NULL;
    *q = (struct rw_leader_query){.rows = rw_arena_array(arena, capacity, sizeof(*q->rows)),
                                  .shard = s,
                                  .arena = arena,
                                  .api = api,
                                  .version = version,
                                  .row_schema = row,
                                  .asked = rw_arena_array(arena, capacity, row->size),
                                  .capacity = capacity};
    return q->rows && q->asked ? q : NULL;
}

void *rw_leader_query_add(struct rw_leader_query *q, const struct rw_meta_topic *t,
                          int32_t partition, void *item)
{
    RW_ASSERT(q->n < q->capacity);
    struct rw_leader_row *row = &q->rows[q->n];
    *row = (struct rw_leader_row){item, .partition = partition, .leader = RW_META_NO_LEADER,
                                  .asked = q->asked + q->n++ * q->row_schema->size};
    if (t && partition >= 0 && partition < t->n_partitions) {
        row->topic = t;
        row->topic_id = t->id;
        row->leader = t->partitions[partition].leader;
    }
    row->rank = (uint32_t)partition - (uint32_t)q->rows->partition;
    rw_message_init(q->row_schema, row->asked);
    return row->asked;
}

static int compare_keys(const struct rw_leader_row *a, const struct rw_leader_row *b)
{
    const int order = memcmp(&a->topic_id, &b->topic_id, sizeof(a->topic_id));
    if (order || a->rank != b->rank)
        return order ? order : a->rank < b->rank ? -1 : 1;
    return (a->producer_id > b->producer_id) - (a->producer_id < b->producer_id);
}

/* Rows with one key stay in the order in which they were added. */
static int compare_rows(const void *left, const void *right)
{
    const struct rw_leader_row *a = left, *b = right;
    const int order =
        a->leader != b->leader ? (a->leader < b->leader ? -1 : 1) : compare_keys(a, b);
    return order ? order : (a->asked > b->asked) - (a->asked < b->asked);
}

/* ---- 2. Each leader gets a request ---- */

static bool name_topic(const struct rw_desc *d, void *topic, const struct rw_meta_topic *t,
                       struct rw_arena *arena)
{
    struct rw_str *name = first_value(d, topic, RW_T_STRING);
    struct rw_uuid *id = first_value(d, topic, RW_T_UUID);
    rw_message_init(d, topic);
    if (t && id)
        *id = t->id;
    *name = t ? rw_arena_str(arena, t->name) : RW_STR_LIT("");
    return name->n >= 0;
}

static const void *build_body(const struct rw_leader_request *r, const void *without_topics)
{
    const struct rw_leader_query *q = r->query;
    const size_t size = q->row_schema->size;
    size_t n_topics = 1;
    for (size_t i = 1; i < r->n; i++)
        n_topics += r->rows[i].topic != r->rows[i - 1].topic;
    void *body = rw_arena_alloc(q->arena, q->api->request_size);
    char *asked = rw_arena_alloc(q->arena, r->n * size);
    if (!body || !asked)
        return NULL;
    const struct message_list topics =
        first_list(q->api->request, memcpy(body, without_topics, q->api->request_size));
    struct message_list partitions = {0};
    *topics.n = 0;
    *topics.first = rw_arena_alloc(q->arena, n_topics * topics.schema->size);
    for (size_t i = 0; *topics.first && i < r->n; i++, asked += size) {
        if (i == 0 || r->rows[i].topic != r->rows[i - 1].topic) {
            void *topic = element(topics, (*topics.n)++);
            if (!name_topic(topics.schema, topic, r->rows[i].topic, q->arena))
                return NULL;
            partitions = first_list(topics.schema, topic);
            *partitions.first = asked;
        }
        memcpy(asked, r->rows[i].asked, size);
        *(int32_t *)first_value(q->row_schema, asked, RW_T_I32) = r->rows[i].partition;
        ++*partitions.n;
    }
    return *topics.first ? body : NULL;
}

static void request_ended(struct rw_node_request *base)
{
    rw_leader_request_end(RW_CONTAINER(base, struct rw_leader_request, route.base),
                          base->code ? NULL : base->response, rw_route_error(base->code));
}

/* False: no memory. */
static bool make_requests(struct rw_leader_query *q, const void *body)
{
    size_t n = 1;
    q->first_partition = q->rows->partition;
    if (q->n > 1)
        qsort(q->rows, q->n, sizeof(*q->rows), compare_rows);
    for (size_t i = 1; i < q->n; i++)
        n += q->rows[i].leader != q->rows[i - 1].leader;
    q->requests = rw_arena_alloc(q->arena, n * sizeof(*q->requests));
    for (size_t i = 0, at = 0; q->requests && i < n; i++) {
        struct rw_leader_request *r = &q->requests[i];
        *r = (struct rw_leader_request){.route = {{q->api->key, q->version, NULL, q->arena,
                                                   q->timeout_us, .done = request_ended},
                                                  q->rows[at].leader,
                                                  q->lane,
                                                  .local = q->local},
                                        .query = q,
                                        .rows = &q->rows[at]};
        for (; at < q->n && q->rows[at].leader == r->route.broker; at++)
            r->n++;
        r->route.base.body = q->build ? q->build(r) : build_body(r, body);
        if (!r->route.base.body)
            return false;
    }
    q->n_requests = q->awaited = q->requests ? n : 0;
    return q->requests != NULL;
}

bool rw_route_to_leaders(struct rw_leader_query *q, const void *body)
{
    if (q->n > 0 && !make_requests(q, body))
        return false;
    for (size_t i = 0; i < q->n_requests; i++)
        if (q->send)
            q->send(&q->requests[i], q->sender);
        else
            rw_route_ask(q->shard, &q->requests[i].route);
    return true;
}

/* ---- 3. Its answer is matched to the rows ---- */

/* The first with this key that has no answer yet. r->n: it was not asked for. */
static size_t find_row(const struct rw_leader_request *r, const struct rw_leader_row *key)
{
    size_t low = 0;
    for (size_t high = r->n; low < high;) {
        const size_t middle = low + (high - low) / 2;
        const int order = compare_keys(&r->rows[middle], key);
        if (order < 0 || (order == 0 && r->rows[middle].answer))
            low = middle + 1;
        else
            high = middle;
    }
    return low < r->n && compare_keys(&r->rows[low], key) == 0 ? low : r->n;
}

/* Newer versions give the id, older ones the name. */
static struct rw_uuid id_of_topic(const struct rw_shard *s, const struct rw_desc *d, void *topic)
{
    const struct rw_uuid *id = first_value(d, topic, RW_T_UUID);
    if (id && !rw_uuid_is_zero(*id))
        return *id;
    const struct rw_meta_topic *t =
        rw_meta_topic(&s->view->meta, *(struct rw_str *)first_value(d, topic, RW_T_STRING));
    return t ? t->id : (struct rw_uuid){0};
}

static void match_topics(struct rw_leader_request *r, struct message_list topics,
                         int64_t producer_id)
{
    for (int32_t i = 0; i < *topics.n; i++) {
        void *topic = element(topics, i);
        const struct message_list partitions = first_list(topics.schema, topic);
        const int64_t *producer = first_value(topics.schema, topic, RW_T_I64);
        if (producer) { /* the topics are one level further down */
            match_topics(r, partitions, *producer);
            continue;
        }
        struct rw_leader_row key = {.topic_id = id_of_topic(r->query->shard, topics.schema, topic),
                                    .producer_id = producer_id};
        for (int32_t k = 0; k < *partitions.n; k++) {
            void *answer = element(partitions, k);
            key.rank = *(uint32_t *)first_value(partitions.schema, answer, RW_T_I32) -
                       (uint32_t)r->query->first_partition;
            const size_t at = find_row(r, &key);
            if (at == r->n)
                continue;
            r->rows[at].answer = answer;
            r->rows[at].error = *(int16_t *)first_value(partitions.schema, answer, RW_T_I16);
        }
    }
}

void rw_leader_request_end(struct rw_leader_request *r, void *response, int16_t error)
{
    struct rw_leader_query *q = r->query;
    const int16_t *of_all = response ? first_value(q->api->response, response, RW_T_I16) : NULL;
    if (of_all)
        error = *of_all;
    if (response && !error)
        match_topics(r, first_list(q->api->response, response), 0);
    for (struct rw_leader_row *row = r->rows; row < r->rows + r->n; row++) {
        if (!row->answer)
            row->error = (int16_t)(error ? error : RW_KERR_NOT_LEADER_OR_FOLLOWER);
        if (!row->topic)
            row->error = RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
        else if (row->error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION ||
                 row->error == RW_KERR_UNKNOWN_TOPIC_ID)
            row->error = RW_KERR_NOT_LEADER_OR_FOLLOWER;
    }
    q->awaited--;
    if (q->answered)
        q->answered(r);
}
