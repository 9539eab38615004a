/* See tiering.h. */
#include "cold/tiering.h"

#include "base/assert.h"
#include "base/backoff.h"
#include "base/order.h"

enum {
    PAUSE_MAX_INTERVALS = 10, /* after failures */
    PAGE_INTERVALS = 2,       /* a long listing is not repeated for every object that expires */
    PURGE_PASSES_MAX = 9,
    PURGE_PAUSE_MAX_US = 480000000
};

int64_t rw_tiering_purge_pause_us(int64_t interval_us, int32_t passes)
{
    const int64_t pause_us = rw_backoff(interval_us, INT64_MAX, passes - 1);
    return passes == 1 || (passes < PURGE_PASSES_MAX && pause_us <= PURGE_PAUSE_MAX_US) ? pause_us
                                                                                        : -1;
}

int64_t rw_tiering_removable(const struct rw_tiering *m, const struct rw_tiering_facts *facts)
{
    return facts->term.role == RW_TIERING_LEADS ? rw_min(facts->trimmed, m->saved_start) : 0;
}

static int64_t after_failures(const struct rw_tiering_facts *f, int32_t failures)
{
    return f->now_us + rw_backoff(f->interval_us, PAUSE_MAX_INTERVALS * f->interval_us, failures);
}

/* ---- events ---- */

bool rw_tiering_is_same_term(const struct rw_tiering_term *a, const struct rw_tiering_term *b)
{
    return a->role == b->role && a->floor == b->floor && a->takes_over == b->takes_over &&
           a->taken_over_ms == b->taken_over_ms && a->is_copy == b->is_copy &&
           (a->role == RW_TIERING_OFF || a->leader_epoch == b->leader_epoch);
}

/* Nobody knows what the last leader has left in the bucket. */
static void begin_term(struct rw_tiering *m, const struct rw_tiering_term *term)
{
    *m = (struct rw_tiering){.term = *term,
                             .busy = m->busy,
                             .is_stale = m->busy != RW_TIERING_WAIT,
                             .garbage_to = 1,
                             .has_garbage = term->floor > 0};
}

static void take_survey(struct rw_tiering *m, const struct rw_tiering_event *e,
                        const struct rw_tiering_facts *f)
{
    m->has_surveyed = true;
    m->is_unsure = false;
    m->garbage_to = e->offset;
    if (m->noting > m->noted)
        m->note_us = f->now_us + f->interval_us * PAGE_INTERVALS;
    m->noted = m->noting;
    m->has_garbage = e->has_left_garbage;
    m->is_missing = e->is_missing;
    if (e->has_failed_removals || e->is_missing) {
        m->survey_us = after_failures(f, m->surveys_in_vain++);
        return;
    }
    m->surveys_in_vain = 0;
    m->survey_us =
        f->now_us + (e->has_left_garbage ? 0 : f->interval_us * PAGE_INTERVALS * (e->pages - 1));
}

static void take_purge(struct rw_tiering *m, const struct rw_tiering_event *e,
                       const struct rw_tiering_facts *f)
{
    if (e->has_left_garbage) {
        m->survey_us = e->has_failed_removals ? after_failures(f, PAUSE_MAX_INTERVALS) : 0;
        return;
    }
    const int64_t pause_us = rw_tiering_purge_pause_us(f->interval_us, ++m->surveys_in_vain);
    m->survey_us = f->now_us + pause_us;
    m->is_clean = pause_us < 0;
}

static void take_success(struct rw_tiering *m, const struct rw_tiering_event *e,
                         const struct rw_tiering_facts *f)
{
    if (m->busy == RW_TIERING_SAVE) {
        m->saved_start = e->offset;
    } else if (m->busy == RW_TIERING_SURVEY) {
        (m->term.role == RW_TIERING_OFF ? take_purge : take_survey)(m, e, f);
        m->failures = f->is_upload_due ? m->failures : 0;
    } else if (m->busy == RW_TIERING_UPLOAD) {
        m->garbage_to = rw_min(m->garbage_to, e->offset);
        m->failures = 0;
    } else if (m->busy == RW_TIERING_ASK && !e->has_more) {
        m->retry_us = f->now_us + f->interval_us / 2; /* once for each look */
    }
}

/* A PUT may have arrived all the same. The listing that tells is also cheaper than packing for a
 * store that is still away. */
static void take_failure(struct rw_tiering *m, const struct rw_tiering_facts *f)
{
    if (m->busy == RW_TIERING_SAVE || m->busy == RW_TIERING_FORGET) {
        m->save_us = f->now_us + f->interval_us;
        return;
    }
    m->is_unsure |= m->busy == RW_TIERING_UPLOAD;
    m->retry_us =
        after_failures(f, m->busy == RW_TIERING_ASK ? 0 : m->failures) - f->interval_us / 2;
    m->failures += m->failures < INT16_MAX;
}

static void apply_event(struct rw_tiering *m, const struct rw_tiering_event *e,
                        const struct rw_tiering_facts *f)
{
    m->is_missing |= e->kind == RW_TIERING_MISSING;
    if (e->kind != RW_TIERING_DONE && e->kind != RW_TIERING_FAILED)
        return;
    RW_ASSERT(m->busy != RW_TIERING_WAIT);
    if (!m->is_stale && e->kind == RW_TIERING_DONE)
        take_success(m, e, f);
    else if (!m->is_stale)
        take_failure(m, f);
    m->last = m->busy;
    m->busy = RW_TIERING_WAIT;
    m->is_stale = false;
}

