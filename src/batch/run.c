/* See run.h. Whatever ends a run is left to rw_batch_check(), which says what is wrong with it. */
#include "batch/run.h"

#include "base/crc32c.h"

enum { AT_CRC = 17, AT_RECORDS_COUNT = 57 };

size_t rw_run_check(const uint8_t *p, size_t n, int64_t base_offset)
{
    size_t at = 0;
    for (uint64_t due = (uint64_t)base_offset; n - at >= RW_BATCH_HEADER_SIZE;) {
        const uint8_t *h = p + at;
        const size_t size = (size_t)rw_load_be32(h + RW_AT_LENGTH) + RW_BATCH_PREFIX_SIZE;
        const uint64_t count = rw_load_be32(h + AT_RECORDS_COUNT);
        if (size <= RW_BATCH_HEADER_SIZE || size > n - at || count > size ||
            h[RW_BATCH_MAGIC_AT] != RW_BATCH_MAGIC || rw_load_be64(h) != due ||
            (rw_load_be16(h + RW_BATCH_CRC_FROM) & ~RW_ATTR_TRANSACTIONAL) != 0 ||
            count != (uint64_t)rw_load_be32(h + RW_AT_LAST_OFFSET_DELTA) + 1 ||
            due + count >= INT64_MAX ||
            rw_crc32c(0, h + RW_BATCH_CRC_FROM, size - RW_BATCH_CRC_FROM) !=
                rw_load_be32(h + AT_CRC))
            break;
        due += count;
        at += size;
    }
    return at;
}
