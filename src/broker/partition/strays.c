/* See strays.h. A job looks; a directory is read again only when its time has changed. */
#include "broker/partition/strays.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/mem.h"
#include "broker/health/troubles.h"
#include "broker/partition/store.h"
#include "log/format/path.h"

enum { LOOK_EVERY_US = 2000000, NAME_SIZE = 256, DETAIL_SIZE = NAME_SIZE + 80 };

/* A change within the tick of an earlier one leaves the time as it is. So a directory counts as
 * unchanged only after it was read twice with that time. */
struct sighting {
    int64_t mtime_ms;
    int reads;
};

struct stray {
    char name[NAME_SIZE];
    char detail[DETAIL_SIZE]; /* empty: it has no records */
    struct sighting seen;
};

struct stray_list {
    struct stray *at; /* by name */
    size_t n, cap;
};

struct rw_strays {
    struct rw_shard *zero;
    const struct rw_env *env;
    const char *dir;
    struct rw_timer timer;
    struct rw_job job;
    bool is_stopped;
    /* The job's, while the timer is not armed. */
    struct sighting seen;
    struct stray_list reported, found;
    int code;
};

static int order_by_name(const void *a, const void *b)
{
    return strcmp(((const struct stray *)a)->name, ((const struct stray *)b)->name);
}

static const struct stray *find_stray(const struct stray_list *list, const struct stray *like)
{
    return list->n ? bsearch(like, list->at, list->n, sizeof(*like), order_by_name) : NULL;
}

/* ---- in the job ---- */

static bool is_to_be_read(struct sighting *seen, int64_t mtime_ms)
{
    if (seen->mtime_ms != mtime_ms)
        *seen = (struct sighting){.mtime_ms = mtime_ms};
    if (seen->reads == 2)
        return false;
    seen->reads++;
    return true;
}

struct folder {
    struct rw_vfs *vfs;
    const char *path;
};

/* 1 ends the listing. */
static int has_records(void *arg, const char *name)
{
    const struct folder *f = arg;
    struct rw_path path;
    uint64_t size = 0;
    if (!rw_name_ends(name, RW_SUFFIX_LOG))
        return RW_OK;
    int rc = rw_path_join(&path, f->path, name, NULL);
    if (rc == RW_OK)
        rc = f->vfs->ops->path_size(f->vfs, path.s, &size);
    return rc ? rc : size > 0;
}

static void describe_stray(const struct rw_env *env, const char *path, struct stray *s)
{
    const struct rw_log_open_args args = {.read_only = true};
    const char *id = strrchr(s->name, '.');
    const int length = id ? (int)(id - s->name) : (int)strlen(s->name);
    struct rw_env quiet = *env; /* its damage is not that of a partition in service */
    struct rw_log_config config;
    struct rw_log *log = NULL;
    quiet.diag = NULL;
    rw_log_config_init(&config);
    s->detail[0] = '\0';
    int rc = env->vfs->ops->list(env->vfs, path, has_records, &(struct folder){env->vfs, path});
    if (rc == RW_OK)
        return;
    if (rc > 0)
        rc = rw_log_open(&quiet, path, &config, &args, &log);
    if (rc == RW_OK && rw_log_end(log) == rw_log_start(log))
        rc = RW_E_CORRUPT;
    if (rc == RW_OK)
        (void)snprintf(s->detail, sizeof(s->detail),
                       "partition %.*s, offsets %" PRId64 " to %" PRId64, length, s->name,
                       rw_log_start(log), rw_log_end(log) - 1);
    else
        (void)snprintf(s->detail, sizeof(s->detail), "partition %.*s, offsets unknown: %s", length,
                       s->name, rw_code_text(rc));
    if (rc && rc != RW_E_CORRUPT && rc != RW_E_UNSUPPORTED)
        s->seen.reads = 0;
    (void)rw_log_close(log, false); /* it was only read */
}

