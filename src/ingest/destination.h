/* For batches.c: which topic an entry goes to, and that topic's masks. */
#pragma once

#include "ingest/batches.h"

static inline bool rw_ingest_knows_topic(const struct rw_ingest *in)
{
    return !in->router || in->reading == RW_INGEST_REPEATED;
}

/* Sets in->to. False: the entry is not to be added, at least not as it was read. */
bool rw_ingest_choose_topic(struct rw_ingest *in, struct rw_record record);
/* False: the record is not to be stored. */
bool rw_ingest_apply_masks(struct rw_ingest *in, struct rw_record *record);
