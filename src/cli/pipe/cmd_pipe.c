/* rollway pipe: options, start, end and summary. */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include "base/json.h"
#include "base/mem.h"
#include "cli/commands.h"
#include "cli/pipe/pipe.h"
#include "line/level.h"
#include "line/time.h"
#include "os/os.h"
#include "os/task.h"

enum { COMMIT_MS = 1000 };

/* ---- options ---- */

static int one_of(struct rw_pipe *p, const char *option, const char *const *words, int n, int *ret)
{
    const char *value = rw_cli_string(p->cli, option, NULL);
    for (int i = 0; value && i < n; i++)
        if (strcmp(value, words[i]) == 0) {
            *ret = i;
            return RW_EXIT_OK;
        }
    char list[128] = "";
    for (int i = 0; i < n; i++)
        snprintf(list + strlen(list), sizeof(list) - strlen(list), "%s%s", i ? ", " : "", words[i]);
    return value ? rw_cli_usage(p->cli, "--%s must be one of %s, not \"%s\"", option, list, value)
                 : RW_EXIT_OK;
}

static int take_output(struct rw_pipe *p)
{
    static const char *const policies[] = {"fail", "skip", "pass", "dlq"};
    int policy = p->dlq ? RW_PIPE_DLQ : RW_PIPE_FAIL;
    const char *file = rw_cli_string(p->cli, "to-file", NULL);
    p->topic = rw_cli_string(p->cli, "to-topic", NULL);
    if (file && p->topic)
        return rw_cli_usage(p->cli, "specify only one output: --to-file or --to-topic");
    p->to = file ? RW_PIPE_TO_FILE : p->topic ? RW_PIPE_TO_TOPIC : RW_PIPE_TO_STDOUT;
    if (!file && (rw_cli_has(p->cli, "rotate-size") || rw_cli_has(p->cli, "rotate-interval") ||
                  rw_cli_has(p->cli, "rotate-count") || rw_cli_has(p->cli, "rotate-compress") ||
                  rw_cli_has(p->cli, "mode") || rw_cli_has(p->cli, "owner")))
        return rw_cli_usage(p->cli, "--mode, --owner and --rotate-... require --to-file");
    const bool prints_json = rw_cli_json(p->cli) && !file && !p->topic;
    const char *format = rw_cli_string(p->cli, "format", prints_json ? "json" : "raw");
    if (!rw_pipe_format_named(format, &p->format))
        return rw_cli_usage(p->cli, "--format must be one of raw, json, logfmt, text, not \"%s\"",
                            format);
    int rc = one_of(p, "on-error", policies, 4, &policy);
    p->on_error = (enum rw_pipe_on_error)policy;
    if (rc == RW_EXIT_OK && p->on_error == RW_PIPE_DLQ && !p->dlq)
        rc = rw_cli_usage(p->cli, "--on-error dlq needs --dlq TOPIC");
    return rc;
}

static int take_parser(struct rw_pipe *p)
{
    struct rw_err err = {.text = ""};
    const char *parser = rw_cli_string(p->cli, "parse", "auto");
    if (rw_line_parser_named(parser, &p->parser))
        return RW_EXIT_OK;
    if (strncmp(parser, "pattern:", 8) != 0)
        return rw_cli_usage(p->cli,
                            "--parse must be one of auto, text, json, logfmt, syslog, access, "
                            "pattern:..., not \"%s\"",
                            parser);
    p->parser = RW_LINE_PATTERN;
    return rw_line_pattern_new(rw_str(parser + 8), &p->pattern, &err) == RW_OK
               ? RW_EXIT_OK
               : rw_cli_usage(p->cli, "--parse: %s", err.text);
}

static bool has_time_option(const struct rw_pipe *p)
{
    return rw_cli_has(p->cli, "time-field") || rw_cli_has(p->cli, "time-format") ||
           rw_cli_has(p->cli, "time-zone");
}

static bool has_level_option(const struct rw_pipe *p)
{
    return rw_cli_has(p->cli, "level-field") || rw_cli_has(p->cli, "level-scale");
}

