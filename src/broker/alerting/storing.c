/* The ruler's asks of its cell. While writes fail, rules go on being evaluated and what fires
 * being sent: a cluster that cannot store is when they are needed most. */
#include "broker/alerting/ruler.h"
#include "meta/alerts.h"
#include "wire/error.h"

enum { RETRY_US = 500000 };

static void ask_cell(struct rw_ruler *r, void (*decide)(struct rw_machine *m, struct rw_ask *a),
                     void (*done)(struct rw_cell_ask *a))
{
    r->is_asking = true;
    r->records.epoch = r->epoch;
    r->ask = (struct rw_cell_ask){.ask = {.decide = decide, .out = &r->records, .arena = &r->arena},
                                  .kind = RW_COORDINATOR_ALERTS,
                                  .needs_space = decide == rw_alert_store_write,
                                  .done = done};
    rw_ruler_hold(r);
    rw_cell_ask(r->shard, &r->ask);
}

/* `why` is NULL after a success. */
static void end_ask(struct rw_ruler *r, const char *why)
{
    r->is_asking = false;
    r->book.stores = !why;
    r->store_err.code = RW_OK;
    if (why) {
        rw_err_set(&r->store_err, RW_E_AGAIN,
                   "cannot read or write " RW_ALERTS_TOPIC " (%s): see to its replicas and disks",
                   why);
        r->store_at_us = rw_shard_now_us(r->shard) + RETRY_US;
    }
    rw_arena_deinit(&r->arena);
    rw_ruler_wake(r);
}

static const char *failure_of(const struct rw_cell_ask *a, int code)
{
    return a->ask.error ? rw_kerr_name(a->ask.error) : code ? rw_code_text(code) : NULL;
}

static void book_read(struct rw_cell_ask *a)
{
    struct rw_ruler *r = RW_CONTAINER(a, struct rw_ruler, ask);
    if (!rw_ruler_release(r))
        return;
    const char *why =
        failure_of(a, a->ask.error ? RW_OK : rw_book_load(&r->book, &r->records, !r->is_loaded));
    r->is_loaded |= !why;
    r->is_stale = why;
    end_ask(r, why);
}

static void changes_written(struct rw_cell_ask *a)
{
    struct rw_ruler *r = RW_CONTAINER(a, struct rw_ruler, ask);
    if (!rw_ruler_release(r))
        return;
    rw_book_changes_ended(&r->book, &r->records, !a->ask.error);
    end_ask(r, failure_of(a, RW_OK));
}

void rw_ruler_store(struct rw_ruler *r)
{
    if (r->is_asking || rw_shard_now_us(r->shard) < r->store_at_us)
        return;
    r->records = (struct rw_alert_records){0};
    if (!r->is_loaded || r->is_stale) {
        ask_cell(r, rw_alert_store_read, book_read);
    } else if (!rw_book_has_changes(&r->book)) {
        return;
    } else if (rw_book_take_changes(&r->book, rw_ruler_receivers(r), &r->arena, &r->records)) {
        rw_book_changes_ended(&r->book, &r->records, false);
        end_ask(r, rw_code_text(RW_E_NOMEM));
    } else {
        ask_cell(r, rw_alert_store_write, changes_written);
    }
}

static int apply_change(struct rw_ruler *r)
{
    int rc = RW_OK;
    for (size_t i = 0; !rc && i < r->records.n; i++) {
        const struct rw_alert_record *record = &r->records.at[i];
        if (record->value)
            rc = rw_book_put(&r->book, &record->key, record->value);
        else
            rw_book_remove(&r->book, rw_book_find(&r->book, &record->key));
    }
    return rc;
}

static void change_written(struct rw_cell_ask *a)
{
    struct rw_ruler *r = RW_CONTAINER(a, struct rw_ruler, ask);
    if (a->ask.error)
        rw_ruler_refuse(r->change, 503,
                        "the change may not be stored (%s): see to the replicas and disks of "
                        "%s, and try again",
                        rw_kerr_name(a->ask.error), RW_ALERTS_TOPIC);
    else
        rw_ruler_answer(r->change, 202, rw_slice(NULL, 0));
    if (!rw_ruler_release(r))
        return;
    const char *why = failure_of(a, a->ask.error ? RW_OK : apply_change(r));
    r->is_stale = why;
    end_ask(r, why);
}

void rw_ruler_store_change(struct rw_ruler *r, struct rw_ruler_call *c)
{
    r->change = c;
    ask_cell(r, rw_alert_store_write, change_written);
}
