/* Another Rollway gives its export. Any other is asked subject by subject, with the routes that all
 * registries have. */
#include "cli/schema/other_registry.h"

#include <stdlib.h>
#include "base/text.h"
#include "base/url.h"
#include "cli/omission.h"
#include "os/dial.h"
#include "os/os.h"
#include "os/word.h"
#include "registry/members.h"
#include "registry/records.h"
#include "sasl/settings.h"
#include "tls/web.h"

enum {
    ANSWER_US = 60000000,
    ATTEMPTS_MAX = 5,
    PAUSE_NS = 200000000,
    LIST_MAX = 10 * RW_VERSIONS_MAX
};

struct other {
    struct rw_settings tls_settings;
    struct rw_cli *cli;
    struct rw_schema_set *into;
    struct rw_web_call call;
    struct rw_tls *tls;
    struct rw_str prefix; /* of all paths */
    struct rw_buf path;   /* of the last request */
    struct rw_str body;   /* and of its answer */
    enum rw_subject_mode mode;
};

/* ---- the address and the login ---- */

static const char *tls_setting(const struct rw_settings *s, const char *key)
{
    const struct other *o = (const struct other *)(const void *)s;
    const char *option = strcmp(key, "ssl.ca.location") == 0            ? "source-ca"
                         : strcmp(key, "ssl.certificate.location") == 0 ? "source-cert"
                         : strcmp(key, "ssl.key.location") == 0         ? "source-key"
                                                                        : NULL;
    return option ? rw_cli_string(o->cli, option, NULL) : NULL;
}

static void add_login(struct other *o, struct rw_str in_url)
{
    const char *token = getenv("ROLLWAY_SOURCE_TOKEN"), *login = getenv("ROLLWAY_SOURCE_LOGIN");
    struct rw_buf pair = {0};
    if (in_url.n > 0)
        rw_url_put_unescaped(&pair, in_url);
    else if (login)
        rw_buf_add(&pair, login, strcspn(login, "\r\n"));
    const char *user = rw_buf_cstr(&pair);
    uint8_t *colon = pair.n > 0 ? memchr(pair.p, ':', pair.n) : NULL;
    if (colon)
        *colon = 0;
    if (pair.n > 0)
        rw_web_add_password(&o->call.headers, user, colon ? (const char *)colon + 1 : "");
    else if (token && *token)
        rw_buf_printf(&o->call.headers, "Authorization: Bearer %.*s\r\n",
                      (int)strcspn(token, "\r\n"), token);
    rw_buf_deinit(&pair);
}

/* No message repeats the URL, which may have a password. */
static int aim(struct other *o, const char *url)
{
    const char *host = strchr(url, '/') + 2, *at = memrchr(host, '@', strcspn(host, "/"));
    struct rw_err err;
    o->call.is_secure = url[4] == 's';
    o->call.port = o->call.is_secure ? 443 : 80;
    const char *rest = rw_web_take_address(&o->call, at ? at + 1 : host);
    if (!rest || (*rest && *rest != '/') || strpbrk(rest, " ?#@\r\n"))
        return rw_cli_usage(o->cli,
                            "write the source as http[s]://[USER:PASSWORD@]HOST[:PORT][/PATH], "
                            "with %%2F for a slash in the password");
    o->prefix = rw_str(rest);
    o->prefix.n -= o->prefix.n > 0 && rest[o->prefix.n - 1] == '/';
    add_login(o, (struct rw_str){host, at ? (int32_t)(at - host) : 0});
    rw_buf_add_str(&o->call.headers,
                   "Accept: application/vnd.schemaregistry.v1+json, application/json\r\n");
    if (!o->call.is_secure &&
        (rw_cli_has(o->cli, "source-ca") || rw_cli_has(o->cli, "source-cert") ||
         rw_cli_has(o->cli, "source-key")))
        return rw_cli_usage(o->cli, "--source-ca, --source-cert and --source-key need https://");
    if (o->call.is_secure &&
        rw_tls_new(&o->tls_settings, RW_TLS_CLIENT, rw_os_env()->vfs, &o->tls, &err))
        return rw_cli_fail(o->cli, RW_EXIT_USAGE,
                           "check --source-ca, --source-cert and --source-key", "%s", err.text);
    return RW_EXIT_OK;
}

