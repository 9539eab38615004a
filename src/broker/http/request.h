/* The head of an HTTP request, as far as the broker keeps it. Absent headers are "". */
#pragma once

#include <stdbool.h>

enum {
    RW_HTTP_HEADER_BYTES = 16384,         /* request line and headers together */
    RW_HTTP_TARGET_BYTES = 8192,          /* path and query, as far as they lie in the request */
    RW_HTTP_LONG_QUERY_BYTES = 384 << 10, /* beyond that: 128 KiB of LogQL with its %XX */
    RW_HTTP_PATH_BYTES = 512
};

/* Bits, so that a route can name several. HEAD counts as GET. */
enum rw_http_method {
    RW_HTTP_GET = 1,
    RW_HTTP_POST = 2,
    RW_HTTP_PUT = 4,
    RW_HTTP_DELETE = 8,
    /* No method: though the route searches, its body is no form, and may have 1 MiB. */
    RW_HTTP_TAKES_FILES = 16,
    /* No method: some of the route's clients drop their data after 429, so they get 503. */
    RW_HTTP_BUSY_IS_503 = 32
};

struct rw_http_request {
    unsigned method; /* enum rw_http_method; 0: another one */
    bool head;       /* HEAD: answer without body */
    bool options;    /* OPTIONS: answer with what is allowed */
    bool is_grpc;    /* by its Content-Type */
    bool keep_alive;
    bool old;                        /* HTTP/1.0: no chunks, and keep-alive must be announced */
    int refuse;                      /* status for a malformed or oversized request; 0: fine */
    char path[RW_HTTP_TARGET_BYTES]; /* without query, still with its %XX; "*" of OPTIONS */
    const char *query;               /* what follows '?'; "": nothing */
    char host[256];
    char accept[1024];
    char encodings[256]; /* Accept-Encoding */
    char user_agent[16]; /* its beginning */
    char expect[32];
    char content_type[128];
    char content_encoding[32];
    char grpc_encoding[32], grpc_timeout[16];
    char authorization[RW_HTTP_HEADER_BYTES]; /* a token with many groups has over 10 kB */
    char cookie[8192];                        /* other programs on the same host add theirs */
    char requested_with[16];                  /* X-Requested-With: the console sends it */
    char origin[272];
    char fetch_site[32];    /* Sec-Fetch-Site */
    char forwarded_for[64]; /* X-Forwarded-For, X-Real-IP and Forwarded */
    char upgrade[32];
    char websocket_key[32];
    char websocket_version[8];
    char topic[256];     /* X-Rollway-Topic */
    char loki_flags[64]; /* X-Loki-Response-Encoding-Flags */
    bool has_other_tenant_header;
    const char *tenant_problem; /* why the request is refused; NULL: it is not (tenant.h) */
    /* From here on, a value that does not fit is refused: cut off, it would ask for something else.
     */
    char tenant[256]; /* X-Scope-OrgID, or made of the next two */
    char account_id[32], project_id[32];
    /* VL-Ignore-Fields and the other headers that stand for parameters of VictoriaLogs. */
    char vl_ignore_fields[1024], vl_stream_fields[512], vl_extra_fields[512], vl_time_field[128];
    char vl_msg_field[512], vl_decolorize_fields[256], vl_debug[8];
};