static bool imports(const struct rw_pipe *p)
{
    return p->parses && p->topic && strcmp(p->from, "-") == 0;
}

static int check_time_options(struct rw_pipe *p)
{
    const char *format = rw_cli_string(p->cli, "time-format", NULL);
    const char *problem = format ? rw_line_time_format_problem(format) : NULL;
    if (has_time_option(p) && !imports(p))
        return rw_cli_usage(p->cli,
                            "--time-... options apply only when piping standard input to a topic");
    return problem ? rw_cli_usage(p->cli, "--time-format: %s", problem) : RW_EXIT_OK;
}

static int check_level_options(struct rw_pipe *p)
{
    struct rw_line_scale scale;
    if (has_level_option(p) && !imports(p))
        return rw_cli_usage(p->cli,
                            "--level-... options apply only when piping standard input to a topic");
    return rw_line_scale_read(rw_str(rw_cli_string(p->cli, "level-scale", "")), &scale)
               ? RW_EXIT_OK
               : rw_cli_usage(p->cli, "--level-scale is " RW_LINE_SCALE_WORDS);
}

static int take_options(struct rw_pipe *p)
{
    struct rw_err err = {.text = ""};
    const char *where = rw_cli_string(p->cli, "where", NULL);
    const char *offset = rw_cli_string(p->cli, "offset", "start");
    p->from = rw_cli_operand(p->cli, 0);
    p->dlq = rw_cli_string(p->cli, "dlq", NULL);
    p->key_field = rw_cli_string(p->cli, "key", NULL);
    p->group = rw_cli_string(p->cli, "group", NULL);
    p->by_key = rw_cli_has(p->cli, "by-key");
    p->exit_at_end = rw_cli_has(p->cli, "exit");
    p->from_end = strcmp(offset, "end") == 0;
    p->commit_ms = rw_cli_int(p->cli, "commit-interval", COMMIT_MS);
    if (!p->from_end && strcmp(offset, "start") != 0)
        return rw_cli_usage(p->cli, "--offset must be start or end, not \"%s\"", offset);
    if (p->group && strcmp(p->from, "-") == 0)
        return rw_cli_usage(p->cli, "--group is for topics: standard input has no offsets");
    if (rw_cli_has(p->cli, "checkpoint") && strcmp(p->from, "-") == 0)
        return rw_cli_usage(p->cli, "--checkpoint is for topics: standard input has no offsets");
    if (p->commit_ms < 1)
        return rw_cli_usage(p->cli, "--commit-interval must be more than 0");
    int rc = take_output(p);
    if (rc != RW_EXIT_OK)
        return rc;
    p->parses = rw_cli_has(p->cli, "parse") || where || p->format != RW_PIPE_AS_RAW ||
                p->key_field || has_time_option(p) || has_level_option(p);
    /* Blank lines before the first one: text for who wants all that there is. */
    p->in_text = !where && (p->format == RW_PIPE_AS_RAW || p->format == RW_PIPE_AS_TEXT);
    if (where && rw_pipe_filter_new(rw_str(where), &p->filter, &err) != RW_OK)
        return rw_cli_usage(p->cli, "--where: %s", err.text);
    rc = check_time_options(p);
    if (rc == RW_EXIT_OK)
        rc = check_level_options(p);
    return rc != RW_EXIT_OK ? rc : take_parser(p);
}

/* ---- the checkpoint ---- */

/* Beside the output file; else below the state directory, by what the pipe does. */
static int default_path(struct rw_pipe *p, struct rw_buf *out)
{
    char dir[RW_PIPE_PATH];
    struct rw_vfs *vfs = rw_os_env()->vfs;
    if (p->to == RW_PIPE_TO_FILE) {
        rw_buf_printf(out, "%s.checkpoint", rw_cli_string(p->cli, "to-file", ""));
        return RW_EXIT_OK;
    }
    if (rw_os_state_dir(dir, sizeof(dir)))
        return rw_cli_usage(p->cli,
                            "there is no default state directory: --checkpoint FILE is required");
    rw_buf_printf(out, "%s/pipe", dir);
    for (char *c = dir + 1; *c; c++)
        if (*c == '/') {
            *c = 0;
            (void)vfs->ops->mkdir(vfs, dir); /* what is wrong is told when the file is opened */
            *c = '/';
        }
    (void)vfs->ops->mkdir(vfs, dir);
    (void)vfs->ops->mkdir(vfs, rw_buf_cstr(out));
    rw_buf_printf(out, "/%s+%s.checkpoint", p->from,
                  p->topic ? p->topic : ""); /* no topic has a '+' */
    return RW_EXIT_OK;
}

