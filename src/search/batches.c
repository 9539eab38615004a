/* Everything is found by offset, never by file position, so compaction may rewrite the segments
 * under a search or its index. */
#include "search/batches.h"

#include "base/varint.h"
#include "batch/stream.h"
#include "line/wrapped_header.h"
#include "log/state/damage.h"
#include "search/decoding.h"
#include "search/fetched.h"

/* Finding a range takes a dozen system calls, so it is long. It is read in parts that fit the
 * processor's cache. */
enum { RANGE_BYTES = 16 << 20, READ_BYTES = 256 << 10, CACHE_LINE = 64 };
enum { WORTH_CACHING_BYTES = 1024, PART_BYTES = 4 << 20 };

struct rw_slice rw_source_key(struct rw_source_key *room, const struct rw_search_source *source,
                              enum rw_cache_kind kind, int64_t from, int64_t to, uint64_t detail)
{
    room->bytes[0] = (uint8_t)kind;
    memcpy(room->bytes + 1, source->topic_id.b, 16);
    rw_store_be32(room->bytes + 17, (uint32_t)source->partition);
    rw_store_be64(room->bytes + 21, (uint64_t)from);
    rw_store_be64(room->bytes + 29, (uint64_t)to);
    rw_store_be64(room->bytes + 37, detail);
    return rw_slice(room->bytes, sizeof(room->bytes));
}

int64_t rw_source_start(const struct rw_search_source *source)
{
    if (!source->log)
        return source->copy.start;
    return source->fetched ? source->fetched->view->start : rw_log_start(source->log);
}

static void end_parts(struct rw_batches *r)
{
    rw_unpacker_free(r->unpacker);
    r->unpacker = NULL;
}

void rw_batches_release(struct rw_batches *r)
{
    end_parts(r);
    r->to_decode.left = 0;
    rw_log_range_release(&r->unread);
    r->unread = (struct rw_log_range){0};
    r->next = r->stored.n = r->aborted.n = 0;
}

void rw_batches_deinit(struct rw_batches *r)
{
    rw_batches_release(r);
    rw_cached_release(r->cached);
    rw_records_deinit(&r->records);
    rw_buf_deinit(&r->stored);
    rw_txn_index_deinit(&r->aborted);
}

void rw_batches_seek(struct rw_batches *r, const struct rw_search_source *source, int64_t from,
                     int64_t to)
{
    r->source = source;
    r->at = r->from = from;
    r->records_to_probe = INT32_MAX;
    r->to = to;
    rw_batches_release(r);
}

static void count_damage(struct rw_batches *r, int64_t offset)
{
    end_parts(r);
    r->damaged++;
    r->damaged_at = offset;
    r->was_too_large = false;
    r->records.left = r->to_decode.left = 0;
    r->records.at = r->records.end;
}

static int find_block(struct rw_batches *r)
{
    int64_t end = rw_source_start(r->source);
    rw_batches_release(r);
    rw_buf_clear(&r->stored);
    const int rc = r->at < end
                       ? RW_OK
                       : rw_fetched_batches(r->source, r->at, r->to, &r->stored, &r->aborted, &end);
    if (rc)
        rw_batches_release(r);
    else if (!r->stored.n)
        r->at = end;
    return rc;
}

static int find_in_copy(struct rw_batches *r)
{
    const struct rw_log_copy *copy = &r->source->copy;
    struct rw_batch b;
    size_t at = 0;
    rw_batches_release(r);
    r->at = r->at > copy->start ? r->at : copy->start;
    if (r->at >= copy->end || r->at >= r->to) {
        r->at = r->to;
        return RW_OK;
    }
    while (!rw_batch_decode(copy->batches.p + at, copy->batches.n - at, &b) &&
           rw_batch_last_offset(&b) < r->at)
        at += rw_batch_size(&b);
    rw_buf_clear(&r->stored);
    rw_buf_add(&r->stored, copy->batches.p + at, copy->batches.n - at);
    return r->stored.failed ? RW_E_NOMEM : RW_OK;
}

