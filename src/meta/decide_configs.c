/*
 * AlterConfigs (replaces the settings of a topic or broker as a whole) and IncrementalAlterConfigs
 * (set, delete, append, subtract). Both end in the same place: the settings as they shall be,
 * checked, and compared with what they are; only differences become records.
 */
#include "base/text.h"
#include "meta/decide_private.h"

#include "base/assert.h"
#include "base/same.h"
#include "base/text.h"
#include "meta/drained.h"
#include "meta/limit_checks.h"
#include "meta/maintenance.h"
#include "meta/guards.h"
#include "meta/own_keys.h"
#include "meta/reserved.h"
#include "meta/schemas.h"
#include "meta/tiering.h"
#include "wire/error.h"

enum { OP_SET = 0, OP_DELETE = 1, OP_APPEND = 2, OP_SUBTRACT = 3 };

/* A resource of a request: whose settings, and what is answered. The two requests differ in what
 * they ask of it. */
struct row {
    int8_t type;
    struct rw_str name;
    struct rw_uuid topic_id;
    int16_t *error; /* 0: nothing is wrong so far */
    struct rw_str *message;
    enum rw_meta_setting kind;
    const struct rw_pair *configs; /* as they are */
    size_t n_configs;
    const struct rw_meta *meta;
    const struct rw_limit_checks *limits;
};

struct settings {
    struct rw_pair *own; /* room for all there are and all that come */
    size_t n;
};

static const struct rw_pair *find_setting(const struct rw_pair *pairs, size_t n, struct rw_str name)
{
    for (size_t i = 0; i < n; i++)
        if (rw_str_eq(pairs[i].name, name))
            return &pairs[i];
    return NULL;
}

static void put_setting(struct settings *s, struct rw_str name, struct rw_str value)
{
    const struct rw_pair *p = find_setting(s->own, s->n, name);
    s->own[p ? (size_t)(p - s->own) : s->n++] = (struct rw_pair){name, value};
}

static void drop(struct settings *s, struct rw_str name)
{
    const struct rw_pair *p = find_setting(s->own, s->n, name);
    if (p)
        s->own[p - s->own] = s->own[--s->n];
}

static void refuse(struct row *row, int16_t error, const char *why)
{
    *row->error = error;
    *row->message = rw_str(why);
}

static int begin_settings(const struct row *row, bool keep, size_t room, struct rw_arena *arena,
                          struct settings *ret)
{
    ret->n = keep ? row->n_configs : 0;
    ret->own = rw_arena_array(arena, row->n_configs + room + 1, sizeof(*ret->own));
    if (!ret->own)
        return RW_E_NOMEM;
    if (ret->n)
        memcpy(ret->own, row->configs, ret->n * sizeof(*ret->own));
    return RW_OK;
}

/* Records for the difference between what is and what shall be. */
static int add_difference(const struct row *row, const struct settings *s,
                          struct rw_meta_records *list)
{
    const struct rw_meta_resource of = {row->type, row->name, row->topic_id};
    int rc = RW_OK;
    for (size_t i = 0; i < row->n_configs && rc == RW_OK; i++)
        if (!find_setting(s->own, s->n, row->configs[i].name))
            rc = rw_meta_add_config(list, &of, row->configs[i].name, RW_STR_NULL);
    for (size_t i = 0; i < s->n && rc == RW_OK; i++) {
        const struct rw_pair *old = find_setting(row->configs, row->n_configs, s->own[i].name);
        if (!old || !rw_str_eq(old->value, s->own[i].value))
            rc = rw_meta_add_config(list, &of, s->own[i].name, s->own[i].value);
    }
    return rc;
}

static bool is_stored(const struct row *row, struct rw_str name, struct rw_str value)
{
    const struct rw_pair *old = find_setting(row->configs, row->n_configs, name);
    return old && rw_str_eq(old->value, value);
}

