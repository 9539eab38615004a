/*
 * Fields are found in steps, each taken only when the ones before did not have the name: headers,
 * the line, and what the line's message holds in turn (a program's line inside a container's).
 *
 * Index files store what is derived here: a change of the rules needs a new RW_STRIPE_VERSION.
 */
#include "search/record.h"

#include <inttypes.h>
#include <stdlib.h>
#include "base/json.h"
#include "base/json_scan.h"
#include "base/mem.h"
#include "base/trim.h"
#include "base/units.h"
#include "line/json.h"
#include "line/auto.h"
#include "line/message_field.h"
#include "line/nested.h"
#include "line/parse.h"
#include "line/routed_label.h"
#include "search/header_labels.h"
#include "search/key.h"
#include "search/level.h"
#include "search/outer_fields.h"
#include "search/shape.h"
#include "search/short_text.h"
#include "search/stream.h"
#include "line/text.h"
#include <limits.h>
#include "line/head.h"
#include "search/service_names.h"

enum { FIELDS_MAX = 2048, NAME_BYTES_MAX = 512, NESTING_MAX = 8 };
enum { TOPIC_AT, SERVICE_AT }; /* in `fields` */
enum step {
    HEADERS = 1,
    LINE = 2,
    MESSAGE = 4,
    LEVEL = 8,
    UNESCAPED = 16,
    PARSED = 32,
    HIDDEN = 64,
    NAMES_MESSAGE = 128 /* no step: a header says which field is the message */
};
/* Lines without the shape, less those with it, after which it is no longer tried, and replaced. */
enum { SHAPE_MISSES_MAX = 8, NEW_SHAPE_MISSES = 64 };

#define HIDDEN_SUFFIX  "_extracted"
#define MESSAGE_HEADER RW_SEARCH_HEADER_META RW_LINE_MESSAGE_FIELD

#define IS(text, literal) rw_str_eq(text, RW_STR_LIT(literal))

#define NAME(literal)                                                                              \
    {                                                                                              \
        literal, sizeof(literal) - 1                                                               \
    }

/* Loki's list. In a line, "name" and "component" seldom mean the service. */
static const struct rw_str service_labels[] = {NAME("service.name"),
                                               NAME("service"),
                                               NAME("app"),
                                               NAME("application"),
                                               NAME("app_name"),
                                               NAME("name"),
                                               NAME("app_kubernetes_io_name"),
                                               NAME("container"),
                                               NAME("container_name"),
                                               NAME("kubernetes.container_name"),
                                               NAME("k8s_container_name"),
                                               NAME("component"),
                                               NAME("workload"),
                                               NAME("SYSLOG_IDENTIFIER"),
                                               NAME("job"),
                                               NAME("k8s_job_name"),
                                               {0}};

const char *rw_search_origin_name(enum rw_search_origin origin)
{
    static const char *const names[] = {"label",  "metadata", "json", "logfmt",
                                        "syslog", "access",   "added"};
    return names[origin];
}

void rw_search_record_init(struct rw_search_record *r)
{
    *r = (struct rw_search_record){0};
    rw_arena_init(&r->arena, 0);
    rw_line_record_init(&r->parsed);
}

void rw_search_record_deinit(struct rw_search_record *r)
{
    rw_arena_deinit(&r->arena);
    rw_line_record_deinit(&r->parsed);
    rw_buf_deinit(&r->stream);
    rw_free(r->fields.at);
    rw_free(r->added.at);
    rw_free(r->shape);
}

void rw_search_record_set(struct rw_search_record *r, struct rw_str topic, int32_t partition,
                          const struct rw_record *raw)
{
    r->topic = topic;
    r->partition = partition;
    r->raw = *raw;
    r->uncoloured = r->line = rw_text_of(raw->value);
    r->known = 0;
    r->fields.n = r->added.n = 0;
    if (r->arena.used)
        rw_arena_reset(&r->arena);
}

static bool first_time(struct rw_search_record *r, enum step step)
{
    bool first = !(r->known & step);
    r->known |= step;
    return first;
}

static char *allocate(struct rw_search_record *r, int32_t n)
{
    char *p = rw_arena_alloc(&r->arena, (size_t)n + 1);
    r->failed |= !p;
    return p;
}

static inline void append(struct rw_search_record *r, struct rw_search_fields *to,
                          struct rw_str name, struct rw_str value, enum rw_search_origin origin)
{
    if (to->n == FIELDS_MAX)
        return;
    if (to->n == to->cap) {
        struct rw_search_field *grown = rw_array_grow(to->at, to->n, &to->cap, sizeof(*grown));
        r->failed |= !grown;
        if (!grown)
            return;
        to->at = grown;
    }
    to->at[to->n++] = (struct rw_search_field){name, value, origin};
}

