/* See notes.h. Claims and starts begin at offset 0, so they are among the first names. */
#include "cold/notes.h"

#include "base/order.h"

const struct rw_cold_name *rw_cold_latest_claim(const struct rw_cold_listing *l,
                                                struct rw_uuid topic_id)
{
    const struct rw_cold_name *latest = NULL;
    for (size_t i = 0; i < l->n && l->names[i].from == 0; i++) {
        const struct rw_cold_name *name = &l->names[i];
        if (name->note == RW_COLD_CLAIM && rw_uuid_eq(name->topic_id, topic_id) &&
            (!latest || name->to > latest->to))
            latest = name;
    }
    return latest;
}

bool rw_cold_is_claimed_by_other(const struct rw_cold_listing *l, struct rw_uuid topic_id,
                                 int64_t taken_over_ms)
{
    const struct rw_cold_name *claim = rw_cold_latest_claim(l, topic_id);
    return claim && claim->to > taken_over_ms;
}

int64_t rw_cold_deleted_below(const struct rw_cold_listing *l)
{
    int64_t below = 0;
    for (size_t i = 0; i < l->n && l->names[i].from == 0; i++)
        if (l->names[i].note == RW_COLD_START)
            below = rw_max(below, l->names[i].to);
    return below;
}

/* After an unclean election, a later leader may have given the note's offsets to other records. */
static bool may_be_outdated(const struct rw_cold_listing *l, const struct rw_cold_name *note)
{
    for (size_t i = 0; i < l->n && l->names[i].from < note->to; i++)
        if (l->names[i].note == RW_COLD_RECORDS && l->names[i].epoch > note->epoch &&
            rw_uuid_eq(l->names[i].topic_id, note->topic_id))
            return true;
    return false;
}

int64_t rw_cold_certain_start(const struct rw_cold_listing *l, struct rw_uuid topic_id)
{
    int64_t start = 0;
    for (size_t i = 0; !l->is_doubtful && i < l->n && l->names[i].from == 0; i++)
        if (l->names[i].note == RW_COLD_START && rw_uuid_eq(l->names[i].topic_id, topic_id) &&
            !may_be_outdated(l, &l->names[i]))
            start = rw_max(start, l->names[i].to);
    return start;
}

/* -1: the folder has no object. */
static int64_t highest_stamp(const struct rw_cold_listing *l, struct rw_uuid topic_id)
{
    int64_t stamp = -1;
    for (size_t i = 0; i < l->n; i++)
        if (l->names[i].note == RW_COLD_RECORDS && rw_uuid_eq(l->names[i].topic_id, topic_id))
            stamp = rw_max(stamp, rw_cold_stamp(&l->names[i]));
    return stamp;
}

/* A source may have continued after a drill, and trimmed offsets at which its successor has other
 * records. So the search ends with the newest topic that has objects. */
int64_t rw_cold_restored_start(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s)
{
    struct rw_uuid id = s->topic_id;
    int64_t start = rw_cold_certain_start(l, id);
    for (size_t i = s->sources->n; i > 0 && highest_stamp(l, id) < 0; i--) {
        id = s->sources->ids[i - 1];
        start = rw_max(start, rw_cold_certain_start(l, id));
    }
    return start;
}

/* Its stamp lies above those of the former owner's objects. */
static int add_claim(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s,
                     struct rw_cold_name claim, struct rw_cold_listing *due)
{
    const struct rw_cold_name *latest = rw_cold_latest_claim(l, claim.topic_id);
    if (claim.to <= (latest ? latest->to : 0))
        return RW_OK;
    const int64_t stamp = highest_stamp(l, claim.topic_id);
    claim.random = rw_cold_stamped(stamp + 1, 0);
    return stamp >= 0 || rw_uuid_eq(claim.topic_id, s->topic_id) ? rw_cold_listing_add(due, &claim)
                                                                 : RW_OK;
}

/* Switching tiering off deletes objects without waiting for `removable`. A replica that has missed
 * the switch and lost its rows would take them for missing. */
static int64_t discarded_below(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s)
{
    int64_t below = s->floor > 0 ? s->start : 0;
    for (size_t i = 0; i < l->n; i++)
        if (l->names[i].note == RW_COLD_RECORDS && rw_cold_stamp(&l->names[i]) >= s->floor)
            below = rw_min(below, l->names[i].from);
    return below;
}

/* 0: none. A new leader repeats the note that it agrees with, before its own objects outdate it. */
static int64_t start_to_note(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s)
{
    int64_t noted = 0, due = rw_max(s->removable, discarded_below(l, s));
    for (size_t i = 0; i < l->n && l->names[i].from == 0; i++) {
        const struct rw_cold_name *note = &l->names[i];
        if (note->note != RW_COLD_START || note->to > s->end ||
            !rw_uuid_eq(note->topic_id, s->topic_id))
            continue;
        if (note->epoch >= s->leader_epoch)
            noted = rw_max(noted, note->to);
        else if (note->to <= s->start)
            due = rw_max(due, note->to);
    }
    return due > noted ? due : 0;
}

/* A start behind the log's end is of a history that was given up. */
static bool is_spent(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s,
                     const struct rw_cold_name *note, int64_t new_start)
{
    if (!rw_uuid_eq(note->topic_id, s->topic_id))
        return s->takes_over && highest_stamp(l, note->topic_id) < 0;
    return note->note == RW_COLD_START && rw_cold_stamp(note) <= s->stamp &&
           (note->to <= new_start || note->to > s->end);
}

int rw_cold_notes_plan(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s,
                       int32_t partition, int64_t taken_over_ms, struct rw_cold_listing *due,
                       struct rw_cold_listing *garbage)
{
    struct rw_cold_name claim = {.topic_id = s->topic_id,
                                 .partition = partition,
                                 .to = taken_over_ms,
                                 .note = RW_COLD_CLAIM};
    if (s->only_reads)
        return RW_OK;
    int rc = add_claim(l, s, claim, due);
    for (size_t i = 0; !rc && s->takes_over && i < s->sources->n; i++) {
        claim.topic_id = s->sources->ids[i];
        rc = add_claim(l, s, claim, due);
    }
    const struct rw_cold_name start = {.topic_id = s->topic_id,
                                       .partition = partition,
                                       .to = start_to_note(l, s),
                                       .epoch = s->leader_epoch,
                                       .random = rw_cold_stamped(s->stamp, 0),
                                       .note = RW_COLD_START};
    if (!rc && start.to > 0)
        rc = rw_cold_listing_add(due, &start);
    for (size_t i = 0; !rc && i < l->n && l->names[i].from == 0; i++) {
        const struct rw_cold_name *name = &l->names[i];
        if ((name->note == RW_COLD_START || name->note == RW_COLD_CLAIM) &&
            is_spent(l, s, name, start.to))
            rc = rw_cold_listing_add(garbage, name);
    }
    return rc;
}
