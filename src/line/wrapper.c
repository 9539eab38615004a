/*
 *     {"log":"text\n","stream":"stdout","time":...}             Docker, Fluent Bit, Fluentd
 *     {"MESSAGE":"text","PRIORITY":"6","_PID":...}              the journal
 *     {"textPayload":"text","severity":"ERROR","resource":...}  Google Cloud
 *     {"message":"text","kubernetes":{...}}                     Filebeat, Vector
 *     {"message":"text","priority":"err","timereported":...}    rsyslog
 *     Nov 23 06:32:30 web1 shop[7]: text                        syslog
 *
 * The text, and a line without any of these, may have a prefix (prefix.h).
 */
#include "line/wrapper.h"

#include "base/assert.h"
#include "base/json_scan.h"
#include "base/lanes.h"
#include "base/map.h"
#include "line/head.h"
#include "line/json.h"
#include "line/parse.h"
#include "line/text.h"

#define IS(text, literal) rw_str_eq(text, RW_STR_LIT(literal))

enum mark_value { OBJECT, OUTPUT, SCALAR };

/* The members that a runtime or a shipper adds. */
/* clang-format off */
#define MARK(literal, value) {{literal, sizeof(literal) - 1}, value}
static const struct {
    struct rw_str name;
    enum mark_value value;
} marks[] = {
    MARK("kubernetes", OBJECT), MARK("docker", OBJECT), MARK("container", OBJECT),
    MARK("agent", OBJECT), MARK("input", OBJECT), MARK("resource", OBJECT), MARK("stream", OUTPUT),
    MARK("logtag", SCALAR), MARK("_p", SCALAR), MARK("container_id", SCALAR),
    MARK("_container_id", SCALAR), MARK("container_name", SCALAR), MARK("source_type", SCALAR),
    MARK("timereported", SCALAR), MARK("_TRANSPORT", SCALAR), MARK("__REALTIME_TIMESTAMP", SCALAR),
    MARK("SYSLOG_IDENTIFIER", SCALAR)};
/* clang-format on */

/* Every member of most lines comes by here. Unrolled, the loop is a few comparisons of lengths. */
static inline bool is_shippers(const struct rw_line_field *f)
{
#pragma GCC unroll 32
    for (size_t i = 0; i < RW_COUNT(marks); i++)
        if (rw_str_eq(f->name, marks[i].name))
            return (f->value.kind == RW_LINE_NESTED) == (marks[i].value == OBJECT) &&
                   (marks[i].value != OUTPUT || IS(f->value.text, "stdout") ||
                    IS(f->value.text, "stderr"));
    return false;
}

bool rw_line_is_shipped(const struct rw_line_record *r)
{
    for (size_t i = 0; r->form == RW_LINE_JSON && i < r->n; i++)
        if (is_shippers(&r->fields[i]))
            return true;
    return false;
}

/* A shipper may have taken the program's JSON apart. Then level and message are the program's own,
 * unless the message is a whole line again. */
static bool is_merged(const struct rw_line_record *r, struct rw_str message)
{
    struct rw_line_time time;
    if (rw_line_has_form(message))
        return false;
    for (size_t i = 0; i < r->n; i++)
        if (rw_line_is_level(r->fields[i].name))
            return !rw_line_head_time(message, NULL, &time);
    return false;
}

/* clang-format off */
#define HOLDER(literal, needs_shipper) {{literal, sizeof(literal) - 1}, needs_shipper}
const struct rw_line_holder rw_line_holders[] = {
    HOLDER("log", false), HOLDER("MESSAGE", false), HOLDER("textPayload", false),
    HOLDER("message", true), HOLDER("short_message", true), {{0}, false}};
/* clang-format on */

enum { HOLDERS = RW_COUNT(rw_line_holders) - 1 };

static bool holds_line(const struct rw_line_record *r, const struct rw_line_field *f)
{
#pragma GCC unroll 8
    for (size_t i = 0; i < HOLDERS; i++)
        if (rw_str_eq(f->name, rw_line_holders[i].name))
            return !rw_line_holders[i].needs_shipper ||
                   (rw_line_is_shipped(r) &&
                    !(IS(f->name, "message") && is_merged(r, f->value.text)));
    return false;
}

enum { HAS_HOLDER = 1, HAS_MARK = 2, MAY_WRAP = HAS_HOLDER | HAS_MARK };

static inline __attribute__((always_inline)) bool ends_name(const char *start, const char *quote,
                                                            struct rw_str name)
{
    return quote[-1] == name.p[name.n - 1] && quote - start > name.n && quote[-name.n - 1] == '"' &&
           memcmp(quote - name.n, name.p, (size_t)name.n) == 0;
}

