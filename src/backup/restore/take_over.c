/*
 * Whether the cluster that counts on the objects is gone. Its state has its brokers' addresses, and
 * is written again and again as a sign of life.
 *
 *   at the addresses of its brokers                    its last state       it is taken to be
 *   something accepts a connection                     of any age           alive
 *   all refuse it                                      of any age           gone
 *   some do not answer, or are this cluster's own      is overdue           gone
 *   the same                                           is not overdue yet   perhaps alive
 *
 * An address of our own proves nothing: a drill in another network has the same names. Nothing is
 * sent over these connections, since the addresses may be somebody else's by now.
 */
#include "backup/restore/steps.h"

#include <inttypes.h>
#include "base/datetime.h"
#include "base/lookup.h"
#include "base/order.h"
#include "client/admin/configure.h"

enum { CONNECT_US = 2000000, RENEWALS_MISSED = 2, RENEWAL_MAX_MS = INT32_MAX };
enum verdict { UNKNOWN, GONE, ALIVE };

#define IF_SURE "if you are sure that it is gone, add --force"

static bool is_ours(const struct rw_cluster *cluster, const struct rw_cold_state_address *a)
{
    for (int i = 0; i < cluster->n_nodes; i++)
        if (cluster->nodes[i].port == a->port && rw_str_is(a->host, cluster->nodes[i].host))
            return true;
    return false;
}

static bool is_loopback(struct rw_str host)
{
    return rw_str_is(host, "localhost") || rw_str_is(host, "::1") || rw_text_begins(host, "127.");
}

static enum verdict knock(struct rw_restore *r, const struct rw_cold_state_address *a)
{
    const char *host = rw_arena_cstr(&r->arena, a->host);
    struct rw_stream *stream = NULL;
    struct rw_err why = {0};
    const int rc =
        rw_dial(rw_restore_cluster(r)->dialer, host, (uint16_t)a->port, CONNECT_US, &stream, &why);
    rw_stream_close(stream);
    /* The code is the same for a host that cannot be reached. */
    return rc == RW_OK ? ALIVE : rc == RW_E_REFUSED && strstr(why.text, "refused") ? GONE : UNKNOWN;
}

/* Of the addresses [first, end) of one broker. */
static enum verdict judge_broker(struct rw_restore *r, const struct rw_cold_state_address *first,
                                 const struct rw_cold_state_address *end)
{
    enum verdict verdict = UNKNOWN;
    for (const struct rw_cold_state_address *a = first; a < end; a++)
        if (is_ours(rw_restore_cluster(r), a))
            return is_loopback(a->host) ? GONE : UNKNOWN;
    for (const struct rw_cold_state_address *a = first; a < end && verdict != ALIVE; a++) {
        const enum verdict of_address = knock(r, a);
        verdict = of_address > verdict ? of_address : verdict;
    }
    return verdict;
}

static int check_gone(struct rw_restore *r, const struct rw_bucket_state *state)
{
    const struct rw_cold_state *s = &state->is;
    const struct rw_cold_state_address *a = s->addresses, *end = a + rw_max(s->n_addresses, 0);
    const int64_t overdue_ms =
        state->name.time_ms + RENEWALS_MISSED * rw_min(s->renewal_ms, RENEWAL_MAX_MS);
    bool is_certain = true;
    char last[RW_TIME_SIZE], overdue[RW_TIME_SIZE];
    if (s->renewal_ms == 0)
        rw_admin_tell(r->caller->admin,
                      "the old cluster ran 0.3.0, so the bucket does not show whether it is gone");
    for (const struct rw_cold_state_address *next = a; a < end; a = next) {
        while (next < end && next->broker_id == a->broker_id)
            next++;
        const enum verdict verdict = judge_broker(r, a, next);
        if (verdict == ALIVE)
            return rw_admin_refuse(
                r->caller->admin, RW_E_EXISTS, "stop it, or leave out --take-over; " IF_SURE,
                "nothing was taken over, because the cluster %.*s is still running: its broker "
                "%" PRId32 " listens at %.*s",
                s->cluster_id.n, s->cluster_id.p, a->broker_id, a->host.n, a->host.p);
        is_certain &= verdict == GONE;
    }
    if (is_certain || rw_wall_ms(rw_restore_cluster(r)->env->clock) >= overdue_ms)
        return RW_OK;
    return rw_admin_refuse(
        r->caller->admin, RW_E_EXISTS, "restore without --take-over until then; " IF_SURE,
        "nothing was taken over, because the cluster %.*s wrote to the bucket at %s and may still "
        "be running. It counts as gone if it writes nothing until %s",
        s->cluster_id.n, s->cluster_id.p, rw_time_format(last, state->name.time_ms),
        rw_time_format(overdue, overdue_ms));
}

