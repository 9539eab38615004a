/* See reader.h. */
#include "backup/create/reader.h"

#include <inttypes.h>
#include "base/assert.h"
#include "base/order.h"
#include "client/admin/retry.h"
#include "client/consumer.h"
#include "client/offsets.h"
#include "wire/error.h"

enum {
    EARLIEST_LOCAL = -4,
    FETCH_BYTES = 4 << 20,
    AHEAD_BYTES = 8 << 20, /* of all readers, plus one response */
    AHEAD_PARTITION_BYTES = 1 << 20,
    AHEAD_OFFSETS = 20000, /* a longer range is worth its own requests */
    AHEAD_US = 5000000     /* a quota or a slow bucket must not hold up the other partitions */
};

static int only_fatal(int rc)
{
    return rc == RW_E_CANCELED || rc == RW_E_NOMEM ? rc : RW_OK;
}

static struct rw_topic *cached_topic(const struct rw_partition_reader *r)
{
    struct rw_topic *t = r->topic ? rw_cluster_topic(r->admin->cluster, r->topic) : NULL;
    if (!t || r->partition >= t->n_partitions)
        return NULL;
    return rw_uuid_is_zero(t->id) || rw_uuid_eq(t->id, r->topic_id) ? t : NULL;
}

/* A copier may ask another broker than the command has, which may be behind. */
static int find_topic(const struct rw_partition_reader *r)
{
    const struct rw_admin *a = r->admin;
    struct rw_retry retry = rw_retry(a->cluster, RW_FOR_A_MOMENT);
    int rc = RW_OK;
    for (bool is_fresh = false; !rc && !cached_topic(r); is_fresh = true)
        rc = is_fresh && !rw_retry_again(&retry)
                 ? rw_client_fail(a->err, rw_retry_result(&retry, RW_E_NOT_FOUND),
                                  "a broker does not know it")
                 : rw_cluster_refresh(a->cluster, &r->topic, 1, false, a->err);
    return rc;
}

/* ---- offsets ---- */

struct lookups {
    bool is_brief;
    int n;
    struct rw_partition_reader *readers[RW_READERS_MAX];
    struct rw_offset_lookup at[RW_READERS_MAX];
};

static void add_lookup(struct lookups *l, struct rw_partition_reader *r)
{
    struct rw_topic *t = cached_topic(r);
    if (!t || (l->is_brief && t->partitions[r->partition].leader < 0))
        return;
    RW_ASSERT(l->n < RW_READERS_MAX);
    l->readers[l->n] = r;
    l->at[l->n++] = (struct rw_offset_lookup){t, r->partition, -1};
}

/* A brief lookup drops the readers that get no offset. */
static int look_up(struct lookups *l, int64_t timestamp)
{
    const int n = l->n;
    if (n == 0)
        return RW_OK;
    const struct rw_admin *a = l->readers[0]->admin;
    const int rc = rw_look_up_offsets(a->cluster, l->at, n, timestamp, false, l->is_brief, a->err);
    l->n = 0;
    for (int i = 0; i < n; i++)
        if (!l->is_brief || l->at[i].offset >= 0) {
            l->readers[l->n] = l->readers[i];
            l->at[l->n++] = l->at[i];
        }
    const bool has_no_tiers =
        timestamp == EARLIEST_LOCAL && a->err->kafka == RW_KERR_UNSUPPORTED_VERSION;
    return has_no_tiers ? only_fatal(rc) : rc;
}

/* The start is looked up after the local start, because retention may just have moved both. */
static int open_readers(struct lookups *l, enum rw_reader_bounds bounds)
{
    int rc = RW_OK;
    if (bounds == RW_READER_LOCAL_START) {
        rc = look_up(l, RW_OFFSET_EARLIEST); /* connects, which shows the brokers' versions */
        rc = rc ? rc : look_up(l, EARLIEST_LOCAL);
    }
    for (int i = 0; i < l->n; i++)
        l->readers[i]->first = l->at[i].offset;
    if (!rc && bounds != RW_READER_END)
        rc = look_up(l, RW_OFFSET_EARLIEST);
    for (int i = 0; i < l->n; i++)
        l->readers[i]->start = l->at[i].offset;
    rc = rc ? rc : look_up(l, RW_OFFSET_LATEST);
    for (int i = 0; !rc && i < l->n; i++) {
        struct rw_partition_reader *r = l->readers[i];
        r->end = l->at[i].offset;
        r->at = r->first = rw_max(r->start, rw_min(r->first, r->end));
        r->ahead_start = r->ahead_end = r->later_end = r->cursor_at = -1;
        r->is_open = true;
    }
    return rc;
}

