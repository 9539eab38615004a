/*
 * Gaps in a producer's sequence that the broker has made itself. Producers send several batches at
 * once; when one is refused for a reason that passes a moment later, the next arrives with a gap.
 *
 * Told OUT_OF_ORDER_SEQUENCE_NUMBER, librdkafka takes a new epoch and sends again what it has in
 * flight to other partitions, which are then written twice (its issue 4953). And if the refused
 * batch was its first, the second would be taken in its place. So for a moment after a refusal,
 * gaps are refused as something to try again. A real one is told so when the moment is over.
 */
#include "broker/partition/partitions_private.h"

#include "wire/error.h"

enum { DOUBT_US = 1000000 };

void rw_partition_note_refusal(struct rw_partition *p, int16_t error)
{
    if (error == RW_KERR_NOT_LEADER_OR_FOLLOWER || error == RW_KERR_NOT_ENOUGH_REPLICAS ||
        error == RW_KERR_KAFKA_STORAGE_ERROR || error == RW_KERR_REQUEST_TIMED_OUT)
        p->gaps.refused_until_us = rw_shard_now_us(p->shard) + DOUBT_US;
}

/* Other brokers may have told clients of the partition before this one knew it. */
void rw_partition_note_creation(struct rw_partition *p)
{
    if (rw_config_broker(p->shard->config)->is_clustered)
        p->gaps.new_until_us = rw_shard_now_us(p->shard) + DOUBT_US;
}

bool rw_partition_may_have_made_gap(const struct rw_partition *p)
{
    const int64_t now_us = rw_shard_now_us(p->shard);
    return now_us < p->gaps.refused_until_us || (now_us < p->gaps.new_until_us && p->part.end == 0);
}
