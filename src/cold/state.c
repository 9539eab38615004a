/* See state.h. */
#include "cold/state.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/crc32c.h"
#include "base/text.h"
#include "base/units.h"

#define MAGIC "RWCS"
enum { MAGIC_SIZE = 4, VERSION_SIZE = 2, CRC_SIZE = 4, VERSION = 0 };

struct rw_uuid rw_cold_life_of(struct rw_uuid offsets_topic_id, int64_t restored_ms)
{
    uint8_t *half = offsets_topic_id.b + sizeof(uint64_t);
    rw_store_be64(half, rw_load_be64(half) ^ (uint64_t)restored_ms);
    return offsets_topic_id;
}

bool rw_cold_lives_are_related(struct rw_uuid a, struct rw_uuid b)
{
    return memcmp(a.b, b.b, sizeof(uint64_t)) == 0;
}

bool rw_cold_life_may_be_origin(struct rw_uuid life, struct rw_uuid of_backup)
{
    return rw_uuid_eq(of_backup, (struct rw_uuid){0}) || rw_cold_lives_are_related(life, of_backup);
}

void rw_cold_state_key(const struct rw_cold_state_name *name, char ret_key[RW_COLD_STATE_KEY_SIZE])
{
    char life[RW_UUID_TEXT_SIZE];
    rw_uuid_format(name->life, life);
    snprintf(ret_key, RW_COLD_STATE_KEY_SIZE, RW_COLD_STATES_FOLDER "%s/%" PRId64, life,
             name->time_ms);
}

bool rw_cold_state_key_parse(struct rw_str key, struct rw_cold_state_name *ret_name)
{
    char again[RW_COLD_STATE_KEY_SIZE];
    struct rw_str rest = key;
    *ret_name = (struct rw_cold_state_name){0};
    if (!rw_text_skip(&rest, RW_COLD_STATES_FOLDER) || rest.n <= RW_UUID_TEXT_SIZE)
        return false;
    const struct rw_str time = {rest.p + RW_UUID_TEXT_SIZE, rest.n - RW_UUID_TEXT_SIZE};
    if (!rw_uuid_parse((struct rw_str){rest.p, RW_UUID_TEXT_SIZE - 1}, &ret_name->life) ||
        !rw_units_parse_int(time, &ret_name->time_ms))
        return false;
    rw_cold_state_key(ret_name, again);
    return ret_name->time_ms > 0 && ret_name->time_ms < INT64_MAX && rw_str_is(key, again);
}

static int compare_names(const void *left, const void *right)
{
    const struct rw_cold_state_name *a = left, *b = right;
    const int order = memcmp(&a->life, &b->life, sizeof(a->life));
    return order ? order : (a->time_ms > b->time_ms) - (a->time_ms < b->time_ms);
}

void rw_cold_state_names_sort(struct rw_cold_state_name *names, size_t n)
{
    if (n > 1)
        qsort(names, n, sizeof(*names), compare_names);
}

void rw_cold_state_encode(const struct rw_cold_state *state, struct rw_buf *out)
{
    const size_t from = out->n;
    uint8_t version[VERSION_SIZE], crc[CRC_SIZE];
    struct rw_writer w;
    rw_writer_init(&w);
    rw_cold_state_write(&w, VERSION, state);
    rw_store_be16(version, VERSION);
    rw_buf_add(out, MAGIC, MAGIC_SIZE);
    rw_buf_add(out, version, sizeof(version));
    rw_buf_add(out, w.buf.p, w.buf.n);
    out->failed |= rw_writer_code(&w) != RW_OK;
    rw_writer_deinit(&w);
    if (out->failed)
        return;
    rw_store_be32(crc, rw_crc32c(0, out->p + from, out->n - from));
    rw_buf_add(out, crc, sizeof(crc));
}

int rw_cold_state_decode(struct rw_slice bytes, struct rw_arena *arena,
                         struct rw_cold_state *ret_state)
{
    const size_t head = MAGIC_SIZE + VERSION_SIZE, end = bytes.n - CRC_SIZE;
    struct rw_reader r;
    if (bytes.n < head + CRC_SIZE || memcmp(bytes.p, MAGIC, MAGIC_SIZE) != 0 ||
        rw_load_be32(bytes.p + end) != rw_crc32c(0, bytes.p, end))
        return RW_E_CORRUPT;
    if (rw_load_be16(bytes.p + MAGIC_SIZE) != VERSION)
        return RW_E_UNSUPPORTED;
    rw_reader_init(&r, bytes.p + head, end - head, arena);
    const int rc = rw_cold_state_read(&r, VERSION, ret_state);
    return rc == RW_E_NOMEM ? rc : rc || rw_reader_left(&r) ? RW_E_CORRUPT : RW_OK;
}

size_t rw_cold_lives(const struct rw_cold_state_name *names, size_t n, struct rw_uuid own,
                     struct rw_cold_life *ret_lives)
{
    size_t found = 0;
    for (size_t i = 0; i < n; i++) {
        if (rw_uuid_eq(names[i].life, own))
            continue;
        if (found == 0 || !rw_uuid_eq(names[i].life, ret_lives[found - 1].newest.life))
            ret_lives[found++].first_ms = names[i].time_ms;
        ret_lives[found - 1].newest = names[i];
    }
    return found;
}

const struct rw_cold_life *rw_cold_latest_life(const struct rw_cold_life *lives, size_t n)
{
    const struct rw_cold_life *latest = NULL;
    for (size_t i = 0; i < n; i++)
        if (!latest || lives[i].first_ms > latest->first_ms)
            latest = &lives[i];
    for (size_t i = 0; i < n; i++)
        if (&lives[i] != latest && lives[i].newest.time_ms >= latest->first_ms)
            return NULL;
    return latest;
}
