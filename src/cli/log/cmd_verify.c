/* rollway log verify: reads everything and checks every CRC, record and index entry. */
#include "cli/commands.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "base/assert.h"
#include "base/json.h"
#include "base/order.h"
#include "metalog/stored_topics.h"
#include "cli/log/absent.h"
#include "cli/log/checkpoints.h"
#include "cli/log/common.h"
#include "cli/log/journal_check.h"
#include "log/format/checkpoint.h"
#include "log/log.h"
#include "log/format/close_mark.h"
#include "log/state/damage.h"
#include "os/machine.h"
#include "os/os.h"

#define REPORTS_MAX  1000 /* lines per log; what is beyond is counted */
#define TAIL_TRIES   10
#define TAIL_WAIT_NS 20000000L

struct report {
    struct rw_cli *cli;
    const char *only; /* report what concerns this file; NULL: all */
    uint64_t shown, matching;
};

static void print_damage(void *arg, const char *file, uint64_t at, int code, const char *why)
{
    struct report *r = arg;
    (void)code;
    if (r->only && strcmp(r->only, file) != 0)
        return;
    r->matching++;
    if (r->shown++ < REPORTS_MAX && !rw_cli_json(r->cli))
        rw_buf_printf(rw_cli_out(r->cli), "%s: position %" PRIu64 ": %s\n", file, at, why);
}

/*
 * Unlike reading through the library this must see damage as it lies on disk: the whole of every
 * file counts, also what a reader would take for an append in progress. An append goes on, damage
 * does not: when the log's end moves, a writer is at work, and what lies behind the end is his.
 */
static int find_tail(struct rw_log *log, uint64_t *ret_tail)
{
    int rc = rw_log_trailing_bytes(log, ret_tail);
    int64_t end = rw_log_end(log);
    for (int i = 0; i < TAIL_TRIES && !rc && *ret_tail && !rw_cli_interrupted(); i++) {
        const struct timespec wait = {.tv_nsec = TAIL_WAIT_NS};
        rc = rw_log_refresh(log, rw_log_start(log));
        if (!rc && rw_log_end(log) != end) {
            *ret_tail = 0;
            return RW_OK;
        }
        (void)nanosleep(&wait, NULL); /* cut short by a signal: then this ends */
        if (!rc)
            rc = rw_log_trailing_bytes(log, ret_tail);
    }
    return rc;
}

static void print_result(struct rw_cli *cli, const char *dir, int64_t start, int64_t end,
                         const struct rw_log_verify *v, bool is_incomplete)
{
    struct rw_buf *out = rw_cli_out(cli);
    bool bad = v->bad_batches || v->bad_index_entries;
    if (!rw_cli_json(cli)) {
        if (!rw_cli_quiet(cli) || bad || is_incomplete)
            rw_buf_printf(out,
                          "%s: %s: offsets %" PRId64 " to %" PRId64 ", %" PRIu64
                          " batches, %" PRIu64 " records, %" PRIu64 " bytes, %" PRIu64
                          " bad batches, %" PRIu64 " bad index entries, checksum %016" PRIx64 "\n",
                          dir,
                          bad             ? "DAMAGED"
                          : is_incomplete ? "INCOMPLETE"
                                          : "ok",
                          start, end, v->batches, v->records, v->bytes, v->bad_batches,
                          v->bad_index_entries, v->checksum);
        return;
    }
    char checksum[17];
    snprintf(checksum, sizeof(checksum), "%016" PRIx64, v->checksum);
    struct rw_json j = rw_json_begin_object(out, 0);
    rw_json_cstr(&j, "log", dir);
    rw_json_bool(&j, "ok", !bad && !is_incomplete);
    rw_json_int(&j, "start_offset", start);
    rw_json_int(&j, "end_offset", end);
    rw_json_int(&j, "batches", (int64_t)v->batches);
    rw_json_int(&j, "records", (int64_t)v->records);
    rw_json_int(&j, "bytes", (int64_t)v->bytes);
    rw_json_int(&j, "bad_batches", (int64_t)v->bad_batches);
    rw_json_int(&j, "first_bad_offset", v->first_bad_offset);
    rw_json_int(&j, "bad_index_entries", (int64_t)v->bad_index_entries);
    rw_json_cstr(&j, "checksum", checksum);
    rw_json_finish(&j);
}

/* A broker updates the manifest before it deletes a segment. The library updates its checkpoint
 * afterwards, so that one is proof only after a clean close. */
