/* Markers and the coordinators' records have the broker's time. Producers' batches do not: one is
 * late when its transaction was not open in that partition at the moment. */
#include "backup/create/moment.h"

#include <stdio.h>
#include "backup/manifest.h"
#include "base/assert.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/out_of_memory.h"
#include "log/segment/scan.h"
#include "wire/messages.h"

enum { ONGOING = 1, PREPARE_COMMIT, PREPARE_ABORT }; /* as stored */
enum { TRIES_MAX = 1000, PASS_NS = 2000000, SCAN_BYTES = 64 << 10 };

struct named {
    struct rw_str name;
};

struct log_end {
    struct named named;
    int64_t offset;
};

struct transaction {
    struct named named;
    int64_t producer_id, started_ms, updated_ms;
    int8_t status;
    struct rw_buf logs; /* their names, each between two line ends */
};

static bool has_name(const void *item, const void *name)
{
    return rw_str_eq(((const struct named *)item)->name, *(const struct rw_str *)name);
}

static void *find_named(const struct rw_map *map, struct rw_str name)
{
    return rw_map_get(map, rw_hash_str(name), has_name, &name);
}

static void *find_or_add(struct rw_map *map, struct rw_str name, size_t size)
{
    RW_ASSERT(name.p);
    struct named *item = find_named(map, name);
    if (item)
        return item;
    item = rw_zalloc(size + (size_t)name.n);
    rw_assert_allocated(rw_map_put(map, rw_hash_str(name), item));
    item->name = (struct rw_str){memcpy((char *)item + size, name.p, (size_t)name.n), name.n};
    return item;
}

void rw_moment_deinit(struct rw_moment *m)
{
    struct transaction *t;
    struct log_end *end;
    for (size_t at = 0; (t = rw_map_next(&m->transactions, &at));) {
        rw_buf_deinit(&t->logs);
        rw_free(t);
    }
    for (size_t at = 0; (end = rw_map_next(&m->logs, &at));)
        rw_free(end);
    rw_map_deinit(&m->transactions);
    rw_map_deinit(&m->logs);
    rw_map_deinit(&m->open);
}

static bool is_of_topic(const char *name, const char *topic)
{
    const size_t n = strlen(topic);
    return strncmp(name, topic, n) == 0 && name + n == strrchr(name, '-');
}

bool rw_moment_is_coordinators(const char *name)
{
    return is_of_topic(name, "__transaction_state");
}

bool rw_moment_has_own_times(const char *name)
{
    return is_of_topic(name, "__consumer_offsets") || is_of_topic(name, "__share_group_state");
}

void rw_moment_note_end(struct rw_moment *m, const char *name, int64_t end)
{
    struct log_end *noted = find_or_add(&m->logs, rw_str(name), sizeof(*noted));
    noted->offset = end;
}

int64_t rw_moment_end_of(const struct rw_moment *m, const char *name)
{
    const struct log_end *noted = find_named(&m->logs, rw_str(name));
    return noted ? noted->offset : 0;
}

/* ---- the coordinators ---- */

static void list_logs(struct transaction *t, const struct rw_transaction_log_value *v)
{
    for (int32_t i = 0; i < v->n_transaction_partitions; i++) {
        const struct rw_transaction_log_value_transaction_partition *p =
            &v->transaction_partitions[i];
        for (int32_t k = 0; k < p->n_partition_ids; k++)
            rw_buf_printf(&t->logs, "\n%.*s-%d\n", p->topic.n, p->topic.p, p->partition_ids[k]);
    }
}

