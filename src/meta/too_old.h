/*
 * A cluster may mix this release only with the previous one. These checks recognize a live Rollway
 * broker from before 0.6.0, by a field that it does not send:
 *
 *   message                    observer            reaction
 *   BrokerRegistration         active controller   rejects the registration
 *   BrokerHeartbeat            active controller   logs an error; fencing could stop the cluster
 *   DescribeCluster response   another broker      exits if it is starting, or else logs an error
 *
 * A stored registration is no evidence: after an upgrade with all nodes stopped, the metadata log
 * still has those of the old processes. Apache Kafka's brokers do not send these fields either, and
 * are accepted.
 */
#pragma once

#include "meta/apache.h"
#include "meta/brokers.h"

#define RW_TOO_OLD_TEXT                                                                            \
    "runs a Rollway release older than 0.6.0, which cannot share a cluster with this release: "    \
    "upgrade all nodes to 0.6.0 first, or stop all nodes and upgrade them together"

static inline bool rw_registration_is_too_old(const struct rw_broker_registration_request *in)
{
    for (int32_t i = 0; i < in->n_features; i++)
        if (rw_str_is(in->features[i].name, RW_SESSION_FEATURE))
            return in->replaced_epoch == 0;
    return false;
}

/* sender may be NULL. */
static inline bool rw_heartbeat_is_too_old(const struct rw_meta_broker *sender,
                                           const struct rw_broker_heartbeat_request *in)
{
    return sender && !rw_meta_is_apache(sender) && in->drained_id < 0;
}

/* The response to a request with include_http. sender may be NULL. */
static inline bool rw_description_is_too_old(const struct rw_meta_broker *sender,
                                             const struct rw_describe_cluster_response *out)
{
    return sender && !rw_meta_is_apache(sender) && !out->error_code && out->http_port < 0;
}
