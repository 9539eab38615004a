/* The decision: see rights.h. */
#include "auth/rights.h"

#include "base/bisect.h"

#define USER  RW_STR_LIT(RW_USER_PREFIX)
#define GROUP RW_STR_LIT(RW_GROUP_PREFIX)

/* One question, and what the ACLs seen so far say to it. */
struct inquiry {
    struct rw_str user, groups;
    const uint8_t *ip;
    enum rw_acl_operation operation;
    bool has_acls;
    const struct rw_acl *denies, *allows; /* the last that were heard */
};

/* As rw_text_compare() with type + name. */
static int compare_with(struct rw_str principal, struct rw_str type, struct rw_str name)
{
    const int32_t n = principal.n < type.n ? principal.n : type.n;
    const int order = rw_text_compare((struct rw_str){principal.p, n}, type);
    return order ? order : rw_text_compare((struct rw_str){principal.p + n, principal.n - n}, name);
}

static bool is_named_by(const struct inquiry *q, struct rw_str principal)
{
    if (!rw_text_skip(&principal, RW_GROUP_PREFIX))
        return compare_with(principal, USER, q->user) == 0;
    for (struct rw_str rest = q->groups; rest.n > 0;)
        if (rw_str_eq(rw_text_cut(&rest, '\n'), principal))
            return true;
    return false;
}

static bool is_super_user(const char *list, const struct inquiry *q)
{
    while (list && *list) {
        list += strspn(list, "; \t");
        struct rw_str one = {list, (int32_t)strcspn(list, ";")};
        list += one.n;
        while (one.n > 0 && (one.p[one.n - 1] == ' ' || one.p[one.n - 1] == '\t'))
            one.n--;
        if (is_named_by(q, one))
            return true;
    }
    return false;
}

/* Who may use a thing may see it. To deny the use does not hide it. */
static bool covers(const struct rw_acl *acl, enum rw_acl_operation operation)
{
    if (acl->operation == RW_OP_ALL || acl->operation == (int)operation)
        return true;
    if (acl->permission != RW_ACL_ALLOW)
        return false;
    if (operation == RW_OP_DESCRIBE_CONFIGS)
        return acl->operation == RW_OP_ALTER_CONFIGS;
    return operation == RW_OP_DESCRIBE &&
           (acl->operation == RW_OP_READ || acl->operation == RW_OP_WRITE ||
            acl->operation == RW_OP_DELETE || acl->operation == RW_OP_ALTER);
}

static void hear_entry(struct inquiry *q, const struct rw_acl_entry *e)
{
    if (!covers(&e->acl, q->operation) || memcmp(q->ip, e->hosts.first, 16) < 0 ||
        memcmp(q->ip, e->hosts.last, 16) > 0)
        return;
    if (e->acl.permission == RW_ACL_ALLOW)
        q->allows = &e->acl;
    else
        q->denies = &e->acl;
}

static size_t first_entry_of(const struct rw_acl_list *list, struct rw_str type, struct rw_str name)
{
    return RW_BISECT(i, list->n, compare_with(list->entries[i]->acl.principal, type, name) < 0);
}

static void hear_entries_of(struct inquiry *q, const struct rw_acl_list *list, struct rw_str type,
                            struct rw_str name)
{
    for (size_t at = first_entry_of(list, type, name);
         at < list->n && !compare_with(list->entries[at]->acl.principal, type, name); at++)
        hear_entry(q, list->entries[at]);
}

static bool is_of_group(const struct rw_acl_list *list, size_t at)
{
    return at < list->n && rw_text_begins(list->entries[at]->acl.principal, RW_GROUP_PREFIX);
}

static void hear_groups(struct inquiry *q, const struct rw_acl_list *list)
{
    size_t at = first_entry_of(list, GROUP, RW_STR_LIT(""));
    if (rw_str_is(q->groups, RW_GROUPS_UNKNOWN)) {
        for (; is_of_group(list, at); at++)
            if (list->entries[at]->acl.permission == RW_ACL_DENY)
                hear_entry(q, list->entries[at]);
    } else if (is_of_group(list, at)) {
        hear_entries_of(q, list, GROUP, RW_STR_LIT("*"));
        for (struct rw_str rest = q->groups; rest.n > 0;)
            hear_entries_of(q, list, GROUP, rw_text_cut(&rest, '\n'));
    }
}

static void hear_list(struct inquiry *q, const struct rw_acl_list *list)
{
    if (!list)
        return;
    q->has_acls = true;
    hear_entries_of(q, list, USER, RW_STR_LIT("*"));
    if (q->groups.n > 0)
        hear_groups(q, list);
    hear_entries_of(q, list, USER, q->user);
}

/* The ACLs that apply to this name and to all that begin with it. */
static void hear_wider_lists(struct inquiry *q, const struct rw_acls *set, int resource,
                             struct rw_str name)
{
    hear_list(q, rw_acls_of(set, resource, RW_ACL_LITERAL, RW_STR_LIT("*")));
    for (size_t i = 0; i < set->n_lengths && set->lengths[i].length <= name.n; i++)
        hear_list(q, rw_acls_of(set, resource, RW_ACL_PREFIXED,
                                (struct rw_str){name.p, set->lengths[i].length}));
}

