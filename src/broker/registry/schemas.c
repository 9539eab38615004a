/* See schemas.h. */
#include "base/text.h"
#include "broker/registry/private.h"
#include "registry/set.h"

enum { TOPIC_BYTES_MAX = 255 };

static struct rw_subjects *lock_subjects(const struct rw_broker *b)
{
    b->env->sync->lock(b->env->sync, b->schemas->mutex);
    return rw_schemas_subjects(b->schemas);
}

static void unlock_subjects(const struct rw_broker *b)
{
    b->env->sync->unlock(b->env->sync, b->schemas->mutex);
}

/* ---- schemas ---- */

static int find_parsed(const struct rw_broker *b, struct rw_schema_key key,
                       int (*get)(struct rw_parsed_schemas *, struct rw_stored_schema *,
                                  struct rw_schema **, struct rw_err *),
                       struct rw_schema **ret_schema, uint64_t *ret_fingerprint,
                       struct rw_err *ret_err)
{
    struct rw_subjects *all = lock_subjects(b);
    const struct rw_schema_id *id = rw_subjects_id(all, key);
    struct rw_stored_schema *stored = id ? rw_stored_schema_hold(id->schema) : NULL;
    int rc = stored ? rw_subjects_link(all, stored, ret_err) : RW_E_NOT_FOUND;
    unlock_subjects(b);
    if (!rc)
        rc = get(&b->schemas->parsed, stored, ret_schema, ret_err);
    if (!rc && ret_fingerprint)
        *ret_fingerprint = rw_load_be64(rw_stored_schema_meaning(stored).b) | 1;
    rw_stored_schema_release(stored);
    if (rc == RW_E_NOT_FOUND && rw_uuid_is_zero(key.guid))
        return rw_err_set(ret_err, rc, "no schema has the id %d", (int)key.id);
    return rc == RW_E_NOT_FOUND ? rw_err_set(ret_err, rc, "no schema has that GUID") : rc;
}

int rw_schemas_parse(const struct rw_broker *b, struct rw_schema_key key,
                     struct rw_schema **ret_schema, struct rw_err *ret_err)
{
    return find_parsed(b, key, rw_parsed_schemas_get, ret_schema, NULL, ret_err);
}

int rw_schemas_identify(const struct rw_broker *b, struct rw_schema_key key,
                        struct rw_schema **ret_schema, uint64_t *ret_fingerprint)
{
    return find_parsed(b, key, rw_parsed_schemas_get, ret_schema, ret_fingerprint, NULL);
}

int rw_schemas_peek(const struct rw_broker *b, struct rw_schema_key key,
                    struct rw_schema **ret_schema, struct rw_err *ret_err)
{
    return find_parsed(b, key, rw_parsed_schemas_peek, ret_schema, NULL, ret_err);
}

bool rw_schemas_knows(const struct rw_broker *b, struct rw_schema_key key)
{
    return rw_schemas_id(b, key) >= 0;
}

int32_t rw_schemas_id(const struct rw_broker *b, struct rw_schema_key key)
{
    const struct rw_schema_id *id = rw_subjects_id(lock_subjects(b), key);
    const int32_t number = id ? id->number : -1;
    unlock_subjects(b);
    return number;
}

/* ---- subjects ---- */

enum rw_schema_use rw_schemas_use(const struct rw_broker *b, struct rw_str subject,
                                  struct rw_schema_key key)
{
    struct rw_subjects *all = lock_subjects(b);
    const struct rw_subject_version *v = rw_subjects_use(all, rw_subjects_find(all, subject), key);
    const enum rw_schema_use use = !v              ? RW_SCHEMA_NOT_IN_SUBJECT
                                   : v->is_deleted ? RW_SCHEMA_SOFT_DELETED
                                                   : RW_SCHEMA_IN_SUBJECT;
    unlock_subjects(b);
    return use;
}

struct subject_name {
    char bytes[TOPIC_BYTES_MAX + sizeof("-value")];
};

