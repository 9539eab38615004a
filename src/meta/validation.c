/* See validation.h. */
#include "meta/validation.h"

#include "base/assert.h"
#include "base/text.h"

#define CONTENT_KEY "rollway.schemas.validate.content"

struct key {
    struct rw_str name;
    int part;
    bool is_strategy;
};

static const struct key keys[] = {
    {RW_STR_LIT("confluent.key.schema.validation"), 0, false},
    {RW_STR_LIT("confluent.value.schema.validation"), 1, false},
    {RW_STR_LIT("confluent.key.subject.name.strategy"), 0, true},
    {RW_STR_LIT("confluent.value.subject.name.strategy"), 1, true},
    {RW_STR_LIT("redpanda.key.schema.id.validation"), 0, false},
    {RW_STR_LIT("redpanda.value.schema.id.validation"), 1, false},
    {RW_STR_LIT("redpanda.key.subject.name.strategy"), 0, true},
    {RW_STR_LIT("redpanda.value.subject.name.strategy"), 1, true},
};

static const struct key *find_key(struct rw_str name)
{
    for (size_t i = 0; i < RW_COUNT(keys); i++)
        if (rw_str_eq(keys[i].name, name))
            return &keys[i];
    return NULL;
}

bool rw_key_is_validation(struct rw_str key)
{
    return find_key(key) || rw_str_is(key, CONTENT_KEY);
}

/* Apache Kafka's controller stores any spelling. */
static bool is_true(struct rw_str value)
{
    return value.n > 0 && rw_text_lower(value.p[0]) == 't';
}

bool rw_setting_demands_schemas(const struct rw_pair *setting)
{
    const struct key *key = find_key(setting->name);
    return (key ? !key->is_strategy : rw_str_is(setting->name, CONTENT_KEY)) &&
           is_true(setting->value);
}

static enum rw_subject_strategy strategy_of(struct rw_str value)
{
    (void)rw_text_skip(&value, "io.confluent.kafka.serializers.subject.");
    if (rw_str_is(value, "RecordNameStrategy"))
        return RW_BY_RECORD;
    return rw_str_is(value, "TopicRecordNameStrategy") ? RW_BY_TOPIC_AND_RECORD : RW_BY_TOPIC;
}

/* Where both spellings are set, the one counts that is further from the default. */
struct rw_schema_rules rw_schema_rules_of(const struct rw_meta_topic *t)
{
    enum rw_subject_strategy strategies[2] = {RW_BY_TOPIC, RW_BY_TOPIC};
    bool is_on[2] = {false, false}, checks_content = false;
    for (size_t i = 0; t && i < t->n_configs; i++) {
        const struct rw_pair *p = &t->configs[i];
        const struct key *key = find_key(p->name);
        if (!key)
            checks_content |= rw_str_is(p->name, CONTENT_KEY) && is_true(p->value);
        else if (!key->is_strategy)
            is_on[key->part] |= is_true(p->value);
        else if (strategy_of(p->value) > strategies[key->part])
            strategies[key->part] = strategy_of(p->value);
    }
    is_on[1] |= checks_content && !is_on[0]; /* or it would be accepted and do nothing */
    return (struct rw_schema_rules){
        {is_on[0] ? strategies[0] : RW_UNCHECKED, is_on[1] ? strategies[1] : RW_UNCHECKED},
        checks_content};
}
