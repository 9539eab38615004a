/*
 * The settings of a restored topic. For each key, the first row that fits counts:
 *
 *   the topic has lived on, or has its own value    that stays
 *   a minimum ISR that was for other replicas       it inherits
 *   the saved topic had its own value               it gets that
 *   it would inherit what the saved one did         it inherits
 *   the brokers here were told another value        it inherits, unless that could cost records
 *                                                   (config/inherited.h)
 *   otherwise                                       the old value becomes its own
 */
#include "backup/plan/planning.h"

#include <inttypes.h>
#include "admin/restoring.h"
#include "backup/plan/objects.h"
#include "base/assert.h"
#include "base/order.h"
#include "base/units.h"
#include "client/retention.h"
#include "config/config.h"
#include "config/inherited.h"
#include "meta/log_topics.h"
#include "meta/schemas.h"

#define MIN_ISR_KEY "min.insync.replicas"

static const char *const retention_keys[] = {"retention.ms", "retention.bytes"};

/* Throttles name brokers of the old cluster, and rollway.cold.* its objects. Brokers set
 * RW_LOGS_MARK again by themselves. */
static bool is_carried_over(const struct rw_planning *p, struct rw_str key)
{
    if (rw_text_begins(key, "remote.") || rw_text_begins(key, "local.retention."))
        return p->present->has_cold_storage;
    return !rw_str_is(key, RW_SCHEMAS_MARK) && !rw_text_begins(key, "rollway.cold.") &&
           !rw_text_begins(key, "rollway.restore.") && !rw_str_is(key, RW_LOGS_MARK) &&
           !rw_str_is(key, "leader.replication.throttled.replicas") &&
           !rw_str_is(key, "follower.replication.throttled.replicas");
}

/* NULL: the cluster does not tell. */
static const struct rw_known_setting *find_present(const struct rw_planning *p,
                                                   const struct rw_planned_topic *t,
                                                   struct rw_str key)
{
    return rw_known_find(
        t->is->exists || t->is->is_replaced ? t->is->settings : p->present->defaults, key);
}

static bool gains_third_replica(const struct rw_planned_topic *t)
{
    return t->replicas >= 3 && t->was->replicas < 3;
}

/* A minimum ISR goes with the number of replicas. Without one, the brokers choose it for that. */
static bool is_unfit_minimum(const struct rw_planning *p, const struct rw_planned_topic *t,
                             const struct rw_known_setting *k)
{
    int64_t n = 0;
    if (!rw_str_is(k->key, MIN_ISR_KEY) || !rw_units_parse_int(k->value, &n))
        return false;
    if (k->origin != RW_SETTING_IS_OWN)
        return k->origin == RW_SETTING_IS_BUILT_IN || n > t->replicas ||
               (n < 2 && t->replicas >= 3);
    return (n > t->replicas && p->saved->records == RW_RECORDS_ARE_MIRRORED) ||
           (n < 2 && gains_third_replica(t));
}

/* Whether the topic needs `had` as its own setting, where it would inherit `here`. */
static bool needs(const struct rw_known_setting *had, const struct rw_known_setting *here)
{
    if (had->origin == RW_SETTING_IS_OWN)
        return true;
    if (!here)
        return had->origin == RW_SETTING_IS_TOLD;
    return !rw_str_eq(here->value, had->value) &&
           !(here->origin == RW_SETTING_IS_TOLD &&
             rw_inherited_yields(had->key, had->value, here->value));
}

static void give_and_tell(struct rw_planning *p, struct rw_planned_topic *t, struct rw_str key,
                          struct rw_str value, const char *why)
{
    const char *text = rw_planning_text(p, "%s gets %.*s=%.*s, %s", t->is->name, key.n, key.p,
                                        value.n, value.p, why);
    rw_planning_act(p, (struct rw_action){RW_DO_TELL, .text = text});
    rw_planning_set(p, &t->gets, key, value);
}

static void warn_of_own(struct rw_planning *p, const struct rw_planned_topic *t,
                        const struct rw_known_setting *own)
{
    const struct rw_known_setting *had = rw_known_find(t->was->settings, own->key);
    had = had ? had : rw_known_find(p->saved->defaults, own->key);
    if (!had || rw_str_eq(own->value, had->value))
        return;
    const bool is_harmless = rw_inherited_yields(own->key, had->value, own->value);
    if (!is_harmless || had->origin == RW_SETTING_IS_OWN)
        rw_planning_warn(p, "%s keeps its %.*s=%.*s%s; it had %.*s", t->is->name, own->key.n,
                         own->key.p, own->value.n, own->value.p,
                         is_harmless ? "" : ", which may delete restored records", had->value.n,
                         had->value.p);
}

