/* Reads the coordinators' logs and changes nothing in them: they may be replicas. Offsets that wait
 * for a transaction count as committed. */
#include "cli/backup/restore_readers.h"

#include <stdio.h>
#include <stdlib.h>
#include "base/bisect.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/out_of_memory.h"
#include "cli/log/common.h"
#include "cli/log/replica.h"
#include "os/os.h"
#include "wire/messages.h"

enum { OFFSET_KEY_LAST = 1, QUEUE_POSITION = 1001, NAME_BYTES = 300, SPAN_MAX = 1 << 30 };

struct position {
    struct rw_str group;
    char partition[NAME_BYTES];
    int64_t offset;
};

static bool is_queues(const char *name)
{
    return strstr(name, "__share_group_state-") == name;
}

static bool has_positions(const char *name)
{
    return rw_log_name_may_be_log(name) &&
           (is_queues(name) || strstr(name, "__consumer_offsets-") == name);
}

static void name_by_id(struct rw_uuid id, int32_t partition, char ret_name[NAME_BYTES])
{
    snprintf(ret_name, NAME_BYTES, "%016llx:%016llx-%d", (unsigned long long)rw_load_be64(id.b),
             (unsigned long long)rw_load_be64(id.b + 8), partition);
}

static int decode(const struct rw_desc *d, struct rw_slice bytes, struct rw_arena *arena, void *ret)
{
    struct rw_reader r;
    rw_reader_init(&r, bytes.p, bytes.n, arena);
    const int16_t version = rw_read_i16(&r);
    return rw_message_read(d, &r, (int16_t)(version > d->last ? d->last : version), ret);
}

static int decode_commit(const struct rw_record *r, struct rw_arena *arena, struct position *ret)
{
    struct rw_offset_commit_key key;
    struct rw_offset_commit_value value = {.offset = -1};
    if (decode(&rw_offset_commit_key_desc, r->key, arena, &key) ||
        (r->value.p && decode(&rw_offset_commit_value_desc, r->value, arena, &value)))
        return RW_E_CORRUPT;
    *ret = (struct position){.group = key.group, .offset = value.offset};
    snprintf(ret->partition, NAME_BYTES, "%.*s-%d", key.topic.n, key.topic.p, key.partition);
    return RW_OK;
}

static int decode_queue(const struct rw_record *r, struct rw_arena *arena, struct position *ret)
{
    struct rw_share_state_key key;
    struct rw_share_state_value value = {.next_offset = -1};
    if (decode(&rw_share_state_key_desc, r->key, arena, &key) ||
        (r->value.p && decode(&rw_share_state_value_desc, r->value, arena, &value)))
        return RW_E_CORRUPT;
    *ret = (struct position){.group = key.group, .offset = value.next_offset};
    name_by_id(key.topic_id, key.partition, ret->partition);
    return RW_OK;
}

static bool has_key(const void *item, const void *key)
{
    const struct rw_slice a = ((const struct rw_restore_reader *)item)->key, *b = key;
    return a.n == b->n && memcmp(a.p, b->p, a.n) == 0;
}

static struct rw_restore_reader *add_reader(struct rw_restore_readers *all, struct rw_slice key,
                                            const struct position *p)
{
    const size_t name_n = strlen(p->partition) + 1;
    struct rw_restore_reader *r = rw_zalloc(sizeof(*r) + key.n + name_n + (size_t)p->group.n + 1);
    rw_assert_allocated(rw_map_put(&all->by_key, rw_hash(key.p, key.n), r));
    r->key = rw_slice(memcpy(r + 1, key.p, key.n), key.n);
    r->partition = memcpy((char *)(r + 1) + key.n, p->partition, name_n);
    r->group = memcpy(r->partition + name_n, p->group.p, (size_t)p->group.n);
    return r;
}

static int see_record(struct rw_restore_readers *all, const struct rw_record *record, bool is_queue,
                      struct rw_arena *arena)
{
    const struct rw_slice key = record->key;
    struct position p;
    if (key.n < 2 ||
        (is_queue ? rw_load_be16(key.p) != QUEUE_POSITION : rw_load_be16(key.p) > OFFSET_KEY_LAST))
        return RW_OK;
    rw_arena_reset(arena);
    const int rc = (is_queue ? decode_queue : decode_commit)(record, arena, &p);
    if (rc)
        return rc;
    struct rw_restore_reader *r = rw_map_get(&all->by_key, rw_hash(key.p, key.n), has_key, &key);
    if (!r)
        r = add_reader(all, key, &p);
    r->is_queue = is_queue;
    r->offset = p.offset;
    return RW_OK;
}

