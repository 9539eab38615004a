/*
 * What the start scripts of Kafka's container images do besides turning variables into keys: those
 * of Apache (docker/resources/common-scripts/configure) and of Bitnami (libkafka.sh). A variable
 * that names the key itself comes later, and so wins.
 */
#include <ctype.h>
#include <stdio.h>
#include "base/assert.h"
#include "base/text.h"
#include "config/config_private.h"
#include "sasl/mechanism.h"

#define SECRETS "/etc/kafka/secrets/"

struct variable {
    struct rw_config *c;
    struct rw_str name;
    const char *value;
    const char *origin;
    struct rw_err *err;
};

static int assign(const struct variable *v, const char *key, struct rw_str value)
{
    return rw_config_assign(v->c, rw_str(key), value, v->origin, v->err);
}

/* ---- one variable each ---- */

static int take_value(const struct variable *v, const char *key)
{
    return assign(v, key, rw_str(v->value));
}

static int take_cluster_id(const struct variable *v, const char *key)
{
    return rw_config_is_set(v->c, key) ? RW_OK : take_value(v, key);
}

static int take_store(const struct variable *v, const char *key)
{
    const char *path = rw_arena_printf(&v->c->arena, SECRETS "%s", v->value);
    return path ? assign(v, key, rw_str(path)) : RW_E_NOMEM;
}

/* The scripts read it only for some listeners, so a missing file need not be a mistake. */
static int take_password(const struct variable *v, const char *key)
{
    struct rw_buf text = {0};
    struct rw_err why;
    const char *path = rw_arena_printf(&v->c->arena, SECRETS "%s", v->value);
    if (!path || !v->c->vfs)
        return path ? RW_OK : RW_E_NOMEM;
    int rc = rw_config_read_file(v->c->vfs, path, &text, &why);
    while (text.n > 0 && text.p[text.n - 1] == '\n')
        text.n--;
    rc =
        rc ? rw_config_note(v->c, rw_arena_printf(&v->c->arena, "%s: %s", v->origin, why.text))
           : rw_config_take(v->c, rw_str(key), rw_str(rw_buf_cstr(&text)), v->origin, true, v->err);
    rw_buf_deinit(&text);
    return rc;
}

static int take_java_options(const struct variable *v, const char *key)
{
    static const char jaas[] = "-Djava.security.auth.login.config=";
    static const char revocation[] = "-Dcom.sun.net.ssl.checkRevocation=true";
    const char *at = strstr(v->value, jaas);
    if (strstr(v->value, revocation) &&
        rw_config_keep_stray(v->c, rw_str(revocation), RW_STR_LIT(""), v->origin,
                             "a revoked certificate would get in"))
        return RW_E_NOMEM;
    if (!at)
        return RW_OK;
    at += strlen(jaas);
    at += strspn(at, "=\"'");
    return assign(v, key, (struct rw_str){at, (int32_t)strcspn(at, " \t\n\"'")});
}

static int note_unread(const struct variable *v, const char *key)
{
    return rw_config_note(
        v->c,
        rw_arena_printf(&v->c->arena, "%s: this variable has no effect; use %s", v->origin, key));
}

static const struct {
    const char *name;
    int (*take)(const struct variable *v, const char *key);
    const char *key;
} variables[] = {
    {"CLUSTER_ID", take_cluster_id, "cluster.id"},
    {"KAFKA_KRAFT_CLUSTER_ID", take_cluster_id, "cluster.id"},
    {"KAFKA_SSL_KEYSTORE_FILENAME", take_store, "ssl.keystore.location"},
    {"KAFKA_SSL_TRUSTSTORE_FILENAME", take_store, "ssl.truststore.location"},
    {"KAFKA_SSL_KEY_CREDENTIALS", take_password, "ssl.key.password"},
    {"KAFKA_SSL_KEYSTORE_CREDENTIALS", take_password, "ssl.keystore.password"},
    {"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", take_password, "ssl.truststore.password"},
    {"KAFKA_TLS_CLIENT_AUTH", take_value, "ssl.client.auth"},
    {"KAFKA_OPTS", take_java_options, "java.security.auth.login.config"},
    {"KAFKA_CERTIFICATE_PASSWORD", note_unread, "ssl.keystore.password"},
    {"KAFKA_CLIENT_USERS", note_unread, "rollway.initial.users or sasl.jaas.config"},
    {"KAFKA_INTER_BROKER_USER", note_unread, "sasl.jaas.config"},
    {"KAFKA_CONTROLLER_USER", note_unread, "sasl.jaas.config"},
    {"KAFKA_NODE_ID_COMMAND", note_unread, "node.id"},
    {"KAFKA_BROKER_ID_COMMAND", note_unread, "node.id"},
    {"KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND", note_unread, "controller.quorum.voters"},
};

/* KAFKA_TLS_<LISTENER>_CLIENT_AUTH. Null: it is another. */
static struct rw_str listener_of_client_auth(struct rw_str name)
{
    const struct rw_str end = RW_STR_LIT("_CLIENT_AUTH");
    if (!rw_text_skip(&name, "KAFKA_TLS_") || name.n <= end.n ||
        !rw_str_eq((struct rw_str){name.p + name.n - end.n, end.n}, end))
        return RW_STR_NULL;
    return (struct rw_str){name.p, name.n - end.n};
}

