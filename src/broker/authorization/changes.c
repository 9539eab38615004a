/*
 * See changes.h. The items of a request and their errors in its answer are found by the schemas.
 * Fields of bytes are never printed, and neither are the answers' messages, which repeat values.
 */
#include "broker/authorization/changes.h"

#include "base/assert.h"
#include "broker/authorization/admission.h"
#include "meta/security.h"
#include "wire/erasure.h"

enum { TOPIC_SETTINGS = 2, BROKER_SETTINGS = 4, LOGGERS = 8, GROUP_SETTINGS = 32 };
enum { DETAIL_BYTES = 4096 }; /* a little more than a line keeps */

/* A structure, or one plain element of an array (desc NULL). */
struct audited_part {
    const struct rw_desc *desc;
    const char *m;
};

struct outcome {
    int16_t error; /* the first */
    bool is_told, has_success;
};

/* One thing that a request changes. */
struct audited_item {
    const struct rw_change *change;
    struct audited_part asked, answer; /* answer.m NULL: it has no row there */
    struct rw_audit_event event;
    struct rw_buf name, detail;
};

/* ---- fields ---- */

static bool is_list(const struct rw_field *f, int version)
{
    return f->flags & RW_F_ARRAY && rw_field_in(f, version);
}

static int32_t count_of(const struct rw_field *list, const char *m)
{
    int32_t n;
    memcpy(&n, m + list->count, sizeof(n));
    return n;
}

static struct audited_part element_of(const struct rw_field *list, const char *m, int32_t i)
{
    const char *first;
    memcpy((void *)&first, m + list->offset, sizeof(first));
    return (struct audited_part){list->sub, first + (size_t)i * rw_type_size(list)};
}

/* NULL: it has no such field. */
static const void *value_named(struct audited_part p, int version, const char *name)
{
    const struct rw_field *f = p.desc ? rw_field_named(p.desc, version, name) : NULL;
    return f ? p.m + f->offset : NULL;
}

static const void *value_of_type(struct audited_part p, int version, enum rw_type type)
{
    if (!p.desc)
        return type == RW_T_STRING ? p.m : NULL;
    const struct rw_field *f = rw_field_of_type(p.desc, version, type);
    return f ? p.m + f->offset : NULL;
}

static struct rw_str name_of(struct audited_part p, int version)
{
    const struct rw_str *name = value_of_type(p, version, RW_T_STRING);
    return name ? *name : RW_STR_NULL;
}

static void add_str(struct rw_buf *out, struct rw_str s)
{
    if (s.n > 0)
        rw_buf_add(out, s.p, (size_t)s.n);
}

static struct rw_str text_of(const struct rw_buf *b)
{
    return (struct rw_str){(const char *)b->p, (int32_t)b->n};
}

/* ---- details of any request: "partitions=[{partition_index=0 offset=5}]" ---- */

static void print_fields(struct audited_part p, int version, const void *skipped,
                         struct rw_buf *out);

static void print_value(const struct rw_field *f, const void *v, int version, struct rw_buf *out)
{
    char id[RW_UUID_TEXT_SIZE];
    if (f->type == RW_T_STRUCT) {
        rw_buf_add_u8(out, '{');
        print_fields((struct audited_part){f->sub, v}, version, NULL, out);
        rw_buf_add_u8(out, '}');
    } else if (f->type == RW_T_STRING) {
        add_str(out, *(const struct rw_str *)v);
    } else if (f->type == RW_T_UUID) {
        rw_uuid_format(*(const struct rw_uuid *)v, id);
        rw_buf_add_str(out, id);
    } else if (f->type == RW_T_BOOL) {
        rw_buf_add_str(out, *(const bool *)v ? "true" : "false");
    } else if (f->type == RW_T_F64) {
        rw_buf_printf(out, "%.15g", *(const double *)v);
    } else if (f->type == RW_T_I64) {
        rw_buf_printf(out, "%lld", (long long)*(const int64_t *)v);
    } else {
        rw_buf_printf(out, "%d",
                      f->type == RW_T_I8    ? *(const int8_t *)v
                      : f->type == RW_T_I16 ? *(const int16_t *)v
                      : f->type == RW_T_U16 ? *(const uint16_t *)v
                                            : *(const int32_t *)v);
    }
}

