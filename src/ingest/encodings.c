/* Kafka's codecs, and two more that shippers offer: deflate and snappy's framing format. */
#include "ingest/encodings.h"

#include <strings.h>
#include "base/assert.h"
#include "base/crc32c.h"
#include "base/little_endian.h"
#include "batch/batch.h"
#include "batch/deflate.h"

#define SNAPPY_STREAM "\xff\x06\0\0sNaPpY"

enum { CHUNK_COMPRESSED, CHUNK_PLAIN, CHUNK_SKIPPABLE = 0x80 };

const char *rw_ingest_encoding_of(const char *header, struct rw_slice body)
{
    static const struct {
        const char *name, *magic;
        size_t at;
    } files[] = {{"gzip", "\x1f\x8b\x08", 0},    {"zstd", "\x28\xb5\x2f\xfd", 0},
                 {"lz4", "\x04\x22\x4d\x18", 0}, {"xz", "\xfd\x37zXZ", 0},
                 {"bzip2", "1AY&SY", 4},         {"zip", "PK\x03\x04", 0},
                 {"7z", "7z\xbc\xaf", 0}};
    if (header[0] && strcasecmp(header, "identity") && strcasecmp(header, "x-gzip"))
        return header;
    for (size_t i = 0; i < RW_COUNT(files); i++) {
        size_t at = files[i].at, n = strlen(files[i].magic);
        if (body.n >= at + n && !memcmp(body.p + at, files[i].magic, n))
            return files[i].name;
    }
    return "none";
}

static bool find_codec(const char *name, enum rw_codec *ret_codec)
{
    if (!strcasecmp(name, "x-snappy-framed"))
        name = "snappy";
    for (*ret_codec = RW_CODEC_NONE; *ret_codec <= RW_CODEC_ZSTD; ++*ret_codec)
        if (!strcasecmp(name, rw_codec_name(*ret_codec)))
            return true;
    return false;
}

static bool is_deflate(const char *name)
{
    return !strcasecmp(name, "deflate") || !strcasecmp(name, "zlib");
}

bool rw_ingest_knows_encoding(const char *name)
{
    enum rw_codec codec;
    return is_deflate(name) || find_codec(name, &codec);
}

bool rw_ingest_is_protobuf(const char *content_type, struct rw_str body)
{
    const size_t n = strlen(content_type);
    if (!memmem(content_type, n, "proto", 5) && !memmem(content_type, n, "grpc", 4))
        return false;
    for (int32_t i = 0; i < body.n; i++)
        if ((uint8_t)body.p[i] < ' ' && !memchr("\t\n\r\x1b", body.p[i], 4))
            return true;
    return false;
}

/* RFC 8878, 3.1.1.1. Sizes of one or two bytes are too small to matter. */
static uint64_t size_of_zstd(const uint8_t *p)
{
    static const int dictionary_bytes[] = {0, 1, 2, 4};
    const int flags = p[4], has_window = !(flags & 0x20);
    const uint8_t *size = p + 5 + has_window + dictionary_bytes[flags & 3];
    return flags >> 6 == 3 ? rw_load_le64(size) : flags >> 6 == 2 ? rw_load_le32(size) : 0;
}

uint64_t rw_ingest_announced_size(const char *name, struct rw_slice body)
{
    enum { HEADER_MAX = 18, LZ4_HAS_SIZE = 8, DEFLATE_RATIO_MAX = 1032 };
    enum rw_codec codec;
    if (body.n < HEADER_MAX || !find_codec(name, &codec) ||
        strcmp(rw_ingest_encoding_of("", body), rw_codec_name(codec)) != 0)
        return 0;
    if (codec == RW_CODEC_ZSTD)
        return size_of_zstd(body.p);
    if (codec == RW_CODEC_LZ4)
        return body.p[4] & LZ4_HAS_SIZE ? rw_load_le64(body.p + 6) : 0;
    const uint32_t last = rw_load_le32(body.p + body.n - 4);
    return codec == RW_CODEC_GZIP && last / DEFLATE_RATIO_MAX <= body.n ? last : 0;
}

/* A masked checksum of the plain bytes, then the data. */
static int add_snappy_chunk(uint8_t type, struct rw_slice chunk, size_t max, struct rw_buf *out)
{
    const size_t before = out->n;
    if (type > CHUNK_PLAIN || chunk.n < 4)
        return RW_E_CORRUPT;
    int rc = rw_decompress(type == CHUNK_PLAIN ? RW_CODEC_NONE : RW_CODEC_SNAPPY,
                           rw_slice(chunk.p + 4, chunk.n - 4), max - before, out);
    if (rc || out->n == before)
        return rc;
    uint32_t crc = rw_crc32c(0, out->p + before, out->n - before);
    return (crc >> 15 | crc << 17) + 0xa282ead8u == rw_load_le32(chunk.p) ? RW_OK : RW_E_CORRUPT;
}

/* Chunks, each after a byte for its type and three for its length. */
static int read_snappy_stream(struct rw_slice rest, size_t max, struct rw_buf *out)
{
    int rc = RW_OK;
    while (rest.n && rc == RW_OK) {
        size_t n = rest.n < 4 ? 0 : rw_load_le32(rest.p) >> 8;
        if (4 + n > rest.n)
            return RW_E_CORRUPT;
        if (rest.p[0] < CHUNK_SKIPPABLE)
            rc = add_snappy_chunk(rest.p[0], rw_slice(rest.p + 4, n), max, out);
        rest = rw_slice(rest.p + 4 + n, rest.n - 4 - n);
    }
    return rc;
}

int rw_ingest_decompress(const char *name, struct rw_slice body, size_t max, struct rw_buf *out)
{
    const size_t magic = sizeof(SNAPPY_STREAM) - 1;
    enum rw_codec codec;
    if (!find_codec(name, &codec))
        return is_deflate(name) ? rw_inflate(body, max, out) : RW_E_UNSUPPORTED;
    if (codec == RW_CODEC_SNAPPY && body.n >= magic && !memcmp(body.p, SNAPPY_STREAM, magic))
        return read_snappy_stream(body, max, out);
    return rw_decompress(codec, body, max, out);
}
