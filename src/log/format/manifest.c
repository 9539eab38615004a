/* See manifest.h. */
#include "log/format/manifest.h"

#include <string.h>
#include "base/bytes.h"
#include "base/crc32c.h"

enum { VERSION = 1, NUMBERS = 6, RANGE_BYTES = 16 };
enum { SYNCED_ALWAYS = 1, MUST_BE_COPIED = 2, WAS_SHORT = 4 };
enum { AT_VERSION = 4, AT_FLAGS = 5, AT_COUNTS = 6, AT_SEQUENCE = 8, AT_NUMBERS = 16 };
enum { AT_RANGES = AT_NUMBERS + 8 * NUMBERS, AT_DELETED_BELOW = RW_MANIFEST_SLOT_BYTES - 8 };
enum { AT_SEALED_BELOW = AT_DELETED_BELOW - 8, AT_DROPPED_BELOW = AT_SEALED_BELOW - 8 };
enum { AT_EMPTIED_EPOCH = AT_DROPPED_BELOW - 8, AT_EMPTIED_AT = AT_EMPTIED_EPOCH - 8 };
enum { AT_OFFLOADED_BELOW = AT_EMPTIED_AT - 24, AT_OFFLOADED_STAMP = AT_OFFLOADED_BELOW + 8 };
enum { AT_INDEXED_FROM = AT_OFFLOADED_BELOW - 8 };

void rw_manifest_init(struct rw_manifest *m)
{
    *m = (struct rw_manifest){.first = INT64_MAX,
                              .indexed_from = INT64_MAX,
                              .dropped_below = INT64_MAX,
                              .old = {INT64_MAX, RW_NO_EPOCHS_CRC},
                              .agreed_epoch = -1,
                              .kafka_cleaned = -1,
                              .replay_from = INT64_MAX};
}

static uint32_t checksum(const uint8_t *slot)
{
    return rw_crc32c(0, slot + AT_VERSION, RW_MANIFEST_SLOT_BYTES - AT_VERSION);
}

static uint8_t *encode_ranges(const struct rw_ranges *set, uint8_t *at)
{
    for (uint32_t i = 0; i < set->n; i++, at += RANGE_BYTES) {
        rw_store_be64(at, (uint64_t)set->at[i].from);
        rw_store_be64(at + 8, (uint64_t)set->at[i].below);
    }
    return at;
}

void rw_manifest_encode(const struct rw_manifest *m, uint64_t sequence, uint8_t *ret_slot)
{
    const int64_t numbers[NUMBERS] = {m->first,        INT64_MAX,        RW_NO_EPOCHS_CRC,
                                      m->agreed_epoch, m->kafka_cleaned, m->replay_from};
    memset(ret_slot, 0, RW_MANIFEST_SLOT_BYTES);
    ret_slot[AT_VERSION] = VERSION;
    ret_slot[AT_FLAGS] =
        (uint8_t)((m->is_synced_always ? SYNCED_ALWAYS : 0) +
                  (m->must_be_copied ? MUST_BE_COPIED : 0) + (m->was_short ? WAS_SHORT : 0));
    ret_slot[AT_COUNTS] = (uint8_t)m->gaps.n;
    ret_slot[AT_COUNTS + 1] = (uint8_t)m->damage.n;
    rw_store_be64(ret_slot + AT_SEQUENCE, sequence);
    for (size_t i = 0; i < NUMBERS; i++)
        rw_store_be64(ret_slot + AT_NUMBERS + 8 * i, (uint64_t)numbers[i]);
    (void)encode_ranges(&m->damage, encode_ranges(&m->gaps, ret_slot + AT_RANGES));
    /* Earlier releases write zeros here, which must not pass for offset 0. */
    rw_store_be64(ret_slot + AT_DROPPED_BELOW, (uint64_t)(INT64_MAX - m->dropped_below));
    rw_store_be64(ret_slot + AT_INDEXED_FROM, (uint64_t)(INT64_MAX - m->indexed_from));
    rw_store_be64(ret_slot + AT_SEALED_BELOW, INT64_MAX);
    rw_store_be64(ret_slot + AT_DELETED_BELOW, (uint64_t)m->deleted_below);
    rw_store_be64(ret_slot + AT_EMPTIED_AT, (uint64_t)m->emptied_at);
    rw_store_be64(ret_slot + AT_EMPTIED_EPOCH, (uint64_t)m->emptied_epoch);
    rw_store_be64(ret_slot + AT_OFFLOADED_BELOW, (uint64_t)m->offloaded.below);
    rw_store_be64(ret_slot + AT_OFFLOADED_STAMP, (uint64_t)m->offloaded.stamp);
    rw_store_be32(ret_slot, checksum(ret_slot));
}

