/*
 * rollway metrics scrape. Without a cluster to ask, it prints the file of deploy/. Otherwise it
 * asks each broker for its HTTP port, and takes the CA and the credentials from --command-config.
 * The output names the file of a secret, and never contains one.
 */
#include "cli/commands.h"

#include "admin/nodes.h"
#include "base/json.h"
#include "cli/connect.h"
#include "cli/omission.h"
#include "log/format/path.h"
#include "os/os.h"
#include "tls/web.h"

#define DEFAULT_PASSWORD_FILE "rollway-password"
enum { RESPONSE_US = 5000000 };

extern const char rw_file_prometheus_yml[];

/* A JSON string is a YAML scalar, whatever the text contains. */
static void put_value(struct rw_buf *out, const char *prefix, const char *value)
{
    rw_buf_add_str(out, prefix);
    rw_json_quote(out, value, strlen(value));
    rw_buf_add_u8(out, '\n');
}

/* ---- TLS and credentials ---- */

static bool is_pem(const char *path)
{
    struct rw_buf text = {0};
    struct rw_err err;
    const bool is = rw_small_file_read(rw_os_env()->vfs, path, &text, &err) == RW_OK &&
                    strstr(rw_buf_cstr(&text), "-----BEGIN ") &&
                    !strstr(rw_buf_cstr(&text), "ENCRYPTED");
    rw_buf_deinit(&text);
    return is;
}

/* Prometheus reads only unencrypted PEM files, and resolves paths from its own directory. */
static void put_store(struct rw_cli_client *c, const char *prefix, const char *const keys[3])
{
    struct rw_path path;
    for (int i = 0; i < 3; i++) {
        const char *value = rw_setting(&c->security->settings, keys[i]);
        if (!value)
            continue;
        if (is_pem(value) && rw_os_real_path(value, path.s, sizeof(path.s)) == RW_OK)
            put_value(rw_cli_out(c->cli), prefix, path.s);
        else
            rw_cli_omit(c->cli, "convert it, and name the new file under tls_config",
                        "%s is omitted, because Prometheus needs an unencrypted PEM file", keys[i]);
        return;
    }
}

static void put_tls(struct rw_cli_client *c)
{
    static const char *const ca[] = {"ssl.truststore.location", "ssl.ca.location",
                                     "ssl.truststore.certificates"};
    static const char *const certificate[] = {"ssl.keystore.location", "ssl.certificate.location",
                                              "ssl.keystore.certificate.chain"};
    static const char *const key[] = {"ssl.keystore.location", "ssl.key.location",
                                      "ssl.keystore.key"};
    rw_buf_add_str(rw_cli_out(c->cli), "    scheme: https\n");
    if (!c->security)
        return;
    rw_buf_add_str(rw_cli_out(c->cli), "    tls_config:\n");
    put_store(c, "      ca_file: ", ca);
    put_store(c, "      cert_file: ", certificate);
    put_store(c, "      key_file: ", key);
}

static void put_credentials(struct rw_cli_client *c)
{
    const struct rw_sasl_login *login =
        c->security && c->security->logs_in ? &c->security->login : NULL;
    const char *user = rw_cli_string(c->cli, "user", login ? login->user : NULL);
    const char *file = rw_cli_string(c->cli, "password-file", DEFAULT_PASSWORD_FILE);
    struct rw_buf *out = rw_cli_out(c->cli);
    if (!user)
        return;
    if (login && login->token_url && !rw_cli_has(c->cli, "user")) {
        put_value(out, "    oauth2:\n      client_id: ", user);
        put_value(out, "      client_secret_file: ", file);
        put_value(out, "      token_url: ", login->token_url);
        if (login->scope)
            put_value(out, "      scopes:\n        - ", login->scope);
    } else {
        put_value(out, "    basic_auth:\n      username: ", user);
        put_value(out, "      password_file: ", file);
    }
    rw_cli_note(c->cli, "put the password of %s into %s%s; the user needs Describe on the cluster",
                user, file, *file == '/' ? "" : ", next to the configuration");
}

/* ---- targets ---- */