int rw_readers_open(struct rw_partition_reader *all, int n, enum rw_reader_bounds bounds)
{
    struct lookups l = {.is_brief = true};
    for (int i = 0; i < n; i++)
        add_lookup(&l, &all[i]);
    return only_fatal(open_readers(&l, bounds));
}

int rw_partition_reader_open(struct rw_partition_reader *r, enum rw_reader_bounds bounds)
{
    struct lookups l = {0};
    const int rc = r->is_open ? RW_OK : find_topic(r);
    if (rc || r->is_open)
        return rc;
    add_lookup(&l, r);
    return open_readers(&l, bounds);
}

/* ---- reading ahead ---- */

static bool wants_read_ahead(const struct rw_partition_reader *r)
{
    return r->is_open && !r->has_read_ahead && r->at < r->end && r->end - r->at <= AHEAD_OFFSETS;
}

/* Returns whether that was the partition's last event. */
static bool keep_event(const struct rw_fetch_event *e, size_t *held)
{
    struct rw_partition_reader *r = e->partition->range.tag;
    r->has_read_ahead = true;
    if (e->kind == RW_FETCH_END)
        r->ahead_end = rw_max(r->ahead_end, e->partition->range.end);
    if (e->kind != RW_FETCH_BATCH)
        return true;
    rw_buf_add(&r->ahead, e->batch.bytes.p, e->batch.bytes.n);
    *held += e->batch.bytes.n;
    r->ahead_end = rw_batch_last_offset(&e->batch.header) + 1;
    if (r->ahead.n < AHEAD_PARTITION_BYTES)
        return false;
    rw_fetcher_pause(e->partition);
    return true;
}

/* Extends each reader's buffer towards the offset of its lookup. */
static int fill_buffers(const struct rw_admin *a, const struct lookups *l, size_t *held)
{
    const struct rw_fetcher_options options = {FETCH_BYTES, AHEAD_PARTITION_BYTES,
                                               .never_retries = true};
    const int64_t until_us = rw_cluster_now(a->cluster) + AHEAD_US;
    struct rw_fetcher *f = NULL;
    int n_active = 0, rc = rw_fetcher_new(a->cluster, &options, &f, a->err);
    for (int i = 0; !rc && i < l->n; i++) {
        struct rw_partition_reader *r = l->readers[i];
        const struct rw_fetch_range range = {cached_topic(r), r->partition, r->ahead_end,
                                             l->at[i].offset, r};
        struct rw_fetch_partition *p;
        if (range.topic && range.start < range.end) {
            rc = rw_fetcher_assign(f, &range, &p, a->err);
            n_active++;
        }
    }
    while (rc >= 0 && n_active > 0 && *held < AHEAD_BYTES) {
        const int64_t left_us = until_us - rw_cluster_now(a->cluster);
        if (left_us <= 0 || (rc = rw_fetcher_poll(f, left_us, a->err)) != 1)
            break;
        for (struct rw_fetch_event e; rw_fetcher_next_buffered(f, &e);)
            n_active -= keep_event(&e, held);
    }
    rw_fetcher_free(f);
    return only_fatal(rc);
}

int rw_readers_read_ahead(struct rw_partition_reader *all, int n)
{
    struct lookups wanted = {.is_brief = true}, complete = {.is_brief = true};
    size_t held = 0;
    for (int i = 0; i < n; i++)
        held += all[i].ahead.n;
    if (!wants_read_ahead(all) || held > AHEAD_BYTES / 2)
        return RW_OK;
    for (int i = 0; i < n; i++)
        if (wants_read_ahead(&all[i]))
            add_lookup(&wanted, &all[i]);
    for (int i = 0; i < wanted.n; i++) {
        struct rw_partition_reader *r = wanted.readers[i];
        r->ahead_start = r->ahead_end = r->at;
        wanted.at[i].offset = r->end;
    }
    int rc = fill_buffers(all->admin, &wanted, &held);
    for (int i = 0; i < wanted.n; i++) {
        struct rw_partition_reader *r = wanted.readers[i];
        r->has_read_ahead |= held < AHEAD_BYTES; /* only a lack of room earns a second try */
        if (r->ahead_end >= r->end && r->needs_later_end)
            add_lookup(&complete, r);
        /* The rest may be read hours later, when the tombstones for this part have expired. */
        if (r->ahead_end < r->end && r->is_compacted) {
            rw_buf_deinit(&r->ahead);
            r->ahead_end = -1;
        }
    }
    if (rc || (rc = look_up(&complete, RW_OFFSET_LATEST)) != RW_OK)
        return only_fatal(rc);
    for (int i = 0; i < complete.n; i++)
        complete.readers[i]->later_end = complete.at[i].offset;
    return fill_buffers(all->admin, &complete, &held);
}

