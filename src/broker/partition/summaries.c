/*
 * Reads and writes the file of log summaries (summaries.h). The table in memory is only used during
 * the start; afterwards each partition holds its own summary.
 */
#include "broker/partition/summaries.h"

#include <stdatomic.h>

#include "base/arena.h"
#include "base/map.h"
#include "base/mem.h"
#include "log/format/checkpoint.h"
#include "log/datadir/inventory.h"
#include "log/format/path.h"

struct known {
    struct rw_summary_entry entry;
    enum rw_summary_state state;
};

struct rw_summaries {
    const struct rw_env *env;
    struct rw_map map;
    struct rw_arena arena;
    atomic_int users;
    bool is_partial;
};

struct key {
    struct rw_uuid id;
    int32_t partition;
};

static bool is_known(const void *item, const void *key)
{
    const struct known *known = item;
    const struct key *k = key;
    return known->entry.partition == k->partition && rw_uuid_eq(known->entry.topic_id, k->id);
}

static struct known *find_summary(const struct rw_summaries *s, struct rw_uuid id,
                                  int32_t partition)
{
    struct key k = {id, partition};
    return rw_map_get(&s->map, rw_hash(&k, sizeof(k)), is_known, &k);
}

/* What is not told otherwise later has no files. */
static struct known *add_summary(struct rw_summaries *s, struct rw_uuid id, int32_t partition)
{
    struct key k = {id, partition};
    struct known *known = rw_arena_zalloc(&s->arena, sizeof(*known));
    if (!known || rw_map_put(&s->map, rw_hash(&k, sizeof(k)), known))
        return NULL;
    known->entry.topic_id = id;
    known->entry.partition = partition;
    return known;
}

static int see_line(void *arg, struct rw_uuid id, int32_t partition,
                    const struct rw_log_summary *summary)
{
    struct rw_summaries *s = arg;
    if (find_summary(s, id, partition)) {
        s->is_partial = true;
        return RW_OK;
    }
    struct known *known = add_summary(s, id, partition);
    if (!known)
        return RW_E_NOMEM;
    known->entry.summary = *summary;
    return RW_OK;
}

static void forget(struct rw_summaries *s)
{
    rw_map_deinit(&s->map);
    rw_arena_deinit(&s->arena);
    s->map = (struct rw_map){0};
    rw_arena_init(&s->arena, 0);
}

int rw_summaries_load(const struct rw_env *env, const char *root, int users,
                      struct rw_summaries **ret_summaries)
{
    struct rw_summaries *s = rw_zalloc(sizeof(*s));
    if (!s)
        return RW_E_NOMEM;
    s->env = env;
    atomic_init(&s->users, users);
    rw_arena_init(&s->arena, 0);
    struct rw_summary_reader reader = {.each = see_line, .arg = s};
    const int rc = rw_inventory_each_summary(env, root, &reader);
    if (rc == RW_E_NOMEM) {
        rw_summaries_free(s);
        return rc;
    }
    if (rc)
        forget(s);
    /* One line that is damaged costs the opening of one log, and the claim to a clean stop. */
    s->is_partial |= rc != RW_OK || reader.has_skipped;
    *ret_summaries = s;
    return RW_OK;
}

bool rw_summaries_are_whole(const struct rw_summaries *s)
{
    return !s->is_partial;
}

void rw_summaries_free(struct rw_summaries *s)
{
    if (s)
        forget(s);
    rw_free(s);
}

int rw_summaries_see(struct rw_summaries *s, struct rw_uuid topic_id, int32_t partition,
                     const char *dir, bool *ret_untouched)
{
    struct known *known = find_summary(s, topic_id, partition);
    *ret_untouched = known && rw_log_is_untouched(s->env, dir, &known->entry.summary.traces);
    if (!known)
        known = add_summary(s, topic_id, partition);
    if (!known)
        return RW_E_NOMEM;
    known->state = *ret_untouched ? RW_SUMMARY_UNTOUCHED : RW_SUMMARY_UNKNOWN;
    return RW_OK;
}

void rw_summaries_lose(struct rw_summaries *s, struct rw_uuid topic_id, int32_t partition)
{
    struct known *known = find_summary(s, topic_id, partition);
    if (known)
        known->state = RW_SUMMARY_NO_FILES;
}

enum rw_summary_state rw_summaries_find(const struct rw_summaries *s, struct rw_uuid topic_id,
                                        int32_t partition, struct rw_log_summary *ret_summary)
{
    const struct known *known = find_summary(s, topic_id, partition);
    if (!known)
        return RW_SUMMARY_NO_FILES;
    *ret_summary = known->entry.summary;
    if (known->state == RW_SUMMARY_NO_FILES && ret_summary->end > 0)
        return RW_SUMMARY_GONE;
    return known->state;
}

void rw_summaries_release(struct rw_summaries *s)
{
    if (atomic_fetch_sub(&s->users, 1) == 1)
        forget(s);
}

int rw_summaries_write(const struct rw_env *env, const char *root,
                       const struct rw_summary_entry *entries, size_t n)
{
    struct rw_path path;
    struct rw_buf text;
    rw_buf_init(&text);
    rw_buf_printf(&text, "0\n%zu\n", n);
    for (size_t i = 0; i < n; i++)
        rw_log_summary_format(&text, entries[i].topic_id, entries[i].partition,
                              &entries[i].summary);
    int rc = rw_path_join(&path, root, RW_SUMMARIES_NAME, NULL);
    if (!rc)
        rc = text.failed ? RW_E_NOMEM : rw_file_replace(env, path.s, text.p, text.n, true);
    rw_buf_deinit(&text);
    return rc;
}
