/*
 * The general logging call, from arguments to a record in the thread's ring: printf formats, and
 * whatever put_fast.c declines.
 *
 * Normally it takes no lock, makes no system call and allocates nothing. The first call of a site
 * or thread, and failures, are in slow_path(). A signal handler that interrupts a call finds the
 * ring busy and uses the common one. errno is preserved.
 */
#include "logger/engine.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "logger/await.h"
#include "logger/context.h"
#include "logger/format/view.h"
#include "logger/logger_name.h"
#include "logger/record.h"
#include "logger/rate_limit.h"
#include "logger/site.h"
#include "logger/site_list.h"
#include "os/task.h"
#include "os/ticks.h"

enum { TEXT_MAX = RW_LG_ENTRY_MAX - 4096 };

struct text {
    const char *p;
    size_t n;
};

/* What of a format's arguments a call keeps, and room for text that had to be formatted at once. */
struct kept {
    unsigned long long values[RW_LG_FIELDS];
    uint32_t limits[RW_LG_FIELDS];
    char text[4096];
    size_t long_n; /* of a text for which that is too small: it is formatted again where it goes */
    va_list again;
};

/* Everything of a call but where it goes. */
struct call {
    struct rollway_site *site;
    const struct rollway_logger *logger;
    const unsigned long long *values;
    unsigned n_values;
    uint64_t follow;        /* rw_lg_site_follow() */
    const uint32_t *limits; /* of a format: how much of a text may be read; NULL: up to its NUL */
    uint8_t level, flags;
    unsigned long long extra; /* with SUPPRESSED or SAMPLED */
    const char *format;       /* NULL: there are fields */
    struct kept *kept;        /* with a format that is formatted at once */
    int error;                /* errno, for %m */
};

static uint32_t site_id(const struct rollway_site *site)
{
    return __atomic_load_n(&site->id, __ATOMIC_ACQUIRE);
}

/* Valid once the site's id is of this generation. */
static uint64_t follow_of(const struct rollway_site *site)
{
    return __atomic_load_n(&site->follow, __ATOMIC_RELAXED);
}

static struct text text_of(unsigned type, unsigned long long value, size_t most)
{
    const void *p = (const void *)(uintptr_t)value;
    if (!p)
        return (struct text){NULL, 0};
    if (type == ROLLWAY_T_CSTR_)
        return (struct text){p, most == UINT32_MAX ? strlen(p) : strnlen(p, most)};
    if (type == ROLLWAY_T_TEXT_) {
        const struct rollway_text *t = p;
        return (struct text){t->p, t->p ? t->n : 0};
    }
    const struct rollway_bytes *b = p;
    return (struct text){b->p, b->p ? b->n : 0};
}

/* The next value that is to be followed: its number, and its bits go. */
static inline unsigned next_of(uint64_t *follow, unsigned *ret_type)
{
    unsigned at = (unsigned)__builtin_ctzll(*follow) & ~3u;
    *ret_type = *follow >> at & 15;
    *follow &= ~((uint64_t)15 << at);
    return at / 4;
}

/* Follows the values that are more than their bits: measures text, and cuts it so that all fits
 * into a record. Returns the bytes of all text. */
static size_t measure(struct call *c, struct text texts[])
{
    size_t total = 0;
    unsigned t = 0, type;
    for (uint64_t follow = c->follow; follow;) {
        unsigned i = next_of(&follow, &type);
        if (type < ROLLWAY_T_CSTR_)
            continue;
        struct text text = c->kept && c->kept->long_n
                               ? (struct text){c->format, c->kept->long_n}
                               : text_of(type, c->values[i], c->limits ? c->limits[i] : UINT32_MAX);
        if (__builtin_expect(total + text.n > TEXT_MAX, 0)) {
            text.n = TEXT_MAX - total;
            c->flags |= RW_LG_TRUNCATED;
        }
        total += text.n;
        texts[t++] = text;
    }
    return total;
}

/* Short text, as most is, without a call. */
static inline void copy(uint8_t *to, const char *from, size_t n)
{
    if (n >= 16 && n <= 32) {
        memcpy(to, from, 16);
        memcpy(to + n - 16, from + n - 16, 16);
    } else if (n >= 8 && n < 16) {
        memcpy(to, from, 8);
        memcpy(to + n - 8, from + n - 8, 8);
    } else if (n >= 4 && n < 8) {
        memcpy(to, from, 4);
        memcpy(to + n - 4, from + n - 4, 4);
    } else {
        memcpy(to, from, n);
    }
}

