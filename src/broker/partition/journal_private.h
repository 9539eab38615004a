/* What the files of the journal share. Fields marked [L] are guarded by its mutex, which is never
 * held across an operation on a file. */
#pragma once

#include "base/assert.h"
#include "broker/partition/partitions_private.h"

/* A sync that takes longer holds up no other member, and its partition waits for it. */
#define RW_JOURNAL_PATIENCE_US 500000

/* How the members of the closed generation sync their logs. */
enum rw_journal_pace { RW_JOURNAL_WITH_PAUSES, RW_JOURNAL_WITHOUT_PAUSES, RW_JOURNAL_AT_ONCE };

struct rw_generation {
    /* It belongs to the running round, and once there is no holder, to the job that erases it. */
    struct rw_journal_file file;
    /* [L] */
    int holders; /* shards that have a round or members in it */
    uint64_t bytes;
    int64_t began_us;
    uintptr_t first; /* stands for its first partition */
    bool is_shared;  /* it has had another one */
    bool has_failed;
};

/* A job that its shard submits again and again. */
struct rw_journal_job {
    struct rw_job job;
    struct rw_timer timer; /* until the next attempt */
    bool is_running;
    int code;
};

/* One shard's side. */
struct rw_journal_shard {
    struct rw_journal *journal;
    struct rw_shard *shard;
    bool is_running; /* [L] to change. It has started, and not stopped */

    /* journal_rounds.c. From the start of a round to its end, `in_round` belongs to the jobs. */
    struct rw_hook end_of_turn;
    struct rw_link waiting, in_round; /* partitions, by `queue` */
    struct {
        struct rw_link link;  /* [L] in the journal's queue, or in the list of a job */
        struct rw_job job;    /* if it is the first in the queue */
        struct rw_msg served; /* if it is not */
        uint64_t generation;  /* [L] to which it is written; 0: none yet */
        int64_t began_us;
        int code;
        bool is_under_way;
    } round;

    /* journal_members.c. The arrays are indexed by the number of a generation, modulo 2. */
    bool holds[2];                 /* [L] */
    struct rw_link members[2];     /* struct rw_journal_member, not yet asked to sync */
    struct rw_link asked[2];       /* the others */
    struct rw_link failed[2];      /* their logs are offline */
    uint64_t paced;                /* the generation for which `pause_us` holds */
    int64_t pause_us, asked_us;    /* between two members, and when the last was asked */
    struct rw_timer timer;         /* the next review */
    struct rw_journal_job saving;  /* entries of a failed member */
    struct rw_partition *saved;    /* that member; held */
    struct rw_journal_job erasing; /* journal_generations.c */
    struct rw_msg news;            /* another shard or a job has changed the generations */
    bool has_news;                 /* [L] that is on its way */

    /* journal.c */
    uint64_t left_generation;       /* the last with entries of a replica that was deleted here */
    bool has_cuts;                  /* that wait for a generation to be erased */
    struct rw_journal_job removing; /* the files of earlier runs */
};

struct rw_journal {
    const struct rw_env *env;
    struct rw_mutex *mutex;
    atomic_int syncing_alone; /* partitions that wait for a sync of their own */
    atomic_bool is_needed;    /* several partitions have wanted a sync at one time, of late */
    atomic_bool is_refusing;  /* [L] to change. The current generation can take no more */
    _Atomic int64_t paused_until_us;
    _Atomic uint64_t erased; /* [L] to change. Generations are numbered from 1 */
    /* [L] */
    uint64_t current;        /* erased + 1, or erased + 2 while one is closed */
    uint64_t wanted;         /* somebody waits until this one is erased */
    uint64_t last_to_delete; /* the files of generations up to this one are not recycled */
    enum rw_journal_pace pace;
    bool is_writing;      /* a job for the rounds is submitted or runs */
    struct rw_link queue; /* rounds */
    struct rw_generation generations[2];
    int n_shards;
    struct rw_journal_shard shards[];
};

static inline struct rw_journal_shard *rw_journal_of(const struct rw_shard *s)
{
    return &s->broker->store->journal->shards[s->index];
}

static inline void rw_journal_lock(struct rw_journal *j)
{
    j->env->sync->lock(j->env->sync, j->mutex);
}

static inline void rw_journal_unlock(struct rw_journal *j)
{
    j->env->sync->unlock(j->env->sync, j->mutex);
}

/* [L] 0: there is none. */
static inline uint64_t rw_journal_closed(const struct rw_journal *j)
{
    return j->current - 1 > atomic_load(&j->erased) ? j->current - 1 : 0;
}

/* ---- journal.c ---- */

/* A file that does not exist yet. */
struct rw_journal_file rw_journal_new_file(const struct rw_broker *b);
/* Whether partitions that need a sync have to use their flushers. */
bool rw_journal_is_refusing(const struct rw_journal_shard *js);
/* The partition leaves, with entries up to p->journal.generation. */
void rw_journal_note_deleted(struct rw_partition *p);
void rw_journal_look_at_cuts(struct rw_journal_shard *js);
/* The shard's loop does not end before rw_journal_job_ended(). */
void rw_journal_job_submit(struct rw_journal_shard *js, struct rw_journal_job *job);
/* False: the shard has stopped. */
bool rw_journal_job_ended(struct rw_journal_shard *js, struct rw_journal_job *job);

/* ---- journal_rounds.c ---- */

void rw_journal_rounds_init(struct rw_journal_shard *js);

/* ---- journal_generations.c ---- */

void rw_journal_generations_init(struct rw_journal_shard *js);
/* [L] Closes the current generation when that is due, and sets the pace. */
void rw_journal_advance(struct rw_journal *j, int64_t now_us);
/* [L] The same, and this generation is to be erased as soon as it can be. */
void rw_journal_hurry(struct rw_journal *j, uint64_t generation, int64_t now_us);
/* [L] The same, and nothing more is to be written to it. */
void rw_journal_give_up(struct rw_journal *j, uint64_t generation, int64_t now_us);
/* Does what is due on this shard, and sets the timer for the next time. */
void rw_journal_review(struct rw_journal_shard *js);

/* ---- journal_members.c ---- */

void rw_journal_members_init(struct rw_journal_shard *js);
/* The generation has the partition's batches below p->journal.end. */
void rw_journal_add_member(struct rw_partition *p, uint64_t generation);
/* It is no longer a member where its log is durable up to `durable`. */
void rw_journal_remove_member(struct rw_partition *p, int64_t durable);
bool rw_journal_has_members(const struct rw_journal_shard *js, uint64_t generation);
/* Asks members to sync their logs. Returns when to call again; INT64_MAX: when one has left. */
int64_t rw_journal_sync_members(struct rw_journal_shard *js, uint64_t generation,
                                enum rw_journal_pace pace);
