/*
 * See moves.h. All moves go to the controller at once (KIP-455), behind the limit's settings in the
 * same log, so no byte is copied before the limit holds. Then the command only watches.
 */
#include "cli/move/moves.h"

#include "base/human.h"
#include "cli/progress_bar.h"
#include "client/admin/moves.h"
#include "meta/drained.h"

#define RUN_AGAIN "the reassignments continue; run this again to wait for them"

enum {
    FIRST_PAUSE_US = 20000,
    PAUSE_US = 1000000,
    STALLED_MINUTES = 10,
    TOLD_WITHIN_US = 30000000 /* from the controller to every broker */
};

static int fail_with(const struct rw_survey *s, int rc)
{
    return rc ? rw_cli_client_fail(s->client, rc) : RW_EXIT_OK;
}

/* ---- planning ---- */

int rw_moves_plan(struct rw_survey *s, struct rw_placed_topic *topics, int32_t n_topics)
{
    const int32_t staying = rw_layout_staying(&s->layout);
    const int rc = rw_survey_weigh(s);
    if (rc)
        return fail_with(s, rc);
    for (struct rw_placed_topic *t = topics; t < topics + n_topics; t++) {
        for (int32_t i = 0; i < t->n; i++)
            if (t->partitions[i].wanted > staying)
                return rw_cli_fail(
                    s->client->cli, RW_EXIT_FAILED,
                    "start more brokers, or lower the replication factor with `rollway topic alter "
                    "TOPIC --replicas N`",
                    "%s needs %d brokers for its replicas, and has %d to choose from", t->name,
                    t->partitions[i].wanted, staying);
        rw_layout_fill(&s->layout, t);
    }
    return RW_EXIT_OK;
}

int rw_moves_plan_all(struct rw_survey *s)
{
    const int exit_code = rw_moves_plan(s, s->topics, s->n_topics);
    if (exit_code != RW_EXIT_OK || !s->lacks_topics)
        return exit_code;
    return rw_cli_fail(s->client->cli, RW_EXIT_AUTH,
                       "it needs the Describe permission on all topics",
                       "the brokers have topics that this user may not describe, whose replicas "
                       "would be left as they are");
}

int rw_moves_plan_replicas(struct rw_survey *s, int64_t replicas)
{
    struct rw_cli *cli = s->client->cli;
    int exit_code = RW_EXIT_OK;
    if (replicas < 1 || replicas > RW_REPLICAS_MAX)
        return rw_cli_usage(cli, "--replicas must be from 1 to %d", RW_REPLICAS_MAX);
    for (int i = 0; i < rw_cli_operand_count(cli) && exit_code == RW_EXIT_OK; i++) {
        struct rw_placed_topic *t = rw_survey_topic(s, rw_str(rw_cli_operand(cli, i)));
        if (!t)
            return rw_cli_fail(cli, RW_EXIT_NOT_FOUND, "`rollway topic list` lists the topics",
                               "there is no topic %s", rw_cli_operand(cli, i));
        for (int32_t k = 0; k < t->n; k++) {
            struct rw_surveyed_partition *p = rw_survey_standing(s, &t->partitions[k]);
            p->plan->wanted = (int32_t)replicas;
            p->is_awaited = p->is_moving;
        }
        exit_code = rw_moves_plan(s, t, 1);
    }
    return exit_code;
}

