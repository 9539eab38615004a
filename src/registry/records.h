/*
 * The records of the topic, which other registries read and write too. Keys and values are JSON.
 *
 *   SCHEMA          a version. A soft deletion repeats it; a tombstone erases it.
 *   CONFIG, MODE    the settings of a subject, or without one the global ones
 *   NOOP            ours has the highest id as its value, since compaction may erase the version.
 *                   With a subject in its key, it has the meaning of an erased id. Other registries
 *                   pass over both, and might stop at a type of our own.
 *   DELETE_SUBJECT  soft-deletes the versions up to a number. Only read.
 *   CLEAR_SUBJECT   erases the soft-deleted versions. Only read.
 */
#pragma once

#include "machine/machine.h"
#include "registry/subjects.h"

enum rw_key_type {
    RW_KEY_SCHEMA,
    RW_KEY_CONFIG,
    RW_KEY_MODE,
    RW_KEY_NOOP,
    RW_KEY_DELETE_SUBJECT,
    RW_KEY_CLEAR_SUBJECT
};

struct rw_registry_key {
    enum rw_key_type type;
    struct rw_str subject; /* may be null */
    int32_t version;       /* of RW_KEY_SCHEMA */
};

/* What it does not understand it counts in n_skipped. RW_E_NOMEM. */
RW_MUST int rw_subjects_apply(struct rw_subjects *s, const struct rw_machine_record *r,
                              struct rw_arena *scratch);

void rw_registry_key_write(const struct rw_registry_key *key, struct rw_buf *out);
/* A zero GUID is not written. */
void rw_version_value_write(const struct rw_registry_key *key, int32_t id,
                            const struct rw_schema_source *source, bool is_deleted,
                            struct rw_buf *out);
/* Of RW_KEY_CONFIG or RW_KEY_MODE. False: there is nothing to say, so it takes a tombstone. */
bool rw_settings_value_write(enum rw_key_type type, struct rw_subject_settings settings,
                             struct rw_buf *out);
void rw_noop_value_write(int32_t highest_id, struct rw_buf *out);
void rw_erased_key_write(int32_t id, struct rw_buf *out);
void rw_erased_value_write(struct rw_erased_id id, struct rw_buf *out);
bool rw_erased_value_read(struct rw_str object, struct rw_erased_id *ret_id);

/* Takes off the name of the default context. False: it names another, which has ids of its own. */
bool rw_subject_leave_context(struct rw_str *name);