static bool may_be_given(const struct rw_planning *p, const struct rw_planned_topic *t,
                         struct rw_str key)
{
    const bool gets_closed = p->saved->records != RW_RECORDS_ARE_TAKEN_UP || t->was->completed_from;
    return is_carried_over(p, key) && !(p->args->keeps_expired && rw_str_is(key, "retention.ms")) &&
           !(gets_closed && rw_str_is(key, RW_CLOSING_KEY));
}

/* why: the reason for a value that was not its own; else NULL. */
static void offer(struct rw_planning *p, struct rw_planned_topic *t,
                  const struct rw_known_setting *had, const char *why)
{
    const struct rw_known_setting *here = find_present(p, t, had->key);
    const struct rw_str key = had->key;
    if (!may_be_given(p, t, key))
        return;
    if (here && here->origin == RW_SETTING_IS_OWN) {
        warn_of_own(p, t, here);
    } else if (is_unfit_minimum(p, t, had)) {
        return;
    } else if (!why) {
        rw_planning_set(p, &t->gets, key, had->value);
    } else if (needs(had, here)) {
        give_and_tell(p, t, key, had->value, why);
    }
}

/* The restore brings back the old cluster's dynamic default, which the topic would inherit. */
static void raise_restored_minimum(struct rw_planning *p, struct rw_planned_topic *t)
{
    const struct rw_saved_access *a = &p->saved->access;
    const struct rw_known_setting *here = find_present(p, t, RW_STR_LIT(MIN_ISR_KEY));
    if (!gains_third_replica(t) || !here || here->origin != RW_SETTING_IS_TOLD ||
        !rw_str_is(here->value, "1"))
        return;
    for (size_t i = 0; i < t->gets.n; i++)
        if (rw_str_is(t->gets.at[i].name, MIN_ISR_KEY))
            return;
    for (size_t i = 0; i < a->n_resources; i++)
        if (a->resources[i].type == RW_RESOURCE_BROKER &&
            rw_str_is(rw_known_own(a->resources[i].settings, MIN_ISR_KEY), "1"))
            give_and_tell(p, t, here->key, RW_STR_LIT("2"), "because it gets more replicas");
}

static void offer_all(struct rw_planning *p, struct rw_planned_topic *t)
{
    const struct rw_known_settings own = t->was->settings, defaults = p->saved->defaults;
    for (size_t i = 0; i < own.n; i++)
        offer(p, t, &own.at[i], NULL);
    for (size_t i = 0; i < defaults.n; i++)
        if (!rw_known_find(own, defaults.at[i].key))
            offer(p, t, &defaults.at[i], "which was the old cluster's default");
    raise_restored_minimum(p, t);
    /* What 0.3.0 has saved does not tell what a topic inherited. Its backups get the limits
     * lifted even where this cluster has none. */
    const enum rw_setting_origin guard =
        p->saved->records == RW_RECORDS_ARE_COPIED ? RW_SETTING_IS_OWN : RW_SETTING_IS_TOLD;
    for (size_t i = 0; i < RW_COUNT(retention_keys); i++) {
        const struct rw_known_setting endless = {rw_str(retention_keys[i]), RW_STR_LIT("-1"),
                                                 guard};
        if (!rw_saved_setting(p->saved, t->was, retention_keys[i]).p)
            offer(p, t, &endless,
                  "because the old cluster's default is not known: set it yourself");
    }
    if (p->args->keeps_expired)
        give_and_tell(p, t, RW_STR_LIT("retention.ms"), RW_STR_LIT("-1"),
                      "to keep expired records");
}

/* ---- records that are copied ---- */

