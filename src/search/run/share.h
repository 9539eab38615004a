/*
 * One query on several brokers. Each runs it as a share (rw_run_args.is_share) over its partitions
 * and packs what it finds. The run of the broker that was asked has no partitions, and puts the
 * shares' results together. Does not block.
 */
#pragma once

#include "search/pack.h"
#include "search/run/run.h"

/* ---- a share ---- */

/* Between rw_run_take_rows() and rw_run_release_rows(): adds these rows. */
void rw_run_pack_rows(const struct rw_run *run, struct rw_buf *out);
/* When it is over. Empty: it has no totals. */
struct rw_slice rw_run_packed_totals(const struct rw_run *run);

/* ---- the whole ---- */

/* What has come of one share's rows and was not merged yet. */
struct rw_share_rows {
    struct rw_unpack packed;
    bool is_last; /* nothing is to be waited for */
};

/* The next rows in order, as far as that is certain; they are views of `packed`. A run that follows
 * takes all, and with `is_backlog` drops those beyond its limit. Returns their number. */
size_t rw_run_merge_rows(struct rw_run *run, struct rw_share_rows *const *shares, size_t n,
                         bool is_backlog, const struct rw_search_row **ret_rows);
/* It has handed out as many rows as its limit allows. */
bool rw_run_has_enough_rows(const struct rw_run *run);
/* Before rw_run_begin(). */
void rw_run_add_totals(struct rw_run *run, struct rw_buf *take_packed);
/* Of a share whose rows are being handed out. */
void rw_run_add_position(struct rw_run *run, struct rw_str position);
/* To be reported after all that could be read. */
void rw_run_note_damage(struct rw_run *run, const struct rw_err *damage);
void rw_run_set_progress(struct rw_run *run, const struct rw_search_progress *sum);
