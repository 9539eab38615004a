/*
 * A node's place in a cluster: its roles, where the controllers are, and which listener the other
 * brokers use.
 *
 *   process.roles       controller listener   the node is
 *   unset               not opened            a cluster of its own
 *   broker,controller   none                  the same
 *   broker,controller   one                   a broker and a controller of a cluster
 *   controller          one                   a controller of other brokers
 *   broker              not opened            a broker of the controllers that it is told of
 */
#include <strings.h>
#include "base/units.h"
#include "config/config_private.h"

bool rw_config_has_roles(const struct rw_config *c)
{
    const char *roles = rw_config_text(c, "process.roles");
    return roles && *roles;
}

void rw_config_roles(struct rw_config *c)
{
    const char *roles = rw_config_text(c, "process.roles");
    c->broker.is_broker = !rw_config_has_roles(c) || strstr(roles, "broker");
    c->broker.is_controller = !rw_config_has_roles(c) || strstr(roles, "controller");
}

/* "host:port", or "id@host:port". */
static bool parse_voter(const char *p, const char *end, bool with_id, struct rw_voter *ret_voter)
{
    const char *at = memchr(p, '@', (size_t)(end - p));
    struct rw_endpoint e = {0};
    int64_t id = -1;
    if (with_id != (at != NULL))
        return false;
    if (at && (!rw_units_parse_int((struct rw_str){p, (int32_t)(at - p)}, &id) || id < 0 ||
               id > INT32_MAX))
        return false;
    if (!rw_config_parse_address(at ? at + 1 : p, end, &e) || strpbrk(e.host, "/ "))
        return false;
    *ret_voter = (struct rw_voter){.id = (int32_t)id, .port = e.port};
    memcpy(ret_voter->host, e.host, sizeof(e.host));
    return true;
}

static int parse_voters(struct rw_broker_config *b, const char *key, const char *text, bool with_id,
                        struct rw_err *ret_err)
{
    b->n_voters = 0;
    for (const char *p = text; *p; p += *p == ',') {
        const char *end = p + strcspn(p, ",");
        if (b->n_voters == RW_VOTERS_MAX)
            return rw_err_set(ret_err, RW_E_INVAL, "%s: more than %d controllers", key,
                              RW_VOTERS_MAX);
        if (!parse_voter(p, end, with_id, &b->voters[b->n_voters++]))
            return rw_err_set(ret_err, RW_E_INVAL, "%s: '%.*s' is not %shost:port", key,
                              (int)(end - p), p, with_id ? "id@" : "");
        p = end;
    }
    return RW_OK;
}

static int check_voters(const struct rw_broker_config *b, struct rw_err *ret_err)
{
    enum { VOTERS_MAX = 9 };
    bool is_named = false;
    for (size_t i = 0; i < b->n_voters; i++) {
        is_named |= b->voters[i].id == b->node_id;
        for (size_t k = 0; k < i; k++)
            if (b->voters[k].id == b->voters[i].id)
                return rw_err_set(ret_err, RW_E_INVAL,
                                  "controller.quorum.voters names node %d twice", b->voters[i].id);
    }
    if (b->n_voters > VOTERS_MAX)
        return rw_err_set(ret_err, RW_E_INVAL, "controller.quorum.voters: more than %d voters",
                          VOTERS_MAX);
    if (is_named)
        return RW_OK;
    return rw_err_set(ret_err, RW_E_INVAL,
                      "controller.quorum.voters does not name node %d, so it needs "
                      "process.roles=broker; or, to become a voter later, "
                      "controller.quorum.bootstrap.servers instead",
                      b->node_id);
}

static bool is_loopback_name(const char *host)
{
    return strcmp(host, "localhost") == 0 || strcmp(host, "127.0.0.1") == 0;
}

