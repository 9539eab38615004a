/* inotify says when to look. Scans find the same a little later, so nothing depends on it. */
#include <errno.h>
#include <stdlib.h>
#include <sys/inotify.h>
#include <unistd.h>
#include "collect/engine/collect.h"

static void tell_shortage(struct rw_collector *c, const char *setting)
{
    rw_collect_tell(c, "some files are only polled every few seconds: raise fs.inotify.%s",
                    setting);
}

static long watches_of_user(void)
{
    char text[32];
    FILE *f = fopen("/proc/sys/fs/inotify/max_user_watches", "re");
    const long n = f && fgets(text, sizeof(text), f) ? strtol(text, NULL, 10) : LONG_MAX;
    if (f)
        (void)fclose(f);
    return n;
}

void rw_collect_watch_open(struct rw_collector *c)
{
    c->watch.n_max = watches_of_user() / 2; /* a journalctl that gets none stops without a word */
    c->watch.fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (c->watch.fd < 0)
        tell_shortage(c, "max_user_instances");
}

/* Before the trails are freed: removing their watches one by one is slow. */
void rw_collect_watch_close(struct rw_collector *c)
{
    if (c->watch.fd >= 0)
        close(c->watch.fd);
    c->watch.fd = -1;
    rw_map_deinit(&c->watch.trails);
}

static int add_watch(struct rw_collector *c, const char *path, uint32_t events)
{
    struct rw_collect_watch *w = &c->watch;
    if (w->fd < 0)
        return 0;
    const int watch = w->n < w->n_max ? inotify_add_watch(w->fd, path, events) : 0;
    if (watch == 0 || (watch < 0 && errno == ENOSPC))
        tell_shortage(c, "max_user_watches");
    if (watch > w->newest) {
        w->newest = watch;
        w->n++;
    }
    return watch;
}

void rw_collect_watch_folder(struct rw_collector *c, const char *path)
{
    (void)add_watch(c, path, IN_CREATE | IN_DELETE | IN_MOVE | IN_ONLYDIR);
}

static uint64_t hash_of(int watch)
{
    return rw_hash(&watch, sizeof(watch));
}

static bool has_watch(const void *trail, const void *watch)
{
    return ((const struct rw_collect_trail *)trail)->watch == *(const int *)watch;
}

/* By its descriptor, because the path may be another file's by now. */
void rw_collect_watch_trail(struct rw_collector *c, struct rw_collect_trail *t)
{
    char path[32];
    snprintf(path, sizeof(path), "/proc/self/fd/%d", t->content.fd);
    const int watch = add_watch(c, path, IN_MODIFY);
    if (watch > 0 && rw_map_put(&c->watch.trails, hash_of(watch), t) == RW_OK)
        t->watch = watch;
}

void rw_collect_unwatch(struct rw_collector *c, struct rw_collect_trail *t)
{
    if (t->watch && c->watch.fd >= 0) {
        rw_map_remove(&c->watch.trails, hash_of(t->watch), t);
        (void)inotify_rm_watch(c->watch.fd, t->watch);
    }
    t->watch = 0;
}

static void take_event(struct rw_collector *c, const struct inotify_event *e)
{
    struct rw_collect_watch *w = &c->watch;
    struct rw_collect_trail *t = rw_map_get(&w->trails, hash_of(e->wd), has_watch, &e->wd);
    if (t)
        t->due_ms = c->now_ms;
    c->wants_scan |= t ? t->role != RW_COLLECT_FOLLOWED : e->len > 0 || e->mask & IN_Q_OVERFLOW;
    w->n -= (e->mask & IN_IGNORED) != 0;
    if (e->mask & IN_Q_OVERFLOW) /* ends of watches were lost, and the count must not only grow */
        w->n = (long)w->trails.n;
    if (e->mask & IN_DELETE && e->len > 0)
        w->deleted[w->n_deleted++ % RW_COLLECT_DELETIONS] = rw_hash_str(rw_str(e->name));
}

void rw_collect_take_events(struct rw_collector *c)
{
    enum { READS_MAX = 16 }; /* writers may never pause */
    _Alignas(struct inotify_event) char events[32 << 10];
    ssize_t n = sizeof(events);
    for (int i = 0; i < READS_MAX && c->watch.fd >= 0 && n > (ssize_t)sizeof(events) / 2; i++) {
        n = read(c->watch.fd, events, sizeof(events));
        for (ssize_t at = 0; at < n;) {
            const struct inotify_event *e = (const void *)(events + at);
            take_event(c, e);
            at += (ssize_t)(sizeof(*e) + e->len);
        }
    }
}

bool rw_collect_was_deleted(const struct rw_collector *c, const char *path)
{
    const uint64_t hash = rw_hash_str(rw_collect_name_of(path));
    for (size_t i = 0; i < c->watch.n_deleted && i < RW_COLLECT_DELETIONS; i++)
        if (c->watch.deleted[i] == hash)
            return true;
    return c->watch.n_deleted > RW_COLLECT_DELETIONS;
}
