/* See outcome.h. */
#include "backup/source/outcome.h"

#include "backup/generations.h"
#include "meta/alerts.h"
#include "meta/schemas.h"

#define UNREADABLE(topic)                                                                          \
    ": this user may not read " topic "; `rollway acl allow USER read describe-configs "           \
    "--topic " topic "` allows it"
#define CREATE_THEM "; create them in the new cluster"

/* NOLINTBEGIN(bugprone-suspicious-missing-comma): each element has a designator */
static const char *const warnings[RW_STATE_KINDS][RW_STATE_OUTCOMES] = {
    [RW_STATE_OFFSETS][RW_STATE_NOT_REQUESTED] = "committed offsets, because of --no-groups",
    [RW_STATE_OFFSETS][RW_STATE_UNVERIFIED] =
        "committed offsets of any groups that this user may not describe; with Describe on the "
        "source's cluster, such groups are listed",
    [RW_STATE_OFFSETS_TOPIC][RW_STATE_DENIED] =
        RW_LEFT_OUT_OFFSETS UNREADABLE("__consumer_offsets"),

    [RW_STATE_GROUP_SETTINGS][RW_STATE_DENIED] =
        "any settings of groups and queues; listing them needs DescribeConfigs on the source's "
        "cluster",
    [RW_STATE_GROUP_SETTINGS][RW_STATE_UNSUPPORTED] =
        "any settings of groups, which Kafka lists only from 4.1 on",

    [RW_STATE_ACLS][RW_STATE_NOT_REQUESTED] = "any ACLs, unless the mirror runs with --acls",
    [RW_STATE_ACLS][RW_STATE_DENIED] = "any ACLs; listing them needs Describe on the cluster",

    [RW_STATE_QUOTAS][RW_STATE_NOT_REQUESTED] = "any quotas" CREATE_THEM,
    [RW_STATE_QUOTAS][RW_STATE_UNSUPPORTED] = "any quotas, which Kafka lists only from 2.6 on",

    [RW_STATE_HIDDEN_TOPICS][RW_STATE_DENIED] = RW_LEFT_OUT_HIDDEN "; a super user sees all",
    [RW_STATE_HIDDEN_TOPICS][RW_STATE_UNVERIFIED] =
        RW_LEFT_OUT_HIDDEN "; hidden topics cannot be ruled out without listing the ACLs, which "
                           "needs Describe on the source's cluster",

    [RW_STATE_USERS][RW_STATE_NOT_REQUESTED] = "any " RW_LEFT_OUT_USERS CREATE_THEM,
    [RW_STATE_USERS][RW_STATE_UNSUPPORTED] =
        RW_LEFT_OUT_USERS ", which Kafka lists only from 2.7 on",

    [RW_STATE_ALERT_RULES][RW_STATE_NOT_REQUESTED] = RW_LEFT_OUT_ALERTS CREATE_THEM,
    [RW_STATE_ALERT_RULES][RW_STATE_DENIED] = RW_LEFT_OUT_ALERTS UNREADABLE(RW_ALERTS_TOPIC),

    [RW_STATE_SCHEMAS][RW_STATE_NOT_REQUESTED] = RW_LEFT_OUT_SCHEMAS ", because of --no-schemas",
    [RW_STATE_SCHEMAS][RW_STATE_DENIED] = RW_LEFT_OUT_SCHEMAS UNREADABLE(RW_SCHEMAS_TOPIC),
};
/* NOLINTEND(bugprone-suspicious-missing-comma) */

const char *rw_state_warning(enum rw_state_kind kind, enum rw_state_outcome outcome)
{
    return warnings[kind][outcome];
}
