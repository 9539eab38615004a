/* Prints one result per item for commands that act on several, and derives the exit code. */
#include "cli/admin/results.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "base/typed_time.h"
#include "base/units.h"
#include "wire/error.h"

void rw_results_begin(struct rw_results *r, struct rw_cli_client *client, const char *kind)
{
    *r = (struct rw_results){.client = client, .kind = kind};
    if (!rw_cli_json(client->cli))
        return;
    r->json = rw_json_begin_array(rw_cli_out(client->cli), 2);
}

static void add_json(struct rw_results *r, struct rw_str name, const char *done, int16_t error,
                     struct rw_str message)
{
    rw_json_object(&r->json, NULL);
    rw_json_str(&r->json, r->kind, name);
    rw_json_cstr(&r->json, "status", error ? "failed" : done);
    rw_json_cstr(&r->json, "error", error ? rw_kerr_name(error) : NULL);
    if (error && message.n <= 0)
        rw_json_cstr(&r->json, "message", rw_kerr_text(error));
    else
        rw_json_str(&r->json, "message", error ? message : RW_STR_NULL);
    rw_json_end(&r->json);
}

void rw_results_add(struct rw_results *r, struct rw_str name, const char *done, int16_t error,
                    struct rw_str message)
{
    struct rw_cli *cli = r->client->cli;
    bool json = rw_cli_json(cli);
    r->n++;
    if (json)
        add_json(r, name, done, error, message);
    else if (!error && !rw_cli_quiet(cli))
        rw_buf_printf(rw_cli_out(cli), "%s %s %.*s\n", done, r->kind, name.n, name.p);
    if (!error)
        return;
    char what[300];
    snprintf(what, sizeof(what), "%s %.*s", r->kind, name.n, name.p);
    int code = rw_client_fail_kafka(&r->client->err, error, message.p, message.n, what);
    int exit_code = json ? rw_cli_exit_of(code) : rw_cli_client_fail(r->client, code);
    if (r->failed++ == 0)
        r->first = exit_code;
}

int rw_results_end(struct rw_results *r)
{
    if (rw_cli_json(r->client->cli))
        rw_json_finish(&r->json);
    return rw_cli_exit_of_many(r->n, r->failed, r->first);
}

int rw_results_of_request(struct rw_cli_client *client, int32_t node,
                          struct rw_admin_request request, const char *kind, const char *done)
{
    struct rw_outcomes all;
    struct rw_results results;
    const int rc = rw_admin_ask_each(&client->admin, node, request, kind, &all);
    if (rc)
        return rw_cli_client_fail(client, rc);
    rw_results_begin(&results, client, kind);
    for (const struct rw_outcome *o = all.of; o < all.of + all.n; o++) {
        const bool is_kept = o->error && request.is_harmless && request.is_harmless(o->error);
        const bool is_all = o->name.n <= 0 && strcmp(kind, "topic") != 0; /* all brokers */
        rw_results_add(&results, is_all ? RW_STR_LIT("all") : o->name, is_kept ? "kept" : done,
                       is_kept ? RW_KERR_NONE : o->error, o->why);
    }
    return rw_results_end(&results);
}

static bool ends_with(struct rw_str s, const char *end)
{
    int32_t n = (int32_t)strlen(end);
    return s.n >= n && memcmp(s.p + s.n - n, end, (size_t)n) == 0;
}

int rw_config_split(struct rw_cli *cli, const char *text, struct rw_str *ret_name,
                    struct rw_str *ret_value, char value_buf[32])
{
    const char *equals = strchr(text, '=');
    int64_t v;
    if (!equals || equals == text)
        return rw_cli_usage(cli, "a setting must have the form key=value, not \"%s\"", text);
    *ret_name = (struct rw_str){text, (int32_t)(equals - text)};
    *ret_value = rw_str(equals + 1);
    const enum rw_typed span = ends_with(*ret_name, ".ms")
                                   ? rw_typed_span(*ret_value, RW_SPAN_MS, &v)
                                   : RW_TYPED_UNREADABLE;
    bool number = span == RW_TYPED_CLEAR ||
                  (ends_with(*ret_name, "bytes") && rw_units_parse_bytes(rw_str(equals + 1), &v));
    if (rw_typed_is_doubtful(span))
        return rw_cli_usage(cli, "%s: " RW_TYPED_WARNING, text);
    if (number) {
        snprintf(value_buf, 32, "%" PRId64, v);
        *ret_value = rw_str(value_buf);
    }
    return RW_EXIT_OK;
}
