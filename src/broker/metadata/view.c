/* A shard's image: see view.h. */
#include "broker/metadata/view.h"

#include <strings.h>
#include "base/mem.h"
#include "config/threads.h"
#include "broker/connection/listener.h"
#include "broker/authentication/gate.h"
#include "meta/replay.h"
#include "meta/security.h"
#include "meta/trash.h"

static void limit_workers(const struct rw_shard *zero)
{
    struct rw_jobs *jobs = zero->broker->jobs;
    if (!jobs->ops->limit)
        return;
    jobs->ops->limit(jobs, RW_JOB_SYNC, rw_config_threads(zero->config, RW_THREADS_SYNC));
    jobs->ops->limit(jobs, RW_JOB_READ, rw_config_threads(zero->config, RW_THREADS_READ));
    jobs->ops->limit(jobs, RW_JOB_RECOVER, rw_config_threads(zero->config, RW_THREADS_RECOVERY));
}

int rw_view_start(struct rw_shard *s)
{
    if (s->index == 0)
        limit_workers(s);
    s->view = rw_zalloc(sizeof(*s->view));
    if (!s->view)
        return RW_E_NOMEM;
    s->view->broker_epoch = -1;
    rw_meta_init(&s->view->meta);
    s->view->meta.is_shared = rw_config_broker(s->config)->is_clustered;
    return RW_OK;
}

/* ---- rights before the broker has joined ---- */

struct loan {
    struct rw_msg msg;
    struct rw_meta *rights;
};

static void free_image(struct rw_meta *meta)
{
    if (meta)
        rw_meta_deinit(meta);
    rw_free(meta);
}

static void loan_arrived(struct rw_shard *front, struct rw_msg *m)
{
    struct loan *l = RW_CONTAINER(m, struct loan, msg);
    struct rw_view *v = front->view;
    free_image(v ? v->lent_rights : l->rights);
    if (v)
        v->controller_image = v->lent_rights = l->rights;
    rw_free(l);
}

int rw_view_lend_rights(struct rw_shard *front, const struct rw_meta *image)
{
    struct loan *l = rw_alloc(sizeof(*l));
    struct rw_meta *rights = l ? rw_alloc(sizeof(*rights)) : NULL;
    if (rights)
        rw_meta_init(rights);
    if (!rights || rw_meta_copy_security(rights, image)) {
        free_image(rights);
        rw_free(l);
        return RW_E_NOMEM;
    }
    *l = (struct loan){.msg.run = loan_arrived, .rights = rights};
    rw_shard_send(front, &l->msg);
    return RW_OK;
}

/* ---- the image ---- */

void rw_view_stop(struct rw_shard *s)
{
    if (!s->view)
        return;
    if (s->index == 0)
        rw_gates_unwatch(s); /* it reads the image */
    s->config = s->broker->config;
    rw_meta_deinit(&s->view->meta);
    free_image(s->view->lent_rights);
    rw_config_free(s->view->config);
    rw_free(s->view->grants);
    rw_free(s->view);
    s->view = NULL;
}

int rw_view_overlay(const struct rw_config *base, const struct rw_meta *image,
                    struct rw_config **overlay)
{
    static const struct rw_meta_broker_configs none;
    const struct rw_meta_broker_configs *all = rw_meta_broker_configs(image, RW_META_ALL_BROKERS);
    const struct rw_meta_broker_configs *own =
        rw_meta_broker_configs(image, rw_config_broker(base)->node_id);
    struct rw_config *made;
    if (!all && !own && !*overlay)
        return RW_OK;
    all = all ? all : &none;
    own = own ? own : &none;
    int rc =
        rw_config_overlay(base, all->configs, all->n_configs, own->configs, own->n_configs, &made);
    if (rc)
        return rc;
    rw_config_free(*overlay);
    *overlay = made;
    return RW_OK;
}

/* What the image says of this broker's configuration becomes the shard's. */
static int configure(struct rw_shard *s)
{
    struct rw_view *v = s->view;
    int rc = rw_view_overlay(s->broker->config, &v->meta, &v->config);
    if (rc || !v->config)
        return rc;
    s->config = v->config;
    const struct rw_broker_config *b = rw_config_broker(v->config);
    if (s->index == 0) {
        rw_acceptor_limit(s->broker->acceptor, b->connections_max, b->connections_max_per_ip);
        rw_gates_look_now(s);
        limit_workers(s);
    }
    return RW_OK;
}

int rw_view_check_acls(const struct rw_config *config, const struct rw_meta *image,
                       struct rw_err *ret_err)
{
    if (image->acls.by_id.n == 0 || rw_config_broker(config)->access.has_authorizer)
        return RW_OK;
    return rw_err_set(ret_err, RW_E_INVAL,
                      "the cluster has %zu ACLs, which this node would not enforce: set "
                      "authorizer.class.name=" RW_STANDARD_AUTHORIZER " and super.users. To run "
                      "without an authorizer, first remove the ACLs with `rollway acl remove`",
                      image->acls.by_id.n);
}