/* ---- one request ---- */

static int exchange(struct other *o, struct rw_err *err)
{
    const struct rw_env *env = rw_os_env();
    struct rw_web_call *c = &o->call;
    struct rw_dialer dialer;
    rw_os_dialer_init(&dialer);
    dialer.canceled = rw_cli_should_stop;
    rw_buf_deinit(&c->answer.body);
    c->answer = (struct rw_web_answer){0};
    c->path = rw_buf_cstr(&o->path);
    c->body_max = RW_SCHEMA_SET_BYTES_MAX;
    c->deadline_us = rw_mono_us(env->clock) + ANSWER_US;
    c->connect_timeout_us = rw_cli_int(o->cli, "connect-timeout", 5000) * 1000;
    *err = (struct rw_err){0};
    const int rc = rw_web_send(c, env->vfs, &dialer, o->tls, NULL, err);
    o->body = (struct rw_str){rw_buf_cstr(&c->answer.body), (int32_t)c->answer.body.n};
    return rc;
}

/* GET /ROUTE[/SUBJECT]REST. Any status of HTTP is a success. */
static int get(struct other *o, const char *route, struct rw_str subject, const char *rest)
{
    struct rw_err err;
    int rc;
    rw_buf_clear(&o->path);
    rw_buf_printf(&o->path, "%.*s/%s%s", o->prefix.n, o->prefix.p, route, subject.n < 0 ? "" : "/");
    rw_url_put_escaped(&o->path, subject);
    rw_buf_add_str(&o->path, rest);
    for (int attempt = 1;; attempt++) {
        rc = exchange(o, &err);
        const int status = o->call.answer.status;
        const bool may_pass = rc ? rc == RW_E_CLOSED : status == 429 || (status > 501);
        if (!may_pass || attempt == ATTEMPTS_MAX)
            break;
        for (int i = 0; i < 1 << (attempt - 1) && !rw_cli_interrupted(); i++)
            rw_os_pause(PAUSE_NS);
    }
    if (rw_cli_interrupted())
        return RW_EXIT_INTERRUPTED;
    if (!rc)
        return RW_EXIT_OK;
    return rw_cli_fail(
        o->cli, rw_cli_exit_of(rc),
        o->tls && rc == RW_E_AUTH ? "specify the CA certificate to trust with --source-ca" : NULL,
        "nothing was imported: no response from %s:%u: %s", o->call.host, o->call.port,
        err.code ? err.text : rw_code_text(rc));
}

static bool was_denied(const struct other *o)
{
    return o->call.answer.status == 401 || o->call.answer.status == 403;
}

static int refuse_answer(struct other *o, const char *why)
{
    const int status = o->call.answer.status;
    return rw_cli_fail(o->cli, was_denied(o) ? RW_EXIT_AUTH : RW_EXIT_FAILED,
                       was_denied(o)
                           ? "set ROLLWAY_SOURCE_LOGIN to USER:PASSWORD, or set "
                             "ROLLWAY_SOURCE_TOKEN"
                           : "check the URL; if the registry has just changed, run it again",
                       "nothing was imported: %s:%u responded to GET %s with status %d%s%s",
                       o->call.host, o->call.port, rw_buf_cstr(&o->path), status,
                       status == 200 ? ", but " : "", status == 200 ? why : "");
}

/* ---- lists ---- */

static struct rw_json_scan items_of(const struct rw_buf *list)
{
    return rw_json_scan((struct rw_str){list->n ? (const char *)list->p : "", (int32_t)list->n},
                        NULL);
}

