/* See in_bucket.h. */
#include "cli/backup/in_bucket.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>
#include "base/mem.h"
#include "base/text.h"
#include "cli/cold/bucket.h"
#include "log/format/path.h"
#include "os/os.h"
#include "s3/pager.h"

#define LOCK_NAME ".rollway-backup.lock."
#define PIN_NAME  ".rollway-backup.pin."

enum { READ_BYTES = 16 << 20, TIMEOUT_US = 120000000, TIMEOUT_US_PER_BYTE = 10 };
enum { LEASE_MS = 300000, RENEW_MS = 60000, UNLOCK_US = 5000000, STALE_MAX = 100 };
enum { WAIT_US = 100000, WAITS_MAX = 50, PIN_MS = 3600000 };

static const struct rw_bucket_part empty = {.p = (const uint8_t *)""};

static struct rw_cli *command;
static struct rw_bucket *bucket;
static pthread_mutex_t failure_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct rw_err failure; /* the first */
/* Of the next two. No call begins while they are renewed. */
static pthread_mutex_t renewal_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct {
    struct rw_path stem, own; /* own is empty while none was put */
    int64_t renew_ms;         /* 0: not now */
} lock;
static struct {
    struct rw_path path;
    int64_t renew_ms; /* 0: there is none */
} pin;

struct object {
    struct rw_file file; /* first: the interface */
    struct rw_path path;
    uint64_t size;
    uint64_t at; /* of what was read last */
    struct rw_buf bytes;
};

int rw_in_bucket_open(struct rw_cli *cli, const char *url)
{
    struct rw_str rest = rw_str(url);
    (void)rw_text_skip(&rest, RW_BUCKET_SCHEME);
    const struct rw_str name = rw_text_cut(&rest, '/');
    char named[128];
    /* Its root would be listed, with all that else lies in the bucket. */
    if (name.n == 0 || rest.n <= 0 || rest.p[0] == '/' || strstr(rest.p, "//"))
        return rw_cli_usage(cli, "a backup in a bucket is at s3://BUCKET/PREFIX, not at %s", url);
    snprintf(named, sizeof(named), "%.*s", name.n, name.p);
    command = cli;
    return rw_cli_bucket_open_named(cli, named, &bucket);
}

static int code_of_failure(void)
{
    pthread_mutex_lock(&failure_mutex);
    const int code = failure.code;
    pthread_mutex_unlock(&failure_mutex);
    return code;
}

const char *rw_in_bucket_failure(void)
{
    return code_of_failure() ? failure.text : NULL;
}

static int fail_for_good(int code, const char *text)
{
    pthread_mutex_lock(&failure_mutex);
    if (!failure.code)
        rw_err_set(&failure, code, "%s", text);
    pthread_mutex_unlock(&failure_mutex);
    return code;
}

static const char *key_of(const char *path)
{
    return strchr(path + strlen(RW_BUCKET_SCHEME), '/') + 1;
}

static int renew_lock(void);
static void renew_pin(void);

void rw_in_bucket_renew(void)
{
    pthread_mutex_lock(&renewal_mutex);
    const int64_t now_ms = rw_wall_ms(rw_os_env()->clock);
    if (lock.renew_ms && now_ms >= lock.renew_ms && !code_of_failure())
        (void)renew_lock(); /* its failure is that of the next call */
    if (pin.renew_ms && now_ms >= pin.renew_ms && !code_of_failure())
        renew_pin();
    pthread_mutex_unlock(&renewal_mutex);
}

/* Its failure is only the caller's. */
static int try_call(struct rw_bucket_call *call, const char *path, uint64_t bytes)
{
    const int earlier = code_of_failure();
    call->key = key_of(path);
    call->timeout_us = TIMEOUT_US + TIMEOUT_US_PER_BYTE * (int64_t)bytes;
    return earlier ? earlier : rw_os_bucket_run(bucket, call, rw_cli_should_stop);
}

static int note_outcome(const struct rw_bucket_call *call, int code)
{
    return code && code != RW_E_NOT_FOUND ? fail_for_good(code, call->err.text) : code;
}

static int run_without_renewal(struct rw_bucket_call *call, const char *path, uint64_t bytes)
{
    return note_outcome(call, try_call(call, path, bytes));
}

static int run_call(struct rw_bucket_call *call, const char *path, uint64_t bytes)
{
    rw_in_bucket_renew();
    return run_without_renewal(call, path, bytes);
}