/* Closing the topic hides this setting, so the mark carries it to the run that opens the topic. */
static struct rw_str choose_largest_batch(const struct rw_planning *p,
                                          const struct rw_planned_topic *t)
{
    const struct rw_str key = RW_STR_LIT(RW_CLOSING_KEY);
    const struct rw_str own = rw_known_own(t->is->settings, RW_CLOSING_KEY);
    const bool is_closed = rw_str_is(own, "0");
    if (rw_known_are_restoring(t->is->settings))
        return rw_known_pending(t->is->settings);
    if (!is_closed && (own.p || rw_topic_has_lived_on(t->was, t->is)))
        return own;
    if ((t->was->completed_from && rw_known_are_restoring(t->was->settings)) ||
        rw_known_are_mirroring(t->was->settings))
        return rw_known_pending(t->was->settings);
    const struct rw_known_setting *had = rw_known_find(t->was->settings, key);
    had = had ? had : rw_known_find(p->saved->defaults, key);
    if (had && p->saved->records == RW_RECORDS_ARE_MIRRORED && rw_str_is(had->value, "0"))
        return RW_STR_NULL; /* that keeps producers from the source during the move */
    return had && needs(had, is_closed ? NULL : find_present(p, t, key)) ? had->value : RW_STR_NULL;
}

static void set_state(struct rw_planning *p, struct rw_planned_settings *list,
                      struct rw_str closing, struct rw_str pending)
{
    rw_planning_set(p, list, RW_STR_LIT(RW_CLOSING_KEY), closing);
    rw_planning_set(p, list, RW_STR_LIT(RW_RESTORE_PENDING_KEY), pending);
    list->has_restore_marks = true;
}

static void close_topic(struct rw_planning *p, struct rw_planned_topic *t,
                        const struct rw_saved_cluster *source, struct rw_uuid id_there)
{
    const struct rw_str largest = t->largest_batch = choose_largest_batch(p, t);
    char id[RW_UUID_TEXT_SIZE];
    rw_uuid_format(id_there, id);
    if (rw_str_is(largest, "0"))
        rw_planning_warn(p,
                         "%s was saved with " RW_CLOSING_KEY
                         "=0, and will reject writes. If it was being restored then, an earlier "
                         "generation has more of it",
                         t->is->name);
    set_state(p, &t->gets, RW_STR_LIT("0"), largest.p ? largest : RW_STR_LIT(RW_RESTORE_INHERITS));
    rw_planning_set(p, &t->gets, RW_STR_LIT(RW_RESTORE_ORIGIN_KEY),
                    rw_str(rw_planning_text(p, "%s,%s", id, source->moment)));
}

void rw_planning_open_topic(struct rw_planning *p, size_t topic)
{
    const struct rw_planned_topic *t = &p->plan.topics[topic];
    struct rw_action action = {RW_DO_OPEN, topic, .of = RW_OF_TOPIC(t->is->name)};
    set_state(p, &action.settings, choose_largest_batch(p, t), RW_STR_NULL);
    rw_planning_act(p, action);
}

/* ---- records that are mirrored ---- */

/* How this cluster stores a topic is its operator's matter, and so are further masks. */
static bool is_followed(const struct rw_planning *p, const struct rw_known_setting *had)
{
    static const char *const local[] = {"remote.", "local.retention.", MIN_ISR_KEY,
                                        "rollway.search", "rollway.pressure."};
    for (size_t i = 0; i < RW_COUNT(local); i++)
        if (rw_text_begins(had->key, local[i]))
            return false;
    return is_carried_over(p, had->key) &&
           (had->value.n > 0 || !rw_text_begins(had->key, "rollway.mask."));
}

/* Only the mark changes, so a mirror that has missed the promotion cannot close the topic again. */
static void follow_largest_batch(struct rw_planning *p, struct rw_planned_topic *t,
                                 const struct rw_known_setting *had)
{
    const bool is_stock = had->origin == RW_SETTING_IS_BUILT_IN &&
                          rw_str_is(had->value, rw_config_find(RW_SCOPE_TOPIC, had->key)->fallback);
    const struct rw_str wanted = is_stock ? RW_STR_LIT(RW_RESTORE_INHERITS) : had->value;
    const struct rw_str pending = rw_known_pending(t->is->settings);
    if (rw_known_are_mirroring(t->is->settings) && !rw_str_is(wanted, "0") &&
        !rw_str_eq(pending, wanted) && (pending.p || had->origin != RW_SETTING_IS_BUILT_IN))
        rw_planning_set(p, &t->gets, RW_STR_LIT(RW_RESTORE_PENDING_KEY), wanted);
}

