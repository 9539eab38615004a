/*
 * Records at one offset must be equal. One that the other replica lacks is a difference unless
 * compaction may have removed it there: it is a marker or a tombstone, its transaction was aborted,
 * or its key comes again. For the last, the replica that has the record must have the later one
 * too; otherwise it has missed a deletion.
 */
#include "cli/log/difference.h"

#include <inttypes.h>
#include "base/map.h"
#include "base/out_of_memory.h"

/* The latest record of a key that only this side has, or the open transaction of a producer. */
struct orphan {
    uint64_t id;         /* hash of the key; or the producer */
    int64_t offset;      /* -1: explained */
    struct orphan *next; /* in that transaction */
};

struct side {
    struct rw_replica_reader *reader;
    struct rw_records records;
    struct rw_record record;
    bool is_at_end;
    struct rw_arena arena;
    struct rw_map keys, transactions;
};

static int advance(struct side *s, int64_t from, struct rw_client_err *err)
{
    int rc;
    do {
        while ((rc = s->records.left > 0 ? rw_records_next(&s->records, &s->record) : 0) == 0) {
            if ((rc = rw_replica_next(s->reader, err)) <= 0) {
                struct rw_client_err why = *err;
                s->is_at_end = true;
                return rc ? rw_client_fail(err, rc, "%s: %s", s->reader->name, why.text) : RW_OK;
            }
            if ((rc = rw_records_open(&s->records, s->reader->bytes.p, s->reader->bytes.n)) !=
                RW_OK)
                break;
        }
    } while (rc > 0 && s->record.offset < from);
    return rc > 0 ? RW_OK
                  : rw_client_fail(err, rc, "%s: cannot read offset %" PRId64 ": %s",
                                   s->reader->name, s->reader->batch.base_offset, rw_code_text(rc));
}

static bool is_same_record(const struct side *a, const struct side *b)
{
    const struct rw_batch *x = &a->records.batch, *y = &b->records.batch;
    return x->leader_epoch == y->leader_epoch && x->producer_id == y->producer_id &&
           x->producer_epoch == y->producer_epoch && a->record.timestamp == b->record.timestamp &&
           rw_slice_eq(a->record.key, b->record.key) &&
           rw_slice_eq(a->record.value, b->record.value) &&
           rw_slice_eq(a->record.headers, b->record.headers);
}

/* ---- what compaction explains ---- */

static bool has_id(const void *orphan, const void *id)
{
    return ((const struct orphan *)orphan)->id == *(const uint64_t *)id;
}

static struct orphan *find_orphan(const struct rw_map *m, uint64_t id)
{
    return rw_map_get(m, rw_hash(&id, sizeof(id)), has_id, &id);
}

static struct orphan *find_or_add(struct side *s, struct rw_map *m, uint64_t id)
{
    struct orphan *o = find_orphan(m, id);
    if (o)
        return o;
    o = rw_arena_alloc(&s->arena, sizeof(*o));
    *o = (struct orphan){.id = id, .offset = -1};
    rw_assert_allocated(rw_map_put(m, rw_hash(&id, sizeof(id)), o));
    return o;
}

static uint64_t key_of(const struct side *s)
{
    return s->record.key.p ? rw_hash(s->record.key.p, s->record.key.n) : 0;
}

static void end_transaction(struct side *s)
{
    struct orphan *t = find_orphan(&s->transactions, (uint64_t)s->records.batch.producer_id);
    const bool is_abort =
        s->record.key.n >= 4 && rw_load_be16(s->record.key.p + 2) == RW_CONTROL_ABORT;
    for (const struct orphan *o = t ? t->next : NULL; o && is_abort; o = o->next) {
        struct orphan *latest = find_orphan(&s->keys, o->id);
        if (latest->offset == o->offset)
            latest->offset = -1;
    }
    if (t)
        t->next = NULL;
}

