/*
 * Whole-file replacement and the text form of Kafka's checkpoints. Knows nothing of what the
 * offsets in them mean.
 */
#include "log/format/checkpoint.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/mem.h"
#include "log/format/path.h"

/* To Apache Kafka it is a partition that it does not have. No topic can have the name. */
#define CHECKSUM_LINE "#checksum 0 "

static int write_new(const struct rw_env *env, const char *path, const void *p, size_t n,
                     bool durable)
{
    struct rw_file *f;
    int rc = rw_vfs_open(env->vfs, path, RW_OPEN_WRITE | RW_OPEN_CREATE | RW_OPEN_TRUNC, &f);
    if (rc)
        return rc;
    if (n)
        rc = rw_file_write_at(f, 0, p, n);
    if (!rc && durable)
        rc = f->ops->sync_data(f);
    rw_file_close(f);
    return rc;
}

static int place(const struct rw_env *env, const char *path, const void *p, size_t n, bool durable)
{
    struct rw_path tmp;
    size_t length = strlen(path);
    if (length + sizeof(RW_SUFFIX_TMP) > sizeof(tmp.s))
        return RW_E_TOO_BIG;
    memcpy(tmp.s, path, length);
    memcpy(tmp.s + length, RW_SUFFIX_TMP, sizeof(RW_SUFFIX_TMP));
    int rc = write_new(env, tmp.s, p, n, durable);
    if (!rc)
        rc = env->vfs->ops->rename(env->vfs, tmp.s, path);
    if (rc)
        /* Best effort: a leftover is removed at the next open as well. */
        (void)env->vfs->ops->unlink(env->vfs, tmp.s);
    return rc;
}

int rw_file_place(const struct rw_env *env, const char *path, const void *p, size_t n)
{
    return place(env, path, p, n, true);
}

int rw_file_replace(const struct rw_env *env, const char *path, const void *p, size_t n,
                    bool durable)
{
    struct rw_path dir;
    int rc = rw_path_parent(&dir, path);
    if (!rc)
        rc = place(env, path, p, n, durable);
    return rc || !durable ? rc : env->vfs->ops->sync_dir(env->vfs, dir.s);
}

int rw_file_load(const struct rw_env *env, const char *path, struct rw_buf *out)
{
    struct rw_file *f;
    int rc = rw_vfs_open(env->vfs, path, RW_OPEN_READ, &f);
    if (rc)
        return rc;
    uint64_t size;
    rc = f->ops->size(f, &size);
    if (!rc && size > RW_SMALL_FILE_MAX)
        rc = RW_E_TOO_BIG;
    if (!rc && size > 0) {
        size_t got, before = out->n;
        uint8_t *p = rw_buf_extend(out, (size_t)size);
        rc = p ? rw_file_read_at(f, 0, p, (size_t)size, &got) : RW_E_NOMEM;
        if (!rc)
            out->n = before + got;
    }
    rw_file_close(f);
    return rc;
}