static int list_by(int (*run)(struct rw_bucket_call *call, const char *path, uint64_t bytes),
                   const char *path, struct rw_pager *pager)
{
    struct rw_bucket_call call = {.verb = RW_BUCKET_LIST};
    do
        call.code = run(&call, path, 0);
    while (rw_pager_take(pager, &call));
    return call.code ? call.code : pager->has_enough;
}

/* Calls each() for all objects whose paths begin so, until it fails. 1: it has had enough. */
static int list(const char *path, int (*each)(void *arg, const struct rw_bucket_entry *e),
                void *arg)
{
    return list_by(run_call, path, &(struct rw_pager){.each = each, .arg = arg});
}

static int put_object(const char *path, struct rw_file *file, const uint8_t *bytes, uint64_t n)
{
    const struct rw_bucket_part all = {.p = bytes, .file = file, .n = n};
    return run_call(&(struct rw_bucket_call){.verb = RW_BUCKET_PUT, .parts = &all, .n_parts = 1},
                    path, n);
}

static int remove_object(const char *path)
{
    return run_call(&(struct rw_bucket_call){.verb = RW_BUCKET_REMOVE}, path, 0);
}

/*
 * ---- the lock ----
 *
 * Not every store has conditional writes, but all list what they have acknowledged. So a backup
 * puts an empty object of its own, and then looks for those of others: of two, at least one sees
 * the other. If several see each other, the one with the lowest name waits a moment for the others
 * to give up. Ages are judged by the store's clock alone.
 */

struct locks {
    const char *fresh;
    int64_t now_ms, old_ms, rival_ms; /* of the fresh, the old and the newest other lock; or -1 */
    int64_t lower_ms; /* of the newest other one with a lower name than the fresh one; or -1 */
    struct rw_path rival;
};

static int see_lock(void *arg, const struct rw_bucket_entry *e)
{
    struct locks *l = arg;
    if (strcmp(e->key, key_of(l->fresh)) < 0 && e->modified_ms > l->lower_ms)
        l->lower_ms = e->modified_ms;
    if (strcmp(e->key, key_of(l->fresh)) == 0) {
        l->now_ms = e->modified_ms;
    } else if (lock.own.s[0] && strcmp(e->key, key_of(lock.own.s)) == 0) {
        l->old_ms = e->modified_ms;
    } else if (e->modified_ms > l->rival_ms) {
        l->rival_ms = e->modified_ms;
        snprintf(l->rival.s, sizeof(l->rival.s), "%.*s%s", (int)(key_of(l->fresh) - l->fresh),
                 l->fresh, e->key);
    }
    return RW_OK;
}

/* Also after a failure or an interrupt. One that stays runs out. */
static void remove_lock(const char *path)
{
    struct rw_bucket_call call = {
        .verb = RW_BUCKET_REMOVE, .key = key_of(path), .timeout_us = UNLOCK_US};
    (void)rw_os_bucket_run(bucket, &call, NULL);
}

/* A backup whose lock has run out finds it removed, and gives up before it changes anything. */
static int judge_locks(const char *fresh, struct rw_err *ret_err)
{
    for (int removed = 0, waits = 0;;) {
        struct locks l = {
            .fresh = fresh, .now_ms = -1, .old_ms = -1, .rival_ms = -1, .lower_ms = -1};
        int rc = list_by(run_without_renewal, lock.stem.s,
                         &(struct rw_pager){.each = see_lock, .arg = &l});
        if (rc)
            return rc;
        if (l.now_ms < 0)
            return rw_err_set(ret_err, RW_E_IO,
                              "the object store does not list an object that was just written");
        if (lock.own.s[0] && l.old_ms < 0)
            return rw_err_set(ret_err, RW_E_LOCKED, "another backup has taken over meanwhile");
        if (l.rival_ms < 0 || (lock.own.s[0] && l.now_ms - l.old_ms < LEASE_MS))
            return RW_OK;
        const bool is_held = l.now_ms - l.rival_ms < LEASE_MS;
        const bool is_lowest = l.lower_ms < 0 || l.now_ms - l.lower_ms >= LEASE_MS;
        if (is_held && is_lowest && !lock.own.s[0] && waits++ < WAITS_MAX) {
            (void)usleep(WAIT_US); /* a signal ends the next listing */
            continue;
        }
        if (is_held || removed++ == STALE_MAX)
            return rw_err_set(ret_err, RW_E_LOCKED,
                              "another backup is running; if it was killed, wait five minutes or "
                              "remove %.300s",
                              l.rival.s);
        struct rw_bucket_call removal = {.verb = RW_BUCKET_REMOVE};
        if ((rc = run_without_renewal(&removal, l.rival.s, 0)))
            return rc;
    }
}