static void follow(struct rw_planning *p, struct rw_planned_topic *t,
                   const struct rw_known_setting *had)
{
    const struct rw_known_setting *here = find_present(p, t, had->key);
    if (!here || rw_str_eq(here->value, had->value) || !is_followed(p, had))
        return;
    const bool is_own = here->origin == RW_SETTING_IS_OWN;
    const struct rw_known_setting *inherited =
        is_own ? rw_known_find(p->present->defaults, had->key) : here;
    if (rw_str_is(had->key, RW_CLOSING_KEY))
        follow_largest_batch(p, t, had);
    else if (!inherited || needs(had, inherited))
        rw_planning_set(p, &t->gets, had->key, had->value);
    else if (is_own)
        rw_planning_set(p, &t->gets, had->key, RW_STR_NULL);
}

static void follow_all(struct rw_planning *p, struct rw_planned_topic *t)
{
    const struct rw_known_settings own = t->was->settings, defaults = p->saved->defaults;
    for (size_t i = 0; i < own.n; i++)
        follow(p, t, &own.at[i]);
    for (size_t i = 0; i < defaults.n; i++)
        if (!rw_known_find(own, defaults.at[i].key))
            follow(p, t, &defaults.at[i]);
}

static void begin_mirroring(struct rw_planning *p, struct rw_planned_topic *t)
{
    /* It also tells which of two clusters has followed the other last, whatever their clocks say.
     */
    const int64_t current_ms = rw_max(p->saved->time_ms, rw_known_current_ms(t->was->settings) + 1);
    if (t->is->exists) {
        rw_planning_warn(p, "%s exists here, and rejects writes until it is promoted", t->is->name);
        follow_all(p, t);
    } else {
        offer_all(p, t);
    }
    close_topic(p, t, p->saved, t->was->id);
    rw_planning_set(p, &t->gets, RW_STR_LIT(RW_MIRROR_SOURCE_KEY), rw_str(p->saved->brokers));
    rw_planning_set(p, &t->gets, RW_STR_LIT(RW_MIRROR_CURRENT_KEY),
                    rw_str(rw_planning_text(p, "%" PRId64, current_ms)));
    t->gets.has_restore_marks = false; /* the topic stays closed until it is promoted */
}

void rw_planning_mirror_topic(struct rw_planning *p, size_t topic)
{
    struct rw_planned_topic *t = &p->plan.topics[topic];
    if (!rw_topic_is_written(t))
        return;
    if (rw_known_are_mirroring(t->is->settings))
        follow_all(p, t);
    else
        begin_mirroring(p, t);
    if (p->args->n_topics == 0 && !rw_known_own(t->is->settings, RW_MIRROR_ALL_KEY).p)
        rw_planning_set(p, &t->gets, RW_STR_LIT(RW_MIRROR_ALL_KEY), RW_STR_LIT("true"));
    if (t->gets.n > 0)
        rw_planning_act(p, (struct rw_action){t->is->exists ? RW_DO_CONFIGURE : RW_DO_CREATE, topic,
                                              .of = RW_OF_TOPIC(t->is->name), .settings = t->gets});
    if (t->is->exists && t->is->n_partitions < t->was->n_partitions)
        rw_planning_act(p, (struct rw_action){RW_DO_ADD_PARTITIONS, .topic = topic});
}

/* ---- records that are taken up ---- */

static void name_objects(struct rw_planning *p, struct rw_planned_topic *t, const char *key,
                         struct rw_str value)
{
    if (value.n > 0)
        rw_planning_set(p, &t->gets, rw_str(key), value);
}

/* Its cluster was lost during its restore, which has to go on here. */
static void keep_restoring(struct rw_planning *p, struct rw_planned_topic *t)
{
    static const char *const marks[] = {RW_RESTORE_PENDING_KEY, RW_RESTORE_ORIGIN_KEY,
                                        RW_MIRROR_SOURCE_KEY};
    for (size_t i = 0; i < RW_COUNT(marks); i++) {
        const struct rw_str value = rw_known_own(t->was->settings, marks[i]);
        if (value.p)
            rw_planning_set(p, &t->gets, rw_str(marks[i]), value);
        t->gets.has_restore_marks |= value.p != NULL;
    }
    rw_planning_warn(p,
                     "%s was being restored, and rejects writes until rollway cluster %s has "
                     "finished the restore",
                     t->is->name, rw_known_are_mirroring(t->was->settings) ? "promote" : "restore");
}

