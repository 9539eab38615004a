/* See resume_advance.h. */
#include "log/write/resume_advance.h"

#include "log/write/resume.h"
#include "log/write/write.h"

enum { UNINDEXED_BYTES_MAX = 1 << 20 };

static int store_if_ready(struct rw_log *log)
{
    return rw_resume_is_ready(log) ? rw_resume_store(log) : RW_OK;
}

/* A full tail can stand for most of a segment if the batches are large. */
static void write_late_index_entries(struct rw_log *log)
{
    struct rw_segment *s = rw_log_active(log);
    if (s->offsets.tail_n > 0 &&
        s->size - (uint64_t)rw_offset_entry_decode(s->offsets.tail).position > UNINDEXED_BYTES_MAX)
        rw_log_spill(log, s, true);
}

int rw_resume_advance(struct rw_log *log)
{
    if (log->kind != RW_LOG_STANDALONE || rw_log_state(log))
        return RW_OK;
    write_late_index_entries(log);
    const int rc = store_if_ready(log);
    if (rc || !rw_resume_is_due(log))
        return rc;
    rw_resume_note(log);
    return store_if_ready(log);
}
