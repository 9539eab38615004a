/*
 * ShareFetch and ShareAcknowledge. Each is one step of the member's session: check the epoch, apply
 * the acknowledgements, change the set of partitions, then acquire records or wait for some. A
 * session lasts until the member closes it or its connection ends.
 */
#include "share/state.h"

/* Of one answer, beyond its last record: they are copied through memory. */
enum { FETCH_BYTES_MAX = 1 << 20 };

static struct rw_share_session *find_session(const struct rw_machine *m,
                                             const struct rw_share_exchange *x)
{
    const struct rw_share_group *g = rw_share_find_group(m, x->group);
    return g ? rw_named_get(m, &g->sessions, x->member) : NULL;
}

/* ---- the partitions of a session ---- */

static bool is_same(const void *a, const void *b)
{
    return a == b;
}

static bool has_queue(const struct rw_share_session *s, const struct rw_share_queue *q)
{
    return rw_map_get(&s->queues, rw_hash_str(q->name), is_same, q) != NULL;
}

void rw_share_session_forget(struct rw_share_session *s, struct rw_share_queue *q)
{
    q->n_sessions -= has_queue(s, q);
    rw_map_remove(&s->queues, rw_hash_str(q->name), q);
}

static void forget_all(struct rw_share_session *s)
{
    struct rw_share_queue *q;
    for (size_t at = 0; (q = rw_map_next(&s->queues, &at));)
        q->n_sessions--;
    rw_map_deinit(&s->queues);
}

static void update_partitions(struct rw_machine *m, struct rw_share_session *s,
                              const struct rw_share_exchange *x)
{
    for (size_t i = 0; i < x->n_parts; i++) {
        if (x->parts[i].error)
            continue;
        rw_share_adopt_topic(m, s->group, rw_meta_topic_by_id(m->meta, x->parts[i].id.topic));
        struct rw_share_queue *q = rw_share_ensure_queue(m, s->group, x->parts[i].id);
        if (q && !has_queue(s, q)) {
            rw_machine_fail(m, rw_map_put(&s->queues, rw_hash_str(q->name), q));
            q->n_sessions++;
            rw_share_plan(m, q);
        }
    }
    for (int32_t i = 0; i < x->fetch->n_forgotten_topics_data; i++) {
        const struct rw_share_fetch_request_forgotten_topic *t =
            &x->fetch->forgotten_topics_data[i];
        for (int32_t k = 0; k < t->n_partitions; k++) {
            const struct rw_share_id id = {t->topic_id, t->partitions[k]};
            struct rw_share_queue *q = rw_share_find_queue(m, s->group, id);
            if (q)
                rw_share_session_forget(s, q);
        }
    }
}

/* ---- fetching ---- */

static struct rw_share_part *answer_part(struct rw_share_exchange *x, struct rw_share_id id)
{
    for (size_t i = 0; i < x->n_parts; i++)
        if (x->parts[i].id.partition == id.partition && rw_uuid_eq(x->parts[i].id.topic, id.topic))
            return &x->parts[i];
    x->parts[x->n_parts] = (struct rw_share_part){.id = id};
    return &x->parts[x->n_parts++];
}

static int32_t leader_epoch_of(const struct rw_machine *m, struct rw_share_id id)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(m->meta, id.topic);
    return t && id.partition < t->n_partitions ? t->partitions[id.partition].leader_epoch : -1;
}

/* The partitions take turns, so a long backlog in one does not starve the others. */
static bool acquire_records(struct rw_machine *m, struct rw_share_session *s, struct rw_ask *a,
                            int64_t most)
{
    struct rw_share_exchange *x = a->out;
    struct rw_share_budget budget = {x->fetch->max_records, x->fetch->max_bytes,
                                     rw_share_settings(m, s->group).deliveries_max, true};
    int served = 0;
    if (budget.records > most)
        budget.records = most;
    if (budget.bytes > FETCH_BYTES_MAX)
        budget.bytes = FETCH_BYTES_MAX;
    for (size_t left = s->queues.n;
         left > 0 && budget.records > 0 && budget.bytes > 0 && served < RW_SHARE_FETCH_PARTITIONS;
         left--) {
        struct rw_share_queue *q;
        struct rw_share_entry *entries;
        while (!(q = rw_map_next(&s->queues, &s->turn)))
            s->turn = 0;
        const size_t n = rw_share_acquire(m, q, s, &budget, &entries);
        if (n == 0)
            continue;
        struct rw_share_part *part = answer_part(x, q->id);
        part->n_acquired = n;
        part->leader_epoch = leader_epoch_of(m, q->id);
        if ((part->acquired = rw_ask_array(a, n, sizeof(*entries))))
            memcpy(part->acquired, entries, n * sizeof(*entries));
        rw_share_plan(m, q);
        served++;
    }
    return served > 0;
}

