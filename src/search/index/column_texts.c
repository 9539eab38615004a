/* Open addressing, at most three quarters full. A slot takes half the memory of one in base/map.h
 * and needs no item beside it, which decides how many columns an indexer can hold. */
#include "search/index/column_texts.h"

#include "base/mem.h"
#include "search/index/hash.h"
#include "search/short_text.h"

enum { FIRST_SLOT_BITS = 4 };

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
static struct rw_column_text_slot *find_slot(const struct rw_column_texts *t, uint64_t seed,
                                             struct rw_str text)
{
    const size_t mask = ((size_t)1 << t->slot_bits) - 1;
    size_t i = rw_index_hash(seed, text) >> (64 - t->slot_bits);
    while (t->slots[i].at && !rw_short_text_eq(text_of(t, t->slots[i]), text))
        i = (i + 1) & mask;
    return &t->slots[i];
}

static bool grow(struct rw_column_texts *t, uint64_t seed)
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
    if ((!t->slots || 4 * t->n >= (size_t)3 << t->slot_bits) && !grow(t, seed)) {
        t->packed.failed = true;
        return 0;
    }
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
