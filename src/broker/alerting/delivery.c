/* Posts notices, one at a time for each receiver and in jobs of their own class, so that a receiver
 * which hangs delays nothing else. What has not arrived is made anew from the alerts as they are
 * then. Words name a receiver by host and port only, since its URL may hold a secret. */
#include "alert/notice.h"
#include "base/backoff.h"
#include "base/mem.h"
#include "base/url.h"
#include "broker/alerting/ruler.h"
#include "config/by_name.h"
#include "config/receivers.h"
#include "broker/metrics/metrics.h"
#include "health/facts.h"

enum { POST_US = 10000000, PAUSE_US = 500000, PAUSE_US_MAX = 10000000, ANSWER_BYTES = 1 << 20 };

#define ALERTS_PATH "/api/v2/alerts"

struct rw_receiver {
    struct rw_ruler *ruler;
    struct rw_addressee to;
    struct rw_buf path;
    bool is_posting;
    int64_t pause_us, next_us;
    struct rw_err err; /* of the last post */

    /* The job's. */
    struct rw_job job;
    struct rw_settings settings;
    struct rw_web_call call;
    struct rw_err outcome;
};

/* ---- on a worker ---- */

static const char *get_setting(const struct rw_settings *s, const char *key)
{
    const struct rw_receiver *x =
        (const void *)((const char *)s - offsetof(struct rw_receiver, settings));
    return strcmp(key, "ssl.ca.location") == 0
               ? rw_config_text(x->ruler->shard->broker->config, "rollway.alerts.ssl.ca.location")
               : NULL;
}

static bool is_stopped(void *ruler)
{
    return ((struct rw_ruler *)ruler)->stops_posting;
}

static int exchange(struct rw_receiver *x, struct rw_err *ret_err)
{
    const struct rw_broker *b = x->ruler->shard->broker;
    if (!b->dialer)
        return RW_E_UNSUPPORTED;
    struct rw_dialer dialer = {b->dialer->ops, is_stopped, x->ruler, NULL};
    x->call.deadline_us = rw_mono_us(b->env->clock) + POST_US;
    return rw_web_send(&x->call, b->env->vfs, &dialer, NULL, &x->settings, ret_err);
}

/* Everybody may read the outcome, while a webhook's answer may echo its URL or the alert's lines.
 * So of a webhook only plain words are quoted, such as Slack's "channel_is_archived". */
static int quotable_length(const struct rw_receiver *x, const char *body)
{
    enum { QUOTE_BYTES = 170 };
    const int status = x->call.answer.status;
    int n = 0;
    if ((x->to.is_webhook || (status != 400 && status != 422)) && strpbrk(body, "/{<\"="))
        return 0;
    while (n < QUOTE_BYTES && body[n] >= ' ' && body[n] <= '~')
        n++;
    return n;
}

static void post_notice(struct rw_job *job)
{
    struct rw_receiver *x = RW_CONTAINER(job, struct rw_receiver, job);
    const char *kind = x->to.is_webhook ? "the webhook" : "Alertmanager";
    struct rw_err err = {0};
    const int rc = exchange(x, &err), status = x->call.answer.status;
    x->outcome.code = RW_OK;
    if (status / 100 == 2)
        return;
    const char *body = rw_buf_cstr(&x->call.answer.body);
    const int n_quoted = quotable_length(x, body);
    if (status)
        rw_err_set(&x->outcome, RW_E_REFUSED, "%s at %s:%u%s answers with HTTP %d%s%s%.*s", kind,
                   x->call.host, x->call.port, rw_web_route(&x->call), status,
                   status / 100 == 3 ? ", and redirections are not followed" : "",
                   n_quoted ? ": " : "", n_quoted, body);
    else
        rw_err_set(&x->outcome, RW_E_REFUSED, "%s at %s:%u%s does not take alerts: %s", kind,
                   x->call.host, x->call.port, rw_web_route(&x->call),
                   err.code ? err.text : rw_code_text(rc));
}

/* ---- on the shard ---- */

static void notice_posted(struct rw_job *job)
{
    struct rw_receiver *x = RW_CONTAINER(job, struct rw_receiver, job);
    struct rw_ruler *r = x->ruler;
    if (!rw_ruler_release(r))
        return;
    x->is_posting = false;
    x->err = x->outcome;
    x->pause_us = x->err.code ? rw_backoff_after(PAUSE_US, PAUSE_US_MAX, x->pause_us) : 0;
    if (x->call.answer.status == 413 && rw_notice_halve(&x->to, x->call.form.n))
        x->pause_us = 0;
    x->next_us = rw_shard_now_us(r->shard) + x->pause_us;
    rw_buf_deinit(&x->call.form);
    rw_buf_deinit(&x->call.answer.body);
    x->call.answer = (struct rw_web_answer){0};
    rw_metric_add(r->shard->metrics, RW_METRIC_ALERT_NOTICES, 1);
    rw_metric_add(r->shard->metrics, RW_METRIC_ALERT_NOTICES_FAILED, x->err.code != RW_OK);
    rw_notice_ended(&r->book, &x->to, !x->err.code, rw_shard_wall_ms(r->shard));
    rw_ruler_wake(r);
}

