/* Objects of cold storage. The first byte chooses:
 *   0  the rest is lines, which must come back from an object the same
 *   1  changes of three bytes each (place, value) to the sections of a block of columns
 *   2  the same to a whole object, whose checksums are then made right
 *   3  the rest is the name of an object */
#include "../test/unit/cold/samples.h"
#include "base/crc32c.h"
#include "cold/open.h"
#include "fuzz.h"

static struct rw_slice view(const struct rw_buf *b)
{
    return rw_slice(b->p, b->n);
}

/* Each line many times over, with one byte changed, so that there are shapes and columns. */
static void pack_lines(const uint8_t *data, size_t size)
{
    struct rw_builder b;
    struct rw_slice batch;
    struct rw_buf object;
    uint8_t *text = fuzz_copy(data, size);
    rw_builder_init(&b);
    for (size_t round = 0; round < 20 && size > 0; round++) {
        text[data[round % size] % size] = data[round * 7 % size];
        for (size_t at = 0, n; at < size && b.count < 400; at += n + 1) {
            const uint8_t *end = memchr(text + at, '\n', size - at);
            n = end ? (size_t)(end - text) - at : size - at;
            const struct rw_record r = {.timestamp = text[at], .value = rw_slice(text + at, n)};
            RW_ASSERT(rw_builder_add(&b, &r, NULL, 0) == RW_OK);
        }
    }
    if (b.count > 0) {
        RW_ASSERT(!rw_builder_finish(&b, &batch) && !sample_pack(batch, 0, &object));
        sample_compare(batch, view(&object));
        rw_buf_deinit(&object);
    }
    rw_builder_deinit(&b);
    free(text);
}

static struct rw_slice sample(void)
{
    static struct rw_buf object;
    struct rw_buf batches = {0};
    int64_t offset = 0;
    for (uint64_t i = 0; !object.n && i < 12; i++)
        sample_batch(3 * i, &offset, &batches);
    RW_ASSERT(object.n || sample_pack(view(&batches), 0, &object) == RW_OK);
    rw_buf_deinit(&batches);
    return view(&object);
}

static void change(uint8_t *p, size_t n, const uint8_t *data, size_t size)
{
    for (; size >= 3; data += 3, size -= 3)
        p[rw_load_be16(data) % n] = data[2];
}

static void unpack(struct rw_cold_block block, const uint8_t *bytes)
{
    struct rw_cold_unpacker *u = rw_cold_unpacker_new();
    uint8_t *stored = fuzz_copy(bytes, block.size);
    struct rw_buf out = {0};
    struct rw_batch b;
    block.crc = rw_crc32c(0, stored, block.size);
    const int rc =
        rw_cold_unpack(u, &block, rw_slice(stored, block.size), RW_COLD_UNCOMPRESSED, &out);
    RW_ASSERT(rc ? rc == RW_E_CORRUPT && !out.n : out.n > 0);
    for (size_t at = 0; at < out.n; at += rw_batch_size(&b))
        RW_ASSERT(!rw_batch_check(out.p + at, out.n - at, &b) &&
                  rw_batch_last_offset(&b) < block.to);
    rw_buf_deinit(&out);
    free(stored);
    rw_cold_unpacker_free(u);
}

static void change_sections(const uint8_t *data, size_t size)
{
    struct rw_buf sections = {0}, block = {0};
    struct rw_cold_head head;
    RW_ASSERT(rw_cold_head_read(sample(), NULL, &head) == RW_OK);
    struct rw_cold_block b = rw_cold_head_block(&head, 0);
    const uint8_t *stored = sample().p + b.at;
    const struct rw_slice frames =
        rw_slice(stored + RW_COLUMNS_HEADER_SIZE, b.size - RW_COLUMNS_HEADER_SIZE);
    RW_ASSERT(b.packing == RW_COLD_COLUMNS);
    RW_ASSERT(rw_decompress(RW_CODEC_ZSTD, frames, SIZE_MAX, &sections) == RW_OK);
    change(sections.p, sections.n, data, size);
    rw_buf_add(&block, stored, RW_COLUMNS_HEADER_SIZE);
    if (size % 3 == 2) /* the size of the batches */
        rw_store_be32(block.p, rw_load_be16(data + size - 2));
    RW_ASSERT(rw_compress(RW_CODEC_ZSTD, -5, view(&sections), &block) == RW_OK);
    b.size = (uint32_t)block.n;
    unpack(b, block.p);
    rw_buf_deinit(&sections);
    rw_buf_deinit(&block);
}

static void change_object(const uint8_t *data, size_t size)
{
    const size_t n = sample().n;
    uint8_t *p = fuzz_copy(sample().p, n);
    struct rw_cold_head head;
    change(p, 2 * (size_t)rw_load_be32(p + 88), data, size);
    const size_t head_size = rw_load_be32(p + 88);
    if (head_size >= RW_COLD_HEADER_SIZE && head_size <= n)
        rw_store_be32(p + 92,
                      rw_crc32c(0, p + RW_COLD_HEADER_SIZE, head_size - RW_COLD_HEADER_SIZE));
    rw_store_be32(p + RW_COLD_HEADER_SIZE - 4, rw_crc32c(0, p, RW_COLD_HEADER_SIZE - 4));
    if (rw_cold_head_read(rw_slice(p, n), NULL, &head) == RW_OK && head.object.size == n) {
        RW_ASSERT(rw_cold_find_offset(&head, head.object.name.to - 1) == head.n_blocks - 1);
        for (size_t i = 0; i < head.n_blocks; i++)
            unpack(rw_cold_head_block(&head, i), p + rw_cold_head_block(&head, i).at);
    }
    free(p);
}

static void parse_name(const uint8_t *data, size_t size)
{
    struct rw_cold_name name;
    if (rw_cold_name_parse((struct rw_str){(const char *)data, (int32_t)size}, &name))
        RW_ASSERT(name.from >= 0 && name.from < name.to && size < RW_COLD_NAME_SIZE);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const modes[])(const uint8_t *, size_t) = {pack_lines, change_sections,
                                                             change_object, parse_name};
    if (size > 0)
        modes[data[0] % RW_COUNT(modes)](data + 1, size - 1);
    return 0;
}