/* Under a new name each time, so that it cannot bring back a lock that was taken away. */
static int renew_lock(void)
{
    const struct rw_env *env = rw_os_env();
    const int64_t next_ms = rw_wall_ms(env->clock) + RENEW_MS;
    struct rw_bucket_call put = {.verb = RW_BUCKET_PUT, .parts = &empty, .n_parts = 1};
    struct rw_err why = {.text = "the lock cannot be written"};
    struct rw_path fresh;
    lock.renew_ms = 0;
    snprintf(fresh.s, sizeof(fresh.s), "%.900s%016" PRIx64, lock.stem.s, rw_rand_u64(env->rand));
    int rc = run_without_renewal(&put, fresh.s, 0);
    if (!rc)
        rc = judge_locks(fresh.s, &why);
    if (rc) {
        remove_lock(fresh.s);
        return fail_for_good(rc, why.text);
    }
    if (lock.own.s[0])
        remove_lock(lock.own.s);
    lock.own = fresh;
    lock.renew_ms = next_ms;
    return RW_OK;
}

int rw_in_bucket_lock(const char *dir, bool waits)
{
    int rc = rw_path_join(&lock.stem, dir, LOCK_NAME, NULL);
    rc = rc ? rc : renew_lock();
    if (waits && rc == RW_E_LOCKED)
        rw_cli_note(command,
                    "another backup has the lock; waiting until it is released or expires");
    const int64_t until_ms = rw_wall_ms(rw_os_env()->clock) + LEASE_MS + RENEW_MS;
    while (waits && rc == RW_E_LOCKED && rw_wall_ms(rw_os_env()->clock) < until_ms) {
        (void)sleep(1); /* a signal ends the next call */
        failure = (struct rw_err){0};
        rc = renew_lock();
    }
    return rc;
}

/* ---- pins ---- */

static void renew_pin(void)
{
    struct rw_bucket_call call = {.verb = RW_BUCKET_PUT,
                                  .key = key_of(pin.path.s),
                                  .parts = &empty,
                                  .n_parts = 1,
                                  .timeout_us = UNLOCK_US};
    const bool is_denied = rw_os_bucket_run(bucket, &call, rw_cli_should_stop) == RW_E_AUTH;
    pin.renew_ms = is_denied ? 0 : rw_wall_ms(rw_os_env()->clock) + RENEW_MS;
}

static void remove_pin(void)
{
    if (pin.renew_ms)
        remove_lock(pin.path.s);
    pin.renew_ms = 0;
}

void rw_in_bucket_pin(const char *dir, const char *generation)
{
    remove_pin();
    (void)snprintf(pin.path.s, sizeof(pin.path.s), "%.900s/" PIN_NAME "%.24s.%016" PRIx64, dir,
                   generation, rw_rand_u64(rw_os_env()->rand));
    renew_pin();
}

/* One that holds is enough. Who has the lock removes one that has run out. */
static int see_pin(void *stem, const struct rw_bucket_entry *e)
{
    struct rw_path path;
    if (rw_wall_ms(rw_os_env()->clock) - e->modified_ms < PIN_MS)
        return RW_PAGER_ENOUGH;
    (void)snprintf(path.s, sizeof(path.s), "%.*s%s", (int)(key_of(stem) - (char *)stem),
                   (char *)stem, e->key);
    return lock.own.s[0] ? remove_object(path.s) : RW_OK;
}

int rw_in_bucket_is_pinned(const char *dir, const char *generation)
{
    struct rw_path stem;
    const int rc = rw_path_join(&stem, dir, PIN_NAME, generation);
    return rc ? rc : list(stem.s, see_pin, stem.s);
}

void rw_in_bucket_close(void)
{
    if (lock.own.s[0])
        remove_lock(lock.own.s);
    remove_pin();
    memset(&lock, 0, sizeof(lock));
    rw_os_bucket_close(bucket);
    bucket = NULL;
}

/* ---- an object as a file ---- */

static int read_object(struct rw_file *f, uint64_t at, void *p, size_t n, size_t *ret_n)
{
    struct object *o = (struct object *)f;
    n = at >= o->size ? 0 : o->size - at < n ? (size_t)(o->size - at) : n;
    if (n > 0 && (at < o->at || at + n > o->at + o->bytes.n)) {
        const uint64_t wanted = n > READ_BYTES ? n : READ_BYTES;
        struct rw_bucket_call call = {.verb = RW_BUCKET_GET, .at = at};
        call.n = (size_t)(wanted < o->size - at ? wanted : o->size - at);
        rw_buf_clear(&o->bytes);
        call.into = rw_buf_extend(&o->bytes, call.n);
        const int rc = run_call(&call, o->path.s, call.n);
        o->at = at;
        o->bytes.n = rc ? 0 : call.n;
        if (rc)
            return rc;
    }
    if (n > 0)
        memcpy(p, o->bytes.p + (at - o->at), n);
    *ret_n = n;
    return RW_OK;
}

