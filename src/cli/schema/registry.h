/*
 * The schema registry for a command that knows only Kafka's ports. Any broker answers, whatever
 * rollway.http.schemas says, and the rights are those of the connection's user.
 *
 * Failures set client->err, for rw_cli_client_fail().
 */
#pragma once

#include "cli/connect.h"
#include "registry/subjects.h"

struct rw_registry_reply {
    int status;            /* of HTTP */
    struct rw_str body;    /* JSON, in the arena */
    int code;              /* of a refusal: Confluent's error code, such as 40401 */
    struct rw_str message; /* and its words */
};

/*
 * Any route of the HTTP API: "POST", "/subjects/a%2Fb/versions?normalize=true" and a body, which
 * may be null. rw_url_put_escaped() escapes a subject. While there is no writer it tries again,
 * until the command's time is up; a DELETE is sent once.
 *
 * RW_OK with the status 200. Else RW_E_NOT_FOUND (404), RW_E_AUTH (403), RW_E_TIMEOUT (5xx) or
 * RW_E_BROKER, and *ret_reply is set too; or the codes of rw_cluster_call(), with the status 0.
 */
RW_MUST int rw_cli_registry_call(struct rw_cli_client *client, const char *method,
                                 const char *target, struct rw_str body, struct rw_arena *arena,
                                 struct rw_registry_reply *ret_reply);

/*
 * The parsed schema of an id or GUID, with its references, in one request; the caller releases it.
 * Read on `topic` is enough for the ids of its own subjects. For others, and without a topic
 * (NULL), the rights of the id count.
 *
 * RW_E_NOT_FOUND: there is none, for certain. RW_E_INVAL: it does not parse. Any other code says
 * nothing about the schema.
 */
RW_MUST int rw_cli_registry_schema(struct rw_cli_client *client, const char *topic,
                                   struct rw_schema_key key, struct rw_schema **ret_schema);
