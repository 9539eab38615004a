/*
 * The stored state: groups, positions and pages (schema/data/share_state_key.txt). Each record
 * replaces all that its key stood for, so the log can be compacted.
 */
#include "share/state.h"

#include "base/assert.h"
#include "base/mem.h"
#include "meta/trash.h"

enum { RECORD_GROUP = 1000, RECORD_POSITION, RECORD_PAGE };

void rw_share_configure(struct rw_machine *m, const struct rw_share_config *config)
{
    rw_share_of(m)->config = *config;
}

struct rw_share_config rw_share_settings(const struct rw_machine *m, const struct rw_share_group *g)
{
    struct rw_share_config c = rw_share_of(m)->config;
    const struct {
        const char *name;
        int64_t *value;
    } own[] = {{"share.session.timeout.ms", &c.session_ms},
               {"share.heartbeat.interval.ms", &c.heartbeat_ms},
               {"share.record.lock.duration.ms", &c.lock_ms},
               {"share.delivery.count.limit", &c.deliveries_max},
               {"share.partition.max.record.locks", &c.locks_max}};
    for (size_t i = 0; i < sizeof(own) / sizeof(*own); i++)
        *own[i].value = rw_meta_group_number(m->meta, g->id, own[i].name, *own[i].value);
    return c;
}

bool rw_share_setting_is(const struct rw_machine *m, const struct rw_share_group *g,
                         const char *name, const char *value)
{
    return rw_str_is(rw_meta_group_config(m->meta, g->id, name), value);
}

/* ---- in memory ---- */

struct rw_share_group *rw_share_find_group(const struct rw_machine *m, struct rw_str id)
{
    return rw_named_get(m, &rw_share_of(m)->groups, id);
}

static struct rw_share_group *ensure_group(struct rw_machine *m, struct rw_str id)
{
    struct rw_share_group *g = rw_named_ensure(m, &rw_share_of(m)->groups, id, sizeof(*g));
    if (g && !g->waiting.next)
        rw_list_init(&g->waiting);
    if (g)
        rw_machine_note_use(&rw_share_of(m)->by_use, &g->use);
    return g;
}

static struct rw_str queue_name(const struct rw_share_id *id)
{
    return (struct rw_str){(const char *)id, sizeof(id->topic) + sizeof(id->partition)};
}

struct rw_share_queue *rw_share_find_queue(const struct rw_machine *m,
                                           const struct rw_share_group *g, struct rw_share_id id)
{
    return g ? rw_named_get(m, &g->queues, queue_name(&id)) : NULL;
}

struct rw_share_queue *rw_share_ensure_queue(struct rw_machine *m, struct rw_share_group *g,
                                             struct rw_share_id id)
{
    struct rw_share_queue *q = rw_named_ensure(m, &g->queues, queue_name(&id), sizeof(*q));
    if (q && !q->group)
        *q = (struct rw_share_queue){.name = q->name, .id = id, .group = g, .next = -1};
    return q;
}

static void free_queue(struct rw_machine *m, struct rw_share_queue *q)
{
    struct rw_share_session *s;
    for (size_t at = 0; (s = rw_map_next(&q->group->sessions, &at));)
        rw_share_session_forget(s, q);
    rw_deadline_stop(m, &q->wakeup);
    for (size_t i = 0; i < q->n_slots; i++)
        rw_free(q->slots[i]);
    rw_free(q->slots);
    rw_free(q->order);
    rw_free(q->locks);
    rw_named_free(m, &q->group->queues, q);
}

/* In these loops another item may move into the place of the one that was removed. */
static void free_group(struct rw_machine *m, struct rw_share_group *g)
{
    void *item;
    for (size_t at = 0; (item = rw_map_next(&g->sessions, &at)); at--)
        rw_share_free_session(m, item);
    for (size_t at = 0; (item = rw_map_next(&g->members, &at)); at--)
        rw_share_free_member(m, item);
    for (size_t at = 0; (item = rw_map_next(&g->queues, &at)); at--)
        free_queue(m, item);
    rw_map_deinit(&g->sessions);
    rw_map_deinit(&g->members);
    rw_map_deinit(&g->queues);
    rw_list_remove(&g->use);
    rw_named_free(m, &rw_share_of(m)->groups, g);
}

