/*
 * What is wrong with this node right now. The room that notices a trouble says when it begins and
 * ends; the line in the log, the gauge and its alert, `rollway cluster health` and the console all
 * follow from that (docs/internals/design/monitoring.md).
 *
 *   rw_trouble_begin(b, RW_TROUBLE_LEADER_UNREACHABLE, "broker 2", "%s", rw_code_text(code));
 *   rw_trouble_end(b, RW_TROUBLE_LEADER_UNREACHABLE, "broker 2");
 *
 * A trouble is known by its cause and its subject: a partition (see partition/troubles.h), a
 * "broker 2", a "shard 1", or "" for the node as a whole. Every function may be called on any
 * thread, and none waits for a shard or a disk.
 */
#pragma once

#include <stdarg.h>
#include "base/arena.h"
#include "broker/health/causes.h"

struct rw_broker;
struct rw_env;
struct rw_troubles;

/* NULL: out of memory. */
struct rw_troubles *rw_troubles_new(const struct rw_env *env);
void rw_troubles_free(struct rw_troubles *all);

/* The format gives the detail; what the cause means and what to do about it are in its row of
 * causes.c. For a trouble that has begun already, it renews the detail and logs nothing. */
__attribute__((format(printf, 4, 5))) void rw_trouble_begin(const struct rw_broker *b,
                                                            enum rw_trouble cause,
                                                            const char *subject, const char *format,
                                                            ...);
__attribute__((format(printf, 4, 0))) void rw_trouble_vbegin(const struct rw_broker *b,
                                                             enum rw_trouble cause,
                                                             const char *subject,
                                                             const char *format, va_list args);
/* It need not have begun. Costs one load while the node has no trouble of that cause. */
void rw_trouble_end(const struct rw_broker *b, enum rw_trouble cause, const char *subject);
/* The subject is gone, and with it its troubles of every cause. Logs nothing. */
void rw_troubles_forget(const struct rw_broker *b, const char *subject);

/* How many subjects have it. One load. */
int32_t rw_troubles_count(const struct rw_broker *b, enum rw_trouble cause);

struct rw_trouble_report {
    enum rw_trouble cause;
    const char *subject, *detail;
    int64_t lasted_ms;
};

/* Copies of the oldest troubles of that cause, at most `max`; returns how many. Fewer when memory
 * is refused. */
int32_t rw_troubles_list(const struct rw_broker *b, enum rw_trouble cause, struct rw_arena *arena,
                         int32_t max, struct rw_trouble_report *ret_reports);
