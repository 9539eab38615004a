/* See entry.h. */
#include "log/format/entry.h"

#include <string.h>
#include "base/crc32c.h"

enum { AT_LENGTH = 8, AT_EPOCH = 12, AT_BATCH_CRC = 16, AT_DELTA = 20, AT_POSITION = 24 };
enum { AT_CRC = 28, HEADER_AT_CRC = 17, HEADER_AT_DELTA = 23 };
#define SYNCED UINT32_C(0x80000000)

/* An entry and a header begin alike. */
static void store_shared_fields(const struct rw_entry *e, uint8_t *p)
{
    rw_store_be64(p, (uint64_t)e->offset);
    rw_store_be32(p + AT_LENGTH, (uint32_t)e->length);
    rw_store_be32(p + AT_EPOCH, (uint32_t)e->epoch);
}

void rw_entry_encode(const struct rw_entry *e, uint8_t ret_bytes[RW_ENTRY_BYTES])
{
    store_shared_fields(e, ret_bytes);
    rw_store_be32(ret_bytes + AT_BATCH_CRC, e->crc);
    rw_store_be32(ret_bytes + AT_DELTA, (uint32_t)e->last_offset_delta);
    rw_store_be32(ret_bytes + AT_POSITION, e->at | (e->is_synced ? SYNCED : 0));
    rw_store_be32(ret_bytes + AT_CRC, rw_crc32c(0, ret_bytes, AT_CRC));
}

void rw_entry_add(struct rw_buf *out, const struct rw_entry *e)
{
    uint8_t *bytes = rw_buf_extend(out, RW_ENTRY_BYTES);
    if (bytes)
        rw_entry_encode(e, bytes);
}

bool rw_entry_decode(const uint8_t bytes[RW_ENTRY_BYTES], struct rw_entry *ret_entry)
{
    const uint32_t position = rw_load_be32(bytes + AT_POSITION);
    const struct rw_entry e = {.offset = (int64_t)rw_load_be64(bytes),
                               .length = (int32_t)rw_load_be32(bytes + AT_LENGTH),
                               .epoch = (int32_t)rw_load_be32(bytes + AT_EPOCH),
                               .crc = rw_load_be32(bytes + AT_BATCH_CRC),
                               .last_offset_delta = (int32_t)rw_load_be32(bytes + AT_DELTA),
                               .at = position & ~SYNCED,
                               .is_synced = (position & SYNCED) != 0};
    const bool is_closing = e.length == 0;
    if (rw_load_be32(bytes + AT_CRC) != rw_crc32c(0, bytes, AT_CRC) || e.offset < 0 ||
        e.last_offset_delta < 0 ||
        (!is_closing && (e.length < RW_BATCH_HEADER_SIZE - RW_BATCH_PREFIX_SIZE ||
                         e.offset >= INT64_MAX - e.last_offset_delta)))
        return false;
    *ret_entry = e;
    return true;
}

static void store_header(const struct rw_entry *e, uint8_t ret_header[RW_BATCH_CRC_FROM])
{
    store_shared_fields(e, ret_header);
    ret_header[RW_BATCH_MAGIC_AT] = RW_BATCH_MAGIC;
    rw_store_be32(ret_header + HEADER_AT_CRC, e->crc);
}

bool rw_entry_equals_header(const struct rw_entry *e, const uint8_t *header)
{
    uint8_t expected[RW_BATCH_CRC_FROM];
    store_header(e, expected);
    return memcmp(header, expected, sizeof(expected)) == 0 &&
           rw_load_be32(header + HEADER_AT_DELTA) == (uint32_t)e->last_offset_delta;
}

bool rw_entry_restore_header(const struct rw_entry *e, uint8_t *batch)
{
    if (rw_batch_crc(batch, rw_entry_size(e)) != e->crc)
        return false;
    store_header(e, batch);
    return true;
}
