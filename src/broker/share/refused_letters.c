/* See refused_letters.h. */
#include "broker/share/refused_letters.h"

#include "base/assert.h"
#include "batch/dead_letter.h"

static int add_wrapped(struct rw_builder *batch, struct rw_record letter, const char *why,
                       struct rw_arena *arena)
{
    const struct rw_record_header added[] = {
        {RW_STR_LIT(RW_DLQ_OMITTED), rw_slice("record", strlen("record"))},
        {RW_STR_LIT(RW_DLQ_REFUSED), rw_slice(why, strlen(why))},
        {RW_STR_LIT(RW_DLQ_KEY), letter.key},
        {RW_STR_LIT(RW_DLQ_VALUE), letter.value}};
    struct rw_record_header *headers =
        rw_arena_array(arena, (size_t)letter.headers_count + RW_COUNT(added), sizeof(*headers));
    size_t n = 0;
    if (!headers)
        return RW_E_NOMEM;
    while (rw_record_next_header(&letter.headers, &headers[n]) == 1)
        n++;
    memcpy(headers + n, added, sizeof(added));
    letter.key = letter.value = (struct rw_slice){0};
    return rw_builder_add(batch, &letter, headers, n + RW_COUNT(added));
}

int rw_share_wrap_refused_letters(struct rw_buf *batch, const struct rw_refused_record *refused,
                                  int32_t n)
{
    struct rw_records letters = {0};
    struct rw_arena arena = {0};
    struct rw_builder anew;
    struct rw_record letter;
    struct rw_slice bytes;
    rw_builder_init(&anew);
    int rc = rw_records_open(&letters, batch->p, batch->n);
    for (int32_t i = 0, k = 0; !rc && (rc = rw_records_next(&letters, &letter)) == 1; i++)
        rc = k < n && refused[k].index == i ? add_wrapped(&anew, letter, refused[k++].why, &arena)
                                            : rw_builder_copy(&anew, &letter);
    if (!rc && (rc = rw_builder_finish(&anew, &bytes)) == RW_OK) {
        rw_buf_clear(batch);
        rw_buf_add(batch, bytes.p, bytes.n);
    }
    rw_builder_deinit(&anew);
    rw_arena_deinit(&arena);
    rw_records_deinit(&letters);
    return batch->failed ? RW_E_NOMEM : rc;
}
