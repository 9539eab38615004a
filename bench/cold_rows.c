/* bench_cold_rows TOPIC_ID N FILE: writes the file of rows of a partition 0 whose N objects have
 * one offset each, for cold_history.py. */
#include <stdio.h>
#include <stdlib.h>
#include "cold/rows.h"

enum { OBJECT_BYTES = 1000, HEAD_BYTES = 500 };

int main(int argc, char **argv)
{
    struct rw_cold_file file = {0};
    struct rw_buf bytes = {0};
    if (argc != 4 || !rw_uuid_parse(rw_str(argv[1]), &file.topic_id))
        return 2;
    for (int64_t i = 0, n = strtoll(argv[2], NULL, 10); i < n; i++) {
        const struct rw_cold_row row = {.object = {.name = {file.topic_id, .from = i, .to = i + 1},
                                                   .size = OBJECT_BYTES,
                                                   .log_bytes = OBJECT_BYTES,
                                                   .head_size = HEAD_BYTES},
                                        .from = i,
                                        .to = i + 1};
        struct rw_cold_rows *more;
        if (rw_cold_rows_merge(file.rows, &row, 1, (struct rw_cold_keep){.end = INT64_MAX}, &more))
            return 1;
        rw_cold_rows_unref(file.rows);
        file.rows = more;
    }
    rw_cold_file_encode(&file, &bytes);
    FILE *out = bytes.failed ? NULL : fopen(argv[3], "wb");
    const bool is_written = out && fwrite(bytes.p, 1, bytes.n, out) == bytes.n;
    return out && fclose(out) == 0 && is_written ? 0 : 1;
}
