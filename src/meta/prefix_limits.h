/*
 * Limits on all topics whose names begin with a prefix. Those of one prefix are one setting of all
 * brokers, which any controller stores and only a cluster administrator can change:
 *
 *     rollway.limits@topics:shop.*  =  partitions=100,retention=604800000,replicas=3
 *
 * A topic is subject to the limits of every prefix that it has. Internal topics have none.
 * limit_checks.h judges changes of topics, and prefix_bytes.h adds up what they store.
 */
#pragma once

#include "admin/request.h"
#include "base/text.h"
#include "meta/image.h"

#define RW_LIMITS_KEY_BEGINNING "rollway.limits@topics:"
/* A broker that enforces limits registers it. */
#define RW_LIMITS_FEATURE "rollway.limits"

enum { RW_LIMITED_PREFIXES_MAX = 1000 };

enum rw_limit_kind {
    RW_LIMIT_PARTITIONS, /* the most, of all its topics together */
    RW_LIMIT_RETENTION,  /* the longest retention.ms */
    RW_LIMIT_BYTES,      /* the most, of all its topics together */
    RW_LIMIT_REPLICAS,   /* the fewest */
    RW_LIMIT_MIN_ISR,    /* the lowest min.insync.replicas */
    RW_LIMIT_KINDS
};

/* As in the stored value, the commands and the files of `rollway apply`. */
extern const char *const rw_limit_names[RW_LIMIT_KINDS];
#define RW_LIMIT_NAMES_TEXT "partitions, retention, bytes, replicas and min-isr"

struct rw_prefix_limits {
    struct rw_str prefix;            /* without the '*', which follows it, with a NUL */
    int64_t of[RW_LIMIT_KINDS];      /* -1: no limit */
    int64_t partitions, bytes;       /* in use, where they were counted; bytes -1: not measured */
    struct rw_prefix_limits *parent; /* the longest other prefix of this prefix */
};

struct rw_limit_set {
    struct rw_prefix_limits *at; /* by prefix */
    size_t n;
};

/* ---- keys and values ---- */

static inline bool rw_key_is_limits(struct rw_str key)
{
    return rw_text_begins(key, RW_LIMITS_KEY_BEGINNING);
}

/* NULL for a pattern such as "shop.*" or "*"; else why it is none. */
const char *rw_limits_pattern_problem(struct rw_str pattern);
/* -1: there is none. */
int rw_limit_named(struct rw_str name);
void rw_limits_clear(int64_t of[RW_LIMIT_KINDS]);
/* Sets one limit from text such as "retention" and "7d". RW_E_INVAL. */
RW_MUST int rw_limit_read(struct rw_pair limit, int64_t of[RW_LIMIT_KINDS], struct rw_err *ret_err);
/* Replaces the limits of a prefix, or removes them if `of` has none. */
struct rw_admin_request rw_build_set_limits(struct rw_arena *arena, struct rw_str pattern,
                                            const int64_t of[RW_LIMIT_KINDS]);
/* With the largest exact unit. buf has RW_HUMAN_SIZE bytes. */
const char *rw_limit_text(char *buf, int kind, int64_t limit);
/* The canonical value of a limits key that is to be stored. RW_E_INVAL, with words; RW_E_NOMEM. */
RW_MUST int rw_limits_check_setting(const struct rw_meta *meta, struct rw_pair setting,
                                    struct rw_arena *arena, struct rw_str *ret_value,
                                    struct rw_str *ret_why);

/* ---- all prefixes ---- */

/* From the settings of all brokers. Everything is copied into the arena. RW_E_NOMEM. */
RW_MUST int rw_limit_set_read(const struct rw_pair *settings, size_t n, struct rw_arena *arena,
                              struct rw_limit_set *ret_set);
RW_MUST int rw_limit_set_of(const struct rw_meta *meta, struct rw_arena *arena,
                            struct rw_limit_set *ret_set);
/* The longest prefix of this topic; `parent` leads to the others. NULL: it has no limits. */
struct rw_prefix_limits *rw_limits_of_topic(const struct rw_limit_set *set, struct rw_str topic);
/* NULL: exactly this prefix has no limits. */
struct rw_prefix_limits *rw_limits_of_prefix(const struct rw_limit_set *set, struct rw_str prefix);
/* Adds to the partitions in use of each prefix of the topic. */
void rw_limit_set_add_partitions(struct rw_limit_set *set, struct rw_str topic, int64_t n);
/* The same for every topic of the image. */
void rw_limit_set_count_partitions(struct rw_limit_set *set, const struct rw_meta *meta);

static inline struct rw_str rw_limits_pattern(const struct rw_prefix_limits *p)
{
    return (struct rw_str){p->prefix.p, p->prefix.n + 1};
}

static inline bool rw_prefix_is_full(const struct rw_prefix_limits *p)
{
    return p->of[RW_LIMIT_BYTES] >= 0 && p->bytes >= p->of[RW_LIMIT_BYTES];
}