/* A topic from `log restore` is older than the bucket's state, and must not delete what that has.
 */
static void raise_retention(struct rw_planning *p, struct rw_planned_topic *t)
{
    for (size_t i = 0; i < RW_COUNT(retention_keys); i++) {
        const struct rw_known_setting *here = find_present(p, t, rw_str(retention_keys[i]));
        const struct rw_str had = rw_saved_setting(p->saved, t->was, retention_keys[i]);
        if (here && rw_retention_is_longer(had, here->value))
            give_and_tell(p, t, here->key, had, "its last value in the old cluster");
    }
}

/* ---- records that are copied or taken up ---- */

/* They are newer than the saved ones, as in a topic that is continued. */
static void keep_settings_of_replaced(struct rw_planning *p, struct rw_planned_topic *t)
{
    for (size_t i = 0; i < t->is->settings.n; i++) {
        const struct rw_known_setting *k = &t->is->settings.at[i];
        if (k->origin == RW_SETTING_IS_OWN && may_be_given(p, t, k->key))
            rw_planning_set(p, &t->gets, k->key, k->value);
    }
}

/* A run that takes records up may have ended just after the topic's creation. */
static void restart_retention(struct rw_planning *p, size_t topic)
{
    struct rw_planned_topic *t = &p->plan.topics[topic];
    const bool is_due = p->saved->records == RW_RECORDS_ARE_COPIED
                            ? t->offsets > 0 && rw_topic_is_written(t)
                            : !rw_uuid_eq(t->is->id, t->was->id) || !t->is->exists;
    if (!is_due ||
        (t->fate == RW_TOPIC_KEPT && rw_known_own(t->is->settings, RW_RESTORE_TIME_KEY).p))
        return;
    const struct rw_str own = rw_known_own(t->is->settings, "retention.ms");
    int64_t limit_ms = -1;
    t->is_expiring =
        !p->args->keeps_expired && rw_saved_has_policy(p->saved, t->was, "delete") &&
        rw_units_parse_int(own.p ? own : rw_saved_setting(p->saved, t->was, "retention.ms"),
                           &limit_ms) &&
        rw_record_expires_soon(limit_ms, p->saved->time_ms, p->present->now_ms);
    rw_planning_act(p, (struct rw_action){RW_DO_RESTART_RETENTION, .topic = topic});
}

void rw_planning_prepare_topic(struct rw_planning *p, size_t topic)
{
    struct rw_planned_topic *t = &p->plan.topics[topic];
    const bool is_copied = p->saved->records == RW_RECORDS_ARE_COPIED;
    const bool is_new = t->fate == RW_TOPIC_CREATED;
    const bool catches_up =
        !is_copied && !is_new && p->present->is_copy && rw_uuid_eq(t->is->id, t->was->id);
    if (rw_topic_is_written(t) && !rw_topic_has_lived_on(t->was, t->is))
        offer_all(p, t);
    if (is_new && t->is->is_replaced)
        keep_settings_of_replaced(p, t);
    if (is_new && (!is_copied || (rw_saved_lacks_cold(t->was) && !p->args->no_cold)))
        name_objects(p, t, RW_SOURCE_KEY, rw_objects_sources(t->was, p->arena));
    if (is_new && !is_copied)
        name_objects(p, t, RW_STARTS_KEY, rw_objects_starts(t->was, NULL, p->arena));
    if (catches_up)
        raise_retention(p, t);
    if (is_copied && rw_topic_is_written(t)) {
        close_topic(p, t, p->saved, t->was->id);
    } else if (is_new && t->was->completed_from) {
        close_topic(p, t, t->was->completed_from, t->was->completed_id);
    } else if (is_new && rw_known_are_restoring(t->was->settings)) {
        keep_restoring(p, t);
    }
    if (t->gets.n > 0)
        rw_planning_act(p, (struct rw_action){is_new ? RW_DO_CREATE : RW_DO_CONFIGURE, topic,
                                              .of = RW_OF_TOPIC(t->is->name), .settings = t->gets});
    restart_retention(p, topic);
    if (catches_up && t->is->n_partitions < t->was->n_partitions)
        rw_planning_act(p, (struct rw_action){RW_DO_ADD_PARTITIONS, .topic = topic});
}
