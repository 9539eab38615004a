/* See store_attempt.h. */
#include "os/store_attempt.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include "base/backoff.h"
#include "os/os.h"
#include "s3/answer.h"
#include "s3/request.h"

enum {
    HASH_BYTES = 256 << 10,  /* at a time: other requests wait meanwhile */
    BUFFER_BYTES = 64 << 10, /* of libcurl, for each request */
    BODY_BYTES_MAX = 8 << 20,
    CONNECT_TIMEOUT_MS = 10000,
    /* A request that moves less for so long is made again, with twice the patience. A store may
     * need a while to answer a large PUT. */
    STALL_BYTES_PER_SECOND = 1024,
    STALL_S = 10,
    STALL_OF_PUT_S = 40
};

/* ---- the body of a PUT ---- */

static uint64_t body_bytes(const struct rw_bucket_call *call)
{
    uint64_t n = 0;
    for (size_t i = 0; i < call->n_parts; i++)
        n += call->parts[i].n;
    return n;
}

/* The next bytes, at most *n and of one part; *n 0: that was all. */
static int read_body(struct rw_store_attempt *a, uint8_t *to, size_t *n)
{
    const struct rw_bucket_call *call = a->call;
    uint64_t at = a->at;
    size_t i = 0, got = 0;
    while (i < call->n_parts && at >= call->parts[i].n)
        at -= call->parts[i++].n;
    if (i == call->n_parts) {
        *n = 0;
        return RW_OK;
    }
    const struct rw_bucket_part *part = &call->parts[i];
    *n = part->n - at < *n ? (size_t)(part->n - at) : *n;
    a->at += *n;
    if (!part->file)
        memcpy(to, part->p + at, *n);
    else if (rw_file_read_at(part->file, part->at + at, to, *n, &got) || got < *n)
        return rw_err_set(&a->call->err, RW_E_IO, "cannot read the file that is to be uploaded");
    return RW_OK;
}

int rw_store_attempt_hash(struct rw_store_attempt *a)
{
    uint8_t piece[HASH_BYTES];
    size_t n = sizeof(piece);
    if (a->at == 0)
        MD5Init(&a->hashing);
    if ((a->call->code = read_body(a, piece, &n)))
        return a->call->code;
    MD5Update(&a->hashing, piece, n);
    if ((a->is_hashed = n == 0))
        MD5Final(a->md5, &a->hashing);
    return RW_OK;
}

/* ---- libcurl calls back ---- */

static size_t give_body(char *to, size_t size, size_t count, void *arg)
{
    struct rw_store_attempt *a = arg;
    size_t n = size * count;
    a->own_failure = read_body(a, (uint8_t *)to, &n);
    return a->own_failure ? CURL_READFUNC_ABORT : n;
}

/* When a connection that was kept turns out to be closed, libcurl begins again by itself. */
static int rewind_body(void *arg, curl_off_t at, int origin)
{
    (void)origin; /* always SEEK_SET */
    ((struct rw_store_attempt *)arg)->at = (uint64_t)at;
    return CURL_SEEKFUNC_OK;
}

static size_t take_header(char *p, size_t size, size_t count, void *arg)
{
    static const char name[] = "content-range: bytes ", location[] = "location: ";
    struct rw_store_attempt *a = arg;
    char line[sizeof(a->location)] = "";
    memcpy(line, p, size * count < sizeof(line) ? size * count : sizeof(line) - 1);
    if (strncasecmp(line, name, sizeof(name) - 1) == 0)
        a->range_at = strtoll(line + sizeof(name) - 1, NULL, 10);
    if (strncasecmp(line, location, sizeof(location) - 1) == 0)
        snprintf(a->location, sizeof(a->location), "%.*s",
                 (int)strcspn(line + sizeof(location) - 1, "\r\n"), line + sizeof(location) - 1);
    return size * count;
}

static int status_of(const struct rw_store_attempt *a)
{
    long status = 0;
    rw_curl.easy_getinfo(a->handle, CURLINFO_RESPONSE_CODE, &status);
    return (int)status;
}

