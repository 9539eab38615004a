/* See attribution.h. A caller of HTTP, gRPC or syslog is connected only while it is counted. */
#include "broker/authorization/attribution.h"

#include "broker/shard.h"

static struct rw_usage_connection *connect_caller(struct rw_shard *s,
                                                  const struct rw_principal *who,
                                                  const char *protocol)
{
    const struct rw_usage_name name = {rw_str(rw_principal_name(who)), RW_STR_NULL,
                                       rw_str(protocol)};
    return rw_usage_connect(rw_metrics_usage(s->metrics), name, rw_shard_now_us(s));
}

void rw_attribute_bytes(struct rw_shard *s, const struct rw_principal *who, const char *protocol,
                        enum rw_quota_key quota, struct rw_str topic, size_t bytes)
{
    struct rw_usage_connection *c = bytes > 0 ? connect_caller(s, who, protocol) : NULL;
    if (!c)
        return;
    rw_usage_count(rw_usage_open_flow(c, topic, NULL, rw_shard_now_us(s)),
                   quota == RW_QUOTA_FETCH ? RW_USAGE_OUT : RW_USAGE_IN, bytes, rw_shard_now_us(s));
    rw_usage_disconnect(c, rw_shard_now_us(s));
}

void rw_attribute_pause(struct rw_shard *s, const struct rw_principal *who, const char *protocol,
                        enum rw_quota_key quota, int32_t pause_ms)
{
    struct rw_usage_connection *c = pause_ms > 0 ? connect_caller(s, who, protocol) : NULL;
    if (!c)
        return;
    rw_usage_throttle(c, quota, pause_ms, rw_shard_now_us(s));
    rw_usage_disconnect(c, rw_shard_now_us(s));
}
