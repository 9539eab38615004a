/* What the files of this room share. Everything happens on the front shard. */
#pragma once

#include "broker/connection/inner.h"
#include "broker/controller_link/creation.h"
#include "broker/coordinator/cell.h"
#include "broker/registry/calls.h"
#include "broker/registry/schemas.h"
#include "broker/route/list_offsets.h"
#include "meta/schemas.h"
#include "registry/call.h"

enum {
    RW_SCHEMAS_RETRY_US = 100000,
    /* A writer that takes longer counts as away, and known schemas are found without it. */
    RW_SCHEMAS_PROMPT_US = 2000000
};

/* A request to the topic's leader, or to the controller. It holds the cells until it has ended. */
struct rw_schemas_errand {
    struct rw_schemas *registry;
    struct rw_route_request route;
    struct rw_link_request to_controller;
    struct {
        int64_t which;
        struct rw_offsets_row row;
        struct rw_list_offsets list;
        struct rw_leader_request *request; /* what `route` carries */
    } offset;
    struct rw_arena arena;
    struct rw_timer pause; /* after a failure */
    /* NULL until it is back; then its owner looks at it in the next turn. */
    const struct rw_node_request *result;
    bool is_out;
    bool is_void; /* its answer does not count */
};

struct rw_schemas {
    struct rw_shard *front;
    struct rw_mutex *mutex;
    _Atomic uint64_t generation;
    struct rw_parsed_schemas parsed;

    /* Changed under the mutex. */
    struct rw_machine *live; /* NULL: there is no topic, or it is not loaded */
    struct rw_uuid topic_id;
    bool is_loading;

    /* copy.c */
    struct rw_subjects none;    /* stands in for `live` */
    struct rw_machine *loading; /* takes its place when it has all; NULL before the first record */
    struct rw_leader leader;
    bool is_marked, has_started, has_stopped, is_turn_due, is_replaying;
    struct rw_msg turn;
    struct rw_conn local;
    struct rw_schemas_errand fetch;
    struct rw_job replay;
    struct rw_slice batches; /* of the job */
    int replay_code;
    int64_t high_watermark;
    char problem[200]; /* why the last request has failed; "": it has not */

    /* catch_up.c: lists of struct rw_schemas_catch_up */
    struct rw_link for_controller, at_controller, unasked, asked, behind;
    struct rw_schemas_errand confirmation, question;
    int64_t unanswered_since_us;      /* 0: the last question was answered */
    struct rw_registry_position told; /* end 0: it has been compared with the copy */
    uint64_t difference;              /* of the checksums, for which it was last loaded anew */

    struct rw_link changing;  /* changes.c: struct rw_schemas_call, in order */
    struct rw_link long_work; /* calls.c: the same; a job works on the first */
};

static inline struct rw_subjects *rw_schemas_subjects(struct rw_schemas *r)
{
    return r->live ? r->live->state : &r->none;
}

static inline bool rw_schemas_is_running(const struct rw_schemas *r)
{
    return r->has_started && !r->has_stopped;
}

/* ---- copy.c ---- */

void rw_schemas_schedule_turn(struct rw_schemas *r);
/* From the beginning. Until that is done, the copy stays as it is. */
void rw_schemas_reload(struct rw_schemas *r);

/* ---- errand.c ---- */

void rw_errand_init(struct rw_schemas_errand *e, struct rw_schemas *r);
/* Whether one can be sent now. */
bool rw_errand_is_free(const struct rw_schemas_errand *e);
void rw_errand_send(struct rw_schemas_errand *e, int16_t api_key, int16_t version, const void *body,
                    int64_t timeout_us);
