/*
 * rollway metrics: what Prometheus and Grafana want to know of Rollway. The files are those of
 * deploy/, put into the program when it is built (tools/embed.py).
 */
#include <string.h>
#include "cli/commands.h"

extern const char rw_file_rollway_broker_json[], rw_file_rollway_logger_json[],
    rw_file_rollway_alerts_yml[];

static int run_dashboard(struct rw_cli *cli)
{
    const char *what = rw_cli_operand_count(cli) ? rw_cli_operand(cli, 0) : "broker";
    const char *file = strcmp(what, "broker") == 0   ? rw_file_rollway_broker_json
                       : strcmp(what, "logger") == 0 ? rw_file_rollway_logger_json
                                                     : NULL;
    if (!file)
        return rw_cli_usage(cli, "no dashboard for \"%s\": broker or logger", what);
    rw_buf_add_str(rw_cli_out(cli), file);
    return RW_EXIT_OK;
}

static int run_alerts(struct rw_cli *cli)
{
    rw_buf_add_str(rw_cli_out(cli), rw_file_rollway_alerts_yml);
    return RW_EXIT_OK;
}

static const struct rw_example dashboard_examples[] = {
    {"rollway metrics dashboard > rollway.json", "a file for Grafana: Dashboards, New, Import"},
    {"rollway metrics dashboard logger",
     "the dashboard for programs that log with librollway-logger"},
    {NULL, NULL}};

const struct rw_command rw_cmd_metrics_dashboard = {
    .name = "metrics dashboard",
    .operands = "[broker|logger]",
    .operands_complete = "broker|logger",
    .operands_max = 1,
    .summary = "print a dashboard for Grafana",
    .text = "The dashboard works with any Prometheus server that scrapes the brokers. It has "
            "selectors for the data source, the brokers and the topics.",
    .examples = dashboard_examples,
    .local = true,
    .run = run_dashboard,
};

static const struct rw_example alerts_examples[] = {
    {"rollway metrics alerts > rollway-alerts.yml", "a file for rule_files of prometheus.yml"},
    {NULL, NULL}};

const struct rw_command rw_cmd_metrics_alerts = {
    .name = "metrics alerts",
    .summary = "print alert rules for Prometheus",
    .text = "The rules cover brokers and programs that log with librollway-logger. Each alert "
            "describes how to respond.",
    .examples = alerts_examples,
    .local = true,
    .prints_text = true,
    .run = run_alerts,
};
