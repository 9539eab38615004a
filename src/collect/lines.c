/* Lines of another stream may come between the pieces of one. Their records wait until the pieces
 * are whole, because the position can only move past all of them at once. */
#include "collect/lines.h"

#include "base/encoding.h"
#include "base/utf8.h"
#include "ingest/formats.h"
#include "line/parse.h"
#include "line/text.h"

/* Beside a line and its labels: the headers of batch, record, time and level. */
enum { OVERHEAD_BYTES = 1024, PART_BYTES_MIN = 256 };

/* ---- contexts ---- */

struct saved_entry {
    uint64_t stream;
    struct rw_line_entry entry;
    size_t made, last; /* of all, in the first */
};

void rw_collect_context_deinit(struct rw_collect_context *c)
{
    rw_buf_deinit(&c->entries);
    rw_buf_deinit(&c->w3c_names);
}

void rw_collect_context_pause(struct rw_collect_context *c)
{
    struct saved_entry *saved = (struct saved_entry *)(void *)c->entries.p;
    for (size_t i = 0; i < c->entries.n / sizeof(*saved); i++)
        saved[i].entry.time_ns = 0;
}

static void save_context(struct rw_ingest *in, struct rw_collect_context *c)
{
    const struct rw_line_entries *all = &in->entries;
    rw_buf_clear(&c->entries);
    for (size_t i = 0; i <= all->made && i < RW_LINE_STREAMS_MAX; i++) {
        const struct saved_entry saved = {all->streams[i], all->at[i], all->made, all->last};
        rw_buf_add(&c->entries, &saved, sizeof(saved));
    }
    rw_buf_clear(&c->w3c_names);
    if (in->w3c_names.n > 0)
        rw_buf_add(&c->w3c_names, in->w3c_names.p, (size_t)in->w3c_names.n);
    c->plain_opening = in->plain_opening;
    c->order = in->order;
    c->time_column = in->time_column;
    in->batches.failed |= c->entries.failed || c->w3c_names.failed;
}

static void load_context(struct rw_ingest_reader *r, const struct rw_collect_context *c)
{
    struct rw_ingest *in = &r->in;
    const struct saved_entry *saved = (const struct saved_entry *)(const void *)c->entries.p;
    const size_t n = c->entries.n / sizeof(*saved);
    in->entries.made = n > 0 ? saved->made : 0;
    in->entries.last = n > 0 ? saved->last : 0;
    in->entries.at[0] = (struct rw_line_entry){0};
    for (size_t i = 0; i < n; i++) {
        in->entries.streams[i] = saved[i].stream;
        in->entries.at[i] = saved[i].entry;
    }
    rw_buf_clear(&r->w3c_names);
    in->w3c_names = RW_STR_NULL;
    if (c->w3c_names.n > 0) {
        rw_buf_add(&r->w3c_names, c->w3c_names.p, c->w3c_names.n);
        in->w3c_names = rw_ingest_text(&r->w3c_names);
    }
    in->batches.failed |= r->w3c_names.failed;
    in->plain_opening = c->plain_opening;
    in->order = c->order;
    in->time_column = c->time_column > 0 ? c->time_column : 0; /* more lines may tell */
}

/* ---- records ---- */

struct made {
    struct rw_record record;
    bool is_part, is_unfinished;
};

/* Only now is it certain that its line is not read again. */
static void deliver(struct rw_collect_lines *l, struct made m)
{
    if (m.is_unfinished || l->parts.has_cuts)
        m.is_part |=
            rw_collect_parts_follow(&l->parts, rw_text_of(m.record.value), m.is_unfinished);
    if (m.is_part)
        rw_collect_parts_mark(&l->parts, &m.record);
    l->reader.in.batches.failed |= l->parts.failed;
    if (!l->parts.failed)
        l->emit(l->emit_arg, &m.record);
}

static void pass_on(void *arg, const struct rw_record *record)
{
    struct rw_collect_lines *l = arg;
    const struct made m = {*record, l->is_part, l->reader.in.is_unfinished};
    if (l->is_muted)
        return;
    if (!l->was_holding && l->reader.in.n_held == 0 && l->pending.n == 0) {
        deliver(l, m);
        return;
    }
    rw_buf_add(&l->pending, &m, sizeof(m));
    rw_buf_add(&l->pending, record->value.p, record->value.n);
    rw_buf_add(&l->pending, record->headers.p, record->headers.n);
}

