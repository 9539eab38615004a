/*
 * Accepts Kafka connections on shard 0, counts them, and hands them round to the shards. Used on
 * shard 0 only, but for new, bind and free, which come before the loops run and after.
 */
#pragma once

#include "broker/connection/conn.h"

struct rw_acceptor;

enum { RW_DOORS_MAX = 16 };

struct rw_acceptor *rw_acceptor_new(struct rw_broker *b, const struct rw_limits *limits);
/* Claims an address; its index is the number of earlier calls. RW_E_TOO_BIG: too many listeners. */
RW_MUST int rw_acceptor_bind(struct rw_acceptor *a, const char *host, uint16_t port,
                             enum rw_listener_kind kind, struct rw_err *ret_err);
/* rw_net_bind(), with a warning if a host name other than localhost leads to loopback only. */
RW_MUST int rw_broker_bind(const struct rw_broker *b, const char *host, uint16_t port,
                           struct rw_listener **ret_listener, struct rw_err *ret_err);
/* Appends a line if one of the acceptor's listeners got that warning. */
void rw_acceptor_explain_loopback(const struct rw_acceptor *a, struct rw_buf *reasons);
/* The port of a listener: the one chosen when 0 was asked for. */
uint16_t rw_acceptor_port(const struct rw_acceptor *a, int index);
/* Starts to accept on the listeners of one kind. */
RW_MUST int rw_acceptor_open_kind(struct rw_acceptor *a, enum rw_listener_kind kind,
                                  struct rw_err *ret_err);
/* The same on all that do not accept yet. */
RW_MUST int rw_acceptor_open(struct rw_acceptor *a, struct rw_err *ret_err);
/* max.connections and max.connections.per.ip have changed; connections that exist stay. */
void rw_acceptor_limit(struct rw_acceptor *a, int64_t connections, int64_t per_ip);
/* No more connections; those that exist go on. */
void rw_acceptor_close(struct rw_acceptor *a);
void rw_acceptor_close_kind(struct rw_acceptor *a, enum rw_listener_kind kind);
/* All connections must be gone. a may be NULL. */
void rw_acceptor_free(struct rw_acceptor *a);
/* An accepted connection has turned out to be a node's. Once, on the connection's shard. */
void rw_acceptor_note_node(struct rw_conn *c);
