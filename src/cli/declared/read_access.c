/* The entries of acls, quotas and limits, with the words of the commands of those names. */
#include <strings.h>
#include "auth/principal.h"
#include "cli/access/acls.h"
#include "cli/access/quotas.h"
#include "cli/declared/reader.h"
#include "meta/prefix_limits.h"

enum { OPERATIONS_MAX = 32, RESOURCES_MAX = RW_ON_USER - RW_ON_TOPIC + 1 };

/* ---- ACLs ---- */

static bool read_flag(struct rw_declared_reader *r, const struct rw_yaml *map, const char *key)
{
    const struct rw_str text = rw_declared_text(r, map, key);
    const bool is_true = text.p && strcasecmp(text.p, "true") == 0;
    if (text.p && !is_true && strcasecmp(text.p, "false") != 0)
        rw_declared_reject(r, map->line, "%s needs true or false, not '%.100s'", key, text.p);
    return is_true;
}

static int read_resources(struct rw_declared_reader *r, const struct rw_yaml *map,
                          struct rw_acl resources[RESOURCES_MAX])
{
    const bool has_patterns = !read_flag(r, map, "literal");
    int n = 0;
    for (int kind = RW_ON_TOPIC; kind <= RW_ON_USER; kind++) {
        const char *key = rw_acl_resource_name(kind);
        struct rw_str name = RW_STR_NULL;
        if (kind != RW_ON_CLUSTER)
            name = rw_declared_text(r, map, key);
        else if (read_flag(r, map, key))
            name = RW_CLUSTER_NAME;
        if (name.n >= 0)
            resources[n++] = rw_acl_typed_resource((int8_t)kind, name, has_patterns);
    }
    if (n == 0)
        rw_declared_reject(r, map->line,
                           "an ACL needs a topic, group, transactional-id, or 'cluster: true'");
    return n;
}

/* Each resource gets those of the operations that it has. One that fits nowhere is a mistake. */
static void read_operation(struct rw_declared_reader *r, const struct rw_yaml *name,
                           const struct rw_acl *resources, int n, uint32_t *bits)
{
    uint32_t anywhere = 0;
    for (int i = 0; i < n; i++) {
        uint32_t here = 0;
        if (!rw_cli_acl_operations(name->text.p, resources[i].resource, &here))
            rw_declared_reject(r, name->line, RW_UNKNOWN_OPERATION, name->text.p);
        bits[i] |= here;
        anywhere |= here;
    }
    if (!anywhere)
        rw_declared_reject(r, name->line, "operation '%s' does not apply to a %s", name->text.p,
                           rw_acl_resource_name(resources[0].resource));
}

static void read_operations(struct rw_declared_reader *r, const struct rw_yaml *map,
                            const struct rw_acl *resources, int n, uint32_t *bits)
{
    const struct rw_yaml *list = rw_yaml_get(map, RW_STR_LIT("operations"));
    if (list && list->kind == RW_YAML_TEXT)
        read_operation(r, list, resources, n, bits);
    else if (list && list->kind == RW_YAML_LIST && list->n > 0 && list->n <= OPERATIONS_MAX)
        for (const struct rw_yaml_item *item = list->first; item; item = item->next)
            read_operation(r, item->value, resources, n, bits);
    else
        rw_declared_reject(r, map->line, "an ACL needs operations, such as [read, write]");
    for (int i = 0; i < n; i++)
        if (!bits[i])
            rw_declared_reject(r, map->line, "none of these operations applies to a %s",
                               rw_acl_resource_name(resources[i].resource));
}

