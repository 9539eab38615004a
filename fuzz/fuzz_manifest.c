/* A slot of a log's manifest, with a checksum that fits: what decodes is written back the same. */
#include "fuzz.h"

#include <string.h>
#include "base/bytes.h"
#include "base/crc32c.h"
#include "log/format/manifest.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t slot[RW_MANIFEST_SLOT_BYTES] = {0};
    uint8_t again[RW_MANIFEST_SLOT_BYTES];
    struct rw_manifest m;
    uint64_t sequence = 0;
    if (size == 0 || size > sizeof(slot) - 4)
        return 0;
    memcpy(slot + 4, data, size);
    rw_store_be32(slot, rw_crc32c(0, slot + 4, sizeof(slot) - 4));
    if (!rw_manifest_decode(slot, sizeof(slot), &m, &sequence))
        return 0;
    rw_manifest_encode(&m, sequence, slot);
    const bool is_intact = rw_manifest_decode(slot, sizeof(slot), &m, &sequence);
    rw_manifest_encode(&m, sequence, again);
    RW_ASSERT(is_intact && memcmp(slot, again, sizeof(slot)) == 0);
    return 0;
}
