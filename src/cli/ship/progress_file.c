/* Reads and writes the two copies of a shipper's progress. progress_file.h describes the format. */
#include "cli/ship/progress_file.h"

#include <string.h>
#include "base/buf.h"
#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/mem.h"

enum { BLOCK_BYTES = 4096, CRC_BYTES = 4, HEAD_BYTES = 404, PARTITION_BYTES = 28, VERSION = 0 };
enum { SERIAL_AT = 8, VERSION_AT = 82 };

static uint64_t position_of(unsigned copy, size_t at)
{
    return 2 * (uint64_t)at + (uint64_t)copy * BLOCK_BYTES;
}

static void encode(const struct rw_ship_progress *p, uint64_t serial, struct rw_buf *out)
{
    rw_buf_add_be32(out, 0);
    rw_buf_add_be32(out, (uint32_t)p->n);
    rw_buf_add_be64(out, serial);
    rw_buf_add(out, p->log_id.b, sizeof(p->log_id.b));
    rw_buf_add_be64(out, p->file_id);
    rw_buf_add_be64(out, (uint64_t)p->committed);
    rw_buf_add_be64(out, (uint64_t)p->producer_id);
    rw_buf_add_be64(out, (uint64_t)p->planned_ms);
    rw_buf_add(out, p->topic_id.b, sizeof(p->topic_id.b));
    rw_buf_add_be16(out, (uint16_t)p->producer_epoch);
    rw_buf_add_be16(out, VERSION);
    rw_buf_add(out, p->cluster_id, sizeof(p->cluster_id));
    rw_buf_add(out, p->topic, sizeof(p->topic));
    for (int32_t i = 0; i < p->n; i++) {
        rw_buf_add_be64(out, (uint64_t)p->partitions[i].next);
        rw_buf_add_be64(out, (uint64_t)p->partitions[i].end);
        rw_buf_add_be64(out, (uint64_t)p->partitions[i].earliest);
        rw_buf_add_be32(out, (uint32_t)p->partitions[i].sequence);
    }
    rw_store_be32(out->p, rw_crc32c(0, out->p + CRC_BYTES, out->n - CRC_BYTES));
}

static struct rw_ship_progress decode(const uint8_t *at)
{
    struct rw_ship_progress p = {.n = (int32_t)rw_load_be32(at + 4),
                                 .file_id = rw_load_be64(at + 32),
                                 .committed = (int64_t)rw_load_be64(at + 40),
                                 .producer_id = (int64_t)rw_load_be64(at + 48),
                                 .planned_ms = (int64_t)rw_load_be64(at + 56),
                                 .producer_epoch = (int16_t)rw_load_be16(at + 80)};
    memcpy(p.log_id.b, at + 16, sizeof(p.log_id.b));
    memcpy(p.topic_id.b, at + 64, sizeof(p.topic_id.b));
    memcpy(p.cluster_id, at + 84, sizeof(p.cluster_id) - 1);
    memcpy(p.topic, at + 148, sizeof(p.topic) - 1);
    p.partitions = rw_alloc_array((size_t)p.n + 1, sizeof(*p.partitions));
    at += HEAD_BYTES;
    for (int32_t i = 0; i < p.n; i++, at += PARTITION_BYTES)
        p.partitions[i] = (struct rw_ship_partition){.next = (int64_t)rw_load_be64(at),
                                                     .end = (int64_t)rw_load_be64(at + 8),
                                                     .earliest = (int64_t)rw_load_be64(at + 16),
                                                     .sequence = (int32_t)rw_load_be32(at + 24)};
    return p;
}

static int read_copy(struct rw_file *file, unsigned copy, struct rw_buf *out)
{
    uint8_t block[BLOCK_BYTES];
    for (size_t n = BLOCK_BYTES; n == BLOCK_BYTES;) {
        const int rc = rw_file_read_at(file, position_of(copy, out->n), block, sizeof(block), &n);
        if (rc)
            return rc;
        rw_buf_add(out, block, n);
    }
    return RW_OK;
}

/* 0: the copy is invalid. */
static uint64_t serial_of(const struct rw_buf *copy)
{
    if (copy->n < HEAD_BYTES)
        return 0;
    const uint64_t size = HEAD_BYTES + (uint64_t)rw_load_be32(copy->p + 4) * PARTITION_BYTES;
    const bool is_valid =
        size <= copy->n &&
        rw_load_be32(copy->p) == rw_crc32c(0, copy->p + CRC_BYTES, size - CRC_BYTES);
    return is_valid ? rw_load_be64(copy->p + SERIAL_AT) : 0;
}

int rw_ship_progress_load(struct rw_ship_progress_file *f, struct rw_ship_progress *ret_progress)
{
    struct rw_buf copies[2] = {{0}};
    int rc = read_copy(f->file, 0, &copies[0]);
    if (!rc)
        rc = read_copy(f->file, 1, &copies[1]);
    const struct rw_buf *current = &copies[serial_of(&copies[1]) > serial_of(&copies[0])];
    f->serial = serial_of(current);
    if (!rc && !f->serial)
        rc = copies[0].n > 0 ? RW_E_CORRUPT : RW_E_NOT_FOUND;
    if (!rc && rw_load_be16(current->p + VERSION_AT) != VERSION)
        rc = RW_E_UNSUPPORTED;
    if (!rc)
        *ret_progress = decode(current->p);
    rw_buf_deinit(&copies[0]);
    rw_buf_deinit(&copies[1]);
    return rc;
}

/* Even serials are in the second copy, so that the first one written begins the file. */
static int write_next_copy(struct rw_ship_progress_file *f, const struct rw_ship_progress *p)
{
    struct rw_buf bytes = {0};
    int rc = RW_OK;
    encode(p, f->serial + 1, &bytes);
    for (size_t at = 0; at < bytes.n && !rc; at += BLOCK_BYTES)
        rc = rw_file_write_at(f->file, position_of(f->serial % 2, at), bytes.p + at,
                              bytes.n - at < BLOCK_BYTES ? bytes.n - at : BLOCK_BYTES);
    rw_buf_deinit(&bytes);
    if (!rc)
        rc = f->file->ops->sync_data(f->file);
    f->serial += !rc;
    return rc;
}

int rw_ship_progress_store(struct rw_ship_progress_file *f, const char *dir,
                           const struct rw_ship_progress *p)
{
    int rc = RW_OK;
    if (f->serial == 0) { /* both copies get their disk space now */
        rc = f->file->vfs->ops->sync_dir(f->file->vfs, dir);
        if (!rc)
            rc = write_next_copy(f, p);
    }
    return rc ? rc : write_next_copy(f, p);
}
