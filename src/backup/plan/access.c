/* ACLs, quotas, users, and the settings of groups and of all brokers. What the cluster has stays:
 * it is newer, and the nodes and this restore may be logged in with it. */
#include "backup/plan/planning.h"

#include "admin/recreated.h"
#include "base/assert.h"
#include "base/bisect.h"
#include "base/order.h"
#include "config/ownership.h"

/* ---- ACLs ---- */

struct acls {
    struct rw_acl *at;
    size_t n;
};

static void add_if_absent(struct rw_planning *p, struct acls *added, struct rw_acl acl)
{
    const struct rw_saved_access *has = &p->present->access;
    const size_t at = RW_BISECT(i, has->n_acls, rw_acl_compare(&has->acls[i], &acl) < 0);
    if (at == has->n_acls || rw_acl_compare(&has->acls[at], &acl) != 0)
        added->at = rw_planning_append(p, added->at, &added->n, &acl, sizeof(acl));
}

static bool applies_to(const struct rw_acl *acl, const char *topic)
{
    struct rw_acl filter = RW_ACL_FILTER_ALL;
    filter.resource = RW_ON_TOPIC;
    filter.pattern = RW_ACL_MATCH;
    filter.name = rw_str(topic);
    return rw_acl_passes(acl, &filter);
}

/* The copy that --replace makes, to which neither --suffix nor --no-acls applies. */
static bool copies_namesake(const struct rw_planning *p)
{
    return rw_str_is(rw_str(p->saved->moment), RW_RECREATED);
}

/* Those that allow count too, because a topic without any ACL may be open to everybody. */
static void protect_copy(struct rw_planning *p, const struct rw_planned_topic *t, struct acls from,
                         struct acls *added)
{
    for (size_t i = 0; i < from.n; i++) {
        struct rw_acl acl = from.at[i];
        const bool is_of_original = applies_to(&acl, t->was->name);
        if (is_of_original == applies_to(&acl, t->is->name))
            continue;
        if (is_of_original) {
            acl.name = rw_str(t->is->name);
            add_if_absent(p, added, acl);
        } else if (acl.permission == RW_ACL_ALLOW && acl.pattern == RW_ACL_PREFIXED) {
            rw_planning_warn(
                p,
                "%.*s has permissions on %s, by the prefix %.*s, which %s lacks; "
                "%s to avoid that",
                acl.principal.n, acl.principal.p, t->is->name, acl.name.n, acl.name.p, t->was->name,
                copies_namesake(p) ? "add a DENY rule for the copy" : "choose another --suffix");
        }
    }
}

static void add_acls(struct rw_planning *p)
{
    const struct acls present = {p->present->access.acls, p->present->access.n_acls};
    struct acls added = {0};
    for (size_t i = 0; i < p->saved->access.n_acls; i++)
        add_if_absent(p, &added, p->saved->access.acls[i]);
    const struct acls restored = added;
    for (const struct rw_planned_topic *t = p->plan.topics; t < p->plan.topics + p->plan.n_topics;
         t++) {
        const size_t before = added.n;
        if (!rw_topic_is_written(t) || !rw_topic_is_renamed(t->was, t->is))
            continue;
        if (p->present->hides_acls)
            rw_planning_warn(
                p,
                "%s may be open to more users than %s, whose ACLs this user may not read; "
                "copying them needs Describe and Alter on the cluster",
                t->is->name, t->was->name);
        protect_copy(p, t, present, &added);
        protect_copy(p, t, restored, &added);
        if (added.n > before && !copies_namesake(p))
            rw_planning_warn(p, "%s gets the ACLs that name %s; --no-acls leaves them out",
                             t->is->name, t->was->name);
    }
    for (size_t i = 0; i < added.n; i += RW_ADMIN_AT_ONCE) {
        const size_t n = (size_t)rw_min((int64_t)(added.n - i), RW_ADMIN_AT_ONCE);
        rw_planning_act(p, (struct rw_action){RW_DO_ADD_ACLS, .n = n, .acls = added.at + i});
    }
}

