/* Applies the records about brokers: registration, its changes, and its end. */
#include "meta/image_private.h"
#include "meta/trash.h"

static int broker_changed(struct rw_meta_delta *delta, int32_t id)
{
    return rw_meta_delta_add(delta, RW_META_BROKER_CHANGED, (struct rw_uuid){0}, id);
}

/* Where it is, or would be. */
static size_t place_of(const struct rw_meta *meta, int32_t id)
{
    size_t i = 0;
    while (i < meta->n_brokers && meta->brokers[i].id < id)
        i++;
    return i;
}

static int set_directories(struct rw_meta_broker *b, const struct rw_uuid *ids, int32_t n)
{
    if (n <= 0)
        return RW_OK;
    struct rw_uuid *copy = rw_memdup(ids, (size_t)n * sizeof(*ids));
    if (!copy)
        return RW_E_NOMEM;
    rw_free(b->directories);
    b->directories = copy;
    b->n_directories = n;
    return RW_OK;
}

static int copy_endpoints(struct rw_meta_broker *b, const struct rw_register_broker_record *r)
{
    if (r->n_end_points <= 0)
        return RW_OK;
    b->endpoints = rw_alloc_array((size_t)r->n_end_points, sizeof(*b->endpoints));
    if (!b->endpoints)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < r->n_end_points; i++) {
        const struct rw_register_broker_record_end_point *e = &r->end_points[i];
        b->endpoints[b->n_endpoints++] = (struct rw_meta_endpoint){
            rw_meta_copy_str(e->name), rw_meta_copy_str(e->host), e->port, e->security_protocol};
        if (!b->endpoints[i].name || !b->endpoints[i].host)
            return RW_E_NOMEM;
    }
    b->host = b->endpoints[0].host;
    b->port = b->endpoints[0].port;
    return RW_OK;
}

static int copy_ranges(struct rw_meta_broker *b, const struct rw_register_broker_record *r)
{
    if (r->n_features <= 0)
        return RW_OK;
    b->ranges = rw_alloc_array((size_t)r->n_features, sizeof(*b->ranges));
    if (!b->ranges)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < r->n_features; i++) {
        const struct rw_register_broker_record_feature *f = &r->features[i];
        b->ranges[b->n_ranges++] = (struct rw_meta_range){
            rw_meta_copy_str(f->name), f->min_supported_version, f->max_supported_version};
        if (!b->ranges[i].name)
            return RW_E_NOMEM;
    }
    return RW_OK;
}

static int make_broker(const struct rw_register_broker_record *r, struct rw_meta_broker *ret)
{
    struct rw_meta_broker b = {.id = r->broker_id,
                               .epoch = r->broker_epoch,
                               .incarnation = r->incarnation_id,
                               .fenced = r->fenced,
                               .in_controlled_shutdown = r->in_controlled_shutdown,
                               .rack = r->rack.n >= 0 ? rw_meta_copy_str(r->rack) : NULL,
                               .host = ""};
    if ((r->rack.n >= 0 && !b.rack) || copy_endpoints(&b, r) || copy_ranges(&b, r) ||
        set_directories(&b, r->log_dirs, r->n_log_dirs)) {
        rw_meta_broker_deinit(&b);
        return RW_E_NOMEM;
    }
    *ret = b;
    return RW_OK;
}

/* Only in logs from before there were clusters, until they are converted: a registration without
 * an incarnation and with a larger epoch stands for a new leader epoch of all that the broker
 * leads. */
static void raise_leader_epochs(struct rw_meta *meta, int32_t broker_id)
{
    struct rw_meta_topic *t;
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));)
        for (int32_t i = 0; i < t->n_partitions; i++)
            if (t->partitions[i].leader == broker_id) {
                t->partitions[i].leader_epoch++;
                t->partitions[i].partition_epoch++;
            }
}

int rw_meta_apply_registration(struct rw_meta *meta, const struct rw_register_broker_record *r,
                               struct rw_meta_delta *delta)
{
    struct rw_meta_broker made;
    if (make_broker(r, &made))
        return RW_E_NOMEM;
    const size_t i = place_of(meta, made.id);
    if (rw_meta_broker(meta, made.id)) {
        if (rw_uuid_is_zero(made.incarnation) && made.epoch > meta->brokers[i].epoch)
            raise_leader_epochs(meta, made.id);
        rw_meta_broker_deinit(&meta->brokers[i]);
    } else {
        struct rw_meta_broker *grown =
            rw_realloc_array(meta->brokers, meta->n_brokers + 1, sizeof(*grown));
        if (!grown) {
            rw_meta_broker_deinit(&made);
            return RW_E_NOMEM;
        }
        meta->brokers = grown;
        memmove(&grown[i + 1], &grown[i], (meta->n_brokers++ - i) * sizeof(*grown));
    }
    meta->brokers[i] = made;
    /* Such a broker removes its part of the trash, and the offsets that groups have committed. */
    if (rw_meta_highest_level(&made, RW_TRASH_FEATURE) < 1 && rw_trash_erase_all(meta, delta))
        return RW_E_NOMEM;
    return broker_changed(delta, made.id);
}

int rw_meta_apply_broker_change(struct rw_meta *meta,
                                const struct rw_broker_registration_change_record *r,
                                struct rw_meta_delta *delta)
{
    if (!rw_meta_broker(meta, r->broker_id))
        return RW_OK;
    struct rw_meta_broker *b = &meta->brokers[place_of(meta, r->broker_id)];
    if (r->fenced != 0)
        b->fenced = r->fenced > 0;
    if (r->in_controlled_shutdown > 0) /* only a new registration ends it */
        b->in_controlled_shutdown = true;
    int rc = set_directories(b, r->log_dirs, r->n_log_dirs);
    return rc ? rc : broker_changed(delta, b->id);
}

int rw_meta_apply_unregistration(struct rw_meta *meta, int32_t id, struct rw_meta_delta *delta)
{
    if (!rw_meta_broker(meta, id))
        return RW_OK;
    const size_t i = place_of(meta, id);
    rw_meta_broker_deinit(&meta->brokers[i]);
    memmove(&meta->brokers[i], &meta->brokers[i + 1],
            (--meta->n_brokers - i) * sizeof(*meta->brokers));
    return broker_changed(delta, id);
}
