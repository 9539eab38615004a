/*
 * A query as a syntax tree: what Rollway's language and LogQL are both parsed into, and what the
 * planner reads. All of it lies in the query's arena. It is constant once a search has started.
 *
 * The numbers of the enums travel between brokers of different releases (query_pack.h): they stay.
 */
#pragma once

#include <stdatomic.h>
#include "base/arena.h"
#include "search/record.h"

enum {
    RW_QUERY_TEXT_MAX = 16384,
    RW_QUERY_FILTERS_MAX = 1024, /* nodes of the tree */
    RW_QUERY_DEPTH_MAX = 64,
    RW_QUERY_NAMES_MAX = 32, /* in `by`, in `fields`, and statistics */
    RW_QUERY_CONTEXT_MAX = 1000
};

enum rw_filter_kind {
    RW_FILTER_AND = 0, /* without children: every record */
    RW_FILTER_OR = 1,
    RW_FILTER_NOT = 2,
    RW_FILTER_TEXT = 3,    /* the field contains `text`, as `left` and `right` say */
    RW_FILTER_REGEX = 4,   /* PCRE2; left == RW_EDGE_VALUE: it must match the whole value */
    RW_FILTER_COMPARE = 5, /* with `text`: a level, number (5, 250ms, 4KiB), date or IP address */
    RW_FILTER_IN = 6,      /* the field equals one of the texts that are packed into `text` */
    RW_FILTER_SUBQUERY = 7 /* `text` is a query; it becomes RW_FILTER_IN before it travels */
};

/* Where a text has to begin or end. */
enum rw_filter_edge {
    RW_EDGE_ANYWHERE = 0,
    RW_EDGE_WORD = 1,
    RW_EDGE_VALUE = 2,
    RW_EDGE_NUMBER = 3 /* on the right of a whole value: only zeros behind the point may follow */
};
enum rw_filter_order { RW_LESS = 1, RW_EQUAL = 2, RW_GREATER = 4 };

/*
 * A missing field is the empty text, and compares with nothing. In LogQL's terms:
 *   {a="x"}    TEXT, field a, label, both edges VALUE
 *   |= "x"     TEXT, field _line, both edges ANYWHERE
 *   | a >= 5   COMPARE, field a, order RW_GREATER | RW_EQUAL
 */
struct rw_filter {
    enum rw_filter_kind kind;
    struct rw_filter *child, *next; /* the first operand; the parent's next one */
    struct rw_str field;            /* empty: the line, the key or any header's value */
    struct rw_str text;
    enum rw_filter_edge left, right;
    unsigned order;          /* bits of enum rw_filter_order that pass */
    bool ignore_case;        /* TEXT only */
    bool label;              /* the field is looked up by rw_search_record_label() */
    bool in_arrays;          /* an element of a JSON array may pass for the field */
    bool by_bytes;           /* COMPARE: as texts. It is not packed, so no search may use it */
    struct rw_str otherwise; /* TEXT: looked for in a record without the field; ends with `text` */
};

static inline bool rw_filter_is_operator(const struct rw_filter *f)
{
    return f->kind == RW_FILTER_AND || f->kind == RW_FILTER_OR || f->kind == RW_FILTER_NOT;
}

enum rw_stat_kind {
    RW_STAT_COUNT = 0,
    RW_STAT_RATE = 1, /* records per second of the step, else of the time range */
    RW_STAT_SUM = 2,
    RW_STAT_AVG = 3,
    RW_STAT_MIN = 4,
    RW_STAT_MAX = 5,
    RW_STAT_FIRST = 6, /* by the records' time; of several at that time, the largest */
    RW_STAT_LAST = 7,
    RW_STAT_HISTOGRAM = 8, /* gives the group its bins; it has to be the only statistic */
    RW_STAT_QUANTILE = 9,  /* within 1 % of the value */
    RW_STAT_VALUES = 10,   /* records that have the field, whether a number or not */
    RW_STAT_DISTINCT = 11  /* how many different values they have */
};

/* Values that are no numbers are left out. Durations count in seconds, sizes in bytes. */
struct rw_query_stat {
    enum rw_stat_kind kind;
    struct rw_str field, name; /* name: of the result's column */
    double quantile;
};

enum rw_query_kind {
    RW_QUERY_ROWS = 0,
    RW_QUERY_GROUPS = 1,     /* by time (step_ms) and `by`: counts, a field's values, streams */
    RW_QUERY_FIELD_NAMES = 2 /* groups of two values: a field's name, and the name of its origin */
};

/*
 * What the tree can not say, such as LogQL's parsers and formats. It is applied on worker threads
 * to each record that passed the filter, and may put fields for `by` and `stats`. Rows are handed
 * out as they are stored. With a stage, nothing is counted from the index or cached.
 */
struct rw_query_stage {
    /* One worker's state; NULL: no memory. Once *stop is set, apply() has to return soon. */
    void *(*open)(const struct rw_query_stage *stage, const atomic_bool *stop);
    /* 1: keep the record, 0: drop it, < 0: the search fails. */
    int (*apply)(void *state, struct rw_search_record *r, struct rw_err *ret_err);
    void (*close)(void *state);
};

