/* The frame around a machine's decisions: batches, parked asks, deadlines. See machine.h. */
#include "machine/machine.h"

#include "base/assert.h"
#include "base/hash.h"
#include "base/mem.h"
#include "wire/error.h"

enum { BATCH_BYTES = 128 << 10 }; /* a batch ends at the first chance beyond this */
enum { KEPT_BYTES = 16 << 10 };   /* larger buffers are given back: there are many machines */
#define UNDECIDED INT64_MAX       /* the offset of output whose decision has not ended */

int rw_machine_init(struct rw_machine *m, const struct rw_machine_type *type, uint64_t seed)
{
    *m = (struct rw_machine){.type = type, .seed = seed, .state = rw_zalloc(type->state_size)};
    rw_arena_init(&m->scratch, 0);
    rw_list_init(&m->answered);
    rw_list_init(&m->effects);
    rw_list_init(&m->parked);
    rw_builder_init(&m->builder);
    rw_writer_init(&m->writer);
    return m->state ? RW_OK : RW_E_NOMEM;
}

void rw_machine_deinit(struct rw_machine *m, struct rw_link *orphans)
{
    struct rw_link *it;
    while (!rw_list_empty(&m->parked))
        rw_ask_answer(m, RW_CONTAINER(m->parked.next, struct rw_ask, link));
    rw_list_push_all(orphans, &m->answered);
    while ((it = rw_list_pop(&m->effects)))
        rw_free(RW_CONTAINER(it, struct rw_effect, link));
    while (rw_timers_first(&m->deadlines))
        rw_timers_remove(&m->deadlines, rw_timers_first(&m->deadlines));
    if (m->state)
        m->type->deinit(m);
    rw_free(m->state);
    m->state = NULL;
    rw_arena_deinit(&m->scratch);
    rw_buf_deinit(&m->batches);
    rw_builder_deinit(&m->builder);
    rw_writer_deinit(&m->writer);
}

void rw_machine_fail(struct rw_machine *m, int code)
{
    if (m->code == RW_OK)
        m->code = code;
}

bool rw_machine_admit_id(struct rw_machine *m, size_t n, bool (*forget_one)(struct rw_machine *m))
{
    if (m->ids_max == 0 || n < m->ids_max)
        return true;
    const bool admitted = forget_one(m);
    m->forgot_id |= admitted;
    m->refused_id |= !admitted;
    return admitted;
}

void rw_machine_note_use(struct rw_link *by_use, struct rw_link *id)
{
    if (!by_use->next)
        rw_list_init(by_use);
    if (id->next)
        rw_list_remove(id);
    rw_list_push(by_use, id);
}

struct rw_link *rw_machine_find_unused(struct rw_link *by_use,
                                       bool (*is_unused)(struct rw_link *id))
{
    const struct rw_link *last = by_use->prev;
    for (struct rw_link *id = by_use->next; id && id != by_use; id = by_use->next) {
        if (is_unused(id))
            return id;
        rw_machine_note_use(by_use, id); /* so that the next search does not pass it again */
        if (id == last)
            break;
    }
    return NULL;
}

struct rw_uuid rw_machine_new_id(struct rw_machine *m)
{
    uint8_t random[16];
    for (size_t at = 0; at < sizeof(random); at += 8) {
        m->ids_made++;
        rw_store_be64(random + at, rw_hash_seeded(m->seed, &m->ids_made, sizeof(m->ids_made)));
    }
    return rw_uuid_v4(random);
}

/* ---- replay ---- */

static int replay_record(struct rw_machine *m, const struct rw_batch *b, const struct rw_record *r)
{
    if (!rw_batch_is_control(b)) {
        int64_t producer = b->attributes & RW_ATTR_TRANSACTIONAL ? b->producer_id : -1;
        struct rw_slice headers = r->headers;
        struct rw_record_header first = {0};
        if (rw_record_next_header(&headers, &first) < 0)
            return RW_E_CORRUPT;
        return m->type->apply(m, &(struct rw_machine_record){r->key, r->value, r->offset, producer,
                                                             r->timestamp, first});
    }
    int16_t type;
    int32_t epoch;
    int rc = rw_control_type(r, &type, &epoch);
    if (rc || !m->type->end_txn || (type != RW_CONTROL_COMMIT && type != RW_CONTROL_ABORT))
        return rc;
    return m->type->end_txn(m, b->producer_id, type == RW_CONTROL_COMMIT);
}