static bool is_worth_printing(const struct rw_field *f, const char *m)
{
    static const char *const others[] = {"configs", "timeout_ms", "topic_id", "committed_metadata",
                                         "committed_leader_epoch"};
    for (size_t i = 0; i < RW_COUNT(others); i++)
        if (strcmp(f->name, others[i]) == 0)
            return false;
    return f->type != RW_T_BYTES && (!(f->flags & RW_F_ARRAY) || count_of(f, m) > 0);
}

static void print_fields(struct audited_part p, int version, const void *skipped,
                         struct rw_buf *out)
{
    const char *gap = "";
    for (int k = 0; p.desc && k < p.desc->n_ordinary; k++) {
        const struct rw_field *f = &p.desc->fields[k];
        if (!rw_field_in(f, version) || p.m + f->offset == skipped || !is_worth_printing(f, p.m))
            continue;
        rw_buf_printf(out, "%s%s=", gap, f->name);
        gap = " ";
        if (!(f->flags & RW_F_ARRAY)) {
            print_value(f, p.m + f->offset, version, out);
            continue;
        }
        for (int32_t i = 0; i < count_of(f, p.m) && out->n < DETAIL_BYTES; i++) {
            rw_buf_add_u8(out, i ? ' ' : '[');
            print_value(f, element_of(f, p.m, i).m, version, out);
        }
        rw_buf_add_u8(out, ']');
    }
}

/* ---- what an item is called, and what is done to it ---- */

static void describe_named(struct rw_shard *s, struct audited_item *it)
{
    const int version = it->change->version;
    const struct rw_uuid *id = value_of_type(it->asked, version, RW_T_UUID);
    const struct rw_meta *image = rw_access_image(s);
    const struct rw_meta_topic *t = id && image ? rw_meta_topic_by_id(image, *id) : NULL;
    struct rw_str name = t ? rw_str(t->name) : name_of(it->asked, version);
    if (name.n < 0 && it->answer.m) /* it was deleted by its id */
        name = name_of(it->answer, version);
    add_str(&it->name, name);
    if (name.n < 0 && id)
        print_value(&(struct rw_field){.type = RW_T_UUID}, id, version, &it->name);
    print_fields(it->asked, version, value_of_type(it->asked, version, RW_T_STRING), &it->detail);
}

static void describe_deletion(struct rw_shard *s, struct audited_item *it)
{
    const struct rw_delete_topics_request *in = it->change->in;
    describe_named(s, it);
    if (in->erasure != RW_ERASE_LATER)
        rw_buf_printf(&it->detail, "%serased=true", it->detail.n ? " " : "");
}

static void describe_undeletion(struct rw_shard *s, struct audited_item *it)
{
    const struct rw_undelete_topic_request *in = it->change->in;
    (void)s;
    add_str(&it->name, in->topic);
    if (in->new_name.n >= 0) {
        rw_buf_add_str(&it->detail, "new_name=");
        add_str(&it->detail, in->new_name);
    }
}

static void describe_whole(struct rw_shard *s, struct audited_item *it)
{
    (void)s;
    print_fields(it->asked, it->change->version, NULL, &it->detail);
}

/* The item is a topic, and the request begins with the group. */
static void describe_offsets(struct rw_shard *s, struct audited_item *it)
{
    struct rw_buf detail = {0};
    describe_named(s, it);
    rw_buf_printf(&detail, "topic=%s%s", rw_buf_cstr(&it->name), it->detail.n ? " " : "");
    add_str(&detail, text_of(&it->detail));
    rw_buf_deinit(&it->detail);
    it->detail = detail;
    rw_buf_clear(&it->name);
    add_str(&it->name, name_of((struct audited_part){it->change->api->request, it->change->in},
                               it->change->version));
}

static bool may_be_secret(int8_t kind, struct rw_str key)
{
    if (kind == TOPIC_SETTINGS || kind == GROUP_SETTINGS) /* none of theirs is a password */
        return !rw_config_find(kind == TOPIC_SETTINGS ? RW_SCOPE_TOPIC : RW_SCOPE_GROUP, key);
    return kind != LOGGERS && rw_config_may_be_secret(key);
}

