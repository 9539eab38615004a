/* The collector's loop: scan, read, commit, wait. */
#include <poll.h>
#include "cli/collect/collect.h"
#include "cli/metrics_server.h"
#include "os/notify.h"

enum {
    ROUND_MS = 100,     /* at least, so that a busy file does not cost a sync for each line */
    COMMIT_MS = 250,    /* at most, while there is more to read */
    SCAN_MIN_MS = 1000, /* without an event ... */
    SCAN_MAX_MS = 30000,
    SCAN_SHARE = 500,      /* ... and so seldom that it takes this part of a core */
    EVENT_SCAN_SHARE = 10, /* the same after events */
    TICK_MS = 1000
};

struct loop {
    int64_t scan_ms, event_scan_ms, metrics_ms;
};

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static void read_clock(struct rw_collector *c)
{
    c->now_ms = rw_os_mono_ns() / 1000000;
}

static void scan_if_due(struct rw_collector *c, struct loop *l)
{
    if (c->now_ms < l->scan_ms && !(c->wants_scan && c->now_ms >= l->event_scan_ms))
        return;
    const int64_t cost_us = rw_collect_scan(c);
    const int64_t share = c->is_unsettled ? EVENT_SCAN_SHARE : SCAN_SHARE;
    const int64_t pause_ms = earlier(cost_us * share / 1000, SCAN_MAX_MS);
    read_clock(c);
    l->scan_ms =
        c->exits ? INT64_MAX : c->now_ms + (pause_ms > SCAN_MIN_MS ? pause_ms : SCAN_MIN_MS);
    l->event_scan_ms = c->now_ms + cost_us * EVENT_SCAN_SHARE / 1000;
}

/* The shipper starts once the topic exists: it would have it made without a search index. */
static void follow_topic(struct rw_collector *c)
{
    struct rw_collect_store *s = &c->store;
    struct rw_collect_rules rules;
    if (!rw_collect_topic_rules(c, &rules))
        return;
    s->is_dirty |= memcmp(&rules, &c->rules, sizeof(rules)) != 0;
    c->rules = rules;
    rw_collect_feed_rules(c);
    if (!s->shipper)
        rw_collect_fail(c, rw_lg_shipper_start(s->spool, &s->ship, &s->shipper));
}

/* A signal ends it early. */
static void wait_for_work(struct rw_collector *c, int64_t round_end_ms, int64_t until_ms)
{
    const struct rw_collect_child *journal = &c->journal.child;
    struct pollfd sources[] = {
        {c->watch.fd, POLLIN, 0},
        {journal->pid && !c->store.is_full ? journal->output : -1, POLLIN, 0}};
    read_clock(c);
    if (c->now_ms < round_end_ms && !rw_cli_interrupted())
        (void)poll(NULL, 0, (int)(round_end_ms - c->now_ms));
    read_clock(c);
    if (c->now_ms < until_ms && !rw_cli_interrupted())
        (void)poll(sources, 2, (int)earlier(until_ms - c->now_ms, TICK_MS));
}

/* With --exit: false when all is read and committed. */
static bool go_round(struct rw_collector *c, struct loop *l)
{
    read_clock(c);
    const int64_t began_ms = c->now_ms;
    follow_topic(c);
    rw_collect_take_events(c);
    scan_if_due(c, l);
    int64_t next_ms = rw_collect_read_journal(c);
    next_ms = earlier(next_ms, rw_collect_read_files(c));
    const bool has_more = next_ms <= c->now_ms && !c->store.is_full;
    if (!has_more || c->now_ms - c->store.committed_ms >= COMMIT_MS)
        rw_collect_commit(c);
    if (c->server && c->now_ms >= l->metrics_ms) {
        struct rw_buf text = {0};
        rw_collect_put_metrics(c, &text);
        rw_metrics_server_update(c->server, text);
        l->metrics_ms = c->now_ms + TICK_MS;
    }
    if (c->wants_scan)
        next_ms = earlier(next_ms, l->event_scan_ms);
    if (c->store.is_full)
        next_ms = c->now_ms;
    if (c->exits && next_ms == INT64_MAX)
        return false;
    if (!has_more)
        wait_for_work(c, began_ms + ROUND_MS, earlier(next_ms, l->scan_ms));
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
    return c->now_ms - d->since_ms > c->store.ship.request_timeout_us / 1000;
}

static int await_delivery(struct rw_collector *c, struct delivery *d)
{
    enum { LOOK_MS = 5 };
    while (rw_collect_waiting_lines(c) > 0 && !rw_cli_interrupted() && !is_stalled(c, d))
        (void)poll(NULL, 0, LOOK_MS);
    if (rw_cli_interrupted())
        return RW_EXIT_INTERRUPTED;
    if (rw_collect_waiting_lines(c) > 0 || c->store.is_full)
        return rw_cli_fail(c->cli, RW_EXIT_UNREACHABLE, "the next run sends them",
                           "not all lines could be sent; %lld wait in the spool",
                           (long long)rw_collect_waiting_lines(c));
    const struct rw_lg_ship_counts *counts = rw_lg_shipper_counts(c->store.shipper);
    return c->has_skipped || atomic_load(&counts->dead) || atomic_load(&counts->lost)
               ? RW_EXIT_PARTLY
               : RW_EXIT_OK;
}

int rw_collect_run(struct rw_collector *c)
{
    struct loop l = {0};
    struct delivery d = {.waiting = -1};
    read_clock(c);
    scan_if_due(c, &l);
    /* The spool's end is on record before anything is appended, and the files are open before a
     * broker is waited for. */
    c->store.is_dirty = true;
    rw_collect_commit(c);
    const int exit_code = c->failure ? RW_EXIT_OK : rw_collect_topic_open(c);
    if (exit_code != RW_EXIT_OK)
        return exit_code;
    rw_collect_feed_rules(c);
    rw_os_notify("READY=1");
    while (!c->failure && !rw_cli_interrupted() && !(c->exits && is_stalled(c, &d)) &&
           go_round(c, &l))
        ;
    rw_collect_commit(c);
    if (c->failure == RW_E_NOMEM)
        return rw_cli_out_of_memory(c->cli);
    if (c->failure)
        return rw_cli_fail(c->cli, RW_EXIT_FAILED, "the next start resumes from the last commit",
                           "the state in %s cannot be written: %s", c->state,
                           rw_code_text(c->failure));
    return c->exits ? await_delivery(c, &d) : RW_EXIT_OK;
}
