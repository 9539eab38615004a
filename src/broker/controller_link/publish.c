/*
 * Committed metadata goes to all shards at once. Each applies it to its own image and tells the
 * rooms above; the next fetch waits for the last of them.
 */
#include "broker/controller_link/uplink.h"
#include "meta/kafka_only_records.h"

/* Ids of deleted topics. A node alone needs them for folders that its survey could not read. */
enum { REMOVED_KEPT_ALONE = 2000 };

/* Another process has registered under this node id, or an operator has removed it. */
static bool is_replaced(const struct rw_shard *s)
{
    const struct rw_meta_broker *self =
        rw_meta_broker(&s->view->meta, rw_config_broker(s->config)->node_id);
    return !self || self->epoch != s->view->broker_epoch;
}

/* On each shard. */
static int apply_news(struct rw_shard *s, struct rw_err *ret_err)
{
    const struct rw_uplink *u = s->broker->uplink;
    const bool has_started = s->view->broker_epoch >= 0;
    struct rw_meta_delta delta = {0};
    int rc = rw_view_apply(s, u->news.batches, u->news.replaces, &delta, ret_err);
    s->view->offset = u->news.offset;
    /* The roles in such an image are meant for the other process. */
    if (rc == RW_OK && has_started && is_replaced(s))
        rc = rw_err_set(ret_err, RW_E_FENCED,
                        "another process has registered as node %d, or the node was removed from "
                        "the cluster: this one steps down. Each broker needs its own node.id",
                        u->config->node_id);
    if (rc == RW_OK && has_started)
        rc = rw_view_check_acls(s->config, &s->view->meta, ret_err);
    if (rc == RW_OK && has_started && (rc = u->hooks->changed(s, &delta)) != RW_OK)
        (void)rw_err_set(ret_err, rc, "cannot follow the metadata: %s", rw_code_text(rc));
    rw_meta_forget_kept(&s->view->meta); /* only a controller writes snapshots */
    if (has_started)                     /* before that the survey needs them */
        rw_meta_forget_removed(&s->view->meta,
                               rw_config_broker(s->config)->is_clustered ? 0 : REMOVED_KEPT_ALONE);
    rw_meta_delta_deinit(&delta);
    return rc;
}

static void published(struct rw_uplink *u, const struct rw_err *err)
{
    if (err) {
        rw_uplink_fail(u, err->code, "%s", err->text);
        return;
    }
    u->follower.offset = u->news.offset;
    u->follower.epoch = u->news.epoch;
    rw_asks_image_moved(u);
    const bool goes_on = rw_member_review(u);
    rw_origin_note_applied(u);
    if (goes_on)
        rw_follow_on(u);
}

void rw_publish(struct rw_uplink *u)
{
    rw_uplink_round(&u->news.round, apply_news, published);
}
