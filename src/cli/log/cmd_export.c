/* rollway log export: the records of a log as lines of text or JSON. */
#include "cli/commands.h"

#include <inttypes.h>
#include <string.h>
#include "cli/log/common.h"
#include "cli/log/export_objects.h"
#include "cli/log/objects.h"
#include "cli/log/uncommitted.h"
#include "cli/omission.h"
#include "cli/progress_bar.h"
#include "cli/record/record_json.h"
#include "cli/times.h"
#include "lib/lib.h"
#include "log/format/checkpoint.h"
#include "log/format/close_mark.h"
#include "log/follow/refresh.h"
#include "os/machine.h"

enum { SPARE_DESCRIPTORS = 128 };

static void print_json(struct rw_buf *out, const struct rollway_record *r)
{
    struct rw_json j = rw_json_begin_object(out, 0);
    rw_json_int(&j, "offset", r->offset);
    rw_json_int(&j, "timestamp", r->timestamp_ms);
    rw_json_bytes(&j, "key", rw_slice(r->key, r->key_size));
    rw_json_bytes(&j, "value", rw_slice(r->value, r->value_size));
    rw_json_array(&j, "headers");
    for (size_t i = 0; i < r->headers_count; i++) {
        const struct rollway_header *h = &r->headers[i];
        rw_header_json(&j, rw_slice(h->key, h->key_size), rw_slice(h->value, h->value_size));
    }
    rw_json_end(&j);
    rw_json_finish(&j);
}

/* Damage is reported once, and the export goes on where intact records begin. */
static int step_over(struct rw_cli *cli, struct rollway_log *log, struct rollway_cursor *cursor)
{
    const char *text = rollway_log_error(log), *at = strstr(text, "go on at offset ");
    int64_t next = 0;
    rw_cli_fail(cli, RW_EXIT_UNHEALTHY, NULL, "%s", text);
    if (!at || sscanf(at, "go on at offset %" SCNd64, &next) != 1)
        return ROLLWAY_E_CORRUPT;
    return rollway_cursor_seek(cursor, next);
}

/* Retention has deleted the next records. Those appended after the export began, at `end`, are not
 * missed. Older ones are, and the export fails. */
static int end_overtaken(struct rw_cli *cli, int64_t offset, int64_t start, int64_t end)
{
    if (offset >= end)
        return RW_EXIT_OK;
    return rw_cli_fail(
        cli, rw_cli_exit_of(ROLLWAY_E_RANGE),
        "--offset continues after them; a higher ulimit -n keeps more segments readable",
        "offsets %" PRId64 " to %" PRId64 " were deleted during the export", offset, start - 1);
}

static int print_all(struct rw_cli *cli, struct rollway_log *log, struct rollway_cursor *cursor,
                     bool json, struct rw_uncommitted *hidden)
{
    struct rw_buf *out = rw_cli_out(cli);
    struct rollway_record r;
    struct rw_progress progress;
    int64_t limit = rw_cli_int(cli, "limit", INT64_MAX), done = 0, bytes = 0;
    const int64_t end = rollway_log_end_offset(log);
    int exit_code = RW_EXIT_OK, rc = 0;
    if (limit < 0)
        return rw_cli_usage(cli, "--limit must be a number of records: 0 or more");
    rw_progress_start(&progress, cli, "records", end - rollway_cursor_offset(cursor));
    while (done < limit && !rw_cli_interrupted() && (rc = rollway_cursor_next(cursor, &r)) != 0) {
        if (rc == ROLLWAY_E_CORRUPT) {
            exit_code = RW_EXIT_UNHEALTHY;
            rc = step_over(cli, log, cursor);
            if (!rc)
                continue;
        }
        if (rc < 0)
            break;
        if (rw_uncommitted_has(hidden, r.offset))
            continue;
        if (json) {
            print_json(out, &r);
        } else {
            rw_buf_add(out, r.value, r.value_size);
            rw_buf_add_u8(out, '\n');
        }
        done++;
        bytes += (int64_t)(r.key_size + r.value_size);
        if (rw_cli_flush_if_full(cli))
            break;
        if (done % 1000 == 0)
            rw_progress_update(&progress, done, bytes, rw_progress_now());
    }
    rw_progress_end(&progress);
    if (rc < 0) {
        const int64_t offset = rollway_cursor_offset(cursor), start = rollway_log_start_offset(log);
        const int failed =
            offset < start ? end_overtaken(cli, offset, start, end) : rw_log_cli_fail(cli, log, rc);
        exit_code = exit_code ? exit_code : failed;
    }
    return exit_code ? exit_code : rw_cli_interrupted() ? RW_EXIT_INTERRUPTED : RW_EXIT_OK;
}

