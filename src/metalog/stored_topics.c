/* Replays the metadata log and its snapshot into an image, without a broker. */
#include "metalog/stored_topics.h"

#include <string.h>
#include "base/mem.h"
#include "metalog/metalog.h"
#include "log/format/path.h"
#include "meta/replay.h"

#define TRIES_MAX 10 /* a running broker may replace the snapshot while it is read */

struct rw_stored_topics {
    struct rw_meta meta;
    int64_t end;
};

static int read_batches(const struct rw_env *env, const char *data_dir, struct rw_buf *batches,
                        int64_t *ret_end)
{
    struct rw_metalog store;
    rw_buf_clear(batches);
    int rc = rw_metalog_inspect(&store, env, data_dir, batches);
    if (!rc && !store.log)
        rc = RW_E_NOT_FOUND;
    if (!rc)
        *ret_end = rw_log_end(store.log);
    (void)rw_metalog_close(&store); /* read-only: nothing to lose */
    return rc;
}

int rw_stored_topics_read(const struct rw_env *env, const char *data_dir,
                          struct rw_stored_topics **ret_topics)
{
    struct rw_buf batches = {0};
    struct rw_stored_topics *topics = rw_alloc(sizeof(*topics));
    if (!topics)
        return RW_E_NOMEM;
    rw_meta_init(&topics->meta);
    int rc = RW_E_AGAIN;
    for (int i = 0; i < TRIES_MAX && rc; i++)
        rc = read_batches(env, data_dir, &batches, &topics->end);
    if (!rc)
        rc = rw_meta_replay_batches(&topics->meta, rw_slice(batches.p, batches.n), NULL);
    rw_buf_deinit(&batches);
    if (rc)
        rw_stored_topics_free(topics);
    else
        *ret_topics = topics;
    return rc;
}

bool rw_stored_topics_have(const struct rw_stored_topics *topics, const char *name,
                           struct rw_uuid id)
{
    char topic[256];
    int32_t partition;
    if (strlen(name) >= sizeof(topic) || !rw_name_partition(name, topic, &partition))
        return false;
    const struct rw_meta_topic *t = rw_meta_topic(&topics->meta, rw_str(topic));
    return t && partition < t->n_partitions && (rw_uuid_is_zero(id) || rw_uuid_eq(id, t->id));
}

int32_t rw_stored_topics_replicas(const struct rw_stored_topics *topics, const char *name)
{
    char topic[256];
    int32_t partition;
    if (!rw_stored_topics_have(topics, name, (struct rw_uuid){0}) ||
        !rw_name_partition(name, topic, &partition))
        return 0;
    return rw_meta_topic(&topics->meta, rw_str(topic))->partitions[partition].n_replicas;
}

bool rw_stored_topics_are_of_one_broker(const struct rw_stored_topics *topics)
{
    return topics->meta.n_brokers <= 1;
}

const struct rw_meta *rw_stored_topics_image(const struct rw_stored_topics *topics)
{
    return &topics->meta;
}

int64_t rw_stored_topics_end(const struct rw_stored_topics *topics)
{
    return topics->end;
}

void rw_stored_topics_free(struct rw_stored_topics *topics)
{
    if (topics)
        rw_meta_deinit(&topics->meta);
    rw_free(topics);
}
