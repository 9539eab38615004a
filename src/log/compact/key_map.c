/* Open addressing with linear probing. At least one slot is always empty. */
#include "log/compact/key_map.h"

#include "base/assert.h"
#include "base/hash.h"
#include "base/mem.h"

#define SLOTS_FIRST 4096
#define PREFETCHED  32 /* keys whose cache misses overlap */

struct rw_key_slot {
    uint32_t hash[3];
    uint32_t offset; /* offset - from + 1; 0: empty */
};

static struct rw_key_slot hash_key(const struct rw_key_map *m, struct rw_slice key)
{
    uint64_t h[2];
    rw_hash_wide(m->secret, key.p, key.n, h);
    return (struct rw_key_slot){.hash = {(uint32_t)h[0], (uint32_t)(h[0] >> 32), (uint32_t)h[1]}};
}

/* It differs from the hash of a key with the same bytes. */
static struct rw_key_slot hash_offset(const struct rw_key_map *m, int64_t offset)
{
    struct rw_key_slot slot = hash_key(m, rw_slice(&offset, sizeof(offset)));
    slot.hash[2] = ~slot.hash[2];
    return slot;
}

static struct rw_key_slot *home_slot(const struct rw_key_map *m, const struct rw_key_slot *key)
{
    return &m->slots[(uint64_t)key->hash[0] * m->cap >> 32];
}

/* The key's slot, or the empty one where it belongs. */
static struct rw_key_slot *find_slot(const struct rw_key_map *m, const struct rw_key_slot *key)
{
    struct rw_key_slot *slot = home_slot(m, key);
    while (slot->offset && memcmp(slot->hash, key->hash, sizeof(key->hash)) != 0)
        if (++slot == m->slots + m->cap)
            slot = m->slots;
    return slot;
}

static int resize(struct rw_key_map *m, size_t cap)
{
    const struct rw_key_map old = *m;
    struct rw_key_slot *slots = rw_zalloc(cap * sizeof(*slots));
    if (!slots)
        return RW_E_NOMEM;
    m->slots = slots;
    m->cap = cap;
    for (size_t i = 0; i < old.cap; i++)
        if (old.slots[i].offset)
            *find_slot(m, &old.slots[i]) = old.slots[i];
    rw_free(old.slots);
    return RW_OK;
}

int rw_key_map_init(struct rw_key_map *m, const uint64_t secret[2], int64_t from, size_t bytes,
                    double load_factor)
{
    /* The largest table is filled from one of half its size. */
    size_t cap = bytes / sizeof(struct rw_key_slot) * 2 / 3, doublings = 0;
    cap = cap < 4 ? 4 : cap > INT32_MAX ? INT32_MAX : cap;
    for (; cap > SLOTS_FIRST; cap /= 2)
        doublings++;
    *m = (struct rw_key_map){
        .secret = {secret[0], secret[1]}, .from = from, .below = from, .cap_max = cap << doublings};
    load_factor = load_factor > 0.95 ? 0.95 : load_factor > 0.25 ? load_factor : 0.25;
    m->n_max = (size_t)((double)m->cap_max * load_factor);
    return resize(m, cap);
}

void rw_key_map_deinit(struct rw_key_map *m)
{
    rw_free(m->slots);
    m->slots = NULL;
}

size_t rw_key_map_bytes(const struct rw_key_map *m)
{
    return m->cap * sizeof(*m->slots);
}

static int put_all(struct rw_key_map *m, const struct rw_key_slot *keys, size_t n)
{
    if (m->cap < m->cap_max && m->n + n > m->cap / 4 * 3 && resize(m, m->cap * 2))
        return RW_E_NOMEM;
    for (size_t i = 0; i < n; i++) {
        struct rw_key_slot *slot = find_slot(m, &keys[i]);
        if (!slot->offset && m->n == m->n_max) {
            m->below = m->from + keys[i].offset - 1;
            return RW_E_LIMIT;
        }
        m->n += !slot->offset;
        *slot = keys[i];
    }
    return RW_OK;
}

int rw_key_map_add(struct rw_key_map *m, struct rw_records *records, uint64_t *keyless)
{
    struct rw_key_slot keys[PREFETCHED];
    struct rw_record record;
    size_t n = 0;
    int rc;
    if (rw_batch_last_offset(&records->batch) - m->from >= UINT32_MAX) {
        m->below = records->batch.base_offset;
        return RW_E_LIMIT;
    }
    while ((rc = rw_records_next(records, &record)) == 1) {
        *keyless += !record.key.p;
        if ((!record.key.p && !m->keeps_keyless) || record.offset < m->from)
            continue;
        keys[n] = record.key.p ? hash_key(m, record.key) : hash_offset(m, record.offset);
        keys[n].offset = (uint32_t)(record.offset - m->from + 1);
        __builtin_prefetch(home_slot(m, &keys[n]), 1);
        n = (n + 1) % PREFETCHED;
        if (n == 0 && (rc = put_all(m, keys, PREFETCHED)) != RW_OK)
            break;
    }
    return rc ? rc : put_all(m, keys, n);
}

bool rw_key_map_has(const struct rw_key_map *m, struct rw_slice key)
{
    RW_ASSERT(!m->sorted);
    const struct rw_key_slot hashed = hash_key(m, key);
    return find_slot(m, &hashed)->offset != 0;
}

/* ---- the second stage ---- */

static void sort_by_byte(const uint32_t *from, uint32_t *to, size_t n, unsigned shift)
{
    size_t next[257] = {0};
    for (size_t i = 0; i < n; i++)
        next[(from[i] >> shift & 255) + 1]++;
    for (size_t i = 1; i < 256; i++)
        next[i] += next[i - 1];
    for (size_t i = 0; i < n; i++)
        to[next[from[i] >> shift & 255]++] = from[i];
}

/* A radix sort, because qsort() allocates beyond the map's limit. */
static void sort_offsets(struct rw_key_map *m)
{
    uint32_t *list = (void *)m->slots, *spare = list + m->n;
    for (size_t i = 0, n = 0; i < m->cap; i++)
        if (m->slots[i].offset)
            list[n++] = m->slots[i].offset;
    for (unsigned shift = 0; shift < 32; shift += 16) {
        sort_by_byte(list, spare, m->n, shift);
        sort_by_byte(spare, list, m->n, shift + 8);
    }
    m->sorted = list;
}

/* Linear, because callers ask in nearly ascending order. */
static size_t seek_offset(struct rw_key_map *m, int64_t offset)
{
    if (!m->sorted)
        sort_offsets(m);
    while (m->cursor > 0 && m->sorted[m->cursor - 1] > offset - m->from)
        m->cursor--;
    while (m->cursor < m->n && m->sorted[m->cursor] <= offset - m->from)
        m->cursor++;
    return m->cursor;
}

int64_t rw_key_map_next(struct rw_key_map *m, int64_t offset)
{
    const size_t i = seek_offset(m, offset);
    return i < m->n ? m->from + m->sorted[i] - 1 : m->below;
}

size_t rw_key_map_count(struct rw_key_map *m, int64_t from, int64_t below)
{
    const size_t first = seek_offset(m, from);
    return seek_offset(m, below) - first;
}
