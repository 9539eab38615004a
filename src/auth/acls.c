/* Keeps a set of ACLs: see acls.h. What they mean is in rights.c. */
#include "auth/acls.h"

#include <stdlib.h>
#include "base/assert.h"
#include "base/bisect.h"
#include "base/mem.h"

static uint64_t hash_of_list(const struct rw_acl *a)
{
    return rw_hash_str(a->name) + (uint64_t)(a->resource * 8 + a->pattern) * 0x9e3779b97f4a7c15u;
}

static uint64_t hash_of_id(struct rw_uuid id)
{
    return rw_hash(id.b, sizeof(id.b));
}

static bool is_list_of(const void *item, const void *key)
{
    const struct rw_acl *a = &((const struct rw_acl_list *)item)->entries[0]->acl, *b = key;
    return a->resource == b->resource && a->pattern == b->pattern && rw_str_eq(a->name, b->name);
}

static bool has_id(const void *item, const void *key)
{
    return rw_uuid_eq(((const struct rw_acl_entry *)item)->id, *(const struct rw_uuid *)key);
}

static struct rw_acl_list *list_of(const struct rw_acls *set, const struct rw_acl *acl)
{
    return rw_map_get(&set->lists, hash_of_list(acl), is_list_of, acl);
}

/* Where it is, or belongs. */
static size_t place_in(const struct rw_acl_list *list, const struct rw_acl *acl)
{
    return RW_BISECT(i, list->n, rw_acl_compare(&list->entries[i]->acl, acl) < 0);
}

static void list_free(struct rw_acl_list *list)
{
    if (list)
        rw_free(list->entries);
    rw_free(list);
}

void rw_acls_deinit(struct rw_acls *set)
{
    void *item;
    for (size_t at = 0; (item = rw_map_next(&set->lists, &at));)
        list_free(item);
    for (size_t at = 0; (item = rw_map_next(&set->by_id, &at));)
        rw_free(item);
    rw_map_deinit(&set->lists);
    rw_map_deinit(&set->by_id);
    rw_free(set->lengths);
    *set = (struct rw_acls){0};
}

/* ---- change ---- */

/* A list has come or gone. There is room for one more length. */
static void count_length(struct rw_acls *set, const struct rw_acl *acl, bool has_come)
{
    if (acl->pattern != RW_ACL_PREFIXED)
        return;
    size_t i = 0;
    while (i < set->n_lengths && set->lengths[i].length < acl->name.n)
        i++;
    struct rw_acl_length *l = &set->lengths[i];
    if (i == set->n_lengths || l->length != acl->name.n) {
        memmove(l + 1, l, (set->n_lengths++ - i) * sizeof(*l));
        *l = (struct rw_acl_length){acl->name.n, 0};
    }
    if (has_come)
        l->n_lists++;
    else if (--l->n_lists == 0)
        memmove(l, l + 1, (--set->n_lengths - i) * sizeof(*l));
}

static struct rw_acl_entry *entry_new(struct rw_uuid id, const struct rw_acl *acl)
{
    struct rw_acl_entry *e =
        rw_alloc(sizeof(*e) + (size_t)acl->name.n + (size_t)acl->principal.n + (size_t)acl->host.n);
    if (!e)
        return NULL;
    char *at = (char *)(e + 1);
    *e = (struct rw_acl_entry){.acl = *acl, .id = id};
    e->acl.name = rw_text_move(acl->name, &at);
    e->acl.principal = rw_text_move(acl->principal, &at);
    e->acl.host = rw_text_move(acl->host, &at);
    (void)rw_acl_hosts(acl->host, &e->hosts);
    return e;
}

static bool has_room(struct rw_acls *set, struct rw_acl_list *list)
{
    void *entries = rw_array_grow(list->entries, list->n, &list->cap, sizeof(void *));
    if (entries)
        list->entries = entries;
    void *lengths =
        rw_array_grow(set->lengths, set->n_lengths, &set->cap_lengths, sizeof(*set->lengths));
    if (lengths)
        set->lengths = lengths;
    return entries && lengths && !rw_map_reserve(&set->by_id) && !rw_map_reserve(&set->lists);
}

