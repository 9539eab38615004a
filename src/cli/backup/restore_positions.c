/*
 * Where groups and queues stood, from the coordinators' logs in the backup. A queue goes on at its
 * first unfinished record.
 *
 * A position that the cluster has is never moved back, and in a topic that is not written it stays.
 */
#include "cli/backup/cluster_restore.h"

#include <stdlib.h>
#include "base/bisect.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/text.h"
#include "cli/backup/record_reader.h"
#include "client/group_admin.h"
#include "client/group_offsets.h"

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

static int see_record(struct rw_map *last, const struct rw_record *record, bool is_queue)
{
    const struct rw_slice key = record->key, value = record->value;
    const int type = key.p && key.n >= 2 ? rw_load_be16(key.p) : -1;
    if (is_queue ? type != QUEUE_POSITION && type != QUEUE_PAGE
                 : type < 0 || type > OFFSET_KEY_LAST)
        return RW_OK;
    const uint64_t hash = rw_hash(key.p, key.n);
    struct entry *replaced = rw_map_get(last, hash, has_key, &key);
    if (replaced)
        rw_map_remove(last, hash, replaced);
    rw_free(replaced);
    if (!value.p)
        return RW_OK;
    struct entry *e = rw_alloc(sizeof(*e) + key.n + value.n);
    if (!e || rw_map_put(last, hash, e)) {
        rw_free(e);
        return RW_E_NOMEM;
    }
    *e = (struct entry){{memcpy(e + 1, key.p, key.n), key.n},
                        {memcpy((char *)(e + 1) + key.n, value.p, value.n), value.n},
                        is_queue};
    return RW_OK;
}

