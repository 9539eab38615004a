/*
 * Records that name a schema are searched as the JSON that they stand for.
 *
 * What is derived from such records, a stripe or a cached result, is right only while each name
 * means what it meant then, be that a schema or nothing. So it carries *notes* of the names that
 * were met, and is used only while they hold.
 *
 * The registry's copy may lag behind a producer. Until the owner has set `is_current`, an unknown
 * name gives RW_E_AGAIN and sets `wants_current`, as does any name while the copy loads. Blocks.
 */
#pragma once

#include "serde/record.h"

struct rw_registry_facts {
    bool exists, is_loading;
    bool has_subjects, has_key_subject; /* of the topic */
    uint64_t checksum;                  /* of all that it has */
};

/* Both may be called on any thread. */
struct rw_schema_finder {
    /* The caller releases the schema. The fingerprint tells it from others that had or will have
     * its name, and is not 0. RW_E_NOT_FOUND. RW_E_INVAL: it does not parse. RW_E_NOMEM. */
    int (*find)(const void *arg, const struct rw_framed *name, struct rw_schema **ret_schema,
                uint64_t *ret_fingerprint);
    struct rw_registry_facts (*facts)(const void *arg, struct rw_str topic);
    const void *arg;
};

struct rw_undecoded {
    int64_t offset, timestamp;
};

/* For one thread and topic at a time. Zero-initialise. */
struct rw_decoding {
    struct rw_registry_facts facts;
    bool is_current, wants_current;
    struct rw_undecoded *undecoded; /* among the records of the last rw_decode_records() */
    size_t n_undecoded;
    enum { RW_SAMPLE_NOT_TAKEN, RW_SAMPLE_PLAIN, RW_SAMPLE_NAMES_SCHEMAS } sample; /* detect.c's */
    /* The rest is private. */
    const struct rw_schema_finder *finder;
    struct rw_met_name *names;
    size_t n_names, names_cap, last_name, undecoded_cap;
    bool has_more_names; /* than it keeps; the registry then had this checksum: */
    uint64_t checksum;
    struct rw_buf key, value, records;
};

/* At the start of each job. Returns `d`, or NULL without a finder. */
struct rw_decoding *rw_decoding_begin(struct rw_decoding *d, const struct rw_schema_finder *finder,
                                      struct rw_str topic, bool is_current);
/* Leaves it as new. */
void rw_decoding_deinit(struct rw_decoding *d);

/* False: none of the next n records names a schema. Quick. */
bool rw_records_may_name_schemas(const struct rw_records *records, int32_t n, bool in_keys);
/* Takes at least one record off `from`, and gives them again with JSON for keys and values, valid
 * until the next call. RW_E_CORRUPT, RW_E_NOMEM. After RW_E_AGAIN `from` is as it was. */
RW_MUST int rw_decode_records(struct rw_decoding *d, struct rw_records *from,
                              struct rw_slice *ret_bytes, int32_t *ret_count);

/* ---- notes; all of these take NULL ---- */

void rw_decoding_forget_names(struct rw_decoding *d);
bool rw_decoding_has_met_names(const struct rw_decoding *d);
/* Of the names since they were last forgotten. */
void rw_decoding_write_notes(const struct rw_decoding *d, struct rw_buf *out);
/* 1: they hold, and their names count as met. 0: they do not. RW_E_AGAIN, RW_E_NOMEM. */
int rw_decoding_check_notes(struct rw_decoding *d, struct rw_slice notes);
