/*
 * What becomes of each topic. Records are copied into one that exists only if all that it has is
 * the beginning of the saved one:
 *
 *   its records (comparison.h)   it is continued or kept
 *   none, or the same            always
 *   cannot be compared           if it has the saved id or objects, or a restore of that id has
 *                                closed it (0.4.0 recorded no id), or this moment is all there
 *   stale, lacking or others     never
 *
 * Objects are taken up only by a tiered topic that has their id, or names them as its source.
 */
#include "backup/plan/planning.h"

#include <inttypes.h>
#include "admin/restoring.h"
#include "backup/plan/objects.h"
#include "base/order.h"
#include "meta/schemas.h"
#include "meta/tiering.h"

/* ---- where a topic comes from ---- */

static bool names_id(struct rw_str ids, struct rw_uuid id)
{
    char text[RW_UUID_TEXT_SIZE];
    rw_uuid_format(id, text);
    return ids.n > 0 && memmem(ids.p, (size_t)ids.n, text, strlen(text));
}

bool rw_topic_has_lived_on(const struct rw_saved_topic *was, const struct rw_present_topic *is)
{
    return is->exists && (rw_uuid_eq(is->id, was->id) ||
                          names_id(rw_known_own(is->settings, RW_SOURCE_KEY), was->id));
}

static bool takes_no_writes(const struct rw_present_topic *is)
{
    return rw_str_is(rw_known_own(is->settings, RW_CLOSING_KEY), "0");
}

/* By a restore, and not by an operator. 0.4.0 left no mark on the topics that it made. */
static bool is_closed(const struct rw_saved_topic *was, const struct rw_present_topic *is)
{
    const bool may_lack_marks =
        rw_known_own(is->settings, RW_RESTORE_ORIGIN_KEY).n <= 0 && !rw_uuid_eq(is->id, was->id);
    return takes_no_writes(is) &&
           (may_lack_marks || rw_known_own(is->settings, RW_RESTORE_PENDING_KEY).n > 0);
}

static bool is_closed_for(const struct rw_saved_topic *was, const struct rw_present_topic *is)
{
    const struct rw_str origin = rw_known_own(is->settings, RW_RESTORE_ORIGIN_KEY);
    return is_closed(was, is) && (origin.n <= 0 || names_id(origin, was->id));
}

bool rw_topic_stems_from(const struct rw_saved_topic *was, const struct rw_present_topic *is)
{
    return rw_topic_has_lived_on(was, is) || is_closed_for(was, is);
}

bool rw_topic_descends_from(const struct rw_saved_topic *was, const struct rw_present_topic *is)
{
    return rw_topic_stems_from(was, is) ||
           names_id(rw_known_own(is->settings, RW_RESTORE_ORIGIN_KEY), was->id);
}

bool rw_topic_is_of_moment(const struct rw_saved_cluster *saved, const struct rw_saved_topic *was,
                           const struct rw_present_topic *is)
{
    struct rw_str origin = rw_known_own(is->settings, RW_RESTORE_ORIGIN_KEY);
    return origin.n > 0 && names_id(rw_text_cut(&origin, ','), was->id) &&
           rw_str_is(origin, saved->moment);
}

static bool is_unfinished(const struct rw_saved_topic *was, const struct rw_present_topic *is)
{
    for (int32_t i = 0; i < was->n_partitions; i++)
        if (is->ends[i] < was->partitions[i].end)
            return true;
    return is_closed(was, is);
}

bool rw_restore_compares_all(const struct rw_saved_cluster *saved, const struct rw_saved_topic *was,
                             const struct rw_present_topic *is)
{
    const bool resumes = is_closed(was, is) && rw_topic_is_of_moment(saved, was, is);
    const struct rw_str policy = rw_saved_setting(saved, was, "cleanup.policy");
    /* In the topic itself, only compaction changes what lies below the end. */
    const bool is_settled = rw_topic_has_lived_on(was, is) && rw_str_is(policy, "delete");
    return is_unfinished(was, is) && !resumes && !is_settled;
}

/* ---- records that are copied ---- */

