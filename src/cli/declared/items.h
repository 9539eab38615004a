/* A cluster's configuration as a list of items. Everything is in one arena, and every text has a
 * NUL behind it. */
#pragma once

#include "alert/rules.h"
#include "auth/acl.h"
#include "auth/quotas.h"

/* In the order in which they are applied: limits before the topics that they judge. */
enum rw_section {
    RW_SECTION_SETTINGS,
    RW_SECTION_LIMITS,
    RW_SECTION_TOPICS,
    RW_SECTION_GROUPS,
    RW_SECTION_QUOTAS,
    RW_SECTION_ACLS,
    RW_SECTION_ALERTS,
    RW_SECTIONS
};

/* "topics", and "topic". */
extern const char *const rw_section_names[RW_SECTIONS], *const rw_item_names[RW_SECTIONS];
#define RW_SECTION_NAMES_TEXT "settings, limits, topics, groups, quotas, acls, alerts"

struct rw_item {
    enum rw_section section;
    struct rw_str name;  /* unique in its section, and for people */
    struct rw_str owner; /* what patterns are matched against; null: the whole cluster */
    /* Settings, limits or rates, canonical and sorted. A setting of all brokers is an item with one
     * pair, and so is a group of alert rules. */
    struct rw_pairs values;
    const char *file; /* with `line`; NULL: it is the cluster's */
    int line;
    union {
        struct {
            int32_t partitions, replicas; /* -1: not declared */
        } topic;
        struct rw_acl acl;
        struct rw_str whose[RW_QUOTA_PARTS]; /* of a quota; null: it has no such part */
        struct rw_rule_group rules;
    };
};

struct rw_items {
    struct rw_arena *arena;
    struct rw_item *at;
    size_t n;
    unsigned sections; /* bits: those that the files mention */
};

/* Each is valid until the next is added. */
struct rw_item *rw_items_add(struct rw_items *all, enum rw_section section, struct rw_str name);
struct rw_item *rw_items_add_acl(struct rw_items *all, const struct rw_acl *acl);
struct rw_item *rw_items_add_quota(struct rw_items *all, const struct rw_str whose[RW_QUOTA_PARTS]);
struct rw_item *rw_items_add_rules(struct rw_items *all, const struct rw_rule_group *group);
void rw_item_add_value(struct rw_items *all, struct rw_item *item, struct rw_str name,
                       struct rw_str value);
/* `of` as in meta/prefix_limits.h. */
void rw_item_add_limits(struct rw_items *all, struct rw_item *item, const int64_t *of);
void rw_item_add_rate(struct rw_items *all, struct rw_item *item, struct rw_str key, double rate);

int rw_item_compare(const struct rw_item *a, const struct rw_item *b);
/* Sorts the items and their values. */
void rw_items_sort(struct rw_items *all);
/* -1: there is none. */
int rw_section_named(struct rw_str name);

/* "shop.*" is a prefix, and "shop" is one name. */
struct rw_patterns {
    const char **at;
    int n;
};

bool rw_item_matches(const struct rw_item *item, struct rw_patterns patterns);
/* A canonical value of this item as people write it: "7d" for a retention.ms of 604800000. */
struct rw_str rw_item_value_text(const struct rw_item *item, struct rw_pair value,
                                 struct rw_arena *arena);
