/* See alerts.h. The functions follow Prometheus's "Template reference". */
#include "logql/template/alerts.h"

#include <inttypes.h>
#include <math.h>
#include "base/datetime.h"
#include "base/json.h"
#include "line/text.h"
#include "logql/template/functions.h"

#define SECONDS_MAX 9e9 /* what Go's times and durations hold */
enum { BINARY = 1024, DECIMAL = 1000, PREFIXES = 8 };

void rw_template_put_value(struct rw_buf *out, double value)
{
    struct rw_json j;
    rw_json_init(&j, out, 0);
    if (!isfinite(value))
        rw_buf_add_str(out, isnan(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf");
    else if (value == trunc(value) && fabs(value) < 1e21)
        rw_buf_printf(out, "%.0f", value);
    else
        rw_json_double(&j, NULL, value);
}

/* ---- numbers for people ---- */

/* False: the result is written already. */
static bool take_number(struct rw_template_call *c, double *ret_value)
{
    static const char *const as_they_are[] = {"NaN", "+Inf", "-Inf", NULL};
    *ret_value = rw_text_number(c->args[0]);
    if (isfinite(*ret_value))
        return true;
    if (rw_text_is_one_of(c->args[0], as_they_are))
        rw_logql_put_text(&c->out, c->args[0]);
    else
        c->pipeline->failure = "a humanize function needs a number";
    return false;
}

static void put_with_prefix(struct rw_buf *out, double value, int base)
{
    int large = 0, small = 0;
    for (; fabs(value) >= base && large < PREFIXES; large++)
        value /= base;
    for (; base == DECIMAL && value != 0 && fabs(value) < 1 && small < PREFIXES; small++)
        value *= base;
    rw_buf_printf(out, "%.4g", value);
    if (large > 0)
        rw_buf_printf(out, "%c%s", "kMGTPEZY"[large - 1], base == BINARY ? "i" : "");
    if (small > 0)
        rw_buf_printf(out, "%c", "munpfazy"[small - 1]);
}

static void humanize_number(struct rw_template_call *c)
{
    double value;
    if (take_number(c, &value))
        put_with_prefix(&c->out, value, c->variant);
}

static void humanize_ratio(struct rw_template_call *c)
{
    double value;
    if (take_number(c, &value))
        rw_buf_printf(&c->out, "%.4g%%", value * 100);
}

static void humanize_seconds(struct rw_template_call *c)
{
    double value;
    if (!take_number(c, &value))
        return;
    if (fabs(value) < 60 || fabs(value) > SECONDS_MAX) {
        put_with_prefix(&c->out, value, DECIMAL);
        rw_buf_add_u8(&c->out, 's');
        return;
    }
    const int64_t s = (int64_t)fabs(value);
    rw_buf_add_str(&c->out, value < 0 ? "-" : "");
    if (s >= 86400)
        rw_buf_printf(&c->out, "%" PRId64 "d ", s / 86400);
    if (s >= 3600)
        rw_buf_printf(&c->out, "%" PRId64 "h ", s / 3600 % 24);
    rw_buf_printf(&c->out, "%" PRId64 "m %" PRId64 "s", s / 60 % 60, s % 60);
}

static void humanize_time(struct rw_template_call *c)
{
    char text[RW_TIME_SIZE];
    double value;
    if (!take_number(c, &value))
        return;
    if (fabs(value) > SECONDS_MAX) {
        c->pipeline->failure = "humanizeTimestamp takes seconds since 1970";
        return;
    }
    int n = (int)strlen(rw_time_format(text, (int64_t)(value * 1000))) - 1;
    *strchr(text, 'T') = ' ';
    while (text[n - 1] == '0')
        n--;
    rw_buf_printf(&c->out, "%.*s +0000 UTC", n - (text[n - 1] == '.'), text);
}

/* ---- hosts ---- */

/* Where the colon of its port is; its length if it has none. */
static int32_t port_at(struct rw_str address)
{
    const char *last = memrchr(address.p, ':', (size_t)address.n);
    const bool has_port = last && (memchr(address.p, ':', (size_t)address.n) == last ||
                                   (address.p[0] == '[' && last[-1] == ']'));
    return has_port ? (int32_t)(last - address.p) : address.n;
}

static void strip_port(struct rw_template_call *c)
{
    const struct rw_str all = c->args[0];
    const int32_t n = port_at(all), brackets = n < all.n && n >= 2 && all.p[0] == '[';
    rw_logql_put_text(&c->out, (struct rw_str){all.p + brackets, n - 2 * brackets});
}

static void strip_domain(struct rw_template_call *c)
{
    const struct rw_str all = c->args[0];
    struct rw_str host = {all.p, port_at(all)};
    const struct rw_str port = {all.p + host.n, all.n - host.n};
    bool is_name = false;
    for (int32_t i = 0; i < host.n; i++)
        is_name |= !rw_text_is_digit(host.p[i]) && host.p[i] != '.';
    is_name = is_name && !memchr(host.p, ':', (size_t)host.n);
    rw_logql_put_text(&c->out, is_name ? rw_text_cut(&host, '.') : host);
    rw_logql_put_text(&c->out, port);
}

/* ---- those that line_format has under another name ---- */

static void call_other(struct rw_template_call *c, const struct rw_template_function *table,
                       const char *name)
{
    while (strcmp(table->name, name) != 0)
        table++;
    c->variant = table->variant;
    table->apply(c);
}

enum { UPPER, LOWER, ESCAPE, SAME };

static void change_text(struct rw_template_call *c)
{
    static const char *const names[] = {
        [UPPER] = "upper", [LOWER] = "lower", [ESCAPE] = "urlencode", [SAME] = "print"};
    call_other(c, rw_template_texts, names[c->variant]);
}

static void replace_all(struct rw_template_call *c)
{
    const struct rw_str replacement = c->args[1];
    c->args[1] = c->args[2];
    c->args[2] = replacement;
    call_other(c, rw_template_texts, "regexReplaceAll");
}

static void test_match(struct rw_template_call *c)
{
    call_other(c, rw_template_texts, "count");
    const bool matches = strcmp(rw_buf_cstr(&c->out), "0") != 0;
    c->out.n = 0;
    rw_template_put_truth(c, matches);
}

static void parse_duration(struct rw_template_call *c)
{
    call_other(c, rw_template_numbers, "duration");
}

static void put_external_url(struct rw_template_call *c)
{
    bool is_typed;
    rw_logql_put_text(&c->out, rw_logql_json_part(c->pipeline, c->pipeline->alert,
                                                  RW_STR_LIT("ExternalURL"), &is_typed));
}

const struct rw_template_function rw_template_alerts[] = {
    {"humanize", 1, humanize_number, DECIMAL},
    {"humanize1024", 1, humanize_number, BINARY},
    {"humanizePercentage", 1, humanize_ratio, 0},
    {"humanizeDuration", 1, humanize_seconds, 0},
    {"humanizeTimestamp", 1, humanize_time, 0},
    {"stripPort", 1, strip_port, 0},
    {"stripDomain", 1, strip_domain, 0},
    {"toUpper", 1, change_text, UPPER},
    {"toLower", 1, change_text, LOWER},
    {"urlQueryEscape", 1, change_text, ESCAPE},
    {"safeHtml", 1, change_text, SAME},
    {"reReplaceAll", 3, replace_all, 0},
    {"match", 2, test_match, 0},
    {"parseDuration", 1, parse_duration, 0},
    {"externalURL", 0, put_external_url, 0},
    {0}};

/* ---- whole templates ---- */

#define VARIABLES                                                                                  \
    "{{$labels := .Labels}}{{$value := .Value}}{{$externalLabels := .ExternalLabels}}"             \
    "{{$externalURL := .ExternalURL}}"

static struct rw_str interpret_for(const struct rw_alert_template *t, struct rw_str source,
                                   bool only_checks)
{
    struct rw_logql_pipeline *p = t->pipeline;
    struct rw_buf alert = {0}, text = {0};
    const char *quote = isfinite(t->value) ? "" : "\"";
    rw_arena_reset(&p->arena);
    p->failure = NULL;
    p->template_failed = false;
    p->n_labels = 0;
    rw_logql_allow_work(p, t->labels.n + source.n);
    p->line = RW_STR_LIT("");
    rw_buf_printf(&alert, "{\"Labels\":%.*s,\"Value\":%s", t->labels.n, t->labels.p, quote);
    rw_template_put_value(&alert, t->value);
    rw_buf_printf(&alert, "%s,\"ExternalLabels\":{},\"ExternalURL\":", quote);
    rw_json_quote(&alert, t->external_url, strlen(t->external_url));
    rw_buf_add_u8(&alert, '}');
    rw_buf_printf(&text, VARIABLES "%s", source.p);
    p->alert = rw_logql_copy(p, rw_str(rw_buf_cstr(&alert)));
    const struct rw_str result = rw_template_interpret(p, rw_str(rw_buf_cstr(&text)), only_checks);
    if (alert.failed || text.failed)
        p->failure = "out of memory";
    rw_buf_deinit(&alert);
    rw_buf_deinit(&text);
    return result;
}

struct rw_str rw_template_expand_for_alert(const struct rw_alert_template *t, struct rw_str source)
{
    struct rw_logql_pipeline *p = t->pipeline;
    if (!strstr(source.p, "{{"))
        return source;
    const struct rw_str text = interpret_for(t, source, false);
    if (!p->failure && !p->template_failed)
        return text;
    rw_arena_reset(&p->arena);
    const char *words = rw_arena_printf(&p->arena, "<error expanding template: %s>",
                                        p->failure ? p->failure : "a function has a bad argument");
    return rw_str(words ? words : "<error expanding template>");
}

const char *rw_template_problem_for_alert(struct rw_str source)
{
    if (!strstr(source.p, "{{"))
        return NULL;
    const struct rw_alert_template t = {rw_logql_pipeline_new(NULL, NULL), RW_STR_LIT("{}"), 0, ""};
    if (!t.pipeline)
        return "out of memory";
    (void)interpret_for(&t, source, true);
    const char *problem = t.pipeline->failure;
    rw_logql_pipeline_free(t.pipeline);
    return problem;
}
