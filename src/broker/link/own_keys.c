/* See own_keys.h. */
#include "broker/link/own_keys.h"

#include "wire/error.h"

enum { SET = 0, DELETE = 1, RESOURCE_BROKER = 4, TIMEOUT_US = 15000000 };

struct rw_str rw_setting_check(enum rw_config_scope scope, struct rw_str key, struct rw_str *value,
                               struct rw_arena *arena)
{
    const struct rw_config_key *row = rw_config_find(scope, key);
    struct rw_buf text = {0};
    struct rw_err err;
    int rc = RW_OK;
    if (!row)
        rc = rw_err_set(&err, RW_E_INVAL, "Unknown config name: %.*s", key.n > 100 ? 100 : key.n,
                        key.p);
    else if (value->n < 0)
        return RW_STR_NULL;
    else
        rc = rw_config_canonical(row, *value, &text, &err);
    struct rw_str made = rw_arena_str(arena, rc ? err.text : rw_buf_cstr(&text));
    rw_buf_deinit(&text);
    if (made.n < 0)
        return RW_STR_LIT("Out of memory");
    if (rc)
        return made;
    *value = made;
    return RW_STR_NULL;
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
                       void (*done)(struct rw_link_ask *a))
{
    e->brokers.resource_type = RESOURCE_BROKER;
    e->brokers.resource_name = RW_STR_LIT("");
    e->request.resources = &e->brokers;
    e->request.n_resources = 1;
    e->ask = (struct rw_link_ask){.api_key = RW_API_INCREMENTAL_ALTER_CONFIGS,
                                  .version = 1,
                                  .request = &e->request,
                                  .arena = arena,
                                  .timeout_us = TIMEOUT_US,
                                  .catches_up = true,
                                  .done = done};
    rw_link_ask(s, &e->ask);
}

int16_t rw_own_edits_error(const struct rw_own_edits *e)
{
    const struct rw_incremental_alter_configs_response *out = e->ask.response;
    if (e->ask.code || out->n_responses != 1)
        return RW_KERR_REQUEST_TIMED_OUT;
    return out->responses[0].error_code;
}
