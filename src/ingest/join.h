/* The pieces of a long line (line/pieces.h) are held until its last one comes, and stored as one.
 */
#pragma once

#include "ingest/batches.h"

/* Adds a line that comes with its time. */
void rw_ingest_add_joined(struct rw_ingest *in, int64_t time_ns, struct rw_str line);
/* For a document, which is parsed into in->fields and unwrapped into *w. True: it is held. If it is
 * a last piece, these two and *line are of the whole line afterwards. */
bool rw_ingest_join_document(struct rw_ingest *in, struct rw_str *line, struct rw_line_wrapping *w);
/* At the end of a request: adds the lines whose rest has not come. */
void rw_ingest_end_joining(struct rw_ingest *in);
/* The same for those that have got no piece since this was last called. */
void rw_ingest_end_quiet_joining(struct rw_ingest *in);
/* in->answer_end as it was at the last piece of a line that is held: the largest below a limit.
 * SIZE_MAX: there is none. */
size_t rw_ingest_last_held_answer(const struct rw_ingest *in, size_t below);
/* Why pieces that are not joined are rejected. NULL: they are stored. */
const char *rw_ingest_why_no_pieces(const struct rw_ingest *in);
/* Any line may be the rest of one from an earlier request, and has to be parsed. */
bool rw_ingest_follows_cuts(const struct rw_ingest *in);
void rw_ingest_free_held(struct rw_ingest *in);
/* rw_line_stream() with the headers that are pushed. */
uint64_t rw_ingest_stream(const struct rw_ingest *in, const struct rw_line_wrapping *w);
