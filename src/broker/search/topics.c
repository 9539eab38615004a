/* Which partitions hold logs. config/log_topics.h has what the metadata alone tells. */
#include "broker/registry/schemas.h"
#include "broker/search/engine.h"
#include "search/detect.h"

bool rw_partition_is_searchable(const struct rw_partition *p)
{
    return rw_topic_may_be_searched(p->topic, &p->config, true);
}

/* The disk may have no record left to go by. */
static bool has_cold_logs(const struct rw_partition *p)
{
    const size_t n = rw_cold_rows_count(p->rows);
    return n > 0 && (p->rows->at[0].object.is_indexed || p->rows->at[n - 1].object.is_indexed);
}

static bool is_of_log_topic(const struct rw_partition *p)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(&p->shard->view->meta, p->topic_id);
    return t && rw_topic_holds_logs(t, &p->config);
}

enum rw_holds_logs rw_partition_holds_logs(const struct rw_partition *p)
{
    const struct rw_partition_search *known = &p->search;
    if (!rw_topic_may_be_searched(p->topic, &p->config, false))
        return RW_LOGS_NO;
    if (is_of_log_topic(p) || known->is_logs || has_cold_logs(p))
        return RW_LOGS_YES;
    const bool has_more_to_judge = known->judged_end - p->part.local_start < RW_DETECT_RECORDS &&
                                   rw_part_last_stable(&p->part) > known->judged_end;
    const bool may_read_otherwise =
        known->judged_schemas && known->judged_schemas != rw_schemas_generation(p->shard->broker);
    return has_more_to_judge || may_read_otherwise ? RW_LOGS_UNKNOWN : RW_LOGS_NO;
}

void rw_log_visit_begin(struct rw_log_visit *v, struct rw_partition *p, enum rw_holds_logs logs)
{
    rw_partition_hold(p);
    *v = (struct rw_log_visit){.partition = p,
                               .source = {p->shard->env, rw_search_engine_of(p->shard)->cache,
                                          p->log, rw_str(p->topic), p->topic_id,
                                          .partition = p->index},
                               .schemas_generation = rw_schemas_generation(p->shard->broker),
                               .end = rw_part_last_stable(&p->part),
                               .judges = logs == RW_LOGS_UNKNOWN,
                               .is_wanted = logs == RW_LOGS_YES};
}

bool rw_log_visit_judge(struct rw_log_visit *v, bool schemas_are_current)
{
    v->source.decoding = rw_decoding_begin(&v->decoding, rw_search_schemas(v->partition->shard),
                                           v->source.topic, schemas_are_current);
    if (v->judges)
        v->code =
            rw_detect_by_records(&v->source, rw_log_start(v->source.log), v->end, &v->is_wanted);
    return v->is_wanted;
}

void rw_log_visit_end(struct rw_log_visit *v)
{
    struct rw_partition *p = v->partition;
    if (v->judges && !v->code) {
        p->search.is_logs |= v->is_wanted;
        p->search.judged_end = v->end;
        p->search.judged_schemas =
            rw_decoding_has_met_names(&v->decoding) ? v->schemas_generation : 0;
    }
    if (!is_of_log_topic(p) && rw_partition_holds_logs(p) == RW_LOGS_YES)
        p->search.is_logs = true; /* by its objects */
    if (p->search.is_logs)
        rw_marker_wake(&rw_search_engine_of(p->shard)->indexers[p->shard->index].marker);
    rw_decoding_deinit(&v->decoding);
    rw_partition_release(p);
}

void rw_search_metadata_changed(struct rw_shard *s, const struct rw_meta_delta *delta)
{
    if (s->index == 0)
        rw_marker_metadata_changed(&rw_search_engine_of(s)->indexers[0].marker, delta);
}
