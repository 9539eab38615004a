/* rollway collect: options and output. */
#include <ctype.h>
#include <signal.h>
#include "base/human.h"
#include "base/json.h"
#include "collect/engine/collector.h"
#include "cli/commands.h"
#include "cli/connect.h"
#include "cli/metrics_server.h"
#include "cli/table.h"
#include "collect/labels.h"
#include "meta/decide.h"
#include "os/task.h"

enum { SPOOL_BYTES = 1 << 30, SPOOL_BYTES_MIN = 4 << 20 };

/* ---- options ---- */

static int take_state(struct rw_cli *cli, struct rw_collect_options *o)
{
    char home[sizeof(o->state)];
    const char *given = rw_cli_string(cli, "state", NULL);
    o->topic = rw_cli_string(cli, "topic", "logs");
    const char *problem = rw_topic_name_problem(rw_str(o->topic));
    if (problem)
        return rw_cli_usage(cli, "--topic: %s", problem);
    if (!given && rw_os_state_dir(home, sizeof(home)))
        return rw_cli_usage(cli, "there is no default state directory: --state DIR is required");
    const int n = given ? snprintf(o->state, sizeof(o->state), "%s", given)
                        : snprintf(o->state, sizeof(o->state), "%s/collect/%s", home, o->topic);
    if (n <= 0 || (size_t)n >= sizeof(o->state))
        return rw_cli_usage(cli, "--state must be a path of 1 to %zu bytes", sizeof(o->state) - 1);
    return RW_EXIT_OK;
}

static int take_pattern(struct rw_cli *cli, struct rw_buf *patterns, const char *given,
                        bool excludes)
{
    if (!*given || !strcmp(given, "-"))
        return rw_cli_usage(cli, "\"%s\" is not a file name; `rollway pipe -` reads standard input",
                            given);
    const int rc = rw_collect_add_pattern(patterns, given, excludes);
    return rc ? rw_cli_fail(cli, RW_EXIT_FAILED, NULL, "%s: %s", given, rw_code_text(rc))
              : RW_EXIT_OK;
}

static int take_sources(struct rw_cli *cli, struct rw_collect_options *o)
{
    int rc = RW_EXIT_OK;
    o->reads_journal = rw_cli_has(cli, "journal");
    o->journal_folder = rw_cli_string(cli, "journal", NULL);
    if (rw_cli_operand_count(cli) == 0 && !o->reads_journal)
        return rw_cli_usage(cli, "nothing to collect: specify files, directories or --journal");
    for (int i = 0; i < rw_cli_operand_count(cli) && rc == RW_EXIT_OK; i++)
        rc = take_pattern(cli, &o->patterns, rw_cli_operand(cli, i), false);
    for (int i = 0; i < rw_cli_count(cli, "exclude") && rc == RW_EXIT_OK; i++)
        rc = take_pattern(cli, &o->patterns, rw_cli_list(cli, "exclude", i), true);
    for (int i = 0; i < rw_cli_count(cli, "text") && rc == RW_EXIT_OK; i++)
        rc = take_pattern(cli, &o->text_patterns, rw_cli_list(cli, "text", i), true);
    return rc;
}

static int take_output(struct rw_cli *cli, struct rw_collect_options *o)
{
    const char *codec = rw_cli_string(cli, "compression", "zstd");
    if (!rw_codec_parse(codec, &o->codec))
        return rw_cli_usage(
            cli, "--compression must be none, gzip, snappy, lz4 or zstd, not \"%s\"", codec);
    o->spool_bytes_max = rw_cli_int(cli, "spool-size", SPOOL_BYTES);
    if (o->spool_bytes_max < SPOOL_BYTES_MIN)
        return rw_cli_usage(cli, "--spool-size must be at least 4MiB");
    o->timeout_ms = rw_cli_int(cli, "timeout", RW_CLI_TIMEOUT_MS);
    if (o->timeout_ms <= 0 || o->timeout_ms > INT32_MAX)
        return rw_cli_usage(cli, "--timeout must be more than 0, and at most 24d");
    const int rc = rw_cli_security(cli, &o->security);
    struct rw_cluster_options defaults;
    rw_cluster_options_init(&defaults);
    o->brokers = rw_cli_brokers(cli, o->security, defaults.brokers);
    return rc;
}

static bool is_label_name(struct rw_str name)
{
    for (int32_t i = 0; i < name.n; i++)
        if (!isalnum((unsigned char)name.p[i]) && name.p[i] != '_')
            return false;
    return name.n > 0 && !isdigit((unsigned char)name.p[0]) && name.p[0] != '_';
}

static int take_labels(struct rw_cli *cli, struct rw_buf *labels)
{
    for (int i = 0; i < rw_cli_count(cli, "label"); i++) {
        const char *given = rw_cli_list(cli, "label", i), *value = strchr(given, '=');
        const struct rw_str name = {given, value ? (int32_t)(value - given) : 0};
        if (!value || !value[1] || !is_label_name(name))
            return rw_cli_usage(cli, "--label must look like env=prod, not \"%s\"", given);
        rw_collect_add_label(labels, name, rw_str(value + 1));
    }
    return labels->failed ? rw_cli_out_of_memory(cli) : RW_EXIT_OK;
}

