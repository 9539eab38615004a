/* The audit log. Every function is called on the shard's thread, and copies what it is given. */
#pragma once

#include "auth/principal.h"
#include "base/slice.h"
#include "broker/shard.h"

enum rw_audit_outcome {
    RW_AUDIT_CHANGED,
    RW_AUDIT_PARTLY_CHANGED,  /* some of its partitions */
    RW_AUDIT_PERHAPS_CHANGED, /* no answer came in time */
    RW_AUDIT_EXPORTED,        /* secrets, or what all users own, have been handed out */
    RW_AUDIT_SIGNED_IN,       /* to the console */
    RW_AUDIT_SIGNED_OUT,
    /* Anybody can cause these, so each user and address has a budget of lines for them. */
    RW_AUDIT_NOT_CHANGED,
    RW_AUDIT_DENIED,
    RW_AUDIT_LOGIN_REFUSED
};

/* Empty texts are left out of the line, and long ones are cut. */
struct rw_audit_event {
    enum rw_audit_outcome outcome;
    const struct rw_principal *who;
    const char *operation; /* the name of Kafka's request, or of the right that is missing */
    const char *resource;  /* "topic" */
    struct rw_str name, detail, why;
    struct rw_str client;     /* Kafka's client id, or the path of a method or route */
    const char *forwarded_by; /* the address of the node that has passed it on */
};

void rw_audit(struct rw_shard *s, const struct rw_audit_event *e);
/* `user` is who they claim to be, and may be NULL; so may `client`. */
void rw_audit_refused_login(struct rw_shard *s, const struct rw_net_peer *peer, const char *user,
                            const char *client, const char *why);
/* At a stop: writes how many refusals were left out and are not counted in a line yet. */
void rw_audit_flush(struct rw_shard *s);

/* rollway.audit.topic; NULL: there is none. */
const char *rw_audit_topic(const struct rw_config *config);

/* Takes the lines for that topic, as JSON. On shard 0, as broker->audit_sink. */
struct rw_audit_sink {
    void (*take)(struct rw_audit_sink *sink, int64_t time_ms, struct rw_str line);
};