/* One by one: the caller has just written them one by one, and a load of two at once would have to
 * wait for both. */
static inline void put_values(uint64_t *to, const unsigned long long *from, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        uint64_t v = from[i];
        __asm__("" : "+r"(v));
        to[i] = v;
    }
}

/* There is room for n bytes and a NUL. Somebody may have changed the arguments since they were
 * measured. */
static ROLLWAY_COLD_ void format_there(const struct call *c, char *p, size_t n)
{
    errno = c->error;
    int m = vsnprintf(p, n + 1, c->format, c->kept->again);
    if (m < 0 || (size_t)m < n)
        memset(p + (m < 0 ? 0 : m), ' ', n - (m < 0 ? 0 : (size_t)m));
}

/* Values and texts of a call that has some. */
static void put_followed(const struct call *c, const struct text texts[], uint64_t *values,
                         uint8_t *p)
{
    unsigned t = 0, type;
    put_values(values, c->values, c->n_values);
    for (uint64_t follow = c->follow; follow;) {
        unsigned i = next_of(&follow, &type);
        if (type >= ROLLWAY_T_CSTR_) {
            values[i] = texts[t].p ? texts[t].n : RW_LG_NULL;
            if (c->kept && c->kept->long_n)
                format_there(c, (char *)p, texts[t].n);
            else if (texts[t].n)
                copy(p, texts[t].p, texts[t].n);
            p += texts[t++].n;
        } else {
            /* By value: what it points to is gone later. */
            values[i] = (uint64_t)((const struct rollway_errno *)(uintptr_t)c->values[i])->value;
        }
    }
}

/* Room for a record, by the policy where there is none. */
static inline uint64_t *room(struct rw_lg_ring *r, const struct call *c, uint32_t size)
{
    uint64_t *record = rw_lg_ring_room(r, size);
    return __builtin_expect(record != NULL, 1) ? record : rw_lg_ring_overflow(r, size, c->level);
}

static inline uint64_t head_of(const struct call *c, uint32_t size)
{
    return rw_lg_record_head(site_id(c->site), c->level | c->flags, size) | (uint64_t)c->logger->id
                                                                                << RW_LG_LOGGER_AT;
}

static inline uint64_t ticks_of(const struct rw_lg_ring *r)
{
    return __builtin_expect(r->tsc, 1) ? rw_os_tsc() : rw_os_ticks();
}

/* With text, context, or what was suppressed. */
static void put_long(struct rw_lg_ring *r, struct call *c)
{
    struct text texts[RW_LG_FIELDS];
    const struct rw_lg_context *context = rw_lg_self.context;
    const size_t field_bytes = context ? context->n : 0;
    const bool carries_name = c->logger->id == RW_LG_UNLISTED;
    const size_t context_bytes = field_bytes + (carries_name ? RW_LG_CARRIED_NAME : 0);
    size_t text_bytes = c->follow ? measure(c, texts) : 0;
    text_bytes += c->kept && c->kept->long_n; /* the NUL of vsnprintf() */
    bool more = c->flags & (RW_LG_SUPPRESSED | RW_LG_SAMPLED);
    size_t fixed =
        RW_LG_RECORD + (context_bytes ? 8 + context_bytes : 0) + 8 * (c->n_values + more);
    uint32_t size = (uint32_t)rw_lg_align(fixed + text_bytes);
    uint64_t *record = room(r, c, size), *values = record + 2;
    if (!record)
        return;
    record[size / 8 - 1] = 0; /* the padding, before what may lie over it */
    record[0] = head_of(c, size);
    if (context_bytes) {
        record[0] |= RW_LG_RECORD_CONTEXT;
        *values++ = context_bytes;
        if (field_bytes)
            memcpy(values, context->bytes, field_bytes);
        if (carries_name)
            rw_lg_carry_name((char *)values + field_bytes, c->logger->name);
        values += context_bytes / 8;
    }
    if (c->follow)
        put_followed(c, texts, values, (uint8_t *)record + fixed);
    else
        put_values(values, c->values, c->n_values);
    if (more)
        values[c->n_values] = c->extra;
    if (c->flags & RW_LG_TRUNCATED)
        atomic_fetch_add_explicit(&r->truncated, 1, memory_order_relaxed);
    record[1] = ticks_of(r);
    rw_lg_ring_commit(r, size);
}

