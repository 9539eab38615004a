/*
 * A record as formatters see it: decoded, but with all text still where it lay. Made from an entry
 * and its call site (view.c), or from a call itself when nothing runs (stderr_fallback.c).
 */
#pragma once

#include "logger/entry.h"
#include "logger/format/out.h"
#include "logger/site.h"

enum {
    RW_LG_CONTEXT_FIELDS = 8,
    RW_LG_PACKED_FIELDS = 64, /* more than a call site has */
    RW_LG_VIEW_FIELDS = RW_LG_PACKED_FIELDS + RW_LG_CONTEXT_FIELDS + 2,
    RW_LG_T_JSON =
        ROLLWAY_T_OPTIONAL_ + 1 /* in a packed record: text that needs no quotes in JSON */
};

/* The message of the call site of rollway_log_packed(), by which its records are known. */
#define RW_LG_PACKED "rollway_log_packed()"

struct rw_lg_value {
    uint8_t type; /* ROLLWAY_T_* or JSON; from CSTR on: p and n; p NULL is null */
    uint64_t bits;
    const char *p;
    size_t n;
};

/* Replaces a value of ROLLWAY_T_OPTIONAL_ by its number, or by null. */
static inline void rw_lg_unwrap_optional(struct rw_lg_value *v)
{
    struct rw_lg_value inner = {.type = ROLLWAY_T_TEXT_};
    const uint8_t type = v->p && v->n == sizeof(inner.bits) + 1 ? (uint8_t)v->p[v->n - 1] : 0;
    if (type >= ROLLWAY_T_INT_ && type < ROLLWAY_T_ERRNO_) {
        inner.type = type;
        memcpy(&inner.bits, v->p, sizeof(inner.bits));
    }
    if (type == ROLLWAY_T_FLOAT_) {
        inner.type = ROLLWAY_T_DOUBLE_;
        inner.bits = rw_lg_float_bits(inner.bits);
    }
    *v = inner;
}

/* The values of an entry and the texts behind them. */
struct rw_lg_values {
    const char *values, *text, *end;
};

/* False: its text would end behind the entry. */
static inline bool rw_lg_next_value(struct rw_lg_values *c, uint8_t type,
                                    struct rw_lg_value *ret_value)
{
    uint64_t bits;
    memcpy(&bits, c->values, sizeof(bits));
    c->values += sizeof(bits);
    ret_value->type = type;
    ret_value->bits = bits;
    ret_value->p = NULL;
    ret_value->n = 0;
    if (type < ROLLWAY_T_CSTR_ || bits == RW_LG_NULL) {
        if (type == ROLLWAY_T_FLOAT_) {
            ret_value->type = ROLLWAY_T_DOUBLE_;
            ret_value->bits = rw_lg_float_bits(bits);
        } else if (type == ROLLWAY_T_OPTIONAL_) {
            ret_value->type = ROLLWAY_T_TEXT_;
        }
        return true;
    }
    if (bits > (uint64_t)(c->end - c->text))
        return false;
    ret_value->p = c->text;
    ret_value->n = (size_t)bits;
    c->text += bits;
    if (type == ROLLWAY_T_OPTIONAL_)
        rw_lg_unwrap_optional(ret_value);
    return true;
}

/* A key that was made ready for lines; p, and nothing else, is NUL-terminated. */
struct rw_lg_key {
    const char *p;      /* as it is in the source */
    const char *json;   /* ,"key": with '_' behind a key that the line has itself */
    const char *logfmt; /* the same, " key=" */
    uint16_t n, json_n, logfmt_n;
    uint8_t type; /* of the field */
};

struct rw_lg_field {
    const char *key;
    size_t key_n;
    const struct rw_lg_key *ready; /* NULL: nobody has */
    struct rw_lg_value value;
};

struct rw_lg_view {
    int64_t time_ns;
    uint8_t level;
    const char *logger; /* "" is the default one */
    size_t logger_n;
    const char *message; /* the format, when n_parts > 0 */
    size_t message_n;
    bool is_line; /* the message is a finished line, of another language's formatter */
    const char *file, *function;
    uint32_t line, thread, process;
    const struct rw_lg_cached_site
        *known;                     /* where message and keys come from; NULL: nothing is ready */
    const struct rw_lg_part *parts; /* of a format; its arguments are `args` */
    unsigned n_parts;
    unsigned n_fields;
    /* context first, then the call's, then "suppressed" or "sample", "truncated" */
    struct rw_lg_field fields[RW_LG_VIEW_FIELDS];
    unsigned n_args;
    struct rw_lg_value args[RW_LG_FIELDS];
};

/* A call site as the appenders know it: checked, measured and escaped once. */
struct rw_lg_cached_site {
    const struct rw_lg_site *site;
    const char *message, *file, *function;
    size_t message_n;
    const char *json,
        *logfmt; /* the message, quoted where the line wants it so; NULL for a format */
    size_t json_n, logfmt_n;
    bool is_packed;
    uint8_t types[RW_LG_FIELDS];
    struct rw_lg_key keys[]; /* n_fields of the site; none of a format */
};
/* What the appenders know, by id. Not thread-safe: each thread has its own. */
struct rw_lg_site_cache {
    const struct rw_lg_map *map;
    struct rw_lg_cached_site **by_id; /* open addressing; NULL when free */
    uint32_t *ids;
    size_t n, cap;
};
void rw_lg_site_cache_deinit(struct rw_lg_site_cache *k);
/* site_cache.c. NULL: there is no such site, it is damaged, or no memory. Valid until the next
 * call. */
const struct rw_lg_cached_site *rw_lg_site_cache_get(struct rw_lg_site_cache *k, uint32_t id);

/* Decodes an entry that lies complete in memory; texts of *ret_view point into it and into the
 * dictionary. False: the entry or its site is damaged (only in a file that was left behind), or no
 * memory. */
bool rw_lg_view(struct rw_lg_site_cache *k, const struct rw_lg_entry *e, int64_t time_ns,
                struct rw_lg_view *ret_view);

/* Replaces the last field, the text of rollway_log_packed(), by what it says; packed.c. False: some
 * of it was cut or left out. */
bool rw_lg_view_unpack(struct rw_lg_view *v);

/* Which of these its own fields name. */
enum { RW_LG_NAMES_SERVICE = 1, RW_LG_NAMES_HOST = 2 };
uint8_t rw_lg_view_names(const struct rw_lg_view *v);

/* The message alone, formatted (printf) or as it is; message.c. */
void rw_lg_put_message(struct rw_lg_out *o, const struct rw_lg_view *v);
/* The same, escaped on its way. */
void rw_lg_put_message_as(struct rw_lg_out *o, const struct rw_lg_view *v,
                          enum rw_lg_escape escape);
/* A value as plain text, unescaped (bytes as hexadecimal digits, errno as its words). */
void rw_lg_put_value(struct rw_lg_out *o, const struct rw_lg_value *v);
/* The words for an errno, without the locale. NULL: it is none. */
const char *rw_lg_errno_words(uint64_t bits);
void rw_lg_put_errno(struct rw_lg_out *o, uint64_t bits);
/* Whether a line has this key itself (the message is called "message" or "msg"), so that a field of
 * this name gets a '_'. */
bool rw_lg_key_taken(const char *key, size_t n, const char *message_key);
/* "trace" ... "fatal". */
const char *rw_lg_level_name(unsigned level);
static inline size_t rw_lg_level_length(unsigned level)
{
    return level == ROLLWAY_INFO || level == ROLLWAY_WARN ? 4 : level < RW_LG_LEVELS ? 5 : 3;
}
