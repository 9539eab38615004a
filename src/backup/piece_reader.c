/* See piece_reader.h. */
#include "backup/piece_reader.h"

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/order.h"
#include "log/log.h"
#include "meta/replay.h"

enum { SEGMENT_BYTES = 256 << 20 };

void rw_piece_reader_init(struct rw_piece_reader *r, const struct rw_backup_copy *c,
                          const char *dir, const struct rw_backup_log *log, int64_t from)
{
    *r = (struct rw_piece_reader){.copy = c, .dir = dir, .files = &log->files, .from = from};
    for (size_t i = 0; i < log->files.n; i++) {
        const int64_t base = rw_backup_base_of(&log->files.at[i]);
        r->index = base >= 0 && base <= from ? i : r->index;
    }
}

void rw_piece_reader_deinit(struct rw_piece_reader *r)
{
    rw_file_close(r->file);
    rw_buf_deinit(&r->buf);
}

/* 1: there are more bytes. 0: there is no more piece. */
static int read_more(struct rw_piece_reader *r)
{
    const struct rw_backup_file *files = r->files->at;
    while (r->index < r->files->n &&
           (r->read == files[r->index].size || rw_backup_base_of(&files[r->index]) < 0)) {
        if (r->used < r->buf.n)
            return RW_E_CORRUPT;
        rw_file_close(r->file);
        r->file = NULL;
        r->read = r->crc = 0;
        r->index++;
    }
    if (r->index == r->files->n)
        return 0;
    const struct rw_backup_file *f = &files[r->index];
    const size_t n = (size_t)rw_min((int64_t)(f->size - r->read), RW_BACKUP_CHUNK);
    size_t got = 0;
    int rc = rw_backup_copy_is_stopped(r->copy) ? RW_E_CANCELED
             : r->file                          ? RW_OK
                       : rw_backup_open_stored(r->copy, r->dir, f, &r->file);
    if (rc)
        return rc;
    rw_buf_consume(&r->buf, r->used);
    r->used = 0;
    uint8_t *to = rw_buf_extend(&r->buf, n);
    rc = rw_file_read_at(r->file, r->read, to, n, &got);
    if (rc)
        return rc;
    r->crc = rw_crc32c(r->crc, to, got);
    r->read += got;
    return got < n || (r->read == f->size && r->crc != f->crc) ? RW_E_CORRUPT : 1;
}

int rw_piece_reader_next(struct rw_piece_reader *r)
{
    for (;;) {
        const size_t left = r->buf.n - r->used;
        int rc = left ? rw_batch_check(r->buf.p + r->used, left, &r->batch) : RW_E_SHORT;
        if (rc == RW_E_SHORT && (rc = read_more(r)) <= 0)
            return rc;
        if (rc == 1)
            continue;
        if (rc)
            return RW_E_CORRUPT;
        r->bytes = rw_slice(r->buf.p + r->used, rw_batch_size(&r->batch));
        r->used += r->bytes.n;
        if (rw_batch_last_offset(&r->batch) >= r->from)
            return 1;
    }
}

int rw_generation_read_metadata(const struct rw_loaded_generation *g, struct rw_meta *meta)
{
    const struct rw_backup_log *log = rw_backup_find(&g->manifest, RW_BACKUP_METADATA_LOG);
    struct rw_piece_reader r;
    struct rw_path dir;
    int rc = log ? rw_generation_dir_of(g, log, &dir) : RW_E_NOT_FOUND;
    if (rc)
        return rc;
    rw_piece_reader_init(&r, g->copy, dir.s, log, 0);
    while (!rc && (rc = rw_piece_reader_next(&r)) == 1)
        rc = rw_meta_replay_batches(meta, r.bytes, NULL);
    rw_piece_reader_deinit(&r);
    return rc;
}

uint32_t rw_backup_record_crc(const struct rw_record *record)
{
    uint8_t numbers[16];
    rw_store_be64(numbers, (uint64_t)record->offset);
    rw_store_be64(numbers + 8, (uint64_t)record->timestamp);
    uint32_t crc = rw_crc32c(0, numbers, sizeof(numbers));
    crc = record->key.p ? rw_crc32c(crc, record->key.p, record->key.n) : crc;
    return record->value.p ? rw_crc32c(crc, record->value.p, record->value.n) : crc;
}

/* ---- into a log ---- */

int64_t rw_pieces_begin(const struct rw_backup_log *log)
{
    const int64_t base = log->files.n ? rw_backup_base_of(&log->files.at[0]) : -1;
    return base < 0 ? log->end : base;
}

/* It takes batches of any size and age as they are. */
static int open_log(const struct rw_backup_copy *c, const char *dir, struct rw_uuid topic_id,
                    struct rw_log **ret_log)
{
    const struct rw_log_open_args args = {.topic_id = topic_id};
    struct rw_log_config config;
    rw_log_config_init(&config);
    config.segment_bytes = SEGMENT_BYTES;
    config.segment_ms = config.batch_bytes_max = INT32_MAX;
    return rw_log_open(c->env, dir, &config, &args, ret_log);
}

static int append(struct rw_log *log, struct rw_slice batch)
{
    const struct rw_append_args as_follower = {.allow_zstd = true};
    struct rw_append_info info;
    /* A follower's append does not write to the bytes. */
    return rw_log_append(log, (uint8_t *)(uintptr_t)batch.p, batch.n, &as_follower, &info);
}

int rw_pieces_replay(struct rw_backup_copy *c, const char *dir, const struct rw_backup_log *log,
                     const char *to)
{
    struct rw_piece_reader r;
    struct rw_log *made = NULL;
    rw_piece_reader_init(&r, c, dir, log, 0);
    int rc = open_log(c, to, log->topic_id, &made);
    rc = rc ? rc : rw_log_reset(made, rw_pieces_begin(log));
    while (!rc && (rc = rw_piece_reader_next(&r)) == 1) {
        rc = append(made, r.bytes);
        rw_backup_copy_advance(c, r.bytes.n);
    }
    const int closed = rw_log_close(made, true);
    rw_piece_reader_deinit(&r);
    return rc ? rc : closed;
}
