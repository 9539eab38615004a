/* What the files of this room share. */
#pragma once

#include "broker/controller_link/link.h"
#include "broker/replica/fitness.h"
#include "broker/replica/replicas.h"
#include "broker/replica/throttle.h"
#include "part/follower.h"
#include "wire/messages.h"

struct rw_fetcher;
struct rw_scrubber;
struct rw_starts;

/* Of a partition that has other replicas too. */
struct rw_replica {
    struct rw_partition *partition;
    enum rw_throttle_listing listed[RW_THROTTLE_SIDES];
    struct rw_fitness fitness;
    /* A follower's. */
    struct rw_following follower;
    struct rw_fetcher *fetcher; /* NULL: it follows nobody */
    struct rw_link member;      /* of that fetcher */
    struct rw_link changed;     /* its place in the session is to be told to the leader */
    struct rw_link throttled;   /* among the fetcher's, since an answer that left it behind */
    bool in_session, told_must_agree;
    int32_t told_epoch; /* the leader epoch and ... */
    int64_t told_end;   /* ... the offset that the session has of it */
    int64_t named_in;   /* the fetch that has told these; answers to earlier ones are stale */
    struct rw_waiter for_sync;    /* of what a stream has brought */
    struct rw_link acknowledging; /* among the fetcher's: more of that is durable */
    struct rw_waiter waiter;      /* for its log, or for the sync of what was copied */
    struct rw_told told;          /* with the batches that a job is writing */
    int64_t leaders_high_watermark;
    bool is_syncing;        /* the fetcher's round waits for it */
    bool is_to_renew;       /* its log has failed while it began anew */
    bool has_fetched_again; /* since the last response had a later epoch than its leader's */
    bool is_renewed;        /* it may replace such a log, and its leader has not answered it yet */
    int64_t copy_number;    /* orders its fetches from before and after a new beginning */
    /* Its offset is out of a leader's range that has not said where it starts. */
    struct rw_link lost; /* among the fetcher's that are to ask */
    struct rw_timer pause;
    int64_t stored_start, storing_start; /* its log start: on disk, and on the way there */
    struct rw_link storing;
    /* Of one that has no leader, or is short. */
    struct rw_link reporting;
    struct rw_waiter for_epochs;
    bool is_short;        /* as a trouble says */
    int32_t unfit_choice; /* if it leads in this epoch, it was elected although it is unfit */
    /* The leaderless epoch in which its high watermark is known to cover all committed records. */
    int32_t exact_watermark_epoch;
    /* It leads alone, and no follower gets on. */
    struct {
        int32_t leader_epoch;
        int64_t since_us; /* 0: it does not */
        int64_t copied;   /* the sum of the followers' ends */
        bool has_lasted;
    } stranded;
    struct rw_prefix { /* prefix.c */
        struct rw_timer timer;
        struct rw_prefix_round *round; /* NULL: it is not asking */
        /* Nothing is left to do in this partition epoch and with this local start. */
        int32_t settled_epoch;
        int64_t settled_start;
        int32_t led_epoch;
        int64_t led_from; /* its local start when it first compared as the leader of that epoch */
        bool holds_room;  /* rw_store.is_refilling */
        bool is_reported; /* it waits for silent replicas */
    } prefix;
    /* A leader's. */
    struct rw_link proposing;
    int64_t slowest;          /* the least end of a live follower at the last check of lag */
    struct rw_link misplaced; /* the controller has another directory on record than it should */
};

/* One request to the controller at a time, for all replicas on a list. It outlives the shard's
 * replicas when they stop while it is under way. */
struct rw_errand {
    struct rw_shard *shard; /* NULL: stopped */
    struct rw_link due;
    struct rw_timer timer;
    struct rw_link_request ask;
    struct rw_arena arena;
    bool is_asking;
    /* Fills `ask` and takes its replicas off the list. False: no memory, or nothing to ask. */
    bool (*prepare)(struct rw_errand *e);
    /* False: the next request is to wait a moment. */
    bool (*answered)(struct rw_errand *e);
};

