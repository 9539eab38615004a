/* Finds the topic that a request names, or the error that all its partitions are answered with. */
#include "broker/api/api.h"
#include "meta/schemas.h"

struct rw_api_topic rw_api_find_topic(const struct rw_request *req, struct rw_str name,
                                      const struct rw_uuid *id)
{
    const struct rw_meta *meta = rw_api_meta(req);
    struct rw_api_topic t = {.meta =
                                 id ? rw_meta_topic_by_id(meta, *id) : rw_meta_topic(meta, name)};
    if (!t.meta)
        t.error = id ? RW_KERR_UNKNOWN_TOPIC_ID : RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
    return t;
}

struct rw_api_topic rw_api_find_writable_topic(const struct rw_request *req, struct rw_str name,
                                               const struct rw_uuid *id)
{
    struct rw_api_topic t = rw_api_find_topic(req, name, id);
    if (rw_topic_is_internal(t.meta ? rw_str(t.meta->name) : name) || rw_topic_is_registrys(t.meta))
        return (struct rw_api_topic){.error = RW_KERR_INVALID_TOPIC_EXCEPTION};
    return t;
}