int rw_machine_replay(struct rw_machine *m, struct rw_slice batches)
{
    struct rw_records records = {0};
    struct rw_record record;
    struct rw_batch b;
    int rc = RW_OK, more;
    for (size_t at = 0; at < batches.n; at += rw_batch_size(&b)) {
        rc = rw_batch_check(batches.p + at, batches.n - at, &b);
        if (rc == RW_OK)
            rc = rw_records_open(&records, batches.p + at, rw_batch_size(&b));
        while (rc == RW_OK && (more = rw_records_next(&records, &record)) != 0)
            rc = more < 0 ? more : replay_record(m, &b, &record);
        rw_arena_reset(&m->scratch);
        if (rc)
            break;
        m->end = rw_batch_last_offset(&b) + 1;
    }
    rw_records_deinit(&records);
    return rc;
}

/* ---- writing ---- */

static void encode_stored(struct rw_writer *w, const struct rw_stored *s)
{
    rw_write_i16(w, s->prefix);
    rw_message_write(s->desc, w, s->version, s->fields);
}

static bool write_record(struct rw_machine *m, struct rw_slice key, struct rw_slice value,
                         struct rw_record_header header)
{
    struct rw_record r = {.timestamp = m->wall_ms, .key = key, .value = value};
    if (m->builder.count == 0)
        rw_builder_reset(&m->builder, m->end);
    r.offset = m->end++;
    const struct rw_machine_record applied = {
        r.key, r.value, r.offset, m->builder.producer_id, r.timestamp, header};
    int rc = rw_builder_add(&m->builder, &r, &header, header.key.p ? 1 : 0);
    rw_machine_fail(m, rc ? rc : m->type->apply(m, &applied));
    return m->code == RW_OK;
}

bool rw_machine_write_bytes(struct rw_machine *m, struct rw_slice key, struct rw_slice value)
{
    return m->code == RW_OK && write_record(m, key, value, (struct rw_record_header){0});
}

bool rw_machine_write(struct rw_machine *m, const struct rw_stored *key,
                      const struct rw_stored *value)
{
    return rw_machine_write_with_header(m, key, value, (struct rw_record_header){0});
}

bool rw_machine_write_with_header(struct rw_machine *m, const struct rw_stored *key,
                                  const struct rw_stored *value, struct rw_record_header header)
{
    struct rw_writer *w = &m->writer;
    rw_writer_clear(w);
    encode_stored(w, key);
    size_t key_n = w->buf.n;
    if (value)
        encode_stored(w, value);
    rw_machine_fail(m, rw_writer_code(w));
    return m->code == RW_OK &&
           write_record(m, rw_slice(w->buf.p, key_n),
                        value ? rw_slice(w->buf.p + key_n, w->buf.n - key_n) : rw_slice(NULL, 0),
                        header);
}

static void finish_batch(struct rw_machine *m)
{
    struct rw_slice batch;
    if (m->builder.count == 0 || m->code)
        return;
    rw_machine_fail(m, rw_builder_finish(&m->builder, &batch));
    if (m->code == RW_OK)
        rw_buf_add(&m->batches, batch.p, batch.n);
    if (m->batches.failed)
        rw_machine_fail(m, RW_E_NOMEM);
    rw_builder_reset(&m->builder, m->end);
}

void rw_machine_may_split(struct rw_machine *m)
{
    if (rw_builder_size(&m->builder) >= BATCH_BYTES)
        finish_batch(m);
}

void rw_machine_begin_txn(struct rw_machine *m, int64_t producer_id, int16_t producer_epoch)
{
    bool plain = producer_id == RW_NO_PRODUCER_ID;
    finish_batch(m);
    m->builder.producer_id = producer_id;
    m->builder.producer_epoch = producer_epoch;
    m->builder.base_sequence = plain ? RW_NO_SEQUENCE : 0; /* as Kafka; never checked */
    m->builder.attributes = plain ? 0 : RW_ATTR_TRANSACTIONAL;
}

void rw_machine_seal(struct rw_machine *m)
{
    finish_batch(m);
    if (m->builder.records.cap > KEPT_BYTES) {
        rw_builder_deinit(&m->builder);
        rw_builder_init(&m->builder);
        rw_writer_deinit(&m->writer);
        rw_writer_init(&m->writer);
    }
}

void rw_machine_emit(struct rw_machine *m, struct rw_effect *take_effect)
{
    take_effect->offset = UNDECIDED;
    rw_list_push(&m->effects, &take_effect->link);
}

/* ---- decisions ---- */

static void check_invariants(const struct rw_machine *m)
{
    RW_ASSERT(m->builder.producer_id == RW_NO_PRODUCER_ID);
    RW_ASSERT(m->builder.count == 0 || m->builder.base_offset + m->builder.count == m->end);
    if (!rw_list_empty(&m->parked)) {
        const struct rw_ask *newest = RW_CONTAINER(m->parked.prev, struct rw_ask, link);
        RW_ASSERT(newest->slot && *newest->slot == newest);
    }
    if (m->type->check)
        m->type->check(m);
}