static int check_move(const struct rw_survey *s, const struct rw_surveyed_partition *p)
{
    struct rw_cli *cli = s->client->cli;
    if (p->leader < 0)
        return rw_cli_fail(cli, RW_EXIT_UNHEALTHY, "`rollway cluster health` shows details",
                           "%s-%d has no leader to copy it from", p->topic, p->index);
    for (int32_t i = 0; i < p->plan->n; i++) {
        const int32_t id = p->plan->ids[i];
        const struct rw_host *h = rw_layout_host(&s->layout, id);
        char arriving[RW_HUMAN_SIZE], room[RW_HUMAN_SIZE];
        if (rw_ids_have(&p->holders, id) || rw_ids_have(&p->target, id))
            continue;
        if (h->state > RW_HOST_RESTS)
            return rw_cli_fail(cli, RW_EXIT_UNHEALTHY, "start it, or another one",
                               "%s-%d would need broker %d, which %s", p->topic, p->index, id,
                               !rw_survey_is_up(s, id)          ? "is down"
                               : rw_drained_has(s->drained, id) ? "is drained"
                                                                : "does not respond");
        if (!rw_host_has_room(h, 0))
            return rw_cli_fail(
                cli, RW_EXIT_UNHEALTHY, "free space there, or start another broker",
                "%s-%d would need broker %d, whose disk is too full: it is to get %s, and has room "
                "for %s",
                p->topic, p->index, id, rw_human_bytes(arriving, (uint64_t)h->arriving),
                rw_human_bytes(room, h->disk.room > 0 ? (uint64_t)h->disk.room : 0));
    }
    return RW_EXIT_OK;
}

int rw_moves_check(struct rw_survey *s)
{
    if (rw_cli_int(s->client->cli, "limit", 0) < 0)
        return rw_cli_usage(s->client->cli, "--limit must be bytes per second, or 0 for no limit");
    RW_SURVEY_EACH (p, s) {
        const int exit_code = rw_standing_changes(p) ? check_move(s, p) : RW_EXIT_OK;
        if (exit_code != RW_EXIT_OK)
            return exit_code;
        p->is_awaited |= rw_standing_changes(p);
    }
    return RW_EXIT_OK;
}

/* ---- handing over ---- */

/* The controller decides on each cancellation by itself, so the others go on. */
static int take_refusal(struct rw_survey *s, struct rw_outcome o, bool cancel)
{
    struct rw_surveyed_partition *p = rw_survey_partition(s, o.name, o.partition);
    char what[300];
    snprintf(what, sizeof(what), "%s %.*s-%d", cancel ? "cancel the reassignment of" : "move",
             o.name.n, o.name.p, o.partition);
    const int rc = rw_admin_check(&s->client->admin, o, what);
    if (!cancel)
        return rc;
    (void)rw_cli_client_fail(s->client, rc);
    if (p)
        p->is_refused = true;
    s->n_refused++;
    return RW_OK;
}

static int send_moves(struct rw_survey *s, struct rw_admin_request request, bool cancel)
{
    struct rw_outcomes all = {0};
    int rc =
        rw_admin_ask_each(&s->client->admin, RW_CONTROLLER, request, "reassign partitions", &all);
    for (int32_t i = 0; !rc && i < all.n; i++)
        if (all.of[i].error && !rw_error_is_overtaken(all.of[i].error))
            rc = take_refusal(s, all.of[i], cancel);
    return rc;
}

/* A broker that lags may show the old and new replicas of a move that has just ended. The
 * controller then refuses the plan, where it can be told that the numbers are to stay (KIP-860). */
static bool keeps_numbers(const struct rw_survey *s)
{
    RW_SURVEY_EACH (p, s)
        if (p->plan->n != p->target.n)
            return false;
    return rw_admin_can_keep_factor(&s->client->admin);
}

/* The changes of the plan; or with `cancel` the end of all moves under way. */
static int submit(struct rw_survey *s, bool cancel)
{
    const bool keeps_factor = !cancel && keeps_numbers(s);
    struct rw_admin_partition *list = rw_admin_rows(&s->scratch, s->n_partitions, sizeof(*list));
    int32_t n = 0;
    RW_SURVEY_EACH (p, s)
        if (cancel ? p->is_moving : rw_standing_changes(p))
            list[n++] = (struct rw_admin_partition){rw_str(p->topic), p->index,
                                                    .replicas = cancel ? NULL : p->plan->ids,
                                                    .n_replicas = p->plan->n};
    int rc = RW_OK;
    for (int32_t i = 0; !rc && i < n; i += RW_ADMIN_AT_ONCE) {
        const int32_t some = n - i < RW_ADMIN_AT_ONCE ? n - i : RW_ADMIN_AT_ONCE;
        rc = send_moves(
            s, rw_build_move(&s->scratch, list + i, some, keeps_factor, RW_ADMIN_ANSWER_MS),
            cancel);
    }
    return rc;
}

