/*
 * See record_index.h. Offsets are grouped into pages, and each page has one possible slot.
 *
 * Invariant: a mapping is read only under the lock, at the position of an entry that was made since
 * the last truncation began. A truncation changes `cuts` and then takes the lock to unmap.
 */
#include "lib/record_index.h"

#include "base/crc32c.h"
#include "base/mem.h"
#include "batch/record.h"
#include "batch/run.h"
#include "lib/mappings.h"
#include "log/read/position.h"

enum { PAGE_RECORDS = 64, PAGES_MAX = 32768 }; /* 33 MiB for two million records */

struct entry {
    uint32_t position, crc;
    uint32_t size;    /* 0: there is no entry */
    int32_t after_ms; /* the record's timestamp, relative to the page's */
};

struct page {
    int64_t number, segment, timestamp;
    unsigned cuts;
    int mapping; /* the slot that its segment had; -1: none */
    struct entry entries[PAGE_RECORDS];
};

struct rollway_record_index {
    pthread_rwlock_t lock;
    struct page **pages;               /* NULL until the first entry */
    struct rollway_mappings *mappings; /* NULL: segments are not mapped */
};

int rollway_record_index_new(struct rollway_log *log)
{
    struct rollway_record_index *x = log->records = rw_alloc(sizeof(*x));
    if (!x)
        return RW_E_NOMEM;
    /* Readers must not starve a truncation. */
    *x = (struct rollway_record_index){.lock = PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP};
    if (!log->options.map_segments || log->options.read_only)
        return RW_OK;
    x->mappings = rw_zalloc(sizeof(*x->mappings));
    return x->mappings ? RW_OK : RW_E_NOMEM;
}

void rollway_record_index_unmap(struct rollway_log *log, int64_t below)
{
    struct rollway_record_index *x = log->records;
    if (!x->mappings)
        return;
    pthread_rwlock_wrlock(&x->lock);
    rollway_mappings_drop_below(x->mappings, below);
    pthread_rwlock_unlock(&x->lock);
}

void rollway_record_index_free(struct rollway_log *log)
{
    struct rollway_record_index *x = log->records;
    if (!x)
        return;
    rollway_record_index_unmap(log, INT64_MAX);
    for (size_t i = 0; x->pages && i < PAGES_MAX; i++)
        rw_free(x->pages[i]);
    pthread_rwlock_destroy(&x->lock);
    rw_free(x->pages);
    rw_free(x->mappings);
    rw_free(x);
}

/* ---- adding ---- */

struct adding {
    struct rollway_record_index *index;
    const struct rollway_run *run;
    int64_t wanted; /* the number of the page that may evict another */
    int64_t segment;
    int mapping;
};

/* NULL: its slot is taken, or there is no memory. */
static struct page *claim_page(const struct adding *a, int64_t number, int64_t timestamp)
{
    struct page **slot = &a->index->pages[number % PAGES_MAX], *page = *slot;
    const bool is_current = page && page->cuts == a->run->cuts;
    if (is_current && page->number == number && page->segment == a->segment) {
        page->mapping = a->mapping;
        return page;
    }
    if (is_current && number != a->wanted)
        return NULL;
    if (!page)
        page = *slot = rw_alloc(sizeof(*page));
    if (page)
        *page = (struct page){number, a->segment, timestamp, a->run->cuts, a->mapping, {{0}}};
    return page;
}

static void add_records(const struct adding *a, struct rw_records *records)
{
    struct rw_record r;
    struct page *page = NULL;
    int64_t due = records->batch.base_offset;
    for (const uint8_t *p = records->at; rw_records_next(records, &r) == 1 && r.offset == due;
         p = records->at, due++) {
        const size_t size = (size_t)(records->at - p);
        int32_t after_ms;
        if (due == records->batch.base_offset || due % PAGE_RECORDS == 0)
            page = claim_page(a, due / PAGE_RECORDS, r.timestamp);
        if (page && !__builtin_sub_overflow(r.timestamp, page->timestamp, &after_ms))
            page->entries[due % PAGE_RECORDS] =
                (struct entry){(uint32_t)(a->run->position + (size_t)(p - a->run->p)),
                               rw_crc32c(0, p, size), (uint32_t)size, after_ms};
    }
}

/* The segment is found under the lock, so a deletion either hides it or unmaps it afterwards. */
static void add_run(struct rollway_log *log, const struct rollway_run *run, int64_t offset)
{
    struct rollway_record_index *x = log->records;
    struct rw_records records = {.end = run->p};
    struct adding a = {x, run, offset / PAGE_RECORDS, rw_log_segment_base(log->log, offset), -1};
    if (a.segment < 0 || atomic_load(&log->cuts) != run->cuts || !rw_log_is_contiguous(log->log))
        return;
    if (x->mappings)
        a.mapping = rollway_mappings_add(x->mappings, log, a.segment);
    while (records.end < run->p + run->n) {
        rw_run_open(&records, records.end);
        add_records(&a, &records);
    }
}

void rollway_record_index_add(struct rollway_log *log, const struct rollway_run *run,
                              int64_t offset)
{
    struct rollway_record_index *x = log->records;
    pthread_rwlock_wrlock(&x->lock);
    if (!x->pages)
        x->pages = rw_zalloc(PAGES_MAX * sizeof(struct page *));
    if (x->pages)
        add_run(log, run, offset);
    pthread_rwlock_unlock(&x->lock);
}

/* ---- reading ---- */

static const struct page *find_page(struct rollway_log *log, int64_t offset)
{
    const struct rollway_record_index *x = log->records;
    const int64_t number = offset / PAGE_RECORDS;
    const struct page *page = x->pages ? x->pages[number % PAGES_MAX] : NULL;
    return page && page->number == number && page->cuts == atomic_load(&log->cuts) ? page : NULL;
}

static bool copy_mapped(const struct rollway_record_index *x, const struct page *page,
                        const struct entry *e, uint8_t *room)
{
    const struct rollway_mapping *m = page->mapping < 0 ? NULL : &x->mappings->slots[page->mapping];
    if (!m || !m->p || m->base != page->segment || (size_t)e->position + e->size > m->n)
        return false;
    memcpy(room, m->p + e->position, e->size);
    return true;
}

size_t rollway_record_index_read(struct rollway_log *log, int64_t offset, uint8_t *room,
                                 size_t room_n, int64_t *ret_timestamp)
{
    struct rollway_record_index *x = log->records;
    pthread_rwlock_rdlock(&x->lock);
    const struct page *page = find_page(log, offset);
    const struct entry e = page ? page->entries[offset % PAGE_RECORDS] : (struct entry){0};
    const bool can_copy = e.size > 0 && e.size <= room_n;
    const int64_t timestamp = can_copy ? page->timestamp + e.after_ms : 0;
    size_t n = can_copy && copy_mapped(x, page, &e, room) ? e.size : 0;
    pthread_rwlock_unlock(&x->lock);
    if (!can_copy)
        return e.size;
    if (n == 0 && rw_log_read_position(log->log, offset, e.position, room, e.size, &n))
        return 0;
    /* After a compaction, an equal record with another offset could be at this position. */
    if (n != e.size || rw_crc32c(0, room, n) != e.crc || !rw_log_is_contiguous(log->log) ||
        offset < rw_log_start(log->log))
        return 0;
    *ret_timestamp = timestamp;
    return n;
}
