/* rollway log ship: copies an embedded log to a topic, exactly once. */
#include "cli/commands.h"

#include <inttypes.h>
#include <time.h>
#include <string.h>
#include "base/crc32c.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/units.h"
#include "cli/log/common.h"
#include "cli/omission.h"
#include "cli/ship/shipment.h"
#include "log/format/reader_name.h"
#include "os/os.h"

#define NAME_PREFIX "ship-"

enum { COMMIT_US = 100 * 1000 }; /* within a backlog, where the progress has each round anyway */

/* ---- shipping ---- */

static void skip_deleted_records(struct rw_shipment *s)
{
    const int64_t low = rw_ship_progress_low(&s->progress);
    const int64_t start = rollway_log_start_offset(s->source.log);
    if (start <= low)
        return;
    rw_cli_omit(s->cli, "keep the log's records until this reader has committed them",
                "%s: offsets %" PRId64 " to %" PRId64
                " were deleted before the broker had acknowledged them; continuing at %" PRId64,
                s->dir, low, start - 1, start);
    rw_ship_progress_raise(&s->progress, start);
}

static int ship_round(struct rw_shipment *s, int64_t end)
{
    int rc = rw_ship_connect(s);
    if (!rc) /* an outage may have taken long */
        rc = rw_ship_source_refresh(s);
    if (!rc)
        rc = rw_ship_check_fence(s);
    if (rc)
        return rc;
    const bool was_in_doubt = rw_ship_progress_is_in_doubt(&s->progress);
    skip_deleted_records(s);
    const bool is_retry = rw_ship_progress_is_in_doubt(&s->progress);
    if (is_retry != was_in_doubt) /* a new round needs a producer id of its own */
        return RW_OK;
    rc = rw_ship_round_fill(s, is_retry ? rw_ship_progress_high(&s->progress)
                                        : rw_min(end, s->source.synced));
    if (rc == RW_E_RANGE) /* the next round finds out whether it was trimmed or truncated */
        return rw_ship_source_refresh(s);
    if (!rc)
        rc = rw_ship_save(s);
    return rc ? rc : rw_ship_deliver(s, is_retry);
}

static int refresh(struct rw_shipment *s)
{
    int rc = rw_ship_check_fence(s);
    if (!rc)
        rc = rw_ship_source_refresh(s);
    if (rc || rollway_log_end_offset(s->source.log) >= rw_ship_progress_high(&s->progress))
        return rc;
    return rw_client_fail(&s->err, RW_E_FENCED, "%s has become shorter", s->dir);
}

/* Until the log is shipped up to `end`, or as far as it goes by then. */
static int ship_rounds(struct rw_shipment *s, int64_t end)
{
    struct rw_clock *clock = rw_os_env()->clock;
    int64_t committed_us = rw_mono_us(clock);
    int rc = rw_ship_resume(s);
    if (!rc) /* a wrong destination is reported even if there is nothing to ship */
        rc = rw_ship_connect(s);
    while (!rc && (rc = rw_cli_interrupted() ? RW_E_CANCELED : refresh(s)) == RW_OK) {
        const int64_t low = rw_ship_progress_low(&s->progress);
        const bool is_in_doubt = rw_ship_progress_is_in_doubt(&s->progress);
        if (!s->follows && !is_in_doubt &&
            low >= rw_min(end, rollway_log_end_offset(s->source.log)))
            return rw_ship_commit(s);
        if (rw_mono_us(clock) >= s->delivery.shipper.cluster->deadline_us)
            return rw_client_fail(&s->err, RW_E_TIMEOUT, "the timeout expired");
        const bool has_work = is_in_doubt || low < s->source.synced;
        if (!has_work || rw_mono_us(clock) - committed_us >= COMMIT_US) {
            rc = rw_ship_commit(s);
            committed_us = rw_mono_us(clock);
        }
        if (!rc)
            rc = has_work ? ship_round(s, end) : rw_ship_source_wait(s);
        if (rc == RW_E_RANGE && !has_work) /* the log has changed, as the next refresh will see */
            rc = RW_OK;
    }
    return rc;
}

/* Whatever has ended the command, what the broker has acknowledged is no longer in doubt. If the
 * log was truncated meanwhile, the next process finds that out. */
static int wind_up(struct rw_shipment *s, int code)
{
    const struct rw_client_err first = s->err;
    int rc = rw_ship_commit(s);
    if (!rc)
        rc = rw_ship_save(s);
    if (rc && rc != RW_E_FENCED && (!code || code == RW_E_CANCELED))
        return rc;
    s->err = first;
    return code;
}

static void print_result(struct rw_shipment *s)
{
    if (!rw_cli_json(s->cli)) {
        rw_cli_note(s->cli, "%s: records shipped to %s: %" PRId64 "; committed offset: %" PRId64,
                    s->dir, s->topic, s->shipped, s->progress.committed);
        return;
    }
    struct rw_json j = rw_json_begin_object(rw_cli_out(s->cli), 0);
    rw_json_cstr(&j, "log", s->dir);
    rw_json_cstr(&j, "topic", s->topic);
    rw_json_cstr(&j, "reader", s->reader);
    rw_json_int(&j, "shipped", s->shipped);
    rw_json_int(&j, "committed_offset", s->progress.committed);
    rw_json_finish(&j);
}