/* Nothing but numbers. */
static inline void put_numbers(struct rw_lg_ring *r, const struct call *c)
{
    uint32_t size = RW_LG_RECORD + 8 * c->n_values;
    uint64_t *record = room(r, c, size);
    if (__builtin_expect(!record, 0))
        return;
    record[0] = head_of(c, size);
    put_values(record + 2, c->values, c->n_values);
    record[1] = ticks_of(r);
    rw_lg_ring_commit(r, size);
}

static inline void put_record(struct rw_lg_ring *r, struct call *c)
{
    if (c->follow || c->flags || rw_lg_self.context || c->logger->id == RW_LG_UNLISTED)
        put_long(r, c);
    else
        put_numbers(r, c);
}

static inline void leave(struct rw_lg_ring *r, unsigned level)
{
    if (__builtin_expect(level >= atomic_load_explicit(&r->waits_from, memory_order_relaxed), 0))
        rw_lg_await_written(r);
    else if (__builtin_expect(rw_lg_self.write_through_calls, 0))
        rw_lg_await_write_through(r);
    else
        rw_lg_ring_leave(r);
}

/* ---- what is rare ---- */

/* rollway_every and rollway_sample, and what settings say. */
static bool admit(struct rollway_site *site, struct call *c)
{
    uint32_t sample = 0;
    if (__atomic_load_n(&site->limited, __ATOMIC_RELAXED) & RW_LG_LIMITED_BY_SETTINGS &&
        !rw_lg_limits_admit(site, c->logger, &sample))
        return false;
    if (sample) {
        c->flags |= RW_LG_SAMPLED;
        c->extra = sample;
    }
    if (site->every_ms) {
        unsigned long long now = (unsigned long long)rw_os_mono_coarse_ns();
        unsigned long long due = __atomic_load_n(&site->due_ns, __ATOMIC_RELAXED);
        if (now < due ||
            !__atomic_compare_exchange_n(&site->due_ns, &due, now + site->every_ms * 1000000ull,
                                         false, __ATOMIC_RELAXED, __ATOMIC_RELAXED)) {
            __atomic_fetch_add(&site->suppressed, 1, __ATOMIC_RELAXED);
            atomic_fetch_add_explicit(&rw_lg_counts.suppressed, 1, memory_order_relaxed);
            return false;
        }
        unsigned suppressed = __atomic_exchange_n(&site->suppressed, 0, __ATOMIC_RELAXED);
        if (suppressed) {
            c->flags = RW_LG_SUPPRESSED; /* there is room for one number */
            c->extra = suppressed;
        }
    }
    if (site->sample > 1) {
        if (__atomic_fetch_add(&site->counted, 1, __ATOMIC_RELAXED) % site->sample) {
            atomic_fetch_add_explicit(&rw_lg_counts.suppressed, 1, memory_order_relaxed);
            return false;
        }
        c->flags = RW_LG_SAMPLED;
        c->extra = site->sample;
    }
    return true;
}

/* A record of the ring that nobody owns says whose it is. False: there is no room for that, and the
 * record is dropped. */
static bool own_common(struct rw_lg_ring *r, unsigned level)
{
    uint32_t thread = rw_os_task_id();
    return rw_lg_ring_own(r, thread) ||
           (rw_lg_ring_overflow(r, RW_LG_RECORD, level) && rw_lg_ring_own(r, thread));
}

/* The ring that nobody owns. A call that has interrupted another one here would wait for itself. */
static void put_common(struct call *c)
{
    struct rw_lg_ring *r = rw_lg_ring(&rw_lg_caller.map, 0);
    if (rw_lg_self.common) {
        atomic_fetch_add(&rw_lg_counts.dropped[c->level], 1);
        return;
    }
    rw_lg_self.common = 1;
    atomic_signal_fence(memory_order_seq_cst);
    if (rw_lg_ring_enter_common(r, c->level)) {
        if (site_id(c->site) >> RW_LG_ID_BITS != atomic_load(&r->generation))
            atomic_fetch_add(&rw_lg_counts.dropped[c->level], 1); /* closed in this moment */
        else if (own_common(r, c->level))
            put_record(r, c);
        leave(r, c->level);
    } else {
        atomic_fetch_add(&rw_lg_counts.dropped[c->level], 1);
    }
    atomic_signal_fence(memory_order_seq_cst);
    rw_lg_self.common = 0;
}

