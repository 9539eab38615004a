/* See response.h. */
#include "broker/http/response.h"

#include <llhttp.h>
#include "base/mem.h"

struct reader {
    struct rw_http_response response;
    llhttp_t parser;
    bool is_head;
};

static struct reader *reader_of(llhttp_t *l)
{
    return l->data;
}

static int add_header_text(llhttp_t *l, const char *p, size_t n)
{
    rw_buf_add(&reader_of(l)->response.headers, p, n);
    return 0;
}

static int end_header_text(llhttp_t *l)
{
    return add_header_text(l, "", 1);
}

static int end_head(llhttp_t *l)
{
    struct reader *r = reader_of(l);
    if (l->status_code == 100)
        r->response.may_continue = true;
    else
        r->response.status = l->status_code;
    return r->is_head; /* 1: no body follows */
}

static int add_body(llhttp_t *l, const char *p, size_t n)
{
    rw_buf_add(&reader_of(l)->response.body, p, n);
    return 0;
}

static int end_message(llhttp_t *l)
{
    struct rw_http_response *r = &reader_of(l)->response;
    r->is_complete = r->status != 0;
    return 0;
}

static const llhttp_settings_t settings = {.on_header_field = add_header_text,
                                           .on_header_field_complete = end_header_text,
                                           .on_header_value = add_header_text,
                                           .on_header_value_complete = end_header_text,
                                           .on_headers_complete = end_head,
                                           .on_body = add_body,
                                           .on_message_complete = end_message};

struct rw_http_response *rw_http_response_new(bool is_head)
{
    struct reader *r = rw_zalloc(sizeof(*r));
    if (!r)
        return NULL;
    llhttp_init(&r->parser, HTTP_RESPONSE, &settings);
    r->parser.data = r;
    r->is_head = is_head;
    return &r->response;
}

int rw_http_response_read(struct rw_http_response *r, struct rw_slice bytes)
{
    if (bytes.n && llhttp_execute(&((struct reader *)r)->parser, (const char *)bytes.p, bytes.n))
        return RW_E_CORRUPT;
    return r->headers.failed || r->body.failed ? RW_E_NOMEM : RW_OK;
}

void rw_http_response_free(struct rw_http_response *r)
{
    if (!r)
        return;
    rw_buf_deinit(&r->headers);
    rw_buf_deinit(&r->body);
    rw_free(r);
}
