/* A shard's image: see view.h. */
#include "broker/metadata/view.h"

#include "base/mem.h"
#include "batch/batch.h"
#include "broker/connection/listener.h"
#include "meta/replay.h"

#define SCRATCH_MAX (256u << 20)

void rw_view_init(struct rw_view *v)
{
    *v = (struct rw_view){.broker_epoch = -1};
    rw_meta_init(&v->meta);
    rw_arena_init(&v->scratch, SCRATCH_MAX);
}

void rw_view_deinit(struct rw_view *v)
{
    rw_meta_deinit(&v->meta);
    rw_config_free(v->config);
    rw_arena_deinit(&v->scratch);
}

/* Applies one batch of metadata records. */
static int apply_batch(struct rw_view *v, struct rw_slice batch, struct rw_meta_delta *delta)
{
    struct rw_records records = {0};
    struct rw_record record;
    int rc = rw_records_open(&records, batch.p, batch.n), more;
    while (rc == RW_OK && (more = rw_records_next(&records, &record)) != 0) {
        rc = more < 0 ? more : rw_meta_replay(&v->meta, record.value, &v->scratch, delta);
    }
    rw_records_deinit(&records);
    rw_arena_reset(&v->scratch);
    return rc;
}

int rw_view_apply_batches(struct rw_view *v, struct rw_slice bytes, struct rw_meta_delta *delta)
{
    while (bytes.n > 0) {
        struct rw_batch b;
        int rc = rw_batch_decode(bytes.p, bytes.n, &b);
        if (rc == RW_OK && !rw_batch_is_control(&b)) /* a snapshot's header and footer */
            rc = apply_batch(v, rw_slice(bytes.p, rw_batch_size(&b)), delta);
        if (rc)
            return rc;
        bytes = rw_slice(bytes.p + rw_batch_size(&b), bytes.n - rw_batch_size(&b));
    }
    return RW_OK;
}

int rw_view_configure(struct rw_shard *s)
{
    static const struct rw_meta_broker_configs none;
    struct rw_view *v = s->view;
    const struct rw_config *base = s->broker->config;
    const struct rw_meta_broker_configs *all =
        rw_meta_broker_configs(&v->meta, RW_META_ALL_BROKERS);
    const struct rw_meta_broker_configs *own =
        rw_meta_broker_configs(&v->meta, rw_config_broker(base)->node_id);
    struct rw_config *made;
    all = all ? all : &none;
    own = own ? own : &none;
    int rc =
        rw_config_overlay(base, all->configs, all->n_configs, own->configs, own->n_configs, &made);
    if (rc)
        return rc;
    rw_config_free(v->config);
    s->config = v->config = made;
    const struct rw_broker_config *b = rw_config_broker(made);
    if (s->index == 0)
        rw_acceptor_limit(s->broker->acceptor, b->connections_max, b->connections_max_per_ip);
    return RW_OK;
}

void rw_view_stop(struct rw_shard *s)
{
    if (!s->view)
        return;
    s->config = s->broker->config;
    rw_view_deinit(s->view);
    rw_free(s->view);
    s->view = NULL;
}

bool rw_view_address(const struct rw_shard *s, int32_t broker_id, const char *listener,
                     const char **ret_host, uint16_t *ret_port)
{
    const struct rw_meta_broker *broker = rw_meta_broker(&s->view->meta, broker_id);
    (void)listener;
    if (!broker || !broker->host)
        return false;
    *ret_host = broker->host;
    *ret_port = (uint16_t)broker->port;
    return true;
}

bool rw_view_peer_address(const struct rw_shard *s, int32_t broker_id, const char **ret_host,
                          uint16_t *ret_port)
{
    const struct rw_broker_config *b = rw_config_broker(s->config);
    return rw_view_address(s, broker_id, b->listeners[b->peer_listener].name, ret_host, ret_port);
}
