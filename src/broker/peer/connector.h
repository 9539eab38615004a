/*
 * From a name to a socket that is open, on one shard.
 *
 * The name is looked up for each connection, since a node may come back elsewhere. If the resolver
 * is slow or fails, the name's last addresses are used. While no address answers, another attempt
 * begins every 250 ms, at the addresses in turn (RFC 8305). With one address, that is also sooner
 * than TCP would repeat a lost packet.
 */
#pragma once

#include "broker/shard.h"
#include "env/net.h"

enum { RW_CONNECTOR_ATTEMPTS = 8 };

struct rw_connector {
    struct rw_shard *shard;
    char host[RW_NET_NAME_MAX];
    uint16_t port;
    /* May put another socket around one that connects. */
    int (*wrap)(struct rw_connector *c, struct rw_sock **sock);
    /* The events of `sock`. The first one says that it is open. */
    void (*ready)(struct rw_connector *c, unsigned events);
    /* Every address has failed, or there is none. It is closed by then. */
    void (*failed)(struct rw_connector *c, int code);

    struct rw_sock *sock; /* NULL: not open */
    bool is_connecting;

    /* connector.c's. */
    struct rw_timer timer;
    int64_t since_us; /* an older answer of the resolver is not trusted */
    bool is_confirmed;
    struct rw_net_lookup addresses;
    uint32_t failures; /* a bit for each of them */
    int code;          /* of the last failure */
    size_t n_begun, next_address;
    struct rw_connector_attempt {
        struct rw_connector *connector;
        struct rw_sock *sock;
        size_t address;
    } attempts[RW_CONNECTOR_ATTEMPTS];
};

/* Of one that is closed. failed() may be called at once. */
void rw_connector_open(struct rw_connector *c);
/* Nothing is called afterwards. */
void rw_connector_close(struct rw_connector *c);
/* Of one that is open: it was made to a remembered address, which the resolver has denied since. */
bool rw_connector_is_astray(struct rw_connector *c);