static void end_wait(struct rw_machine *m, struct rw_share_session *s)
{
    rw_deadline_stop(m, &s->max_wait);
    rw_list_remove(&s->waiting);
    if (s->fetch)
        rw_ask_answer(m, s->fetch);
}

static void wait_timed_out(struct rw_machine *m, struct rw_deadline *d)
{
    end_wait(m, RW_CONTAINER(d, struct rw_share_session, max_wait));
}

static void fetch_or_wait(struct rw_machine *m, struct rw_share_session *s, struct rw_ask *a)
{
    const struct rw_share_exchange *x = a->out;
    update_partitions(m, s, x);
    if (acquire_records(m, s, a, INT64_MAX) || x->fetch->max_wait_ms <= 0 ||
        x->fetch->max_records <= 0 || x->fetch->max_bytes <= 0)
        return;
    rw_ask_park(m, a, &s->fetch);
    rw_list_push(&s->group->waiting, &s->waiting);
    rw_deadline_start(m, &s->max_wait, x->fetch->max_wait_ms, wait_timed_out);
}

bool rw_share_serve_waiting(struct rw_machine *m, struct rw_share_queue *q, size_t ready)
{
    struct rw_share_session *first = NULL;
    size_t waiting = 0;
    RW_LIST_EACH (it, &q->group->waiting) {
        struct rw_share_session *s = RW_CONTAINER(it, struct rw_share_session, waiting);
        if (s->fetch && has_queue(s, q) && waiting++ == 0)
            first = s;
    }
    if (!first ||
        !acquire_records(m, first, first->fetch, (int64_t)((ready + waiting - 1) / waiting)))
        return false;
    end_wait(m, first);
    return true;
}

/* ---- opening and closing ---- */

void rw_share_free_session(struct rw_machine *m, struct rw_share_session *s)
{
    end_wait(m, s);
    forget_all(s);
    rw_named_free(m, &s->group->sessions, s);
}

static void close_session(struct rw_machine *m, struct rw_share_session *s)
{
    struct rw_share_queue *q;
    end_wait(m, s);
    for (size_t at = 0; (q = rw_map_next(&s->group->queues, &at));)
        if (q->n_locks) {
            rw_share_release(m, q, s);
            rw_share_advance(m, q);
        }
    rw_share_free_session(m, s);
}

void rw_share_close_sessions(struct rw_machine *m, struct rw_share_group *g)
{
    while (!rw_list_empty(&g->waiting))
        end_wait(m, RW_CONTAINER(g->waiting.next, struct rw_share_session, waiting));
    for (void *const *s = rw_group_items(m, &g->sessions, NULL); *s; s++)
        close_session(m, *s);
}

static bool is_orphan(const struct rw_machine *m, const struct rw_share_session *s)
{
    const struct rw_meta_broker *b = rw_meta_broker(m->meta, s->via.broker);
    return s->via.is_set &&
           (!b || b->epoch > s->via.epoch || (b->epoch == s->via.epoch && b->fenced));
}

void rw_share_close_orphans(struct rw_machine *m, struct rw_share_group *g)
{
    void *const *all = rw_group_items(m, &g->sessions, NULL);
    for (void *const *s = all; *s; s++) /* first, so that none is given what another lets go */
        if (is_orphan(m, *s))
            end_wait(m, *s);
    for (void *const *s = all; *s; s++)
        if (is_orphan(m, *s))
            close_session(m, *s);
}