/* How a query was made, so that another broker can make its stage again (query_pack.h). */
struct rw_query_origin {
    enum rw_origin_kind {
        RW_ORIGIN_NONE = 0,
        RW_ORIGIN_OWN = 1,         /* rw_query_parse() */
        RW_ORIGIN_LOGQL_LINES = 2, /* numbers: from_ns, to_ns */
        RW_ORIGIN_LOGQL_RANGE = 3, /* numbers: the leaf; start_ms, step_ms and n of the grid */
        RW_ORIGIN_PATTERNS = 4     /* text: the patterns, packed */
    } kind;
    struct rw_str text;
    int64_t now_ms, numbers[4];
};

/* What a request says apart from its query's text. It also holds for subqueries. */
struct rw_query_scope {
    int64_t from_ms, to_ms;
    const struct rw_filter *topics; /* an operand of the query's filter; NULL: all */
};

enum rw_query_context {
    RW_CONTEXT_OF_PARTITION, /* by offset */
    RW_CONTEXT_OF_STREAM     /* by time, from further searches (search/neighbours.h) */
};

struct rw_query {
    struct rw_arena arena;
    struct rw_query_origin origin;
    enum rw_query_kind kind;

    /* Which records. Topics are chosen by filters on the field "topic". */
    struct rw_filter *filter; /* an AND; never NULL */
    int64_t from_ms, to_ms;   /* [from, to); INT64_MIN and INT64_MAX: open */
    struct rw_str tenants;    /* "a|b"; empty: all. Set by rw_query_of_tenants() */
    struct rw_query_scope scope;
    const struct rw_query_stage *stage;
    struct rw_extraction *extractions; /* what `stage` does, if it comes from search/extract.h */

    /* Rows are in order of time, newest first. Groups are by time, then the largest count first. */
    int64_t limit;      /* -1: none */
    struct rw_str sort; /* a field or a column to order by instead; empty: none */
    bool ascending;

    /* Rows. */
    int32_t before, after; /* neighbours that come with each row; a run finds a partition's */
    bool entry_only;       /* ... as far as they belong to its entry (line/entry.h) */
    enum rw_query_context context;
    const struct rw_filter *context_topics; /* where a stream goes on; NULL: where `filter` looks */
    struct rw_str fields[RW_QUERY_NAMES_MAX]; /* for whoever prints them; none: all */
    size_t n_fields;
    bool only_fields; /* of a row, only those, its place, time and level are used: not its bytes */

    /* Groups. Bucket k is [origin_ms + k * step_ms, origin_ms + (k + 1) * step_ms). */
    int64_t step_ms, origin_ms; /* step 0: not by time */
    struct rw_str by[RW_QUERY_NAMES_MAX];
    size_t n_by;
    bool by_labels; /* `by` is looked up by rw_search_record_label(); FIELD_NAMES: labels only */
    struct rw_query_stat stats[RW_QUERY_NAMES_MAX];
    size_t n_stats;
    struct rw_filter *having; /* on the columns of finished groups; NULL: none */
};

/* All rows of all times. NULL: no memory. */
struct rw_query *rw_query_new(void);
void rw_query_free(struct rw_query *q); /* NULL is fine */
/* A copy in the query's arena. RW_STR_NULL: no memory. */
struct rw_str rw_query_copy(struct rw_query *q, struct rw_str text);
/* Adds a copy of `f` and its texts as the last operand of `parent`, which may be NULL. Returns the
 * copy; NULL: no memory. */
struct rw_filter *rw_query_add(struct rw_query *q, struct rw_filter *parent, struct rw_filter f);
/* The same with copies of its operands. */
struct rw_filter *rw_query_add_tree(struct rw_query *q, struct rw_filter *parent,
                                    const struct rw_filter *f);
/* The same for a comparison with an integer. */
struct rw_filter *rw_query_compare(struct rw_query *q, struct rw_filter *parent, const char *field,
                                   unsigned order, int64_t value);
/* Removes the comparisons of `field` that every match must pass, and narrows [*from, *to). */
void rw_filter_take_range(struct rw_filter *f, const char *field, int64_t *from, int64_t *to);
/* Removes operands that are always true, and ANDs and ORs of one operand. */
void rw_filter_simplify(struct rw_filter *f);
/* It looks at nothing but a record's topic. */
bool rw_filter_is_about_topics(const struct rw_filter *f);
/* The first subquery (subquery.h) that is not resolved. NULL: there is none. */
struct rw_filter *rw_subquery_next(struct rw_filter *f);
/* Resolves all of them to no values, so that the rest of the query can be checked. */
void rw_subqueries_assume_empty(struct rw_query *q);
/* Narrows it and its subqueries to [from_ms, to_ms). */
void rw_query_limit_times(struct rw_query *q, int64_t from_ms, int64_t to_ms);
/* Narrows it to the lines of these tenants ("a|b"; "": all) and of none. False: no memory. */
bool rw_query_of_tenants(struct rw_query *q, const char *list);
/* Its tenants may see the record. Asked of every row that leaves, whether it matches or not. */
bool rw_query_may_show(const struct rw_query *q, const struct rw_record *raw);

/* Rollway's language (docs/logs/search.md). RW_E_INVAL says what is wrong, at which character. */
RW_MUST int rw_query_parse(struct rw_str text, int64_t now_ms, struct rw_query **ret_query,
                           struct rw_err *ret_err);
/* For one that has found nothing and looks like another system's: how it is said here. Else NULL.
 */
const char *rw_query_advice(const struct rw_query *q);
