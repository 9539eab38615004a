/* The file is never synced: after a power cut its checksums fail, and it is built again. It is
 * read, not mapped, so that a failing disk is an error code and not a signal. */
#include "search/index/stripe.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/crc32c.h"
#include "log/format/checkpoint.h"
#include "search/decoding.h"
#include "search/detect.h"
#include "search/index/bits.h"
#include "search/pack.h"

#define MAGIC "RWSEARCH"

enum { SECTIONS_AT = 80, CRC_AT = SECTIONS_AT + 8 * RW_SECTIONS, HEADER_SIZE = CRC_AT + 4 };

/* Terms of every version are used for plain words, so other rules for them need other layouts. */
enum { VERSION_AT = 8, LAYOUT_AT = 10, LAYOUT_WITHOUT_NOTES = 6, LAYOUT_WITH_NOTES = 7 };

enum { NOTES_AT = HEADER_SIZE + 4, NOTES_BYTES_MAX = 64 << 10 };

enum { SECTION_BYTES_MAX = 64 << 20, ZSTD_LEVEL = 1 };

int rw_stripe_path(struct rw_path *path, const char *dir, int64_t from, int64_t to)
{
    char end[24];
    snprintf(end, sizeof(end), ".%020" PRId64, to);
    return rw_path_of(path, dir, from, end, RW_STRIPE_SUFFIX);
}

bool rw_stripe_name_parse(const char *name, int64_t *ret_from, int64_t *ret_to)
{
    return rw_name_parse(name, ret_from, &name) && *name == '.' &&
           rw_name_parse(name + 1, ret_to, &name) && strcmp(name, RW_STRIPE_SUFFIX) == 0;
}

static struct rw_slice header_key(struct rw_source_key *room, const struct rw_search_source *source,
                                  const struct rw_stripe_header *h)
{
    return rw_source_key(room, source, RW_CACHE_HEADER, h->from, h->to, 0);
}

/* Of the batch that ends at `to`; 0 when it is gone or damaged. */
static int read_log_crc(struct rw_log *log, int64_t to, uint32_t *ret_crc)
{
    struct rw_log_range range = {0};
    uint8_t crc[4] = {0};
    size_t n;
    int rc = rw_log_read_unchecked(log, to - 1, to, 1, true, &range);
    if (!rc && range.n)
        rc = rw_file_read_at(range.file, range.at + RW_BATCH_CRC_FROM - sizeof(crc), crc,
                             sizeof(crc), &n);
    rw_log_range_release(&range);
    *ret_crc = rw_load_be32(crc);
    return rc == RW_E_CORRUPT || rc == RW_E_SHORT ? RW_OK : rc;
}

static void encode_header(const struct rw_search_source *source, struct rw_stripe_header *h,
                          struct rw_slice notes, uint8_t p[HEADER_SIZE])
{
    memcpy(p, MAGIC, 8);
    rw_store_be16(p + VERSION_AT, h->version);
    rw_store_be16(p + LAYOUT_AT, notes.n > 0 ? LAYOUT_WITH_NOTES : LAYOUT_WITHOUT_NOTES);
    rw_store_be32(p + 12, (uint32_t)source->partition);
    memcpy(p + 16, source->topic_id.b, 16);
    rw_store_be64(p + 32, (uint64_t)h->from);
    rw_store_be64(p + 40, (uint64_t)h->to);
    rw_store_be64(p + 48, (uint64_t)h->min_ms);
    rw_store_be64(p + 56, (uint64_t)h->max_ms);
    rw_store_be64(p + 64, h->bytes);
    rw_store_be16(p + 72, h->full);
    rw_store_be16(p + 74, (uint16_t)h->granules);
    rw_store_be32(p + 76, h->log_crc);
    for (size_t i = 0; i < RW_SECTIONS; i++) {
        rw_store_be32(p + SECTIONS_AT + 8 * i, h->sizes[i]);
        rw_store_be32(p + SECTIONS_AT + 8 * i + 4, h->crcs[i]);
    }
    h->notes_size = (uint32_t)notes.n;
    h->crc = rw_crc32c(0, p, CRC_AT);
    if (notes.n)
        h->crc = rw_crc32c(h->crc, notes.p, notes.n);
    rw_store_be32(p + CRC_AT, h->crc);
}