void rw_lg_drop_without_site(unsigned level)
{
    static atomic_flag told = ATOMIC_FLAG_INIT;
    atomic_fetch_add(&rw_lg_counts.dropped[level], 1);
    rw_lg_report_limit(&told, "no room for another call site: its lines are dropped; free space "
                              "in rings.dir, or start the logger again");
}

/* Registers the site in this generation. False: it is switched off after all, or the dictionary is
 * full. */
static bool know(const struct call *c, uint32_t generation)
{
    struct rollway_site *site = c->site;
    if (site_id(site) >> RW_LG_ID_BITS != generation) {
        uint32_t id = rw_lg_site_register(&rw_lg_caller.map, site);
        if (!id) {
            rw_lg_drop_without_site(c->level);
            return false;
        }
        __atomic_store_n(&site->follow, rw_lg_site_follow(rw_lg_site_own(&rw_lg_caller.map, id)),
                         __ATOMIC_RELAXED);
        rw_lg_site_list_add(site);
        if (rw_lg_limits_concern(site))
            __atomic_fetch_or(&site->limited, RW_LG_LIMITED_BY_SETTINGS, __ATOMIC_RELAXED);
        __atomic_store_n(&site->gate, (signed char)rw_lg_gate(site), __ATOMIC_RELAXED);
        __atomic_store_n(&site->id, generation << RW_LG_ID_BITS | id, __ATOMIC_RELEASE);
        rw_lg_site_update_fast_path(site);
    }
    return rollway_gate_at_(site, c->logger, c->level);
}

static const struct rw_lg_site *known_site(const struct rollway_site *site)
{
    return rw_lg_site_own(&rw_lg_caller.map, site_id(site) & ((1u << RW_LG_ID_BITS) - 1));
}

/* Makes ready what the fast path needs: true, and the thread's ring is entered (or *ret_common: the
 * common one is to be used). */
static bool prepare(const struct call *c, bool *ret_common)
{
    uint32_t generation = atomic_load(&rw_lg_now.generation);
    if (!generation || !know(c, generation))
        return false;
    struct rw_lg_self *self = &rw_lg_self;
    /* There are 255 generations: what bears this number may be of a start long ago, whose rings are
     * closed. */
    struct rw_lg_ring *r = self->generation == generation ? self->ring : NULL;
    if (r && atomic_load_explicit(&r->generation, memory_order_relaxed) != generation)
        r = NULL;
    bool nested = self->acquiring || self->at.busy;
    if (!r && !nested && !self->left) {
        self->acquiring = 1;
        r = rw_lg_ring_acquire(generation);
        self->acquiring = 0;
    }
    *ret_common = nested || !r;
    return true;
}

static bool enter(struct rw_lg_ring *r, const struct rollway_site *site)
{
    rw_lg_self.at.busy = 1;
    atomic_signal_fence(memory_order_seq_cst);
    atomic_store_explicit(&r->busy, 1, memory_order_relaxed);
    atomic_signal_fence(memory_order_seq_cst);
    if (__builtin_expect(site_id(site) >> RW_LG_ID_BITS ==
                             atomic_load_explicit(&r->generation, memory_order_relaxed),
                         1))
        return true;
    rw_lg_ring_leave(r);
    return false;
}

static inline bool usable(struct rw_lg_ring *r)
{
    return r && !rw_lg_self.at.busy;
}

/* ---- fields ---- */

static ROLLWAY_COLD_ void put_slow(struct call *c)
{
    int saved = errno;
    bool common;
    if (!atomic_load(&rw_lg_now.generation) && !rw_lg_start_in_child()) {
        rw_lg_stderr_fallback(c->site, c->logger, c->level, c->values);
    } else if (prepare(c, &common)) {
        struct rw_lg_ring *r = rw_lg_self.ring;
        c->follow = follow_of(c->site);
        if (common) {
            put_common(c);
        } else if (enter(r, c->site)) {
            put_record(r, c);
            leave(r, c->level);
        } else {
            atomic_fetch_add(&rw_lg_counts.dropped[c->level], 1); /* closed in this moment */
        }
    }
    errno = saved;
}