static struct rw_str name_subject(struct subject_name *name, struct rw_str topic,
                                  enum rw_record_part part)
{
    char *at = name->bytes;
    if (topic.n <= TOPIC_BYTES_MAX)
        rw_text_move(topic, &at);
    rw_text_move(part == RW_RECORD_KEY ? RW_STR_LIT("-key") : RW_STR_LIT("-value"), &at);
    return (struct rw_str){name->bytes, (int32_t)(at - name->bytes)};
}

enum rw_schema_use rw_schemas_use_in_topic(const struct rw_broker *b, struct rw_str topic,
                                           enum rw_record_part part, struct rw_schema_key key)
{
    struct subject_name name;
    return rw_schemas_use(b, name_subject(&name, topic, part), key);
}

int32_t rw_schemas_latest_in_topic(const struct rw_broker *b, struct rw_str topic,
                                   enum rw_record_part part)
{
    struct subject_name name;
    const struct rw_subject *s =
        rw_subjects_find(lock_subjects(b), name_subject(&name, topic, part));
    const struct rw_subject_version *v = rw_subject_version(s, RW_LATEST_VERSION, false);
    const int32_t id = v ? v->id->number : -1;
    unlock_subjects(b);
    return id;
}

static bool has_subject(const struct rw_broker *b, struct rw_str topic, enum rw_record_part part)
{
    struct subject_name name;
    const struct rw_subject *s =
        rw_subjects_find(lock_subjects(b), name_subject(&name, topic, part));
    const bool has = s && s->n_versions > 0;
    unlock_subjects(b);
    return has;
}

bool rw_schemas_topic_has_subjects(const struct rw_broker *b, struct rw_str topic)
{
    return has_subject(b, topic, RW_RECORD_VALUE) || has_subject(b, topic, RW_RECORD_KEY);
}

bool rw_schemas_topic_has_key_subject(const struct rw_broker *b, struct rw_str topic)
{
    return has_subject(b, topic, RW_RECORD_KEY);
}

static struct rw_schemas_state state_of(const struct rw_schemas *r, const struct rw_subjects *all)
{
    return (struct rw_schemas_state){r->generation, r->topic_id,   r->live ? r->live->end : 0,
                                     all->by_id.n,  r->is_loading, all->checksum};
}

struct rw_schemas_state rw_schemas_state(const struct rw_broker *b)
{
    const struct rw_schemas_state state = state_of(b->schemas, lock_subjects(b));
    unlock_subjects(b);
    return state;
}

int rw_schemas_take_all(const struct rw_broker *b, struct rw_schema_set *into,
                        struct rw_schemas_state *ret_state)
{
    const struct rw_subjects *all = lock_subjects(b);
    const int rc = rw_schema_set_take(into, all);
    *ret_state = state_of(b->schemas, all);
    unlock_subjects(b);
    return rc;
}

uint64_t rw_schemas_generation(const struct rw_broker *b)
{
    return b->schemas->generation;
}

/* ---- waiting ---- */

static void wait_returned(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_schemas_wait *w = RW_CONTAINER(m, struct rw_schemas_wait, msg);
    (void)s;
    w->done(w);
}

static void send_back(struct rw_schemas_wait *w, int code)
{
    w->code = code;
    w->msg.run = wait_returned;
    rw_shard_send(w->origin, &w->msg);
}

static void caught_up(struct rw_schemas_catch_up *catch_up)
{
    struct rw_schemas_wait *w = RW_CONTAINER(catch_up, struct rw_schemas_wait, catch_up);
    send_back(w, catch_up->code);
}

static void wait_arrived(struct rw_shard *front, struct rw_msg *m)
{
    struct rw_schemas_wait *w = RW_CONTAINER(m, struct rw_schemas_wait, msg);
    struct rw_schemas *r = front->broker->schemas;
    w->catch_up.done = caught_up;
    w->catch_up.asks_controller = true;
    if (!rw_schemas_is_running(r))
        send_back(w, RW_E_CANCELED);
    else
        rw_schemas_catch_up(r, &w->catch_up,
                            w->patience_us ? w->patience_us : RW_SCHEMAS_PATIENCE_US);
}

void rw_schemas_wait(struct rw_shard *s, struct rw_schemas_wait *w)
{
    w->origin = s;
    w->msg.run = wait_arrived;
    rw_shard_send(s->broker->front, &w->msg);
}
