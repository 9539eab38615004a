/* See rules.h. */
#include "config/rules.h"

#include <stdlib.h>
#include "config/by_name.h"
#include "ingest/router.h"
#include "mask/masks.h"
#include "meta/decide.h"
#include "meta/masking.h"
#include "meta/routing.h"

static struct rw_str unknown_key(enum rw_config_scope scope, struct rw_str name,
                                 struct rw_arena *arena)
{
    static const char *const scopes[] = {"broker", "topic", "group"};
    const char *near = rw_config_nearest(scope, name);
    return rw_str(rw_arena_printf(arena, "Unknown %s config name: %.*s%s%s%s", scopes[scope],
                                  name.n > 100 ? 100 : (int)name.n, name.p,
                                  near ? "; did you mean " : "", near ? near : "",
                                  near ? "?" : ""));
}

static enum rw_config_scope scope_of(enum rw_meta_setting kind)
{
    if (kind == RW_META_GROUP_SETTING)
        return RW_SCOPE_GROUP;
    return kind == RW_META_TOPIC_SETTING ? RW_SCOPE_TOPIC : RW_SCOPE_BROKER;
}

static int check_masks(const char *key, struct rw_str value, struct rw_err *ret_err)
{
    const bool is_fields = strcmp(key, RW_MASK_FIELDS_KEY) == 0;
    struct rw_err why;
    const int rc =
        rw_masks_check(is_fields ? value : RW_STR_NULL, is_fields ? RW_STR_NULL : value, &why);
    return rc ? rw_err_set(ret_err, rc, "Invalid value for %s: %.300s", key, why.text) : RW_OK;
}

static int check_routes(struct rw_str value, struct rw_err *ret_err)
{
    struct rw_router *router = NULL;
    struct rw_route_text route;
    struct rw_err why;
    int rc = rw_router_new(value, RW_STR_LIT(""), &router, &why);
    rw_router_free(router);
    for (int number = 1; !rc && rw_route_text_next(&value, &route); number++) {
        const char *problem = rw_topic_is_internal(route.topic)
                                  ? "only brokers write to its topic"
                                  : rw_topic_name_problem(route.topic);
        if (problem)
            rc = rw_err_set(&why, RW_E_INVAL, "route %d: %s", number, problem);
    }
    return rc ? rw_err_set(ret_err, rc, "Invalid value for " RW_ROUTES_KEY ": %.350s", why.text)
              : RW_OK;
}

int rw_rules_check_value(enum rw_meta_setting kind, struct rw_str name, struct rw_str value,
                         struct rw_arena *arena, struct rw_str *ret_value, struct rw_str *ret_why)
{
    const struct rw_config_key *key = rw_config_find(scope_of(kind), name);
    bool foreign = !key && kind == RW_META_BROKER_SETTING;
    if (foreign)
        key = rw_config_of_listener(name);
    if (foreign && !key && rw_config_is_plugins(name)) {
        *ret_value = value; /* whatever it means */
        return RW_OK;
    }
    if (!key) {
        *ret_why = unknown_key(scope_of(kind), name, arena);
        return RW_E_INVAL;
    }
    if (kind == RW_META_BROKER_SETTING && !foreign && !(key->flags & RW_CONFIG_DYNAMIC)) {
        *ret_why =
            rw_str(rw_arena_printf(arena,
                                   "Cannot update %s dynamically: it is read when the broker "
                                   "starts, from its configuration file",
                                   key->name));
        return RW_E_INVAL;
    }
    struct rw_buf text;
    struct rw_err err;
    rw_buf_init(&text);
    int rc = rw_config_canonical(key, value, &text, &err);
    if (rc == RW_OK &&
        text.n > INT16_MAX) /* appending makes values longer than a request can say */
        rc = rw_err_set(&err, RW_E_INVAL, "%s: a value is at most %d bytes long", key->name,
                        INT16_MAX);
    if (rc == RW_OK && rw_str_is(name, "max.connections.per.ip") &&
        strcmp(rw_buf_cstr(&text), "0") == 0)
        rc = rw_err_set(&err, RW_E_INVAL,
                        "max.connections.per.ip=0 would lock every client out: for no limit, "
                        "delete the setting");
    if (rc == RW_OK && rw_key_is_mask(name))
        rc = check_masks(key->name, rw_str(rw_buf_cstr(&text)), &err);
    if (rc == RW_OK && rw_str_is(name, RW_ROUTES_KEY))
        rc = check_routes(rw_str(rw_buf_cstr(&text)), &err);
    *(rc ? ret_why : ret_value) = rw_arena_str(arena, rc ? err.text : rw_buf_cstr(&text));
    rw_buf_deinit(&text);
    return rc == RW_OK && ret_value->n < 0 ? RW_E_NOMEM : rc;
}

int rw_rules_check_all(const struct rw_config *file, const struct rw_config *current,
                       enum rw_meta_setting kind, const struct rw_pair *own, size_t n_own,
                       struct rw_arena *arena, struct rw_str *ret_why)
{
    struct rw_err err;
    int rc = kind == RW_META_TOPIC_SETTING   ? rw_topic_config_check(current, own, n_own, &err)
             : kind == RW_META_GROUP_SETTING ? rw_group_config_check(current, own, n_own, &err)
                                             : rw_config_overlay_check(file, own, n_own, &err);
    if (rc)
        *ret_why = rw_arena_str(arena, err.text);
    return rc;
}

bool rw_rules_is_list(const struct rw_config *file, enum rw_meta_setting kind, struct rw_str name,
                      struct rw_str *ret_value)
{
    enum rw_config_source source;
    const struct rw_config_key *key = rw_config_find(scope_of(kind), name);
    if (!key || key->type != RW_CONFIG_LIST)
        return false;
    *ret_value = rw_str(kind == RW_META_BROKER_SETTING ? rw_config_value(file, key, &source)
                                                       : key->fallback);
    return true;
}

/* Without memory the retention counts as unlimited, which no limit allows. */
void rw_rules_topic_defaults(const struct rw_config *current, struct rw_meta_policy *policy)
{
    enum rw_config_source source;
    struct rw_buf buf = {0};
    const struct rw_config_key *key = rw_config_find(RW_SCOPE_TOPIC, RW_STR_LIT("retention.ms"));
    const char *ms = rw_topic_config_value(current, key, NULL, 0, &buf, &source);
    policy->retention_ms = ms && !buf.failed ? strtoll(ms, NULL, 10) : -1;
    policy->cleanup_policy = rw_config_text(current, "log.cleanup.policy");
    policy->in_sync_min = (int32_t)strtol(rw_config_text(current, "min.insync.replicas"), NULL, 10);
    rw_buf_deinit(&buf);
}