/* NULL: the setting is one that is read from these brokers' settings, or it asks for nothing. */
static const char *place_problem(const struct row *row, struct rw_str name, struct rw_str value)
{
    const bool is_for_all = row->name.n == 0;
    if (is_for_all && rw_str_is(value, "true") &&
        (rw_str_is(name, RW_MAINTENANCE_KEY) || rw_str_is(name, RW_DEMOTED_KEY)))
        return RW_MAINTENANCE_KEY
            " is for one broker, not for all: see `rollway cluster maintenance`";
    if (!is_for_all && rw_key_is_limits(name))
        return "Limits are for all brokers, not for one: see `rollway limit set`";
    if (!is_for_all && value.n > 0 && rw_str_is(name, RW_DRAINED_KEY))
        return RW_DRAINED_KEY " is for all brokers, not for one: see `rollway cluster drain`";
    return NULL;
}

/* A value that is stored already may be repeated, even if it would be refused today. */
static int put_checked(struct settings *s, const struct row *row,
                       const struct rw_meta_policy *policy, struct rw_pair asked,
                       struct rw_arena *arena, struct rw_str *ret_why)
{
    struct rw_str value = asked.value;
    if (!is_stored(row, asked.name, value)) {
        const int rc = row->kind == RW_META_BROKER_SETTING && rw_key_is_limits(asked.name)
                           ? rw_limits_check_setting(row->meta, asked, arena, &value, ret_why)
                           : policy->check_value(policy->arg, row->kind, asked.name, asked.value,
                                                 arena, &value, ret_why);
        if (rc)
            return rc;
        const char *problem = place_problem(row, asked.name, value);
        if (problem) {
            *ret_why = rw_str(problem);
            return RW_E_INVAL;
        }
    }
    put_setting(s, asked.name, value);
    return RW_OK;
}

/* As many of the stored settings as today's rules accept together. One may fit only after another.
 */
static int find_sound_settings(const struct row *row, const struct rw_meta_policy *policy,
                               struct rw_arena *arena, struct settings *sound)
{
    struct rw_str why;
    if (begin_settings(row, true, 0, arena, sound))
        return RW_E_NOMEM;
    int rc = policy->check_all(policy->arg, row->kind, sound->own, sound->n, arena, &why);
    if (rc != RW_E_INVAL)
        return rc;
    sound->n = 0;
    for (size_t before = SIZE_MAX; before != sound->n;) {
        before = sound->n;
        for (size_t i = 0; i < row->n_configs; i++) {
            if (find_setting(sound->own, sound->n, row->configs[i].name))
                continue;
            sound->own[sound->n] = row->configs[i];
            rc = policy->check_all(policy->arg, row->kind, sound->own, sound->n + 1, arena, &why);
            if (rc == RW_E_NOMEM)
                return rc;
            sound->n += rc == RW_OK;
        }
    }
    return RW_OK;
}

static bool bears_on_tiering(struct rw_str name)
{
    static const char *const prefixes[] = {"remote.", "local.retention.", "retention.",
                                           "cleanup.policy", "rollway.cold."};
    for (size_t i = 0; i < RW_COUNT(prefixes); i++)
        if (rw_text_begins(name, prefixes[i]))
            return true;
    return false;
}

static bool changes_tiering(const struct row *row, const struct settings *s)
{
    for (size_t i = 0; i < s->n; i++)
        if (bears_on_tiering(s->own[i].name) && !is_stored(row, s->own[i].name, s->own[i].value))
            return true;
    for (size_t i = 0; i < row->n_configs; i++)
        if (bears_on_tiering(row->configs[i].name) &&
            !find_setting(s->own, s->n, row->configs[i].name))
            return true;
    return false;
}

/* What was stored under other rules, by an older release or beside another file, does not stop a
 * change that leaves it alone. A change to tiering is judged whole: its rules keep records from
 * loss. */
static int check_together(const struct row *row, const struct settings *s,
                          const struct rw_meta_policy *policy, struct rw_arena *arena,
                          struct rw_str *ret_why)
{
    struct settings sound, judged;
    const int rc = policy->check_all(policy->arg, row->kind, s->own, s->n, arena, ret_why);
    if (rc != RW_E_INVAL || (rw_settings_are_tiered(s->own, s->n) && changes_tiering(row, s)))
        return rc;
    if (find_sound_settings(row, policy, arena, &sound) ||
        begin_settings(row, false, s->n, arena, &judged))
        return RW_E_NOMEM;
    for (const struct rw_pair *p = s->own; p < s->own + s->n; p++)
        if (!is_stored(row, p->name, p->value) || find_setting(sound.own, sound.n, p->name))
            judged.own[judged.n++] = *p;
    return policy->check_all(policy->arg, row->kind, judged.own, judged.n, arena, ret_why);
}

