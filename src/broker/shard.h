/*
 * A shard: one event loop on one thread, which owns its connections and the partitions hashed to
 * it. Shards share nothing that changes; they talk by messages. Few things have a lock, such as
 * health/ and the journal.
 *
 * Shard 0 also has the quorum, the controller and the link to it. Front shards have HTTP, gRPC and
 * syslog. Mostly they are extra ones, the last, with neither partitions nor Kafka's connections;
 * else shard 0 is the only one. "The front shard" is the first: it has searches, alerts, schemas.
 *
 * Message: embed struct rw_msg, set run, rw_shard_send(). It belongs to the receiver until run() is
 * called on the receiver's thread; the usual answer is to send the same struct back with another
 * run. Messages from one shard to another arrive in order. A message to the own shard goes the same
 * way (so that order does not depend on the number of shards) and wakes nobody.
 */
#pragma once

#include "env/env.h"
#include "env/jobs.h"
#include "env/loop.h"
#include "env/net.h"

struct rw_broker;
struct rw_shard;
struct rw_config;
struct rw_service;

/* Pieces of a shard; each is the business of one file. */
struct rw_conns;      /* connection/conn.c */
struct rw_memory;     /* connection/memory.c */
struct rw_metrics;    /* metrics/metrics.c: this shard's own counters */
struct rw_partitions; /* partition/partitions.c */
struct rw_cells;      /* coordinator/cells.c */
struct rw_routes;     /* route/route.c */
struct rw_view;       /* the metadata image this shard works with */

struct rw_msg {
    struct rw_post post; /* mailbox.c's */
    struct rw_shard *to; /* set by send */
    void (*run)(struct rw_shard *self, struct rw_msg *m);
};

struct rw_shard {
    struct rw_broker *broker;
    const struct rw_env *env; /* the broker's */
    struct rw_loop *loop;
    /* The broker's, with what was set while it runs; changes between turns. On the shard's thread
     * only: workers read what does not change from broker->config. */
    const struct rw_config *config;
    int index;
    struct rw_memory *memory;
    struct rw_metrics *metrics;
    struct rw_conns *conns;
    /* Set by the service's start(), NULL before; see service.h. */
    struct rw_partitions *partitions;
    struct rw_replicas *replicas;
    struct rw_cells *cells;
    struct rw_routes *routes;
    struct rw_view *view;
    struct rw_cold_shard *cold;                  /* cold/tier.h */
    struct rw_cold_loads *cold_loads;            /* cold/; NULL: cold storage is off */
    void (*service_stopped)(struct rw_shard *s); /* how the runtime goes on after its stop() */
    /* Flushers that wait for the end of the turn; partition/flusher.c. */
    struct rw_link flushes_due;
    struct rw_hook flush_hook;
    struct {
        int waiting_scans; /* at other brokers; share/remote_task.c */
    } share;
    struct rw_audit_budget {
        int64_t paid_at_us; /* when the lines that were written will be paid for */
        uint64_t untold;
        uint8_t ip[16];          /* of the last one that was left out */
    } audit_budgets[64];         /* audit/audit.c */
    struct rw_timer audit_timer; /* armed while a budget has untold refusals */
    /* Start and stop; server.c. */
    struct rw_msg life;
    int holds;      /* rw_shard_hold() */
    bool would_end; /* but for them */
};

/* What all shards share. Constant from the start of the loops to their end, but for the pieces of
 * the service. */