static void free_state(struct rw_machine *m)
{
    struct rw_share_group *g;
    for (size_t at = 0; (g = rw_map_next(&rw_share_of(m)->groups, &at)); at--)
        free_group(m, g);
    rw_map_deinit(&rw_share_of(m)->groups);
    void *item;
    for (size_t at = 0; (item = rw_map_next(&rw_share_of(m)->inherited, &at));)
        rw_free(item);
    rw_map_deinit(&rw_share_of(m)->inherited);
}

/* ---- writing ---- */

static void write_record(struct rw_machine *m, int16_t type, struct rw_share_state_key key,
                         const struct rw_share_state_value *value)
{
    const struct rw_stored stored = {0, 0, &rw_share_state_value_desc, value};
    rw_machine_write(m, &(struct rw_stored){type, 0, &rw_share_state_key_desc, &key},
                     value ? &stored : NULL);
}

static struct rw_share_state_key key_of(const struct rw_share_group *g, struct rw_share_id id,
                                        int32_t slot)
{
    return (struct rw_share_state_key){g->id, id.topic, id.partition, slot};
}

struct rw_share_group *rw_share_create_group(struct rw_machine *m, struct rw_str id)
{
    if (!rw_share_find_group(m, id))
        write_record(m, RECORD_GROUP, (struct rw_share_state_key){.group = id},
                     &(struct rw_share_state_value){0});
    return rw_share_find_group(m, id);
}

void rw_share_write_position(struct rw_machine *m, struct rw_share_group *g, struct rw_share_id id,
                             int64_t next)
{
    write_record(m, RECORD_POSITION, key_of(g, id, 0),
                 &(struct rw_share_state_value){.next_offset = next});
}

void rw_share_write_receipt(struct rw_machine *m, const struct rw_share_task *t)
{
    write_record(m, RW_SHARE_RECEIPT,
                 (struct rw_share_state_key){t->group, t->id.topic, t->id.partition, 0},
                 &(struct rw_share_state_value){.next_offset = t->version});
}

static bool continues_run(const struct rw_share_entry *a, const struct rw_share_entry *b)
{
    return a->offset + 1 == b->offset && a->due_ms == b->due_ms && a->bytes == b->bytes &&
           a->failures == b->failures && a->dead == b->dead;
}

void rw_share_write_page(struct rw_machine *m, struct rw_share_queue *q, int32_t slot,
                         const struct rw_share_entry *entries, size_t n)
{
    struct rw_share_state_value_run runs[RW_SHARE_PAGE_MAX];
    struct rw_share_state_value value = {.runs = runs};
    for (size_t i = 0; i < n; i++) {
        const struct rw_share_entry *e = &entries[i];
        if (i > 0 && continues_run(e - 1, e))
            runs[value.n_runs - 1].count++;
        else
            runs[value.n_runs++] = (struct rw_share_state_value_run){
                e->offset, 1, e->bytes, e->due_ms, e->failures, e->dead};
    }
    write_record(m, RECORD_PAGE, key_of(q->group, q->id, slot), n ? &value : NULL);
}

void rw_share_erase_queue(struct rw_machine *m, struct rw_share_queue *q)
{
    for (size_t i = 0; i < q->n_slots; i++)
        if (q->slots[i])
            rw_share_write_page(m, q, (int32_t)i, NULL, 0);
    write_record(m, RECORD_POSITION, key_of(q->group, q->id, 0), NULL);
}

void rw_share_erase_group(struct rw_machine *m, struct rw_share_group *g)
{
    for (void *const *q = rw_group_items(m, &g->queues, NULL); *q; q++) {
        rw_share_erase_queue(m, *q);
        rw_machine_may_split(m);
    }
    if (m->code == RW_OK)
        write_record(m, RECORD_GROUP, (struct rw_share_state_key){.group = g->id}, NULL);
}