/* rc, why: what was wrong so far. Either all of the row's records are added, or none and the row
 * says why; RW_E_NOMEM is passed on. */
static int commit_settings(struct row *row, int rc, struct rw_str why, const struct settings *s,
                           const struct rw_meta_policy *policy, bool validate_only,
                           struct rw_meta_records *list)
{
    const size_t mark = list->n;
    if (rc == RW_OK)
        rc = check_together(row, s, policy, list->arena, &why);
    if (rc == RW_OK && row->kind == RW_META_TOPIC_SETTING) {
        const char *problem = rw_tiering_change_problem(row->meta, policy, row->configs,
                                                        row->n_configs, s->own, s->n);
        why = problem ? rw_str(problem)
                      : rw_guards_change_problem(row->meta, row->configs, row->n_configs, s->own,
                                                 s->n, list->arena);
        if (!why.p)
            why = rw_reserved_settings_problem(row->name, s->own, s->n);
        if (!why.p)
            why = rw_schemas_mark_problem(
                row->meta, row->name, rw_meta_topic_by_id(row->meta, row->topic_id)->n_partitions,
                s->own, s->n, list->arena);
        rc = why.p ? RW_E_INVAL : RW_OK;
    }
    if (rc == RW_OK && row->kind == RW_META_TOPIC_SETTING) {
        why = rw_limits_settings_problem(row->limits, rw_meta_topic_by_id(row->meta, row->topic_id),
                                         s->own, s->n);
        if (why.p)
            *row->error = RW_KERR_POLICY_VIOLATION;
        rc = why.p ? RW_E_INVAL : RW_OK;
    }
    if (rc == RW_OK && !validate_only)
        rc = add_difference(row, s, list);
    if (rc == RW_OK)
        return RW_OK;
    list->n = mark;
    if (rc == RW_E_NOMEM)
        return rc;
    /* Kafka has one code for whatever is wrong with a broker's setting. */
    if (!*row->error)
        *row->error =
            row->kind == RW_META_BROKER_SETTING ? RW_KERR_INVALID_REQUEST : RW_KERR_INVALID_CONFIG;
    *row->message = why;
    return RW_OK;
}

/* No value is a program's mistake, not a wrong value. False: no memory for the words. */
static bool refuse_null(struct row *row, struct rw_str key, struct rw_arena *arena)
{
    const char *why = rw_arena_printf(arena, "Null is no value for %.*s: delete it instead",
                                      key.n > 100 ? 100 : (int)key.n, key.p ? key.p : "");
    if (!*row->error && why)
        refuse(row, RW_KERR_INVALID_REQUEST, why);
    return why != NULL;
}

static void find_topic(const struct rw_meta *meta, struct row *row)
{
    const struct rw_meta_topic *found = rw_meta_topic(meta, row->name);
    if (!found) {
        refuse(row, RW_KERR_UNKNOWN_TOPIC_OR_PARTITION, "This topic does not exist");
        return;
    }
    row->kind = RW_META_TOPIC_SETTING;
    row->topic_id = found->id;
    row->configs = found->configs;
    row->n_configs = found->n_configs;
}

static void find_broker(const struct rw_meta *meta, struct row *row)
{
    int32_t id;
    if (!rw_meta_broker_name(row->name, &id) ||
        (id != RW_META_ALL_BROKERS && !rw_meta_broker(meta, id))) {
        refuse(row, RW_KERR_INVALID_REQUEST,
               "There is no broker with this id; the empty name means all of them");
        return;
    }
    const struct rw_meta_broker_configs *found = rw_meta_broker_configs(meta, id);
    row->kind = RW_META_BROKER_SETTING;
    row->configs = found ? found->configs : NULL;
    row->n_configs = found ? found->n_configs : 0;
}

static void find_group(const struct rw_meta *meta, struct row *row)
{
    const struct rw_meta_group_configs *found = rw_meta_group_configs(meta, row->name);
    if (row->name.n <= 0)
        refuse(row, RW_KERR_INVALID_REQUEST, "The group id must not be empty");
    row->kind = RW_META_GROUP_SETTING;
    row->configs = found ? found->configs : NULL;
    row->n_configs = found ? found->n_configs : 0;
}

