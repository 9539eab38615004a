/* How large replicas and disks are, by DescribeLogDirs of every broker. */
#include "cli/move/survey.h"

#include "admin/nodes.h"
#include "client/admin/one_topic.h"

typedef struct rw_describe_log_dirs_response sizes;

/* *ret_told NULL: it does not tell. */
static int ask_for_sizes(struct rw_survey *s, int32_t broker, const sizes **ret_told)
{
    void *response = NULL;
    rw_arena_reset(&s->scratch);
    const int rc = rw_admin_ask(&s->client->admin, broker,
                                rw_build_describe_disks(&s->scratch, true), &response);
    *ret_told = rc || ((const sizes *)response)->error_code ? NULL : response;
    return rc == RW_E_NOMEM || rc == RW_E_CANCELED ? rc : RW_OK;
}

/* Returns what it has of awaited copies. */
static int64_t take_sizes(const struct rw_survey *s, struct rw_host *h, const sizes *told)
{
    int64_t copied = 0;
    for (int32_t d = 0; d < told->n_results; d++)
        for (int32_t t = 0; t < told->results[d].n_topics; t++) {
            const struct rw_describe_log_dirs_response_topic *topic = &told->results[d].topics[t];
            for (int32_t i = 0; i < topic->n_partitions; i++) {
                const int64_t bytes = topic->partitions[i].partition_size;
                const struct rw_surveyed_partition *p =
                    rw_survey_partition(s, topic->name, topic->partitions[i].partition_index);
                if (p)
                    rw_layout_take_size(h, p->plan, bytes);
                if (p && p->is_awaited && !rw_ids_have(&p->holders, h->id) &&
                    rw_meta_has_id(p->plan->ids, p->plan->n, h->id))
                    copied += bytes;
            }
        }
    return copied;
}

static bool has_hidden_topic(struct rw_survey *s, const sizes *told)
{
    for (int32_t d = 0; d < told->n_results; d++)
        for (int32_t t = 0; t < told->results[d].n_topics; t++) {
            const struct rw_str name = told->results[d].topics[t].name;
            if (!rw_survey_topic(s, name) &&
                rw_admin_topic_is_hidden(&s->client->admin, name, &s->scratch))
                return true;
        }
    return false;
}

int rw_survey_weigh(struct rw_survey *s)
{
    if (s->is_weighed)
        return RW_OK;
    for (struct rw_host *h = s->layout.hosts; h < s->layout.hosts + s->layout.n_hosts; h++) {
        const sizes *told = NULL;
        if (!rw_survey_is_up(s, h->id))
            continue;
        const int rc = ask_for_sizes(s, h->id, &told);
        if (rc)
            return rc;
        if (told) {
            h->disk = rw_disk_told(told);
            (void)take_sizes(s, h, told);
            s->lacks_topics = s->lacks_topics || has_hidden_topic(s, told);
        }
        if (h->state > RW_HOST_RESTS || (told && !rw_disk_is_full(h->disk)))
            continue;
        rw_cli_note(s->client->cli, "broker %d gets no replicas: %s", h->id,
                    told ? "its disk is full" : "it does not report its free disk space");
        h->state = told ? h->state : RW_HOST_AWAY;
    }
    rw_layout_weigh(&s->layout, s->topics, s->n_topics);
    s->is_weighed = true;
    return RW_OK;
}

int rw_survey_measure(struct rw_survey *s, int64_t *ret_copied)
{
    const struct rw_cluster *c = s->client->cluster;
    int64_t copied = 0;
    for (int i = 0; i < c->n_nodes; i++) {
        struct rw_host h = {.id = c->nodes[i].id}; /* the layout's disks stay as they were */
        const sizes *told = NULL;
        const int rc = ask_for_sizes(s, h.id, &told);
        if (rc)
            return rc;
        copied += told ? take_sizes(s, &h, told) : 0;
    }
    *ret_copied = copied;
    return RW_OK;
}
