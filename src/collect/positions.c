/* See positions.h. */
#include "collect/positions.h"

#include "base/bytes.h"
#include "base/crc32c.h"

enum { PLAIN_VERSION = 1, ROUTING_VERSION = 2 };
enum { FRAME_BYTES = 8, NUMBER_BYTES = 5, ROTATED = 1, FINISHED = 2 };

/* ---- writing ---- */

static void put_text(struct rw_buf *out, struct rw_str text)
{
    rw_buf_add_be32(out, text.n > 0 ? (uint32_t)text.n : 0);
    if (text.n > 0)
        rw_buf_add(out, text.p, (size_t)text.n);
    rw_buf_add_u8(out, 0);
}

static void put_numbered_text(struct rw_buf *out, struct rw_str text, bool has_number,
                              uint32_t number)
{
    if (!has_number) {
        put_text(out, text);
        return;
    }
    rw_buf_add_be32(out, (uint32_t)text.n + NUMBER_BYTES);
    rw_buf_add(out, text.p, (size_t)text.n);
    rw_buf_add_u8(out, 0);
    rw_buf_add_be32(out, number);
    rw_buf_add_u8(out, 0);
}

static void put_rules(struct rw_buf *out, const struct rw_collect_rules *rules)
{
    rw_buf_add_be64(out, (uint64_t)rules->retention_ms);
    rw_buf_add_be64(out, (uint64_t)rules->before_max_ms);
    rw_buf_add_be64(out, (uint64_t)rules->after_max_ms);
    rw_buf_add_be64(out, (uint64_t)rules->batch_bytes_max);
    rw_buf_add_be64(out, (uint64_t)rules->has_existed);
}

static void put_routing(struct rw_buf *out, const struct rw_collect_head_routing *r)
{
    put_text(out, r->routes);
    rw_buf_add_be64(out, (uint64_t)r->spool_start);
    rw_buf_add_u8(out, (uint8_t)r->n_rules);
    for (int i = 0; i < r->n_rules; i++)
        put_rules(out, &r->rules[i]);
    rw_buf_add_u8(out, (uint8_t)r->n_lanes);
    for (int i = 0; i < r->n_lanes; i++) {
        put_text(out, r->lanes[i].topic);
        rw_buf_add_be64(out, (uint64_t)r->lanes[i].end);
    }
}

size_t rw_collect_begin_commit(struct rw_buf *out, const struct rw_collect_head *head)
{
    const size_t begin = out->n;
    const bool has_routing =
        head->routing.routes.n > 0 || head->routing.spool_start > 0 || head->routing.n_lanes > 0;
    rw_buf_add_be64(out, 0);
    rw_buf_add_u8(out, has_routing ? ROUTING_VERSION : PLAIN_VERSION);
    rw_buf_add_be64(out, (uint64_t)head->spool_end);
    put_rules(out, &head->rules);
    put_text(out, head->topic);
    put_text(out, head->cursor);
    put_text(out, head->patterns);
    put_text(out, head->cuts);
    if (has_routing)
        put_routing(out, &head->routing);
    return begin;
}

void rw_collect_put_place(struct rw_buf *out, const struct rw_collect_place *place)
{
    rw_buf_add_be64(out, place->serial);
    rw_buf_add_be64(out, place->file.inode);
    rw_buf_add_be64(out, (uint64_t)place->file.born_ns);
    rw_buf_add_be64(out, place->file.size);
    rw_buf_add_be64(out, (uint64_t)place->file.changed_ns);
    rw_buf_add_be64(out, place->mark.position);
    rw_buf_add_be32(out, place->mark.first_n);
    rw_buf_add_be32(out, place->mark.first_crc);
    rw_buf_add_be32(out, place->mark.tail_crc);
    rw_buf_add_be64(out, (uint64_t)place->lost_ms);
    rw_buf_add_be32(out, place->pattern);
    rw_buf_add_u8(out, (uint8_t)place->form);
    rw_buf_add_u8(out, (place->is_rotated ? ROTATED : 0) | (place->is_finished ? FINISHED : 0));
    put_numbered_text(out, place->path, place->file.generation != 0, place->file.generation);
    put_text(out, place->log);
    put_numbered_text(out, place->label, place->has_linked_by, place->linked_by);
}

void rw_collect_end_commit(struct rw_buf *out, size_t begin)
{
    if (out->failed)
        return;
    const size_t n = out->n - begin - FRAME_BYTES;
    rw_store_be32(out->p + begin, (uint32_t)n);
    rw_store_be32(out->p + begin + 4, rw_crc32c(0, out->p + begin + FRAME_BYTES, n));
}

/* ---- reading ---- */

struct cursor {
    struct rw_slice rest;
    bool failed;
};

static uint64_t take_number(struct cursor *c, size_t bytes)
{
    uint64_t value = 0;
    c->failed |= c->rest.n < bytes;
    for (size_t i = 0; i < bytes && !c->failed; i++, c->rest.n--)
        value = value << 8 | *c->rest.p++;
    return value;
}

/* Times and sizes are subtracted from each other, which must not overflow. */
static int64_t take_amount(struct cursor *c)
{
    const int64_t value = (int64_t)take_number(c, 8);
    c->failed |= value < -1;
    return value;
}

