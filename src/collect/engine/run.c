/* The collector's life: it opens, runs a loop (scan, read, commit, wait), and closes. */
#include <poll.h>
#include "base/mem.h"
#include "base/order.h"
#include "collect/engine/collect.h"
#include "os/machine.h"
#include "os/notify.h"
#include "os/socket_out.h"

enum {
    ROUND_MS = 100,     /* at least, so that a busy file does not cost a sync for each line */
    COMMIT_MS = 250,    /* at most, while there is more to read */
    SCAN_MIN_MS = 1000, /* without an event ... */
    SCAN_MAX_MS = 30000,
    SCAN_SHARE = 500,      /* ... and so seldom that it takes this part of a core */
    EVENT_SCAN_SHARE = 10, /* the same after events */
    TICK_MS = 1000,
    OTHER_FILES = 128, /* descriptors for the spool, folders and connections */
    BREAKER_FAILURES = 5,
    RETRY_MAX_US = 3000000
};

/* A broker's defaults, until it has told better. */
static const struct rw_collect_rules usual_rules = {.retention_ms = 7 * 86400000LL,
                                                    .before_max_ms = INT64_MAX,
                                                    .after_max_ms = 3600000,
                                                    .batch_bytes_max = 1000000};

struct loop {
    int64_t scan_ms, event_scan_ms, metrics_ms;
};

static void read_clock(struct rw_collector *c)
{
    c->now_ms = rw_os_mono_ns() / 1000000;
}

static bool should_stop(const struct rw_collector *c)
{
    return c->o.should_stop(c->o.arg);
}

/* A host's lines keep to one partition while the shipper lives. */
static int prepare_output(struct rw_collector *c)
{
    struct rw_collect_store *s = &c->store;
    for (int i = 0; i <= RW_ROUTE_TOPICS_MAX; i++) {
        struct rw_builder *b = &s->outlets[i].builder;
        b->codec = c->o.codec;
        b->level = c->o.codec == RW_CODEC_ZSTD ? 1 : RW_LEVEL_DEFAULT;
        rw_builder_reset(b, 0);
    }
    s->ship = (struct rw_lg_ship_options){.client_id = "rollway-collect",
                                          .security = c->o.security,
                                          .target = RW_LG_BY_THREAD,
                                          .acks = -1,
                                          .request_timeout_us = c->o.timeout_ms * 1000,
                                          .breaker_failures = BREAKER_FAILURES,
                                          .retry_max_us = RETRY_MAX_US,
                                          .keeps_dead_letters = true,
                                          .creates_no_topic = true,
                                          .report = c->o.note,
                                          .report_arg = c->o.arg,
                                          .routed_from = c->o.topic};
    snprintf(s->ship.service, sizeof(s->ship.service), "%.63s", c->host);
    if ((size_t)snprintf(s->ship.brokers, sizeof(s->ship.brokers), "%s", c->o.brokers) >=
        sizeof(s->ship.brokers))
        return rw_collect_give_up(c, RW_E_INVAL, NULL,
                                  "--brokers is too long: a few bootstrap brokers are enough");
    return RW_OK;
}

static int open_to_collect(struct rw_collector *c)
{
    c->open_max = rw_os_files_max() - OTHER_FILES;
    rw_os_host_name(c->host, sizeof(c->host));
    int rc = prepare_output(c);
    if (!rc)
        rc = rw_collect_feed_open(c);
    return rc ? rc : rw_collect_lock_state(c);
}

static int open_to_look(struct rw_collector *c)
{
    const int rc = rw_collect_load_state(c);
    if (!rc)
        (void)rw_collect_scan(c);
    return rc ? rc : c->failure ? RW_E_NOMEM : RW_OK;
}

int rw_collector_open(const struct rw_collect_options *o, struct rw_collector **ret_c)
{
    struct rw_collector *c = rw_zalloc(sizeof(*c));
    c->o = *o;
    c->rules = usual_rules;
    c->watch.fd = -1;
    for (int i = 0; i <= RW_ROUTE_TOPICS_MAX; i++)
        rw_builder_init(&c->store.outlets[i].builder);
    read_clock(c);
    const int rc = o->only_looks ? open_to_look(c) : open_to_collect(c);
    if (rc)
        rw_collector_close(c);
    else
        *ret_c = c;
    return rc;
}

/* ---- the loop ---- */

static void scan_if_due(struct rw_collector *c, struct loop *l)
{
    if (c->now_ms < l->scan_ms && !(c->wants_scan && c->now_ms >= l->event_scan_ms))
        return;
    const int64_t cost_us = rw_collect_scan(c);
    const int64_t share = c->is_unsettled ? EVENT_SCAN_SHARE : SCAN_SHARE;
    const int64_t pause_ms = rw_min(cost_us * share / 1000, SCAN_MAX_MS);
    read_clock(c);
    l->scan_ms =
        c->o.exits ? INT64_MAX : c->now_ms + (pause_ms > SCAN_MIN_MS ? pause_ms : SCAN_MIN_MS);
    l->event_scan_ms = c->now_ms + cost_us * EVENT_SCAN_SHARE / 1000;
}

/* The shipper starts once the topic exists: it would have it made without a search index. And lines
 * that were read without knowing the routes have to be committed to their topics first. */
static int follow_topic(struct rw_collector *c)
{
    struct rw_collect_store *s = &c->store;
    struct rw_collect_rules rules;
    struct rw_collect_routes routes = {0};
    const bool is_reached = rw_collect_topic_rules(c, &rules, &routes);
    const int rc = is_reached ? rw_collect_take_rules(c, rules, &routes) : RW_OK;
    rw_buf_deinit(&routes.text);
    if (is_reached && !rc && !c->failure && !s->shipper && !s->spool_start)
        rw_collect_fail(c, rw_lg_shipper_start(s->spool, &s->ship, &s->shipper));
    return rc;
}

