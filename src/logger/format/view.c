/* An entry and its call site into a view. The entry may be foreign: each length is checked against
 * its size. */
#include "logger/format/view.h"

#include "logger/context.h"
#include "logger/logger_name.h"

static const struct rw_lg_key suppressed = {
    "suppressed", ",\"suppressed\":", " suppressed=", 10, 14, 12, ROLLWAY_T_UINT_};
static const struct rw_lg_key sample = {"sample", ",\"sample\":", " sample=", 6, 10,
                                        8,        ROLLWAY_T_UINT_};
static const struct rw_lg_key truncated = {"truncated", ",\"truncated\":", " truncated=", 9, 13,
                                           11,          ROLLWAY_T_BOOL_};

const char *rw_lg_level_name(unsigned level)
{
    static const char *const names[] = {"trace", "debug", "info", "warn", "error", "fatal"};
    return level < RW_LG_LEVELS ? names[level] : "off";
}

static void add_context(struct rw_lg_view *v, const char *p, size_t n)
{
    struct rw_lg_context_field f;
    for (size_t at = 0; v->n_fields < RW_LG_CONTEXT_FIELDS && rw_lg_context_next(p, n, &at, &f);) {
        v->fields[v->n_fields++] =
            (struct rw_lg_field){.key = f.key,
                                 .key_n = f.key_n,
                                 .value = {.type = ROLLWAY_T_TEXT_, .p = f.value, .n = f.value_n}};
    }
}

/* A field of the call wins over one of the context that has the same key. */
static void drop_doubles(struct rw_lg_view *v, unsigned n_context)
{
    unsigned n = 0;
    for (unsigned i = 0; i < v->n_fields; i++) {
        bool twice = false;
        for (unsigned j = n_context; i < n_context && j < v->n_fields && !twice; j++)
            twice = v->fields[i].key_n == v->fields[j].key_n &&
                    memcmp(v->fields[i].key, v->fields[j].key, v->fields[i].key_n) == 0;
        if (!twice)
            v->fields[n++] = v->fields[i];
    }
    v->n_fields = n;
}

static void add_flag(struct rw_lg_view *v, const struct rw_lg_key *key, uint64_t bits)
{
    v->fields[v->n_fields++] = (struct rw_lg_field){
        .key = key->p, .key_n = key->n, .ready = key, .value = {.type = key->type, .bits = bits}};
}

static bool take_all(struct rw_lg_values *c, const struct rw_lg_cached_site *known,
                     struct rw_lg_view *v)
{
    unsigned n = known->site->n_fields;
    if (v->n_parts) {
        for (v->n_args = 0; v->n_args < n; v->n_args++)
            if (!rw_lg_next_value(c, known->types[v->n_args], &v->args[v->n_args]))
                return false;
        return true;
    }
    for (unsigned i = 0; i < n; i++) {
        const struct rw_lg_key *key = &known->keys[i];
        struct rw_lg_field *field = &v->fields[v->n_fields++];
        field->key = key->p;
        field->key_n = key->n;
        field->ready = key;
        if (!rw_lg_next_value(c, key->type, &field->value))
            return false;
    }
    return true;
}

bool rw_lg_view(struct rw_lg_site_cache *k, const struct rw_lg_entry *e, int64_t time_ns,
                struct rw_lg_view *ret_view)
{
    const struct rw_lg_cached_site *known = rw_lg_site_cache_get(k, e->site);
    if (!known || e->size > RW_LG_ENTRY_MAX || (e->context & 7))
        return false;
    const struct rw_lg_site *s = known->site;
    bool extra = (e->flags & (RW_LG_SUPPRESSED | RW_LG_SAMPLED)) != 0;
    size_t values_at = sizeof(*e) + e->context;
    size_t text_at = values_at + 8 * ((size_t)s->n_fields + extra);
    if (text_at > e->size)
        return false;
    struct rw_lg_view *v = ret_view;
    const char *p = (const char *)e;
    struct rw_lg_values c = {p + values_at, p + text_at, p + e->size};
    v->time_ns = time_ns;
    v->level = (uint8_t)rw_lg_entry_level(e);
    v->message = known->message;
    v->message_n = known->message_n;
    v->is_line = false;
    v->file = known->file;
    v->function = known->function;
    v->line = s->line;
    v->thread = e->thread;
    v->process = e->ring == RW_LG_FOREIGN ? e->place : rw_lg_header(k->map)->pid;
    v->known = known;
    v->parts = (const void *)((const char *)s + s->parts_at);
    v->n_parts = s->n_parts;
    v->n_fields = v->n_args = 0;
    v->logger = rw_lg_logger_name(k->map, e);
    v->logger_n = v->logger[0] ? strlen(v->logger) : 0;
    if (e->context)
        add_context(v, p + sizeof(*e), e->context);
    unsigned n_context = v->n_fields;
    if (!take_all(&c, known, v))
        return false;
    bool is_whole = !known->is_packed || rw_lg_view_unpack(v);
    if (n_context)
        drop_doubles(v, n_context);
    if (extra) {
        uint64_t bits;
        memcpy(&bits, c.values, sizeof(bits));
        add_flag(v, e->flags & RW_LG_SUPPRESSED ? &suppressed : &sample, bits);
    }
    if (e->flags & RW_LG_TRUNCATED || !is_whole)
        add_flag(v, &truncated, 1);
    return true;
}

static inline bool has_key(const struct rw_lg_field *f, const char *key)
{
    return f->key_n == strlen(key) && memcmp(f->key, key, strlen(key)) == 0;
}

uint8_t rw_lg_view_names(const struct rw_lg_view *v)
{
    uint8_t names = 0;
    for (unsigned i = 0; i < v->n_fields; i++) {
        const struct rw_lg_field *f = &v->fields[i];
        if (has_key(f, "host"))
            names |= RW_LG_NAMES_HOST;
        else if (has_key(f, "service") || has_key(f, "service_name") ||
                 has_key(f, "service.name") || has_key(f, "app") || has_key(f, "app_name") ||
                 has_key(f, "application"))
            names |= RW_LG_NAMES_SERVICE;
    }
    return names;
}
