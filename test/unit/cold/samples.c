#include "samples.h"

#include <inttypes.h>
#include "base/assert.h"
#include "base/hash.h"

enum { TEXT_KINDS = 12, HEADERS_MAX = 10 };

static uint64_t draw(uint64_t *seed)
{
    return *seed = rw_hash_int(*seed, 1);
}

static struct rw_slice make_text(uint64_t *seed, uint64_t kind, struct rw_buf *out)
{
    static const char *const words[] = {"open", "closed", "größer", "a b", "x7", "", "00", "\n"};
    const uint64_t r = draw(seed);
    rw_buf_clear(out);
    rw_buf_cstr(out);
    kind = r % 50 ? kind % TEXT_KINDS : r / 50 % TEXT_KINDS;
    if (kind <= 1)
        return rw_slice(kind ? out->p : NULL, 0);
    if (kind == 2)
        rw_buf_printf(out, "%" PRIu64, r >> r % 64);
    else if (kind == 3)
        rw_buf_printf(out, "t=%02d:%03d.%019" PRIu64 "Z", (int)(r % 60), (int)(r >> 54), r >> 1);
    else if (kind == 4)
        rw_buf_printf(out, "id=%016" PRIx64 " 0x%05X web%d", r, (unsigned)(r >> 44), (int)(r % 9));
    else if (kind == 5)
        rw_buf_add_str(out, words[r % RW_COUNT(words)]);
    else if (kind == 6)
        rw_buf_printf(out, "-%d +0%d %c", (int)(r % 1000), (int)(r >> 58), (int)(r >> 8 & 0xff));
    for (uint64_t n = kind == 7 ? r % 40 : 0; n > 0; n--)
        rw_buf_add_u8(out, (uint8_t)(draw(seed) % 3 ? *seed >> 8 : 0));
    for (uint64_t n = kind == 8 ? r % 70 : 0; n > 0; n--)
        rw_buf_printf(out, "%s%c", words[draw(seed) % RW_COUNT(words)], " ,="[n % 3]);
    if (kind > 8)
        rw_buf_printf(out, "{\"level\":\"%s\",\"user\":%d,\"path\":\"/api/%s\",\"took\":\"%dms\"}",
                      r % 7 ? "info" : "error", (int)(r >> 20) % 5 * 1000003, words[r >> 61],
                      (int)(r >> 40 & 0xfff));
    return rw_slice(out->p, out->n);
}

static void add_records(struct rw_builder *b, uint64_t *seed, uint64_t sort)
{
    struct rw_buf texts[2 + HEADERS_MAX] = {0};
    struct rw_record_header headers[HEADERS_MAX];
    for (uint64_t n = draw(seed) % 8 ? *seed >> 8 & 63 : *seed >> 8 & 1; n > 0; n--) {
        const uint64_t r = draw(seed);
        const size_t n_headers = sort % 3 ? 0 : sort % 2 ? 2 : r % (HEADERS_MAX + 1);
        const struct rw_record record = {
            .offset = b->last_offset + 1 + (sort % 5 ? 0 : (int64_t)(r >> 62)),
            .timestamp = sort % 7 ? 1766000000000 + b->last_offset * 3 : (int64_t)r >> r % 64,
            .key = make_text(seed, sort >> 8, &texts[0]),
            .value = make_text(seed, sort >> 16, &texts[1])};
        for (size_t i = 0; i < n_headers; i++)
            headers[i] = (struct rw_record_header){
                {"trace-id", (int32_t)(i % 9)}, make_text(seed, i + (sort >> 24), &texts[2 + i])};
        RW_ASSERT(rw_builder_add(b, &record, headers, n_headers) == RW_OK);
    }
    for (size_t i = 0; i < RW_COUNT(texts); i++)
        rw_buf_deinit(&texts[i]);
}

