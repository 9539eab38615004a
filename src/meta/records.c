/* Lists of metadata records, and their stored form. */
#include "meta/records.h"

#include "meta/image_private.h"
#include "meta/own_keys.h"
#include "wire/messages.h"
#include "wire/record.h"

static bool has_room(struct rw_meta_records *list)
{
    if (list->n < list->cap)
        return true;
    size_t cap = list->cap ? list->cap * 2 : 16;
    struct rw_meta_record *grown = rw_arena_array(list->arena, cap, sizeof(*grown));
    if (!grown)
        return false;
    if (list->n)
        memcpy(grown, list->items, list->n * sizeof(*grown));
    list->items = grown;
    list->cap = cap;
    return true;
}

void *rw_meta_add(struct rw_meta_records *list, int16_t type)
{
    const struct rw_record_type *t = rw_record_type_find(type);
    void *m = has_room(list) ? rw_arena_zalloc(list->arena, t->size) : NULL;
    if (m) {
        rw_message_init(t->desc, m);
        list->items[list->n++] = (struct rw_meta_record){.type = type, .m = m};
    }
    return m;
}

int rw_meta_add_stored(struct rw_meta_records *list, int16_t type, struct rw_slice value)
{
    if (!has_room(list))
        return RW_E_NOMEM;
    list->items[list->n++] = (struct rw_meta_record){.type = type, .stored = value};
    return RW_OK;
}

int rw_meta_add_config(struct rw_meta_records *list, const struct rw_meta_resource *of,
                       struct rw_str name, struct rw_str value)
{
    struct rw_config_record *r = rw_meta_add(list, RW_CONFIG_RECORD);
    if (!r)
        return RW_E_NOMEM;
    *r = (struct rw_config_record){
        .resource_type = of->type, .resource_name = of->name, .name = name, .value = value};
    if (of->type == RW_RESOURCE_BROKER || !rw_key_is_own(name))
        return RW_OK;
    const struct rw_own_key own = {name, of->type == RW_RESOURCE_GROUP ? of->name : RW_STR_NULL,
                                   of->topic_id};
    r->resource_type = RW_RESOURCE_BROKER;
    r->resource_name = RW_STR_LIT("");
    r->name = rw_own_key_name(&own, list->arena);
    return r->name.n < 0 ? RW_E_NOMEM : RW_OK;
}

/* The lowest that can say it: whoever may hear of a field can read the version that brought it. */
static int16_t version_of(const struct rw_meta_record *record)
{
    if (record->type == RW_REGISTER_BROKER_RECORD) {
        const struct rw_register_broker_record *r = record->m;
        return (int16_t)(r->n_log_dirs > 0 ? 3 : r->in_controlled_shutdown);
    }
    if (record->type == RW_BROKER_REGISTRATION_CHANGE_RECORD) {
        const struct rw_broker_registration_change_record *r = record->m;
        return (int16_t)(r->n_log_dirs > 0 ? 2 : r->in_controlled_shutdown != 0);
    }
    if (record->type == RW_PARTITION_RECORD) {
        const struct rw_partition_record *r = record->m;
        const bool eligible = r->n_eligible_leader_replicas >= 0 || r->n_last_known_elr >= 0;
        return (int16_t)(eligible ? 2 : r->n_directories > 0);
    }
    if (record->type == RW_PARTITION_CHANGE_RECORD) {
        const struct rw_partition_change_record *r = record->m;
        const bool eligible = r->n_eligible_leader_replicas >= 0 || r->n_last_known_elr >= 0;
        return (int16_t)(eligible ? 2 : r->n_directories >= 0);
    }
    return 0;
}

int rw_meta_record_encode(const struct rw_meta_record *record, struct rw_buf *out)
{
    struct rw_writer w;
    if (record->stored.n) {
        rw_buf_add(out, record->stored.p, record->stored.n);
        return out->failed ? RW_E_NOMEM : RW_OK;
    }
    rw_writer_init(&w);
    rw_record_write(&w, rw_record_type_find(record->type), version_of(record), record->m);
    bool failed = rw_writer_failed(&w);
    if (!failed)
        rw_buf_add(out, w.buf.p, w.buf.n);
    rw_writer_deinit(&w);
    return failed || out->failed ? RW_E_NOMEM : RW_OK;
}

int rw_meta_record_decode(struct rw_slice value, struct rw_arena *arena,
                          struct rw_meta_record *ret_record)
{
    struct rw_reader r;
    const struct rw_record_type *type;
    int16_t version;
    void *m;
    rw_reader_init(&r, value.p, value.n, arena);
    int rc = rw_record_read(&r, &type, &version, &m);
    if (rc)
        return rc;
    if (rw_reader_left(&r) != 0)
        return RW_E_CORRUPT;
    *ret_record = (struct rw_meta_record){.type = type->id, .m = m};
    return RW_OK;
}