/* An emptied partition has nothing to compare, and restoring its start deletes what lies below. */
static bool has_others_below_start(const struct rw_saved_topic *was,
                                   const struct rw_present_topic *is)
{
    if (rw_topic_descends_from(was, is))
        return false;
    for (int32_t i = 0; i < was->n_partitions; i++) {
        const struct rw_saved_partition *saved = &was->partitions[i];
        if (saved->start == saved->end && is->starts[i] < rw_min(is->ends[i], saved->start))
            return true;
    }
    return false;
}

/* NULL: nothing. */
static const char *objection_to_existing(const struct rw_saved_cluster *saved,
                                         const struct rw_planned_topic *t)
{
    const bool is_known =
        rw_topic_stems_from(t->was, t->is) ||
        (rw_topic_is_of_moment(saved, t->was, t->is) && !is_unfinished(t->was, t->is));
    if (rw_known_are_mirroring(t->is->settings))
        return "the cluster mirrors a topic of that name; see rollway cluster promote";
    if (t->is->n_partitions < t->was->n_partitions)
        return "the cluster has a topic of that name with fewer partitions";
    if (t->is->match == RW_MATCH_STALE)
        return "the cluster has a topic of that name with keys that the backup no longer has";
    if (t->is->match == RW_MATCH_LACKING)
        return "the cluster has a topic of that name that lacks records below its end";
    if (t->is->match == RW_MATCH_OTHER || (t->is->match == RW_MATCH_UNKNOWN && !is_known) ||
        has_others_below_start(t->was, t->is))
        return "the cluster has a topic of that name with other records";
    return NULL;
}

static const char *objection_to_new(const struct rw_planning *p, const struct rw_planned_topic *t)
{
    /* Brokers that are still starting must not cost a topic its replicas. */
    if (t->replicas < t->was->replicas && !p->args->replicas && !p->args->accepts_fewer_replicas)
        return "it had more replicas than there are brokers; see --replicas";
    if (rw_saved_lacks_cold(t->was) && !p->present->has_cold_storage && !p->args->no_cold)
        return "its older records are only in tiered storage, and the cluster has none; see "
               "--no-cold";
    return NULL;
}

static int64_t count_lacking(const struct rw_planned_topic *t, int32_t i)
{
    const struct rw_saved_partition *was = &t->was->partitions[i];
    return rw_max(0, was->end - rw_max(t->is->ends[i], was->start));
}

static void choose_for_copying(struct rw_planning *p, struct rw_planned_topic *t)
{
    t->why = t->is->exists ? objection_to_existing(p->saved, t) : objection_to_new(p, t);
    /* Whoever names a topic wants the backup's, and has to learn that it is not there. */
    if (t->why && p->args->n_topics == 0 && t->was->successor &&
        rw_topic_has_lived_on(t->was->successor, t->is)) {
        t->fate = RW_TOPIC_REPLACED;
        t->why = NULL;
        return;
    }
    t->fate = t->why                         ? RW_TOPIC_REFUSED
              : !t->is->exists               ? RW_TOPIC_CREATED
              : is_unfinished(t->was, t->is) ? RW_TOPIC_CONTINUED
                                             : RW_TOPIC_KEPT;
    if (t->fate == RW_TOPIC_KEPT && takes_no_writes(t->is))
        rw_planning_warn(p, "%s keeps its " RW_CLOSING_KEY "=0, and rejects writes", t->is->name);
    if (t->why && !t->is->exists)
        t->replicas = t->was->replicas;
    for (int32_t i = 0; !t->why && i < t->was->n_partitions; i++) {
        const struct rw_saved_partition *was = &t->was->partitions[i];
        t->offsets += count_lacking(t, i);
        /* No log takes records below its start. */
        if (t->is->starts[i] > was->first_held && was->start < was->end)
            rw_planning_warn(
                p, "%s-%d has deleted the offsets below %" PRId64 "; --suffix restores them",
                t->is->name, i, t->is->starts[i]);
    }
}

/* ---- topics that are replaced ---- */

/* Deleting a topic removes its objects from the bucket, so it must share none with the saved one.
 */
bool rw_topic_is_replaceable(const struct rw_saved_topic *was, const struct rw_present_topic *is)
{
    return is->exists && !rw_uuid_eq(is->id, was->id) && !rw_topic_is_renamed(was, is) &&
           strcmp(is->name, RW_SCHEMAS_TOPIC) != 0 && !rw_known_are_mirroring(is->settings) &&
           rw_known_own(is->settings, RW_SOURCE_KEY).n <= 0 &&
           !names_id(rw_known_own(was->settings, RW_SOURCE_KEY), is->id);
}

