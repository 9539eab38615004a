/* See diversion.h. */
#include "auth/diversion.h"

/* The ACLs that apply to the group, the two topics and the cluster. */
struct search {
    const struct rw_rules *rules;
    const struct rw_diversion *d;
    const struct rw_acl_entry **entries;
    size_t n;
    struct rw_arena *arena;
};

/* What one user may do, from any of the addresses that were tried. */
struct reach {
    bool configures, uses_target, reads_source;
};

static bool applies(const struct rw_acl *acl, int8_t resource, struct rw_str name)
{
    struct rw_acl filter = RW_ACL_FILTER_ALL;
    filter.resource = resource;
    filter.pattern = RW_ACL_MATCH;
    filter.name = name;
    return rw_acl_passes(acl, &filter);
}

static void collect_entries(struct search *s)
{
    const struct rw_acl_list *list;
    for (size_t at = 0; (list = rw_map_next(&s->rules->acls->lists, &at));) {
        const struct rw_acl *first = &list->entries[0]->acl;
        if (first->resource != RW_ON_CLUSTER && !applies(first, RW_ON_GROUP, s->d->group) &&
            !applies(first, RW_ON_TOPIC, s->d->source) &&
            !applies(first, RW_ON_TOPIC, s->d->target))
            continue;
        for (size_t i = 0; i < list->n; i++, s->n++)
            if (s->entries)
                s->entries[s->n] = list->entries[i];
    }
}

static bool may(const struct search *s, const struct rw_principal *who,
                enum rw_acl_operation operation, enum rw_acl_resource resource, struct rw_str name)
{
    return rw_rights_decide(s->rules, who, operation, resource, name).is_allowed;
}

static void try_address(const struct search *s, const struct rw_principal *who, struct reach *r)
{
    r->configures |= may(s, who, RW_OP_ALTER_CONFIGS, RW_ON_GROUP, s->d->group);
    r->uses_target |= may(s, who, RW_OP_WRITE, RW_ON_TOPIC, s->d->target) ||
                      may(s, who, RW_OP_READ, RW_ON_TOPIC, s->d->target);
    r->reads_source |= may(s, who, RW_OP_READ, RW_ON_TOPIC, s->d->source) ||
                       may(s, who, RW_OP_ALTER, RW_ON_CLUSTER, RW_CLUSTER_NAME);
}

static void next_address(uint8_t ip[16])
{
    for (int i = 15; i >= 0; i--)
        if (++ip[i] != 0)
            break;
}

/* Rights change only where the addresses of an ACL begin or end. */
static struct reach reach_of(const struct search *s, struct rw_principal who)
{
    struct reach r = {0};
    try_address(s, &who, &r);
    for (size_t i = 0; i < s->n && !r.reads_source; i++) {
        const struct rw_acl_entry *e = s->entries[i];
        struct rw_str user = e->acl.principal;
        if (rw_str_is(e->acl.host, "*") || (rw_text_skip(&user, RW_USER_PREFIX) &&
                                            !rw_str_is(user, who.name) && !rw_str_is(user, "*")))
            continue;
        memcpy(who.ip, e->hosts.first, sizeof(who.ip));
        try_address(s, &who, &r);
        memcpy(who.ip, e->hosts.last, sizeof(who.ip));
        next_address(who.ip);
        try_address(s, &who, &r);
    }
    return r;
}

/* Returns 1 and a principal that can divert while it is in the group `joined`, which may be NULL.
 * Only the identity provider knows the members, so anybody may be in any further groups. */
static int find_member(const struct search *s, const char *joined, struct rw_str *ret_user)
{
    struct reach by_groups = {0};
    for (size_t i = 0; i < s->n; i++) {
        struct rw_str name = *ret_user = s->entries[i]->acl.principal;
        if (!rw_text_skip(&name, RW_GROUP_PREFIX))
            continue;
        const char *groups = rw_arena_printf(s->arena, "%.*s%s%s", name.n, name.p,
                                             joined ? "\n" : "", joined ? joined : "");
        if (!groups)
            return RW_E_NOMEM;
        const struct reach r = reach_of(s, (struct rw_principal){.name = "*", .groups = groups});
        by_groups.configures |= r.configures && !r.reads_source;
        by_groups.uses_target |= r.uses_target && !r.reads_source;
        if (by_groups.configures && by_groups.uses_target)
            return 1;
    }
    for (size_t i = 0; i <= s->n; i++) {
        *ret_user = i == 0 ? RW_STR_LIT(RW_USER_PREFIX "*") : s->entries[i - 1]->acl.principal;
        struct rw_str name = *ret_user;
        if (!rw_text_skip(&name, RW_USER_PREFIX))
            continue;
        const struct rw_principal who = {.name = rw_arena_cstr(s->arena, name), .groups = joined};
        if (!who.name)
            return RW_E_NOMEM;
        const struct reach r = reach_of(s, who);
        if (!r.reads_source && (r.configures || by_groups.configures) &&
            (r.uses_target || by_groups.uses_target))
            return 1;
    }
    return 0;
}

static int find_user(struct search *s, struct rw_str *ret_user)
{
    collect_entries(s); /* to count them */
    s->entries = rw_arena_array(s->arena, s->n + 1, sizeof(const struct rw_acl_entry *));
    if (!s->entries)
        return RW_E_NOMEM;
    s->n = 0;
    collect_entries(s);
    int rc = find_member(s, NULL, ret_user);
    /* A group that is denied the source takes it away from those who could otherwise read it. */
    for (size_t i = 0; rc == 0 && i < s->n; i++) {
        const struct rw_acl *acl = &s->entries[i]->acl;
        struct rw_str name = acl->principal;
        if (acl->permission != RW_ACL_DENY || !rw_text_skip(&name, RW_GROUP_PREFIX))
            continue;
        const char *joined = rw_arena_cstr(s->arena, name);
        rc = joined ? find_member(s, joined, ret_user) : RW_E_NOMEM;
        *ret_user = acl->principal;
    }
    return rc;
}

int rw_diversion_find_user(const struct rw_rules *rules, const struct rw_diversion *d,
                           struct rw_str *ret_user)
{
    struct rw_arena arena;
    rw_arena_init(&arena, 0);
    const int rc = find_user(&(struct search){.rules = rules, .d = d, .arena = &arena}, ret_user);
    rw_arena_deinit(&arena);
    return rc;
}
