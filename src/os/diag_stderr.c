/*
 * Where our own log lines go: a file descriptor, normally stderr.
 *
 * Invariants: a line is written by one write(2) under the mutex, so lines of threads never mix; a
 * message that repeats is held back and counted, and the count is told when its window has ended
 * or the sink is freed. Failing to write is not an error anybody could be told
 * of.
 */
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/recent_lines.h"
#include "os/os.h"
#include "os/parts.h"
#include "os/ticks.h"
#include "os/word.h"

/* Messages about a subject have the upper half, so that many subjects never silence anything else.
 * Those that find no slot share the last one. */
enum { REPEAT_SLOTS = 256, PROBES = 16, SWEEP_MS = 1000 };

struct repeat {
    const char *logger, *msg; /* static words: rw_diag() is called with literals */
    const char *subject_key;  /* NULL: it is about none */
    char subject[64];
    uint64_t hash;
    enum rw_level level;
    int64_t since_ms;
    uint32_t written, held;
};

struct stderr_diag {
    struct rw_diag diag; /* first: the interface */
    struct rw_os_diag_options options;
    struct rw_levels levels;
    pthread_mutex_t mutex;
    struct rw_buf line;
    struct rw_recent_lines recent;
    int64_t next_sweep_ms;
    struct repeat repeats[REPEAT_SLOTS + 1];
    /* From the first line that is held back: tells the counts although no other line comes. */
    pthread_t sweeper;
    bool has_sweeper;
    _Atomic uint32_t is_ending;
};

static void write_fully(int fd, const void *p, size_t n)
{
    while (n > 0) {
        ssize_t r = write(fd, p, n);
        if (r < 0 && errno == EINTR)
            continue;
        if (r <= 0)
            return;
        p = (const char *)p + r;
        n -= (size_t)r;
    }
}

static void write_line(struct stderr_diag *s, int64_t now_ms, const struct rw_diag_line *line)
{
    static const char priorities[] = {'7', '7', '6', '4', '3', '2'}; /* syslog(3), by rw_level */
    rw_recent_lines_add(&s->recent, now_ms, line);
    rw_buf_clear(&s->line);
    if (s->options.priorities > 0)
        rw_buf_printf(&s->line, "<%c>", priorities[line->level]);
    rw_diag_format_line(&s->line, s->options.format, s->options.colour > 0, now_ms, s->options.node,
                        line);
    if (!s->line.failed)
        write_fully(s->options.fd, s->line.p, s->line.n);
    else
        write_fully(s->options.fd, line->msg, strlen(line->msg)); /* no memory: the bare words */
}

static void tell_held(struct stderr_diag *s, struct repeat *r, int64_t now_ms)
{
    if (r->held) {
        const struct rw_kv fields[] = {rw_kv_uint("repeated", r->held),
                                       rw_kv_str(r->subject_key, r->subject)};
        const size_t n = r->subject_key ? 2 : 1;
        write_line(s, now_ms, &(struct rw_diag_line){r->level, r->logger, r->msg, fields, n});
    }
    memset(r, 0, sizeof(*r));
}

static uint64_t hash_on(uint64_t h, const char *text)
{
    for (const char *c = text; *c; c++)
        h = (h ^ (uint8_t)*c) * 1099511628211u;
    return h;
}

/* Each group and transactional id has an owner who looks for its lines. NULL: it is about none. */
static const char *subject_of(const struct rw_diag_line *line)
{
    const struct rw_kv *first = line->n_fields > 0 ? &line->fields[0] : NULL;
    const bool has =
        first && first->kind == RW_KV_STR &&
        (strcmp(first->key, "group") == 0 || strcmp(first->key, "transactional_id") == 0);
    return has ? first->v.s : NULL;
}

static struct repeat *shared_slot(struct stderr_diag *s, int64_t mono_ms, enum rw_level level)
{
    struct repeat *r = &s->repeats[REPEAT_SLOTS];
    if (!r->msg)
        *r = (struct repeat){
            .logger = "diag", .msg = "lines of many kinds were left out", .since_ms = mono_ms};
    r->level = level > r->level ? level : r->level;
    return r;
}

