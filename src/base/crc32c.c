/*
 * CRC32C: which implementation runs for which size.
 *
 * The choice is made at each call from the CPU's feature bits, which the compiler's run-time
 * library reads before main(): two loads and a branch, no state of our own, so no race and nothing
 * to initialise. All implementations give the same result (test/unit/base/test_crc32c.c). Not here:
 * the instructions of one CPU family (crc32c_x86.c, crc32c_arm.c).
 */
#include "base/crc32c.h"

#include <string.h>
#include "base/assert.h"
#include "base/crc32c_impl.h"
#include "base/crc32c_table.h"

/* Below this, setting up a fold costs more than it saves. */
#define VPCLMUL_FROM 256
#define MIXED_FROM   5120

uint32_t rw_crc32c_slice8(uint32_t crc, const void *data, size_t n)
{
    const uint8_t *p = data;
    uint32_t c = ~crc;
    for (; n >= 8; n -= 8, p += 8) {
        uint64_t v;
        memcpy(&v, p, 8);
        v ^= c;
        c = crc32c_table[7][v & 255] ^ crc32c_table[6][(v >> 8) & 255] ^
            crc32c_table[5][(v >> 16) & 255] ^ crc32c_table[4][(v >> 24) & 255] ^
            crc32c_table[3][(v >> 32) & 255] ^ crc32c_table[2][(v >> 40) & 255] ^
            crc32c_table[1][(v >> 48) & 255] ^ crc32c_table[0][v >> 56];
    }
    while (n--)
        c = (c >> 8) ^ crc32c_table[0][(c ^ *p++) & 255];
    return ~c;
}

static bool always(void)
{
    return true;
}

static const struct rw_crc32c_impl impls[] = {
    {"slice-by-8", rw_crc32c_slice8, always},
#if defined(__x86_64__)
    {"sse4.2", rw_crc32c_sse42, rw_crc32c_has_sse42},
    {"sse4.2 in three places", rw_crc32c_three, rw_crc32c_has_pclmul},
    {"sse4.2 with vpclmulqdq", rw_crc32c_mixed, rw_crc32c_has_vpclmul256},
    {"vpclmulqdq", rw_crc32c_vpclmul, rw_crc32c_has_vpclmul},
#elif defined(__aarch64__)
    {"armv8", rw_crc32c_arm, rw_crc32c_has_armv8},
#endif
};

const struct rw_crc32c_impl *rw_crc32c_impls(size_t *ret_n)
{
    *ret_n = RW_COUNT(impls);
    return impls;
}

uint32_t rw_crc32c(uint32_t crc, const void *p, size_t n)
{
#if defined(__x86_64__)
    if (n >= VPCLMUL_FROM && rw_crc32c_has_vpclmul())
        return rw_crc32c_vpclmul(crc, p, n);
    if (n >= MIXED_FROM && rw_crc32c_has_vpclmul256())
        return rw_crc32c_mixed(crc, p, n);
    if (rw_crc32c_has_pclmul())
        return rw_crc32c_three(crc, p, n);
    return rw_crc32c_has_sse42() ? rw_crc32c_sse42(crc, p, n) : rw_crc32c_slice8(crc, p, n);
#elif defined(__aarch64__)
    return rw_crc32c_has_armv8() ? rw_crc32c_arm(crc, p, n) : rw_crc32c_slice8(crc, p, n);
#else
    return rw_crc32c_slice8(crc, p, n);
#endif
}

const char *rw_crc32c_name(void)
{
#if defined(__x86_64__)
    return rw_crc32c_has_vpclmul()      ? "vpclmulqdq"
           : rw_crc32c_has_vpclmul256() ? "sse4.2 with vpclmulqdq"
           : rw_crc32c_has_pclmul()     ? "sse4.2 in three places"
           : rw_crc32c_has_sse42()      ? "sse4.2"
                                        : "slice-by-8";
#elif defined(__aarch64__)
    return rw_crc32c_has_armv8() ? "armv8" : "slice-by-8";
#else
    return "slice-by-8";
#endif
}
