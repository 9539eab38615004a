/*
 * Tells damage of the metadata log from the torn end that a crash leaves, before anything is cut.
 * What lacks below the synced mark is damage. That mark is the highest of these witnesses:
 *
 *   witness                                   proves the log up to
 *   the mark in quorum-state                  itself; it is written after each sync
 *   the committed offset there                itself
 *   the name of a snapshot, even a damaged    its offset
 *   the name of the first segment             its offset: only a snapshot lets earlier ones go
 *   a clean stop                              the last intact batch
 *   a quorum-state without a mark             the same, since a wrong guess here loses nothing
 */
#include <stdlib.h>
#include "base/mem.h"
#include "base/order.h"
#include "metalog/metalog.h"
#include "metalog/snapshot_file.h"
#include "metalog/stored_log.h"
#include "metalog/wrong_bit.h"
#include "log/format/checkpoint.h"
#include "log/format/entry.h"
#include "log/format/epochs.h"
#include "log/format/path.h"

struct walk {
    const struct rw_env *env;
    struct rw_path dir;
    bool corrects;
    struct rw_remains *remains;
    int64_t *bases; /* of the segments */
    size_t n_bases, cap_bases;
    /* Of the segment that is being read. */
    struct rw_buf entries;
    int64_t known_end; /* a batch ends there */
};

/* Past the page cache, which may hide what has happened to the disk. */
static int load_file(const struct rw_env *env, const char *path, struct rw_buf *bytes)
{
    struct rw_file *file = NULL;
    uint64_t size = 0;
    rw_buf_clear(bytes);
    int rc = rw_vfs_open(env->vfs, path, RW_OPEN_READ, &file);
    if (rc == RW_OK)
        rc = file->ops->size(file, &size);
    if (rc == RW_OK && size > 0) {
        file->ops->advise(file, 0, 0, false);
        rc = rw_buf_reserve(bytes, (size_t)size)
                 ? rw_file_read_at(file, 0, bytes->p, (size_t)size, &bytes->n)
                 : RW_E_NOMEM;
    }
    rw_file_close(file);
    return rc;
}

/* Whether an intact batch that starts at `base` lies at this position, if need be after a
 * correction. */
static bool has_batch(const struct walk *w, struct rw_buf *bytes, size_t at, int64_t base,
                      struct rw_batch *ret_batch)
{
    if (rw_batch_check(bytes->p + at, bytes->n - at, ret_batch) == RW_OK &&
        ret_batch->base_offset == base)
        return true;
    if (!w->corrects || !rw_correct_wrong_bit(bytes->p + at, bytes->n - at, base))
        return false;
    w->remains->corrected++;
    return rw_batch_check(bytes->p + at, bytes->n - at, ret_batch) == RW_OK;
}

/* ---- the snapshot ---- */

/* Corrects them on the way, if that is asked for. */
static struct rw_slice first_intact_batches(const struct walk *w, struct rw_buf *bytes)
{
    struct rw_batch b;
    size_t at = 0;
    for (int64_t next = 0; at < bytes->n && has_batch(w, bytes, at, next, &b);
         at += rw_batch_size(&b))
        next = rw_batch_last_offset(&b) + 1;
    return rw_slice(bytes->p, at);
}

static int read_snapshot(const struct walk *w)
{
    struct rw_buf *bytes = &w->remains->snapshot_bytes;
    struct rw_raft_mark id = {.end = INT64_MAX};
    for (;;) {
        struct rw_path path;
        int rc = rw_snapshot_find(w->env, w->dir.s, id.end, &id);
        rw_buf_clear(bytes);
        if (rc || id.end < 0)
            return rc;
        rw_remains_witness(w->remains, id);
        rc = rw_snapshot_path(w->dir.s, id, &path);
        if (rc == RW_OK)
            rc = load_file(w->env, path.s, bytes);
        if (rc)
            return rc;
        const struct rw_slice intact = first_intact_batches(w, bytes);
        if (rw_uuid_is_zero(w->remains->founding))
            w->remains->founding = rw_metalog_find_founding(intact);
        if (rw_snapshot_is_whole(rw_slice(bytes->p, bytes->n))) {
            w->remains->snapshot = id;
            return RW_OK;
        }
    }
}

/* ---- the segments ---- */

static int see_name(void *arg, const char *name)
{
    struct walk *w = arg;
    const char *suffix = NULL;
    int64_t base = 0;
    if (!rw_name_parse(name, &base, &suffix) || strcmp(suffix, RW_SUFFIX_LOG) != 0)
        return RW_OK;
    int64_t *bases = rw_array_grow(w->bases, w->n_bases, &w->cap_bases, sizeof(*bases));
    if (!bases)
        return RW_E_NOMEM;
    w->bases = bases;
    bases[w->n_bases++] = base;
    return RW_OK;
}

