/* See providers.h. What a provider gives is not looked through for placeholders again. */
#include "sasl/providers.h"

#include <stdio.h>
#include "base/assert.h"
#include "base/properties.h"
#include "base/trim.h"
#include "sasl/mechanism.h"

#define PREFIX "config.providers."

struct placeholder {
    const struct rw_providers *providers;
    char name[64], path[4096], key[256];
};

static const char *setting_of(const struct placeholder *p, const char *key)
{
    char name[256];
    snprintf(name, sizeof(name), PREFIX "%s.%s", p->name, key);
    return rw_setting(p->providers->settings, name);
}

/* The next of a list with commas, without blanks around it. */
static struct rw_str next_item(struct rw_str *rest)
{
    return rw_trim(rw_text_cut(rest, ','), " ");
}

static bool is_listed(const struct rw_providers *p, struct rw_str name)
{
    for (struct rw_str rest = rw_str(rw_setting(p->settings, "config.providers")); rest.n > 0;)
        if (rw_str_eq(next_item(&rest), name))
            return true;
    return false;
}

/* ---- the three providers ---- */

static bool is_allowed(const struct placeholder *p, const char *path)
{
    struct rw_str rest = rw_str(setting_of(p, "param.allowed.paths"));
    if (rest.n <= 0)
        return true;
    while (rest.n > 0 && !strstr(path, "/../")) {
        const struct rw_str top = next_item(&rest);
        if (top.n > 0 && strncmp(path, top.p, (size_t)top.n) == 0 &&
            (top.p[top.n - 1] == '/' || path[top.n] == '/' || !path[top.n]))
            return true;
    }
    return false;
}

static int read_allowed(const struct placeholder *p, const char *path, struct rw_buf *out,
                        struct rw_err *ret_err)
{
    return is_allowed(p, path)
               ? p->providers->read_file(p->providers->arg, path, out, ret_err)
               : rw_err_set(ret_err, RW_E_INVAL, "%s is not in " PREFIX "%s.param.allowed.paths",
                            path, p->name);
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

static int from_file(const struct placeholder *p, struct rw_buf *value, struct rw_err *ret_err)
{
    struct rw_buf text = {0};
    struct wanted w = {p->key, value, false};
    struct rw_err syntax = {0};
    int rc = read_allowed(p, p->path, &text, ret_err);
    if (rc == RW_OK && rw_properties_parse(rw_slice(text.p, text.n), take_if_wanted, &w, &syntax))
        rc = rw_err_set(ret_err, RW_E_INVAL, "%s, %s", p->path, syntax.text);
    if (rc == RW_OK && !w.is_found)
        rc = rw_err_set(ret_err, RW_E_INVAL, "%s has no key %s", p->path, p->key);
    rw_buf_deinit(&text);
    return rc;
}

/* Without the line end that an editor or echo has added: no password is meant to have it. */
static int from_folder(const struct placeholder *p, struct rw_buf *value, struct rw_err *ret_err)
{
    char path[sizeof(p->path) + sizeof(p->key)];
    snprintf(path, sizeof(path), "%s/%s", p->path, p->key);
    const int rc = read_allowed(p, path, value, ret_err);
    while (value->n > 0 && (value->p[value->n - 1] == '\n' || value->p[value->n - 1] == '\r'))
        value->n--;
    return rc;
}

static int from_environment(const struct placeholder *p, struct rw_buf *value,
                            struct rw_err *ret_err)
{
    for (char *const *e = p->providers->environment; e && *e; e++) {
        struct rw_str variable = rw_str(*e);
        if (rw_text_skip(&variable, p->key) && rw_text_skip(&variable, "=")) {
            rw_buf_add_str(value, variable.p);
            return RW_OK;
        }
    }
    return rw_err_set(ret_err, RW_E_INVAL, "the environment has no variable %s", p->key);
}

static int look_up(const struct placeholder *p, struct rw_buf *value, struct rw_err *ret_err)
{
    static const struct {
        const char *class;
        int (*get)(const struct placeholder *p, struct rw_buf *value, struct rw_err *ret_err);
    } known[] = {{"FileConfigProvider", from_file},
                 {"DirectoryConfigProvider", from_folder},
                 {"EnvVarConfigProvider", from_environment}};
    const char *class = setting_of(p, "class");
    const char *dot = class ? strrchr(class, '.') : NULL;
    for (size_t i = 0; class && i < RW_COUNT(known); i++)
        if (strcmp(dot ? dot + 1 : class, known[i].class) == 0)
            return known[i].get(p, value, ret_err);
    return rw_err_set(ret_err, RW_E_INVAL,
                      PREFIX "%s.class must be Kafka's FileConfigProvider, "
                             "DirectoryConfigProvider or EnvVarConfigProvider",
                      p->name);
}

/* ---- values ---- */

static bool copy_part(char *to, size_t size, struct rw_str part)
{
    return (size_t)snprintf(to, size, "%.*s", part.n, part.p) < size;
}

/* inside: "PATH:KEY" or "KEY". */
static int expand_one(const struct rw_providers *providers, struct rw_str name,
                      struct rw_str inside, struct rw_buf *out, struct rw_err *ret_err)
{
    const struct rw_str first = rw_text_cut(&inside, ':');
    struct placeholder p = {.providers = providers};
    struct rw_buf value = {0};
    if (!copy_part(p.name, sizeof(p.name), name) ||
        !copy_part(p.path, sizeof(p.path), inside.n < 0 ? RW_STR_LIT("") : first) ||
        !copy_part(p.key, sizeof(p.key), inside.n < 0 ? first : inside))
        return rw_err_set(ret_err, RW_E_INVAL, "a placeholder is too long");
    const int rc = look_up(&p, &value, ret_err);
    rw_buf_add(out, value.p, value.n);
    out->failed |= value.failed;
    rw_buf_deinit(&value);
    return rc;
}

int rw_providers_expand(const struct rw_providers *p, const char *text, struct rw_buf *out,
                        struct rw_err *ret_err)
{
    bool has_any = false;
    for (const char *open, *close; (open = strstr(text, "${")) && (close = strchr(open, '}'));
         text = close + 1) {
        struct rw_str inside = {open + 2, (int32_t)(close - open - 2)};
        const struct rw_str name = rw_text_cut(&inside, ':');
        if (inside.n >= 0 && !is_listed(p, name))
            return RW_E_NOT_FOUND;
        rw_buf_add(out, text, (size_t)((inside.n < 0 ? close + 1 : open) - text));
        if (inside.n >= 0 && expand_one(p, name, inside, out, ret_err))
            return RW_E_INVAL;
        has_any |= inside.n >= 0;
    }
    rw_buf_add_str(out, text);
    (void)rw_buf_cstr(out);
    if (out->failed)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    return has_any ? RW_OK : RW_E_NOT_FOUND;
}
