/* See partitioners.h. */
#include "cli/record/partitioners.h"

#include <stdlib.h>
#include <string.h>
#include <zlib.h>
#include "base/murmur2.h"

/* librdkafka's default treats an empty key like a missing one. */
static int32_t by_crc32(struct rw_slice key, int32_t n)
{
    return key.n ? (int32_t)(crc32_z(0, key.p, key.n) % (uint32_t)n) : RW_PARTITION_AUTO;
}

/* Sarama's default takes the hash as a signed number. */
static int32_t by_fnv1a(struct rw_slice key, int32_t n)
{
    uint32_t hash = 0x811c9dc5;
    for (size_t i = 0; i < key.n; i++)
        hash = (hash ^ key.p[i]) * 0x01000193;
    return abs((int32_t)hash % n);
}

bool rw_partitioner_choose(struct rw_producer_options *o, const char *name)
{
    if (strcmp(name, "murmur2_random") == 0)
        o->partitioner = rw_murmur2_partition;
    else if (strcmp(name, "consistent_random") == 0)
        o->partitioner = by_crc32;
    else if (strcmp(name, "fnv1a_random") == 0)
        o->partitioner = by_fnv1a;
    else
        return false;
    return true;
}
