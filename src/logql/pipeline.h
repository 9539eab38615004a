/* Runs the stages of a selection on one record after the other. Not thread-safe. */
#pragma once

#include "base/json_scan.h"
#include "line/runtime.h"
#include "logql/json_picker.h"
#include "logql/logql.h"
#include "search/regex.h"

enum { RW_LOGQL_LABELS_MAX = 1024 }; /* of one line; one more says that others are left out */
enum { RW_LOGQL_TEXT_MAX = 4 << 20, RW_LOGQL_KEPT_REGEXES = 16 };

struct rw_logql_pipeline {
    /* What the last record has become. A label with an empty value counts as absent. */
    struct rw_str line;
    int64_t time_ns;
    struct rw_search_field labels[RW_LOGQL_LABELS_MAX + 1];
    size_t n_labels;
    struct rw_str severity_number; /* stands in for a missing label of that name; may be null */
    double value;                  /* what `unwrap` found */

    const struct rw_logql_selection *selection;
    unsigned wrappers;              /* that are taken off */
    struct rw_line_written written; /* the last record's line before the first stage */
    const atomic_bool *stop;
    struct rw_regex *regexes[RW_LOGQL_REGEXES_MAX];
    struct rw_logql_kept_regex { /* of templates */
        struct rw_buf text;
        struct rw_regex *compiled;
    } kept[RW_LOGQL_KEPT_REGEXES];
    struct rw_line_record pairs;
    struct rw_arena arena; /* for the last record */
    int64_t work; /* of templates, beyond what was allowed: about the bytes that they looked at */
    const char *failure;
    bool template_failed;
    struct rw_str alert; /* not empty: JSON that is the dot of templates (template/alerts.h) */
    /* Parsers are counted, and each label knows which has set it. */
    uint64_t parser, set_by[RW_LOGQL_LABELS_MAX + 1];
    struct rw_zone zone; /* that a template asked for last */
    char zone_name[RW_ZONE_NAME];

    /* The last record's projection. NULL: it has all its labels. */
    const struct rw_logql_projection *projection;
    size_t n_skipped; /* an upper bound for the labels that it lacks */
    struct rw_search_record *record;
    struct rw_logql_picker line_picker, wrapper_picker;
};

/* `stop`, if not NULL, makes it give up, also in the middle of a record. NULL: no memory. */
struct rw_logql_pipeline *rw_logql_pipeline_new(const struct rw_logql_selection *selection,
                                                const atomic_bool *stop);
void rw_logql_pipeline_free(struct rw_logql_pipeline *p); /* NULL is fine */
/* 1: the record passes, 0: it does not, RW_E_TOO_BIG. The selector is not checked. */
int rw_logql_pipeline_apply(struct rw_logql_pipeline *p, struct rw_search_record *r,
                            struct rw_err *ret_err);
/* The same, but only the projection's labels are valid afterwards, and only while `r` is unchanged.
 * Every call on a pipeline must pass the same projection. */
int rw_logql_pipeline_project(struct rw_logql_pipeline *p,
                              const struct rw_logql_projection *projection,
                              struct rw_search_record *r, struct rw_err *ret_err);

/* wrappers.c: for rw_line_as_written(). */
unsigned rw_logql_wrappers(const struct rw_logql_selection *selection);

/* ---- for the stages ---- */

/* True: the label is outside the projection, and has been counted as skipped. */
static inline bool rw_logql_skip_label(struct rw_logql_pipeline *p, struct rw_str name)
{
    const bool skips = p->projection && !rw_logql_projection_find(p->projection, name).p;
    p->n_skipped += skips;
    return skips;
}

/* Empty when there is none. */
struct rw_str rw_logql_label(struct rw_logql_pipeline *p, struct rw_str name);
struct rw_search_field *rw_logql_find_label(struct rw_logql_pipeline *p, struct rw_str name);
void rw_logql_set_label(struct rw_logql_pipeline *p, struct rw_str name, struct rw_str value,
                        enum rw_search_origin origin);
void rw_logql_set_error(struct rw_logql_pipeline *p, const char *error, const char *details);
/* In p->arena. NULL sets p->failure. */
char *rw_logql_allocate(struct rw_logql_pipeline *p, size_t n);
struct rw_str rw_logql_copy(struct rw_logql_pipeline *p, struct rw_str text);
/* Compiles an expression that watches p->stop. NULL sets p->failure. */
struct rw_regex *rw_logql_compile(struct rw_logql_pipeline *p, struct rw_str pattern,
                                  enum rw_regex_at at);
bool rw_logql_matches(struct rw_logql_pipeline *p, size_t regex, struct rw_str text);
/* The same, and afterwards p->regexes[regex] has the groups. */
bool rw_logql_captures(struct rw_logql_pipeline *p, size_t regex, struct rw_str text);

/* extract.c: json, logfmt, regexp and unpack. */
void rw_logql_extract(struct rw_logql_pipeline *p, const struct rw_logql_stage *stage);
/* Makes the name a legal one, and adds "_extracted" where the record has such a label already. Of
 * a name that one parser finds twice, the first value counts. */
void rw_logql_add_label(struct rw_logql_pipeline *p, struct rw_str name, struct rw_str value,
                        enum rw_search_origin origin);
/* What a string says, or another value as it is written. */
struct rw_str rw_logql_json_text(struct rw_logql_pipeline *p, const struct rw_json_value *v);
/* A member or element of a JSON text; empty when there is none. Typed: it is no string. */
struct rw_str rw_logql_json_part(struct rw_logql_pipeline *p, struct rw_str json, struct rw_str key,
                                 bool *ret_is_typed);
/* The keys that lead to what `| json` calls `name`. Returns how many; 0: it is not there. */
size_t rw_logql_json_path(struct rw_logql_pipeline *p, struct rw_str json, struct rw_str name,
                          struct rw_str ret_keys[RW_JSON_SCAN_DEPTH]);

/* template/interpret.c. A template has a NUL behind it. Null: it has failed for this line. */
struct rw_str rw_logql_format(struct rw_logql_pipeline *p, struct rw_str source);
/* Before the templates of a record with so many bytes. Each record allows them some work, and what
 * they do beyond that adds up: few records may be costly, but not all. */
void rw_logql_allow_work(struct rw_logql_pipeline *p, int64_t bytes);
/* False, with p->failure: templates have done too much, or it is stopped. */
bool rw_logql_count_work(struct rw_logql_pipeline *p, int64_t bytes);
/* Of its syntax; no function is called. NULL: it is fine. */
const char *rw_logql_template_problem(struct rw_str source);

/* expand.c. Both fail the buffer beyond RW_LOGQL_TEXT_MAX. */
void rw_logql_put_text(struct rw_buf *out, struct rw_str text);
/* After `r` has matched the subject: the replacement, with its groups for $1 and ${name}. */
void rw_logql_expand(struct rw_buf *out, const struct rw_regex *r, struct rw_str subject,
                     struct rw_str replacement);

/* ip.c. The text of a range has a NUL behind it. */
bool rw_logql_ip_range(struct rw_str text, struct rw_logql_addresses *range);
bool rw_logql_has_ip(struct rw_str text, const struct rw_logql_addresses *range);

/* A line without a level has level="", but Grafana shows it as "unknown" and asks for it so. */
bool rw_logql_asks_for_unknown_level(const struct rw_logql_condition *c);
