/* A bucket may have the same offsets in several objects, after a change of leader or as a tail.
 * Each record is printed once, and offsets that no object has are reported. */
#include "cli/log/export_objects.h"

#include <inttypes.h>
#include "base/order.h"
#include "base/out_of_memory.h"
#include "cli/log/objects.h"
#include "cli/record/record_json.h"
#include "log/format/txn_index.h"

struct export
{
    struct rw_records records;
    struct rw_txn_index aborted; /* of the object; empty without --read-committed */
    int64_t next;                /* nothing below is printed; -1: not known yet */
    int64_t from_ms;             /* INT64_MIN once a record has reached it */
    int64_t left;
    bool json, is_done;
};

static void print_json(struct rw_buf *out, const struct rw_record *r)
{
    struct rw_json j = rw_json_begin_object(out, 0);
    rw_json_int(&j, "offset", r->offset);
    rw_json_int(&j, "timestamp", r->timestamp);
    rw_contents_json(&j, r);
    rw_json_finish(&j);
}

static int export_batch(struct rw_cli *cli, struct export *x, const uint8_t *p, size_t size)
{
    struct rw_buf *out = rw_cli_out(cli);
    struct rw_record r;
    int rc = rw_records_open(&x->records, p, size);
    if (rc)
        return rc;
    while (!x->is_done && (rc = rw_records_next(&x->records, &r)) == 1) {
        if (r.offset < x->next || r.timestamp < x->from_ms)
            continue;
        x->from_ms = INT64_MIN;
        if (x->json) {
            print_json(out, &r);
        } else {
            rw_buf_add(out, r.value.p, r.value.n);
            rw_buf_add_u8(out, '\n');
        }
        x->is_done = --x->left == 0 || rw_cli_flush_if_full(cli);
    }
    return rc < 0 ? rc : RW_OK;
}

static int export_block(struct rw_object_file *f, struct export *x, size_t i)
{
    int exit_code = rw_object_read_block(f, i, RW_COLD_UNCOMPRESSED);
    struct rw_batch b;
    for (size_t at = 0;
         at < f->batches.n && !rw_batch_decode(f->batches.p + at, f->batches.n - at, &b);
         at += rw_batch_size(&b)) {
        if (rw_batch_is_control(&b) || b.records_count == 0 ||
            (b.attributes & RW_ATTR_TRANSACTIONAL &&
             rw_txn_index_covers(&x->aborted, b.producer_id, b.base_offset)))
            continue;
        const int rc = export_batch(f->cli, x, f->batches.p + at, rw_batch_size(&b));
        if (rc)
            exit_code = rw_cli_fail(f->cli, RW_EXIT_UNHEALTHY, NULL, "%s: offset %" PRId64 ": %s",
                                    f->path, b.base_offset, rw_code_text(rc));
    }
    return exit_code;
}

static void take_aborted(const struct rw_cold_head *head, struct rw_txn_index *out)
{
    out->n = 0;
    for (size_t i = 0; i < head->n_aborted; i++) {
        const struct rw_cold_aborted a = rw_cold_head_aborted(head, i);
        rw_assert_allocated(
            rw_txn_index_add(out, &(struct rw_aborted_txn){a.producer_id, a.first_offset,
                                                           a.last_offset, a.last_stable}));
    }
}

static int export_object(struct rw_object_file *f, void *arg)
{
    struct export *x = arg;
    const struct rw_cold_head *head = &f->head;
    const struct rw_cold_name *name = &head->object.name;
    int worst = RW_EXIT_OK;
    if (x->next >= 0 && x->next < name->from)
        worst = rw_cli_fail(f->cli, RW_EXIT_UNHEALTHY, NULL,
                            "no intact object here has the offsets %" PRId64 "-%" PRId64, x->next,
                            name->from - 1);
    x->next = rw_max(x->next, name->from);
    if (rw_cli_has(f->cli, "read-committed"))
        take_aborted(head, &x->aborted);
    for (size_t i = rw_cold_find_time(head, x->next, x->from_ms);
         i < head->n_blocks && !x->is_done && !rw_cli_interrupted(); i++)
        worst = (int)rw_max(worst, export_block(f, x, i));
    x->next = rw_max(x->next, name->to);
    return worst;
}

int rw_export_objects(struct rw_cli *cli, const char *path, int64_t from_ms, bool json)
{
    const bool by_time = rw_cli_has(cli, "time");
    struct export x = {.next = by_time ? -1 : rw_cli_int(cli, "offset", -1),
                       .from_ms = from_ms,
                       .left = rw_cli_int(cli, "limit", INT64_MAX),
                       .json = json};
    if (x.left < 0)
        return rw_cli_usage(cli, "--limit must be a number of records: 0 or more");
    if (rw_cli_int(cli, "offset", 0) < 0)
        return rw_cli_usage(cli, "--offset must be 0 or more");
    x.is_done = x.left == 0;
    const int exit_code = rw_objects_each(cli, path, export_object, &x, &x.is_done);
    rw_records_deinit(&x.records);
    rw_txn_index_deinit(&x.aborted);
    return exit_code;
}