/* ---- one reader ---- */

static bool next_buffered(struct rw_partition_reader *r)
{
    if (r->at < r->ahead_start || r->at >= r->ahead_end)
        return false;
    if (r->at != r->cursor_at)
        r->cursor = (struct rw_fetch_cursor){rw_slice(r->ahead.p, r->ahead.n), .skips_crcs = true};
    while (rw_fetch_cursor_next(&r->cursor, &r->batch) == 1)
        if (rw_batch_last_offset(&r->batch.header) >= r->at) {
            r->at = r->cursor_at = rw_batch_last_offset(&r->batch.header) + 1;
            return true;
        }
    r->at = r->ahead_end; /* compaction has left nothing here */
    r->cursor_at = -1;
    return false;
}

static int start_fetcher(struct rw_partition_reader *r)
{
    const struct rw_admin *a = r->admin;
    const struct rw_fetcher_options options = {.max_bytes = FETCH_BYTES};
    int rc = find_topic(r);
    const struct rw_fetch_range range = {cached_topic(r), r->partition, r->at, r->end, NULL};
    rc = rc ? rc : rw_fetcher_new(a->cluster, &options, &r->fetcher, a->err);
    return rc ? rc : rw_fetcher_assign(r->fetcher, &range, &r->assigned, a->err);
}

static void stop_fetcher(struct rw_partition_reader *r)
{
    rw_fetcher_free(r->fetcher);
    r->fetcher = NULL;
}

/* A broker's error costs only this partition, even a denial. Failed authentication ends the run. */
static int explain_failure(const struct rw_partition_reader *r)
{
    const int16_t kafka = r->assigned->kafka_error;
    const char *why = r->assigned->err.text;
    int code = r->assigned->err.code;
    if (rw_code_is_connection(code) || code == RW_E_NOT_FOUND || only_fatal(code))
        return code;
    if (code == RW_E_RANGE) {
        why = "it was deleted meanwhile";
    } else if (kafka) {
        why = rw_kerr_name(kafka);
        code = code == RW_E_CORRUPT ? code : RW_E_BROKER;
    }
    return rw_client_fail(r->admin->err, code, "cannot read offset %" PRId64 ": %s", r->at, why);
}

static int next_fetched(struct rw_partition_reader *r)
{
    int rc = RW_OK;
    r->later_end = -1;
    if (!r->fetcher)
        rc = start_fetcher(r);
    else if (r->at != r->fetcher_at || r->end != r->assigned->range.end)
        rw_fetcher_seek(r->assigned, r->at, r->end);
    r->fetcher_at = -1;
    if (rc)
        return rc;
    rc = rw_fetcher_next_batch(r->fetcher, &r->batch, r->admin->err);
    if (rc == 1)
        r->at = r->fetcher_at = rw_batch_last_offset(&r->batch.header) + 1;
    return rc < 0 && r->assigned->err.code ? explain_failure(r) : rc;
}

int rw_partition_reader_next(struct rw_partition_reader *r)
{
    RW_ASSERT(r->is_open);
    if (r->at < r->end && next_buffered(r))
        return r->batch.header.base_offset < r->end;
    return r->at < r->end ? next_fetched(r) : 0;
}

int rw_partition_reader_later_end(struct rw_partition_reader *r, int64_t *ret_end)
{
    if (r->later_end >= 0) {
        *ret_end = r->later_end;
        r->later_end = -1; /* it is older than the batches beyond `end` */
        return RW_OK;
    }
    stop_fetcher(r); /* which returns its connection */
    const int rc = find_topic(r);
    return rc ? rc
              : rw_list_offsets(r->admin->cluster, cached_topic(r), &r->partition, 1,
                                RW_OFFSET_LATEST, false, ret_end, r->admin->err);
}

void rw_partition_reader_close(struct rw_partition_reader *r)
{
    stop_fetcher(r);
    rw_buf_deinit(&r->ahead);
    r->is_open = false;
}