static inline void put_fields(struct call *c)
{
    struct rollway_site *site = c->site;
    if (__builtin_expect(__atomic_load_n(&site->limited, __ATOMIC_RELAXED), 0) && !admit(site, c))
        return;
    struct rw_lg_ring *r = rw_lg_self.ring;
    if (__builtin_expect(!usable(r) || !enter(r, site), 0)) {
        put_slow(c);
        return;
    }
    c->follow = follow_of(site);
    put_record(r, c);
    leave(r, c->level);
}

void rw_lg_call(struct rollway_site *site, const struct rollway_logger *logger,
                const unsigned long long *values)
{
    struct call c = {.site = site,
                     .logger = logger,
                     .values = values,
                     .n_values = site->n_fields,
                     .level = site->level};
    put_fields(&c);
}

/* A level that was computed may be anything. */
static uint8_t level_of(int level)
{
    return (uint8_t)(level < ROLLWAY_TRACE   ? ROLLWAY_TRACE
                     : level > ROLLWAY_FATAL ? ROLLWAY_FATAL
                                             : level);
}

void rollway_put_at_(struct rollway_site *site, const struct rollway_logger *logger, int level,
                     const unsigned long long *values)
{
    struct call c = {.site = site,
                     .logger = logger,
                     .values = values,
                     .n_values = site->n_fields,
                     .level = level_of(level)};
    put_fields(&c);
}

void rollway_log_packed(const struct rollway_logger *logger, int level, const char *strings,
                        size_t size)
{
    struct rollway_logger named;
    if (!logger) {
        named = rw_lg_logger_for_call(strings && memchr(strings, 0, size) ? strings : "");
        logger = &named;
    }
    rollway_to(logger, level, RW_LG_PACKED, "strings", ROLLWAY_TEXT(strings, size));
}

void rollway_write_packed(const struct rollway_logger *logger, int level, const char *strings,
                          size_t size)
{
    rw_lg_self.may_write = 1;
    rollway_log_packed(logger, level, strings, size);
    rw_lg_self.may_write = 0;
}

/* ---- formats ---- */

static unsigned long long take_int(va_list *args, uint8_t length)
{
    if (length == 'l')
        return (unsigned long long)va_arg(*args, long);
    if (length == 'q')
        return (unsigned long long)va_arg(*args, long long);
    return (unsigned long long)(long long)va_arg(*args, int);
}

static unsigned long long take_uint(va_list *args, uint8_t length)
{
    if (length == 'l')
        return va_arg(*args, unsigned long);
    if (length == 'q')
        return va_arg(*args, unsigned long long);
    return va_arg(*args, unsigned);
}

static unsigned long long next_argument(va_list *args, const struct rw_lg_part *part)
{
    double d;
    unsigned long long bits;
    switch (part->type) {
    case ROLLWAY_T_INT_:
    case ROLLWAY_T_CHAR_:
        return take_int(args, part->length);
    case ROLLWAY_T_UINT_:
        return take_uint(args, part->length);
    case ROLLWAY_T_DOUBLE_:
        d = va_arg(*args, double);
        memcpy(&bits, &d, sizeof(bits));
        return bits;
    case ROLLWAY_T_ERRNO_:
        return (unsigned long long)errno;
    default:
        return (unsigned long long)(uintptr_t)va_arg(*args, void *);
    }
}

/* How much of a %s may be read: its precision, written or given. */
static uint32_t precision(const char *format, const struct rw_lg_part *part, long long given)
{
    if (part->plain || part->type != ROLLWAY_T_CSTR_)
        return UINT32_MAX;
    if (part->stars & 2)
        return given < 0 ? UINT32_MAX : (uint32_t)given;
    const char *dot = memchr(format + part->spec_at, '.', part->spec_n);
    return dot ? (uint32_t)strtoul(dot + 1, NULL, 10) : UINT32_MAX;
}

static void take_all(struct call *c, const struct rw_lg_site *known, va_list *args,
                     unsigned long long values[], uint32_t limits[])
{
    const struct rw_lg_part *parts = (const void *)((const uint8_t *)known + known->parts_at);
    unsigned n = 0;
    for (unsigned i = 0; i < known->n_parts; i++) {
        long long given = -1;
        for (unsigned star = 1; star <= 2; star <<= 1)
            if (parts[i].stars & star) {
                limits[n] = UINT32_MAX;
                given = va_arg(*args, int);
                values[n++] = (unsigned long long)given;
            }
        if (!parts[i].type)
            continue;
        limits[n] = precision(c->format, &parts[i], parts[i].stars & 2 ? given : -1);
        values[n++] = next_argument(args, &parts[i]);
    }
    c->values = values;
    c->n_values = n;
    c->follow = follow_of(c->site);
    c->limits = limits;
}

