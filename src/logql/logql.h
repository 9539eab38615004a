/* The syntax tree of LogQL. It lies in the arena that it was parsed into, texts included. */
#pragma once

#include "base/address.h"
#include "line/zone.h"
#include "search/query.h"

enum { RW_LOGQL_SELECTIONS_MAX = 16, RW_LOGQL_REGEXES_MAX = 64, RW_LOGQL_NODES_MAX = 300 };
enum { RW_LOGQL_QUERY_BYTES_MAX = 128 << 10 };

/* ---- selections ---- */

enum rw_logql_test {
    RW_LOGQL_ALL,
    RW_LOGQL_ANY,
    RW_LOGQL_EQUALS,
    RW_LOGQL_CONTAINS,
    RW_LOGQL_MATCHES,
    RW_LOGQL_COMPARES,
    RW_LOGQL_IP
};

struct rw_logql_addresses {
    struct rw_address low, high;
};

struct rw_logql_condition {
    enum rw_logql_test test;
    bool negated;
    struct rw_logql_condition *child, *next;
    struct rw_str name; /* of a label; empty: the line is tested */
    struct rw_str text;
    size_t regex;                        /* MATCHES: index in the selection's */
    unsigned order;                      /* COMPARES: bits of enum rw_filter_order */
    double number;                       /* COMPARES */
    bool is_size;                        /* COMPARES: the number has a unit of bytes */
    struct rw_logql_addresses addresses; /* IP */
};

/* One of a list: `name`, `name="text"`, `name=other`, or a matcher. */
struct rw_logql_item {
    struct rw_logql_item *next;
    struct rw_str name, text;
    bool renames;                    /* `text` is another label */
    struct rw_logql_condition *only; /* drop and keep; NULL: whatever its value */
};

enum rw_logql_stage_kind {
    RW_LOGQL_FILTER,
    RW_LOGQL_JSON,
    RW_LOGQL_LOGFMT,
    RW_LOGQL_REGEXP, /* `pattern` too */
    RW_LOGQL_UNPACK,
    RW_LOGQL_LINE_FORMAT,
    RW_LOGQL_LABEL_FORMAT,
    RW_LOGQL_DROP,
    RW_LOGQL_KEEP,
    RW_LOGQL_DECOLORIZE,
    RW_LOGQL_UNWRAP
};

struct rw_logql_stage {
    enum rw_logql_stage_kind kind;
    struct rw_logql_stage *next;
    struct rw_logql_condition *condition;
    struct rw_logql_item *items;
    struct rw_str source; /* as it stands in the query */
    struct rw_str text;   /* a template, or the label to unwrap */
    size_t regex;
    bool strict;  /* logfmt */
    bool is_size; /* unwrap bytes() */
};

struct rw_logql_selection {
    struct rw_str selector; /* as it stands in the query */
    struct rw_logql_condition *matchers;
    struct rw_logql_stage *stages;
    bool unwraps;
    /* The matcher __line__, which is not among `matchers`. */
    enum { RW_LOGQL_LINE_UNSPECIFIED, RW_LOGQL_LINE_STORED, RW_LOGQL_LINE_UNWRAPPED } line;
    int64_t now_ms; /* for templates */
    struct rw_zone_files zone_files;
    struct rw_str regexes[RW_LOGQL_REGEXES_MAX];
    bool is_whole[RW_LOGQL_REGEXES_MAX]; /* that one must match all of a value */
    size_t n_regexes;
};

/* ---- expressions ---- */

enum rw_logql_kind {
    RW_LOGQL_LINES,
    RW_LOGQL_SCALAR,
    RW_LOGQL_VECTOR,
    RW_LOGQL_RANGE,
    RW_LOGQL_AGGREGATE,
    RW_LOGQL_LABEL_REPLACE,
    RW_LOGQL_BINARY
};

enum rw_logql_function {
    RW_LOGQL_COUNT,
    RW_LOGQL_SUM,
    RW_LOGQL_AVG,
    RW_LOGQL_MIN,
    RW_LOGQL_MAX,
    RW_LOGQL_STDDEV,
    RW_LOGQL_STDVAR,
    /* Over ranges only. */
    RW_LOGQL_BYTES,
    RW_LOGQL_ABSENT,
    RW_LOGQL_QUANTILE,
    RW_LOGQL_FIRST,
    RW_LOGQL_LAST,
    RW_LOGQL_COUNTER_RATE,
    /* Over series only. */
    RW_LOGQL_TOPK,
    RW_LOGQL_BOTTOMK,
    RW_LOGQL_SORT,
    RW_LOGQL_SORT_DESC
};

enum rw_logql_operator {
    RW_LOGQL_ADD,
    RW_LOGQL_SUBTRACT,
    RW_LOGQL_MULTIPLY,
    RW_LOGQL_DIVIDE,
    RW_LOGQL_MODULO,
    RW_LOGQL_POWER,
    RW_LOGQL_COMPARE,
    RW_LOGQL_AND,
    RW_LOGQL_OR,
    RW_LOGQL_UNLESS
};

/* by/without, on/ignoring. All zero keeps every label. */
struct rw_logql_grouping {
    bool only; /* keeps the names; else drops them */
    struct rw_logql_item *names;
};

struct rw_logql_expr {
    enum rw_logql_kind kind;
    enum rw_logql_function function;
    struct rw_logql_grouping grouping;
    double number; /* a scalar, a quantile, or k */
    struct rw_logql_expr *left, *right;
    /* LINES and RANGE. */
    struct rw_logql_selection *selection;
    size_t index; /* in the query's `leaves` */
    int64_t range_ms, offset_ms;
    bool per_second;
    /* BINARY. */
    enum rw_logql_operator op;
    unsigned order;
    bool as_bool, many_left, many_right;
    struct rw_logql_item *copied; /* labels that the "many" side takes from the other */
    /* LABEL_REPLACE. */
    struct rw_str target, replacement, source, regex;
};

struct rw_logql {
    struct rw_str text;
    int64_t now_ms;
    struct rw_logql_expr *root;
    struct rw_logql_expr *leaves[RW_LOGQL_SELECTIONS_MAX]; /* those with a selection */
    size_t n_leaves;
    bool has_doubtful_span; /* a range or offset may have been meant as months */
};

/* RW_E_INVAL says what is wrong and where. `text` must outlive the result. */
RW_MUST int rw_logql_parse(struct rw_str text, int64_t now_ms, struct rw_arena *arena,
                           struct rw_logql *ret_query, struct rw_err *ret_err);
/* Without this, templates know only zones with a fixed offset. */
void rw_logql_use_zones(struct rw_logql *query, struct rw_zone_files files);
/* Appends the query in a uniform layout. Errors are those of rw_logql_parse(). */
RW_MUST int rw_logql_lay_out(struct rw_str text, struct rw_arena *arena, struct rw_buf *out,
                             struct rw_err *ret_err);
/* Appends the log query that finds a selection's lines: without its range and `unwrap`. */
void rw_logql_put_selection(struct rw_buf *out, const struct rw_logql_selection *s);
/* What a binary operator makes of two numbers; a comparison gives 1 or 0. */
double rw_logql_operate(const struct rw_logql_expr *e, double a, double b);
