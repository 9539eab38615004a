/*
 * No rule removes a last copy. What the source has lost, the backup has marked.
 * What a run could not see is judged here, because a later run may make up for it:
 *
 *   the next generation lacks                   it is a last copy until a later one
 *   a topic, and may not have seen all          has the topic's id, or saw all of the same life
 *   the users, left out or in another life      has users, or found none in the same life
 *
 * Two generations are of the same life if they share a topic id.
 *
 * The last copy of a topic that was deleted stays for the span of the rule, counted from the
 * generation after it.
 */
#include "backup/keep.h"

#include <stdlib.h>
#include "backup/generations.h"
#include "base/datetime.h"
#include "meta/schemas.h"

enum { DAY_MS = 86400000, DAYS_FROM_MONDAY_TO_1970 = 3 };

/* ---- what only one generation has ---- */

/* fact: "<name> <id> <replicas>" */
static struct rw_str topic_of(const char *fact)
{
    return (struct rw_str){fact, (int32_t)strcspn(fact, " ")};
}

/* The fact is of another generation. Returns what follows the name in this. */
static const char *find_namesake(const struct rw_backup *m, const char *fact)
{
    return rw_backup_fact_of(m, RW_FACT_TOPIC, topic_of(fact));
}

static bool has_topic_id(const struct rw_backup *m, const char *fact)
{
    const char *own = find_namesake(m, fact), *id = strchr(fact, ' ');
    return own && id && strncmp(own, id + 1, strcspn(own, " ")) == 0;
}

static bool is_same_life(const struct rw_backup *a, const struct rw_backup *b)
{
    const char *fact;
    for (size_t at = 0; (fact = rw_backup_next_fact(a, RW_FACT_TOPIC, &at));)
        if (has_topic_id(b, fact))
            return true;
    return false;
}

/* The schemas that one user could see do not succeed the registry's whole topic. */
static bool has_successor(const struct rw_backup *next, const char *fact)
{
    if (rw_str_is(topic_of(fact), RW_SCHEMAS_TOPIC) &&
        rw_generation_leaves_out(next, RW_LEFT_OUT_SCHEMAS))
        return has_topic_id(next, fact);
    return find_namesake(next, fact);
}

/* `later` may be `next`. */
static bool accounts_for_topics(const struct rw_backup *old, const struct rw_backup *next,
                                const struct rw_backup *later)
{
    const char *fact;
    if (!old->is_generation) /* "single" does not list its topics */
        return !rw_generation_may_miss(later, RW_STR_NULL);
    const bool is_successor = later == next || is_same_life(old, later);
    for (size_t at = 0; (fact = rw_backup_next_fact(old, RW_FACT_TOPIC, &at));)
        if (!has_successor(next, fact) && !has_topic_id(later, fact) &&
            (!is_successor || rw_generation_may_miss(later, topic_of(fact))))
            return false;
    return true;
}

static bool accounts_for_users(const struct rw_backup *old, const struct rw_backup *later)
{
    return !old->users.name[0] || later->users.name[0] ||
           (!rw_generation_leaves_out(later, RW_LEFT_OUT_USERS) && is_same_life(old, later));
}

static bool has_deleted_records(const struct rw_backup *old, const struct rw_backup *next)
{
    for (size_t i = 0; i < old->n; i++) {
        const struct rw_backup_log *log = &old->logs[i];
        if (log->end == log->start || strcmp(log->name, RW_BACKUP_METADATA_LOG) == 0)
            continue;
        const struct rw_backup_log *later = rw_backup_find(next, log->name);
        if (!later || (old->is_generation && !rw_uuid_eq(log->topic_id, later->topic_id)))
            return true;
    }
    return false;
}

void rw_keep_compare(struct rw_keep_item *item, const struct rw_backup *own,
                     const struct rw_backup *next)
{
    item->reports_loss = rw_backup_next_fact(own, RW_FACT_LOST, &(size_t){0});
    item->has_unseen_topics = next && !accounts_for_topics(own, next, next);
    item->has_unseen_users = next && !accounts_for_users(own, next);
    item->has_deleted = next && has_deleted_records(own, next);
}

bool rw_keep_has_unseen(const struct rw_keep_item *item)
{
    return item->has_unseen_topics || item->has_unseen_users;
}

void rw_keep_compare_later(struct rw_keep_item *item, const struct rw_backup *own,
                           const struct rw_backup *next, const struct rw_backup *later)
{
    item->has_unseen_topics = item->has_unseen_topics && !accounts_for_topics(own, next, later);
    item->has_unseen_users = item->has_unseen_users && !accounts_for_users(own, later);
}

/* ---- the rule ---- */

static int64_t day_of(int64_t ms)
{
    return ms / DAY_MS;
}

static int64_t week_of(int64_t ms)
{
    return (day_of(ms) + DAYS_FROM_MONDAY_TO_1970) / 7;
}

static int64_t month_of(int64_t ms)
{
    char time[RW_TIME_SIZE], *dash;
    const int64_t year = strtoll(rw_time_format(time, ms), &dash, 10);
    return year * 12 + strtoll(dash + 1, NULL, 10);
}

static void keep(struct rw_keep_item *item, const char *why)
{
    item->why = item->why ? item->why : why;
}

static void keep_one_of_each(struct rw_keep_item *items, size_t n, int64_t periods,
                             int64_t (*period_of)(int64_t ms), const char *why)
{
    for (size_t i = n; i-- > 0 && periods > 0;)
        if (i + 1 == n || period_of(items[i].made_ms) != period_of(items[i + 1].made_ms)) {
            keep(&items[i], why);
            periods--;
        }
}

bool rw_keep_rule_is_empty(const struct rw_keep_rule *rule)
{
    return !rule->last && !rule->within_ms && !rule->daily && !rule->weekly && !rule->monthly;
}

static bool is_last_copy(const struct rw_keep_rule *rule, const struct rw_keep_item *item,
                         int64_t newest_ms)
{
    const int64_t age_ms = newest_ms - item[1].made_ms, days = day_of(age_ms);
    const bool is_in_span = age_ms < rule->within_ms || days < rule->daily ||
                            days / 7 < rule->weekly || days / 31 < rule->monthly;
    return rw_keep_has_unseen(item) || (item->has_deleted && is_in_span);
}

void rw_keep_decide(const struct rw_keep_rule *rule, struct rw_keep_item *items, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        items[i].why = NULL;
        if (i + 1 == n)
            keep(&items[i], "newest");
        else if (items[i + 1].reports_loss)
            keep(&items[i], "before a loss");
        /* Without it, the next decision would not know of the loss. */
        if (i > 0 && items[i].reports_loss)
            keep(&items[i], "after a loss");
        if (i + 1 < n && is_last_copy(rule, &items[i], items[n - 1].made_ms))
            keep(&items[i], RW_KEEP_LAST_COPY);
        if (i > 0 && is_last_copy(rule, &items[i - 1], items[n - 1].made_ms))
            keep(&items[i], "after a last copy");
        if ((int64_t)(n - i) <= rule->last)
            keep(&items[i], "last");
        if (items[n - 1].made_ms - items[i].made_ms < rule->within_ms)
            keep(&items[i], "within");
    }
    keep_one_of_each(items, n, rule->daily, day_of, "daily");
    keep_one_of_each(items, n, rule->weekly, week_of, "weekly");
    keep_one_of_each(items, n, rule->monthly, month_of, "monthly");
}
