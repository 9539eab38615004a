/* See trash.h. A note is the offsets, the ids and a CRC32C of both; integers are big-endian. */
#include "log/datadir/trash.h"

#include <stdio.h>
#include "base/bytes.h"
#include "base/assert.h"
#include "base/crc32c.h"
#include "log/format/checkpoint.h"

enum { OFFSETS_BYTES = sizeof((struct rw_trash_note){0}.offsets), CRC_BYTES = 4 };

int rw_trash_path(const char *root, struct rw_uuid topic_id, int32_t partition,
                  struct rw_path *ret_path)
{
    char id[RW_UUID_TEXT_SIZE], name[64];
    rw_uuid_format(topic_id, id);
    (void)snprintf(name, sizeof(name), "%s-%d", id, partition);
    return rw_path_join(ret_path, root, name, RW_SUFFIX_TRASH);
}

bool rw_trash_parse_name(const char *name, struct rw_uuid *ret_topic_id, int32_t *ret_partition)
{
    char stem[64], id[sizeof(stem)];
    if (!rw_name_ends(name, RW_SUFFIX_TRASH) || strlen(name) >= sizeof(stem))
        return false;
    (void)snprintf(stem, sizeof(stem), "%.*s", (int)(strlen(name) - strlen(RW_SUFFIX_TRASH)), name);
    return rw_name_partition(stem, id, ret_partition) && rw_uuid_parse(rw_str(id), ret_topic_id);
}

int rw_trash_note_write(const struct rw_env *env, const char *dir, const struct rw_trash_note *note)
{
    uint8_t number[8];
    struct rw_buf bytes = {0};
    for (size_t i = 0; i < RW_COUNT(note->offsets); i++) {
        rw_store_be64(number, (uint64_t)note->offsets[i]);
        rw_buf_add(&bytes, number, sizeof(number));
    }
    rw_buf_add(&bytes, note->folders.p, note->folders.n);
    rw_store_be32(number, rw_crc32c(0, bytes.p, bytes.n));
    rw_buf_add(&bytes, number, CRC_BYTES);
    const int rc = bytes.failed || note->folders.failed
                       ? RW_E_NOMEM
                       : rw_file_replace_in(env, dir, RW_TRASH_NOTE_NAME, bytes.p, bytes.n, true);
    rw_buf_deinit(&bytes);
    return rc;
}

static int decode_note(struct rw_slice bytes, struct rw_trash_note *note)
{
    if (bytes.n < OFFSETS_BYTES + CRC_BYTES)
        return RW_E_CORRUPT;
    const size_t n = bytes.n - CRC_BYTES;
    if (rw_load_be32(bytes.p + n) != rw_crc32c(0, bytes.p, n))
        return RW_E_CORRUPT;
    for (size_t i = 0; i < RW_COUNT(note->offsets); i++)
        note->offsets[i] = (int64_t)rw_load_be64(bytes.p + i * sizeof(*note->offsets));
    rw_buf_add(&note->folders, bytes.p + OFFSETS_BYTES, n - OFFSETS_BYTES);
    return note->folders.failed ? RW_E_NOMEM : RW_OK;
}

int rw_trash_note_read(const struct rw_env *env, const char *dir, struct rw_trash_note *note)
{
    struct rw_buf bytes = {0};
    int rc = rw_file_load_in(env, dir, RW_TRASH_NOTE_NAME, &bytes);
    if (rc == RW_OK)
        rc = decode_note(rw_slice(bytes.p, bytes.n), note);
    rw_buf_deinit(&bytes);
    return rc;
}

int rw_trash_move(const struct rw_env *env, const char *root, const char *from, const char *to)
{
    const int rc = env->vfs->ops->rename(env->vfs, from, to);
    return rc ? rc : env->vfs->ops->sync_dir(env->vfs, root);
}