static int open_checkpoint(struct rw_pipe *p)
{
    struct rw_err err = {.text = ""};
    struct rw_buf path;
    const char *given = rw_cli_string(p->cli, "checkpoint", NULL);
    /* What goes to standard output once is usually wanted again: no checkpoint but one that was
     * asked for. A group is one, but for files, which have to be cut back. */
    if (!given && p->to != RW_PIPE_TO_FILE && (p->group || p->to == RW_PIPE_TO_STDOUT))
        return RW_EXIT_OK;
    rw_buf_init(&path);
    int exit_code = RW_EXIT_OK;
    if (given)
        rw_buf_add_str(&path, given);
    else
        exit_code = default_path(p, &path);
    if (exit_code == RW_EXIT_OK) {
        int rc = rw_pipe_checkpoint_open(&p->checkpoint, rw_buf_cstr(&path), p->from, &err);
        if (!rc && rw_cli_has(p->cli, "to-file"))
            rc = rw_pipe_checkpoint_lock_output(&p->checkpoint,
                                                rw_cli_string(p->cli, "to-file", ""), &err);
        if (rc)
            exit_code = rw_cli_fail(p->cli, rc == RW_E_LOCKED ? RW_EXIT_EXISTS : RW_EXIT_FAILED,
                                    NULL, "%s", err.text);
    }
    rw_buf_deinit(&path);
    return exit_code;
}

/* ---- the end ---- */

static void summary(struct rw_pipe *p)
{
    if (rw_cli_json(p->cli)) {
        struct rw_buf text;
        rw_buf_init(&text);
        struct rw_json j = rw_json_begin_object(&text, 0);
        rw_json_int(&j, "read", p->read);
        rw_json_int(&j, "written", p->written);
        rw_json_int(&j, "filtered", p->filtered);
        rw_json_int(&j, "dead", p->dead);
        rw_json_int(&j, "skipped", p->skipped);
        rw_json_int(&j, "deleted", p->deleted);
        rw_json_int(&j, "renewed", p->renewed);
        rw_json_end(&j);
        fprintf(stderr, "%s\n", rw_buf_cstr(&text));
        rw_buf_deinit(&text);
        return;
    }
    if (p->dead || p->skipped || rw_cli_verbose(p->cli))
        rw_cli_note(
            p->cli,
            "%lld read, %lld written, %lld filtered out, %lld to the dead letters, %lld skipped",
            (long long)p->read, (long long)p->written, (long long)p->filtered, (long long)p->dead,
            (long long)p->skipped);
}

static int transfer(struct rw_pipe *p)
{
    bool input = strcmp(p->from, "-") == 0;
    int rc = input ? RW_EXIT_OK : open_checkpoint(p);
    if (rc == RW_EXIT_OK)
        rc = rw_pipe_output_open(p);
    if (rc == RW_EXIT_OK && imports(p))
        rc = rw_pipe_import_open(p);
    if (rc != RW_EXIT_OK)
        return rc;
    rw_progress_start(&p->progress, p->cli, "records", 0);
    p->progress.on &= p->to != RW_PIPE_TO_STDOUT;
    rc = input ? rw_pipe_read_stdin(p) : rw_pipe_read_topic(p);
    rw_progress_end(&p->progress);
    summary(p);
    return rc;
}

