/* See write.h. */
#include "cli/declared/write.h"

#include "alert/document_write.h"

struct writer {
    struct rw_yaml_writer yaml;
    struct rw_arena *arena;
};

static void put_plain(struct writer *w, const char *key, const char *text)
{
    rw_yaml_put_text(&w->yaml, rw_str(key));
    rw_yaml_put_plain(&w->yaml, rw_str(text));
}

static void put_values(struct writer *w, const struct rw_item *item)
{
    for (size_t i = 0; i < item->values.n; i++) {
        const struct rw_pair *v = &item->values.at[i];
        const struct rw_str text = rw_item_value_text(item, *v, w->arena);
        const bool is_number = rw_text_is_digit(text.p[text.p[0] == '-']);
        if (is_number || rw_str_is(text, "true") || rw_str_is(text, "false"))
            put_plain(w, v->name.p, text.p);
        else
            rw_yaml_put_field(&w->yaml, v->name.p, text);
    }
}

static void put_own_settings(struct writer *w, const struct rw_item *item)
{
    if (item->values.n == 0)
        return;
    rw_yaml_put_text(&w->yaml, RW_STR_LIT("settings"));
    rw_yaml_begin_map(&w->yaml);
    put_values(w, item);
    rw_yaml_end_map(&w->yaml);
}

static bool differs_only_in_operation(const struct rw_item *a, const struct rw_item *b)
{
    struct rw_item like = *b;
    like.acl.operation = a->acl.operation;
    return rw_item_compare(a, &like) == 0;
}

/* Returns the first item that it has not written. */
static const struct rw_item *put_acls(struct writer *w, const struct rw_item *first,
                                      const struct rw_item *end)
{
    const struct rw_acl *acl = &first->acl;
    const struct rw_item *item = first;
    rw_yaml_put_field(&w->yaml, acl->permission == RW_ACL_ALLOW ? "allow" : "deny", acl->principal);
    rw_yaml_begin_short_list(&w->yaml, RW_STR_LIT("operations"));
    for (; item < end && differs_only_in_operation(first, item); item++)
        rw_yaml_put_text(&w->yaml, rw_str(rw_acl_operation_name(item->acl.operation)));
    rw_yaml_end_list(&w->yaml);
    const bool is_prefix = acl->pattern == RW_ACL_PREFIXED;
    if (acl->resource == RW_ON_CLUSTER)
        put_plain(w, "cluster", "true");
    else
        rw_yaml_put_field(&w->yaml, rw_acl_resource_name(acl->resource), first->owner);
    if (!is_prefix && acl->name.n > 1 && acl->name.p[acl->name.n - 1] == '*')
        put_plain(w, "literal", "true");
    if (!rw_str_is(acl->host, "*"))
        rw_yaml_put_field(&w->yaml, "host", acl->host);
    return item;
}

/* Likewise. */
static const struct rw_item *put_namespace(struct writer *w, const struct rw_item *first,
                                           const struct rw_item *end)
{
    const struct rw_item *item = first;
    rw_yaml_put_field(&w->yaml, "namespace", first->owner);
    rw_yaml_begin_list(&w->yaml, RW_STR_LIT("groups"));
    for (; item < end && rw_str_eq(item->owner, first->owner); item++)
        rw_rules_put_group(&w->yaml, &item->rules);
    rw_yaml_end_list(&w->yaml);
    return item;
}

/* Likewise. */
static const struct rw_item *put_entry(struct writer *w, const struct rw_item *item,
                                       const struct rw_item *end)
{
    switch (item->section) {
    case RW_SECTION_ACLS:
        return put_acls(w, item, end);
    case RW_SECTION_ALERTS:
        return put_namespace(w, item, end);
    case RW_SECTION_TOPICS:
        rw_yaml_put_field(&w->yaml, "name", item->name);
        put_plain(w, "partitions", rw_arena_printf(w->arena, "%d", item->topic.partitions));
        put_plain(w, "replicas", rw_arena_printf(w->arena, "%d", item->topic.replicas));
        put_own_settings(w, item);
        break;
    case RW_SECTION_GROUPS:
        rw_yaml_put_field(&w->yaml, "name", item->name);
        put_own_settings(w, item);
        break;
    case RW_SECTION_LIMITS:
        rw_yaml_put_field(&w->yaml, "prefix", item->name);
        put_values(w, item);
        break;
    case RW_SECTION_QUOTAS:
        for (int part = 0; part < RW_QUOTA_PARTS; part++)
            if (item->whose[part].n >= 0)
                rw_yaml_put_field(&w->yaml, rw_quota_part_names[part], item->whose[part]);
        put_values(w, item);
        break;
    case RW_SECTION_SETTINGS:
    case RW_SECTIONS:
        put_values(w, item);
        break;
    }
    return item + 1;
}

static void put_section(struct writer *w, const struct rw_item *item, const struct rw_item *end)
{
    const struct rw_str name = rw_str(rw_section_names[item->section]);
    if (item->section == RW_SECTION_SETTINGS) {
        rw_yaml_put_text(&w->yaml, name);
        rw_yaml_begin_map(&w->yaml);
        while (item < end)
            item = put_entry(w, item, end);
        rw_yaml_end_map(&w->yaml);
        return;
    }
    rw_yaml_begin_list(&w->yaml, name);
    while (item < end) {
        rw_yaml_begin_map(&w->yaml);
        item = put_entry(w, item, end);
        rw_yaml_end_map(&w->yaml);
    }
    rw_yaml_end_list(&w->yaml);
}

void rw_declared_write(const struct rw_items *all, struct rw_buf *out)
{
    struct writer w = {.yaml.out = out, .arena = all->arena};
    rw_yaml_begin_document(&w.yaml);
    rw_yaml_begin_map(&w.yaml);
    for (size_t first = 0, end = 0; first < all->n; first = end) {
        while (end < all->n && all->at[end].section == all->at[first].section)
            end++;
        put_section(&w, all->at + first, all->at + end);
    }
    rw_yaml_end_map(&w.yaml);
    rw_yaml_end_document(&w.yaml);
}
