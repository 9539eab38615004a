/*
 * Kafka's config providers: ${NAME:PATH:KEY} anywhere in a value stands for a key of a properties
 * file, a file of a folder, or a variable of the environment.
 *
 * A value with a placeholder waits until all sources are read, since config.providers may come
 * after it. Values that are set while the broker runs never come here: whoever may change settings
 * must not read the machine's files that way.
 */
#include <stdio.h>
#include "base/assert.h"
#include "base/properties.h"
#include "broker/config/config_private.h"
#include "sasl/mechanism.h"

#define PREFIX "config.providers."

/* A value that waits, or a setting of a provider. The latest first. */
struct rw_config_raw {
    struct rw_config_raw *next;
    const char *name, *value, *origin;
};

struct placeholder {
    const char *provider, *path, *key;
};

void rw_config_provide(struct rw_config *c, struct rw_vfs *vfs, char *const *environment)
{
    c->vfs = vfs;
    c->environment = environment;
}

bool rw_config_is_providers(struct rw_str name)
{
    return rw_sasl_skip(&name, PREFIX);
}

int rw_config_keep_raw(struct rw_config *c, struct rw_str name, struct rw_str value,
                       const char *origin)
{
    struct rw_config_raw *r = rw_arena_alloc(&c->arena, sizeof(*r));
    if (!r)
        return RW_E_NOMEM;
    *r = (struct rw_config_raw){c->raw, rw_arena_cstr(&c->arena, name),
                                rw_arena_cstr(&c->arena, value), origin};
    if (!r->name || !r->value)
        return RW_E_NOMEM;
    c->raw = r;
    return RW_OK;
}

void rw_config_drop_raw(struct rw_config *c, struct rw_str name)
{
    for (struct rw_config_raw **at = &c->raw; *at; at = &(*at)->next)
        if (rw_str_is(name, (*at)->name)) {
            *at = (*at)->next;
            return;
        }
}

static const char *setting_of(const struct rw_config *c, const char *provider, const char *key)
{
    char name[256];
    snprintf(name, sizeof(name), PREFIX "%s.%s", provider, key);
    for (const struct rw_config_raw *r = c->raw; r; r = r->next)
        if (strcmp(r->name, name) == 0)
            return r->value;
    return NULL;
}

static bool is_listed(const struct rw_config *c, struct rw_str provider)
{
    for (struct rw_str rest = rw_str(rw_config_text(c, "config.providers")); rest.n > 0;)
        if (rw_str_eq(rw_sasl_cut(&rest, ','), provider))
            return true;
    return false;
}

/* ---- the three providers ---- */

static bool is_allowed(const struct rw_config *c, const char *provider, const char *path)
{
    struct rw_str rest = rw_str(setting_of(c, provider, "param.allowed.paths"));
    if (rest.n <= 0)
        return true;
    while (rest.n > 0 && !strstr(path, "/../")) {
        while (rw_sasl_skip(&rest, " "))
            continue;
        const struct rw_str top = rw_sasl_cut(&rest, ',');
        if (top.n > 0 && strncmp(path, top.p, (size_t)top.n) == 0 &&
            (top.p[top.n - 1] == '/' || path[top.n] == '/' || !path[top.n]))
            return true;
    }
    return false;
}

static int read_allowed(const struct rw_config *c, const char *provider, const char *path,
                        struct rw_buf *out, struct rw_err *ret_err)
{
    return is_allowed(c, provider, path)
               ? rw_config_read_file(c->vfs, path, out, ret_err)
               : rw_err_set(ret_err, RW_E_INVAL, "%s is not in " PREFIX "%s.param.allowed.paths",
                            path, provider);
}

struct wanted {
    const char *key;
    struct rw_buf *value;
    bool is_found;
};

static int take_if_wanted(void *arg, const struct rw_property *p)
{
    struct wanted *w = arg;
    if (rw_str_is(p->key, w->key)) {
        w->is_found = true;
        rw_buf_clear(w->value);
        rw_buf_add(w->value, p->value.p, (size_t)p->value.n);
    }
    return RW_OK;
}

static int from_file(struct rw_config *c, const struct placeholder *p, struct rw_buf *value,
                     struct rw_err *ret_err)
{
    struct rw_buf text = {0};
    struct wanted w = {p->key, value, false};
    struct rw_err syntax = {0};
    int rc = read_allowed(c, p->provider, p->path, &text, ret_err);
    if (rc == RW_OK && rw_properties_parse(rw_slice(text.p, text.n), take_if_wanted, &w, &syntax))
        rc = rw_err_set(ret_err, RW_E_INVAL, "%s, %s", p->path, syntax.text);
    if (rc == RW_OK && !w.is_found)
        rc = rw_err_set(ret_err, RW_E_INVAL, "%s has no key %s", p->path, p->key);
    rw_buf_deinit(&text);
    return rc;
}

