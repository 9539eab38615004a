/* See destination.h. */
#include "ingest/destination.h"

#include "base/mem.h"
#include "mask/masker.h"

/* ---- masks ---- */

/* Of the topic that the entry goes to. NULL: it has no masks, or there is no memory. */
static struct rw_masker *masker_of(struct rw_ingest *in)
{
    if (!in->to)
        return in->masker;
    const struct rw_masks *masks = rw_ingest_options_of(in, in->to)->masks;
    struct rw_masker **masker = &in->outputs[in->to].masker;
    if (masks && !*masker && (*masker = rw_alloc(sizeof(**masker))))
        rw_masker_init(*masker, masks, false);
    in->batches.failed |= masks && !*masker;
    return *masker;
}

struct rw_str rw_ingest_mask_early(struct rw_ingest *in, struct rw_str text, struct rw_buf *out)
{
    if (!rw_ingest_knows_topic(in)) {
        in->reading = RW_INGEST_IN_PARTS;
        in->unmasked = text;
        return text;
    }
    struct rw_masker *masker = masker_of(in);
    const int rc = masker ? rw_mask_text(masker, &text, out) : 0;
    if (rc == RW_E_RECORD)
        in->why_unchecked = masker->why;
    in->batches.failed |= rc < 0 && rc != RW_E_RECORD;
    return text;
}

bool rw_ingest_masks_column(struct rw_ingest *in, struct rw_str name)
{
    if (!rw_ingest_knows_topic(in)) {
        in->reading = RW_INGEST_IN_COLUMNS;
        return false;
    }
    struct rw_masker *masker = masker_of(in);
    return masker && rw_mask_has_field(masker, name);
}

static bool has_missed_masks(struct rw_ingest *in)
{
    struct rw_masker *masker = in->reading == RW_INGEST_WHOLE ? NULL : masker_of(in);
    if (!masker || in->reading == RW_INGEST_IN_COLUMNS)
        return masker != NULL;
    struct rw_buf masked = {0};
    const bool has = rw_mask_text(masker, &in->unmasked, &masked) != 0;
    rw_buf_deinit(&masked);
    return has;
}

bool rw_ingest_must_repeat(struct rw_ingest *in)
{
    in->reading = in->reading == RW_INGEST_TO_REPEAT ? RW_INGEST_REPEATED : RW_INGEST_WHOLE;
    return in->reading == RW_INGEST_REPEATED;
}

bool rw_ingest_apply_masks(struct rw_ingest *in, struct rw_record *record)
{
    struct rw_masker *masker = masker_of(in);
    if (!masker)
        return true;
    if (in->is_piece)
        return rw_ingest_reject(in, RW_MASK_PIECE);
    masker->are_marks_read = in->masker && in->masker->are_marks_read;
    const int rc = in->headers.failed ? RW_E_NOMEM : rw_mask_record(masker, record);
    if (rc == RW_E_RECORD)
        return rw_ingest_reject(in, masker->why);
    in->batches.failed |= rc < 0;
    return rc >= 0;
}

/* ---- routes ---- */

/* To store the line in another topic could show it to the wrong readers, and to reject it would
 * lose it. So the sender is asked to keep the whole request, and to try again. */
static bool may_go_to_topic(struct rw_ingest *in)
{
    const struct rw_ingest_options *o = rw_ingest_options_of(in, in->to);
    const bool is_denied = in->denied >> in->to & 1;
    if (is_denied && in->rejects_denied)
        return rw_ingest_reject(in, "its sender may not write to the topic of its route");
    if (is_denied || o->refusal)
        rw_err_set(&in->err, RW_E_AGAIN, "nothing was stored, because a line %s topic '%.*s': %s",
                   in->to ? "is routed to" : "stays in", o->topic.n, o->topic.p,
                   is_denied ? "the sender may not write to it; grant Write on it" : o->refusal);
    return !in->err.code;
}

bool rw_ingest_choose_topic(struct rw_ingest *in, struct rw_record record)
{
    struct rw_route_choice choice;
    const struct rw_route_hints hints = {in->body, in->text_level};
    if (in->headers.failed || rw_router_choose(in->router, &record, hints, &choice)) {
        in->batches.failed = true;
        return false;
    }
    in->to = choice.topic;
    if (!may_go_to_topic(in))
        return false;
    if (has_missed_masks(in))
        in->reading = RW_INGEST_TO_REPEAT;
    return in->reading != RW_INGEST_TO_REPEAT;
}
