/*
 * Lines in lines: {"log":"level=error n=2\n","stream":"stderr"} is a line of a program that a
 * container's runtime has put into one of its own. Syslog daemons, the journal and collectors do
 * the same. And a sentence, or an object that was cut off, may have fields, too.
 */
#include "line/nested.h"

#include "line/dialect.h"
#include "line/parse.h"

/* Takes "2026-11-23T06:32:30.123456789Z " off the line, as container runtimes and `kubectl logs
 * --timestamps` put it before what was written. */
static bool take_time(struct rw_str *line, struct rw_str *ret_time)
{
    enum { TIME_MIN = 20, TIME_MAX = 40 };
    if (line->n <= TIME_MIN || line->p[4] != '-' || line->p[10] != 'T' || line->p[0] < '0' ||
        line->p[0] > '9')
        return false;
    const char *blank = memchr(line->p, ' ', line->n < TIME_MAX ? (size_t)line->n : TIME_MAX);
    if (!blank)
        return false;
    *ret_time = (struct rw_str){line->p, (int32_t)(blank - line->p)};
    *line = (struct rw_str){blank + 1, line->n - ret_time->n - 1};
    return true;
}

/* The same for "stdout F ", which containerd and CRI-O write after the time. */
static bool take_stream(struct rw_str *line, struct rw_str *ret_stream)
{
    enum { STREAM = 6, HEAD = STREAM + 3 };
    if (line->n < HEAD || memcmp(line->p, "std", 3) != 0 ||
        (memcmp(line->p + STREAM, " F ", 3) != 0 && memcmp(line->p + STREAM, " P ", 3) != 0))
        return false;
    *ret_stream = (struct rw_str){line->p, STREAM};
    *line = (struct rw_str){line->p + HEAD, line->n - HEAD};
    return true;
}

static int take_prefix(struct rw_str *line, struct rw_line_record *r)
{
    struct rw_str time, stream;
    if (!take_time(line, &time))
        return RW_OK;
    const bool has_stream = take_stream(line, &stream);
    if (!has_stream && !r->dialects)
        return RW_OK;
    int rc = rw_line_record_add(r, RW_STR_LIT("time"), RW_LINE_STRING, time);
    if (!rc && has_stream)
        rc = rw_line_record_add(r, RW_STR_LIT("stream"), RW_LINE_STRING, stream);
    return rc;
}

static int parse_inner(struct rw_str line, struct rw_line_record *r)
{
    const size_t before = r->n;
    if (line.n > 0 && line.p[0] == '{')
        return rw_line_parse_loose_json(line, r);
    if (!rw_line_is_logfmt(line))
        return r->dialects ? rw_line_parse_klog(line, r) : RW_OK;
    /* In real logfmt, brackets and commas belong to the values. */
    int rc = rw_line_parse_logfmt(line, RW_LINE_LOGFMT_STRICT, r, NULL);
    if (rc != RW_E_INVAL)
        return rc;
    r->n = before;
    return rw_line_parse_logfmt(line, RW_LINE_LOGFMT_SENTENCE, r, NULL);
}

void rw_line_look_inside(struct rw_str message, struct rw_line_record *r)
{
    size_t outer = r->n;
    if (take_prefix(&message, r) == RW_OK)
        parse_inner(message, r); /* the fields before an error count */
    r->inner = r->n - outer;
    r->n = outer;
}
