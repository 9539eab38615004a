/* See checker.h. */
#include "broker/registry/checker.h"

#include "base/assert.h"
#include "registry/members.h"

enum { LOOK_UPS_ON_LOOP_MAX = 64, UNDECODED_MAX = 100, BATCH_JSON_MAX = 1 << 30 };

static const char *const part_names[] = {[RW_RECORD_KEY] = "key", [RW_RECORD_VALUE] = "value"};

/* ---- the id ---- */

/* Protobuf's type stands in each record; that of the other formats in the schema. */
static bool find_name(const struct rw_schema *schema, const struct rw_framed *framed,
                      struct rw_record_name *ret_name)
{
    const bool is_apart = framed->path.n > 0;
    if (rw_schema_record_name(schema, is_apart ? framed->path : framed->data, ret_name))
        return true;
    struct rw_buf joined = {0}; /* the path may lead to two messages, and then the data decides */
    if (is_apart) {
        rw_buf_add(&joined, framed->path.p, framed->path.n);
        rw_buf_add(&joined, framed->data.p, framed->data.n);
    }
    const bool is_found =
        is_apart && rw_schema_record_name(schema, rw_slice(joined.p, joined.n), ret_name);
    rw_buf_deinit(&joined);
    return is_found;
}

static const struct rw_accepted_id *find_accepted(const struct rw_schema_checker *c,
                                                  enum rw_record_part part,
                                                  const struct rw_framed *framed)
{
    const struct rw_schema_key key = rw_schema_key_of(framed);
    struct rw_record_name name;
    for (size_t i = 0; i < c->n_accepted && i < RW_CHECKER_MEMORY; i++) {
        const struct rw_accepted_id *a = &c->accepted[i];
        if (a->part == part && a->key.id == key.id && rw_uuid_eq(a->key.guid, key.guid) &&
            (!a->name || (find_name(a->schema, framed, &name) && name.name.p == a->name)))
            return a;
    }
    return NULL;
}

static int refuse_id(struct rw_schema_checker *c, int code, const struct rw_accepted_id *id,
                     const char *words, const char *more)
{
    struct rw_buf name = {0};
    if (id->key.id < 0)
        rw_guid_write(id->key.guid, &name);
    else
        rw_buf_printf(&name, "id %d", (int)id->key.id);
    rw_err_set(&c->why, code, "the %s's schema %s %s%.300s", part_names[id->part],
               rw_buf_cstr(&name), words, more);
    rw_buf_deinit(&name);
    return code;
}

static int find_schema(struct rw_schema_checker *c, struct rw_accepted_id *id)
{
    struct rw_err err;
    const int rc =
        (c->is_in_job ? rw_schemas_parse : rw_schemas_peek)(c->broker, id->key, &id->schema, &err);
    if (rc == RW_E_NOT_FOUND)
        return refuse_id(c, rc, id, "is not registered", "");
    return rc == RW_E_INVAL ? refuse_id(c, RW_E_RECORD, id, "does not parse: ", err.text) : rc;
}

static int name_subject(struct rw_schema_checker *c, const struct rw_framed *framed,
                        struct rw_accepted_id *id)
{
    const enum rw_subject_strategy strategy = c->rules.parts[id->part];
    struct rw_record_name type = {RW_STR_LIT(""), rw_str(part_names[id->part])};
    if (strategy != RW_BY_TOPIC && !find_name(id->schema, framed, &type))
        return refuse_id(c, RW_E_RECORD, id, "gives no name for the subject: ",
                         rw_schema_format(id->schema) == RW_SCHEMA_PROTOBUF
                             ? "the record has not the indexes of one of its messages"
                             : "it has no title");
    id->name = strategy == RW_BY_TOPIC ? NULL : type.name.p;
    rw_buf_clear(&c->subject);
    if (strategy != RW_BY_RECORD) {
        rw_buf_add(&c->subject, c->topic.p, (size_t)c->topic.n);
        rw_buf_add_u8(&c->subject, '-');
    }
    if (type.space.n > 0) {
        rw_buf_add(&c->subject, type.space.p, (size_t)type.space.n);
        rw_buf_add_u8(&c->subject, '.');
    }
    rw_buf_add(&c->subject, type.name.p, (size_t)type.name.n);
    return c->subject.failed ? RW_E_NOMEM : RW_OK;
}

/* A soft-deleted version counts: producers that run have its id, and consumers can still read it.
 */
static int check_subject(struct rw_schema_checker *c, const struct rw_accepted_id *id)
{
    const struct rw_str subject = {(const char *)c->subject.p, (int32_t)c->subject.n};
    if (rw_schemas_use(c->broker, subject, id->key) != RW_SCHEMA_NOT_IN_SUBJECT)
        return RW_OK;
    return refuse_id(c, RW_E_NOT_FOUND, id, "is not registered in the subject ",
                     rw_buf_cstr(&c->subject));
}

