/*
 * librdkafka asks the broker that it has used last who leads, and one that is cut off would name
 * itself for ever. So to such clients this broker looks dead for a moment: it closes their
 * connections, and those with which they come back. Commands that have just begun are left alone.
 */
#include "broker/connection/conn.h"

#include <stdatomic.h>
#include <string.h>
#include "base/hash.h"

enum { COMMAND_US = 5000000, AWAY_US = 2000000 };

static uint64_t bit_of_client(const struct rw_conn *c)
{
    return UINT64_C(1) << rw_hash_seeded(0, c->client_id, strlen(c->client_id)) % 64;
}

void rw_conns_send_clients_away(struct rw_shard *s)
{
    struct rw_conns *zero = s->broker->shards[0]->conns;
    const int64_t now_us = rw_shard_now_us(s);
    if (atomic_exchange(&zero->sent_away.until_us, now_us + AWAY_US) < now_us)
        zero->sent_away.client_ids = 0;
    RW_LIST_EACH_SAFE (it, next, &s->conns->all) {
        struct rw_conn *c = RW_CONTAINER(it, struct rw_conn, link);
        if (c->party != RW_PARTY_CLIENTS || now_us - c->opened_us < COMMAND_US)
            continue;
        zero->sent_away.client_ids |= bit_of_client(c);
        rw_conn_abort(c, NULL);
    }
}

bool rw_conn_comes_back_early(const struct rw_conn *c)
{
    const struct rw_conns *zero = c->shard->broker->shards[0]->conns;
    return c->party == RW_PARTY_CLIENTS && rw_shard_now_us(c->shard) < zero->sent_away.until_us &&
           (zero->sent_away.client_ids & bit_of_client(c)) != 0;
}