static int report_missing_start(struct rw_cli *cli, const char *dir, struct rw_log_home *home,
                                int64_t expected, int64_t first)
{
    struct rw_log_beside now;
    const bool is_proven =
        expected < INT64_MAX || rw_file_is_in(rw_os_env(), dir, RW_CLOSE_MARK_NAME);
    const int rc = rw_log_beside_read(home, dir, &now);
    if (rc)
        return rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "%s: %s", dir, rw_code_text(rc));
    if (expected == INT64_MAX && !now.partition && now.facts.start >= 0)
        expected = now.start;
    const int64_t from = rw_max(expected, now.start);
    if (from >= first)
        return RW_EXIT_OK;
    if (is_proven)
        return rw_cli_fail(cli, RW_EXIT_UNHEALTHY, RW_LOST_HINT,
                           "%s: offsets %" PRId64 " to %" PRId64
                           " are missing: its oldest segments are gone",
                           dir, from, first - 1);
    rw_cli_note(cli,
                "%s: offsets %" PRId64 " to %" PRId64
                " are missing, which is expected only if the writer was deleting them",
                dir, from, first - 1);
    return RW_EXIT_OK;
}

/* A closed standalone log without records. Whatever its files lack was trimmed. */
static bool is_all_trimmed(const char *dir, const struct rw_log_beside *beside)
{
    return !beside->partition && beside->start >= beside->recovery &&
           rw_file_is_in(rw_os_env(), dir, RW_CLOSE_MARK_NAME);
}

/* only: as in struct report. home: NULL if the end of the log does not matter. */
static int verify_log(struct rw_cli *cli, const char *dir, const char *only,
                      struct rw_log_home *home, bool is_incomplete)
{
    struct rw_log_config config;
    struct rw_log *log;
    struct rw_log_beside beside = {0};
    /* As if all of it had been synced: what is damaged in the middle is not where the log ends. */
    const struct rw_log_open_args args = {.read_only = true,
                                          .idle_files_max = (size_t)rw_os_files_max() / 4,
                                          .clean = true,
                                          .recovery_point = INT64_MAX};
    rw_log_config_init(&config);
    int rc = home ? rw_log_beside_read(home, dir, &beside) : RW_OK;
    if (!rc)
        rc = rw_log_open(rw_os_env(), dir, &config, &args, &log);
    if (rc)
        return rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "%s: %s", dir, rw_code_text(rc));
    struct report report = {.cli = cli, .only = only};
    struct rw_log_verify v = {.report = print_damage,
                              .stop = rw_cli_should_stop,
                              .arg = &report,
                              .deleted_below = beside.start};
    const int64_t start = rw_log_start(log);
    if (!beside.partition && beside.start > start)
        rc = rw_log_refresh(log, rw_min(beside.start, rw_log_end(log)));
    const bool is_end_trimmed = rw_log_end(log) < beside.start && is_all_trimmed(dir, &beside);
    const int64_t end = is_end_trimmed ? beside.start : rw_log_end(log);
    if (!rc)
        rc = rw_log_verify(log, &v);
    uint64_t tail = 0;
    if (!rc && !is_end_trimmed)
        rc = find_tail(log, &tail);
    const struct rw_log_found found = {
        .end = end, .has_bad_batches = v.bad_batches > 0, .has_bad_tail = tail > 0};
    if (tail) {
        v.bad_batches++;
        if (v.first_bad_offset < 0)
            v.first_bad_offset = end;
        report.matching++;
        if (!rw_cli_json(cli))
            rw_buf_printf(rw_cli_out(cli),
                          "%s: the last %" PRIu64 " bytes are not whole batches: a torn write, "
                          "damage, or an append that does not go on\n",
                          dir, tail);
    }
    const bool is_short = !rc && home && rw_log_is_short(home, &beside, log, &found);
    int exit_code = is_short ? rw_log_report_short(cli, dir, end, beside.recovery) : RW_EXIT_OK;
    if (!rc && home && start > beside.start)
        exit_code = (int)rw_max(
            exit_code, report_missing_start(cli, dir, home, rw_log_expected_first(log), start));
    if (rc == RW_E_CANCELED)
        exit_code = RW_EXIT_INTERRUPTED;
    else if (rc)
        exit_code = rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "%s: %s", dir, rw_code_text(rc));
    else
        print_result(cli, dir, start, end, &v, is_incomplete || exit_code);
    if (!exit_code && (only ? report.matching : v.bad_batches + v.bad_index_entries))
        exit_code = RW_EXIT_UNHEALTHY;
    rc = rw_log_close(log, false);
    return exit_code ? exit_code : rw_cli_exit_of(rc);
}

static int verify_dir(struct rw_cli *cli, const char *dir, void *home)
{
    const int checked = rw_journal_check_log(cli, home, dir);
    const int verified = verify_log(cli, dir, NULL, home, checked == RW_EXIT_UNHEALTHY);
    const int beside = rw_log_beside_report(cli, home, dir, RW_HOME_ANY_DAMAGE_FAILS);
    return (int)rw_max(rw_max(checked, verified), beside);
}

struct operand {
    struct rw_cli *cli;
    const char *path;
};

static int report_absent(void *arg, const char *name, struct rw_log_verdict verdict)
{
    const struct operand *o = arg;
    if (verdict.kind == RW_LOG_IS_MISSING)
        return rw_cli_fail(o->cli, RW_EXIT_UNHEALTHY, RW_LOST_HINT,
                           "%s/%s had records and is missing", o->path, name);
    rw_cli_note(o->cli, "%s/%s had records and is missing, which is expected only if %s", o->path,
                name, verdict.reason);
    return RW_EXIT_OK;
}

