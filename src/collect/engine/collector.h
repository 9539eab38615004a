/* The collector as a command sees it. It prints nothing: news goes to the options' callbacks. */
#pragma once

#include "batch/batch.h"
#include "client/cluster.h"

/* Why a function below has failed. An empty text: rw_code_text() says it. */
struct rw_collect_err {
    char text[1000], hint[700];
};

/* The buffers, and all that is pointed to, are borrowed until the collector is closed. */
struct rw_collect_options {
    const char *topic, *brokers, *time_field, *time_format, *time_zone;
    const char *level_field, *level_scale;
    const char *journal_folder; /* NULL: the system's */
    char state[512];
    struct rw_buf patterns, text_patterns; /* the second in the form of exclusions */
    struct rw_buf labels;                  /* of all lines, as in collect/labels.h */
    bool reads_journal, exits;
    bool only_looks; /* at the state of another collector; most options are then unused */
    enum rw_codec codec;
    int64_t spool_bytes_max, timeout_ms;
    struct rw_client_security *security; /* the shipper's own login; may be NULL */
    struct rw_collect_err *err;
    void (*note)(void *arg, const char *text); /* from any thread */
    bool (*should_stop)(void *arg);
    void (*metrics)(void *arg, struct rw_buf take_text); /* every second; may be NULL */
    void *arg;
};
/* Makes it absolute. */
RW_MUST int rw_collect_add_pattern(struct rw_buf *patterns, const char *given, bool excludes);

/* Locks the state, or with only_looks loads it and scans. RW_E_INVAL: an option is wrong. */
struct rw_collector;
RW_MUST int rw_collector_open(const struct rw_collect_options *o, struct rw_collector **ret_c);
void rw_collector_close(struct rw_collector *c);
/* Until should_stop(), or the end of the input; it is partial if lines were skipped or refused.
 * A thread uses `cluster` to ask for the topic's settings, until the collector is closed. */
RW_MUST int rw_collector_run(struct rw_collector *c, struct rw_cluster *cluster,
                             bool *ret_is_partial);

/* All trails with one label. */
struct rw_collect_lag {
    const char *label;
    uint64_t behind;
    int files;           /* that are not read to their end */
    const char *problem; /* may be NULL */
};
/* *at starts at 0. False: there are no more. */
bool rw_collector_next_lag(const struct rw_collector *c, size_t *at, struct rw_collect_lag *ret);
/* With only_looks: the other collector's unsent lines (-1: not known), and their topic. */
int64_t rw_collector_spooled_lines(const struct rw_collector *c, const char **ret_topic);