static int write_file(const struct rw_env *env, const char *dir, int64_t from, const char *path,
                      const struct rw_iov *parts, size_t n)
{
    struct rw_path temporary;
    struct rw_file *f = NULL;
    char name[32];
    snprintf(name, sizeof(name), "search.%" PRId64, from);
    int rc = rw_path_join(&temporary, dir, name, RW_SUFFIX_TMP);
    if (!rc)
        rc = rw_vfs_open(env->vfs, temporary.s, RW_OPEN_WRITE | RW_OPEN_CREATE | RW_OPEN_TRUNC, &f);
    if (rc)
        return rc;
    rc = f->ops->write_at(f, 0, parts, n);
    rw_file_close(f);
    if (!rc)
        rc = env->vfs->ops->rename(env->vfs, temporary.s, path);
    if (rc) /* if this fails too, the next opening of the log removes it */
        env->vfs->ops->unlink(env->vfs, temporary.s);
    return rc;
}

int rw_stripe_encode(const struct rw_search_source *source, struct rw_stripe_header *header,
                     struct rw_slice notes, const struct rw_buf sections[RW_SECTIONS],
                     struct rw_buf *out)
{
    struct rw_codecs *codecs = NULL;
    const size_t start = out->n;
    header->version = RW_STRIPE_VERSION;
    if (rw_buf_extend(out, HEADER_SIZE) && notes.n) {
        rw_buf_add_be32(out, (uint32_t)notes.n);
        rw_buf_add(out, notes.p, notes.n);
    }
    int rc = out->failed ? RW_E_NOMEM : RW_OK;
    for (size_t i = 0; !rc && i < RW_SECTIONS; i++) {
        struct rw_slice stored = rw_packed(&sections[i]);
        const size_t at = out->n;
        if (sections[i].failed) {
            rc = RW_E_NOMEM;
        } else if (i != RW_SECTION_BLOCKS) {
            rc = rw_compress_with(&codecs, i < RW_SECTION_DIRECTORY ? RW_CODEC_ZSTD : RW_CODEC_NONE,
                                  ZSTD_LEVEL, stored, out);
            stored = rw_slice(out->p + at, out->n - at);
        }
        header->sizes[i] = (uint32_t)stored.n;
        header->crcs[i] = rw_crc32c(0, stored.p, stored.n);
    }
    if (!rc)
        encode_header(source, header, notes, out->p + start);
    rw_codecs_free(codecs);
    return rc;
}

int rw_stripe_write(const struct rw_search_source *source, struct rw_stripe_header *header,
                    struct rw_slice notes, const struct rw_buf sections[RW_SECTIONS])
{
    const char *dir = rw_log_dir(source->log);
    const struct rw_buf *blocks = &sections[RW_SECTION_BLOCKS];
    struct rw_buf front = {0};
    struct rw_source_key key;
    struct rw_path path;
    int rc = read_log_crc(source->log, header->to, &header->log_crc);
    if (!rc)
        rc = rw_stripe_encode(source, header, notes, sections, &front);
    if (!rc)
        rc = rw_stripe_path(&path, dir, header->from, header->to);
    const struct rw_iov parts[] = {{front.p, front.n}, {blocks->p, blocks->n}};
    if (!rc)
        rc = write_file(source->env, dir, header->from, path.s, parts, blocks->n ? 2 : 1);
    rw_cache_remove(source->cache, header_key(&key, source, header));
    rw_buf_deinit(&front);
    return rc;
}

/* ---- reading ---- */

static struct rw_cold_head head_of(struct rw_stripe *s)
{
    struct rw_cold_head head = {0};
    if (!s->code)
        s->code = rw_fetched_head(s->source, s->object, &head);
    return head;
}

static void read_exactly(struct rw_stripe *s, uint64_t at, void *p, size_t n)
{
    struct rw_path path;
    size_t got = 0;
    if (s->object) {
        const struct rw_slice index = head_of(s).index;
        if (rw_stripe_check(s, index.p && at + n <= index.n))
            memcpy(p, index.p + at, n);
        return;
    }
    if (!s->code && !s->file)
        s->code = rw_stripe_path(&path, rw_log_dir(s->source->log), s->header.from, s->header.to);
    if (!s->code && !s->file)
        s->code = rw_vfs_open(s->source->env->vfs, path.s, RW_OPEN_READ, &s->file);
    if (!s->code)
        s->code = rw_file_read_at(s->file, at, p, n, &got);
    rw_stripe_check(s, got == n);
}

