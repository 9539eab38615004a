/*
 * Reads Kafka's cleaner-offset-checkpoint to learn whether a partition was compacted. Kafka's
 * cleaner makes gaps between offsets without removing our marker that says there are none
 * (state/contiguous.c).
 */

#include <stdlib.h>
#include <string.h>

#include "base/order.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"

#define CLEANER_NAME "cleaner-offset-checkpoint"

struct search {
    char want[256]; /* "topic 3 ", as such a line begins */
    int64_t offset; /* -1: there is no such line */
};

static int match_partition_line(void *arg, char *line)
{
    struct search *s = arg;
    if (strncmp(line, s->want, strlen(s->want)) == 0)
        s->offset = rw_max(strtoll(line + strlen(s->want), NULL, 10), 0);
    return RW_OK;
}

/* The directory without slashes at its end, and where its name begins in it. */
static const char *split(const char *log_dir, struct rw_path *ret_dir)
{
    size_t n = strlen(log_dir);
    while (n > 1 && log_dir[n - 1] == '/')
        n--;
    if (n >= sizeof(ret_dir->s))
        return NULL;
    memcpy(ret_dir->s, log_dir, n);
    ret_dir->s[n] = 0;
    const char *slash = strrchr(ret_dir->s, '/');
    return slash ? slash + 1 : ret_dir->s;
}

int rw_kafka_cleaned(const struct rw_env *env, const char *log_dir, int64_t *ret_offset)
{
    struct rw_path dir, parent, path;
    struct search s = {.offset = -1};
    struct rw_buf text;
    *ret_offset = -1;
    const char *name = split(log_dir, &dir);
    const char *dash = name ? strrchr(name, '-') : NULL;
    if (!dash || strlen(name) + 2 > sizeof(s.want))
        return RW_OK; /* no partition's directory: Kafka would not take it either */
    memcpy(s.want, name, strlen(name));
    s.want[dash - name] = ' ';
    s.want[strlen(name)] = ' ';
    rw_buf_init(&text);
    int rc = rw_path_parent(&parent, dir.s);
    if (!rc)
        rc = rw_path_join(&path, parent.s, CLEANER_NAME, NULL);
    if (!rc)
        rc = rw_file_load(env, path.s, &text);
    if (!rc)
        rc = rw_checkpoint_parse((const char *)text.p, text.n, match_partition_line, &s);
    rw_buf_deinit(&text);
    /* There is one, and nobody knows what it says: it may be this partition. */
    *ret_offset = rc && rc != RW_E_NOT_FOUND ? INT64_MAX : s.offset;
    return rc == RW_E_NOMEM ? rc : RW_OK;
}