static void release_pending(struct rw_collect_lines *l)
{
    struct made m;
    l->reader.in.batches.failed |= l->pending.failed;
    for (size_t at = 0; at < l->pending.n && !l->pending.failed;) {
        memcpy(&m, l->pending.p + at, sizeof(m));
        m.record.value.p = l->pending.p + at + sizeof(m);
        m.record.headers.p = m.record.value.p + m.record.value.n;
        at += sizeof(m) + m.record.value.n + m.record.headers.n;
        deliver(l, m);
    }
    l->pending.n = 0;
}

int rw_collect_lines_init(struct rw_collect_lines *l, const struct rw_ingest_options *o)
{
    struct rw_ingest_options own = *o;
    *l = (struct rw_collect_lines){.emit = o->emit, .emit_arg = o->emit_arg};
    rw_collect_parts_init(&l->parts);
    own.emit = pass_on;
    own.emit_arg = l;
    return rw_ingest_reader_init(&l->reader, &own);
}

void rw_collect_lines_deinit(struct rw_collect_lines *l)
{
    rw_ingest_reader_deinit(&l->reader);
    rw_buf_deinit(&l->text);
    rw_buf_deinit(&l->line);
    rw_buf_deinit(&l->pending);
    rw_collect_parts_deinit(&l->parts);
}

/* ---- lines ---- */

struct taking {
    struct rw_collect_lines *l;
    const struct rw_collect_text *text;
    struct rw_collect_taken taken;
    size_t part_bytes;
    bool is_part;           /* the next line is not whole */
    bool is_utf8, is_latin; /* all of the text */
};

static int add_part(struct taking *t, struct rw_str part)
{
    struct rw_ingest *in = &t->l->reader.in;
    const uint64_t rejected = in->rejected;
    const int rc = rw_ingest_reader_line(&t->l->reader, part, t->text->now_ms);
    if (in->rejected > rejected) /* for its many columns: it goes on without them */
        (void)rw_ingest_add(in, 0, part);
    return rc;
}

static struct rw_str as_utf8(struct taking *t, struct rw_str line)
{
    if (t->is_utf8 || !(t->is_latin || rw_ingest_is_latin(line)))
        return line;
    rw_buf_clear(&t->l->line);
    rw_latin_to_utf8(rw_slice(line.p, (size_t)line.n), &t->l->line);
    t->l->reader.in.batches.failed |= t->l->line.failed;
    return rw_ingest_text(&t->l->line);
}

static int add_line(struct taking *t, struct rw_str line)
{
    int rc = RW_OK;
    const struct rw_str whole = as_utf8(t, line);
    const bool is_long = (size_t)whole.n > t->part_bytes;
    line = whole;
    t->l->is_part = t->is_part || is_long;
    while (!rc && line.n > 0) {
        size_t n = (size_t)line.n;
        if (n > t->part_bytes) {
            n = rw_collect_whole_characters(RW_COLLECT_WITH_LF, rw_slice(line.p, t->part_bytes));
            t->taken.has_long_line = true;
        }
        rc = add_part(t, (struct rw_str){line.p, (int32_t)n});
        line = rw_text_between(line.p + n, line.p + line.n);
    }
    t->l->is_part = false;
    if (is_long && !t->l->is_muted) /* its parts may no longer show that it is a piece */
        (void)rw_collect_parts_follow(&t->l->parts, whole, false);
    return rc;
}

static struct rw_str without_hole(struct rw_str line)
{
    const size_t n = rw_collect_hole(RW_COLLECT_WITH_LF, rw_slice(line.p, (size_t)line.n));
    return rw_text_between(line.p + n, line.p + line.n);
}

/* *ret_end: behind the last line after which no piece was held. */
static int add_lines(struct taking *t, struct rw_str rest, const char **ret_end)
{
    struct rw_ingest *in = &t->l->reader.in;
    const char *first = rw_ingest_without_bom(rest).p;
    struct rw_str line;
    int rc = RW_OK;
    *ret_end = rest.p;
    while (!rc && rw_ingest_take_line(&rest, &line)) {
        t->l->was_holding = in->n_held > 0;
        t->is_part &= line.p == first;
        rc = add_line(t, line.p[0] ? line : without_hole(line));
        if (in->n_held > 0 && !t->l->was_holding) /* a piece leaves the entries as they were */
            save_context(in, t->text->context);
        if (in->n_held == 0 && t->l->pending.n > 0)
            release_pending(t->l);
        if (in->n_held == 0)
            *ret_end = rest.p;
    }
    return rc;
}

