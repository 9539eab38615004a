/* See close_mark.h. */
#include "log/format/close_mark.h"

#include <stdlib.h>

#include "log/format/checkpoint.h"

static int parse_mark(void *arg, char *line)
{
    struct rw_close_mark *mark = arg;
    char *second, *rest;
    mark->end = strtoll(line, &second, 10);
    mark->bytes = strtoull(second, &rest, 10);
    return rest > second ? RW_OK : RW_E_CORRUPT;
}

int rw_close_mark_load(const struct rw_env *env, const char *dir, struct rw_close_mark *ret_mark)
{
    struct rw_buf text = {0};
    struct rw_close_mark mark = {0};
    int rc = rw_file_load_in(env, dir, RW_CLOSE_MARK_NAME, &text);
    if (!rc)
        rc = rw_checkpoint_parse((const char *)text.p, text.n, parse_mark, &mark);
    rw_buf_deinit(&text);
    if (!rc)
        *ret_mark = mark;
    return rc;
}
