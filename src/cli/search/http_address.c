/*
 * See http_address.h.
 *
 *   the first broker that responds               the HTTP address
 *   reports its port                             that port, on the host that was dialed
 *   the same, behind a port mapping              its advertised URL, or as above with a warning
 *   responds in HTTP                             the address that was dialed
 *   has HTTP turned off                          an error
 *   does not report its port                     an error
 *   none: connection refused, not on port 9092   an error
 *   none, for any other reason                   the default port, with a warning
 *
 * The last row serves users who may use HTTP only, by a token or through a firewall.
 */
#include "cli/search/http_address.h"

#include "admin/nodes.h"
#include "base/order.h"
#include "cli/connect.h"
#include "config/config.h"

enum { DEFAULT_KAFKA_PORT = 9092 };

static void warn_of_guess(struct rw_cli_client *c, const struct rw_web_call *call, const char *why)
{
    if (rw_cli_brokers(c->cli, c->security, NULL))
        rw_cli_note(c->cli, "warning: assuming HTTP port %u on %s (set --url to be sure): %s",
                    call->port, call->host, why);
}

/* A URL with a path belongs to a proxy for browsers. TLS is never given up. */
static bool take_advertised(const char *url, struct rw_web_call *call)
{
    struct rw_web_call to = {.port = strncmp(url, "https:", 6) == 0 ? 443 : 80};
    const char *path = rw_web_take_address(&to, url);
    if (!path || (*path && strcmp(path, "/") != 0) || (call->is_secure && !to.is_secure))
        return false;
    if (!rw_host_is_loopback(to.host)) /* which means the machine that maps the ports */
        memcpy(call->host, to.host, sizeof(call->host));
    call->port = to.port;
    call->is_secure = to.is_secure;
    return true;
}

static int take_response(struct rw_cli_client *c, const struct rw_describe_cluster_response *m,
                         uint16_t dialed_port, struct rw_arena *arena, struct rw_web_call *call)
{
    if (m->http_port == 0)
        return rw_client_fail(&c->err, RW_E_REFUSED, "the broker at %s:%u has HTTP turned off",
                              call->host, dialed_port);
    if (m->http_port < 0 || m->http_port > UINT16_MAX)
        return rw_client_fail(&c->err, RW_E_REFUSED,
                              "the broker at %s:%u reports no HTTP port, so it is Apache Kafka or "
                              "older than Rollway 0.6.0: set --url",
                              call->host, dialed_port);
    call->port = (uint16_t)m->http_port;
    call->is_secure |= m->http_is_secure;
    if (m->listener_port == dialed_port)
        return RW_OK;
    const char *url =
        m->http_advertised_url.n > 0 ? rw_arena_cstr(arena, m->http_advertised_url) : NULL;
    if (!url || !take_advertised(url, call))
        warn_of_guess(c, call, "the broker is behind a port mapping");
    return RW_OK;
}

static int ask_broker(struct rw_cli_client *c, const char *host, uint16_t port,
                      struct rw_arena *arena, void **ret_response)
{
    const struct rw_cluster *cluster = c->cluster;
    /* Half of --timeout is left for the next broker, or for the default port. */
    const int64_t timeout_us =
        rw_min(cluster->options.connect_timeout_us, rw_cluster_request_us(cluster) / 2);
    struct rw_client_conn *conn = NULL;
    int rc = rw_conn_open(cluster->env, &c->dialer, host, port, cluster->options.client_id,
                          timeout_us, &conn, &c->err);
    if (!rc)
        rc = rw_admin_ask_over(conn, rw_build_describe_cluster(arena, RW_WITH_HTTP), timeout_us,
                               ret_response, &c->err);
    rw_conn_close(conn);
    return rc;
}

static int ask_brokers(struct rw_cli_client *c, struct rw_arena *arena, struct rw_web_call *call)
{
    bool may_guess = false;
    for (const char *rest = c->cluster->options.brokers; *rest;) {
        char host[sizeof(call->host)];
        uint16_t port;
        void *response = NULL;
        int rc = rw_cluster_next_address(&rest, host, &port, &c->err);
        if (rc)
            return rc;
        rc = ask_broker(c, host, port, arena, &response);
        if (rc == RW_E_CANCELED)
            return rc;
        const bool is_http = rc == RW_E_CORRUPT && strstr(c->err.text, "as an HTTP server");
        if (is_http)
            call->port = port;
        if (!rc || is_http) {
            (void)snprintf(call->host, sizeof(call->host), "%s", host);
            return is_http ? RW_OK : take_response(c, response, port, arena, call);
        }
        may_guess |= rc != RW_E_REFUSED || port == DEFAULT_KAFKA_PORT;
    }
    if (!may_guess)
        return RW_E_REFUSED;
    warn_of_guess(c, call, c->err.text);
    return RW_OK;
}

int rw_cli_find_http(struct rw_cli *cli, struct rw_web_call *call, struct rw_err *ret_err)
{
    struct rw_cli_client c;
    struct rw_arena arena = {0};
    if (rw_cli_client_init(&c, cli, 0))
        return rw_err_set(ret_err, RW_E_INVAL, "cannot ask the broker for its HTTP port");
    const int rc = ask_brokers(&c, &arena, call);
    if (rc)
        rw_err_set(ret_err, rc, "%s", c.err.text);
    rw_arena_deinit(&arena);
    rw_cli_client_deinit(&c);
    return rc;
}