/* ---- waiting ---- */

static int pause_for(struct rw_survey *s, int64_t *us)
{
    const struct rw_cluster *c = s->client->cluster;
    size_t none;
    if (rw_dial_wait(&s->client->dialer, NULL, 0, *us, &none) == RW_E_CANCELED)
        return RW_E_CANCELED;
    *us = *us * 3 / 2 < PAUSE_US ? *us * 3 / 2 : PAUSE_US;
    rw_arena_reset(&s->scratch);
    return rw_cluster_now(c) < c->deadline_us
               ? RW_OK
               : rw_client_fail(&s->client->err, RW_E_TIMEOUT, "the timeout has expired");
}

struct look {
    int32_t awaited, all; /* moves under way */
    const struct rw_surveyed_partition *one;
    int64_t copied;
};

static int look_at_moves(struct rw_survey *s, struct look *look)
{
    const struct rw_list_partition_reassignments_response *m;
    const int rc = rw_admin_list_moves(&s->client->admin, &s->scratch, &m);
    *look = (struct look){0};
    for (int32_t t = 0; rc == RW_OK && t < m->n_topics; t++)
        for (int32_t i = 0; i < m->topics[t].n_partitions; i++) {
            const struct rw_surveyed_partition *p = rw_survey_partition(
                s, m->topics[t].name, m->topics[t].partitions[i].partition_index);
            look->all++;
            look->awaited += p && p->is_awaited;
            look->one = p && p->is_awaited ? p : look->one;
        }
    return rc || look->awaited == 0 ? rc : rw_survey_measure(s, &look->copied);
}

static void draw_progress(const struct rw_survey *s, struct rw_progress *bar, struct look look)
{
    int64_t bytes = 0, moves = 0;
    RW_SURVEY_EACH (p, s) {
        bytes += p->is_awaited ? rw_standing_copies(p) * p->plan->bytes : 0;
        moves += p->is_awaited && (p->is_moving || rw_standing_changes(p));
    }
    bar->done_part = look.copied < bytes ? (double)look.copied / (double)bytes : 1;
    rw_progress_update(bar, moves - look.awaited, look.copied, rw_progress_now());
}

static int await_moves(struct rw_survey *s, struct look *look)
{
    struct rw_progress bar;
    struct look last = {0};
    int64_t pause_us = FIRST_PAUSE_US, stirred_us = rw_progress_now();
    int rc;
    rw_progress_start(&bar, s->client->cli, "partitions", 0);
    while ((rc = look_at_moves(s, look)) == RW_OK && look->one) {
        if (look->awaited != last.awaited || look->copied != last.copied)
            stirred_us = rw_progress_now();
        last = *look;
        draw_progress(s, &bar, last);
        rc = rw_progress_now() - stirred_us < STALLED_MINUTES * INT64_C(60000000)
                 ? pause_for(s, &pause_us)
                 : rw_client_fail(
                       &s->client->err, RW_E_TIMEOUT,
                       "%s-%d has made no progress in %d minutes: is a broker down or full?",
                       last.one->topic, last.one->index, STALLED_MINUTES);
        if (rc)
            break;
    }
    rw_progress_end(&bar);
    return rc;
}

/* ---- the end ---- */

