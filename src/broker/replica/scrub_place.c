/* See scrub_place.h. */
#include "broker/replica/scrub_place.h"

#include "base/bytes.h"
#include "base/crc32c.h"
#include "broker/partition/store.h"
#include "log/format/path.h"

enum { AT_PARTITION = 16, AT_OFFSET = 20, AT_CRC = 28, SLOT_SIZE = 32 };

static int open_file(const struct rw_shard *shard, unsigned flags, struct rw_file **ret_file)
{
    struct rw_path path;
    const int rc =
        rw_path_join(&path, rw_log_dir_path(shard->broker->store->dir), ".rollway-scrubber", NULL);
    return rc ? rc : rw_vfs_open(shard->env->vfs, path.s, flags, ret_file);
}

bool rw_scrub_place_load(const struct rw_shard *shard, struct rw_scrub_place *ret_place)
{
    uint8_t slot[SLOT_SIZE];
    struct rw_file *file = NULL;
    size_t n = 0;
    int rc = open_file(shard, RW_OPEN_READ, &file);
    if (!rc)
        rc = rw_file_read_at(file, (uint64_t)shard->index * SLOT_SIZE, slot, SLOT_SIZE, &n);
    rw_file_close(file);
    if (rc || n < SLOT_SIZE || rw_load_be32(slot + AT_CRC) != rw_crc32c(0, slot, AT_CRC))
        return false;
    memcpy(ret_place->topic_id.b, slot, AT_PARTITION);
    ret_place->partition = (int32_t)rw_load_be32(slot + AT_PARTITION);
    ret_place->offset = (int64_t)rw_load_be64(slot + AT_OFFSET);
    return true;
}

int rw_scrub_place_store(const struct rw_shard *shard, const struct rw_scrub_place *place)
{
    uint8_t slot[SLOT_SIZE];
    struct rw_file *file = NULL;
    memcpy(slot, place->topic_id.b, AT_PARTITION);
    rw_store_be32(slot + AT_PARTITION, (uint32_t)place->partition);
    rw_store_be64(slot + AT_OFFSET, (uint64_t)place->offset);
    rw_store_be32(slot + AT_CRC, rw_crc32c(0, slot, AT_CRC));
    int rc = open_file(shard, RW_OPEN_WRITE | RW_OPEN_CREATE, &file);
    if (!rc)
        rc = rw_file_write_at(file, (uint64_t)shard->index * SLOT_SIZE, slot, SLOT_SIZE);
    rw_file_close(file);
    return rc;
}
