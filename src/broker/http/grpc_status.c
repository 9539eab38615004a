/* See grpc_status.h, and "gRPC over HTTP2" in gRPC's repository. */
#include "broker/http/grpc_status.h"

bool rw_http_is_grpc_type(struct rw_str content_type)
{
    return rw_str_is(content_type, "application/grpc") ||
           rw_str_is(content_type, "application/grpc+proto");
}

void rw_grpc_put_message(struct rw_buf *out, const char *text)
{
    for (; *text; text++)
        if (*text == '%' || (uint8_t)*text < ' ' || (uint8_t)*text > '~' ||
            (*text == ' ' && !text[1]))
            rw_buf_printf(out, "%%%02X", (uint8_t)*text);
        else
            rw_buf_add_u8(out, (uint8_t)*text);
}

void rw_http_put_grpc_status(struct rw_buf *out, int grpc_status, const char *why)
{
    rw_buf_printf(out, "grpc-status: %d\r\n", grpc_status);
    if (!grpc_status)
        return;
    rw_buf_add_str(out, "grpc-message: ");
    rw_grpc_put_message(out, why);
    rw_buf_add_str(out, "\r\n");
}

int rw_http_grpc_status_of(int http_status)
{
    enum { INVALID = 3, DENIED = 7, EXHAUSTED = 8, UNIMPLEMENTED = 12, UNAVAILABLE = 14 };
    enum { UNAUTHENTICATED = 16 };
    switch (http_status) {
    case 400:
        return INVALID;
    case 401:
        return UNAUTHENTICATED;
    case 403:
        return DENIED;
    case 413:
        return EXHAUSTED;
    case 404:
    case 415:
        return UNIMPLEMENTED;
    default:
        return UNAVAILABLE;
    }
}
