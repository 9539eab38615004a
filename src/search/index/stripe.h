/*
 * A stripe: the index of a range of offsets, in one file that is written once and never needed
 * (docs/formats/search.md). Its sections are read, checked and cached one by one. Blocks.
 */
#pragma once

#include "log/format/path.h"
#include "search/fetched.h"

#define RW_STRIPE_SUFFIX ".search"

/* It is raised when fields or levels are read differently, or stored differently. A file of another
 * version is rebuilt. An object cannot be, and then serves only for times and for filters that need
 * no parser. */
enum { RW_STRIPE_VERSION = 11 };

enum rw_section {
    RW_SECTION_GRANULES,
    RW_SECTION_TIMES,
    RW_SECTION_SERIES,
    RW_SECTION_CELLS,
    RW_SECTION_FIELDS, /* the list of columns as a text, then the facets */
    RW_SECTION_LEVELS,
    RW_SECTION_DIRECTORY, /* the ones before it are stored compressed */
    RW_SECTION_BLOCKS,    /* terms, then columns. Never read whole: each part has a checksum */
    RW_SECTIONS
};

struct rw_stripe_header {
    int64_t from, to;       /* offsets */
    int64_t min_ms, max_ms; /* of the records */
    uint64_t bytes;         /* of the records, decompressed */
    uint32_t granules;
    bool full; /* it ended at a limit, not for lack of records */
    /* Set when it is written: */
    uint16_t version; /* the RW_STRIPE_VERSION of its writer */
    uint32_t notes_size;
    uint32_t log_crc; /* of the last batch: tells a log that was cut and written again */
    uint32_t sizes[RW_SECTIONS], crcs[RW_SECTIONS];
    uint32_t crc; /* of the header, and so of everything */
};

/* `notes` may be empty. */
RW_MUST int rw_stripe_write(const struct rw_search_source *source, struct rw_stripe_header *header,
                            struct rw_slice notes, const struct rw_buf sections[RW_SECTIONS]);
/* Appends what that would write before RW_SECTION_BLOCKS; log_crc stays as it is. */
RW_MUST int rw_stripe_encode(const struct rw_search_source *source, struct rw_stripe_header *header,
                             struct rw_slice notes, const struct rw_buf sections[RW_SECTIONS],
                             struct rw_buf *out);
RW_MUST int rw_stripe_path(struct rw_path *path, const char *dir, int64_t from, int64_t to);
bool rw_stripe_name_parse(const char *name, int64_t *ret_from, int64_t *ret_to);

/* The first error stays in `code`, and reading gives nothing from then on. */
struct rw_stripe {
    int code;
    bool is_outdated; /* it was built by other schemas or rules; `code` is RW_E_NOT_FOUND */
    struct rw_stripe_header header;
    const struct rw_search_source *source;
    struct rw_file *file;
    struct rw_cached *head;    /* the header and the notes */
    struct rw_slice undecoded; /* in the notes: pairs of a granule and its number of such records */
    struct rw_cached *sections[RW_SECTIONS];
    const struct rw_cold_object *object; /* that it lies in; NULL: it is a file */
    struct rw_terms_range near;          /* of RW_SECTION_BLOCKS: what one GET should bring */
};

/* To be closed in any case. `code` may become RW_E_AGAIN (decoding.h). */
void rw_stripe_open(struct rw_stripe *s, const struct rw_search_source *source, int64_t from,
                    int64_t to);
/* The same for the one inside an object, which must outlive it. `code` may become RW_E_AGAIN. */
void rw_stripe_open_cold(struct rw_stripe *s, const struct rw_search_source *source,
                         const struct rw_cold_object *object);
/* Valid until it is closed. */
struct rw_slice rw_stripe_section(struct rw_stripe *s, enum rw_section which);
/* Unchecked bytes of RW_SECTION_BLOCKS. */
void rw_stripe_read_blocks(struct rw_stripe *s, size_t at, void *p, size_t n);
/* Sets RW_E_CORRUPT unless `holds`. True while there is no error. */
static inline bool rw_stripe_check(struct rw_stripe *s, bool holds)
{
    if (!holds && !s->code)
        s->code = RW_E_CORRUPT;
    return !s->code;
}
/* Returns `code`. A damaged file is reported and removed, so that it is built again. */
int rw_stripe_close(struct rw_stripe *s);
