/* Carries out the actions of a plan. The larger ones have files of their own. */
#include "backup/restore/steps.h"

#include <inttypes.h>
#include "admin/access.h"
#include "admin/restoring.h"
#include "admin/topics.h"
#include "base/assert.h"
#include "client/admin/configure.h"
#include "client/admin/group_admin.h"
#include "client/admin/retry.h"
#include "client/group_offsets.h"
#include "wire/backup.h"

/* ---- access ---- */

/* A copy goes on without its ACLs, unless somebody is known to be denied its original. */
static int forgo_acls(struct rw_restore *r, const struct rw_action *action)
{
    struct rw_admin *a = r->caller->admin;
    for (size_t i = 0; i < action->n; i++)
        if (action->acls[i].permission == RW_ACL_DENY)
            return rw_client_fail_kafka(
                a->err, RW_KERR_CLUSTER_AUTHORIZATION_FAILED, NULL, 0,
                "applying the original topic's DENY rules to the copy (see --no-acls)");
    rw_restore_fault(r->caller, "check who may read it; --no-acls skips them",
                     "the copy gets no ACLs, because that needs Alter on the cluster");
    return RW_OK;
}

static int add_acls(struct rw_restore *r, const struct rw_action *action, struct rw_arena *arena)
{
    struct rw_admin *a = r->caller->admin;
    const int rc = rw_admin_demand(a, RW_CONTROLLER,
                                   rw_build_create_acls(arena, action->acls, (int32_t)action->n),
                                   "an ACL", NULL);
    if (rc && a->err->kafka == RW_KERR_SECURITY_DISABLED)
        return rw_admin_refuse(a, RW_E_BROKER,
                               r->saved.brokers
                                   ? "give its brokers an authorizer, or leave --acls out"
                                   : "give its brokers an authorizer, or pass --no-acls",
                               "the old cluster had ACLs, and this one would let everybody read");
    if (rc && r->args.suffix && a->err->kafka == RW_KERR_CLUSTER_AUTHORIZATION_FAILED)
        return forgo_acls(r, action);
    return rc;
}

static int add_quota(struct rw_admin *a, const struct rw_saved_quota *q, struct rw_arena *arena)
{
    const struct rw_rate_change rate = {.key = q->key, .value = q->value};
    return rw_admin_demand(a, RW_CONTROLLER,
                           rw_build_alter_quota(arena, q->whose, q->n_whose, &rate, 1), "a quota",
                           NULL);
}

/* Apache Kafka's controller would take the two keys for a salted password. */
static int check_user(struct rw_restore *r, const struct rw_user_scram_credential_record *wanted)
{
    r->has_checked_user = true;
    for (struct rw_retry retry = rw_retry(rw_restore_cluster(r), RW_FOR_AN_ELECTION);;) {
        struct rw_saved_access has = {0};
        const int rc = rw_restore_survey_users(r, &has);
        const struct rw_user_scram_credential_record *u =
            rw_saved_user(&has, wanted->name, wanted->mechanism);
        if (rc || rw_saved_keys_are_same(u, wanted))
            return rc;
        if (u || !rw_retry_again(&retry))
            return rw_admin_refuse(
                r->caller->admin, RW_E_BROKER,
                "set that user's password again, and continue with --no-users",
                "the controller did not store the SCRAM credentials of %.*s unchanged",
                wanted->name.n, wanted->name.p);
    }
}

static int add_user(struct rw_restore *r, const struct rw_user_scram_credential_record *u,
                    struct rw_arena *arena)
{
    const size_t n = u->stored_key.n + u->server_key.n;
    uint8_t *keys = rw_arena_alloc(arena, n + 1);
    const struct rw_salted_password password = {u->iterations, u->salt, {keys, n}};
    const char *what = rw_arena_printf(arena, "the user %.*s", u->name.n, u->name.p);
    memcpy(keys, u->stored_key.p, u->stored_key.n);
    memcpy(keys + u->stored_key.n, u->server_key.p, u->server_key.n);
    const int rc =
        rw_admin_demand(r->caller->admin, RW_ANY_NODE,
                        rw_build_alter_user(arena, u->name, u->mechanism, &password), what, NULL);
    return rc || r->has_checked_user ? rc : check_user(r, u);
}