/* ---- what follows ---- */

/* The start that calls for a survey. One within an object is noted too, for the case that all
 * replicas are lost, but not as often as retention may move it. */
static int64_t start_to_survey(const struct rw_tiering *m, const struct rw_tiering_facts *f)
{
    if (f->is_note_awaited && f->trimmed > m->noted)
        return m->noted + 1;
    const bool may_note = m->garbage_to < INT64_MAX && f->now_us >= m->note_us;
    return may_note && f->trimmed < m->garbage_to ? m->noted + 1 : m->garbage_to;
}

/* Uploads and removals take turns, so that neither starves. */
static enum rw_tiering_action lead(const struct rw_tiering *m, const struct rw_tiering_facts *f)
{
    const int64_t due_start = start_to_survey(m, f);
    const bool has_expired = f->trimmed >= due_start;
    const bool may_upload = f->is_upload_due && m->has_surveyed && !m->is_unsure;
    const bool wants_survey =
        (has_expired || m->has_garbage || f->has_covered_tail || m->is_missing || f->has_hole) &&
        (f->now_us >= m->survey_us || (f->is_note_awaited && f->trimmed > m->noted));
    const bool may_have_to_claim = m->term.taken_over_ms > 0 && !m->term.is_copy;
    const bool needs_survey =
        m->is_unsure ||
        ((f->is_upload_due || f->has_rows_ahead || may_have_to_claim) && !m->has_surveyed);
    if (f->is_catalog_due && m->has_surveyed &&
        (m->last != RW_TIERING_CATALOG || !(may_upload || wants_survey || needs_survey)))
        return RW_TIERING_CATALOG;
    if (may_upload && (!wants_survey || m->last == RW_TIERING_SURVEY))
        return RW_TIERING_UPLOAD;
    if (!wants_survey && !needs_survey)
        return RW_TIERING_WAIT;
    if (!has_expired || m->saved_start >= due_start)
        return RW_TIERING_SURVEY;
    if (f->now_us >= m->save_us)
        return RW_TIERING_SAVE;
    /* While the start cannot be stored, a survey removes nothing. */
    return may_upload                                                           ? RW_TIERING_UPLOAD
           : needs_survey || m->is_missing || (f->has_hole && !m->has_surveyed) ? RW_TIERING_SURVEY
                                                                                : RW_TIERING_WAIT;
}

/* The file of rows tells a broker that there may be objects to remove, also where the metadata does
 * not tell that tiering was once on. A disk without space for it needs the upload all the same. */
static enum rw_tiering_action save_before_upload(const struct rw_tiering *m,
                                                 const struct rw_tiering_facts *f,
                                                 enum rw_tiering_action action)
{
    return action == RW_TIERING_UPLOAD && f->lacks_file && f->now_us >= m->save_us ? RW_TIERING_SAVE
                                                                                   : action;
}

static enum rw_tiering_action choose(const struct rw_tiering *m, const struct rw_tiering_facts *f)
{
    const enum rw_tiering_role role = m->term.role;
    if (role == RW_TIERING_NONE)
        return RW_TIERING_WAIT;
    if (role == RW_TIERING_OFF && (m->is_clean || f->was_never_written))
        return f->now_us >= m->save_us ? RW_TIERING_FORGET : RW_TIERING_WAIT;
    if (f->is_unsaved && f->now_us >= m->save_us)
        return RW_TIERING_SAVE;
    if (role == RW_TIERING_LEADS && f->awaits_sources)
        return f->now_us >= m->retry_us ? RW_TIERING_SURVEY : RW_TIERING_WAIT;
    if (f->now_us < m->retry_us || f->was_never_written)
        return RW_TIERING_WAIT;
    if (role == RW_TIERING_OFF)
        return f->now_us >= m->survey_us ? RW_TIERING_SURVEY : RW_TIERING_WAIT;
    if (role == RW_TIERING_FOLLOWS)
        return f->has_hole || f->has_uncopied ? RW_TIERING_ASK : RW_TIERING_WAIT;
    return save_before_upload(m, f, lead(m, f));
}

enum rw_tiering_action rw_tiering_step(struct rw_tiering *m, const struct rw_tiering_event *event,
                                       const struct rw_tiering_facts *facts)
{
    const bool was_stale = m->is_stale;
    if (!rw_tiering_is_same_term(&m->term, &facts->term))
        begin_term(m, &facts->term);
    apply_event(m, event, facts);
    if (m->busy != RW_TIERING_WAIT)
        return m->is_stale && !was_stale ? RW_TIERING_CANCEL : RW_TIERING_WAIT;
    m->busy = choose(m, facts);
    if (m->busy == RW_TIERING_SURVEY)
        m->noting = rw_tiering_removable(m, facts);
    RW_ASSERT(m->busy != RW_TIERING_UPLOAD ||
              (m->term.role == RW_TIERING_LEADS && m->has_surveyed));
    return m->busy;
}
