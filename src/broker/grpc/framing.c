/* See framing.h, and "gRPC over HTTP2" in gRPC's repository. */
#include "broker/grpc/framing.h"

#include "batch/batch.h"

/* Memory follows what has arrived, not what was announced. */
enum { TRUSTED_BYTES = 256 << 10 };

static struct rw_slice take_bytes(struct rw_slice *rest, size_t most)
{
    const struct rw_slice taken = rw_slice(rest->p, most < rest->n ? most : rest->n);
    *rest = rw_slice(rest->p + taken.n, rest->n - taken.n);
    return taken;
}

static int decompress_body(struct rw_grpc_framer *f, size_t bytes_max)
{
    struct rw_buf plain = {0};
    const int code =
        rw_decompress(RW_CODEC_GZIP, rw_slice(f->body.p, f->body.n), bytes_max, &plain);
    rw_buf_deinit(&f->body);
    f->body = plain;
    return code == RW_OK || code == RW_E_TOO_BIG || code == RW_E_NOMEM ? code : RW_E_CORRUPT;
}

int rw_grpc_unframe(struct rw_grpc_framer *f, struct rw_slice *rest, size_t bytes_max, bool is_gzip)
{
    const struct rw_slice head = take_bytes(rest, sizeof(f->prefix) - f->n_prefix);
    memcpy(f->prefix + f->n_prefix, head.p, head.n);
    if ((f->n_prefix += head.n) < sizeof(f->prefix))
        return RW_E_SHORT;
    const size_t size = rw_load_be32(f->prefix + 1);
    if (f->prefix[0] > (is_gzip || f->keeps_compressed))
        return f->prefix[0] == 1 ? RW_E_UNSUPPORTED : RW_E_CORRUPT;
    if (size > bytes_max)
        return RW_E_TOO_BIG;
    if (!f->body.cap && size)
        rw_buf_reserve(&f->body, size < TRUSTED_BYTES ? size : TRUSTED_BYTES);
    const struct rw_slice piece = take_bytes(rest, size - f->body.n);
    rw_buf_add(&f->body, piece.p, piece.n);
    if (f->body.failed || f->body.n < size)
        return f->body.failed ? RW_E_NOMEM : RW_E_SHORT;
    f->n_prefix = 0;
    return f->prefix[0] && size && !f->keeps_compressed ? decompress_body(f, bytes_max) : RW_OK;
}

int64_t rw_grpc_timeout_us(struct rw_str text)
{
    static const char units[] = "HMSmun";
    static const int64_t unit_us[] = {3600000000, 60000000, 1000000, 1000, 1, 0};
    const char *unit = text.n >= 2 && text.n <= 9 ? strchr(units, text.p[text.n - 1]) : NULL;
    int64_t count = 0;
    for (int32_t i = 0; unit && i < text.n - 1; i++) {
        if (text.p[i] < '0' || text.p[i] > '9')
            return 0;
        count = count * 10 + text.p[i] - '0';
    }
    if (!unit || !*unit)
        return 0;
    const int64_t us = *unit == 'n' ? count / 1000 : count * unit_us[unit - units];
    return us ? us : 1;
}
