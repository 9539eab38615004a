/*
 * Keeps the metadata records that only Apache Kafka uses. A table says which leading fields are a
 * record's key, so the rest need not be understood. Types without a row are all kept, in order.
 */
#include "meta/kafka_only_records.h"

#include <string.h>
#include "base/mem.h"
#include "wire/codec.h"
#include "wire/messages.h"

/* Types that have no schema here, since nothing in them is looked at. */
enum { DELEGATION_TOKEN_RECORD = 10, UNREGISTER_CONTROLLER_RECORD = 29 };

/* key: s string, 1 int8, 4 int32. */
static const struct kind {
    int16_t type, removes; /* removes: the type that it takes out, with the same key; -1: none */
    const char *key;
} kinds[] = {
    {RW_CONFIG_RECORD, -1, "1ss"}, /* of what is no topic, broker or group */
    {RW_REGISTER_CONTROLLER_RECORD, -1, "4"},
    {UNREGISTER_CONTROLLER_RECORD, RW_REGISTER_CONTROLLER_RECORD, "4"},
};

static const struct kind *find_kind(int16_t type)
{
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
        if (kinds[i].type == type)
            return &kinds[i];
    return NULL;
}

/* The bytes of the key's fields, which follow the frame. */
static int read_key(struct rw_slice value, const char *key, struct rw_slice *ret_key)
{
    struct rw_reader r;
    rw_reader_init(&r, value.p, value.n, NULL);
    for (int i = 0; i < 3; i++) /* frame version, type, version */
        (void)rw_read_uvarint(&r);
    const uint8_t *from = r.at;
    for (; *key; key++) {
        if (*key == 's')
            (void)rw_read_string(&r, true, false);
        else
            rw_read_skip(&r, *key == '4' ? 4 : 1);
    }
    if (r.code == RW_OK)
        *ret_key = rw_slice(from, (size_t)(r.at - from));
    return r.code;
}

static struct rw_meta_kept *find_kept_record(const struct rw_meta *meta, int16_t type,
                                             struct rw_slice key)
{
    for (size_t i = 0; i < meta->n_kept; i++) {
        struct rw_meta_kept *k = &meta->kept[i];
        if (k->type == type && k->key.n == key.n && memcmp(k->key.p, key.p, key.n) == 0)
            return k;
    }
    return NULL;
}

static int copy(int16_t type, struct rw_slice value, struct rw_slice key, struct rw_meta_kept *ret)
{
    uint8_t *p = rw_memdup(value.p, value.n);
    if (!p)
        return RW_E_NOMEM;
    *ret = (struct rw_meta_kept){type, {p, value.n}, {NULL, 0}};
    if (key.p)
        ret->key = rw_slice(p + (key.p - value.p), key.n);
    return RW_OK;
}

static void kept_free(struct rw_meta_kept *k)
{
    rw_free((void *)(uintptr_t)k->value.p);
}

int rw_meta_keep(struct rw_meta *meta, int16_t type, struct rw_slice value)
{
    const struct kind *kind = find_kind(type);
    struct rw_slice key = {NULL, 0};
    struct rw_meta_kept made, *old = NULL;
    int rc = kind ? read_key(value, kind->key, &key) : RW_OK;
    if (rc)
        return rc;
    if (kind)
        old = find_kept_record(meta, kind->removes < 0 ? type : kind->removes, key);
    if (kind && kind->removes >= 0) {
        if (old) {
            kept_free(old);
            size_t behind = (size_t)(meta->kept + meta->n_kept - old) - 1;
            memmove(old, old + 1, behind * sizeof(*old));
            meta->n_kept--;
        }
        return RW_OK;
    }
    rc = copy(type, value, key, &made);
    if (rc)
        return rc;
    if (old) {
        kept_free(old);
        *old = made;
        return RW_OK;
    }
    struct rw_meta_kept *grown =
        rw_array_grow(meta->kept, meta->n_kept, &meta->cap_kept, sizeof(*grown));
    if (!grown) {
        kept_free(&made);
        return RW_E_NOMEM;
    }
    meta->kept = grown;
    meta->kept[meta->n_kept++] = made;
    return RW_OK;
}

void rw_meta_forget_kept(struct rw_meta *meta)
{
    for (size_t i = 0; i < meta->n_kept; i++)
        kept_free(&meta->kept[i]);
    rw_free(meta->kept);
    meta->kept = NULL;
    meta->n_kept = meta->cap_kept = 0;
}

struct rw_meta_unserved rw_meta_unserved(const struct rw_meta *meta)
{
    struct rw_meta_unserved u = {.acls = meta->acls.by_id.n, .users = meta->scrams.n};
    for (size_t i = 0; i < meta->n_kept; i++) {
        int16_t type = meta->kept[i].type;
        u.tokens += type == DELEGATION_TOKEN_RECORD;
        u.quotas += type == RW_CLIENT_QUOTA_RECORD;
        u.unknown += type > RW_META_LAST_KNOWN_TYPE;
    }
    return u;
}