static int read_log(struct rw_restore_readers *all, const char *dir, bool is_queue,
                    struct rw_client_err *err)
{
    struct rw_replica_reader r;
    struct rw_records records = {0};
    struct rw_record record;
    struct rw_arena arena;
    rw_arena_init(&arena, 0);
    int rc = rw_replica_open_folder(&r, NULL, dir, err);
    r.end = rc ? 0 : rw_log_end(r.log);
    while (!rc && (rc = rw_replica_next(&r, err)) == 1) {
        rc = rw_records_open(&records, r.bytes.p, r.bytes.n);
        while (!rc && !rw_batch_is_control(&r.batch) &&
               (rc = rw_records_next(&records, &record)) == 1)
            rc = see_record(all, &record, is_queue, &arena);
    }
    rw_arena_deinit(&arena);
    rw_records_deinit(&records);
    rw_replica_close(&r);
    return rc ? rw_client_fail(err, rc, "%s: %s", dir, rw_code_text(rc)) : RW_OK;
}

static int by_partition(const void *left, const void *right)
{
    const struct rw_restore_reader *const *a = left, *const *b = right;
    const int order = strcmp((*a)->partition, (*b)->partition);
    return order ? order : strcmp((*a)->group, (*b)->group);
}

int rw_restore_readers_load(struct rw_restore_readers *all, const char *data_dir,
                            struct rw_client_err *err)
{
    struct log_names names;
    int failed = rw_log_names(data_dir, has_positions, &names);
    if (failed)
        return rw_client_fail(err, failed, "%s", rw_os_last_error());
    for (size_t i = 0; i < names.n; i++) {
        struct rw_path dir;
        if (rw_path_join(&dir, data_dir, names.at[i], NULL) || !rw_log_is_log_dir(dir.s))
            continue;
        const int rc = read_log(all, dir.s, is_queues(names.at[i]), err);
        failed = rc ? rc : failed;
    }
    rw_log_names_free(&names);
    all->sorted = rw_alloc_array(all->by_key.n + 1, sizeof(struct rw_restore_reader *));
    for (size_t at = 0; all->n < all->by_key.n;)
        all->sorted[all->n++] = rw_map_next(&all->by_key, &at);
    qsort(all->sorted, all->n, sizeof(struct rw_restore_reader *), by_partition);
    return failed;
}

void rw_restore_readers_deinit(struct rw_restore_readers *all)
{
    void *r;
    for (size_t at = 0; (r = rw_map_next(&all->by_key, &at));)
        rw_free(r);
    rw_map_deinit(&all->by_key);
    rw_free(all->sorted);
}

static size_t first_of(const struct rw_restore_readers *all, const char *partition)
{
    return RW_BISECT(i, all->n, strcmp(all->sorted[i]->partition, partition) < 0);
}

int64_t rw_restore_readers_beyond(const struct rw_restore_readers *all, const char *name,
                                  struct rw_uuid topic_id, int64_t end,
                                  void (*each)(void *arg, const struct rw_restore_reader *r),
                                  void *arg)
{
    char by_id[NAME_BYTES];
    const char *dash = strrchr(name, '-'), *names[] = {name, by_id};
    int64_t furthest = end;
    name_by_id(topic_id, dash ? (int32_t)strtol(dash + 1, NULL, 10) : -1, by_id);
    for (size_t k = 0; k < sizeof(names) / sizeof(*names); k++)
        for (size_t i = first_of(all, names[k]);
             i < all->n && strcmp(all->sorted[i]->partition, names[k]) == 0; i++) {
            const struct rw_restore_reader *r = all->sorted[i];
            if (r->offset > end)
                each(arg, r);
            furthest = r->offset > furthest ? r->offset : furthest;
        }
    return furthest;
}

static int append_empty_batch(struct rw_log *log, int64_t offset)
{
    struct rw_builder b;
    struct rw_slice batch;
    struct rw_append_info info;
    rw_builder_init(&b);
    rw_builder_reset(&b, rw_log_end(log));
    b.last_offset = offset - 1;
    b.leader_epoch = rw_log_latest_epoch(log);
    int rc = rw_builder_finish(&b, &batch);
    if (!rc) /* the bytes are the builder's own */
        rc = rw_log_append(log, (uint8_t *)(uintptr_t)batch.p, batch.n, &(struct rw_append_args){0},
                           &info);
    rw_builder_deinit(&b);
    return rc;
}

int rw_restore_skip_offsets(struct rw_log *log, int64_t offset)
{
    int rc = RW_OK;
    while (!rc && rw_log_end(log) < offset)
        rc = append_empty_batch(log, rw_min(offset, rw_log_end(log) + SPAN_MAX));
    return rc;
}