static void print_settings(struct audited_item *it, int8_t kind)
{
    static const char *const signs[] = {"=", " is deleted", "+=", "-="};
    const int version = it->change->version;
    const struct rw_field *list = rw_field_named(it->asked.desc, version, "configs");
    for (int32_t i = 0; i < count_of(list, it->asked.m) && it->detail.n < DETAIL_BYTES; i++) {
        const struct audited_part one = element_of(list, it->asked.m, i);
        const struct rw_str key = name_of(one, version);
        const struct rw_str *value = value_named(one, version, "value");
        const uint8_t *operation = value_named(one, version, "config_operation");
        const char *sign = signs[operation ? *operation % RW_COUNT(signs) : 0];
        rw_buf_add_str(&it->detail, it->detail.n ? " " : "");
        add_str(&it->detail, key);
        rw_buf_add_str(&it->detail, sign);
        if (strchr(sign, '='))
            add_str(&it->detail, may_be_secret(kind, key) ? RW_STR_LIT("(hidden)") : *value);
    }
}

static void describe_new_topic(struct rw_shard *s, struct audited_item *it)
{
    describe_named(s, it);
    print_settings(it, TOPIC_SETTINGS);
}

static void describe_settings(struct rw_shard *s, struct audited_item *it)
{
    const int8_t kind = *(const int8_t *)value_of_type(it->asked, it->change->version, RW_T_I8);
    (void)s;
    it->event.resource = kind == TOPIC_SETTINGS    ? "topic"
                         : kind == GROUP_SETTINGS  ? "group"
                         : kind == BROKER_SETTINGS ? "broker"
                         : kind == LOGGERS         ? "loggers"
                                                   : "cluster";
    add_str(&it->name, name_of(it->asked, it->change->version));
    print_settings(it, kind);
}

static void describe_password(struct rw_shard *s, struct audited_item *it)
{
    const int version = it->change->version;
    const int8_t *mechanism = value_named(it->asked, version, "mechanism");
    (void)s;
    add_str(&it->name, name_of(it->asked, version));
    rw_buf_printf(&it->detail, "the password of SCRAM-SHA-%d is %s",
                  *mechanism == RW_META_SCRAM_SHA_256 ? 256 : 512,
                  value_named(it->asked, version, "salt") ? "set" : "deleted");
}

/* Request and answer have the same structure for it. */
static void print_entity(struct audited_part p, struct rw_buf *out)
{
    const struct rw_field *list = rw_field_named(p.desc, 0, "entity");
    for (int32_t i = 0; i < count_of(list, p.m); i++) {
        const struct audited_part one = element_of(list, p.m, i);
        const struct rw_str *name = value_named(one, 0, "entity_name");
        rw_buf_add_str(out, i ? "," : "");
        add_str(out, name_of(one, 0));
        rw_buf_add_u8(out, '=');
        add_str(out, name->n < 0 ? RW_STR_LIT("*") : *name);
    }
}

static void describe_quota(struct rw_shard *s, struct audited_item *it)
{
    (void)s;
    print_entity(it->asked, &it->name);
    print_fields(it->asked, 0, value_named(it->asked, 0, "entity"), &it->detail);
}

static void describe_acl(struct audited_item *it, const struct rw_acl *acl)
{

    add_str(&it->name, acl->principal);
    rw_acl_print(acl, &it->detail);
}

static void describe_new_acl(struct rw_shard *s, struct audited_item *it)
{
    const struct rw_create_acls_request_creation *a = (const void *)it->asked.m;
    (void)s;
    describe_acl(it, &(struct rw_acl){a->resource_type, a->resource_pattern_type, a->operation,
                                      a->permission_type, a->resource_name, a->principal, a->host});
}

/* ---- which requests ---- */