/* Among the first n fields. */
static inline struct rw_str find_field(const struct rw_search_record *r, size_t n,
                                       struct rw_str name)
{
    for (size_t i = 0; i < n; i++)
        if (rw_short_text_eq(r->fields.at[i].name, name))
            return r->fields.at[i].value;
    return RW_STR_NULL;
}

/* The first of the names that has a value among the fields [from, to). */
static struct rw_str find_any(const struct rw_search_record *r, size_t from, size_t to,
                              const struct rw_str *names)
{
    uint64_t lengths = 0;
    for (size_t i = from; i < to; i++)
        lengths |= UINT64_C(1) << (r->fields.at[i].name.n & 63);
    for (; lengths && names->p; names++)
        for (size_t i = from; i < to && lengths >> names->n & 1; i++)
            if (r->fields.at[i].value.n > 0 && rw_str_eq(r->fields.at[i].name, *names))
                return r->fields.at[i].value;
    return RW_STR_NULL;
}

/* ---- headers ---- */

static struct rw_str header_named(const struct rw_search_record *r, struct rw_str name)
{
    struct rw_record_header h;
    for (struct rw_slice rest = r->raw.headers; rest.n && rw_record_next_header(&rest, &h) == 1;)
        if (rw_str_eq(h.key, name))
            return rw_text_of(h.value);
    return RW_STR_NULL;
}

static bool is_metadata(struct rw_str name)
{
    const struct rw_str prefix = RW_STR_LIT(RW_SEARCH_HEADER_META);
    return name.n > prefix.n && memcmp(name.p, prefix.p, (size_t)prefix.n) == 0;
}

static void add_label(struct rw_search_record *r, struct rw_str name, struct rw_str value)
{
    if (value.n == 0 || IS(name, RW_SEARCH_HEADER_LEVEL) || IS(name, RW_SEARCH_HEADER_NS) ||
        r->failed || find_field(r, r->fields.n, name).p)
        return;
    if (IS(name, "service_name"))
        r->fields.at[SERVICE_AT].value = value;
    else
        append(r, &r->fields, name, value, RW_SEARCH_LABEL);
}

static void read_headers(struct rw_search_record *r)
{
    const size_t prefix = strlen(RW_SEARCH_HEADER_META);
    struct rw_record_header h;
    bool has_metadata = false;
    if (!first_time(r, HEADERS))
        return;
    append(r, &r->fields, RW_STR_LIT("topic"), r->topic, RW_SEARCH_LABEL);
    append(r, &r->fields, RW_STR_LIT("service_name"), RW_STR_NULL, RW_SEARCH_LABEL);
    struct rw_slice rest = r->raw.headers;
    while (rest.n && r->fields.n < FIELDS_MAX && rw_record_next_header(&rest, &h) == 1) {
        if (is_metadata(h.key))
            has_metadata = true;
        else
            add_label(r, h.key, rw_text_of(h.value));
    }
    r->n_labels = r->fields.n;
    for (rest = r->raw.headers; has_metadata && rw_record_next_header(&rest, &h) == 1;)
        if (h.value.n == 0 && rw_text_begins(h.key, MESSAGE_HEADER))
            r->known |= NAMES_MESSAGE;
        else if (is_metadata(h.key))
            append(r, &r->fields, rw_text_between(h.key.p + prefix, h.key.p + h.key.n),
                   rw_text_of(h.value), RW_SEARCH_METADATA);
    r->n_headers = r->fields.n;
}

int64_t rw_search_record_time_ns(const struct rw_search_record *r)
{
    const int64_t ms = r->raw.timestamp, ms_max = INT64_MAX / 1000000 - 1;
    struct rw_str text = header_named(r, RW_STR_LIT(RW_SEARCH_HEADER_NS));
    int64_t ns = 0;
    if (text.n <= 0 || !rw_units_parse_int(text, &ns) || ns < 0 || ns > 999999)
        ns = 0;
    return (ms > ms_max ? ms_max : ms < -ms_max ? -ms_max : ms) * 1000000 + ns;
}

/* ---- the line ---- */

/* One of its strings holds JSON or logfmt. Elsewhere, C:\\new must not be decoded twice. */
static bool wraps_a_line(struct rw_str text)
{
    return memmem(text.p, (size_t)text.n, "\\\":", 3) || memmem(text.p, (size_t)text.n, "=\\\"", 3);
}

/* Null: it is no array of bytes. */
static struct rw_str text_of_bytes(struct rw_search_record *r, struct rw_str array)
{
    struct rw_str text;
    return array.p && rw_line_json_bytes(array, &r->arena, &text)
               ? rw_line_without_colours(text, &r->arena)
               : RW_STR_NULL;
}

