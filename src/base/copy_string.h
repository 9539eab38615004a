/* Copies a C string and finds its end in one pass, for hot paths where two calls cost more. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/* Sanitizers would report the bytes that are read behind the string. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define RW_STRING_CHECKED
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define RW_STRING_CHECKED
#endif
#endif

enum { RW_STRING_BLOCK = 32, RW_STRING_PAGE = 4096 };

/*
 * Returns the end of the copy, or NULL if that would be behind `last`; `to` is at most `last`.
 * RW_STRING_BLOCK bytes from the end on (on failure: from `last` on) may be overwritten with what
 * follows in the source. No page is read that the string does not touch.
 */
static inline uint8_t *rw_copy_string(uint8_t *to, const uint8_t *last, const char *from);

/* The same in fewer steps, for a string that is shorter than the RW_STRING_BLOCK bytes at `to`.
 * False: it is longer, NULL, or close to the edge of a page. */
static inline bool rw_copy_short_string(uint8_t *to, const char *from, unsigned *ret_length);

#if defined(__SSE2__) && !defined(RW_STRING_CHECKED)
#include <emmintrin.h>

/* Returns a bit for each zero byte. */
static inline unsigned rw_copy_block(uint8_t *to, const char *from)
{
    __m128i low = _mm_loadu_si128((const void *)from), zero = _mm_setzero_si128();
    __m128i high = _mm_loadu_si128((const void *)(from + 16));
    _mm_storeu_si128((void *)to, low);
    _mm_storeu_si128((void *)(to + 16), high);
    return (unsigned)_mm_movemask_epi8(_mm_cmpeq_epi8(low, zero)) |
           (unsigned)_mm_movemask_epi8(_mm_cmpeq_epi8(high, zero)) << 16;
}

static inline uint8_t *rw_copy_string(uint8_t *to, const uint8_t *last, const char *from)
{
    do {
        if (__builtin_expect((uintptr_t)from % RW_STRING_PAGE > RW_STRING_PAGE - RW_STRING_BLOCK,
                             0)) {
            if (!*from)
                return to;
            *to++ = (uint8_t)*from++;
            continue;
        }
        unsigned zeros = rw_copy_block(to, from);
        if (__builtin_expect(zeros != 0, 1)) {
            to += (unsigned)__builtin_ctz(zeros);
            if (__builtin_expect(to > last, 0))
                break;
            return to;
        }
        to += RW_STRING_BLOCK;
        from += RW_STRING_BLOCK;
    } while (to <= last);
    return NULL;
}

static inline bool rw_copy_short_string(uint8_t *to, const char *from, unsigned *ret_length)
{
    const uintptr_t in_page = ((uintptr_t)from - 1) % RW_STRING_PAGE; /* NULL wraps to the end */
    if (__builtin_expect(in_page >= RW_STRING_PAGE - RW_STRING_BLOCK, 0))
        return false;
    const unsigned zeros = rw_copy_block(to, from);
    if (__builtin_expect(!zeros, 0))
        return false;
    *ret_length = (unsigned)__builtin_ctz(zeros);
    return true;
}
#else
static inline uint8_t *rw_copy_string(uint8_t *to, const uint8_t *last, const char *from)
{
    size_t n = strlen(from);
    return n <= (size_t)(last - to) ? (uint8_t *)memcpy(to, from, n) + n : NULL;
}

static inline bool rw_copy_short_string(uint8_t *to, const char *from, unsigned *ret_length)
{
    const uint8_t *end = from ? rw_copy_string(to, to + RW_STRING_BLOCK - 1, from) : NULL;
    *ret_length = end ? (unsigned)(end - to) : 0;
    return end != NULL;
}
#endif