static void note_record(struct side *s, bool is_orphan)
{
    const struct rw_batch *b = &s->records.batch;
    if (rw_batch_is_control(b)) {
        end_transaction(s);
        return;
    }
    is_orphan &= s->record.value.p && s->record.key.p;
    struct orphan *o =
        is_orphan ? find_or_add(s, &s->keys, key_of(s)) : find_orphan(&s->keys, key_of(s));
    if (o)
        o->offset = is_orphan ? s->record.offset : -1;
    if (!o || !is_orphan || !(b->attributes & RW_ATTR_TRANSACTIONAL))
        return;
    struct orphan *t = find_or_add(s, &s->transactions, (uint64_t)b->producer_id);
    struct orphan *member = rw_arena_alloc(&s->arena, sizeof(*member));
    *member = (struct orphan){o->id, o->offset, .next = t->next};
    t->next = member;
}

static int lacks(const struct side *other, const struct side *s, int64_t offset,
                 struct rw_client_err *err)
{
    return rw_client_fail(err, RW_E_CORRUPT, "%s has a record at offset %" PRId64 " that %s lacks",
                          s->reader->name, offset, other->reader->name);
}

static int check_orphans(const struct side *s, const struct side *other, struct rw_client_err *err)
{
    const struct orphan *o;
    int64_t first = INT64_MAX;
    for (size_t at = 0; (o = rw_map_next(&s->keys, &at));)
        first = o->offset >= 0 && o->offset < first ? o->offset : first;
    return first < INT64_MAX ? lacks(other, s, first, err) : RW_OK;
}

/* ---- walking both ---- */

static int pass_lone_record(struct side *s, struct side *other, bool are_compacted,
                            struct rw_client_err *err)
{
    const bool is_covered = s->record.offset < other->reader->end;
    struct orphan *replaced = is_covered ? NULL : find_orphan(&other->keys, key_of(s));
    if (is_covered && !are_compacted)
        return lacks(other, s, s->record.offset, err);
    if (replaced) /* by a record that the other has yet to get */
        replaced->offset = -1;
    note_record(s, is_covered);
    return advance(s, 0, err);
}

static int walk(struct side *a, struct side *b, bool are_compacted, struct rw_client_err *err)
{
    const int64_t from = a->reader->start > b->reader->start ? a->reader->start : b->reader->start;
    a->reader->at = b->reader->at = from;
    int rc = advance(a, from, err);
    if (!rc)
        rc = advance(b, from, err);
    while (!rc && !(a->is_at_end && b->is_at_end)) {
        if (b->is_at_end || (!a->is_at_end && a->record.offset < b->record.offset)) {
            rc = pass_lone_record(a, b, are_compacted, err);
        } else if (a->is_at_end || b->record.offset < a->record.offset) {
            rc = pass_lone_record(b, a, are_compacted, err);
        } else if (!is_same_record(a, b)) {
            rc = rw_client_fail(err, RW_E_CORRUPT,
                                "%s and %s have different records at offset %" PRId64,
                                a->reader->name, b->reader->name, a->record.offset);
        } else {
            if (are_compacted) {
                note_record(a, false);
                note_record(b, false);
            }
            if (!(rc = advance(a, 0, err)))
                rc = advance(b, 0, err);
        }
    }
    if (!rc)
        rc = check_orphans(a, b, err);
    return rc ? rc : check_orphans(b, a, err);
}

int rw_replicas_compare(struct rw_replica_reader *a, struct rw_replica_reader *b,
                        bool are_compacted, struct rw_client_err *err)
{
    struct side sides[2] = {{.reader = a}, {.reader = b}};
    rw_arena_init(&sides[0].arena, 0);
    rw_arena_init(&sides[1].arena, 0);
    const int rc = walk(&sides[0], &sides[1], are_compacted, err);
    for (struct side *s = sides; s < sides + 2; s++) {
        rw_records_deinit(&s->records);
        rw_map_deinit(&s->keys);
        rw_map_deinit(&s->transactions);
        rw_arena_deinit(&s->arena);
    }
    return rc;
}
