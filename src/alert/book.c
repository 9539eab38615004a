/* See book.h. */
#include "alert/book.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/bisect.h"
#include "base/mem.h"
#include "base/text.h"

void rw_book_init(struct rw_book *b, const char *console)
{
    *b = (struct rw_book){.console = console, .stores = true};
    rw_list_init(&b->watches);
}

void rw_book_deinit(struct rw_book *b)
{
    while (b->n_groups > 0)
        rw_book_remove(b, b->groups[b->n_groups - 1]);
    RW_LIST_EACH_SAFE (it, next, &b->watches)
        rw_book_drop_watch(b, RW_CONTAINER(it, struct rw_book_watch, link));
    rw_free(b->groups);
    rw_map_deinit(&b->by_key);
    rw_book_init(b, b->console);
}

struct rw_book_watch *rw_book_after(const struct rw_book *b, const struct rw_book_watch *w)
{
    struct rw_link *next = w ? w->link.next : b->watches.next;
    return next == &b->watches ? NULL : RW_CONTAINER(next, struct rw_book_watch, link);
}

/* ---- keys ---- */

static int compare_keys(const struct rw_alert_key *a, const struct rw_alert_key *b)
{
    int order = rw_text_compare(a->tenant, b->tenant);
    order = order ? order : rw_text_compare(a->space, b->space);
    return order ? order : rw_text_compare(a->group, b->group);
}

static bool copy_text(struct rw_str *text, struct rw_arena *arena)
{
    text->p = rw_arena_cstr(arena, text->n > 0 ? *text : RW_STR_LIT(""));
    return text->p;
}

bool rw_book_copy_key(struct rw_alert_key *key, struct rw_arena *arena)
{
    return copy_text(&key->tenant, arena) && copy_text(&key->space, arena) &&
           copy_text(&key->group, arena) && copy_text(&key->rule, arena);
}

uint64_t rw_book_hash(const struct rw_alert_key *key)
{
    return ((rw_hash_str(key->tenant) * 31 + rw_hash_str(key->space)) * 31 +
            rw_hash_str(key->group)) *
               31 +
           rw_hash_str(key->rule);
}

/* ---- watches ---- */

static bool has_key(const void *item, const void *key)
{
    const struct rw_alert_key *a = &((const struct rw_book_watch *)item)->key, *b = key;
    return compare_keys(a, b) == 0 && rw_str_eq(a->rule, b->rule);
}

struct rw_book_watch *rw_book_watch_of(struct rw_book *b, const struct rw_alert_key *key)
{
    struct rw_book_watch *w = rw_map_get(&b->by_key, rw_book_hash(key), has_key, key);
    if (w)
        return w;
    w = rw_zalloc(sizeof(*w) + (size_t)key->tenant.n + (size_t)key->space.n + (size_t)key->group.n +
                  (size_t)key->rule.n);
    if (!w || rw_map_put(&b->by_key, rw_book_hash(key), w)) {
        rw_free(w);
        return NULL;
    }
    char *at = (char *)(w + 1);
    w->key.tenant = rw_text_move(key->tenant, &at);
    w->key.space = rw_text_move(key->space, &at);
    w->key.group = rw_text_move(key->group, &at);
    w->key.rule = rw_text_move(key->rule, &at);
    w->watch.place.console = b->console;
    rw_list_push(&b->watches, &w->link);
    return w;
}

void rw_book_drop_watch(struct rw_book *b, struct rw_book_watch *w)
{
    rw_map_remove(&b->by_key, rw_book_hash(&w->key), w);
    rw_list_remove(&w->link);
    rw_rule_watch_deinit(&w->watch);
    rw_hashes_deinit(&w->sources);
    rw_hashes_deinit(&w->reach);
    rw_free(w);
}

/* Whatever the order of the labels. */
static uint64_t identity_of(const struct rw_rule *rule)
{
    uint64_t sum = rw_hash_str(rule->name);
    for (size_t i = 0; i < rule->labels.n; i++)
        sum += rw_hash_str(rule->labels.at[i].name) * (rw_hash_str(rule->labels.at[i].value) | 1U);
    return sum;
}

/* Rules that are alike take the identities that follow. */
static struct rw_book_watch *watch_for(struct rw_book *b, struct rw_book_group *g,
                                       const struct rw_rule *rule, uint64_t *identities)
{
    char id[20];
    struct rw_alert_key key = g->key;
    const size_t index = (size_t)(rule - g->rules.rules);
    uint64_t identity = identities[index] = identity_of(rule);
    for (size_t i = 0; i < index; i++)
        identity += identities[i] == identities[index];
    (void)snprintf(id, sizeof(id), "%016" PRIx64, identity);
    key.rule = rw_str(id);
    return rw_book_watch_of(b, &key);
}

