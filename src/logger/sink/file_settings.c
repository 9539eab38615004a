/* Settings of the file appender. */
#include "logger/sink/file.h"

#include <stdio.h>
#include <stdlib.h>
#include "logger/doubtful.h"
#include "logger/sink/pid_logs.h"
#include "logger/sink/settings.h"
#include "os/task.h"

static int set_path(struct rw_lg_file *f, struct rw_str v, struct rw_err *err)
{
    const size_t room = sizeof(f->path) - RW_LG_STAMP - 15; /* names of rotated files are longer */
    if (v.n <= 0)
        return rw_err_set(err, RW_E_INVAL, "path: empty");
    int rc = rw_lg_pid_expand(v, rw_os_process_id(), f->path, room);
    if (rc == RW_E_TOO_BIG)
        return rw_err_set(err, RW_E_INVAL, "path: too long");
    if (rc)
        return rw_err_set(err, rc, "path: only %%p (the process's id) and %%%% are known");
    snprintf(f->pattern, sizeof(f->pattern), "%.*s", (int)v.n, v.p);
    if (!strstr(f->pattern, "%p"))
        f->pattern[0] = 0;
    return RW_OK;
}

static int set_mode(struct rw_lg_file *f, struct rw_str v, struct rw_err *err)
{
    unsigned mode = 0;
    for (int32_t i = 0; i < v.n; i++) {
        if (v.p[i] < '0' || v.p[i] > '7' || mode > 0777)
            return rw_err_set(err, RW_E_INVAL, "mode: octal digits are expected, as in 0640");
        mode = mode * 8 + (unsigned)(v.p[i] - '0');
    }
    if (mode > 0777 || (mode & 0200) == 0)
        return rw_err_set(err, RW_E_INVAL,
                          "mode: between 0200 and 0777, and the owner must be able to write");
    f->access.mode = mode;
    return RW_OK;
}

static int set_owner(struct rw_lg_file *f, struct rw_str v, struct rw_err *err)
{
    char text[160];
    int rc = rw_lg_set_text(RW_STR_LIT("owner"), v, text, sizeof(text), err);
    if (rc)
        return rc;
    rc = rw_os_owner(text, &f->access.owner, &f->access.group);
    return rc ? rw_err_set(err, RW_E_INVAL,
                           rc == RW_E_NOT_FOUND
                               ? "owner: this machine knows no such user or group: %s"
                               : "owner: user, user:group or :group is expected, not \"%s\"",
                           text)
              : RW_OK;
}

static int set_sync(struct rw_lg_file *f, struct rw_str v, struct rw_err *err)
{
    f->sync_ms = 1000;
    if (rw_str_is(v, "never"))
        f->sync = RW_LG_SYNC_NEVER;
    else if (rw_str_is(v, "always"))
        f->sync = RW_LG_SYNC_ALWAYS;
    else if (rw_str_is(v, "interval"))
        f->sync = RW_LG_SYNC_INTERVAL;
    else if (rw_lg_read_span(RW_STR_LIT("sync"), v, &f->sync_ms) && f->sync_ms > 0)
        f->sync = RW_LG_SYNC_INTERVAL;
    else
        return rw_err_set(err, RW_E_INVAL,
                          "sync: never, always, interval (1s) or how often, as in 500ms");
    return RW_OK;
}

static int set_compress(struct rw_lg_file *f, struct rw_str v, struct rw_err *err)
{
    if (rw_str_is(v, "none"))
        f->keep.compress = RW_LG_COMPRESS_NONE;
    else if (rw_str_is(v, "gzip"))
        f->keep.compress = RW_LG_COMPRESS_GZIP;
    else if (rw_str_is(v, "zstd"))
        f->keep.compress = RW_LG_COMPRESS_ZSTD;
    else
        return rw_err_set(err, RW_E_INVAL, "rotate.compress: none, gzip or zstd");
    if (f->keep.compress && !rw_lg_compress_can(f->keep.compress))
        return rw_err_set(err, RW_E_UNSUPPORTED,
                          "rotate.compress: the library %s can not be loaded",
                          f->keep.compress == RW_LG_COMPRESS_GZIP ? "libz.so.1" : "libzstd.so.1");
    return RW_OK;
}

static int set_either(struct rw_str key, struct rw_str v, const char *off, const char *on,
                      bool *ret_on, struct rw_err *err)
{
    if (!rw_str_is(v, off) && !rw_str_is(v, on))
        return rw_err_set(err, RW_E_INVAL, "%.*s: %s or %s", (int)key.n, key.p, off, on);
    *ret_on = rw_str_is(v, on);
    return RW_OK;
}

int rw_lg_file_set(struct rw_lg_sink *s, struct rw_str key, struct rw_str v, struct rw_err *err)
{
    struct rw_lg_file *f = (struct rw_lg_file *)s;
    if (rw_str_is(key, "path"))
        return set_path(f, v, err);
    if (rw_str_is(key, "mode"))
        return set_mode(f, v, err);
    if (rw_str_is(key, "owner"))
        return set_owner(f, v, err);
    if (rw_str_is(key, "sync"))
        return set_sync(f, v, err);
    if (rw_str_is(key, "share"))
        return rw_lg_set_bool(key, v, &f->share, err);
    if (rw_str_is(key, "create.dirs"))
        return rw_lg_set_bool(key, v, &f->creates_dirs, err);
    if (rw_str_is(key, "rotate.zone"))
        return set_either(key, v, "utc", "local", &f->is_local, err);
    if (rw_str_is(key, "rotate.name"))
        return set_either(key, v, "time", "date", &f->is_dated, err);
    if (rw_str_is(key, "rotate.compress"))
        return set_compress(f, v, err);
    if (rw_str_is(key, "rotate.size"))
        return rw_lg_set_bytes(key, v, &f->size_max, err);
    if (rw_str_is(key, "rotate.total"))
        return rw_lg_set_bytes(key, v, &f->keep.total_bytes, err);
    if (rw_str_is(key, "rotate.interval"))
        return rw_lg_set_ms(key, v, &f->interval_ms, err);
    if (rw_str_is(key, "rotate.age"))
        return rw_lg_set_ms(key, v, &f->keep.age_ms, err);
    if (rw_str_is(key, "rotate.count"))
        return rw_lg_set_count(key, v, &f->keep.count, err);
    return RW_E_NOT_FOUND;
}
