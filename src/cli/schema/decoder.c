/* See decoder.h. */
#include "cli/schema/decoder.h"

#include <inttypes.h>
#include "base/map.h"
#include "base/mem.h"
#include "base/out_of_memory.h"
#include "cli/omission.h"
#include "registry/members.h"
#include "serde/record.h"

enum { KNOWN_MAX = 10000 };     /* bytes that only look like ids may all differ */
enum { MISSING_US = 10000000 }; /* a schema may be imported after its records */

struct known {
    struct rw_schema_key key;
    struct rw_schema *schema; /* NULL: see `why` */
    struct rw_err why;
    int64_t asked_us;
};

/* Its arrays are by enum rw_record_part. */
struct rw_cli_decoder {
    struct rw_cli_client client; /* its own: the consumer's connections hold the records */
    bool wants[2], is_for_json;
    struct rw_map known;
    struct rw_record record;
    struct rw_decoded decoded;
    struct rw_buf json[2], schema[2], branches[2], why;
    int64_t records, undecoded;
};

static const char *const part_names[] = {"key", "value"};

int rw_cli_decoder_new(struct rw_cli *cli, bool is_for_json, struct rw_cli_decoder **ret_decoder)
{
    if (!rw_cli_has(cli, "decode"))
        return RW_EXIT_OK;
    const char *which = rw_cli_string(cli, "decode", "");
    const bool both = !which || !*which;
    const bool key = both || strcmp(which, "key") == 0, value = both || strcmp(which, "value") == 0;
    if (!key && !value)
        return rw_cli_usage(cli, "use --decode, --decode=key or --decode=value");
    if (rw_cli_has(cli, "meta-only"))
        return rw_cli_usage(cli, "--meta-only cannot be combined with --decode");
    struct rw_cli_decoder *d = *ret_decoder = rw_zalloc(sizeof(*d));
    d->is_for_json = is_for_json;
    d->wants[RW_RECORD_KEY] = key;
    d->wants[RW_RECORD_VALUE] = value;
    return rw_cli_client_init(&d->client, cli, 0);
}

/* ---- schemas ---- */

static void forget_schemas(struct rw_cli_decoder *d)
{
    struct known *k;
    for (size_t at = 0; (k = rw_map_next(&d->known, &at));) {
        rw_schema_release(k->schema);
        rw_free(k);
    }
    rw_map_deinit(&d->known);
    d->known = (struct rw_map){0};
}

static bool has_key(const void *known, const void *key)
{
    const struct rw_schema_key *a = &((const struct known *)known)->key, *b = key;
    return a->id == b->id && rw_uuid_eq(a->guid, b->guid);
}

static struct known *entry_of(struct rw_cli_decoder *d, struct rw_schema_key key)
{
    const uint64_t hash = rw_hash(&key.id, sizeof(key.id)) ^ rw_hash(&key.guid, sizeof(key.guid));
    struct known *k = rw_map_get(&d->known, hash, has_key, &key);
    if (k)
        return k;
    k = rw_zalloc(sizeof(*k));
    rw_assert_allocated(rw_map_put(&d->known, hash, k));
    k->key = key;
    return k;
}

static int ask_if_due(struct rw_cli_decoder *d, const char *topic, struct known *k)
{
    if (k->schema || (k->why.code && rw_cluster_now(d->client.cluster) < k->asked_us + MISSING_US))
        return RW_OK;
    const int rc = rw_cli_registry_schema(&d->client, topic, k->key, &k->schema);
    k->asked_us = rw_cluster_now(d->client.cluster);
    if (rc != RW_E_NOT_FOUND && rc != RW_E_INVAL && rc != RW_E_AUTH)
        return rc;
    (void)rw_err_set(&k->why, rc, "%s", d->client.err.text);
    return RW_OK;
}

/* ---- records ---- */

static struct rw_str name_schema(const struct rw_framed *framed, struct rw_buf *out)
{
    rw_buf_clear(out);
    if (framed->by_guid)
        rw_guid_write(framed->guid, out);
    else
        rw_buf_printf(out, "%" PRId32, framed->id);
    return rw_str(rw_buf_cstr(out));
}

