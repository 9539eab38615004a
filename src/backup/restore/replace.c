/*
 * Creates a saved topic in place of a namesake that clients have created (admin/recreated.h).
 *
 * 1. The copy is created, with the namesake's ACLs.
 * 2. The namesake is closed, and its records are copied (preserve.c).
 * 3. The namesake is deleted by its id, and the saved topic is created.
 * 4. The copy is opened, or deleted if it is empty.
 *
 * The topics' settings hold all the state, so another run resumes at any step.
 */
#include "backup/restore/steps.h"

#include "admin/nodes.h"
#include "admin/recreated.h"
#include "admin/restoring.h"
#include "base/assert.h"
#include "base/order.h"
#include "client/admin/configure.h"
#include "client/admin/one_topic.h"

/* ---- the copies ---- */

static int describe_copy(struct rw_restore *r, const char *topic, int number,
                         struct rw_present_topic *ret_copy)
{
    char name[RW_RECREATED_NAME_SIZE];
    rw_recreated_copy_name(rw_str(topic), number, name);
    return rw_restore_describe_topic(r, name, ret_copy);
}

/* Zero: it is not such a copy. */
static struct rw_uuid original_of(const struct rw_present_topic *copy)
{
    struct rw_str origin = rw_known_own(copy->settings, RW_RESTORE_ORIGIN_KEY);
    struct rw_uuid id = {0};
    if (rw_origin_is_recreated(origin))
        (void)rw_uuid_parse(rw_text_cut(&origin, ','), &id);
    return id;
}

static bool is_unfinished(const struct rw_present_topic *copy)
{
    return rw_known_are_restoring(copy->settings) && !rw_uuid_is_zero(original_of(copy));
}

int rw_restore_has_copy_of(struct rw_restore *r, const char *topic, struct rw_uuid id)
{
    for (int number = 1; number <= RW_RECREATED_COPIES_MAX; number++) {
        struct rw_present_topic copy;
        const int rc = describe_copy(r, topic, number, &copy);
        if (rc || (copy.exists && rw_uuid_eq(original_of(&copy), id)))
            return rc ? rc : 1;
    }
    return 0;
}

/* The unfinished copy of an earlier run, or else the first free name. */
static int choose_copy(struct rw_restore *r, const struct rw_present_topic *namesake,
                       struct rw_present_topic *ret_copy)
{
    char name[RW_RECREATED_NAME_SIZE] = "";
    for (int number = RW_RECREATED_COPIES_MAX; number > 0; number--) {
        char candidate[RW_RECREATED_NAME_SIZE];
        rw_recreated_copy_name(rw_str(namesake->name), number, candidate);
        const int rc = rw_restore_describe_topic(r, candidate, ret_copy);
        if (rc || (rw_uuid_eq(original_of(ret_copy), namesake->id) &&
                   rw_known_are_restoring(ret_copy->settings) &&
                   ret_copy->n_partitions == namesake->n_partitions))
            return rc;
        if (!ret_copy->exists && !rw_saved_topic(&r->saved, candidate) &&
            !(r->backed_up && rw_meta_topic(r->backed_up, rw_str(candidate))))
            memcpy(name, candidate, sizeof(name));
    }
    if (!*name)
        return rw_admin_refuse(r->caller->admin, RW_E_EXISTS,
                               "delete those that you no longer need",
                               "%s already has %d copies named %s." RW_RECREATED "*",
                               namesake->name, RW_RECREATED_COPIES_MAX, namesake->name);
    *ret_copy = (struct rw_present_topic){.name = rw_arena_cstr(&r->arena, rw_str(name))};
    return RW_OK;
}

/* ---- permissions ---- */

static int check_topic_permissions(struct rw_restore *r, const char *topic)
{
    struct rw_admin *a = r->caller->admin;
    const struct rw_str name = rw_str(topic);
    const int32_t needed =
        1 << RW_OP_READ | 1 << RW_OP_WRITE | 1 << RW_OP_DELETE | 1 << RW_OP_ALTER_CONFIGS;
    void *response = NULL;
    const int rc = rw_admin_ask(a, RW_ANY_NODE, rw_build_describe_topics(&r->arena, &name, 1, true),
                                &response);
    const struct rw_metadata_response *m = response;
    if (!rc && m->n_topics == 1 && !m->topics->error_code &&
        m->topics->topic_authorized_operations >= 0 &&
        (m->topics->topic_authorized_operations & needed) != needed)
        return rw_admin_refuse(a, RW_E_AUTH, NULL,
                               "--replace needs Read, Write, Delete and AlterConfigs on %s", topic);
    return rc;
}

