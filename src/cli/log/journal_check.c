/* See journal_check.h. */
#include "cli/log/journal_check.h"

#include <inttypes.h>
#include "cli/log/checkpoints.h"
#include "os/os.h"

static bool has_entries(const struct rw_journal_entries *journal, const char *dir,
                        int32_t partition)
{
    const struct rw_journal_entry *first;
    struct rw_uuid topic_id;
    return journal->n > 0 && rw_partition_meta_load(rw_os_env(), dir, &topic_id) == RW_OK &&
           rw_journal_entries_of(journal, topic_id, partition, &first) > 0;
}

/* The log ends where a broker's recovery would end it. One that cannot be opened is for the command
 * itself to report. */
static int compare_ends(struct rw_cli *cli, struct rw_log_home *home, const char *dir,
                        int32_t partition)
{
    struct rw_log_beside beside;
    struct rw_log_config config;
    struct rw_log *log;
    rw_log_config_init(&config);
    if (rw_log_beside_read(home, dir, &beside) ||
        rw_log_open(
            rw_os_env(), dir, &config,
            &(struct rw_log_open_args){.read_only = true, .recovery_point = beside.recovery}, &log))
        return RW_EXIT_OK;
    const int64_t end = rw_log_end(log),
                  journal_end = rw_journal_entries_end(&home->inventory.journal, log, partition);
    (void)rw_log_close(log, false); /* read-only: nothing to lose */
    const struct rw_log_verdict verdict = rw_log_judge(
        &(struct rw_log_facts){.journal_end = journal_end}, &(struct rw_log_found){.end = end});
    if (verdict.kind == RW_LOG_IS_WHOLE)
        return RW_EXIT_OK;
    return rw_cli_fail(cli, RW_EXIT_UNHEALTHY, "start the broker once, then run this command again",
                       "%s: offsets %" PRId64 " to %" PRId64 " are missing: %s", dir, end,
                       journal_end - 1, verdict.reason);
}

int rw_journal_check_log(struct rw_cli *cli, struct rw_log_home *home, const char *dir)
{
    struct rw_log_beside place;
    char topic[sizeof(place.real.s)];
    int32_t partition;
    if (rw_log_beside_find(dir, &place) || !rw_log_is_data_dir(place.parent.s) ||
        !rw_name_partition(place.name, topic, &partition))
        return RW_EXIT_OK;
    rw_log_home_enter(home, &place.parent, false);
    const int rc = rw_inventory_read_journal(&home->inventory);
    if (rc)
        return rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "cannot read the broker's journal: %s %s",
                           rw_code_text(rc), rw_os_last_error());
    return has_entries(&home->inventory.journal, dir, partition)
               ? compare_ends(cli, home, dir, partition)
               : RW_EXIT_OK;
}
