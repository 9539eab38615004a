/* Lag in records from ListOffsets; in time from reading the first unread record. */
#include "client/lag.h"

#include <stdlib.h>
#include "client/consumer.h"
#include "client/offsets.h"
#include "wire/error.h"

#define PEEK_PARTITIONS 64 /* in one fetch */
#define PEEK_BYTES      (16 << 10)
#define PEEK_WAIT_US    2000
#define PEEKING_US      10000000 /* in all; then the rest stays unknown */

static bool has_leader(const struct rw_topic *t, int32_t partition)
{
    return t && t->error == 0 && partition >= 0 && partition < t->n_partitions &&
           t->partitions[partition].leader >= 0;
}

int rw_positions_learn_topics(struct rw_cluster *c, const struct rw_positions *list,
                              struct rw_arena *arena, struct rw_client_err *err)
{
    const char **names = rw_arena_array(arena, (size_t)list->n + 1, sizeof(*names));
    int n = 0;
    if (!names)
        return rw_client_no_memory(err);
    for (int i = 0; i < list->n; i += rw_positions_of_topic(list, i))
        if (!rw_cluster_topic(c, list->v[i].topic))
            names[n++] = list->v[i].topic;
    return n ? rw_cluster_refresh(c, names, n, false, err) : RW_OK;
}

int rw_positions_complete_topics(struct rw_cluster *c, struct rw_positions *list,
                                 struct rw_arena *arena, struct rw_client_err *err)
{
    const struct rw_positions had = *list;
    const int rc = rw_positions_learn_topics(c, list, arena, err);
    for (int i = 0; rc == RW_OK && i < had.n; i += rw_positions_of_topic(&had, i)) {
        const struct rw_str name = rw_str(had.v[i].topic);
        const struct rw_topic *t = rw_cluster_topic(c, name.p);
        for (int32_t k = 0; t && k < t->n_partitions; k++)
            if (!rw_positions_find(&had, name, k) && !rw_positions_add(list, arena, name, k))
                return rw_client_no_memory(err);
    }
    rw_positions_sort(list);
    return rc;
}

static int look_up_all(struct rw_cluster *c, const struct rw_positions *list, int64_t timestamp,
                       bool read_committed, bool briefly, struct rw_arena *arena,
                       int64_t **ret_offsets, struct rw_client_err *err)
{
    int64_t *offsets = rw_arena_array(arena, (size_t)list->n + 1, sizeof(*offsets));
    struct rw_offset_lookup *asked = rw_arena_array(arena, (size_t)list->n + 1, sizeof(*asked));
    struct rw_topic *t = NULL;
    int n = 0, rc = offsets && asked ? rw_positions_learn_topics(c, list, arena, err)
                                     : rw_client_no_memory(err);
    for (int i = 0; rc == RW_OK && i < list->n; i++) {
        const struct rw_position *p = &list->v[i];
        t = t && strcmp(t->name, p->topic) == 0 ? t : rw_cluster_topic(c, p->topic);
        offsets[i] = has_leader(t, p->partition) ? n : -1; /* for now, its place in `asked` */
        if (offsets[i] >= 0)
            asked[n++] = (struct rw_offset_lookup){t, p->partition, -1};
    }
    if (rc == RW_OK)
        rc = rw_look_up_offsets(c, asked, n, timestamp, read_committed, briefly, err);
    for (int i = 0; rc == RW_OK && i < list->n; i++)
        offsets[i] = offsets[i] < 0 ? -1 : asked[offsets[i]].offset;
    if (rc == RW_OK)
        *ret_offsets = offsets;
    return rc;
}

int rw_positions_look_up(struct rw_cluster *c, const struct rw_positions *list, int64_t timestamp,
                         struct rw_arena *arena, int64_t **ret_offsets, struct rw_client_err *err)
{
    return look_up_all(c, list, timestamp, false, false, arena, ret_offsets, err);
}

int rw_positions_look_up_briefly(struct rw_cluster *c, const struct rw_positions *list,
                                 int64_t timestamp, bool read_committed, struct rw_arena *arena,
                                 int64_t **ret_offsets, struct rw_client_err *err)
{
    return look_up_all(c, list, timestamp, read_committed, true, arena, ret_offsets, err);
}

/* A first unread record that has to be looked at. */
struct peek {
    const struct rw_position *position;
    struct rw_offset_lag *lag;
    int round; /* a fetch takes one offset of each partition */
};

