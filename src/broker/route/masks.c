/* Compiled masks are kept by the text of their settings, so none can be out of date. They go
 * when the topic that they were compiled for is deleted or changed; another with the same text
 * then compiles them again. */
#include "broker/route/masks.h"

#include "base/assert.h"
#include "base/mem.h"
#include "batch/dead_letter.h"
#include "broker/metadata/view.h"
#include "broker/route/routes_private.h"
#include "meta/guards.h"
#include "meta/masking.h"

enum { KEPT_MAX = 256 };

/* The fields, a NUL, and the patterns. */
struct kept {
    struct rw_buf text;
    struct rw_masks *masks;
    struct rw_uuid topic_id;
};

static struct rw_str text_of(const struct rw_buf *b)
{
    return (struct rw_str){(const char *)b->p, (int32_t)b->n};
}

static bool has_text(const void *item, const void *text)
{
    return rw_str_eq(text_of(&((const struct kept *)item)->text), text_of(text));
}

static void free_kept(struct kept *k)
{
    rw_masks_release(k->masks);
    rw_buf_deinit(&k->text);
    rw_free(k);
}

void rw_routes_forget_masks(struct rw_routes *r)
{
    struct kept *k;
    for (size_t at = 0; (k = rw_map_next(&r->masks, &at));)
        free_kept(k);
    rw_map_deinit(&r->masks);
}

static void forget_masks_of(struct rw_routes *r, struct rw_uuid topic_id)
{
    struct kept *k;
    for (size_t at = 0; (k = rw_map_next(&r->masks, &at));)
        if (rw_uuid_eq(k->topic_id, topic_id)) {
            rw_map_remove(&r->masks, rw_hash_str(text_of(&k->text)), k);
            free_kept(k);
            at = 0; /* a removal moves other items */
        }
}

void rw_masks_metadata_changed(struct rw_shard *s, const struct rw_meta_delta *delta)
{
    for (size_t i = 0; s->routes && i < delta->n; i++) {
        const struct rw_meta_change *c = &delta->changes[i];
        if (c->kind == RW_META_TOPIC_REMOVED || c->kind == RW_META_TOPIC_CONFIGURED)
            forget_masks_of(s->routes, c->topic_id);
    }
}

/* Takes the text, if there is memory. */
static void keep(struct rw_routes *r, struct rw_uuid topic_id, struct rw_buf *text,
                 struct rw_masks *masks)
{
    struct kept *k = rw_alloc(sizeof(*k));
    if (r->masks.n == KEPT_MAX)
        rw_routes_forget_masks(r);
    if (!k || rw_map_put(&r->masks, rw_hash_str(text_of(text)), k)) {
        rw_free(k);
        return;
    }
    *k = (struct kept){*text, rw_masks_hold(masks), topic_id};
    *text = (struct rw_buf){0};
}

static int find_or_compile(struct rw_routes *r, struct rw_uuid topic_id, struct rw_buf *text,
                           size_t fields_end, struct rw_masks **ret_masks)
{
    const struct rw_str all = text_of(text), fields = {all.p, (int32_t)fields_end};
    const struct kept *k = r ? rw_map_get(&r->masks, rw_hash_str(all), has_text, text) : NULL;
    if (k) {
        *ret_masks = rw_masks_hold(k->masks);
        return RW_OK;
    }
    const int rc = rw_masks_new(fields, (struct rw_str){all.p + fields.n + 1, all.n - fields.n - 1},
                                ret_masks, NULL);
    if (rc == RW_OK && r)
        keep(r, topic_id, text, *ret_masks);
    return rc;
}

static void add_setting(struct rw_buf *text, const struct rw_meta_topic *t, const char *key,
                        uint8_t separator)
{
    for (size_t i = 0; t && i < t->n_configs; i++)
        if (rw_str_is(t->configs[i].name, key) && t->configs[i].value.n > 0) {
            rw_buf_add(text, t->configs[i].value.p, (size_t)t->configs[i].value.n);
            rw_buf_add_u8(text, separator);
        }
}

/* Producers send there what the topic has refused, as it was. NULL: it is no such topic. */
static const struct rw_meta_topic *origin_of_letters(const struct rw_shard *s, const char *name)
{
    const int32_t n = (int32_t)strlen(name) - (int32_t)strlen(RW_DLQ_SUFFIX);
    return n > 0 && strcmp(name + n, RW_DLQ_SUFFIX) == 0
               ? rw_meta_topic(&s->view->meta, (struct rw_str){name, n})
               : NULL;
}

int rw_routed_masks(struct rw_shard *s, const struct rw_meta_topic *named,
                    const struct rw_meta_topic *t, struct rw_masks **ret_masks)
{
    const struct rw_meta_topic *const all[] = {t, origin_of_letters(s, t->name), named,
                                               named ? origin_of_letters(s, named->name) : NULL};
    struct rw_buf text = {0};
    bool has_masks = false;
    for (size_t i = 0; i < RW_COUNT(all); i++)
        has_masks |= all[i] && rw_topic_has_guard(all[i], &rw_guards[RW_GUARD_MASKS]);
    if (!has_masks) {
        *ret_masks = NULL;
        return RW_OK;
    }
    for (size_t i = 0; i < RW_COUNT(all); i++)
        add_setting(&text, all[i], RW_MASK_FIELDS_KEY, ',');
    const size_t fields_end = text.n;
    rw_buf_add_u8(&text, 0);
    for (size_t i = 0; i < RW_COUNT(all); i++)
        add_setting(&text, all[i], RW_MASK_PATTERNS_KEY, '\n');
    const int rc =
        text.failed ? RW_E_NOMEM : find_or_compile(s->routes, t->id, &text, fields_end, ret_masks);
    rw_buf_deinit(&text);
    return rc;
}

int rw_topic_masks(struct rw_shard *s, const struct rw_meta_topic *t, struct rw_masks **ret_masks)
{
    return rw_routed_masks(s, NULL, t, ret_masks);
}