static bool has_records(const struct rw_saved_topic *was)
{
    for (int32_t i = 0; i < was->n_partitions; i++)
        if (was->partitions[i].start < was->partitions[i].end)
            return true;
    return false;
}

bool rw_topic_needs_replacing(const struct rw_saved_cluster *saved,
                              const struct rw_saved_topic *was, const struct rw_present_topic *is)
{
    /* Every namesake has all the records of an empty topic, but not its settings. */
    const bool is_unproven = !has_records(was) && !rw_topic_is_original_of(was, is);
    return rw_topic_is_replaceable(was, is) &&
           (saved->records == RW_RECORDS_ARE_TAKEN_UP ||
            ((is_unproven || is_unfinished(was, is)) && !rw_topic_descends_from(was, is)) ||
            objection_to_existing(saved, &(struct rw_planned_topic){was, .is = is}));
}

/* ---- records that are mirrored ---- */

bool rw_topic_is_original_of(const struct rw_saved_topic *was, const struct rw_present_topic *is)
{
    return is->exists && names_id(rw_known_own(was->settings, RW_RESTORE_ORIGIN_KEY), is->id);
}

static bool is_mirrored_back(const struct rw_saved_topic *was, const struct rw_present_topic *is)
{
    return rw_known_are_mirroring(was->settings) && rw_topic_is_original_of(was, is);
}

/* It stays so, unless it has been mirrored back since and was promoted there. */
static bool is_promoted(const struct rw_saved_cluster *saved, const struct rw_saved_topic *was,
                        const struct rw_present_topic *is)
{
    const bool went_back = rw_topic_is_original_of(was, is) &&
                           !rw_known_are_restoring(was->settings) &&
                           rw_known_current_ms(was->settings) > rw_known_current_ms(is->settings);
    return rw_str_is(rw_known_moment(is->settings), saved->moment) &&
           !rw_known_are_restoring(is->settings) && !went_back;
}

bool rw_mirror_compares(const struct rw_saved_cluster *saved, const struct rw_saved_topic *was,
                        const struct rw_present_topic *is)
{
    return is->exists && !rw_known_are_mirroring(is->settings) && !is_promoted(saved, was, is) &&
           !is_mirrored_back(was, is);
}

static const char *objection_to_mirroring(const struct rw_planning *p,
                                          const struct rw_planned_topic *t)
{
    const struct rw_known_settings here = t->is->settings;
    /* Kafka gives its topics ids when it is upgraded to 2.8. */
    const bool had_id = !names_id(rw_known_own(here, RW_RESTORE_ORIGIN_KEY), (struct rw_uuid){0});
    if (is_mirrored_back(t->was, t->is))
        return "the source mirrors it from this cluster, and has not promoted it";
    if (!t->is->exists && t->replicas > p->present->n_brokers)
        return "--replicas exceeds the number of brokers";
    if (!t->is->exists)
        return objection_to_new(p, t);
    if (!rw_known_are_mirroring(here) && t->is->match != RW_MATCH_SAME)
        return "the cluster has a topic of that name with other records";
    if (rw_known_are_mirroring(here) && !rw_str_is(rw_known_moment(here), p->saved->moment))
        return "it is the copy of another cluster's topic, or the source was recreated";
    if (rw_known_are_mirroring(here) && had_id && !rw_topic_is_of_moment(p->saved, t->was, t->is))
        return "the source's topic was recreated";
    return t->is->n_partitions > t->was->n_partitions
               ? "the cluster has a topic of that name with more partitions"
               : NULL;
}

static void choose_for_mirroring(struct rw_planning *p, struct rw_planned_topic *t)
{
    if (is_promoted(p->saved, t->was, t->is)) {
        t->fate = RW_TOPIC_KEPT;
        return;
    }
    t->why = objection_to_mirroring(p, t);
    t->fate = t->why ? RW_TOPIC_REFUSED : t->is->exists ? RW_TOPIC_CONTINUED : RW_TOPIC_CREATED;
    for (int32_t i = 0; !t->why && i < t->was->n_partitions; i++)
        t->offsets += count_lacking(t, i);
}

/* ---- records that are taken up ---- */

