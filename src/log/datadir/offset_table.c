/* See offset_table.h. */
#include "log/datadir/offset_table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bisect.h"
#include "base/mem.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"

int rw_offset_table_add(struct rw_offset_table *o, const char *topic, int32_t partition,
                        int64_t offset)
{
    struct rw_offset_line *at = rw_array_grow(o->at, o->n, &o->cap, sizeof(*at));
    if (!at)
        return RW_E_NOMEM;
    o->at = at;
    char *copy = rw_strdup(topic);
    if (!copy)
        return RW_E_NOMEM;
    o->at[o->n++] = (struct rw_offset_line){copy, partition, offset};
    return RW_OK;
}

static int compare_line(const struct rw_offset_line *line, const char *topic, int32_t partition)
{
    const int d = strcmp(line->topic, topic);
    return d ? d : (line->partition > partition) - (line->partition < partition);
}

int rw_offset_table_add_changed(struct rw_offset_table *o, const struct rw_offset_table *from,
                                struct rw_checkpoint_entry entry)
{
    int rc = RW_OK;
    for (size_t i = 0; i < from->n && !rc; i++)
        if (compare_line(&from->at[i], entry.topic, entry.partition) != 0)
            rc = rw_offset_table_add(o, from->at[i].topic, from->at[i].partition,
                                     from->at[i].offset);
    if (!rc && entry.offset >= 0)
        rc = rw_offset_table_add(o, entry.topic, entry.partition, entry.offset);
    return rc;
}

static int order_lines(const void *a, const void *b)
{
    const struct rw_offset_line *other = b;
    return compare_line(a, other->topic, other->partition);
}

static void sort_lines(struct rw_offset_table *o)
{
    if (o->n > 1)
        qsort(o->at, o->n, sizeof(*o->at), order_lines);
}

static int parse_line(void *arg, char *line)
{
    int32_t partition;
    int64_t offset;
    const int rc = rw_checkpoint_line(line, &partition, &offset);
    return rc ? rc : rw_offset_table_add(arg, line, partition, offset);
}

int rw_offset_table_parse(struct rw_offset_table *o, const char *text, size_t n)
{
    const int rc = rw_checkpoint_parse(text, n, parse_line, o);
    if (rc)
        rw_offset_table_deinit(o);
    sort_lines(o);
    return rc;
}

int64_t rw_offset_table_find(const struct rw_offset_table *o, const char *topic, int32_t partition)
{
    const size_t at = RW_BISECT(i, o->n, compare_line(&o->at[i], topic, partition) < 0);
    return at < o->n && compare_line(&o->at[at], topic, partition) == 0 ? o->at[at].offset : -1;
}

void rw_offset_table_deinit(struct rw_offset_table *o)
{
    for (size_t i = 0; i < o->n; i++)
        rw_free(o->at[i].topic);
    rw_free(o->at);
    *o = (struct rw_offset_table){0};
}

void rw_offset_table_key(const char *name, char ret_topic[RW_LINE_TOPIC_BYTES],
                         int32_t *ret_partition)
{
    if (strlen(name) >= RW_LINE_TOPIC_BYTES || !rw_name_partition(name, ret_topic, ret_partition)) {
        (void)snprintf(ret_topic, RW_LINE_TOPIC_BYTES, "%s", *name ? name : "log");
        *ret_partition = 0;
    }
    for (char *c = ret_topic; *c; c++) /* a line is three words, and # begins its checksum's */
        if (*c == ' ' || *c == '\n' || *c == '#')
            *c = '_';
}

/* ---- writing ---- */

static int place_text(const struct rw_env *env, const char *dir, const char *name,
                      const struct rw_buf *text)
{
    struct rw_path path;
    const int rc = text->failed ? RW_E_NOMEM : rw_path_join(&path, dir, name, NULL);
    return rc ? rc : rw_file_place(env, path.s, text->p, text->n);
}

static int write_lines(const struct rw_env *env, const char *dir, enum rw_checkpoint which,
                       const struct rw_offset_table *o, bool is_data_dir)
{
    struct rw_buf text = {0};
    int rc = RW_OK;
    rw_buf_printf(&text, "0\n%zu\n", o->n + is_data_dir);
    for (size_t i = 0; i < o->n; i++)
        rw_buf_printf(&text, "%s %" PRId32 " %" PRId64 "\n", o->at[i].topic, o->at[i].partition,
                      o->at[i].offset);
    if (is_data_dir)
        rw_checkpoint_add_checksum(&text);
    if (is_data_dir && which == RW_CHECKPOINT_LOG_START)
        rc = place_text(env, dir, RW_SPARE_START_NAME, &text);
    if (!rc)
        rc = place_text(env, dir, rw_checkpoint_name(which), &text);
    rw_buf_deinit(&text);
    return rc ? rc : env->vfs->ops->sync_dir(env->vfs, dir);
}

int rw_offset_table_store(const struct rw_env *env, const char *data_dir, enum rw_checkpoint which,
                          struct rw_offset_table *o)
{
    sort_lines(o);
    return write_lines(env, data_dir, which, o, true);
}

int rw_offset_table_store_own(const struct rw_env *env, const char *log_dir,
                              enum rw_checkpoint which, const char *name, int64_t offset)
{
    char topic[RW_LINE_TOPIC_BYTES];
    struct rw_offset_line line = {.topic = topic, .offset = offset};
    rw_offset_table_key(name, topic, &line.partition);
    return write_lines(env, log_dir, which, &(struct rw_offset_table){.at = &line, .n = 1}, false);
}