/* Without the line end that an editor or echo has added: no password is meant to have it. */
static int from_folder(struct rw_config *c, const struct placeholder *p, struct rw_buf *value,
                       struct rw_err *ret_err)
{
    const char *path = rw_arena_printf(&c->arena, "%s/%s", p->path, p->key);
    const int rc = path ? read_allowed(c, p->provider, path, value, ret_err)
                        : rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    while (value->n > 0 && (value->p[value->n - 1] == '\n' || value->p[value->n - 1] == '\r'))
        value->n--;
    return rc;
}

static int from_environment(struct rw_config *c, const struct placeholder *p, struct rw_buf *value,
                            struct rw_err *ret_err)
{
    for (size_t i = 0; c->environment && c->environment[i]; i++) {
        struct rw_str variable = rw_str(c->environment[i]);
        if (rw_sasl_skip(&variable, p->key) && rw_sasl_skip(&variable, "=")) {
            rw_buf_add_str(value, variable.p);
            return RW_OK;
        }
    }
    return rw_err_set(ret_err, RW_E_INVAL, "the environment has no variable %s", p->key);
}

static int look_up(struct rw_config *c, const struct placeholder *p, struct rw_buf *value,
                   struct rw_err *ret_err)
{
    static const struct {
        const char *class;
        int (*get)(struct rw_config *, const struct placeholder *, struct rw_buf *,
                   struct rw_err *);
    } providers[] = {{"FileConfigProvider", from_file},
                     {"DirectoryConfigProvider", from_folder},
                     {"EnvVarConfigProvider", from_environment}};
    const char *class = setting_of(c, p->provider, "class");
    const char *dot = class ? strrchr(class, '.') : NULL;
    for (size_t i = 0; class && i < RW_COUNT(providers); i++)
        if (strcmp(dot ? dot + 1 : class, providers[i].class) == 0)
            return providers[i].get(c, p, value, ret_err);
    return rw_err_set(ret_err, RW_E_INVAL,
                      PREFIX "%s.class must be Kafka's FileConfigProvider, "
                             "DirectoryConfigProvider or EnvVarConfigProvider",
                      p->provider);
}

/* ---- values ---- */

/* inside: "PATH:KEY" or "KEY". */
static int expand_one(struct rw_config *c, struct rw_str provider, struct rw_str inside,
                      struct rw_buf *out, struct rw_err *ret_err)
{
    const struct rw_str first = rw_sasl_cut(&inside, ':');
    const struct placeholder p = {rw_arena_cstr(&c->arena, provider),
                                  inside.n < 0 ? "" : rw_arena_cstr(&c->arena, first),
                                  rw_arena_cstr(&c->arena, inside.n < 0 ? first : inside)};
    struct rw_buf value = {0};
    const int rc = p.provider && p.path && p.key ? look_up(c, &p, &value, ret_err)
                                                 : rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    rw_buf_add(out, value.p, value.n);
    out->failed |= value.failed;
    rw_buf_deinit(&value);
    return rc;
}

/* RW_E_NOT_FOUND: no provider is meant by it. */
static int expand(struct rw_config *c, const char *text, struct rw_buf *out, struct rw_err *ret_err)
{
    bool has_any = false;
    for (const char *open, *close; (open = strstr(text, "${")) && (close = strchr(open, '}'));
         text = close + 1) {
        struct rw_str inside = {open + 2, (int32_t)(close - open - 2)};
        const struct rw_str provider = rw_sasl_cut(&inside, ':');
        if (inside.n >= 0 && !is_listed(c, provider))
            return RW_E_NOT_FOUND;
        rw_buf_add(out, text, (size_t)((inside.n < 0 ? close + 1 : open) - text));
        if (inside.n >= 0 && expand_one(c, provider, inside, out, ret_err))
            return RW_E_INVAL;
        has_any |= inside.n >= 0;
    }
    rw_buf_add_str(out, text);
    return has_any ? RW_OK : RW_E_NOT_FOUND;
}

static int resolve_one(struct rw_config *c, const struct rw_config_raw *r, struct rw_err *ret_err)
{
    struct rw_buf value = {0};
    struct rw_err why;
    int rc = expand(c, r->value, &value, &why);
    const struct rw_str text = rw_str(rc ? r->value : rw_buf_cstr(&value));
    if (value.failed)
        rc = rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    else if (rc == RW_E_INVAL)
        rc = rw_config_mistaken(
            c, rw_err_set(ret_err, rc, "%s: %s: %s", r->origin, r->name, why.text), ret_err);
    else
        rc = rw_config_take(c, rw_str(r->name), text, r->origin, rc == RW_OK, ret_err);
    rw_buf_deinit(&value);
    return rc;
}

int rw_config_resolve(struct rw_config *c, struct rw_err *ret_err)
{
    struct rw_config_raw *oldest = NULL;
    int rc = RW_OK;
    for (struct rw_config_raw *r; (r = c->raw); oldest = r) {
        c->raw = r->next;
        r->next = oldest;
    }
    c->raw = oldest;
    for (const struct rw_config_raw *r = oldest; r && rc == RW_OK; r = r->next)
        if (!rw_config_is_providers(rw_str(r->name)))
            rc = resolve_one(c, r, ret_err);
    return rc;
}