/* Without Describe, the cluster reports no operations and hides the ACLs that the copy needs. */
static int check_permissions(struct rw_restore *r, const char *topic)
{
    struct rw_admin *a = r->caller->admin;
    const int32_t needed = 1 << RW_OP_DESCRIBE | 1 << RW_OP_CLUSTER_ACTION;
    void *response = NULL;
    const int rc =
        rw_admin_ask(a, RW_ANY_NODE, rw_build_describe_cluster_operations(&r->arena), &response);
    const struct rw_describe_cluster_response *m = response;
    if (!rc && (m->cluster_authorized_operations & needed) != needed)
        return rw_admin_refuse(a, RW_E_AUTH, NULL,
                               "--replace needs Describe and ClusterAction on the cluster");
    return rc ? rc : check_topic_permissions(r, topic);
}

/* ---- 1. creating the copy ---- */

/* It is planned like a restore under another name. Nothing in it expires or is compacted.
 * --no-acls is about the saved ACLs, so the copy gets those of the namesake in any case. */
static int create_copy(struct rw_restore *r, const struct rw_present_topic *namesake,
                       const char *name, int32_t replicas, bool is_dry)
{
    struct rw_known_setting settings[] = {
        {RW_STR_LIT("cleanup.policy"), RW_STR_LIT("delete"), RW_SETTING_IS_OWN},
        {RW_STR_LIT("retention.ms"), RW_STR_LIT("-1"), RW_SETTING_IS_OWN},
        {RW_STR_LIT("retention.bytes"), RW_STR_LIT("-1"), RW_SETTING_IS_OWN}};
    struct rw_saved_topic was = {
        namesake->name,
        namesake->id,
        replicas,
        namesake->n_partitions,
        rw_restore_array(r, (size_t)namesake->n_partitions, sizeof(*was.partitions)),
        .settings = {settings, RW_COUNT(settings)}};
    struct rw_restore copy = {
        r->caller,
        {.suffix = name + strlen(namesake->name), .accepts_fewer_replicas = true},
        .saved = {RW_RECORDS_ARE_COPIED, RW_RECREATED, .topics = &was, .n_topics = 1}};
    if (is_dry && !r->args.no_acls) /* the cluster will have these by then */
        copy.saved.access = (struct rw_saved_access){.acls = r->saved.access.acls,
                                                     .n_acls = r->saved.access.n_acls};
    int rc = rw_restore_survey_copy(&copy, name);
    if (!rc && copy.present.topics->exists)
        rc = rw_admin_refuse(r->caller->admin, RW_E_EXISTS, "run the command again",
                             "%s was created meanwhile", name);
    rc = rc ? rc : rw_restore_survey_access(&copy);
    if (!rc)
        rw_restore_plan(&copy.saved, &copy.present, &copy.args, &copy.arena, &copy.plan);
    for (size_t i = 0; !rc && i < copy.plan.warnings.n; i++)
        rw_admin_tell(r->caller->admin, "%s", copy.plan.warnings.at[i]);
    for (size_t i = 0; !rc && !is_dry && i < copy.plan.n_actions; i++)
        if (copy.plan.actions[i].kind == RW_DO_ADD_ACLS ||
            copy.plan.actions[i].kind == RW_DO_CREATE)
            rc = rw_restore_act(&copy, i, i + 1);
    rw_arena_deinit(&copy.arena);
    return rc;
}

