/* See producer_floor.h. */
#include "metalog/producer_floor.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "log/format/checkpoint.h"
#include "log/format/path.h"

#define FILE_NAME "rollway-producer-id-floor"

int rw_producer_floor_write(const struct rw_env *env, const char *data_dir, int64_t id)
{
    char text[32];
    const int n = snprintf(text, sizeof(text), "%" PRId64 "\n", id);
    return rw_file_replace_in(env, data_dir, FILE_NAME, text, (size_t)n, true);
}

int rw_producer_floor_read(const struct rw_env *env, const char *data_dir, int64_t *ret_id,
                           struct rw_err *ret_err)
{
    struct rw_path path;
    struct rw_buf text = {0};
    char *end = NULL;
    int rc = rw_path_join(&path, data_dir, FILE_NAME, NULL);
    rc = rc ? rc : rw_file_load(env, path.s, &text);
    const int64_t id = rc ? 0 : strtoll(rw_buf_cstr(&text), &end, 10);
    if (!rc && (strcmp(end, "\n") != 0 || id < 0 || id > INT64_MAX / 2))
        rc = RW_E_CORRUPT;
    rw_buf_deinit(&text);
    if (rc && rc != RW_E_NOT_FOUND)
        return rw_err_set(ret_err, rc, "%s/" FILE_NAME ": %s; restore the node again", data_dir,
                          rw_code_text(rc));
    *ret_id = id;
    return RW_OK;
}

void rw_producer_floor_apply(int64_t floor, struct rw_allocate_producer_ids_response *out,
                             struct rw_meta_records *list)
{
    if (out->error_code || out->producer_id_start >= floor)
        return;
    struct rw_producer_ids_record *block = list->items[list->n - 1].m;
    out->producer_id_start = floor;
    block->next_producer_id = floor + out->producer_id_len;
}
