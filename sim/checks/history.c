/* The rules that hold for a log by itself are checked as it grows. sim/README.md lists them. */
#include "sim/checks/history.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/assert.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "log/format/path.h"
#include "sim/cluster/node.h"

enum { TXNS_MAX = 1 << 14, PRODUCER_IDS_MAX = 1 << 12, BUCKETS = 256 };

static struct {
    struct rw_sim_history *histories;
    struct rw_sim_history *buckets[BUCKETS]; /* the checks ask after each turn */
    int32_t serial, n_txns;
    struct {
        uint8_t fate;
        bool is_commit_asked;
    } txns[TXNS_MAX];
    int n_producer_ids;
    int64_t producer_ids[PRODUCER_IDS_MAX];
} all;

void rw_sim_histories_begin(void)
{
    all.histories = NULL;
    memset(all.buckets, 0, sizeof(all.buckets));
    all.serial = all.n_txns = all.n_producer_ids = 0;
}

static struct rw_sim_history **bucket_of(struct rw_uuid id, int32_t index)
{
    return &all.buckets[(id.b[15] + index) % BUCKETS];
}

struct rw_sim_history *rw_sim_history_known(struct rw_uuid id, int32_t index)
{
    struct rw_sim_history *h = *bucket_of(id, index);
    while (h && (memcmp(&h->topic_id, &id, sizeof(id)) != 0 || h->index != index))
        h = h->next_in_bucket;
    return h;
}

struct rw_sim_history *rw_sim_history(enum rw_sim_topic topic, struct rw_uuid id, int32_t index)
{
    struct rw_sim_history *h = rw_sim_history_known(id, index);
    if (h)
        return h;
    RW_SIM_CHECK(topic == RW_SIM_SCRATCH || !rw_sim_history_find(topic, index),
                 "lost: %s was made twice", rw_sim_topics[topic].name);
    h = rw_sim_new(sizeof(*h));
    *h = (struct rw_sim_history){.next = all.histories,
                                 .next_in_bucket = *bucket_of(id, index),
                                 .topic_id = id,
                                 .topic = topic,
                                 .index = index};
    h->entries = rw_sim_new(sizeof(*h->entries));
    snprintf(h->name, sizeof(h->name), "%s-%d", rw_sim_topics[topic].name, index);
    return all.histories = *bucket_of(id, index) = h;
}

struct rw_sim_history *rw_sim_history_named(const char *topic, struct rw_uuid id, int32_t index)
{
    struct rw_sim_history *h = rw_sim_history_known(id, index);
    if (h)
        return h;
    enum rw_sim_topic known = rw_sim_topic_named(rw_str(topic));
    RW_SIM_CHECK(known < RW_SIM_TOPICS, "nobody has made the topic %s", topic);
    return rw_sim_history(known, id, index);
}

struct rw_sim_history *rw_sim_history_find(enum rw_sim_topic topic, int32_t index)
{
    struct rw_sim_history *found = NULL;
    /* An undeleted topic is older than its namesakes, but its leader epochs go on above theirs. */
    for (struct rw_sim_history *h = all.histories; h; h = h->next)
        if (h->topic == topic && h->index == index &&
            (!found || h->state.leader_epoch > found->state.leader_epoch))
            found = h;
    return found;
}

struct rw_sim_history *rw_sim_history_in(const char *dir)
{
    char topic[sizeof(struct rw_path)];
    int32_t index;
    if (!rw_name_partition(strrchr(dir, '/') + 1, topic, &index))
        return NULL;
    const enum rw_sim_topic known = rw_sim_topic_named(rw_str(topic));
    return known == RW_SIM_SCRATCH ? NULL : rw_sim_history_find(known, index);
}

/* ---- producers and transactions ---- */

int32_t rw_sim_next_serial(void)
{
    return ++all.serial;
}

void rw_sim_producer_id_given(int64_t id)
{
    for (int i = 0; i < all.n_producer_ids; i++)
        RW_SIM_CHECK(all.producer_ids[i] != id, "producer id %" PRId64 " was given twice", id);
    RW_ASSERT(all.n_producer_ids < PRODUCER_IDS_MAX);
    all.producer_ids[all.n_producer_ids++] = id;
}

int32_t rw_sim_txn_begin(void)
{
    RW_ASSERT(all.n_txns + 1 < TXNS_MAX);
    all.n_txns++;
    all.txns[all.n_txns].fate = RW_SIM_OPEN;
    all.txns[all.n_txns].is_commit_asked = false;
    return all.n_txns;
}

void rw_sim_txn_ask_commit(int32_t txn)
{
    all.txns[txn].is_commit_asked = true;
}