/* Moves *slot past the next valid entry whose batch lies within the segment's bytes. */
static bool next_entry(const struct walk *w, const struct rw_buf *bytes, size_t *slot,
                       struct rw_entry *ret_entry)
{
    while (*slot < w->entries.n / RW_ENTRY_BYTES)
        if (rw_entry_decode(w->entries.p + (*slot)++ * RW_ENTRY_BYTES, ret_entry) &&
            ret_entry->length > 0 && rw_entry_end_at(ret_entry) <= bytes->n)
            return true;
    return false;
}

/* Opening the log restores the same headers in the file. */
static int load_segment(struct walk *w, int64_t base, struct rw_buf *bytes)
{
    struct rw_path path;
    struct rw_entry e;
    int rc = rw_path_of(&path, w->dir.s, base, RW_SUFFIX_BATCHINDEX, NULL);
    if (rc == RW_OK && (rc = load_file(w->env, path.s, &w->entries)) == RW_E_NOT_FOUND)
        rc = RW_OK;
    if (rc == RW_OK)
        rc = rw_path_of(&path, w->dir.s, base, RW_SUFFIX_LOG, NULL);
    if (rc == RW_OK)
        rc = load_file(w->env, path.s, bytes);
    for (size_t slot = 0; rc == RW_OK && next_entry(w, bytes, &slot, &e);)
        if (!rw_entry_equals_header(&e, bytes->p + e.at))
            (void)rw_entry_restore_header(&e, bytes->p + e.at);
    return rc;
}

/* The log has no gaps, so the header after a batch confirms its offset. */
static bool is_confirmed(const struct walk *w, const struct rw_buf *bytes, size_t at,
                         const struct rw_batch *b)
{
    const size_t end = at + rw_batch_size(b);
    const int64_t next = rw_batch_last_offset(b) + 1;
    const bool is_last = end + RW_BATCH_HEADER_SIZE > bytes->n || !rw_load_be32(bytes->p + end + 8);
    return next == (is_last ? w->known_end : (int64_t)rw_load_be64(bytes->p + end));
}

/* Where the next intact batch begins after the corrupt one at `from`, which should have `base`.
 * Only bytes that no entry covers are searched. */
static size_t skip_damage(const struct walk *w, const struct rw_buf *bytes, size_t from,
                          int64_t base, struct rw_batch *ret_batch)
{
    struct rw_entry e, last = rw_entry_origin(-1);
    for (size_t slot = 0, at = from + 1;;) {
        const bool has_entry = next_entry(w, bytes, &slot, &e);
        if (has_entry && e.at < from)
            continue;
        for (; at < (has_entry ? e.at : bytes->n); at++)
            if (rw_batch_check(bytes->p + at, bytes->n - at, ret_batch) == RW_OK &&
                ret_batch->base_offset > base &&
                ((at == rw_entry_end_at(&last) &&
                  ret_batch->base_offset == rw_entry_end_offset(&last)) ||
                 is_confirmed(w, bytes, at, ret_batch)))
                return at;
        if (!has_entry)
            return bytes->n;
        if (e.at > from && rw_entry_equals_header(&e, bytes->p + e.at) &&
            rw_batch_check(bytes->p + e.at, bytes->n - e.at, ret_batch) == RW_OK)
            return e.at;
        at = rw_entry_end_at(&e);
        last = e;
    }
}

static int read_segment(struct walk *w, int64_t base, struct rw_buf *bytes)
{
    struct rw_batch b;
    int rc = load_segment(w, base, bytes);
    for (size_t at = 0; rc == RW_OK && at < bytes->n; at += rw_batch_size(&b)) {
        if (!has_batch(w, bytes, at, base, &b) &&
            (at = skip_damage(w, bytes, at, base, &b)) == bytes->n)
            break;
        rc = rw_remains_add(w->remains, bytes->p + at, &b);
        base = rw_batch_last_offset(&b) + 1;
    }
    return rc;
}

static int read_segments(struct walk *w, int64_t synced)
{
    struct rw_buf bytes = {0};
    int rc = w->env->vfs->ops->list(w->env->vfs, w->dir.s, see_name, w);
    if (rc || w->n_bases == 0)
        return rc == RW_E_NOT_FOUND ? RW_OK : rc;
    qsort(w->bases, w->n_bases, sizeof(*w->bases), rw_order_int64);
    rw_remains_witness(w->remains, (struct rw_raft_mark){w->bases[0], -1});
    for (size_t i = 0; i < w->n_bases && rc == RW_OK; i++) {
        w->known_end = i + 1 < w->n_bases ? w->bases[i + 1] : synced;
        rc = read_segment(w, w->bases[i], &bytes);
    }
    rw_buf_deinit(&bytes);
    rw_buf_deinit(&w->entries);
    return rc;
}