/* Removing the oldest segments by hand counts as a trim, so the log opens without them. */
static void report_missing_start(struct rw_cli *cli, const struct rollway_log *log)
{
    const int64_t start = rollway_log_start_offset(log);
    if (!log->is_partition && log->saved_start < start &&
        rw_file_is_in(log->env, log->dir, RW_CLOSE_MARK_NAME))
        rw_cli_omit(cli, NULL,
                    "%s: offsets %" PRId64 " to %" PRId64
                    " are missing: its oldest segments are gone",
                    log->dir, log->saved_start, start - 1);
}

static int run_export(struct rw_cli *cli)
{
    const struct rollway_log_options options = {
        .size = sizeof(options), .read_only = 1, .must_exist = 1};
    const char *format = rw_cli_string(cli, "format", "text");
    bool json = strcmp(format, "json") == 0 || rw_cli_json(cli);
    struct rollway_cursor *cursor;
    int64_t from_ms = INT64_MIN;
    int exit_code = rw_cli_time(cli, "time", RW_POINT_OF_EXPORT, &from_ms);
    if (exit_code)
        return exit_code;
    if (!json && strcmp(format, "text") != 0)
        return rw_cli_usage(cli, "--format must be text or json");
    if (rw_objects_are_at(rw_cli_operand(cli, 0)))
        return rw_export_objects(cli, rw_cli_operand(cli, 0), from_ms, json);
    struct rollway_log *log = rw_log_cli_open(cli, rw_cli_operand(cli, 0), &options, &exit_code);
    if (!log)
        return exit_code;
    log->keeps_files = true;
    rw_log_pin_segments(log->log, rw_os_files_max() - SPARE_DESCRIPTORS);
    struct rw_uncommitted hidden = {.unstable = INT64_MAX};
    struct rw_client_err err = {0};
    int64_t from = rw_cli_int(cli, "offset", rollway_log_start_offset(log));
    int rc = RW_OK;
    if (rw_cli_has(cli, "time"))
        rc = rollway_log_find_time(log, from_ms, &from);
    if (!rc && !rw_cli_has(cli, "offset") && from == rollway_log_start_offset(log))
        report_missing_start(cli, log);
    if (!rc)
        rc = rollway_cursor_new(log, from, &cursor);
    if (rc) {
        exit_code = rw_log_cli_fail(cli, log, rc);
    } else {
        if (rw_cli_has(cli, "read-committed") &&
            rw_uncommitted_find(&hidden, rw_cli_operand(cli, 0), &err))
            exit_code = rw_cli_fail(cli, RW_EXIT_UNHEALTHY, "rollway log repair removes damage",
                                    "%s", err.text);
        else
            exit_code = print_all(cli, log, cursor, json, &hidden);
        rw_uncommitted_deinit(&hidden);
        rollway_cursor_free(cursor);
    }
    rc = rollway_log_close(log);
    return !exit_code && rc ? rw_log_cli_fail(cli, NULL, rc) : exit_code;
}

static const struct rw_option options_table[] = {
    {"format", 'f', RW_OPT_STRING, "FORMAT", "text: values; json: whole records, one per line",
     "text|json"},
    {"offset", 'o', RW_OPT_INT, "OFFSET", "start at this offset (default: the first record)", NULL},
    {"time", 0, RW_OPT_STRING, "TIME", "begin at this time: -1h, 2026-01-31, or Unix time in ms",
     NULL},
    {"read-committed", 0, RW_OPT_FLAG, NULL, "omit records of open or aborted transactions", NULL},
    {"limit", 'n', RW_OPT_INT, "N", "stop after N records", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL},
};

static const struct rw_example examples[] = {
    {"rollway log export events-0", "all values, one per line"},
    {"rollway log export -f json -o 1000 -n 10 events-0", "ten records with all their fields"},
    {NULL, NULL},
};

const struct rw_command rw_cmd_log_export = {
    .name = "log export",
    .operands = "DIR",
    .operands_complete = "dir",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "print the records of a log",
    .text = "Can be used while a broker is running. In JSON, bytes that are not UTF-8 are written "
            "as {\"base64\":\"...\"}. Corrupt batches are reported and skipped, and the exit "
            "status is then 8. DIR may also be a tiered storage object, or a partition's directory "
            "of objects copied from the bucket.",
    .options = options_table,
    .examples = examples,
    .local = true,
    .run = run_export,
};
