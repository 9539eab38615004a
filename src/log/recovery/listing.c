/* Lists the segments of a log that is being opened. See evidence.h. */
#include "log/recovery/evidence.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/order.h"
#include "log/format/checkpoint.h"
#include "log/state/cut_file.h"

static int add_offset(int64_t **list, size_t *n, size_t *cap, int64_t v)
{
    int64_t *p = rw_array_grow(*list, *n, cap, sizeof(*p));
    if (!p)
        return RW_E_NOMEM;
    *list = p;
    (*list)[(*n)++] = v;
    return RW_OK;
}

static int see_name(void *arg, const char *name)
{
    struct rw_log_listing *l = arg;
    int64_t base;
    const char *suffix;
    bool ours = rw_name_parse(name, &base, &suffix);
    if (ours && strcmp(suffix, RW_SUFFIX_LOG) == 0)
        return add_offset(&l->bases, &l->bases_n, &l->bases_cap, base);
    if (ours && strcmp(suffix, RW_SUFFIX_LOG RW_SUFFIX_SWAP) == 0)
        return add_offset(&l->swaps, &l->swaps_n, &l->swaps_cap, base);
    if (ours && strcmp(suffix, RW_SUFFIX_BATCHINDEX) == 0)
        return add_offset(&l->indexed, &l->indexed_n, &l->indexed_cap, base);
    l->has_own_files |= strstr(name, "rollway-") != NULL;
    l->has_old_labels |= rw_is_old_label(name);
    l->has_lock_file |= strcmp(name, RW_LOCK_NAME) == 0;
    l->has_sync_point |= strcmp(name, RW_OLD_SYNC_POINT_NAME) == 0;
    if (strcmp(name, RW_RESUME_NAME) == 0)
        rw_resume_note_file(l->log);
    if (l->log->read_only)
        return RW_OK;
    if (rw_name_ends(name, RW_SUFFIX_TMP))
        return rw_file_unlink_in(l->log->env, l->log->dir, name);
    if (!ours)
        return RW_OK;
    if (strcmp(suffix, RW_SUFFIX_LOG RW_SUFFIX_CUT) == 0)
        rw_log_note_older_cut(l->log);
    if (strcmp(suffix, RW_SUFFIX_LOG RW_SUFFIX_SPLICED) == 0 ||
        strcmp(suffix, RW_SUFFIX_BATCHINDEX RW_SUFFIX_SWAP) == 0) {
        l->has_index_swaps = true;
        return RW_OK;
    }
    if (rw_name_ends(suffix, RW_SUFFIX_DELETED))
        return rw_file_unlink_in(l->log->env, l->log->dir, name);
    if (rw_name_ends(suffix, RW_SUFFIX_CLEANED)) {
        if (base < l->min_cleaned)
            l->min_cleaned = base;
        return rw_file_unlink_in(l->log->env, l->log->dir, name);
    }
    if (rw_name_ends(suffix, RW_SUFFIX_SWAP))
        return rw_file_unlink_in(l->log->env, l->log->dir,
                                 name); /* indexes of swapped segments are rebuilt */
    return RW_OK;
}

static void sort_bases(struct rw_log_listing *l)
{
    if (l->bases_n)
        qsort(l->bases, l->bases_n, sizeof(*l->bases), rw_order_int64);
    if (l->indexed_n)
        qsort(l->indexed, l->indexed_n, sizeof(*l->indexed), rw_order_int64);
}

/* A compaction was interrupted after its result was complete: finish it. Kafka may split a segment
 * into several; while one of them is still called .cleaned, those above it do not count. */
static int take_swap(struct rw_log_listing *l, int64_t base)
{
    struct rw_log *log = l->log;
    struct rw_path swap;
    int64_t end = 0;
    int rc = rw_path_of(&swap, log->dir, base, RW_SUFFIX_LOG, RW_SUFFIX_SWAP);
    if (!rc && base >= l->min_cleaned)
        return rw_file_remove(log->env, swap.s);
    if (!rc)
        rc = rw_swap_recover(
            &(struct rw_found_swap){log, base, l->bases, l->bases_n, l->swaps_n == 1}, &end);
    if (rc || end == base)
        return rc;
    size_t kept = 0;
    for (size_t i = 0; i < l->bases_n; i++)
        if (l->bases[i] < base || l->bases[i] >= end)
            l->bases[kept++] = l->bases[i];
    l->bases_n = kept;
    return rw_log_listing_add(l, base);
}

static int finish_splice(void *arg, const char *name)
{
    int64_t base;
    const char *suffix;
    return rw_name_parse(name, &base, &suffix) &&
                   strcmp(suffix, RW_SUFFIX_LOG RW_SUFFIX_SPLICED) == 0
               ? rw_log_install_files(arg, base, RW_SUFFIX_SPLICED)
               : RW_OK;
}

static int remove_index_swap(void *arg, const char *name)
{
    const struct rw_log *log = arg;
    return rw_name_ends(name, RW_SUFFIX_BATCHINDEX RW_SUFFIX_SWAP)
               ? rw_file_unlink_in(log->env, log->dir, name)
               : RW_OK;
}

static int read_names(struct rw_log_listing *l)
{
    l->bases_n = l->swaps_n = l->indexed_n = 0;
    const int rc = l->log->env->vfs->ops->list(l->log->env->vfs, l->log->dir, see_name, l);
    sort_bases(l);
    return rc;
}

int rw_log_listing_load(struct rw_log_listing *l, struct rw_log *log)
{
    struct rw_vfs *vfs = log->env->vfs;
    *l = (struct rw_log_listing){.log = log, .min_cleaned = INT64_MAX};
    int rc = read_names(l);
    for (size_t i = 0; i < l->swaps_n && !rc; i++)
        rc = take_swap(l, l->swaps[i]);
    if (rc || log->read_only || (!l->has_index_swaps && l->swaps_n == 0))
        return rc;
    /* A new batch index that is left after this belongs to a file that was never committed. */
    rc = vfs->ops->list(vfs, log->dir, finish_splice, log);
    if (!rc)
        rc = vfs->ops->list(vfs, log->dir, remove_index_swap, log);
    if (!rc)
        rc = vfs->ops->sync_dir(vfs, log->dir);
    return rc ? rc : read_names(l);
}

int rw_log_listing_drop_entries(struct rw_log_listing *l)
{
    const struct rw_log *log = l->log;
    int rc = RW_OK;
    for (size_t i = 0; i < l->indexed_n && !rc; i++)
        rc = rw_segment_remove_file(log->env, log->dir, l->indexed[i], RW_SUFFIX_BATCHINDEX);
    if (!rc && l->indexed_n > 0)
        rc = log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
    l->indexed_n = 0;
    return rc;
}

int rw_log_listing_add(struct rw_log_listing *l, int64_t base)
{
    const int rc = add_offset(&l->bases, &l->bases_n, &l->bases_cap, base);
    sort_bases(l);
    return rc;
}

void rw_log_listing_deinit(struct rw_log_listing *l)
{
    rw_free(l->bases);
    rw_free(l->swaps);
    rw_free(l->indexed);
}
