/* rollway collect: options, start and end. */
#include <signal.h>
#include "base/mem.h"
#include "cli/collect/collect.h"
#include "cli/commands.h"
#include "cli/metrics_server.h"
#include "meta/decide.h"
#include "os/machine.h"
#include "os/socket_out.h"
#include "os/task.h"

enum {
    SPOOL_BYTES = 1 << 30,
    SPOOL_BYTES_MIN = 4 << 20,
    OTHER_FILES = 128, /* descriptors for the spool, folders and connections */
    BREAKER_FAILURES = 5,
    RETRY_MAX_US = 3000000
};

/* A broker's defaults, until it has told better. */
static const struct rw_collect_rules usual_rules = {.retention_ms = 7 * 86400000LL,
                                                    .before_max_ms = INT64_MAX,
                                                    .after_max_ms = 3600000,
                                                    .batch_bytes_max = 1000000};

/* ---- options ---- */

static int take_state(struct rw_collector *c)
{
    char home[sizeof(c->state)];
    const char *given = rw_cli_string(c->cli, "state", NULL);
    c->topic = rw_cli_string(c->cli, "topic", "logs");
    const char *problem = rw_topic_name_problem(rw_str(c->topic));
    if (problem)
        return rw_cli_usage(c->cli, "--topic: %s", problem);
    if (!given && rw_os_state_dir(home, sizeof(home)))
        return rw_cli_usage(c->cli, "there is no default state directory: --state DIR is required");
    const int n = given ? snprintf(c->state, sizeof(c->state), "%s", given)
                        : snprintf(c->state, sizeof(c->state), "%s/collect/%s", home, c->topic);
    if (n <= 0 || (size_t)n >= sizeof(c->state))
        return rw_cli_usage(c->cli, "--state must be a path of 1 to %zu bytes",
                            sizeof(c->state) - 1);
    return RW_EXIT_OK;
}

static int take_pattern(struct rw_collector *c, struct rw_buf *patterns, const char *given,
                        bool excludes)
{
    if (!*given || !strcmp(given, "-"))
        return rw_cli_usage(
            c->cli, "\"%s\" is not a file name; `rollway pipe -` reads standard input", given);
    const int rc = rw_collect_add_pattern(patterns, given, excludes);
    return rc ? rw_cli_fail(c->cli, RW_EXIT_FAILED, NULL, "%s: %s", given, rw_code_text(rc))
              : RW_EXIT_OK;
}

static int take_sources(struct rw_collector *c)
{
    int rc = RW_EXIT_OK;
    c->journal.is_wanted = rw_cli_has(c->cli, "journal");
    c->journal.folder = rw_cli_string(c->cli, "journal", NULL);
    if (rw_cli_operand_count(c->cli) == 0 && !c->journal.is_wanted)
        return rw_cli_usage(c->cli, "nothing to collect: specify files, directories or --journal");
    for (int i = 0; i < rw_cli_operand_count(c->cli) && rc == RW_EXIT_OK; i++)
        rc = take_pattern(c, &c->patterns, rw_cli_operand(c->cli, i), false);
    for (int i = 0; i < rw_cli_count(c->cli, "exclude") && rc == RW_EXIT_OK; i++)
        rc = take_pattern(c, &c->patterns, rw_cli_list(c->cli, "exclude", i), true);
    for (int i = 0; i < rw_cli_count(c->cli, "text") && rc == RW_EXIT_OK; i++)
        rc = take_pattern(c, &c->text_patterns, rw_cli_list(c->cli, "text", i), true);
    return rc;
}

static void tell_of_shipping(void *cli, const char *words)
{
    rw_cli_note(cli, "%s", words);
}

/* The shipper's thread has a login of its own. A host's lines keep to one partition while it
 * lives. */
static int take_output(struct rw_collector *c, struct rw_client_security **ret_security)
{
    struct rw_collect_store *s = &c->store;
    const char *codec = rw_cli_string(c->cli, "compression", "zstd");
    if (!rw_codec_parse(codec, &s->builder.codec))
        return rw_cli_usage(
            c->cli, "--compression must be none, gzip, snappy, lz4 or zstd, not \"%s\"", codec);
    s->builder.level = s->builder.codec == RW_CODEC_ZSTD ? 1 : RW_LEVEL_DEFAULT;
    rw_builder_reset(&s->builder, 0);
    s->spool_bytes_max = rw_cli_int(c->cli, "spool-size", SPOOL_BYTES);
    if (s->spool_bytes_max < SPOOL_BYTES_MIN)
        return rw_cli_usage(c->cli, "--spool-size must be at least 4MiB");
    const int64_t timeout_ms = rw_cli_int(c->cli, "timeout", RW_CLI_TIMEOUT_MS);
    if (timeout_ms <= 0 || timeout_ms > INT32_MAX)
        return rw_cli_usage(c->cli, "--timeout must be more than 0, and at most 24d");
    const int rc = rw_cli_security(c->cli, ret_security);
    s->ship = (struct rw_lg_ship_options){.client_id = "rollway-collect",
                                          .security = *ret_security,
                                          .target = RW_LG_BY_THREAD,
                                          .acks = -1,
                                          .request_timeout_us = timeout_ms * 1000,
                                          .breaker_failures = BREAKER_FAILURES,
                                          .retry_max_us = RETRY_MAX_US,
                                          .keeps_dead_letters = true,
                                          .creates_no_topic = true,
                                          .report = tell_of_shipping,
                                          .report_arg = c->cli};
    struct rw_cluster_options defaults;
    rw_cluster_options_init(&defaults);
    snprintf(s->ship.service, sizeof(s->ship.service), "%.63s", c->host);
    if ((size_t)snprintf(s->ship.brokers, sizeof(s->ship.brokers), "%s",
                         rw_cli_brokers(c->cli, *ret_security, defaults.brokers)) >=
        sizeof(s->ship.brokers))
        return rw_cli_usage(c->cli, "--brokers is too long: a few bootstrap brokers are enough");
    return rc;
}

