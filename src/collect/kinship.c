/* See kinship.h. */
#include "collect/kinship.h"

#include "base/assert.h"
#include "base/order.h"
#include "collect/names.h"

enum {
    COPY_LATER_MS = 2000,  /* a copy may be finished so long after the last write it lacks */
    COPYING_MS = 300000,   /* a file that is written for longer is no copy */
    SMALL_MARK_MS = 60000, /* a few bytes say too little to be matched later than this */
    NS_PER_MS = 1000000
};

struct pair {
    const struct rw_collect_known *old;
    const struct rw_collect_found *found;
    const struct rw_collect_probe *probe;
};

static bool is_small(const struct rw_collect_mark *mark)
{
    return mark->position < RW_COLLECT_MARK_BYTES;
}

/* ---- what names say ---- */

static struct rw_str plain_name(const char *path)
{
    return rw_collect_unpacked_name(rw_collect_name_of(path));
}

static bool is_compressed(const char *path)
{
    return plain_name(path).n < rw_collect_name_of(path).n;
}

static bool is_same_log(struct pair p)
{
    return !strcmp(p.old->log, p.found->log);
}

static bool keeps_stem(struct pair p)
{
    const struct rw_str log = rw_collect_name_of(p.old->log),
                        name = rw_collect_name_of(p.found->path);
    return rw_collect_is_related(log, name) && !rw_str_eq(log, name);
}

/* In the log's folder, below it, or beside it. Only there is a first line worth anything. */
static bool is_neighbour(struct pair p)
{
    const struct rw_str own = rw_collect_folder_of(p.old->log);
    const char *slash = memrchr(own.p, '/', (size_t)own.n);
    const size_t parent = slash ? (size_t)(slash - own.p) + 1 : 0;
    return !strncmp(p.found->path, own.p, (size_t)own.n + 1) ||
           (!strncmp(p.found->path, own.p, parent) &&
            strchr(p.found->path + parent, '/') == strrchr(p.found->path, '/'));
}

static bool is_near(struct pair p)
{
    return is_same_log(p) || (keeps_stem(p) && (p.found->is_rotated ||
                                                rw_str_eq(rw_collect_folder_of(p.old->log),
                                                          rw_collect_folder_of(p.found->path))));
}

static bool exists(struct pair p, const char *path)
{
    return p.probe->exists(p.probe->arg, path);
}

/* Whatever b.log.1 has, it is not made of a.log while there are both a.log and b.log. */
static bool are_strangers(struct pair p)
{
    if (is_same_log(p))
        return p.found->was_empty;
    if (p.found->is_stray)
        return !keeps_stem(p) || !is_neighbour(p);
    return !rw_str_eq(plain_name(p.found->path), rw_collect_name_of(p.found->log)) &&
           exists(p, p.found->log) && exists(p, p.old->log);
}

/* Rotation only makes a file older. A job may write the same lines again, into a younger one. */
static bool is_younger(struct pair p)
{
    char origins[RW_COLLECT_ORIGINS][RW_COLLECT_NAME];
    const struct rw_str before = plain_name(p.old->path), now = plain_name(p.found->path);
    if (p.found->file.changed_ns <= p.old->file.changed_ns || !strcmp(p.old->path, p.old->log) ||
        rw_collect_origins(before, origins) == 0)
        return false;
    if (!p.found->is_rotated)
        return true;
    return rw_collect_differ_in_digits(before, now) && rw_collect_compare_age(before, now) < 0;
}

/* ---- what times say ---- */

/* A copy is begun while its original exists. Where the file system does not tell, names must. */
static bool is_born_in_time(struct pair p)
{
    const int64_t born_ns = p.found->file.born_ns;
    /* It may be compressed from a copy that was never seen. */
    const int64_t later_ms = is_compressed(p.found->path) ? RW_COLLECT_QUIET_MS : 0;
    if (!born_ns)
        return keeps_stem(p) || is_compressed(p.found->path);
    return born_ns >= p.old->file.born_ns &&
           (!p.old->lost_ms || born_ns / NS_PER_MS - later_ms <= p.old->lost_ms);
}