static uint64_t start_of(const struct rw_stripe_header *h, enum rw_section which)
{
    uint64_t at = h->notes_size ? NOTES_AT + h->notes_size : HEADER_SIZE;
    for (size_t i = 0; i < which; i++)
        at += h->sizes[i];
    return at;
}

/* Into a new s->head, behind room for the header. */
static struct rw_slice read_notes(struct rw_stripe *s, struct rw_slice key, bool has_notes)
{
    uint8_t field[4] = {0};
    if (has_notes)
        read_exactly(s, HEADER_SIZE, field, sizeof(field));
    const size_t n = rw_load_be32(field);
    if (rw_stripe_check(s, n <= NOTES_BYTES_MAX) &&
        !(s->head = rw_cached_new(key, sizeof(s->header) + n)))
        s->code = RW_E_NOMEM;
    if (s->code || n == 0)
        return (struct rw_slice){0};
    read_exactly(s, NOTES_AT, s->head->p + sizeof(s->header), n);
    return rw_slice(s->head->p + sizeof(s->header), s->code ? 0 : n);
}

/* It is right when it equals the header that would be written now for this log and these sizes. */
static void read_header(struct rw_stripe *s, struct rw_slice key)
{
    struct rw_stripe_header *h = &s->header;
    uint8_t p[HEADER_SIZE] = {0}, expected[HEADER_SIZE];
    struct rw_search_source writer = *s->source;
    uint64_t size = 0;
    if (s->object) {
        const struct rw_cold_head head = head_of(s);
        writer.topic_id = head.object.name.topic_id;
        writer.partition = head.object.name.partition;
        size = head.index.n + head.terms_size;
        rw_stripe_check(s, rw_str_eq(head.topic, writer.topic)); /* labels may come from it */
    } else {
        rw_stripe_check(s, h->from < h->to && h->to <= rw_log_end(s->source->log));
    }
    read_exactly(s, 0, p, sizeof(p));
    h->version = rw_load_be16(p + VERSION_AT);
    if (!s->code && !s->object && !memcmp(p, MAGIC, 8) && h->version != RW_STRIPE_VERSION) {
        s->is_outdated = true;
        s->code = RW_E_NOT_FOUND;
        return;
    }
    h->min_ms = (int64_t)rw_load_be64(p + 48);
    h->max_ms = (int64_t)rw_load_be64(p + 56);
    h->bytes = rw_load_be64(p + 64);
    h->full = rw_load_be16(p + 72);
    h->granules = rw_load_be16(p + 74);
    for (size_t i = 0; i < RW_SECTIONS; i++) {
        h->sizes[i] = rw_load_be32(p + SECTIONS_AT + 8 * i);
        h->crcs[i] = rw_load_be32(p + SECTIONS_AT + 8 * i + 4);
    }
    if (!s->code && !s->object)
        s->code = s->file->ops->size(s->file, &size);
    if (!s->code && !s->object)
        s->code = read_log_crc(s->source->log, h->to, &h->log_crc);
    encode_header(&writer, h, read_notes(s, key, rw_load_be16(p + LAYOUT_AT) == LAYOUT_WITH_NOTES),
                  expected);
    if (!rw_stripe_check(s, memcmp(p, expected, sizeof(p)) == 0 &&
                                size == start_of(h, RW_SECTIONS) && h->granules > 0 &&
                                h->granules <= RW_GRANULES_MAX))
        h->granules = 0;
}

static void check_notes(struct rw_stripe *s)
{
    struct rw_unpack notes =
        rw_unpack(rw_slice(s->head->p + sizeof(s->header), s->header.notes_size));
    int holds;
    if (notes.n > 0) {
        const struct rw_str names = rw_unpack_text(&notes);
        holds = rw_decoding_check_notes(s->source->decoding, rw_slice(names.p, (size_t)names.n));
        s->undecoded = rw_slice(notes.p, notes.n);
    } else if ((holds = rw_detect_schemas(s->source)) >= 0) {
        holds = !holds;
    }
    s->is_outdated = holds == 0;
    s->code = holds < 0 ? holds : holds ? RW_OK : RW_E_NOT_FOUND;
}

static void load_header(struct rw_stripe *s, struct rw_slice key)
{
    if ((s->head = rw_cache_get(s->source->cache, key))) {
        memcpy(&s->header, s->head->p, sizeof(s->header));
    } else {
        read_header(s, key);
        if (s->code)
            return;
        memcpy(s->head->p, &s->header, sizeof(s->header));
        rw_cache_insert(s->source->cache, s->head, 0);
    }
    check_notes(s);
}