static bool is_finished(struct rw_link *use)
{
    const struct rw_share_group *g = RW_CONTAINER(use, struct rw_share_group, use);
    const struct rw_share_queue *q;
    for (size_t at = 0; (q = rw_map_next(&g->queues, &at));)
        if (q->n_entries > 0)
            return false;
    return g->members.n == 0 && g->sessions.n == 0;
}

static bool forget_oldest_group(struct rw_machine *m)
{
    struct rw_link *use = rw_machine_find_unused(&rw_share_of(m)->by_use, is_finished);
    if (use)
        rw_share_erase_group(m, RW_CONTAINER(use, struct rw_share_group, use));
    return use != NULL;
}

bool rw_share_admit_group(struct rw_machine *m)
{
    return rw_machine_admit_id(m, rw_share_of(m)->groups.n, forget_oldest_group);
}

/* ---- applying ---- */

static int decode_page(const struct rw_share_state_value *value, struct rw_share_page **ret_page)
{
    size_t n = 0;
    int64_t next = 0;
    for (int32_t i = 0; i < value->n_runs; i++) {
        const struct rw_share_state_value_run *run = &value->runs[i];
        if (run->count <= 0 || run->first_offset < next || run->due_ms < 0 || run->failures < 0 ||
            __builtin_add_overflow(run->first_offset, run->count, &next))
            return RW_E_CORRUPT;
        n += (size_t)run->count;
    }
    if (n == 0 || n > RW_SHARE_PAGE_MAX)
        return RW_E_CORRUPT;
    struct rw_share_page *page = rw_alloc(sizeof(*page) + n * sizeof(*page->entries));
    if (!page)
        return RW_E_NOMEM;
    *page = (struct rw_share_page){.first_due_ms = INT64_MAX};
    for (const struct rw_share_state_value_run *run = value->runs; page->n < n; run++) {
        for (int i = 0; i < run->count; i++)
            page->entries[page->n++] =
                (struct rw_share_entry){run->first_offset + i, run->due_ms, run->record_bytes,
                                        run->failures,         run->dead,   false};
        if (run->dead)
            page->n_dead += (size_t)run->count;
        else if (run->due_ms < page->first_due_ms)
            page->first_due_ms = run->due_ms;
    }
    *ret_page = page;
    return RW_OK;
}

static int grow_slots(struct rw_share_queue *q, size_t n)
{
    int32_t *order = rw_realloc_array(q->order, n, sizeof(*order));
    if (order)
        q->order = order;
    struct rw_share_page **slots = order ? rw_realloc_array(q->slots, n, sizeof(*slots)) : NULL;
    if (!slots)
        return RW_E_NOMEM;
    for (q->slots = slots; q->n_slots < n; q->n_slots++)
        slots[q->n_slots] = NULL;
    return RW_OK;
}

static int apply_page(struct rw_share_queue *q, int32_t slot,
                      const struct rw_share_state_value *value)
{
    struct rw_share_page *page = NULL;
    if (slot < 0 || slot > RW_SHARE_ENTRIES_MAX + RW_SHARE_SCAN_MAX)
        return RW_E_CORRUPT;
    int rc = (size_t)slot < q->n_slots ? RW_OK : grow_slots(q, (size_t)slot * 2 + 1);
    if (!rc && value)
        rc = decode_page(value, &page);
    if (rc)
        return rc;
    struct rw_share_page *old = q->slots[slot];
    if (old) {
        q->n_entries -= old->n;
        q->n_dead -= old->n_dead;
    }
    if (page) {
        page->slot = slot;
        q->n_entries += page->n;
        q->n_dead += page->n_dead;
    }
    q->is_sorted &= old && page;
    q->slots[slot] = page;
    rw_free(old);
    RW_ASSERT(q->n_dead <= q->n_entries && q->n_entries <= q->n_slots * RW_SHARE_PAGE_MAX);
    return RW_OK;
}

