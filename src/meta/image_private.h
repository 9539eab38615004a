/* What image.c and the apply*.c files share. */
#pragma once

#include "base/mem.h"
#include "meta/group_configs.h"
#include "meta/image.h"
#include "wire/messages.h"
#include "wire/settings.h"

/* "" is RW_META_ALL_BROKERS, "7" is 7; false: the name is neither. */
bool rw_meta_broker_name(struct rw_str name, int32_t *ret_id);

/* The same for all names that differ only in letter case, '.' and '_'. */
uint64_t rw_meta_folded_hash(struct rw_str name);

void rw_meta_topic_free(struct rw_meta_topic *t);
void rw_meta_broker_deinit(struct rw_meta_broker *b);

/* Both strings of a pair of the image lie in one allocation that begins at name.p. */
static inline void rw_meta_pair_free(struct rw_pair *p)
{
    rw_free((void *)(uintptr_t)p->name.p);
    *p = (struct rw_pair){RW_STR_NULL, RW_STR_NULL};
}

/* NUL-terminated copy of a string that is not null; NULL: no memory. */
char *rw_meta_copy_str(struct rw_str s);

struct rw_meta_records;
/* Adds the PartitionRecord that rebuilds it. RW_E_NOMEM. (snapshot.c) */
RW_MUST int rw_meta_snapshot_partition(const struct rw_meta_topic *t, int32_t i,
                                       struct rw_meta_records *list);

/* The same for a topic with its partitions and settings. */
RW_MUST int rw_meta_snapshot_topic(const struct rw_meta *meta, const struct rw_meta_topic *t,
                                   struct rw_meta_records *list);

/* The parts of rw_meta_apply(). */
RW_MUST int rw_meta_note_removed(struct rw_meta *meta, struct rw_uuid id);
RW_MUST int rw_meta_apply_partition(struct rw_meta *meta, const struct rw_partition_record *r,
                                    struct rw_meta_delta *delta);
RW_MUST int rw_meta_apply_partition_change(struct rw_meta *meta,
                                           const struct rw_partition_change_record *r,
                                           struct rw_meta_delta *delta);
RW_MUST int rw_meta_apply_clear_eligible(struct rw_meta *meta, const struct rw_clear_elr_record *r,
                                         struct rw_meta_delta *delta);
RW_MUST int rw_meta_apply_config(struct rw_meta *meta, const struct rw_config_record *r,
                                 struct rw_meta_delta *delta);
RW_MUST int rw_meta_apply_registration(struct rw_meta *meta,
                                       const struct rw_register_broker_record *r,
                                       struct rw_meta_delta *delta);
RW_MUST int rw_meta_apply_broker_change(struct rw_meta *meta,
                                        const struct rw_broker_registration_change_record *r,
                                        struct rw_meta_delta *delta);
RW_MUST int rw_meta_apply_unregistration(struct rw_meta *meta, int32_t id,
                                         struct rw_meta_delta *delta);