void rw_stripe_open(struct rw_stripe *s, const struct rw_search_source *source, int64_t from,
                    int64_t to)
{
    struct rw_source_key room;
    *s = (struct rw_stripe){.source = source, .header = {.from = from, .to = to}};
    load_header(s, header_key(&room, source, &s->header));
}

void rw_stripe_open_cold(struct rw_stripe *s, const struct rw_search_source *source,
                         const struct rw_cold_object *object)
{
    const int64_t from = object->name.from, to = object->name.to;
    struct rw_source_key room;
    *s = (struct rw_stripe){.source = source, .header = {.from = from, .to = to}, .object = object};
    load_header(s, rw_source_key(&room, source, RW_CACHE_HEADER, from, to,
                                 (uint64_t)object->head_size << 32 | object->tables_crc));
}

/* Releases `stored`. */
static struct rw_cached *decompress_section(struct rw_stripe *s, struct rw_slice key,
                                            struct rw_cached *stored)
{
    struct rw_buf plain = {0};
    const int rc =
        rw_decompress(RW_CODEC_ZSTD, rw_slice(stored->p, stored->n), SECTION_BYTES_MAX, &plain);
    struct rw_cached *section = rc ? NULL : rw_cached_new(key, plain.n);
    if (section)
        memcpy(section->p, rw_packed(&plain).p, plain.n);
    else
        s->code = rc && rc != RW_E_NOMEM ? RW_E_CORRUPT : RW_E_NOMEM;
    rw_buf_deinit(&plain);
    rw_cached_release(stored);
    return section;
}

static struct rw_cached *load_section(struct rw_stripe *s, enum rw_section which)
{
    const struct rw_stripe_header *h = &s->header;
    struct rw_source_key room;
    struct rw_slice key = rw_source_key(&room, s->source, RW_CACHE_SECTION, h->from, h->to,
                                        (uint64_t)which << 32 | h->crc);
    struct rw_cached *section = rw_cache_get(s->source->cache, key);
    if (section)
        return section;
    section = rw_cached_new(key, h->sizes[which]);
    if (!section) {
        s->code = RW_E_NOMEM;
        return NULL;
    }
    read_exactly(s, start_of(h, which), section->p, section->n);
    if (!s->code && rw_stripe_check(s, rw_crc32c(0, section->p, section->n) == h->crcs[which]) &&
        which < RW_SECTION_DIRECTORY)
        section = decompress_section(s, key, section);
    if (!s->code)
        rw_cache_insert(s->source->cache, section, 0);
    return section;
}

struct rw_slice rw_stripe_section(struct rw_stripe *s, enum rw_section which)
{
    if (!s->code && !s->sections[which])
        s->sections[which] = load_section(s, which);
    return s->code ? rw_slice("", 0) : rw_slice(s->sections[which]->p, s->sections[which]->n);
}

void rw_stripe_read_blocks(struct rw_stripe *s, size_t at, void *p, size_t n)
{
    if (!s->object)
        read_exactly(s, start_of(&s->header, RW_SECTION_BLOCKS) + at, p, n);
    else if (!s->code)
        s->code = rw_fetched_terms(s->source, s->object, (struct rw_terms_range){at, at + n},
                                   s->near, s->header.sizes[RW_SECTION_BLOCKS], p);
}

int rw_stripe_close(struct rw_stripe *s)
{
    const struct rw_search_source *source = s->source;
    struct rw_source_key key;
    struct rw_path path;
    rw_file_close(s->file);
    rw_cached_release(s->head);
    for (size_t i = 0; i < RW_SECTIONS; i++)
        rw_cached_release(s->sections[i]);
    if (s->object || (s->code != RW_E_CORRUPT && s->code != RW_E_IO) ||
        rw_stripe_path(&path, rw_log_dir(source->log), s->header.from, s->header.to))
        return s->code;
    int removal = rw_file_remove(source->env, path.s);
    rw_cache_remove(source->cache, header_key(&key, source, &s->header));
    rw_diag(source->env->diag, RW_WARN, "search",
            "an index file is damaged or outdated and will be built again",
            rw_kv_str("file", path.s), rw_kv_bool("removed", removal == RW_OK));
    return s->code;
}