/* For RW_OFFSET_EARLIEST or RW_OFFSET_LATEST. */
void rw_errand_ask_offset(struct rw_schemas_errand *e, int64_t which);
/* Its answer. -1: it has failed. */
int64_t rw_errand_offset(struct rw_schemas_errand *e);
/* Is back when the image has what the controller has. */
void rw_errand_ask_controller(struct rw_schemas_errand *e);
/* Notes why, and pauses before the next. */
void rw_errand_fail(struct rw_schemas_errand *e, const char *why);
/* True: it has failed so, by its code or by this error of Kafka's. */
bool rw_errand_has_failed(struct rw_schemas_errand *e, int16_t error);
/* Makes one that is out void, and ends the pause. */
void rw_errand_give_up(struct rw_schemas_errand *e);
/* After it is back: frees the answer. */
void rw_errand_end(struct rw_schemas_errand *e);

/* ---- catch_up.c ---- */

/* As rw_schemas_wait(), while the room runs. */
void rw_schemas_catch_up(struct rw_schemas *r, struct rw_schemas_catch_up *w, int64_t patience_us);
/* The writer has been away for longer than RW_SCHEMAS_PROMPT_US. */
bool rw_schemas_lacks_writer(const struct rw_schemas *r);
/* The topic, its leader or its mark has changed. */
void rw_catch_ups_ask_again(struct rw_schemas *r);
void rw_catch_ups_take_turn(struct rw_schemas *r);

/* ---- calls.c and changes.c ---- */

/*
 * It has copies of all that it needs, so that it can outlive its ask. It holds the cells, and waits
 * for one thing at a time; what comes after a wait begins with rw_schemas_call_goes_on().
 */
struct rw_schemas_call {
    struct rw_schemas *registry;
    struct rw_schemas_ask *ask; /* NULL: it has been answered */
    struct rw_schemas_ask in;   /* a copy of what it asks */
    struct rw_registry_call call;
    enum rw_registry_next next, after_work; /* the job sets the second */
    enum rw_schemas_outcome outcome;
    bool is_current;    /* the copy had caught up when the call looked */
    bool has_tried_old; /* it has looked at a copy that had not */
    bool has_asked_controller;
    struct rw_uuid topic_id; /* of the copy that it has looked at */
    int64_t until_us;
    char problem[300]; /* why it has not succeeded yet */
    struct rw_timer deadline, pause;
    struct rw_schemas_catch_up catch_up;
    struct rw_job job;
    struct rw_link in_long_work;

    /* changes.c */
    bool has_looked_ahead; /* for a known schema, before its turn */
    struct rw_link in_line;
    struct rw_msg turn;
    enum rw_schemas_outcome outcome_before; /* this attempt to store it */
    bool was_decided;                       /* the attempt has reached the machine */
    int status;                             /* of the writer's answer, if that is elsewhere */
    struct rw_arena arena;
    struct rw_cell_ask to_cell;
    struct rw_route_request to_leader;
    bool is_at_leader;
    struct rw_creation creation;
    struct rw_own_edits edits;
    struct rw_link_request to_controller;
};

/* False: it has been answered, and is freed now. */
bool rw_schemas_call_goes_on(struct rw_schemas_call *c);
/* Each of these takes the call over. */
void rw_schemas_call_catch_up(struct rw_schemas_call *c);
void rw_schemas_call_look(struct rw_schemas_call *c);
/* The same, but if it would change something, it only catches up again. */
void rw_schemas_call_find_known(struct rw_schemas_call *c);
/* Catches up again after a pause. */
void rw_schemas_call_retry(struct rw_schemas_call *c, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void rw_schemas_call_refuse(struct rw_schemas_call *c, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* With c->call.answer; after a change, once the copy has it. */
void rw_schemas_call_answer(struct rw_schemas_call *c);

/* A route that changes things, when the copy has caught up: looks here, or passes it on. */
void rw_change_begin(struct rw_schemas_call *c);
/* c->call.change is decided. */
void rw_change_store(struct rw_schemas_call *c);
/* Lets the next call for the same subject go on. */
void rw_change_leave_line(struct rw_schemas_call *c);