static bool is_own_address(const struct rw_broker_config *b, const struct rw_voter *v)
{
    for (size_t i = 0; i < 2 * b->n_listeners; i++) {
        const struct rw_endpoint *e = i % 2 ? &b->advertised[i / 2] : &b->listeners[i / 2];
        if (b->listeners[i / 2].kind == RW_LISTENER_CONTROLLER && e->port == v->port &&
            (strcasecmp(e->host, v->host) == 0 ||
             (is_loopback_name(v->host) && (is_loopback_name(e->host) || rw_endpoint_is_any(e)))))
            return true;
    }
    return false;
}

static int find_controllers(struct rw_config *c, struct rw_err *ret_err)
{
    struct rw_broker_config *b = &c->broker;
    const bool with_id = *rw_config_text(c, "controller.quorum.voters");
    const char *key = with_id ? "controller.quorum.voters" : "controller.quorum.bootstrap.servers";
    const char *text = rw_config_text(c, key);
    if (!rw_config_has_roles(c))
        return *text ? rw_config_note(c, rw_arena_printf(&c->arena,
                                                         "%s has no effect without process.roles: "
                                                         "this node is a cluster of its own",
                                                         key))
                     : RW_OK;
    int rc = parse_voters(b, key, text, with_id, ret_err);
    if (rc)
        return rc;
    if (!b->is_controller && b->n_voters == 0)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "process.roles=broker needs controllers: name them in "
                          "controller.quorum.bootstrap.servers=HOST:PORT, or leave process.roles "
                          "out for a single node");
    if (with_id && b->is_controller)
        return check_voters(b, ret_err);
    for (size_t i = 0; !b->is_controller && i < b->n_voters; i++)
        if (b->voters[i].id == b->node_id)
            return rw_err_set(ret_err, RW_E_INVAL,
                              "node.id %d is a controller's in %s: each node needs its own",
                              b->node_id, key);
    return RW_OK;
}

/* Else brokers would talk in another way than the operator believes. */
static int check_peer_protocol(const struct rw_config *c, struct rw_err *ret_err)
{
    static const char key[] = "security.inter.broker.protocol";
    const char *protocol = rw_config_text(c, key);
    const char *name = rw_config_text(c, "inter.broker.listener.name");
    bool is_there = false;
    for (size_t i = 0; i < c->broker.n_listeners; i++)
        is_there |= strcasecmp(c->broker.listeners[i].name, protocol) == 0;
    if (strcmp(protocol, "PLAINTEXT") == 0 || !c->broker.is_broker ||
        (is_there && (!name || !*name || strcasecmp(name, protocol) == 0)))
        return RW_OK;
    return rw_err_set(ret_err, RW_E_INVAL,
                      "%s: %s=%s needs a listener of that name, and no other in "
                      "inter.broker.listener.name",
                      rw_config_origin(c, rw_config_find(RW_SCOPE_BROKER, rw_str(key))), key,
                      protocol);
}

static int choose_peer_listener(struct rw_config *c, struct rw_err *ret_err)
{
    struct rw_broker_config *b = &c->broker;
    const char *name = rw_config_text(c, "inter.broker.listener.name");
    const char *protocol = rw_config_text(c, "security.inter.broker.protocol");
    const bool named = name && *name;
    bool found = false;
    for (size_t i = 0; i < b->n_listeners; i++)
        if (b->listeners[i].kind != RW_LISTENER_CONTROLLER &&
            strcasecmp(b->listeners[i].name, named ? name : protocol) == 0) {
            b->peer_listener = i;
            found = true;
        }
    if (named && !found)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "inter.broker.listener.name is %s, which is none of this broker's "
                          "listeners for clients or brokers",
                          name);
    b->listeners[b->peer_listener].kind = RW_LISTENER_BROKERS;
    return RW_OK;
}