/* Adds the page's names or numbers, a line each. Returns how many; -1: it is no such list. */
static int64_t add_page(struct rw_str body, struct rw_buf *list)
{
    struct rw_json_scan outside = rw_json_scan(body, NULL);
    struct rw_json_value page, v;
    int64_t n = 0;
    if (rw_json_next(&outside, &page) || page.kind != RW_JSON_ARRAY)
        return -1;
    for (struct rw_json_scan s = rw_json_inside(&outside, &page);
         rw_json_next_element(&s, &v) == RW_OK; n++) {
        if (v.kind != RW_JSON_STRING && v.kind != RW_JSON_NUMBER)
            return -1;
        rw_buf_printf(list, v.kind == RW_JSON_STRING ? "\"%.*s\"\n" : "%.*s\n", v.text.n, v.text.p);
    }
    return n;
}

/* A registry may cut a list short without a word. One that knows no pages repeats the first. */
static int get_list(struct other *o, struct rw_str subject, bool with_deleted, struct rw_buf *list)
{
    for (int64_t count = 0; count < LIST_MAX;) {
        const size_t before = list->n;
        char rest[80];
        (void)snprintf(rest, sizeof(rest), count ? "%s?deleted=%s&offset=%d" : "%s?deleted=%s",
                       subject.n < 0 ? "" : "/versions", with_deleted ? "true" : "false",
                       (int)count);
        const int status = get(o, "subjects", subject, rest);
        if (status || (o->call.answer.status == 404 && subject.n >= 0))
            return status;
        const int64_t n = o->call.answer.status == 200 ? add_page(o->body, list) : -1;
        if (n < 0)
            return refuse_answer(o, "the response is not a schema registry list");
        const uint8_t *end = n ? memchr(list->p + before, '\n', list->n - before) : NULL;
        if (!end || (before && memcmp(list->p, list->p + before,
                                      (size_t)(end - list->p) - before + 1) == 0)) {
            list->n = before;
            return RW_EXIT_OK;
        }
        count += n;
    }
    return refuse_answer(o, "the paginated list does not end");
}

/* ---- subjects ---- */

static bool has_more_than_levels(struct rw_str config)
{
    struct rw_json_value v[6];
    const struct rw_json_member members[] = {{"alias", &v[0]},
                                             {"compatibilityGroup", &v[1]},
                                             {"defaultMetadata", &v[2]},
                                             {"defaultRuleSet", &v[3]},
                                             {"overrideMetadata", &v[4]},
                                             {"overrideRuleSet", &v[5]},
                                             {0}};
    bool has = rw_members_read(config, members, NULL) != RW_OK;
    for (const struct rw_json_member *m = members; m->name; m++)
        has |= !rw_member_says_nothing(m->value);
    return has;
}

/* Older registries have no modes, and Karapace tells the global one for each subject. */
static int read_settings(struct other *o, struct rw_str subject)
{
    static const char *const routes[] = {"config", "mode"};
    struct rw_schema_set_settings of = {.subject = subject};
    struct rw_err err = {0};
    for (int i = 0; i < 2; i++) {
        const int status =
            get(o, routes[i], subject, subject.n < 0 ? "" : "?defaultToGlobal=false");
        const int told = o->call.answer.status;
        if (status)
            return status;
        if (told == 404 || (i == 1 && (told == 405 || told == 501)))
            continue;
        if (told != 200 || rw_schema_set_read_settings(o->body, &of.own, &err))
            return refuse_answer(o, err.text);
        o->into->n_left_out += has_more_than_levels(o->body);
    }
    if (subject.n < 0)
        o->mode = of.own.mode;
    else if (of.own.mode == o->mode)
        of.own.mode = RW_SUBJECT_MODE_UNSET;
    return rw_schema_set_add_settings(o->into, of) ? rw_cli_out_of_memory(o->cli) : RW_EXIT_OK;
}

static bool has_item(const struct rw_buf *list, struct rw_str item)
{
    struct rw_json_value v;
    for (struct rw_json_scan s = items_of(list); rw_json_next(&s, &v) == RW_OK;)
        if (rw_str_eq(v.text, item))
            return true;
    return false;
}

