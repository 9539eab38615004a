/* See export.h. */
#include "broker/grpc/export.h"

#include "base/json.h"
#include "base/text.h"
#include "broker/http/subrequest.h"
#include "broker/rpc/door.h"

bool rw_grpc_is_otlp_path(struct rw_str path)
{
    path = rw_text_cut(&path, '?');
    return rw_str_is(path, "/v1/logs") || rw_str_is(path, "/otlp/v1/logs") ||
           rw_str_is(path, "/insert/opentelemetry/v1/logs");
}

void rw_grpc_export_header(struct rw_buf *head, bool is_grpc, struct rw_str name,
                           struct rw_str value)
{
    if (rw_str_is(name, ":path")) {
        const struct rw_str path = is_grpc ? RW_STR_LIT("/v1/logs") : value;
        rw_buf_printf(head, "POST %.*s HTTP/1.0\r\n", path.n, path.p);
    } else if (name.n > 0 && name.p[0] != ':' && !rw_str_is(name, "content-length") &&
               !rw_str_is(name, "authorization") &&
               !(is_grpc && (rw_str_is(name, "content-encoding") || rw_text_begins(name, "vl-")))) {
        rw_buf_printf(head, "%.*s: %.*s\r\n", name.n, name.p, value.n, value.p);
    }
}

int rw_grpc_export_http_status(enum rw_rpc_status status)
{
    if (status == RW_RPC_RESOURCE_EXHAUSTED) /* never temporary: see rw_rpc_busy_status() */
        return 413;
    return status == RW_RPC_UNIMPLEMENTED ? 415 : rw_rpc_http_status(status);
}

const char *rw_grpc_export_error(struct rw_buf *out, bool is_protobuf, const char *why)
{
    if (is_protobuf) {
        rw_http_put_rpc_status(out, why);
        return "application/x-protobuf";
    }
    rw_buf_add_str(out, "{\"message\":");
    rw_json_quote(out, why, strlen(why));
    rw_buf_add_str(out, "}\n");
    return RW_HTTP_JSON;
}