/* Reads one record of each partition; peeks[i] is the consumer's partition i. */
static int read_first_records(struct rw_cluster *c, struct rw_consumer *consumer,
                              const struct peek *peeks, int64_t until_us, struct rw_client_err *err)
{
    for (int left = rw_consumer_count(consumer); left > 0 && rw_cluster_now(c) < until_us;) {
        struct rw_consumed r;
        int rc = rw_consumer_next(consumer, PEEK_WAIT_US, &r, err);
        if (rc < 0)
            return rc;
        if (rc > 0) {
            int64_t now = rw_wall_ms(c->env->clock), then = r.record.timestamp;
            peeks[r.i].lag->ms = then < 0 ? -1 : then < now ? now - then : 0;
            rw_consumer_pause(consumer, r.i);
            left--;
        }
        for (int i = 0; i < rw_consumer_count(consumer); i++) {
            const struct rw_consumer_partition *p = rw_consumer_partition(consumer, i);
            if (p->paused || (!p->error && p->position < peeks[i].lag->end))
                continue;
            peeks[i].lag->ms = p->error ? -1 : 0; /* only transaction markers were left */
            rw_consumer_pause(consumer, i);
            left--;
        }
    }
    return RW_OK;
}

/* What cannot be read leaves the time unknown: retention came between, or a batch is damaged. */
static int measure_time(struct rw_cluster *c, const struct peek *peeks, int n, int64_t until_us,
                        struct rw_client_err *err)
{
    struct rw_consumer_options options;
    struct rw_consumer *consumer;
    int rc = RW_OK;
    rw_consumer_options_init(&options);
    options.max_wait_ms = 0;
    options.partition_max_bytes = PEEK_BYTES;
    if (rw_consumer_new(c, &options, &consumer) != RW_OK)
        return rw_client_no_memory(err);
    for (int i = 0; rc == RW_OK && i < n; i++)
        rc = rw_consumer_assign(consumer, peeks[i].position->topic, peeks[i].position->partition,
                                peeks[i].lag->end - peeks[i].lag->records, err);
    if (rc == RW_OK)
        rc = read_first_records(c, consumer, peeks, until_us, err);
    rw_consumer_free(consumer);
    return rc == RW_E_NOMEM || rc == RW_E_CANCELED ? rc : RW_OK;
}

static bool is_same_partition(const struct rw_position *a, const struct rw_position *b)
{
    return a->partition == b->partition && strcmp(a->topic, b->topic) == 0;
}

static int by_round(const void *left, const void *right)
{
    const struct peek *a = left, *b = right;
    return a->round != b->round ? a->round - b->round : (a->lag > b->lag) - (a->lag < b->lag);
}

static int measure_times(struct rw_cluster *c, const struct rw_positions *list,
                         struct rw_offset_lag *lags, struct peek *peeks, struct rw_client_err *err)
{
    const int64_t half_us = rw_cluster_request_us(c) / 2;
    const int64_t until_us = rw_cluster_now(c) + (half_us < PEEKING_US ? half_us : PEEKING_US);
    int n = 0, rc = RW_OK;
    for (int i = 0; i < list->n; i++) {
        const bool repeats = n > 0 && is_same_partition(peeks[n - 1].position, &list->v[i]);
        if (lags[i].records <= 0 || (repeats && peeks[n - 1].lag->records == lags[i].records))
            continue;
        peeks[n] = (struct peek){&list->v[i], &lags[i], repeats ? peeks[n - 1].round + 1 : 0};
        n++;
    }
    qsort(peeks, (size_t)n, sizeof(*peeks), by_round);
    for (int i = 0, k; rc == RW_OK && i < n && rw_cluster_now(c) < until_us; i += k) {
        for (k = 1; i + k < n && k < PEEK_PARTITIONS && peeks[i + k].round == peeks[i].round;)
            k++;
        rc = measure_time(c, peeks + i, k, until_us, err);
    }
    for (int i = 1; i < list->n; i++)
        if (is_same_partition(&list->v[i - 1], &list->v[i]) &&
            lags[i - 1].records == lags[i].records)
            lags[i].ms = lags[i - 1].ms;
    return rc;
}

int rw_positions_lag(struct rw_cluster *c, const struct rw_positions *list, struct rw_arena *arena,
                     struct rw_offset_lag **ret_lags, struct rw_client_err *err)
{
    struct rw_offset_lag *lags = rw_arena_array(arena, (size_t)list->n + 1, sizeof(*lags));
    struct peek *peeks = rw_arena_array(arena, (size_t)list->n + 1, sizeof(*peeks));
    int64_t *starts = NULL, *ends = NULL;
    if (!lags || !peeks)
        return rw_client_no_memory(err);
    int rc = rw_positions_look_up_briefly(c, list, RW_OFFSET_EARLIEST, false, arena, &starts, err);
    if (rc == RW_OK)
        rc = rw_positions_look_up_briefly(c, list, RW_OFFSET_LATEST, false, arena, &ends, err);
    for (int i = 0; rc == RW_OK && i < list->n; i++) {
        const int64_t records = rw_lag(list->v[i].offset, starts[i], ends[i]);
        lags[i] = (struct rw_offset_lag){starts[i], ends[i], records, records == 0 ? 0 : -1,
                                         rw_lag_deleted(list->v[i].offset, starts[i])};
    }
    if (rc == RW_OK)
        rc = measure_times(c, list, lags, peeks, err);
    if (rc == RW_OK)
        *ret_lags = lags;
    return rc;
}
