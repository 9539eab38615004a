/* Syslog messages: the text becomes the line, and the header becomes labels and metadata. */
#include "ingest/formats.h"
#include "ingest/times.h"
#include "line/level.h"
#include "line/parse.h"
#include "mask/masker.h"

/* "123 <34>..." announces a length. The "<" tells it from a line that begins with a number. */
static void take_length(struct rw_syslog_framer *f, struct rw_str *rest)
{
    int32_t digits = 0;
    size_t length = 0;
    while (digits < rest->n && digits < 9 && rest->p[digits] >= '0' && rest->p[digits] <= '9')
        length = length * 10 + (size_t)(rest->p[digits++] - '0');
    if (!length || rest->n < digits + 2 || memcmp(rest->p + digits, " <", 2) != 0)
        return;
    f->counted = length;
    *rest = (struct rw_str){rest->p + digits + 1, rest->n - digits - 1};
}

/* With its end, which is NUL for Python's SysLogHandler. 0: it is not complete. */
static size_t line_length(struct rw_syslog_framer *f, struct rw_str rest)
{
    while (f->searched < (size_t)rest.n) {
        char c = rest.p[f->searched++];
        if (c == '\n' || c == 0 || f->searched == RW_SYSLOG_MESSAGE_MAX)
            return f->searched;
    }
    return 0;
}

bool rw_syslog_take_frame(struct rw_syslog_framer *f, struct rw_str *rest,
                          struct rw_str *ret_message)
{
    if (!f->counted)
        take_length(f, rest);
    size_t n = f->counted ? f->counted : line_length(f, *rest);
    if (n > RW_SYSLOG_MESSAGE_MAX)
        n = RW_SYSLOG_MESSAGE_MAX;
    if (!n || n > (size_t)rest->n)
        return false;
    const bool is_cut = f->counted ? f->counted > n : rest->p[n - 1] != '\n' && rest->p[n - 1];
    *f = (struct rw_syslog_framer){.counted = f->counted ? f->counted - n : 0,
                                   .is_piece = is_cut || f->is_cut,
                                   .is_cut = is_cut};
    *ret_message = (struct rw_str){rest->p, (int32_t)n};
    *rest = (struct rw_str){rest->p + n, rest->n - (int32_t)n};
    return true;
}

/* Returns the text. Of a header that breaks the rules the priority still counts. */
static struct rw_str parse_header(struct rw_str message, struct rw_line_record *fields)
{
    const char *bracket = message.p[0] == '<' ? memchr(message.p, '>', (size_t)message.n) : NULL;
    const struct rw_str priority = {message.p, bracket ? (int32_t)(bracket + 1 - message.p) : 0};
    struct rw_line_value text;
    if (bracket && rw_line_parse(RW_LINE_SYSLOG, NULL, message, fields, NULL) == RW_OK &&
        rw_line_record_get(fields, RW_STR_LIT("message"), &text))
        return text.text;
    if (bracket && rw_line_parse(RW_LINE_SYSLOG, NULL, priority, fields, NULL) == RW_OK)
        return (struct rw_str){bracket + 1, message.n - priority.n};
    rw_line_record_clear(fields);
    return message;
}

/* The text's own level comes first: Docker's driver calls all of stderr an error. */
static void push_level(struct rw_ingest *in, struct rw_str severity)
{
    struct rw_line_field f;
    const int rank =
        rw_line_record_find_level(&in->fields, &f) ? rw_line_level_in(f.name, f.value.text) : -1;
    const bool differs = rank >= 0 && rank != rw_line_level(severity);
    rw_ingest_push_level(in, differs ? rw_str(rw_line_level_name(rank)) : severity);
    if (differs)
        rw_ingest_push_metadata(in, RW_STR_LIT("syslog_severity"), severity);
}

static void add_message(struct rw_ingest *in, struct rw_str message, struct rw_str sender)
{
    struct rw_buf masked = {0};
    message = parse_header(rw_ingest_mask_early(in, message, &masked), &in->fields);
    struct rw_ingest_mark mark = rw_ingest_mark(in);
    int64_t time_ns = rw_ingest_stated_time(in, message, 0);
    for (size_t i = 0; i < in->fields.n; i++) {
        struct rw_str name = in->fields.fields[i].name, value = in->fields.fields[i].value.text;
        if (rw_str_is(name, "message"))
            continue;
        if (rw_str_is(name, "host"))
            sender = value;
        else if (rw_str_is(name, "level"))
            push_level(in, value);
        else if (rw_str_is(name, "app"))
            rw_ingest_push_label(in, RW_STR_LIT("service_name"), value);
        else if (rw_str_is(name, "facility"))
            rw_ingest_push_label(in, name, value);
        else if (!rw_str_is(name, "time"))
            rw_ingest_push_metadata(in, name, value);
        else if (!time_ns && !(time_ns = rw_ingest_time_ns(value))) /* RFC 3164 has no zone */
            rw_ingest_push_metadata(in, RW_STR_LIT("original_time"), value);
    }
    rw_ingest_push_label(in, RW_STR_LIT("host"), sender);
    rw_ingest_add(in, time_ns, message);
    rw_ingest_pop(in, mark);
    rw_buf_deinit(&masked);
}

void rw_ingest_syslog(struct rw_ingest *in, struct rw_str message, struct rw_str sender)
{
    while (message.n && memchr("\r\n", message.p[message.n - 1], 3))
        message.n--;
    if (!message.n)
        return;
    do
        add_message(in, message, sender);
    while (rw_ingest_must_repeat(in));
}

void rw_ingest_syslog_piece(struct rw_ingest *in, struct rw_str piece, struct rw_str sender)
{
    in->is_piece = true;
    if (in->masker)
        rw_ingest_reject(in, RW_MASK_UNCHECKED("a message is longer than 256 KiB"));
    else
        rw_ingest_syslog(in, piece, sender);
    in->is_piece = false;
}