static int apply_record(struct rw_moment *m, const struct rw_record *r, struct rw_arena *arena)
{
    struct rw_transaction_log_value v = {0};
    struct rw_reader reader;
    if (r->key.n < 2 || rw_load_be16(r->key.p) != 0)
        return RW_OK;
    if (r->value.p) {
        rw_arena_reset(arena);
        rw_reader_init(&reader, r->value.p, r->value.n, arena);
        const int16_t version = rw_read_i16(&reader);
        if (rw_transaction_log_value_read(&reader, version, &v))
            return RW_E_CORRUPT;
    }
    const struct rw_str key = {(const char *)r->key.p, (int32_t)r->key.n};
    struct transaction *t = find_or_add(&m->transactions, key, sizeof(*t));
    rw_buf_deinit(&t->logs);
    *t = (struct transaction){t->named, v.producer_id, v.transaction_start_timestamp_ms,
                              r->timestamp, .status = v.transaction_status};
    if (t->status >= ONGOING && t->status <= PREPARE_ABORT)
        list_logs(t, &v);
    return RW_OK;
}

int rw_moment_apply(struct rw_moment *m, const char *name, const struct rw_batch *b,
                    struct rw_slice bytes, struct rw_client_err *err)
{
    struct rw_records records = {0};
    struct rw_record r;
    struct rw_arena arena;
    if (b->max_timestamp >= m->ms)
        return 1;
    rw_arena_init(&arena, 0);
    int rc = rw_records_open(&records, bytes.p, bytes.n);
    while (!rc && (rc = rw_records_next(&records, &r)) == 1)
        rc = apply_record(m, &r, &arena);
    rw_records_deinit(&records);
    rw_arena_deinit(&arena);
    if (rc)
        return rw_client_fail(err, rc, "%s: %s", name, rw_code_text(rc));
    rw_moment_note_end(m, name, rw_batch_last_offset(b) + 1);
    if (b->max_timestamp > m->latest_ms)
        m->latest_ms = b->max_timestamp;
    return RW_OK;
}

/* If a transaction began and was decided within a millisecond, a marker of that time may be its own
 * or that of the one before. */
static bool is_ambiguous(const struct rw_moment *m)
{
    const struct transaction *t;
    for (size_t at = 0; (t = rw_map_next(&m->transactions, &at));)
        if (t->logs.n && t->status != ONGOING && t->started_ms == t->updated_ms)
            return true;
    return false;
}

static void list_open(struct rw_moment *m)
{
    struct transaction *t;
    for (size_t at = 0; (t = rw_map_next(&m->transactions, &at));)
        if (t->logs.n)
            rw_assert_allocated(rw_map_put(&m->open, rw_hash_int(0, t->producer_id), t));
    m->is_fixed = true;
}

int rw_moment_fix(struct rw_moment *m, int (*read_all)(void *arg), void *arg, rw_pause_fn *pause,
                  struct rw_client_err *err)
{
    int64_t before = -1;
    m->former_ms = m->ms;
    rw_map_deinit(&m->open);
    m->open = (struct rw_map){0};
    for (int tries = 0; tries < TRIES_MAX; tries++) {
        m->ms = INT64_MAX;
        int rc = read_all(arg);
        m->ms = m->latest_ms + 1;
        pause(PASS_NS); /* now the broker's clock has passed it */
        if (rc || (rc = read_all(arg)) != RW_OK)
            return rc;
        if (!is_ambiguous(m) || m->ms == before) { /* a marker that is stuck stays so */
            list_open(m);
            return RW_OK;
        }
        before = m->ms;
    }
    return rw_client_fail(err, RW_E_AGAIN,
                          "transactions complete too quickly to find a consistent point in time");
}

int64_t rw_moment_next_committing(const struct rw_moment *m, size_t *at)
{
    const struct transaction *t;
    while ((t = rw_map_next(&m->open, at)))
        if (t->status == PREPARE_COMMIT)
            return t->producer_id;
    return -1;
}

/* ---- the cut ---- */

void rw_cut_init(struct rw_cut *c, const struct rw_moment *m, const char *name)
{
    *c = (struct rw_cut){.moment = m,
                         .ends_at_floor = rw_moment_is_coordinators(name),
                         .has_own_times = rw_moment_has_own_times(name),
                         .floor = rw_moment_end_of(m, name),
                         .stranger = -1};
    (void)snprintf(c->name, sizeof(c->name), "\n%s\n", name);
}

