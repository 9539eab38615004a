/* See principal.h. */
#include "auth/principal.h"

#include "base/address.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/text.h"

bool rw_principal_is_same(const struct rw_principal *a, const struct rw_principal *b)
{
    return strcmp(rw_principal_name(a), rw_principal_name(b)) == 0 &&
           memcmp(a->ip, b->ip, sizeof(a->ip)) == 0 && rw_str_is(rw_str(a->groups), b->groups);
}

/* ---- copies ---- */

static size_t bytes_of(const char *text)
{
    return text ? strlen(text) + 1 : 0;
}

size_t rw_principal_text_bytes(const struct rw_principal *p)
{
    return bytes_of(p->name) + bytes_of(p->groups);
}

struct rw_principal rw_principal_move(const struct rw_principal *p, char *room)
{
    struct rw_principal copy = *p;
    if (p->name)
        copy.name = memcpy(room, p->name, bytes_of(p->name));
    if (p->groups)
        copy.groups = memcpy(room + bytes_of(p->name), p->groups, bytes_of(p->groups));
    return copy;
}

bool rw_principal_copy(const struct rw_principal *p, struct rw_arena *arena,
                       struct rw_principal *ret_copy)
{
    char *room = rw_arena_alloc(arena, rw_principal_text_bytes(p) + 1);
    if (room)
        *ret_copy = rw_principal_move(p, room);
    return room != NULL;
}

bool rw_principal_read(struct rw_str name, struct rw_str groups, struct rw_slice address,
                       struct rw_arena *arena, struct rw_principal *ret_principal)
{
    struct rw_principal p = {.name = rw_arena_cstr(arena, name),
                             .groups = groups.n > 0 ? rw_arena_cstr(arena, groups) : NULL};
    if ((name.n >= 0 && !p.name) || (groups.n > 0 && !p.groups))
        return false;
    if (address.n == sizeof(p.ip))
        memcpy(p.ip, address.p, sizeof(p.ip));
    *ret_principal = p;
    return true;
}

/* ---- in words ---- */

const char *rw_principal_problem(struct rw_str principal)
{
    if (!rw_text_skip(&principal, RW_USER_PREFIX) && !rw_text_skip(&principal, RW_GROUP_PREFIX))
        return "unknown principal type: write User:NAME or Group:NAME, also if the name contains a "
               "colon";
    return principal.n > 0 ? NULL : "the principal has no name after its type";
}

void rw_principal_print_groups(const struct rw_principal *p, struct rw_buf *out)
{
    struct rw_str rest = rw_str(p->groups);
    if (rw_str_is(rest, RW_GROUPS_UNKNOWN))
        rest = RW_STR_LIT("(unknown)");
    while (rest.n > 0) {
        const struct rw_str group = rw_text_cut(&rest, '\n');
        rw_buf_printf(out, "%.*s%s", group.n, group.p, rest.n > 0 ? ", " : "");
    }
}

void rw_principal_print_address(const struct rw_principal *p, struct rw_buf *out)
{
    struct rw_address a;
    memcpy(a.bytes, p->ip, sizeof(a.bytes));
    if (rw_address_is_ipv4(&a)) {
        rw_buf_printf(out, "%d.%d.%d.%d", p->ip[12], p->ip[13], p->ip[14], p->ip[15]);
        return;
    }
    for (int i = 0; i < RW_ADDRESS_BYTES; i += 2)
        rw_buf_printf(out, "%s%x", i ? ":" : "", (unsigned)(p->ip[i] << 8 | p->ip[i + 1]));
}