static int find_range(struct rw_batches *r)
{
    struct rw_log *log = r->source->log;
    if (!log)
        return find_in_copy(r);
    if (r->source->fetched && r->at < rw_log_start(log))
        return find_block(r);
    rw_batches_release(r);
    __typeof__(rw_log_read) *const read = r->is_copying ? rw_log_read : rw_log_read_unchecked;
    int rc = read(log, r->at, r->to, RANGE_BYTES, true, &r->unread);
    if (!rc && !r->unread.n) /* `to` may lie inside the next batch */
        rc = read(log, r->at, INT64_MAX, 1, true, &r->unread);
    if (rc)
        return rc;
    if (r->unread.n && r->unread.first_offset < r->to)
        return rw_log_aborted_in(log, &r->unread, r->to, &r->aborted);
    r->at = r->to;
    return RW_OK;
}

/* Until `stored` has so many bytes from `next` on. */
static int read_at_least(struct rw_batches *r, size_t wanted)
{
    const size_t kept = r->stored.n - r->next;
    if (kept >= wanted)
        return RW_OK;
    if (wanted - kept > r->unread.n)
        return RW_E_CORRUPT;
    size_t n = wanted - kept > READ_BYTES ? wanted - kept : READ_BYTES;
    n = n < r->unread.n ? n : r->unread.n;
    if (CACHE_LINE + n > r->next && !rw_buf_reserve(&r->stored, CACHE_LINE + n - r->next))
        return RW_E_NOMEM;
    /* The kernel copies faster when both sides are aligned alike. */
    const size_t start = (r->unread.at - kept - (uintptr_t)r->stored.p) % CACHE_LINE;
    memmove(r->stored.p + start, r->stored.p + r->next, kept);
    const int rc = rw_file_read_at(r->unread.file, r->unread.at, r->stored.p + start + kept, n, &n);
    if (rc)
        return rc;
    r->next = start;
    r->stored.n = start + kept + n;
    r->unread.at += n;
    r->unread.n -= n;
    return kept + n < wanted ? RW_E_SHORT : RW_OK;
}

static int take_batch(struct rw_batches *r)
{
    struct rw_batch *b = &r->batch;
    int rc = read_at_least(r, RW_BATCH_HEADER_SIZE);
    if (rc)
        return rc;
    if (rw_batch_decode(r->stored.p + r->next, r->stored.n - r->next, b) ||
        b->base_offset >= r->to || rw_batch_last_offset(b) < r->at)
        return RW_E_CORRUPT;
    if ((rc = read_at_least(r, rw_batch_size(b))) != RW_OK)
        return rc;
    r->next += rw_batch_size(b);
    r->at = rw_batch_last_offset(b) + 1;
    return 1;
}

int rw_batches_next_stored(struct rw_batches *r)
{
    int rc = RW_OK;
    while (!rc && r->at < r->to)
        rc = r->next < r->stored.n || r->unread.n ? take_batch(r) : find_range(r);
    return rc == RW_E_SHORT ? RW_E_CORRUPT : rc;
}

struct rw_slice rw_batches_stored(const struct rw_batches *r)
{
    const size_t size = rw_batch_size(&r->batch);
    return rw_slice(r->stored.p + r->next - size, size);
}

bool rw_batches_is_committed(const struct rw_batches *r)
{
    const struct rw_batch *b = &r->batch;
    return !rw_batch_is_control(b) && b->records_count > 0 &&
           (!(b->attributes & RW_ATTR_TRANSACTIONAL) ||
            !rw_txn_index_covers(&r->aborted, b->producer_id, b->base_offset));
}

bool rw_batches_is_in_doubt(const struct rw_batches *r)
{
    return (r->batch.attributes & RW_ATTR_TRANSACTIONAL) &&
           !rw_log_knows_aborted_from(r->source->log, r->batch.base_offset);
}

static bool is_undecided(const struct rw_batches *r)
{
    return rw_batches_is_in_doubt(r) &&
           rw_log_first_undecided(r->source->log, r->batch.base_offset) == r->batch.base_offset;
}

static int skip_damage(struct rw_batches *r)
{
    int64_t intact = 0;
    int rc = rw_log_skip_damage(r->source->log, r->at, &intact);
    if (rc != RW_E_RANGE || !r->source->fetched) /* else the bucket has it by now */
        count_damage(r, r->at);
    if (!rc)
        rw_batches_seek(r, r->source, intact > r->at ? intact : r->at + 1, r->to);
    return rc;
}