/* Some stores give a range with status 200, so its place and length are what counts. */
static size_t take_body(char *p, size_t size, size_t count, void *arg)
{
    struct rw_store_attempt *a = arg;
    struct rw_bucket_call *call = a->call;
    const size_t n = size * count;
    if (call->verb != RW_BUCKET_GET || status_of(a) / 100 != 2) {
        rw_buf_add(&a->body, p, n);
        if (a->body.failed || a->body.n > BODY_BYTES_MAX)
            a->own_failure = rw_err_set(&call->err, a->body.failed ? RW_E_NOMEM : RW_E_CORRUPT,
                                        "an answer of %s is too long", a->place->host);
    } else if (n > call->n - call->got || (a->range_at >= 0 && (uint64_t)a->range_at != call->at)) {
        a->own_failure = rw_err_set(&call->err, RW_E_CORRUPT,
                                    "%s does not answer with the range of the object that was "
                                    "asked for; does a proxy drop the header Range?",
                                    a->place->host);
    } else if (n > 0) {
        memcpy(call->into + call->got, p, n);
        call->got += n;
    }
    return a->own_failure ? 0 : n;
}

/* ---- begin and end ---- */

static void set_options(struct rw_store_attempt *a, const char *method)
{
    CURL *h = a->handle;
    const bool is_put = a->call->verb == RW_BUCKET_PUT;
    rw_curl.easy_setopt(h, CURLOPT_PRIVATE, a);
    rw_curl.easy_setopt(h, CURLOPT_CUSTOMREQUEST, method);
    rw_curl.easy_setopt(h, CURLOPT_HTTPHEADER, a->headers);
    rw_curl.easy_setopt(h, CURLOPT_HEADERFUNCTION, take_header);
    rw_curl.easy_setopt(h, CURLOPT_HEADERDATA, a);
    rw_curl.easy_setopt(h, CURLOPT_WRITEFUNCTION, take_body);
    rw_curl.easy_setopt(h, CURLOPT_WRITEDATA, a);
    rw_curl.easy_setopt(h, CURLOPT_BUFFERSIZE, (long)BUFFER_BYTES);
    rw_curl.easy_setopt(h, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_TIMEOUT_MS);
    rw_curl.easy_setopt(h, CURLOPT_LOW_SPEED_LIMIT, (long)STALL_BYTES_PER_SECOND);
    rw_curl.easy_setopt(h, CURLOPT_LOW_SPEED_TIME,
                        (long)rw_backoff(is_put ? STALL_OF_PUT_S : STALL_S, 3600, a->n_begun));
    if (a->place->is_loopback)
        rw_curl.easy_setopt(h, CURLOPT_NOPROXY, "*");
    if (a->ca_file) {
        rw_curl.easy_setopt(h, CURLOPT_CAINFO, a->ca_file);
        rw_curl.easy_setopt(h, CURLOPT_CAPATH, (char *)NULL);
    }
    if (!is_put)
        return;
    rw_curl.easy_setopt(h, CURLOPT_UPLOAD, 1L);
    rw_curl.easy_setopt(h, CURLOPT_INFILESIZE_LARGE, (curl_off_t)body_bytes(a->call));
    rw_curl.easy_setopt(h, CURLOPT_READFUNCTION, give_body);
    rw_curl.easy_setopt(h, CURLOPT_READDATA, a);
    rw_curl.easy_setopt(h, CURLOPT_SEEKFUNCTION, rewind_body);
    rw_curl.easy_setopt(h, CURLOPT_SEEKDATA, a);
}

static void release(struct rw_store_attempt *a)
{
    rw_curl.easy_cleanup(a->handle);
    rw_curl.slist_free_all(a->headers);
    rw_buf_deinit(&a->body);
    a->handle = NULL;
    a->headers = NULL;
}

