/*
 * --limit, by Kafka's replication throttle: rates for all brokers, and for each topic the replicas
 * that they hold for. A mark beside the rates says that a command has set them, and may lift them.
 */
#include "cli/move/moves.h"

#include "base/assert.h"
#include "client/admin/configure.h"

#define LEADER_RATE   "leader.replication.throttled.rate"
#define FOLLOWER_RATE "follower.replication.throttled.rate"
#define LEADERS       "leader.replication.throttled.replicas"
#define FOLLOWERS     "follower.replication.throttled.replicas"

enum { LIST_BYTES_MAX = 4000 /* a longer list becomes "*" */ };

/* topic NULL: for all brokers. value NULL: it is deleted. */
static struct rw_setting_change change_of(const char *topic, const char *key, const char *value)
{
    return rw_setting_becomes(topic ? RW_OF_TOPIC(topic) : RW_OF_ALL_BROKERS, rw_str(key),
                              rw_str(value));
}

/* NULL deletes them. */
static int change_rates(struct rw_survey *s, const char *rate)
{
    const struct rw_setting_change rates[] = {change_of(NULL, LEADER_RATE, rate),
                                              change_of(NULL, FOLLOWER_RATE, rate),
                                              change_of(NULL, RW_MOVE_LIMIT_KEY, rate)};
    const int rc = rw_admin_apply_changes(&s->client->admin, rates, RW_COUNT(rates), &s->scratch);
    if (rc == RW_OK)
        s->has_limit = rate != NULL;
    return rc;
}

/* The replicas of a topic that will send, or those that will receive. */
static const char *list_replicas(struct rw_survey *s, const struct rw_placed_topic *t, bool senders)
{
    struct rw_buf list;
    rw_buf_init(&list);
    for (int32_t i = 0; i < t->n && list.n <= LIST_BYTES_MAX; i++) {
        const struct rw_surveyed_partition *p = rw_survey_standing(s, &t->partitions[i]);
        const int32_t *ids = senders ? p->holders.id : p->plan->ids;
        const int32_t n = !rw_standing_copies(p) ? 0 : senders ? p->holders.n : p->plan->n;
        for (int32_t k = 0; k < n; k++)
            if (senders || !rw_ids_have(&p->holders, ids[k]))
                rw_buf_printf(&list, "%s%d:%d", list.n ? "," : "", i, ids[k]);
    }
    const char *text = list.n > LIST_BYTES_MAX ? "*" : rw_buf_cstr(&list);
    text = rw_arena_cstr(&s->scratch, rw_str(text));
    rw_buf_deinit(&list);
    return text;
}

int rw_limit_set(struct rw_survey *s, int64_t bytes_per_second)
{
    char rate[24];
    int32_t n = 0;
    struct rw_setting_change *lists =
        rw_arena_array(&s->scratch, 2 * (size_t)s->n_topics + 1, sizeof(*lists));
    for (const struct rw_placed_topic *t = s->topics; t < s->topics + s->n_topics; t++) {
        const char *senders = list_replicas(s, t, true), *receivers = list_replicas(s, t, false);
        if (!*receivers)
            continue;
        lists[n++] = change_of(t->name, LEADERS, senders);
        lists[n++] = change_of(t->name, FOLLOWERS, receivers);
    }
    snprintf(rate, sizeof(rate), "%lld", (long long)bytes_per_second);
    const int rc = n ? change_rates(s, rate) : RW_OK;
    return rc ? rc : rw_admin_apply_changes(&s->client->admin, lists, n, &s->scratch);
}

static bool has_lists(const struct rw_describe_configs_response_resource *topic)
{
    for (int32_t i = 0; i < topic->n_configs; i++)
        if (topic->configs[i].value.n > 0)
            return true;
    return false;
}

/* The mark goes last, so that an interrupted command leaves it to the next. */
int rw_limit_lift(struct rw_survey *s)
{
    struct rw_str keys[] = {RW_STR_LIT(LEADERS), RW_STR_LIT(FOLLOWERS)};
    const struct rw_describe_configs_response *told;
    int32_t n = 0;
    if (!s->has_limit)
        return RW_OK;
    int rc =
        rw_admin_settings_of_topics(&s->client->admin, keys, RW_COUNT(keys), &s->scratch, &told);
    if (rc)
        return rc;
    struct rw_setting_change *lists =
        rw_arena_array(&s->scratch, 2 * (size_t)told->n_results + 1, sizeof(*lists));
    for (int32_t i = 0; i < told->n_results; i++) {
        const struct rw_placed_topic *t = rw_survey_topic(s, told->results[i].resource_name);
        if (!t || !has_lists(&told->results[i]))
            continue;
        lists[n++] = change_of(t->name, LEADERS, NULL);
        lists[n++] = change_of(t->name, FOLLOWERS, NULL);
    }
    rc = rw_admin_apply_changes(&s->client->admin, lists, n, &s->scratch);
    return rc ? rc : change_rates(s, NULL);
}
