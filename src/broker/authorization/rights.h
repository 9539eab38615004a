/* Where a request names what it needs rights on: the last column of the tables of handlers. Which
 * rights is in authorization/needs.c. */
#pragma once

#include "broker/connection/request.h"

/* cluster.c */
rw_rights rw_needs_nothing, rw_needs_cluster_action, rw_needs_right_on_cluster,
    rw_needs_for_describe_cluster, rw_needs_for_describe_log_dirs,
    rw_needs_for_alter_replica_log_dirs, rw_needs_for_schema_registry;
/* records.c */
rw_rights rw_needs_for_produce, rw_needs_for_fetch, rw_needs_for_list_offsets,
    rw_needs_for_leader_epoch, rw_needs_for_describe_producers, rw_needs_for_delete_records,
    rw_needs_for_share_fetch, rw_needs_for_share_acknowledge;
/* topics.c */
rw_rights rw_needs_describe_in_handler, rw_needs_for_create_topics, rw_needs_for_delete_topics,
    rw_needs_for_undelete_topic, rw_needs_for_create_partitions, rw_needs_for_describe_configs,
    rw_needs_for_alter_configs, rw_needs_for_incremental_alter_configs;
/* groups.c */
rw_rights rw_needs_read_group, rw_needs_for_find_coordinator, rw_needs_for_consumer_heartbeat,
    rw_needs_for_share_heartbeat, rw_needs_for_offset_commit, rw_needs_for_offset_fetch,
    rw_needs_for_offset_delete, rw_needs_for_list_groups, rw_needs_for_describe_groups,
    rw_needs_for_consumer_describe, rw_needs_for_share_describe, rw_needs_for_delete_groups,
    rw_needs_for_describe_share_offsets, rw_needs_for_alter_share_offsets,
    rw_needs_for_delete_share_offsets;
/* transactions.c */
rw_rights rw_needs_for_init_producer_id, rw_needs_for_add_partitions, rw_needs_for_add_offsets,
    rw_needs_for_txn_offset_commit, rw_needs_for_end_txn, rw_needs_for_describe_transactions,
    rw_needs_for_list_transactions;

/* Puts an error into the answer, for the whole or for each thing that was asked, wherever its
 * schema has a place for one. If it has none, or memory runs out, req->close_after is set.
 * (refusal.c) */
void rw_answer_with_error(struct rw_request *req, int16_t error, struct rw_str why);

/* It says so, has come by a listener for nodes, and has ClusterAction. (admit.c) */
bool rw_is_from_node(const struct rw_request *req);

/* ---- envelope.c: `req` is an Envelope ---- */

/* The request in it. */
struct rw_wrapped {
    const struct rw_api *api;
    struct rw_request_header header;
    void *in, *out;
    const struct rw_principal *principal;
};

/* For whom it was passed on; the name is in the arena. False: that cannot be read. */
bool rw_envelope_client(struct rw_request *req, struct rw_principal *ret_client);
/* False: w->out is the refusal. In either case rw_wrapped_finish() comes before w->out is sent. */
bool rw_wrapped_check(struct rw_request *req, struct rw_wrapped *w, rw_rights *needs);
/* Sets req->close_after when there is no answer to give. */
void rw_wrapped_finish(struct rw_request *req, struct rw_wrapped *w);
