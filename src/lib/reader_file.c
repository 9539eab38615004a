/* Reads and writes the two slots of a committed offset. reader_file.h describes the format. */
#include "lib/reader_file.h"

#include <string.h>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/order.h"

enum { SLOT_DISTANCE = 4096, CRC_AT = 8, SLOT_BYTES = 12 };
enum { SLOT_INVALID = -1, SLOT_UNUSED = -2 }; /* in place of an offset */

static int read_slots(struct rw_file *file, int64_t ret_offsets[2])
{
    static const uint8_t unused[SLOT_BYTES];
    for (size_t i = 0; i < 2; i++) {
        uint8_t slot[SLOT_BYTES] = {0};
        size_t n;
        const int rc = rw_file_read_at(file, i * SLOT_DISTANCE, slot, sizeof(slot), &n);
        if (rc)
            return rc;
        const uint64_t offset = rw_load_be64(slot);
        if (offset <= INT64_MAX && rw_load_be32(slot + CRC_AT) == rw_crc32c(0, slot, CRC_AT))
            ret_offsets[i] = (int64_t)offset;
        else
            ret_offsets[i] = memcmp(slot, unused, sizeof(slot)) == 0 ? SLOT_UNUSED : SLOT_INVALID;
    }
    return RW_OK;
}

int rollway_reader_file_load(struct rw_file *file, int64_t *ret_offset)
{
    int64_t slots[2];
    const int rc = read_slots(file, slots);
    if (rc)
        return rc;
    const int64_t offset = rw_max(slots[0], slots[1]);
    if (offset < 0)
        return offset == SLOT_UNUSED ? RW_E_NOT_FOUND : RW_E_CORRUPT;
    *ret_offset = offset;
    return RW_OK;
}

static int write_slot(struct rw_file *file, size_t i, int64_t offset)
{
    uint8_t slot[SLOT_BYTES];
    rw_store_be64(slot, (uint64_t)offset);
    rw_store_be32(slot + CRC_AT, rw_crc32c(0, slot, CRC_AT));
    const int rc = rw_file_write_at(file, i * SLOT_DISTANCE, slot, sizeof(slot));
    return rc ? rc : file->ops->sync_data(file);
}

int rollway_reader_file_store(struct rw_file *file, const char *dir, int64_t offset)
{
    int64_t slots[2];
    int rc = read_slots(file, slots);
    if (rc)
        return rc;
    const size_t current = slots[1] > slots[0];
    const bool is_first = slots[current] < 0;
    if (is_first) /* before the write, so that a valid slot proves the name durable */
        rc = file->vfs->ops->sync_dir(file->vfs, dir);
    if (!rc)
        rc = write_slot(file, 1 - current, offset);
    if (!rc && (is_first || offset < slots[current]))
        rc = write_slot(file, current, offset);
    return rc;
}
