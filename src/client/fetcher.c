/* The fetcher's partitions, and the delivery of what is buffered. See fetcher.h. */
#include "client/fetcher_private.h"

#include "base/assert.h"
#include "base/mem.h"
#include "client/old_format.h"

enum { ARENA_BYTES = 64 << 20 };

int rw_fetcher_new(struct rw_cluster *cluster, const struct rw_fetcher_options *options,
                   struct rw_fetcher **ret_fetcher, struct rw_client_err *err)
{
    struct rw_fetcher *f = rw_alloc(sizeof(*f));
    if (!f)
        return rw_client_no_memory(err);
    *f = (struct rw_fetcher){cluster, *options, .refresh_at_us = INT64_MAX};
    rw_list_init(&f->paused);
    rw_list_init(&f->unrouted);
    rw_list_init(&f->ready);
    rw_list_init(&f->brokers);
    rw_arena_init(&f->response, ARENA_BYTES);
    rw_arena_init(&f->scratch, ARENA_BYTES);
    *ret_fetcher = f;
    return RW_OK;
}

void rw_fetcher_free(struct rw_fetcher *f)
{
    if (!f)
        return;
    RW_LIST_EACH_SAFE (it, later, &f->brokers) {
        struct rw_fetch_broker *b = rw_fetch_broker_of(it);
        struct rw_node *node = rw_cluster_node(f->cluster, b->node);
        if (node && !node->conn && b->conn && b->conn->sent_n == 0)
            node->conn = b->conn;
        else
            rw_conn_close(b->conn);
        rw_list_push_all(&f->paused, &b->partitions);
        rw_free(b);
    }
    rw_list_push_all(&f->paused, &f->unrouted);
    RW_LIST_EACH_SAFE (it, later, &f->paused)
        rw_free(rw_fetch_state_of(it));
    rw_conn_close(f->broken);
    rw_arena_deinit(&f->response);
    rw_arena_deinit(&f->scratch);
    rw_free(f);
}

void rw_fetcher_set_max_bytes(struct rw_fetcher *f, int32_t max_bytes)
{
    f->options.max_bytes = max_bytes;
}

/* ---- assignment ---- */

static struct rw_fetch_state *state_of(struct rw_fetch_partition *p)
{
    return RW_CONTAINER(p, struct rw_fetch_state, pub);
}

int rw_fetcher_assign(struct rw_fetcher *f, const struct rw_fetch_range *range,
                      struct rw_fetch_partition **ret_partition, struct rw_client_err *err)
{
    const struct rw_topic *t = range->topic;
    if (range->partition < 0 || range->partition >= t->n_partitions)
        return rw_client_fail(err, RW_E_NOT_FOUND, "topic %s has no partition %d (it has %d)",
                              t->name, range->partition, t->n_partitions);
    struct rw_fetch_state *p = rw_alloc(sizeof(*p));
    if (!p)
        return rw_client_no_memory(err);
    *p = (struct rw_fetch_state){.pub.range = *range, .fetcher = f, .topic_id = t->id};
    p->pub.high_watermark = p->pub.last_stable_offset = p->pub.log_start_offset = -1;
    rw_list_init(&p->link);
    rw_list_init(&p->ready);
    rw_fetcher_seek(&p->pub, range->start, range->end);
    *ret_partition = &p->pub;
    return RW_OK;
}

static void drop_buffered(struct rw_fetch_state *p)
{
    rw_list_remove(&p->ready);
    p->batches = (struct rw_fetch_cursor){0};
}

void rw_fetcher_pause(struct rw_fetch_partition *p)
{
    drop_buffered(state_of(p));
    rw_fetcher_detach(state_of(p), &state_of(p)->fetcher->paused);
}

void rw_fetcher_seek(struct rw_fetch_partition *p, int64_t start, int64_t end)
{
    struct rw_fetch_state *s = state_of(p);
    drop_buffered(s);
    rw_fetcher_detach(s, &s->fetcher->unrouted);
    p->range.start = p->position = s->fetch_at = start;
    p->range.end = end;
    p->err.code = RW_OK;
    s->is_finished = false;
    s->failures = s->timeouts = 0;
    s->damaged_since_us = 0;
    if (rw_fetch_has_end(s) && start >= end)
        rw_fetcher_finish(s, NULL);
}