/* ---- output ---- */

struct output {
    struct rw_cli *cli;
    struct rw_metrics_server *server;
};

static void print_note(void *output, const char *text)
{
    rw_cli_note(((struct output *)output)->cli, "%s", text);
}

static void publish_metrics(void *output, struct rw_buf take_text)
{
    rw_metrics_server_update(((struct output *)output)->server, take_text);
}

static int print_failure(struct rw_cli *cli, int rc, const struct rw_collect_err *err)
{
    if (rc == RW_E_CANCELED && rw_cli_interrupted())
        return RW_EXIT_INTERRUPTED;
    return rw_cli_fail(cli, rw_cli_exit_of(rc), err->hint[0] ? err->hint : NULL, "%s",
                       err->text[0] ? err->text : rw_code_text(rc));
}

static void print_json(struct rw_cli *cli, const struct rw_collector *c)
{
    const char *topic;
    const int64_t waiting = rw_collector_spooled_lines(c, &topic);
    struct rw_collect_lag row;
    struct rw_json j = rw_json_begin_object(rw_cli_out(cli), 2);
    rw_json_cstr(&j, "topic", topic);
    rw_json_known(&j, "spool_lines", waiting);
    rw_json_array(&j, "logs");
    for (size_t at = 0; rw_collector_next_lag(c, &at, &row);) {
        rw_json_object(&j, NULL);
        rw_json_cstr(&j, "filename", row.label);
        rw_json_uint(&j, "behind_bytes", row.behind);
        rw_json_int(&j, "behind_files", row.files);
        rw_json_cstr(&j, "problem", row.problem);
        rw_json_end(&j);
    }
    rw_json_end(&j);
    rw_json_finish(&j);
}

static void print_table(struct rw_cli *cli, const struct rw_collector *c)
{
    struct rw_table table;
    struct rw_collect_lag row;
    char bytes[RW_HUMAN_SIZE];
    rw_table_init(&table, (const char *const[]){"LOG", ">BEHIND", ">IN FILES", "PROBLEM", NULL});
    for (size_t at = 0; rw_collector_next_lag(c, &at, &row);) {
        rw_table_cell(&table, "%s", row.label);
        if (rw_cli_plain(cli))
            rw_table_cell(&table, "%llu", (unsigned long long)row.behind);
        else
            rw_table_cell(&table, "%s", rw_human_bytes(bytes, row.behind));
        rw_table_cell(&table, "%d", row.files);
        rw_table_cell(&table, "%s", row.problem ? row.problem : "-");
    }
    rw_cli_print_table(cli, &table);
    rw_table_deinit(&table);
    const char *topic;
    const int64_t waiting = rw_collector_spooled_lines(c, &topic);
    if (rw_cli_flush(cli) == RW_OK && waiting >= 0)
        rw_cli_note(cli, "%lld lines wait in the spool for topic %s", (long long)waiting, topic);
}

/* ---- start and end ---- */

static int show_status(struct rw_cli *cli, const struct rw_collect_options *o)
{
    static const char *const others[] = {"journal",     "exclude",     "label",     "exit",
                                         "metrics",     "spool-size",  "time-zone", "time-field",
                                         "time-format", "compression", "text",      "level-field",
                                         "level-scale"};
    struct rw_collector *c;
    bool has_other = rw_cli_operand_count(cli) > 0;
    for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++)
        has_other |= rw_cli_has(cli, others[i]);
    if (has_other)
        return rw_cli_usage(cli, "--status takes only the collector's --topic or --state");
    const int rc = rw_collector_open(o, &c);
    if (rc)
        return print_failure(cli, rc, o->err);
    (rw_cli_json(cli) ? print_json : print_table)(cli, c);
    rw_collector_close(c);
    return RW_EXIT_OK;
}

static int collect(struct rw_cli *cli, struct rw_collect_options *o, struct output *out)
{
    struct rw_collector *c;
    struct rw_cli_client client = {0};
    bool is_partial = false;
    int exit_code = take_sources(cli, o);
    if (exit_code || (exit_code = take_output(cli, o)) ||
        (exit_code = take_labels(cli, &o->labels)))
        return exit_code;
    int rc = rw_collector_open(o, &c);
    if (rc)
        return rc == RW_E_INVAL ? rw_cli_usage(cli, "%s", o->err->text)
                                : print_failure(cli, rc, o->err);
    if (o->metrics)
        exit_code = rw_metrics_server_open(cli, rw_cli_string(cli, "metrics", NULL), &out->server);
    if (exit_code == RW_EXIT_OK)
        exit_code = rw_cli_client_init(&client, cli, 0);
    if (exit_code == RW_EXIT_OK && (rc = rw_collector_run(c, client.cluster, &is_partial)))
        exit_code = print_failure(cli, rc, o->err);
    rw_metrics_server_close(out->server);
    rw_collector_close(c);
    rw_cli_client_deinit(&client);
    return is_partial ? RW_EXIT_PARTLY : exit_code;
}