/* Two bits of a Bloom filter, for the three bytes before a name's closing quote. */
static inline __attribute__((always_inline)) uint64_t bits_of_ending(char a, char b, char c)
{
    const uint32_t hash =
        ((uint32_t)(uint8_t)a | (uint32_t)(uint8_t)b << 8 | (uint32_t)(uint8_t)c << 16) *
        0x9e3779b1u;
    return UINT64_C(1) << (hash >> 26) | UINT64_C(1) << (hash >> 20 & 63);
}

static inline __attribute__((always_inline)) uint64_t bits_of_name(struct rw_str name)
{
    return bits_of_ending((char)(name.n > 2 ? name.p[name.n - 3] : '"'), name.p[name.n - 2],
                          name.p[name.n - 1]);
}

/* The compiler makes a constant of it. */
static inline __attribute__((always_inline)) uint64_t bits_of_all_names(void)
{
    uint64_t bits = 0;
#pragma GCC unroll 8
    for (size_t i = 0; i < HOLDERS; i++)
        bits |= bits_of_name(rw_line_holders[i].name);
#pragma GCC unroll 32
    for (size_t i = 0; i < RW_COUNT(marks); i++)
        bits |= bits_of_name(marks[i].name);
    return bits;
}

/* What the name before this colon says. */
static inline unsigned signs_before(const char *start, const char *colon)
{
    const char *quote = colon - 1;
    while (quote > start && (uint8_t)*quote <= ' ')
        quote--;
    if (*quote != '"' || quote - start < 3 ||
        bits_of_ending(quote[-3], quote[-2], quote[-1]) & ~bits_of_all_names())
        return 0;
#pragma GCC unroll 8
    for (size_t i = 0; i < HOLDERS; i++)
        if (ends_name(start, quote, rw_line_holders[i].name))
            return rw_line_holders[i].needs_shipper ? HAS_HOLDER : MAY_WRAP;
#pragma GCC unroll 32
    for (size_t i = 0; i < RW_COUNT(marks); i++)
        if (ends_name(start, quote, marks[i].name))
            return HAS_MARK;
    return 0;
}

/* A bit for each colon among the RW_LANES bytes from `at` on. */
static inline uint32_t colons_at(struct rw_str text, int32_t at)
{
    const int32_t from = text.n - at < RW_LANES ? text.n - RW_LANES : at;
    return rw_lanes_mask((rw_lanes)(rw_lanes_load(text.p + from) == ':')) >> (at - from);
}

bool rw_line_may_hold_line(struct rw_str json)
{
    unsigned signs = 0;
    if (json.n < RW_LANES)
        return true;
    for (int32_t at = 2; at < json.n; at += RW_LANES)
        for (uint32_t m = colons_at(json, at); m; m &= m - 1)
            if ((signs |= signs_before(json.p, json.p + at + __builtin_ctz(m))) == MAY_WRAP)
                return true;
    return false;
}

/* A message beside it, by a name that says more, is one that a shipper has taken out of it. */
static bool is_the_message(const struct rw_line_record *r, const struct rw_line_field *f)
{
    const int own = rw_line_message_rank(f->name);
    for (size_t i = 0; i < r->n; i++) {
        const int rank = &r->fields[i] == f ? own : rw_line_message_rank(r->fields[i].name);
        if (rank >= 0 && rank < own)
            return false;
    }
    return true;
}

/* NULL: no field can hold a line. */
static const struct rw_line_field *find_line(const struct rw_line_record *r)
{
    if (r->n > 0 && (r->text || r->form == RW_LINE_SYSLOG))
        return &r->fields[r->text ? 0 : r->n - 1];
    for (size_t i = 0; r->form == RW_LINE_JSON && i < r->n; i++)
        if (holds_line(r, &r->fields[i]) && is_the_message(r, &r->fields[i]))
            return &r->fields[i];
    return NULL;
}

struct rw_line_wrapping rw_line_unwrap(struct rw_line_record *r)
{
    struct rw_line_wrapping w = {.text = RW_STR_NULL, .member = RW_STR_NULL};
    const struct rw_line_field *f = find_line(r);
    if (!f)
        return w;
    w.message = f->value.text;
    if (f->value.kind != RW_LINE_STRING && !rw_line_json_bytes(w.message, &r->arena, &w.message))
        return w;
    struct rw_str text = w.message;
    w.prefix = rw_line_take_prefix(&text);
    if (!r->text || text.p != w.message.p)
        w.text = w.prefix.is_piece ? text : rw_text_without_line_end(text);
    if (r->form == RW_LINE_JSON)
        w.member = f->name;
    return w;
}

