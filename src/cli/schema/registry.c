/* See registry.h. */
#include "cli/schema/registry.h"

#include "base/mem.h"
#include "base/url.h"
#include "registry/call.h"
#include "registry/members.h"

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
    all->schemas = (struct rw_schema **)rw_array_grow((void *)all->schemas, all->n, &all->cap,
                                                      sizeof(struct rw_schema *));
    int rc = format < 0 ? RW_E_CORRUPT : rw_member_text(&schema, &all->arena, &text);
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
    int rc = rw_schemas_call(&client->admin, "GET", rw_buf_cstr(&target), RW_STR_NULL, &all.arena,
                             &reply);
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