void rw_fetcher_remove(struct rw_fetch_partition *p)
{
    if (!p)
        return;
    rw_fetcher_pause(p);
    rw_list_remove(&state_of(p)->link);
    rw_free(state_of(p));
}

/* ---- delivery ---- */

static struct rw_fetch_state *first_ready(const struct rw_fetcher *f)
{
    return rw_list_empty(&f->ready) ? NULL
                                    : RW_CONTAINER(f->ready.next, struct rw_fetch_state, ready);
}

static void end_delivery(struct rw_fetch_state *p)
{
    RW_ASSERT(p->fetch_at >= p->pub.position);
    p->pub.position = p->fetch_at;
    drop_buffered(p);
}

struct rw_fetch_partition *rw_fetcher_take(struct rw_fetcher *f,
                                           struct rw_fetch_cursor *ret_batches)
{
    struct rw_fetch_state *p = first_ready(f);
    if (!p)
        return NULL;
    *ret_batches = p->batches;
    end_delivery(p);
    return &p->pub;
}

static bool next_batch(struct rw_fetch_state *p, struct rw_fetched_batch *ret_batch)
{
    const int64_t end = p->pub.range.end;
    int rc = 0;
    while (p->pub.position < end && (rc = rw_fetch_cursor_next(&p->batches, ret_batch)) == 1) {
        if (ret_batch->header.base_offset >= end) {
            p->pub.position = end;
        } else if (rw_batch_last_offset(&ret_batch->header) >= p->pub.position) {
            p->pub.position = rw_batch_last_offset(&ret_batch->header) + 1;
            return true;
        }
    }
    if (rc < 0) {
        struct rw_client_err why;
        rw_client_fail(&why, rc, "%s",
                       rc == RW_E_UNSUPPORTED ? RW_OLD_FORMAT_TEXT : "the batch is corrupt");
        rw_fetcher_finish(p, &why);
    }
    if (rc < 0 || p->pub.position >= end)
        p->fetch_at = p->pub.position; /* the remaining batches are not delivered */
    return false;
}

bool rw_fetcher_next_buffered(struct rw_fetcher *f, struct rw_fetch_event *ret_event)
{
    for (struct rw_fetch_state *p; (p = first_ready(f));) {
        ret_event->partition = &p->pub;
        ret_event->kind = RW_FETCH_BATCH;
        if (next_batch(p, &ret_event->batch))
            return true;
        end_delivery(p);
        ret_event->kind = p->pub.err.code ? RW_FETCH_ERROR : RW_FETCH_END;
        if (p->is_finished)
            return true;
    }
    return false;
}

static bool is_all_paused(const struct rw_fetcher *f)
{
    RW_LIST_EACH (it, &f->brokers)
        if (!rw_list_empty(&rw_fetch_broker_of(it)->partitions))
            return false;
    return rw_list_empty(&f->unrouted);
}

int rw_fetcher_next(struct rw_fetcher *f, struct rw_fetch_event *ret_event,
                    struct rw_client_err *err)
{
    while (!rw_fetcher_next_buffered(f, ret_event)) {
        if (is_all_paused(f))
            return 0;
        const int rc = rw_fetcher_poll(f, f->cluster->options.request_timeout_us, err);
        if (rc < 0)
            return rc;
    }
    if (ret_event->kind != RW_FETCH_ERROR)
        return 1;
    *err = ret_event->partition->err;
    return err->code == RW_E_CANCELED || err->code == RW_E_NOMEM ? err->code : 1;
}

int rw_fetcher_next_batch(struct rw_fetcher *f, struct rw_fetched_batch *ret_batch,
                          struct rw_client_err *err)
{
    struct rw_fetch_event event;
    const int rc = rw_fetcher_next(f, &event, err);
    if (rc != 1)
        return rc;
    if (event.kind != RW_FETCH_BATCH)
        return event.partition->err.code;
    *ret_batch = event.batch;
    return 1;
}
