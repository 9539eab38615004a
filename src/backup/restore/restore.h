/*
 * A restore into a running cluster. Load a source, prepare, show the plan, and carry it out.
 * Functions return a result code and set admin->err. Notes go to admin->tell.
 */
#pragma once

#include "backup/generations.h"
#include "backup/plan/plan.h"
#include "backup/restore/caller.h"
#include "backup/restore/states.h"
#include "meta/records.h"
#include "registry/set.h"

/* All generations of a backup (history.h). */
struct rw_backup_history {
    const struct rw_backup_copy *copy;
    const char *path;
    struct rw_generations all;
};

/* A generation, and what else the restore needs to know of its backup. */
struct rw_generation_source {
    struct rw_loaded_generation generation;
    struct rw_meta meta; /* rw_generation_source_read() */
    struct rw_meta_records users;
    struct rw_backup later_ends; /* the highest end of each log in later generations */
    int32_t later_schema_id;
    const struct rw_backup_history *history;
    size_t index; /* in it */
};

/* What has become of a topic so far. */
struct rw_restored_topic {
    int64_t withheld;         /* records that its masks could not check */
    int64_t records, missing; /* offsets that it has taken up, and that the bucket lacks */
    bool lacks_records, lacks_positions; /* after a fault, so it stays closed */
    bool is_overtaken; /* a producer wrote to it after the plan, and the restore has written nothing
                        */
};

/* Set the first two, and zero the rest. */
struct rw_restore {
    struct rw_restore_caller *caller;
    struct rw_restore_args args;

    struct rw_arena arena;
    struct rw_saved_cluster saved;
    struct rw_present_cluster present;
    struct rw_restore_plan plan;
    int64_t planned_offsets;          /* of all the plan's topics, for the progress */
    struct rw_restored_topic *topics; /* one for each saved topic */
    const char *audit_topic;          /* of the cluster; NULL: it has none, or that is not known */
    bool has_checked_user;

    struct rw_schema_set schemas; /* that are to go through the registry's writer */
    int32_t schemas_highest_id;   /* of the source alone */
    bool has_other_registry;      /* in the source or in the cluster, so no schemas are added */

    /* Of a generation. */
    const struct rw_generation_source *source;
    const struct rw_meta *backed_up; /* its metadata, which `newer` has too */
    struct rw_restore *newer; /* from the bucket's state of the same cluster; NULL: there is none */
    /* Of a mirror. */
    bool is_fenced; /* by a promotion: the brokers then refuse its positions */
    /* Of the bucket. */
    bool is_newer; /* of a generation's restore */
    struct rw_bucket_lives lives;
    struct rw_bucket_state state;
    int64_t latest_owner_ms;
};

/* Fills in the metadata of its generation. RW_E_INVAL: it is the backup of a directory. It sets no
 * text. */
RW_MUST int rw_generation_source_read(struct rw_generation_source *s);

/* The source has all topics that are named, and outlives the restore. */
RW_MUST int rw_restore_load_generation(struct rw_restore *r, const struct rw_generation_source *s);
/* Fails unless that generation alone has all wanted records as of its own time. */
RW_MUST int rw_restore_check_point_in_time(struct rw_restore *r);
/* from: the id of a life; NULL: the latest. Without an origin to take over by force, it has no
 * topics. */
RW_MUST int rw_restore_load_bucket(struct rw_restore *r, const char *from);

/* Makes r->plan and r->newer, and changes nothing. */
RW_MUST int rw_restore_prepare(struct rw_restore *r);
RW_MUST int rw_restore_tell_warnings(struct rw_restore *r);
/* Warns of groups whose members are in the way. With args.replaces it fails instead, if the restore
 * would close a topic that it could not open again. */
RW_MUST int rw_restore_check_groups(struct rw_restore *r);
RW_MUST int rw_restore_carry_out(struct rw_restore *r);
void rw_restore_deinit(struct rw_restore *r);
