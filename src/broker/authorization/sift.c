/* The three ways to apply rights to a request: see README.md. */
#include "broker/authorization/admission.h"
#include "meta/trash.h"

bool rw_need(struct rw_request *req, enum rw_acl_resource resource, struct rw_str name)
{
    return rw_may_ask(req->shard, req->principal, rw_needs_of(req), resource, name) ||
           rw_refuse(req, rw_error_of_resource(resource));
}

bool rw_need_on_cluster(struct rw_request *req, enum rw_acl_operation operation)
{
    return rw_may(req->shard, req->principal, operation, RW_ON_CLUSTER, RW_CLUSTER_NAME) ||
           rw_refuse(req, RW_KERR_CLUSTER_AUTHORIZATION_FAILED);
}

bool rw_has_on_cluster(const struct rw_request *req, enum rw_acl_operation operation)
{
    return rw_may_quietly(req->shard, req->principal, operation, RW_ON_CLUSTER, RW_CLUSTER_NAME);
}

/* What an item is known by. */
struct names {
    struct rw_str own; /* null: it has none */
    struct rw_str of_id;
    bool has_unknown_id;
};

static struct names names_of(const struct rw_request *req, const struct rw_field *list,
                             const char *item)
{
    struct names names = {RW_STR_NULL, RW_STR_NULL, false};
    const int version = req->header.api_version;
    if (!list->sub) {
        memcpy(&names.own, item, sizeof(names.own));
        return names;
    }
    const struct rw_field *name = rw_field_of_type(list->sub, version, RW_T_STRING);
    const struct rw_field *id = rw_field_of_type(list->sub, version, RW_T_UUID);
    struct rw_uuid topic_id;
    if (name)
        memcpy(&names.own, item + name->offset, sizeof(names.own));
    if (!id)
        return names;
    memcpy(&topic_id, item + id->offset, sizeof(topic_id));
    if (names.own.n >= 0 && rw_uuid_is_zero(topic_id))
        return names;
    const struct rw_meta *image = rw_access_image(req->shard);
    const struct rw_meta_topic *t = image ? rw_meta_topic_by_id(image, topic_id) : NULL;
    if (!t && image && req->api->key == RW_API_DELETE_TOPICS)
        t = rw_meta_trashed(image, topic_id);
    names.of_id = t ? rw_str(t->name) : RW_STR_NULL;
    names.has_unknown_id = !t;
    return names;
}

/* An id that is unknown here goes no further: the controller or another shard may know it. */
static int16_t judge_item(struct rw_request *req, const struct rw_field *list, void *item,
                          struct rw_rights_filter sieve)
{
    if (sieve.judge)
        return sieve.judge(req, item);
    const struct names names = names_of(req, list, item);
    struct rw_shard *s = req->shard;
    const struct rw_principal *who = req->principal;
    const struct rw_needs *needs = rw_needs_of(req);
    if (names.has_unknown_id)
        return rw_needs_are_waived(s, who, needs) ? RW_KERR_NONE : RW_KERR_UNKNOWN_TOPIC_ID;
    const bool by_id = names.of_id.n >= 0, by_name = names.own.n >= 0 || !by_id;
    if ((by_id && !rw_may_ask(s, who, needs, sieve.resource, names.of_id)) ||
        (by_name && !rw_may_ask(s, who, needs, sieve.resource, names.own)))
        return rw_error_of_resource(sieve.resource);
    return RW_KERR_NONE;
}

/* With room for n rows. NULL: no memory. */
static struct rw_sifted *begin_sifted(struct rw_request *req, struct rw_rows answer, int32_t n)
{
    struct rw_admission *a = rw_admission_of(req);
    struct rw_sifted *sifted = rw_arena_alloc(&req->arena, sizeof(*sifted));
    char *rows = rw_arena_array(&req->arena, (size_t)n, rw_type_size(answer.field));
    if (!a || !sifted || !rows) {
        req->close_after = true;
        return NULL;
    }
    *sifted = (struct rw_sifted){a->sifted, answer, 0, rows};
    return a->sifted = sifted;
}

bool rw_sift(struct rw_request *req, struct rw_rows asked, struct rw_rows answer,
             struct rw_rights_filter sieve)
{
    const int32_t n = *rw_rows_count(asked);
    struct rw_sifted *sifted = NULL;
    int32_t kept = 0;
    for (int32_t i = 0; i < n; i++) {
        void *item = rw_row(asked, i);
        const int16_t error = judge_item(req, asked.field, item, sieve);
        if (!error) {
            if (kept++ < i)
                memcpy(rw_row(asked, kept - 1), item, rw_type_size(asked.field));
            continue;
        }
        if (!sifted && !(sifted = begin_sifted(req, answer, n - i)))
            return false;
        void *row = sifted->rows + (size_t)sifted->n++ * rw_type_size(answer.field);
        rw_message_init(answer.field->sub, row);
        rw_refuse_row(req, asked.field, item, answer.field, row, error);
    }
    if (sifted)
        *rw_rows_count(asked) = kept;
    return !sifted || kept > 0;
}

void rw_hide(struct rw_request *req, struct rw_rows answer, enum rw_acl_resource resource)
{
    const int32_t n = *rw_rows_count(answer);
    const enum rw_acl_operation operation = rw_needed(rw_needs_of(req), resource);
    int32_t kept = 0;
    if (rw_needs_are_waived(req->shard, req->principal, rw_needs_of(req)))
        return;
    for (int32_t i = 0; i < n; i++) {
        const struct names names = names_of(req, answer.field, rw_row(answer, i));
        const struct rw_str name = names.own.n >= 0 ? names.own : names.of_id;
        if (name.n >= 0 && rw_may_quietly(req->shard, req->principal, operation, resource, name))
            memmove(rw_row(answer, kept++), rw_row(answer, i), rw_type_size(answer.field));
    }
    if (n > 0)
        *rw_rows_count(answer) = kept;
}

void rw_review(struct rw_request *req, void (*review)(struct rw_request *req))
{
    struct rw_admission *a = rw_admission_of(req);
    if (a)
        a->review = review;
}
