/* See subjects.h. */
#include "cli/schema/subjects.h"

#include "base/url.h"
#include "registry/members.h"

int rw_cli_ask_subject(struct rw_cli_client *client, const char *method, const char *before,
                       const char *subject, const char *after, struct rw_str body,
                       struct rw_arena *arena, struct rw_registry_reply *ret_reply)
{
    struct rw_buf target = {0};
    *ret_reply = (struct rw_registry_reply){0};
    if (subject && !*subject)
        return rw_cli_usage(client->cli, "a subject's name cannot be empty");
    rw_buf_add(&target, before, strlen(before) - !subject);
    rw_url_put_escaped(&target, rw_str(subject));
    rw_buf_add_str(&target, after);
    const int rc =
        rw_schemas_call(&client->admin, method, rw_buf_cstr(&target), body, arena, ret_reply);
    rw_buf_deinit(&target);
    if (rc == RW_E_NOT_FOUND)
        rw_client_hint(&client->err, "rollway schema list --all shows what there is");
    return rc ? rw_cli_client_fail(client, rc) : RW_EXIT_OK;
}

int rw_cli_check_version(struct rw_cli *cli, const char *version)
{
    int32_t number = 0;
    if (strcmp(version, "latest") == 0 || (rw_member_int(rw_str(version), &number) && number > 0))
        return RW_EXIT_OK;
    return rw_cli_usage(cli, "a version must be a positive number or latest, not \"%s\"", version);
}

int rw_cli_get_version(struct rw_cli_client *client, const char *subject, const char *version,
                       bool or_deleted, struct rw_arena *arena, struct rw_registry_reply *ret_reply)
{
    const char *after =
        rw_arena_printf(arena, "/versions/%s%s", version, or_deleted ? "?deleted=true" : "");
    const int status = rw_cli_check_version(client->cli, version);
    *ret_reply = (struct rw_registry_reply){0};
    return status ? status
                  : rw_cli_ask_subject(client, "GET", "/subjects/", subject, after, RW_STR_NULL,
                                       arena, ret_reply);
}

int rw_cli_registry_garbled(struct rw_cli_client *client)
{
    return rw_cli_fail(client->cli, RW_EXIT_FAILED, NULL, "the registry's response cannot be read");
}

bool rw_cli_print_reply(struct rw_cli *cli, const struct rw_registry_reply *reply)
{
    if (rw_cli_json(cli))
        rw_buf_printf(rw_cli_out(cli), "%.*s\n", reply->body.n, reply->body.p);
    return rw_cli_json(cli);
}

struct rw_str rw_cli_member_of(struct rw_str object, const char *name, struct rw_arena *arena)
{
    struct rw_json_value v;
    struct rw_str text = RW_STR_NULL;
    if (rw_members_read(object, (struct rw_json_member[]){{name, &v}, {0}}, NULL) ||
        v.kind == RW_JSON_NULL)
        return RW_STR_NULL;
    if (v.kind != RW_JSON_STRING)
        return v.text;
    return rw_member_text(&v, arena, &text) ? RW_STR_NULL : text;
}
