/*
 * Where groups and queues stood, from the coordinators' logs in the backup. A queue goes on at its
 * first unfinished record.
 */
#include "backup/restore/steps.h"

#include <stdlib.h>
#include "backup/record_reader.h"
#include "backup/restore/history.h"
#include "base/bisect.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/out_of_memory.h"

enum { OFFSET_KEY_LAST = 1, QUEUE_POSITION = 1001, QUEUE_PAGE = 1002 };

/* ---- the last value of each key ---- */

struct entry {
    struct rw_slice key, value; /* both follow the struct */
    bool is_queue;
};

static bool has_key(const void *item, const void *key)
{
    const struct rw_slice a = ((const struct entry *)item)->key, *b = key;
    return a.n == b->n && memcmp(a.p, b->p, a.n) == 0;
}

static void see_record(struct rw_map *last, const struct rw_record *record, bool is_queue)
{
    const struct rw_slice key = record->key, value = record->value;
    const int type = key.p && key.n >= 2 ? rw_load_be16(key.p) : -1;
    if (is_queue ? type != QUEUE_POSITION && type != QUEUE_PAGE
                 : type < 0 || type > OFFSET_KEY_LAST)
        return;
    const uint64_t hash = rw_hash(key.p, key.n);
    struct entry *replaced = rw_map_get(last, hash, has_key, &key);
    if (replaced)
        rw_map_remove(last, hash, replaced);
    rw_free(replaced);
    if (!value.p)
        return;
    struct entry *e = rw_alloc(sizeof(*e) + key.n + value.n);
    rw_assert_allocated(rw_map_put(last, hash, e));
    *e = (struct entry){{memcpy(e + 1, key.p, key.n), key.n},
                        {memcpy((char *)(e + 1) + key.n, value.p, value.n), value.n},
                        is_queue};
}

static int read_log(const struct rw_generation_source *from, const struct rw_backup_log *log,
                    struct rw_map *last)
{
    const bool is_queue = rw_text_begins(rw_str(log->name), "__share_group_state-");
    struct rw_record_reader reader;
    if (!is_queue && !rw_text_begins(rw_str(log->name), "__consumer_offsets-"))
        return RW_OK;
    int rc = rw_record_reader_open(&reader, &from->generation, log, 0);
    while (rc >= 0 && (rc = rw_record_reader_next(&reader)) == 1)
        see_record(last, &reader.record, is_queue);
    rw_record_reader_close(&reader);
    return rc;
}

/* ---- as positions ---- */

static int decode(const struct rw_desc *d, struct rw_slice bytes, struct rw_arena *arena, void *ret)
{
    struct rw_reader reader;
    rw_reader_init(&reader, bytes.p, bytes.n, arena);
    const int16_t version = rw_read_i16(&reader);
    return rw_message_read(d, &reader, (int16_t)rw_min(version, d->last), ret);
}

/* SIZE_MAX: it is not wanted. */
static size_t index_of(const struct rw_saved_cluster *s, const struct rw_meta_topic *was)
{
    const size_t at =
        was ? RW_BISECT(i, s->n_topics, strcmp(s->topics[i].name, was->name) < 0) : s->n_topics;
    return at < s->n_topics && rw_uuid_eq(s->topics[at].id, was->id) ? at : SIZE_MAX;
}

static int decode_commit(struct rw_restore *r, const struct rw_generation_source *from,
                         const struct entry *e, struct rw_saved_position *ret)
{
    struct rw_offset_commit_key key;
    struct rw_offset_commit_value value;
    if (decode(&rw_offset_commit_key_desc, e->key, &r->arena, &key) ||
        decode(&rw_offset_commit_value_desc, e->value, &r->arena, &value))
        return RW_E_CORRUPT;
    const struct rw_meta_topic *was = rw_meta_topic(&from->meta, key.topic);
    if (was && !rw_uuid_is_zero(value.topic_id) && !rw_uuid_eq(value.topic_id, was->id))
        was = NULL; /* it was about a deleted namesake */
    *ret = (struct rw_saved_position){rw_arena_cstr(&r->arena, key.group),
                                      false,
                                      index_of(&r->saved, was),
                                      key.partition,
                                      value.offset,
                                      .metadata = rw_arena_cstr(&r->arena, value.metadata)};
    return RW_OK;
}

static int decode_queue(struct rw_restore *r, const struct rw_generation_source *from,
                        const struct entry *e, struct rw_saved_position *ret)
{
    struct rw_share_state_key key;
    struct rw_share_state_value value;
    if (decode(&rw_share_state_key_desc, e->key, &r->arena, &key) ||
        decode(&rw_share_state_value_desc, e->value, &r->arena, &value))
        return RW_E_CORRUPT;
    int64_t offset = rw_load_be16(e->key.p) == QUEUE_POSITION ? value.next_offset : -1;
    for (int32_t i = 0; i < value.n_runs; i++)
        offset = i == 0 ? value.runs[i].first_offset : rw_min(offset, value.runs[i].first_offset);
    *ret = (struct rw_saved_position){
        rw_arena_cstr(&r->arena, key.group),
        true,
        index_of(&r->saved, rw_meta_topic_by_id(&from->meta, key.topic_id)),
        key.partition,
        offset,
        .metadata = NULL};
    return RW_OK;
}

