/*
 * A backup as the last source of a repair, after all replicas. The broker cannot read a backup, so
 * the attempt waits until the restore, which keeps asking, brings the batches that it wants.
 *
 * The request has named the topic by its id. A batch is taken only if it also has the
 * leader epoch of this log at its offsets, and no legible header here contradicts it. It passes the
 * topic's masks, and repair_fill.c keeps deleted keys from coming back.
 */
#include "broker/replica/repair_backup.h"

#include <stdio.h>
#include "base/assert.h"
#include "broker/partition/recompress.h"
#include "broker/replica/repair.h"
#include "log/compact/compact.h"
#include "log/state/damage.h"
#include "mask/masks.h"
#include "wire/backup.h"

enum {
    PATIENCE_US = 60000000, /* the restore may have to download a piece first */
    RESERVED_US = 3000000   /* after an offer; a restore that lives makes the next one sooner */
};

/* ---- asking ---- */

void rw_repair_stop_awaiting(struct rw_repair *r)
{
    r->backup.wanted = -1;
    rw_timer_stop(r->shard->loop, &r->backup.patience);
    rw_masks_release(r->backup.masks);
    r->backup.masks = NULL;
}

static void restore_has_gone(struct rw_timer *t)
{
    struct rw_repair *r = RW_CONTAINER(t, struct rw_repair, backup.patience);
    rw_repair_stop_awaiting(r);
    r->backup.state = RW_OFFER_NONE;
    rw_repair_run(r, NULL, rw_repair_ask_another);
}

bool rw_repair_ask_backup(struct rw_repair *r, int64_t offset)
{
    if (r->backup.state != RW_OFFER_IN_USE || r->obstacles.were_deleted)
        return false;
    r->backup.wanted = offset;
    r->backup.patience.fire = restore_has_gone;
    rw_timer_start_in(r->shard->loop, &r->backup.patience, PATIENCE_US);
    return true;
}

/* ---- checking what was brought, on a worker ---- */

/* Returns why it is refused, or NULL. */
static const char *mask_batch(struct rw_repair *r, const struct rw_batch *b,
                              struct rw_recompressor *tool, struct rw_slice *bytes)
{
    const struct rw_append_check any_size = {.rules.batch_bytes_max = SIZE_MAX};
    struct rw_recompress plan = {.bytes = *bytes,
                                 .check = &any_size,
                                 .codec = rw_batch_codec(b),
                                 .level = RW_LEVEL_DEFAULT,
                                 .masks = r->backup.masks,
                                 .keys = r->backup.keys,
                                 .is_compacted = r->backup.is_compacted};
    if (!plan.masks || b->attributes & RW_ATTR_CONTROL)
        return NULL;
    rw_recompress_all(tool, &plan, &r->arena);
    if (plan.code)
        return plan.code == RW_E_RECORD ? "the topic's masks refuse the backup's records"
                                        : rw_code_text(plan.code);
    /* Replicas must not differ. */
    if (plan.bytes.p != bytes->p &&
        (r->obstacles.silent >= 0 || b->base_offset >= r->obstacles.intact_from))
        return "the topic's masks would change records that another replica may have; start it";
    *bytes = plan.bytes;
    return NULL;
}

/* The batch behind the stretch is never stored, but shows that nothing else lies in it. */
static const char *keep_usable(struct rw_repair *r, struct rw_slice offered, struct rw_buf *usable)
{
    struct rw_recompressors tools = {0};
    struct rw_recompressor *tool = rw_recompressor_take(&tools);
    const char *why = NULL;
    int64_t next = r->next;
    struct rw_batch b;
    for (size_t at = 0; !why && next < r->scrub.damage_below &&
                        rw_batch_decode(offered.p + at, offered.n - at, &b) == RW_OK;
         at += rw_batch_size(&b)) {
        struct rw_slice bytes = {offered.p + at, rw_batch_size(&b)};
        why = b.base_offset < r->scrub.damage_below ? mask_batch(r, &b, tool, &bytes) : NULL;
        if (!why)
            rw_buf_add(usable, bytes.p, bytes.n);
        r->backup.has_gaps |= b.base_offset > next || b.records_count <= b.last_offset_delta;
        next = rw_batch_last_offset(&b) + 1;
    }
    rw_recompressor_give(&tools, tool);
    rw_recompressors_deinit(&tools);
    return why;
}

/* Batches that a restore has made got their epoch only from the leader that stored them. */
static void stamp_restored(struct rw_log *log, struct rw_buf *batches)
{
    struct rw_batch b;
    for (size_t at = 0;
         at < batches->n && rw_batch_decode(batches->p + at, batches->n - at, &b) == RW_OK;
         at += rw_batch_size(&b))
        if (b.leader_epoch == RW_RESTORED_BATCH_EPOCH)
            rw_batch_set_leader_epoch(batches->p + at, rw_scrub_epoch_at(log, b.base_offset));
}