bool rw_line_may_be_programs_own(const struct rw_line_record *r, const struct rw_line_wrapping *w)
{
    return IS(w->member, "log") && !rw_line_is_shipped(r) && is_merged(r, w->text);
}

bool rw_line_is_of_journal(const struct rw_line_wrapping *w)
{
    return IS(w->member, "MESSAGE");
}

/* ---- streams ---- */

struct rw_str rw_line_output(const struct rw_line_record *r, const struct rw_line_wrapping *w)
{
    for (size_t i = 0; w->member.p && i < r->n; i++)
        if (IS(r->fields[i].name, "stream") && is_shippers(&r->fields[i]))
            return r->fields[i].value.text;
    return w->prefix.stream;
}

bool rw_line_names_stream(struct rw_str name)
{
    return IS(name, "stream") || IS(name, "source") || IS(name, "host") || IS(name, "hostname") ||
           IS(name, "fromhost") || IS(name, "app") || IS(name, "pid") || IS(name, "pod") ||
           IS(name, "pod_name") || IS(name, "container_id") || IS(name, "container_name") ||
           IS(name, "_container_id") || IS(name, "file") || IS(name, "filename") ||
           IS(name, "logName") || IS(name, "CONTAINER_ID") || IS(name, "_HOSTNAME") ||
           IS(name, "_PID") || IS(name, "_SYSTEMD_UNIT") || IS(name, "_STREAM_ID") ||
           IS(name, "SYSLOG_IDENTIFIER") || IS(name, "log_file_path") ||
           IS(name, "log_file_name") || IS(name, "log_iostream");
}

uint64_t rw_line_stream_part(struct rw_str name, struct rw_str value)
{
    return value.n > 0 ? rw_hash_str(value) * (rw_hash_str(name) | 1) : 0;
}

static bool describes_stream(struct rw_str object)
{
    static const char *const names[] = {"kubernetes", "docker", "container", "pod",   "host", "log",
                                        "file",       "labels", "resource",  "attrs", NULL};
    return rw_text_is_one_of(object, names);
}

/* Member by member: Go's shippers write them in a new order each time, and some, such as
 * log.offset, change with every line. */
static uint64_t stream_in_object(struct rw_str object, int depth)
{
    enum { DEPTH_MAX = 3 };
    static const char *const names[] = {"id",        "name",           "path",          "tag",
                                        "namespace", "namespace_name", "pod_namespace", NULL};
    struct rw_json_scan scan = rw_json_scan(object, NULL);
    struct rw_json_value name, v;
    uint64_t sum = 0;
    while (rw_json_next_member(&scan, &name, &v) == RW_OK)
        if (v.kind == RW_JSON_OBJECT && depth < DEPTH_MAX && describes_stream(name.text))
            sum += stream_in_object(v.text, depth + 1);
        else if (v.kind == RW_JSON_STRING &&
                 (rw_text_is_one_of(name.text, names) || rw_line_names_stream(name.text)))
            sum += rw_line_stream_part(name.text, v.text);
    return sum;
}

uint64_t rw_line_stream(const struct rw_line_record *r, const struct rw_line_wrapping *w)
{
    if (!w->text.p && !rw_line_is_shipped(r))
        return 0;
    uint64_t sum = rw_line_stream_part(RW_STR_LIT("pod"), w->prefix.name) +
                   rw_line_stream_part(RW_STR_LIT("stream"), w->prefix.stream);
    for (const struct rw_line_field *f = r->fields; !r->text && f < r->fields + r->n; f++)
        if (f->value.kind == RW_LINE_NESTED)
            sum += describes_stream(f->name) ? stream_in_object(f->value.text, 1) : 0;
        else if (rw_line_names_stream(f->name))
            sum += rw_line_stream_part(f->name, f->value.text);
    return sum;
}

/* ---- the journal's bytes ---- */

/* From the brackets backwards, because few lines of JSON have any. */
struct rw_str rw_line_journal_bytes(struct rw_str line)
{
    const struct rw_str name = RW_STR_LIT("\"MESSAGE\"");
    const char *end = line.p + line.n;
    if (line.n <= 0 || line.p[0] != '{')
        return RW_STR_NULL;
    for (const char *p = line.p; (p = memchr(p, '[', (size_t)(end - p))); p++) {
        const char *before = p, *last;
        while ((uint8_t)before[-1] <= ' ' || before[-1] == ':')
            before--;
        if (before - line.p > name.n && rw_str_eq(rw_text_between(before - name.n, before), name))
            return (last = memchr(p, ']', (size_t)(end - p))) ? rw_text_between(p, last + 1)
                                                              : RW_STR_NULL;
    }
    return RW_STR_NULL;
}
