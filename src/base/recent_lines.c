/* See recent_lines.h. */
#include "base/recent_lines.h"

#include "base/assert.h"

enum { FIELDS_MAX = 16 };

static const struct {
    const char *logger, *field; /* NULL: its whole lines */
} withheld[] = {
    {"audit", NULL},    /* its topic has rights of its own */
    {"config", NULL},   /* a line of the file that is not understood may be part of a key */
    {"login", "user"},  /* people type their passwords there */
    {"http", "reason"}, /* why a log line was refused may quote it */
};

static bool is_withheld(const char *logger, const char *field)
{
    for (size_t i = 0; i < RW_COUNT(withheld); i++)
        if (strcmp(withheld[i].logger, logger) == 0 &&
            (!withheld[i].field || (field && strcmp(withheld[i].field, field) == 0)))
            return true;
    return false;
}

void rw_recent_lines_deinit(struct rw_recent_lines *r)
{
    rw_buf_deinit(&r->older);
    rw_buf_deinit(&r->newer);
}

void rw_recent_lines_add(struct rw_recent_lines *r, int64_t now_ms, const struct rw_diag_line *line)
{
    struct rw_kv fields[FIELDS_MAX];
    struct rw_diag_line kept = {line->level, line->logger, line->msg, fields, 0};
    if (line->level < RW_INFO || is_withheld(line->logger, NULL))
        return;
    for (; kept.n_fields < line->n_fields && kept.n_fields < FIELDS_MAX; kept.n_fields++) {
        const struct rw_kv *f = &line->fields[kept.n_fields];
        fields[kept.n_fields] =
            is_withheld(line->logger, f->key) ? rw_kv_str(f->key, "(hidden)") : *f;
    }
    if (r->newer.n >= RW_RECENT_BYTES || r->newer.failed) {
        const struct rw_buf oldest = r->older;
        r->older = r->newer;
        r->newer = oldest;
        rw_buf_clear(&r->newer);
    }
    rw_diag_format_line(&r->newer, RW_DIAG_LOGFMT, false, now_ms, -1, &kept);
}

void rw_recent_lines_print(const struct rw_recent_lines *r, struct rw_buf *out)
{
    if (r->older.n > 0)
        rw_buf_add(out, r->older.p, r->older.n);
    if (r->newer.n > 0)
        rw_buf_add(out, r->newer.p, r->newer.n);
}
