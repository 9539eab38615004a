/* See items.h. */
#include "cli/declared/items.h"

#include <stdlib.h>
#include "base/human.h"
#include "base/units.h"
#include "config/config.h"
#include "meta/prefix_limits.h"

const char *const rw_section_names[RW_SECTIONS] = {"settings", "limits", "topics", "groups",
                                                   "quotas",   "acls",   "alerts"};
const char *const rw_item_names[RW_SECTIONS] = {"setting", "limits", "topic", "group",
                                                "quota",   "acl",    "alerts"};

static struct rw_str copy_of(struct rw_items *all, struct rw_str text)
{
    return text.n < 0 ? text : (struct rw_str){rw_arena_cstr(all->arena, text), text.n};
}

/* Room for one more. The capacity is the next power of two. */
static void *with_room(struct rw_arena *arena, void *rows, size_t n, size_t size)
{
    if (n & (n - 1))
        return rows;
    void *more = rw_arena_array(arena, n ? 2 * n : 1, size);
    return n ? memcpy(more, rows, n * size) : more;
}

struct rw_item *rw_items_add(struct rw_items *all, enum rw_section section, struct rw_str name)
{
    all->at = with_room(all->arena, all->at, all->n, sizeof(*all->at));
    struct rw_item *item = &all->at[all->n++];
    *item = (struct rw_item){.section = section, .name = copy_of(all, name)};
    item->owner = section == RW_SECTION_SETTINGS ? RW_STR_NULL : item->name;
    return item;
}

static struct rw_item *add_named(struct rw_items *all, enum rw_section section,
                                 struct rw_buf *take_name)
{
    struct rw_item *item = rw_items_add(all, section, rw_str(rw_buf_cstr(take_name)));
    rw_buf_deinit(take_name);
    return item;
}

struct rw_item *rw_items_add_acl(struct rw_items *all, const struct rw_acl *acl)
{
    struct rw_buf name = {0};
    rw_acl_print(acl, &name);
    struct rw_item *item = add_named(all, RW_SECTION_ACLS, &name);
    item->acl = *acl;
    item->acl.name = copy_of(all, acl->name);
    item->acl.principal = copy_of(all, acl->principal);
    item->acl.host = copy_of(all, acl->host);
    item->owner = acl->resource == RW_ON_CLUSTER
                      ? RW_STR_NULL
                      : rw_str(rw_arena_printf(all->arena, "%s%s", item->acl.name.p,
                                               acl->pattern == RW_ACL_PREFIXED ? "*" : ""));
    return item;
}

struct rw_item *rw_items_add_quota(struct rw_items *all, const struct rw_str whose[RW_QUOTA_PARTS])
{
    struct rw_buf name = {0};
    for (int part = 0; part < RW_QUOTA_PARTS; part++)
        if (whose[part].n >= 0)
            rw_buf_printf(&name, "%s%s=%.*s", name.n ? " " : "", rw_quota_part_names[part],
                          whose[part].n, whose[part].p);
    struct rw_item *item = add_named(all, RW_SECTION_QUOTAS, &name);
    for (int part = 0; part < RW_QUOTA_PARTS; part++)
        item->whose[part] = copy_of(all, whose[part]);
    item->owner = item->whose[whose[RW_QUOTA_USER].n >= 0 ? RW_QUOTA_USER : RW_QUOTA_CLIENT_ID];
    return item;
}

struct rw_item *rw_items_add_rules(struct rw_items *all, const struct rw_rule_group *group)
{
    struct rw_buf name = {0}, text = {0};
    rw_buf_printf(&name, "%s/%s", group->space.p, group->name.p);
    struct rw_item *item = add_named(all, RW_SECTION_ALERTS, &name);
    item->rules = *group;
    item->owner = group->space;
    rw_rules_write(group, &text);
    rw_item_add_value(all, item, RW_STR_LIT("rules"), rw_str(rw_buf_cstr(&text)));
    rw_buf_deinit(&text);
    return item;
}

void rw_item_add_value(struct rw_items *all, struct rw_item *item, struct rw_str name,
                       struct rw_str value)
{
    struct rw_pairs *v = &item->values;
    v->at = with_room(all->arena, v->at, v->n, sizeof(*v->at));
    v->at[v->n++] = (struct rw_pair){copy_of(all, name), copy_of(all, value)};
}