/* Formats at once. What printf refuses (a wide character that the locale lacks) is logged as the
 * format itself. Returns the length, which may be more than there is room for. */
static size_t format_now(const struct call *c, va_list *args, struct kept *kept)
{
    errno = c->error;
    int n = vsnprintf(kept->text, sizeof(kept->text), c->format, *args);
    return n >= 0 ? (size_t)n : (size_t)snprintf(kept->text, sizeof(kept->text), "%s", c->format);
}

/* Formats that can not be kept have one argument in the dictionary: their text. */
static void take_text(struct call *c, va_list *args, struct kept *kept)
{
    va_copy(kept->again, *args);
    size_t n = format_now(c, args, kept);
    kept->long_n = n < sizeof(kept->text) ? 0 : n;
    c->kept = kept;
    kept->values[0] = (unsigned long long)(uintptr_t)kept->text;
    kept->limits[0] = UINT32_MAX;
    c->values = kept->values;
    c->n_values = 1;
    c->follow = follow_of(c->site);
    c->limits = kept->limits;
}

static void take_args(struct call *c, va_list *args, struct kept *kept)
{
    const struct rw_lg_site *known = known_site(c->site);
    if (known->formatted)
        take_text(c, args, kept);
    else
        take_all(c, known, args, kept->values, kept->limits);
}

static ROLLWAY_COLD_ void putf_slow(struct call *c, va_list *args, struct kept *kept)
{
    bool common;
    if (!atomic_load(&rw_lg_now.generation) && !rw_lg_start_in_child()) {
        size_t n = format_now(c, args, kept);
        rw_lg_stderr_fallback_text(c->site, c->logger, c->level, kept->text,
                                   n < sizeof(kept->text) ? n : sizeof(kept->text) - 1);
        return;
    }
    if (!prepare(c, &common))
        return;
    struct rw_lg_ring *r = rw_lg_self.ring;
    if (common) {
        take_args(c, args, kept);
        put_common(c);
    } else if (enter(r, c->site)) {
        take_args(c, args, kept);
        put_record(r, c);
        leave(r, c->level);
    } else {
        atomic_fetch_add(&rw_lg_counts.dropped[c->level], 1);
    }
}

static void put_format(struct call *c, va_list *args)
{
    struct rollway_site *site = c->site;
    if (__builtin_expect(__atomic_load_n(&site->limited, __ATOMIC_RELAXED), 0) && !admit(site, c))
        return;
    struct kept kept;
    errno = c->error;
    struct rw_lg_ring *r = rw_lg_self.ring;
    if (__builtin_expect(usable(r) && enter(r, site), 1)) {
        take_args(c, args, &kept);
        put_record(r, c);
        leave(r, c->level);
    } else {
        putf_slow(c, args, &kept);
    }
    errno = c->error;
}

void rollway_putf_(struct rollway_site *site, const struct rollway_logger *logger,
                   const char *format, ...)
{
    struct call c = {
        .site = site, .logger = logger, .level = site->level, .format = format, .error = errno};
    va_list args;
    va_start(args, format);
    put_format(&c, &args);
    va_end(args);
}

void rollway_putf_at_(struct rollway_site *site, const struct rollway_logger *logger, int level,
                      const char *format, ...)
{
    struct call c = {
        .site = site, .logger = logger, .level = level_of(level), .format = format, .error = errno};
    va_list args;
    va_start(args, format);
    put_format(&c, &args);
    va_end(args);
}

void rw_lg_vcall(struct rollway_site *site, const struct rollway_logger *logger, int level,
                 const char *format, va_list args)
{
    if (!rollway_gate_at_(site, logger, level))
        return;
    struct call c = {
        .site = site, .logger = logger, .level = level_of(level), .format = format, .error = errno};
    va_list own; /* an array, where it is one, can not be pointed to as a parameter */
    va_copy(own, args);
    put_format(&c, &own);
    va_end(own);
}

/* The place in the program is that of somebody's log function, which says nothing. */
void rollway_vlog(const struct rollway_logger *logger, int level, const char *format, va_list args)
{
    static struct rollway_site site = RW_LG_NOWHERE(ROLLWAY_MADE_);
    rw_lg_vcall(&site, logger, level, format, args);
}
