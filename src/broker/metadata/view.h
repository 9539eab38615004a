/* A shard's image of the cluster's metadata, and the settings that follow from it. */
#pragma once

#include "config/config.h"
#include "broker/shard.h"
#include "meta/image.h"

struct rw_view {
    struct rw_meta meta;
    int64_t offset;           /* the image has the metadata log below it */
    int64_t broker_epoch;     /* of this run's registration; -1 until the shard has started */
    struct rw_config *config; /* the shard's, when something was set while brokers ran; else NULL */
    /* On a controller, for rights while `meta` is not loaded: on shard 0 its own image, and on the
     * front shard `lent_rights`. */
    const struct rw_meta *controller_image;
    struct rw_meta *lent_rights;
    /* Auto-creations that were refused: when one was told last, and how many were not since. */
    int64_t refusals_from_us;
    uint64_t refusals_untold;
    struct rw_grant *grants; /* authorization/access.c's; NULL until the first */
};

/* Gives the shard an empty image. RW_E_NOMEM. */
RW_MUST int rw_view_start(struct rw_shard *s);
/* Applies whole batches of the metadata log, or replaces the image by a snapshot, and sets
 * s->config to match. After a failure the broker must stop. */
RW_MUST int rw_view_apply(struct rw_shard *s, struct rw_slice batches, bool is_snapshot,
                          struct rw_meta_delta *delta, struct rw_err *ret_err);
/* Replaces *overlay by `base` with what the image sets for this broker and for all brokers. It
 * stays NULL until something is set. RW_E_NOMEM. */
RW_MUST int rw_view_overlay(const struct rw_config *base, const struct rw_meta *image,
                            struct rw_config **overlay);
/* RW_E_INVAL: the image has ACLs, and this node has no authorizer to enforce them. */
RW_MUST int rw_view_check_acls(const struct rw_config *config, const struct rw_meta *image,
                               struct rw_err *ret_err);
/* It has a change of this kind, or a whole new image. */
bool rw_view_touches(const struct rw_meta_delta *delta, enum rw_meta_change_kind kind);
void rw_view_stop(struct rw_shard *s);
/* Sends the front shard a copy of the ACLs and users of a controller's image. RW_E_NOMEM. */
RW_MUST int rw_view_lend_rights(struct rw_shard *front, const struct rw_meta *image);

/* Where a registered broker, fenced or not, has the listener of this name. The host lies in the
 * image: it is valid until the turn ends. False: there is no such broker or listener. */
bool rw_view_address(const struct rw_shard *s, int32_t broker_id, const char *listener,
                     const char **ret_host, uint16_t *ret_port);
/* The same for the listener by which brokers reach each other. */
bool rw_view_peer_address(const struct rw_shard *s, int32_t broker_id, const char **ret_host,
                          uint16_t *ret_port);
