/*
 * A search takes a topic that its query does not name only if that holds logs, which may be a guess
 * and may change. A search for groups keeps what it took, so that an alert rule can notice that.
 */
#pragma once

#include "base/map.h"
#include "base/uuid.h"
#include "broker/search/search.h"

/* Bits. Each says that of one partition at least; empty ones do not count. */
enum { RW_GUESS_TAKEN = 1, RW_GUESS_PASSED_OVER = 2 };

struct rw_topic_guess {
    struct rw_uuid topic_id;
    uint8_t bits;
};

/* Of struct rw_topic_guess. Whole inside done(). */
const struct rw_map *rw_search_guesses(const struct rw_search *search);

/* ---- the room's own. Without memory these fail the run. ---- */

/* On the shard that has the run. */
void rw_search_note_guess(struct rw_search *search, struct rw_uuid topic_id, bool is_taken);
void rw_search_pack_guesses(const struct rw_search *search, struct rw_buf *out);
void rw_search_add_guesses(struct rw_search *search, struct rw_slice packed);
void rw_search_free_guesses(struct rw_search *search);
