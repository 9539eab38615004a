/* The stored names of Rollway's own keys of topics and groups. */
#include "meta/own_keys.h"

#include "base/text.h"
#include "meta/validation.h"

#define OF_TOPIC  "@topic:"
#define OF_GROUP  "@group:"
#define MARK_SIZE 7 /* of both */

bool rw_key_is_own(struct rw_str key)
{
    return rw_text_begins(key, "rollway.") || rw_key_is_validation(key);
}

struct rw_str rw_own_key_name(const struct rw_own_key *own, struct rw_arena *arena)
{
    char id[RW_UUID_TEXT_SIZE];
    rw_uuid_format(own->topic_id, id);
    const struct rw_str owner = own->group.n >= 0 ? own->group : rw_str(id);
    const struct rw_str parts[] = {own->key, rw_str(own->group.n >= 0 ? OF_GROUP : OF_TOPIC),
                                   owner};
    char *p = rw_arena_alloc(arena, (size_t)own->key.n + MARK_SIZE + (size_t)owner.n);
    if (!p)
        return RW_STR_NULL;
    int32_t n = 0;
    for (int i = 0; i < 3; n += parts[i++].n)
        if (parts[i].n > 0)
            memcpy(p + n, parts[i].p, (size_t)parts[i].n);
    return (struct rw_str){p, n};
}

bool rw_own_key_parse(struct rw_str name, struct rw_own_key *ret_own)
{
    const char *mark = name.n > 0 ? memchr(name.p, '@', (size_t)name.n) : NULL;
    if (!mark)
        return false;
    struct rw_own_key own = {.key = {name.p, (int32_t)(mark - name.p)}, .group = RW_STR_NULL};
    const struct rw_str rest = {mark, name.n - own.key.n};
    if (!rw_key_is_own(own.key) || rest.n <= MARK_SIZE)
        return false;
    const struct rw_str owner = {mark + MARK_SIZE, rest.n - MARK_SIZE};
    if (rw_text_begins(rest, OF_GROUP))
        own.group = owner;
    else if (!rw_text_begins(rest, OF_TOPIC) || !rw_uuid_parse(owner, &own.topic_id))
        return false;
    *ret_own = own;
    return true;
}
