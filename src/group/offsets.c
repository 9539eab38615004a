/*
 * Committed offsets in memory and as records. A transactional commit is pending until its marker.
 * It then wins only if its record lies behind that of the present commit: compaction keeps the last
 * record of a key, so any other rule would give another offset after a restart.
 */
#include "group/state.h"

#include "base/assert.h"
#include "base/hash.h"
#include "base/mem.h"

/* The value has a field for the id only from version 4 on, which older exporters can not read. */
#define TOPIC_ID_HEADER "topic.id"

struct transaction {
    int64_t producer_id;
    struct rw_link pending; /* never empty */
};

struct pending {
    struct rw_link in_offset, in_transaction;
    struct transaction *transaction;
    struct rw_group *group;
    struct rw_offset *offset;
    struct rw_commit *commit;
};

static uint64_t hash_offset(const struct rw_machine *m, const struct rw_offset *o)
{
    return rw_hash_seeded(m->seed + (uint32_t)o->partition, o->topic.p, (size_t)o->topic.n);
}

static bool is_offset(const void *item, const void *key)
{
    const struct rw_offset *a = item, *b = key;
    return a->partition == b->partition && rw_str_eq(a->topic, b->topic);
}

struct rw_offset *rw_offset_find(const struct rw_machine *m, const struct rw_group *g,
                                 struct rw_str topic, int32_t partition)
{
    const struct rw_offset key = {.topic = topic, .partition = partition};
    return rw_map_get(&g->offsets, hash_offset(m, &key), is_offset, &key);
}

static bool is_transaction(const void *item, const void *key)
{
    return ((const struct transaction *)item)->producer_id == *(const int64_t *)key;
}

static struct transaction *find_transaction(const struct rw_machine *m, int64_t producer_id)
{
    return rw_map_get(&rw_groups_of(m)->transactions, rw_hash_int(m->seed, producer_id),
                      is_transaction, &producer_id);
}

void rw_offset_write(struct rw_machine *m, struct rw_str group, struct rw_str topic,
                     int32_t partition, const struct rw_offset_commit_value *value)
{
    /* Version 3 is the newest that every exporter reads; only version 1 has an expiry time. */
    const int16_t version = value && value->expire_timestamp != -1 ? 1 : 3;
    const struct rw_offset_commit_key key = {group, topic, partition};
    const struct rw_stored stored_key = {RW_RECORD_OFFSET, 0, &rw_offset_commit_key_desc, &key};
    if (!value) {
        rw_machine_write(m, &stored_key, NULL);
        return;
    }
    const struct rw_stored stored = {version, version, &rw_offset_commit_value_desc, value};
    const struct rw_record_header id = {RW_STR_LIT(TOPIC_ID_HEADER),
                                        rw_slice(value->topic_id.b, sizeof(value->topic_id))};
    rw_machine_write_with_header(m, &stored_key, &stored, id);
}

/* No topic has an empty name, and compaction removes the tombstone. */
void rw_group_write_barrier(struct rw_machine *m)
{
    rw_offset_write(m, RW_STR_LIT(""), RW_STR_LIT(""), 0, NULL);
}

/* ---- removing ---- */

static void free_pending(struct rw_machine *m, struct pending *p)
{
    struct transaction *t = p->transaction;
    rw_list_remove(&p->in_offset);
    rw_list_remove(&p->in_transaction);
    rw_free(p->commit);
    rw_free(p);
    if (rw_list_empty(&t->pending)) {
        rw_map_remove(&rw_groups_of(m)->transactions, rw_hash_int(m->seed, t->producer_id), t);
        rw_free(t);
    }
}

static void free_offset(struct rw_machine *m, struct rw_group *g, struct rw_offset *o)
{
    RW_LIST_EACH_SAFE (it, next, &o->pending)
        free_pending(m, RW_CONTAINER(it, struct pending, in_offset));
    rw_map_remove(&g->offsets, hash_offset(m, o), o);
    rw_free(o->committed);
    rw_free(o);
}

void rw_offsets_free(struct rw_machine *m, struct rw_group *g)
{
    struct rw_offset *o;
    for (size_t at = 0; (o = rw_map_next(&g->offsets, &at)); at--)
        free_offset(m, g, o);
    rw_map_deinit(&g->offsets);
}

/* ---- adding ---- */

