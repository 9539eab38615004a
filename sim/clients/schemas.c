/*
 * Registers schemas at any broker, reads them at any other, and erases some. Each schema is new, so
 * no id may come twice; and an id that was acknowledged must never be called unknown.
 */
#include <stdio.h>
#include <stdlib.h>
#include "sim/clients/work.h"

enum { IDS_MAX = 4096, FILLERS = 10 };

static struct {
    struct given {
        int32_t serial; /* the size of its schema; 0: nobody was told of this id */
        bool may_be_erased;
    } ids[IDS_MAX];
    int32_t highest;
    /* After an erasure nobody registers for a while, so that compaction can take the highest id. */
    int64_t rests_until_us;
} known;

void rw_sim_schemas_begin(void)
{
    memset(&known, 0, sizeof(known));
}

/* The answer's text; NULL unless it has a status below 500. */
static const char *call(struct rw_sim_client *c, const char *method, const char *target,
                        const char *body, int *ret_status)
{
    struct rw_schema_registry_request request;
    int node = rw_sim_any_broker();
    rw_schema_registry_request_init(&request);
    request.method = rw_str(method);
    request.target = rw_str(target);
    request.body = rw_slice(body, strlen(body));
    const struct rw_schema_registry_response *r =
        rw_sim_call(c, node, RW_API_SCHEMA_REGISTRY, 0, &request);
    /* A step needs three responses in a row, which chance alone can deny beside a dead broker. */
    if (!r && rw_sim_is_finishing() && node == rw_sim_plan.odd_node) {
        node = 1 + node % rw_sim_plan.n_brokers;
        r = rw_sim_call(c, node, RW_API_SCHEMA_REGISTRY, 0, &request);
    }
    const char *text =
        r ? rw_arena_printf(&c->arena, "%.*s", (int)r->body.n, (const char *)r->body.p) : NULL;
    *ret_status = r ? r->status : 0;
    rw_sim_tell("%s %s at %d: %s", method, target, node, text ? text : "no answer");
    return *ret_status < 500 ? text : NULL;
}

static int32_t number_after(const char *text, const char *words)
{
    const char *at = strstr(text, words);
    RW_SIM_CHECK(at, "the registry has answered %s", text);
    return (int32_t)strtol(at + strlen(words), NULL, 10);
}

/* With segments that are small enough to be compacted. */
static bool make_topic(struct rw_sim_client *c)
{
    struct rw_create_topics_request_config settings[] = {
        {.name = RW_STR_LIT("rollway.schemas.writer"), .value = RW_STR_LIT("true")},
        {.name = RW_STR_LIT("segment.bytes"), .value = RW_STR_LIT("1024")}};
    struct rw_create_topics_request_topic topic = {
        .name = rw_str(rw_sim_topics[RW_SIM_SCHEMAS].name),
        .num_partitions = 1,
        .replication_factor = (int16_t)rw_sim_plan.replicas,
        .n_configs = 2,
        .configs = settings};
    struct rw_create_topics_request request = {
        .n_topics = 1, .topics = &topic, .timeout_ms = rw_sim_timeout_ms()};
    const struct rw_create_topics_response *r =
        rw_sim_call(c, rw_sim_any_broker(), RW_API_CREATE_TOPICS, 7, &request);
    const int16_t error = RW_SIM_ERROR("CreateTopics", r, topics[0].error_code);
    return !error || error == RW_KERR_TOPIC_ALREADY_EXISTS;
}

/* 0: it has no id yet. */
static int32_t register_schema(struct rw_sim_client *c)
{
    const int32_t serial = 1 + rw_sim_next_serial();
    char target[64], body[128];
    int status = 0;
    (void)snprintf(target, sizeof(target), "/subjects/s%d/versions", serial);
    (void)snprintf(
        body, sizeof(body),
        "{\"schema\":\"{\\\"type\\\":\\\"fixed\\\",\\\"name\\\":\\\"F\\\",\\\"size\\\":%d}\"}",
        serial);
    const char *answer = call(c, "POST", target, body, &status);
    if (!answer)
        return 0;
    const int32_t id = number_after(answer, "{\"id\":");
    RW_SIM_CHECK(id > 0 && id < IDS_MAX && !known.ids[id].serial, "the schema id %d is given twice",
                 id);
    known.ids[id].serial = serial;
    known.highest = id > known.highest ? id : known.highest;
    return id;
}

static bool check_id(struct rw_sim_client *c, int32_t id)
{
    const struct given *given = &known.ids[id];
    char target[64];
    int status = 0;
    if (!given->serial)
        return true;
    (void)snprintf(target, sizeof(target), "/schemas/ids/%d", id);
    const char *answer = call(c, "GET", target, "", &status);
    if (!answer || (status == 404 && given->may_be_erased))
        return answer;
    RW_SIM_CHECK(status == 200, "lost: the schema id %d was acknowledged, and gets %d", id, status);
    RW_SIM_CHECK(number_after(answer, "size\\\":") == given->serial,
                 "the schema id %d has two schemas", id);
    return true;
}

/* The further records push the tombstone out of the active segment. */
static void erase_schema(struct rw_sim_client *c, int32_t id)
{
    char target[64];
    int status = 0;
    known.ids[id].may_be_erased = true;
    known.rests_until_us = rw_sim_now_us() + rw_sim_between(RW_SIM_SECOND, 4 * RW_SIM_SECOND);
    for (int i = 0; i < 2; i++) {
        (void)snprintf(target, sizeof(target), "/subjects/s%d?permanent=%d", known.ids[id].serial,
                       i);
        call(c, "DELETE", target, "", &status);
    }
    for (int i = 0; i < FILLERS && status == 200; i++)
        call(c, "PUT", "/config/filler", "{\"compatibility\":\"FULL\"}", &status);
}

static bool take_step(struct rw_sim_client *c, void *state)
{
    (void)state;
    if (!check_id(c, rw_sim_below(known.highest + 1)))
        return rw_sim_back_off(c);
    if (rw_sim_now_us() < known.rests_until_us && !rw_sim_is_finishing())
        return false;
    const int32_t id = register_schema(c);
    if (!id || !check_id(c, id))
        return rw_sim_back_off(c);
    if (!rw_sim_is_finishing() && rw_sim_chance(25))
        erase_schema(c, id);
    return true;
}

void rw_sim_register_schemas(struct rw_sim_client *c)
{
    while (!make_topic(c))
        rw_sim_back_off(c);
    rw_sim_take_steps(c, take_step, NULL);
}