/* Of a file that is not born in time. Only a known birth time rules out that it is a copy. */
static enum rw_collect_kinship unproven_copy(struct pair p)
{
    return p.found->file.born_ns ? RW_COLLECT_IS_NEW : RW_COLLECT_IS_ALIKE;
}

/* A copy is written in one go. A second log with the same lines grows along with the first. */
static bool is_made_as_copy(struct pair p)
{
    const struct rw_collect_file *from = &p.old->file, *to = &p.found->file;
    const int64_t writing_ns = to->changed_ns - to->born_ns;
    return is_born_in_time(p) && (is_compressed(p.found->path) ||
                                  (to->born_ns && writing_ns <= to->born_ns - from->born_ns &&
                                   writing_ns / NS_PER_MS <= COPYING_MS));
}

/* It is named and written like an archived file, and not like a second log such as worker-2.log
 * beside worker-1.log. */
static bool is_numbered_copy(struct pair p)
{
    const struct rw_str name = rw_collect_name_of(p.found->path);
    return is_neighbour(p) && strpbrk(name.p, "0123456789") &&
           !rw_collect_differ_in_digits(rw_collect_name_of(p.old->log), name) &&
           (p.found->file.changed_ns - p.found->file.born_ns) / NS_PER_MS <= COPYING_MS;
}

/* ---- sequels ---- */

/* A mistake here would send a file that nobody has named. */
static bool may_stray_continue(struct pair p)
{
    const struct rw_str log = rw_collect_name_of(p.old->log);
    const struct rw_str name = rw_collect_name_of(p.found->path);
    if (!keeps_stem(p))
        return rw_str_is(rw_collect_unpacked_name(rw_str(p.found->path)), p.old->path);
    if (rw_collect_mark_is_weak(&p.old->mark))
        return is_made_as_copy(p) &&
               (!p.found->is_excluded || rw_collect_is_rotated_name(log, name));
    return !strncmp(name.p, log.p, (size_t)log.n) || is_made_as_copy(p);
}

/* A live file goes on with another only if it has replaced it, as editors and rsync do. */
static bool may_continue_by_name(struct pair p)
{
    const struct rw_collect_known *old = p.old;
    if (!is_near(p) || is_younger(p) || (p.found->is_stray && !may_stray_continue(p)))
        return false;
    if (p.found->is_rotated)
        return old->lost_ms &&
               (!is_small(&old->mark) ||
                (!old->is_finished && p.found->now_ms - old->lost_ms < SMALL_MARK_MS));
    if (!old->lost_ms && !(old->is_gone && is_same_log(p)))
        return false;
    if (!is_small(&old->mark))
        return true;
    if (old->file.inode == p.found->file.inode)
        return old->was_replaced && p.found->is_on_overlay && p.found->file.size > old->file.size;
    return old->was_replaced && old->file.inode;
}

/* A rotation leaves its log in being, and a move keeps the time. Else this may be a job that writes
 * the same lines under a new name each day, and removes the file of the day before. */
static enum rw_collect_kinship continuation_by_time(struct pair p)
{
    const struct rw_collect_known *old = p.old;
    if (!old->lost_ms || is_same_log(p) || p.found->is_stray ||
        (rw_collect_mark_is_weak(&old->mark) && !keeps_stem(p)))
        return RW_COLLECT_IS_NEW;
    if (!is_born_in_time(p))
        return unproven_copy(p);
    if (is_compressed(p.found->path) || p.found->file.changed_ns == old->file.changed_ns)
        return RW_COLLECT_IS_SEQUEL;
    if ((is_small(&old->mark) && !keeps_stem(p) && !is_numbered_copy(p)) ||
        strcmp(old->path, old->log) != 0)
        return RW_COLLECT_IS_ALIKE;
    if (exists(p, old->log))
        return RW_COLLECT_IS_SEQUEL;
    return p.found->is_fresh ? RW_COLLECT_WAITS : RW_COLLECT_IS_ALIKE;
}