int rw_restore_check_replacing(struct rw_restore *r)
{
    int rc = RW_OK;
    for (size_t i = 0; !rc && i < r->plan.n_topics; i++) {
        const struct rw_planned_topic *t = &r->plan.topics[i];
        struct rw_present_topic namesake, copy;
        if (t->fate != RW_TOPIC_CREATED || !t->is->is_replaced)
            continue;
        if ((rc = rw_restore_describe_topic(r, t->is->name, &namesake)) || !namesake.exists)
            continue;
        rc = check_permissions(r, namesake.name);
        rc = rc ? rc : choose_copy(r, &namesake, &copy);
        rc = rc || copy.exists ? rc : create_copy(r, &namesake, copy.name, t->replicas, true);
    }
    return rc;
}

/* ---- 2. closing the namesake ---- */

static int mark_namesake(struct rw_restore *r, const struct rw_present_topic *t, bool closes)
{
    const struct rw_str limit = rw_known_are_restoring(t->settings)
                                    ? rw_known_pending(t->settings)
                                    : rw_known_own(t->settings, RW_CLOSING_KEY);
    char origin[RW_RECREATED_ORIGIN_SIZE];
    const struct rw_pair state[] = {
        {RW_STR_LIT(RW_RESTORE_PENDING_KEY), limit.p ? limit : RW_STR_LIT(RW_RESTORE_INHERITS)},
        {RW_STR_LIT(RW_RESTORE_ORIGIN_KEY), rw_recreated_origin(t->id, origin)},
        {RW_STR_LIT(RW_CLOSING_KEY), RW_STR_LIT("0")}};
    return rw_admin_alter_settings(r->caller->admin, RW_OF_TOPIC(t->name), state, closes ? 3 : 2,
                                   t->name, &r->arena);
}

/* The state is stored first, so that producers get an error that they retry. It also freezes the
 * settings, so the limit that is read afterwards is final. */
static int close_namesake(struct rw_restore *r, const struct rw_present_topic *t)
{
    char buffer[RW_RECREATED_ORIGIN_SIZE];
    const struct rw_str origin = rw_recreated_origin(t->id, buffer);
    struct rw_retry retry = rw_retry(rw_restore_cluster(r), RW_FOR_AN_ELECTION);
    struct rw_present_topic now;
    int rc = mark_namesake(r, t, false);
    while (!rc && !(rc = rw_restore_describe_topic(r, t->name, &now))) {
        if (rw_str_eq(rw_known_own(now.settings, RW_RESTORE_ORIGIN_KEY), origin) &&
            rw_known_own(now.settings, RW_RESTORE_PENDING_KEY).n > 0)
            return mark_namesake(r, &now, true);
        if (!rw_retry_again(&retry)) /* the broker that responds may lag behind the controller */
            rc = rw_admin_refuse(r->caller->admin, RW_E_EXISTS, "run the command again",
                                 "%s was changed while it was being closed", t->name);
    }
    return rc;
}

/* ---- 3. deleting it ---- */

/* Only a request by name tells the cache that a topic is gone. */
static int refresh(struct rw_restore *r, const char *topic)
{
    return rw_cluster_refresh(rw_restore_cluster(r), &topic, 1, false, rw_restore_err(r));
}

/* An operator may have opened, enlarged or deleted either topic during a long copy. */
static int check_unchanged(struct rw_restore *r, const struct rw_present_topic *before,
                           struct rw_present_topic *now)
{
    int rc = refresh(r, before->name);
    rc = rc ? rc : rw_restore_describe_topic(r, before->name, now);
    if (rc || (rw_uuid_eq(now->id, before->id) && now->n_partitions == before->n_partitions &&
               rw_known_are_restoring(now->settings)))
        return rc;
    return rw_admin_refuse(r->caller->admin, RW_E_EXISTS, "run the command again",
                           "%s was changed while records were copied", before->name);
}

static bool has_warned(const struct rw_restore *r, const char *text)
{
    for (size_t i = 0; i < r->plan.warnings.n; i++)
        if (strcmp(r->plan.warnings.at[i], text) == 0)
            return true;
    return false;
}

