/* See typed.h. */
#include "auth/typed.h"

#include <math.h>
#include <stdlib.h>
#include "auth/principal.h"
#include "base/units.h"

#define BLANK_EDGE "a name begins or ends with a space, which is part of the name"
#define INNER_STAR "the * in its name is a literal character, not a wildcard"

static bool has_blank_edge(struct rw_str name)
{
    return name.n > 0 &&
           (rw_text_is_among(name.p[0], " \t") || rw_text_is_among(name.p[name.n - 1], " \t"));
}

static bool has_star(struct rw_str name)
{
    return name.n > 0 && memchr(name.p, '*', (size_t)name.n);
}

/* ---- ACLs ---- */

struct rw_acl rw_acl_typed_resource(int8_t resource, struct rw_str name, bool has_patterns)
{
    const bool is_prefix = has_patterns && name.n > 1 && name.p[name.n - 1] == '*';
    return (struct rw_acl){.resource = resource,
                           .pattern = is_prefix ? RW_ACL_PREFIXED : RW_ACL_LITERAL,
                           .name = {name.p, name.n - is_prefix}};
}

struct rw_str rw_acl_typed_principal(struct rw_arena *arena, const char *user)
{
    const char *after = user;
    while (rw_text_is_letter(*after))
        after++;
    return rw_str(*after == ':' ? user : rw_arena_printf(arena, RW_USER_PREFIX "%s", user));
}

const char *rw_acl_doubt(const struct rw_acl *acl)
{
    struct rw_acl_hosts hosts;
    struct rw_str who = acl->principal;
    const bool is_every = acl->pattern == RW_ACL_LITERAL && rw_str_is(acl->name, "*");
    (void)rw_text_cut(&who, ':');
    if (has_blank_edge(acl->name) || has_blank_edge(who))
        return BLANK_EDGE;
    if (!is_every && has_star(acl->name))
        return INNER_STAR;
    if (!rw_acl_hosts(acl->host, &hosts))
        return "its host is not an IP address, and host names are not resolved";
    if (who.n > 1 && has_star(who))
        return "the * in its principal is a literal character, not a wildcard";
    return rw_principal_problem(acl->principal);
}

/* ---- quotas ---- */

struct rw_str rw_quota_typed_name(struct rw_str name)
{
    return rw_str_is(name, RW_QUOTA_DEFAULT) ? RW_STR_NULL : name;
}

const char *rw_quota_doubt(int part, struct rw_str name)
{
    if (has_blank_edge(name))
        return BLANK_EDGE;
    if (has_star(name))
        return INNER_STAR;
    if (part == RW_QUOTA_USER &&
        (rw_text_begins(name, RW_USER_PREFIX) || rw_text_begins(name, "user:") ||
         rw_text_begins(name, RW_GROUP_PREFIX)))
        return "a quota names a user without a type such as " RW_USER_PREFIX;
    return NULL;
}

bool rw_quota_typed_rate(int key, const char *text, double *ret_value)
{
    int64_t bytes;
    char *end;
    if ((key == RW_QUOTA_PRODUCE || key == RW_QUOTA_FETCH) &&
        rw_units_parse_bytes(rw_str(text), &bytes)) {
        *ret_value = (double)bytes;
        return bytes > 0;
    }
    *ret_value = strtod(text, &end);
    return !*end && *ret_value > 0 && isfinite(*ret_value);
}