int rw_store_attempt_begin(struct rw_store_attempt *a, const struct rw_s3_keys *keys)
{
    static const char *const methods[RW_BUCKET_VERBS] = {"PUT", "GET", "GET", "DELETE"};
    struct rw_bucket_call *call = a->call;
    const struct rw_s3_request request = {.method = methods[call->verb],
                                          .key = call->key,
                                          .is_listing = call->verb == RW_BUCKET_LIST,
                                          .page = call->page,
                                          .at = call->at,
                                          .n = call->verb == RW_BUCKET_GET ? call->n : 0,
                                          .md5 = call->verb == RW_BUCKET_PUT ? a->md5 : NULL,
                                          .encryption = a->encryption,
                                          .now_ms = rw_wall_ms(rw_os_env()->clock)};
    struct rw_buf url = {0}, lines = {0};
    const bool is_fine = rw_s3_request_write(a->place, keys, &request, &url, &lines) == RW_OK &&
                         rw_curl_list(&lines, &a->headers);
    a->handle = is_fine ? rw_curl_new(rw_buf_cstr(&url), a->words) : NULL;
    rw_buf_deinit(&url);
    rw_buf_deinit(&lines);
    if (!a->handle) {
        release(a);
        return rw_err_set(&call->err, RW_E_NOMEM, "out of memory");
    }
    set_options(a, request.method);
    a->n_begun++;
    a->at = call->got = 0;
    a->range_at = -1;
    a->location[0] = 0;
    a->own_failure = RW_OK;
    return RW_OK;
}

static int judge_failure(const struct rw_store_attempt *a, CURLcode result)
{
    const char *hint = "";
    int code = rw_curl_code(result);
    if (code == RW_E_DNS) {
        hint = a->place->is_path_style ? "" : "; does it need rollway.cold.path.style=true?";
    } else if (result == CURLE_PEER_FAILED_VERIFICATION || result == CURLE_SSL_CACERT_BADFILE) {
        code = RW_E_INVAL;
        hint = "; name the authority of its certificate in rollway.cold.ssl.ca.location";
    } else if (result == CURLE_SSL_CONNECT_ERROR) {
        hint = "; does it speak TLS at that port?";
    }
    return rw_err_set(&a->call->err, code, "cannot reach %.100s: %.200s%s", a->place->host,
                      rw_curl_reason(result, a->words), hint);
}

static struct rw_str body_of(const struct rw_store_attempt *a)
{
    return (struct rw_str){a->body.n ? (const char *)a->body.p : "", (int32_t)a->body.n};
}

static int judge_answer(struct rw_store_attempt *a)
{
    struct rw_bucket_call *call = a->call;
    const struct rw_str body = body_of(a);
    const int status = status_of(a);
    if (status / 100 != 2 || rw_s3_is_error(body)) {
        const int code = rw_s3_refusal(a->place, call->verb, status, body, &call->err);
        const bool is_fine = (code == RW_E_NOT_FOUND && call->verb == RW_BUCKET_REMOVE) ||
                             (code == RW_E_SHORT && call->may_be_short);
        return is_fine ? RW_OK : code;
    }
    if (call->verb == RW_BUCKET_GET && call->got < call->n && !call->may_be_short)
        return rw_err_set(&call->err, RW_E_SHORT,
                          "%s gives %zu of %zu bytes: the object is shorter than it should be",
                          a->place->host, call->got, call->n);
    const int rc = call->verb == RW_BUCKET_LIST
                       ? rw_s3_listing_parse(a->place, call, body, &call->listing)
                       : RW_OK;
    return rc ? rw_err_set(&call->err, rc, "a listing of %s cannot be read: %s", a->place->host,
                           rw_code_text(rc))
              : RW_OK;
}

/* Amazon sends the requests for a new bucket on for some hours. They are signed anew for that host.
 */
static void follow_redirection(struct rw_store_attempt *a)
{
    if (rw_s3_place_follow(a->place, a->location, &a->redirected))
        a->place = &a->redirected;
}

enum rw_s3_failure rw_store_attempt_end(struct rw_store_attempt *a, CURLcode result)
{
    const bool is_answered = !a->own_failure && result == CURLE_OK;
    const int code = a->own_failure ? a->own_failure
                     : is_answered  ? judge_answer(a)
                                    : judge_failure(a, result);
    const bool is_throttled =
        is_answered && code == RW_E_AGAIN && rw_s3_refusal_throttles(status_of(a), body_of(a));
    if (is_answered && status_of(a) == 307)
        follow_redirection(a);
    a->call->code = code;
    release(a);
    if (is_throttled)
        return RW_S3_THROTTLED;
    return code == RW_E_AGAIN || code == RW_E_CLOSED || code == RW_E_REFUSED ||
                   code == RW_E_TIMEOUT || code == RW_E_DNS || code == RW_E_CORRUPT
               ? RW_S3_PASSING
               : RW_S3_FINAL;
}