static int add_position(struct rw_restore *r, const struct rw_generation_source *from,
                        const struct entry *e, const size_t *generations)
{
    struct rw_saved_position *p = &r->saved.positions[r->saved.n_positions];
    const int rc = (e->is_queue ? decode_queue : decode_commit)(r, from, e, p);
    if (rc || p->topic == SIZE_MAX || generations[p->topic] != from->index || p->offset < 0 ||
        p->partition < 0 || p->partition >= r->saved.topics[p->topic].n_partitions)
        return rc;
    r->saved.n_positions++;
    return RW_OK;
}

static int by_group(const struct rw_saved_position *a, const struct rw_saved_position *b)
{
    const int order = strcmp(a->group, b->group);
    return order ? order : a->is_queue - b->is_queue;
}

static int by_group_and_place(const void *left, const void *right)
{
    const struct rw_saved_position *a = left, *b = right;
    if (by_group(a, b))
        return by_group(a, b);
    if (a->topic != b->topic)
        return a->topic < b->topic ? -1 : 1;
    if (a->partition != b->partition)
        return a->partition < b->partition ? -1 : 1;
    return (a->offset > b->offset) - (a->offset < b->offset);
}

/* Of a queue's position and pages in one partition, the lowest offset stays. */
static void sort_positions(struct rw_restore *r)
{
    struct rw_saved_position *all = r->saved.positions;
    size_t n = 0;
    qsort(all, r->saved.n_positions, sizeof(*all), by_group_and_place);
    for (size_t i = 0; i < r->saved.n_positions; i++)
        if (n == 0 || by_group(&all[i], &all[n - 1]) || all[i].topic != all[n - 1].topic ||
            all[i].partition != all[n - 1].partition)
            all[n++] = all[i];
    r->saved.n_positions = n;
}

/* Adds those of the topics whose entry in `generations` is this one's index. */
static int load_from(struct rw_restore *r, const struct rw_generation_source *from,
                     const size_t *generations)
{
    const struct rw_backup *m = &from->generation.manifest;
    struct rw_saved_cluster *s = &r->saved;
    struct rw_map last = {0};
    struct entry *e;
    int rc = RW_OK;
    for (size_t i = 0; !rc && i < m->n; i++)
        rc = read_log(from, &m->logs[i], &last);
    struct rw_saved_position *all = rw_restore_array(r, s->n_positions + last.n, sizeof(*all));
    if (s->n_positions > 0)
        memcpy(all, s->positions, s->n_positions * sizeof(*all));
    s->positions = all;
    for (size_t at = 0; (e = rw_map_next(&last, &at));) {
        rc = rc ? rc : add_position(r, from, e, generations);
        rw_free(e);
    }
    rw_map_deinit(&last);
    return rc;
}

static void warn_of_lost_offsets(struct rw_restore *r, size_t topic)
{
    rw_restore_fault(r->caller, "--no-groups skips them",
                     "%s may lack committed offsets: it was being restored during this "
                     "backup, and its earlier generation is gone",
                     r->saved.topics[topic].name);
}

/* A topic's committed offsets are in the generation that has read its records from the cluster. */
int rw_restore_load_positions(struct rw_restore *r)
{
    const struct rw_generation_source *s = r->source;
    size_t *generations = rw_restore_array(r, r->saved.n_topics, sizeof(*generations));
    bool *is_needed = rw_restore_array(r, s->index + 1, sizeof(*is_needed));
    for (size_t i = 0; i < r->saved.n_topics; i++) {
        const char *topic = r->saved.topics[i].name;
        const size_t index = rw_history_is_carried_over(&s->generation.manifest, topic)
                                 ? rw_history_last_with(s->history, s->index, topic)
                                 : s->index;
        if (index == SIZE_MAX)
            warn_of_lost_offsets(r, i);
        generations[i] = index == SIZE_MAX ? s->index : index;
        is_needed[generations[i]] = true;
    }
    int rc = load_from(r, s, generations);
    for (size_t i = 0; !rc && i < s->index; i++) {
        struct rw_generation_source earlier;
        if (!is_needed[i])
            continue;
        rc = rw_history_load(s->history, i, &earlier);
        rc = rc ? rc : load_from(r, &earlier, generations);
        rw_history_unload(&earlier);
    }
    if (rc)
        return rw_restore_unreadable(r->caller, "a log of the groups or queues", rc);
    sort_positions(r);
    return RW_OK;
}
