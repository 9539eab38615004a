/* See leader_drain.h. */
#include "meta/leader_drain.h"

static bool can_drain(const struct rw_roster *r, const struct rw_session *s)
{
    return s->drained_id >= 0 && !s->is_avoided &&
           rw_meta_is_active(rw_meta_broker(r->meta, s->id));
}

static bool is_awaited(const struct rw_roster *r, const struct rw_session *s)
{
    return s->drain_id > 0 && s->drained_id != s->drain_id && r->now_us < s->drain_deadline_us &&
           can_drain(r, s);
}

/* NULL: the record moves no leadership from one broker to another. */
static struct rw_session *replaced_leader(const struct rw_roster *r,
                                          const struct rw_meta_record *record)
{
    const struct rw_partition_change_record *change = record->m;
    if (record->type != RW_PARTITION_CHANGE_RECORD || change->leader < 0)
        return NULL;
    const struct rw_meta_partition *p =
        rw_meta_partition(r->meta, change->topic_id, change->partition_id);
    return p && p->leader != change->leader ? rw_session_of(r->sessions, p->leader) : NULL;
}

size_t rw_drain_defer_moves(const struct rw_roster *r, int64_t drain_id,
                            struct rw_meta_records *list)
{
    const size_t n_decided = list->n;
    list->n = 0;
    for (size_t i = 0; i < n_decided; i++) {
        struct rw_session *s = replaced_leader(r, &list->items[i]);
        if (s && s->drain_id == 0 && can_drain(r, s)) {
            s->drain_id = drain_id;
            s->drain_deadline_us = r->now_us + RW_DRAIN_TIMEOUT_US;
        }
        if (!s || !is_awaited(r, s))
            list->items[list->n++] = list->items[i];
    }
    return n_decided - list->n;
}

bool rw_drain_is_pending(const struct rw_roster *r)
{
    for (size_t i = 0; i < r->sessions->n; i++)
        if (is_awaited(r, &r->sessions->items[i]))
            return true;
    return false;
}

void rw_drain_end(const struct rw_roster *r)
{
    for (size_t i = 0; i < r->sessions->n; i++) {
        struct rw_session *s = &r->sessions->items[i];
        if (s->drain_id > 0) /* it is not caught up until it has applied the moves */
            s->changed_at = r->log_end;
        s->drain_id = 0;
    }
}