/* What tells resources apart, as one text. */
static struct rw_str key_of(int8_t type, struct rw_str name, struct rw_arena *arena)
{
    int32_t n = name.n > 0 ? name.n : 0;
    char *p = rw_arena_alloc(arena, (size_t)n + 1);
    if (!p)
        return RW_STR_NULL;
    p[0] = (char)type;
    if (n)
        memcpy(p + 1, name.p, (size_t)n);
    return (struct rw_str){p, n + 1};
}

/* Finds what the rows mean, where nothing is wrong with them yet. */
static int find_all(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                    struct row *rows, int32_t n, struct rw_arena *arena)
{
    struct rw_str *keys = rw_arena_array(arena, (size_t)n + 1, sizeof(*keys));
    int32_t *same;
    struct rw_limit_checks *limits = rw_arena_alloc(arena, sizeof(*limits));
    if (!keys || !limits || rw_limit_checks_init(limits, meta, policy, arena))
        return RW_E_NOMEM;
    for (int32_t i = 0; i < n; i++) {
        rows[i].meta = meta;
        rows[i].limits = limits;
        keys[i] = key_of(rows[i].type, rows[i].name, arena);
        if (keys[i].n < 0)
            return RW_E_NOMEM;
    }
    if (rw_find_same(keys, n, arena, &same))
        return RW_E_NOMEM;
    for (int32_t i = 0; i < n; i++) {
        if (same[i] >= 0)
            /* Both would be judged by what is there now, and what they make together by nobody. */
            refuse(&rows[i], RW_KERR_INVALID_REQUEST, "the request names this resource twice");
        else if (*rows[i].error)
            continue;
        else if (rows[i].type == RW_RESOURCE_TOPIC)
            find_topic(meta, &rows[i]);
        else if (rows[i].type == RW_RESOURCE_BROKER)
            find_broker(meta, &rows[i]);
        else if (rows[i].type == RW_RESOURCE_GROUP)
            find_group(meta, &rows[i]);
        else
            refuse(&rows[i], RW_KERR_INVALID_REQUEST,
                   "Only topics, groups and brokers have a configuration that can be changed");
    }
    return RW_OK;
}

static int replace(struct row *row, const struct rw_meta_policy *policy,
                   const struct rw_alter_configs_request_resource *in, bool validate_only,
                   struct rw_meta_records *list)
{
    struct settings s;
    struct rw_str why = RW_STR_NULL;
    int rc = begin_settings(row, false, (size_t)in->n_configs, list->arena, &s);
    for (size_t i = 0; i < row->n_configs && rc == RW_OK; i++)
        if (policy->is_hidden(row->type, row->configs[i].name))
            s.own[s.n++] = row->configs[i];
    for (int32_t i = 0; i < in->n_configs && rc == RW_OK; i++) {
        const struct rw_pair asked = {in->configs[i].name, in->configs[i].value};
        rc = put_checked(&s, row, policy, asked, list->arena, &why);
    }
    return commit_settings(row, rc, why, &s, policy, validate_only, list);
}

int rw_alter_configs_begin(const struct rw_alter_configs_request *in, struct rw_arena *arena,
                           struct rw_alter_configs_response *out)
{
    out->responses = rw_arena_array(arena, (size_t)in->n_resources + 1, sizeof(*out->responses));
    if (!out->responses)
        return RW_E_NOMEM;
    out->n_responses = in->n_resources;
    for (int32_t i = 0; i < in->n_resources; i++) {
        rw_alter_configs_response_resource_init(&out->responses[i]);
        out->responses[i].error_message = RW_STR_NULL;
        out->responses[i].resource_type = in->resources[i].resource_type;
        out->responses[i].resource_name = in->resources[i].resource_name;
    }
    return RW_OK;
}

