/* What the rest of the broker knows of alerting. */
#pragma once

#include "broker/controller_link/creation.h"
#include "broker/http/handler.h"
#include "broker/route/route.h"

/* ---- for service.c, on every shard ---- */

extern const struct rw_http_route rw_alerting_routes[];

/* After the cells have started, and after each change of the image. */
void rw_ruler_follow_image(struct rw_shard *s);
/* Before the searches and the cells stop. */
void rw_ruler_stop(struct rw_shard *s);
void rw_ruler_measure(struct rw_shard *s, struct rw_metrics *sum);

/* ---- requests ---- */

/* Zero-initialise and set the first group. It belongs to the front shard until done(). */
struct rw_ruler_call {
    struct rw_alert_rules_request in;
    struct rw_arena *arena;
    void (*done)(struct rw_ruler_call *c); /* on the asking shard; always later */
    struct rw_alert_rules_response out;    /* with a status above 299, the body has words */

    /* The room's. */
    struct rw_shard *origin, *front;
    struct rw_msg msg;
    struct rw_link link;
    struct rw_timer pause;
    int64_t until_us;
    struct rw_creation creation;
    struct rw_route_request passed;
};

/* From any shard. It ends within seconds. */
void rw_ruler_ask(struct rw_shard *s, struct rw_ruler_call *c);
/* After done(): writes the line of the audit log, if it was a change. */
void rw_ruler_audit(const struct rw_ruler_call *c, const struct rw_principal *who,
                    struct rw_str detail, struct rw_str client);
