/*
 * The broker's way to the active controller: by mailbox when that is in this process, else over
 * the network. Whoever asks need not know which.
 */
#pragma once

#include "broker/controller_link/attempt.h"
#include "broker/metadata/view.h"

/* One of Kafka's requests to the controller. The struct, the body and the arena, in which another
 * shard works meanwhile, are the link's until done(), which also comes at a stop. The time-out says
 * for how long a controller is looked for and waited for.
 *
 * RW_OK: a controller has answered, perhaps with an error of Kafka's. RW_E_TIMEOUT, RW_E_CLOSED:
 * none has. RW_E_NOMEM. From a controller in this process also the codes of struct
 * rw_controller_request. */
struct rw_link_request {
    struct rw_node_request base;
    /* A controller elsewhere checks this one's rights too (KIP-590). NULL: the broker's. */
    const struct rw_principal *client;
    /* done() also waits, for a few seconds at most, until every shard's image has what the
     * controller had committed when it answered. */
    bool catches_up;
    bool has_caught_up; /* a result: the answer comes also if that has failed */

    /* The link's own. */
    struct rw_msg msg;
    struct rw_shard *origin;
    struct rw_link_attempt call;
    struct rw_link link;
    struct rw_timer timer;
    int64_t deadline_us, offset;
    int32_t controller_epoch; /* in which it was sent */
};

/* From any shard. */
void rw_link_ask(struct rw_shard *s, struct rw_link_request *a);
/* Makes a request that only waits until the images have what the controller has. False: no memory.
 */
bool rw_link_barrier_init(struct rw_link_request *a, struct rw_arena *arena, int64_t timeout_us,
                          void (*done)(struct rw_node_request *a));

/* How long to wait for a client that has named this time-out; 0 means "do not wait for it to be
 * done" to clients, not "do not ask". */
static inline int64_t rw_link_patience_us(int32_t timeout_ms)
{
    return 1000 * (int64_t)(timeout_ms < 1000 ? 1000 : timeout_ms > 60000 ? 60000 : timeout_ms);
}

/* From any shard: how long ago the controller last sent metadata, or said that there is none. */
int64_t rw_link_silence_us(const struct rw_shard *s);

/* From any shard: for how long one controller has answered this broker's heartbeats without a gap.
 * A broker that it has not fenced in more than a session of that time was alive. */
int64_t rw_link_in_touch_us(const struct rw_shard *s);

/* On shard 0: the brokers that this one cannot reach, at most RW_UNREACHED_MAX. Its heartbeats name
 * them from now on. */
void rw_link_tell_unreached(struct rw_shard *zero, const int32_t *ids, int32_t n);
/* On shard 0: the controller keeps leaders away from brokers in maintenance by itself. */
bool rw_link_knows_maintenance(const struct rw_shard *zero);
/* On shard 0: for so long a shard, here or at another broker, may be silent without hanging. */
int64_t rw_link_shard_patience_us(const struct rw_shard *zero);

/* ---- the life of a broker in its cluster; for service.c ---- */

/* What the rooms above do at the steps of the start, and with news. */
struct rw_link_hooks {
    /* In a job, when the image has caught up and before any shard starts. */
    int (*survey)(struct rw_broker *b, const struct rw_meta *meta);
    /* Then on each shard. The image stands still from the survey until all have started. */
    int (*start)(struct rw_shard *s);
    /* On each shard that has started, after its image has changed. */
    int (*changed)(struct rw_shard *s, const struct rw_meta_delta *delta);
};

/* The store is open. Sets b->uplink. RW_E_NOMEM. */
RW_MUST int rw_link_new(struct rw_broker *b, const struct rw_link_hooks *hooks);
void rw_link_free(struct rw_broker *b);
/* The shards were told to start: until then no partition's files were touched. */
bool rw_link_has_started(const struct rw_broker *b);

/* The rest on shard 0, in this order; every shard has a view. */

/* joined(): with RW_OK when the broker may serve. With an error, before or after that, when it must
 * stop. Not after rw_link_leave(). */
void rw_link_join(struct rw_shard *zero,
                  void (*joined)(struct rw_shard *zero, int code, const struct rw_err *err));
/* The broker must stop: logs the reason, and passes it to joined(). */
void rw_link_fail(struct rw_shard *zero, const struct rw_err *err);
/* One line of words for each thing that is waited for. */
void rw_link_unready(const struct rw_shard *zero, struct rw_buf *reasons);
/* Has the controller move this broker's leaders away. left() comes at once, or within half a
 * minute. */
void rw_link_leave(struct rw_shard *zero, void (*left)(struct rw_shard *zero));
/* stopped(), at once or later: no image changes any more, and every ask ends at once. */
void rw_link_stop(struct rw_shard *zero, void (*stopped)(struct rw_shard *zero));