static int read_version(struct other *o, struct rw_str subject, struct rw_str number, bool is_live)
{
    const size_t before = o->into->n_versions;
    struct rw_err err = {.text = "the response is not the requested version"};
    int32_t wanted = 0;
    char rest[80];
    if (!rw_member_int(number, &wanted))
        return refuse_answer(o, "a version is not a number");
    (void)snprintf(rest, sizeof(rest), "/versions/%d%s", wanted, is_live ? "" : "?deleted=true");
    const int status = get(o, "subjects", subject, rest);
    if (status)
        return status;
    if (o->call.answer.status != 200 || rw_schema_set_read(o->into, o->body, &err) ||
        o->into->n_versions != before + 1 || o->into->versions[before].number != wanted)
        return refuse_answer(o, err.text);
    o->into->versions[before].is_deleted = !is_live;
    return RW_EXIT_OK;
}

/* The live ones are listed last, so that one which is registered meanwhile is not taken as
 * deleted. */
static int read_subject(struct other *o, struct rw_str subject)
{
    struct rw_buf all = {0}, live = {0};
    struct rw_json_value v;
    if (!rw_subject_leave_context(&subject)) {
        o->into->n_left_out++;
        return RW_EXIT_OK;
    }
    int status = get_list(o, subject, true, &all);
    status = status ? status : get_list(o, subject, false, &live);
    for (struct rw_json_scan s = items_of(&all); !status && rw_json_next(&s, &v) == RW_OK;)
        status = read_version(o, subject, v.text, has_item(&live, v.text));
    rw_buf_deinit(&all);
    rw_buf_deinit(&live);
    return status ? status : read_settings(o, subject);
}

/* The highest id may belong to a schema that was erased, and to records that were not. */
static int read_highest_id(struct other *o)
{
    struct rw_json_value told;
    int32_t highest = 0;
    char rest[80];
    (void)snprintf(rest, sizeof(rest), "/ids/%d?fetchMaxId=true", o->into->highest_id);
    const int status = get(o, "schemas", RW_STR_NULL, rest);
    if (!status &&
        (o->call.answer.status != 200 ||
         rw_members_read(o->body, (struct rw_json_member[]){{"maxId", &told}, {0}}, NULL) ||
         !rw_member_int(told.text, &highest)) &&
        !rw_cli_has(o->cli, "highest-id"))
        rw_cli_note(o->cli,
                    "the source does not report its highest id; if it has permanently deleted "
                    "schemas above %d, give --highest-id",
                    o->into->highest_id);
    o->into->highest_id = highest > o->into->highest_id ? highest : o->into->highest_id;
    return status;
}

static int read_subjects(struct other *o)
{
    struct rw_buf subjects = {0};
    struct rw_arena arena = {0};
    struct rw_json_value v;
    int status = get_list(o, RW_STR_NULL, true, &subjects);
    status = status ? status : read_settings(o, RW_STR_NULL);
    for (struct rw_json_scan s = items_of(&subjects); !status && rw_json_next(&s, &v) == RW_OK;) {
        struct rw_str name;
        rw_arena_reset(&arena);
        status = rw_member_text(&v, &arena, &name) ? refuse_answer(o, "a subject is not a string")
                                                   : read_subject(o, name);
    }
    rw_arena_deinit(&arena);
    rw_buf_deinit(&subjects);
    return status ? status : read_highest_id(o);
}

static int read_all(struct other *o)
{
    struct rw_err err;
    const int status = get(o, "schemas", RW_STR_NULL, "/export");
    if (status)
        return status;
    if (o->call.answer.status == 200 && rw_text_begins(o->body, RW_SCHEMA_SET_BEGINNING))
        return rw_schema_set_read(o->into, o->body, &err) ? refuse_answer(o, err.text) : RW_EXIT_OK;
    if (o->call.answer.status == 403)
        rw_cli_omit(o->cli, "use credentials that may export the whole registry",
                    "only the subjects visible with these credentials are imported");
    return read_subjects(o);
}

int rw_other_registry_read(struct rw_cli *cli, const char *url, struct rw_schema_set *into)
{
    struct other o = {{tls_setting}, cli, .into = into};
    int status = aim(&o, url);
    status = status ? status : read_all(&o);
    rw_tls_free(o.tls);
    rw_web_call_deinit(&o.call);
    rw_buf_deinit(&o.path);
    return status;
}
