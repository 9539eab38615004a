/*
 * What a leader concludes from a listing of its partition's folder. Pure.
 *
 * An object is garbage for what its name says, never because no row has it: it may be that of a
 * successor, or the only way back to records whose rows were lost.
 */
#pragma once

#include "cold/rows.h"

struct rw_cold_listing {
    struct rw_cold_name *names; /* of objects and notes */
    size_t n, cap;
    bool is_doubtful; /* some keys were garbled, so objects may be missing */
};

/* RW_E_NOMEM. */
RW_MUST int rw_cold_listing_add(struct rw_cold_listing *l, const struct rw_cold_name *name);
/* Before the questions below. */
void rw_cold_listing_sort(struct rw_cold_listing *l);
void rw_cold_listing_deinit(struct rw_cold_listing *l);

enum { RW_COLD_SOURCES_MAX = 16 };

/* The topics that a restored one goes on from, oldest first. A later one has begun as a copy of
 * those before, so where both have an offset, its record counts. */
struct rw_cold_sources {
    struct rw_uuid ids[RW_COLD_SOURCES_MAX];
    size_t n;
};

/* Ids with commas between them, or nothing. */
bool rw_cold_sources_parse(struct rw_str text, struct rw_cold_sources *ret_sources);

enum { RW_COLD_NO_SOURCE = -1 }; /* for a start: the restore has found nothing of the partition */

/* The log starts of the sources' partitions, in their order, with commas between them. A partition
 * that is left out gets RW_COLD_NO_SOURCE if that is the last entry, and else 0. */
bool rw_cold_starts_parse(struct rw_str text, int32_t partition, int64_t *ret_start);

/* Where a partition ended in its backup. All zero: it was in none. */
struct rw_cold_backup_end {
    int64_t offset;
    int32_t epoch; /* above 0: where its batches of lower leader epochs end */
};

#define RW_COLD_ENDS_BY_EPOCH "epoch:"

/* Offsets as for rw_cold_starts_parse(), or RW_COLD_ENDS_BY_EPOCH and a number. */
bool rw_cold_ends_parse(struct rw_str text, int32_t partition, struct rw_cold_backup_end *ret_end);

/* The replica that has listed. */
struct rw_cold_surveyor {
    struct rw_uuid topic_id;
    const struct rw_cold_sources *sources; /* whose folders were listed too */
    bool takes_over;                       /* their objects may be removed */
    bool only_reads;                       /* nothing may be removed */
    bool resumes;                          /* its own objects may lie behind the end of its log */
    const struct rw_cold_rows *rows;
    int64_t start, local_start, end;
    int64_t removable; /* rw_tiering_removable() */
    int64_t floor, stamp;
    int32_t leader_epoch;
};

/* Of objects and catalogs. */
bool rw_cold_is_garbage(const struct rw_cold_name *name, const struct rw_cold_surveyor *s);
/* Its records may count. */
bool rw_cold_is_usable(const struct rw_cold_name *name, const struct rw_cold_surveyor *s);
/* Disabling tiering has deleted the records below it, unless they were uploaded again. */
int64_t rw_cold_void_below(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s);
/* Where the log in the bucket ends that it is to go on from; 0: there is none. */
int64_t rw_cold_sources_end(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s);

struct rw_cold_findings {
    /* Rows for holes, ascending, whose objects have only their names. The caller frees them. */
    struct rw_cold_row *found;
    size_t n_found;
    int64_t first_present; /* the bucket has nothing from the start up to here, the local start at
                              most */
    int64_t first_absent;  /* from the local start on, the first offset whose object is not there */
    bool lacks_more;       /* between first_present and the local start */
};

/* RW_E_NOMEM. */
RW_MUST int rw_cold_survey(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s,
                           struct rw_cold_findings *ret_findings);

/* The first offsets from `from` on, and below the local start, that have no row or no object.
 * False: there are none. */
bool rw_cold_next_gap(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s,
                      int64_t from, int64_t *ret_from, int64_t *ret_to);