/* ---- topics and settings ---- */

int rw_restore_configure(struct rw_restore *r, const struct rw_action *action,
                         struct rw_arena *arena)
{
    struct rw_admin *a = r->caller->admin;
    const struct rw_str name = action->of.name.n ? action->of.name : RW_STR_LIT("all brokers");
    const int32_t n = (int32_t)action->settings.n;
    if (action->kind == RW_DO_CREATE) {
        const struct rw_planned_topic *t = &r->plan.topics[action->topic];
        const struct rw_topic_spec topic = {name, t->was->n_partitions, (int16_t)t->replicas,
                                            action->settings.at, n};
        return rw_admin_demand(a, RW_CONTROLLER, rw_build_create_topics(arena, &topic, 1, false),
                               t->is->name, NULL);
    }
    const char *what = rw_arena_printf(arena, "the settings of %.*s", name.n, name.p);
    return rw_admin_alter_settings(a, action->of, action->settings.at, n, what, arena);
}

/* A cluster stores Kafka's settings before our own, and a topic that is closed but not yet marked
 * would refuse its producers for good. The mark alone means nothing. */
static int mark_and_configure(struct rw_restore *r, const struct rw_action *action,
                              struct rw_arena *arena)
{
    const struct rw_planned_settings *all = &action->settings;
    int rc = RW_OK;
    for (size_t i = 0; i < all->n; i++)
        if (rw_str_is(all->at[i].name, RW_RESTORE_PENDING_KEY))
            rc = rw_admin_alter_settings(r->caller->admin, action->of, &all->at[i], 1,
                                         r->plan.topics[action->topic].is->name, arena);
    return rc ? rc : rw_restore_configure(r, action, arena);
}

static int create_topic(struct rw_restore *r, const struct rw_action *action,
                        struct rw_arena *arena)
{
    if (r->args.replaces)
        return rw_restore_create_in_place(r, action);
    const int rc = rw_restore_configure(r, action, arena);
    if (rc && rw_restore_err(r)->kafka == RW_KERR_TOPIC_ALREADY_EXISTS && !r->saved.brokers &&
        !r->args.suffix)
        rw_client_hint(rw_restore_err(r), RW_REPLACE_HINT);
    return rc;
}

static struct rw_str now_as_text(const struct rw_admin *a, struct rw_arena *arena)
{
    return rw_str(rw_arena_printf(arena, "%" PRId64, rw_wall_ms(a->cluster->env->clock)));
}

/* It has a request of its own, so that its rejection costs no other setting. */
int rw_restore_restart_retention(struct rw_admin *a, const char *topic, struct rw_arena *arena)
{
    const struct rw_pair time = {RW_STR_LIT(RW_RESTORE_TIME_KEY), now_as_text(a, arena)};
    struct rw_retry retry = rw_retry(a->cluster, RW_FOR_AN_ELECTION);
    int rc;
    do /* the broker may not know the new topic yet */
        rc = rw_admin_alter_settings(a, RW_OF_TOPIC(topic), &time, 1, topic, arena);
    while (rc && a->err->kafka == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION && rw_retry_again(&retry));
    rc = rw_retry_result(&retry, rc);
    return rc && a->err->kafka == RW_KERR_INVALID_CONFIG ? RW_E_UNSUPPORTED : rc;
}

static int keep_records(struct rw_admin *a, const struct rw_planned_topic *t,
                        struct rw_arena *arena)
{
    const int rc = rw_restore_restart_retention(a, t->is->name, arena);
    if (rc != RW_E_UNSUPPORTED || !t->is_expiring)
        return rc == RW_E_UNSUPPORTED ? RW_OK : rc;
    return rw_admin_refuse(a, RW_E_BROKER,
                           "upgrade all nodes or raise its retention.ms, and run the command again",
                           "retention would soon delete the records of %s, and this cluster does "
                           "not store " RW_RESTORE_TIME_KEY,
                           t->is->name);
}