/* The namesake may have been altered, or even created, since the plan was made. */
static void adopt_settings(struct rw_restore *r, struct rw_action *creation,
                           struct rw_known_settings final)
{
    struct rw_planned_topic *t = &r->plan.topics[creation->topic];
    struct rw_present_topic *is = &r->present.topics[creation->topic];
    struct rw_restore_warnings warnings;
    is->settings = final;
    rw_restore_mark_replaced(t->was, is);
    rw_restore_plan_settings(&r->saved, &r->present, &r->args, &r->arena, t, &warnings);
    for (size_t i = 0; i < warnings.n; i++)
        if (!has_warned(r, warnings.at[i]))
            rw_admin_tell(r->caller->admin, "%s", warnings.at[i]);
    creation->settings = t->gets;
}

/* A broker that does not respond learns of the deletion before it leads anything. */
static void await_deletion(struct rw_admin *a, const struct rw_present_topic *t,
                           struct rw_arena *arena)
{
    const struct rw_str name = rw_str(t->name);
    for (int i = 0; i < a->cluster->n_nodes; i++) {
        struct rw_retry retry = rw_retry(a->cluster, RW_FOR_AN_ELECTION);
        void *response = NULL;
        while (!rw_admin_ask_once(a, a->cluster->nodes[i].id,
                                  rw_build_describe_topics(arena, &name, 1, false), &response)) {
            const struct rw_metadata_response *m = response;
            if (m->n_topics != 1 || !rw_uuid_eq(m->topics->topic_id, t->id) ||
                !rw_retry_again(&retry))
                break;
        }
    }
}

static int delete_topic(struct rw_restore *r, const struct rw_present_topic *t)
{
    struct rw_admin *a = r->caller->admin;
    const int rc = rw_admin_demand(
        a, RW_CONTROLLER, rw_build_erase_topics(&r->arena, &t->id, 1, RW_ERASE_NOW), t->name, NULL);
    return rc && a->err->kafka != RW_KERR_UNKNOWN_TOPIC_ID ? rc : RW_OK;
}

/* Whatever can be rejected in advance is, while producers still write. */
static int check_replaceable(struct rw_restore *r, const struct rw_action *creation,
                             const char *free_name)
{
    struct rw_admin *a = r->caller->admin;
    const struct rw_planned_topic *t = &r->plan.topics[creation->topic];
    const struct rw_topic_spec trial = {rw_str(free_name), t->was->n_partitions,
                                        (int16_t)t->replicas, creation->settings.at,
                                        (int32_t)creation->settings.n};
    const int rc = check_permissions(r, t->is->name);
    return rc ? rc
              : rw_admin_demand(a, RW_CONTROLLER,
                                rw_build_create_topics(&r->arena, &trial, 1, true), free_name,
                                NULL);
}

static int remove_namesake(struct rw_restore *r, struct rw_action *creation,
                           const struct rw_present_topic *namesake)
{
    struct rw_admin *a = r->caller->admin;
    const int32_t replicas =
        (int32_t)rw_max(namesake->replicas, r->plan.topics[creation->topic].replicas);
    struct rw_present_topic copy, now;
    struct rw_topic *created = NULL;
    int rc = choose_copy(r, namesake, &copy);
    if (!rc && !copy.exists) {
        rc = check_replaceable(r, creation, copy.name);
        rc = rc ? rc : create_copy(r, namesake, copy.name, replicas, false);
    }
    rc =
        rc ? rc
           : rw_admin_await_topic(a, copy.name, namesake->n_partitions, RW_FOR_AN_OUTAGE, &created);
    rc = rc ? rc : check_topic_permissions(r, copy.name);
    if (rc)
        return rc;
    copy.id = created->id;
    copy.n_partitions = created->n_partitions;
    rc = close_namesake(r, namesake);
    rc = rc ? rc : rw_restore_preserve_records(a, namesake, &copy);
    rc = rc ? rc : check_unchanged(r, &copy, &now);
    rc = rc ? rc : check_unchanged(r, namesake, &now);
    if (!rc)
        adopt_settings(r, creation, now.settings);
    rc = rc ? rc : delete_topic(r, namesake);
    if (rc)
        rw_admin_tell(
            a, "%s keeps its records, but may reject writes until the same command has finished",
            namesake->name);
    return rc;
}

