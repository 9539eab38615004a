/* What the files of this room share. When memory runs out, req->close_after is set. */
#pragma once

#include "broker/authorization/needs.h"
#include "broker/authorization/quota.h"
#include "broker/connection/conn.h"
#include "broker/authorization/rights.h"
#include "wire/error.h"
#include "wire/messages.h"

/* ---- rows.c: an array in a message, whatever its type ---- */

struct rw_rows {
    const struct rw_field *field;
    char *of; /* the structure that has it */
};

/* `list` is the address of the array's pointer in m, as in &in->topics. */
struct rw_rows rw_rows_of(const struct rw_desc *d, void *m, const void *list);

static inline struct rw_rows rw_asked(const struct rw_request *req, const void *list)
{
    return rw_rows_of(req->api->request, req->in, list);
}

static inline struct rw_rows rw_answered(const struct rw_request *req, const void *list)
{
    return rw_rows_of(req->api->response, req->out, list);
}

static inline int32_t *rw_rows_count(struct rw_rows rows)
{
    return (int32_t *)(void *)(rows.of + rows.field->count);
}

void *rw_row(struct rw_rows rows, int32_t i);
/* n more rows behind those that are there, with their defaults. NULL: no memory. */
void *rw_rows_extend(struct rw_request *req, struct rw_rows rows, int32_t n);
/* NULL: this version has none of that name. */
const struct rw_field *rw_field_named(const struct rw_desc *d, int version, const char *name);
/* The first that is no array and no error's message. NULL: none. */
const struct rw_field *rw_field_of_type(const struct rw_desc *d, int version, enum rw_type type);

/* ---- refusal.c ---- */

int16_t rw_error_of_resource(enum rw_acl_resource resource);
/* Fills `row`, an element of `answer`, so that it refuses all that `item` of `asked` names. */
void rw_refuse_row(struct rw_request *req, const struct rw_field *asked, void *item,
                   const struct rw_field *answer, void *row, int16_t error);
/* Adds such a row for each. */
void rw_refuse_rows(struct rw_request *req, struct rw_rows asked, struct rw_rows answer,
                    int16_t error);
/* Makes the answer refuse the whole request. Returns false. */
bool rw_refuse(struct rw_request *req, int16_t error);

/* ---- sift.c ---- */

/* What each item of a list needs. */
struct rw_rights_filter {
    enum rw_acl_resource resource;
    /* In place of that: the item's error, or 0. */
    int16_t (*judge)(struct rw_request *req, void *item);
};

#define RW_ON_EACH(on) ((struct rw_rights_filter){RW_ON_##on, NULL})

static inline const struct rw_needs *rw_needs_of(const struct rw_request *req)
{
    return &rw_needs[req->api->key];
}

/* What the request's row says. False: the request has been refused. */
bool rw_need(struct rw_request *req, enum rw_acl_resource resource, struct rw_str name);
/* The same for a right that only some forms of a request need. */
bool rw_need_on_cluster(struct rw_request *req, enum rw_acl_operation operation);
/* Quiet: for a right that makes others needless. */
bool rw_has_on_cluster(const struct rw_request *req, enum rw_acl_operation operation);
/* Takes the items that fail out of the request; the answer gets rows for them when it is complete.
 * An item is known by its first string, or by its topic id. False: they were all there was. */
bool rw_sift(struct rw_request *req, struct rw_rows asked, struct rw_rows answer,
             struct rw_rights_filter sieve);
/* Leaves out of an answer what the request's row does not allow. */
void rw_hide(struct rw_request *req, struct rw_rows answer, enum rw_acl_resource resource);
/* review() is called when the handler's answer is complete, before sifted items get their rows. */
void rw_review(struct rw_request *req, void (*review)(struct rw_request *req));

/* ---- admit.c ---- */

struct rw_sifted {
    struct rw_sifted *next;
    struct rw_rows answer;
    int32_t n;
    char *rows;
};

/* What has to be done to a request's answer; in its arena. Most requests need none. */
struct rw_admission {
    void (*review)(struct rw_request *req);
    struct rw_sifted *sifted;
    const char *why; /* a judge's words for the row that it has just refused; NULL: Kafka's */
    struct rw_limit fetch_limit;
    bool is_own_reader; /* wire/own_reader.h */
    int32_t pause_ms;
    bool is_audited;
};

/* NULL: no memory. */
struct rw_admission *rw_admission_of(struct rw_request *req);

/* A node sends it, for itself or on behalf of a client. */
bool rw_is_forwarded(const struct rw_request *req);
/* False: req->out is the refusal. */
bool rw_rights_check(struct rw_request *req, rw_rights *needs);
/* Completes the answer; does nothing the second time. */
void rw_rights_finish(struct rw_request *req);

/* ---- quotas.c ---- */

/* Runs the handler within the client's quotas. */
void rw_quotas_admit(struct rw_request *req, const struct rw_handler_row *row);
void rw_quotas_finish(struct rw_request *req);