static const struct kind {
    const char *resource;
    void (*describe)(struct rw_shard *s, struct audited_item *it);
    bool is_whole;    /* its lists are no items */
    bool is_in_order; /* the rows of its answer have no names */
} kinds[RW_API_KEYS_MAX] = {
    [RW_API_CREATE_TOPICS] = {"topic", describe_new_topic},
    [RW_API_DELETE_TOPICS] = {"topic", describe_deletion},
    [RW_API_CREATE_PARTITIONS] = {"topic", describe_named},
    [RW_API_DELETE_RECORDS] = {"topic", describe_named},
    [RW_API_ALTER_PARTITION_REASSIGNMENTS] = {"topic", describe_named},
    [RW_API_ALTER_CONFIGS] = {"", describe_settings},
    [RW_API_INCREMENTAL_ALTER_CONFIGS] = {"", describe_settings},
    [RW_API_ALTER_USER_SCRAM_CREDENTIALS] = {"user", describe_password},
    [RW_API_CREATE_ACLS] = {"acl", describe_new_acl, .is_in_order = true},
    [RW_API_DELETE_ACLS] = {"acl", describe_whole, .is_in_order = true},
    [RW_API_ALTER_CLIENT_QUOTAS] = {"quota", describe_quota},
    [RW_API_OFFSET_COMMIT] = {"group", describe_offsets},
    [RW_API_OFFSET_DELETE] = {"group", describe_offsets},
    [RW_API_ALTER_SHARE_GROUP_OFFSETS] = {"group", describe_offsets},
    [RW_API_DELETE_SHARE_GROUP_OFFSETS] = {"group", describe_offsets},
    [RW_API_DELETE_GROUPS] = {"group", describe_named},
    [RW_API_WRITE_TXN_MARKERS] = {"transaction", describe_whole, .is_whole = true},
    [RW_API_ELECT_LEADERS] = {"cluster", describe_whole, .is_whole = true},
    [RW_API_UPDATE_FEATURES] = {"cluster", describe_whole, .is_whole = true},
    [RW_API_UNREGISTER_BROKER] = {"cluster", describe_whole, .is_whole = true},
    [RW_API_ADD_RAFT_VOTER] = {"cluster", describe_whole, .is_whole = true},
    [RW_API_REMOVE_RAFT_VOTER] = {"cluster", describe_whole, .is_whole = true},
};

/* The keys of Rollway's own requests are too large for the table. */
static const struct kind *kind_of(const struct rw_change *c)
{
    static const struct kind none, undeletion = {"topic", describe_undeletion, .is_whole = true};
    if (c->api->key == RW_API_UNDELETE_TOPIC)
        return &undeletion;
    return c->api->key < RW_API_KEYS_MAX ? &kinds[c->api->key] : &none;
}

bool rw_is_change(const struct rw_change *c)
{
    if (!kind_of(c)->describe)
        return false;
    if (c->api->key == RW_API_OFFSET_COMMIT)
        return ((const struct rw_offset_commit_request *)c->in)->generation_id_or_member_epoch < 0;
    const bool *validates =
        value_named((struct audited_part){c->api->request, c->in}, c->version, "validate_only");
    return !validates || !*validates;
}

bool rw_change_keep(struct rw_change *c, struct rw_arena *arena)
{
    struct rw_writer w;
    struct rw_reader r;
    rw_writer_init(&w);
    c->api->request_write(&w, c->version, c->in);
    void *bytes = rw_arena_alloc(arena, w.buf.n + 1);
    void *copy = rw_arena_alloc(arena, c->api->request_size);
    bool is_kept = bytes && copy && !rw_writer_failed(&w);
    if (is_kept) {
        rw_reader_init(&r, memcpy(bytes, w.buf.p, w.buf.n), w.buf.n, arena);
        is_kept = c->api->request_read(&r, c->version, copy) == RW_OK;
    }
    rw_writer_deinit(&w);
    c->in = is_kept ? copy : NULL;
    return is_kept;
}

/* ---- how it has ended ---- */

static bool answers(const struct audited_item *it, struct audited_part row)
{
    const int version = it->change->version;
    if (it->change->api->key == RW_API_ALTER_CLIENT_QUOTAS) {
        struct rw_buf asked = {0}, told = {0};
        print_entity(it->asked, &asked);
        print_entity(row, &told);
        const bool is_same = rw_str_eq(text_of(&asked), text_of(&told));
        rw_buf_deinit(&asked);
        rw_buf_deinit(&told);
        return is_same;
    }
    const struct rw_str name = name_of(it->asked, version);
    const int8_t *kind = value_named(it->asked, version, "resource_type");
    if (kind && *kind != *(const int8_t *)value_named(row, version, "resource_type"))
        return false;
    if (name.n >= 0)
        return rw_str_eq(name, name_of(row, version));
    const struct rw_uuid *id = value_of_type(it->asked, version, RW_T_UUID);
    const struct rw_uuid *told = value_of_type(row, version, RW_T_UUID);
    return id && told && rw_uuid_eq(*id, *told);
}

/* Rows are mostly in the order of the request; Kafka's controller has one of its own. */
static struct audited_part find_answer(const struct audited_item *it, int32_t *next)
{
    const struct rw_change *c = it->change;
    const struct rw_field *list = c->api->response->fields;
    while (!is_list(list, c->version))
        list++;
    const int32_t n = c->out ? count_of(list, c->out) : 0;
    for (int32_t i = 0; i < n; i++) {
        const int32_t at = (*next + i) % n;
        const struct audited_part row = element_of(list, c->out, at);
        if (kind_of(c)->is_in_order || answers(it, row)) {
            *next = at + 1;
            return row;
        }
    }
    return (struct audited_part){0};
}