int rw_batches_next(struct rw_batches *r)
{
    if (rw_batches_has_more_parts(r))
        return 1;
    while (r->at < r->to) {
        int rc = rw_batches_next_stored(r);
        r->met_doubt |= rc == 1 && rw_batches_is_in_doubt(r);
        if (rc == 1 && is_undecided(r)) {
            count_damage(r, r->batch.base_offset);
            continue;
        }
        if (rc == 1 && !rw_batches_is_committed(r))
            continue;
        if (rc == RW_E_CORRUPT)
            rc = skip_damage(r);
        if (rc == RW_E_RANGE && rw_log_start(r->source->log) > r->at)
            rw_batches_seek(r, r->source, r->source->fetched ? r->at : rw_log_start(r->source->log),
                            r->to);
        else if (rc)
            return rc;
    }
    return 0;
}

/* With its length field. SIZE_MAX: that is not within the n bytes, or negative. */
static inline size_t record_size(const uint8_t *p, size_t n)
{
    int32_t length = 0;
    /* Each record's place depends on the one before, so lines of usual length take few steps. */
    if (__builtin_expect(n >= 2 && (p[0] & 0x81) == 0x80 && p[1] < 0x80, 1))
        return 2 + ((size_t)p[0] / 2 - 64) + (size_t)p[1] * 64;
    const size_t field = rw_varint32_get(p, n, &length);
    return field && length >= 0 ? field + (size_t)length : SIZE_MAX;
}

static void set_records(struct rw_batches *r, struct rw_slice bytes, int32_t count)
{
    r->records.batch = r->batch;
    r->records.left = count;
    r->records.at = bytes.p;
    r->records.end = bytes.p + bytes.n;
}

/* Drops a record that is too large to hold, and counts it. The others of its batch are read. */
static int pass_over(struct rw_batches *r, size_t size)
{
    struct rw_buf *buf = &r->records.scratch;
    while (buf->n > 0 && (size -= buf->n) > 0) {
        buf->n = 0;
        const int rc = rw_unpacker_fill(r->unpacker, size < PART_BYTES ? size : PART_BYTES, buf);
        if (rc)
            return rc;
    }
    if (size > 0)
        return RW_E_CORRUPT;
    r->damaged++;
    r->damaged_at = r->batch.base_offset;
    r->was_too_large = true;
    r->part_bytes = buf->n;
    set_records(r, rw_slice(buf->p, 0), 0);
    if (--r->records_to_come == 0)
        end_parts(r);
    return RW_OK;
}

/* The whole records among the next PART_BYTES, or one that is larger. */
static int unpack_part(struct rw_batches *r)
{
    struct rw_buf *buf = &r->records.scratch;
    size_t at = 0, size;
    int32_t count = 0;
    if (r->part_bytes)
        memmove(buf->p, buf->p + r->part_bytes, buf->n -= r->part_bytes);
    int rc = rw_unpacker_fill(r->unpacker, PART_BYTES, buf);
    if (!rc && (size = record_size(buf->p, buf->n)) > buf->n) {
        if (size > RW_UNPACKER_BYTES)
            return size <= RW_DECOMPRESSED_MAX ? pass_over(r, size) : RW_E_CORRUPT;
        rc = rw_unpacker_fill(r->unpacker, size, buf);
    }
    for (; !rc && count < r->records_to_come &&
           (size = record_size(buf->p + at, buf->n - at)) <= buf->n - at;
         count++)
        at += size;
    if (rc || count == 0)
        return rc ? rc : RW_E_CORRUPT;
    set_records(r, rw_slice(buf->p, at), count);
    r->part_bytes = at;
    if ((r->records_to_come -= count) == 0)
        end_parts(r);
    return RW_OK;
}

/* A few kilobytes may unpack to hundreds of megabytes, which no search may take. */
static int open_records(struct rw_batches *r, const uint8_t *bytes, size_t size)
{
    const enum rw_codec codec = rw_batch_codec(&r->batch);
    const struct rw_slice packed =
        rw_slice(bytes + RW_BATCH_HEADER_SIZE, size - RW_BATCH_HEADER_SIZE);
    struct rw_buf *buf = &r->records.scratch;
    if (codec == RW_CODEC_NONE)
        return rw_records_open(&r->records, bytes, size);
    if (buf->cap > (size_t)4 * PART_BYTES)
        rw_buf_deinit(buf);
    rw_buf_clear(buf);
    const int rc = rw_decompress_with(&r->records.codecs, codec, packed, PART_BYTES, buf);
    if (!rc)
        set_records(r, rw_slice(buf->p, buf->n), r->batch.records_count);
    if (rc != RW_E_TOO_BIG)
        return rc;
    r->unpacker = rw_unpacker_new(codec, packed);
    r->part_bytes = 0;
    r->records_to_come = r->batch.records_count;
    return r->unpacker ? unpack_part(r) : RW_E_NOMEM;
}

