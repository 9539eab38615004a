/* Who holds which record. When a lock ends, its outcome goes to the stored entry (pages.c). */
#include "share/state.h"

#include "base/mem.h"

enum { READ_ERROR_PAUSE_MS = 1000 };

/* ---- acquiring ---- */

static size_t choose_records(struct rw_machine *m, struct rw_share_queue *q, size_t most,
                             struct rw_share_budget *budget, struct rw_share_entry *ret_entries)
{
    const size_t n_pages = rw_share_sort_pages(m, q);
    size_t n = 0, lock = 0;
    for (size_t i = 0; i < n_pages; i++) {
        const struct rw_share_page *page = rw_share_page(q, i);
        for (size_t k = 0; page->first_due_ms <= m->wall_ms && k < page->n; k++) {
            const struct rw_share_entry *e = &page->entries[k];
            while (lock < q->n_locks && q->locks[lock].offset < e->offset)
                lock++;
            if (e->dead || e->due_ms > m->wall_ms ||
                (lock < q->n_locks && q->locks[lock].offset == e->offset))
                continue;
            /* A last delivery goes alone: a record that crashes its consumer must not use up the
             * deliveries of those that happened to travel with it. */
            const bool is_last = e->failures + 1 >= budget->deliveries_max;
            /* Only the first record may pass the limit of bytes (KIP-74). */
            if ((is_last || e->bytes > budget->bytes) && !budget->is_empty) {
                budget->records = 0;
                return n;
            }
            ret_entries[n++] = *e;
            budget->is_empty = false;
            budget->records = is_last ? 0 : budget->records - 1;
            budget->bytes -= e->bytes;
            if (n == most || budget->records == 0 || budget->bytes <= 0)
                return n;
        }
    }
    return n;
}

static void add_locks(struct rw_machine *m, struct rw_share_queue *q, struct rw_share_lock lock,
                      const struct rw_share_entry *entries, size_t n)
{
    struct rw_share_lock *locks = rw_realloc_array(q->locks, q->n_locks + n, sizeof(*locks));
    size_t old = q->n_locks;
    if (!locks) {
        rw_machine_fail(m, RW_E_NOMEM);
        return;
    }
    q->locks = locks;
    q->n_locks += n;
    while (n-- > 0) { /* a merge from the back */
        lock.offset = entries[n].offset;
        for (; old > 0 && locks[old - 1].offset > lock.offset; old--)
            locks[old + n] = locks[old - 1];
        locks[old + n] = lock;
    }
}

size_t rw_share_acquire(struct rw_machine *m, struct rw_share_queue *q, struct rw_share_session *s,
                        struct rw_share_budget *budget, struct rw_share_entry **ret_entries)
{
    if (q->n_entries == q->n_locks)
        return 0;
    const struct rw_share_config settings = rw_share_settings(m, q->group);
    const int64_t room = settings.locks_max - (int64_t)q->n_locks;
    const size_t most = (size_t)(room < budget->records ? room : budget->records);
    if (room <= 0 || !(*ret_entries = rw_group_scratch(m, most, sizeof(**ret_entries))))
        return 0;
    const size_t n = choose_records(m, q, most, budget, *ret_entries);
    if (n)
        add_locks(m, q, (struct rw_share_lock){0, m->now_ms + settings.lock_ms, s}, *ret_entries,
                  n);
    return n;
}

/* ---- ending ---- */

/* Each outcome has a lock. Renewed locks stay. */
static void end_locks(struct rw_machine *m, struct rw_share_queue *q,
                      struct rw_share_outcome *outcomes, size_t n)
{
    const int64_t renewed_ms = m->now_ms + rw_share_settings(m, q->group).lock_ms;
    size_t kept = 0, next = 0, settled = 0;
    for (size_t i = 0; i < q->n_locks; i++) {
        struct rw_share_lock lock = q->locks[i];
        const struct rw_share_outcome *o =
            next < n && outcomes[next].offset == lock.offset ? &outcomes[next++] : NULL;
        if (o)
            lock.expires_ms = renewed_ms;
        if (!o || o->ack == RW_SHARE_RENEW)
            q->locks[kept++] = lock;
        else if (lock.holder)
            outcomes[settled++] = *o;
    }
    q->n_locks = kept;
    rw_share_settle(m, q, outcomes, settled);
}