int rw_acls_add(struct rw_acls *set, struct rw_uuid id, const struct rw_acl *acl)
{
    if (rw_map_get(&set->by_id, hash_of_id(id), has_id, &id))
        return RW_OK;
    struct rw_acl_list *list = list_of(set, acl), *fresh = NULL;
    if (!list)
        list = fresh = rw_zalloc(sizeof(*list));
    struct rw_acl_entry *e = list && has_room(set, list) ? entry_new(id, acl) : NULL;
    if (!e) {
        list_free(fresh);
        return RW_E_NOMEM;
    }
    const size_t i = place_in(list, acl);
    memmove(&list->entries[i + 1], &list->entries[i], (list->n++ - i) * sizeof(void *));
    list->entries[i] = e;
    int rc = rw_map_put(&set->by_id, hash_of_id(id), e);
    if (fresh) {
        rc |= rw_map_put(&set->lists, hash_of_list(acl), fresh);
        count_length(set, acl, true);
    }
    RW_ASSERT(rc == RW_OK); /* reserved above */
    return RW_OK;
}

void rw_acls_remove(struct rw_acls *set, struct rw_uuid id)
{
    struct rw_acl_entry *e = rw_map_get(&set->by_id, hash_of_id(id), has_id, &id);
    if (!e)
        return;
    struct rw_acl_list *list = list_of(set, &e->acl);
    size_t i = place_in(list, &e->acl);
    while (list->entries[i] != e) /* the same ACL under another id */
        i++;
    memmove(&list->entries[i], &list->entries[i + 1], (--list->n - i) * sizeof(void *));
    if (list->n == 0) {
        rw_map_remove(&set->lists, hash_of_list(&e->acl), list);
        count_length(set, &e->acl, false);
        list_free(list);
    }
    rw_map_remove(&set->by_id, hash_of_id(id), e);
    rw_free(e);
}

/* ---- look-ups ---- */

const struct rw_acl_list *rw_acls_of(const struct rw_acls *set, int resource, int pattern,
                                     struct rw_str name)
{
    const struct rw_acl key = {
        .resource = (int8_t)resource, .pattern = (int8_t)pattern, .name = name};
    return list_of(set, &key);
}

bool rw_acls_has(const struct rw_acls *set, const struct rw_acl *acl)
{
    const struct rw_acl_list *list = list_of(set, acl);
    const size_t i = list ? place_in(list, acl) : 0;
    return list && i < list->n && rw_acl_compare(&list->entries[i]->acl, acl) == 0;
}

static int by_acl(const void *a, const void *b)
{
    const struct rw_acl_entry *const *x = a, *const *y = b;
    const int order = rw_acl_compare(&(*x)->acl, &(*y)->acl);
    return order ? order : memcmp((*x)->id.b, (*y)->id.b, sizeof((*x)->id.b));
}

/* Counts them, and stores them unless `found` is NULL. A filter that names its list looks at no
 * other: tools delete thousands of ACLs by as many such filters. */
static size_t collect_passing(const struct rw_acls *set, const struct rw_acl *filter,
                              const struct rw_acl_entry **found)
{
    const bool names_list =
        filter->resource != RW_ACL_ANY && filter->pattern >= RW_ACL_LITERAL && filter->name.n >= 0;
    size_t n = 0, at = 0;
    const struct rw_acl_list *list =
        names_list ? list_of(set, filter) : rw_map_next(&set->lists, &at);
    for (; list; list = names_list ? NULL : rw_map_next(&set->lists, &at))
        for (size_t i = 0; i < list->n; i++) {
            if (!rw_acl_passes(&list->entries[i]->acl, filter))
                continue;
            if (found)
                found[n] = list->entries[i];
            n++;
        }
    return n;
}

const struct rw_acl_entry **rw_acls_select(const struct rw_acls *set, const struct rw_acl *filter,
                                           struct rw_arena *arena, size_t *ret_n)
{
    const struct rw_acl_entry **found =
        rw_arena_array(arena, collect_passing(set, filter, NULL) + 1, sizeof(void *));
    if (!found)
        return NULL;
    *ret_n = collect_passing(set, filter, found);
    qsort(found, *ret_n, sizeof(void *), by_acl);
    return found;
}