/* A limit that was set since the plan was made has become the pending value. The retention of the
 * restored records begins now. */
static int open_topic(struct rw_restore *r, const struct rw_action *action, struct rw_arena *arena)
{
    struct rw_str keys[] = {RW_STR_LIT(RW_RESTORE_PENDING_KEY), RW_STR_LIT(RW_RESTORE_TIME_KEY)};
    const struct rw_settings_query query = {action->of, keys, RW_COUNT(keys)};
    const struct rw_describe_configs_response_resource *now = NULL;
    const int rc = rw_admin_ask_settings(r->caller->admin, RW_ANY_NODE, query, arena, &now);
    if (rc)
        return rc;
    const struct rw_str pending = rw_settings_value(now, RW_RESTORE_PENDING_KEY);
    struct rw_pair settings[] = {{RW_STR_LIT(RW_CLOSING_KEY),
                                  rw_str_is(pending, RW_RESTORE_INHERITS) ? RW_STR_NULL : pending},
                                 {keys[0], RW_STR_NULL},
                                 {keys[1], now_as_text(r->caller->admin, arena)}};
    const size_t n = RW_COUNT(settings) - (rw_settings_number(now, RW_RESTORE_TIME_KEY, 0) == 0);
    struct rw_action opening = *action;
    if (pending.n > 0)
        opening.settings = (struct rw_planned_settings){settings, n, true};
    return rw_restore_configure(r, &opening, arena);
}

static int add_partitions(struct rw_admin *a, const struct rw_planned_topic *t,
                          struct rw_arena *arena)
{
    const struct rw_topic_spec topic = {rw_str(t->is->name), .partitions = t->was->n_partitions};
    return rw_admin_demand(a, RW_CONTROLLER, rw_build_add_partitions(arena, &topic, 1, false),
                           t->is->name, NULL);
}

/* A broker that does not answer learns the change before it leads anything. */
void rw_restore_await_opening(struct rw_admin *a, const char *topic, struct rw_arena *arena)
{
    struct rw_str key = RW_STR_LIT(RW_CLOSING_KEY);
    const struct rw_settings_query query = {RW_OF_TOPIC(topic), &key, 1};
    const struct rw_describe_configs_response_resource *all = NULL;
    for (int i = 0; i < a->cluster->n_nodes; i++) {
        const int32_t node = a->cluster->nodes[i].id;
        struct rw_retry retry = rw_retry(a->cluster, RW_FOR_AN_ELECTION);
        while (!rw_admin_settings(a, node, query, topic, arena, &all) &&
               rw_settings_number(all, RW_CLOSING_KEY, 1) == 0 && rw_retry_again(&retry))
            rw_arena_reset(arena);
    }
}

/* Gives the settings that the plan has changed their old values, and so opens the topic. */
static int undo_closing(struct rw_restore *r, const struct rw_planned_topic *t,
                        struct rw_arena *arena)
{
    struct rw_action undo = {RW_DO_CONFIGURE, .of = RW_OF_TOPIC(t->is->name), .settings = t->gets};
    undo.settings.at = rw_arena_array(arena, t->gets.n, sizeof(*t->gets.at));
    for (size_t i = 0; i < t->gets.n; i++) {
        const struct rw_known_setting *had = rw_known_find(t->is->settings, t->gets.at[i].name);
        undo.settings.at[i] = (struct rw_pair){
            t->gets.at[i].name, had && had->origin == RW_SETTING_IS_OWN ? had->value : RW_STR_NULL};
    }
    return rw_restore_configure(r, &undo, arena);
}

