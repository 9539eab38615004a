/* See schemas.h. */
#include "cold/schemas.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/text.h"
#include "base/units.h"

#define FOLDER "schemas/"

enum { CRC_DIGITS = 8 };

void rw_cold_schemas_folder(struct rw_uuid life, char ret_key[RW_COLD_SCHEMAS_KEY_SIZE])
{
    char text[RW_UUID_TEXT_SIZE];
    rw_uuid_format(life, text);
    (void)snprintf(ret_key, RW_COLD_SCHEMAS_KEY_SIZE, FOLDER "%s/", text);
}

void rw_cold_schemas_key(const struct rw_cold_schemas_name *name,
                         char ret_key[RW_COLD_SCHEMAS_KEY_SIZE])
{
    char life[RW_UUID_TEXT_SIZE], topic[RW_UUID_TEXT_SIZE];
    rw_uuid_format(name->life, life);
    rw_uuid_format(name->topic_id, topic);
    (void)snprintf(ret_key, RW_COLD_SCHEMAS_KEY_SIZE,
                   FOLDER "%s/%s.%" PRId64 ".%" PRId64 ".%08" PRIx32 ".json", life, topic,
                   name->offset, name->time_ms, name->crc);
}

bool rw_cold_schemas_key_parse(struct rw_str key, struct rw_cold_schemas_name *ret_name)
{
    char again[RW_COLD_SCHEMAS_KEY_SIZE];
    struct rw_str rest = key;
    *ret_name = (struct rw_cold_schemas_name){0};
    if (!rw_text_skip(&rest, FOLDER) || !rw_uuid_parse(rw_text_cut(&rest, '/'), &ret_name->life) ||
        rest.n <= 0 || !rw_uuid_parse(rw_text_cut(&rest, '.'), &ret_name->topic_id) ||
        rest.n <= 0 || !rw_units_parse_int(rw_text_cut(&rest, '.'), &ret_name->offset) ||
        rest.n <= 0 || !rw_units_parse_int(rw_text_cut(&rest, '.'), &ret_name->time_ms) ||
        rest.n < CRC_DIGITS)
        return false;
    ret_name->crc = (uint32_t)rw_text_hex(rest.p, rest.p + rest.n, CRC_DIGITS);
    rw_cold_schemas_key(ret_name, again);
    return rw_str_is(key, again);
}

const struct rw_cold_schemas_name *rw_cold_schemas_newest(const struct rw_cold_schemas_name *all,
                                                          size_t n, struct rw_uuid topic_id)
{
    const struct rw_cold_schemas_name *best = NULL;
    size_t latest = 0;
    for (size_t i = 0; i < n; i++)
        latest = all[i].time_ms > all[latest].time_ms ? i : latest;
    if (n > 0 && rw_uuid_is_zero(topic_id))
        topic_id = all[latest].topic_id;
    for (size_t i = 0; i < n; i++)
        if (rw_uuid_eq(all[i].topic_id, topic_id) &&
            (!best || all[i].offset > best->offset ||
             (all[i].offset == best->offset && all[i].time_ms > best->time_ms)))
            best = &all[i];
    return best;
}