/* A member that opens its session again keeps its locks. */
static struct rw_share_session *open_session(struct rw_machine *m,
                                             const struct rw_share_exchange *x)
{
    struct rw_share_group *g = rw_share_find_group(m, x->group);
    struct rw_share_session *s = rw_named_ensure(m, &g->sessions, x->member, sizeof(*s));
    if (!s)
        return NULL;
    if (!s->group)
        rw_list_init(&s->waiting);
    s->group = g;
    s->connection = x->connection;
    s->via = x->via;
    forget_all(s);
    return s;
}

/* ---- decisions ---- */

/* Comes before any change: a refused request must not cost the member its session. */
static int16_t check_exchange(const struct rw_machine *m, const struct rw_share_exchange *x)
{
    const struct rw_share_group *g = rw_share_find_group(m, x->group);
    const struct rw_share_session *s = find_session(m, x);
    if (!g || (!s && x->epoch != RW_SHARE_OPEN_EPOCH))
        return RW_KERR_SHARE_SESSION_NOT_FOUND;
    if (x->epoch == RW_SHARE_CLOSE_EPOCH || (s && x->epoch == s->epoch))
        return RW_KERR_NONE;
    if (x->epoch != RW_SHARE_OPEN_EPOCH || !x->fetch)
        return RW_KERR_INVALID_SHARE_SESSION_EPOCH;
    for (size_t i = 0; i < x->n_parts; i++)
        if (x->parts[i].n_acks > 0)
            return RW_KERR_INVALID_REQUEST;
    if (!s && (int64_t)g->sessions.n >= rw_share_of(m)->config.sessions_max)
        return RW_KERR_SHARE_SESSION_LIMIT_REACHED;
    return RW_KERR_NONE;
}

static void acknowledge_part(struct rw_machine *m, const struct rw_share_session *s,
                             struct rw_share_part *part)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(m->meta, part->id.topic);
    struct rw_share_queue *q = rw_share_find_queue(m, s->group, part->id);
    if (!t)
        part->error = RW_KERR_UNKNOWN_TOPIC_ID;
    else if (part->id.partition < 0 || part->id.partition >= t->n_partitions)
        part->error = RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
    if (part->n_acks > 0 && (!t || !q)) { /* a topic in the trash keeps its queues */
        part->ack_error = part->error ? part->error : RW_KERR_INVALID_RECORD_STATE;
    } else if (part->n_acks > 0) {
        part->ack_error = rw_share_acknowledge(m, q, s, part);
        rw_share_advance(m, q);
    }
}

void rw_share_exchange(struct rw_machine *m, struct rw_ask *a)
{
    struct rw_share_exchange *x = a->out;
    if ((x->error = check_exchange(m, x)))
        return;
    struct rw_share_session *s =
        x->epoch == RW_SHARE_OPEN_EPOCH ? open_session(m, x) : find_session(m, x);
    if (!s)
        return;
    end_wait(m, s);
    s->epoch = x->epoch == INT32_MAX ? 1 : x->epoch + 1;
    x->lock_ms = (int32_t)rw_share_settings(m, s->group).lock_ms;
    x->read_committed = rw_share_setting_is(m, s->group, "share.isolation.level", "read_committed");
    for (size_t i = 0; i < x->n_parts; i++)
        acknowledge_part(m, s, &x->parts[i]);
    if (x->epoch == RW_SHARE_CLOSE_EPOCH)
        close_session(m, s);
    else if (x->fetch)
        fetch_or_wait(m, s, a);
}

void rw_share_undelivered(struct rw_machine *m, struct rw_ask *a)
{
    const struct rw_share_exchange *x = a->out;
    const struct rw_share_session *s = find_session(m, x);
    for (size_t i = 0; s && i < x->n_parts; i++) {
        struct rw_share_queue *q = rw_share_find_queue(m, s->group, x->parts[i].id);
        if (q && x->parts[i].n_acquired) {
            rw_share_take_back(m, q, s, &x->parts[i]);
            rw_share_advance(m, q);
        }
    }
}

void rw_share_disconnected(struct rw_machine *m, struct rw_ask *a)
{
    const struct rw_share_exchange *x = a->out;
    struct rw_share_session *s = find_session(m, x);
    if (s && s->connection == x->connection)
        close_session(m, s);
}
