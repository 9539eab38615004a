/* Connects a command to the cluster, and turns client errors into messages and exit codes. */
#include "cli/connect.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "base/out_of_memory.h"
#include "os/dial.h"
#include "os/os.h"

int rw_cli_wide(struct rw_cli *cli, bool *ret_wide)
{
    const char *format = rw_cli_string(cli, "output", "");
    *ret_wide = strcmp(format, "wide") == 0;
    if (*ret_wide || !rw_cli_has(cli, "output"))
        return RW_EXIT_OK;
    return rw_cli_usage(cli, "--output must be wide, not '%s'; see also --json and --plain",
                        format);
}

int rw_cli_security(struct rw_cli *cli, struct rw_client_security **ret_security)
{
    const char *path = rw_cli_string(cli, "command-config", getenv("ROLLWAY_COMMAND_CONFIG"));
    struct rw_err err;
    *ret_security = NULL;
    return path && *path &&
                   rw_client_security_load(rw_os_env()->vfs, path, environ, ret_security, &err)
               ? rw_cli_fail(cli, RW_EXIT_USAGE, NULL, "%s", err.text)
               : RW_EXIT_OK;
}

const char *rw_cli_brokers(const struct rw_cli *cli, const struct rw_client_security *security,
                           const char *fallback)
{
    const char *found = getenv("ROLLWAY_BROKERS");
    if (!found || !*found)
        found = security ? rw_setting(&security->settings, "bootstrap.servers") : NULL;
    return rw_cli_string(cli, "brokers", found ? found : fallback);
}

static void tell_wait(void *cli, const char *text)
{
    rw_cli_note(cli, "%s", text);
}

static int make_cluster(struct rw_cli_client *c, int64_t timeout_ms)
{
    struct rw_cli *cli = c->cli;
    struct rw_cluster_options o;
    rw_cluster_options_init(&o);
    o.brokers = rw_cli_brokers(cli, c->security, o.brokers);
    o.connect_timeout_us = rw_cli_int(cli, "connect-timeout", o.connect_timeout_us / 1000) * 1000;
    timeout_ms = rw_cli_int(cli, "timeout", timeout_ms);
    if (o.connect_timeout_us <= 0 || timeout_ms < 0)
        return rw_cli_usage(cli, "a timeout must be more than 0");
    if (rw_cluster_check_addresses(o.brokers, &c->err) != RW_OK)
        return rw_cli_fail(cli, RW_EXIT_USAGE, c->err.hint[0] ? c->err.hint : NULL, "%s",
                           c->err.text);
    rw_assert_allocated(rw_cluster_new(rw_os_env(), &c->dialer, &o, &c->cluster));
    c->admin = (struct rw_admin){c->cluster, &c->err, tell_wait, .tell_arg = cli};
    if (timeout_ms > 0)
        c->cluster->deadline_us = rw_cluster_now(c->cluster) + timeout_ms * 1000;
    return RW_EXIT_OK;
}

int rw_cli_client_init(struct rw_cli_client *c, struct rw_cli *cli, int64_t timeout_ms)
{
    *c = (struct rw_cli_client){.cli = cli};
    rw_os_dialer_init(&c->dialer);
    c->dialer.canceled = rw_cli_should_stop;
    int rc = rw_cli_security(cli, &c->security);
    c->dialer.security = c->security;
    if (rc == RW_EXIT_OK)
        rc = make_cluster(c, timeout_ms);
    if (rc)
        rw_cli_client_deinit(c);
    return rc;
}

void rw_cli_client_deinit(struct rw_cli_client *c)
{
    rw_cluster_free(c->cluster);
    c->cluster = NULL;
    rw_client_security_free(c->security);
    c->security = NULL;
}

int rw_cli_with_client(struct rw_cli *cli, int64_t timeout_ms,
                       int (*work)(struct rw_cli *, struct rw_cli_client *, struct rw_arena *))
{
    struct rw_cli_client client;
    struct rw_arena arena;
    int rc = rw_cli_client_init(&client, cli, timeout_ms);
    rw_arena_init(&arena, 0);
    if (rc == RW_EXIT_OK)
        rc = work(cli, &client, &arena);
    rw_arena_deinit(&arena);
    rw_cli_client_deinit(&client);
    return rc;
}

int rw_cli_client_fail(struct rw_cli_client *c, int rc)
{
    if (rc == RW_E_CANCELED && rw_cli_interrupted())
        return RW_EXIT_INTERRUPTED;
    if (rc == RW_E_IO && rw_cli_stdout_failed(c->cli))
        return RW_EXIT_FAILED;
    return rw_cli_fail(c->cli, rw_cli_exit_of(rc), c->err.hint[0] ? c->err.hint : NULL, "%s",
                       c->err.text[0] ? c->err.text : rw_code_text(rc));
}

int rw_cli_client_fail_kafka(struct rw_cli_client *c, int16_t error, struct rw_str message,
                             const char *what)
{
    return rw_cli_client_fail(c, rw_client_fail_kafka(&c->err, error, message.p, message.n, what));
}

int rw_cli_exit_of_many(int n, int failed, int first)
{
    return failed == 0 ? RW_EXIT_OK : failed < n ? RW_EXIT_PARTLY : first;
}