/* With LF for line ends. Only UTF-16 changes its length. */
static struct rw_str convert(struct rw_collect_lines *l, enum rw_collect_form form,
                             struct rw_slice bytes)
{
    rw_buf_clear(&l->text);
    if (rw_collect_is_utf16(form)) {
        (void)rw_utf16_to_utf8(form == RW_COLLECT_UTF16LE ? RW_ENCODING_UTF16LE
                                                          : RW_ENCODING_UTF16BE,
                               bytes, true, &l->text);
    } else if (form == RW_COLLECT_WITHOUT_LF) {
        rw_buf_add(&l->text, bytes.p, bytes.n);
        for (size_t i = 0; i < l->text.n; i++)
            l->text.p[i] = l->text.p[i] == '\r' ? '\n' : l->text.p[i];
    } else {
        return rw_text_of(bytes);
    }
    l->reader.in.batches.failed |= l->text.failed;
    return rw_ingest_text(&l->text);
}

static void push_labels(struct rw_ingest *in, struct rw_slice labels)
{
    for (struct rw_str rest = rw_text_of(labels); rest.n > 0;) {
        const struct rw_str name = rw_text_cut(&rest, 0);
        rw_ingest_push_label(in, name, rw_text_cut(&rest, 0));
    }
}

/* Compression may add a little to bytes that do not shrink. */
static size_t longest_part(const struct rw_ingest *in)
{
    const size_t max = in->options.rules.batch_bytes_max;
    const size_t around = max / 64 + in->headers.n + OVERHEAD_BYTES;
    return max > around + PART_BYTES_MIN ? max - around : PART_BYTES_MIN;
}

static int take_whole(struct taking *t, size_t n)
{
    struct rw_collect_lines *l = t->l;
    const struct rw_str all = convert(l, t->text->form, rw_slice(t->text->bytes.p, n));
    const char *end;
    t->is_utf8 = rw_utf8_valid(all.p, (size_t)all.n);
    t->is_latin = !t->is_utf8 && rw_ingest_is_latin(all);
    rw_ingest_reader_show(&l->reader, all);
    int rc = add_lines(t, all, &end);
    t->taken.waits_for_piece =
        l->reader.in.n_held > 0 && !t->text->ends_pieces && !rw_collect_is_utf16(t->text->form);
    t->taken.bytes = t->taken.waits_for_piece ? (size_t)(end - all.p) : n;
    if (t->taken.waits_for_piece) {
        l->is_muted = true;
        l->pending.n = 0;
    }
    if (!rc)
        rc = rw_ingest_reader_end(&l->reader, t->text->now_ms);
    release_pending(l);
    if (!t->taken.waits_for_piece)
        save_context(&l->reader.in, t->text->context);
    rw_ingest_reader_show(&l->reader, RW_STR_LIT(""));
    return rc ? rc : rw_ingest_finish(&l->reader.in);
}

int rw_collect_lines_take(struct rw_collect_lines *l, const struct rw_collect_text *text,
                          struct rw_collect_taken *ret_taken)
{
    struct rw_ingest *in = &l->reader.in;
    const struct rw_ingest_mark unlabeled = rw_ingest_mark(in);
    struct taking t = {.l = l, .text = text, .is_part = text->begins_inside};
    push_labels(in, text->labels);
    t.part_bytes = longest_part(in);
    size_t n = text->ends_line ? text->bytes.n : rw_collect_whole_lines(text->form, text->bytes);
    if (n == 0 && text->bytes.n > t.part_bytes) {
        n = rw_collect_whole_characters(text->form, rw_slice(text->bytes.p, t.part_bytes));
        t.is_part = t.taken.has_long_line = true;
    }
    l->is_muted = text->is_review;
    rw_collect_parts_of(&l->parts, text->log);
    load_context(&l->reader, text->context);
    const int rc = n > 0 ? take_whole(&t, n) : RW_OK;
    rw_ingest_pop(in, unlabeled);
    if (!rc)
        *ret_taken = t.taken;
    return rc;
}
