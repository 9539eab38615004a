/* What the files of the write side share. */
#pragma once

#include "broker/cold/tier.h"
#include "broker/health/backlog.h"
#include "cold/survey.h"
#include "cold/tiering.h"
#include "log/retention/tiered.h"

struct rw_cold_ask;
struct rw_cold_catalog;
struct rw_cold_purges;
struct rw_cold_recall;
struct rw_cold_survey;
struct rw_cold_upload;

struct rw_cold_shard {
    struct rw_shard *shard;
    struct rw_link tiers, stirred; /* all; those to be looked at now */
    struct rw_timer tick, stir;
    bool is_stopped;
    struct rw_backlog_watch backlog;
    struct rw_timer turn; /* turns.c */
    /* upload.c */
    struct rw_schemas_keeper *keeper; /* NULL until it is needed */
    /* survey.c */
    struct rw_link to_survey;
    size_t surveys;
    struct {
        struct rw_uuid topic_id;
        int64_t floor;
    } noted; /* last, in the metadata */
    /* follow.c */
    struct rw_link to_ask;
    struct rw_timer ask;
    /* flush.c */
    struct rw_msg flush;
    struct rw_timer flush_look;
    struct rw_cold_purges *purges; /* purge.c, on shard 0; NULL: there are none */
};

struct rw_cold {
    struct rw_cold_turns *turns;
    struct rw_backlog_sum backlog;
    struct {
        int64_t by_us; /* 0: the broker does not stop yet */
        int waiting;   /* shards */
        void (*done)(struct rw_shard *zero, int64_t by_us);
    } flush;
    struct rw_cold_shard shards[];
};

/* It outlives its partition until the action under way has ended. */
struct rw_tier {
    struct rw_cold_shard *home;
    struct rw_partition *partition; /* NULL: it has left */
    struct rw_link link, stirred;
    struct rw_tiering machine;
    struct rw_waiter for_log;
    void (*log_opened)(struct rw_tier *t);
    struct rw_cold_recall *recall;
    struct {
        struct rw_cold_rows *rows; /* NULL: the next SAVE writes the whole file */
        int64_t floor, off_seen;
        uint64_t file_bytes, more_bytes;
        uint32_t file_crc, edition;
    } saved;
    /* A leader's. */
    struct rw_link note_waiters; /* rw_tier_wait_for_note() */
    struct rw_cold_survey *survey;
    struct rw_cold_upload *upload;
    struct rw_cold_catalog *catalog;
    struct rw_cold_listing ahead; /* objects that may have what it is to copy next */
    struct {
        struct rw_log_backlog found;
        struct rw_log_lag lag;
        int64_t from; /* -1: the log has not been seen */
    } backlog;
    int64_t due_us, due_below; /* since when the segments below have been due; 0: none is */
    int64_t watched_bytes;     /* its backlog at the last look; 0: it has caught up since */
    struct {
        struct rw_cold_name last; /* the bucket has all below its end; to == 0: there is none */
        uint64_t last_bytes;      /* in the log; 0: not known */
        int64_t least_to;         /* of those that are in the bucket; 0: there is none */
        int64_t since_us, below;  /* what lies below has waited since then; 0: nothing waits */
    } tails;
    struct {
        struct rw_cold_name last; /* catalogs have all rows below its end; to == 0: there is none */
        int64_t since_us;         /* enough rows have waited since then; 0: they have not */
    } catalogs;
    struct {
        int64_t from, tails_from; /* no object, and no tail, is known to begin below */
        size_t partial_surveys;   /* since it was listed as a whole */
        bool is_known;            /* the last survey has ended well, and has left nothing unusual */
    } folder;
    int64_t doubted_to;    /* PUTs that have failed, and may yet arrive, end here or below */
    int64_t least_stamp;   /* that of its cluster's claim */
    int64_t missing_below; /* the bucket lacks no offsets from here on */
    int64_t flush_below;   /* the broker stops, and the bucket is to get what lies below */
    const char *barred;    /* why it must not change its folder; NULL: it may */
    int32_t mismatches;    /* of objects that were read back, in a row */
    bool lacks_space;      /* its rows could not be saved for that */
    /* A follower's. */
    struct rw_link to_ask;
    const struct rw_cold_ask *ask; /* whose answer counts; NULL: none */
    struct {
        int64_t edition, end, copied_below;
        uint32_t own_edition;
        bool has_more;      /* of its rows, which come in pages */
        bool has_same_hole; /* so to ask for all rows again would not fill it */
    } told;
    struct rw_cold_seed *seed;
    int32_t ask_epoch, seed_epoch, behind_epoch; /* leader epochs; -1: never */
};

/* ---- tier.c ---- */

