/* The rules for names that a record does not list are those of find_unlisted() in record.c and of
 * elements.h. Where one of them might apply, a missing value is not certain. */
#include "search/index/column_list.h"

#include "base/crc32c.h"
#include "base/text.h"
#include "search/index/bits.h"
#include "search/record.h"

struct entry {
    struct rw_str name;
    uint64_t seen;
    struct rw_column_place place;
};

/* Takes the first entry off the list. */
static struct entry take_entry(struct rw_column_list *rest)
{
    struct entry e = {.name = rw_unpack_text(&rest->entries)};
    e.seen = rw_unpack_number(&rest->entries);
    e.place.at = rest->columns_at;
    e.place.size = (uint32_t)rw_unpack_number(&rest->entries);
    if (e.place.size > 0) {
        e.place.state = RW_COLUMN_IS_STORED;
        e.place.crc = (uint32_t)rw_unpack_number(&rest->entries);
    }
    rest->columns_at += e.place.size;
    return e;
}

struct rw_column_list rw_column_list_read(struct rw_stripe *s)
{
    struct rw_unpack section = rw_unpack(rw_stripe_section(s, RW_SECTION_FIELDS));
    const struct rw_str text = rw_unpack_text(&section);
    struct rw_column_list list = {.entries = rw_unpack(rw_slice(text.p, (size_t)text.n))};
    list.rows = rw_unpack_number(&list.entries);
    list.listed = (enum rw_names_listed)(rw_unpack_number(&list.entries) % (RW_NAMES_ALL + 1));
    list.columns_at = (uint32_t)rw_unpack_number(&list.entries);
    struct rw_column_list rest = list;
    while (rest.entries.n > 0)
        take_entry(&rest);
    /* A record takes at least a byte. */
    return rw_stripe_check(s, !rest.entries.failed && list.rows <= s->header.bytes &&
                                  rest.columns_at <= s->header.sizes[RW_SECTION_BLOCKS])
               ? list
               : (struct rw_column_list){0};
}

struct rw_column_place rw_column_list_fixed(const struct rw_column_list *list,
                                            enum rw_fixed_column which)
{
    struct rw_column_list rest = *list;
    for (size_t i = 0; i < which; i++)
        take_entry(&rest);
    struct rw_column_place place = take_entry(&rest).place;
    place.missing_is_certain = true;
    return place;
}

/* `listed` is the first listed.n bytes of `name`, perhaps with _ for dots. */
static bool spells_start_of(struct rw_str listed, struct rw_str name)
{
    bool equal = listed.n <= name.n;
    for (int32_t i = 0; equal && i < listed.n; i++)
        equal = listed.p[i] == name.p[i] || (listed.p[i] == '_' && name.p[i] == '.');
    return equal;
}

/* Of an entry with another name. */
static bool may_supply(const struct entry *e, struct rw_str name)
{
    if (e->name.n > name.n)
        return e->name.p[name.n] == '.' && memcmp(e->name.p, name.p, (size_t)name.n) == 0;
    return spells_start_of(e->name, name) &&
           (e->name.n == name.n || (name.p[e->name.n] == '.' && e->seen & RW_SEEN_AS_ARRAY));
}

/* Its value may come from the level, the service's name, or a computed field that is an array. */
static bool may_be_derived(struct rw_str name)
{
    return rw_str_is(name, "severity_number") || rw_text_begins(name, "service.name") ||
           (name.p[0] == '_' && memchr(name.p, '.', (size_t)name.n));
}

/* The place of a name that is not listed is empty. */
static struct entry find_entry(const struct rw_column_list *list, struct rw_str name)
{
    struct rw_column_list rest = *list;
    struct entry found = {.place.state = RW_COLUMN_IS_EMPTY};
    bool is_certain = list->listed != RW_NAMES_SOME && !may_be_derived(name);
    for (size_t i = 0; rest.entries.n > 0; i++) {
        const struct entry e = take_entry(&rest);
        if (i >= RW_FIXED_COLUMNS && rw_str_eq(e.name, name))
            found = e;
        else if (i >= RW_FIXED_COLUMNS && may_supply(&e, name))
            is_certain = false;
    }
    found.place.missing_is_certain = is_certain;
    return found;
}

static struct rw_column_place find_label(const struct rw_column_list *list, struct rw_str name)
{
    const struct entry e = find_entry(list, name);
    const bool is_never_label =
        !(e.seen & RW_SEEN_AS_LABEL) && (e.seen || list->listed != RW_NAMES_SOME);
    const bool has_dot = memchr(name.p, '.', (size_t)name.n) != NULL;
    struct rw_column_place place = {RW_NO_COLUMN};
    if (rw_str_is(name, "detected_level") || (rw_str_is(name, "level") && is_never_label))
        return rw_column_list_fixed(list, RW_COLUMN_LEVEL);
    if (is_never_label && !rw_str_is(name, "_stream"))
        place.state = RW_COLUMN_IS_EMPTY;
    else if (e.seen & RW_SEEN_AS_LABEL && !(e.seen & RW_SEEN_AS_OTHER))
        place = e.place;
    place.missing_is_certain = !has_dot; /* a filter may look into arrays for a label too */
    return place;
}

struct rw_column_place rw_column_list_find(const struct rw_column_list *list, struct rw_str name,
                                           bool label)
{
    const struct rw_column_place none = {RW_NO_COLUMN};
    if (name.n <= 0)
        return none;
    if (label)
        return find_label(list, name);
    if (rw_search_field_is_level(name))
        return rw_column_list_fixed(list, RW_COLUMN_LEVEL);
    if (rw_str_is(name, "_offset"))
        return rw_column_list_fixed(list, RW_COLUMN_OFFSET);
    if (rw_str_is(name, "_time"))
        return rw_column_list_fixed(list, RW_COLUMN_TIME);
    if (rw_str_is(name, "_bytes"))
        return rw_column_list_fixed(list, RW_COLUMN_BYTES);
    if (!rw_search_field_is_stored(name) && !rw_str_is(name, "service_name"))
        return none;
    const struct rw_column_place place = find_entry(list, name).place;
    const bool is_absent = list->listed == RW_NAMES_ALL && place.missing_is_certain;
    return place.state == RW_COLUMN_IS_EMPTY && !is_absent ? none : place;
}

/* A column is large, and must not push the small sections of other stripes out of the cache. */
struct rw_cached *rw_column_load(struct rw_stripe *s, const struct rw_column_place *place,
                                 bool use_cache)
{
    struct rw_cache *cache = s->source->cache;
    struct rw_source_key room;
    const struct rw_slice key =
        rw_source_key(&room, s->source, RW_CACHE_COLUMN, s->header.from, s->header.to,
                      (uint64_t)place->at << 32 | s->header.crc);
    struct rw_cached *bytes = use_cache && !s->code ? rw_cache_get(cache, key) : NULL;
    if (bytes || s->code)
        return bytes;
    bytes = rw_cached_new(key, place->size + RW_BITS_PADDING);
    if (!bytes) {
        s->code = RW_E_NOMEM;
        return NULL;
    }
    memset(bytes->p + place->size, 0, RW_BITS_PADDING);
    rw_stripe_read_blocks(s, place->at, bytes->p, place->size);
    if (s->code || !rw_stripe_check(s, rw_crc32c(0, bytes->p, place->size) == place->crc)) {
        rw_cached_release(bytes);
        return NULL;
    }
    if (use_cache && !rw_cache_is_half_full(cache))
        rw_cache_insert(cache, bytes, 0);
    return bytes;
}
