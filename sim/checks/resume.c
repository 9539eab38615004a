/* What lies below a resume point is never read again, so it must be on the disk for sure. */
#include <inttypes.h>
#include "log/recovery/recovery.h"
#include "sim/cluster/node.h"

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker's names */
__typeof__(rw_resume_store) __real_rw_resume_store, __wrap_rw_resume_store;

int __wrap_rw_resume_store(struct rw_log *log)
{
    const struct rw_resume_point *p = &log->write.resume.noted;
    const struct rw_sim_node *n = rw_sim_node(rw_sim_running()->host);
    struct rw_sim_disk *disk = n->volume.disk;
    const bool has_rot = n->has_bad_disk && rw_sim_disk_has_rot(disk);
    const struct rw_segment *s = log->state.segments[rw_log_segment_at(log, p->base)];
    struct rw_path path;
    /* Retention and compaction leave no point to store, and a repair writes below it. */
    if (s->base == p->base && !s->sealed && !has_rot && !rw_log_state(log) &&
        rw_path_of(&path, log->dir, p->base, RW_SUFFIX_LOG, NULL) == RW_OK)
        RW_SIM_CHECK(rw_sim_disk_is_synced(disk, path.s, p->position),
                     "resumed early: %s is not synced below %" PRId64, log->dir, p->offset);
    return __real_rw_resume_store(log);
}
