/* See listed.h. */
#include "cli/log/listed.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/bisect.h"
#include "base/mem.h"
#include "log/checkpoint.h"
#include "log/path.h"
#include "os/os.h"

struct reading {
    struct rw_listed *listed;
    bool is_out_of_memory;
};

static int add_line(void *arg, char *line)
{
    struct reading *r = arg;
    struct rw_listed *listed = r->listed;
    struct rw_listed_log log;
    int32_t partition;
    const int rc = rw_checkpoint_line(line, &partition, &log.offset);
    if (rc || log.offset <= 0 ||
        snprintf(log.name, sizeof(log.name), "%s-%" PRId32, line, partition) >=
            (int)sizeof(log.name))
        return rc;
    struct rw_listed_log *grown = rw_array_grow(listed->at, listed->n, &listed->cap, sizeof(log));
    r->is_out_of_memory = !grown;
    if (!grown)
        return RW_E_NOMEM;
    listed->at = grown;
    listed->at[listed->n++] = log;
    return RW_OK;
}

static int order_names(const void *a, const void *b)
{
    const struct rw_listed_log *x = a, *y = b;
    return strcmp(x->name, y->name);
}

int rw_listed_read(struct rw_listed *listed, const char *data_dir, const char *checkpoint)
{
    struct reading r = {.listed = listed};
    struct rw_path path;
    struct rw_buf text = {0};
    listed->n = 0;
    if (rw_path_join(&path, data_dir, checkpoint, NULL) ||
        rw_file_load(rw_os_env(), path.s, &text) ||
        rw_checkpoint_parse((const char *)text.p, text.n, add_line, &r))
        listed->n = 0;
    r.is_out_of_memory |= text.failed;
    rw_buf_deinit(&text);
    if (listed->n > 0)
        qsort(listed->at, listed->n, sizeof(*listed->at), order_names);
    return r.is_out_of_memory ? RW_E_NOMEM : RW_OK;
}

int64_t rw_listed_offset(const struct rw_listed *listed, const char *name)
{
    const size_t at = RW_BISECT(i, listed->n, strcmp(listed->at[i].name, name) < 0);
    return at < listed->n && strcmp(listed->at[at].name, name) == 0 ? listed->at[at].offset : 0;
}

void rw_listed_deinit(struct rw_listed *listed)
{
    rw_free(listed->at);
    *listed = (struct rw_listed){0};
}
