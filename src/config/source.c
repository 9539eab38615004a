/*
 * Where configuration values come from: properties text, environment variables, --set.
 *
 * The syntax of files is base/properties.h's. A key without '=' and value, which is an empty value
 * to Java, is an error here: it is a typing mistake, and must not pass for an unknown key.
 */
#include "base/trim.h"
#include "config/config.h"

#include <errno.h>
#include <stdio.h>
#include "base/assert.h"
#include "base/mem.h"
#include "base/properties.h"
#include "config/config_private.h"

#define FILE_MAX (1u << 20)

struct source {
    struct rw_config *c;
    const char *name;
    struct rw_err *err;
};

/* A line of PEM text whose line before lacks its backslash: that is a secret, not a key. */
static bool is_base64(struct rw_str key)
{
    static const char alphabet[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/\\";
    return key.n >= 40 && !key.p[strspn(key.p, alphabet)];
}

static int assign_property(void *arg, const struct rw_property *p)
{
    struct source *s = arg;
    char origin[600];
    (void)snprintf(origin, sizeof(origin), "%s:%d", s->name, p->line);
    if (p->key.n == 0)
        return rw_config_mistaken(
            s->c, rw_err_set(s->err, RW_E_INVAL, "%s: no key before '='", origin), s->err);
    if (is_base64(p->key))
        return rw_config_mistaken(s->c,
                                  rw_err_set(s->err, RW_E_INVAL,
                                             "%s: this is part of a value: end the line before "
                                             "it with a backslash",
                                             origin),
                                  s->err);
    if (p->bare)
        return rw_config_mistaken(s->c,
                                  rw_err_set(s->err, RW_E_INVAL,
                                             "%s: '%s' without a value; a line is KEY=VALUE",
                                             origin, p->key.p),
                                  s->err);
    /* Trailing blanks of a value are dropped: Java keeps them, which only ever surprises. */
    return rw_config_assign(s->c, p->key, rw_trim_end(p->value, " \t\f"), origin, s->err);
}

int rw_config_load_text(struct rw_config *c, const char *name, struct rw_str text,
                        struct rw_err *ret_err)
{
    struct rw_err err = {0}, syntax = {0};
    struct source s = {c, name, &err};
    int rc = rw_properties_parse(rw_slice(text.p, text.n > 0 ? (size_t)text.n : 0), assign_property,
                                 &s, &syntax);
    if (rc && *syntax.text) /* it names the line; what follows can not be told apart */
        return rw_config_mistaken(c, rw_err_set(ret_err, rc, "%s, %s", name, syntax.text), ret_err);
    if (rc)
        *ret_err = err;
    return rc;
}

static int read_whole(struct rw_file *f, const char *path, struct rw_buf *out,
                      struct rw_err *ret_err)
{
    uint64_t size;
    size_t got = 0;
    int rc = f->ops->size(f, &size);
    if (rc == RW_OK && size > FILE_MAX)
        return rw_err_set(ret_err, RW_E_TOO_BIG, "%s is larger than 1 MiB: not a configuration",
                          path);
    /* One byte more, so that a pipe, whose size is 0, does not pass for an empty file. */
    uint8_t *p = rc == RW_OK ? rw_buf_extend(out, (size_t)size + 1) : NULL;
    if (rc == RW_OK)
        rc = p ? rw_file_read_at(f, 0, p, (size_t)size + 1, &got) : RW_E_NOMEM;
    if (p && size == 0 && (rc || got > 0))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "%s is not a regular file: save the configuration in one, or use --set",
                          path);
    if (rc)
        return rw_err_set(ret_err, rc, "cannot read %s: %s", path, rw_code_text(rc));
    out->n = got;
    return RW_OK;
}

int rw_config_read_file(struct rw_vfs *vfs, const char *path, struct rw_buf *out,
                        struct rw_err *ret_err)
{
    struct rw_file *f;
    struct rw_stat st;
    if (vfs->ops->stat(vfs, path, &st) == RW_OK && st.is_dir)
        return rw_err_set(ret_err, RW_E_INVAL, "%s is a directory, not a configuration file", path);
    int rc = rw_vfs_open(vfs, path, RW_OPEN_READ, &f);
    if (rc)
        return rw_err_set(ret_err, rc, "cannot open %s: %s", path, rw_code_text(rc));
    rc = read_whole(f, path, out, ret_err);
    rw_file_close(f);
    return rc;
}

int rw_config_load_file(struct rw_config *c, struct rw_vfs *vfs, const char *path,
                        struct rw_err *ret_err)
{
    struct rw_buf text;
    rw_buf_init(&text);
    int rc = rw_config_read_file(vfs, path, &text, ret_err);
    if (rc == RW_OK)
        rc = rw_config_load_text(c, path, (struct rw_str){(const char *)text.p, (int32_t)text.n},
                                 ret_err);
    rw_buf_deinit(&text);
    return rc;
}

