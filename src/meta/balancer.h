/*
 * A cluster that looks after its replicas (docs/internals/design/placement.md). One broker
 * makes a plan, and hands it to the controller a few moves at a time. A plan has, in this order:
 *
 *   new replicas for those of dead brokers   if the rules name a time after which one is dead
 *   relief for crowded disks                 if the rules say that it evens out
 *   all other rules of layout.h              the same, and only in a calm cluster: no broker has
 *                                            come or gone for an interval, none with replicas is
 *                                            down, and nothing moves
 *
 * Nothing is planned while half of the brokers are down. A partition without a leader is never
 * touched, and the controller drops an old replica only when the new one is in sync.
 *
 * None of this is stored. A broker that takes over plans anew, and one that has restarted counts
 * absences from its start.
 */
#pragma once

#include "meta/census.h"
#include "meta/orders.h"

/* Brokers that can balance register this feature. No controller looks at it. */
#define RW_BALANCER_FEATURE "rollway.balancer"

struct rw_balance_rules {
    bool evens_out;
    int32_t moves_max; /* under way at a time, whoever has begun them */
    int64_t dead_us;   /* a broker is dead when it has been fenced for so long; negative: never */
    int64_t interval_us;
};

enum rw_presence { RW_PRESENT, RW_PRESENT_DRAINED, RW_IN_MAINTENANCE, RW_DOWN, RW_DEAD };

struct rw_attendance {
    int32_t id;
    enum rw_presence presence;
    int64_t absent_us;
};

struct rw_step {
    struct rw_uuid topic_id;
    int32_t index, n;
    const int32_t *from, *to;
    int64_t bytes;
    enum { RW_STEP_WAITS, RW_STEP_SENT, RW_STEP_OVER } state;
};

/* Its times are those that rw_balancer_look() was told of. */
struct rw_balancer {
    struct rw_attendance *brokers; /* as the image has them */
    size_t n_brokers;
    int64_t now_us, changed_us;
    int64_t plan_due_us, orders_due_us, bytes_due_us;

    struct rw_arena arena; /* of the plan */
    struct rw_step *steps;
    int32_t n_steps, n_waiting, n_sent;
    bool has_moves_to_watch;
    /* Why replicas of dead brokers stay, by the last plan. */
    bool is_half_down;
    int32_t n_stranded; /* no other broker can take them */
};

void rw_balancer_init(struct rw_balancer *b);
void rw_balancer_deinit(struct rw_balancer *b);

/* The broker that balances: the first that serves and can. -1: there is none. */
int32_t rw_balancer_broker(const struct rw_meta *meta);

/* At every broker, whenever some time has passed in which its image was current. RW_E_NOMEM. */
RW_MUST int rw_balancer_look(struct rw_balancer *b, const struct rw_meta *meta,
                             const struct rw_balance_rules *rules, int64_t passed_us);
/* Drops the plan, and has a new one made. Moves under way go on. */
void rw_balancer_start_over(struct rw_balancer *b);

/* For both, the census needs the sizes that all active brokers tell, and is used up. */
enum rw_balancer_task { RW_BALANCE_NOTHING, RW_BALANCE_PLAN, RW_BALANCE_ORDER };
enum rw_balancer_task rw_balancer_task(const struct rw_balancer *b);
/* May take seconds, and needs no image. RW_E_NOMEM. */
RW_MUST int rw_balancer_plan(struct rw_balancer *b, const struct rw_balance_rules *rules,
                             struct rw_census *census);
/* Cancels moves that cannot end, begins those of the plan whose turn it is, and has the first
 * replicas of finished ones elected. */
void rw_balancer_order(struct rw_balancer *b, const struct rw_meta *meta,
                       const struct rw_balance_rules *rules, struct rw_census *census,
                       struct rw_orders *o);

/* Moves that cannot end, and that are not safe to cancel. */
struct rw_stuck_moves {
    int32_t n;
    /* Of one of them: the partition, and the new replica that it waits for. */
    const char *topic; /* the image's */
    int32_t index, broker;
    bool is_dead; /* else its disk is full */
};

/* The census is one of this image, with sizes, and is not used up. */
struct rw_stuck_moves rw_balancer_find_stuck(const struct rw_balancer *b,
                                             const struct rw_meta *meta,
                                             const struct rw_balance_rules *rules,
                                             const struct rw_census *census);
