/* See registry.h. */
#include "cli/schema/registry.h"

#include "base/mem.h"
#include "base/url.h"
#include "registry/call.h"
#include "registry/members.h"

enum { ATTEMPTS_MAX = 4 }; /* a broker itself tries for nine seconds */

/* ---- calls ---- */

static int read_refusal(struct rw_cli_client *client, struct rw_arena *arena,
                        struct rw_registry_reply *reply)
{
    struct rw_json_value code, message;
    const struct rw_json_member members[] = {{"error_code", &code}, {"message", &message}, {0}};
    int32_t number = reply->status;
    if (rw_members_read(reply->body, members, NULL) || !rw_member_int(code.text, &number) ||
        rw_member_text(&message, arena, &reply->message))
        reply->message = reply->body;
    reply->code = number;
    const int rc = reply->status == 404   ? RW_E_NOT_FOUND
                   : reply->status == 403 ? RW_E_AUTH
                   : reply->status >= 500 ? RW_E_TIMEOUT
                                          : RW_E_BROKER;
    return rw_client_fail(&client->err, rc, "the schema registry says: %.*s", reply->message.n,
                          reply->message.p);
}

static int call_once(struct rw_cli_client *client, const struct rw_schema_registry_request *in,
                     bool once, struct rw_arena *arena, struct rw_registry_reply *reply)
{
    void *response = NULL;
    const int rc = once ? rw_cluster_call(client->cluster, RW_ANY_NODE, RW_API_SCHEMA_REGISTRY, 0,
                                          in, true, arena, &response, &client->err)
                        : rw_cli_client_call(client, RW_ANY_NODE, RW_API_SCHEMA_REGISTRY, 0, in,
                                             arena, &response);
    const struct rw_schema_registry_response *out = response;
    *reply = (struct rw_registry_reply){0};
    if (rc == RW_E_CLOSED)
        rw_client_hint(&client->err, "a broker without a schema registry, such as Apache Kafka or "
                                     "an older Rollway, closes the connection at this request");
    if (rc)
        return rc;
    reply->status = out->status;
    reply->body = (struct rw_str){(const char *)out->body.p, (int32_t)out->body.n};
    return out->status == 200 ? RW_OK : read_refusal(client, arena, reply);
}

int rw_cli_registry_call(struct rw_cli_client *client, const char *method, const char *target,
                         struct rw_str body, struct rw_arena *arena,
                         struct rw_registry_reply *ret_reply)
{
    const bool once = strcmp(method, "DELETE") == 0;
    struct rw_schema_registry_request in;
    rw_schema_registry_request_init(&in);
    in.method = rw_str(method);
    in.target = rw_str(target);
    if (body.n > 0)
        in.body = rw_slice(body.p, (size_t)body.n);
    for (int attempt = 0;; attempt++) {
        const int rc = call_once(client, &in, once, arena, ret_reply);
        if (ret_reply->status < 500 || once || attempt + 1 == ATTEMPTS_MAX ||
            rw_cluster_backoff(client->cluster, attempt))
            return rc;
    }
}

/* ---- a schema with its references: see rw_look_at_closure() ---- */

struct closure {
    struct rw_arena arena;
    struct rw_schema **schemas;
    size_t n, cap;
    struct rw_err err;
};

static struct rw_json_scan elements_of(const struct rw_json_value *list)
{
    const struct rw_json_scan outside = rw_json_scan(list->text, NULL);
    return rw_json_inside(&outside, list);
}

static int read_reference(struct closure *all, struct rw_str object, struct rw_schema_reference *r)
{
    struct rw_json_value name, index;
    const struct rw_json_member members[] = {{"name", &name}, {"index", &index}, {0}};
    int32_t at = -1;
    if (rw_members_read(object, members, NULL) || !rw_member_int(index.text, &at) || at < 0 ||
        (size_t)at >= all->n)
        return RW_E_CORRUPT;
    r->schema = all->schemas[at];
    return rw_member_text(&name, &all->arena, &r->name);
}