static int run_collect(struct rw_cli *cli)
{
    struct rw_collect_err err = {0};
    struct output out = {.cli = cli};
    struct rw_collect_options o = {.time_field = rw_cli_string(cli, "time-field", ""),
                                   .time_format = rw_cli_string(cli, "time-format", NULL),
                                   .time_zone = rw_cli_string(cli, "time-zone", ""),
                                   .level_field = rw_cli_string(cli, "level-field", ""),
                                   .level_scale = rw_cli_string(cli, "level-scale", ""),
                                   .exits = rw_cli_has(cli, "exit"),
                                   .only_looks = rw_cli_has(cli, "status"),
                                   .err = &err,
                                   .note = print_note,
                                   .should_stop = rw_cli_should_stop,
                                   .metrics = rw_cli_has(cli, "metrics") ? publish_metrics : NULL,
                                   .arg = &out};
    /* logrotate's configurations send the first two. The third comes of asking for writers. */
    (void)signal(SIGHUP, SIG_IGN);
    (void)signal(SIGUSR1, SIG_IGN);
    (void)signal(SIGIO, SIG_IGN);
    int rc = take_state(cli, &o);
    if (rc == RW_EXIT_OK)
        rc = o.only_looks ? show_status(cli, &o) : collect(cli, &o, &out);
    rw_client_security_free(o.security);
    rw_buf_deinit(&o.patterns);
    rw_buf_deinit(&o.text_patterns);
    rw_buf_deinit(&o.labels);
    return rc;
}

static const struct rw_option options[] = {
    {"topic", 't', RW_OPT_STRING, "TOPIC", "the destination topic (default logs)", "topic"},
    {"journal", 0, RW_OPT_OPTIONAL, "DIR", "also read the systemd journal, or the journal in DIR",
     "dir"},
    {"exclude", 0, RW_OPT_LIST, "PATTERN",
     "skip these directories, and these files with their rotated copies", "file"},
    {"text", 0, RW_OPT_LIST, "PATTERN", "read these files even if they look binary", "file"},
    {"label", 'l', RW_OPT_LIST, "NAME=VALUE", "a label for every line", NULL},
    {"state", 0, RW_OPT_STRING, "DIR",
     "the directory for read positions and the spool (default collect/TOPIC in the state "
     "directory)",
     "dir"},
    {"spool-size", 0, RW_OPT_BYTES, "SIZE",
     "maximum size of the disk spool for unsent lines (default 1GiB)", NULL},
    {"time-zone", 0, RW_OPT_STRING, "ZONE",
     "time zone for timestamps without one, e.g. Europe/Berlin or +02:00 (default: the host's)",
     NULL},
    {"time-field", 0, RW_OPT_STRING, "FIELD", "the field that contains a line's timestamp", NULL},
    {"time-format", 0, RW_OPT_STRING, "FORMAT", "timestamp format, e.g. '%d/%m/%Y %H:%M:%S'", NULL},
    {"level-field", 0, RW_OPT_STRING, "FIELD", "the field that contains a line's level", NULL},
    {"level-scale", 0, RW_OPT_STRING, "SCALE",
     "what numeric levels mean, e.g. syslog, python or 0:debug,1:info,2:warn", NULL},
    {"compression", 'z', RW_OPT_STRING, "CODEC", "none, gzip, snappy, lz4 or zstd (default zstd)",
     "none|gzip|snappy|lz4|zstd"},
    {"metrics", 0, RW_OPT_STRING, "HOST:PORT",
     "serve Prometheus metrics (GET /metrics) at this address", NULL},
    {"exit", 'e', RW_OPT_FLAG, NULL, "exit when the broker has acknowledged all existing lines",
     NULL},
    {"status", 0, RW_OPT_FLAG, NULL, "show the collector's lag for each log, then exit", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway collect '/var/log/nginx/*.log' /var/log/pods --journal --topic logs",
     "a host's files, pods and journal"},
    {"rollway collect /var/lib/docker/containers --label env=prod", "Docker's containers"},
    {"rollway collect --status", "show the lag for each log"},
    {NULL, NULL}};

const struct rw_command rw_cmd_collect = {
    .name = "collect",
    .operands = "[FILE|DIR|PATTERN...]",
    .operands_complete = "file",
    .operands_max = -1,
    .summary = "follow log files and the journal, and store each line once",
    .text = "Reads files from the beginning and follows them through rotation, compression and "
            "truncation, even if these happen while the collector is stopped. A directory includes "
            "all files below it. Quote a pattern so that it also matches files created later; ** "
            "matches any number of directories.\n\n"
            "Timestamps and levels are parsed from the lines, and the labels host and filename are "
            "added. Lines from the kubelet's and Docker's log directories are also labelled with "
            "pod and container names.\n\n"
            "Lines are buffered in a spool on disk until a broker acknowledges them. The read "
            "positions are committed together with the spool, so no line is lost or duplicated if "
            "the collector is killed or a broker is unavailable. Reading pauses while the spool is "
            "full.\n\n"
            "--timeout limits each request. With --exit, it also limits how long the collector "
            "waits for a broker that accepts no lines.",
    .options = options,
    .examples = examples,
    .run = run_collect,
};
