/*
 * Queues producers' batches and writes them to their logs: all that one round of messages brought
 * for a partition with one system call.
 *
 * Invariants: a partition is in appends_due exactly while a write is posted for it, and is not
 * freed before. A closed log is opened first. Batches stay in `appends`, in order of arrival, until
 * they are written; a request that times out removes its own, which are then not written.
 */
#include "broker/partition/partitions_private.h"

#include "base/assert.h"
#include "broker/partition/appends.h"
#include "broker/partition/cold.h"
#include "broker/partition/lack_of_room.h"
#include "log/descriptors.h"

#define TOGETHER 64

static size_t take_some(struct rw_partition *p, struct rw_append **ret_appends)
{
    /* In a closed topic, each restored batch has to see where the one before has ended. */
    const size_t most = p->config.log.batch_bytes_max == 0 ? 1 : TOGETHER;
    size_t n = 0;
    struct rw_link *it;
    while (n < most && (it = rw_list_pop(&p->appends))) {
        struct rw_partition_append *a = RW_CONTAINER(it, struct rw_partition_append, link);
        a->written_by = p;
        if (a->begin)
            a->begin(a);
        ret_appends[n++] = &a->append;
    }
    return n;
}

static void put_back(struct rw_partition *p, struct rw_append *const *appends, size_t n)
{
    struct rw_link *const first = p->appends.next;
    for (size_t i = 0; i < n; i++)
        rw_list_insert_before(first,
                              &RW_CONTAINER(appends[i], struct rw_partition_append, append)->link);
}

static void refuse_all(struct rw_append *const *appends, size_t n, int code)
{
    for (size_t i = 0; i < n; i++) {
        appends[i]->code = code;
        appends[i]->info = (struct rw_append_info){.bad_record = -1};
    }
}

static void keep_out_of_journal(struct rw_partition *p)
{
    p->journal.alone_until = rw_log_end(p->log);
}

bool rw_partition_awaits_flush(const struct rw_partition *p)
{
    return p->log && !rw_log_has_room_to_roll(p->log) && !rw_flusher_idle(&p->flusher);
}

/* What follows every write to the log. */
static void note_written(struct rw_partition *p, int code, bool has_markers)
{
    const bool found_full = code == RW_E_FULL;
    p->used = true;
    rw_tails_sweep_later(p->shard->partitions);
    if (rw_log_state(p->log))
        rw_partition_failed(p, rw_log_state(p->log));
    else if (found_full)
        rw_partitions_found_full(p->shard);
    if (found_full)
        RW_TELL_LISTENERS(p, found_full);
    rw_partition_appended(p, has_markers);
    if ((code == RW_E_LIMIT || rw_log_wants_flush(p->log)) && !p->part.offline &&
        !p->flusher.canceled)
        rw_flusher_request(&p->flusher);
    if (p->descriptors != rw_log_descriptors(rw_log_segments(p->log)))
        rw_idle_count(p);
    rw_idle_shrink(p->shard->partitions);
}

/* Returns how many it took: at least one. */
static size_t append_some(struct rw_partition *p, struct rw_append *const *appends, size_t n)
{
    const int64_t now_ms = rw_shard_wall_ms(p->shard);
    int shortage = RW_OK;
    for (size_t i = 0; i < n; i++) {
        appends[i]->args.leader_epoch = p->part.leader_epoch;
        appends[i]->args.as_leader = true;
        appends[i]->args.now_ms = now_ms;
    }
    n = rw_log_append_until_roll(p->log, appends, n);
    size_t bytes = 0;
    for (size_t i = 0; i < n; i++) {
        if (appends[i]->code == RW_E_FULL || (appends[i]->code == RW_E_LIMIT && !shortage))
            shortage = appends[i]->code;
        bytes += appends[i]->code ? 0 : appends[i]->n;
    }
    rw_journal_note_append(p, bytes);
    note_written(p, shortage, false);
    return n;
}

static int write_marker(struct rw_partition *p, const struct rw_txn_marker *marker)
{
    const int rc =
        rw_log_append_marker(p->log, marker, p->part.leader_epoch, rw_shard_wall_ms(p->shard));
    note_written(p, rc, false);
    return rc;
}

/* Or a producer's next transaction would continue one from before the topic's deletion. False: some
 * are left, and nothing else may be written. */
static bool abort_interrupted_txns(struct rw_partition *p)
{
    struct rw_txn_marker marker;
    while (rw_untrash_find_abort(p, &marker)) {
        if (rw_partition_awaits_objects(p) || write_marker(p, &marker))
            return false;
        rw_diag(p->shard->env->diag, RW_WARN, "partition",
                "aborted a transaction that was open when its topic was deleted",
                rw_kv_str("dir", p->dir), rw_kv_int("producer_id", marker.producer_id));
    }
    return true;
}

