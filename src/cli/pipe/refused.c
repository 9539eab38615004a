/*
 * Records that the target topic does not take: too large for it, with a time that it refuses,
 * without the key that compaction needs. To read them again from the checkpoint would end in the
 * same answer, for ever; --on-error says what becomes of them.
 *
 * A broker may refuse a whole batch for one record without saying which. Then each is sent alone.
 */
#include "base/mem.h"
#include "cli/pipe/pipe.h"

struct rw_pipe_refused {
    struct rw_pipe_refused *next;
    int32_t partition, count;
    struct rw_client_err why;
    size_t n;
    uint8_t batch[];
};

static bool is_about_records(int16_t error)
{
    return error == RW_KERR_MESSAGE_TOO_LARGE || error == RW_KERR_RECORD_LIST_TOO_LARGE ||
           error == RW_KERR_INVALID_RECORD || error == RW_KERR_INVALID_TIMESTAMP;
}

bool rw_pipe_keep_refused(struct rw_pipe *p, const struct rw_delivery *d)
{
    bool goes_on = p->on_error == RW_PIPE_SKIP || p->on_error == RW_PIPE_DLQ;
    bool buried = p->dlq && strcmp(d->topic, p->dlq) == 0; /* there is no other place for it */
    if (!goes_on || buried || !is_about_records(d->err->kafka))
        return false;
    struct rw_pipe_refused *r = rw_zalloc(sizeof(*r) + d->batch.n);
    r->partition = d->partition;
    r->count = d->count;
    r->why = *d->err;
    r->n = d->batch.n;
    memcpy(r->batch, d->batch.p, d->batch.n);
    *(p->refused ? &p->last_refused->next : &p->refused) = r;
    p->last_refused = r;
    p->written -= d->count;
    return true;
}

/* One record, or each of several by itself. */
static int handle_refused_record(struct rw_pipe *p, const struct rw_pipe_refused *r,
                                 struct rw_record *record)
{
    struct rw_pipe_item item = {.topic = p->topic, .partition = r->partition, .record = record};
    record->offset = -1;
    if (r->count > 1)
        return rw_pipe_put_alone(p, &item);
    bool too_large =
        r->why.kafka == RW_KERR_MESSAGE_TOO_LARGE || r->why.kafka == RW_KERR_RECORD_LIST_TOO_LARGE;
    if (p->on_error == RW_PIPE_DLQ)
        return rw_pipe_put_dead_letter(p, &item, too_large ? "too_large" : "refused", r->why.text);
    p->skipped++;
    rw_cli_note(p->cli, "left out: %s", r->why.text);
    return RW_EXIT_OK;
}

int rw_pipe_handle_refused(struct rw_pipe *p)
{
    struct rw_records records = {.at = NULL};
    struct rw_record record;
    int exit_code = RW_EXIT_OK;
    while (p->refused && exit_code == RW_EXIT_OK) {
        struct rw_pipe_refused *r = p->refused;
        int rc = rw_records_open(&records, r->batch, r->n);
        while (!rc && exit_code == RW_EXIT_OK && (rc = rw_records_next(&records, &record)) == 1) {
            exit_code = handle_refused_record(p, r, &record);
            rc = RW_OK;
        }
        if (rc)
            exit_code = rw_cli_fail(p->cli, RW_EXIT_FAILED, NULL, "%s", r->why.text);
        p->refused = r->next; /* what was added meanwhile stands behind it */
        rw_free(r);
    }
    rw_records_deinit(&records);
    return exit_code;
}

void rw_pipe_forget_refused(struct rw_pipe *p)
{
    while (p->refused) {
        struct rw_pipe_refused *next = p->refused->next;
        rw_free(p->refused);
        p->refused = next;
    }
}