static struct rw_str take_text(struct cursor *c)
{
    const size_t n = take_number(c, 4);
    const char *p = (const char *)c->rest.p;
    c->failed |= n >= c->rest.n || n > INT32_MAX || p[n] != 0;
    if (c->failed)
        return RW_STR_LIT("");
    c->rest = rw_slice(p + n + 1, c->rest.n - n - 1);
    return (struct rw_str){p, (int32_t)n};
}

static void take_rules(struct cursor *c, struct rw_collect_rules *rules)
{
    rules->retention_ms = take_amount(c);
    rules->before_max_ms = take_amount(c);
    rules->after_max_ms = take_amount(c);
    rules->batch_bytes_max = take_amount(c);
    rules->has_existed = take_amount(c);
}

static int take_count(struct cursor *c)
{
    const int n = (int)take_number(c, 1);
    c->failed |= n > RW_ROUTE_TOPICS_MAX;
    return c->failed ? 0 : n;
}

static void take_routing(struct cursor *c, struct rw_collect_head_routing *r)
{
    r->routes = take_text(c);
    r->spool_start = take_amount(c);
    r->n_rules = take_count(c);
    for (int i = 0; i < r->n_rules; i++)
        take_rules(c, &r->rules[i]);
    r->n_lanes = take_count(c);
    for (int i = 0; i < r->n_lanes; i++) {
        r->lanes[i].topic = take_text(c);
        r->lanes[i].end = take_amount(c);
    }
}

static void take_head(struct cursor *c, struct rw_collect_head *head)
{
    *head = (struct rw_collect_head){.spool_end = take_amount(c)};
    take_rules(c, &head->rules);
    head->topic = take_text(c);
    head->cursor = take_text(c);
    head->patterns = take_text(c);
    head->cuts = take_text(c);
}

/* False: the text has no number, which is then 0. */
static bool take_numbered_text(struct cursor *c, struct rw_str *ret_text, uint32_t *ret_number)
{
    const struct rw_str text = take_text(c);
    const int32_t n = text.n - NUMBER_BYTES;
    const bool has_number = n >= 0 && text.p[n] == 0;
    *ret_number = has_number ? rw_load_be32((const uint8_t *)text.p + n + 1) : 0;
    *ret_text = (struct rw_str){text.p, has_number ? n : text.n};
    return has_number;
}

static void take_place(struct cursor *c, struct rw_collect_place *place)
{
    place->serial = take_number(c, 8);
    place->file.inode = take_number(c, 8);
    place->file.born_ns = take_amount(c);
    place->file.size = (uint64_t)take_amount(c);
    place->file.changed_ns = take_amount(c);
    place->mark.position = (uint64_t)take_amount(c);
    place->mark.first_n = (uint32_t)take_number(c, 4);
    place->mark.first_crc = (uint32_t)take_number(c, 4);
    place->mark.tail_crc = (uint32_t)take_number(c, 4);
    place->lost_ms = take_amount(c);
    place->pattern = (uint32_t)take_number(c, 4);
    const uint64_t form = take_number(c, 1), flags = take_number(c, 1);
    c->failed |= form > RW_COLLECT_BINARY || place->mark.first_n > RW_COLLECT_MARK_BYTES;
    place->form = (enum rw_collect_form)form;
    place->is_rotated = flags & ROTATED;
    place->is_finished = flags & FINISHED;
    (void)take_numbered_text(c, &place->path, &place->file.generation);
    place->log = take_text(c);
    place->has_linked_by = take_numbered_text(c, &place->label, &place->linked_by);
}

/* The content of the commit that `rest` begins with; null if that is not whole. *ret_next: what its
 * length says comes behind it. */
static struct rw_slice commit_at(struct rw_slice rest, struct rw_slice *ret_next)
{
    const size_t n = rest.n > FRAME_BYTES ? rw_load_be32(rest.p) : 0;
    *ret_next = (struct rw_slice){0};
    if (n == 0 || n > rest.n - FRAME_BYTES)
        return (struct rw_slice){0};
    const uint8_t *p = rest.p + FRAME_BYTES;
    *ret_next = rw_slice(p + n, rest.n - FRAME_BYTES - n);
    return rw_crc32c(0, p, n) == rw_load_be32(rest.p + 4) ? rw_slice(p, n) : (struct rw_slice){0};
}

int rw_collect_read_commits(struct rw_slice file,
                            int (*each)(void *arg, const struct rw_collect_place *place), void *arg,
                            struct rw_collect_head *ret_head)
{
    struct rw_collect_head head = {0};
    struct rw_collect_place place;
    for (struct cursor c = {.rest = commit_at(file, &file)}; c.rest.p;
         c.rest = commit_at(file, &file)) {
        const uint64_t version = take_number(&c, 1);
        if (version != PLAIN_VERSION && version != ROUTING_VERSION)
            return RW_E_UNSUPPORTED;
        take_head(&c, &head);
        if (version == ROUTING_VERSION)
            take_routing(&c, &head.routing);
        while (c.rest.n > 0 && !c.failed) {
            take_place(&c, &place);
            const int rc = c.failed ? RW_OK : each(arg, &place);
            if (rc)
                return rc;
        }
        if (c.failed)
            return RW_E_CORRUPT;
    }
    /* The first commit is never torn, and a torn one has none behind it. */
    if (!head.topic.p || commit_at(file, &file).p)
        return RW_E_CORRUPT;
    *ret_head = head;
    return RW_OK;
}