static int run_pipe(struct rw_cli *cli)
{
    struct rw_pipe *p = rw_zalloc(sizeof(*p));
    p->cli = cli;
    rw_line_record_init(&p->fields);
    rw_search_record_init(&p->subject.record);
    p->subject.line = &p->fields;
    rw_buf_init(&p->rendered);
    rw_buf_init(&p->pending);
    rw_pipe_checkpoint_init(&p->checkpoint);
    /* What logrotate's configurations send to have a log opened again: here it is noticed. */
    signal(SIGHUP, SIG_IGN);
    signal(SIGUSR1, SIG_IGN);
    int rc = take_options(p);
    if (rc == RW_EXIT_OK)
        rc = transfer(p);
    rw_pipe_output_close(p);
    rw_consumer_free(p->consumer);
    rw_cli_client_deinit(&p->source);
    rw_cli_client_deinit(&p->groups);
    rw_pipe_checkpoint_deinit(&p->checkpoint);
    rw_pipe_group_deinit(&p->group_offsets);
    rw_pipe_import_close(p);
    rw_search_record_deinit(&p->subject.record);
    rw_pipe_filter_free(p->filter);
    rw_line_pattern_free(p->pattern);
    rw_line_record_deinit(&p->fields);
    rw_buf_deinit(&p->rendered);
    rw_buf_deinit(&p->pending);
    rw_free(p->ends);
    rw_free(p);
    return rc;
}

static const struct rw_option options[] = {
    {"to-file", 0, RW_OPT_STRING, "FILE", "write lines to this file", "file"},
    {"to-topic", 0, RW_OPT_STRING, "TOPIC", "write records to this topic", "topic"},
    {"parse", 0, RW_OPT_STRING, "FORMAT",
     "input format: auto, text, json, logfmt, syslog, access, pattern:... (default auto)",
     "auto|text|json|logfmt|syslog|access"},
    {"time-zone", 0, RW_OPT_STRING, "ZONE",
     "time zone for timestamps without one, e.g. Europe/Berlin or +02:00", NULL},
    {"time-field", 0, RW_OPT_STRING, "FIELD", "the field that contains a line's timestamp", NULL},
    {"time-format", 0, RW_OPT_STRING, "FORMAT", "timestamp format, e.g. '%d/%m/%Y %H:%M:%S'", NULL},
    {"level-field", 0, RW_OPT_STRING, "FIELD", "the field that contains a line's level", NULL},
    {"level-scale", 0, RW_OPT_STRING, "SCALE",
     "what numeric levels mean, e.g. syslog, python or 0:debug,1:info,2:warn", NULL},
    {"where", 'w', RW_OPT_STRING, "EXPRESSION", "only lines that match this expression: see --help",
     NULL},
    {"format", 'f', RW_OPT_STRING, "FORMAT",
     "output format: raw (unchanged), json, logfmt or text (only the message); default raw",
     "raw|json|logfmt|text"},
    {"offset", 'o', RW_OPT_STRING, "OFFSET",
     "where to begin without a checkpoint: start or end (default start)", "start|end"},
    {"exit", 'e', RW_OPT_FLAG, NULL, "exit at the current end of the partitions", NULL},
    {"checkpoint", 0, RW_OPT_STRING, "FILE",
     "where progress is stored (default FILE.checkpoint, or in the state directory)", "file"},
    {"group", 'g', RW_OPT_STRING, "GROUP",
     "also commit offsets to this consumer group, and resume from them if there is no checkpoint",
     NULL},
    {"commit-interval", 0, RW_OPT_DURATION, "TIME",
     "make the output durable and store progress this often (default 1s)", NULL},
    {"on-error", 0, RW_OPT_STRING, "POLICY",
     "how to handle unparsable lines: fail, skip, pass or dlq (default fail, or dlq with --dlq)",
     "fail|skip|pass|dlq"},
    {"dlq", 0, RW_OPT_STRING, "TOPIC", "the dead-letter topic", "topic"},
    {"key", 'k', RW_OPT_STRING, "FIELD", "use this field as the key of output records", NULL},
    {"by-key", 0, RW_OPT_FLAG, NULL, "partition by key instead of by source partition", NULL},
    {"compression", 'z', RW_OPT_STRING, "CODEC",
     "compression of output records: none, gzip, snappy, lz4 or zstd (default none)",
     "none|gzip|snappy|lz4|zstd"},
    {"rotate-size", 0, RW_OPT_STRING, "SIZE", "rotate the file before it exceeds this size", NULL},
    {"rotate-interval", 0, RW_OPT_STRING, "TIME", "rotate the file at this interval, e.g. 1h",
     NULL},
    {"rotate-count", 0, RW_OPT_STRING, "N", "keep this many rotated files", NULL},
    {"rotate-compress", 0, RW_OPT_STRING, "CODEC", "compress rotated files: gzip or zstd",
     "gzip|zstd"},
    {"mode", 0, RW_OPT_STRING, "OCTAL",
     "permissions of new files (default: same as the previous file, initially 0640)", NULL},
    {"owner", 0, RW_OPT_STRING, "USER:GROUP",
     "owner of new files (default: same as the previous file)", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway pipe app-logs --to-file /var/log/all/app.log --rotate-size 100MiB --rotate-compress "
     "zstd",
     "write a topic to rotated files"},
    {"rollway pipe app-logs -w 'customer = acme' --to-topic acme-export --dlq app-logs.dlq",
     "copy matching records to another topic"},
    {"rollway pipe - --parse syslog -f json --to-topic logs </var/log/syslog",
     "write a file to a topic as JSON; to follow files, use rollway collect"},
    {"rollway pipe app-logs -e -w 'path =~ \"^/api/\" and status >= 500' -f logfmt",
     "print matching lines"},
    {NULL, NULL}};

