/* Every decoder of ingestion on the same bytes: what one accepts must be batches that a log takes.
 */
#include "fuzz.h"
#include "ingest/cuts.h"
#include "ingest/encodings.h"
#include "ingest/formats.h"
#include "mask/masks.h"

static void decode_bulk(struct rw_ingest *in, struct rw_str body)
{
    rw_ingest_bulk(in, body, RW_STR_NULL);
}

static void decode_syslog(struct rw_ingest *in, struct rw_str body)
{
    struct rw_syslog_framer framer = {0};
    for (struct rw_str message; rw_syslog_take_frame(&framer, &body, &message);)
        rw_ingest_syslog(in, message, RW_STR_LIT("sender"));
}

static void check_batches(const struct rw_ingest *in)
{
    struct rw_records scratch = {0};
    struct rw_validate_result result;
    struct rw_batch batch;
    uint64_t records = 0;
    for (size_t at = 0; at < in->batches.n; at += rw_batch_size(&batch)) {
        const uint8_t *p = in->batches.p + at;
        RW_ASSERT(rw_batch_check(p, in->batches.n - at, &batch) == RW_OK);
        RW_ASSERT(rw_batch_inspect(p, rw_batch_size(&batch), &in->options.rules, &scratch,
                                   &result) == RW_OK);
        records += (uint64_t)batch.records_count;
    }
    RW_ASSERT(records == in->accepted);
    rw_records_deinit(&scratch);
}

static void check_decompression(const char *encoding, struct rw_slice body)
{
    struct rw_buf plain = {0};
    if (rw_ingest_decompress(encoding, body, 1000, &plain) == RW_OK)
        RW_ASSERT(plain.n <= 1000);
    rw_buf_deinit(&plain);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static rw_ingest_decoder *const decoders[] = {
        rw_ingest_lines,     rw_ingest_loki_json,     rw_ingest_loki_protobuf,
        rw_ingest_otlp_json, rw_ingest_otlp_protobuf, decode_bulk,
        decode_syslog};
    static struct rw_ingest_cuts refused;
    static struct rw_masks *masks;
    const bool is_masked = size % 5 < 2;
    const int rc = masks ? RW_OK : rw_masks_new(rw_str("a,host"), rw_str("\\d{3}"), &masks, NULL);
    RW_ASSERT(rc == RW_OK);
    refused.n = 0;
    const struct rw_ingest_options options = {
        .rules = {.now_ms = 1700000000000,
                  .timestamp_before_max_ms = INT64_MAX,
                  .timestamp_after_max_ms = 3600000,
                  .batch_bytes_max = size % 3 ? 500 : 1500,
                  .from_client = true},
        .bytes_max = 1 << 20,
        .masks = is_masked ? masks : NULL,
        .refused_pieces = is_masked || size % 2 ? &refused : NULL,
        .label_fields = RW_STR_LIT("a,b.c"),
        .ignored_fields = rw_str(size % 2 ? "a.b,c*,ts" : NULL)};
    char *body = (char *)fuzz_copy(data, size);
    for (size_t i = 0; i < RW_COUNT(decoders); i++) {
        struct rw_ingest in;
        rw_ingest_init(&in, &options);
        decoders[i](&in, (struct rw_str){body, (int32_t)size});
        if (rw_ingest_finish(&in) == RW_OK)
            check_batches(&in);
        rw_ingest_deinit(&in);
    }
    check_decompression("snappy", rw_slice(body, size));
    check_decompression("deflate", rw_slice(body, size));
    free(body);
    return 0;
}
