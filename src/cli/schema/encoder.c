/* See encoder.h. */
#include "cli/schema/encoder.h"

#include "base/encoding.h"
#include "cli/schema/subjects.h"
#include "registry/members.h"

/* The options of a part. */
struct words {
    const char *version, *subject, *message, *suffix;
};

static int fetch_schema(struct rw_part_encoder *p, struct rw_cli_client *client,
                        const char *subject, const char *version, struct rw_arena *arena)
{
    struct rw_registry_reply reply;
    struct rw_json_value id;
    const int status = rw_cli_get_version(client, subject, version, false, arena, &reply);
    if (status)
        return status;
    if (rw_members_read(reply.body, (struct rw_json_member[]){{"id", &id}, {0}}, NULL) ||
        !rw_member_int(id.text, &p->id))
        return rw_cli_registry_garbled(client);
    const int rc =
        rw_cli_registry_schema(client, NULL, (struct rw_schema_key){.id = p->id}, &p->schema);
    return rc ? rw_cli_client_fail(client, rc) : RW_EXIT_OK;
}

static int open_part(struct rw_part_encoder *p, struct rw_cli_client *client, const char *topic,
                     struct words w)
{
    struct rw_cli *cli = client->cli;
    const char *version = rw_cli_string(cli, w.version, NULL);
    if (!version && (rw_cli_has(cli, w.subject) || rw_cli_has(cli, w.message)))
        return rw_cli_usage(cli, "--%s and --%s need --%s", w.subject, w.message, w.version);
    if (!version)
        return RW_EXIT_OK;
    struct rw_arena arena = {0};
    const char *subject =
        rw_cli_string(cli, w.subject, rw_arena_printf(&arena, "%s%s", topic, w.suffix));
    const int status = fetch_schema(p, client, subject, version, &arena);
    rw_arena_deinit(&arena);
    p->message = rw_str(rw_cli_string(cli, w.message, NULL));
    if (!status && p->message.p && rw_schema_format(p->schema) != RW_SCHEMA_PROTOBUF)
        return rw_cli_usage(cli, "--%s is for Protobuf, and this schema's type is %s", w.message,
                            rw_schema_type_names[rw_schema_format(p->schema)]);
    return status;
}

int rw_cli_encoder_open(struct rw_cli_encoder *e, struct rw_cli_client *client, const char *topic)
{
    const int status = open_part(
        &e->key, client, topic, (struct words){"key-schema", "key-subject", "key-message", "-key"});
    return status ? status
                  : open_part(&e->value, client, topic,
                              (struct words){"schema", "subject", "message", "-value"});
}

void rw_cli_encoder_close(struct rw_cli_encoder *e)
{
    rw_schema_release(e->key.schema);
    rw_schema_release(e->value.schema);
    rw_buf_deinit(&e->key.bytes);
    rw_buf_deinit(&e->value.bytes);
    rw_buf_deinit(&e->key.read_back);
    rw_buf_deinit(&e->value.read_back);
}

static int add_data(struct rw_part_encoder *p, const struct rw_decoded_part *told,
                    struct rw_str json, struct rw_err *ret_err)
{
    const int rc = told->branches.p
                       ? rw_schema_from_branches(p->schema, told->branches, json, &p->bytes)
                       : RW_E_INVAL;
    if (rc != RW_E_INVAL)
        return rc ? rw_err_set(ret_err, rc, "out of memory") : RW_OK;
    const bool takes_message =
        !p->message.p && told->message.p && rw_schema_format(p->schema) == RW_SCHEMA_PROTOBUF;
    return rw_schema_from_json(p->schema, takes_message ? told->message : p->message, json,
                               &p->bytes, ret_err);
}

static int encode_part(struct rw_part_encoder *p, const char *name,
                       const struct rw_decoded_part *told, struct rw_slice *bytes,
                       struct rw_err *ret_err)
{
    struct rw_err err;
    if (!p->schema || !bytes->p)
        return RW_OK;
    if (bytes->n > 1 && rw_encoding_of(*bytes, true) != RW_ENCODING_BYTES)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "this is UTF-16 or UTF-32: convert it, as with iconv -f UTF-16 -t UTF-8");
    rw_buf_clear(&p->bytes);
    rw_framed_add_prefix(&p->bytes, p->id);
    int rc = add_data(p, told, (struct rw_str){(const char *)bytes->p, (int32_t)bytes->n}, &err);
    if (rc)
        return rw_err_set(ret_err, rc, "the %s does not match its schema: %s", name, err.text);
    *bytes = rw_slice(p->bytes.p, p->bytes.n);
    rc = rw_framed_check_readable(*bytes, p->schema, &p->read_back, &err);
    return rc ? rw_err_set(ret_err, rc, "the %s could not be read again: %s", name, err.text) : rc;
}

int rw_cli_encode(struct rw_cli_encoder *e, const struct rw_decoded *told, struct rw_record *record,
                  struct rw_record_header *headers, size_t *n_headers, struct rw_err *ret_err)
{
    size_t kept = 0;
    for (size_t i = 0; i < *n_headers; i++)
        if (!(e->key.schema && rw_str_eq(headers[i].key, rw_framed_header_name(RW_RECORD_KEY))) &&
            !(e->value.schema && rw_str_eq(headers[i].key, rw_framed_header_name(RW_RECORD_VALUE))))
            headers[kept++] = headers[i];
    *n_headers = kept;
    const int rc = encode_part(&e->key, "key", &told->key, &record->key, ret_err);
    return rc ? rc : encode_part(&e->value, "value", &told->value, &record->value, ret_err);
}
