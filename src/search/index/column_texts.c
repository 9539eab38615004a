/* Open addressing, at most three quarters full. A slot takes half the memory of one in base/map.h
 * and needs no item beside it, which decides how many columns an indexer can hold. */
#include "search/index/column_texts.h"

#include "base/assert.h"
#include "base/mem.h"
#include "search/index/hash.h"
#include "search/short_text.h"

enum { FIRST_SLOT_BITS = 6, SPARSE_SLOT_BITS = 11 };

struct rw_column_text_slot {
    uint32_t at; /* of the text's bytes in `packed`; 0: the slot is free */
    uint32_t number : 24, n : 8;
};

void rw_column_texts_deinit(struct rw_column_texts *t)
{
    rw_buf_deinit(&t->packed);
    rw_free(t->slots);
}

size_t rw_column_texts_memory(const struct rw_column_texts *t)
{
    return t->packed.n + (sizeof(*t->slots) << t->slot_bits);
}

static struct rw_str text_of(const struct rw_column_texts *t, struct rw_column_text_slot slot)
{
    return (struct rw_str){(const char *)t->packed.p + slot.at, (int32_t)slot.n};
}

/* The slot that has the text, or the free one for it. */
static inline struct rw_column_text_slot *find_slot(const struct rw_column_texts *t, uint64_t seed,
                                                    struct rw_str text)
{
    const size_t mask = ((size_t)1 << t->slot_bits) - 1;
    const struct rw_short_text key = rw_short_text(text);
    const uint64_t hash = text.n <= RW_SHORT_TEXT_MAX ? rw_index_mix(seed, key.head, key.tail)
                                                      : rw_index_hash(seed, text);
    size_t i = hash >> (64 - t->slot_bits);
    while (t->slots[i].at && !rw_short_text_is(text, key, text_of(t, t->slots[i])))
        i = (i + 1) & mask;
    return &t->slots[i];
}

/* A small table is kept sparse, because each collision is a mispredicted branch. */
static bool is_crowded(const struct rw_column_texts *t)
{
    const size_t quarter = (size_t)1 << t->slot_bits >> 2;
    return t->n >= (t->slot_bits < SPARSE_SLOT_BITS ? quarter / 2 : 3 * quarter);
}

static __attribute__((noinline)) bool grow(struct rw_column_texts *t, uint64_t seed)
{
    struct rw_column_texts grown = *t;
    grown.slot_bits = t->slots ? t->slot_bits + 1 : FIRST_SLOT_BITS;
    grown.slots = rw_zalloc(sizeof(*grown.slots) << grown.slot_bits);
    if (!grown.slots)
        return false;
    for (size_t i = 0; t->slots && i < (size_t)1 << t->slot_bits; i++)
        if (t->slots[i].at)
            *find_slot(&grown, seed, text_of(t, t->slots[i])) = t->slots[i];
    rw_free(t->slots);
    *t = grown;
    return true;
}

uint32_t rw_column_texts_add(struct rw_column_texts *t, uint64_t seed, struct rw_str text)
{
    if ((!t->slots || is_crowded(t)) && !grow(t, seed)) {
        t->packed.failed = true;
        return 0;
    }
    RW_ASSERT(t->slots);
    struct rw_column_text_slot *slot = find_slot(t, seed, text);
    if (slot->at)
        return slot->number;
    rw_pack_text(&t->packed, text);
    if (t->packed.failed)
        return 0;
    *slot = (struct rw_column_text_slot){(uint32_t)t->packed.n - (uint32_t)text.n,
                                         t->n++ & 0xffffffU, (uint8_t)text.n};
    return slot->number;
}