static int decompress(struct rw_batches *r, bool use_cache)
{
    const struct rw_batch *b = &r->batch;
    const size_t size = rw_batch_size(b);
    const uint8_t *bytes = rw_batches_stored(r).p;
    struct rw_records *records = &r->records;
    struct rw_source_key room;
    struct rw_slice key =
        rw_source_key(&room, r->source, RW_CACHE_BATCH, b->base_offset, b->records_count, b->crc);
    const bool is_later_part = r->unpacker != NULL;
    use_cache &=
        rw_batch_codec(b) != RW_CODEC_NONE && size >= WORTH_CACHING_BYTES && !is_later_part;
    rw_cached_release(r->cached);
    r->cached = use_cache ? rw_cache_get(r->source->cache, key) : NULL;
    if (r->cached) {
        set_records(r, rw_slice(r->cached->p, r->cached->n), b->records_count);
        return RW_OK;
    }
    const int rc = is_later_part                         ? unpack_part(r)
                   : rw_batch_crc(bytes, size) == b->crc ? open_records(r, bytes, size)
                                                         : RW_E_CORRUPT;
    if (rc == RW_E_NOMEM)
        return rc;
    if (rc) {
        count_damage(r, b->base_offset);
        r->was_too_large = rc == RW_E_TOO_BIG;
    } else if (use_cache && records->left == b->records_count) {
        rw_cache_put(r->source->cache, key,
                     rw_slice(records->at, (size_t)(records->end - records->at)), 0);
    }
    return RW_OK;
}

/* JSON may be many times as long as its record, so it comes in parts too. */
static int decode_part(struct rw_batches *r)
{
    struct rw_slice bytes;
    struct rw_record first;
    int32_t count;
    const int rc = rw_decode_records(r->source->decoding, &r->to_decode, &bytes, &count);
    if (!rc) {
        set_records(r, bytes, count);
        r->n_undecoded = r->source->decoding->n_undecoded;
    } else if (rc == RW_E_CORRUPT) {
        count_damage(r, r->batch.base_offset);
    } else if (rc == RW_E_AGAIN && rw_records_next(&r->to_decode, &first) == 1) {
        r->at = first.offset > r->from ? first.offset : r->from;
    }
    return rc == RW_E_CORRUPT ? RW_OK : rc;
}

int rw_batches_unpack(struct rw_batches *r, bool use_cache)
{
    const struct rw_decoding *d = r->source->decoding;
    r->n_undecoded = 0;
    if (r->to_decode.left > 0)
        return decode_part(r);
    const int rc = decompress(r, use_cache);
    if (rc || !d || r->records.left == 0 ||
        !rw_records_may_name_schemas(&r->records, r->records_to_probe, d->facts.has_key_subject))
        return rc;
    r->to_decode = (struct rw_records){
        .batch = r->batch, .at = r->records.at, .end = r->records.end, .left = r->records.left};
    return decode_part(r);
}

static void unwrap_line(struct rw_record *record)
{
    struct rw_slice others = record->headers;
    struct rw_record_header first;
    if (rw_record_next_header(&others, &first) != 1 ||
        !rw_str_is(first.key, RW_LINE_WRAPPED_HEADER))
        return;
    record->value = first.value;
    record->headers = others;
    record->headers_count--;
}

bool rw_batches_record(struct rw_batches *r, struct rw_record *ret_record)
{
    int rc = rw_records_next(&r->records, ret_record);
    if (rc < 0)
        count_damage(r, r->batch.base_offset);
    else if (rc == 1 && !ret_record->value.p && ret_record->headers_count > 0)
        unwrap_line(ret_record);
    return rc == 1;
}

void rw_batches_skip_to(struct rw_batches *r, const uint8_t *p)
{
    struct rw_records *records = &r->records;
    const uint8_t *at = records->at;
    int32_t left = p == records->end ? 0 : records->left;
    for (; left > 0; left--) {
        const size_t n = (size_t)(p - at), size = record_size(at, n);
        if (size > n)
            break;
        at += size;
    }
    records->at = at;
    records->left = left;
}