int rw_decide_alter_configs(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                            const struct rw_alter_configs_request *in,
                            struct rw_alter_configs_response *out, struct rw_meta_records *list)
{
    const int32_t n = in->n_resources;
    struct row *rows = rw_arena_array(list->arena, (size_t)n + 1, sizeof(*rows));
    if (!rows || rw_alter_configs_begin(in, list->arena, out))
        return RW_E_NOMEM;
    for (int32_t i = 0; i < n; i++) {
        struct rw_alter_configs_response_resource *r = &out->responses[i];
        rows[i] = (struct row){.type = r->resource_type,
                               .name = r->resource_name,
                               .error = &r->error_code,
                               .message = &r->error_message};
        for (int32_t c = 0; c < in->resources[i].n_configs; c++)
            if (in->resources[i].configs[c].value.n < 0 &&
                !refuse_null(&rows[i], in->resources[i].configs[c].name, list->arena))
                return RW_E_NOMEM;
    }
    int rc = find_all(meta, policy, rows, n, list->arena);
    for (int32_t i = 0; i < n && rc == RW_OK; i++)
        if (!*rows[i].error)
            rc = replace(&rows[i], policy, &in->resources[i], in->validate_only, list);
    return rc;
}

static bool list_has(struct rw_str list, struct rw_str item)
{
    while (list.n > 0)
        if (rw_str_eq(rw_text_cut(&list, ','), item))
            return true;
    return false;
}

/* The elements of a that are (not) in b, then, when adding, those of b that are not in a. */
static struct rw_str merge(struct rw_arena *arena, struct rw_str a, struct rw_str b, bool add)
{
    char *p = rw_arena_alloc(arena, (size_t)a.n + (size_t)b.n + 2);
    int32_t n = 0;
    if (!p)
        return RW_STR_NULL;
    for (int pass = 0; pass < (add ? 2 : 1); pass++) {
        struct rw_str rest = pass ? b : a, other = pass ? a : b;
        while (rest.n > 0) {
            const struct rw_str one = rw_text_cut(&rest, ',');
            bool keep = pass == 0 ? add || !list_has(other, one) : !list_has(other, one);
            if (!keep || one.n == 0)
                continue;
            if (n)
                p[n++] = ',';
            memcpy(p + n, one.p, (size_t)one.n);
            n += one.n;
        }
    }
    return (struct rw_str){p, n};
}

static int change(struct settings *s, const struct row *row, const struct rw_meta_policy *policy,
                  const struct rw_incremental_alter_configs_request_config *c,
                  struct rw_arena *arena, struct rw_str *ret_why)
{
    struct rw_str value = c->value, inherited;
    if (c->config_operation == OP_DELETE) {
        drop(s, c->name);
        return RW_OK;
    }
    if (c->config_operation == OP_APPEND || c->config_operation == OP_SUBTRACT) {
        if (!policy->is_list(policy->arg, row->kind, c->name, &inherited)) {
            *row->error = RW_KERR_INVALID_CONFIG;
            *ret_why = RW_STR_LIT("append and subtract are for keys whose value is a list");
            return RW_E_INVAL;
        }
        const struct rw_pair *old = find_setting(s->own, s->n, c->name);
        value = merge(arena, old ? old->value : inherited, value, c->config_operation == OP_APPEND);
        if (value.n < 0)
            return RW_E_NOMEM;
    } else if (c->config_operation != OP_SET) {
        *ret_why = RW_STR_LIT("unknown operation: 0 set, 1 delete, 2 append, 3 subtract");
        return RW_E_INVAL;
    }
    return put_checked(s, row, policy, (struct rw_pair){c->name, value}, arena, ret_why);
}

/* A key that is named twice has no order that both sides agree on. */
static int names_twice(const struct rw_incremental_alter_configs_request_resource *in,
                       struct rw_arena *arena, bool *ret_twice)
{
    struct rw_str *names = rw_arena_array(arena, (size_t)in->n_configs + 1, sizeof(*names));
    int32_t *same;
    for (int32_t i = 0; names && i < in->n_configs; i++)
        names[i] = in->configs[i].name;
    if (!names || rw_find_same(names, in->n_configs, arena, &same))
        return RW_E_NOMEM;
    *ret_twice = false;
    for (int32_t i = 0; i < in->n_configs; i++)
        *ret_twice |= same[i] >= 0;
    return RW_OK;
}

/* One of our own keys by its stored name, from a broker that cannot tell whose controller this is.
 */
