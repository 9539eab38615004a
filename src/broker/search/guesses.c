/* See guesses.h. Between brokers a guess is the topic's id and a byte with the bits, and those of a
 * share come with its last answer, in the place of the position. */
#include "broker/search/guesses.h"

#include "base/mem.h"
#include "broker/search/engine.h"

static bool is_of_topic(const void *guess, const void *topic_id)
{
    return rw_uuid_eq(((const struct rw_topic_guess *)guess)->topic_id,
                      *(const struct rw_uuid *)topic_id);
}

static void add_guess(struct rw_search *search, struct rw_topic_guess more)
{
    const uint64_t hash = rw_hash(more.topic_id.b, sizeof(more.topic_id.b));
    struct rw_topic_guess *g = rw_map_get(&search->guesses, hash, is_of_topic, &more.topic_id);
    if (g) {
        g->bits |= more.bits;
    } else if ((g = rw_alloc(sizeof(*g))) && rw_map_put(&search->guesses, hash, g) == RW_OK) {
        *g = more;
    } else {
        rw_free(g);
        rw_run_fail(search->run, &(struct rw_err){RW_E_NOMEM, "out of memory"});
    }
}

void rw_search_note_guess(struct rw_search *search, struct rw_uuid topic_id, bool is_taken)
{
    if (!search->has_rows)
        add_guess(search, (struct rw_topic_guess){topic_id, is_taken ? RW_GUESS_TAKEN
                                                                     : RW_GUESS_PASSED_OVER});
}

void rw_search_pack_guesses(const struct rw_search *search, struct rw_buf *out)
{
    const struct rw_topic_guess *g;
    for (size_t at = 0; (g = rw_map_next(&search->guesses, &at));) {
        rw_buf_add(out, g->topic_id.b, sizeof(g->topic_id.b));
        rw_buf_add_u8(out, g->bits);
    }
}

void rw_search_add_guesses(struct rw_search *search, struct rw_slice packed)
{
    struct rw_topic_guess g;
    for (size_t at = 0; at + sizeof(g.topic_id.b) < packed.n; at += sizeof(g.topic_id.b) + 1) {
        memcpy(g.topic_id.b, packed.p + at, sizeof(g.topic_id.b));
        g.bits = packed.p[at + sizeof(g.topic_id.b)];
        add_guess(search, g);
    }
}

const struct rw_map *rw_search_guesses(const struct rw_search *search)
{
    return &search->guesses;
}

void rw_search_free_guesses(struct rw_search *search)
{
    void *g;
    for (size_t at = 0; (g = rw_map_next(&search->guesses, &at));)
        rw_free(g);
    rw_map_deinit(&search->guesses);
}