static const uint8_t *decode_ranges(const uint8_t *at, unsigned n, struct rw_ranges *set)
{
    for (unsigned i = 0; i < n; i++, at += RANGE_BYTES) {
        const struct rw_range range = {(int64_t)rw_load_be64(at), (int64_t)rw_load_be64(at + 8)};
        if (range.from >= 0)
            (void)rw_ranges_add(set, range);
    }
    return at;
}

static void decode_slot(const uint8_t *slot, struct rw_manifest *m)
{
    int64_t unused;
    int64_t *const numbers[NUMBERS] = {&m->first,        &unused,           &m->old.epochs_crc,
                                       &m->agreed_epoch, &m->kafka_cleaned, &m->replay_from};
    *m = (struct rw_manifest){.is_synced_always = (slot[AT_FLAGS] & (unsigned)SYNCED_ALWAYS) != 0,
                              .must_be_copied = (slot[AT_FLAGS] & (unsigned)MUST_BE_COPIED) != 0,
                              .was_short = (slot[AT_FLAGS] & (unsigned)WAS_SHORT) != 0};
    for (size_t i = 0; i < NUMBERS; i++)
        *numbers[i] = (int64_t)rw_load_be64(slot + AT_NUMBERS + 8 * i);
    m->dropped_below =
        INT64_MAX - (int64_t)(rw_load_be64(slot + AT_DROPPED_BELOW) & (uint64_t)INT64_MAX);
    m->indexed_from =
        INT64_MAX - (int64_t)(rw_load_be64(slot + AT_INDEXED_FROM) & (uint64_t)INT64_MAX);
    m->old.sealed_below = (int64_t)rw_load_be64(slot + AT_SEALED_BELOW);
    m->deleted_below = (int64_t)rw_load_be64(slot + AT_DELETED_BELOW);
    m->emptied_at = (int64_t)rw_load_be64(slot + AT_EMPTIED_AT);
    m->emptied_epoch = (int64_t)rw_load_be64(slot + AT_EMPTIED_EPOCH);
    m->offloaded.below = (int64_t)rw_load_be64(slot + AT_OFFLOADED_BELOW);
    m->offloaded.stamp = (int64_t)rw_load_be64(slot + AT_OFFLOADED_STAMP);
    const uint8_t *damage = decode_ranges(slot + AT_RANGES, slot[AT_COUNTS], &m->gaps);
    (void)decode_ranges(damage, slot[AT_COUNTS + 1], &m->damage);
}

static bool is_intact(const uint8_t *slot)
{
    return rw_load_be32(slot) == checksum(slot) && slot[AT_VERSION] == VERSION &&
           slot[AT_COUNTS] <= RW_RANGES_MAX && slot[AT_COUNTS + 1] <= RW_RANGES_MAX;
}

int rw_manifest_decode(const uint8_t *file, size_t n, struct rw_manifest *ret_manifest,
                       uint64_t *ret_sequence)
{
    const uint8_t *newest = NULL;
    int intact = 0;
    for (size_t at = 0; at < RW_MANIFEST_BYTES && at + RW_MANIFEST_SLOT_BYTES <= n;
         at += RW_MANIFEST_SLOT_BYTES) {
        const uint8_t *slot = file + at;
        if (!is_intact(slot))
            continue;
        intact++;
        if (!newest || rw_load_be64(slot + AT_SEQUENCE) > rw_load_be64(newest + AT_SEQUENCE))
            newest = slot;
    }
    if (!newest)
        return 0;
    decode_slot(newest, ret_manifest);
    if (intact == 1)
        ret_manifest->dropped_below = INT64_MAX;
    *ret_sequence = rw_load_be64(newest + AT_SEQUENCE);
    return intact;
}