/* ---- start and end ---- */

static int show_status(struct rw_collector *c)
{
    static const char *const others[] = {"journal",     "exclude",     "label",     "exit",
                                         "metrics",     "spool-size",  "time-zone", "time-field",
                                         "time-format", "compression", "text"};
    bool has_other = rw_cli_operand_count(c->cli) > 0;
    for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++)
        has_other |= rw_cli_has(c->cli, others[i]);
    if (has_other)
        return rw_cli_usage(c->cli, "--status takes only the collector's --topic or --state");
    c->only_looks = true;
    c->now_ms = rw_os_mono_ns() / 1000000;
    const int rc = rw_collect_load_state(c);
    if (rc != RW_EXIT_OK)
        return rc;
    (void)rw_collect_scan(c);
    if (c->failure)
        return rw_cli_out_of_memory(c->cli);
    rw_collect_print_status(c);
    return RW_EXIT_OK;
}

static int collect(struct rw_collector *c, struct rw_client_security **ret_security)
{
    const char *metrics = rw_cli_string(c->cli, "metrics", NULL);
    c->exits = rw_cli_has(c->cli, "exit");
    c->open_max = rw_os_files_max() - OTHER_FILES;
    c->now_ms = rw_os_mono_ns() / 1000000;
    rw_os_host_name(c->host, sizeof(c->host));
    int rc = take_sources(c);
    if (rc == RW_EXIT_OK)
        rc = take_output(c, ret_security);
    if (rc == RW_EXIT_OK)
        rc = rw_collect_feed_open(c);
    if (rc == RW_EXIT_OK)
        rc = rw_collect_lock_state(c);
    if (rc == RW_EXIT_OK && metrics)
        rc = rw_metrics_server_open(c->cli, metrics, &c->server);
    if (rc == RW_EXIT_OK)
        rc = rw_collect_load_state(c);
    if (rc == RW_EXIT_OK)
        rc = rw_collect_open_spool(c);
    if (rc == RW_EXIT_OK && !c->exits)
        rw_collect_watch_open(c);
    return rc == RW_EXIT_OK ? rw_collect_run(c) : rc;
}

static int run_collect(struct rw_cli *cli)
{
    struct rw_client_security *security = NULL;
    struct rw_collector *c = rw_zalloc(sizeof(*c));
    if (!c)
        return rw_cli_out_of_memory(cli);
    c->cli = cli;
    c->rules = usual_rules;
    c->watch.fd = -1;
    rw_builder_init(&c->store.builder);
    /* logrotate's configurations send the first two. The third comes of asking for writers. */
    (void)signal(SIGHUP, SIG_IGN);
    (void)signal(SIGUSR1, SIG_IGN);
    (void)signal(SIGIO, SIG_IGN);
    int rc = take_state(c);
    if (rc == RW_EXIT_OK)
        rc = rw_cli_has(cli, "status") ? show_status(c) : collect(c, &security);
    rw_metrics_server_close(c->server);
    rw_collect_topic_close(c);
    rw_collect_journal_close(c);
    rw_collect_watch_close(c);
    rw_collect_free_trails(c);
    rw_collect_close_store(c);
    rw_collect_lines_deinit(&c->lines);
    rw_collect_jobs_free(c->jobs);
    rw_client_security_free(security);
    rw_map_deinit(&c->told);
    rw_buf_deinit(&c->patterns);
    rw_buf_deinit(&c->earlier_patterns);
    rw_buf_deinit(&c->text_patterns);
    rw_buf_deinit(&c->labels);
    rw_buf_deinit(&c->bytes);
    rw_free(c);
    return rc;
}

static const struct rw_option options[] = {
    {"topic", 't', RW_OPT_STRING, "TOPIC", "the destination topic (default logs)", "topic"},
    {"journal", 0, RW_OPT_OPTIONAL, "DIR", "also read the systemd journal, or the journal in DIR",
     "dir"},
    {"exclude", 0, RW_OPT_LIST, "PATTERN", "skip these files and directories", "file"},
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
