/* See producers_memo.h. */
#include "log/write/producers_memo.h"

#include "base/mem.h"
#include "log/write/write.h"

struct last_marker {
    int64_t producer_id, sent_at, end;
};

struct rw_producers_memo {
    int64_t log_end, forgotten_below;
    size_t n;
    struct last_marker markers[];
};

static bool has_marker(const struct rw_producer *p)
{
    return p && p->marker_sent_at;
}

int rw_producers_memo_new(struct rw_log *log, struct rw_producers_memo **ret_memo)
{
    const struct rw_producers *ps = &log->write.producers;
    size_t n = 0;
    for (size_t i = 0; i < ps->cap; i++)
        n += has_marker(ps->slots[i]);
    if (n == 0 && ps->forgotten_below == 0) {
        *ret_memo = NULL;
        return RW_OK;
    }
    struct rw_producers_memo *memo = rw_zalloc(sizeof(*memo) + n * sizeof(memo->markers[0]));
    if (!memo)
        return RW_E_NOMEM;
    memo->log_end = rw_log_end(log);
    memo->forgotten_below = ps->forgotten_below;
    for (size_t i = 0; i < ps->cap; i++) {
        const struct rw_producer *p = ps->slots[i];
        if (has_marker(p))
            memo->markers[memo->n++] =
                (struct last_marker){p->id, p->marker_sent_at, p->marker_end};
    }
    *ret_memo = memo;
    return RW_OK;
}

void rw_producers_memo_apply(const struct rw_producers_memo *memo, struct rw_log *log)
{
    if (rw_log_end(log) != memo->log_end)
        return;
    log->write.producers.forgotten_below = memo->forgotten_below;
    for (const struct last_marker *m = memo->markers; m < memo->markers + memo->n; m++) {
        struct rw_producer *p = rw_producers_find(&log->write.producers, m->producer_id);
        if (!p)
            continue;
        p->marker_sent_at = m->sent_at;
        p->marker_end = m->end;
    }
}
