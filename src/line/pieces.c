/* The last piece's wrapper says that the line is whole, so it is the one that is kept. */
#include "line/pieces.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/json_scan.h"
#include "line/text.h"

/* The first that a line has counts: Docker's drivers call the last piece partial too. */
static const struct {
    const char *name, *of_piece;
    bool outlives_joining; /* the shipper joins too, and keeps the fields of the first piece */
} marks[] = {
    {"logtag", "P", false},                       /* Fluent Bit, Fluentd */
    {"_p", "P", true},                            /* Fluent Bit's multiline parser */
    {"partial_last", "false", false},             /* Docker's driver for Fluentd */
    {"partial_message", "true", false},           /* its older versions */
    {"CONTAINER_PARTIAL_LAST", "false", false},   /* Docker's driver for the journal */
    {"CONTAINER_PARTIAL_MESSAGE", "true", false}, /* its older versions */
    {"_LINE_BREAK", "line-max", false},           /* the journal */
    {"_partial", "true", true},                   /* Vector */
};

/* Docker and containerd cut at 16 KiB, CRI-O at 8. A character that is cut in two becomes U+FFFD,
 * and so a little longer. */
enum { PIECE_BYTES = 16384, CRI_O_PIECE_BYTES = 8192, SLACK = 16 };

/* Docker's JSON has no mark but the missing line end, which shippers also take off whole lines. */
static bool is_cut_by_docker(const struct rw_line_wrapping *w)
{
    return rw_str_is(w->member, "log") && w->message.n > PIECE_BYTES - SLACK &&
           w->message.n < PIECE_BYTES + SLACK && w->message.p[w->message.n - 1] != '\n';
}

static bool ends_at_a_cut(struct rw_str text)
{
    if (text.n < CRI_O_PIECE_BYTES - SLACK)
        return false;
    const bool may_have_grown = (text.p[0] | text.p[text.n - 1]) & 0x80;
    return may_have_grown ? (text.n + SLACK) % CRI_O_PIECE_BYTES < 2 * SLACK
                          : text.n % CRI_O_PIECE_BYTES == 0;
}

bool rw_line_is_piece(const struct rw_line_record *r, const struct rw_line_wrapping *w)
{
    if (!w->text.p || !w->member.p || w->prefix.stream.p)
        return w->prefix.is_piece;
    for (size_t i = 0; i < RW_COUNT(marks); i++)
        for (const struct rw_line_field *f = r->fields; f < r->fields + r->n; f++)
            if (f->name.n > 0 && f->name.p[0] == marks[i].name[0] &&
                rw_str_is(f->name, marks[i].name))
                return rw_str_is(f->value.text, marks[i].of_piece) &&
                       (!marks[i].outlives_joining || ends_at_a_cut(w->message));
    return is_cut_by_docker(w);
}

static void put_between(struct rw_buf *out, const char *from, const char *to)
{
    rw_buf_add(out, from, (size_t)(to - from));
}

static void put_around(struct rw_str whole, const struct rw_line_wrapping *w, struct rw_str earlier,
                       struct rw_buf *out)
{
    put_between(out, whole.p, w->text.p);
    if (w->prefix.stream.p && w->text.p[-1] != ' ') /* an empty last piece */
        rw_buf_add_u8(out, ' ');
    put_between(out, earlier.p, earlier.p + earlier.n);
    put_between(out, w->text.p, whole.p + whole.n);
}

/* The value as it is written, with its quotes. Null: the line is no strict JSON. */
static struct rw_str find_value(struct rw_str line, struct rw_str member)
{
    struct rw_json_scan scan = rw_json_scan(line, NULL);
    struct rw_json_value name, v;
    while (rw_json_next_member(&scan, &name, &v) == RW_OK)
        if (rw_str_eq(name.text, member))
            return v.kind == RW_JSON_STRING ? (struct rw_str){v.text.p - 1, v.text.n + 2} : v.text;
    return RW_STR_NULL;
}

void rw_line_put_joined(struct rw_str line, const struct rw_line_wrapping *w, struct rw_str earlier,
                        struct rw_buf *out)
{
    if (!w->member.p) {
        put_around(line, w, earlier, out);
        return;
    }
    const struct rw_str value = find_value(line, w->member);
    struct rw_buf message = {0};
    put_around(w->message, w, earlier, &message);
    if (value.p) {
        put_between(out, line.p, value.p);
        rw_json_quote(out, rw_buf_cstr(&message), message.n);
        put_between(out, value.p + value.n, line.p + line.n);
    } else {
        rw_buf_add(out, message.p, message.n);
    }
    out->failed |= message.failed;
    rw_buf_deinit(&message);
}
