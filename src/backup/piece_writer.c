/* See piece_writer.h. */
#include "backup/piece_writer.h"

#include <inttypes.h>
#include <stdio.h>
#include "backup/piece_reader.h"
#include "base/assert.h"
#include "base/order.h"
#include "log/format/path.h"

enum { SMALL_PIECES_MAX = 32, SMALL_BYTES = 4 << 20 };

uint32_t rw_seam_of(struct rw_slice batch)
{
    struct rw_records records = {0};
    struct rw_record record = {.offset = -1}, next;
    int rc = rw_records_open(&records, batch.p, batch.n);
    while (rc >= 0 && (rc = rw_records_next(&records, &next)) == 1)
        record = next;
    const uint32_t seam = rc || record.offset < 0 ? 0 : rw_backup_record_crc(&record) | 1;
    rw_records_deinit(&records);
    return seam;
}

void rw_piece_writer_deinit(struct rw_piece_writer *w)
{
    rw_buf_deinit(&w->rest);
}

static int stage_rest(struct rw_piece_writer *w)
{
    const int rc = rw_file_write_at(w->stage, w->staged, w->rest.p, w->rest.n);
    w->stage_failed = rc != RW_OK;
    w->staged += w->rest.n;
    rw_buf_clear(&w->rest);
    return rc;
}

int rw_piece_writer_add(struct rw_piece_writer *w, const struct rw_batch *batch,
                        struct rw_slice bytes)
{
    RW_ASSERT(rw_batch_last_offset(batch) >= w->log->end);
    int rc = w->staged + w->rest.n + bytes.n > RW_PIECE_BYTES ? rw_piece_writer_flush(w) : RW_OK;
    if (w->rest.n == 0)
        w->base = rw_min(batch->base_offset, w->log->end);
    if (!rc && w->rest.n >= RW_BACKUP_CHUNK)
        rc = stage_rest(w);
    if (rc)
        return rc;
    w->last_at = w->rest.n;
    rw_buf_add(&w->rest, bytes.p, bytes.n);
    w->log->end = rw_batch_last_offset(batch) + 1;
    w->log->epoch = (int32_t)rw_max(w->log->epoch, batch->leader_epoch);
    return RW_OK;
}

int rw_piece_writer_flush(struct rw_piece_writer *w)
{
    struct rw_backup_file piece = {.size = w->staged + w->rest.n};
    bool is_copied = false;
    if (piece.size == 0)
        return RW_OK;
    w->log->seam = rw_seam_of(rw_slice(w->rest.p + w->last_at, w->rest.n - w->last_at));
    (void)snprintf(piece.name, sizeof(piece.name), "%020" PRId64 RW_SUFFIX_LOG, w->base);
    int rc = stage_rest(w);
    w->staged = 0;
    rc = rc ? rc : rw_backup_make_dir(w->copy, w->dir);
    rc = rc ? rc : rw_backup_store_open(w->copy, w->stage, w->dir, &piece, &is_copied);
    rc = rc ? rc : rw_backup_sync_dir(w->copy, w->dir);
    w->copied += is_copied;
    if (!rc)
        rw_backup_add_file(&w->log->files, &piece);
    return rc;
}

size_t rw_pieces_to_join(const struct rw_backup_files *pieces)
{
    size_t n = 0;
    while (n < pieces->n && pieces->at[pieces->n - 1 - n].size < SMALL_BYTES)
        n++;
    return n >= SMALL_PIECES_MAX ? n : 0;
}

static int add_again(struct rw_piece_writer *w, const struct rw_backup_log *small)
{
    struct rw_piece_reader r;
    int rc = RW_OK;
    w->log->files.n -= small->files.n;
    w->log->end = rw_pieces_begin(small);
    rw_piece_reader_init(&r, w->copy, w->dir, small, 0);
    while (!rc && (rc = rw_piece_reader_next(&r)) == 1)
        rc = rw_batch_last_offset(&r.batch) < w->log->end
                 ? RW_E_CORRUPT
                 : rw_piece_writer_add(w, &r.batch, r.bytes);
    rw_piece_reader_deinit(&r);
    return rc;
}

int rw_piece_writer_join(struct rw_piece_writer *w)
{
    const struct rw_backup_files *all = &w->log->files;
    struct rw_backup_log small = {0};
    RW_ASSERT(w->rest.n == 0);
    for (size_t i = all->n - rw_pieces_to_join(all); i < all->n; i++)
        rw_backup_add_file(&small.files, &all->at[i]);
    const int rc = small.files.n > 0 ? add_again(w, &small) : RW_OK;
    rw_backup_log_deinit(&small);
    return rc;
}