/* Changes of in-sync sets that are about to be logged. */
struct rw_isr_log {
    struct rw_timer timer;
    size_t n;
    struct rw_isr_change {
        int32_t broker, partitions;
        const char *cause;
        bool is_bad;
        char first[264];
    } changes[4];
};

struct rw_replicas {
    struct rw_shard *shard;
    int32_t self;
    struct rw_link fetchers;
    struct rw_errand *proposals, *directories, *reports;
    struct rw_link reported; /* replicas, until their next reports are due */
    struct rw_timer next_reports, renewal;
    struct rw_starts *starts;
    int64_t copy_number; /* the latest; it outlasts a replica that is renewed */
    struct rw_timer lag_check;
    struct rw_watch watch;
    struct rw_isr_log isr_log;
    int64_t sent_away_us; /* when its clients were, last */
    bool was_full;        /* the disk, since the last of them: replicas may have stepped back */
    bool is_making_room, has_failed_to_make_room; /* trash.c */
    struct rw_link repairs_waiting;
    int repairs_running;
    struct rw_scrubber *scrubber; /* NULL: it is turned off */
};

/* ---- errand.c ---- */

/* NULL: no memory. */
struct rw_errand *rw_errand_new(struct rw_shard *s, bool (*prepare)(struct rw_errand *),
                                bool (*answered)(struct rw_errand *));
void rw_errand_add(struct rw_errand *e, struct rw_link *replica);
/* e may be NULL. */
void rw_errand_free(struct rw_errand *e);

/* ---- proposals.c, directories.c ---- */

struct rw_errand *rw_proposals_new(struct rw_shard *s);
/* Has the leaders look for followers that lag, from now on. */
void rw_proposals_watch_lag(struct rw_replicas *rs);
struct rw_errand *rw_directories_new(struct rw_shard *s);
/* The replica at this place of the list has said that it cannot serve. */
bool rw_directory_is_lost(const struct rw_meta_partition *m, int32_t at);
/* Tells the controller if it should count on this replica and does not, or the other way round. */
void rw_directories_check(struct rw_replica *r);

/* ---- reports.c ---- */

struct rw_errand *rw_log_reports_new(struct rw_shard *s);
/* Its role or its log has changed. */
void rw_log_reports_check(struct rw_replica *r);
/* The controller takes this replica's reports. The partition is in the image. */
bool rw_log_reports_are_possible(const struct rw_partition *p);
/* For a leader, at each check of lag. */
void rw_log_reports_look_at_followers(struct rw_replica *r);

/* ---- repair.c, former.c ---- */

void rw_repair_forget(struct rw_partition *p);
/* After a failed read. True: the cause is a removed segment, and its repair is under way. */
bool rw_repair_lost_segment(struct rw_partition *p);
/* It may have become whole. */
void rw_former_check(struct rw_replica *r);

/* ---- prefix.c ---- */

/* Its role or its log has changed. */
void rw_prefix_check(struct rw_replica *r);
/* The replica is about to go. */
void rw_prefix_forget(struct rw_replica *r);

/* ---- stored_starts.c ---- */

/* NULL: no memory. */
struct rw_starts *rw_starts_new(struct rw_shard *s);
/* The log start that a follower may name to its leader. If its own is higher, that is stored, and
 * rw_fetcher_changed() follows. */
int64_t rw_starts_stored(struct rw_replica *r);
/* starts may be NULL. */
void rw_starts_free(struct rw_starts *starts);

/* ---- watch.c ---- */

void rw_watch_init(struct rw_replicas *rs);
/* Something happens on it: it is looked at until that is over. */
void rw_watch_add(struct rw_replica *r);
/* Takes note of what other shards have found. */
void rw_watch_look_at_node(struct rw_replicas *rs);
/* At each check of lag: now and then, while this broker reaches no other node. */
void rw_watch_send_clients_away(struct rw_replicas *rs);
/* A request of this follower has come lately, to any shard. */
bool rw_watch_has_heard(const struct rw_shard *s, int32_t follower);