const struct rw_command rw_cmd_pipe = {
    .name = "pipe",
    .operands = "TOPIC|-",
    .operands_complete = "topic",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "copy, filter and convert lines between topics, files and pipes",
    .text =
        "Reads records, parses them if necessary, and writes those that match --where. The command "
        "runs until it is stopped. With --exit, it stops at the current end of the input.\n\n"
        "Order is preserved within each partition. Records from one source partition go to one "
        "destination partition with their key, headers and timestamp, unless --by-key or --key is "
        "given. A record that the target's retention would soon delete gets the current time. When "
        "standard input is parsed into a topic, each record gets the timestamp found "
        "in its line, and long lines that a container runtime has split are joined.\n\n"
        "Progress is saved in a checkpoint after the output is durable. Files receive each record "
        "exactly once, even after a kill or power failure: output written after the checkpoint is "
        "truncated and written again. Topics receive each record at least once. Standard output "
        "has a checkpoint only with --checkpoint. With --group, offsets are also committed to a "
        "consumer group, if the brokers support groups. For output to a topic or standard output, "
        "these offsets are enough to resume. If records were deleted before the pipe read them, it "
        "copies the rest and exits with status 7.\n\n"
        "An expression (--where) compares fields: = != < <= > >= (numbers as numbers, levels by "
        "rank), ~ (contains), =~ (regular expression), and a field name alone (the field exists). "
        "Combine conditions with and, or, not and parentheses. Quote values that are not a single "
        "word:\n\n"
        "    level >= warn and (service = api or path =~ \"^/v[12]/\")\n"
        "    not message ~ \"health check\" and user.id = 42\n\n"
        "The fields level, time and message also match their common aliases (lvl, severity, ts, "
        "msg), including in a line that a container runtime or syslog daemon has wrapped. a.b is "
        "the member b of the object a. Headers are fields too, as in a search.\n\n"
        "A pattern (--parse pattern:...) is text with <fields>; <_> is discarded:\n\n"
        "    <ip> - - [<time>] \"<method> <path> <_>\" <status> <bytes>\n\n"
        "--on-error decides what happens to a line that cannot be parsed: fail stops the command "
        "without losing data, skip drops the line, and pass writes it unchanged. dlq writes it "
        "unchanged to the --dlq topic, with the headers rollway.dlq.reason, .code (parse_error, "
        "no_value, too_large), .topic, .partition, .offset and .time. `rollway dlq` shows and "
        "replays these records.",
    .options = options,
    .examples = examples,
    .run = run_pipe,
};