static void write_some(struct rw_partition *p)
{
    struct rw_append *appends[TOGETHER];
    size_t n = take_some(p, appends);
    if (rw_partition_error(p)) {
        refuse_all(appends, n, RW_E_OFFLINE);
    } else if (rw_partition_awaits_objects(p) || !abort_interrupted_txns(p)) {
        refuse_all(appends, n, RW_E_AGAIN);
    } else if (p->shard->partitions->disk.refuse || rw_partition_lacks_room(p)) {
        refuse_all(appends, n, RW_E_FULL); /* before the disk is full; producers try again */
        RW_TELL_LISTENERS(p, found_full);
    } else {
        const size_t taken = append_some(p, appends, n);
        put_back(p, appends + taken, n - taken);
        n = taken;
    }
    for (size_t i = 0; i < n; i++) {
        struct rw_partition_append *a =
            RW_CONTAINER(appends[i], struct rw_partition_append, append);
        a->done(a);
    }
}

static void write_due_partitions(struct rw_shard *s, struct rw_msg *m)
{
    (void)m;
    struct rw_link due, *it;
    rw_list_init(&due);
    while ((it = rw_list_pop(&s->partitions->appends_due)))
        rw_list_push(&due, it);
    while ((it = rw_list_pop(&due))) {
        struct rw_partition *p = RW_CONTAINER(it, struct rw_partition, due);
        if (!p->log && !rw_partition_error(p) && !s->partitions->disk.refuse) {
            rw_partition_files_step(p, RW_FILES_LOOK); /* they stay until its log is open */
            continue;
        }
        (void)abort_interrupted_txns(p); /* the next step or write tries again */
        while (!rw_list_empty(&p->appends) &&
               (rw_partition_error(p) || !rw_partition_awaits_flush(p)))
            write_some(p);
        if (rw_partition_is_leaving(p) || p->files.to_cut)
            rw_partition_files_step(p, RW_FILES_LOOK); /* the set itself may be gone now */
    }
}

void rw_partition_append(struct rw_partition *p, struct rw_partition_append *a)
{
    rw_list_push(&p->appends, &a->link);
    rw_partition_write_soon(p);
}

void rw_partition_write_soon(struct rw_partition *p)
{
    struct rw_partitions *ps = p->shard->partitions;
    if (!rw_list_empty(&p->due))
        return;
    bool first = rw_list_empty(&ps->appends_due);
    rw_list_push(&ps->appends_due, &p->due);
    if (!first)
        return;
    ps->append_turn.run = write_due_partitions;
    rw_shard_send(p->shard, &ps->append_turn);
}

/* ---- writes that do not queue ---- */

static bool leads_in(const struct rw_partition *p, int32_t leader_epoch)
{
    return !rw_partition_error(p) && p->part.leader_epoch == leader_epoch;
}

void rw_partition_append_now(struct rw_partition *p, int32_t leader_epoch, struct rw_append *a)
{
    if (leads_in(p, leader_epoch))
        (void)append_some(p, &a, 1);
    else
        refuse_all(&a, 1, RW_E_OFFLINE);
}

int rw_partition_append_marker(struct rw_partition *p, int32_t leader_epoch,
                               const struct rw_txn_marker *marker)
{
    return leads_in(p, leader_epoch) && abort_interrupted_txns(p) ? write_marker(p, marker)
                                                                  : RW_E_OFFLINE;
}

void rw_partition_copied_directly(struct rw_partition *p, size_t n, int code, bool has_markers)
{
    rw_journal_note_append(p, n);
    keep_out_of_journal(p);
    note_written(p, code, has_markers);
}

int rw_partition_copy(struct rw_partition *p, uint8_t *batches, size_t n, struct rw_copied kinds)
{
    const struct rw_append_args args = {.now_ms = rw_shard_wall_ms(p->shard)};
    struct rw_append_info info;
    RW_ASSERT(p->part.role == RW_PART_FOLLOWER && !rw_partition_log_error(p));
    rw_direct_spare_pages(p, n);
    const int rc = rw_log_append(p->log, batches, n, &args, &info);
    rw_journal_note_append(p, n);
    if (kinds.has_gaps) /* the journal can only continue a log */
        keep_out_of_journal(p);
    if (kinds.has_gaps && rc == RW_OK)
        rw_partition_step(
            p, (struct rw_part_event){.kind = RW_PART_GAPS_COPIED, .end = rw_log_end(p->log)});
    note_written(p, rc, kinds.has_markers);
    return rc;
}