static int copy_records(struct rw_restore *r, size_t topic, struct rw_arena *arena)
{
    const struct rw_planned_topic *t = &r->plan.topics[topic];
    const int rc = rw_restore_copy_records(r, topic);
    if (rc || !r->topics[topic].is_overtaken)
        return rc;
    rw_restore_fault(r->caller,
                     rw_topic_is_replaceable(t->was, t->is)
                         ? RW_REPLACE_HINT
                         : "delete that topic, or restore under another name with --suffix",
                     "%s is not restored: a producer has written other records to it meanwhile",
                     t->is->name);
    return undo_closing(r, t, arena);
}

/* ---- positions ---- */

static int list_positions(struct rw_remote_group *g, bool is_queue, struct rw_arena *arena,
                          struct rw_positions *ret_positions, struct rw_client_err *err)
{
    struct rw_described_group described = {0};
    const int rc = is_queue ? rw_remote_group_describe(g, arena, &described, err)
                            : rw_committed_list(g, arena, &described.partitions, err);
    *ret_positions = described.partitions;
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

/* The cluster's other topics may be from a backup, and so lack what a job has made of the records
 * below its new position. A generation's plan has warned of its own. */
static void warn_of_other_topics(const struct rw_restore *r, const char *group)
{
    if (!r->source && !r->is_newer && r->present.other_topic)
        rw_admin_tell(r->caller->admin,
                      "the group %s gets committed offsets from the bucket, but topics such as %s "
                      "may be older: if it writes to one, rewind it with rollway group reset",
                      group, r->present.other_topic);
}

/* A mirror's position that is further here than at the source. While it advances there, a second
 * mirror has been quicker. Otherwise it was reset there, or members have read on here. */
static bool goes_back(const struct rw_restore *r, const struct rw_saved_position *p,
                      const struct rw_described_group *here)
{
    if (p->trend != RW_POSITION_STANDS || !rw_described_subscribes(here))
        return p->trend != RW_POSITION_ADVANCES;
    rw_admin_tell(r->caller->admin,
                  "warning: the group %s has had members here, and its committed offset in %s "
                  "stays ahead of the source's; rollway group reset rewinds it",
                  p->group, r->saved.topics[p->topic].name);
    return false;
}

static int commit_positions(struct rw_restore *r, const struct rw_action *action,
                            struct rw_arena *arena)
{
    const struct rw_saved_position *first = action->positions;
    struct rw_client_err *err = rw_restore_err(r);
    struct rw_remote_group g = rw_remote_group(rw_restore_cluster(r), first->group);
    const struct rw_committer mirror = {RW_STR_LIT(""), RW_STR_NULL, -1, .is_mirror = true};
    struct rw_positions has = {0}, gets = {0};
    struct rw_described_group here = {0};
    int rc = list_positions(&g, first->is_queue, arena, &has, err);
    for (const struct rw_saved_position *p = first; !rc && p < first + action->n; p++) {
        const struct rw_planned_topic *t = &r->plan.topics[p->topic];
        const struct rw_str topic = rw_str(t->is->name);
        const struct rw_position *present = rw_positions_find(&has, topic, p->partition);
        const bool is_ahead = present && present->offset > p->offset && rw_topic_is_written(t);
        if (is_ahead && p->trend == RW_POSITION_STANDS && !p->is_queue && !here.name)
            rc = rw_remote_group_describe(&g, arena, &here, err);
        const bool counts = present && !(is_ahead && goes_back(r, p, &here));
        const int64_t offset = rw_restore_position(
            &r->saved, t, p->offset, counts ? present->offset : -1, t->is->ends[p->partition]);
        if (offset < 0 || r->topics[p->topic].lacks_records)
            continue;
        struct rw_position *added = rw_positions_add(&gets, arena, topic, p->partition);
        added->offset = offset;
        added->metadata = p->metadata;
    }
    if (rc || gets.n == 0)
        return rc;
    warn_of_other_topics(r, first->group);
    rw_positions_sort(&gets);
    return first->is_queue
               ? rw_remote_group_reset_share(&g, &gets, arena, err)
               : rw_committed_store(&g, r->is_fenced ? &mirror : NULL, &gets, arena, err);
}

/* A group that refuses them costs only its own topics. */
static int set_positions(struct rw_restore *r, const struct rw_action *action,
                         struct rw_arena *arena)
{
    const int rc = commit_positions(r, action, arena);
    if (!rc || rc == RW_E_CANCELED || r->saved.records == RW_RECORDS_ARE_MIRRORED)
        return rc;
    rw_restore_fault(r->caller,
                     r->source ? "stop its members and run the command again, or give --no-groups"
                               : "stop its members and run the command again",
                     "the committed offsets of %s: %s", action->positions->group,
                     rw_restore_err(r)->text);
    for (size_t i = 0; i < action->n; i++)
        r->topics[action->positions[i].topic].lacks_positions = true;
    return RW_OK;
}

/* ---- all ---- */

static int act(struct rw_restore *r, const struct rw_action *action, struct rw_arena *arena)
{
    struct rw_admin *a = r->caller->admin;
    switch (action->kind) {
    case RW_DO_REPAIR:
        return rw_restore_repair(r, action->damaged);
    case RW_DO_ADD_ACLS:
        return add_acls(r, action, arena);
    case RW_DO_ADD_QUOTA:
        return add_quota(a, action->quota, arena);
    case RW_DO_ADD_USER:
        return add_user(r, action->user, arena);
    case RW_DO_ADD_SCHEMAS:
        return rw_restore_add_schemas(r, false);
    case RW_DO_CONFIGURE:
        return mark_and_configure(r, action, arena);
    case RW_DO_CREATE:
        return create_topic(r, action, arena);
    case RW_DO_RESTART_RETENTION:
        return keep_records(a, &r->plan.topics[action->topic], arena);
    case RW_DO_OPEN:
        return open_topic(r, action, arena);
    case RW_DO_ADD_PARTITIONS:
        return add_partitions(a, &r->plan.topics[action->topic], arena);
    case RW_DO_COPY_RECORDS:
        return copy_records(r, action->topic, arena);
    case RW_DO_TAKE_UP:
        return rw_restore_take_up(r, action->topic);
    case RW_DO_TAKE_OVER:
        return rw_restore_take_over(r);
    case RW_DO_SET_POSITIONS:
        return set_positions(r, action, arena);
    case RW_DO_ADD_ALERT_RULES:
        return rw_restore_add_alert_rules(r);
    case RW_DO_TELL:
        rw_admin_tell(a, "%s", action->text);
    }
    return RW_OK;
}

int rw_restore_act(struct rw_restore *r, size_t first, size_t end)
{
    struct rw_admin *a = r->caller->admin;
    struct rw_arena arena = {0};
    const char *last_opened = NULL;
    int n_closed = 0, rc = RW_OK;
    for (size_t i = first; !rc && i < end; i++) {
        const struct rw_action *action = &r->plan.actions[i];
        const struct rw_restored_topic *t = &r->topics[action->topic];
        const bool opens = action->kind == RW_DO_OPEN;
        n_closed -= opens && t->is_overtaken;
        if (opens && (t->lacks_records || t->lacks_positions))
            continue;
        rw_arena_reset(&arena);
        rc = act(r, action, &arena);
        if (action->kind == RW_DO_COPY_RECORDS &&
            (rc || i + 1 == end || action[1].kind != RW_DO_COPY_RECORDS))
            rc = rw_restore_await_records(r, rc);
        if (!rc && action->of.type == RW_RESOURCE_TOPIC && action->settings.has_restore_marks)
            n_closed += opens ? -1 : 1;
        if (opens && !rw_str_is(r->plan.topics[action->topic].largest_batch, "0"))
            last_opened = action->of.name.p;
    }
    /* Brokers learn changes in their order. */
    if (!rc && last_opened)
        rw_restore_await_opening(a, last_opened, &arena);
    if (n_closed > 0 && (rc || r->source)) /* the generation opens those of the bucket */
        rw_admin_tell(a, "unfinished topics reject writes; run the same command again to resume");
    rw_arena_deinit(&arena);
    return rc;
}