static struct inquiry inquire(const struct rw_principal *who, enum rw_acl_operation operation)
{
    return (struct inquiry){.user = rw_str(rw_principal_name(who)),
                            .groups = rw_str(who->groups),
                            .ip = who->ip,
                            .operation = operation};
}

bool rw_rules_reserve(const struct rw_rules *rules, enum rw_acl_operation operation,
                      enum rw_acl_resource resource, struct rw_str name)
{
    for (const struct rw_reserved_topic *t = rules->reserved; t && t->name; t++)
        if (resource == RW_ON_TOPIC && rw_str_is(name, t->name))
            return t->operation == RW_OP_ALL || t->operation == operation;
    return false;
}

static struct rw_verdict decide_as_kafka(const struct rw_rules *rules,
                                         const struct rw_principal *who,
                                         enum rw_acl_operation operation,
                                         enum rw_acl_resource resource, struct rw_str name)
{
    struct inquiry q = inquire(who, operation);
    if (who->is_broker || is_super_user(rules->super_users, &q))
        return (struct rw_verdict){true, RW_REASON_SUPER_USER, NULL};
    if (!rules->acls)
        return (struct rw_verdict){false, RW_REASON_NOT_LOADED, NULL};
    hear_wider_lists(&q, rules->acls, resource, name);
    hear_list(&q, rw_acls_of(rules->acls, resource, RW_ACL_LITERAL, name));
    if (q.denies || q.allows)
        return (struct rw_verdict){!q.denies, RW_REASON_ACL, q.denies ? q.denies : q.allows};
    if (q.has_acls)
        return (struct rw_verdict){false, RW_REASON_NOT_GIVEN, NULL};
    return (struct rw_verdict){rules->is_open_without_acl, RW_REASON_NO_ACL, NULL};
}

/* Those who look after the cluster count its replicas, and throttle them when they move. */
static bool is_operators_work(const struct rw_rules *rules, const struct rw_principal *who,
                              enum rw_acl_operation operation)
{
    const bool looks = operation == RW_OP_DESCRIBE || operation == RW_OP_DESCRIBE_CONFIGS;
    return (looks || operation == RW_OP_ALTER_CONFIGS) &&
           decide_as_kafka(rules, who, looks ? RW_OP_DESCRIBE : RW_OP_ALTER, RW_ON_CLUSTER,
                           RW_CLUSTER_NAME)
               .is_allowed;
}

struct rw_verdict rw_rights_decide(const struct rw_rules *rules, const struct rw_principal *who,
                                   enum rw_acl_operation operation, enum rw_acl_resource resource,
                                   struct rw_str name)
{
    const struct rw_verdict v = decide_as_kafka(rules, who, operation, resource, name);
    if (!v.is_allowed || v.reason == RW_REASON_SUPER_USER ||
        !rw_rules_reserve(rules, operation, resource, name))
        return v;
    /* The narrowest ACL was heard last. */
    const bool is_named = v.acl && rw_str_eq(v.acl->name, name);
    return is_named || is_operators_work(rules, who, operation)
               ? v
               : (struct rw_verdict){false, RW_REASON_RESERVED, NULL};
}

bool rw_rights_on_any(const struct rw_rules *rules, const struct rw_principal *who,
                      enum rw_acl_operation operation, enum rw_acl_resource resource)
{
    /* The empty name stands for those that only "*" applies to. */
    if (rw_rights_decide(rules, who, operation, resource, RW_STR_LIT("")).is_allowed)
        return true;
    const struct rw_acl_list *list;
    for (size_t at = 0; rules->acls && (list = rw_map_next(&rules->acls->lists, &at));) {
        const struct rw_acl *first = &list->entries[0]->acl;
        struct inquiry q = inquire(who, operation);
        if (first->resource == (int)resource)
            hear_list(&q, list);
        if (q.allows)
            hear_wider_lists(&q, rules->acls, resource, first->name);
        if (q.allows && !q.denies)
            return true;
    }
    return false;
}

void rw_verdict_print(const struct rw_verdict *v, struct rw_buf *out)
{
    switch (v->reason) {
    case RW_REASON_SUPER_USER:
        rw_buf_add_str(out, "super.users names this user");
        break;
    case RW_REASON_ACL:
        rw_buf_add_str(out, "an ACL says: ");
        rw_acl_print(v->acl, out);
        break;
    case RW_REASON_NO_ACL:
        rw_buf_printf(out, "no ACL applies to it, and allow.everyone.if.no.acl.found is %s",
                      v->is_allowed ? "true" : "false");
        break;
    case RW_REASON_NOT_GIVEN:
        rw_buf_add_str(out, "it has ACLs, and none allows this to this user at this address");
        break;
    case RW_REASON_RESERVED:
        rw_buf_add_str(out,
                       "this topic is Rollway's own, and only an ACL with its name allows this");
        break;
    case RW_REASON_NOT_LOADED:
        rw_buf_add_str(out, "the ACLs are not loaded yet, and super.users does not name this user");
        break;
    }
}