/* NULL: the broker is reported as omitted. */
static const struct rw_describe_cluster_response *ask_for_http(
    struct rw_cli_client *c, const struct rw_describe_cluster_response_broker *b,
    struct rw_arena *arena)
{
    void *response = NULL;
    const int rc =
        b->is_fenced ? RW_OK
                     : rw_admin_ask_once(&c->admin, b->broker_id,
                                         rw_build_describe_cluster(arena, RW_WITH_HTTP), &response);
    const struct rw_describe_cluster_response *m = rc ? NULL : response;
    if (m && m->http_port > 0)
        return m;
    rw_cli_omit(c->cli, "add its address to the targets", "broker %d is omitted: %s", b->broker_id,
                rc                  ? c->err.text
                : !m                ? "it is down or fenced"
                : m->http_port == 0 ? "it has HTTP turned off"
                                    : "it does not report an HTTP port");
    return NULL;
}

static int print_for_cluster(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    struct rw_buf *out = rw_cli_out(cli);
    void *response;
    c->cluster->options.request_timeout_us = RESPONSE_US;
    const int rc =
        rw_admin_demand(&c->admin, RW_ANY_NODE, rw_build_describe_cluster(arena, RW_WITH_FENCED),
                        "the brokers", &response);
    if (rc)
        return rw_cli_client_fail(c, rc);
    const struct rw_describe_cluster_response *all = response;
    const char *from = strstr(rw_file_prometheus_yml, "global:");
    rw_buf_add(out, from, (size_t)(strstr(from, "      - targets:") - from));
    bool has_tls = false, *is_plain = rw_admin_rows(arena, all->n_brokers, sizeof(bool));
    const char **targets = (const char **)rw_admin_rows(arena, all->n_brokers, sizeof(char *));
    for (int32_t i = 0; i < all->n_brokers; i++) {
        const struct rw_describe_cluster_response_broker *b = &all->brokers[i];
        const struct rw_describe_cluster_response *m = ask_for_http(c, b, arena);
        if (!m)
            continue;
        const char *host = rw_arena_cstr(arena, b->host);
        targets[i] =
            rw_arena_printf(arena, strchr(host, ':') ? "[%s]:%d" : "%s:%d", host, m->http_port);
        is_plain[i] = !m->http_is_secure;
        has_tls |= m->http_is_secure;
    }
    for (int32_t i = 0; i < all->n_brokers; i++) {
        if (targets[i])
            put_value(out, "      - targets:\n          - ", targets[i]);
        if (has_tls && is_plain[i])
            rw_buf_add_str(out, "        labels: {__scheme__: http}\n");
    }
    if (has_tls)
        put_tls(c);
    put_credentials(c);
    return RW_EXIT_OK;
}

static int run_scrape(struct rw_cli *cli)
{
    struct rw_client_security *security = NULL;
    const int rc = rw_cli_security(cli, &security);
    const bool has_cluster = security || rw_cli_has(cli, "brokers") || rw_cli_has(cli, "user");
    rw_client_security_free(security);
    if (rc || has_cluster)
        return rc ? rc : rw_cli_with_client(cli, RW_CLI_TIMEOUT_MS, print_for_cluster);
    if (rw_cli_has(cli, "password-file"))
        return rw_cli_usage(cli, "--password-file needs --user or --command-config");
    rw_buf_add_str(rw_cli_out(cli), rw_file_prometheus_yml);
    return RW_EXIT_OK;
}

static const struct rw_option options[] = {
    {"user", 0, RW_OPT_STRING, "NAME",
     "the user that Prometheus authenticates as (default: that of --command-config)", NULL},
    {"password-file", 0, RW_OPT_STRING, "FILE",
     "where Prometheus reads the password (default " DEFAULT_PASSWORD_FILE ")", "file"},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway metrics scrape > prometheus.yml", "a configuration for prometheus --config.file"},
    {"rollway metrics scrape --command-config admin.properties --user prometheus",
     "all brokers of a secured cluster"},
    {NULL, NULL}};

const struct rw_command rw_cmd_metrics_scrape = {
    .name = "metrics scrape",
    .summary = "print a configuration for Prometheus that scrapes the brokers",
    .text = "With --brokers, --command-config or --user, the command asks the cluster for each "
            "broker's HTTP port, and adds the TLS settings and credentials that Prometheus needs. "
            "It never prints a password, but names the file from which Prometheus reads it. "
            "Otherwise the configuration is for one broker with default settings on this "
            "machine.\n\n"
            "The configuration expects the alert rules in rollway-alerts.yml in the same "
            "directory. To extend an existing Prometheus configuration, copy the scrape_configs "
            "section.",
    .options = options,
    .examples = examples,
    .prints_text = true,
    .run = run_scrape,
};