static int size_of_object(struct rw_file *f, uint64_t *ret_size)
{
    *ret_size = ((struct object *)f)->size;
    return RW_OK;
}

static void close_object(struct rw_file *f)
{
    rw_buf_deinit(&((struct object *)f)->bytes);
    rw_free(f);
}

/* 1 if it is archived. One that was brought back for some days keeps its class, so a byte is read.
 */
static int check_archived(const char *path, const struct rw_bucket_entry *e)
{
    static atomic_bool was_told;
    uint8_t byte;
    struct rw_bucket_call call = {.verb = RW_BUCKET_GET, .into = &byte, .n = 1};
    if (!e->may_be_archived || e->bytes == 0)
        return RW_OK;
    rw_in_bucket_renew();
    const int rc = try_call(&call, path, 1);
    if (!rc || !strstr(call.err.text, "InvalidObjectState"))
        return note_outcome(&call, rc);
    if (!atomic_exchange(&was_told, true))
        (void)fprintf(stderr,
                      "warning: archived objects such as %s count as missing; keep lifecycle rules "
                      "off the prefix\n",
                      path);
    return 1;
}

static int take_size(void *arg, const struct rw_bucket_entry *e)
{
    struct object *o = arg;
    if (strcmp(e->key, key_of(o->path.s)) != 0)
        return RW_OK;
    o->size = e->bytes;
    const int rc = check_archived(o->path.s, e);
    return rc == 1 ? RW_E_CORRUPT : rc;
}

static int open_object(const char *path, struct rw_file **ret_file)
{
    static const struct rw_vfs_ops ops = {
        .close = close_object, .read_at = read_object, .size = size_of_object};
    struct object *o = rw_alloc(sizeof(*o));
    *o = (struct object){.file.ops = &ops, .size = UINT64_MAX};
    snprintf(o->path.s, sizeof(o->path.s), "%s", path);
    int rc = list(path, take_size, o);
    if (!rc && o->size == UINT64_MAX)
        rc = RW_E_NOT_FOUND;
    if (rc)
        rw_free(o);
    else
        *ret_file = &o->file;
    return rc;
}

/* ---- listing ---- */

struct naming {
    size_t skipped;
    int (*each)(void *arg, const char *name);
    void *arg;
};

static int give_name(void *arg, const struct rw_bucket_entry *e)
{
    const struct naming *n = arg;
    return strlen(e->key) > n->skipped ? n->each(n->arg, e->key + n->skipped) : RW_OK;
}

static int list_names(const char *dir, int (*each)(void *arg, const char *name), void *arg)
{
    struct rw_path folder;
    const int rc = rw_path_join(&folder, dir, "", NULL);
    return rc ? rc
              : list(folder.s, give_name, &(struct naming){strlen(key_of(folder.s)), each, arg});
}

struct presence {
    const char *dir;
    const struct rw_backup_file *files;
    bool *is_there;
    size_t n;
};

static int see_file(void *arg, const struct rw_bucket_entry *e)
{
    const struct presence *p = arg;
    const char *slash = strrchr(e->key, '/');
    char stored[80];
    for (size_t i = 0; slash && i < p->n; i++)
        if (p->files[i].size == e->bytes) {
            rw_backup_stored_name(&p->files[i], stored);
            if (strcmp(stored, slash + 1) != 0)
                continue;
            struct rw_path path;
            int rc = rw_path_join(&path, p->dir, stored, NULL);
            if (rc || (rc = check_archived(path.s, e)) < 0)
                return rc;
            p->is_there[i] = rc == RW_OK;
        }
    return RW_OK;
}

static int count_present(const char *dir, const struct rw_backup_file *files, size_t n,
                         size_t *ret_n)
{
    struct presence p = {dir, files, rw_zalloc(n + 1), n};
    struct rw_path folder;
    int rc = rw_path_join(&folder, dir, "", NULL);
    if (!rc && n > 0)
        rc = list(folder.s, see_file, &p);
    for (*ret_n = 0; !rc && p.is_there[*ret_n];)
        ++*ret_n;
    rw_free(p.is_there);
    return rc;
}

const struct rw_backup_bucket rw_in_bucket_calls = {.failure = rw_in_bucket_failure,
                                                    .open = open_object,
                                                    .put = put_object,
                                                    .remove = remove_object,
                                                    .list = list_names,
                                                    .count_present = count_present};
