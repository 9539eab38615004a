/* An index file with changed bytes and right checksums: searches may be wrong then, but they end
 * and stay inside their memory. Input: changes of four bytes each (section, place, value), and
 * then perhaps the notes. */
#include "../test/unit/search/rig.h"
#include "base/crc32c.h"
#include "fuzz.h"
#include "search/decoding.h"
#include "search/index/column_list.h"
#include "search/index/dictionary.h"
#include "sim/env.h"

enum { NOTES_FOLLOW = 239 };

static int find_none(const void *arg, const struct rw_framed *name, struct rw_schema **ret_schema,
                     uint64_t *ret_fingerprint)
{
    (void)arg, (void)name, (void)ret_schema, (void)ret_fingerprint;
    return RW_E_INVAL;
}

static struct rw_registry_facts no_facts(const void *arg, struct rw_str topic)
{
    (void)arg, (void)topic;
    return (struct rw_registry_facts){0};
}

static void repair_block_checksums(struct rw_buf *directory, const struct rw_buf *blocks)
{
    size_t start = 0;
    for (size_t at = RW_DIRECTORY_ENTRIES_AT; at + RW_DIRECTORY_ENTRY_SIZE <= directory->n;
         at += RW_DIRECTORY_ENTRY_SIZE) {
        const size_t end = rw_load_be32(directory->p + at + 8);
        if (start < end && end <= blocks->n)
            rw_store_be32(directory->p + at + 12, rw_crc32c(0, blocks->p + start, end - start));
        start = end;
    }
}

/* Writes the list of columns again, with the checksums that they have now. */
static void repair_column_checksums(struct rw_buf *fields, const struct rw_buf *blocks)
{
    struct rw_unpack section = rw_unpack(rw_packed(fields));
    const struct rw_str text = rw_unpack_text(&section);
    struct rw_unpack in = rw_unpack(rw_slice(text.p, (size_t)text.n));
    struct rw_buf list = {0}, repaired = {0};
    uint64_t at = 0;
    for (int i = 0; i < 3; i++) /* the last is where the columns begin */
        rw_pack_number(&list, at = rw_unpack_number(&in));
    for (uint64_t size; in.n > 0; at += size) {
        rw_pack_text(&list, rw_unpack_text(&in));
        rw_pack_number(&list, rw_unpack_number(&in));
        rw_pack_number(&list, size = rw_unpack_number(&in));
        const uint64_t crc = size ? rw_unpack_number(&in) : 0;
        if (size)
            rw_pack_number(&list, at < blocks->n && size <= blocks->n - at
                                      ? rw_crc32c(0, blocks->p + at, size)
                                      : crc);
    }
    rw_pack_text(&repaired, (struct rw_str){(const char *)list.p, (int32_t)list.n});
    rw_buf_add(&repaired, section.p, section.n);
    rw_buf_deinit(&list);
    rw_buf_deinit(in.failed || section.failed ? &repaired : fields);
    if (repaired.p)
        *fields = repaired;
}

static void change_stripe(struct search_rig *rig, int64_t to, const uint8_t *data, size_t size)
{
    struct rw_buf sections[RW_SECTIONS] = {0};
    struct rw_slice notes = {0};
    struct rw_stripe s;
    rw_stripe_open(&s, &rig->source, 0, to);
    for (enum rw_section i = 0; i < RW_SECTIONS; i++) {
        const struct rw_slice bytes = rw_stripe_section(&s, i);
        rw_buf_add(&sections[i], bytes.p, bytes.n);
    }
    RW_ASSERT(rw_stripe_close(&s) == RW_OK);
    for (; size >= 4; data += 4, size -= 4) {
        if (data[0] == NOTES_FOLLOW) {
            notes = rw_slice(data + 1, size - 1 < 1000 ? size - 1 : 1000);
            break;
        }
        struct rw_buf *section = &sections[data[0] % RW_SECTIONS];
        const size_t at = rw_load_be16(data + 1) % section->n;
        section->p[at] = data[3];
        if (data[0] == 255)
            s.header.granules = rw_load_be16(data + 1);
        else if (data[0] >= 240)
            section->n = at + 1;
    }
    repair_block_checksums(&sections[RW_SECTION_DIRECTORY], &sections[RW_SECTION_BLOCKS]);
    repair_column_checksums(&sections[RW_SECTION_FIELDS], &sections[RW_SECTION_BLOCKS]);
    RW_ASSERT(rw_stripe_write(&rig->source, &s.header, notes, sections) == RW_OK);
    for (size_t i = 0; i < RW_SECTIONS; i++)
        rw_buf_deinit(&sections[i]);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const lines[] = {"app=a level=warn id=12345 dc=x",
                                        "app=b level=warn id=12399 dc=x",
                                        "word 10.0.0.1 12345 dc=x", "word 0123456789abcdef dc=x"};
    static const char *const queries[] = {"word | count",
                                          "*123* OR 10.0.0.1 OR *ord",
                                          "_time:>=1970-01-01T00:00:01Z",
                                          "| count by _time:1s, _stream, level",
                                          "| count by dc",
                                          "level:warn",
                                          "id:>12350 OR app:a* | count by _time:2s, app",
                                          "| stats by (dc) avg(id), count_uniq(app), median(id)",
                                          "_offset:>0 -id:=1 | fields id, app"};
    struct rw_sim_env sim;
    struct search_rig rig;
    struct rw_index_state state;
    rw_sim_env_init(&sim, 1, NULL);
    search_rig_open(&rig, &sim.env, "/logs-0");
    for (int i = 0; i < 4; i++) {
        search_rig_add(&rig, i * 1000, rw_str(lines[i]));
        search_rig_end_batch(&rig);
    }
    RW_ASSERT(search_rig_index(&rig, &state) == RW_OK);
    change_stripe(&rig, state.tail, data, size);
    rig.run.schemas = &(struct rw_schema_finder){find_none, no_facts, NULL};
    for (size_t i = 0; i < RW_COUNT(queries); i++)
        RW_ASSERT(search_rig_search(&rig, rw_str(queries[i])) == RW_OK);
    search_rig_close(&rig);
    rw_sim_env_deinit(&sim);
    return 0;
}
