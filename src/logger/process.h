/*
 * The running logger, shared by engine.c (public calls), launch.c, threads.c and settings.c.
 *
 * Locks, in this order: `admin` is held during start, close, flush and reload, however long they
 * take; `lock` while records are collected, and by appenders to wait for more; then an appender's
 * own. Logging calls take none (in sync mode: `lock`). fork() takes only `lock`, under which
 * everything changes that a child needs.
 */
#pragma once

#include <pthread.h>
#include "logger/adopt.h"
#include "logger/collector.h"
#include "logger/config.h"
#include "logger/fork.h"

enum { RW_LG_RETIRED = 64 };

struct rw_lg_engine {
    struct rw_lg_config config;
    char *file, *settings;    /* as they were given; NULL: none */
    struct rw_lg_config next; /* while they are read again */
    /* Which process it is of, and its file of rings (rw_lg_shared.number). */
    uint32_t pid, user;
    uint64_t number;
    struct rw_lg_family family;
    struct rw_lg_inherited inherited;
    /* After fork(): the parent's logger, of which nothing runs here, and what the parent noted for
     * its child: its pid, where its standard output and error led, and its clock. */
    const struct rw_lg_engine *parents;
    uint32_t forked_by;
    bool forks_confined; /* os/confined.h: nothing is prepared for the child */
    uint64_t streams[2];
    struct rw_lg_clock clock;
    char name[RW_LG_NAME];
    /* the working directory at the start, which paths in settings are relative to; "":
     * unknown */
    char folder[256];
    struct rw_lg_collector collector;
    struct rw_lg_appender appenders[RW_LG_APPENDERS];
    unsigned n_appenders;
    struct rw_lg_appender old[RW_LG_APPENDERS]; /* while the settings are read again */
    unsigned n_old;
    pthread_t threads[RW_LG_APPENDERS], collector_thread;
    unsigned n_threads;
    bool collecting; /* the collector's thread runs */
    /* Under `lock`. */
    bool stop_collector, stop_appenders;
    bool skips_absent;    /* as with syslog(3), nothing waits for a daemon that is not there */
    bool pause_appenders; /* they begin no new step */
    unsigned stepping;    /* appender threads that are in a step */
    bool is_lent;         /* a call does their steps (rw_lg_try_write_now) */
    bool begins;          /* its appenders are being made */
    _Atomic bool writes;  /* they are at work; until then another process writes */
    uint64_t confirmed;   /* so many records it has written, by what it said last */
    uint64_t asked,
        answered; /* flushes: the journal's end, when the collector has been everywhere */
    _Atomic uint64_t want;
    uint64_t rescued;   /* records of earlier processes */
    bool has_leftovers; /* from the start until the collector has taken them over */
    struct rw_lg_sites sites;
    /* Of appenders that the settings have no longer: their counts stay in the sums. */
    uint64_t gone_written, gone_failed, gone_lost;
    uint64_t lost_at_flush, lost_at_end; /* what was reported of rw_lg_lost(); under `admin` */
    pthread_t reload_thread;
    bool has_reload_thread; /* the thread of reload.c runs */
    _Atomic bool stop_reload_thread;
    _Atomic int64_t metrics_interval_ns;
    struct rollway_logger *own; /* for what the logger itself has to say */
    int64_t adopt_ns;           /* when to look for leftovers again; 0: never */
    int64_t tell_ns;
    _Atomic bool log_drops_at_flush;
    uint64_t told[ROLLWAY_LEVELS];
};

struct rw_lg_process {
    pthread_mutex_t admin, lock;
    pthread_cond_t moved;        /* the journal; for appenders */
    pthread_cond_t progress;     /* of appenders, and answers of the collector */
    struct rw_lg_engine *engine; /* NULL: not started */
    uint32_t generations;
    /* Under `admin`: maps of earlier starts (retired_maps.c). */
    struct rw_lg_map retired[RW_LG_RETIRED];
    unsigned n_retired;
};
extern struct rw_lg_process rw_lg_process;

/* ---- engine.c ---- */

/* What is done once in the life of the process. */
void rw_lg_once(void);
/* Keeps the words for rollway_logger_error(), and returns the code. */
int rw_lg_fail(int code, const struct rw_err *err);
/* NULL too in a child that has not logged yet: what is there is its parent's. */
struct rw_lg_engine *rw_lg_running(void);
/* One that runs, is starting, or is the parent's. */
bool rw_lg_has_logger(void);
/* Reads the settings again, with `admin` held. On errors, with words, the old ones stay. */
RW_MUST int rw_lg_reload(struct rw_lg_engine *e, struct rw_err *err);

/* ---- reload.c: signals and the file of the metrics; with `admin` held ---- */

/* Starts the thread when there is something for it to do. */
RW_MUST int rw_lg_reload_thread_start(struct rw_lg_engine *e);
void rw_lg_reload_thread_stop(struct rw_lg_engine *e);
/* Has the thread write the metrics file now, and waits for that. */
void rw_lg_refresh_metrics(struct rw_lg_engine *e, int64_t deadline_ns);
/* Takes this signal, 0 gives it back. */
RW_MUST int rw_lg_reload_on_signal(int number);

/* ---- metrics.c ---- */

RW_MUST int rw_lg_metrics_write(const char *application, const char *path);

/* ---- stats.c ---- */

/* Lines that were dropped or given up since the start, once for each appender that lacks them. */
struct rw_lg_lost {
    uint64_t by_calls, by_appenders;
};
struct rw_lg_lost rw_lg_lost(const struct rw_lg_engine *e);
/* Those of this process's appenders alone, with `lock` held. */
uint64_t rw_lg_lost_by_appenders(const struct rw_lg_engine *e);