/* NULL: no memory, or the partition leaves. */
struct rw_tier *rw_tier_of(struct rw_partition *p);
struct rw_tiering_facts rw_tier_facts(struct rw_tier *t);
/* Why it must not put or remove anything; NULL: it may. */
const char *rw_tier_why_barred(const struct rw_tier *t);
/* The action under way still belongs to the replica as it is now. */
bool rw_tier_is_current(const struct rw_tier *t);
/* then() follows, perhaps at once, when the log is open or will not be. */
void rw_tier_open_log(struct rw_tier *t, void (*then)(struct rw_tier *t));
/* For then(). */
bool rw_tier_has_log(const struct rw_tier *t);
/* Ends the action under way. t may be gone afterwards. */
void rw_tier_done(struct rw_tier *t, struct rw_tiering_event event);
/* The same; why may be NULL, when nothing is wrong with the bucket. */
void rw_tier_failed(struct rw_tier *t, const char *why);
/* After FORGET has ended. */
void rw_tier_retire(struct rw_tier *t);
void rw_tier_stir(struct rw_tier *t);

static inline int64_t rw_cold_interval_us(const struct rw_shard *s)
{
    const int64_t ms = rw_config_broker(s->config)->cold.task_interval_ms, day_ms = 86400000;
    return (ms < day_ms ? ms : day_ms) * 1000;
}

#define RW_COLD_IS_COPY                                                                            \
    "this cluster was restored from a backup, and only reads the bucket until `rollway cold "      \
    "restore --take-over` has run"
#define RW_COLD_IS_CLAIMED                                                                         \
    "another cluster has taken these objects over, so this one only reads them"
#define RW_COLD_NO_BUCKET                                                                          \
    "this broker has no bucket: set remote.log.storage.system.enable and rollway.cold.bucket"

/* ---- the actions: rows_file.c, survey.c, upload.c, follow.c ---- */

void rw_tier_save(struct rw_tier *t);
void rw_tier_forget(struct rw_tier *t);
void rw_tier_survey(struct rw_tier *t);
void rw_tier_cancel_survey(struct rw_tier *t);
/* The object is in its folder, or may yet arrive there. */
void rw_tier_note_object(struct rw_tier *t, const struct rw_cold_name *name);
void rw_tier_upload(struct rw_tier *t);
void rw_tier_cancel_upload(struct rw_tier *t);
void rw_tier_ask(struct rw_tier *t);

/* ---- catalogs.c: a leader's ---- */

bool rw_catalogs_are_due(struct rw_tier *t);
/* For each that a listing has, in its order. */
void rw_catalogs_see(struct rw_tier *t, const struct rw_cold_name *catalog);
void rw_tier_put_catalog(struct rw_tier *t);
void rw_tier_cancel_catalog(struct rw_tier *t);

/* ---- gaps.c: a leader's ---- */

/* Begins the trouble cold_missing with the offsets that the bucket lacks. Returns where the last of
 * them end; 0: it lacks none. */
int64_t rw_tier_tell_gaps(const struct rw_partition *p, const struct rw_cold_listing *l,
                          const struct rw_cold_surveyor *s);

/* ---- recall.c ---- */

/* Whenever the partition has moved: makes its first producer snapshot again, if that is lost. */
void rw_tier_recall(struct rw_tier *t);
void rw_tier_cancel_recall(struct rw_tier *t);

/* ---- backlog.c ---- */

/* Reads t->backlog from the log, if that is open. */
void rw_tier_note_backlog(struct rw_tier *t);
/* Of a leader. At rest it may say so of a log that turns out to have nothing. */
bool rw_tier_is_upload_due(struct rw_tier *t);
struct rw_backlog rw_cold_look_at_backlog(struct rw_backlog_watch *w);

/* ---- tails.c: a leader's ---- */

/* The first offset that neither rows nor tails have. */
int64_t rw_tails_end(const struct rw_tier *t);
bool rw_tails_are_due(struct rw_tier *t);
/* Where the next one begins. */
int64_t rw_tails_next(const struct rw_tier *t);
/* It was put and read back. `below`: where it would have ended had it not been full. */
void rw_tails_add(struct rw_tier *t, const struct rw_cold_object *tail, int64_t below);
/* Forgets the tails that it knows; then for each that a listing has, in its order. */
void rw_tails_forget(struct rw_tier *t);
void rw_tails_see(struct rw_tier *t, const struct rw_cold_name *tail);

/* ---- purge.c ---- */

/* The partition leaves because its topic was deleted. */
void rw_purges_add(struct rw_partition *p);
int64_t rw_purges_count(const struct rw_cold_shard *home);
void rw_purges_stop(struct rw_cold_shard *home);