bool rw_view_touches(const struct rw_meta_delta *delta, enum rw_meta_change_kind kind)
{
    for (size_t i = 0; i < delta->n; i++)
        if (delta->changes[i].kind == kind || delta->changes[i].kind == RW_META_IMAGE_REPLACED)
            return true;
    return false;
}

static int note_if_erased(const struct rw_meta_topic *t, const struct rw_meta *new,
                          struct rw_meta_delta *delta)
{
    const bool is_kept = rw_meta_topic_by_id(new, t->id) || rw_meta_trashed(new, t->id);
    return !is_kept && rw_meta_was_removed(new, t->id)
               ? rw_meta_delta_add(delta, RW_META_TRASH_ERASED, t->id, t->n_partitions)
               : RW_OK;
}

static int list_removed(const struct rw_meta *old, const struct rw_meta *new,
                        struct rw_meta_delta *delta)
{
    struct rw_arena arena;
    size_t n;
    rw_arena_init(&arena, 0);
    struct rw_meta_topic **topics = rw_meta_topics(old, &arena, &n);
    int rc = n > 0 && !topics ? RW_E_NOMEM : RW_OK;
    for (size_t i = 0; i < n && rc == RW_OK; i++) {
        const struct rw_meta_topic *was = topics[i], *is = rw_meta_topic_by_id(new, was->id);
        if (!is || strcmp(is->name, was->name) != 0) /* or undeleted under another name */
            rc = rw_meta_delta_add(delta, RW_META_TOPIC_REMOVED, was->id, was->n_partitions);
        if (rc == RW_OK && was->undeleted.epoch > 0)
            rc = note_if_erased(was, new, delta);
    }
    const struct rw_meta_topic *trashed;
    for (size_t at = 0; rc == RW_OK && (trashed = rw_map_next(&old->trash, &at));)
        rc = note_if_erased(trashed, new, delta);
    rw_arena_deinit(&arena);
    return rc;
}

/* Nothing of the old image is kept: a topic that was made again has none of the old settings. */
static int replace_image(struct rw_view *v, struct rw_slice snapshot, struct rw_meta_delta *delta,
                         struct rw_err *ret_err)
{
    struct rw_meta new;
    rw_meta_init(&new);
    new.is_shared = v->meta.is_shared;
    int rc = rw_meta_replay_batches(&new, snapshot, NULL);
    if (rc == RW_OK)
        rc = list_removed(&v->meta, &new, delta);
    if (rc == RW_OK)
        rc = rw_meta_delta_add(delta, RW_META_IMAGE_REPLACED, (struct rw_uuid){0}, 0);
    if (rc) {
        (void)rw_meta_replay_explain(&new, rc, ret_err);
        rw_meta_deinit(&new);
        return rc;
    }
    new.security_changes += v->meta.security_changes + 1;
    rw_meta_deinit(&v->meta);
    v->meta = new;
    return RW_OK;
}

int rw_view_apply(struct rw_shard *s, struct rw_slice batches, bool is_snapshot,
                  struct rw_meta_delta *delta, struct rw_err *ret_err)
{
    struct rw_meta *meta = &s->view->meta;
    int rc = is_snapshot ? replace_image(s->view, batches, delta, ret_err)
                         : rw_meta_replay_batches(meta, batches, delta);
    if (rc)
        return is_snapshot ? rc : rw_meta_replay_explain(meta, rc, ret_err);
    if (rw_view_touches(delta, RW_META_BROKERS_CONFIGURED) && configure(s) != RW_OK)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory for the broker's settings");
    return RW_OK;
}

bool rw_view_address(const struct rw_shard *s, int32_t broker_id, const char *listener,
                     const char **ret_host, uint16_t *ret_port)
{
    const struct rw_meta_broker *broker = rw_meta_broker(&s->view->meta, broker_id);
    for (int32_t i = 0; broker && i < broker->n_endpoints; i++)
        if (strcasecmp(broker->endpoints[i].name, listener) == 0) {
            *ret_host = broker->endpoints[i].host;
            *ret_port = broker->endpoints[i].port;
            return true;
        }
    return false;
}

bool rw_view_peer_address(const struct rw_shard *s, int32_t broker_id, const char **ret_host,
                          uint16_t *ret_port)
{
    const struct rw_broker_config *b = rw_config_broker(s->config);
    return rw_view_address(s, broker_id, b->listeners[b->peer_listener].name, ret_host, ret_port);
}
