/* What this cluster has of the source's topics. One that exists is compared before it is closed. */
#include "backup/mirror/round.h"

#include "backup/mirror/reader.h"
#include "base/order.h"

/* has_masks: one is a copy of the other, which masks may have changed. */
static bool is_same(const struct rw_record *a, const struct rw_record *b, bool has_masks)
{
    return has_masks ? a->timestamp == b->timestamp
                     : rw_backup_record_crc(a) == rw_backup_record_crc(b);
}

static int compare_records(struct rw_live_range has, struct rw_live_range had, bool has_masks,
                           struct rw_matching *c)
{
    struct rw_live_reader here = {.range = has}, there = {.range = had};
    int in_here = rw_live_reader_next(&here), in_there = rw_live_reader_next(&there);
    while (in_here >= 0 && in_there >= 0 && !c->has_other && !c->has_hole &&
           (in_here || (in_there && (there.record.offset < has.end || rw_matching_is_open(c))))) {
        const int64_t a = in_here ? here.record.offset : INT64_MAX;
        const int64_t b = in_there ? there.record.offset : INT64_MAX;
        if (a < b)
            rw_matching_see(c, &here.record, RW_ONLY_IN_CLUSTER);
        else if (b < a)
            rw_matching_see(c, &there.record, b < has.end ? RW_ONLY_SAVED : RW_YET_TO_BE_WRITTEN);
        else
            rw_matching_see(c, &there.record,
                            is_same(&here.record, &there.record, has_masks)
                                ? RW_IN_BOTH
                                : RW_IN_BOTH_BUT_DIFFERENT);
        in_here = a <= b ? rw_live_reader_next(&here) : in_here;
        in_there = b <= a ? rw_live_reader_next(&there) : in_there;
    }
    rw_live_reader_deinit(&here);
    rw_live_reader_deinit(&there);
    return (int)rw_min(0, rw_min(in_here, in_there));
}

/* On the way back the source began as a copy of this very topic, so the last record will do. */
static int compare_partition(struct rw_mirror *m, const struct rw_saved_topic *was,
                             struct rw_present_topic *is, int32_t i)
{
    const struct rw_round *round = m->round;
    const bool is_way_back = rw_topic_is_original_of(was, is);
    struct rw_live_range has = {&m->target, rw_seen_topic(&round->here, is->name)->there, i,
                                is->starts[i], is->ends[i]};
    struct rw_live_range had = {&m->source, rw_seen_topic(&round->there, is->name)->there, i,
                                was->partitions[i].start, was->partitions[i].end};
    struct rw_matching c = {.is_compacted =
                                rw_saved_has_policy(&round->restore.saved, was, "compact")};
    struct rw_last_record last = {.offset = -1};
    if (has.end == 0)
        return RW_OK;
    if (has.start < 0 || has.end < 0 || had.start < 0 || had.end < 0)
        return rw_client_fail(m->target.err, RW_E_AGAIN, "partition %d has no leader", i);
    if (has.end > had.end || (has.end < had.start && has.start < has.end)) {
        is->match = RW_MATCH_OTHER;
        return RW_OK;
    }
    int rc = rw_live_last_record(has, &last);
    has.start = had.start =
        rw_max(rw_max(has.start, had.start), is_way_back && !c.is_compacted ? last.offset : 0);
    const bool has_masks = is_way_back && rw_seen_has_masks(rw_seen_topic(&round->there, is->name));
    rc = rc ? rc : compare_records(has, had, has_masks, &c);
    is->match = rw_matching_end(&c);
    if (is->match == RW_MATCH_UNKNOWN && (is_way_back || last.offset < 0))
        is->match = RW_MATCH_SAME;
    return rc;
}

/* A comparison may read all records, so one that has found others is not repeated. */
static void compare_topic(struct rw_mirror *m, const struct rw_saved_topic *was,
                          struct rw_present_topic *is)
{
    const struct rw_uuid pair[] = {was->id, is->id};
    const uint64_t hash = rw_hash(pair, sizeof(pair));
    int rc = RW_OK;
    is->match = rw_mirror_hashes_have(&m->unlike, hash) ? RW_MATCH_OTHER : RW_MATCH_SAME;
    for (int32_t i = 0; !rc && is->match == RW_MATCH_SAME && i < was->n_partitions; i++)
        rc = compare_partition(m, was, is, i);
    if (!rc && is->match != RW_MATCH_SAME)
        rw_mirror_hashes_add(&m->unlike, hash);
    if (!rc)
        return;
    rw_admin_tell(&m->target, "%s cannot be compared now: %s", is->name, m->target.err->text);
    is->match = RW_MATCH_UNKNOWN;
    m->round->lacks_output = true;
}

static void survey_topic(struct rw_mirror *m, const struct rw_saved_topic *was,
                         struct rw_present_topic *is)
{
    struct rw_restore *r = &m->round->restore;
    const struct rw_seen_topic *seen = rw_seen_topic(&m->round->here, was->name);
    const size_t n = (size_t)was->n_partitions;
    *is = (struct rw_present_topic){was->name, .starts = rw_restore_array(r, n, sizeof(int64_t)),
                                    .ends = rw_restore_array(r, n, sizeof(int64_t))};
    if (!seen)
        return;
    is->exists = true;
    is->id = seen->id;
    is->n_partitions = seen->n_partitions;
    is->replicas = seen->there->n_partitions > 0 ? seen->there->partitions->n_replicas : -1;
    is->settings = seen->settings;
    for (int32_t i = 0; i < was->n_partitions && i < is->n_partitions; i++) {
        is->starts[i] = seen->starts[i].offset;
        is->ends[i] = seen->ends[i].offset;
    }
    if (rw_mirror_compares(&r->saved, was, is))
        compare_topic(m, was, is);
}

/* Two clusters may have been given one id, and one cluster may have two listeners. */
static bool are_one_cluster(const struct rw_mirror *m)
{
    const struct rw_node *ours = m->target.cluster->nodes;
    const struct rw_node *its = rw_cluster_node(m->source.cluster, ours->id);
    const struct rw_seen_topics *all = &m->round->there;
    bool are_one = its && its->port == ours->port && strcmp(its->host, ours->host) == 0;
    for (size_t i = 0; !are_one && i < all->n; i++) {
        const struct rw_seen_topic *here = rw_seen_topic(&m->round->here, all->at[i].there->name);
        are_one = here && rw_uuid_eq(here->id, all->at[i].id);
    }
    return are_one && strcmp(m->source.cluster->cluster_id, m->target.cluster->cluster_id) == 0;
}

int rw_round_survey(struct rw_mirror *m)
{
    struct rw_restore *r = &m->round->restore;
    if (are_one_cluster(m))
        return rw_admin_refuse(&m->target, RW_E_INVAL,
                               "--brokers gives the target cluster, and --from the source cluster",
                               "the source is this same cluster");
    r->topics = rw_restore_array(r, r->saved.n_topics, sizeof(*r->topics));
    r->present = (struct rw_present_cluster){
        rw_mirror_now_ms(m), m->target.cluster->n_nodes, m->brokers.present.has_cold_storage,
        .topics = rw_restore_array(r, r->saved.n_topics, sizeof(*r->present.topics))};
    for (size_t i = 0; i < r->saved.n_topics; i++)
        survey_topic(m, &r->saved.topics[i], &r->present.topics[i]);
    int rc = rw_restore_survey_access(r);
    rc = rc ? rc : rw_restore_survey_defaults(r);
    if (r->present.defaults.n == 0)
        r->present.defaults = m->round->here.defaults;
    return rc;
}
