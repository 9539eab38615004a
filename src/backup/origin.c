/*
 * Reads ids from the stored meta.properties and partition.metadata. A stored file that is missing
 * or damaged yields no id, so that the next backup can still replace it.
 */
#include "backup/origin.h"

#include <string.h>
#include "backup/files.h"
#include "base/crc32c.h"
#include "log/datadir/identity.h"
#include "log/format/path.h"
#include "metalog/stored_quorum.h"

static void load_or_clear(const struct rw_backup_copy *c, const char *dir, const char *name,
                          struct rw_buf *text)
{
    if (rw_backup_load_file(c, dir, name, text))
        rw_buf_clear(text);
}

static void load_stored(const struct rw_backup_copy *c, const char *dir,
                        const struct rw_backup_files *files, const char *name, struct rw_buf *text)
{
    for (size_t i = 0; i < files->n; i++) {
        char stored[80];
        if (strcmp(files->at[i].name, name) != 0)
            continue;
        rw_backup_stored_name(&files->at[i], stored);
        load_or_clear(c, dir, stored, text);
        if (text->n && rw_crc32c(0, text->p, text->n) != files->at[i].crc)
            rw_buf_clear(text);
    }
}

/* The rest of the line that begins with `key`; empty if there is none. */
static struct rw_str value_of(struct rw_buf *text, const char *key)
{
    const size_t n = strlen(key);
    for (const char *line = rw_buf_cstr(text); line; line = strchr(line, '\n')) {
        line += *line == '\n';
        if (strncmp(line, key, n) == 0)
            return (struct rw_str){line + n, (int32_t)strcspn(line + n, "\r\n")};
    }
    return rw_str("");
}

static bool has_changed(struct rw_buf *before, struct rw_buf *now, const char *key)
{
    struct rw_str old = value_of(before, key);
    return old.n > 0 && !rw_str_eq(old, value_of(now, key));
}

bool rw_backup_is_of_other_dir(const struct rw_backup_copy *c, const char *dir,
                               const struct rw_backup *b, const char *data_dir)
{
    struct rw_buf before = {0}, now = {0};
    load_stored(c, dir, &b->files, RW_IDENTITY_FILE, &before);
    load_or_clear(c, data_dir, RW_IDENTITY_FILE, &now);
    bool is_other =
        has_changed(&before, &now, "cluster.id=") || has_changed(&before, &now, "directory.id=");
    rw_buf_deinit(&before);
    rw_buf_deinit(&now);
    return is_other;
}

struct rw_uuid rw_backup_topic_id(const struct rw_backup_copy *c, const char *dir,
                                  const struct rw_backup_log *log)
{
    struct rw_buf text = {0};
    struct rw_uuid id;
    if (!rw_uuid_is_zero(log->topic_id))
        return log->topic_id;
    load_stored(c, dir, &log->files, RW_METADATA_NAME, &text);
    bool is_known = rw_uuid_parse(value_of(&text, "topic_id: "), &id);
    rw_buf_deinit(&text);
    return is_known ? id : (struct rw_uuid){0};
}

bool rw_backup_is_of_member(const struct rw_backup_copy *c, const char *dir,
                            const struct rw_backup_log *log)
{
    struct rw_buf bytes = {0};
    bool is_shared = false;
    for (size_t i = 0; i < log->files.n && !is_shared; i++) {
        const char *name = log->files.at[i].name;
        rw_buf_clear(&bytes);
        load_stored(c, dir, &log->files, name, &bytes);
        is_shared = strcmp(name, RW_BACKUP_QUORUM_STATE) == 0
                        ? rw_stored_quorum_was_shared(rw_str(rw_buf_cstr(&bytes)))
                        : rw_stored_quorum_names_others(rw_slice(bytes.p, bytes.n));
    }
    rw_buf_deinit(&bytes);
    return is_shared;
}