static int try_sequel(struct pair p, enum rw_collect_kinship claim, struct rw_collect_verdict *v)
{
    bool has = false;
    if (claim == RW_COLLECT_IS_NEW || !p.old->mark.first_n ||
        (rw_collect_mark_is_weak(&p.old->mark) && !is_neighbour(p)) || are_strangers(p))
        return RW_OK;
    const int rc = p.probe->has(p.probe->arg, NULL, &p.old->mark, &has);
    if (!rc && has)
        *v = (struct rw_collect_verdict){claim, p.old, p.old->mark};
    return rc;
}

/* Only the first line can be compared, so the copy must have been there before the write that it
 * lacks. A compressor hides when that was. */
static bool may_lack_last_write(struct pair p)
{
    const struct rw_collect_file *from = &p.old->file, *to = &p.found->file;
    if (to->changed_ns < from->born_ns ||
        (to->changed_ns - from->changed_ns) / NS_PER_MS > COPY_LATER_MS)
        return false;
    return to->born_ns <= from->changed_ns || to->changed_ns <= from->changed_ns ||
           (is_compressed(p.found->path) && !from->inode);
}

static int try_short_sequel(struct pair p, struct rw_collect_verdict *v)
{
    struct rw_collect_mark end;
    if (!p.old->lost_ms || !p.old->mark.first_n || p.old->is_finished ||
        strcmp(p.old->path, p.old->log) != 0 || !may_lack_last_write(p) || !is_neighbour(p) ||
        are_strangers(p))
        return RW_OK;
    enum rw_collect_kinship claim = continuation_by_time(p);
    if (p.found->is_rotated && may_continue_by_name(p))
        claim = RW_COLLECT_IS_SEQUEL;
    else if (claim == RW_COLLECT_IS_NEW)
        return RW_OK;
    else if (!keeps_stem(p))
        claim = RW_COLLECT_IS_ALIKE;
    const int rc = p.probe->end(p.probe->arg, &end);
    if (!rc && end.position < p.old->mark.position)
        *v = (struct rw_collect_verdict){claim, p.old, end};
    return rc;
}

/* ---- copies ---- */

/* A copy is made after its original, and a rotated file is copied only by a compressor. */
static bool may_be_copy_by_name(struct pair p)
{
    const struct rw_collect_file *from = &p.old->file, *to = &p.found->file;
    if (!p.found->is_rotated || !is_near(p))
        return false;
    /* An original that was itself copied may have a modification time from before its birth. */
    if (!p.old->is_rotated)
        return to->changed_ns >= rw_min(from->born_ns, from->changed_ns) &&
               (!to->born_ns || to->born_ns >= from->born_ns);
    if (p.old->is_gone || rw_str_eq(plain_name(p.old->path), plain_name(p.found->path)))
        return true;
    return is_compressed(p.found->path) && !is_compressed(p.old->path) &&
           to->changed_ns >= from->changed_ns;
}

/* The live file may have been truncated since the copy, and have got the same bytes again: it was
 * written without growing, or they are few. Only a truncation that follows at once disproves it. */
static bool may_be_refilled(struct pair p, const struct rw_collect_mark *end)
{
    const struct rw_collect_file *from = &p.old->file, *to = &p.found->file;
    if (p.old->is_rotated)
        return false;
    return is_small(end) ? from->changed_ns >= to->changed_ns
                         : rw_collect_may_be_later(from->changed_ns, to->changed_ns) &&
                               from->size == end->position;
}

static enum rw_collect_kinship after_waiting(struct pair p)
{
    return p.found->has_waited ? RW_COLLECT_IS_ALIKE : RW_COLLECT_IS_NEW;
}

