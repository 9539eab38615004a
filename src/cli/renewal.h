/* Decides which of the records that a command writes are renewed (batch/renewal.h). */
#pragma once

#include "batch/renewal.h"
#include "cli/connect.h"

/* Of one target topic. */
struct rw_renewal {
    int64_t limit_ms; /* as in client/retention.h */
    bool is_guessed;  /* the broker does not tell the limit */
    /* The source keeps records no longer than the target. A copy that has not expired yet then
     * lasts as long as its original, and keeps its time. */
    bool outlasts_source;
    bool has_told;
    char own_time[RW_RENEWAL_DIGITS]; /* the value of the last header */
};

void rw_renewal_init(struct rw_renewal *r, struct rw_cluster *cluster, const char *topic);
/* For a command that copies all of a topic, rather than bringing single records back. */
void rw_renewal_set_source(struct rw_renewal *r, struct rw_cluster *cluster, const char *source);
/* Renews `record` if it must be, and says so the first time. `headers` has *n entries and room for
 * one more, which is valid until the next call. True: it was renewed. */
bool rw_renewal_apply(struct rw_renewal *r, struct rw_cli *cli, const char *topic,
                      struct rw_record *record, struct rw_record_header *headers, size_t *n);