static int read_log(const struct rw_cluster_restore *r, const struct rw_backup_log *log,
                    struct rw_map *last)
{
    const bool is_queue = rw_text_begins(rw_str(log->name), "__share_group_state-");
    struct rw_record_reader reader;
    if (!is_queue && !rw_text_begins(rw_str(log->name), "__consumer_offsets-"))
        return RW_OK;
    int rc = rw_record_reader_open(&reader, &r->generation, log, 0);
    while (!rc && (rc = rw_record_reader_next(&reader)) == 1)
        rc = see_record(last, &reader.record, is_queue);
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

/* NULL: it is not wanted. */
static struct rw_wanted_topic *wanted_of(const struct rw_cluster_restore *r,
                                         const struct rw_meta_topic *was)
{
    const size_t at = was ? RW_BISECT(i, r->n_topics, strcmp(r->topics[i].was->name, was->name) < 0)
                          : r->n_topics;
    return at < r->n_topics && r->topics[at].was == was ? &r->topics[at] : NULL;
}

static int decode_commit(struct rw_cluster_restore *r, const struct entry *e,
                         struct rw_saved_position *ret)
{
    struct rw_offset_commit_key key;
    struct rw_offset_commit_value value;
    if (decode(&rw_offset_commit_key_desc, e->key, r->arena, &key) ||
        decode(&rw_offset_commit_value_desc, e->value, r->arena, &value))
        return RW_E_CORRUPT;
    *ret = (struct rw_saved_position){
        key.group,    wanted_of(r, rw_meta_topic(&r->meta, key.topic)), key.partition,
        value.offset, rw_arena_cstr(r->arena, value.metadata),          false};
    if (ret->topic && !rw_uuid_is_zero(value.topic_id) &&
        !rw_uuid_eq(value.topic_id, ret->topic->was->id))
        ret->topic = NULL; /* it was about a deleted namesake */
    return ret->metadata ? RW_OK : RW_E_NOMEM;
}

static int decode_queue(struct rw_cluster_restore *r, const struct entry *e,
                        struct rw_saved_position *ret)
{
    struct rw_share_state_key key;
    struct rw_share_state_value value;
    if (decode(&rw_share_state_key_desc, e->key, r->arena, &key) ||
        decode(&rw_share_state_value_desc, e->value, r->arena, &value))
        return RW_E_CORRUPT;
    int64_t offset = rw_load_be16(e->key.p) == QUEUE_POSITION ? value.next_offset : -1;
    for (int32_t i = 0; i < value.n_runs; i++)
        offset = i == 0 ? value.runs[i].first_offset : rw_min(offset, value.runs[i].first_offset);
    *ret = (struct rw_saved_position){
        key.group,     wanted_of(r, rw_meta_topic_by_id(&r->meta, key.topic_id)),
        key.partition, offset,
        NULL,          true};
    return RW_OK;
}

static int add_position(struct rw_cluster_restore *r, const struct entry *e)
{
    struct rw_saved_position *p = &r->positions[r->n_positions];
    const int rc = (e->is_queue ? decode_queue : decode_commit)(r, e, p);
    if (rc || !p->topic || p->offset < 0 || p->partition < 0 ||
        p->partition >= p->topic->was->n_partitions)
        return rc;
    p->group.p = rw_arena_cstr(r->arena, p->group);
    r->n_positions += p->group.p != NULL;
    return p->group.p ? RW_OK : RW_E_NOMEM;
}

static int by_group(const struct rw_saved_position *a, const struct rw_saved_position *b)
{
    const int order = rw_text_compare(a->group, b->group);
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
static void sort_positions(struct rw_cluster_restore *r)
{
    struct rw_saved_position *all = r->positions;
    size_t n = 0;
    qsort(all, r->n_positions, sizeof(*all), by_group_and_place);
    for (size_t i = 0; i < r->n_positions; i++)
        if (n == 0 || by_group(&all[i], &all[n - 1]) || all[i].topic != all[n - 1].topic ||
            all[i].partition != all[n - 1].partition)
            all[n++] = all[i];
    r->n_positions = n;
}

int rw_cluster_restore_read_positions(struct rw_cluster_restore *r)
{
    const struct rw_backup *m = &r->generation.manifest;
    struct rw_map last = {0};
    struct entry *e;
    int rc = RW_OK;
    for (size_t i = 0; !rc && i < m->n; i++)
        rc = read_log(r, &m->logs[i], &last);
    r->positions = rw_arena_array(r->arena, last.n + 1, sizeof(*r->positions));
    rc = rc || r->positions ? rc : RW_E_NOMEM;
    for (size_t at = 0; (e = rw_map_next(&last, &at));) {
        rc = rc ? rc : add_position(r, e);
        rw_free(e);
    }
    rw_map_deinit(&last);
    if (rc)
        return rw_backup_place_fail(&r->place, "a log of the groups or queues", rc);
    sort_positions(r);
    return RW_EXIT_OK;
}

/* ---- into the cluster ---- */

static int list_present(struct rw_remote_group *g, bool is_queue, struct rw_arena *arena,
                        struct rw_positions *ret, struct rw_client_err *err)
{
    struct rw_described_group described = {0};
    const int rc = is_queue ? rw_remote_group_describe(g, arena, &described, err)
                            : rw_committed_list(g, arena, &described.partitions, err);
    *ret = described.partitions;
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

static bool is_due(const struct rw_saved_position *p)
{
    return p->topic->fate != RW_TOPIC_REFUSED;
}

static int restore_group(struct rw_cluster_restore *r, const struct rw_saved_position *first,
                         const struct rw_saved_position *end, struct rw_arena *arena)
{
    struct rw_client_err *err = &r->client->err;
    struct rw_remote_group g = rw_remote_group(r->client->cluster, first->group.p);
    struct rw_positions has = {0}, gets = {0};
    int rc = list_present(&g, first->is_queue, arena, &has, err);
    for (const struct rw_saved_position *p = first; !rc && p < end; p++) {
        const struct rw_str topic = rw_str(p->topic->name);
        const struct rw_position *present = rw_positions_find(&has, topic, p->partition);
        /* One beyond the end would skip new records. */
        const int64_t offset = rw_min(p->offset, p->topic->ends[p->partition]);
        if (!is_due(p) || (present && present->offset >= 0 &&
                           (present->offset >= offset || !rw_topic_is_written(p->topic))))
            continue;
        struct rw_position *added = rw_positions_add(&gets, arena, topic, p->partition);
        if (!added)
            return rw_client_no_memory(err);
        added->offset = offset;
        added->metadata = p->metadata;
    }
    if (rc || gets.n == 0)
        return rc;
    rw_positions_sort(&gets);
    return first->is_queue ? rw_remote_group_reset_share(&g, &gets, arena, err)
                           : rw_committed_store(&g, NULL, &gets, arena, err);
}

int rw_cluster_restore_positions(struct rw_cluster_restore *r)
{
    const struct rw_saved_position *all = r->positions;
    struct rw_arena arena;
    int status = RW_EXIT_OK;
    rw_arena_init(&arena, 0);
    for (size_t i = 0, end = 0; i < r->n_positions && !rw_cli_interrupted(); i = end) {
        bool has_due = false;
        for (; end < r->n_positions && by_group(&all[i], &all[end]) == 0; end++)
            has_due |= is_due(&all[end]);
        rw_arena_reset(&arena);
        if (has_due && restore_group(r, all + i, all + end, &arena))
            status = rw_cli_fail(r->cli, RW_EXIT_PARTLY,
                                 "stop its members and run the command again, or give --no-groups",
                                 "the positions of %s: %s", all[i].group.p, r->client->err.text);
    }
    rw_arena_deinit(&arena);
    return rw_cli_interrupted() ? RW_EXIT_INTERRUPTED : status;
}