static void check_offered(struct rw_repair *r, struct rw_log *log)
{
    struct rw_buf brought = r->backup.batches;
    stamp_restored(log, &brought);
    const struct rw_slice all = {brought.p, brought.n};
    const struct rw_slice vouched = rw_scrub_vouched(log, &r->scrub, all, 0);
    const char *why = "the backup has none of them; try another generation";
    r->backup.batches = (struct rw_buf){0};
    rw_arena_reset(&r->arena);
    if (vouched.n > 0 && !rw_scrub_contradicts(log, &r->scrub, vouched))
        why = keep_usable(r, vouched, &r->backup.batches);
    else if (all.n > 0)
        why = "the backup's records at these offsets cannot be shown to be this log's";
    if (r->backup.batches.n == 0)
        r->backup.why = why;
    r->code = brought.failed || r->backup.batches.failed ? RW_E_NOMEM : RW_OK;
    rw_buf_deinit(&brought);
}

/* ---- taking it ---- */

/* A gap may have held a tombstone. That does no harm only if this log has seen it too: the backup
 * is of no other replica, and the stretch has been compacted here. */
static bool may_lack_tombstones(const struct rw_repair *r)
{
    const struct rw_partition *p = r->partition;
    return r->backup.has_gaps &&
           (p->found.has_replicas || rw_log_clean_offset(p->log) < r->scrub.damage_below);
}

static void offered_checked(struct rw_repair *r)
{
    r->committed = 0;
    r->dropped_below = may_lack_tombstones(r) ? INT64_MAX : 0;
    r->source = RW_FROM_BACKUP;
    if (r->code)
        rw_repair_left(r);
    else if (!rw_repair_receive(r, rw_slice(r->backup.batches.p, r->backup.batches.n)))
        rw_repair_ask_another(r);
}

static void take_offered(struct rw_repair *r, const struct rw_backup_offer *offer)
{
    RW_ASSERT(r->is_running && !r->has_job);
    rw_repair_stop_awaiting(r);
    r->backup.masks = offer->masks ? rw_masks_hold(offer->masks) : NULL;
    r->backup.keys = offer->keys;
    r->backup.is_compacted = r->partition->config.log.cleanup_compact;
    r->backup.has_gaps &= r->batches.n > 0;
    rw_buf_clear(&r->backup.batches);
    if (offer->batches.n > 0)
        rw_buf_add(&r->backup.batches, offer->batches.p, offer->batches.n);
    rw_repair_run(r, check_offered, offered_checked);
}

/* ---- answering the restore ---- */

void rw_repair_end_offer(struct rw_repair *r)
{
    if (r->backup.state != RW_OFFER_IN_USE)
        return;
    r->backup.state = RW_OFFER_TRIED;
    r->backup.result =
        r->last_error   ? rw_code_text(r->last_error)
        : r->backup.why ? r->backup.why
                        : "the backup's batches do not fit there, or lie before the first segment";
}

struct rw_offer_answer rw_repair_offer(struct rw_partition *p, const struct rw_backup_offer *offer)
{
    const int64_t now_us = rw_shard_now_us(p->shard);
    struct rw_offer_answer answer = {.wanted = -1};
    struct rw_ranges damage;
    rw_log_damage(p->log, &damage);
    for (uint32_t i = 0; i < damage.n; i++)
        answer.damaged_offsets += damage.at[i].below - damage.at[i].from;
    struct rw_repair *r = damage.n ? rw_repair_of(p) : NULL;
    if (!r || (offer->id != r->backup.id && now_us < r->backup.reserved_until_us))
        return answer;
    if (offer->id != r->backup.id || r->backup.state == RW_OFFER_NONE)
        r->backup.state = RW_OFFER_NEW;
    if (offer->id != r->backup.id)
        r->backup.accepted.n = 0;
    r->backup.id = offer->id;
    if (r->backup.state == RW_OFFER_TRIED) {
        r->backup.reserved_until_us = 0;
        struct rw_buf text = {0};
        rw_repair_print_offer_result(r, &damage, &text);
        (void)snprintf(answer.why, sizeof(answer.why), "%s",
                       text.failed ? r->backup.result : rw_buf_cstr(&text));
        rw_buf_deinit(&text);
        return answer;
    }
    r->backup.reserved_until_us = now_us + RESERVED_US;
    rw_repair_hurry(r);
    if (offer->offset >= 0 && offer->offset == r->backup.wanted)
        take_offered(r, offer);
    else
        answer.wanted = r->backup.wanted;
    return answer;
}
