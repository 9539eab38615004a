/* See groups.h. A list is never shortened, because the missing group may be one that is denied. */
#include "sasl/groups.h"

#include <stdlib.h>
#include "auth/principal.h"
#include "base/buf.h"
#include "base/text.h"
#include "sasl/jwt.h"
#include "sasl/mechanism.h"

bool rw_groups_claim_find(struct rw_str claims, const char *claim, struct rw_json_value *ret_value)
{
    /* The rest of the path is tried whole first: some providers name their claims by URLs. */
    while (!rw_jwt_member(claims, claim, ret_value)) {
        char step[128];
        const size_t n = strcspn(claim, ".");
        if (!claim[n] || n >= sizeof(step))
            return false;
        memcpy(step, claim, n);
        step[n] = 0;
        if (!rw_jwt_member(claims, step, ret_value) || ret_value->kind != RW_JSON_OBJECT)
            return false;
        claims = ret_value->text;
        claim += n + 1;
    }
    return true;
}

/* Microsoft Entra ID sends one of these two when a user has too many groups. */
static bool is_elsewhere(struct rw_str claims, const char *claim)
{
    struct rw_json_value names, source;
    return (rw_jwt_member(claims, "_claim_names", &names) &&
            rw_jwt_member(names.text, claim, &source)) ||
           (strcmp(claim, "groups") == 0 && rw_jwt_member(claims, "hasgroups", &source));
}

struct name_list {
    const char *names[RW_GROUPS_MAX];
    size_t n, bytes;
};

static bool add_name(struct name_list *list, const struct rw_json_value *v, struct rw_arena *arena)
{
    const char *name = rw_jwt_text(v, arena);
    if (name && !*name)
        return true;
    if (!name || !rw_user_name_is_valid(rw_str(name)) || list->n == RW_GROUPS_MAX)
        return false;
    list->names[list->n++] = name;
    list->bytes += strlen(name) + 1;
    return list->bytes <= RW_GROUPS_BYTES_MAX;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Sorted, so that equal sets are equal texts. */
static const char *join_names(struct name_list *list, struct rw_arena *arena)
{
    char *text = rw_arena_alloc(arena, list->bytes), *at = text;
    if (!text)
        return RW_GROUPS_UNKNOWN;
    qsort((void *)list->names, list->n, sizeof(*list->names), compare_names);
    for (size_t i = 0; i < list->n; i++) {
        if (i > 0 && strcmp(list->names[i], list->names[i - 1]) == 0)
            continue;
        (void)rw_text_move(rw_str(list->names[i]), &at);
        *at++ = '\n';
    }
    at[-1] = 0;
    return text;
}

const char *rw_groups_read(struct rw_str claims, const char *claim, struct rw_arena *arena)
{
    struct rw_json_value all, one;
    struct name_list list = {.n = 0};
    if (!claim)
        return NULL;
    if (!rw_groups_claim_find(claims, claim, &all) || all.kind == RW_JSON_NULL)
        return is_elsewhere(claims, claim) ? RW_GROUPS_UNKNOWN : NULL;
    bool is_whole = all.kind == RW_JSON_ARRAY || add_name(&list, &all, arena);
    if (all.kind == RW_JSON_ARRAY) {
        const struct rw_json_scan whole = rw_json_scan(claims, NULL);
        struct rw_json_scan elements = rw_json_inside(&whole, &all);
        while (is_whole && rw_json_next_element(&elements, &one) == RW_OK)
            is_whole = add_name(&list, &one, arena);
    }
    if (!is_whole)
        return RW_GROUPS_UNKNOWN;
    return list.n > 0 ? join_names(&list, arena) : NULL;
}