const struct rw_str *rw_search_record_unescaped(struct rw_search_record *r)
{
    if (!first_time(r, UNESCAPED))
        return r->unescaped;
    struct rw_str text = r->line, outer = text;
    size_t n = 0;
    while (n < RW_SEARCH_ESCAPE_LAYERS && rw_text_has_escapes(text) &&
           (n == 0 || wraps_a_line(outer))) {
        char *room = allocate(r, text.n);
        if (!room)
            break;
        outer = text;
        r->unescaped[n++] = text = rw_text_unescape(outer, room);
    }
    r->unescaped[n] = text_of_bytes(r, rw_line_journal_bytes(r->line));
    r->unescaped[n + 1] = RW_STR_NULL;
    return r->unescaped;
}

static struct rw_str without_colours(struct rw_search_record *r, struct rw_str text)
{
    char *room =
        text.n > 0 && memchr(text.p, RW_TEXT_ESC, (size_t)text.n) ? allocate(r, text.n) : NULL;
    return room ? rw_text_remove_colours(memcpy(room, text.p, (size_t)text.n), text.n) : text;
}

/* Only a value that was decoded, and so lies outside the line, can still have colours. */
static inline struct rw_str plain_value(struct rw_search_record *r, struct rw_str value)
{
    const bool in_line = (uintptr_t)value.p - (uintptr_t)r->line.p < (uintptr_t)r->line.n;
    return in_line ? value : without_colours(r, value);
}

static struct rw_str json_text(struct rw_search_record *r, const struct rw_json_value *v)
{
    char *room = v->kind == RW_JSON_STRING && v->escapes ? allocate(r, v->text.n) : NULL;
    return room ? rw_text_between(room, room + rw_json_decode(v->text, (uint8_t *)room, NULL))
                : v->text;
}

static void add_members(struct rw_search_record *r, struct rw_str outer, struct rw_str object,
                        int depth)
{
    struct rw_json_scan scan = rw_json_scan(object, NULL);
    struct rw_json_value key, v;
    while (r->fields.n < FIELDS_MAX && rw_json_next_member(&scan, &key, &v) == RW_OK) {
        struct rw_str inner = json_text(r, &key);
        int32_t n = outer.n + 1 + inner.n;
        char *name = v.kind != RW_JSON_NULL && n <= NAME_BYTES_MAX ? allocate(r, n) : NULL;
        if (!name)
            continue;
        memcpy(name, outer.p, (size_t)outer.n);
        name[outer.n] = '.';
        memcpy(name + outer.n + 1, inner.p, (size_t)inner.n);
        if (v.kind == RW_JSON_OBJECT && depth < NESTING_MAX)
            add_members(r, (struct rw_str){name, n}, v.text, depth + 1);
        else
            append(r, &r->fields, (struct rw_str){name, n}, plain_value(r, json_text(r, &v)),
                   RW_SEARCH_JSON);
    }
}

static void add_parsed(struct rw_search_record *r, size_t from, size_t to,
                       enum rw_search_origin origin)
{
    for (size_t i = from; i < to; i++) {
        const struct rw_line_field *f = &r->parsed.fields[i];
        struct rw_str text;
        if (f->value.kind == RW_LINE_NESTED && f->value.text.p[0] == '{')
            add_members(r, f->name, f->value.text, 2);
        else if (f->value.kind == RW_LINE_NESTED && IS(f->name, "MESSAGE") &&
                 (text = text_of_bytes(r, f->value.text)).p)
            append(r, &r->fields, f->name, text, origin);
        else if (f->value.kind != RW_LINE_NULL)
            append(r, &r->fields, f->name, plain_value(r, f->value.text), origin);
    }
}