void rw_item_add_limits(struct rw_items *all, struct rw_item *item, const int64_t *of)
{
    char text[RW_HUMAN_SIZE];
    for (int kind = 0; kind < RW_LIMIT_KINDS; kind++)
        if (of[kind] >= 0)
            rw_item_add_value(all, item, rw_str(rw_limit_names[kind]),
                              rw_str(rw_limit_text(text, kind, of[kind])));
}

void rw_item_add_rate(struct rw_items *all, struct rw_item *item, struct rw_str key, double rate)
{
    rw_item_add_value(all, item, key, rw_str(rw_arena_printf(all->arena, "%.15g", rate)));
}

/* ---- order ---- */

/* ACLs by principal and resource, so that the operations of one entry follow each other. Those that
 * deny come first, so that no access is open while a plan is half applied. */
static int compare_acls(const struct rw_acl *a, const struct rw_acl *b)
{
    const int orders[] = {
        a->permission - b->permission, rw_text_compare(a->principal, b->principal),
        a->resource - b->resource,     rw_text_compare(a->name, b->name),
        a->pattern - b->pattern,       rw_text_compare(a->host, b->host),
        a->operation - b->operation};
    for (size_t i = 0; i < sizeof(orders) / sizeof(orders[0]); i++)
        if (orders[i])
            return orders[i];
    return 0;
}

int rw_item_compare(const struct rw_item *a, const struct rw_item *b)
{
    if (a->section != b->section)
        return (int)a->section - (int)b->section;
    if (a->section == RW_SECTION_ACLS)
        return compare_acls(&a->acl, &b->acl);
    const int order = a->section == RW_SECTION_ALERTS ? rw_text_compare(a->owner, b->owner) : 0;
    return order ? order : rw_text_compare(a->name, b->name);
}

static int by_item(const void *a, const void *b)
{
    return rw_item_compare(a, b);
}

static int by_key(const void *a, const void *b)
{
    return rw_text_compare(((const struct rw_pair *)a)->name, ((const struct rw_pair *)b)->name);
}

void rw_items_sort(struct rw_items *all)
{
    if (all->n > 1)
        qsort(all->at, all->n, sizeof(*all->at), by_item);
    for (size_t i = 0; i < all->n; i++)
        if (all->at[i].values.n > 1)
            qsort(all->at[i].values.at, all->at[i].values.n, sizeof(struct rw_pair), by_key);
}

/* ---- names and values ---- */

int rw_section_named(struct rw_str name)
{
    for (int section = 0; section < RW_SECTIONS; section++)
        if (rw_str_is(name, rw_section_names[section]))
            return section;
    return -1;
}

bool rw_item_matches(const struct rw_item *item, struct rw_patterns patterns)
{
    for (int i = 0; item->owner.n >= 0 && i < patterns.n; i++) {
        const size_t n = strlen(patterns.at[i]);
        const bool is_prefix = n > 0 && patterns.at[i][n - 1] == '*';
        if (is_prefix ? strncmp(item->owner.p, patterns.at[i], n - 1) == 0
                      : rw_str_is(item->owner, patterns.at[i]))
            return true;
    }
    return false;
}

struct rw_str rw_item_value_text(const struct rw_item *item, struct rw_pair value,
                                 struct rw_arena *arena)
{
    char text[RW_HUMAN_SIZE];
    int64_t number;
    const enum rw_config_scope scope = item->section == RW_SECTION_TOPICS   ? RW_SCOPE_TOPIC
                                       : item->section == RW_SECTION_GROUPS ? RW_SCOPE_GROUP
                                                                            : RW_SCOPE_BROKER;
    const struct rw_config_key *key = rw_config_find(scope, value.name);
    if (!key || key->unit == RW_UNIT_NONE || !rw_units_parse_int(value.value, &number) ||
        number <= 0)
        return value.value;
    return rw_arena_str(arena,
                        (key->unit == RW_UNIT_MS ? rw_exact_ms : rw_exact_bytes)(text, number));
}
