/* See keep.h. */
#include "cli/backup/keep.h"

#include <stdlib.h>
#include "base/datetime.h"

enum { DAY_MS = 86400000, DAYS_FROM_MONDAY_TO_1970 = 3 };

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
        if (items[i].is_last_copy)
            keep(&items[i], RW_KEEP_LAST_COPY);
        if (i > 0 && items[i - 1].is_last_copy)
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