static int accept_id(struct rw_schema_checker *c, enum rw_record_part part,
                     const struct rw_framed *framed, const struct rw_accepted_id **ret_id)
{
    struct rw_accepted_id id = {part, rw_schema_key_of(framed), NULL, NULL};
    const bool is_named_by_topic = c->rules.parts[part] == RW_BY_TOPIC;
    if (!c->is_in_job && c->n_accepted == LOOK_UPS_ON_LOOP_MAX)
        return RW_E_AGAIN;
    int rc = is_named_by_topic ? RW_OK : find_schema(c, &id);
    rc = rc ? rc : name_subject(c, framed, &id);
    rc = rc ? rc : check_subject(c, &id);
    if (!rc && !id.schema && c->rules.checks_content)
        rc = find_schema(c, &id);
    if (rc) {
        rw_schema_release(id.schema);
        return rc;
    }
    struct rw_accepted_id *place = &c->accepted[c->n_accepted % RW_CHECKER_MEMORY];
    if (c->n_accepted++ >= RW_CHECKER_MEMORY)
        rw_schema_release(place->schema);
    *place = id;
    *ret_id = place;
    return RW_OK;
}

/* ---- the content ---- */

/* A few bytes can stand for megabytes of JSON, so a batch's work has limits of its own. */
static int check_content(struct rw_schema_checker *c, const struct rw_accepted_id *id,
                         const struct rw_framed *framed)
{
    struct rw_err err;
    rw_buf_clear(&c->json);
    const int rc = rw_framed_to_json(framed, id->schema, &c->json, &err);
    if (rc == RW_E_INVAL)
        return refuse_id(c, ++c->n_undecoded < UNDECODED_MAX ? RW_E_RECORD : RW_E_LIMIT, id,
                         "does not fit its content: ", err.text);
    if ((c->json_bytes += c->json.n) > BATCH_JSON_MAX)
        return rw_err_set(&c->why, RW_E_LIMIT,
                          "the batch has more than 1 GiB as JSON: send smaller batches");
    return rc;
}

/* ---- a record ---- */

static int judge_part(struct rw_schema_checker *c, const struct rw_record *record,
                      enum rw_record_part part)
{
    const struct rw_slice bytes = part == RW_RECORD_KEY ? record->key : record->value;
    struct rw_framed framed;
    if (!c->rules.parts[part] || !bytes.p)
        return RW_OK;
    if (!rw_framed_find(record, part, &framed))
        return rw_err_set(&c->why, RW_E_RECORD,
                          "the %s has no schema id, neither before its data nor in the header "
                          "__%s_schema_id: write it with a serializer of the schema registry",
                          part_names[part], part_names[part]);
    const struct rw_accepted_id *id = find_accepted(c, part, &framed);
    const int rc = id ? RW_OK : accept_id(c, part, &framed, &id);
    if (rc || c->rules.checks_content)
        return rc ? rc : check_content(c, id, &framed);
    if (framed.data.p == bytes.p + RW_WATCH_PREFIX_SIZE &&
        (!id->name || rw_schema_format(id->schema) != RW_SCHEMA_PROTOBUF))
        c->watch.parts[part].known = rw_watch_prefix(bytes.p);
    return RW_OK;
}

int rw_schema_checker_judge(struct rw_schema_checker *c, const struct rw_record *record)
{
    const int rc = judge_part(c, record, RW_RECORD_KEY);
    return rc ? rc : judge_part(c, record, RW_RECORD_VALUE);
}

static void see_record(struct rw_record_watch *w, const struct rw_record *record)
{
    struct rw_schema_checker *c = RW_CONTAINER(w, struct rw_schema_checker, watch);
    c->has_no_doubt = c->has_no_doubt && rw_schema_checker_judge(c, record) == RW_OK;
}

void rw_schema_checker_init(struct rw_schema_checker *c, const struct rw_broker *b,
                            struct rw_str topic, struct rw_schema_rules rules, bool is_in_job)
{
    *c = (struct rw_schema_checker){.watch.see = see_record,
                                    .has_no_doubt = !rules.checks_content,
                                    .broker = b,
                                    .topic = topic,
                                    .rules = rules,
                                    .is_in_job = is_in_job};
    for (size_t i = 0; i < RW_COUNT(rules.parts); i++)
        c->watch.parts[i] = (struct rw_watched_part){c->has_no_doubt && rules.parts[i], UINT64_MAX};
}

void rw_schema_checker_deinit(struct rw_schema_checker *c)
{
    for (size_t i = 0; i < c->n_accepted && i < RW_CHECKER_MEMORY; i++)
        rw_schema_release(c->accepted[i].schema);
    rw_buf_deinit(&c->subject);
    rw_buf_deinit(&c->json);
}
