/* See store.h. */
#include "alert/store.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "base/map.h"
#include "base/mem.h"
#include "wire/error.h"

struct entry {
    struct rw_slice key, value;
};

static bool has_key(const void *item, const void *key)
{
    return rw_slice_eq(((const struct entry *)item)->key, *(const struct rw_slice *)key);
}

static int apply_record(struct rw_machine *m, const struct rw_machine_record *r)
{
    struct rw_map *all = m->state;
    if (r->key.n < sizeof(int16_t) || rw_load_be16(r->key.p) > RW_RECORD_OF_TIME)
        return RW_OK;
    const uint64_t hash = rw_hash_seeded(m->seed, r->key.p, r->key.n);
    struct entry *e = rw_map_get(all, hash, has_key, &r->key);
    if (e)
        rw_map_remove(all, hash, e);
    rw_free(e);
    if (!r->value.p)
        return RW_OK;
    e = rw_alloc(sizeof(*e) + r->key.n + r->value.n);
    if (!e || rw_map_put(all, hash, e)) {
        rw_free(e);
        return RW_E_NOMEM;
    }
    char *bytes = (char *)(e + 1);
    e->key = rw_slice(memcpy(bytes, r->key.p, r->key.n), r->key.n);
    e->value = rw_slice(memcpy(bytes + r->key.n, r->value.p, r->value.n), r->value.n);
    return RW_OK;
}

static void free_entries(struct rw_machine *m)
{
    size_t at = 0;
    for (struct entry *e; (e = rw_map_next(m->state, &at));)
        rw_free(e);
    rw_map_deinit(m->state);
}

static void do_nothing(struct rw_machine *m)
{
    (void)m;
}

const struct rw_machine_type rw_alert_machine = {.state_size = sizeof(struct rw_map),
                                                 .deinit = free_entries,
                                                 .apply = apply_record,
                                                 .loaded = do_nothing};

/* Later releases add tagged fields, so the version that the value begins with stays 0. */
static bool decode(struct rw_ask *a, struct rw_slice stored, const struct rw_desc *d, void *message)
{
    const struct rw_slice bytes = rw_ask_bytes(a, stored);
    struct rw_reader reader;
    rw_reader_init(&reader, bytes.p, bytes.n, a->arena);
    (void)rw_read_i16(&reader);
    return message && !a->error && rw_message_read(d, &reader, 0, message) == RW_OK;
}

void rw_alert_store_read(struct rw_machine *m, struct rw_ask *a)
{
    const struct rw_map *all = m->state;
    struct rw_alert_records *out = a->out;
    size_t at = 0;
    if (out->epoch != m->epoch)
        a->error = RW_KERR_NOT_COORDINATOR;
    out->at = rw_ask_array(a, all->n + 1, sizeof(*out->at));
    for (const struct entry *e; !a->error && (e = rw_map_next(all, &at));) {
        struct rw_alert_record *r = &out->at[out->n++];
        r->type = (enum rw_alert_record_type)rw_load_be16(e->key.p);
        r->value = rw_ask_array(a, 1, sizeof(*r->value));
        if (!decode(a, e->key, &rw_alert_key_desc, &r->key) ||
            !decode(a, e->value, &rw_alert_value_desc, r->value))
            a->error = (int16_t)(a->error ? a->error : RW_KERR_CORRUPT_MESSAGE);
    }
}

void rw_alert_store_write(struct rw_machine *m, struct rw_ask *a)
{
    const struct rw_alert_records *records = a->out;
    if (records->epoch != m->epoch) {
        a->error = RW_KERR_NOT_COORDINATOR;
        return;
    }
    for (size_t i = 0; i < records->n; i++) {
        const struct rw_alert_record *r = &records->at[i];
        const struct rw_stored key = {(int16_t)r->type, 0, &rw_alert_key_desc, &r->key};
        const struct rw_stored value = {0, 0, &rw_alert_value_desc, r->value};
        if (!rw_machine_write(m, &key, r->value ? &value : NULL))
            return;
        if (r->type == RW_RECORD_OF_TIME) /* which follows the alerts of that time */
            rw_machine_may_split(m);
    }
}