static struct rw_str copy_behind(void *end, struct rw_str s)
{
    return (struct rw_str){memcpy(end, s.p, (size_t)s.n), s.n};
}

static struct rw_offset *add_offset(struct rw_machine *m, struct rw_group *g,
                                    const struct rw_offset_commit_key *key)
{
    struct rw_offset *o = rw_zalloc(sizeof(*o) + (size_t)key->topic.n + 1);
    if (!o)
        return NULL;
    o->topic = copy_behind(o + 1, key->topic);
    o->partition = key->partition;
    rw_list_init(&o->pending);
    if (rw_map_put(&g->offsets, hash_offset(m, o), o) == RW_OK)
        return o;
    rw_free(o);
    return NULL;
}

/* Where this producer's pending commit goes. NULL: no memory. */
static struct rw_commit **pending_slot(struct rw_machine *m, struct rw_group *g,
                                       struct rw_offset *o, int64_t producer_id)
{
    struct transaction *t = find_transaction(m, producer_id);
    RW_LIST_EACH (it, &o->pending)
        if (RW_CONTAINER(it, struct pending, in_offset)->transaction == t)
            return &RW_CONTAINER(it, struct pending, in_offset)->commit;
    struct pending *p = rw_alloc(sizeof(*p));
    if (!p)
        return NULL;
    if (!t) {
        t = rw_alloc(sizeof(*t));
        if (!t ||
            rw_map_put(&rw_groups_of(m)->transactions, rw_hash_int(m->seed, producer_id), t)) {
            rw_free(t);
            rw_free(p);
            return NULL;
        }
        t->producer_id = producer_id;
        rw_list_init(&t->pending);
    }
    *p = (struct pending){.transaction = t, .group = g, .offset = o};
    rw_list_push(&o->pending, &p->in_offset);
    rw_list_push(&t->pending, &p->in_transaction);
    return &p->commit;
}

int rw_offset_apply(struct rw_machine *m, struct rw_group *g, const struct rw_machine_record *r)
{
    struct rw_offset_commit_key key;
    struct rw_offset_commit_value v;
    if (rw_group_decode(&rw_offset_commit_key_desc, r->key, NULL, &key) ||
        (r->value.p && rw_group_decode(&rw_offset_commit_value_desc, r->value, NULL, &v)))
        return RW_E_CORRUPT;
    struct rw_offset *o = rw_offset_find(m, g, key.topic, key.partition);
    if (!r->value.p) {
        if (o)
            free_offset(m, g, o);
        return RW_OK;
    }
    if (!o && !(o = add_offset(m, g, &key)))
        return RW_E_NOMEM;
    o->topic_id = v.topic_id;
    if (r->header.value.n == sizeof(o->topic_id) && rw_str_is(r->header.key, TOPIC_ID_HEADER))
        memcpy(o->topic_id.b, r->header.value.p, sizeof(o->topic_id));
    struct rw_commit **slot =
        r->producer_id < 0 ? &o->committed : pending_slot(m, g, o, r->producer_id);
    struct rw_commit *c = slot ? rw_realloc(*slot, sizeof(*c) + (size_t)v.metadata.n) : NULL;
    if (!c)
        return RW_E_NOMEM;
    *c = (struct rw_commit){.offset = v.offset,
                            .leader_epoch = v.leader_epoch,
                            .metadata = copy_behind(c + 1, v.metadata),
                            .time_ms = v.commit_timestamp,
                            .expiry_ms = v.expire_timestamp,
                            .record = r->offset};
    *slot = c;
    RW_ASSERT(o->committed || !rw_list_empty(&o->pending));
    return RW_OK;
}

int rw_offsets_end_txn(struct rw_machine *m, int64_t producer_id, bool commit)
{
    for (struct transaction *t; (t = find_transaction(m, producer_id));) {
        struct pending *p = RW_CONTAINER(t->pending.next, struct pending, in_transaction);
        struct rw_group *g = p->group;
        struct rw_offset *o = p->offset;
        if (commit && (!o->committed || o->committed->record < p->commit->record)) {
            rw_free(o->committed);
            o->committed = p->commit;
            p->commit = NULL;
        }
        free_pending(m, p);
        if (!o->committed && rw_list_empty(&o->pending))
            free_offset(m, g, o);
    }
    return RW_OK;
}
