/* See piece.h. */
#include "broker/peer/piece.h"

#include "wire/messages.h"

enum { HALVINGS_MAX = 10 };

static int64_t bytes_received(const struct rw_node_request *fetch)
{
    if (fetch->code)
        return 0;
    if (fetch->api_key == RW_API_FETCH) {
        const struct rw_fetch_response *m = fetch->response;
        const bool has_row = m->n_responses == 1 && m->responses->n_partitions == 1;
        return has_row ? (int64_t)m->responses->partitions->records.n : 0;
    }
    const struct rw_fetch_snapshot_response *m = fetch->response;
    const bool has_row = m->n_topics == 1 && m->topics->n_partitions == 1;
    return has_row ? (int64_t)m->topics->partitions->unaligned_records.n : 0;
}

/* A quick response says nothing about the link unless it was large. Small ones precede each attempt
 * to fetch a snapshot, and would undo what its time-out has taught. */
void rw_piece_took(struct rw_piece *p, const struct rw_node_request *fetch, int64_t took_us,
                   int64_t timeout_us)
{
    if (took_us > timeout_us / 4 * 3)
        p->halvings = p->halvings + 2 < HALVINGS_MAX ? p->halvings + 2 : HALVINGS_MAX;
    else if (took_us < timeout_us / 3 && p->halvings > 0 &&
             bytes_received(fetch) >= rw_piece_bytes(*p) / 2)
        p->halvings--;
}
