/*
 * Sees to it that the bucket has this broker's copy of the schemas. Each shard that uploads has a
 * keeper of its own, so no upload waits for another broker; the state's writer has one too.
 */
#pragma once

#include "broker/shard.h"

struct rw_schemas_keeper;

struct rw_schemas_kept {
    void (*done)(struct rw_schemas_kept *w); /* later; rw_list_remove(&link) takes it back */
    struct rw_link link;

    const char *problem; /* during done(). NULL: the bucket has the copy of `generation` */
    uint64_t generation;
    bool is_whole; /* that had all schemas from before the question; else the writer is away */
};

/* Whether there is anything to keep. */
bool rw_schemas_need_keeping(const struct rw_shard *s);
/* Makes *keeper if it is NULL. w may be NULL. RW_E_NOMEM, RW_E_CANCELED: done() does not follow. */
RW_MUST int rw_schemas_keep(struct rw_shard *s, struct rw_schemas_keeper **keeper,
                            struct rw_schemas_kept *w);
/* Before the shard's cells stop. Those who wait are told later. Takes NULL too. */
void rw_schemas_keeper_stop(struct rw_schemas_keeper *k);
