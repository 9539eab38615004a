/*
 * How many ids were handed out after the backup is not known, and the same backup may be restored
 * again. So the next id comes from the clock, which is ahead of any broker that counts from an
 * earlier restore.
 */
#include "cli/backup/restore_ids.h"

#include "broker/controller/producer_floor.h"
#include "broker/quorum/metalog.h"
#include "meta/replay.h"
#include "os/os.h"
#include "wire/messages.h"

enum { IDS_PER_MS = 4096 }; /* they stay below 2^53, which JavaScript counts exactly, until 2039 */

int rw_restore_leave_producer_floor(const char *data_dir)
{
    return rw_producer_floor_write(rw_os_env(), data_dir,
                                   rw_wall_ms(rw_os_env()->clock) * IDS_PER_MS);
}

int rw_restore_skip_producer_ids(const char *data_dir)
{
    const int64_t now_ms = rw_wall_ms(rw_os_env()->clock);
    struct rw_metalog m;
    struct rw_meta meta;
    struct rw_buf batches = {0};
    struct rw_producer_ids_record ids = {.broker_id = -1, .broker_epoch = -1};
    struct rw_meta_record record = {.type = RW_PRODUCER_IDS_RECORD, .m = &ids};
    rw_meta_init(&meta);
    int rc = rw_metalog_open(&m, rw_os_env(), data_dir, (struct rw_log_open_args){0}, &batches);
    if (!rc)
        rc = rw_meta_replay_batches(&meta, rw_slice(batches.p, batches.n), NULL);
    ids.next_producer_id = now_ms * IDS_PER_MS;
    if (ids.next_producer_id <= meta.next_producer_id) /* the clock was set back */
        ids.next_producer_id = meta.next_producer_id + INT32_MAX;
    if (!rc)
        rc = rw_metalog_append(&m, &(struct rw_meta_records){.items = &record, .n = 1}, now_ms);
    if (!rc)
        rc = rw_log_flush(m.log, NULL);
    const int closed = rw_metalog_close(&m);
    rw_meta_deinit(&meta);
    rw_buf_deinit(&batches);
    return rc ? rc : closed;
}
