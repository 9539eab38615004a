/* The topic that a reader ships to. The first contact binds the reader to it. */
#include "cli/ship/shipment.h"

#include <inttypes.h>
#include <string.h>
#include "base/mem.h"
#include "base/order.h"
#include "client/offsets.h"
#include "client/topic_setting.h"
#include "wire/offsets.h"

/* A batch in doubt is searched among what others have written since the last survey. A survey that
 * fails also keeps a round from being planned, and so from being in doubt, during an outage. */
enum { SURVEY_US = 1000 * 1000, BATCH_BYTES = 1000 * 1000 };

/* Two destinations that shared a committed offset would each get a part of the records. */
static int check_address(struct rw_shipment *s, struct rw_client_err *err)
{
    const struct rw_ship_progress *p = &s->progress;
    const char *cluster_id = s->delivery.shipper.cluster->cluster_id;
    if (strcmp(p->topic, s->topic) == 0 && strcmp(p->cluster_id, cluster_id) == 0)
        return RW_OK;
    s->exit_code = RW_EXIT_EXISTS;
    rw_client_fail(err, RW_E_EXISTS,
                   "reader %s of %s ships to topic %s in cluster %s, not to %s in cluster %s",
                   s->reader, s->dir, p->topic, p->cluster_id, s->topic, cluster_id);
    rw_client_hint(err, "a second destination needs a --reader of its own; to change the "
                        "destination, run this command once with --reset-to committed");
    return RW_E_EXISTS;
}

static int check_topic_id(struct rw_shipment *s, const struct rw_topic *t,
                          struct rw_client_err *err)
{
    const struct rw_ship_progress *p = &s->progress;
    const bool has_ids = !rw_uuid_is_zero(p->topic_id) && !rw_uuid_is_zero(t->id);
    if (has_ids ? rw_uuid_eq(p->topic_id, t->id) : t->n_partitions >= p->n)
        return RW_OK;
    s->exit_code = RW_EXIT_EXISTS;
    rw_client_fail(err, RW_E_EXISTS,
                   "topic %s was deleted and recreated; %s was shipped up to offset %" PRId64,
                   s->topic, s->dir, rw_ship_progress_low(p));
    rw_client_hint(err, "run this command once with --reset-to start to ship the whole log again, "
                        "or with --reset-to committed to continue");
    return RW_E_EXISTS;
}

static void read_limits(struct rw_shipment *s)
{
    struct rw_cluster *cluster = s->delivery.shipper.cluster;
    int64_t limit = BATCH_BYTES;
    const bool is_known = rw_topic_setting(cluster, s->topic, "max.message.bytes", &limit);
    s->round.bytes_max = (size_t)(is_known && limit > 0 ? rw_min(limit, BATCH_BYTES) : BATCH_BYTES);
    s->round.records_max = INT32_MAX;
    rw_renewal_init(&s->destination.renewal, cluster, s->topic);
}

int rw_ship_destination_check(struct rw_shipment *s, struct rw_client_err *err)
{
    struct rw_cluster *cluster = s->delivery.shipper.cluster;
    struct rw_topic *t = NULL;
    const bool is_new = s->progress.n == 0; /* only then may the broker create the topic */
    int rc = rw_cluster_refresh(cluster, &s->topic, 1, is_new, err);
    if (!rc && !is_new)
        rc = check_address(s, err);
    if (!rc)
        rc = rw_cluster_get_topic(cluster, s->topic, is_new, &t, err);
    if (!rc && !is_new)
        rc = check_topic_id(s, t, err);
    if (!rc && t->n_partitions < rw_max(s->progress.n, 1))
        rc = rw_client_fail(err, RW_E_AGAIN, "the metadata of topic %s lacks partitions", s->topic);
    if (rc)
        return rc;
    if (!s->destination.topic)
        read_limits(s);
    s->destination.topic = t;
    return RW_OK;
}

static void adopt_partitions(struct rw_shipment *s)
{
    struct rw_ship_progress *p = &s->progress;
    const struct rw_topic *t = s->destination.topic;
    if (p->n == 0) {
        snprintf(p->cluster_id, sizeof(p->cluster_id), "%s",
                 s->delivery.shipper.cluster->cluster_id);
        snprintf(p->topic, sizeof(p->topic), "%s", s->topic);
        p->topic_id = t->id;
    }
    /* While one partition is ahead of another, keys must go where they went before. */
    if (t->n_partitions > p->n && rw_ship_progress_low(p) == rw_ship_progress_high(p))
        rw_ship_progress_resize(p, t->n_partitions);
}

/* A partition that does not respond keeps its earlier offset, which is still a lower bound. */
static int fetch_end_offsets(struct rw_shipment *s, struct rw_client_err *err)
{
    struct rw_ship_progress *p = &s->progress;
    struct rw_offset_lookup *ends = rw_alloc_array((size_t)p->n, sizeof(*ends));
    for (int32_t i = 0; i < p->n; i++)
        ends[i] = (struct rw_offset_lookup){s->destination.topic, i, -1};
    const int rc = rw_look_up_offsets(s->delivery.shipper.cluster, ends, p->n, RW_OFFSET_LATEST,
                                      false, true, err);
    for (int32_t i = 0; i < p->n && !rc; i++)
        if (ends[i].offset >= 0)
            p->partitions[i].earliest = ends[i].offset;
    rw_free(ends);
    return rc;
}

int rw_ship_destination_survey(struct rw_shipment *s, struct rw_client_err *err)
{
    struct rw_ship_destination *d = &s->destination;
    const int64_t now_us = rw_cluster_now(s->delivery.shipper.cluster);
    if (d->surveyed_us && now_us - d->surveyed_us < SURVEY_US)
        return RW_OK;
    int rc = rw_ship_destination_check(s, err);
    if (rc)
        return rc;
    adopt_partitions(s);
    rc = fetch_end_offsets(s, err);
    if (!rc)
        d->surveyed_us = now_us;
    return rc;
}
