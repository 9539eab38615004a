/* See cold.h. */
#include "sim/checks/cold.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/assert.h"
#include "base/order.h"
#include "broker/metadata/view.h"
#include "cold/block.h"
#include "sim/checks/replicas.h"

enum { LATE_MAX = 256 };

/* Objects that were garbage already when they arrived. They wait for the next survey. */
static struct rw_cold_name late[LATE_MAX];
static size_t n_late;

static struct rw_cold_name name_of(const struct rw_sim_object *o)
{
    struct rw_cold_name name = {0};
    return rw_cold_name_parse(rw_str(o->key), &name) ? name : (struct rw_cold_name){0};
}

static const struct rw_sim_object *find_object(const struct rw_cold_name *name)
{
    char key[RW_COLD_NAME_SIZE];
    rw_cold_name_format(name, key);
    return rw_sim_store_find(key);
}

bool rw_sim_unpack_object(const struct rw_cold_name *name, struct rw_buf *out)
{
    const struct rw_sim_object *o = find_object(name);
    struct rw_cold_unpacker *unpacker = o ? rw_cold_unpacker_new() : NULL;
    struct rw_cold_head head;
    if (!o)
        return false;
    RW_ASSERT(unpacker && rw_cold_head_read(o->bytes, NULL, &head) == RW_OK);
    for (size_t i = 0; i < head.n_blocks; i++) {
        const struct rw_cold_block block = rw_cold_head_block(&head, i);
        RW_ASSERT(rw_cold_unpack(unpacker, &block, rw_slice(o->bytes.p + block.at, block.size),
                                 RW_COLD_UNCOMPRESSED, out) == RW_OK);
    }
    rw_cold_unpacker_free(unpacker);
    return true;
}

/* ---- nothing is lost ---- */

static bool is_void(const struct rw_sim_history *h, const struct rw_cold_name *name)
{
    return h->is_doomed || rw_cold_stamp(name) < h->floor;
}

/* By an object of the partition but `other`; by a tail too, if that is one. */
static bool is_in_bucket(const struct rw_sim_history *h, int64_t offset,
                         const struct rw_cold_name *other)
{
    const struct rw_sim_store *store = rw_sim_store();
    for (size_t i = 0; i < store->n_objects; i++) {
        const struct rw_cold_name name = name_of(store->objects[i]);
        if (name.from <= offset && offset < name.to && name.partition == h->index &&
            rw_uuid_eq(name.topic_id, h->topic_id) && (other->is_tail || !name.is_tail) &&
            !rw_cold_name_eq(&name, other))
            return true;
    }
    return false;
}

void rw_sim_check_rows(const struct rw_sim_node *n, struct rw_sim_history *h,
                       const struct rw_partition *p)
{
    struct rw_sim_replica *seen = &h->replicas[n->id];
    const int64_t from = rw_max(rw_max(h->start, p->part.start), seen->local_start);
    seen->local_start = p->part.local_start;
    for (int64_t at = from; at < p->part.local_start && !h->is_doomed; at++) {
        const struct rw_cold_row *row = rw_cold_rows_find(p->rows, at);
        RW_SIM_CHECK(row ? is_void(h, &row->object.name) || find_object(&row->object.name)
                         : h->floor > 0 || n->has_bad_disk ||
                               is_in_bucket(h, at, &(struct rw_cold_name){0}),
                     "lost: %s has left the disk of node %d at %" PRId64 ", and is in no object",
                     h->name, n->id, at);
        at = row ? row->to - 1 : at;
    }
}

/* Any replica in sync may lead in a moment. */
static void check_removal(const struct rw_sim_object *o, int host)
{
    const struct rw_cold_name name = name_of(o);
    const struct rw_sim_history *h = rw_sim_history_known(name.topic_id, name.partition);
    if (!h || is_void(h, &name))
        return;
    for (int64_t at = rw_max(name.from, h->start); at < name.to; at++)
        RW_SIM_CHECK(name.is_tail && (h->first_epoch || is_in_bucket(h, at, &name)),
                     "lost: node %d removes %s, though %s starts at %" PRId64, host, o->key,
                     h->name, h->start);
    for (int node = 1; node <= rw_sim_plan.n_brokers && !name.is_tail; node++) {
        const struct rw_partition *p = rw_sim_replica_at(node, h);
        RW_SIM_CHECK(!p || !(h->state.isr >> node & 1) || !p->part.recovered ||
                         rw_sim_node(node)->has_bad_disk || p->part.start >= name.to ||
                         !rw_partition_has_cold(p),
                     "lost: node %d removes %s, on which node %d counts from %" PRId64 " on", host,
                     o->key, node, p->part.start);
    }
}

static void check_put(const struct rw_sim_object *o)
{
    const struct rw_cold_name name = name_of(o);
    const struct rw_sim_history *h = rw_sim_history_known(name.topic_id, name.partition);
    if (!h)
        return;
    RW_SIM_CHECK(
        name.to <= h->decided || h->first_epoch || h->is_doomed || rw_sim_plan.replicas == 1,
        "read early: %s is put while %s is stable below %" PRId64, o->key, h->name, h->decided);
    RW_SIM_CHECK(!rw_sim_store_find(o->key) || memcmp(rw_sim_store_find(o->key)->bytes.p,
                                                      o->bytes.p, RW_COLD_HEADER_SIZE) == 0,
                 "changed: %s is put twice", o->key);
    const bool is_of_old_leader = o->host != h->state.leader || !rw_sim_node(o->host)->is_ready;
    if ((name.to <= h->start || is_void(h, &name) || is_of_old_leader) && n_late < LATE_MAX)
        late[n_late++] = name;
}

