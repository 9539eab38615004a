/*
 * The number of the term is the size of a sparse file, so a host can take over on a full disk. It
 * is not synced, because no promise outlasts a power failure.
 */
#include "lib/term.h"

#include "log/format/checkpoint.h"

#define TERMS_NAME ".terms"

/* Raises the number by `step`, and to at least 1. */
static int raise_number(struct rollway_log *log, unsigned flags, uint64_t step,
                        uint64_t *ret_number)
{
    struct rw_file *file = NULL;
    uint64_t number = 0;
    int rc = rw_file_open_in(log->env, log->dir, TERMS_NAME, RW_OPEN_WRITE | flags, &file);
    if (!rc)
        rc = file->ops->size(file, &number);
    *ret_number = number ? number + step : 1;
    if (!rc && *ret_number != number)
        rc = file->ops->truncate(file, *ret_number);
    rw_file_close(file);
    return rc;
}

int rollway_term_end(struct rollway_log *log)
{
    uint64_t number;
    if (!rw_file_is_in(log->env, log->dir, TERMS_NAME))
        return RW_OK;
    return rollway_fail_code(log, raise_number(log, 0, 1, &number), log->dir);
}

int rollway_term_begin(struct rollway_log *log, struct rollway_term *ret_term)
{
    ret_term->first_offset = rw_log_end(log->log);
    return rollway_fail_code(log, raise_number(log, RW_OPEN_CREATE, 0, &ret_term->number),
                             log->dir);
}

/*
 *   the promise is of        its offset is        so the append
 *   no term                                       was never begun
 *   an earlier term          not below this one   did not reach the log
 *   the previous term        below this one       is stored: that host gave the offset to no other
 *   an older term            below this one       is stored, or a host in between reused the offset
 *   this term                                     lost its connection for another reason than death
 */
enum rollway_fate rollway_term_judge(const struct rollway_term *term,
                                     struct rollway_promise promise)
{
    if (!promise.term || (promise.term < term->number && promise.offset >= term->first_offset))
        return ROLLWAY_NOT_STORED;
    return promise.term + 1 == term->number ? ROLLWAY_STORED : ROLLWAY_UNKNOWN;
}