static int take_client_auth(const struct variable *v, struct rw_str listener)
{
    char key[128];
    snprintf(key, sizeof(key), "listener.name.%.*s.ssl.client.auth",
             listener.n > 64 ? 64 : listener.n, listener.p);
    for (char *p = key; *p; p++)
        *p = (char)tolower((uint8_t)*p);
    return take_value(v, key);
}

/* A Kubernetes pod may have a CLUSTER_ID that means something else. */
static bool is_for_kafkas_image(char *const *environment)
{
    for (size_t i = 0; environment[i]; i++)
        if (strncmp(environment[i], "KAFKA_", strlen("KAFKA_")) == 0)
            return true;
    return false;
}

/* RW_COUNT(variables): it has no row. */
static size_t row_of(struct rw_str name)
{
    size_t i = 0;
    while (i < RW_COUNT(variables) && !rw_str_is(name, variables[i].name))
        i++;
    return i;
}

bool rw_config_is_image_variable(struct rw_str name)
{
    return row_of(name) < RW_COUNT(variables) || listener_of_client_auth(name).n >= 0;
}

static int take_variable(struct rw_config *c, const char *text, struct rw_err *ret_err)
{
    struct rw_str value = rw_str(text);
    struct variable v = {c, rw_text_cut(&value, '='), .err = ret_err};
    if (value.n <= 0 || !rw_config_is_image_variable(v.name))
        return RW_OK;
    v.value = value.p;
    v.origin = rw_arena_printf(&c->arena, "environment %.*s", v.name.n, v.name.p);
    const size_t i = row_of(v.name);
    return !v.origin                 ? RW_E_NOMEM
           : i < RW_COUNT(variables) ? variables[i].take(&v, variables[i].key)
                                     : take_client_auth(&v, listener_of_client_auth(v.name));
}

/* ---- files that are mounted for the scripts ---- */

static bool has_settings_from(const struct rw_config *c, const char *path)
{
    size_t n_keys;
    (void)rw_config_table(&n_keys);
    for (size_t i = 0; i < n_keys; i++)
        if (c->slots[i].text && strstr(c->slots[i].origin, path))
            return true;
    return false;
}

static int look_for_files(struct rw_config *c)
{
    static const char *const paths[] = {"/mnt/shared/config/server.properties",
                                        "/bitnami/kafka/config/server.properties"};
    struct rw_stat st;
    for (size_t i = 0; c->vfs && i < RW_COUNT(paths); i++)
        if (c->vfs->ops->stat(c->vfs, paths[i], &st) == RW_OK && st.size > 0 &&
            !has_settings_from(c, paths[i]) &&
            rw_config_keep_stray(c, RW_STR_LIT("the file"), RW_STR_LIT(""), paths[i],
                                 "Kafka's image would read it, Rollway only with --config"))
            return RW_E_NOMEM;
    return RW_OK;
}

int rw_config_load_image(struct rw_config *c, char *const *environment, struct rw_err *ret_err)
{
    int rc = look_for_files(c);
    const bool has_variables = environment && is_for_kafkas_image(environment);
    for (size_t i = 0; has_variables && environment[i] && rc == RW_OK; i++)
        rc = take_variable(c, environment[i], ret_err);
    return rc == RW_E_NOMEM ? rw_err_set(ret_err, rc, "out of memory") : rc;
}

/* ---- after all variables ---- */

/* Where only PLAINTEXT is advertised, the default listener serves it, at its own port. */
int rw_config_derive_listeners(struct rw_config *c, struct rw_err *ret_err)
{
    static const char origin[] = "environment KAFKA_ADVERTISED_LISTENERS";
    const struct rw_config_key *key =
        rw_config_find(RW_SCOPE_BROKER, RW_STR_LIT("advertised.listeners"));
    struct rw_str rest = rw_str(rw_config_text(c, key->name));
    struct rw_buf list = {0};
    if (c->profile != RW_PROFILE_SERVER || rw_config_is_set(c, "listeners") || rest.n <= 0 ||
        strcmp(rw_config_origin(c, key), origin) != 0 ||
        (!strchr(rest.p, ',') && !strncmp(rest.p, "PLAINTEXT:", strlen("PLAINTEXT:"))))
        return RW_OK;
    while (rest.n > 0) {
        struct rw_str address = rw_text_cut(&rest, ',');
        const char *host = rw_config_advertises_beyond_loopback(address) ? "" : "localhost";
        const struct rw_str name = rw_text_cut(&address, ':');
        const char *port = address.n > 0 ? memrchr(address.p, ':', (size_t)address.n) : NULL;
        if (port)
            rw_buf_printf(&list, "%s%.*s://%s%.*s", list.n ? "," : "", name.n, name.p, host,
                          (int)(address.p + address.n - port), port);
    }
    const int rc = list.n ? rw_config_assign(c, RW_STR_LIT("listeners"), rw_str(rw_buf_cstr(&list)),
                                             origin, ret_err)
                          : RW_OK;
    rw_buf_deinit(&list);
    return rc;
}
