/*
 * Finds out whether a batch in doubt is stored, by its producer id and sequence number. Unlike the
 * broker's memory of the producer, the batch itself does not expire after a day.
 *
 *   the partition from `earliest` to its high watermark    finding
 *   has the batch                                          FOUND
 *   is complete without it                                 ABSENT
 *   has lost offsets, and the broker knows the producer    REMEMBERED
 *   has lost offsets, and it does not                      DELETED
 *   may not be read, and the batch is recent               REMEMBERED
 *   may not be read, and it is not                         DENIED
 *
 * An absent batch can still be above the high watermark, or on its way. Then it is so recent that
 * the broker recognises the retry.
 */
#include "cli/ship/shipment.h"

#include "admin/transactions.h"
#include "base/order.h"
#include "client/consumer.h"
#include "client/fetcher.h"
#include "os/os.h"

enum { FETCH_BYTES = 4 << 20 };
/* A client that may only write cannot see producer.id.expiration.ms either. Its default is a day,
 * which Apache Kafka counts from the records' timestamps. */
enum { RECENT_PLAN_MS = 10 * 60 * 1000, RECENT_RECORD_MS = 12 * 60 * 60 * 1000 };

static int search_range(const struct rw_shipment *s, const struct rw_fetch_range *range,
                        enum rw_ship_finding *ret_finding, struct rw_client_err *err)
{
    const struct rw_fetcher_options options = {.max_bytes = FETCH_BYTES};
    const struct rw_ship_partition *p = &s->progress.partitions[range->partition];
    struct rw_fetcher *fetcher = NULL;
    struct rw_fetch_partition *assigned;
    struct rw_fetched_batch b;
    int64_t complete_below = p->earliest;
    int rc = rw_fetcher_new(s->delivery.shipper.cluster, &options, &fetcher, err);
    if (!rc)
        rc = rw_fetcher_assign(fetcher, range, &assigned, err);
    while (!rc && (rc = rw_fetcher_next_batch(fetcher, &b, err)) == 1) {
        if (b.header.producer_id == s->progress.producer_id &&
            b.header.base_sequence == p->sequence)
            break;
        if (b.header.base_offset <= complete_below)
            complete_below = rw_batch_last_offset(&b.header) + 1;
        rc = RW_OK;
    }
    rw_fetcher_free(fetcher);
    if (rc < 0 && rc != RW_E_CORRUPT)
        return rc;
    *ret_finding = rc == 1                        ? RW_SHIP_FOUND
                   : complete_below >= range->end ? RW_SHIP_ABSENT
                                                  : RW_SHIP_DELETED;
    return RW_OK;
}

static int ask_if_remembered(struct rw_shipment *s, int32_t partition, bool *ret_is_remembered,
                             struct rw_client_err *err)
{
    struct rw_lg_ship *shipper = &s->delivery.shipper;
    struct rw_admin admin = {.cluster = shipper->cluster, .err = err};
    const struct rw_admin_partition asked = {.topic = rw_str(s->topic), .index = partition};
    void *response;
    rw_arena_reset(&shipper->arena);
    const int rc =
        rw_admin_ask_once(&admin, s->destination.topic->partitions[partition].leader,
                          rw_build_describe_producers(&shipper->arena, &asked, 1), &response);
    *ret_is_remembered = false;
    if (rc)
        return rc == RW_E_UNSUPPORTED ? RW_OK : rc;
    const struct rw_describe_producers_response *m = response;
    if (m->n_topics != 1 || m->topics[0].n_partitions != 1)
        return rw_client_fail(err, RW_E_BROKER, "the broker did not describe the producers");
    const struct rw_describe_producers_response_partition *p = m->topics[0].partitions;
    if (p->error_code)
        return rw_client_fail_kafka(err, p->error_code, NULL, 0, "describing the producers");
    for (int32_t i = 0; i < p->n_active_producers; i++)
        *ret_is_remembered |= p->active_producers[i].producer_id == s->progress.producer_id;
    return RW_OK;
}

static int search_partition(struct rw_shipment *s, int32_t partition,
                            enum rw_ship_finding *ret_finding, struct rw_client_err *err)
{
    struct rw_cluster *cluster = s->delivery.shipper.cluster;
    struct rw_ship_partition *p = &s->progress.partitions[partition];
    struct rw_fetch_range r = {.topic = s->destination.topic, .partition = partition};
    int rc = rw_list_offsets(cluster, r.topic, &partition, 1, RW_OFFSET_LATEST, false, &r.end, err);
    if (!rc)
        rc = rw_list_offsets(cluster, r.topic, &partition, 1, RW_OFFSET_EARLIEST, false, &r.start,
                             err);
    if (rc)
        return rc;
    r.start = rw_max(r.start, p->earliest);
    *ret_finding = r.end <= p->earliest ? RW_SHIP_ABSENT : RW_SHIP_DELETED;
    if (r.start < r.end)
        rc = search_range(s, &r, ret_finding, err);
    if (!rc && *ret_finding == RW_SHIP_ABSENT)
        p->earliest = r.end;
    return rc;
}

static bool is_recent(const struct rw_shipment *s, int32_t partition)
{
    const int64_t now_ms = rw_wall_ms(rw_os_env()->clock);
    return now_ms >= s->progress.planned_ms && now_ms - s->progress.planned_ms < RECENT_PLAN_MS &&
           s->round.batches[partition].builder.max_timestamp > now_ms - RECENT_RECORD_MS;
}

int rw_ship_read_back(struct rw_shipment *s, int32_t partition, enum rw_ship_finding *ret_finding,
                      struct rw_client_err *err)
{
    enum rw_ship_finding finding = RW_SHIP_DELETED;
    bool is_remembered = false;
    int rc = search_partition(s, partition, &finding, err);
    if (!rc && finding == RW_SHIP_DELETED)
        rc = ask_if_remembered(s, partition, &is_remembered, err);
    if (rc == RW_E_AUTH && err->kafka == RW_KERR_TOPIC_AUTHORIZATION_FAILED) {
        finding = RW_SHIP_DENIED;
        is_remembered = is_recent(s, partition);
        rc = RW_OK;
    }
    if (!rc)
        *ret_finding = is_remembered ? RW_SHIP_REMEMBERED : finding;
    return rc;
}
