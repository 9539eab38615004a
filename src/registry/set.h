/*
 * A whole registry, or a part of one, as one document of JSON (docs/formats/schemas.md). Exports,
 * imports, restores and the bucket all use it.
 */
#pragma once

#include "base/arena.h"
#include "registry/subjects.h"

#define RW_SCHEMA_SET_BEGINNING "{\"rollwaySchemas\":1"

enum {
    RW_SCHEMA_SET_BYTES_MAX = 200 << 20,
    /* The writer adds a set of schemas on its event loop, so a larger one comes in pieces. */
    RW_SCHEMA_SET_PIECE_ROWS = 1000,
    RW_SCHEMA_SET_PIECE_BYTES = 4 << 20
};

/* Why a schema cannot come into a registry: records would be read by the wrong one. */
enum rw_schema_clash { RW_NO_CLASH, RW_ID_WAS_ANOTHERS, RW_GUID_IS_ANOTHERS };

struct rw_schema_set_version {
    struct rw_str subject;
    int32_t number, id;
    bool is_deleted;
    struct rw_stored_schema *schema; /* held */
    bool lacks_guid;                 /* it was read without one */
    enum rw_schema_clash clash;      /* rw_schema_set_judge() */
};

struct rw_schema_set_settings {
    struct rw_str subject; /* null: the global ones */
    struct rw_subject_settings own;
};

/* All zero is empty. */
struct rw_schema_set {
    struct rw_schema_set_version *versions;
    struct rw_schema_set_settings *settings;
    struct rw_erased_id *erased;
    size_t n_versions, cap_versions, n_settings, cap_settings, n_erased, cap_erased;
    int32_t highest_id;  /* at least that of each version */
    uint64_t n_left_out; /* entries that were not understood, such as those of contexts */
    struct rw_arena arena;
};

void rw_schema_set_deinit(struct rw_schema_set *s);

/* All of these add to it, and may fail with RW_E_NOMEM. */
RW_MUST int rw_schema_set_add_version(struct rw_schema_set *s, struct rw_schema_set_version v);
RW_MUST int rw_schema_set_add_settings(struct rw_schema_set *s,
                                       struct rw_schema_set_settings settings);
RW_MUST int rw_schema_set_add_erased(struct rw_schema_set *s, struct rw_erased_id id);
/* Quick: it shares the schemas. */
RW_MUST int rw_schema_set_take(struct rw_schema_set *s, const struct rw_subjects *from);
/* Documents, lists of versions or single versions, one after the other. RW_E_INVAL with words. */
RW_MUST int rw_schema_set_read(struct rw_schema_set *s, struct rw_str text, struct rw_err *ret_err);
/* The members compatibilityLevel, normalize and mode of an object. RW_E_INVAL with words. */
RW_MUST int rw_schema_set_read_settings(struct rw_str object, struct rw_subject_settings *settings,
                                        struct rw_err *ret_err);

/* By subject and version. */
void rw_schema_set_sort(struct rw_schema_set *s);
void rw_schema_set_write(const struct rw_schema_set *s, struct rw_buf *out);
/* Not its highest id. Of two in one place, the later stays. */
RW_MUST int rw_schema_set_put(const struct rw_schema_set *s, struct rw_subjects *into);
/* Its id has no other schema or GUID there, and its place in the subject no other id. */
bool rw_schema_set_version_fits(const struct rw_schema_set_version *v, struct rw_subjects *there);