/* A signal ends it early. */
static void wait_for_work(struct rw_collector *c, int64_t round_end_ms, int64_t until_ms)
{
    const struct rw_collect_child *journal = &c->journal.child;
    struct pollfd sources[] = {
        {c->watch.fd, POLLIN, 0},
        {journal->pid && !rw_collect_is_paused(c) ? journal->output : -1, POLLIN, 0}};
    read_clock(c);
    if (c->now_ms < round_end_ms && !should_stop(c))
        (void)poll(NULL, 0, (int)(round_end_ms - c->now_ms));
    read_clock(c);
    if (c->now_ms < until_ms && !should_stop(c))
        (void)poll(sources, 2, (int)rw_min(until_ms - c->now_ms, TICK_MS));
}

/* With --exit: false when all is read and committed. */
static bool go_round(struct rw_collector *c, struct loop *l)
{
    read_clock(c);
    const int64_t began_ms = c->now_ms;
    rw_collect_take_events(c);
    scan_if_due(c, l);
    int64_t next_ms = rw_collect_read_journal(c);
    next_ms = rw_min(next_ms, rw_collect_read_files(c));
    const bool has_more = next_ms <= c->now_ms && !rw_collect_is_paused(c);
    if (!has_more || c->now_ms - c->store.committed_ms >= COMMIT_MS)
        rw_collect_commit(c);
    if (c->o.metrics && c->now_ms >= l->metrics_ms) {
        struct rw_buf text = {0};
        rw_collect_put_metrics(c, &text);
        c->o.metrics(c->o.arg, text);
        l->metrics_ms = c->now_ms + TICK_MS;
    }
    if (c->wants_scan)
        next_ms = rw_min(next_ms, l->event_scan_ms);
    if (rw_collect_is_paused(c))
        next_ms = c->now_ms;
    if (c->o.exits && next_ms == INT64_MAX)
        return false;
    if (!has_more)
        wait_for_work(c, began_ms + ROUND_MS, rw_min(next_ms, l->scan_ms));
    return true;
}

/* ---- --exit ---- */

struct delivery {
    int64_t waiting, since_ms;
};

static bool is_stalled(struct rw_collector *c, struct delivery *d)
{
    const int64_t waiting = rw_collect_waiting_lines(c);
    read_clock(c);
    if (waiting != d->waiting || (waiting == 0 && !c->store.is_full))
        *d = (struct delivery){waiting, c->now_ms};
    return c->now_ms - d->since_ms > c->o.timeout_ms;
}

static int await_delivery(struct rw_collector *c, struct delivery *d, bool *ret_is_partial)
{
    enum { LOOK_MS = 5 };
    while (rw_collect_waiting_lines(c) > 0 && !should_stop(c) && !is_stalled(c, d))
        (void)poll(NULL, 0, LOOK_MS);
    if (should_stop(c))
        return RW_E_CANCELED;
    if (rw_collect_waiting_lines(c) > 0 || c->store.is_full)
        return rw_collect_give_up(c, RW_E_TIMEOUT, "the next run sends them",
                                  "not all lines could be sent; %lld wait in the spool",
                                  (long long)rw_collect_waiting_lines(c));
    const struct rw_lg_ship_counts *counts = rw_lg_shipper_counts(c->store.shipper);
    *ret_is_partial = c->has_skipped || atomic_load(&counts->dead) || atomic_load(&counts->lost);
    return RW_OK;
}

int rw_collector_run(struct rw_collector *c, struct rw_cluster *cluster, bool *ret_is_partial)
{
    struct loop l = {0};
    struct delivery d = {.waiting = -1};
    int rc = rw_collect_load_state(c);
    if (rc || (rc = rw_collect_open_spool(c)) || (rc = rw_collect_routes_open(c)))
        return rc;
    if (!c->o.exits)
        rw_collect_watch_open(c);
    read_clock(c);
    scan_if_due(c, &l);
    /* The spool's end is on record before anything is appended, and the files are open before a
     * broker is waited for. */
    c->store.is_dirty = true;
    rw_collect_commit(c);
    if (!c->failure && (rc = rw_collect_topic_open(c, cluster)))
        return rc;
    rw_os_notify("READY=1");
    while (!c->failure && !should_stop(c) && !(c->o.exits && is_stalled(c, &d)) &&
           !(rc = follow_topic(c)) && go_round(c, &l))
        ;
    if (rc)
        return rc;
    rw_collect_commit(c);
    if (c->failure == RW_E_NOMEM)
        return RW_E_NOMEM;
    if (c->failure)
        return rw_collect_give_up(c, RW_E_IO, "the next start resumes from the last commit",
                                  "the state in %s cannot be written: %s", c->o.state,
                                  rw_code_text(c->failure));
    *ret_is_partial = false;
    return c->o.exits ? await_delivery(c, &d, ret_is_partial) : RW_OK;
}

void rw_collector_close(struct rw_collector *c)
{
    rw_collect_topic_close(c);
    rw_collect_journal_close(c);
    rw_collect_watch_close(c);
    rw_collect_free_trails(c);
    rw_collect_close_store(c);
    rw_collect_lines_deinit(&c->lines);
    rw_collect_jobs_free(c->jobs);
    rw_ingest_deinit(&c->routing.in);
    rw_buf_deinit(&c->routing.routes.text);
    rw_map_deinit(&c->told);
    rw_buf_deinit(&c->earlier_patterns);
    rw_buf_deinit(&c->bytes);
    rw_free(c);
}
