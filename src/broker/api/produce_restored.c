/* See produce_restored.h. */
#include "broker/api/produce_restored.h"

#include "batch/gap_marker.h"
#include "meta/restoring.h"
#include "wire/backup.h"

static bool is_marked(const struct rw_append *a)
{
    struct rw_batch batch;
    return rw_batch_decode(a->bytes, a->n, &batch) == RW_OK &&
           batch.leader_epoch == RW_RESTORED_BATCH_EPOCH;
}

bool rw_produce_is_restored(const struct rw_request *req, const struct rw_append *a)
{
    const struct rw_produce_request *in = req->in;
    return in->unlimited && is_marked(a);
}

/* The topic's rules for keys and times do not count: they may be newer than the records. */
const char *rw_produce_check_restored(struct rw_request *req, struct rw_append *a)
{
    const struct rw_validate_rules rules = {.timestamp_before_max_ms = INT64_MAX,
                                            .timestamp_after_max_ms = INT64_MAX,
                                            .batch_bytes_max = SIZE_MAX,
                                            .allow_zstd = true};
    struct rw_validate_result *result = rw_arena_alloc(&req->arena, sizeof(*result));
    struct rw_records scratch = {0};
    if (!result)
        return "out of memory";
    const int rc = rw_batch_validate(a->bytes, a->n, &rules, &scratch, result);
    rw_records_deinit(&scratch);
    if (rc)
        return result->why ? result->why : rw_code_text(rc);
    const bool is_plain = result->batch.producer_id == RW_NO_PRODUCER_ID &&
                          !(result->batch.attributes &
                            (RW_ATTR_CONTROL | RW_ATTR_TRANSACTIONAL | RW_ATTR_DELETE_HORIZON));
    if (!is_plain && !rw_batch_is_gap_marker(&result->batch, a->bytes))
        return "a restored batch has only plain records, and no producer";
    a->args.built = &result->batch;
    a->args.internal = true;
    return NULL;
}

bool rw_produce_awaits_restore(const struct rw_partition *p, const struct rw_append *a)
{
    return p->config.log.batch_bytes_max == 0 && !is_marked(a) &&
           rw_topic_is_being_restored(rw_meta_topic_by_id(&p->shard->view->meta, p->topic_id));
}

bool rw_produce_has_met_restore(const struct rw_partition *p, const struct rw_append *a)
{
    const bool was_closed = a->args.check && a->args.check->rules.batch_bytes_max == 0;
    return p->config.log.batch_bytes_max > 0 ? was_closed : rw_produce_awaits_restore(p, a);
}

int16_t rw_produce_admit_restored(const struct rw_partition *p, const char **ret_why)
{
    if (p->config.log.batch_bytes_max > 0) {
        *ret_why = "a restore writes only to a topic whose " RW_CLOSING_KEY " is 0";
        return RW_KERR_POLICY_VIOLATION;
    }
    return RW_KERR_NONE;
}

bool rw_produce_restored_continues(const struct rw_partition *p, const struct rw_append *a)
{
    return p->log && p->config.log.batch_bytes_max == 0 &&
           a->args.built->base_offset == rw_log_end(p->log);
}