/* The first that the brokers do not show as planned; takes the leaders of those before it. */
static const struct rw_surveyed_partition *first_astray(struct rw_survey *s)
{
    const struct rw_cluster *c = s->client->cluster;
    for (int t = 0; t < c->n_topics; t++)
        for (int32_t i = 0; i < c->topics[t]->n_partitions; i++) {
            const struct rw_topic_partition *told = &c->topics[t]->partitions[i];
            struct rw_surveyed_partition *p = rw_survey_partition(s, rw_str(c->topics[t]->name), i);
            if (!p || !p->is_awaited)
                continue;
            if (told->n_replicas != p->plan->n ||
                memcmp(told->replicas, p->plan->ids, (size_t)p->plan->n * sizeof(int32_t)) != 0)
                return p;
            p->leader = told->leader;
        }
    return NULL;
}

static int await_metadata(struct rw_survey *s)
{
    struct rw_cluster *c = s->client->cluster;
    const int64_t until_us = rw_cluster_now(c) + TOLD_WITHIN_US;
    for (int64_t pause_us = FIRST_PAUSE_US;;) {
        for (int i = 0; i < c->n_topics; i++)
            c->topics[i]->n_partitions = 0; /* it may have been deleted */
        int rc = rw_cluster_refresh(c, NULL, -1, false, &s->client->err);
        const struct rw_surveyed_partition *p = rc ? NULL : first_astray(s);
        if (!p)
            return rc;
        rc = rw_cluster_now(c) < until_us
                 ? pause_for(s, &pause_us)
                 : rw_client_fail(&s->client->err, RW_E_BROKER,
                                  "%s-%d does not have the requested replicas: its reassignment "
                                  "was canceled or changed",
                                  p->topic, p->index);
        if (rc)
            return rc;
    }
}

static int elect_first_replicas(struct rw_survey *s)
{
    struct rw_admin_partition *list = rw_admin_rows(&s->scratch, s->n_partitions, sizeof(*list));
    int32_t n = 0;
    RW_SURVEY_EACH (p, s)
        if (p->is_awaited && p->leader != p->plan->ids[0])
            list[n++] = (struct rw_admin_partition){rw_str(p->topic), .index = p->index};
    return rw_admin_elect_first_replicas(&s->client->admin, list, n, &s->scratch);
}

/* ---- all of it ---- */

static int begin_moves(struct rw_survey *s)
{
    const int64_t limit = rw_cli_int(s->client->cli, "limit", -1);
    const int rc = limit > 0 ? rw_limit_set(s, limit) : limit == 0 ? rw_limit_lift(s) : RW_OK;
    return rc ? rc : submit(s, false);
}

int rw_moves_carry_out(struct rw_survey *s)
{
    struct rw_cli *cli = s->client->cli;
    struct look look;
    rw_moves_show(s);
    if (rw_cli_has(cli, "dry"))
        return RW_EXIT_OK;
    if (rw_cli_flush(cli) != RW_OK)
        return RW_EXIT_FAILED;
    int rc = begin_moves(s);
    if (rc)
        return fail_with(s, rc);
    rc = await_moves(s, &look);
    if (rc == RW_E_CANCELED)
        rw_cli_note(cli, RUN_AGAIN);
    else if (rc)
        rw_client_hint(&s->client->err, RUN_AGAIN);
    rc = rc ? rc : await_metadata(s);
    rc = rc || look.all > 0 ? rc : rw_limit_lift(s);
    return fail_with(s, rc ? rc : elect_first_replicas(s));
}

int rw_moves_cancel(struct rw_survey *s)
{
    int rc = RW_OK;
    if (!rw_cli_has(s->client->cli, "dry")) {
        rc = submit(s, true);
        rc = rc || s->n_refused > 0 ? rc : rw_limit_lift(s); /* refused moves keep their limit */
    }
    if (rc)
        return fail_with(s, rc);
    rw_moves_show_canceled(s);
    return s->n_refused > 0 ? RW_EXIT_PARTLY : RW_EXIT_OK;
}