void rw_cut_deinit(struct rw_cut *c)
{
    rw_map_deinit(&c->ended);
}

static bool has_producer(const void *item, const void *id)
{
    return ((const struct transaction *)item)->producer_id == *(const int64_t *)id;
}

static struct transaction *of_producer(const struct rw_map *map, int64_t id)
{
    return rw_map_get(map, rw_hash_int(0, id), has_producer, &id);
}

static bool includes(const struct transaction *t, const struct rw_cut *c)
{
    return t && memmem(t->logs.p, t->logs.n, c->name, strlen(c->name));
}

bool rw_cut_awaits_marker(const struct rw_cut *c, int64_t before_ms)
{
    const struct transaction *t;
    for (size_t at = 0; (t = rw_map_next(&c->moment->open, &at));)
        if (t->status != ONGOING && t->updated_ms < before_ms && includes(t, c))
            return true;
    return false;
}

bool rw_cut_see(struct rw_cut *c, const struct rw_batch *b)
{
    const bool is_new = b->base_offset >= c->floor, is_marker = rw_batch_is_control(b);
    if (c->ends_at_floor)
        return is_new;
    if (is_new && (is_marker || c->has_own_times) && b->max_timestamp >= c->moment->ms)
        return true;
    if (!(b->attributes & RW_ATTR_TRANSACTIONAL))
        return false;
    struct transaction *t = of_producer(&c->moment->open, b->producer_id);
    const bool is_open = includes(t, c) && !of_producer(&c->ended, b->producer_id);
    if (!is_marker) {
        if (is_new && !is_open && c->stranger < 0)
            c->stranger = b->base_offset;
        return false;
    }
    c->stranger = -1; /* all before an early marker is early */
    if (is_open && t->status != ONGOING && b->max_timestamp >= t->updated_ms)
        rw_assert_allocated(rw_map_put(&c->ended, rw_hash_int(0, t->producer_id), t));
    return false;
}

static int see_range(struct rw_cut *c, const struct rw_log_range *range, int64_t *at)
{
    struct rw_scan scan;
    int rc;
    rw_scan_init(&scan, range->file, range->at, range->at + range->n, NULL, SCAN_BYTES);
    while ((rc = rw_scan_next(&scan)) == 1 && (rc = rw_cut_see(c, &scan.batch)) == 0)
        *at = rw_batch_last_offset(&scan.batch) + 1;
    rw_scan_deinit(&scan);
    return rc;
}

static int find_late_batch(struct rw_cut *c, struct rw_log *log, int64_t *ret_offset)
{
    int64_t at = rw_cut_awaits_marker(c, INT64_MAX) || c->floor < rw_log_start(log)
                     ? rw_log_start(log)
                     : c->floor;
    int rc = RW_OK;
    while (rc == RW_OK && at < rw_log_end(log)) {
        struct rw_log_range range;
        if ((rc = rw_log_read(log, at, INT64_MAX, INT32_MAX, true, &range)) != RW_OK)
            return rc;
        const bool is_empty = range.n == 0;
        rc = is_empty ? RW_OK : see_range(c, &range, &at);
        rw_log_range_release(&range);
        if (is_empty)
            break;
    }
    if (rc >= 0)
        *ret_offset = c->stranger >= 0 ? c->stranger : rc == 1 ? at : rw_log_end(log);
    return rc < 0 ? rc : RW_OK;
}

int rw_moment_cut(const struct rw_moment *m, const char *name, struct rw_log *log, int64_t *ret_end)
{
    struct rw_cut c;
    int rc = RW_OK;
    rw_cut_init(&c, m, name);
    if (c.ends_at_floor || strcmp(name, RW_BACKUP_METADATA_LOG) == 0)
        *ret_end = c.ends_at_floor ? c.floor : rw_log_end(log);
    else
        rc = find_late_batch(&c, log, ret_end);
    rw_cut_deinit(&c);
    return rc;
}
