/* What the records of the topic add up to. All zero is the empty state. */
#pragma once

#include "base/list.h"
#include "base/map.h"
#include "registry/stored.h"

enum { RW_VERSIONS_MAX = 100000, RW_LATEST_VERSION = -1 };
/* Escaped, they must still fit into an export, without which no record reaches the bucket. */
enum { RW_VERSIONS_BYTES_MAX = 80 << 20 };

enum rw_compatibility {
    RW_COMPATIBILITY_UNSET,
    RW_COMPATIBILITY_NONE,
    RW_COMPATIBILITY_BACKWARD,
    RW_COMPATIBILITY_FORWARD,
    RW_COMPATIBILITY_FULL,
    RW_COMPATIBILITY_BACKWARD_TRANSITIVE,
    RW_COMPATIBILITY_FORWARD_TRANSITIVE,
    RW_COMPATIBILITY_FULL_TRANSITIVE
};

enum rw_subject_mode {
    RW_SUBJECT_MODE_UNSET,
    RW_SUBJECT_READWRITE,
    RW_SUBJECT_READONLY,
    RW_SUBJECT_READONLY_OVERRIDE,
    RW_SUBJECT_IMPORT
};

enum rw_normalizing { RW_NORMALIZING_UNSET, RW_NORMALIZING_OFF, RW_NORMALIZING_ON };

/* By those numbers, up to NULL. */
extern const char *const rw_compatibility_names[], *const rw_subject_mode_names[];

struct rw_subject_settings {
    enum rw_compatibility level;
    enum rw_normalizing normalizing;
    enum rw_subject_mode mode;
};

/* A key as another registry has written it. Compaction compares bytes, so a tombstone repeats it.
 */
struct rw_key_spelling {
    struct rw_key_spelling *next;
    size_t n;
    uint8_t bytes[];
};

struct rw_schema_id {
    int32_t number;
    struct rw_stored_schema *schema;
    struct rw_link versions; /* never empty */
};

/* An id of which a version was erased, perhaps the last. Records in topics may still name it. */
struct rw_erased_id {
    int32_t number;
    struct rw_uuid meaning; /* rw_stored_schema_meaning() */
    struct rw_uuid guid;
    bool is_chosen; /* for those who pick from a state of their own */
};

struct rw_referrer {
    struct rw_link link; /* in the subject that is referred to */
    struct rw_subject_version *from;
    int32_t to;
};

struct rw_subject_version {
    struct rw_subject *subject;
    int32_t number;
    bool is_deleted; /* softly */
    struct rw_schema_id *id;
    struct rw_link of_id;
    struct rw_stored_schema *schema; /* the id's, unless another registry gave that twice */
    struct rw_key_spelling *keys;
    uint64_t walk; /* rights.c's, with the next */
    struct rw_subject_version *next_in_walk;
    struct rw_referrer references[];
};

struct rw_subject {
    struct rw_str name;
    uint64_t hash;
    struct rw_subject_version **versions; /* ascending */
    size_t n_versions, cap_versions, n_live;
    struct rw_subject_settings settings;
    struct rw_key_spelling *config_keys, *mode_keys;
    struct rw_link referrers;
    /* The offsets behind the last record that has changed it, and that has referred to it. */
    int64_t changed_at, referred_at;
};

struct rw_subjects {
    uint64_t seed;
    struct rw_map by_name;
    struct rw_map by_id, by_guid, by_digest; /* struct rw_schema_id */
    struct rw_map by_words;                  /* the same, but only one for each hash */
    struct rw_map erased, erased_by_guid;    /* struct rw_erased_id */
    struct rw_map by_use;                    /* versions, by subject and GUID */
    struct rw_subject global;                /* its name is not set, and it has no versions */
    size_t n_live_versions, n_live_subjects;
    size_t bytes; /* of all versions: subject, text and references */
    int32_t highest_id;
    int32_t noted_id;   /* the highest that a NOOP record has */
    int64_t at;         /* the offset behind the record that is or was applied last */
    int64_t forgot_at;  /* the same for the last that left nothing of a subject */
    uint64_t checksum;  /* of versions and settings; compaction does not change it */
    uint64_t n_skipped; /* records that were not understood */
    uint64_t walks;
};

/* A schema's name in a record. */
struct rw_schema_key {
    int32_t id; /* counts if the GUID is zero */
    struct rw_uuid guid;
};

void rw_subjects_deinit(struct rw_subjects *s);

/* ---- looking. NULL: there is none. ---- */

/* A null name is that of the global settings. */
struct rw_subject *rw_subjects_find(struct rw_subjects *s, struct rw_str name);
/* `subject` may be NULL, and `number` RW_LATEST_VERSION. */
struct rw_subject_version *rw_subject_version(const struct rw_subject *subject, int32_t number,
                                              bool or_deleted);
struct rw_schema_id *rw_subjects_id(const struct rw_subjects *s, struct rw_schema_key key);
/* An id with the same format, text and references. */
struct rw_schema_id *rw_subjects_id_of(const struct rw_subjects *s,
                                       const struct rw_stored_schema *schema);
/* An id whose text has the same words: perhaps the same schema, spelled otherwise. */
struct rw_schema_id *rw_subjects_id_with_words_of(const struct rw_subjects *s,
                                                  const struct rw_stored_schema *schema);
struct rw_erased_id *rw_subjects_erased_id(const struct rw_subjects *s, int32_t number);
struct rw_erased_id *rw_subjects_erased_guid(const struct rw_subjects *s, struct rw_uuid guid);
/* A version of that subject, which may be NULL, with that schema: a live one if there is one. */
struct rw_subject_version *rw_subjects_use(const struct rw_subjects *s,
                                           const struct rw_subject *subject,
                                           struct rw_schema_key key);
/* What holds for a subject, which may be NULL; nothing is unset. */
struct rw_subject_settings rw_subjects_settings(const struct rw_subjects *s,
                                                const struct rw_subject *subject);
/* Gives a schema what its references stand for. It does not change the state, so several threads
 * may call it at once. RW_E_INVAL. */
RW_MUST int rw_subjects_link(struct rw_subjects *s, struct rw_stored_schema *schema,
                             struct rw_err *ret_err);
/* The same for a schema among `coming`, which are to be added to `s`. False: it cannot be linked.
 */
bool rw_subjects_link_coming(struct rw_subjects *s, struct rw_subjects *coming,
                             struct rw_stored_schema *schema);
/* Links it if it can be, and tells its meaning. */
struct rw_uuid rw_subjects_meaning(struct rw_subjects *s, struct rw_stored_schema *schema);

/* ---- changing, for records.c. NULL: no memory. ---- */

struct rw_subject *rw_subjects_obtain(struct rw_subjects *s, struct rw_str name);
/* In place of a version with that number, if there is one. */
struct rw_subject_version *rw_subjects_put(struct rw_subjects *s, struct rw_subject *subject,
                                           int32_t number, int32_t id,
                                           const struct rw_schema_source *source);
void rw_subjects_set_deleted(struct rw_subjects *s, struct rw_subject_version *v, bool is_deleted);
void rw_subjects_erase(struct rw_subjects *s, struct rw_subject_version *v);
RW_MUST int rw_subjects_note_erased(struct rw_subjects *s, struct rw_erased_id id);
void rw_subjects_configure(struct rw_subjects *s, struct rw_subject *subject,
                           struct rw_subject_settings settings);
/* Frees a subject of which nothing is left. */
void rw_subjects_tidy(struct rw_subjects *s, struct rw_subject *subject);
void rw_key_spellings_free(struct rw_key_spelling **list);
