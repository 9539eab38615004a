/*
 * An answer promises that its lines are stored, so nothing is held beyond the request. Nor is a
 * line made larger than the topic allows: it is then stored in several parts, each but the last a
 * piece.
 */
#include "ingest/join.h"

#include "base/mem.h"
#include "ingest/cuts.h"
#include "ingest/formats.h"
#include "ingest/ignore.h"
#include "ingest/levels.h"
#include "line/parse.h"
#include "line/pieces.h"
#include "mask/masker.h"
#include "search/stream.h"

enum { HELD_MAX = 64, DOCUMENT = -1 };
enum { JSON_PIECE_BYTES_MIN = 8000 }; /* CRI-O cuts soonest, at 8 KiB */

struct rw_ingest_held {
    uint64_t stream;
    int64_t time_ns;    /* or DOCUMENT */
    struct rw_buf text; /* of all its pieces ... */
    size_t earlier;     /* ... of which so much comes before the last, which is `line` */
    struct rw_buf line, headers;
    int32_t n_headers;
    size_t bytes; /* of the pieces with their wrappers */
    size_t answer_end;
    bool is_quiet;
};

static void free_buffers(struct rw_ingest_held *h)
{
    rw_buf_deinit(&h->text);
    rw_buf_deinit(&h->line);
    rw_buf_deinit(&h->headers);
}

void rw_ingest_free_held(struct rw_ingest *in)
{
    while (in->n_held > 0)
        free_buffers(&in->held[--in->n_held]);
    rw_free(in->held);
    rw_buf_deinit(&in->joined);
}

uint64_t rw_ingest_stream(const struct rw_ingest *in, const struct rw_line_wrapping *w)
{
    const uint64_t own = rw_line_stream(&in->fields, w);
    return (own || w->member.p) && !in->headers.failed
               ? own + rw_search_stream_of_headers(rw_slice(in->headers.p, in->headers.n))
               : own;
}

static struct rw_line_wrapping read_line(struct rw_ingest *in, struct rw_str line)
{
    in->batches.failed |= rw_ingest_parse(in, line, &in->fields) != RW_OK;
    return rw_line_unwrap(&in->fields);
}

/* The caller owns its buffers. */
static struct rw_ingest_held take_held(struct rw_ingest *in, struct rw_ingest_held *h)
{
    const struct rw_ingest_held taken = *h;
    memmove(h, h + 1, (size_t)(in->held + --in->n_held - h) * sizeof(*h));
    in->batches.failed |= taken.text.failed || taken.line.failed || taken.headers.failed;
    return taken;
}

/* With the headers that it came with. */
static void add_unfinished(struct rw_ingest *in, struct rw_ingest_held *which)
{
    struct rw_ingest_held h = take_held(in, which);
    const struct rw_buf headers = in->headers, copies = in->copies;
    const struct rw_ingest_mark mark = rw_ingest_mark(in);
    const struct rw_line_wrapping w = read_line(in, rw_ingest_text(&h.line));
    struct rw_buf line = {0};
    if (w.text.p)
        rw_line_put_joined(rw_ingest_text(&h.line), &w,
                           (struct rw_str){rw_ingest_text(&h.text).p, (int32_t)h.earlier}, &line);
    in->headers = h.headers;
    in->n_headers = h.n_headers;
    in->copies = (struct rw_buf){0};
    in->n_copies = 0;
    in->joins_nothing = in->is_unfinished = true;
    if (h.time_ns == DOCUMENT)
        rw_ingest_document(in, rw_ingest_text(&line));
    else
        rw_ingest_add_joined(in, h.time_ns, rw_ingest_text(&line));
    in->joins_nothing = in->is_unfinished = false;
    in->batches.failed |= line.failed || in->headers.failed || in->copies.failed;
    rw_buf_deinit(&in->copies);
    h.headers = in->headers;
    in->headers = headers;
    in->copies = copies;
    rw_ingest_pop(in, mark);
    free_buffers(&h);
    rw_buf_deinit(&line);
}

void rw_ingest_end_joining(struct rw_ingest *in)
{
    while (in->n_held > 0)
        add_unfinished(in, in->held);
}

size_t rw_ingest_last_held_answer(const struct rw_ingest *in, size_t below)
{
    size_t last = SIZE_MAX;
    for (const struct rw_ingest_held *h = in->held; in->n_held && h < in->held + in->n_held; h++)
        if (h->answer_end < below && (last == SIZE_MAX || h->answer_end > last))
            last = h->answer_end;
    return last;
}

void rw_ingest_end_quiet_joining(struct rw_ingest *in)
{
    for (size_t i = 0; i < in->n_held;) {
        if (in->held[i].is_quiet)
            add_unfinished(in, &in->held[i]);
        else
            in->held[i++].is_quiet = true;
    }
}

/* NULL: no memory. */
static struct rw_ingest_held *begin_holding(struct rw_ingest *in, uint64_t stream)
{
    if (!in->held)
        in->held = rw_alloc_array(HELD_MAX, sizeof(*in->held));
    in->batches.failed |= !in->held;
    if (!in->held)
        return NULL;
    struct rw_ingest_held *h = &in->held[in->n_held++];
    *h = (struct rw_ingest_held){stream, .n_headers = in->n_headers};
    rw_buf_add(&h->headers, in->headers.p, in->headers.n);
    return h;
}

