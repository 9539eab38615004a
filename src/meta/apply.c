/*
 * With the other apply*.c files the only code that changes the image, live and at replay. It
 * judges nothing (decide_*.c did, when the record was made), so it can not refuse a record. Unknown
 * topics in a record mean that a later record removed them: nothing is done.
 */
#include "base/assert.h"
#include "meta/deleted.h"
#include "meta/image_private.h"
#include "meta/security.h"
#include "meta/trash.h"
#include "wire/messages.h"

void rw_meta_delta_deinit(struct rw_meta_delta *d)
{
    rw_free(d->changes);
    *d = (struct rw_meta_delta){0};
}

int rw_meta_delta_add(struct rw_meta_delta *d, enum rw_meta_change_kind kind, struct rw_uuid id,
                      int32_t partition)
{
    if (!d)
        return RW_OK;
    struct rw_meta_change *grown = rw_array_grow(d->changes, d->n, &d->cap, sizeof(*grown));
    if (!grown)
        return RW_E_NOMEM;
    d->changes = grown;
    d->changes[d->n++] = (struct rw_meta_change){kind, id, partition};
    return RW_OK;
}

char *rw_meta_copy_str(struct rw_str s)
{
    char *p = rw_alloc((size_t)s.n + 1);
    if (p) {
        memcpy(p, s.p, (size_t)s.n);
        p[s.n] = 0;
    }
    return p;
}

static int apply_topic(struct rw_meta *meta, const struct rw_topic_record *r,
                       struct rw_meta_delta *delta)
{
    if (rw_meta_topic_by_id(meta, r->topic_id))
        return RW_OK;
    struct rw_meta_topic *t = rw_meta_trashed(meta, r->topic_id);
    if (t) {
        rw_trash_drop(meta, t);
        meta->has_undeleted = true;
    }
    t = rw_zalloc(sizeof(*t));
    if (!t)
        return RW_E_NOMEM;
    t->id = r->topic_id;
    t->name = rw_meta_copy_str(r->name);
    if (!t->name || rw_map_reserve(&meta->by_name) || rw_map_reserve(&meta->by_folded) ||
        rw_map_put(&meta->by_id, rw_hash(t->id.b, sizeof(t->id.b)), t)) {
        rw_meta_topic_free(t);
        return RW_E_NOMEM;
    }
    int rc = rw_map_put(&meta->by_name, rw_hash_str(r->name), t);
    int rc2 = rw_map_put(&meta->by_folded, rw_meta_folded_hash(r->name), t);
    RW_ASSERT(rc == RW_OK && rc2 == RW_OK); /* reserved above */
    return rw_meta_delta_add(delta, RW_META_TOPIC_CREATED, t->id, -1);
}

int rw_meta_note_removed(struct rw_meta *meta, struct rw_uuid id)
{
    if (meta->n_removed == meta->cap_removed) {
        size_t cap = meta->cap_removed ? meta->cap_removed * 2 : 8;
        struct rw_uuid *grown = rw_realloc_array(meta->removed, cap, sizeof(*grown));
        if (!grown)
            return RW_E_NOMEM;
        meta->removed = grown;
        meta->cap_removed = cap;
    }
    meta->removed[meta->n_removed++] = id;
    return RW_OK;
}

/* A topic that is not there: a snapshot says so of those whose directories may still be. */
static int apply_remove_topic(struct rw_meta *meta, const struct rw_remove_topic_record *r,
                              struct rw_meta_delta *delta)
{
    struct rw_meta_topic *t = rw_meta_topic_by_id(meta, r->topic_id);
    struct rw_meta_topic *trashed = rw_meta_trashed(meta, r->topic_id);
    if (trashed)
        return rw_trash_erase(meta, trashed, delta);
    if (!t)
        return rw_meta_was_removed(meta, r->topic_id) ? RW_OK
                                                      : rw_meta_note_removed(meta, r->topic_id);
    const bool is_kept = t->trash.erase_ms > 0;
    /* A broker that is behind may still have the logs of an undeleted topic in its trash. */
    if (rw_deleted_note(meta, t) ||
        rw_meta_delta_add(delta, RW_META_TOPIC_REMOVED, t->id, t->n_partitions) ||
        (!is_kept && t->undeleted.epoch > 0 &&
         rw_meta_delta_add(delta, RW_META_TRASH_ERASED, t->id, t->n_partitions)) ||
        (is_kept ? rw_trash_take(meta, t) : rw_meta_note_removed(meta, t->id)))
        return RW_E_NOMEM;
    rw_map_remove(&meta->by_name, rw_hash_str(rw_str(t->name)), t);
    rw_map_remove(&meta->by_folded, rw_meta_folded_hash(rw_str(t->name)), t);
    rw_map_remove(&meta->by_id, rw_hash(t->id.b, sizeof(t->id.b)), t);
    meta->n_partitions -= (size_t)t->n_partitions;
    if (!is_kept)
        rw_meta_topic_free(t);
    return RW_OK;
}