static int report_all_absent(struct rw_cli *cli, const char *data_dir,
                             const struct rw_inventory *inv)
{
    struct operand o = {cli, data_dir};
    const bool has_metadata = !rw_log_is_absent(data_dir, RW_METADATA_LOG_NAME);
    const int metadata = !has_metadata && rw_absent_had_metadata_log(inv)
                             ? report_absent(&o, RW_METADATA_LOG_NAME,
                                             (struct rw_log_verdict){.kind = RW_LOG_IS_MISSING})
                             : RW_EXIT_OK;
    return (int)rw_max(metadata, rw_absent_report(cli, inv, has_metadata, report_absent, &o));
}

static bool lists_records(const struct rw_inventory *inv)
{
    for (size_t which = 0; which < RW_COUNT(inv->checkpoints); which++)
        for (size_t i = 0; i < inv->checkpoints[which].n; i++)
            if (inv->checkpoints[which].at[i].offset > 0)
                return true;
    return false;
}

/* What its batches cannot show: a snapshot that is of no use, and an empty log after a kill. */
static int report_lost_metadata(struct rw_cli *cli, const char *data_dir,
                                const struct rw_inventory *inv)
{
    struct rw_stored_topics *topics = NULL;
    const int rc = rw_stored_topics_read(rw_os_env(), data_dir, &topics);
    const bool is_empty = !rc && lists_records(inv) && rw_stored_topics_end(topics) == 0;
    rw_stored_topics_free(topics);
    if (rc == RW_E_IO || rc == RW_E_NOMEM)
        return rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "%s/" RW_METADATA_LOG_NAME ": %s",
                           data_dir, rw_code_text(rc));
    if (rc != RW_E_RANGE && !is_empty)
        return RW_EXIT_OK;
    return rw_cli_fail(cli, RW_EXIT_UNHEALTHY, RW_LOST_HINT, "%s/" RW_METADATA_LOG_NAME "%s",
                       data_dir,
                       is_empty ? " is empty, but partitions have records"
                                : ": its snapshot (*.checkpoint) is missing or corrupt");
}

static int verify_around_logs(struct rw_cli *cli, const char *path, struct rw_log_home *home)
{
    int exit_code = rw_log_home_read(cli, home, path);
    if (exit_code)
        return exit_code;
    exit_code = rw_log_home_report(cli, home, RW_HOME_ANY_DAMAGE_FAILS);
    if (!rw_log_is_data_dir(path))
        return exit_code;
    exit_code = (int)rw_max(exit_code, report_all_absent(cli, path, &home->inventory));
    return (int)rw_max(exit_code, report_lost_metadata(cli, path, &home->inventory));
}

static int verify_all_in(struct rw_cli *cli, const char *path)
{
    struct rw_log_home home = {0};
    int exit_code = rw_log_each_dir(cli, path, verify_dir, &home);
    const bool has_logs_below = home.inventory.dir && !rw_log_is_log_dir(path);
    if (has_logs_below || rw_log_is_data_dir(path))
        exit_code = (int)rw_max(exit_code, verify_around_logs(cli, path, &home));
    rw_log_home_deinit(&home);
    return exit_code;
}

static int run_verify(struct rw_cli *cli)
{
    int worst = RW_EXIT_OK;
    for (int i = 0; i < rw_cli_operand_count(cli); i++) {
        const char *path = rw_cli_operand(cli, i);
        const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
        int64_t base;
        const char *suffix;
        int exit_code;
        if (rw_name_parse(name, &base, &suffix)) {
            struct rw_path dir, full;
            char file[4096];
            if (rw_path_parent(&dir, path) || rw_path_join(&full, dir.s, name, NULL))
                return rw_cli_fail(cli, RW_EXIT_USAGE, NULL, "the path is too long: %s", path);
            memcpy(file, full.s, sizeof(file));
            exit_code = verify_log(cli, dir.s, file, NULL, false);
        } else {
            exit_code = verify_all_in(cli, path);
        }
        if (exit_code > worst)
            worst = exit_code;
    }
    return worst;
}

static const struct rw_example examples[] = {
    {"rollway log verify /var/lib/rollway", "all partitions of a data directory"},
    {"rollway log verify events-0", "one log; exit status 8 when it is corrupt"},
    {NULL, NULL},
};

const struct rw_command rw_cmd_log_verify = {
    .name = "log verify",
    .operands = "PATH...",
    .operands_complete = "file",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "check every CRC, record and index entry of logs",
    .text = "PATH is a log directory, a data directory with logs in it, or one file of a log. The "
            "command changes nothing, and can be used while a broker is running.\n\n"
            "The checksum covers all batches, excluding their base offsets and leader epochs, so "
            "replicas of a partition have the same checksum.",
    .examples = examples,
    .local = true,
    .run = run_verify,
};
