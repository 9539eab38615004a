/* See journal.h. */
#include "log/datadir/journal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/bisect.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "base/order.h"
#include "log/format/checkpoint.h"

#define NAME_PREFIX "rollway-journal-"

enum { ID_DIGITS = 16 };

int rw_journal_path(struct rw_path *path, const char *dir, uint64_t id)
{
    char digits[ID_DIGITS + 1];
    (void)snprintf(digits, sizeof(digits), "%016" PRIx64, id);
    return rw_path_join(path, dir, NAME_PREFIX, digits);
}

/* The last entry is followed by the middle of an older one, whose bytes a client may have chosen.
 * The file's id keeps them from passing for an entry. */
uint32_t rw_journal_checksum(uint64_t id, const uint8_t *entry, size_t batch_bytes)
{
    return rw_crc32c((uint32_t)id, entry + RW_JOURNAL_AT_TOPIC,
                     RW_JOURNAL_AT_BATCH - RW_JOURNAL_AT_TOPIC + batch_bytes);
}

/* ---- reading ---- */

static int note_file(void *arg, const char *name)
{
    struct rw_journal_entries *j = arg;
    if (strncmp(name, NAME_PREFIX, strlen(NAME_PREFIX)) != 0)
        return RW_OK;
    const char *digits = name + strlen(NAME_PREFIX);
    if (strspn(digits, "0123456789abcdef") != ID_DIGITS || digits[ID_DIGITS])
        return RW_OK;
    struct rw_journal_found *grown =
        rw_array_grow(j->files, j->n_files, &j->files_cap, sizeof(*grown));
    if (!grown)
        return RW_E_NOMEM;
    j->files = grown;
    j->files[j->n_files++] = (struct rw_journal_found){.id = strtoull(digits, NULL, 16)};
    return RW_OK;
}

int rw_journal_entries_list(struct rw_journal_entries *j)
{
    return j->env->vfs->ops->list(j->env->vfs, j->dir, note_file, j);
}

/* An invalid entry may be a corrupt one, so the search for valid ones goes on after it. */
static int parse_entries(struct rw_journal_entries *j, const struct rw_journal_found *f)
{
    struct rw_batch b;
    bool follows_invalid = false;
    for (size_t at = 0, step; f->content.n - at > RW_JOURNAL_AT_BATCH + RW_BATCH_HEADER_SIZE - 1;
         at += step) {
        uint8_t *bytes = f->content.p + at, *batch = bytes + RW_JOURNAL_AT_BATCH;
        const bool is_batch =
            batch[RW_BATCH_MAGIC_AT] == RW_BATCH_MAGIC &&
            rw_batch_check(batch, f->content.n - at - RW_JOURNAL_AT_BATCH, &b) == RW_OK;
        step = is_batch ? RW_JOURNAL_AT_BATCH + rw_batch_size(&b) : 1;
        if (!is_batch ||
            rw_load_be32(bytes) != rw_journal_checksum(f->id, bytes, rw_batch_size(&b))) {
            follows_invalid = true;
            continue;
        }
        struct rw_journal_entry e = {.partition =
                                         (int32_t)rw_load_be32(bytes + RW_JOURNAL_AT_PARTITION),
                                     .leader_epoch = b.leader_epoch,
                                     .offset = b.base_offset,
                                     .last_offset = rw_batch_last_offset(&b),
                                     .file_id = f->id,
                                     .follows_invalid = follows_invalid,
                                     .batch = batch,
                                     .n = rw_batch_size(&b)};
        memcpy(&e.topic_id, bytes + RW_JOURNAL_AT_TOPIC, sizeof(e.topic_id));
        struct rw_journal_entry *grown = rw_array_grow(j->at, j->n, &j->cap, sizeof(e));
        if (!grown)
            return RW_E_NOMEM;
        j->at = grown;
        j->at[j->n++] = e;
    }
    return RW_OK;
}

static int order_partitions(const struct rw_journal_entry *x, const struct rw_journal_entry *y)
{
    const int order = memcmp(&x->topic_id, &y->topic_id, sizeof(x->topic_id));
    return order ? order : (x->partition > y->partition) - (x->partition < y->partition);
}

static int order_entries(const void *a, const void *b)
{
    const struct rw_journal_entry *x = a, *y = b;
    const int order = order_partitions(x, y);
    return order ? order : (x->offset > y->offset) - (x->offset < y->offset);
}

int rw_journal_entries_load(struct rw_journal_entries *j)
{
    int rc = rw_journal_entries_list(j);
    for (size_t i = 0; rc == RW_OK && i < j->n_files; i++) {
        struct rw_path path;
        rc = rw_journal_path(&path, j->dir, j->files[i].id);
        if (rc == RW_OK)
            rc = rw_file_load(j->env, path.s, &j->files[i].content);
        if (rc == RW_OK)
            rc = parse_entries(j, &j->files[i]);
        else if (rc == RW_E_NOT_FOUND) /* a running broker has erased it meanwhile */
            rc = RW_OK;
    }
    if (j->at)
        qsort(j->at, j->n, sizeof(*j->at), order_entries);
    return rc;
}

/* ---- asking ---- */

size_t rw_journal_entries_of(const struct rw_journal_entries *j, struct rw_uuid topic_id,
                             int32_t partition, const struct rw_journal_entry **ret_first)
{
    const struct rw_journal_entry key = {.topic_id = topic_id, .partition = partition};
    const size_t first = RW_BISECT(i, j->n, order_partitions(&j->at[i], &key) < 0),
                 behind = RW_BISECT(i, j->n, order_partitions(&j->at[i], &key) <= 0);
    *ret_first = first < behind ? &j->at[first] : NULL;
    return behind - first;
}

static bool is_erased(const struct rw_journal_entries *j, const struct rw_journal_entry *e)
{
    struct rw_path path;
    struct rw_stat st;
    return rw_journal_path(&path, j->dir, e->file_id) == RW_OK &&
           j->env->vfs->ops->stat(j->env->vfs, path.s, &st) == RW_E_NOT_FOUND;
}

/* A running broker may have cut the log since the load, but it erases the entries before. */
int64_t rw_journal_entries_end(const struct rw_journal_entries *j, struct rw_log *log,
                               int32_t partition)
{
    const struct rw_journal_entry *first;
    const size_t n = rw_journal_entries_of(j, rw_log_topic_id(log), partition, &first);
    int64_t end = 0;
    if (!first || is_erased(j, &first[n - 1]))
        return 0;
    for (const struct rw_journal_entry *e = first; e < first + n; e++)
        if (!e->follows_invalid || e->offset <= rw_max(end, rw_log_end(log)))
            end = rw_max(end, e->last_offset + 1);
    return end;
}

int64_t rw_journal_entries_cover(const struct rw_journal_entries *j, struct rw_uuid topic_id,
                                 int32_t partition, int64_t high_watermark)
{
    const struct rw_journal_entry *e;
    int64_t from = high_watermark;
    for (size_t i = rw_journal_entries_of(j, topic_id, partition, &e); e && i-- > 0;)
        if (e[i].offset < from && e[i].last_offset + 1 >= from)
            from = e[i].offset;
    return from;
}

void rw_journal_entries_forget(struct rw_journal_entries *j)
{
    for (size_t i = 0; i < j->n_files; i++)
        rw_buf_deinit(&j->files[i].content);
    rw_free(j->at);
    j->at = NULL;
    j->n = j->cap = 0;
}

void rw_journal_entries_deinit(struct rw_journal_entries *j)
{
    rw_journal_entries_forget(j);
    rw_free(j->files);
    *j = (struct rw_journal_entries){0};
}