int rw_file_remove(const struct rw_env *env, const char *path)
{
    int rc = env->vfs->ops->unlink(env->vfs, path);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

int rw_file_open_in(const struct rw_env *env, const char *dir, const char *name, unsigned flags,
                    struct rw_file **ret_file)
{
    struct rw_path path;
    const int rc = rw_path_join(&path, dir, name, NULL);
    return rc ? rc : rw_vfs_open(env->vfs, path.s, flags, ret_file);
}

int rw_file_load_in(const struct rw_env *env, const char *dir, const char *name, struct rw_buf *out)
{
    struct rw_path path;
    const int rc = rw_path_join(&path, dir, name, NULL);
    return rc ? rc : rw_file_load(env, path.s, out);
}

int rw_file_replace_in(const struct rw_env *env, const char *dir, const char *name, const void *p,
                       size_t n, bool durable)
{
    struct rw_path path;
    const int rc = rw_path_join(&path, dir, name, NULL);
    return rc ? rc : rw_file_replace(env, path.s, p, n, durable);
}

int rw_file_unlink_in(const struct rw_env *env, const char *dir, const char *name)
{
    struct rw_path path;
    const int rc = rw_path_join(&path, dir, name, NULL);
    return rc ? rc : rw_file_remove(env, path.s);
}

int rw_file_remove_in(const struct rw_env *env, const char *dir, const char *name)
{
    int rc = rw_file_unlink_in(env, dir, name);
    return rc ? rc : env->vfs->ops->sync_dir(env->vfs, dir);
}

int rw_copy_bytes(struct rw_file *source, uint64_t from, uint64_t to, struct rw_file *target,
                  uint64_t *at)
{
    enum { COPY_BYTES = 256 << 10 };
    uint8_t *room = rw_alloc(COPY_BYTES);
    int rc = room ? RW_OK : RW_E_NOMEM;
    for (size_t n = 0; from < to && !rc; from += n, *at += n) {
        rc = rw_file_read_at(source, from, room, to - from < COPY_BYTES ? to - from : COPY_BYTES,
                             &n);
        if (!rc)
            rc = n ? rw_file_write_at(target, *at, room, n) : RW_E_SHORT;
    }
    rw_free(room);
    return rc;
}

bool rw_file_is_in(const struct rw_env *env, const char *dir, const char *name)
{
    struct rw_path path;
    struct rw_stat st;
    return rw_path_join(&path, dir, name, NULL) == RW_OK &&
           env->vfs->ops->stat(env->vfs, path.s, &st) == RW_OK;
}

int rw_file_lock_in(const struct rw_env *env, const char *dir, const char *name,
                    struct rw_file **ret_file)
{
    int rc = rw_file_open_in(env, dir, name, RW_OPEN_WRITE | RW_OPEN_CREATE, ret_file);
    return rc ? rc : (*ret_file)->ops->lock(*ret_file);
}

/* Takes one line off the text; NULL at the end. A last line without its newline is not a line: it
 * may be the rest of a torn write. */
static char *take_line(char **at)
{
    char *start = *at, *end = strchr(start, '\n');
    if (!end)
        return NULL;
    *end = 0;
    *at = end + 1;
    return start;
}

void rw_checkpoint_add_checksum(struct rw_buf *text)
{
    rw_buf_printf(text, CHECKSUM_LINE "%" PRIu32 "\n", rw_crc32c(0, text->p, text->n));
}

/* It counts only as the last line. A program that does not know it drops it, sorts it to the front
 * or adds its own line behind it. */
static bool has_wrong_checksum(const char *text, size_t n)
{
    const char *line = strstr(text, "\n" CHECKSUM_LINE);
    if (!line || strchr(line + 1, '\n') != text + n - 1)
        return false;
    return strtoull(line + 1 + strlen(CHECKSUM_LINE), NULL, 10) !=
           rw_crc32c(0, text, (size_t)(line + 1 - text));
}

/* Taken for a partition's line, it would leave the others without their checksum. */
static bool is_damaged_checksum_line(const char *line)
{
    const bool can_begin_topic = line[0] >= '-' && line[0] <= 'z';
    if (line[0] == CHECKSUM_LINE[0])
        return strncmp(line, CHECKSUM_LINE, strlen(CHECKSUM_LINE)) != 0;
    return line[0] && !can_begin_topic &&
           strncmp(line + 1, &CHECKSUM_LINE[1], strlen(CHECKSUM_LINE) - 1) == 0;
}

static int parse_lines(char *text, int (*each)(void *arg, char *line), void *arg)
{
    char *at = text;
    const char *version = take_line(&at), *count = version ? take_line(&at) : NULL;
    if (!count || strcmp(version, "0") != 0)
        return RW_E_CORRUPT;
    char *end;
    long n = strtol(count, &end, 10);
    if (*end || end == count || n < 0)
        return RW_E_CORRUPT;
    for (long i = 0; i < n; i++) {
        char *line = take_line(&at);
        if (!line || is_damaged_checksum_line(line))
            return RW_E_CORRUPT;
        int rc = strncmp(line, CHECKSUM_LINE, strlen(CHECKSUM_LINE)) == 0 ? RW_OK : each(arg, line);
        if (rc)
            return rc == RW_E_NOMEM ? rc : RW_E_CORRUPT;
    }
    return *at ? RW_E_CORRUPT : RW_OK;
}

int rw_checkpoint_parse(const char *text, size_t n, int (*each)(void *arg, char *line), void *arg)
{
    if (n && memchr(text, 0, n))
        return RW_E_CORRUPT;
    char *copy = rw_alloc(n + 1);
    if (!copy)
        return RW_E_NOMEM;
    if (n)
        memcpy(copy, text, n);
    copy[n] = 0;
    int rc = has_wrong_checksum(copy, n) ? RW_E_CORRUPT : parse_lines(copy, each, arg);
    rw_free(copy);
    return rc;
}

int rw_checkpoint_line(char *line, int32_t *ret_partition, int64_t *ret_offset)
{
    char *end, *space = strchr(line, ' ');
    if (!space || space == line)
        return RW_E_CORRUPT;
    errno = 0;
    long partition = strtol(space + 1, &end, 10);
    if (*end != ' ' || partition < 0 || partition > INT32_MAX)
        return RW_E_CORRUPT;
    const char *number = end + 1;
    long long offset = strtoll(number, &end, 10);
    if (end == number || *end || offset < 0 || errno)
        return RW_E_CORRUPT;
    *space = 0;
    *ret_partition = (int32_t)partition;
    *ret_offset = offset;
    return RW_OK;
}
