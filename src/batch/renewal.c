/* See renewal.h. */
#include "batch/renewal.h"

#include <inttypes.h>
#include <stdio.h>
#include "batch/dead_letter.h"

void rw_record_renew(struct rw_record *record, int64_t now_ms, struct rw_record_header *headers,
                     size_t *n, char digits[RW_RENEWAL_DIGITS])
{
    bool has_own_time = false; /* from an earlier renewal, or as a dead letter */
    for (size_t i = 0; i < *n; i++)
        has_own_time |= rw_str_is(headers[i].key, RW_DLQ_TIMESTAMP);
    const int len = snprintf(digits, RW_RENEWAL_DIGITS, "%" PRId64, record->timestamp);
    if (!has_own_time)
        headers[(*n)++] =
            (struct rw_record_header){RW_STR_LIT(RW_DLQ_TIMESTAMP), rw_slice(digits, (size_t)len)};
    record->timestamp = now_ms;
}
