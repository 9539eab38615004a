/* rollway dev: a broker for a developer's machine, without configuration. */
#include "cli/commands.h"
#include "cli/server_run.h"

static int run_dev(struct rw_cli *cli)
{
    return rw_server_run(cli, RW_PROFILE_DEV);
}

static const struct rw_example examples[] = {
    {"rollway dev", "a broker on localhost:9092, data in ./rollway-data"},
    {"rollway dev --data /tmp/try --set listeners=PLAINTEXT://127.0.0.1:9192",
     "use another data directory and port"},
    {NULL, NULL}};

const struct rw_command rw_cmd_dev = {
    .name = "dev",
    .operands = "[FILE]",
    .operands_complete = "file",
    .operands_max = 1,
    .summary = "run a broker for local development",
    .text =
        "Runs the same broker as `rollway server`, with defaults for development: data is stored "
        "in ./rollway-data, listeners bind to localhost only, and topics are created on first use.",
    .options = rw_server_options,
    .examples = examples,
    .local = true,
    .run = run_dev,
};
