/* CRC32C by the instructions that are optional in ARMv8.0, so the processor is asked first. */
#include "base/crc32c_impl.h"

#if defined(__aarch64__)

#include <arm_acle.h>
#include <string.h>
#include <sys/auxv.h>

bool rw_crc32c_has_armv8(void)
{
    return getauxval(AT_HWCAP) & HWCAP_CRC32; /* reads a variable of the C library */
}

__attribute__((target("+crc"))) uint32_t rw_crc32c_arm(uint32_t crc, const void *data, size_t n)
{
    const uint8_t *p = data;
    uint32_t c = ~crc;
    for (; n >= 8; n -= 8, p += 8) {
        uint64_t v;
        memcpy(&v, p, 8);
        c = __crc32cd(c, v);
    }
    while (n--)
        c = __crc32cb(c, *p++);
    return ~c;
}

#endif
