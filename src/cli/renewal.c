/* See renewal.h. */
#include "cli/renewal.h"

#include "client/retention.h"
#include "os/os.h"

void rw_renewal_init(struct rw_renewal *r, struct rw_cluster *cluster, const char *topic)
{
    *r = (struct rw_renewal){.limit_ms = RW_GUESSED_AGE_LIMIT_MS};
    r->is_guessed = !rw_topic_age_limit(cluster, topic, &r->limit_ms);
}

void rw_renewal_set_source(struct rw_renewal *r, struct rw_cluster *cluster, const char *source)
{
    int64_t limit_ms = -1;
    r->outlasts_source = !r->is_guessed && r->limit_ms >= 0 &&
                         rw_topic_age_limit(cluster, source, &limit_ms) && limit_ms >= 0 &&
                         limit_ms <= r->limit_ms;
}

static bool is_due(const struct rw_renewal *r, int64_t timestamp, int64_t now_ms)
{
    return rw_record_expires_soon(r->limit_ms, timestamp, now_ms) &&
           (!r->outlasts_source || now_ms - timestamp > r->limit_ms);
}

bool rw_renewal_apply(struct rw_renewal *r, struct rw_cli *cli, const char *topic,
                      struct rw_record *record, struct rw_record_header *headers, size_t *n)
{
    const int64_t now_ms = rw_wall_ms(rw_os_env()->clock);
    if (!is_due(r, record->timestamp, now_ms))
        return false;
    rw_record_renew(record, now_ms, headers, n, r->own_time);
    if (!r->has_told)
        rw_cli_note(cli, "old records get the current time in %s, because %s", topic,
                    r->is_guessed ? "its retention.ms cannot be read without DescribeConfigs"
                                  : "its retention.ms would delete them soon");
    r->has_told = true;
    return true;
}
