/*
 * Reads and writes meta.properties, and checks whether a directory without it may be initialised.
 */
#include "log/datadir/identity.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include "log/format/checkpoint.h"
#include "log/format/path.h"

#define NAMED_MAX 3 /* partitions in a message */
/* Older releases and Apache Kafka would take the first segment for the start of a log. */
#define COLD_VERSION "1+cold"

/* Value of "key=value" in a properties text, NUL-terminated into ret. */
static bool property(const char *text, const char *key, char *ret, size_t ret_size)
{
    size_t n = strlen(key);
    for (const char *line = text; line && *line; line = strchr(line, '\n')) {
        line += *line == '\n';
        if (strncmp(line, key, n) != 0 || line[n] != '=')
            continue;
        const char *value = line + n + 1;
        size_t size = strcspn(value, "\r\n");
        if (size >= ret_size)
            return false;
        memcpy(ret, value, size);
        ret[size] = 0;
        return true;
    }
    return false;
}

static int refuse_corrupt(const char *dir, const char *key, int code, struct rw_err *err)
{
    return rw_err_set(err, code,
                      "%s/" RW_IDENTITY_FILE " has no valid %s: correct the file. It needs the "
                      "lines version=1, cluster.id=ID, node.id=N and directory.id=ID, with the "
                      "values that this node logged at its last start",
                      dir, key);
}

/* Why a directory whose file has another version than 1 is nobody's to write into. */
static int refuse_version(const char *dir, const char *version, struct rw_err *err)
{
    if (strcmp(version, "0") == 0)
        return rw_err_set(
            err, RW_E_UNSUPPORTED,
            "%s is the data directory of an Apache Kafka with ZooKeeper (" RW_IDENTITY_FILE
            ": version=0): nothing was changed. Migrate that Kafka to KRaft first, or read "
            "its logs in a copy without " RW_IDENTITY_FILE ". If this node ran with the directory "
            "before, its version line is corrupt: write version=1",
            dir);
    if (strcmp(version, "unfinished") == 0)
        return rw_err_set(err, RW_E_UNSUPPORTED,
                          "%s is half of a restore (" RW_IDENTITY_FILE ": version=unfinished): do "
                          "`rollway log restore` again",
                          dir);
    if (!*version)
        return refuse_corrupt(dir, "version", RW_E_UNSUPPORTED, err);
    return rw_err_set(err, RW_E_UNSUPPORTED,
                      "%s/" RW_IDENTITY_FILE " is not a version 1 identity file: if a newer "
                      "release wrote it, run that release. Otherwise its version line is corrupt: "
                      "write version=1",
                      dir);
}

static int parse(const char *dir, const char *text, struct rw_log_dir_identity *ret_identity,
                 struct rw_err *err)
{
    char version[16] = "", node[16], directory[64];
    struct rw_log_dir_identity id = {.node_id = -1};
    (void)property(text, "version", version, sizeof(version));
    id.has_cold_records = strcmp(version, COLD_VERSION) == 0;
    if (strcmp(version, "1") != 0 && !id.has_cold_records)
        return refuse_version(dir, version, err);
    if (!property(text, "cluster.id", id.cluster_id, sizeof(id.cluster_id)))
        return refuse_corrupt(dir, "cluster.id", RW_E_CORRUPT, err);
    char *end = node;
    const long n = property(text, "node.id", node, sizeof(node)) ? strtol(node, &end, 10) : -1;
    if (n < 0 || n > INT32_MAX || *end || end == node)
        return refuse_corrupt(dir, "node.id", RW_E_CORRUPT, err);
    if (property(text, "directory.id", directory, sizeof(directory)) &&
        !rw_uuid_parse(rw_str(directory), &id.directory_id))
        return refuse_corrupt(dir, "directory.id", RW_E_CORRUPT, err);
    id.node_id = (int32_t)n;
    *ret_identity = id;
    return RW_OK;
}

int rw_identity_read(const struct rw_env *env, const char *dir,
                     struct rw_log_dir_identity *ret_identity, struct rw_err *ret_err)
{
    struct rw_buf text;
    rw_buf_init(&text);
    int rc = rw_file_load_in(env, dir, RW_IDENTITY_FILE, &text);
    if (rc)
        rw_err_set(ret_err, rc, "cannot read %s/" RW_IDENTITY_FILE ": %s", dir, rw_code_text(rc));
    else
        rc = parse(dir, rw_buf_cstr(&text), ret_identity, ret_err);
    rw_buf_deinit(&text);
    return rc;
}

