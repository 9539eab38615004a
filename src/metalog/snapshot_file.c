/* See snapshot_file.h. */
#include "metalog/snapshot_file.h"

#include <stdio.h>
#include <string.h>
#include "base/units.h"
#include "batch/batch.h"
#include "metalog/control.h"
#include "log/format/checkpoint.h"

#define SUFFIX ".checkpoint"

enum { EPOCH_DIGITS = 10 };

/* ---- names ---- */

int rw_snapshot_path(const char *dir, struct rw_raft_mark id, struct rw_path *ret_path)
{
    char name[64];
    (void)snprintf(name, sizeof(name), "%020lld-%010d" SUFFIX, (long long)id.end, id.epoch);
    return rw_path_join(ret_path, dir, name, NULL);
}

/* "00000000000000000042-0000000003.checkpoint" is 42 and 3. */
static bool parse_name(const char *name, struct rw_raft_mark *ret_id)
{
    enum { OFFSET_DIGITS = 20, EPOCH_AT = OFFSET_DIGITS + 1 };
    int64_t offset = 0;
    int64_t epoch = 0;
    if (strspn(name, "0123456789") != OFFSET_DIGITS || name[OFFSET_DIGITS] != '-' ||
        strspn(name + EPOCH_AT, "0123456789") != EPOCH_DIGITS ||
        strcmp(name + EPOCH_AT + EPOCH_DIGITS, SUFFIX) != 0 ||
        !rw_units_parse_int((struct rw_str){name, OFFSET_DIGITS}, &offset) ||
        !rw_units_parse_int((struct rw_str){name + EPOCH_AT, EPOCH_DIGITS}, &epoch) ||
        epoch > INT32_MAX)
        return false;
    *ret_id = (struct rw_raft_mark){offset, (int32_t)epoch};
    return true;
}

struct search {
    int64_t below;
    struct rw_raft_mark newest;
};

static int see_name(void *arg, const char *name)
{
    struct search *s = arg;
    struct rw_raft_mark id;
    if (parse_name(name, &id) && id.end < s->below && id.end > s->newest.end)
        s->newest = id;
    return RW_OK;
}

int rw_snapshot_find(const struct rw_env *env, const char *dir, int64_t below,
                     struct rw_raft_mark *ret_id)
{
    struct search s = {below, RW_RAFT_NO_MARK};
    const int rc = env->vfs->ops->list(env->vfs, dir, see_name, &s);
    *ret_id = s.newest;
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

/* ---- content ---- */

int rw_snapshot_write(const struct rw_env *env, const char *dir, struct rw_raft_mark id,
                      struct rw_slice bytes)
{
    struct rw_path path;
    const int rc = rw_snapshot_path(dir, id, &path);
    return rc ? rc : rw_file_replace(env, path.s, bytes.p, bytes.n, true);
}

static bool is_control(const uint8_t *bytes, const struct rw_batch *b, int16_t wanted)
{
    struct rw_records records = {0};
    struct rw_record record;
    int16_t type = 0;
    int32_t epoch = 0;
    const bool is = rw_batch_is_control(b) &&
                    rw_records_open(&records, bytes, rw_batch_size(b)) == RW_OK &&
                    rw_records_next(&records, &record) == 1 &&
                    rw_control_type(&record, &type, &epoch) == RW_OK && type == wanted;
    rw_records_deinit(&records);
    return is;
}

/* Whole batches of a snapshot, which may be its first and its last. */
static bool are_intact(struct rw_slice rest, bool has_header, bool has_footer)
{
    bool has_ended = false;
    while (rest.n > 0) {
        struct rw_batch b;
        if (has_ended || rw_batch_check(rest.p, rest.n, &b) ||
            (has_header && !is_control(rest.p, &b, RW_QUORUM_SNAPSHOT_HEADER)))
            return false;
        has_header = false;
        has_ended = is_control(rest.p, &b, RW_QUORUM_SNAPSHOT_FOOTER);
        rest = rw_slice(rest.p + rw_batch_size(&b), rest.n - rw_batch_size(&b));
    }
    return has_ended == has_footer;
}

bool rw_snapshot_is_whole(struct rw_slice bytes)
{
    return are_intact(bytes, true, true);
}

struct stretch {
    uint64_t from, below;
};

/* Widens it to whole batches. */
static int find_batches(struct rw_file *file, uint64_t size, struct stretch *s)
{
    const struct stretch wanted = *s;
    for (s->below = 0; s->below < wanted.below;) {
        uint8_t header[RW_BATCH_HEADER_SIZE];
        struct rw_batch b;
        size_t n = 0;
        const int rc = rw_file_read_at(file, s->below, header, sizeof(header), &n);
        if (rc)
            return rc;
        if (rw_batch_decode(header, n, &b) || rw_batch_size(&b) > size - s->below)
            return RW_E_CORRUPT;
        if (s->below <= wanted.from)
            s->from = s->below;
        s->below += rw_batch_size(&b);
    }
    return RW_OK;
}

static int read_checked(struct rw_file *file, struct stretch wanted, struct rw_arena *arena,
                        struct rw_snapshot_piece *piece)
{
    struct stretch s = wanted;
    size_t got = 0;
    int rc = find_batches(file, piece->file_size, &s);
    if (rc)
        return rc;
    const size_t n = (size_t)(s.below - s.from);
    uint8_t *p = rw_arena_alloc(arena, n);
    rc = p ? rw_file_read_at(file, s.from, p, n, &got) : RW_E_NOMEM;
    if (rc)
        return rc;
    if (got < n || !are_intact(rw_slice(p, n), s.from == 0, s.below == piece->file_size))
        return RW_E_CORRUPT;
    piece->bytes = rw_slice(p + (wanted.from - s.from), (size_t)(wanted.below - wanted.from));
    return RW_OK;
}

int rw_snapshot_read(const struct rw_env *env, const struct rw_path *path, uint64_t position,
                     size_t max_bytes, struct rw_arena *arena, struct rw_snapshot_piece *ret_piece)
{
    struct rw_snapshot_piece piece = {0};
    struct rw_file *file = NULL;
    int rc = rw_vfs_open(env->vfs, path->s, RW_OPEN_READ, &file);
    if (rc == RW_OK)
        rc = file->ops->size(file, &piece.file_size);
    if (rc == RW_E_NOT_FOUND || (rc == RW_OK && piece.file_size == 0))
        rc = RW_E_CORRUPT;
    if (rc == RW_OK && position < piece.file_size) {
        const uint64_t left = piece.file_size - position;
        const struct stretch wanted = {position, position + (left < max_bytes ? left : max_bytes)};
        rc = read_checked(file, wanted, arena, &piece);
    }
    rw_file_close(file);
    if (rc == RW_OK)
        *ret_piece = piece;
    return rc;
}
