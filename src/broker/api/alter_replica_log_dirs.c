/* AlterReplicaLogDirs. A broker has one directory, so a replica can only be where it is. */
#include "broker/api/api.h"

static bool has_partition(struct rw_api_topic topic, int32_t index)
{
    return topic.meta && index >= 0 && index < topic.meta->n_partitions;
}

static bool move_topic(struct rw_request *req, struct rw_str path,
                       const struct rw_alter_replica_log_dirs_request_topic *in,
                       struct rw_alter_replica_log_dirs_response_topic *out)
{
    struct rw_api_topic topic = rw_api_find_topic(req, in->name, NULL);
    const char *ours = req->shard->broker->data_dir;
    out->topic_name = in->name;
    out->partitions = rw_api_array(req, in->n_partitions, sizeof(*out->partitions));
    for (int32_t i = 0; out->partitions && i < in->n_partitions; i++) {
        struct rw_alter_replica_log_dirs_response_partition *p =
            &out->partitions[out->n_partitions++];
        p->partition_index = in->partitions[i];
        if (!ours || !rw_str_is(path, ours))
            p->error_code = RW_KERR_LOG_DIR_NOT_FOUND;
        else if (!has_partition(topic, p->partition_index))
            p->error_code = RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
    }
    return out->partitions != NULL;
}

void rw_handle_alter_replica_log_dirs(struct rw_request *req)
{
    const struct rw_alter_replica_log_dirs_request *in = req->in;
    struct rw_alter_replica_log_dirs_response *out = req->out;
    int32_t n = 0;
    for (int32_t d = 0; d < in->n_dirs; d++)
        n += in->dirs[d].n_topics;
    out->results = rw_api_array(req, n, sizeof(*out->results));
    bool fine = out->results != NULL;
    for (int32_t d = 0; d < in->n_dirs; d++)
        for (int32_t i = 0; fine && i < in->dirs[d].n_topics; i++)
            fine = move_topic(req, in->dirs[d].path, &in->dirs[d].topics[i],
                              &out->results[out->n_results++]);
    rw_api_answer(req, fine);
}