static int apply_tombstone(struct rw_machine *m, int type, const struct rw_share_state_key *key)
{
    struct rw_share_group *g = rw_share_find_group(m, key->group);
    struct rw_share_queue *q =
        rw_share_find_queue(m, g, (struct rw_share_id){key->topic_id, key->partition});
    if (type == RECORD_GROUP && g)
        free_group(m, g);
    else if (type == RECORD_POSITION && q)
        free_queue(m, q);
    else if (q)
        return apply_page(q, key->slot, NULL);
    return RW_OK;
}

static int apply_record(struct rw_machine *m, const struct rw_machine_record *r)
{
    struct rw_share_state_key key;
    struct rw_share_state_value value;
    const int type = r->key.n >= 2 ? rw_load_be16(r->key.p) : 0;
    if (type <= RW_SHARE_KAFKA_UPDATE || type == RW_SHARE_RECEIPT)
        return rw_share_apply_takeover(m, type, r);
    if (type < RECORD_GROUP || type > RECORD_PAGE)
        return RW_OK;
    int rc = rw_group_decode(&rw_share_state_key_desc, r->key, NULL, &key);
    if (rc || !r->value.p)
        return rc ? rc : apply_tombstone(m, type, &key);
    rc = rw_group_decode(&rw_share_state_value_desc, r->value, &m->scratch, &value);
    if (rc)
        return rc;
    struct rw_share_group *g = ensure_group(m, key.group);
    if (!g || type == RECORD_GROUP)
        return m->code;
    struct rw_share_queue *q =
        rw_share_ensure_queue(m, g, (struct rw_share_id){key.topic_id, key.partition});
    if (!q)
        return m->code;
    if (type == RECORD_PAGE)
        return apply_page(q, key.slot, &value);
    q->next = value.next_offset;
    return RW_OK;
}

/* ---- following the metadata ---- */

void rw_share_adopt_topic(struct rw_machine *m, struct rw_share_group *g,
                          const struct rw_meta_topic *t)
{
    /* A partition that is added to a consumed topic starts at 0, whatever share.auto.offset.reset
     * says: records that arrive before the members hear of it must not be skipped. */
    const int64_t next = rw_share_find_queue(m, g, (struct rw_share_id){t->id, 0}) ? 0 : -1;
    for (struct rw_share_id id = {t->id, t->n_partitions - 1};
         id.partition >= 0 && !rw_share_find_queue(m, g, id); id.partition--)
        rw_share_write_position(m, g, id, next);
}

static void review_queues(struct rw_machine *m)
{
    struct rw_share_group *g;
    for (size_t at = 0; (g = rw_map_next(&rw_share_of(m)->groups, &at));)
        for (void *const *item = rw_group_items(m, &g->queues, NULL); *item; item++) {
            struct rw_share_queue *q = *item;
            const struct rw_meta_topic *t = rw_meta_topic_by_id(m->meta, q->id.topic);
            if (t) {
                rw_share_adopt_topic(m, g, t);
                rw_share_follow_settings(m, q);
            } else if (!rw_meta_trashed(m->meta, q->id.topic)) {
                rw_share_erase_queue(m, q);
            }
            rw_machine_may_split(m);
        }
}

static void resume_after_load(struct rw_machine *m)
{
    review_queues(m);
    rw_share_start_takeover(m);
}

static void follow_metadata(struct rw_machine *m, const struct rw_meta_delta *delta)
{
    struct rw_share_group *g;
    (void)delta;
    for (size_t at = 0; (g = rw_map_next(&rw_share_of(m)->groups, &at));) {
        rw_share_close_orphans(m, g);
        rw_machine_may_split(m);
    }
    review_queues(m);
}

const struct rw_machine_type rw_share_machine = {.state_size = sizeof(struct rw_share_state),
                                                 .deinit = free_state,
                                                 .apply = apply_record,
                                                 .loaded = resume_after_load,
                                                 .metadata_changed = follow_metadata};