/* ---- threads.c ---- */

void *rw_lg_collector_run(void *engine);
void *rw_lg_appender_run(void *appender);
uint64_t rw_lg_slowest_cursor(const struct rw_lg_engine *e);
/* Room at the journal's end for an entry of another process. NULL: there is none now. With `lock`
 * held. */
struct rw_lg_entry *rw_lg_room(struct rw_lg_engine *e, uint32_t size);
/* How many records were taken from the rings of this process, by whomever. */
uint64_t rw_lg_taken(const struct rw_lg_engine *e);
bool rw_lg_all_flushed(const struct rw_lg_engine *e, uint64_t upto);
/* Leftovers of earlier processes; `what` is one of adopt.h. With `lock` held. */
void rw_lg_leftovers(struct rw_lg_engine *e, void (*what)(struct rw_lg_adoption *a));
/* Waits a moment until they are written. A wrapper that logs and execs ends before its threads get
 * to that, each time. */
void rw_lg_write_leftovers(struct rw_lg_engine *e);
/* Waits until all that is there now is written by all appenders. RW_E_TIMEOUT. */
int rw_lg_flush(struct rw_lg_engine *e, int64_t deadline_ns);
/* Tells the appenders to stop, once none is in its sink. False: one still is, and all go on. */
bool rw_lg_try_stop_appenders(struct rw_lg_engine *e, int64_t deadline_ns);
/* After the last flush: has each appender call its sink's before_end(), and waits for that. */
void rw_lg_before_end(struct rw_lg_engine *e, int64_t deadline_ns);
struct timespec rw_lg_until(int64_t mono_ns);
static inline struct rw_lg_shared *rw_lg_engine_header(const struct rw_lg_engine *e)
{
    return rw_lg_header(e->collector.map);
}

/* ---- drain.c ---- */

/* Flushes, until nothing has been written for `patience_ns`. Returns the deadline for whatever else
 * the end has to do. With `admin` held. */
int64_t rw_lg_drain(struct rw_lg_engine *e, int64_t patience_ns);

/* ---- launch.c ---- */

/* From e->config to a running logger. */
RW_MUST int rw_lg_launch(struct rw_lg_engine *e, struct rw_err *err);
/* The same in a child after fork(), which goes on where its parent was. */
RW_MUST int rw_lg_launch_child(struct rw_lg_engine *e, struct rw_err *err);
/* In the child, at once: a root that becomes somebody else, or goes into another root, can not make
 * the file of its rings later. */
void rw_lg_reserve_rings(const struct rw_lg_engine *parents);
/* It never logged. */
void rw_lg_release_rings(void);
/* In the collector's thread, with `lock` held: nobody writes for this process any more. When it can
 * not do so either, e->writes stays false, and some time has passed. */
void rw_lg_take_over(struct rw_lg_engine *e);
/* Whether the settings of appender i are such as its sink takes; open: and whether it can be
 * opened. */
RW_MUST int rw_lg_try_sink(const struct rw_lg_config *c, unsigned i, bool open, struct rw_err *err);
/* One sink, with the descriptors of its predecessor in `e`, which may be NULL. */
RW_MUST int rw_lg_start_sink(const struct rw_lg_engine *e, const char *application,
                             const struct rw_lg_config_appender *c, bool open,
                             struct rw_lg_sink **ret_sink, struct rw_err *err);
/* Opens the sinks of `c`. No appender thread of `e` runs. */
RW_MUST int rw_lg_start_sinks(const struct rw_lg_engine *e, const struct rw_lg_config *c,
                              struct rw_lg_sink *sinks[], struct rw_err *err);
bool rw_lg_in_colour(const struct rw_lg_config_appender *c);
/* Takes the sinks, also when it fails. */
RW_MUST int rw_lg_start_appenders(struct rw_lg_engine *e, struct rw_lg_sink *sinks[],
                                  struct rw_err *err);
/* A thread that takes no signals. RW_E_LIMIT. */
RW_MUST int rw_lg_start_thread(pthread_t *thread, void *(*run)(void *), void *arg);
RW_MUST int rw_lg_start_appender_threads(struct rw_lg_engine *e);
void rw_lg_stop_appenders(struct rw_lg_engine *e);
void rw_lg_stop_threads(struct rw_lg_engine *e);
/* False: one hangs in its destination. It is left to itself, with all that it uses. */
bool rw_lg_join_appenders(struct rw_lg_engine *e, int64_t deadline_ns);
void rw_lg_engine_free(struct rw_lg_engine *e);

/* ---- retired_maps.c ---- */

/* Gives the memory of a start that was closed back, as soon as nobody can be looking at it. */
void rw_lg_retire(struct rw_lg_map *m);

/* ---- settings.c ---- */

/* A new string: `file` from the working directory of the start. NULL: no memory. */
char *rw_lg_settings_path(const struct rw_lg_engine *e, const char *file);
/* Adds what ROLLWAY_LOG says. */
RW_MUST int rw_lg_read_environment(struct rw_lg_config *c, struct rw_err *err);
/* Copies what the program gave. */
RW_MUST int rw_lg_keep_options(struct rw_lg_engine *e, const struct rollway_logger_options *o,
                               struct rw_err *err);
/* Only what the options say, for an output. */
RW_MUST int rw_lg_read_options(const struct rollway_logger_options *o, struct rw_lg_config *c,
                               struct rw_err *err);
/* Everything that says how to log: the file, the program's own settings, the environment. */
RW_MUST int rw_lg_read_settings(struct rw_lg_engine *e, struct rw_lg_config *c, struct rw_err *err);
