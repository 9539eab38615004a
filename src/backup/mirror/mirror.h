/*
 * A mirror: a restore from a cluster that lives. Each round takes that cluster as a saved one, has
 * it planned, and carries the actions out. Lanes copy the records meanwhile.
 *
 * Functions are for one thread, return a result code, and set the caller's admin->err.
 */
#pragma once

#include "backup/mirror/lane.h"
#include "backup/restore/restore.h"
#include "backup/source/source.h"

/* A topic whose partitions the lanes have. */
struct rw_followed {
    struct rw_link link;
    const char *topic;
    struct rw_copy **copies;
    size_t cap;
    int32_t n;
    bool has_patterns;                      /* this mirror has stored its --exclude in the topic */
    const struct rw_planned_topic *planned; /* from rw_followed_update() to the end of that round */
};

/* Set the first group, zero the rest, and do not move it. */
struct rw_mirror {
    struct rw_restore_caller *caller; /* is told each thing once while it lasts */
    struct rw_cluster *source_cluster;
    const char *from; /* those of its brokers that the user has named */
    struct rw_restore_args args;
    const char *given_patterns; /* those of args.excluded that this command was given; or NULL */
    bool promotes;
    bool skips_hidden; /* what the source hides from this user is no omission */

    struct rw_lane lanes[RW_LANES]; /* the caller runs them, after rw_mirror_init() */
    struct rw_admin source, target;
    struct rw_restore_caller once;
    struct rw_lanes_shared shared;
    struct rw_link all_followed;
    struct rw_map followed; /* by name */
    struct rw_map told[2];  /* hashes of texts: since told_ms, and before */
    struct rw_map unlike;   /* hashes of the ids of topics whose records differ */
    size_t next_lane;
    int64_t began_us, cached_us, told_ms;
    int64_t schemas_end;       /* of the source's topic, when they were last added */
    struct rw_restore brokers; /* rw_restore_survey_brokers() */
    /* The last round; that whose positions wait for records; that whose positions are stored. */
    struct rw_round *round, *held, *stored;
    struct rw_round *cached;     /* the last that requested all settings of the source; or NULL */
    uint64_t offsets_sum;        /* of the source in the last round, to see that it is idle */
    int64_t positions_ms;        /* when those were read, or the mirror began */
    int n_faults, n_last_faults; /* in this round, and in the last whole one */
    bool has_planned;
    bool has_omitted;      /* the source has hidden something; that does not prevent a promotion */
    bool is_last_round;    /* it needs no pause once its positions are stored */
    bool accepts_unstable; /* a forced promotion no longer waits for pending offset commits */
    bool is_source_gone;   /* in the last round */
    bool is_over;          /* its topics are promoted */
};

struct rw_round {
    struct rw_restore restore;
    struct rw_seen_topics here, there;
    struct rw_group_list groups; /* of the source */
    bool is_followed;            /* the lanes have its partitions */
    bool lacks_output;           /* a topic is not being copied yet, so no position is safe */
    bool has_promoted;
};

RW_MUST int rw_mirror_init(struct rw_mirror *m);
/* After the lanes' threads have ended. */
void rw_mirror_deinit(struct rw_mirror *m);

/* Makes m->round with its plan, and changes nothing. RW_E_INVAL: both clusters are one. */
RW_MUST int rw_mirror_plan(struct rw_mirror *m);
/* The rest of a round whose plan has ended with `planned`, and the pause before the next. What
 * fails is told as a fault. RW_E_CANCELED; RW_E_TIMEOUT at the command's deadline. */
RW_MUST int rw_mirror_carry_out(struct rw_mirror *m, int planned);

/* ---- preflight.c ---- */

/* After a plan: reports as faults what would keep it from being carried out. */
RW_MUST int rw_mirror_preflight(struct rw_mirror *m);

/* ---- marks.c ---- */

/* `from`, followed by the brokers that an earlier mirror has recorded together with them. */
RW_MUST int rw_mirror_recall_brokers(struct rw_admin *a, const struct rw_restore_args *args,
                                     const char *from, struct rw_arena *arena,
                                     const char **ret_brokers);

/* ---- report.c ---- */

/* In Prometheus's text format. */
void rw_mirror_put_metrics(const struct rw_mirror *m, struct rw_buf *out);

struct rw_mirror_totals {
    int64_t offsets, bytes; /* copied */
    int64_t behind;         /* offsets */
};

struct rw_mirror_totals rw_mirror_totals(const struct rw_mirror *m);

/* ---- promote.c ---- */

struct rw_promoted_partition {
    const char *topic;
    int32_t index;
    int64_t end, missing, last_record_ms; /* -1: not known */
};

/* Set the first group, and zero the rest. */
struct rw_promotion {
    struct rw_arena *arena;
    int64_t wait_ms;
    int64_t idle_ms; /* for so long the source's ends and positions must not move */
    bool is_forced;  /* it waits only for what the source had at first */

    const char **topics;
    int n_topics;
    const char *brokers;  /* of their source */
    const char *obstacle; /* why the copy may not be whole; NULL: it is */
    bool is_of_all;       /* topics of the source, as their mirror was */
    bool is_source_gone, is_idle;
    bool has_grown;          /* a copy has, while the source did not respond */
    bool has_forced_offsets; /* they were stored although records are missing */
    int64_t moved_ms, heard_ms;
    uint64_t ends_sum; /* of the copies */
    struct rw_seen_topics seen;
    struct rw_promoted_partition *partitions;
    size_t n_partitions;
};

/* Those of the wanted topics that are mirrored; none, if they were promoted before. Adds the
 * mirror's patterns to args->excluded. */
RW_MUST int rw_promotion_find(struct rw_promotion *p, struct rw_admin *a,
                              struct rw_restore_args *args);
/* Makes rounds until the source is idle and all of it is here, or it is gone, or for wait_ms. */
RW_MUST int rw_promotion_await(struct rw_promotion *p, struct rw_mirror *m);
/* Fills in the partitions. */
RW_MUST int rw_promotion_measure(struct rw_promotion *p, struct rw_mirror *m);
/* risks.c: then names each group that may reprocess records, or may have lost output. */
void rw_promotion_tell_risks(const struct rw_promotion *p, struct rw_mirror *m);
RW_MUST int rw_promotion_open(struct rw_promotion *p, struct rw_mirror *m);
