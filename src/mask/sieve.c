/*
 * Clues lie in eight buckets, one for each bit of a byte. For each place of the window, a table
 * says which buckets allow a byte there; where a bit is left after all places, that bucket's clues
 * are compared. With AVX2 the two halves of a byte are looked up apart, for 32 bytes at once.
 */
#include "mask/sieve.h"

#include "base/mem.h"

enum { BUCKETS = 8, CLUES_MAX = 2 * BUCKETS, WINDOW = RW_CLUE_WINDOW };

struct rw_sieve_table {
    uint8_t by_halves[WINDOW][2][32]; /* low and high; the 16 entries twice */
    uint8_t by_byte[WINDOW][256];
    uint32_t places_of[CLUES_MAX][256]; /* a bit for each place in the clue that allows the byte */
    const struct rw_clue *clues;
    int n_clues;
};

/* The second round goes backwards, so that the first clues keep their buckets longest. */
static int bucket_of(int clue)
{
    return clue < BUCKETS ? clue : CLUES_MAX - 1 - clue;
}

static void enter_clue(struct rw_sieve_table *t, const struct rw_clue *c)
{
    for (int i = 0; i < c->n; i++)
        for (int byte = 0; byte < 256; byte++)
            t->places_of[t->n_clues][byte] |= (uint32_t)rw_byte_set_has(&c->sets[i], (uint8_t)byte)
                                              << i;
    const uint8_t bit = (uint8_t)(1 << bucket_of(t->n_clues++));
    for (int k = 0; k < WINDOW; k++)
        for (int byte = 0; byte < 256; byte++) {
            if (c->window + k < c->n && !rw_byte_set_has(&c->sets[c->window + k], (uint8_t)byte))
                continue;
            t->by_byte[k][byte] |= bit;
            for (int copy = 0; copy < 32; copy += 16) {
                t->by_halves[k][0][copy + byte % 16] |= bit;
                t->by_halves[k][1][copy + byte / 16] |= bit;
            }
        }
}

int rw_sieve_prepare(struct rw_sieve *s)
{
    enum { CLUES_PER_TABLE = CLUES_MAX - 4 }; /* short clues would spoil the buckets they share */
    const struct rw_clue *clues = (const struct rw_clue *)(const void *)s->clues.p;
    const size_t n = s->clues.n / sizeof(*clues);
    s->n_tables = (n + CLUES_PER_TABLE - 1) / CLUES_PER_TABLE;
    s->tables = rw_zalloc((s->n_tables + 1) * sizeof(*s->tables));
    if (!s->tables || s->clues.failed)
        return RW_E_NOMEM;
    for (size_t i = 0; i < n; i++) {
        struct rw_sieve_table *t = &s->tables[i / CLUES_PER_TABLE];
        t->clues = t->clues ? t->clues : &clues[i];
        enter_clue(t, &clues[i]);
    }
    return RW_OK;
}

void rw_sieve_deinit(struct rw_sieve *s)
{
    rw_buf_deinit(&s->clues);
    rw_free(s->tables);
}

/* Of one table in one text. */
struct search {
    const struct rw_sieve_table *table;
    struct rw_str text;
    struct rw_sifted *result;
    unsigned found; /* a bit for each clue */
};

static void note_found(struct search *s, int index, int32_t from)
{
    const struct rw_clue *c = &s->table->clues[index];
    const uint8_t *p = (const uint8_t *)s->text.p;
    while (from > 0 && (rw_byte_set_has(&c->lead, p[from - 1]) || (p[from] & 0xc0) == 0x80))
        from--;
    s->found |= 1U << index;
    s->result->tags |= c->tag;
    s->result->from = from < s->result->from ? from : s->result->from;
}

/* A clue that was found is not compared again, so every window that may be a clue's counts. */
static inline void note_window(struct search *s, int32_t at)
{
    s->result->last = at > s->result->last ? at : s->result->last;
}

/*
 * `places` has a bit for each window from `at` on that may be the clue's. It is compared from its
 * end, and a byte that it has nowhere rules out all places before: a long number is looked at once.
 */
