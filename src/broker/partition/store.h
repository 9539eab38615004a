/*
 * The data directory, and what the partitions of all shards share. rw_broker.store points to it.
 */
#pragma once

#include <stdatomic.h>
#include "base/map.h"
#include "broker/partition/checkpoint.h"
#include "broker/partition/clocks.h"
#include "broker/partition/vitals.h"
#include "log/read/tail.h"

/* What rooms above hear of every partition, on its shard. Any member may be NULL. */
struct rw_partition_listener {
    /* Its offsets or settings have changed. Must be cheap: it is on the path of every append. */
    void (*moved)(struct rw_partition *p);
    /* Its log waits to be opened, or a job begins to open or close it. */
    void (*working)(struct rw_partition *p);
    /* A write to it has found no space, or was refused because the disk is full. */
    void (*found_full)(struct rw_partition *p);
    /* An I/O error in the cold cache has failed one of its readers. */
    void (*cache_failed)(struct rw_partition *p);
    /* Its log is about to go to rest. */
    void (*resting)(struct rw_partition *p);
    /* In the job that cuts its log at p->work.cut.offset, before anything is taken away. */
    void (*cutting)(const struct rw_partition *p);
    /* Its log has been cut: p->part.end is the first offset that may get another record. */
    void (*cut)(struct rw_partition *p);
    /* Its log had failed, and is in service again. `cut` has been told before. */
    void (*reopened)(struct rw_partition *p);
    /* A reader has met damage at this offset or behind it; -1: the log knows where. */
    void (*damaged)(struct rw_partition *p, int64_t offset);
    /* Its start has moved for lack of room, even if it is a follower. */
    void (*deleted_early)(struct rw_partition *p);
    /* In the job that deletes old segments, after them. */
    void (*pruned)(const struct rw_partition *p);
    /* On shard 0, while the disk is short of room. True: space is being freed, so that no records
     * need to be deleted early yet. */
    bool (*make_room)(struct rw_shard *zero);
    /* It leaves the shard: its fate says whether its files stay. */
    void (*leaving)(struct rw_partition *p);
};

extern const struct rw_partition_listener rw_resume_listener;

struct rw_store {
    struct rw_broker *broker;
    const struct rw_partition_listener *const *listeners; /* up to NULL */
    struct rw_log_dir *dir;
    struct rw_log_dir_identity identity; /* constant after open */
    bool was_clean;
    bool ignores_case; /* the file system does, in the names of files */
    /* Another broker's image of this offset shows this broker as fenced; else 0. */
    _Atomic int64_t fenced_at;
    _Atomic int64_t isolated_us;    /* since when no other node has answered; else 0 */
    struct rw_summaries *summaries; /* as they were found; read by every shard's start */
    struct rw_map misplaced;        /* replica/trash.c, likewise; one allocation each */
    struct rw_log_pool pool;
    struct rw_sync_rounds *sync_rounds;
    struct rw_journal *journal;
    struct rw_journal_recovery *journal_recovery; /* each shard holds it during its start */
    /* bits by enum rw_checkpoint: partitions moved since the file was written */
    atomic_uint unsaved;
    _Atomic int64_t log_files; /* descriptors that logs have, on all shards */
    atomic_bool is_refilling;  /* replica/prefix.c: one replica at a time claims the free space */
    atomic_int compactions;    /* under way, on all shards */
    atomic_bool compaction_waits; /* a shard was refused one for log.cleaner.threads */
    atomic_bool unclean; /* something was not closed as it should: leave no clean-shutdown mark */
    _Atomic uint64_t *tidy; /* per shard: the removals of topics that it has finished; tidy.c */
    atomic_int shards_started;
    _Atomic int64_t followed_us; /* when a follower of any partition last fetched */
    struct rw_vitals vitals;
    struct {
        _Atomic int64_t paid_us;
        int64_t rate; /* shard 0's */
    } throttles[2];   /* replica/throttle.c */
    struct rw_clocks clocks;
    struct rw_clock_rounds *clock_rounds; /* shard 0's */
    struct rw_checkpointer *checkpointer; /* shard 0's */
    struct rw_strays *strays;             /* shard 0's */
    struct rw_checkpoint_set *finals;     /* per shard: its logs as they were closed */
};

#define RW_TELL_LISTENERS(p, news)                                                                 \
    for (const struct rw_partition_listener *const *l_ = (p)->shard->broker->store->listeners;     \
         *l_; l_++)                                                                                \
        if ((*l_)->news)                                                                           \
    (*l_)->news(p)

static inline void rw_tell_damage(struct rw_partition *p, int64_t offset)
{
    for (const struct rw_partition_listener *const *l = p->shard->broker->store->listeners; *l; l++)
        if ((*l)->damaged)
            (*l)->damaged(p, offset);
}

/* Locks and reads the data directory, and sets b->store. check() has the last word before anything
 * in it is changed. Blocks. */
RW_MUST int rw_store_open(struct rw_broker *b, const struct rw_partition_listener *const *listeners,
                          int (*check)(void *broker, const struct rw_log_dir *d,
                                       struct rw_err *ret_err),
                          struct rw_err *ret_err);
/* After all shards have stopped: the last checkpoints and, if clean, the clean-shutdown mark. */
void rw_store_close(struct rw_broker *b, bool clean);
/* Instead of that when no shard has started: the directory stays as it was found. */
void rw_store_abandon(struct rw_broker *b);

/* From any thread. */
void rw_store_unclean(struct rw_store *store);
/* A sync has ended. store may be NULL. */
static inline void rw_store_synced(struct rw_store *store, int64_t began_us, int64_t ended_us)
{
    if (store)
        rw_slow_sync_note(&store->vitals.ended, ended_us - began_us, ended_us);
}
/* Something that a checkpoint says of a partition may have changed. From any thread, and often:
 * nearly always it only reads. */
static inline void rw_store_moved(struct rw_store *store)
{
    const unsigned all = (1u << RW_CHECKPOINTS) - 1;
    if (atomic_load_explicit(&store->unsaved, memory_order_relaxed) != all)
        atomic_store(&store->unsaved, all);
}
