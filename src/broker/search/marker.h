/*
 * Stores in the metadata that a topic holds logs (meta/log_topics.h), so that the verdict outlasts
 * the records that it came from, and holds for every partition and replica. Until the mark is in
 * the image, the partition keeps its verdict in memory, and the controller is asked again and
 * again: it may be away, or of a release that does not know the setting.
 *
 * A topic with routes, and the topics of its routes, hold logs whatever their records look like.
 */
#pragma once

#include "broker/controller_link/own_keys.h"

/* One for each shard. Zeroed at first, but for the shard. */
struct rw_marker {
    struct rw_shard *shard;
    struct rw_timer timer;
    bool is_asking, is_stopped;
    bool has_seen_routes; /* so any topic that is created may be one of theirs */
    int16_t last_error;
    struct rw_own_edits edits;
    struct rw_arena arena;
    void (*answered)(struct rw_shard *s); /* set by a stop that waits while is_asking */
};

/* A partition of the shard has got search.is_logs. */
void rw_marker_wake(struct rw_marker *m);
void rw_marker_metadata_changed(struct rw_marker *m, const struct rw_meta_delta *delta);
void rw_marker_stop(struct rw_marker *m);