static struct repeat *slot_of(struct stderr_diag *s, int64_t mono_ms,
                              const struct rw_diag_line *line)
{
    const size_t half = REPEAT_SLOTS / 2;
    const char *subject = subject_of(line);
    uint64_t h = hash_on(hash_on(14695981039346656037u + line->level, line->msg), line->logger);
    h = subject ? hash_on(h, subject) : h;
    struct repeat *unused = NULL;
    for (size_t i = 0; i < PROBES; i++) {
        struct repeat *r = &s->repeats[((h ^ (h >> 32)) + i) % half + (subject ? half : 0)];
        if (r->msg && r->hash == h)
            return r;
        if (!r->msg && !unused)
            unused = r;
    }
    if (!unused)
        return shared_slot(s, mono_ms, line->level);
    *unused = (struct repeat){.logger = line->logger,
                              .msg = line->msg,
                              .subject_key = subject ? line->fields[0].key : NULL,
                              .hash = h,
                              .level = line->level,
                              .since_ms = mono_ms};
    snprintf(unused->subject, sizeof(unused->subject), "%s", subject ? subject : "");
    return unused;
}

/* Ends the windows that are over, at most once a second. */
static void sweep(struct stderr_diag *s, int64_t mono_ms, int64_t now_ms)
{
    if (mono_ms < s->next_sweep_ms)
        return;
    s->next_sweep_ms = mono_ms + SWEEP_MS;
    for (size_t i = 0; i < RW_COUNT(s->repeats); i++)
        if (s->repeats[i].msg && mono_ms - s->repeats[i].since_ms >= RW_OS_DIAG_WINDOW_MS)
            tell_held(s, &s->repeats[i], now_ms);
}

static void *sweep_until_the_end(void *arg)
{
    struct stderr_diag *s = arg;
    while (!atomic_load(&s->is_ending)) {
        pthread_mutex_lock(&s->mutex);
        sweep(s, rw_mono_us(&rw_os_clock) / 1000, rw_wall_ms(&rw_os_clock));
        pthread_mutex_unlock(&s->mutex);
        rw_os_word_wait(&s->is_ending, 0, rw_os_mono_ns() + SWEEP_MS * 1000000ll);
    }
    return NULL;
}

/* Without the thread, the next line that is written tells the counts. */
static void start_sweeper(struct stderr_diag *s)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    s->has_sweeper = pthread_create(&s->sweeper, NULL, sweep_until_the_end, s) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

static bool allowed(struct stderr_diag *s, int64_t mono_ms, const struct rw_diag_line *line)
{
    /* The audit log is there to be complete, and bounds what strangers can cause by itself. */
    if (line->level == RW_FATAL || strcmp(line->logger, "audit") == 0)
        return true;
    struct repeat *r = slot_of(s, mono_ms, line);
    if (r->written < RW_OS_DIAG_BURST) {
        r->written++;
        return true;
    }
    if (r->held++ == 0 && !s->has_sweeper)
        start_sweeper(s);
    return false;
}

static void diag_write(struct rw_diag *d, const struct rw_diag_line *line)
{
    struct stderr_diag *s = (struct stderr_diag *)d;
    int saved = errno; /* a log line must not change what its caller is about to look at */
    pthread_mutex_lock(&s->mutex);
    int64_t mono_ms = rw_mono_us(&rw_os_clock) / 1000, now_ms = rw_wall_ms(&rw_os_clock);
    sweep(s, mono_ms, now_ms);
    if (line->level >= rw_levels_of(&s->levels, line->logger) && allowed(s, mono_ms, line))
        write_line(s, now_ms, line);
    pthread_mutex_unlock(&s->mutex);
    errno = saved;
}

void rw_os_diag_options_init(struct rw_os_diag_options *o)
{
    *o = (struct rw_os_diag_options){.min_level = RW_INFO,
                                     .auto_format = true,
                                     .colour = -1,
                                     .node = -1,
                                     .priorities = -1,
                                     .fd = 2};
}

static bool wants_colour(const struct rw_os_diag_options *o)
{
    if (o->colour >= 0)
        return o->colour > 0;
    const char *no = getenv("NO_COLOR"), *term = getenv("TERM");
    return isatty(o->fd) && (!no || !*no) && !(term && !strcmp(term, "dumb"));
}

