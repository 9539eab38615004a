/* WriteTxnMarkers: from the coordinators on other brokers, and from admin tools that end a hanging
 * transaction (KIP-664). */
#include "broker/api/transactions.h"

struct marker_item {
    struct rw_marker_write write;
    int16_t *error;
};

struct marking {
    struct rw_request *req;
    size_t pending;
    bool no_memory;
};

static void marking_advanced(struct marking *all)
{
    if (--all->pending == 0)
        (all->no_memory ? rw_api_no_memory : rw_request_done)(all->req);
}

static void marker_finished(struct rw_marker_write *w)
{
    *RW_CONTAINER(w, struct marker_item, write)->error = w->error;
    marking_advanced(w->arg);
}

static bool send_to_topic(struct marking *all, const struct rw_txn_marker *marker,
                          int32_t leader_epoch, const struct rw_write_txn_markers_request_topic *in,
                          struct rw_write_txn_markers_response_topic *out)
{
    struct marker_item *items = rw_api_array(all->req, in->n_partition_indexes, sizeof(*items));
    out->name = in->name;
    out->partitions = rw_api_array(all->req, in->n_partition_indexes, sizeof(*out->partitions));
    if (!items || !out->partitions)
        return false;
    for (int32_t i = 0; i < in->n_partition_indexes; i++) {
        struct rw_write_txn_markers_response_partition *row = &out->partitions[out->n_partitions++];
        row->partition_index = in->partition_indexes[i];
        if (marker->producer_id < 0 || marker->producer_epoch < 0) {
            row->error_code = RW_KERR_INVALID_REQUEST;
            continue;
        }
        items[i] = (struct marker_item){{.marker = *marker, .done = marker_finished, .arg = all},
                                        &row->error_code};
        all->pending++;
        rw_marker_receive(all->req->shard,
                          (struct rw_txn_partition){in->name, row->partition_index}, leader_epoch,
                          &items[i].write);
    }
    return true;
}

static bool send_marker(struct marking *all, const struct rw_write_txn_markers_request_marker *in,
                        struct rw_write_txn_markers_response_marker *out)
{
    const struct rw_txn_marker marker = {
        in->producer_id,        in->producer_epoch,           in->coordinator_epoch,
        in->transaction_result, in->transaction_version >= 2, in->sent_at};
    out->producer_id = in->producer_id;
    out->topics = rw_api_array(all->req, in->n_topics, sizeof(*out->topics));
    bool fine = out->topics != NULL;
    for (int32_t i = 0; fine && i < in->n_topics; i++)
        fine = send_to_topic(all, &marker, in->leader_epoch, &in->topics[i],
                             &out->topics[out->n_topics++]);
    return fine;
}

void rw_handle_write_txn_markers(struct rw_request *req)
{
    const struct rw_write_txn_markers_request *in = req->in;
    struct rw_write_txn_markers_response *out = req->out;
    struct marking *all = rw_arena_alloc(&req->arena, sizeof(*all));
    out->markers = rw_api_array(req, in->n_markers, sizeof(*out->markers));
    if (!all || !out->markers) {
        rw_api_no_memory(req);
        return;
    }
    *all = (struct marking){.req = req, .pending = 1};
    for (int32_t i = 0; !all->no_memory && i < in->n_markers; i++)
        all->no_memory = !send_marker(all, &in->markers[i], &out->markers[out->n_markers++]);
    marking_advanced(all);
}
