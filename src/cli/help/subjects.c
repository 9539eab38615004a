/* See subjects.h. */
#include "cli/help/subjects.h"

#include "base/assert.h"

static const char *const titles[RW_MANUAL_SUBJECTS] = {
    [RW_ABOUT_NOTHING] = "Without a subject",
    [RW_ABOUT_START] = "Start",
    [RW_ABOUT_RECORDS] = "Topics and records",
    [RW_ABOUT_GROUPS] = "Groups and queues",
    [RW_ABOUT_SCHEMAS] = "Schemas",
    [RW_ABOUT_LOGS] = "Logs",
    [RW_ABOUT_LOGGER] = "Logging library",
    [RW_ABOUT_NODE] = "Run a node",
    [RW_ABOUT_CLUSTER] = "Run a cluster",
    [RW_ABOUT_STORAGE] = "Storage",
    [RW_ABOUT_SECURITY] = "Security",
    [RW_ABOUT_MONITORING] = "Monitoring",
    [RW_ABOUT_RECOVERY] = "Back up and recover",
    [RW_ABOUT_REFERENCE] = "Reference",
};

const char *rw_manual_subject_title(enum rw_manual_subject subject)
{
    RW_ASSERT(subject < RW_MANUAL_SUBJECTS && titles[subject]);
    return titles[subject];
}
