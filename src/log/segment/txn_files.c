/*
 * The .txnindex files. An abort changes memory only. The files are written before each producer
 * snapshot, because an open replays the batches above the newest snapshot and finds the rest there.
 *
 * Invariant: below a snapshot, every segment with an abort marker has a complete .txnindex. A roll
 * may leave its sync to the next flush: until then a recovery reads that segment, and checks it.
 *
 * Kafka's format has no checksum, and a segment without aborts has no file. So a .txncrc lies
 * beside each: an index that was deleted, cut or changed would otherwise expose aborted records.
 */
#include "base/crc32c.h"
#include "log/format/checkpoint.h"
#include "log/segment/files.h"

static uint32_t checksum(const struct rw_buf *index)
{
    return index->n ? rw_crc32c(0, index->p, index->n) : 0;
}

/* `loaded` is the result of reading the index; it is returned unless the checksum contradicts. */
static int verify_checksum(struct rw_segment *s, const char *dir, const struct rw_buf *index,
                           int loaded)
{
    struct rw_buf stored = {0};
    int rc = rw_segment_load_file(s->env, dir, s->base, RW_SUFFIX_TXNCRC, &stored);
    if (!rc && (stored.n != sizeof(uint32_t) || rw_load_be32(stored.p) != checksum(index)))
        rc = RW_E_CORRUPT;
    rw_buf_deinit(&stored);
    /* An index of Kafka or of an earlier release is trusted once, and gets its checksum. */
    s->aborted_unsaved = rc == RW_E_NOT_FOUND && index->n > 0;
    return rc && rc != RW_E_NOT_FOUND ? rc : loaded;
}

int rw_segment_load_aborted(struct rw_segment *s, const char *dir, bool read_only)
{
    struct rw_buf bytes = {0};
    int rc = rw_segment_load_file(s->env, dir, s->base, RW_SUFFIX_TXNINDEX, &bytes);
    /* A reader may see the two files in the middle of an update, and could not rebuild them. */
    if (!read_only && (rc == RW_OK || rc == RW_E_NOT_FOUND))
        rc = verify_checksum(s, dir, &bytes, rc);
    if (!rc)
        rc = rw_txn_index_decode(&s->aborted, rw_slice(bytes.p, bytes.n));
    rw_buf_deinit(&bytes);
    s->has_txn_file = rc == RW_OK;
    if (rc != RW_E_CORRUPT && rc != RW_E_TOO_BIG)
        return rc == RW_E_NOT_FOUND ? RW_OK : rc;
    s->aborted_lost_from = s->base;
    s->aborted_unsaved = true;
    return RW_OK;
}

int rw_log_mark_lost_aborts(struct rw_log *log, struct rw_segment *s)
{
    struct rw_path path;
    if (s->aborted_lost_from == INT64_MAX)
        return RW_OK;
    s->aborted_unsaved = true;
    int rc = rw_path_of(&path, log->dir, s->base, RW_SUFFIX_TXNINDEX, NULL);
    /* Shorter than an entry, so that it is loaded as damaged. */
    return rc ? rc : rw_file_replace(log->env, path.s, "", 1, true);
}

/* The name of the checksum becomes durable with that of the index. A crash between the two causes a
 * rebuild. */
static int write_files(struct rw_log *log, struct rw_segment *s, bool durable)
{
    struct rw_path index_path, crc_path;
    struct rw_buf bytes;
    uint8_t crc[sizeof(uint32_t)];
    rw_buf_init(&bytes);
    rw_txn_index_encode(&s->aborted, &bytes);
    int rc = rw_path_of(&index_path, log->dir, s->base, RW_SUFFIX_TXNINDEX, NULL);
    if (!rc)
        rc = bytes.failed ? RW_E_NOMEM
                          : rw_path_of(&crc_path, log->dir, s->base, RW_SUFFIX_TXNCRC, NULL);
    if (!rc) {
        rw_store_be32(crc, checksum(&bytes));
        rc = durable ? rw_file_place(log->env, crc_path.s, crc, sizeof(crc))
                     : rw_file_replace(log->env, crc_path.s, crc, sizeof(crc), false);
    }
    if (!rc)
        rc = rw_file_replace(log->env, index_path.s, bytes.p, bytes.n, durable);
    rw_buf_deinit(&bytes);
    s->aborted_unsaved = rc != RW_OK;
    return rc;
}

int rw_log_save_aborted_of(struct rw_log *log, struct rw_segment *s)
{
    return write_files(log, s, true);
}

void rw_log_write_aborted_of(struct rw_log *log, struct rw_segment *s)
{
    if (s->aborted_unsaved)
        (void)write_files(log, s, false); /* they stay unsaved, and the snapshot tries again */
}

static int sync_file(struct rw_log *log, int64_t base, const char *suffix)
{
    struct rw_file *f = NULL;
    int rc = rw_segment_open_file(log->env, log->dir, base, suffix, RW_OPEN_WRITE, &f);
    if (!rc)
        rc = f->ops->sync_data(f);
    rw_file_close(f);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

int rw_log_sync_aborted_of(struct rw_log *log, const struct rw_segment *s)
{
    rw_log_lock(log);
    const bool has_aborts = s->aborted.n > 0;
    rw_log_unlock(log);
    const int rc = has_aborts ? sync_file(log, s->base, RW_SUFFIX_TXNCRC) : RW_OK;
    return rc || !has_aborts ? rc : sync_file(log, s->base, RW_SUFFIX_TXNINDEX);
}
