/* See dir_moment.h. */
#include "cli/backup/dir_moment.h"

#include "base/order.h"
#include "cli/log/common.h"
#include "cli/log/replica.h"
#include "os/os.h"
#include "os/word.h"

struct survey {
    struct rw_moment *moment;
    struct rw_log_home *home;
    const char *dir;
    struct rw_client_err *err;
};

static int read_coordinator(const struct survey *s, const char *name, struct rw_replica_reader *r)
{
    int rc = RW_OK;
    r->at = rw_max(r->at, rw_moment_end_of(s->moment, name));
    while (!rc && (rc = rw_replica_next(r, s->err)) == 1)
        rc = rw_moment_apply(s->moment, name, &r->batch, r->bytes, s->err);
    return rc < 0 ? rc : RW_OK;
}

/* A log that cannot be opened now is not cut. */
static int survey_log(const struct survey *s, const char *name)
{
    const bool is_coordinators = rw_moment_is_coordinators(name);
    struct rw_replica_reader r;
    struct rw_path dir;
    if (rw_path_join(&dir, s->dir, name, NULL) || !rw_log_is_log_dir(dir.s))
        return RW_OK;
    int rc = rw_replica_open_folder(&r, s->home, dir.s, s->err);
    r.end = rc ? INT64_MAX : rw_log_end(r.log);
    if (!is_coordinators)
        rw_moment_note_end(s->moment, name, r.end);
    else if (!rc)
        rc = read_coordinator(s, name, &r);
    rw_replica_close(&r);
    return is_coordinators ? rc : RW_OK;
}

static int survey_logs(const struct survey *s, bool (*want)(const char *name))
{
    struct log_names names;
    int rc = rw_log_names(s->dir, want, &names);
    if (rc)
        return rw_client_fail(s->err, rc, "%s", rw_os_last_error());
    for (size_t i = 0; !rc && i < names.n; i++)
        rc = rw_log_name_may_be_log(names.at[i]) ? survey_log(s, names.at[i]) : RW_OK;
    rw_log_names_free(&names);
    return rc;
}

static bool has_producers_times(const char *name)
{
    return !rw_moment_has_own_times(name) && !rw_moment_is_coordinators(name);
}

static int read_coordinators(void *arg)
{
    return survey_logs(arg, rw_moment_is_coordinators);
}

int rw_moment_fix_in(struct rw_moment *m, struct rw_log_home *home, const char *data_dir,
                     struct rw_client_err *err)
{
    struct survey s = {m, home, data_dir, err};
    int rc = survey_logs(&s, rw_moment_has_own_times);
    if (!rc)
        rc = survey_logs(&s, has_producers_times);
    return rc ? rc : rw_moment_fix(m, read_coordinators, &s, rw_os_pause, err);
}
