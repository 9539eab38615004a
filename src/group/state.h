/* The machine's state: groups, and their committed offsets. */
#pragma once

#include "group/group.h"
#include "wire/error.h"
#include "wire/messages.h"

/* The int16 at the start of a record's key. */
enum rw_group_record {
    RW_RECORD_OLD_OFFSET = 0,
    RW_RECORD_OFFSET = 1,
    RW_RECORD_CLASSIC_GROUP = 2,
    RW_RECORD_GROUP_EPOCH = 3,
    RW_RECORD_MEMBER = 5,
    RW_RECORD_TARGET_EPOCH = 6,
    RW_RECORD_TARGET = 7,
    RW_RECORD_ASSIGNMENT = 8
};

enum { RW_CHANGES_KEPT = 64 };

struct rw_groups {
    struct rw_group_config config;
    struct rw_map groups;       /* struct rw_group */
    struct rw_map transactions; /* offsets.c's, by producer id */
    /* The groups by their last record, the oldest first: without offsets, and with some. */
    struct rw_link bare_by_use, by_use;
    struct rw_deadline expiry;
    bool has_offsets_to_move;      /* topic_changes.c, at the next change of a topic */
    const struct rw_group *latest; /* looked up or logged last: checked when the decision ends */
    uint64_t metadata_version;     /* grows with each topic that changes; 0 during replay */
    struct rw_uuid changed_topics[RW_CHANGES_KEPT]; /* the latest, each at its version */
};

/* It has members of at most one kind. With neither it is a simple group: offsets only. */
struct rw_group {
    struct rw_str id;
    struct rw_map offsets;          /* struct rw_offset */
    struct rw_slice classic_record; /* the stored value; `classic` is built from it at load */
    struct rw_classic *classic;
    struct rw_consumer_group *consumer;
    struct rw_link use;
};

struct rw_commit {
    int64_t offset;
    int32_t leader_epoch;
    struct rw_str metadata;
    int64_t time_ms, expiry_ms; /* expiry -1: the broker's retention counts */
    int64_t record;             /* its offset in the log: the higher one wins, as in compaction */
};

/* A partition for which the group has a commit, pending ones of open transactions, or both. */
struct rw_offset {
    struct rw_str topic;
    struct rw_uuid topic_id; /* of the last commit; zero if an older Kafka wrote that */
    int32_t partition;
    struct rw_commit *committed; /* NULL: none */
    struct rw_link pending;
};

static inline struct rw_groups *rw_groups_of(const struct rw_machine *m)
{
    return m->state;
}

static inline const struct rw_group_config *rw_group_config_of(const struct rw_machine *m)
{
    return &rw_groups_of(m)->config;
}

/* ---- support.c; whatever finds no memory fails the machine ---- */

/* Maps of structs that start with their name, a struct rw_str. */
void *rw_named_get(const struct rw_machine *m, const struct rw_map *map, struct rw_str name);
/* Finds it, or adds a zeroed one that holds a copy of the name. */
void *rw_named_ensure(struct rw_machine *m, struct rw_map *map, struct rw_str name, size_t size);
void rw_named_free(const struct rw_machine *m, struct rw_map *map, void *item);
/* Zeroed memory until the decision ends. */
void *rw_group_scratch(struct rw_machine *m, size_t count, size_t size);
/* The items of a map in scratch memory, up to a NULL; sorted unless `order` is NULL. Never NULL. */
void *const *rw_group_items(struct rw_machine *m, const struct rw_map *map,
                            int (*order)(const void *, const void *));
/* For qsort(): over struct rw_str, and over pointers to named structs. */
int rw_order_strs(const void *a, const void *b);
int rw_order_named(const void *a, const void *b);
/* Replace an owned copy; a null value frees it. */
void rw_keep_bytes(struct rw_machine *m, struct rw_slice *owned, struct rw_slice value);
void rw_keep_str(struct rw_machine *m, struct rw_str *owned, struct rw_str value);
/* Reads a version and then the fields. A newer version is read as the newest known one. */
RW_MUST int rw_group_decode(const struct rw_desc *d, struct rw_slice bytes, struct rw_arena *arena,
                            void *ret_fields);
/* The reverse, into scratch memory. */
struct rw_slice rw_group_encode(struct rw_machine *m, const struct rw_desc *d, int16_t version,
                                const void *fields);
/* "PREFIX-UUID" in scratch memory. */
struct rw_str rw_group_new_member_id(struct rw_machine *m, struct rw_str prefix);

/* ---- group.c ---- */

struct rw_group *rw_group_find(const struct rw_machine *m, struct rw_str id);
struct rw_group *rw_group_ensure(struct rw_machine *m, struct rw_str id);
/* It exists, or there is room for one more. Another group may be erased for that. */
bool rw_group_admit(struct rw_machine *m, struct rw_str id);
size_t rw_group_size(const struct rw_group *g);
const char *rw_group_state_name(const struct rw_group *g);
/* The generation, or the group epoch. */
int32_t rw_group_generation(const struct rw_group *g);
/* Writes the tombstones of a group without members, and frees it. */
void rw_group_erase(struct rw_machine *m, struct rw_group *g);
void rw_group_log(struct rw_machine *m, const struct rw_group *g, const char *what,
                  struct rw_str member, struct rw_str reason);

/* ---- invariants.c ---- */

/* What holds after every record. */
void rw_group_check_stored(const struct rw_group *g);
void rw_groups_check(const struct rw_machine *m);

/* ---- offsets.c ---- */

struct rw_offset *rw_offset_find(const struct rw_machine *m, const struct rw_group *g,
                                 struct rw_str topic, int32_t partition);
/* value NULL: deletes it, with what is pending. */
void rw_offset_write(struct rw_machine *m, struct rw_str group, struct rw_str topic,
                     int32_t partition, const struct rw_offset_commit_value *value);
RW_MUST int rw_offset_apply(struct rw_machine *m, struct rw_group *g,
                            const struct rw_machine_record *r);
RW_MUST int rw_offsets_end_txn(struct rw_machine *m, int64_t producer_id, bool commit);
void rw_offsets_free(struct rw_machine *m, struct rw_group *g);

/* ---- topic_changes.c ---- */

/* Topics were deleted, undeleted or erased. */
void rw_offsets_follow_topics(struct rw_machine *m);
bool rw_offset_is_in_trash(const struct rw_offset *o);

/* ---- expiry.c ---- */

void rw_expiry_start(struct rw_machine *m);
/* Erases the group that has been out of use longest; one with offsets only if no other is. False:
 * all are in use. */
bool rw_expire_oldest_group(struct rw_machine *m);