/* Else it would register as localhost, where brokers on other machines find only themselves. */
static int check_reachable(const struct rw_config *c, struct rw_err *ret_err)
{
    const struct rw_broker_config *b = &c->broker;
    if (c->profile != RW_PROFILE_SERVER || rw_config_is_set(c, "listeners") || b->is_advertised[0])
        return RW_OK;
    for (size_t i = 0; i < b->n_voters; i++)
        if (!rw_host_is_loopback(b->voters[i].host))
            return rw_err_set(ret_err, RW_E_INVAL,
                              "this broker would listen only on localhost, but its controller is "
                              "on %s: set listeners, for example to PLAINTEXT://:9092",
                              b->voters[i].host);
    return RW_OK;
}

/* It outlasts a stall of three seconds: docs/internals/design/failover.md */
static void choose_session(struct rw_config *c)
{
    enum { HEARTBEATS = 6, SESSION_MIN_MS = 4500 };
    struct rw_broker_config *b = &c->broker;
    const int64_t ms = HEARTBEATS * b->heartbeat_ms;
    b->is_session_set = rw_config_is_set(c, "broker.session.timeout.ms");
    b->short_session_ms = b->is_session_set || ms > b->session_ms ? b->session_ms
                          : ms > SESSION_MIN_MS                   ? ms
                                                                  : SESSION_MIN_MS;
}

/* Brokers with such settings would each be a cluster of its own. A single Apache Kafka must lower
 * the offsets' replication factor from 3, and seldom has an id above 1 or several ZooKeepers. */
static int refuse_zookeeper_cluster(const struct rw_config *c, struct rw_err *ret_err)
{
    const struct rw_broker_config *b = &c->broker;
    const char *connect = rw_config_text(c, "zookeeper.connect");
    if (!connect || !*connect || b->is_clustered)
        return RW_OK;
    if (b->node_id <= 1 && !strchr(connect, ',') &&
        strcmp(rw_config_text(c, "offsets.topic.replication.factor"), "1") == 0 &&
        (!rw_config_is_set(c, "default.replication.factor") || b->default_replication_factor == 1))
        return RW_OK;
    return rw_err_set(
        ret_err, RW_E_INVAL,
        "these settings may be meant for several brokers, which cannot find each other by "
        "zookeeper.connect. For a cluster, set process.roles and "
        "controller.quorum.voters on each; for a single broker, remove "
        "zookeeper.connect");
}

int rw_config_cluster(struct rw_config *c, struct rw_err *ret_err)
{
    struct rw_broker_config *b = &c->broker;
    choose_session(c);
    int rc = rw_config_mistaken(c, find_controllers(c, ret_err), ret_err);
    if (rc || b->n_listeners == 0)
        return rc;
    b->is_clustered =
        !b->is_controller || b->listeners[b->n_listeners - 1].kind == RW_LISTENER_CONTROLLER;
    b->founds_cluster = b->is_controller && b->n_voters <= 1 &&
                        (!b->is_clustered || b->n_voters == 0 || b->voters[0].id >= 0 ||
                         is_own_address(b, &b->voters[0]));
    if (!b->is_clustered && !b->founds_cluster)
        return rw_config_mistaken(
            c,
            rw_err_set(ret_err, RW_E_INVAL,
                       "one of several controllers needs a listener of "
                       "controller.listener.names, by which the others reach it"),
            ret_err);
    rc = rw_config_mistaken(c, refuse_zookeeper_cluster(c, ret_err), ret_err);
    if (rc == RW_OK)
        rc = rw_config_mistaken(c, check_peer_protocol(c, ret_err), ret_err);
    if (rc == RW_OK && b->is_clustered && b->is_broker)
        rc = rw_config_mistaken(c, choose_peer_listener(c, ret_err), ret_err);
    if (rc == RW_OK && !b->is_controller)
        rc = rw_config_mistaken(c, check_reachable(c, ret_err), ret_err);
    for (size_t i = 0; i < b->n_listeners; i++)
        b->advertised[i].kind = b->listeners[i].kind;
    return rc;
}