static int name_message(const struct rw_framed *framed, const struct rw_schema *s,
                        struct rw_str *ret_message)
{
    struct rw_record_name name;
    const int rc = rw_framed_record_name(framed, s, &name);
    if (!rc)
        *ret_message = name.name;
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

/* What the JSON alone does not tell, and a copy needs. */
static int describe_part(struct rw_cli_decoder *d, const struct rw_framed *framed,
                         const struct rw_schema *s, enum rw_record_part part)
{
    struct rw_decoded_part *described = part == RW_RECORD_KEY ? &d->decoded.key : &d->decoded.value;
    const struct rw_str json = {(const char *)d->json[part].p, (int32_t)d->json[part].n};
    struct rw_buf *branches = &d->branches[part];
    described->schema = name_schema(framed, &d->schema[part]);
    if (!d->is_for_json)
        return RW_OK;
    if (rw_schema_format(s) == RW_SCHEMA_PROTOBUF)
        return name_message(framed, s, &described->message);
    rw_buf_clear(branches);
    const int rc = rw_schema_name_branches(s, framed->data, json, branches);
    described->branches = (struct rw_str){(const char *)branches->p, (int32_t)branches->n};
    return rc;
}

static int decode_part(struct rw_cli_decoder *d, const struct rw_format_record *shown,
                       enum rw_record_part part)
{
    struct rw_buf *json = &d->json[part];
    struct rw_framed framed;
    if (!d->wants[part] || !rw_framed_find(shown->record, part, &framed))
        return RW_OK;
    struct known *k = entry_of(d, framed.by_guid ? (struct rw_schema_key){-1, framed.guid}
                                                 : (struct rw_schema_key){.id = framed.id});
    int rc = ask_if_due(d, shown->topic, k);
    if (rc || (!k->schema && rw_framed_is_number(&framed, part)))
        return rc;
    struct rw_err err;
    rw_buf_clear(json);
    rc = k->schema ? rw_framed_to_json(&framed, k->schema, json, &err) : k->why.code;
    if (rc == RW_E_NOMEM)
        return rw_client_no_memory(&d->client.err);
    if (rc) {
        rw_buf_printf(&d->why, "%s%s: %s", d->why.n ? "; " : "", part_names[part],
                      k->schema ? err.text : k->why.text);
        return RW_OK;
    }
    *(part == RW_RECORD_KEY ? &d->record.key : &d->record.value) = rw_slice(json->p, json->n);
    return describe_part(d, &framed, k->schema, part) ? rw_client_no_memory(&d->client.err) : RW_OK;
}

int rw_cli_decode(struct rw_cli_decoder *d, struct rw_format_record *shown,
                  struct rw_client_err *ret_err)
{
    if (shown->batch && rw_batch_is_control(shown->batch))
        return RW_OK;
    d->record = *shown->record;
    d->decoded = (struct rw_decoded){0};
    if (d->known.n >= KNOWN_MAX) /* not between key and value, since names lie in schemas */
        forget_schemas(d);
    rw_buf_clear(&d->why);
    int rc = decode_part(d, shown, RW_RECORD_KEY);
    if (rc || (rc = decode_part(d, shown, RW_RECORD_VALUE))) {
        *ret_err = d->client.err;
        return rc;
    }
    d->records++;
    if (d->why.n)
        d->decoded.error = rw_buf_cstr(&d->why);
    if (d->decoded.error && d->undecoded++ == 0)
        rw_cli_omit(d->client.cli, NULL, "%s, partition %d, offset %" PRId64 " does not decode: %s",
                    shown->topic, shown->partition, d->record.offset, d->decoded.error);
    shown->record = &d->record;
    shown->decoded = &d->decoded;
    return RW_OK;
}

void rw_cli_decoder_finish(struct rw_cli_decoder *d)
{
    if (!d)
        return;
    if (d->undecoded)
        rw_cli_note(d->client.cli,
                    "%" PRId64 " of %" PRId64 " records did not decode, and were printed as they "
                    "are; --json gives each reason",
                    d->undecoded, d->records);
    forget_schemas(d);
    for (int part = RW_RECORD_KEY; part <= RW_RECORD_VALUE; part++) {
        rw_buf_deinit(&d->json[part]);
        rw_buf_deinit(&d->schema[part]);
        rw_buf_deinit(&d->branches[part]);
    }
    rw_buf_deinit(&d->why);
    rw_cli_client_deinit(&d->client);
    rw_free(d);
}