static struct rw_lookup_key topic_name_at(const void *topics, size_t i)
{
    return (struct rw_lookup_key){.name = ((const struct rw_cold_state_topic *)topics)[i].name};
}

static bool share_a_topic(const struct rw_cold_state *a, const struct rw_cold_state *b)
{
    const struct rw_lookup_items all = {a->topics, (size_t)rw_max(a->n_topics, 0), topic_name_at};
    struct rw_lookup names = {0};
    bool do_share = false;
    rw_lookup_extend(&names, all);
    for (int32_t i = 0; !do_share && i < b->n_topics; i++)
        do_share =
            rw_lookup_find(&names, all, (struct rw_lookup_key){.name = b->topics[i].name}) < all.n;
    rw_lookup_deinit(&names);
    return do_share;
}

/* The objects may have been taken over before, by a cluster that lives. */
int rw_restore_check_owners(struct rw_restore *r)
{
    int rc = r->args.is_forced ? RW_OK : check_gone(r, &r->state);
    r->latest_owner_ms = r->state.is.taken_over_ms;
    for (size_t i = 0; !rc && i < r->lives.n; i++) {
        const struct rw_uuid life = r->lives.at[i].newest.life;
        struct rw_bucket_state other;
        if (rw_uuid_eq(life, r->state.name.life))
            continue;
        rc = rw_bucket_state_load(r->caller->admin, life, &r->arena, &other);
        if (rc || other.is.taken_over_ms == 0 || !share_a_topic(&r->state.is, &other.is))
            continue;
        r->latest_owner_ms = rw_max(r->latest_owner_ms, other.is.taken_over_ms);
        rc = r->args.is_forced ? RW_OK : check_gone(r, &other);
    }
    return rc;
}

static int set_key(struct rw_restore *r, struct rw_resource of, const char *key, const char *value)
{
    const struct rw_pair setting = {rw_str(key), rw_str(value)};
    return rw_admin_alter_settings(r->caller->admin, of, &setting, 1, of.name.n ? of.name.p : key,
                                   &r->arena);
}

/* The leaders then leave their claims in the bucket, which stop a former owner that comes back. */
int rw_restore_take_over(struct rw_restore *r)
{
    const int64_t least_ms = rw_max(r->latest_owner_ms + 1, r->lives.own.restored_ms);
    int rc = RW_OK;
    if (r->lives.own.taken_over_ms < least_ms) {
        const int64_t ms = rw_max(rw_wall_ms(rw_restore_cluster(r)->env->clock), least_ms);
        const char *value = rw_arena_printf(&r->arena, "%" PRId64, ms);
        rc = set_key(r, RW_OF_ALL_BROKERS, RW_TAKEN_OVER_KEY, value);
    }
    for (size_t i = 0; !rc && i < r->plan.n_topics; i++) {
        const struct rw_planned_topic *t = &r->plan.topics[i];
        if (!rw_uuid_eq(t->is->id, t->was->id))
            rc = set_key(r, RW_OF_TOPIC(t->is->name), "rollway.cold.take.over", "true");
    }
    return rc;
}