static inline void compare_clue(struct search *s, int index, int32_t at, uint64_t places)
{
    const struct rw_clue *c = &s->table->clues[index];
    const uint32_t *places_of = s->table->places_of[index];
    while (places && !(s->found >> index & 1)) {
        const int place = __builtin_ctzll(places);
        const int32_t from = at + place - c->window;
        places &= places - 1;
        if (from < 0 || c->n > s->text.n - from)
            continue;
        const uint8_t *p = (const uint8_t *)s->text.p + from;
        int i = c->n - 1;
        while (i >= 0 && places_of[p[i]] >> i & 1)
            i--;
        if (i < 0)
            note_found(s, index, from);
        else if (!places_of[p[i]])
            places &= UINT64_MAX << (place + i + 1);
    }
}

static inline void compare_bucket(struct search *s, int bucket, int32_t at, uint64_t places)
{
    note_window(s, at + 63 - __builtin_clzll(places));
    compare_clue(s, bucket, at, places);
    if (CLUES_MAX - 1 - bucket < s->table->n_clues)
        compare_clue(s, CLUES_MAX - 1 - bucket, at, places);
}

static void find_bytewise(struct search *s)
{
    const uint8_t *p = (const uint8_t *)s->text.p;
    for (int32_t at = 0; at < s->text.n; at++) {
        unsigned buckets = s->table->by_byte[0][p[at]];
        if (at + WINDOW <= s->text.n)
#pragma GCC unroll 8
            for (int k = 1; k < WINDOW; k++)
                buckets &= s->table->by_byte[k][p[at + k]];
        for (; buckets; buckets &= buckets - 1)
            compare_bucket(s, __builtin_ctz(buckets), at, 1);
    }
}

#if defined(__x86_64__)
#include <immintrin.h>

#define AVX2 __attribute__((target("avx2")))

enum { WIDE = 32, REACH = WIDE + WINDOW - 1 };

AVX2 static inline __m256i load_wide(const void *p)
{
    return _mm256_loadu_si256((const __m256i *)p);
}

/* The buckets that are left of the 32 windows from p on. */
AVX2 static inline __m256i sift_block(const struct rw_sieve_table *t, const char *p)
{
    const __m256i half = _mm256_set1_epi8(15);
    __m256i left = _mm256_set1_epi8(-1);
#pragma GCC unroll 8
    for (int k = 0; k < WINDOW; k++) {
        const __m256i bytes = load_wide(p + k);
        left &=
            _mm256_shuffle_epi8(load_wide(t->by_halves[k][0]), bytes & half) &
            _mm256_shuffle_epi8(load_wide(t->by_halves[k][1]), _mm256_srli_epi16(bytes, 4) & half);
    }
    return left;
}

AVX2 static void compare_block(struct search *s, __m256i left, int32_t at)
{
    uint64_t all = (uint64_t)(left[0] | left[1] | left[2] | left[3]);
    all |= all >> 32;
    all |= all >> 16;
    for (unsigned buckets = (all | all >> 8) & 0xff; buckets; buckets &= buckets - 1) {
        const int bucket = __builtin_ctz(buckets);
        const int places = _mm256_movemask_epi8(_mm256_slli_epi16(left, BUCKETS - 1 - bucket));
        compare_bucket(s, bucket, at, (uint32_t)places);
    }
}

/* The end is read from a copy, since a short clue's window may reach beyond the text. */
AVX2 static void find_wide(struct search *s)
{
    enum { END = 2 * WIDE };
    const struct rw_sieve_table *t = s->table;
    const struct rw_str text = s->text;
    const int32_t copied_from = text.n - END;
    char copy[END + 2 * WIDE];
    memset(copy + END, ' ', sizeof(copy) - END);
    if (copied_from >= 0)
        memcpy(copy, text.p + copied_from, END);
    else
        memcpy(copy - copied_from, text.p, (size_t)text.n);
    for (int32_t at = 0; at < text.n; at += WIDE) {
        const __m256i left =
            sift_block(t, at + REACH <= text.n ? text.p + at : copy + (at - copied_from));
        if (!_mm256_testz_si256(left, left))
            compare_block(s, left, at);
    }
}
#endif

struct rw_sifted rw_sieve_find(const struct rw_sieve *s, struct rw_str text)
{
    struct rw_sifted result = {.from = text.n};
    for (size_t i = 0; i < s->n_tables && text.n > 0; i++) {
        struct search search = {&s->tables[i], text, .result = &result};
#if defined(__x86_64__)
        if (__builtin_cpu_supports("avx2")) {
            find_wide(&search);
            continue;
        }
#endif
        find_bytewise(&search);
    }
    return result;
}
