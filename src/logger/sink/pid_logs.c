/* See pid_logs.h. What can not be listed or removed is tried again at the next call. */
#include "logger/sink/pid_logs.h"

#include <stdio.h>
#include <string.h>
#include "base/text.h"
#include "logger/sink/rotated.h"
#include "logger/sink/tag.h"
#include "os/task.h"

enum { PID_MAX = 4 * 1024 * 1024 }; /* that of Linux; a date such as 20261123 is larger */

int rw_lg_pid_expand(struct rw_str pattern, uint32_t pid, char *out, size_t size)
{
    size_t n = 0;
    for (int32_t i = 0; i < pattern.n; i++) {
        char piece[16] = {pattern.p[i]};
        size_t more = 1;
        if (pattern.p[i] == '%') {
            if (++i == pattern.n || (pattern.p[i] != 'p' && pattern.p[i] != '%'))
                return RW_E_INVAL;
            if (pattern.p[i] == 'p')
                more = (size_t)snprintf(piece, sizeof(piece), "%u", pid);
        }
        if (n + more >= size)
            return RW_E_TOO_BIG;
        memcpy(out + n, piece, more);
        n += more;
    }
    out[n] = 0;
    return RW_OK;
}

/* ---- names ---- */

/* The name of a file or folder in the path. */
struct part {
    struct rw_str pattern;
    char prefix[RW_OS_NAME]; /* what stands before the first id */
    bool has_pid;
};

static struct part part_before(const char *path, const char *end)
{
    while (end > path && end[-1] == '/')
        end--;
    const char *p = end;
    while (p > path && p[-1] != '/')
        p--;
    struct part part = {.pattern = {p, (int32_t)(end - p)}};
    for (size_t n = 0; p < end && !part.has_pid && n + 1 < sizeof(part.prefix); p++) {
        if (*p == '%')
            part.has_pid = *++p == 'p';
        if (!part.has_pid)
            part.prefix[n++] = *p;
    }
    return part;
}

static bool is_name_of(const struct part *part, uint32_t pid, struct rw_str name)
{
    char wanted[RW_OS_NAME];
    return rw_lg_pid_expand(part->pattern, pid, wanted, sizeof(wanted)) == RW_OK &&
           rw_str_is(name, wanted);
}

/* 0: no process would choose this name. The pattern may have digits behind the id. */
static uint32_t pid_in(const struct part *part, struct rw_str name)
{
    uint32_t pid = 0;
    for (size_t i = strlen(part->prefix);
         name.p && i < (size_t)name.n && rw_text_is_digit(name.p[i]); i++) {
        pid = pid * 10 + (uint32_t)(name.p[i] - '0');
        if (pid > PID_MAX)
            break;
        if (is_name_of(part, pid, name))
            return pid;
    }
    return 0;
}

/* ---- removing ---- */

static bool has_ended(const struct rw_os_folder *folder, uint32_t pid)
{
    return !rw_os_process_exists(pid) && !rw_os_folder_is_marked(folder, pid);
}

/* Whether a file of this name exists that no process has tagged as its log. Its rotated files are
 * then unrelated too: they may be those of an appender with a fixed path. */
static bool is_unrelated(const struct rw_os_folder *folder, const struct rw_os_listing *l,
                         size_t last, struct rw_str log)
{
    int64_t ms;
    for (size_t i = last + 1; i-- > 0;) /* a log sorts before its rotated files */
        if (rw_str_is(log, l->files[i].name))
            return !rw_lg_tag_read(folder, l->files[i].name, (size_t)log.n, &ms) || ms != 0;
    return false;
}

/* `owner`: the id in the folder's name, or 0. Returns whether a file was removed. */
static bool expire_files(const struct rw_os_folder *folder, uint32_t owner, const struct part *file,
                         int64_t before_ms)
{
    struct rw_os_listing l;
    bool has_removed = false;
    if (rw_os_folder_list(folder, file->prefix, false, &l))
        return false;
    for (size_t i = l.n; i-- > 0;) { /* a log is removed after its rotated files */
        const struct rw_os_listed *f = &l.files[i];
        struct rw_lg_rotated r;
        if (!rw_lg_is_rotated(folder, f, &r))
            r = (struct rw_lg_rotated){.log = rw_str(f->name), .ms = f->modified_ns / 1000000};
        if (r.ms >= before_ms)
            continue;
        const uint32_t pid = owner ? owner : pid_in(file, r.log);
        if (pid && is_name_of(file, pid, r.log) && has_ended(folder, pid) &&
            !is_unrelated(folder, &l, i, r.log))
            has_removed |= rw_os_folder_remove(folder, f->name) == RW_OK;
    }
    rw_os_listing_free(&l);
    return has_removed;
}

static void expire_folders(const struct rw_os_folder *top, const struct part *folders,
                           const struct part *file, int64_t before_ms)
{
    struct rw_os_listing l;
    if (rw_os_folder_list(top, folders->prefix, true, &l))
        return;
    for (size_t i = 0; i < l.n; i++) {
        struct rw_os_folder folder;
        const uint32_t pid = pid_in(folders, rw_str(l.files[i].name));
        if (!pid || rw_os_folder_open(top, l.files[i].name, &folder))
            continue;
        if (expire_files(&folder, pid, file, before_ms))
            rw_os_folder_remove_empty(top, l.files[i].name);
        rw_os_folder_close(&folder);
    }
    rw_os_listing_free(&l);
}

void rw_lg_pid_logs_expire(const struct rw_lg_log *own, const char *pattern, int64_t before_ms)
{
    const struct part file = part_before(pattern, pattern + strlen(pattern));
    const struct part folders = part_before(pattern, file.pattern.p);
    struct rw_os_folder top;
    if (!is_name_of(&file, rw_os_process_id(), rw_str(own->name)))
        return; /* a link has led elsewhere */
    if (folders.has_pid && rw_os_folder_open(&own->folder, "..", &top) == RW_OK) {
        expire_folders(&top, &folders, &file, before_ms);
        rw_os_folder_close(&top);
    } else if (file.has_pid) {
        expire_files(&own->folder, 0, &file, before_ms);
    }
}
