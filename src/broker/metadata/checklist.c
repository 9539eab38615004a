/* See checklist.h. */
#include "broker/metadata/checklist.h"

#include "base/assert.h"
#include "broker/metadata/view.h"
#include "config/by_name.h"

enum { REPLICAS = 3 };

static bool is_production_cluster(const struct rw_meta *image)
{
    if (!image || image->n_brokers < REPLICAS)
        return false;
    for (size_t i = 0; i < image->n_brokers; i++)
        for (int32_t k = 0; k < image->brokers[i].n_endpoints; k++)
            if (!rw_host_is_loopback(image->brokers[i].endpoints[k].host))
                return true;
    return false;
}

static bool has_value(const struct rw_config *config, const char *key, const char *wanted)
{
    enum rw_config_source source;
    const char *value =
        rw_config_value(config, rw_config_find(RW_SCOPE_BROKER, rw_str(key)), &source);
    return strcmp(value ? value : "", wanted) == 0;
}

static void print_missing(const struct rw_config *config, struct rw_buf *warning)
{
    const struct rw_broker_config *b = rw_config_broker(config);
    bool is_secured = false;
    for (size_t i = 0; i < b->n_listeners; i++)
        is_secured |= b->listeners[i].security != RW_SECURITY_PLAINTEXT;
    const struct {
        const char *setting;
        bool is_missing;
    } items[] = {
        {"default.replication.factor=3", b->default_replication_factor < REPLICAS},
        {"min.insync.replicas=2", rw_config_is_set(config, "min.insync.replicas") &&
                                      has_value(config, "min.insync.replicas", "1")},
        {"auto.create.topics.enable=false", b->is_broker && b->auto_create_topics},
        {"rollway.quorum.founding.wait.ms=-1", b->is_controller && b->quorum_founding_wait_ms >= 0},
        {"rollway.audit.topic", b->is_broker && has_value(config, "rollway.audit.topic", "")},
        /* Without authentication, the warning about open ports comes first. */
        {"authorizer.class.name", is_secured && !b->access.has_authorizer}};
    int n = 0;
    for (size_t i = 0; i < RW_COUNT(items); i++) {
        if (!items[i].is_missing)
            continue;
        if (n++ == 0)
            rw_buf_printf(warning, "node %d lacks settings of the production checklist",
                          b->node_id);
        rw_buf_printf(warning, "%s %s", n == 1 ? ":" : ",", items[i].setting);
    }
}

void rw_checklist_print(const struct rw_config *file, const struct rw_meta *image,
                        struct rw_buf *warning)
{
    struct rw_config *overlay = NULL;
    if (!is_production_cluster(image))
        return;
    if (rw_view_overlay(file, image, &overlay))
        warning->failed = true;
    else
        print_missing(overlay ? overlay : file, warning);
    rw_config_free(overlay);
}
