/* See record_reader.h. The markers are read ahead once, when the first transaction is met. */
#include "backup/record_reader.h"

#include <stdlib.h>
#include "base/bisect.h"
#include "base/mem.h"
#include "base/order.h"

int rw_record_reader_open(struct rw_record_reader *r, const struct rw_loaded_generation *g,
                          const struct rw_backup_log *log, int64_t from)
{
    *r = (struct rw_record_reader){.generation = g, .log = log, .from = rw_max(from, log->start)};
    rw_piece_reader_init(&r->pieces, g->copy, r->dir.s, log, r->from);
    return rw_generation_dir_of(g, log, &r->dir);
}

void rw_record_reader_close(struct rw_record_reader *r)
{
    rw_piece_reader_deinit(&r->pieces);
    rw_records_deinit(&r->records);
    rw_free(r->markers);
}

static int add_marker(struct rw_record_reader *r, const struct rw_piece_reader *at)
{
    struct rw_record record;
    int16_t type = -1;
    int32_t epoch = 0;
    int rc = rw_records_open(&r->records, at->bytes.p, at->bytes.n);
    if (rc || (rc = rw_records_next(&r->records, &record)) != 1)
        return rc; /* compaction empties a marker when its records are gone */
    if ((rc = rw_control_type(&record, &type, &epoch)) || type > RW_CONTROL_COMMIT)
        return rc;
    r->markers = rw_array_grow(r->markers, r->n_markers, &r->cap_markers, sizeof(*r->markers));
    r->markers[r->n_markers++] = (struct rw_backup_marker){
        at->batch.producer_id, at->batch.base_offset, type == RW_CONTROL_COMMIT};
    return RW_OK;
}

static int by_producer(const void *left, const void *right)
{
    const struct rw_backup_marker *a = left, *b = right;
    if (a->producer_id != b->producer_id)
        return a->producer_id < b->producer_id ? -1 : 1;
    return (a->offset > b->offset) - (a->offset < b->offset);
}

static int read_markers(struct rw_record_reader *r)
{
    struct rw_piece_reader ahead;
    int rc = RW_OK;
    rw_piece_reader_init(&ahead, r->generation->copy, r->dir.s, r->log,
                         r->pieces.batch.base_offset);
    while (!rc && (rc = rw_piece_reader_next(&ahead)) == 1)
        rc = rw_batch_is_control(&ahead.batch) ? add_marker(r, &ahead) : RW_OK;
    rw_piece_reader_deinit(&ahead);
    if (r->n_markers > 0)
        qsort(r->markers, r->n_markers, sizeof(*r->markers), by_producer);
    r->has_markers = true;
    return rc;
}

static bool is_committed(const struct rw_record_reader *r, const struct rw_batch *b)
{
    const struct rw_backup_marker own = {b->producer_id, b->base_offset, false};
    const size_t next = RW_BISECT(i, r->n_markers, by_producer(&r->markers[i], &own) < 0);
    const char *text;
    if (next < r->n_markers && r->markers[next].producer_id == b->producer_id)
        return r->markers[next].commits;
    for (size_t at = 0;
         (text = rw_backup_next_fact(&r->generation->manifest, RW_FACT_COMMITTING, &at));)
        if (strtoll(text, NULL, 10) == b->producer_id)
            return true;
    return false;
}

static int enter_batch(struct rw_record_reader *r)
{
    const struct rw_batch *b = &r->pieces.batch;
    if (rw_batch_is_control(b))
        return rw_gap_note(&r->gap, b, r->pieces.bytes);
    if (b->attributes & RW_ATTR_TRANSACTIONAL) {
        const int rc = r->has_markers ? RW_OK : read_markers(r);
        if (rc || !is_committed(r, b))
            return rc ? rc : rw_gap_note(&r->gap, b, r->pieces.bytes);
    }
    r->is_in_batch = true;
    return rw_records_open(&r->records, r->pieces.bytes.p, r->pieces.bytes.n);
}

int rw_record_reader_next(struct rw_record_reader *r)
{
    for (;;) {
        int rc = r->is_in_batch ? rw_records_next(&r->records, &r->record) : 0;
        if (rc < 0 || (rc == 1 && r->record.offset >= r->from))
            return rc;
        if (rc == 1)
            continue;
        r->is_in_batch = false;
        if ((rc = rw_piece_reader_next(&r->pieces)) != 1 || (rc = enter_batch(r)) != RW_OK)
            return rc;
    }
}

/* ---- comparing one record ---- */

int rw_record_sample_take(const struct rw_loaded_generation *g, const struct rw_backup_log *log,
                          int64_t below, struct rw_record_sample *ret)
{
    struct rw_record_sample last = {.offset = -1};
    int rc = RW_OK;
    for (size_t i = log->files.n; rc >= 0 && last.offset < 0 && i-- > 0;) {
        const int64_t base = rw_backup_base_of(&log->files.at[i]);
        struct rw_record_reader reader;
        if (base < 0 || base >= below)
            continue;
        rc = rw_record_reader_open(&reader, g, log, base);
        while (rc >= 0 && (rc = rw_record_reader_next(&reader)) == 1 &&
               reader.record.offset < below)
            last = (struct rw_record_sample){reader.record.offset,
                                             rw_backup_record_crc(&reader.record)};
        rw_record_reader_close(&reader);
        below = base;
    }
    *ret = last;
    return rc < 0 ? rc : RW_OK;
}