static enum rw_collect_kinship copy_by_time(struct pair p)
{
    const struct rw_collect_found *found = p.found;
    if (is_same_log(p) && !found->is_stray &&
        (!found->is_rotated || !p.old->is_rotated || !is_born_in_time(p) || is_younger(p)))
        return RW_COLLECT_IS_NEW;
    if (!is_born_in_time(p) && !keeps_stem(p)) /* else it may be written over an older copy */
        return unproven_copy(p);
    if (p.old->is_gone)
        return RW_COLLECT_IS_COPY;
    /* A copy that keeps its original's time looks quiet at once. */
    const bool is_young = found->now_ms - found->file.born_ns / NS_PER_MS < RW_COLLECT_QUIET_MS;
    if (found->is_fresh ? !found->is_quiet || is_young : !found->is_quiet && is_made_as_copy(p))
        return RW_COLLECT_WAITS;
    return after_waiting(p);
}

static int try_copy(struct pair p, struct rw_collect_verdict *v)
{
    struct rw_collect_mark end;
    bool has = false;
    if (p.old->lost_ms)
        return RW_OK;
    const bool is_by_name = may_be_copy_by_name(p);
    enum rw_collect_kinship claim = is_by_name ? RW_COLLECT_IS_COPY : copy_by_time(p);
    if (claim == RW_COLLECT_IS_NEW || are_strangers(p))
        return RW_OK;
    int rc = p.probe->end(p.probe->arg, &end);
    if (rc ||
        (rw_collect_mark_is_weak(&end) && !is_same_log(p) && !(keeps_stem(p) && is_neighbour(p))))
        return rc;
    rc = p.probe->has(p.probe->arg, p.old, &end, &has);
    if (is_by_name && may_be_refilled(p, &end))
        claim = p.found->is_quiet ? after_waiting(p) : RW_COLLECT_WAITS;
    if (!rc && has && claim != RW_COLLECT_IS_NEW)
        *v = (struct rw_collect_verdict){claim, p.old, end};
    return rc;
}

/* ---- the verdict ---- */

static int try_step(enum rw_collect_step step, struct pair p, struct rw_collect_verdict *v)
{
    switch (step) {
    case RW_COLLECT_SEQUELS_BY_NAME:
        return may_continue_by_name(p) ? try_sequel(p, RW_COLLECT_IS_SEQUEL, v) : RW_OK;
    case RW_COLLECT_SEQUELS_BY_TIME:
        return try_sequel(p, continuation_by_time(p), v);
    case RW_COLLECT_SHORT_SEQUELS:
        return try_short_sequel(p, v);
    case RW_COLLECT_COPIES:
        break;
    }
    return try_copy(p, v);
}

int rw_collect_recognize(enum rw_collect_step step, const struct rw_collect_found *found,
                         const struct rw_collect_known *known, size_t n_known,
                         const struct rw_collect_probe *probe,
                         struct rw_collect_verdict *ret_verdict)
{
    struct rw_collect_verdict best = {0};
    for (size_t i = 0; i < n_known && best.kinship != RW_COLLECT_IS_COPY; i++) {
        struct rw_collect_verdict v = {0};
        const int rc = try_step(step, (struct pair){&known[i], found, probe}, &v);
        if (rc)
            return rc;
        if (v.kinship > best.kinship ||
            (v.kinship == best.kinship && v.mark.position > best.mark.position))
            best = v;
    }
    /* The mark may be that of a banner, and the file a copy of another with the same banner. */
    for (size_t i = 0; i < n_known && best.kinship == RW_COLLECT_IS_SEQUEL; i++) {
        struct rw_collect_verdict v = {0};
        if (&known[i] == best.of || (!known[i].is_rotated && !strcmp(known[i].path, best.of->log)))
            continue;
        const int rc = try_copy((struct pair){&known[i], found, probe}, &v);
        if (rc)
            return rc;
        if (v.kinship >= RW_COLLECT_WAITS && v.mark.position > best.mark.position)
            best = v;
    }
    RW_ASSERT(best.kinship != RW_COLLECT_IS_SEQUEL || best.of->lost_ms || best.of->is_gone);
    *ret_verdict = best;
    return RW_OK;
}