void rw_receivers_tell(struct rw_ruler *r)
{
    for (struct rw_receiver *x = r->receivers; x < r->receivers + r->n_receivers; x++) {
        if (x->is_posting || rw_shard_now_us(r->shard) < x->next_us ||
            !rw_notice_write(&r->book, &x->to, rw_shard_wall_ms(r->shard), &x->call.form))
            continue;
        x->is_posting = true;
        x->job = (struct rw_job){.work = post_notice, .done = notice_posted};
        rw_ruler_hold(r);
        rw_shard_submit(r->shard, RW_JOB_POST, &x->job);
    }
}

const char *rw_receivers_problem(const struct rw_ruler *r)
{
    for (int i = 0; i < r->n_receivers; i++)
        if (r->receivers[i].err.code)
            return r->receivers[i].err.text;
    return r->n_receivers > 0 ? NULL
                              : RW_NO_RECEIVER_TEXT
               " or rollway.alerts.webhook.urls on every broker";
}

/* ---- opening and closing ---- */

static void set_path(struct rw_receiver *x, struct rw_str path)
{
    const int32_t n = (int32_t)strlen(ALERTS_PATH);
    while (!x->to.is_webhook && path.n > 0 && path.p[path.n - 1] == '/')
        path.n--;
    rw_buf_add(&x->path, path.p, (size_t)path.n);
    if (!x->to.is_webhook &&
        (path.n < n || memcmp(path.p + path.n - n, ALERTS_PATH, (size_t)n) != 0))
        rw_buf_add_str(&x->path, ALERTS_PATH);
    x->call.path = rw_buf_cstr(&x->path);
}

static void set_login(struct rw_receiver *x, struct rw_str escaped)
{
    struct rw_buf user = {0}, password = {0};
    if (escaped.n == 0)
        return;
    rw_url_put_unescaped(&user, rw_text_cut(&escaped, ':'));
    rw_url_put_unescaped(&password, escaped);
    rw_web_add_password(&x->call.headers, rw_buf_cstr(&user), rw_buf_cstr(&password));
    x->call.headers.failed |= user.failed || password.failed;
    rw_buf_deinit(&user);
    rw_buf_deinit(&password);
}

/* The list has been checked with the settings. False: no memory. */
static bool add_receivers(struct rw_ruler *r, const char *key, bool are_webhooks)
{
    struct rw_str list = rw_str(rw_config_text(r->shard->broker->config, key));
    struct rw_web_call call = {.content_type = RW_HTTP_JSON, .body_max = ANSWER_BYTES};
    struct rw_receiver_url url;
    while (list.n > 0 && r->n_receivers < RW_RECEIVERS_MAX &&
           rw_config_take_receiver(&list, &call, &url)) {
        struct rw_receiver *x = &r->receivers[r->n_receivers];
        *x = (struct rw_receiver){r,
                                  {.index = r->n_receivers, .is_webhook = are_webhooks},
                                  .settings = {get_setting},
                                  .call = call};
        r->n_receivers++;
        set_path(x, url.path);
        set_login(x, url.login);
        if (x->path.failed || x->call.headers.failed)
            return false;
    }
    for (int i = 0; !are_webhooks && i < r->n_receivers; i++) /* they are added first */
        r->receivers[i].to.managers = rw_ruler_receivers(r);
    return true;
}

int rw_receivers_open(struct rw_ruler *r)
{
    r->receivers = rw_alloc_array(RW_RECEIVERS_MAX, sizeof(*r->receivers));
    if (r->receivers && add_receivers(r, "rollway.alerts.alertmanager.urls", false) &&
        add_receivers(r, "rollway.alerts.webhook.urls", true))
        return RW_OK;
    rw_receivers_close(r);
    return RW_E_NOMEM;
}

void rw_receivers_close(struct rw_ruler *r)
{
    for (int i = 0; r->receivers && i < r->n_receivers; i++) {
        rw_buf_deinit(&r->receivers[i].path);
        rw_web_call_deinit(&r->receivers[i].call);
    }
    rw_free(r->receivers);
}