static void note_error(struct outcome *o, int16_t error)
{
    o->is_told = true;
    o->has_success |= !error;
    if (!o->error)
        o->error = error;
}

/* An error stands for all below it; a success counts only where nothing is below. */
static void collect_errors(struct audited_part p, int version, struct outcome *o)
{
    const int16_t *error = value_named(p, version, "error_code");
    bool has_rows = false;
    for (int k = 0; (!error || !*error) && k < p.desc->n_ordinary; k++) {
        const struct rw_field *f = &p.desc->fields[k];
        if (!is_list(f, version) || !f->sub || !strcmp(f->name, "configs") ||
            !strcmp(f->name, "entity"))
            continue;
        for (int32_t i = 0; i < count_of(f, p.m); i++, has_rows = true)
            collect_errors(element_of(f, p.m, i), version, o);
    }
    if (error && !has_rows)
        note_error(o, *error);
}

static void judge(struct audited_item *it)
{
    const struct rw_change *c = it->change;
    const struct audited_part whole = {c->api->response, c->out};
    const int16_t *error = c->out ? value_named(whole, c->version, "error_code") : NULL;
    struct outcome o = {0};
    if (error && *error)
        note_error(&o, *error);
    else if (it->answer.m)
        collect_errors(it->answer, c->version, &o);
    const bool is_open = !o.is_told || o.error == RW_KERR_REQUEST_TIMED_OUT ||
                         o.error == RW_KERR_UNKNOWN_SERVER_ERROR;
    it->event.outcome = is_open         ? RW_AUDIT_PERHAPS_CHANGED
                        : !o.error      ? RW_AUDIT_CHANGED
                        : o.has_success ? RW_AUDIT_PARTLY_CHANGED
                                        : RW_AUDIT_NOT_CHANGED;
    it->event.why = rw_str(o.error ? rw_kerr_name(o.error) : o.is_told ? NULL : "no answer");
}

/* ---- the lines ---- */

static void write_line(struct rw_shard *s, struct audited_item *it)
{
    it->event.name = text_of(&it->name);
    it->event.detail = text_of(&it->detail);
    rw_audit(s, &it->event);
    rw_buf_deinit(&it->name);
    rw_buf_deinit(&it->detail);
    it->name = it->detail = (struct rw_buf){0};
}

/* A filter does not say what it has hit, so the lines come from the answer. */
static void write_deleted_acls(struct rw_shard *s, struct audited_item *it)
{
    const struct rw_delete_acls_response_filter_result *hits = (const void *)it->answer.m;
    for (int32_t i = 0; i < hits->n_matching_acls; i++) {
        const struct rw_delete_acls_response_matching_acl *a = &hits->matching_acls[i];
        describe_acl(it,
                     &(struct rw_acl){a->resource_type, a->pattern_type, a->operation,
                                      a->permission_type, a->resource_name, a->principal, a->host});
        write_line(s, it);
    }
}

static void audit_item(struct rw_shard *s, struct audited_item *it)
{
    judge(it);
    if (it->change->api->key == RW_API_DELETE_ACLS && it->event.outcome == RW_AUDIT_CHANGED) {
        write_deleted_acls(s, it);
        return;
    }
    kind_of(it->change)->describe(s, it);
    write_line(s, it);
}

void rw_change_audit(struct rw_shard *s, const struct rw_change *c, struct rw_audit_event by)
{
    const struct rw_desc *d = c->api->request;
    struct audited_item it = {c, .asked = {d, c->in}, .answer = {c->api->response, c->out},
                              .event = by};
    int32_t next = 0;
    it.event.operation = c->api->name;
    it.event.resource = kind_of(c)->resource;
    if (kind_of(c)->is_whole) {
        audit_item(s, &it);
        return;
    }
    for (const struct rw_field *f = d->fields; f < d->fields + d->n_ordinary; f++)
        for (int32_t i = 0; is_list(f, c->version) && i < count_of(f, c->in); i++) {
            it.asked = element_of(f, c->in, i);
            it.answer = find_answer(&it, &next);
            audit_item(s, &it);
        }
}