static bool begins_an_object(struct rw_str text)
{
    int32_t i = text.n >= 3 && memcmp(text.p, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    while (i < text.n && (text.p[i] == ' ' || text.p[i] == '\t'))
        i++;
    return i < text.n && text.p[i] == '{';
}

static void parse_line(struct rw_search_record *r)
{
    if (!first_time(r, PARSED))
        return;
    r->uncoloured = without_colours(r, r->line);
    r->failed |= rw_line_parse(RW_LINE_AUTO, NULL, rw_text_without_line_end(r->uncoloured),
                               &r->parsed, NULL) != 0;
}

struct rw_str rw_search_record_uncoloured(struct rw_search_record *r)
{
    parse_line(r);
    return r->uncoloured;
}

uint64_t rw_search_record_outer_stream(const struct rw_search_record *r)
{
    return rw_search_stream_of_headers(r->raw.headers) +
           rw_line_stream_part(RW_STR_LIT("_key"), rw_text_of(r->raw.key));
}

uint64_t rw_search_record_inner_stream(struct rw_search_record *r, bool *ret_is_text)
{
    parse_line(r);
    const struct rw_line_wrapping w = rw_line_unwrap(&r->parsed);
    *ret_is_text = r->parsed.text;
    return rw_line_stream(&r->parsed, &w);
}

bool rw_search_record_begins_entry(struct rw_search_record *r, struct rw_line_entry *entry)
{
    struct rw_line_time time;
    parse_line(r);
    const struct rw_line_wrapping w = rw_line_unwrap(&r->parsed);
    rw_line_entry_tell_time(entry, r->raw.timestamp);
    return r->failed ||
           rw_line_entry_next(entry, &r->parsed, &w,
                              rw_line_head_time(r->uncoloured, NULL, &time)) != RW_LINE_GOES_ON;
}

/* Where several fields may hold the level, their values decide, and each line has to be parsed. */
static size_t position_of_level(struct rw_search_record *r)
{
    const struct rw_search_field *fields = r->fields.at + r->n_headers;
    struct rw_line_field found;
    size_t at = 0, candidates = 0;
    for (size_t i = 0; i < r->shape->n; i++)
        if (rw_line_is_level(fields[i].name)) {
            at = i;
            candidates++;
        }
    const bool is_certain = candidates == 1 && rw_line_record_find_level(&r->parsed, &found) &&
                            found.value.text.p == fields[at].value.p;
    return is_certain ? at : r->shape->n;
}

static size_t position_of_wrapped_line(struct rw_search_record *r)
{
    const struct rw_str member = rw_line_unwrap(&r->parsed).member;
    if (member.p)
        return rw_shape_find(r->shape, member);
    return rw_line_is_shipped(&r->parsed) ? rw_shape_find(r->shape, RW_STR_LIT("message"))
                                          : r->shape->n;
}

static void learn_shape(struct rw_search_record *r)
{
    rw_free(r->shape);
    r->shape = rw_shape_new(r->line, r->fields.at + r->n_headers, r->fields.n - r->n_headers);
    r->shape_misses = 0;
    if (!r->shape)
        return;
    const size_t journal = rw_shape_find(r->shape, RW_STR_LIT("MESSAGE"));
    if (journal < r->shape->n && !r->shape->fields[journal].is_string) { /* it may be bytes */
        rw_free(r->shape);
        r->shape = NULL;
        return;
    }
    r->level_at = position_of_level(r);
    r->message_at = position_of_wrapped_line(r);
    r->service_at = r->shape->n;
    for (const struct rw_str *name = rw_service_names; name->p && r->service_at == r->shape->n;
         name++)
        r->service_at = rw_shape_find(r->shape, *name);
}

static bool read_by_shape(struct rw_search_record *r)
{
    if (!r->shape || r->shape_misses >= SHAPE_MISSES_MAX ||
        r->fields.cap - r->fields.n < r->shape->n ||
        !rw_shape_read(r->shape, r->line, r->fields.at + r->fields.n))
        return false;
    r->fields.n += r->shape->n;
    r->shape_misses -= r->shape_misses > 0;
    return true;
}

static void read_by_parsing(struct rw_search_record *r)
{
    parse_line(r);
    if (r->parsed.text)
        return;
    const enum rw_search_origin origin = begins_an_object(r->uncoloured)    ? RW_SEARCH_JSON
                                         : rw_line_is_logfmt(r->uncoloured) ? RW_SEARCH_LOGFMT
                                                                            : RW_SEARCH_SYSLOG;
    add_parsed(r, 0, r->parsed.n, origin);
    if (origin == RW_SEARCH_JSON && !r->failed && r->fields.n < FIELDS_MAX &&
        ++r->shape_misses >= NEW_SHAPE_MISSES)
        learn_shape(r);
}

static inline void read_line(struct rw_search_record *r)
{
    if (!first_time(r, LINE))
        return;
    read_headers(r);
    if (!read_by_shape(r))
        read_by_parsing(r);
    r->n_outer = r->fields.n;
}

/* After read_line(). NULL: the line was parsed, or the position is not known. */
static const struct rw_search_field *field_of_shape(const struct rw_search_record *r, size_t at)
{
    return r->known & PARSED || at == r->shape->n ? NULL : &r->fields.at[r->n_headers + at];
}

/* After read_line(). The first field of _msg_field that has a value; else null. */
static struct rw_str named_message(const struct rw_search_record *r)
{
    struct rw_str message = RW_STR_NULL;
    struct rw_record_header h;
    for (struct rw_slice rest = r->raw.headers;
         r->known & NAMES_MESSAGE && rw_record_next_header(&rest, &h) == 1;) {
        if (!rw_text_skip(&h.key, MESSAGE_HEADER))
            continue;
        while (!message.p && h.key.n > 0) {
            const struct rw_str name = rw_trim(rw_text_cut(&h.key, ','), " ");
            message = find_field(r, r->n_outer, name);
            message = message.n > 0 ? rw_text_without_line_end(message) : RW_STR_NULL;
        }
    }
    return message;
}

/* After parse_line() and read_line(), before the parser looks for the message by itself. */
static void look_into_named_message(struct rw_search_record *r)
{
    const struct rw_str message = named_message(r);
    if (message.p)
        r->failed |= rw_line_look_inside(message, &r->parsed) != RW_OK;
}

static struct rw_str message_of(struct rw_search_record *r)
{
    int best = INT_MAX;
    read_line(r);
    struct rw_str message = named_message(r);
    if (message.p)
        return message;
    message = r->uncoloured;
    for (size_t i = r->n_headers; i < r->n_outer; i++) {
        const struct rw_search_field *f = &r->fields.at[i];
        const int rank = f->value.n > 0 ? rw_line_message_rank(f->name) : -1;
        if (rank >= 0 && rank < best) {
            best = rank;
            message = f->value;
        }
    }
    return rw_text_without_line_end(message);
}

static void derive_service(struct rw_search_record *r);

static void read_message(struct rw_search_record *r)
{
    if (!first_time(r, MESSAGE))
        return;
    struct rw_line_record *parsed = &r->parsed;
    read_line(r);
    parse_line(r);
    look_into_named_message(r);
    r->failed |= rw_line_record_look(parsed) != RW_OK;
    add_parsed(r, parsed->n, parsed->n + parsed->inner,
               parsed->inner_form == RW_LINE_JSON     ? RW_SEARCH_JSON
               : parsed->inner_form == RW_LINE_ACCESS ? RW_SEARCH_ACCESS
                                                      : RW_SEARCH_LOGFMT);
    const size_t from = parsed->n + parsed->inner;
    size_t deeper = 0;
    r->failed |= rw_line_look_deeper(parsed, &deeper) != RW_OK;
    if (!deeper)
        return;
    derive_service(r); /* index files hold the service that is found without these fields */
    add_parsed(r, from, from + deeper,
               rw_line_guess(parsed->message) == RW_LINE_SYSLOG ? RW_SEARCH_SYSLOG
                                                                : RW_SEARCH_LOGFMT);
}

/* ---- what is derived ---- */

static bool wraps_an_object(struct rw_search_record *r)
{
    struct rw_str message = message_of(r);
    rw_line_take_prefix(&message);
    return begins_an_object(message);
}

static void derive_service(struct rw_search_record *r)
{
    read_headers(r);
    if (r->fields.n <= SERVICE_AT || r->fields.at[SERVICE_AT].value.p)
        return;
    struct rw_str name = find_any(r, SERVICE_AT + 1, r->n_labels, service_labels);
    if (!name.p)
        name = find_any(r, r->n_labels, r->n_headers, rw_service_names);
    if (!name.p) {
        read_line(r);
        const struct rw_search_field *usual = field_of_shape(r, r->service_at);
        name = usual && usual->value.n > 0
                   ? usual->value
                   : find_any(r, r->n_headers, r->n_outer, rw_service_names);
    }
    if (!name.p && wraps_an_object(r)) {
        read_message(r);
        name = find_any(r, r->n_outer, r->fields.n, rw_service_names);
    }
    if (!name.p)
        name = find_field(r, r->n_labels, RW_STR_LIT(RW_LINE_ROUTED_LABEL));
    if (!r->fields.at[SERVICE_AT].value.p) /* read_message() may have set it */
        r->fields.at[SERVICE_AT].value = name.p ? name : r->topic;
}

static enum rw_search_level level_of_headers(struct rw_search_record *r)
{
    enum rw_search_level level = RW_SEARCH_UNKNOWN;
    read_headers(r);
    for (size_t i = SERVICE_AT + 1; !level && i < r->n_headers; i++) {
        const struct rw_search_field *f = &r->fields.at[i];
        if (rw_search_field_is_level(f->name) || rw_line_is_level(f->name))
            level = rw_search_level_of_field(f->name, f->value);
    }
    return level;
}

/* Of a line that was read by its shape, and so has no escapes. */
static bool may_wrap_a_level(const struct rw_search_record *r)
{
    const struct rw_search_field *f = field_of_shape(r, r->message_at);
    return f && (memchr(f->value.p, '=', (size_t)f->value.n) || rw_line_head_level(f->value).p ||
                 (f->value.n > 0 && rw_text_is_digit(f->value.p[0])));
}

static enum rw_search_level level_of_line(struct rw_search_record *r)
{
    struct rw_line_field f;
    read_line(r);
    const struct rw_search_field *usual = field_of_shape(r, r->level_at);
    enum rw_search_level level =
        usual ? rw_search_level_of_field(usual->name, usual->value) : RW_SEARCH_UNKNOWN;
    if (level && !may_wrap_a_level(r))
        return level;
    parse_line(r);
    look_into_named_message(r);
    return rw_line_record_find_level(&r->parsed, &f)
               ? rw_search_level_of_field(f.name, plain_value(r, f.value.text))
               : RW_SEARCH_UNKNOWN;
}

enum rw_search_level rw_search_record_level_of_headers(struct rw_search_record *r)
{
    return header_named(r, RW_STR_LIT(RW_SEARCH_HEADER_LEVEL)).p ? rw_search_record_level(r)
                                                                 : level_of_headers(r);
}

enum rw_search_level rw_search_record_level(struct rw_search_record *r)
{
    if (!first_time(r, LEVEL))
        return r->level;
    struct rw_str stated = header_named(r, RW_STR_LIT(RW_SEARCH_HEADER_LEVEL));
    if (stated.p && rw_search_level_parse(stated, &r->level))
        return r->level;
    r->level = level_of_headers(r);
    if (!r->level)
        r->level = level_of_line(r);
    return r->level;
}

struct rw_str rw_search_record_severity_number(const struct rw_search_record *r)
{
    static const char *const numbers[RW_SEARCH_LEVELS] = {
        [RW_SEARCH_TRACE] = "1", [RW_SEARCH_DEBUG] = "5",  [RW_SEARCH_INFO] = "9",
        [RW_SEARCH_WARN] = "13", [RW_SEARCH_ERROR] = "17", [RW_SEARCH_CRITICAL] = "18",
        [RW_SEARCH_FATAL] = "21"};
    const struct rw_str stated = header_named(r, RW_STR_LIT(RW_SEARCH_HEADER_LEVEL));
    enum rw_search_level level;
    return stated.p && rw_search_level_parse(stated, &level) && numbers[level]
               ? rw_str(numbers[level])
               : RW_STR_NULL;
}

struct rw_search_fields rw_search_record_header_labels(struct rw_search_record *r)
{
    read_headers(r);
    return (struct rw_search_fields){.at = r->fields.at, .n = r->n_labels};
}

struct rw_search_fields rw_search_record_labels(struct rw_search_record *r)
{
    derive_service(r);
    return (struct rw_search_fields){.at = r->fields.at, .n = r->n_labels};
}

struct rw_search_fields rw_search_record_outer_fields(struct rw_search_record *r)
{
    derive_service(r);
    read_line(r);
    return (struct rw_search_fields){.at = r->fields.at, .n = r->n_outer};
}

static int by_name(const void *a, const void *b)
{
    const struct rw_search_field *x = a, *y = b;
    return rw_text_compare(x->name, y->name);
}

static struct rw_str stream_of(struct rw_search_record *r)
{
    struct rw_search_fields labels = rw_search_record_labels(r);
    struct rw_search_field *sorted = rw_arena_array(&r->arena, labels.n, sizeof(*sorted));
    r->failed |= !sorted;
    if (r->failed)
        return RW_STR_NULL;
    memcpy(sorted, labels.at, labels.n * sizeof(*sorted));
    qsort(sorted, labels.n, sizeof(*sorted), by_name);
    rw_buf_clear(&r->stream);
    for (size_t i = 0; i < labels.n; i++) {
        rw_buf_add_u8(&r->stream, i ? ',' : '{');
        rw_json_quote(&r->stream, sorted[i].name.p, (size_t)sorted[i].name.n);
        rw_buf_add_u8(&r->stream, ':');
        rw_json_quote(&r->stream, sorted[i].value.p, (size_t)sorted[i].value.n);
    }
    rw_buf_add_u8(&r->stream, '}');
    r->failed |= r->stream.failed;
    return rw_text_of(rw_slice(r->stream.p, r->stream.n));
}

static struct rw_str decimal(struct rw_search_record *r, int64_t v)
{
    const char *text = rw_arena_printf(&r->arena, "%" PRId64, v);
    r->failed |= !text;
    return rw_str(text);
}

static struct rw_str key_of(struct rw_search_record *r)
{
    int64_t number;
    return rw_key_is_binary_number(r->raw.key) && rw_key_number(r->raw.key, &number)
               ? decimal(r, number)
               : rw_text_of(r->raw.key);
}

static struct rw_str computed(struct rw_search_record *r, struct rw_str name)
{
    if (IS(name, "_line"))
        return r->line;
    if (IS(name, "_msg"))
        return message_of(r);
    if (IS(name, "_key"))
        return key_of(r);
    if (IS(name, "_time"))
        return decimal(r, r->raw.timestamp);
    if (IS(name, "_time_ns"))
        return decimal(r, rw_search_record_time_ns(r));
    if (IS(name, "_partition"))
        return decimal(r, r->partition);
    if (IS(name, "_offset"))
        return decimal(r, r->raw.offset);
    if (IS(name, "_bytes"))
        return decimal(r, r->line.n);
    return IS(name, "_stream") ? stream_of(r) : RW_STR_NULL;
}

/* ---- names that no field has; index/column_list.c has to know these rules ---- */

static bool is_hidden(struct rw_search_record *r, const struct rw_search_field *f)
{
    const bool is_header = f->origin == RW_SEARCH_METADATA;
    if (is_header && f->value.n <= 0)
        return false;
    if (!is_header && f->name.n > 0 && f->name.p[0] == '_')
        return !IS(f->name, "_msg") && !rw_search_field_is_stored(f->name);
    const struct rw_str own = find_field(r, r->n_headers, f->name);
    return IS(f->name, "topic") || (own.p && !rw_str_eq(own, f->value));
}

/* OTLP's resource, scope and record, and the line, may each have a value for one name. Metadata
 * takes the suffix as often as it needs to be found. */
static void add_extracted(struct rw_search_record *r, struct rw_search_field f)
{
    enum { SUFFIXES_MAX = 3 };
    for (int i = 0; i < SUFFIXES_MAX; i++) {
        f.name = rw_str(rw_arena_printf(&r->arena, "%.*s" HIDDEN_SUFFIX, f.name.n, f.name.p));
        r->failed |= !f.name.p;
        if (!f.name.p)
            return;
        const struct rw_str other =
            f.origin == RW_SEARCH_METADATA ? find_field(r, r->fields.n, f.name) : RW_STR_NULL;
        if (!other.p)
            append(r, &r->fields, f.name, f.value, f.origin);
        if (!other.p || rw_str_eq(other, f.value))
            return;
    }
}

/* The "topic" of a line or of its metadata is topic_extracted, as in Loki. */
static void add_hidden(struct rw_search_record *r)
{
    if (!first_time(r, HIDDEN))
        return;
    derive_service(r);
    read_message(r);
    const size_t n = r->fields.n - r->n_labels, n_metadata = r->n_headers - r->n_labels;
    for (size_t i = 0; i < n; i++) { /* the line's fields come first, and so win */
        const struct rw_search_field f = r->fields.at[r->n_labels + (n_metadata + i) % n];
        if (is_hidden(r, &f))
            add_extracted(r, f);
    }
}

static struct rw_str find_hidden(struct rw_search_record *r, struct rw_str name)
{
    const size_t n = strlen(HIDDEN_SUFFIX);
    if ((size_t)name.n <= n || memcmp(name.p + name.n - n, HIDDEN_SUFFIX, n) != 0)
        return RW_STR_NULL;
    add_hidden(r);
    return find_field(r, r->fields.n, name);
}

/* As "a.b" is inside "a". */
static inline bool is_inside(struct rw_str name, struct rw_str outer)
{
    return name.n > outer.n && name.p[outer.n] == '.' &&
           memcmp(name.p, outer.p, (size_t)outer.n) == 0;
}

/* The object that `path` names: this one, or one inside it. */
static struct rw_str object_at(struct rw_search_record *r, struct rw_str name, struct rw_str object,
                               struct rw_str path)
{
    if (!is_inside(path, name))
        return rw_str_eq(path, name) ? object : RW_STR_NULL;
    struct rw_json_scan scan = rw_json_scan(object, NULL);
    struct rw_json_value key, v;
    struct rw_str found = RW_STR_NULL;
    path = rw_text_between(path.p + name.n + 1, path.p + path.n);
    while (!found.p && rw_json_next_member(&scan, &key, &v) == RW_OK)
        if (v.kind == RW_JSON_OBJECT)
            found = object_at(r, json_text(r, &key), v.text, path);
    return found;
}

/* After read_message(). An object without any value counts as missing. */
static struct rw_str find_object(struct rw_search_record *r, struct rw_str name)
{
    struct rw_str found = RW_STR_NULL;
    bool has_member = false;
    for (size_t i = r->n_headers; !has_member && i < r->fields.n; i++)
        has_member = is_inside(r->fields.at[i].name, name);
    for (size_t i = 0; has_member && !found.p && i < r->parsed.n + r->parsed.inner; i++) {
        const struct rw_line_field *f = &r->parsed.fields[i];
        if (f->value.kind == RW_LINE_NESTED && f->value.text.p[0] == '{')
            found = object_at(r, f->name, f->value.text, name);
    }
    return found;
}

static bool equals_without_dots(struct rw_str header, struct rw_str name)
{
    bool equal = header.n == name.n;
    for (int32_t i = 0; equal && i < name.n; i++)
        equal = header.p[i] == (name.p[i] == '.' ? '_' : name.p[i]);
    return equal;
}

/* OpenTelemetry's http.status is stored as http_status. */
static struct rw_str find_attribute(const struct rw_search_record *r, struct rw_str name)
{
    for (size_t i = SERVICE_AT + 1; i < r->n_headers; i++)
        if (equals_without_dots(r->fields.at[i].name, name))
            return r->fields.at[i].value;
    /* Not the derived label: that may be the topic's name, which is not in the index. */
    return IS(name, "service.name") ? header_named(r, RW_STR_LIT("service_name")) : RW_STR_NULL;
}

static __attribute__((noinline)) struct rw_str find_unlisted(struct rw_search_record *r,
                                                             struct rw_str name)
{
    if (name.n <= 0)
        return RW_STR_NULL;
    struct rw_str value = find_object(r, name);
    if (!value.p)
        value = find_attribute(r, name);
    if (!value.p && IS(name, "severity_number"))
        value = rw_search_record_severity_number(r);
    return value.p ? value : find_hidden(r, name);
}

/* ---- by name ---- */

bool rw_search_field_is_level(struct rw_str name)
{
    return IS(name, "level") || IS(name, "detected_level");
}

bool rw_search_field_is_literal(struct rw_str name)
{
    static const char *const derived[] = {"topic",      "service_name",    "facility", "_time",
                                          "_partition", "_offset",         "_bytes",   "_stream",
                                          "_time_ns",   "severity_number", NULL};
    return !rw_search_field_is_level(name) && !rw_text_is_one_of(name, derived);
}

bool rw_search_field_is_stored(struct rw_str name)
{
    return IS(name, "facility") || IS(name, "severity_number") ||
           (rw_search_field_is_literal(name) && !IS(name, "_line") && !IS(name, "_msg") &&
            !IS(name, "_key"));
}

struct rw_str rw_search_record_label(struct rw_search_record *r, struct rw_str name)
{
    if (IS(name, "_stream"))
        return stream_of(r);
    if (IS(name, "service_name"))
        derive_service(r);
    read_headers(r);
    struct rw_str value =
        IS(name, "detected_level") ? RW_STR_NULL : find_field(r, r->n_labels, name);
    /* "level" may stand for the detected level, but a line without any has none. */
    if (!value.p &&
        (IS(name, "detected_level") || (IS(name, "level") && rw_search_record_level(r))))
        return rw_str(rw_search_level_name(rw_search_record_level(r)));
    return value;
}

struct rw_str rw_search_record_get(struct rw_search_record *r, struct rw_str name)
{
    for (size_t i = r->added.n; i-- > 0;)
        if (rw_str_eq(r->added.at[i].name, name))
            return r->added.at[i].value;
    if (rw_search_field_is_level(name))
        return rw_str(rw_search_level_name(rw_search_record_level(r)));
    if (IS(name, "topic"))
        return r->topic;
    if (IS(name, "service_name"))
        derive_service(r);
    const struct rw_str value = name.n > 0 && name.p[0] == '_' ? computed(r, name) : RW_STR_NULL;
    return value.p ? value : rw_search_record_stored(r, name);
}

struct rw_str rw_search_record_stored(struct rw_search_record *r, struct rw_str name)
{
    read_headers(r);
    for (;;) {
        const struct rw_str value = find_field(r, r->fields.n, name);
        if (value.p || r->known & MESSAGE)
            return value.p ? value : find_unlisted(r, name);
        if (r->known & LINE)
            read_message(r);
        else
            read_line(r);
    }
}

struct rw_str rw_search_record_hidden_host(struct rw_search_record *r)
{
    const struct rw_str name = RW_STR_LIT("host");
    read_headers(r);
    const struct rw_str label = find_field(r, r->n_labels, name);
    if (!label.p || rw_search_record_get(r, name).p != label.p) /* a field that was put counts */
        return RW_STR_NULL;
    const struct rw_str names[] = {name, {0}};
    read_message(r);
    const struct rw_str own = find_any(r, r->n_headers, r->fields.n, names);
    return !own.p ? find_object(r, name) : rw_str_eq(own, label) ? RW_STR_NULL : own;
}

const struct rw_search_fields *rw_search_record_fields(struct rw_search_record *r)
{
    add_hidden(r);
    return &r->fields;
}

struct rw_search_fields rw_search_record_added(const struct rw_search_record *r)
{
    return r->added;
}

void rw_search_record_put(struct rw_search_record *r, struct rw_str name, struct rw_str value)
{
    append(r, &r->added, name, value, RW_SEARCH_ADDED);
}

bool rw_search_record_tells(struct rw_search_record *r, enum rw_search_extent extent,
                            struct rw_str name, bool label)
{
    if (extent == RW_SAME_RECORD || IS(name, "topic") || (!label && IS(name, "_partition")))
        return true;
    if (IS(name, "detected_level") || (!label && IS(name, "level")))
        return extent >= RW_SAME_LEVEL;
    for (size_t i = 0; i < r->added.n && !label; i++)
        if (rw_str_eq(r->added.at[i].name, name))
            return true;
    if (extent < RW_SAME_LABELS || name.n <= 0)
        return false;
    return label || IS(name, "_stream") || (name.p[0] != '_' && rw_search_record_label(r, name).p);
}

bool rw_search_next_header_value(struct rw_slice *headers, struct rw_str *ret_value)
{
    struct rw_record_header h;
    while (headers->n && rw_record_next_header(headers, &h) == 1)
        if (!IS(h.key, RW_SEARCH_HEADER_NS) && !IS(h.key, RW_SEARCH_HEADER_LEVEL) &&
            !IS(h.key, RW_LINE_ROUTED_LABEL)) {
            *ret_value = rw_text_of(h.value);
            return true;
        }
    return false;
}