/* Its answers and effects wait for all of its records; after a failure they never leave. */
static void end_decision(struct rw_machine *m)
{
    if (m->builder.producer_id != RW_NO_PRODUCER_ID)
        rw_machine_begin_txn(m, RW_NO_PRODUCER_ID, RW_NO_PRODUCER_EPOCH);
    rw_machine_may_split(m);
    rw_arena_reset(&m->scratch);
    if (m->code)
        return;
    for (struct rw_link *it = m->answered.prev; it != &m->answered; it = it->prev) {
        struct rw_ask *a = RW_CONTAINER(it, struct rw_ask, link);
        if (a->offset != UNDECIDED)
            break;
        a->offset = m->end;
    }
    for (struct rw_link *it = m->effects.prev; it != &m->effects; it = it->prev) {
        struct rw_effect *e = RW_CONTAINER(it, struct rw_effect, link);
        if (e->offset != UNDECIDED)
            break;
        e->offset = m->end;
    }
    check_invariants(m);
}

void rw_machine_loaded(struct rw_machine *m)
{
    m->type->loaded(m);
    end_decision(m);
}

void rw_machine_ask(struct rw_machine *m, struct rw_ask *a)
{
    a->slot = NULL;
    rw_ask_answer(m, a);
    if (m->code == RW_OK && a->decide)
        a->decide(m, a);
    end_decision(m);
}

void rw_machine_metadata_changed(struct rw_machine *m, const struct rw_meta_delta *delta)
{
    if (m->code == RW_OK && m->type->metadata_changed)
        m->type->metadata_changed(m, delta);
    end_decision(m);
}

void rw_machine_tick(struct rw_machine *m)
{
    while (m->code == RW_OK && rw_machine_next_deadline(m) <= m->now_ms) {
        struct rw_deadline *d =
            RW_CONTAINER(rw_timers_first(&m->deadlines), struct rw_deadline, timer);
        rw_deadline_stop(m, d);
        d->fire(m, d);
        end_decision(m);
    }
}

/* ---- asks ---- */

void rw_ask_park(struct rw_machine *m, struct rw_ask *a, struct rw_ask **slot)
{
    RW_ASSERT(!*slot && !a->slot);
    rw_list_remove(&a->link);
    rw_list_push(&m->parked, &a->link);
    a->slot = slot;
    *slot = a;
}

bool rw_ask_withdraw(struct rw_ask *a)
{
    if (!a->slot)
        return false;
    *a->slot = NULL;
    a->slot = NULL;
    rw_list_remove(&a->link);
    return true;
}

void rw_ask_answer(struct rw_machine *m, struct rw_ask *a)
{
    rw_ask_withdraw(a);
    a->offset = UNDECIDED;
    rw_list_push(&m->answered, &a->link);
}

void *rw_ask_array(struct rw_ask *a, size_t count, size_t size)
{
    void *p = rw_arena_array(a->arena, count ? count : 1, size);
    if (!p)
        a->error = RW_KERR_COORDINATOR_NOT_AVAILABLE;
    return p;
}

struct rw_slice rw_ask_bytes(struct rw_ask *a, struct rw_slice s)
{
    void *p = s.n > 0 ? rw_ask_array(a, s.n, 1) : NULL;
    return p ? rw_slice(memcpy(p, s.p, s.n), s.n) : rw_slice("", 0);
}

struct rw_str rw_ask_str(struct rw_ask *a, struct rw_str s)
{
    if (s.n < 0)
        return RW_STR_NULL;
    struct rw_slice copy = rw_ask_bytes(a, rw_slice(s.p, (size_t)s.n));
    return (struct rw_str){(const char *)copy.p, (int32_t)copy.n};
}

/* ---- deadlines ---- */

void rw_deadline_start(struct rw_machine *m, struct rw_deadline *d, int64_t in_ms,
                       void (*fire)(struct rw_machine *m, struct rw_deadline *d))
{
    const int64_t longest_ms = INT64_MAX / 4000;
    rw_deadline_stop(m, d);
    d->fire = fire;
    d->timer.at_us = (m->now_ms + (in_ms < 0 ? 0 : in_ms < longest_ms ? in_ms : longest_ms)) * 1000;
    rw_timers_add(&m->deadlines, &d->timer);
}

void rw_deadline_stop(struct rw_machine *m, struct rw_deadline *d)
{
    if (d->timer.armed)
        rw_timers_remove(&m->deadlines, &d->timer);
}

int64_t rw_machine_next_deadline(const struct rw_machine *m)
{
    const struct rw_timer *first = rw_timers_first(&m->deadlines);
    return first ? first->at_us / 1000 : INT64_MAX;
}
