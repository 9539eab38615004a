/* What the topics of a write ask of its lines: the named topic, and those of its routes. */
#pragma once

#include "broker/ingest/write.h"

/* The first error counts. */
static inline void rw_ingest_topic_error(struct rw_err *err, int code, struct rw_str topic,
                                         const char *why)
{
    if (!err->code)
        rw_err_set(err, code, "topic '%.*s': %s", topic.n > 250 ? 250 : topic.n, topic.p, why);
}

/* Fills in w->options, w->topic_ids and w->passed. False: w->in.err says why nothing is written. */
bool rw_ingest_find_targets(struct rw_ingest_write *w, const struct rw_meta_topic *named);
void rw_ingest_release_targets(struct rw_ingest_write *w);