static int parse_next(struct closure *all, struct rw_str object)
{
    struct rw_json_value type, schema, list, v;
    const struct rw_json_member members[] = {
        {"schemaType", &type}, {"schema", &schema}, {"references", &list}, {0}};
    struct rw_str text = RW_STR_NULL;
    size_t n = 0;
    if (rw_members_read(object, members, NULL) || list.kind != RW_JSON_ARRAY)
        return RW_E_CORRUPT;
    const int format = rw_member_choice(type.text, rw_schema_type_names);
    for (struct rw_json_scan s = elements_of(&list); rw_json_next_element(&s, &v) == RW_OK;)
        n++;
    struct rw_schema_reference *references =
        rw_arena_array(&all->arena, n + 1, sizeof(*references));
    void *room = rw_array_grow((void *)all->schemas, all->n, &all->cap, sizeof(struct rw_schema *));
    all->schemas = room ? (struct rw_schema **)room : all->schemas;
    int rc = !references || !room ? RW_E_NOMEM
             : format < 0         ? RW_E_CORRUPT
                                  : rw_member_text(&schema, &all->arena, &text);
    n = 0;
    for (struct rw_json_scan s = elements_of(&list); !rc && rw_json_next_element(&s, &v) == RW_OK;)
        rc = read_reference(all, v.text, &references[n++]);
    if (!rc)
        rc = rw_schema_parse((enum rw_schema_format)format, text, references, n,
                             &all->schemas[all->n], &all->err);
    all->n += !rc;
    return rc;
}

static int parse_closure(struct closure *all, struct rw_str answer)
{
    struct rw_json_value list, v;
    int rc = rw_members_read(answer, (struct rw_json_member[]){{"schemas", &list}, {0}}, NULL);
    if (rc || list.kind != RW_JSON_ARRAY)
        return RW_E_CORRUPT;
    for (struct rw_json_scan s = elements_of(&list); !rc && rw_json_next_element(&s, &v) == RW_OK;)
        rc = parse_next(all, v.text);
    return rc || all->n > 0 ? rc : RW_E_CORRUPT;
}

static void write_target(const char *topic, struct rw_schema_key key, struct rw_buf *out)
{
    if (rw_uuid_is_zero(key.guid))
        rw_buf_printf(out, "/schemas/ids/%d", (int)key.id);
    else
        rw_buf_add_str(out, "/schemas/guids/");
    for (size_t i = 0; !rw_uuid_is_zero(key.guid) && i < sizeof(key.guid.b); i++)
        rw_buf_printf(out, "%02x", key.guid.b[i]);
    rw_buf_add_str(out, "/closure?topic=");
    rw_url_put_escaped(out, rw_str(topic));
}

int rw_cli_registry_schema(struct rw_cli_client *client, const char *topic,
                           struct rw_schema_key key, struct rw_schema **ret_schema)
{
    struct closure all = {0};
    struct rw_registry_reply reply = {0};
    struct rw_buf target = {0};
    write_target(topic, key, &target);
    int rc = target.failed ? rw_client_no_memory(&client->err)
                           : rw_cli_registry_call(client, "GET", rw_buf_cstr(&target), RW_STR_NULL,
                                                  &all.arena, &reply);
    if (reply.code == RW_REGISTRY_BAD_SCHEMA)
        rc = RW_E_INVAL;
    else if (!rc && (rc = parse_closure(&all, reply.body)))
        rw_client_fail(&client->err, rc, "the registry's schema cannot be read: %s",
                       all.err.code ? all.err.text : rw_code_text(rc));
    else if (!rc)
        *ret_schema = rw_schema_hold(all.schemas[all.n - 1]);
    while (all.n > 0)
        rw_schema_release(all.schemas[--all.n]);
    rw_free((void *)all.schemas);
    rw_arena_deinit(&all.arena);
    rw_buf_deinit(&target);
    return rc;
}
