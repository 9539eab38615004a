/* See archive.h. */
#include "cli/cluster/archive.h"

#include <stdio.h>
#include "base/text.h"

enum { BLOCK = 512 };

struct header {
    char name[100], mode[8], uid[8], gid[8], size[12], time[12], checksum[8], type;
    char link[100], magic[6], version[2], rest[247];
};
_Static_assert(sizeof(struct header) == BLOCK, "a header is one block");

/* ---- URLs ---- */

/* *at is behind "://". A password may have any character but a blank, so the last @ counts. */
static void add_rest_of_url(struct rw_buf *out, const char **at, const char *end)
{
    const char *from = *at, *to = from;
    while (to < end && !rw_text_is_among(*to, " \t\n\""))
        to++;
    const char *user_end = memrchr(from, '@', (size_t)(to - from));
    const char *host = user_end ? user_end : from;
    const char *query = memchr(host, '?', (size_t)(to - host));
    rw_buf_add_str(out, user_end ? "(hidden)" : "");
    rw_buf_add(out, host, (size_t)((query ? query : to) - host));
    rw_buf_add_str(out, query ? "?(hidden)" : "");
    *at = to;
}

static void add_without_credentials(struct rw_buf *out, struct rw_slice text)
{
    const char *at = (const char *)text.p, *end = at + text.n;
    while (at < end) {
        const char *mark = memmem(at, (size_t)(end - at), "://", 3), *next = mark ? mark + 3 : end;
        rw_buf_add(out, at, (size_t)(next - at));
        at = next;
        if (mark)
            add_rest_of_url(out, &at, end);
    }
}

/* ---- the archive ---- */

static void add_zeros(struct rw_buf *tar, size_t n)
{
    static const char zeros[BLOCK];
    rw_buf_add(tar, zeros, n);
}

void rw_archive_add(struct rw_buf *tar, const char *name, struct rw_slice text, int64_t time_s)
{
    struct header h = {.mode = "0000600",
                       .uid = "0000000",
                       .gid = "0000000",
                       .type = '0',
                       .magic = "ustar",
                       .version = {'0', '0'}};
    const size_t begun = tar->n;
    unsigned sum = 0;
    add_zeros(tar, BLOCK);
    if (text.n > 0)
        add_without_credentials(tar, text);
    const size_t size = tar->n - begun - BLOCK;
    (void)snprintf(h.name, sizeof(h.name), "%s", name);
    (void)snprintf(h.size, sizeof(h.size), "%011o", (unsigned)size);
    (void)snprintf(h.time, sizeof(h.time), "%011o", (unsigned)time_s);
    memset(h.checksum, ' ', sizeof(h.checksum));
    for (size_t i = 0; i < BLOCK; i++)
        sum += ((const uint8_t *)&h)[i];
    (void)snprintf(h.checksum, sizeof(h.checksum) - 1, "%06o", sum & 0777777);
    memcpy(tar->p + begun, &h, BLOCK);
    add_zeros(tar, (BLOCK - size % BLOCK) % BLOCK);
}

void rw_archive_end(struct rw_buf *tar)
{
    add_zeros(tar, BLOCK);
    add_zeros(tar, BLOCK);
}