/* ---- fitness.c ---- */

/* It shows this ailment now. One that it has already goes first. */
void rw_fitness_ail(struct rw_replica *r, enum rw_ailment ailment);
/* At each look: ends an ailment that is over. */
void rw_fitness_review(struct rw_replica *r);
/* The replica is about to go. */
void rw_fitness_forget(struct rw_replica *r);
/* The image has a new state of its partition. */
void rw_fitness_take_state(struct rw_replica *r, const struct rw_meta_partition *m);
bool rw_fitness_should_leave(const struct rw_replica *r, const struct rw_meta_partition *m);
/* It leads, and is to give that up but not its place among the candidates. */
bool rw_fitness_should_hand_over(const struct rw_replica *r);
bool rw_fitness_should_stay_out(const struct rw_replica *r, const struct rw_meta_partition *m);

/* ---- isr_log.c ---- */

/* Before the partition is told of m. */
void rw_isr_log_changes(const struct rw_partition *p, const struct rw_meta_partition *m);
void rw_isr_log_stop(struct rw_replicas *rs);

/* ---- scrubber.c; s may be NULL ---- */

/* NULL: no memory. */
struct rw_scrubber *rw_scrubber_new(struct rw_shard *shard);
void rw_scrubber_free(struct rw_scrubber *s);

/* ---- fetcher*.c: the session with one leader ---- */

/* RW_E_NOMEM. */
RW_MUST int rw_fetcher_follow(struct rw_replica *r, int32_t leader);
void rw_fetcher_leave(struct rw_replica *r);
/* The image has a new state of its partition. */
void rw_fetcher_review(struct rw_replica *r);
/* It may have become ready, or stopped being so. */
void rw_fetcher_changed(struct rw_replica *r);
/* Its leader's last answer has left it behind under a throttle, or not. */
void rw_fetcher_throttle(struct rw_replica *r, bool is_throttled);
void rw_fetcher_ask_start(struct rw_replica *r);
void rw_fetcher_begin_sync(struct rw_replica *r);
void rw_fetcher_end_sync(struct rw_replica *r);
/* Its sync takes long: the leader is to know that it is not cut off. */
void rw_fetcher_show_life(struct rw_replica *r);
void rw_fetchers_free(struct rw_replicas *rs);

/* ---- fetcher_stream.c ---- */

/* The fact `is_streamed` of part/follower.h. */
bool rw_stream_has(const struct rw_replica *r);
bool rw_stream_is_on(const struct rw_fetcher *f);
/* Acknowledges the next sync, or what is durable already. */
void rw_stream_watch_sync(struct rw_replica *r);

/* ---- leader_start.c ---- */

/* Takes the replicas off the list, by their `lost`. False: no memory. */
bool rw_leader_start_ask(struct rw_link *replicas, struct rw_arena *arena,
                         struct rw_list_offsets_request *q);
void rw_leader_start_take(struct rw_shard *s, const struct rw_list_offsets_response *answer);

/* ---- copy.c: one follower ---- */

/* Whether it may name its end to the leader now, which vouches for everything below. If not,
 * it begins what has to come first, even a truncation, and rw_fetcher_changed() follows. */
bool rw_copy_prepare_fetch(struct rw_replica *r);
/* Returns the last action. */
enum rw_follower_action rw_copy_step(struct rw_replica *r, struct rw_follower_event event);
/* It is not ready for so long. */
void rw_copy_pause(struct rw_replica *r, int64_t us);
void rw_copy_take(struct rw_replica *r, const struct rw_fetch_response_partition *row);
/* Ends its waits. */
void rw_copy_reset(struct rw_replica *r);
/* Or the cut waits for a sync. Either may hang, and outlast the replica's time as a follower. */
static inline bool rw_copy_is_cutting(const struct rw_partition *p)
{
    return p->files.to_cut || p->files.state == RW_FILES_CUTTING ||
           (p->direct && p->part.role != RW_PART_FOLLOWER);
}