/* An earlier run ended between the deletion and the creation, with the settings in its memory. */
static int warn_of_lost_settings(struct rw_restore *r, const char *topic)
{
    int rc = RW_OK;
    for (int number = 1; !rc && number <= RW_RECREATED_COPIES_MAX; number++) {
        struct rw_present_topic copy;
        rc = describe_copy(r, topic, number, &copy);
        if (!rc && is_unfinished(&copy))
            rw_admin_tell(r->caller->admin,
                          "%s gets only its saved settings, because the recreated topic was "
                          "already deleted; apply any later changes again",
                          topic);
    }
    return rc;
}

/* A client may create the topic after the plan was made, or explicitly between steps. */
int rw_restore_create_in_place(struct rw_restore *r, const struct rw_action *creation)
{
    const struct rw_planned_topic *t = &r->plan.topics[creation->topic];
    struct rw_action current = *creation;
    struct rw_present_topic namesake = {0};
    int rc;
    for (struct rw_retry retry = rw_retry(rw_restore_cluster(r), RW_FOR_A_MOMENT);;) {
        rc = rw_restore_configure(r, &current, &r->arena);
        if (!rc || rw_restore_err(r)->kafka != RW_KERR_TOPIC_ALREADY_EXISTS ||
            !rw_retry_again(&retry))
            break;
        if (namesake.exists)
            await_deletion(r->caller->admin, &namesake, &r->arena);
        if ((rc = refresh(r, t->is->name)) ||
            (rc = rw_restore_describe_topic(r, t->is->name, &namesake)))
            return rc;
        if (!namesake.exists)
            continue;
        if (!rw_topic_is_replaceable(t->was, &namesake) ||
            (!rw_uuid_eq(namesake.id, t->is->id) && rw_topic_descends_from(t->was, &namesake)))
            return rw_admin_refuse(r->caller->admin, RW_E_EXISTS, "run the command again",
                                   "%s was created meanwhile", t->is->name);
        if ((rc = remove_namesake(r, &current, &namesake)))
            return rc;
    }
    if (rc || !namesake.exists)
        return rc ? rc : warn_of_lost_settings(r, t->is->name);
    await_deletion(r->caller->admin, &namesake, &r->arena);
    rc = refresh(r, t->is->name);
    return rc ? rc : rw_restore_release_copies(r, t->is->name);
}

/* ---- 4. opening the copy ---- */

static int release_copy(struct rw_restore *r, const char *topic,
                        const struct rw_present_topic *copy)
{
    struct rw_admin *a = r->caller->admin;
    const struct rw_pair open[] = {{RW_STR_LIT(RW_CLOSING_KEY), rw_known_pending(copy->settings)},
                                   {RW_STR_LIT(RW_RESTORE_PENDING_KEY), RW_STR_NULL}};
    const int32_t n = copy->n_partitions;
    int64_t *ends = rw_restore_array(r, 2 * (size_t)n, sizeof(*ends));
    bool is_empty = n > 0;
    int rc = rw_restore_list_offsets(r, rw_restore_find_topic(r, copy->name), n, ends + n, ends);
    if (rc)
        return rc;
    for (int32_t i = 0; i < n; i++)
        is_empty &= ends[i] == 0;
    if (is_empty) {
        if ((rc = delete_topic(r, copy)))
            return rc;
        await_deletion(a, copy, &r->arena);
        return refresh(r, copy->name);
    }
    rc = rw_admin_alter_settings(a, RW_OF_TOPIC(copy->name), open, RW_COUNT(open), copy->name,
                                 &r->arena);
    if (!rc)
        rw_admin_tell(a, "the records of the recreated %s are in %s, until you delete that topic",
                      topic, copy->name);
    return rc;
}

int rw_restore_release_copies(struct rw_restore *r, const char *topic)
{
    const struct rw_topic *there = rw_restore_find_topic(r, topic);
    int rc = RW_OK;
    for (int number = 1; !rc && number <= RW_RECREATED_COPIES_MAX; number++) {
        struct rw_present_topic copy;
        rc = describe_copy(r, topic, number, &copy);
        if (!rc && is_unfinished(&copy) && !(there && rw_uuid_eq(there->id, original_of(&copy))))
            rc = release_copy(r, topic, &copy);
    }
    return rc;
}
