/* See own_keys.h. */
#include "broker/controller_link/own_keys.h"

#include "config/rules.h"
#include "wire/error.h"

enum { SET = 0, DELETE = 1, RESOURCE_BROKER = 4, TIMEOUT_US = 15000000 };

struct rw_str rw_setting_check(enum rw_meta_setting kind, struct rw_str key, struct rw_str *value,
                               struct rw_arena *arena)
{
    struct rw_str why = RW_STR_NULL, canonical;
    if (value->n < 0)
        return RW_STR_NULL;
    if (rw_rules_check_value(kind, key, *value, arena, &canonical, &why))
        return why.n < 0 ? RW_STR_LIT("Out of memory") : why;
    *value = canonical;
    return RW_STR_NULL;
}

static int check_value(void *shard, enum rw_meta_setting kind, struct rw_str name,
                       struct rw_str value, struct rw_arena *arena, struct rw_str *ret_value,
                       struct rw_str *ret_why)
{
    (void)shard;
    return rw_rules_check_value(kind, name, value, arena, ret_value, ret_why);
}

static int check_all(void *shard, enum rw_meta_setting kind, const struct rw_pair *own,
                     size_t n_own, struct rw_arena *arena, struct rw_str *ret_why)
{
    const struct rw_shard *s = shard;
    return rw_rules_check_all(s->broker->config, s->config, kind, own, n_own, arena, ret_why);
}

static bool is_list(void *shard, enum rw_meta_setting kind, struct rw_str name,
                    struct rw_str *ret_value)
{
    const struct rw_shard *s = shard;
    return rw_rules_is_list(s->broker->config, kind, name, ret_value);
}

int rw_settings_try(struct rw_shard *s, const struct rw_incremental_alter_configs_request *in,
                    struct rw_arena *arena, struct rw_incremental_alter_configs_response *ret_out)
{
    struct rw_meta_policy policy = {.is_a_guess = true,
                                    .arg = s,
                                    .check_value = check_value,
                                    .check_all = check_all,
                                    .is_list = is_list};
    struct rw_incremental_alter_configs_request dry = *in;
    struct rw_meta_records none = {.arena = arena};
    dry.validate_only = true;
    rw_rules_topic_defaults(s->config, &policy);
    return rw_decide_incremental_alter_configs(&s->view->meta, &policy, &dry, ret_out, &none);
}

bool rw_own_edits_add(struct rw_own_edits *e, const struct rw_own_key *key, struct rw_str value,
                      struct rw_arena *arena)
{
    struct rw_incremental_alter_configs_request_resource *r = &e->brokers;
    if (r->n_configs == e->cap) {
        void *more = rw_arena_array(arena, 2 * (size_t)e->cap + 1, sizeof(*r->configs));
        if (!more)
            return false;
        if (r->n_configs > 0)
            memcpy(more, r->configs, (size_t)r->n_configs * sizeof(*r->configs));
        r->configs = more;
        e->cap = 2 * e->cap + 1;
    }
    struct rw_incremental_alter_configs_request_config *c = &r->configs[r->n_configs];
    c->name = rw_own_key_name(key, arena);
    c->config_operation = (int8_t)(value.n < 0 ? DELETE : SET);
    c->value = value;
    r->n_configs += c->name.n >= 0;
    return c->name.n >= 0;
}

void rw_own_edits_send(struct rw_shard *s, struct rw_own_edits *e, struct rw_arena *arena,
                       void (*done)(struct rw_node_request *a))
{
    e->brokers.resource_type = RESOURCE_BROKER;
    e->brokers.resource_name = RW_STR_LIT("");
    e->request.resources = &e->brokers;
    e->request.n_resources = 1;
    e->ask = (struct rw_link_request){
        .base = {RW_API_INCREMENTAL_ALTER_CONFIGS, 1, &e->request, arena, TIMEOUT_US, .done = done},
        .catches_up = true};
    rw_link_ask(s, &e->ask);
}

int16_t rw_own_edits_error(const struct rw_own_edits *e)
{
    const struct rw_incremental_alter_configs_response *out = e->ask.base.response;
    if (e->ask.base.code || out->n_responses != 1)
        return RW_KERR_REQUEST_TIMED_OUT;
    return out->responses[0].error_code;
}