int rw_identity_check_node(const char *dir, const struct rw_log_dir_identity *identity,
                           int32_t node_id, struct rw_err *ret_err)
{
    if (identity->node_id == node_id)
        return RW_OK;
    return rw_err_set(ret_err, RW_E_INVAL,
                      "%s belongs to node %" PRId32 ", this is node %" PRId32
                      ": to join a cluster as a new node, use an empty directory; to keep using "
                      "its data in its own cluster, node.id should be %" PRId32
                      ". If this node ran with the same directory and node.id before, correct "
                      "the corrupt " RW_IDENTITY_FILE " instead",
                      dir, identity->node_id, node_id, identity->node_id);
}

int rw_identity_write(const struct rw_env *env, const char *dir,
                      const struct rw_log_dir_identity *identity)
{
    struct rw_path path;
    struct rw_buf text;
    char id[RW_UUID_TEXT_SIZE];
    rw_uuid_format(identity->directory_id, id);
    rw_buf_init(&text);
    rw_buf_printf(&text, "version=%s\ncluster.id=%s\nnode.id=%" PRId32 "\ndirectory.id=%s\n",
                  identity->has_cold_records ? COLD_VERSION : "1", identity->cluster_id,
                  identity->node_id, id);
    int rc = rw_path_join(&path, dir, RW_IDENTITY_FILE, NULL);
    if (!rc)
        rc = text.failed ? RW_E_NOMEM : rw_file_replace(env, path.s, text.p, text.n, true);
    rw_buf_deinit(&text);
    return rc;
}

/* ---- a directory without one ---- */

struct look {
    const struct rw_env *env;
    const char *dir;
    struct rw_buf *names;
    size_t n;
    bool metadata;
};

static int see_segment(void *arg, const char *name)
{
    int64_t base;
    const char *suffix;
    bool *found = arg;
    *found |= rw_name_parse(name, &base, &suffix) && strcmp(suffix, RW_SUFFIX_LOG) == 0;
    return RW_OK;
}

static int see_name(void *arg, const char *name)
{
    struct look *l = arg;
    char topic[512];
    int32_t partition;
    struct rw_path path;
    struct rw_stat st;
    struct rw_vfs *vfs = l->env->vfs;
    if (strlen(name) >= sizeof(topic) || !rw_name_partition(name, topic, &partition))
        return RW_OK;
    int rc = rw_path_join(&path, l->dir, name, NULL);
    if (!rc)
        rc = vfs->ops->stat(vfs, path.s, &st);
    if (rc || !st.is_dir)
        return rc == RW_E_NOT_FOUND ? RW_OK : rc;
    bool found = strcmp(topic, "__cluster_metadata") == 0;
    l->metadata |= found;
    if (found)
        return RW_OK;
    rc = vfs->ops->list(vfs, path.s, see_segment, &found);
    if (found && l->n++ < NAMED_MAX)
        rw_buf_printf(l->names, "%s%s", l->n > 1 ? ", " : "", name);
    return rc;
}

int rw_identity_partitions(const struct rw_env *env, const char *dir, struct rw_buf *names,
                           size_t *ret_n, bool *ret_metadata)
{
    struct look l = {.env = env, .dir = dir, .names = names};
    int rc = env->vfs->ops->list(env->vfs, dir, see_name, &l);
    if (l.n > NAMED_MAX)
        rw_buf_printf(names, " and %zu more", l.n - NAMED_MAX);
    *ret_n = l.n;
    *ret_metadata = l.metadata;
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

int rw_identity_check_new(const struct rw_env *env, const char *dir, struct rw_err *ret_err)
{
    struct rw_buf names;
    size_t n = 0;
    bool metadata = false;
    rw_buf_init(&names);
    int rc = rw_identity_partitions(env, dir, &names, &n, &metadata);
    if (rc)
        rw_err_set(ret_err, rc, "cannot read %s: %s", dir, rw_code_text(rc));
    else if (n > 0 && !metadata)
        rc = rw_err_set(
            ret_err, RW_E_INVAL,
            "%s holds records (%s), but neither " RW_IDENTITY_FILE " nor __cluster_metadata-0, "
            "which say whose they are: if it is part of a copy, copy all of it; else begin in "
            "another directory, and bring them there with `rollway log export DIR | rollway "
            "produce TOPIC`",
            dir, rw_buf_cstr(&names));
    rw_buf_deinit(&names);
    return rc;
}
