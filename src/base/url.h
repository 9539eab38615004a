/* A text as one segment of a URL's path, or as the value of a parameter (RFC 3986, 2.1). */
#pragma once

#include "base/buf.h"
#include "base/text.h"

static inline void rw_url_put_escaped(struct rw_buf *out, struct rw_str text)
{
    for (int32_t i = 0; i < text.n; i++) {
        const char c = text.p[i];
        if (rw_text_is_letter(c) || rw_text_is_digit(c) || rw_text_is_among(c, "-_.~"))
            rw_buf_add_u8(out, (uint8_t)c);
        else
            rw_buf_printf(out, "%%%02X", (uint8_t)c);
    }
}

/* A plus stays a plus, as it does in a path. */
static inline void rw_url_put_unescaped(struct rw_buf *out, struct rw_str text)
{
    for (int32_t i = 0; i < text.n; i++) {
        const int64_t byte =
            text.p[i] == '%' ? rw_text_hex(text.p + i + 1, text.p + text.n, 2) : -1;
        rw_buf_add_u8(out, byte < 0 ? (uint8_t)text.p[i] : (uint8_t)byte);
        i += byte < 0 ? 0 : 2;
    }
}
