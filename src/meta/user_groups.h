/* Which brokers apply the ACLs of Group: principals. */
#pragma once

#include "meta/image.h"

/* Such brokers register this feature. No controller looks at it. */
#define RW_USER_GROUPS_FEATURE "rollway.user.groups"

/* NULL: all of them do. */
static inline const struct rw_meta_broker *rw_meta_broker_without_groups(const struct rw_meta *meta)
{
    for (size_t i = 0; i < meta->n_brokers; i++)
        if (rw_meta_highest_level(&meta->brokers[i], RW_USER_GROUPS_FEATURE) <= 0)
            return &meta->brokers[i];
    return NULL;
}