static int change_own_key(const struct rw_meta *meta, const struct row *asked,
                          const struct rw_meta_policy *policy, const struct rw_own_key *own,
                          struct rw_incremental_alter_configs_request_config c, bool validate_only,
                          struct rw_meta_records *list)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(meta, own->topic_id);
    struct row row = {
        .error = asked->error, .message = asked->message, .meta = meta, .limits = asked->limits};
    struct settings s;
    struct rw_str why = RW_STR_NULL;
    if (own->group.n < 0 && !t) /* it went with its topic */
        return RW_OK;
    row.type = t ? RW_RESOURCE_TOPIC : RW_RESOURCE_GROUP;
    row.name = t ? rw_str(t->name) : own->group;
    (t ? find_topic : find_group)(meta, &row);
    c.name = own->key;
    int rc = begin_settings(&row, true, 1, list->arena, &s);
    if (rc == RW_OK)
        rc = change(&s, &row, policy, &c, list->arena, &why);
    return commit_settings(&row, rc, why, &s, policy, validate_only, list);
}

static int change_all(const struct rw_meta *meta, struct row *row,
                      const struct rw_meta_policy *policy,
                      const struct rw_incremental_alter_configs_request_resource *in,
                      bool validate_only, struct rw_meta_records *list)
{
    struct settings s;
    struct rw_str why = RW_STR_NULL;
    int rc = begin_settings(row, true, (size_t)in->n_configs, list->arena, &s);
    const size_t mark = list->n;
    for (int32_t i = 0; i < in->n_configs && rc == RW_OK && !*row->error; i++) {
        struct rw_own_key own;
        if (row->kind == RW_META_BROKER_SETTING && row->name.n == 0 &&
            rw_own_key_parse(in->configs[i].name, &own))
            rc = change_own_key(meta, row, policy, &own, in->configs[i], validate_only, list);
        else
            rc = change(&s, row, policy, &in->configs[i], list->arena, &why);
    }
    if (rc || !*row->error)
        rc = commit_settings(row, rc, why, &s, policy, validate_only, list);
    if (*row->error)
        list->n = mark;
    return rc;
}

int rw_incremental_alter_configs_begin(const struct rw_incremental_alter_configs_request *in,
                                       struct rw_arena *arena,
                                       struct rw_incremental_alter_configs_response *out)
{
    out->responses = rw_arena_array(arena, (size_t)in->n_resources + 1, sizeof(*out->responses));
    if (!out->responses)
        return RW_E_NOMEM;
    out->n_responses = in->n_resources;
    for (int32_t i = 0; i < in->n_resources; i++) {
        rw_incremental_alter_configs_response_resource_init(&out->responses[i]);
        out->responses[i].error_message = RW_STR_NULL;
        out->responses[i].resource_type = in->resources[i].resource_type;
        out->responses[i].resource_name = in->resources[i].resource_name;
    }
    return RW_OK;
}

int rw_decide_incremental_alter_configs(const struct rw_meta *meta,
                                        const struct rw_meta_policy *policy,
                                        const struct rw_incremental_alter_configs_request *in,
                                        struct rw_incremental_alter_configs_response *out,
                                        struct rw_meta_records *list)
{
    const int32_t n = in->n_resources;
    struct row *rows = rw_arena_array(list->arena, (size_t)n + 1, sizeof(*rows));
    if (!rows || rw_incremental_alter_configs_begin(in, list->arena, out))
        return RW_E_NOMEM;
    for (int32_t i = 0; i < n; i++) {
        struct rw_incremental_alter_configs_response_resource *r = &out->responses[i];
        bool twice;
        rows[i] = (struct row){.type = r->resource_type,
                               .name = r->resource_name,
                               .error = &r->error_code,
                               .message = &r->error_message};
        if (names_twice(&in->resources[i], list->arena, &twice))
            return RW_E_NOMEM;
        if (twice)
            refuse(&rows[i], RW_KERR_INVALID_REQUEST, "the request changes a key twice");
        for (int32_t c = 0; c < in->resources[i].n_configs; c++)
            if (in->resources[i].configs[c].config_operation != OP_DELETE &&
                in->resources[i].configs[c].value.n < 0 &&
                !refuse_null(&rows[i], in->resources[i].configs[c].name, list->arena))
                return RW_E_NOMEM;
    }
    int rc = find_all(meta, policy, rows, n, list->arena);
    for (int32_t i = 0; i < n && rc == RW_OK; i++)
        if (!*rows[i].error)
            rc = change_all(meta, &rows[i], policy, &in->resources[i], in->validate_only, list);
    return rc;
}