static int ship_log(struct rw_shipment *s, struct rw_cli_client *client)
{
    const int64_t end = s->follows ? INT64_MAX : rollway_log_end_offset(s->source.log);
    int rc = rw_ship_reader_load(s);
    if (rc)
        return rc;
    rw_ship_delivery_init(s, client);
    do
        rc = ship_rounds(s, end);
    while (rc == RW_E_FENCED && !s->exit_code);
    if (s->is_resumed)
        rc = wind_up(s, rc);
    rw_ship_delivery_deinit(&s->delivery);
    if (rc == RW_E_CANCELED && s->follows) /* a signal is its normal end */
        rc = RW_OK;
    if (!rc)
        print_result(s);
    return rc;
}

/* ---- changing the reader ---- */

static int reset_reader(struct rw_shipment *s, const char *to)
{
    struct rollway_log *log = s->source.log;
    int64_t offset = rollway_log_start_offset(log);
    int rc = RW_OK;
    if (strcmp(to, "committed") == 0) {
        rc = rw_ship_log_result(s, rollway_log_committed(log, s->reader, &offset));
    } else if (strcmp(to, "end") == 0) {
        offset = rollway_log_end_offset(log);
    } else if (strcmp(to, "start") != 0 && !rw_units_parse_int(rw_str(to), &offset)) {
        s->exit_code = RW_EXIT_USAGE;
        rc = rw_client_fail(&s->err, RW_E_INVAL,
                            "--reset-to must be start, committed, end or an offset");
    }
    if (!rc)
        rc = rw_ship_reader_reset(s, offset);
    if (!rc && rw_cli_json(s->cli))
        rw_log_answer(s->cli, s->dir, "committed_offset", offset);
    else if (!rc)
        rw_cli_note(s->cli, "%s: reader %s will continue at offset %" PRId64, s->dir, s->reader,
                    offset);
    return rc;
}

static int forget_reader(struct rw_shipment *s)
{
    int64_t offset = -1;
    const int found = rollway_log_committed(s->source.log, s->reader, &offset);
    const int rc = rw_ship_reader_forget(s);
    if (!rc && found == RW_E_NOT_FOUND)
        return rw_client_fail(&s->err, found, "%s has no reader %s", s->dir, s->reader);
    if (!rc && rw_cli_json(s->cli))
        rw_log_answer(s->cli, s->dir, "committed_offset", offset);
    else if (!rc)
        rw_cli_note(s->cli, "%s: reader %s is deleted", s->dir, s->reader);
    return rc;
}

/* ---- the command ---- */

static void name_reader(const char *topic, char ret_name[RW_READER_BYTES_MAX + 1])
{
    enum { SIZE = RW_READER_BYTES_MAX + 1, KEPT = SIZE - sizeof(NAME_PREFIX "-12345678") };
    if (snprintf(ret_name, SIZE, NAME_PREFIX "%s", topic) >= SIZE)
        snprintf(ret_name, SIZE, NAME_PREFIX "%.*s-%08" PRIx32, (int)KEPT, topic,
                 rw_crc32c(0, topic, strlen(topic)));
}

static int read_options(struct rw_shipment *s)
{
    struct rw_cli *cli = s->cli;
    const char *on_error = rw_cli_string(cli, "on-error", "fail");
    s->follows = rw_cli_has(cli, "follow");
    s->renews_timestamps = rw_cli_has(cli, "renew-timestamps");
    s->skips_bad_records = strcmp(on_error, "skip") == 0;
    if (!*s->topic || strlen(s->topic) >= RW_LG_TOPIC || s->topic[rw_reader_span(s->topic)])
        return rw_cli_usage(cli, "a topic's name has 1 to 249 letters, digits, '.', '_' or '-'");
    if (!s->skips_bad_records && strcmp(on_error, "fail") != 0)
        return rw_cli_usage(cli, "--on-error must be fail or skip");
    if (!rw_codec_parse(rw_cli_string(cli, "compression", "none"), &s->codec))
        return rw_cli_usage(cli, "--compression must be none, gzip, snappy, lz4 or zstd");
    if (rw_cli_has(cli, "reset-to") && rw_cli_has(cli, "forget"))
        return rw_cli_usage(cli, "give --reset-to or --forget, not both");
    return RW_EXIT_OK;
}

static int report_failure(struct rw_shipment *s, int code)
{
    if (code == RW_E_CANCELED)
        return RW_EXIT_INTERRUPTED;
    const int exit_code = code == RW_E_CORRUPT ? RW_EXIT_UNHEALTHY : rw_cli_exit_of(code);
    return rw_cli_fail(s->cli, s->exit_code ? s->exit_code : exit_code,
                       s->err.hint[0] ? s->err.hint : NULL, "%s", s->err.text);
}