void rw_sim_cold_checks_begin(void)
{
    n_late = 0;
    rw_sim_store()->before_put = check_put;
    rw_sim_store()->before_remove = check_removal;
}

/* ---- all goes in the end ---- */

static char words[300];

#define BECAUSE(...) (snprintf(words, sizeof(words), __VA_ARGS__), words)

static bool was_late(const struct rw_cold_name *name)
{
    for (size_t i = 0; i < n_late; i++)
        if (rw_cold_name_eq(&late[i], name))
            return true;
    return false;
}

/* A disk that lies may take the note of a deleted topic along. */
static const char *why_object_stays(const struct rw_sim_object *o, const struct rw_meta *meta)
{
    const struct rw_cold_name name = name_of(o);
    const struct rw_sim_history *h = rw_sim_history_known(name.topic_id, name.partition);
    if (!h || was_late(&name))
        return NULL;
    const struct rw_meta_partition *m = rw_meta_partition(meta, name.topic_id, name.partition);
    const struct rw_partition *leader = m && m->leader > 0 ? rw_sim_replica_at(m->leader, h) : NULL;
    if (!m && !(rw_sim_plan.kinds & RW_SIM_LIES))
        return BECAUSE("%s stays, though its topic is deleted", o->key);
    if (leader && (name.to <= leader->part.start || rw_cold_stamp(&name) < leader->cold.floor))
        return BECAUSE("%s stays, though %s starts at %" PRId64 " with the floor %" PRId64, o->key,
                       h->name, leader->part.start, leader->cold.floor);
    return NULL;
}

/* A follower gets rows only from its leader, which has none for its active segment, and an idle
 * leader does not roll. Nobody waits meanwhile: the leader serves those offsets, and the follower
 * would list the bucket if it were elected. Records that the operator has deleted from the bucket
 * by disabling tiering need not be found there. */
static bool awaits_leaders_roll(int node, const struct rw_partition *p)
{
    const struct rw_sim_history *h = rw_sim_history_known(p->topic_id, p->index);
    const struct rw_partition *leader =
        h && p->part.role == RW_PART_FOLLOWER ? rw_sim_replica_at(p->part.leader, h) : NULL;
    const struct rw_part_follower *known = leader ? rw_isr_follower(&leader->part.isr, node) : NULL;
    const int64_t from = rw_cold_rows_reach(p->rows, p->part.start);
    if (!known || known->hole_below < p->part.local_start || leader->part.local_start > from ||
        rw_cold_rows_end(leader->rows) > from)
        return false;
    const int64_t void_below = p->config.tier.is_enabled ? rw_partition_void_below(p) : INT64_MAX;
    for (int64_t at = rw_max(from, void_below); at < p->part.local_start; at++)
        if (!is_in_bucket(h, at, &(struct rw_cold_name){0}))
            return false;
    return true;
}

static const char *why_replica_waits(int node, const struct rw_partition *p)
{
    if (rw_partition_lacks_rows(p) && !awaits_leaders_roll(node, p))
        return BECAUSE("%s-%d has a hole in its rows on node %d", p->topic, p->index, node);
    for (size_t i = rw_cold_rows_seek(p->rows, p->part.start);
         p->part.role == RW_PART_LEADER && i < rw_cold_rows_count(p->rows); i++)
        if (!find_object(&p->rows->at[i].object.name))
            return BECAUSE("%s-%d has a row without an object at %" PRId64 " on node %d", p->topic,
                           p->index, p->rows->at[i].from, node);
    if (rw_partition_copies(p) && p->config.tier.local_bytes == 1 &&
        rw_partition_bytes(p) > 4 * (uint64_t)p->config.log.segment_bytes + 4096)
        return BECAUSE("%s-%d keeps %" PRIu64 " bytes on node %d", p->topic, p->index,
                       rw_partition_bytes(p), node);
    return NULL;
}

const char *rw_sim_why_bucket_unsettled(void)
{
    const struct rw_sim_store *store = rw_sim_store();
    for (int node = 1; rw_sim_has(RW_SIM_TIERED) && node <= rw_sim_plan.n_brokers; node++) {
        const struct rw_sim_node *n = rw_sim_node(node);
        struct rw_partition *p;
        if (!n->is_ready)
            return BECAUSE("node %d is not ready", node);
        for (int i = 0; i < n->n_shards; i++)
            for (size_t at = 0; (p = rw_partitions_each(n->shards[i], &at));)
                if (why_replica_waits(node, p))
                    return words;
    }
    for (size_t i = 0; i < store->n_objects; i++)
        if (why_object_stays(store->objects[i], &rw_sim_node(1)->shards[0]->view->meta))
            return words;
    return NULL;
}