void rw_sim_txn_decided(int32_t txn, enum rw_sim_fate fate)
{
    RW_SIM_CHECK(all.txns[txn].fate == RW_SIM_OPEN || all.txns[txn].fate == fate,
                 "torn transaction: number %d was both committed and aborted", txn);
    RW_SIM_CHECK(fate == RW_SIM_ABORTED || all.txns[txn].is_commit_asked,
                 "torn transaction: number %d was committed unasked", txn);
    all.txns[txn].fate = (uint8_t)fate;
}

/* ---- growing ---- */

static uint64_t hash_more(uint64_t hash, struct rw_slice s)
{
    return hash * 1099511628211u + (s.p ? (uint64_t)s.n << 32 | rw_crc32c(0, s.p, s.n) : 0);
}

static struct rw_sim_entry entry_of(const struct rw_batch *b, const struct rw_record *r)
{
    struct rw_sim_entry e = {.is_known = true,
                             .is_marker = rw_batch_is_control(b),
                             .is_tombstone = !r->value.p,
                             .fate = b->attributes & RW_ATTR_TRANSACTIONAL ? RW_SIM_OPEN
                                                                           : RW_SIM_COMMITTED,
                             .leader_epoch = b->leader_epoch,
                             .producer_id = b->producer_id,
                             .timestamp = r->timestamp,
                             .key = hash_more(0, r->key)};
    e.content = hash_more(e.key + (uint64_t)r->timestamp + (uint64_t)b->producer_epoch, r->value);
    struct rw_slice headers = r->headers;
    struct rw_record_header header;
    if (r->headers_count && rw_record_next_header(&headers, &header) == 1 &&
        rw_str_is(header.key, "tag"))
        memcpy(&e.tag, header.value.p, sizeof(e.tag));
    return e;
}

static void push_entry(struct rw_sim_history *h, struct rw_sim_entry e)
{
    h->entries = rw_array_grow(h->entries, (size_t)h->end, &h->cap, sizeof(e));
    RW_ASSERT(h->entries);
    h->entries[h->end++] = e;
}

/* A single replica may compact before its high watermark has passed a marker, which it syncs first.
 * Whether it was right shows at the end, when all logs are compared once more. */
static bool may_be_decided(const struct rw_sim_entry *e)
{
    return e->fate == RW_SIM_OPEN && rw_sim_plan.replicas == 1;
}

static bool is_superseded(const struct rw_sim_history *h, int64_t offset)
{
    for (int64_t at = offset + 1; at < h->end; at++) {
        const struct rw_sim_entry *e = &h->entries[at];
        if (e->key == h->entries[offset].key && !e->is_marker &&
            (e->fate == RW_SIM_COMMITTED || may_be_decided(e)))
            return true;
    }
    return false;
}

static bool may_be_compacted(const struct rw_sim_history *h, int64_t offset)
{
    const struct rw_sim_entry *e = &h->entries[offset];
    return rw_sim_topics[h->topic].is_compacted &&
           (e->is_marker || e->is_tombstone || e->fate == RW_SIM_ABORTED || may_be_decided(e) ||
            is_superseded(h, offset));
}

/* A replica whose log was trimmed before it came knows nothing of the producers there. Compaction
 * keeps only a producer's last batch as evidence of its sequence. If a single broker's copy of that
 * batch is corrupt, nothing shows that the compacted ones before it were ever stored. */
static void check_producers_order(const struct rw_sim_history *h, const struct rw_sim_entry *e)
{
    if (!e->tag.serial || e->producer_id == RW_NO_PRODUCER_ID)
        return;
    bool has_corrupt_batch = false;
    for (int64_t at = h->end - 1; at >= h->start; at--) {
        const struct rw_sim_entry *before = &h->entries[at];
        if (before->producer_id != e->producer_id || !before->tag.serial)
            continue;
        has_corrupt_batch |= before->is_damaged;
        if (before->is_damaged || (has_corrupt_batch && may_be_compacted(h, at)))
            continue;
        RW_SIM_CHECK(before->tag.serial < e->tag.serial,
                     "doubled: %s has record %d at %" PRId64 " and %d at %" PRId64, h->name,
                     before->tag.serial, at, e->tag.serial, h->end);
        return;
    }
}

