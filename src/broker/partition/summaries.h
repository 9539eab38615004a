/*
 * The summaries of all partitions' logs (log/datadir/summary.h), as the last broker on this data
 * directory left them: partitions whose files nobody touched since are in service without being
 * opened, and one whose directory is missing is told from one that never had any. The file is
 * rollway-partition-summaries. (summaries.c)
 */
#pragma once

#include "env/env.h"
#include "log/datadir/summary.h"

struct rw_summaries;

enum rw_summary_state {
    RW_SUMMARY_NO_FILES,  /* the partition has no directory: nothing was ever written to it */
    RW_SUMMARY_GONE,      /* it has none either, but it had: with the records up to summary.end */
    RW_SUMMARY_UNKNOWN,   /* only its files can tell */
    RW_SUMMARY_UNTOUCHED, /* the summary holds */
};

struct rw_summary_entry {
    struct rw_uuid topic_id;
    int32_t partition;
    struct rw_log_summary summary;
};

/* Reads the file; one that is missing or damaged is an empty one. `users`: how many times it will
 * be released. RW_E_NOMEM. */
RW_MUST int rw_summaries_load(const struct rw_env *env, const char *root, int users,
                              struct rw_summaries **ret_summaries);
/* False: the file was missing or damaged, so a log that is gone looks like one that never was. */
bool rw_summaries_are_whole(const struct rw_summaries *s);
/* s may be NULL. */
void rw_summaries_free(struct rw_summaries *s);
/* Tells that the partition has a directory, before anybody asks. *ret_untouched: the summary holds.
 * RW_E_NOMEM. */
RW_MUST int rw_summaries_see(struct rw_summaries *s, struct rw_uuid topic_id, int32_t partition,
                             const char *dir, bool *ret_untouched);
/* The directory that was seen has been moved away. */
void rw_summaries_lose(struct rw_summaries *s, struct rw_uuid topic_id, int32_t partition);
/* From any thread, from then on. */
enum rw_summary_state rw_summaries_find(const struct rw_summaries *s, struct rw_uuid topic_id,
                                        int32_t partition, struct rw_log_summary *ret_summary);
/* One of the users needs it no more; with the last one its memory goes. */
void rw_summaries_release(struct rw_summaries *s);

RW_MUST int rw_summaries_write(const struct rw_env *env, const char *root,
                               const struct rw_summary_entry *entries, size_t n);