/* ---- quotas ---- */

static bool limit_the_same(const struct rw_saved_quota *a, const struct rw_saved_quota *b)
{
    int32_t n_common = 0;
    if (a->n_whose != b->n_whose || !rw_str_eq(a->key, b->key))
        return false;
    for (int32_t i = 0; i < a->n_whose; i++)
        for (int32_t k = 0; k < b->n_whose; k++)
            n_common += rw_str_eq(a->whose[i].name, b->whose[k].name) &&
                        rw_str_eq(a->whose[i].value, b->whose[k].value);
    return n_common == a->n_whose;
}

static void add_quotas(struct rw_planning *p)
{
    const struct rw_saved_access *had = &p->saved->access, *has = &p->present->access;
    size_t n_differing = 0;
    for (size_t i = 0; i < had->n_quotas; i++) {
        size_t k = 0;
        while (k < has->n_quotas && !limit_the_same(&had->quotas[i], &has->quotas[k]))
            k++;
        if (k == has->n_quotas)
            rw_planning_act(p, (struct rw_action){RW_DO_ADD_QUOTA, .quota = &had->quotas[i]});
        else
            n_differing += has->quotas[k].value != had->quotas[i].value;
    }
    if (n_differing > 0)
        rw_planning_warn(p, "%zu quotas have different values in this cluster, and are not changed",
                         n_differing);
}

/* ---- users and settings ---- */

/* A password for one mechanism must not come back beside a newer one for the other. */
static void add_user(struct rw_planning *p, const struct rw_user_scram_credential_record *u)
{
    const struct rw_saved_access *had = &p->saved->access, *has = &p->present->access;
    const struct rw_user_scram_credential_record *any = rw_saved_user(has, u->name, 0);
    if (any && !rw_saved_keys_are_same(any, rw_saved_user(had, u->name, any->mechanism))) {
        if (u == rw_saved_user(had, u->name, 0))
            rw_planning_warn(p, "the user %.*s exists, and keeps its password", u->name.n,
                             u->name.p);
    } else if (!rw_saved_user(has, u->name, u->mechanism)) {
        rw_planning_act(p, (struct rw_action){RW_DO_ADD_USER, .user = u});
    }
}

/* Once a topic is promoted, groups may be at home here. */
static bool follows_changes(const struct rw_planning *p)
{
    for (size_t i = 0; i < p->plan.n_topics; i++)
        if (p->plan.topics[i].fate == RW_TOPIC_KEPT)
            return false;
    return p->saved->records == RW_RECORDS_ARE_MIRRORED;
}

static void add_settings(struct rw_planning *p, const struct rw_saved_resource *had,
                         const struct rw_saved_resource *has)
{
    struct rw_action action = {RW_DO_CONFIGURE, .of = {had->type, had->name}};
    for (size_t i = 0; i < had->settings.n; i++) {
        const struct rw_known_setting *k = &had->settings.at[i];
        const struct rw_known_setting *here = rw_known_find(has->settings, k->key);
        const bool is_about_old_objects =
            rw_str_is(k->key, RW_RESTORED_KEY) || rw_str_is(k->key, RW_TAKEN_OVER_KEY);
        if (!is_about_old_objects && (!here || here->origin != RW_SETTING_IS_OWN ||
                                      (!rw_str_eq(here->value, k->value) && follows_changes(p))))
            rw_planning_set(p, &action.settings, k->key, k->value);
    }
    if (action.settings.n > 0)
        rw_planning_act(p, action);
}

void rw_planning_add_access(struct rw_planning *p)
{
    const struct rw_saved_access *had = &p->saved->access, *has = &p->present->access;
    RW_ASSERT(had->n_resources == has->n_resources);
    if (!p->args->no_acls) {
        add_acls(p);
        add_quotas(p);
    }
    for (size_t i = 0; i < had->n_users; i++)
        add_user(p, &had->users[i]);
    for (size_t i = 0; i < had->n_resources; i++)
        add_settings(p, &had->resources[i], &has->resources[i]);
}