/* A service manager may start this command before the program that creates the log. */
static void wait_for_log(struct rw_shipment *s, const struct rollway_log_options *options)
{
    for (bool has_told = false;
         rollway_log_open(s->dir, options, &s->source.log) == RW_E_NOT_FOUND &&
         !rw_cli_interrupted();
         has_told = true) {
        if (!has_told)
            rw_cli_note(s->cli, "%s holds no log yet; waiting for it", s->dir);
        nanosleep(&(struct timespec){.tv_nsec = 100000000}, NULL);
    }
}

static int run_ship(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const struct rollway_log_options options = {.size = sizeof(options), .read_only = 1};
    char name[RW_READER_BYTES_MAX + 1];
    struct rw_shipment s = {.cli = cli,
                            .dir = rw_cli_operand(cli, 0),
                            .topic = rw_cli_operand(cli, 1),
                            .reader = rw_cli_string(cli, "reader", name)};
    (void)arena;
    name_reader(s.topic, name);
    int exit_code = read_options(&s);
    if (!exit_code && s.follows)
        wait_for_log(&s, &options);
    if (!exit_code && !s.source.log && !rw_cli_interrupted())
        s.source.log = rw_log_cli_open(cli, s.dir, &options, &exit_code);
    if (!s.source.log)
        return exit_code;
    int rc = rw_ship_reader_lock(&s);
    if (!rc)
        rc = rw_cli_has(cli, "forget")     ? forget_reader(&s)
             : rw_cli_has(cli, "reset-to") ? reset_reader(&s, rw_cli_string(cli, "reset-to", ""))
                                           : ship_log(&s, client);
    rw_ship_round_deinit(&s.round);
    rw_free(s.progress.partitions);
    rw_file_close(s.file.file);
    rollway_cursor_free(s.source.cursor);
    const int closed = rollway_log_close(s.source.log);
    if (rc)
        return report_failure(&s, rc);
    return closed ? rw_log_cli_fail(cli, NULL, closed) : RW_EXIT_OK;
}

static const struct rw_option options_table[] = {
    {"follow", 'f', RW_OPT_FLAG, NULL, "keep shipping new records, and wait out outages", NULL},
    {"reader", 0, RW_OPT_STRING, "NAME", "the name of the log's reader (default ship-TOPIC)", NULL},
    {"compression", 'z', RW_OPT_STRING, "CODEC", "none, gzip, snappy, lz4 or zstd (default none)",
     "none|gzip|snappy|lz4|zstd"},
    {"on-error", 0, RW_OPT_STRING, "POLICY",
     "for corrupt or rejected records: fail (default) or skip", "fail|skip"},
    {"renew-timestamps", 0, RW_OPT_FLAG, NULL,
     "give the current time to records that would soon expire", NULL},
    {"reset-to", 0, RW_OPT_STRING, "OFFSET", "only move the reader; also start, committed or end",
     "start|committed|end"},
    {"forget", 0, RW_OPT_FLAG, NULL, "only delete the reader", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL},
};

static const struct rw_example examples[] = {
    {"rollway log ship outbox orders", "ship the records that have not been shipped yet"},
    {"rollway log ship outbox orders --follow", "keep shipping until SIGTERM"},
    {"rollway log ship outbox orders --reader standby -b standby:9092", "to a second cluster"},
    {NULL, NULL},
};

const struct rw_command rw_cmd_log_ship = {
    .name = "log ship",
    .operands = "DIR TOPIC",
    .operands_complete = "dir",
    .operands_min = 2,
    .operands_max = 2,
    .summary = "copy an embedded log to a topic, exactly once",
    .text =
        "DIR is a log that a program writes with librollway or rollway.Log. The command is a named "
        "reader of that log. It ships only synced records, with their keys, headers and "
        "timestamps, and commits an offset when the broker has acknowledged every record below "
        "it. Records with the same key keep their order. All records without a key go to one "
        "partition.\n\n"
        "Kills and outages neither lose nor duplicate records. After one, the command searches the "
        "topic for the batches that were under way, so it should have permission to read the "
        "topic. If it cannot tell what was stored, or if the log is a copy or was restored, it "
        "exits with 8. If the topic was recreated, or the reader has shipped to another topic or "
        "cluster, it exits with 6. In these cases, run it once with --reset-to, which sets where "
        "the next run begins and ships nothing.\n\n"
        "A corrupt or rejected record stops the command, unless --on-error is skip. So does a "
        "record that is older than half of the topic's retention.ms, unless --renew-timestamps is "
        "given. Records that "
        "were deleted before they were shipped are reported, and the exit code is then 7. Without "
        "--follow, the command gives up after an outage of 30 seconds. With --follow, SIGTERM and "
        "SIGINT are its normal end.",
    .options = options_table,
    .examples = examples,
    .run_with_client = run_ship,
};