/* For ascending offsets; *at begins as 0. NULL: the session does not hold that record. */
static struct rw_share_lock *find_lock(const struct rw_share_queue *q,
                                       const struct rw_share_session *s, int64_t offset, size_t *at)
{
    while (*at < q->n_locks && q->locks[*at].offset < offset)
        ++*at;
    const bool held =
        *at < q->n_locks && q->locks[*at].offset == offset && q->locks[*at].holder == s;
    return held ? &q->locks[*at] : NULL;
}

/* Ranges ascend, with one type for all of a range or one for each offset. */
static bool are_acks_valid(const struct rw_share_part *part, bool may_renew)
{
    int64_t previous = -1;
    for (int32_t i = 0; i < part->n_acks; i++) {
        const struct rw_share_fetch_request_acknowledgement_batch *b = &part->acks[i];
        if (b->first_offset <= previous || b->last_offset < b->first_offset)
            return false;
        if (b->n_acknowledge_types != 1 &&
            b->n_acknowledge_types - 1 != b->last_offset - b->first_offset)
            return false;
        for (int32_t k = 0; k < b->n_acknowledge_types; k++)
            if ((uint8_t)b->acknowledge_types[k] > (may_renew ? RW_SHARE_RENEW : RW_SHARE_REJECT))
                return false;
        previous = b->last_offset;
    }
    return true;
}

int16_t rw_share_acknowledge(struct rw_machine *m, struct rw_share_queue *q,
                             const struct rw_share_session *s, const struct rw_share_part *part)
{
    struct rw_share_outcome *outcomes = rw_group_scratch(m, q->n_locks, sizeof(*outcomes));
    size_t n = 0, at = 0;
    if (!outcomes ||
        !are_acks_valid(
            part, !rw_share_setting_is(m, q->group, "share.renew.acknowledge.enable", "false")))
        return RW_KERR_INVALID_REQUEST;
    for (int32_t i = 0; i < part->n_acks; i++) {
        const struct rw_share_fetch_request_acknowledgement_batch *b = &part->acks[i];
        for (int64_t offset = b->first_offset; offset <= b->last_offset; offset++) {
            if (!find_lock(q, s, offset, &at))
                return RW_KERR_INVALID_RECORD_STATE;
            const int64_t k = b->n_acknowledge_types == 1 ? 0 : offset - b->first_offset;
            outcomes[n++] =
                (struct rw_share_outcome){offset, (enum rw_share_ack)b->acknowledge_types[k]};
        }
    }
    end_locks(m, q, outcomes, n);
    return RW_KERR_NONE;
}

void rw_share_take_back(struct rw_machine *m, struct rw_share_queue *q,
                        const struct rw_share_session *s, const struct rw_share_part *part)
{
    struct rw_share_outcome *outcomes = rw_group_scratch(m, part->n_acquired, sizeof(*outcomes));
    size_t n = 0, at = 0;
    for (size_t i = 0; outcomes && i < part->n_acquired; i++) {
        struct rw_share_lock *lock = find_lock(q, s, part->acquired[i].offset, &at);
        if (lock && (part->error || part->acquired[i].missing == RW_SHARE_UNDECIDED))
            *lock = (struct rw_share_lock){lock->offset, m->now_ms + READ_ERROR_PAUSE_MS, NULL};
        else if (lock && part->acquired[i].missing)
            outcomes[n++] = (struct rw_share_outcome){lock->offset, RW_SHARE_GAP};
    }
    end_locks(m, q, outcomes, n);
}

void rw_share_release(struct rw_machine *m, struct rw_share_queue *q,
                      const struct rw_share_session *s)
{
    struct rw_share_outcome *outcomes = rw_group_scratch(m, q->n_locks, sizeof(*outcomes));
    size_t n = 0;
    for (size_t i = 0; outcomes && i < q->n_locks; i++)
        if (q->locks[i].expires_ms <= m->now_ms || (s && q->locks[i].holder == s))
            outcomes[n++] = (struct rw_share_outcome){q->locks[i].offset, RW_SHARE_RELEASE};
    end_locks(m, q, outcomes, n);
}
