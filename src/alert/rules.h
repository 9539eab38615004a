/* Rules as Loki's and Prometheus's files have them. All lies in the arena that it was read into,
 * and every text has a NUL behind it. */
#pragma once

#include "base/arena.h"
#include "base/buf.h"
#include "base/code.h"

struct rw_yaml;
struct rw_yaml_writer;

enum {
    RW_RULES_FILE_BYTES_MAX = 1 << 20,
    RW_RULES_MAX = 5000,
    RW_RULE_NAME_BYTES_MAX = 255,
    RW_RULE_INTERVAL_MS = 60000
};

struct rw_pairs {
    struct rw_pair *at;
    size_t n;
};

struct rw_rule {
    struct rw_str name, expr;
    bool is_recording; /* it is kept, but never evaluated */
    int64_t for_ms, keep_firing_ms;
    struct rw_pairs labels, annotations;
    int line;
};

struct rw_rule_group {
    struct rw_str name;
    struct rw_str space; /* empty unless the file names it */
    int64_t interval_ms; /* 0: RW_RULE_INTERVAL_MS */
    int64_t offset_ms, limit;
    struct rw_pairs labels;
    struct rw_rule *rules;
    size_t n_rules;
};

struct rw_rule_file {
    struct rw_rule_group *groups;
    size_t n_groups;
};

static inline int64_t rw_rules_interval_ms(const struct rw_rule_group *g)
{
    return g->interval_ms ? g->interval_ms : RW_RULE_INTERVAL_MS;
}

/* A file with `groups`, or one group by itself. RW_E_INVAL names the line. */
RW_MUST int rw_rules_read(struct rw_slice text, struct rw_arena *arena,
                          struct rw_rule_file *ret_file, struct rw_err *ret_err);
/* The same for a list of such files that has been parsed (document.h). */
RW_MUST int rw_rules_of_documents(const struct rw_yaml *documents, struct rw_arena *arena,
                                  struct rw_rule_file *ret_file, struct rw_err *ret_err);
/* What reading leaves out: that queries and templates are sound. */
RW_MUST int rw_rules_check(const struct rw_rule_file *file, struct rw_err *ret_err);
/* Of a namespace, group or rule. NULL: it is fine. */
const char *rw_rules_name_problem(struct rw_str name);
/* For a file that has them, or NULL. */
const char *rw_rules_warning(const struct rw_rule_file *file);

/* rules_write.c. Appends a group by itself; failures are sticky in `out`. */
void rw_rules_write(const struct rw_rule_group *group, struct rw_buf *out);
/* The same, as the next value of a larger document (document_write.h). */
void rw_rules_put_group(struct rw_yaml_writer *w, const struct rw_rule_group *g);
/* Appends a map from each group's `space` to its groups, which have to follow each other. */
void rw_rules_write_spaces(const struct rw_rule_file *file, struct rw_buf *out);
