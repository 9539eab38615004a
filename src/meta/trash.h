/*
 * The trash: deleted topics that can still be undeleted. They are in no other part of the image, so
 * all other code sees an ordinary deletion. See docs/internals/design/deletion.md.
 *
 * The records are chosen so that Apache Kafka and earlier releases read an ordinary deletion too:
 *
 *   delete     RW_TRASH_KEY, then RemoveTopicRecord
 *   erase      RW_TRASH_KEY with a null value
 *   undelete   the records of a new topic with the old id, and RW_UNDELETED_KEY
 */
#pragma once

#include "meta/decide.h"

/* Registered by brokers and controllers that keep a trash. */
#define RW_TRASH_FEATURE "rollway.trash"

/* Stored as keys of the topic (own_keys.h). The values are DELETED_MS,ERASE_MS and EPOCH,MS. */
#define RW_TRASH_KEY     "rollway.trash"
#define RW_UNDELETED_KEY "rollway.undeleted"

#define RW_PROTECTION_KEY "rollway.deletion.protected"

#define RW_NOT_IN_TRASH "No such deleted topic is kept"

/* Beyond these, the oldest topics are erased early. Every shard's image holds the trash. */
enum { RW_TRASH_TOPICS_MAX = 10000, RW_TRASH_PARTITIONS_MAX = 100000 };

/* NULL: no topic in the trash has this id. */
struct rw_meta_topic *rw_meta_trashed(const struct rw_meta *meta, struct rw_uuid id);
/* The last that was deleted under this name, or NULL. Searches the whole trash. */
const struct rw_meta_topic *rw_meta_trashed_as(const struct rw_meta *meta, struct rw_str name);
/* All of them in the arena, the oldest first. NULL: no memory. */
struct rw_meta_topic **rw_meta_trash(const struct rw_meta *meta, struct rw_arena *arena);

/* ---- decide_trash.c ---- */

bool rw_settings_protect(const struct rw_pair *own, size_t n);
/* Words that say why no client may delete the topic, or NULL. t may be NULL. */
const char *rw_topic_deletion_problem(const struct rw_meta_topic *t);
/* Adds what must precede the RemoveTopicRecord of a topic that is to be kept. RW_E_NOMEM. */
RW_MUST int rw_trash_add_keeping(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                 const struct rw_meta_topic *t, struct rw_meta_records *list);
RW_MUST int rw_trash_add_erasure(const struct rw_meta_topic *t, struct rw_meta_records *list);
/* Erases the topics that are due or beyond the limits. All of them have been in the trash for at
 * least age_ms, whatever the wall clock said at their deletion. *ret_wait_ms: until the next is
 * due, or INT64_MAX. RW_E_NOMEM. */
RW_MUST int rw_decide_trash_expiry(const struct rw_meta *meta, int64_t now_ms, int64_t age_ms,
                                   struct rw_meta_records *list, int64_t *ret_wait_ms);
RW_MUST int rw_decide_undelete(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                               const struct rw_undelete_topic_request *in,
                               struct rw_undelete_topic_response *out,
                               struct rw_meta_records *list);

/* ---- for apply*.c and snapshot.c; RW_E_NOMEM ---- */

/* The topic has left the other maps. The trash owns it, unless this fails. */
RW_MUST int rw_trash_take(struct rw_meta *meta, struct rw_meta_topic *t);
/* Frees the topic, because a new one takes its id. */
void rw_trash_drop(struct rw_meta *meta, struct rw_meta_topic *t);
RW_MUST int rw_trash_erase(struct rw_meta *meta, struct rw_meta_topic *t,
                           struct rw_meta_delta *delta);
RW_MUST int rw_trash_erase_all(struct rw_meta *meta, struct rw_meta_delta *delta);
/* For RW_TRASH_KEY and RW_UNDELETED_KEY. */
RW_MUST int rw_trash_apply_key(struct rw_meta *meta, struct rw_uuid id, struct rw_str key,
                               struct rw_str value, struct rw_meta_delta *delta);
RW_MUST int rw_trash_add_key(const struct rw_meta_topic *t, const char *key, int64_t first,
                             int64_t second, struct rw_meta_records *list);
