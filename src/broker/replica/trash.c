/* See trash.h. */
#include "broker/replica/trash.h"

#include "admin/topics.h"
#include "base/mem.h"
#include "broker/cold/tier.h"
#include "broker/replica/replicas_private.h"
#include "meta/trash.h"

/* ---- the start ---- */

struct misplaced_log {
    struct rw_uuid topic_id;
    int32_t index;
    char name[]; /* empty: it is in the trash */
};

static bool is_misplaced_log(const void *item, const void *key)
{
    const struct misplaced_log *a = item, *b = key;
    return a->index == b->index && rw_uuid_eq(a->topic_id, b->topic_id);
}

int rw_misplaced_add(struct rw_broker *b, struct rw_uuid topic_id, int32_t index, const char *name)
{
    const size_t n = name ? strlen(name) : 0;
    struct misplaced_log *log = rw_zalloc(sizeof(*log) + n + 1);
    if (!log || rw_map_put(&b->store->misplaced, rw_partition_hash(topic_id, index), log)) {
        rw_free(log);
        return RW_E_NOMEM;
    }
    log->topic_id = topic_id;
    log->index = index;
    if (name)
        memcpy(log->name, name, n);
    return RW_OK;
}

bool rw_is_misplaced(const struct rw_broker *b, struct rw_uuid topic_id, int32_t index)
{
    return rw_map_get(&b->store->misplaced, rw_partition_hash(topic_id, index), is_misplaced_log,
                      &(struct misplaced_log){topic_id, index});
}

/* A partition under the old name recovers the log, and then takes it to the trash. If the topic has
 * been undeleted under another name, its own partition fetches the log from there. */
static int trash_misplaced(struct rw_shard *s, struct misplaced_log *log)
{
    const struct rw_meta_topic *live = rw_meta_topic_by_id(&s->view->meta, log->topic_id);
    struct rw_meta_topic t = *(live ? live : rw_meta_trashed(&s->view->meta, log->topic_id));
    struct rw_topic_config config;
    t.name = log->name;
    const enum rw_partition_origin origin =
        t.partitions[log->index].n_replicas == 1 ? RW_PARTITION_FOUND : RW_PARTITION_REFILLED;
    struct rw_partition *p = rw_topic_config_of(s->config, &t, &config)
                                 ? NULL
                                 : rw_partition_add(s, &t, log->index, origin, &config);
    if (!p)
        return RW_E_NOMEM;
    p->metrics = NULL;
    rw_partition_trash(p);
    return RW_OK;
}

static int remember_summary(struct rw_shard *s, struct rw_uuid topic_id, int32_t index)
{
    struct rw_log_summary summary = {0};
    if (rw_partition_shard(s->broker, topic_id, index) != s->index)
        return RW_OK;
    const enum rw_summary_state state =
        rw_summaries_find(s->broker->store->summaries, topic_id, index, &summary);
    return state == RW_SUMMARY_GONE ? rw_trash_remember(s, topic_id, index, summary.end) : RW_OK;
}

int rw_trash_start(struct rw_shard *s)
{
    const struct rw_meta_topic *t;
    struct misplaced_log *log;
    bool frees_names = false;
    int rc = RW_OK;
    for (size_t at = 0; !rc && (t = rw_map_next(&s->view->meta.trash, &at));)
        for (int32_t i = 0; !rc && i < t->n_partitions; i++)
            rc = remember_summary(s, t->id, i);
    for (size_t at = 0; !rc && (log = rw_map_next(&s->broker->store->misplaced, &at));) {
        frees_names |= log->name[0] != 0;
        if (!log->name[0])
            rc = remember_summary(s, log->topic_id, log->index);
        else if (rw_partition_shard(s->broker, log->topic_id, log->index) == s->index)
            rc = trash_misplaced(s, log);
    }
    if (frees_names)
        rw_partitions_topics_removed(s);
    return rc;
}

/* ---- erasure ---- */

int rw_trash_follow_erasure(struct rw_shard *s, const struct rw_meta_change *change)
{
    static const struct rw_erasure_hooks hooks = {rw_cold_note_deleted, rw_cold_find_purges};
    const int rc = rw_trash_erase_logs(s, change->topic_id, change->partition, &hooks);
    rw_partitions_topics_removed(s);
    return rc;
}

/* ---- a disk that fills up ---- */

enum { ERASURE_TIMEOUT_US = 5000000 };

struct room_request {
    struct rw_link_request ask;
    struct rw_arena arena;
    struct rw_msg tidy;
    struct rw_shard *zero;
    const char *topic;
};

static bool has_replica_here(const struct rw_replicas *rs, const struct rw_meta_topic *t)
{
    for (int32_t i = 0; i < t->n_partitions; i++)
        if (rw_meta_has_id(t->partitions[i].replicas, t->partitions[i].n_replicas, rs->self))
            return true;
    return false;
}

static const struct rw_meta_topic *find_oldest_here(const struct rw_replicas *rs)
{
    const struct rw_meta_topic *t, *oldest = NULL;
    for (size_t at = 0; (t = rw_map_next(&rs->shard->view->meta.trash, &at));)
        if ((!oldest || t->trash.deleted_ms < oldest->trash.deleted_ms) && has_replica_here(rs, t))
            oldest = t;
    return oldest;
}

static void room_was_made(struct rw_shard *zero, struct rw_msg *m)
{
    struct room_request *r = RW_CONTAINER(m, struct room_request, tidy);
    if (zero->replicas) {
        zero->replicas->is_making_room = false;
        rw_partitions_found_full(zero); /* measures again */
    }
    rw_arena_deinit(&r->arena);
    rw_free(r);
    rw_shard_release(zero);
}

static void erasure_answered(struct rw_node_request *a)
{
    struct room_request *r = RW_CONTAINER(a, struct room_request, ask.base);
    const struct rw_delete_topics_response *out = a->response;
    const bool is_erased = !a->code && out->n_responses == 1 && !out->responses->error_code;
    if (r->zero->replicas)
        r->zero->replicas->has_failed_to_make_room = a->code != RW_OK;
    if (is_erased)
        rw_diag(r->zero->env->diag, RW_WARN, "disk", "erased a deleted topic early to make room",
                rw_kv_str("topic", r->topic));
    r->tidy.run = room_was_made;
    rw_partitions_when_tidy(r->zero, &r->tidy);
}

/* The controller erases the whole topic, so that it never offers one that lacks a partition. */
bool rw_trash_make_room(struct rw_shard *zero)
{
    struct rw_replicas *rs = zero->replicas;
    if (!rs || rs->is_making_room)
        return rs && !rs->has_failed_to_make_room;
    const struct rw_meta_topic *t = find_oldest_here(rs);
    struct room_request *r = t ? rw_zalloc(sizeof(*r)) : NULL;
    if (!r)
        return false;
    rw_arena_init(&r->arena, 0);
    const struct rw_admin_request erase =
        rw_build_erase_topics(&r->arena, &t->id, 1, RW_ERASE_TRASHED);
    r->zero = zero;
    r->topic = rw_arena_cstr(&r->arena, rw_str(t->name));
    if (!erase.body || !r->topic) {
        rw_arena_deinit(&r->arena);
        rw_free(r);
        return false;
    }
    r->ask = (struct rw_link_request){.base = {erase.api_key, erase.version, erase.body, &r->arena,
                                               ERASURE_TIMEOUT_US, .done = erasure_answered},
                                      .catches_up = true};
    rs->is_making_room = true;
    rw_shard_hold(zero);
    rw_link_ask(zero, &r->ask);
    return !rs->has_failed_to_make_room;
}