/* ---- the epochs ---- */

static bool fits(const struct rw_epochs *epochs, const struct rw_remains_row *row)
{
    return rw_epochs_at(epochs, row->base) == row->mark.epoch;
}

static bool fit_all_batches(const struct rw_epochs *epochs, const struct rw_remains *r)
{
    for (size_t i = 0; i < r->n; i++)
        if (!fits(epochs, &r->rows[i]))
            return false;
    return true;
}

/* Epochs never decrease, so a batch that breaks their order is corrupt if the checkpoint agrees
 * with its neighbours. A repair writes a new checkpoint from the batches, and would keep the error.
 */
static void correct_epochs(const struct rw_epochs *epochs, struct rw_remains *r)
{
    for (size_t i = 0; i < r->n; i++) {
        struct rw_remains_row *row = &r->rows[i];
        const bool is_first = i == 0;
        const bool is_last = i + 1 == r->n;
        const bool breaks_order = (!is_first && row[-1].mark.epoch > row->mark.epoch) ||
                                  (!is_last && row[1].mark.epoch < row->mark.epoch);
        const int32_t epoch = rw_epochs_at(epochs, row->base);
        if (!breaks_order || epoch < 0 || (!is_first && !fits(epochs, row - 1)) ||
            (!is_last && !fits(epochs, row + 1)))
            continue;
        row->mark.epoch = epoch;
        r->corrected_epochs++;
        rw_batch_set_leader_epoch(r->batches.p + row->at, epoch);
    }
}

/* Only the epoch checkpoint tells to which epoch a gap between two epochs belongs. Without a
 * checkpoint that fits, such a gap waits for a voter that has what follows it too. */
static void read_epochs(const struct walk *w, const struct rw_quorum_state *state)
{
    struct rw_remains *r = w->remains;
    struct rw_epochs epochs;
    struct rw_buf text = {0};
    struct rw_path path;
    rw_epochs_init(&epochs);
    const bool is_read = rw_path_join(&path, w->dir.s, RW_EPOCHS_NAME, NULL) == RW_OK &&
                         rw_file_load(w->env, path.s, &text) == RW_OK &&
                         rw_epochs_parse(&epochs, (const char *)text.p, text.n) == RW_OK;
    const bool is_stale =
        is_read && r->n > 0 && rw_epochs_latest(&epochs) < rw_remains_last(r).epoch;
    r->is_last_epoch_unknown = is_stale && state->is_damaged;
    r->checkpoint_epoch = rw_epochs_latest(&epochs);
    if (is_read && !is_stale)
        correct_epochs(&epochs, r);
    if (is_read && !rw_remains_are_whole(r) && epochs.n > 1 && fit_all_batches(&epochs, r))
        r->epoch_ends = rw_alloc_array(epochs.n, sizeof(*r->epoch_ends));
    for (size_t i = 1; r->epoch_ends && i < epochs.n; i++)
        if (epochs.at[i].start <= rw_remains_reach(r).end)
            r->epoch_ends[r->n_epoch_ends++] =
                (struct rw_raft_mark){epochs.at[i].start, epochs.at[i - 1].epoch};
    rw_epochs_deinit(&epochs);
    rw_buf_deinit(&text);
}

int rw_stored_log_examine(const struct rw_env *env, const char *root, struct rw_examination how,
                          struct rw_remains *ret_remains)
{
    const struct rw_quorum_state *state = how.state;
    struct walk w = {.env = env, .corrects = how.corrects, .remains = ret_remains};
    int rc = rw_path_join(&w.dir, root, RW_METALOG_NAME, NULL);
    if (rc == RW_OK)
        rc = read_snapshot(&w);
    if (rc == RW_OK)
        rc = read_segments(&w, state->synced.end);
    rw_free(w.bases);
    rw_remains_witness(ret_remains, state->synced);
    rw_remains_witness(ret_remains, (struct rw_raft_mark){state->committed, -1});
    const bool has_file = state->writer != RW_STATE_NONE || state->is_damaged;
    if (how.was_clean || (has_file && !state->has_synced))
        rw_remains_witness(ret_remains, rw_remains_last(ret_remains));
    rw_remains_drop_torn_end(ret_remains);
    if (rc == RW_OK)
        read_epochs(&w, state);
    return rc;
}