struct rw_broker {
    const struct rw_env *env;
    struct rw_net *net;
    struct rw_jobs *jobs;
    struct rw_dialer *dialer; /* for jobs; may be NULL */
    struct rw_bucket *bucket; /* env/store.h; NULL: cold storage is off */
    const struct rw_config *config;
    const struct rw_service *service;
    struct rw_shard **shards;
    struct rw_shard *front;
    int n_shards, n_fronts;
    int n_owners;                 /* the first so many have partitions */
    int64_t started_us;           /* monotonic */
    int64_t started_ms;           /* Unix time */
    const char *data_dir;         /* absolute; whose free space is shown; NULL: none */
    struct rw_acceptor *acceptor; /* shard 0's */
    struct rw_gates *gates;       /* authentication/gate.h; NULL without a configuration */
    struct rw_troubles *troubles; /* health/troubles.h; shared, and changed behind a mutex */
    struct rw_names *names;       /* peer/names.h; the same */
    uint16_t *ports;              /* of the listeners, as the system gave them */
    uint16_t http_port;           /* the same; 0: HTTP is off */
    /* Set by the service's open(). Each is known only to its own room and those above it. */
    struct rw_store *store;           /* partition/store.h */
    struct rw_controller *controller; /* controller/; NULL: this node is none */
    struct rw_uplink *uplink;         /* controller_link/; NULL: this node is no broker */
    struct rw_standing *standing;     /* standing/, shard 0's; NULL: a node alone, or not started */
    struct rw_balancing *balancing;   /* balancing/; the same */
    struct rw_addresses *addresses;   /* advertised_address.h */
    struct rw_search_engine *search;  /* search/ */
    struct rw_gauges *gauges;         /* gauges/ */
    struct rw_syslog *syslog;         /* ingest/syslog.c; NULL: not listening */
    struct rw_audit_sink *audit_sink; /* audit/audit.h, shard 0's; NULL: no topic */
    struct rw_budgets *budgets;       /* authorization/quota.h; shared, changed by atomics */
    struct rw_rpc *rpc;               /* rpc/door.h */
    struct rw_cut_lines *cut_lines;   /* ingest/; shared, and changed behind a mutex */
    struct rw_ruler *ruler;           /* alerting/, the front's; NULL: it evaluates no rules */
    struct rw_schemas *schemas;       /* registry/schemas.h; shared, and changed behind a mutex */
    struct rw_api_shared *api;        /* api/shared.h */
    struct rw_cold *cold;             /* cold/tier.h */
    struct rw_cold_cache *cold_cache; /* cold/cache.h; shared, and changed behind a mutex */
    struct rw_state_writer *state_writer; /* cold_state/writer.h; shard 0's */
};

/* The front shards follow each other; `front` has the number 0. */
static inline struct rw_shard *rw_front_shard(const struct rw_broker *b, int number)
{
    return b->shards[b->front->index + number];
}

/* -1: it is no front shard. */
static inline int rw_front_number(const struct rw_shard *s)
{
    const int number = s->index - s->broker->front->index;
    return number >= 0 && number < s->broker->n_fronts ? number : -1;
}

/* ---- made by server.c, while the loop does not run (shard.c) ---- */

struct rw_limits;

/* RW_E_NOMEM. */
RW_MUST int rw_shard_new(struct rw_broker *b, int index, struct rw_loop *loop,
                         const struct rw_limits *limits, struct rw_shard **ret_shard);
/* All connections must be gone. s may be NULL. */
void rw_shard_free(struct rw_shard *s);

/* ---- messages (mailbox.c); from any thread ---- */

void rw_shard_send(struct rw_shard *to, struct rw_msg *m);

/* ---- time: this turn's, in the units of the caller ---- */

static inline int64_t rw_shard_now_us(const struct rw_shard *s)
{
    return rw_loop_now_us(s->loop);
}

static inline int64_t rw_shard_wall_ms(const struct rw_shard *s)
{
    return rw_wall_ms(s->env->clock);
}

/* ---- timers: rw_timer_start_in(s->loop, &t, us) and friends of env/loop.h ---- */

/* ---- jobs: job->work on a worker, job->done on this shard ---- */

/* Around a job that nobody else waits for at a stop: the loop does not end in between. */
static inline void rw_shard_hold(struct rw_shard *s)
{
    s->holds++;
}

static inline void rw_shard_release(struct rw_shard *s)
{
    if (--s->holds == 0 && s->would_end)
        rw_shard_send(s, &s->life);
}

static inline void rw_shard_submit(struct rw_shard *s, enum rw_job_class class, struct rw_job *job)
{
    rw_jobs_submit(s->broker->jobs, class, s->loop, job);
}
