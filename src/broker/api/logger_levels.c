/*
 * Shows and changes the levels of the broker's own log. As in Kafka, changes are not stored: a
 * restart, and here also SIGHUP, returns to rollway.diag.level.
 */
#include "broker/api/logger_levels.h"

#include <stdio.h>
#include <strings.h>
#include "base/assert.h"
#include "base/levels.h"

enum { OP_SET = 0, OP_DELETE = 1, SOURCE_LOGGER = 6, ROOT = 0 };

/* The names in rw_diag() calls; "root" stands for all without a level of their own. */
static const char *const loggers[] = {
    "root",   "address",     "api",    "broker",   "checkpoint", "cleaner",   "config",
    "conn",   "coordinator", "disk",   "fetch",    "flush",      "group",     "http",
    "link",   "listener",    "log",    "metadata", "partition",  "retention", "search",
    "server", "share",       "syslog", "takeover", "txn"};
static const char *const level_names[] = {"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"};

bool rw_logger_levels_describe(struct rw_request *req,
                               struct rw_describe_configs_response_resource *out)
{
    struct rw_diag *diag = req->shard->env->diag;
    struct rw_levels levels;
    if (!diag || !diag->get_levels)
        return true;
    diag->get_levels(diag, &levels);
    out->configs = rw_api_array(req, RW_COUNT(loggers), sizeof(*out->configs));
    for (size_t i = 0; out->configs && i < RW_COUNT(loggers); i++) {
        struct rw_describe_configs_response_config *c = &out->configs[out->n_configs++];
        rw_describe_configs_response_config_init(c);
        c->name = rw_str(loggers[i]);
        c->value = rw_str(level_names[rw_levels_of(&levels, loggers[i])]);
        c->config_source = SOURCE_LOGGER;
        c->config_type = RW_CONFIG_STRING;
    }
    return out->configs != NULL;
}

static int index_of(const char *const *names, size_t n, struct rw_str name)
{
    for (size_t i = 0; i < n; i++)
        if (name.n == (int32_t)strlen(names[i]) && !strncasecmp(name.p, names[i], (size_t)name.n))
            return (int)i;
    return -1;
}

static struct rw_api_failure failure_of(int16_t error, const char *why)
{
    return (struct rw_api_failure){error, rw_str(why)};
}

static struct rw_api_failure change_level(
    struct rw_levels *levels, const struct rw_incremental_alter_configs_request_config *c)
{
    int logger = index_of(loggers, RW_COUNT(loggers), c->name);
    int level = index_of(level_names, RW_COUNT(level_names), c->value);
    if (logger < 0)
        return failure_of(RW_KERR_INVALID_CONFIG, "No such logger: describe them to see the names");
    if (c->config_operation == OP_DELETE && logger != ROOT)
        rw_levels_unset(levels, loggers[logger]);
    else if (c->config_operation != OP_SET)
        return failure_of(RW_KERR_INVALID_REQUEST,
                          "A level can be set or, except for root, deleted");
    else if (level < 0)
        return failure_of(RW_KERR_INVALID_CONFIG,
                          "Levels are TRACE, DEBUG, INFO, WARN, ERROR, FATAL");
    else if (!rw_levels_set(levels, logger == ROOT ? NULL : loggers[logger], (enum rw_level)level))
        return failure_of(RW_KERR_INVALID_CONFIG,
                          "Too many loggers have their own level: set root");
    return failure_of(RW_KERR_NONE, NULL);
}

struct rw_api_failure rw_logger_levels_alter(
    const struct rw_broker *b, const struct rw_incremental_alter_configs_request_resource *in,
    bool validate_only)
{
    struct rw_diag *diag = b->env->diag;
    struct rw_levels levels;
    char id[16];
    (void)snprintf(id, sizeof(id), "%d", rw_config_broker(b->config)->node_id);
    if (!rw_str_is(in->resource_name, id))
        return failure_of(RW_KERR_INVALID_REQUEST, "This broker has another id");
    if (!diag || !diag->get_levels)
        return failure_of(RW_KERR_INVALID_REQUEST, "This broker's log has no levels");
    diag->get_levels(diag, &levels);
    struct rw_api_failure f = failure_of(RW_KERR_NONE, NULL);
    for (int32_t i = 0; !f.error && i < in->n_configs; i++)
        f = change_level(&levels, &in->configs[i]);
    if (!f.error && !validate_only)
        diag->set_levels(diag, &levels);
    return f;
}
