/*
 * Access logs of Apache and nginx, in the common and the combined format:
 *
 *     [HOST] IP IDENT USER [TIME] "METHOD PATH?QUERY PROTOCOL" STATUS BYTES ["REFERER"
 * "USER_AGENT"]
 *
 * A dash is no value. Escapes stay as they are, so every value stands in the line.
 */
#include "line/parse.h"
#include "line/text.h"
#include "line/time.h"

enum { LOOK_BYTES = 256, WORDS_MAX = 8 };

struct request {
    struct rw_str before, time, line, status;
};

static struct rw_str take_word(struct rw_str *rest)
{
    const char *end = rest->p + rest->n, *to = memchr(rest->p, ' ', (size_t)rest->n);
    const struct rw_str word = rw_text_between(rest->p, to ? to : end);
    for (to = word.p + word.n; to < end && *to == ' ';)
        to++;
    *rest = rw_text_between(to, end);
    return word;
}

/* Null, with nothing taken: no text in quotes comes next. */
static struct rw_str take_quoted(struct rw_str *rest)
{
    if (rest->n < 2 || rest->p[0] != '"')
        return RW_STR_NULL;
    for (int32_t i = 1; i < rest->n; i += rest->p[i] == '\\' ? 2 : 1) {
        if (rest->p[i] != '"')
            continue;
        const struct rw_str text = {rest->p + 1, i - 1};
        *rest = (struct rw_str){rest->p + i, rest->n - i};
        take_word(rest);
        return text;
    }
    return RW_STR_NULL;
}

static bool is_digits(struct rw_str text)
{
    for (int32_t i = 0; i < text.n; i++)
        if (!rw_text_is_digit(text.p[i]))
            return false;
    return text.n > 0;
}

/* Takes all up to the status. */
static bool take_request(struct rw_str *rest, struct request *ret)
{
    struct rw_line_time time;
    const char *quote = memchr(rest->p, '"', rest->n < LOOK_BYTES ? (size_t)rest->n : LOOK_BYTES);
    if (!quote || quote - rest->p < 3 || quote[-1] != ' ' || quote[-2] != ']')
        return false;
    const char *bracket = memrchr(rest->p, '[', (size_t)(quote - rest->p));
    if (!bracket)
        return false;
    ret->before = rw_text_between(rest->p, bracket);
    ret->time = rw_text_between(bracket + 1, quote - 2);
    *rest = rw_text_between(quote, rest->p + rest->n);
    ret->line = take_quoted(rest);
    ret->status = take_word(rest);
    return ret->line.p && ret->status.n == 3 && is_digits(ret->status) &&
           rw_line_time_read(ret->time, NULL, &time);
}

/* The error is sticky in *rc. */
static void add_field(struct rw_line_record *r, const char *name, struct rw_str value, int *rc)
{
    if (!*rc && value.n > 0 && !rw_str_is(value, "-"))
        *rc = rw_line_record_add(r, rw_str(name),
                                 is_digits(value) && (value.p[0] != '0' || value.n == 1)
                                     ? RW_LINE_NUMBER
                                     : RW_LINE_STRING,
                                 value);
}

/* Behind a proxy the address may be a list, which begins with the client's. */
static void add_client(struct rw_line_record *r, struct rw_str before, int *rc)
{
    struct rw_str words[WORDS_MAX];
    int n = 0;
    while (before.n > 0 && n < WORDS_MAX)
        words[n++] = take_word(&before);
    if (n < 3 || before.n > 0)
        return;
    int ip = n - 3;
    while (ip > 0 && words[ip - 1].n > 1 && words[ip - 1].p[words[ip - 1].n - 1] == ',')
        words[--ip].n--;
    if (ip == 1)
        add_field(r, "host", words[0], rc);
    add_field(r, "ip", words[ip], rc);
    add_field(r, "user", words[n - 1], rc);
}

static void add_request_line(struct rw_line_record *r, struct rw_str line, int *rc)
{
    struct rw_str target = line;
    const struct rw_str method = take_word(&target);
    if (target.n == 0) { /* what a client sent that speaks no HTTP */
        add_field(r, "request", line, rc);
        return;
    }
    const char *end = target.p + target.n, *blank = memrchr(target.p, ' ', (size_t)target.n);
    const char *path_end = blank ? blank : end;
    const char *question = memchr(target.p, '?', (size_t)(path_end - target.p));
    add_field(r, "method", method, rc);
    add_field(r, "path", rw_text_between(target.p, question ? question : path_end), rc);
    if (question)
        add_field(r, "query", rw_text_between(question + 1, path_end), rc);
    if (blank)
        add_field(r, "protocol", rw_text_between(blank + 1, end), rc);
}

int rw_line_parse_access(struct rw_str line, struct rw_line_record *r, struct rw_err *ret_err)
{
    struct request request;
    int rc = RW_OK;
    if (!take_request(&line, &request))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "expected [TIME] \"REQUEST\" STATUS of an access log");
    add_client(r, request.before, &rc);
    add_field(r, "time", request.time, &rc);
    add_request_line(r, request.line, &rc);
    add_field(r, "status", request.status, &rc);
    struct rw_str behind_bytes = line;
    const struct rw_str bytes = take_word(&behind_bytes);
    if (is_digits(bytes) || rw_str_is(bytes, "-")) {
        add_field(r, "bytes", bytes, &rc);
        line = behind_bytes;
    }
    add_field(r, "referer", take_quoted(&line), &rc);
    add_field(r, "user_agent", take_quoted(&line), &rc);
    if (rc)
        return rw_err_set(ret_err, rc, "more than %d fields, or too much of them",
                          RW_LINE_FIELDS_MAX);
    return rw_line_parse_logfmt(line, RW_LINE_LOGFMT_SENTENCE, r, ret_err);
}
