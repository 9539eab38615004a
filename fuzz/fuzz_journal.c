/* A journal file with any content: loading never fails, and restoring leaves a log that opens. */
#include "broker/partition/journal_file.h"
#include "fuzz.h"
#include "log/format/checkpoint.h"
#include "sim/env.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct rw_log_open_args args = {.topic_id = {{1}}};
    struct rw_journal_recovery *recovery;
    struct rw_log_config config;
    struct rw_sim_env sim;
    rw_sim_env_init(&sim, 1, NULL);
    rw_log_config_init(&config);
    int rc = sim.env.vfs->ops->mkdir(sim.env.vfs, "/data");
    RW_ASSERT(rc == RW_OK);
    rc = rw_file_replace(&sim.env, "/data/rollway-journal-0000000000000000", data, size, false);
    RW_ASSERT(rc == RW_OK);
    rc = rw_journal_recovery_load(&sim.env, "/data", 1, &recovery);
    RW_ASSERT(rc == RW_OK);
    for (int start = 0; start < 2; start++) {
        struct rw_log *log;
        rc = rw_log_open(&sim.env, "/data/t-0", &config, &args, &log);
        RW_ASSERT(rc == RW_OK);
        rc = rw_journal_recovery_restore(recovery, log, 0);
        (void)rw_log_close(log, rc == RW_OK);
    }
    rw_journal_recovery_free(recovery);
    rw_sim_env_deinit(&sim);
    return 0;
}
