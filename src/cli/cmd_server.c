/* rollway server: a broker with production defaults. */
#include "cli/commands.h"
#include "cli/server_run.h"

static int run_server(struct rw_cli *cli)
{
    return rw_server_run(cli, RW_PROFILE_SERVER);
}

static const struct rw_example examples[] = {
    {"rollway server /etc/rollway/server.properties", "with a configuration file"},
    {"rollway server --set listeners=PLAINTEXT://:9192 --data /srv/rollway",
     "without a configuration file"},
    {"rollway server --config FILE --check-config", "show each setting's value and source"},
    {NULL, NULL}};

const struct rw_command rw_cmd_server = {
    .name = "server",
    .operands = "[FILE]",
    .operands_complete = "file",
    .operands_max = 1,
    .summary = "run a broker",
    .text = "Runs a broker until SIGTERM or SIGINT. Settings use Apache Kafka's names. They are "
            "read from a file (FILE or --config), then from the environment, then from --set, and "
            "later sources override earlier ones. For example, ROLLWAY_LISTENERS sets listeners; "
            "the KAFKA_ prefix also works. By default, data is stored in /var/lib/rollway and "
            "only clients on this machine can connect, to port 9092. To admit other machines, set "
            "listeners or advertised.listeners.\n\n"
            "On the first SIGTERM or SIGINT, the broker finishes requests in flight, then flushes "
            "and closes its logs. A second signal ends the process immediately, and the next start "
            "runs crash recovery. SIGHUP reloads the settings that can change at run time.\n\n"
            "GET /metrics, /livez and /readyz are served on rollway.http.listen.",
    .options = rw_server_options,
    .examples = examples,
    .local = true,
    .run = run_server,
};
