/* The bitmaps are plain; the compression of their section makes sparse ones small. */
#include "search/index/levels.h"

#include "search/pack.h"
#include "line/text.h"

enum { POSITIONS_MAX = 1 << 23 }; /* a compacted log may have any gaps between its offsets */
enum { GROWTH_BYTES = 64 };

void rw_level_bitmaps_deinit(struct rw_level_bitmaps *b)
{
    for (size_t level = 0; level < RW_SEARCH_LEVELS; level++)
        rw_buf_deinit(&b->of[level]);
}

static bool add_zeros(struct rw_buf *bits, size_t n)
{
    uint8_t *p = rw_buf_extend(bits, n);
    if (p)
        memset(p, 0, n);
    return p;
}

/* The lower levels are kept too, because a branch on the level would cost more. */
void rw_level_bitmaps_add(struct rw_level_bitmaps *b, enum rw_search_level level, uint64_t position)
{
    struct rw_buf *bits = &b->of[level];
    const size_t at = position / 8;
    if (position < POSITIONS_MAX && (at < bits->n || add_zeros(bits, at - bits->n + GROWTH_BYTES)))
        bits->p[at] |= (uint8_t)(1u << position % 8);
}

void rw_level_bitmaps_write(const struct rw_level_bitmaps *b, struct rw_buf *section)
{
    for (size_t level = RW_SEARCH_WARN; level < RW_SEARCH_LEVELS; level++) {
        rw_pack_text(section, rw_text_of(rw_packed(&b->of[level])));
        section->failed |= b->of[level].failed;
    }
}

static void unite(uint8_t *bits, const char *with, size_t n)
{
    for (size_t i = 0; i < n; i++)
        bits[i] |= (uint8_t)with[i];
}

void rw_level_bitmaps_read(struct rw_stripe *s, unsigned levels, struct rw_offset_filter *filter)
{
    struct rw_unpack in = rw_unpack(rw_stripe_section(s, RW_SECTION_LEVELS));
    const int64_t offsets = s->header.to - s->header.from;
    const size_t n = offsets < POSITIONS_MAX ? (size_t)offsets : POSITIONS_MAX, size = n / 8 + 1;
    rw_buf_clear(&filter->bits);
    if (!add_zeros(&filter->bits, size))
        s->code = RW_E_NOMEM;
    for (size_t level = RW_SEARCH_WARN; level < RW_SEARCH_LEVELS && !s->code; level++) {
        const struct rw_str bits = rw_unpack_text(&in);
        if (levels >> level & 1)
            unite(filter->bits.p, bits.p, (size_t)bits.n < size ? (size_t)bits.n : size);
    }
    filter->from = s->header.from;
    filter->n = rw_stripe_check(s, !in.failed) ? n : 0;
}