void sample_batch(uint64_t seed, int64_t *offset, struct rw_buf *batches)
{
    const uint64_t sort = rw_hash_int(seed / 8, 0), r = draw(&seed);
    struct rw_builder b;
    struct rw_slice bytes;
    rw_builder_init(&b);
    rw_builder_reset(&b, *offset + (r % 9 ? 0 : 1000));
    b.leader_epoch = (int32_t)(*offset / 700);
    if (r % 11 == 0) {
        RW_ASSERT(rw_control_build(&b, RW_CONTROL_COMMIT, 1766000000000, 7, 1, 3) == RW_OK);
    } else {
        b.codec = (enum rw_codec)(r >> 8 & 0xff) % 5;
        b.attributes = r >> 16 & 3 ? 0 : RW_ATTR_LOG_APPEND_TIME;
        b.producer_id = r >> 20 & 1 ? RW_NO_PRODUCER_ID : (int64_t)(r >> 21 & 3);
        b.producer_epoch = (int16_t)(b.producer_id < 0 ? -1 : 2);
        b.base_sequence = b.producer_id < 0 ? -1 : (int32_t)(r >> 33);
        add_records(&b, &seed, sort);
        b.last_offset += !b.count || r % 13 == 0 ? 5 : 0;
    }
    RW_ASSERT(rw_builder_finish(&b, &bytes) == RW_OK);
    rw_buf_add(batches, bytes.p, bytes.n);
    *offset = rw_batch_last_offset(&b.header) + 1;
    rw_builder_deinit(&b);
}

static struct rw_slice take_batch(struct rw_slice *batches)
{
    struct rw_batch b;
    RW_ASSERT(batches->p && rw_batch_check(batches->p, batches->n, &b) == RW_OK);
    const struct rw_slice batch = rw_slice(batches->p, rw_batch_size(&b));
    *batches = rw_slice(batches->p + batch.n, batches->n - batch.n);
    return batch;
}

int sample_pack(struct rw_slice batches, size_t block_bytes, struct rw_buf *ret_object)
{
    struct rw_cold_packer *p = rw_cold_packer_new(
        &(struct rw_cold_packer_args){.topic = RW_STR_LIT("t"), .block_bytes = block_bytes});
    struct rw_cold_object object;
    int rc = p ? RW_OK : RW_E_NOMEM;
    while (!rc && batches.n)
        rc = rw_cold_packer_add(p, take_batch(&batches));
    if (!rc)
        rc = rw_cold_packer_finish(p, rw_cold_packer_end(p), (struct rw_cold_index){0}, &object,
                                   ret_object);
    rw_cold_packer_free(p);
    return rc;
}

static void compare_batch(struct rw_slice was, struct rw_slice is, bool has_codec)
{
    struct rw_records a = {0}, b = {0};
    if ((was.p[22] & RW_ATTR_CODEC_MASK) == RW_CODEC_NONE || rw_slice_eq(was, is)) {
        RW_ASSERT(rw_slice_eq(was, is));
        return;
    }
    RW_ASSERT(!rw_records_open(&a, was.p, was.n) && !rw_records_open(&b, is.p, is.n));
    RW_ASSERT(rw_slice_eq(rw_slice(a.at, (size_t)(a.end - a.at)),
                          rw_slice(b.at, (size_t)(b.end - b.at))));
    RW_ASSERT(b.batch.attributes == (a.batch.attributes & (has_codec ? ~0 : ~RW_ATTR_CODEC_MASK)));
    RW_ASSERT(a.batch.base_offset == b.batch.base_offset &&
              a.batch.leader_epoch == b.batch.leader_epoch &&
              memcmp(was.p + 23, is.p + 23, RW_BATCH_HEADER_SIZE - 23) == 0);
    rw_records_deinit(&a);
    rw_records_deinit(&b);
}

size_t sample_compare(struct rw_slice batches, struct rw_slice object)
{
    struct rw_cold_unpacker *u = rw_cold_unpacker_new();
    struct rw_cold_head head;
    size_t of_columns = 0;
    RW_ASSERT(u && rw_cold_head_read(object, NULL, &head) == RW_OK);
    RW_ASSERT(head.object.size == object.n && head.object.log_bytes == batches.n);
    for (enum rw_cold_form form = RW_COLD_RECOMPRESSED; form <= RW_COLD_UNCOMPRESSED; form++) {
        struct rw_buf out = {0};
        for (size_t i = 0; i < head.n_blocks; i++) {
            const struct rw_cold_block b = rw_cold_head_block(&head, i);
            RW_ASSERT(!rw_cold_unpack(u, &b, rw_slice(object.p + b.at, b.size), form, &out));
            of_columns += form == RW_COLD_UNCOMPRESSED && b.packing == RW_COLD_COLUMNS;
        }
        struct rw_slice was = batches, is = rw_slice(out.p, out.n);
        while (was.n || is.n) {
            const struct rw_slice next = take_batch(&was);
            compare_batch(next, take_batch(&is), form == RW_COLD_RECOMPRESSED);
        }
        rw_buf_deinit(&out);
    }
    rw_cold_unpacker_free(u);
    return of_columns;
}