static int apply_feature(struct rw_meta *meta, const struct rw_feature_level_record *r)
{
    size_t i = 0;
    while (i < meta->n_features && !rw_str_is(r->name, meta->features[i].name))
        i++;
    if (i < meta->n_features) {
        struct rw_meta_feature *f = &meta->features[i];
        f->level = r->feature_level;
        if (f->level == 0) {
            rw_free(f->name);
            memmove(f, f + 1, (--meta->n_features - i) * sizeof(*f));
        }
        return RW_OK;
    }
    if (r->feature_level == 0)
        return RW_OK;
    struct rw_meta_feature *grown = rw_realloc_array(meta->features, i + 1, sizeof(*grown));
    if (!grown)
        return RW_E_NOMEM;
    meta->features = grown;
    grown[i] = (struct rw_meta_feature){rw_meta_copy_str(r->name), r->feature_level};
    meta->n_features += grown[i].name != NULL;
    return grown[i].name ? RW_OK : RW_E_NOMEM;
}

static int apply_fencing(struct rw_meta *meta, int32_t id, int8_t fenced,
                         struct rw_meta_delta *delta)
{
    const struct rw_broker_registration_change_record r = {.broker_id = id, .fenced = fenced};
    return rw_meta_apply_broker_change(meta, &r, delta);
}

static void apply_producer_ids(struct rw_meta *meta, const struct rw_producer_ids_record *r)
{
    if (r->next_producer_id > meta->next_producer_id)
        meta->next_producer_id = r->next_producer_id;
}

static int apply_record(struct rw_meta *meta, int16_t type, const void *m,
                        struct rw_meta_delta *delta)
{
    switch (type) {
    case RW_TOPIC_RECORD:
        return apply_topic(meta, m, delta);
    case RW_PARTITION_RECORD:
        return rw_meta_apply_partition(meta, m, delta);
    case RW_PARTITION_CHANGE_RECORD:
        return rw_meta_apply_partition_change(meta, m, delta);
    case RW_CLEAR_ELR_RECORD:
        return rw_meta_apply_clear_eligible(meta, m, delta);
    case RW_CONFIG_RECORD:
        return rw_meta_apply_config(meta, m, delta);
    case RW_REMOVE_TOPIC_RECORD:
        return apply_remove_topic(meta, m, delta);
    case RW_REGISTER_BROKER_RECORD:
        return rw_meta_apply_registration(meta, m, delta);
    case RW_UNREGISTER_BROKER_RECORD:
        return rw_meta_apply_unregistration(
            meta, ((const struct rw_unregister_broker_record *)m)->broker_id, delta);
    case RW_BROKER_REGISTRATION_CHANGE_RECORD:
        return rw_meta_apply_broker_change(meta, m, delta);
    case RW_FENCE_BROKER_RECORD:
        return apply_fencing(meta, ((const struct rw_fence_broker_record *)m)->id, 1, delta);
    case RW_UNFENCE_BROKER_RECORD:
        return apply_fencing(meta, ((const struct rw_unfence_broker_record *)m)->id, -1, delta);
    case RW_FEATURE_LEVEL_RECORD:
        return apply_feature(meta, m);
    case RW_ACCESS_CONTROL_ENTRY_RECORD:
    case RW_REMOVE_ACCESS_CONTROL_ENTRY_RECORD:
    case RW_USER_SCRAM_CREDENTIAL_RECORD:
    case RW_REMOVE_USER_SCRAM_CREDENTIAL_RECORD:
    case RW_CLIENT_QUOTA_RECORD:
        return rw_meta_apply_security(meta, type, m);
    case RW_PRODUCER_IDS_RECORD:
        apply_producer_ids(meta, m);
        return RW_OK;
    default:
        return RW_OK;
    }
}

/* Only what no record can break, since records come from other nodes and from disks. */
int rw_meta_apply(struct rw_meta *meta, int16_t type, const void *m, struct rw_meta_delta *delta)
{
    const int64_t producer_id_before = meta->next_producer_id;
    const int16_t level_before = meta->level;
    const int rc = apply_record(meta, type, m, delta);
    RW_ASSERT(meta->by_name.n == meta->by_id.n && meta->by_folded.n == meta->by_id.n);
    RW_ASSERT(meta->by_id.n > 0 || meta->n_partitions == 0);
    RW_ASSERT(meta->next_producer_id >= producer_id_before && meta->level >= level_before);
    return rc;
}
