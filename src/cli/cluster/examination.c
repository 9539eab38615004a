/* See examination.h: requests whose failure is a fact. */
#include "cli/cluster/examination.h"

#include <stdarg.h>

const char *rw_exam_text(struct rw_examination *x, const char *format, ...)
{
    char text[1000];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    return rw_arena_cstr(x->arena, rw_str(text));
}

const void *rw_exam_ask(struct rw_examination *x, int32_t node, struct rw_admin_request request)
{
    void *response = NULL;
    const int rc =
        x->fatal ? x->fatal : rw_admin_ask_once(&x->client->admin, node, request, &response);
    if (rc == RW_E_NOMEM || rc == RW_E_CANCELED)
        x->fatal = rc;
    return rc ? NULL : response;
}

void *rw_exam_array(struct rw_examination *x, int n, size_t size)
{
    return rw_arena_array(x->arena, (size_t)n + 1, size);
}

int rw_exam_refresh(struct rw_examination *x)
{
    struct rw_cluster *c = x->cluster;
    for (int i = 0; i < c->n_topics; i++)
        c->topics[i]->n_partitions = 0; /* it may have been deleted since the last look */
    return rw_cluster_refresh(c, NULL, -1, false, &x->client->err);
}