static int see_name(void *arg, const char *name)
{
    struct rw_strays *w = arg;
    struct stray s = {0};
    struct rw_path path;
    struct rw_stat st;
    if (!rw_name_ends(name, "-stray"))
        return RW_OK;
    int rc = rw_path_join(&path, w->dir, name, NULL);
    if (rc == RW_OK)
        rc = w->env->vfs->ops->stat(w->env->vfs, path.s, &st);
    if (rc || !st.is_dir)
        return rc == RW_E_NOT_FOUND ? RW_OK : rc;
    (void)snprintf(s.name, sizeof(s.name), "%s", name);
    const struct stray *known = find_stray(&w->reported, &s);
    if (known)
        s = *known;
    if (is_to_be_read(&s.seen, st.mtime_ms))
        describe_stray(w->env, path.s, &s);
    struct stray *grown = rw_array_grow(w->found.at, w->found.n, &w->found.cap, sizeof(s));
    if (!grown)
        return RW_E_NOMEM;
    w->found.at = grown;
    grown[w->found.n++] = s;
    return RW_OK;
}

static void find_strays(struct rw_job *job)
{
    struct rw_strays *w = RW_CONTAINER(job, struct rw_strays, job);
    struct rw_vfs *vfs = w->env->vfs;
    struct rw_stat st;
    w->found.n = 0;
    w->code = vfs->ops->stat(vfs, w->dir, &st);
    if (w->code == RW_OK && (is_to_be_read(&w->seen, st.mtime_ms) || w->reported.n > 0))
        w->code = vfs->ops->list(vfs, w->dir, see_name, w);
    if (w->code)
        w->seen.reads = 0;
    else if (w->found.n > 1)
        qsort(w->found.at, w->found.n, sizeof(*w->found.at), order_by_name);
}

/* ---- on the shard ---- */

static void report_found(struct rw_strays *w)
{
    const struct rw_broker *b = w->zero->broker;
    const struct stray_list before = w->reported;
    for (size_t i = 0; i < before.n; i++) {
        const struct stray *now = find_stray(&w->found, &before.at[i]);
        if (!now || !now->detail[0])
            rw_trouble_end(b, RW_TROUBLE_SET_ASIDE, before.at[i].name);
    }
    for (size_t i = 0; i < w->found.n; i++)
        if (w->found.at[i].detail[0])
            rw_trouble_begin(b, RW_TROUBLE_SET_ASIDE, w->found.at[i].name, "%s",
                             w->found.at[i].detail);
    w->reported = w->found;
    w->found = before;
}

static void free_strays(struct rw_strays *w)
{
    rw_free(w->reported.at);
    rw_free(w->found.at);
    rw_free(w);
}

/* While the directory cannot be read, what was reported stands. */
static void look_ended(struct rw_job *job)
{
    struct rw_strays *w = RW_CONTAINER(job, struct rw_strays, job);
    rw_shard_release(w->zero);
    if (w->is_stopped) {
        free_strays(w);
        return;
    }
    if (w->code == RW_OK)
        report_found(w);
    rw_timer_start_in(w->zero->loop, &w->timer, LOOK_EVERY_US);
}

static void begin_look(struct rw_timer *t)
{
    struct rw_strays *w = RW_CONTAINER(t, struct rw_strays, timer);
    rw_shard_hold(w->zero);
    rw_shard_submit(w->zero, RW_JOB_BACKGROUND, &w->job);
}

int rw_strays_start(struct rw_shard *zero)
{
    struct rw_store *store = zero->broker->store;
    store->strays = rw_alloc(sizeof(*store->strays));
    if (!store->strays)
        return RW_E_NOMEM;
    *store->strays = (struct rw_strays){.zero = zero,
                                        .env = zero->env,
                                        .dir = rw_log_dir_path(store->dir),
                                        .timer.fire = begin_look,
                                        .job = {.work = find_strays, .done = look_ended}};
    begin_look(&store->strays->timer);
    return RW_OK;
}

void rw_strays_stop(struct rw_shard *zero)
{
    struct rw_strays *w = zero->broker->store->strays;
    zero->broker->store->strays = NULL;
    if (!w)
        return;
    w->is_stopped = true;
    if (!w->timer.armed)
        return;
    rw_timer_stop(zero->loop, &w->timer);
    free_strays(w);
}