static void apply_marker(struct rw_sim_history *h, struct rw_sim_entry *marker,
                         const struct rw_record *r)
{
    int16_t type;
    int32_t coordinator_epoch;
    RW_SIM_CHECK(rw_control_type(r, &type, &coordinator_epoch) == RW_OK, "%s: a bad marker",
                 h->name);
    marker->fate = type == RW_CONTROL_COMMIT ? RW_SIM_COMMITTED : RW_SIM_ABORTED;
    for (int64_t at = h->decided; at < h->end; at++) {
        struct rw_sim_entry *e = &h->entries[at];
        if (e->fate != RW_SIM_OPEN || e->producer_id != marker->producer_id)
            continue;
        e->fate = marker->fate;
        if (e->tag.txn)
            rw_sim_txn_decided(e->tag.txn, e->fate);
    }
}

static void pass_decided(struct rw_sim_history *h)
{
    for (; h->decided < h->end && h->entries[h->decided].fate != RW_SIM_OPEN; h->decided++) {
        const struct rw_sim_entry *e = &h->entries[h->decided];
        if (h->topic != RW_SIM_COPY || e->is_marker || e->fate == RW_SIM_ABORTED)
            continue;
        RW_SIM_CHECK(e->tag.copied == h->n_copied,
                     "not exactly once: %s has the copy of %" PRId64 " at %" PRId64
                     ", where that of %" PRId64 " is due",
                     h->name, e->tag.copied, h->decided, h->n_copied);
        h->n_copied++;
    }
}

static void extend_history(struct rw_sim_history *h, struct rw_sim_entry e,
                           const struct rw_record *r)
{
    RW_SIM_CHECK(r->offset == h->end, "gap: %s goes on at %" PRId64 " after %" PRId64, h->name,
                 r->offset, h->end - 1);
    RW_SIM_CHECK(h->end == 0 || h->entries[h->end - 1].leader_epoch <= e.leader_epoch,
                 "the leader epoch of %s goes back at %" PRId64, h->name, h->end);
    check_producers_order(h, &e);
    if (e.is_marker)
        apply_marker(h, &e, r);
    push_entry(h, e);
    pass_decided(h);
}

void rw_sim_history_skip(struct rw_sim_history *h, int64_t end)
{
    while (h->end < end)
        push_entry(h, (struct rw_sim_entry){.fate = RW_SIM_COMMITTED});
    pass_decided(h);
}

void rw_sim_history_begin_anew(struct rw_sim_history *h, int32_t leader_epoch)
{
    rw_sim_tell("the history of %s begins anew in epoch %d", h->name, leader_epoch);
    h->epoch = h->first_epoch = leader_epoch;
    h->end = h->decided = 0;
    for (int node = 1; node <= rw_sim_plan.n_brokers; node++)
        h->replicas[node].compared = 0;
}

/* ---- comparing ---- */

void rw_sim_history_meet(struct rw_sim_history *h, const struct rw_batch *b,
                         const struct rw_record *r)
{
    struct rw_sim_entry e = entry_of(b, r);
    if (r->offset >= h->end) {
        extend_history(h, e, r);
        return;
    }
    const struct rw_sim_entry *was = &h->entries[r->offset];
    /* docs/operations/durability.md: a full disk can cost a lone broker the witness of a damaged
     * epoch. */
    const bool may_have_wrong_epoch = was->is_damaged && rw_sim_node(1)->was_ever_starved;
    RW_SIM_CHECK(!was->is_known || (was->content == e.content && was->tag.serial == e.tag.serial &&
                                    (was->leader_epoch == e.leader_epoch || may_have_wrong_epoch) &&
                                    was->producer_id == e.producer_id),
                 "changed: %s had record %d of epoch %d at %" PRId64 ", and here is %d of epoch %d",
                 h->name, was->tag.serial, was->leader_epoch, r->offset, e.tag.serial,
                 e.leader_epoch);
}

void rw_sim_history_miss(const struct rw_sim_history *h, int64_t from, int64_t to)
{
    for (int64_t at = from; at < to; at++)
        RW_SIM_CHECK(at < h->end && (h->entries[at].is_given_up || may_be_compacted(h, at)),
                     "lost: the record of %s at %" PRId64 " is missing", h->name, at);
}

void rw_sim_history_acked(const struct rw_sim_history *h, int64_t offset, int32_t serial)
{
    if (h->topic == RW_SIM_SCRATCH && offset >= h->end)
        return; /* deleted in the turn that committed it */
    if (offset >= h->end && offset < h->mended_below)
        return;
    RW_SIM_CHECK(offset >= 0 && offset < h->end,
                 "acknowledged early: %s is committed below %" PRId64 ", not at %" PRId64, h->name,
                 h->end, offset);
    RW_SIM_CHECK(!h->entries[offset].is_known || h->entries[offset].tag.serial == serial,
                 "lost: record %d was acknowledged at %" PRId64 " of %s, where %d is", serial,
                 offset, h->name, h->entries[offset].tag.serial);
}