/* systemd says which device and inode its journal is; somebody may have redirected us since. */
static bool is_journal(int fd)
{
    const char *stream = getenv("JOURNAL_STREAM");
    unsigned long long device, inode;
    struct stat st;
    return stream && sscanf(stream, "%llu:%llu", &device, &inode) == 2 && !fstat(fd, &st) &&
           st.st_dev == device && st.st_ino == inode;
}

void rw_os_diag_set_levels(struct rw_diag *d, const struct rw_levels *levels)
{
    struct stderr_diag *s = (struct stderr_diag *)d;
    pthread_mutex_lock(&s->mutex);
    s->levels = *levels;
    __atomic_store_n(&d->min_level, levels->least, __ATOMIC_RELAXED);
    pthread_mutex_unlock(&s->mutex);
}

static void diag_get_levels(struct rw_diag *d, struct rw_levels *ret_levels)
{
    struct stderr_diag *s = (struct stderr_diag *)d;
    pthread_mutex_lock(&s->mutex);
    *ret_levels = s->levels;
    pthread_mutex_unlock(&s->mutex);
}

static void diag_get_recent(struct rw_diag *d, struct rw_buf *out)
{
    struct stderr_diag *s = (struct stderr_diag *)d;
    pthread_mutex_lock(&s->mutex);
    rw_recent_lines_print(&s->recent, out);
    pthread_mutex_unlock(&s->mutex);
}

int rw_os_diag_new(const struct rw_os_diag_options *options, struct rw_diag **ret_diag)
{
    struct stderr_diag *s = rw_zalloc(sizeof(*s));
    if (!s)
        return RW_E_NOMEM;
    s->diag = (struct rw_diag){.write = diag_write,
                               .min_level = options->min_level,
                               .get_levels = diag_get_levels,
                               .set_levels = rw_os_diag_set_levels,
                               .get_recent = diag_get_recent};
    s->options = *options;
    s->levels = (struct rw_levels){.other = options->min_level, .least = options->min_level};
    if (options->priorities < 0)
        s->options.priorities = is_journal(options->fd);
    if (options->auto_format)
        s->options.format = isatty(options->fd) ? RW_DIAG_TEXT : RW_DIAG_JSON;
    s->options.colour = s->options.format == RW_DIAG_TEXT && wants_colour(options);
    rw_buf_init(&s->line);
    int r = pthread_mutex_init(&s->mutex, NULL);
    RW_ASSERT(r == 0);
    *ret_diag = &s->diag;
    return RW_OK;
}

void rw_os_diag_free(struct rw_diag *d)
{
    struct stderr_diag *s = (struct stderr_diag *)d;
    if (!s)
        return;
    rw_os_word_set(&s->is_ending, 1);
    if (s->has_sweeper)
        pthread_join(s->sweeper, NULL);
    for (size_t i = 0; i < RW_COUNT(s->repeats); i++)
        if (s->repeats[i].msg)
            tell_held(s, &s->repeats[i], rw_wall_ms(&rw_os_clock));
    rw_buf_deinit(&s->line);
    rw_recent_lines_deinit(&s->recent);
    pthread_mutex_destroy(&s->mutex);
    rw_free(s);
}

/* No memory, no stdio, no lock: the program may be in any state when an assertion fails. */
static void say_assert(const char *expr, const char *file, int line, const char *func)
{
    char number[16];
    size_t at = sizeof(number);
    number[--at] = '\0';
    for (unsigned v = (unsigned)line; v || at == sizeof(number) - 1; v /= 10)
        number[--at] = (char)('0' + v % 10);
    const char *const parts[] = {
        "rollway: assertion failed: ", expr, " (", func, ", ", file, ":", number + at, ")\n"};
    char text[1024];
    size_t n = 0;
    for (size_t i = 0; i < RW_COUNT(parts); i++) {
        size_t len = strlen(parts[i]);
        if (len > sizeof(text) - n)
            len = sizeof(text) - n;
        memcpy(text + n, parts[i], len);
        n += len;
    }
    write_fully(STDERR_FILENO, text, n);
}

void rw_os_assert_to_stderr(void)
{
    rw_assert_hook = say_assert;
}