static int attach_watches(struct rw_book *b, struct rw_book_group *g)
{
    uint64_t *identities = rw_arena_array(&g->arena, g->rules.n_rules + 1, sizeof(*identities));
    for (size_t i = 0; identities && i < g->rules.n_rules; i++) {
        const struct rw_rule *rule = &g->rules.rules[i];
        if (rule->is_recording)
            continue;
        struct rw_book_watch *w = g->watches[i] = watch_for(b, g, rule, identities);
        if (!w)
            return RW_E_NOMEM;
        const struct rw_rule *was = w->watch.place.rule;
        if (was && (!rw_str_eq(was->expr, rule->expr) || w->watch.err.code))
            w->watch.evaluated_ms = w->watch.retry_ms = w->watch.window_ms = 0;
        if (!w->watch.evaluated_ms)
            w->watch.pause = (struct rw_rule_pause){0};
        w->began_ms = w->watch.probed_ms = 0;
        w->reach_image = 0;
        w->group = g;
        w->watch.place = (struct rw_rule_place){rule, &g->rules, g->key.tenant, b->console};
    }
    return identities ? RW_OK : RW_E_NOMEM;
}

/* ---- groups ---- */

bool rw_book_is_author(const struct rw_book_group *g, const struct rw_principal *who)
{
    return strcmp(rw_principal_name(&g->author), rw_principal_name(who)) == 0;
}

static size_t place_of(const struct rw_book *b, const struct rw_alert_key *key)
{
    return RW_BISECT(i, b->n_groups, compare_keys(&b->groups[i]->key, key) < 0);
}

struct rw_book_group *rw_book_find(const struct rw_book *b, const struct rw_alert_key *key)
{
    const size_t at = place_of(b, key);
    return at < b->n_groups && compare_keys(&b->groups[at]->key, key) == 0 ? b->groups[at] : NULL;
}

static void free_group(struct rw_book_group *g)
{
    rw_arena_deinit(&g->arena);
    rw_hashes_deinit(&g->topics);
    rw_free(g);
}

static bool fill_group(struct rw_book_group *g, const struct rw_alert_value *value)
{
    struct rw_rule_file file = {0};
    void *text = rw_arena_alloc(&g->arena, value->text.n + 1);
    if (!text ||
        !rw_principal_read(value->author, value->groups, value->address, &g->arena, &g->author) ||
        !rw_hashes_add(&g->topics, value->topics, (size_t)value->n_topics) ||
        !rw_book_copy_key(&g->key, &g->arena))
        return false;
    g->text =
        rw_slice(value->text.n ? memcpy(text, value->text.p, value->text.n) : text, value->text.n);
    if (rw_rules_read(g->text, &g->arena, &file, &g->err) == RW_OK && file.n_groups == 1)
        g->rules = file.groups[0];
    g->rules.name = g->key.group;
    g->rules.space = g->key.space;
    g->watches = rw_arena_array(&g->arena, g->rules.n_rules + 1, sizeof(struct rw_book_watch *));
    return g->watches && g->err.code != RW_E_NOMEM;
}

/* It is out of the list already, and its successor has taken the watches that stay. */
static void end_group(struct rw_book *b, struct rw_book_group *g)
{
    for (size_t i = 0; i < g->rules.n_rules; i++) {
        struct rw_book_watch *w = g->watches[i];
        if (w && b->interrupt)
            b->interrupt(w);
        if (!w || w->group != g)
            continue;
        w->group = NULL;
        w->watch.place = (struct rw_rule_place){.console = b->console};
        w->watch.evaluated_ms = w->watch.retry_ms = w->watch.window_ms = w->watch.ended_ms = 0;
        w->watch.err.code = RW_OK;
        w->watch.is_changed = true;
    }
    b->n_rules -= g->rules.n_rules;
    b->bytes -= g->text.n;
    free_group(g);
}

int rw_book_put(struct rw_book *b, const struct rw_alert_key *key,
                const struct rw_alert_value *value)
{
    struct rw_book_group **all =
        rw_array_grow(b->groups, b->n_groups, &b->cap_groups, sizeof(struct rw_book_group *));
    struct rw_book_group *g = all ? rw_zalloc(sizeof(*g)) : NULL;
    if (all)
        b->groups = all;
    if (!g)
        return RW_E_NOMEM;
    g->key = *key;
    rw_arena_init(&g->arena, 0);
    if (!fill_group(g, value)) {
        free_group(g);
        return RW_E_NOMEM;
    }
    struct rw_book_group *old = rw_book_find(b, key);
    const size_t at = place_of(b, key);
    if (!old)
        memmove(all + at + 1, all + at, (b->n_groups++ - at) * sizeof(struct rw_book_group *));
    all[at] = g;
    b->n_rules += g->rules.n_rules;
    b->bytes += g->text.n;
    const int rc = attach_watches(b, g);
    if (old)
        end_group(b, old);
    return rc;
}

void rw_book_remove(struct rw_book *b, struct rw_book_group *g)
{
    const size_t at = place_of(b, &g->key);
    memmove(b->groups + at, b->groups + at + 1,
            (--b->n_groups - at) * sizeof(struct rw_book_group *));
    end_group(b, g);
}