static void refuse_all(struct rw_planning *p, int code, const char *why, const char *hint)
{
    p->plan.refusal.code = code;
    p->plan.refusal.text = rw_planning_text(p, "nothing was restored, because %s", why);
    p->plan.refusal.hint = hint;
}

/* It has gone on from a backup's end, so the bucket's positions would skip its new records. */
static void refuse_if_not_tiered(struct rw_planned_topic *t)
{
    const struct rw_known_setting *tiered =
        rw_known_find(t->is->settings, RW_STR_LIT("remote.storage.enable"));
    if (!tiered || rw_settings_are_tiered(&(struct rw_pair){tiered->key, tiered->value}, 1))
        return;
    t->fate = RW_TOPIC_REFUSED;
    t->why = "it is not tiered here, and may have other records at the bucket's offsets";
}

static void choose_for_taking_up(struct rw_planning *p, struct rw_planned_topic *t)
{
    const struct rw_present_topic *is = t->is;
    const struct rw_str sources = rw_objects_sources(t->was, p->arena);
    char id[RW_UUID_TEXT_SIZE];
    rw_uuid_format(t->was->id, id);
    t->fate = is->exists ? RW_TOPIC_KEPT : RW_TOPIC_CREATED;
    if (is->exists && rw_uuid_eq(is->id, t->was->id)) {
        refuse_if_not_tiered(t);
        return;
    }
    if (!rw_objects_starts_fit(t->was))
        refuse_all(p, RW_E_TOO_BIG,
                   rw_planning_text(p,
                                    "%s (%s) has too many empty partitions to store their start "
                                    "offsets in " RW_STARTS_KEY,
                                    is->name, id),
                   "name the other topics, and create this one with " RW_SOURCE_KEY
                   " set to its old id; its empty partitions then begin at offset 0");
    else if (is->exists && !rw_str_eq(rw_known_own(is->settings, RW_SOURCE_KEY), sources))
        refuse_all(
            p, RW_E_EXISTS, rw_planning_text(p, "this cluster has another topic %s", is->name),
            rw_topic_is_replaceable(t->was, is) ? RW_REPLACE_HINT
                                                : "delete it, and keep producers from creating it "
                                                  "again; or name the topics to restore");
    else if (is->n_partitions > 0 && is->n_partitions < t->was->n_partitions)
        refuse_all(
            p, RW_E_EXISTS,
            rw_planning_text(p, "%s has gained partitions in the old cluster since it was restored",
                             is->name),
            "delete it here and restore it again; or name the topics to restore");
}

/* ---- all ---- */

void rw_planning_choose_fate(struct rw_planning *p, struct rw_planned_topic *t)
{
    const int32_t wanted = p->args->replicas ? p->args->replicas : t->was->replicas;
    t->replicas = t->is->n_partitions > 0 ? t->is->replicas
                  : p->args->replicas     ? wanted
                                          : (int32_t)rw_min(wanted, p->present->n_brokers);
    if (p->args->only_repairs)
        t->fate = RW_TOPIC_KEPT;
    else if (p->saved->records == RW_RECORDS_ARE_COPIED)
        choose_for_copying(p, t);
    else if (p->saved->records == RW_RECORDS_ARE_MIRRORED)
        choose_for_mirroring(p, t);
    else
        choose_for_taking_up(p, t);
    if (t->fate == RW_TOPIC_CREATED && t->is->is_replaced)
        rw_planning_warn(
            p, "the current %s will be deleted, after its records are copied to another topic",
            t->is->name);
    if (t->fate == RW_TOPIC_CREATED && t->replicas < t->was->replicas)
        rw_planning_warn(p,
                         "%s had %d replicas, and gets %d; to add them later, run: rollway topic "
                         "alter %s --replicas %d",
                         t->is->name, t->was->replicas, t->replicas, t->is->name, t->was->replicas);
    if (t->fate == RW_TOPIC_CONTINUED && t->replicas < wanted &&
        !rw_known_are_mirroring(t->is->settings))
        rw_planning_warn(p,
                         "%s exists with %d of its %d replicas; afterwards run: rollway topic "
                         "alter %s --replicas %d",
                         t->is->name, t->replicas, wanted, t->is->name, wanted);
    if (rw_topic_is_renamed(t->was, t->is) && !p->args->suffix)
        rw_planning_warn(
            p, "%s is restored as %s, because this cluster writes its own audit log there",
            t->was->name, t->is->name);
}
