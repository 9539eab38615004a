/*
 * Decides what becomes of an N.log.swap that an open finds. Completing a swap deletes segments, so
 * the file is checked first. When it is damaged, nothing is deleted:
 *
 *   its sources are complete   they stay, and the swap file becomes N.log.damaged
 *   some are gone already      it is used, and the remaining ones become *.log.replaced
 */
#include "log/compact/files.h"

#define SCAN_BYTES (256u << 10)

struct extent {
    int64_t end; /* behind the last intact batch */
    bool is_damaged;
};

static int scan_extent(struct rw_scan *scan, struct extent *extent)
{
    const uint8_t *bytes;
    int rc;
    while ((rc = rw_scan_next_intact(scan, &bytes, &extent->is_damaged)) == 1)
        extent->end = rw_batch_last_offset(&scan->batch) + 1;
    return rc;
}

static int read_extent(const struct rw_found_swap *swap, int64_t base, const char *stage,
                       struct extent *ret_extent)
{
    const int64_t active = swap->bases_n ? swap->bases[swap->bases_n - 1] : 0;
    struct rw_path path;
    struct rw_file *f;
    struct rw_scan scan;
    uint64_t size = 0;
    int rc = rw_path_of(&path, swap->log->dir, base, RW_SUFFIX_LOG, stage);
    if (!rc)
        rc = rw_vfs_open(swap->log->env->vfs, path.s, RW_OPEN_READ, &f);
    if (rc)
        return rc;
    rc = f->ops->size(f, &size);
    rw_scan_init(&scan, f, 0, size, NULL, SCAN_BYTES);
    rw_scan_expect(&scan, base, active > base ? active : INT64_MAX, false);
    *ret_extent = (struct extent){.end = base + 1};
    if (!rc)
        rc = scan_extent(&scan, ret_extent);
    rw_scan_deinit(&scan);
    rw_file_close(f);
    return rc;
}

static bool has_segment(const struct rw_found_swap *swap, int64_t base)
{
    for (size_t i = 0; i < swap->bases_n; i++)
        if (swap->bases[i] == base)
            return true;
    return false;
}

/* RW_E_NOT_FOUND: the segments have a gap between the swap's base and `end`. */
static int check_sources(const struct rw_found_swap *swap, int64_t end)
{
    struct extent source = {.end = swap->base};
    int rc = RW_OK;
    while (!rc && source.end < end)
        rc = read_extent(swap, source.end, NULL, &source);
    return rc;
}

static int resolve_damage(const struct rw_found_swap *swap, int64_t *end)
{
    const struct rw_log *log = swap->log;
    int rc = check_sources(swap, *end);
    if (rc && rc != RW_E_NOT_FOUND)
        return rc;
    rw_diag(log->env->diag, RW_ERROR, "log",
            rc ? "the result of a compaction is damaged, and some of its sources are gone"
               : "the result of a compaction is damaged; its sources are used",
            rw_kv_str("dir", log->dir), rw_kv_int("segment", swap->base));
    if (!rc) {
        *end = swap->base;
        return rw_log_rename_segment(log, swap->base, RW_SUFFIX_SWAP, ".damaged");
    }
    rc = RW_OK;
    for (size_t i = 0; i < swap->bases_n && !rc; i++)
        if (swap->bases[i] >= swap->base && swap->bases[i] < *end)
            rc = rw_log_rename_segment(log, swap->bases[i], NULL, ".replaced");
    return rc;
}

int rw_swap_recover(const struct rw_found_swap *swap, int64_t *ret_end)
{
    struct extent extent;
    int rc = read_extent(swap, swap->base, RW_SUFFIX_SWAP, &extent);
    if (rc)
        return rc;
    *ret_end = extent.end;
    if (swap->log->read_only)
        return RW_OK;
    /* No checksum covers the length of the file, or the base offset of its last batch. */
    extent.is_damaged |=
        swap->is_alone && has_segment(swap, swap->base) && !has_segment(swap, extent.end);
    if (extent.is_damaged)
        rc = resolve_damage(swap, ret_end);
    return rc || *ret_end == swap->base ? rc : rw_swap_complete(swap->log, swap->base, *ret_end);
}