static void hold(struct rw_ingest_held *h, int64_t time_ns, struct rw_str line, struct rw_str text)
{
    h->time_ns = time_ns;
    h->is_quiet = false;
    h->earlier = h->text.n;
    h->bytes += (size_t)line.n;
    rw_buf_add(&h->text, text.p, (size_t)text.n);
    rw_buf_clear(&h->line);
    rw_buf_add(&h->line, line.p, (size_t)line.n);
}

static bool fits_record(const struct rw_ingest *in, size_t bytes)
{
    enum { OVERHEAD = 1024 };
    return bytes + bytes / 64 + in->headers.n + in->copies.n + OVERHEAD <=
           in->options.rules.batch_bytes_max;
}

static bool hold_or_join(struct rw_ingest *in, int64_t time_ns, struct rw_str *line,
                         struct rw_line_wrapping *w)
{
    const bool is_held = rw_line_is_piece(&in->fields, w) && fits_record(in, (size_t)line->n);
    if (!is_held && in->n_held == 0)
        return false;
    const uint64_t stream = rw_ingest_stream(in, w);
    struct rw_ingest_held *h = NULL;
    for (size_t i = 0; !h && i < in->n_held; i++)
        h = in->held[i].stream == stream ? &in->held[i] : NULL;
    if (h ? !fits_record(in, h->bytes + (size_t)line->n) : is_held && in->n_held == HELD_MAX) {
        add_unfinished(in, h ? h : in->held);
        h = NULL;
        *w = read_line(in, *line);
    }
    if (is_held && w->text.p && (h || (h = begin_holding(in, stream)))) {
        hold(h, time_ns, *line, w->text);
        h->answer_end = in->answer_end;
        return true;
    }
    if (h) {
        struct rw_ingest_held earlier = take_held(in, h);
        rw_buf_clear(&in->joined);
        rw_line_put_joined(*line, w, rw_ingest_text(&earlier.text), &in->joined);
        free_buffers(&earlier);
        in->batches.failed |= in->joined.failed;
        *w = read_line(in, *line = rw_ingest_text(&in->joined));
    }
    return false;
}

const char *rw_ingest_why_no_pieces(const struct rw_ingest *in)
{
    return in->masker ? RW_MASK_PIECE : in->options.ignored_fields.n > 0 ? RW_INGEST_PIECE : NULL;
}

/* A secret may lie across a cut, so all pieces of a line that was not joined are rejected. */
static void refuse_at_cuts(struct rw_ingest *in, const struct rw_line_wrapping *w)
{
    const uint64_t stream = rw_ingest_stream(in, w) + in->options.cuts_scope;
    const bool goes_on = rw_ingest_cuts_take(in->options.refused_pieces, stream);
    const bool is_piece = in->is_unfinished || rw_line_is_piece(&in->fields, w);
    if (is_piece)
        rw_ingest_cuts_put(in->options.refused_pieces, stream);
    in->is_piece = is_piece || goes_on;
    if (in->is_piece)
        in->why_unchecked = rw_ingest_why_no_pieces(in);
    else if (in->options.ignored_fields.n > 0 && rw_ingest_is_json_tail(w->text))
        in->why_unchecked = RW_INGEST_PIECE;
}

bool rw_ingest_follows_cuts(const struct rw_ingest *in)
{
    const struct rw_ingest_cuts *refused = in->options.refused_pieces;
    return refused && (refused->n > 0 || in->options.ignored_fields.n > 0);
}

static bool join(struct rw_ingest *in, int64_t time_ns, struct rw_str *line,
                 struct rw_line_wrapping *w)
{
    if (w->text.p && !in->joins_nothing && hold_or_join(in, time_ns, line, w))
        return true;
    if (!w->text.p || (!w->prefix.stream.p && !w->member.p))
        return false;
    if (in->options.refused_pieces)
        refuse_at_cuts(in, w);
    return false;
}

bool rw_ingest_join_document(struct rw_ingest *in, struct rw_str *line, struct rw_line_wrapping *w)
{
    return join(in, DOCUMENT, line, w);
}

/* Such lines are not parsed unless they have to be. */
void rw_ingest_add_joined(struct rw_ingest *in, int64_t time_ns, struct rw_str line)
{
    struct rw_str text = line;
    if (in->n_held > 0 || rw_ingest_follows_cuts(in) || line.n >= JSON_PIECE_BYTES_MIN ||
        rw_line_take_prefix(&text).is_piece || rw_ingest_names_level(in) ||
        (in->masker && rw_mask_may_have_mark(in->masker, line))) {
        struct rw_line_wrapping w = read_line(in, line);
        if (join(in, time_ns > 0 ? time_ns : 0, &line, &w))
            return;
    }
    if (in->masker)
        in->masker->are_marks_read = true;
    const struct rw_ingest_mark mark = rw_ingest_mark(in);
    const struct rw_str level = rw_ingest_names_level(in) ? rw_ingest_named_level(in) : RW_STR_NULL;
    if (level.p)
        rw_ingest_push_level(in, level);
    rw_ingest_add(in, time_ns, line);
    rw_ingest_pop(in, mark);
}