void rw_declared_read_acl(struct rw_declared_reader *r, const struct rw_yaml *map)
{
    struct rw_acl resources[RESOURCES_MAX] = {0};
    uint32_t bits[RESOURCES_MAX] = {0};
    struct rw_acl_hosts hosts;
    rw_declared_check_keys(r, map, "an ACL",
                           "allow, deny, operations, topic, group, transactional-id, cluster, "
                           "delegation-token, user, host, literal");
    const struct rw_str allowed = rw_declared_text(r, map, "allow");
    const struct rw_str denied = rw_declared_text(r, map, "deny");
    const struct rw_str host = rw_declared_text(r, map, "host");
    if ((allowed.n > 0) == (denied.n > 0))
        rw_declared_reject(r, map->line, "an ACL needs either allow or deny, with a principal");
    if (host.n >= 0 && !rw_acl_hosts(host, &hosts))
        rw_declared_reject(r, map->line, "host needs an address, or a network such as 10.0.0.0/8");
    const int n = read_resources(r, map, resources);
    if (r->err.code)
        return;
    const struct rw_str principal =
        rw_acl_typed_principal(r->all->arena, allowed.n > 0 ? allowed.p : denied.p);
    if (rw_principal_problem(principal))
        rw_declared_reject(r, map->line, "%s", rw_principal_problem(principal));
    read_operations(r, map, resources, n, bits);
    for (int i = 0; i < n; i++) {
        struct rw_acl acl = resources[i];
        acl.permission = allowed.n > 0 ? RW_ACL_ALLOW : RW_ACL_DENY;
        acl.principal = principal;
        acl.host = host.n >= 0 ? host : RW_STR_LIT("*");
        for (acl.operation = 0; bits[i] >> acl.operation; acl.operation++) {
            if (!(bits[i] >> acl.operation & 1))
                continue;
            if (rw_acl_problem(&acl))
                rw_declared_reject(r, map->line, "%s", rw_acl_problem(&acl));
            rw_items_add_acl(r->all, &acl);
        }
    }
}

/* ---- quotas ---- */

void rw_declared_read_quota(struct rw_declared_reader *r, const struct rw_yaml *map)
{
    struct rw_str whose[RW_QUOTA_PARTS];
    rw_declared_check_keys(
        r, map, "a quota",
        "user, client-id, ip, producer_byte_rate, consumer_byte_rate, "
        "request_percentage, controller_mutation_rate, connection_creation_rate");
    for (int part = 0; part < RW_QUOTA_PARTS; part++)
        whose[part] = rw_declared_text(r, map, rw_quota_part_names[part]);
    const bool is_of_ip = whose[RW_QUOTA_IP].n >= 0;
    if (is_of_ip == (whose[RW_QUOTA_USER].n >= 0 || whose[RW_QUOTA_CLIENT_ID].n >= 0))
        rw_declared_reject(r, map->line, "a quota needs a user, a client-id, both, or else an ip");
    struct rw_item *item = rw_items_add_quota(r->all, whose);
    for (int key = 0; key < RW_QUOTA_KEYS; key++) {
        const char *name = rw_quota_key_names[key];
        const struct rw_str text = rw_declared_text(r, map, name);
        double rate;
        if (text.n < 0)
            continue;
        if (is_of_ip != (key == RW_QUOTA_CONNECTIONS))
            rw_declared_reject(r, map->line, "%s is %s", name,
                               is_of_ip ? "not for an ip" : "only for an ip");
        else if (!rw_quota_typed_rate(key, text.p, &rate))
            rw_declared_reject(r, map->line, "%s needs a number above 0, not '%.100s'", name,
                               text.p);
        else
            rw_item_add_rate(r->all, item, rw_str(name), rate);
    }
    if (item->values.n == 0)
        rw_declared_reject(r, map->line, "a quota needs a rate, such as producer_byte_rate: 10MB");
}

/* ---- limits ---- */

void rw_declared_read_limits(struct rw_declared_reader *r, const struct rw_yaml *map)
{
    const struct rw_str pattern = rw_declared_text(r, map, "prefix");
    int64_t of[RW_LIMIT_KINDS];
    struct rw_err err;
    rw_limits_clear(of);
    for (const struct rw_yaml_item *i = map->first; i; i = i->next)
        if (!rw_str_is(i->key, "prefix") &&
            rw_limit_read((struct rw_pair){i->key, rw_declared_text(r, map, i->key.p)}, of, &err))
            rw_declared_reject(r, i->line, "%s", err.text);
    if (pattern.n < 0 || map->n == 1)
        rw_declared_reject(r, map->line, "limits need a prefix, and one of " RW_LIMIT_NAMES_TEXT);
    else if (rw_limits_pattern_problem(pattern))
        rw_declared_reject(r, map->line, "%s", rw_limits_pattern_problem(pattern));
    else
        rw_item_add_limits(r->all, rw_items_add(r->all, RW_SECTION_LIMITS, pattern), of);
}