/* The rule of Kafka's container image: ___ is -, __ is _, _ is a dot; letters in lower case. */
static void variable_to_key(struct rw_str name, struct rw_buf *key)
{
    for (int32_t i = 0; i < name.n;) {
        int32_t run = 0;
        while (i + run < name.n && run < 3 && name.p[i + run] == '_')
            run++;
        char c = name.p[i];
        if (run)
            c = run == 3 ? '-' : run == 2 ? '_' : '.';
        else if (c >= 'A' && c <= 'Z')
            c = (char)(c - 'A' + 'a');
        rw_buf_add_u8(key, (uint8_t)c);
        i += run ? run : 1;
    }
}

static bool starts_with(const char *s, const char *prefix)
{
    return strncmp(s, prefix, strlen(prefix)) == 0;
}

/* Bitnami's image needs no doubled underscore in these two names of listeners. */
static void join_listener_name(struct rw_buf *key)
{
    static const char begin[] = "rollway.listener.name.sasl";
    const char *text = rw_buf_cstr(key);
    const size_t n = strlen(begin);
    if (starts_with(text, begin) &&
        (starts_with(text + n, ".ssl.") || starts_with(text + n, ".plaintext.")) &&
        !rw_config_find(RW_SCOPE_BROKER, rw_str(text + n + 1)))
        key->p[n] = '_';
}

/* ROLLWAY_NODE_ID is node.id, and ROLLWAY_HTTP_LISTEN is rollway.http.listen: a key of our own may
 * drop the doubled word. */
static int assign_variable(struct rw_config *c, const char *variable, const char *prefix,
                           struct rw_buf *key, struct rw_err *ret_err)
{
    const char *equals = strchr(variable, '=');
    const char *from = variable + strlen(prefix);
    if (!equals || equals <= from ||
        rw_config_is_image_variable((struct rw_str){variable, (int32_t)(equals - variable)}))
        return RW_OK;
    rw_buf_clear(key);
    rw_buf_add_str(key, "rollway.");
    variable_to_key((struct rw_str){from, (int32_t)(equals - from)}, key);
    if (starts_with(prefix, "KAFKA_CFG_"))
        join_listener_name(key);
    const char *own = rw_buf_cstr(key), *plain = own + strlen("rollway.");
    bool is_ours = starts_with(prefix, "ROLLWAY_");
    bool is_own = is_ours && rw_config_find(RW_SCOPE_BROKER, rw_str(own)) != NULL;
    const char *name = is_own ? own : plain;
    bool is_known = rw_config_key_of(rw_str(name)) || rw_config_of_listener(rw_str(name)) ||
                    rw_config_is_providers(rw_str(name));
    const char *origin =
        rw_arena_printf(&c->arena, "environment %.*s", (int)(equals - variable), variable);
    const struct rw_str value = rw_str(equals + 1);
    if (origin && is_known)
        return rw_config_assign(c, rw_str(name), value, origin, ret_err);
    if (!origin)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    if (starts_with(prefix, "KAFKA_CFG_") || (is_ours && starts_with(plain, "listener")))
        return rw_config_judge_unknown(c, rw_str(name), origin, ret_err);
    return rw_config_judge_variable(c, rw_str(name), rw_str(is_ours ? own : name), origin, ret_err);
}

int rw_config_load_env(struct rw_config *c, char *const *environment, struct rw_err *ret_err)
{
    /* Container images have the first two, the second for keys alone. The last one wins. */
    static const char *const prefixes[] = {"KAFKA_", "KAFKA_CFG_", "ROLLWAY_"};
    struct rw_buf key;
    rw_buf_init(&key);
    int rc = rw_config_load_image(c, environment, ret_err);
    for (size_t p = 0; p < RW_COUNT(prefixes) && rc == RW_OK; p++)
        for (size_t i = 0; environment && environment[i] && rc == RW_OK; i++)
            if (starts_with(environment[i], prefixes[p]) &&
                (p > 0 || !starts_with(environment[i], prefixes[1])))
                rc = assign_variable(c, environment[i], prefixes[p], &key, ret_err);
    rw_buf_deinit(&key);
    return rc ? rc : rw_config_derive_listeners(c, ret_err);
}

int rw_config_set(struct rw_config *c, const char *assignment, struct rw_err *ret_err)
{
    const char *equals = strchr(assignment, '=');
    if (!equals || equals == assignment)
        return rw_config_mistaken(
            c, rw_err_set(ret_err, RW_E_INVAL, "--set %s: write KEY=VALUE", assignment), ret_err);
    return rw_config_assign(c, (struct rw_str){assignment, (int32_t)(equals - assignment)},
                            rw_str(equals + 1), "--set", ret_err);
}
