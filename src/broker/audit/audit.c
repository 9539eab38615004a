/* See audit.h. The writer of diagnostics holds back no line of this logger: the bound is here. */
#include "broker/audit/audit.h"

#include "base/assert.h"
#include "base/map.h"
#include "base/mem.h"
#include "config/config.h"

enum { FIELDS_MAX = 11, NAME_BYTES = 300, DETAIL_BYTES = 4000 };
/* A source may have so many refusals written at once, and one more after each interval. */
enum { REFUSALS_AT_ONCE = 20, REFUSAL_INTERVAL_US = 10000000 };

static const char *const outcomes[] = {[RW_AUDIT_CHANGED] = "changed",
                                       [RW_AUDIT_PARTLY_CHANGED] = "partly changed",
                                       [RW_AUDIT_PERHAPS_CHANGED] = "perhaps changed",
                                       [RW_AUDIT_EXPORTED] = "exported",
                                       [RW_AUDIT_SIGNED_IN] = "signed in",
                                       [RW_AUDIT_SIGNED_OUT] = "signed out",
                                       [RW_AUDIT_NOT_CHANGED] = "not changed",
                                       [RW_AUDIT_DENIED] = "denied",
                                       [RW_AUDIT_LOGIN_REFUSED] = "login refused"};

const char *rw_audit_topic(const struct rw_config *config)
{
    enum rw_config_source source;
    const struct rw_config_key *key =
        rw_config_find(RW_SCOPE_BROKER, RW_STR_LIT("rollway.audit.topic"));
    const char *topic = rw_config_value(config, key, &source);
    return topic && *topic ? topic : NULL;
}

/* ---- budgets: one noisy client must neither fill the log nor hide the others ---- */

/* The name in a refused login is the sender's choice, and would give it any number of budgets. */
static struct rw_audit_budget *budget_of(struct rw_shard *s, const struct rw_audit_event *e)
{
    uint64_t hash = rw_hash(e->who->ip, sizeof(e->who->ip)) + e->outcome;
    if (e->outcome != RW_AUDIT_LOGIN_REFUSED)
        hash += rw_hash_str(rw_str(rw_principal_name(e->who)));
    return &s->audit_budgets[hash % RW_COUNT(s->audit_budgets)];
}

static bool spend_line(struct rw_audit_budget *b, int64_t now_us)
{
    const int64_t from_us = b->paid_at_us > now_us ? b->paid_at_us : now_us;
    if (from_us - now_us > (int64_t)(REFUSALS_AT_ONCE - 1) * REFUSAL_INTERVAL_US)
        return false;
    b->paid_at_us = from_us + REFUSAL_INTERVAL_US;
    return true;
}

/* ---- the line ---- */

struct fields {
    struct rw_kv of[FIELDS_MAX];
    struct rw_buf texts[FIELDS_MAX];
    size_t n;
};

/* A NUL would hide what follows it. */
static void add_text(struct fields *f, const char *key, struct rw_str text, int32_t most)
{
    struct rw_buf *copy = &f->texts[f->n];
    if (text.n <= 0)
        return;
    for (int32_t i = 0; i < text.n && i < most; i++)
        rw_buf_add_u8(copy, text.p[i] ? (uint8_t)text.p[i] : '?');
    if (text.n > most)
        rw_buf_add_str(copy, "...");
    f->of[f->n++] = rw_kv_str(key, rw_buf_cstr(copy));
}

static void add_address(struct fields *f, const struct rw_principal *who)
{
    struct rw_buf address = {0};
    rw_principal_print_address(who, &address);
    add_text(f, "address", rw_str(rw_buf_cstr(&address)), NAME_BYTES);
    rw_buf_deinit(&address);
}

static void add_untold(struct fields *f, struct rw_audit_budget *b)
{
    if (b->untold)
        f->of[f->n++] = rw_kv_uint("not_logged_before", b->untold);
    b->untold = 0;
}

static void add_fields(struct fields *f, const struct rw_audit_event *e)
{
    add_text(f, "user", rw_str(rw_principal_name(e->who)), NAME_BYTES);
    add_address(f, e->who);
    add_text(f, "operation", rw_str(e->operation), NAME_BYTES);
    add_text(f, "resource", rw_str(e->resource), NAME_BYTES);
    add_text(f, "name", e->name, NAME_BYTES);
    add_text(f, "detail", e->detail, DETAIL_BYTES);
    add_text(f, "why", e->why, DETAIL_BYTES);
    add_text(f, "client", e->client, NAME_BYTES);
    add_text(f, "forwarded_by", rw_str(e->forwarded_by), NAME_BYTES);
}

/* ---- to the topic ---- */

struct letter {
    struct rw_msg msg;
    int64_t time_ms;
    struct rw_buf json;
};

static void letter_arrived(struct rw_shard *zero, struct rw_msg *m)
{
    struct letter *l = RW_CONTAINER(m, struct letter, msg);
    struct rw_audit_sink *sink = zero->broker->audit_sink;
    if (sink && !l->json.failed) /* without its newline */
        sink->take(sink, l->time_ms,
                   (struct rw_str){(const char *)l->json.p, (int32_t)l->json.n - 1});
    rw_buf_deinit(&l->json);
    rw_free(l);
}

/* Shard 0 sends itself nothing: it refuses HTTP requests until the last turn of its loop. */
static void send_to_topic(struct rw_shard *s, const struct rw_diag_line *line)
{
    struct letter *l = rw_alloc(sizeof(*l));
    if (!l)
        return;
    *l = (struct letter){.msg.run = letter_arrived, .time_ms = rw_shard_wall_ms(s)};
    rw_diag_format_line(&l->json, RW_DIAG_JSON, false, l->time_ms,
                        rw_config_broker(s->config)->node_id, line);
    if (s->index == 0)
        letter_arrived(s, &l->msg);
    else
        rw_shard_send(s->broker->shards[0], &l->msg);
}

static void write_line(struct rw_shard *s, const char *msg, struct fields *take_fields)
{
    struct rw_diag *diag = s->env->diag;
    const struct rw_diag_line line = {RW_INFO, "audit", msg, take_fields->of, take_fields->n};
    if (diag && line.level >= __atomic_load_n(&diag->min_level, __ATOMIC_RELAXED))
        diag->write(diag, &line);
    if (s->config && rw_audit_topic(s->config) && !s->would_end) /* shard 0 may have ended */
        send_to_topic(s, &line);
    for (size_t i = 0; i < take_fields->n; i++)
        rw_buf_deinit(&take_fields->texts[i]);
}

/* ---- refusals that were left out: the source's next line counts them, or one of their own ---- */

static void write_untold(struct rw_shard *s, struct rw_audit_budget *b)
{
    struct rw_principal last = {0};
    struct fields f = {0};
    memcpy(last.ip, b->ip, sizeof(last.ip));
    add_address(&f, &last);
    add_untold(&f, b);
    write_line(s, "left out", &f);
}

static void write_untold_that_are_due(struct rw_timer *t)
{
    struct rw_shard *s = RW_CONTAINER(t, struct rw_shard, audit_timer);
    for (size_t i = 0; i < RW_COUNT(s->audit_budgets); i++) {
        struct rw_audit_budget *b = &s->audit_budgets[i];
        if (b->untold && spend_line(b, rw_shard_now_us(s)))
            write_untold(s, b);
        else if (b->untold)
            rw_timer_start_in(s->loop, t, REFUSAL_INTERVAL_US);
    }
}

static void leave_out(struct rw_shard *s, struct rw_audit_budget *b, const struct rw_principal *who)
{
    b->untold++;
    memcpy(b->ip, who->ip, sizeof(b->ip));
    s->audit_timer.fire = write_untold_that_are_due;
    if (!s->audit_timer.armed && !s->would_end)
        rw_timer_start_in(s->loop, &s->audit_timer, REFUSAL_INTERVAL_US);
}

void rw_audit_flush(struct rw_shard *s)
{
    rw_timer_stop(s->loop, &s->audit_timer);
    for (size_t i = 0; i < RW_COUNT(s->audit_budgets); i++)
        if (s->audit_budgets[i].untold)
            write_untold(s, &s->audit_budgets[i]);
}

/* ---- events ---- */

void rw_audit(struct rw_shard *s, const struct rw_audit_event *e)
{
    const bool is_refusal = e->outcome >= RW_AUDIT_NOT_CHANGED;
    struct rw_audit_budget *budget = budget_of(s, e);
    if (is_refusal && !spend_line(budget, rw_shard_now_us(s))) {
        leave_out(s, budget, e->who);
        return;
    }
    struct fields f = {0};
    add_fields(&f, e);
    if (is_refusal)
        add_untold(&f, budget);
    write_line(s, outcomes[e->outcome], &f);
}

void rw_audit_refused_login(struct rw_shard *s, const struct rw_net_peer *peer, const char *user,
                            const char *client, const char *why)
{
    struct rw_principal who = {.name = user};
    memcpy(who.ip, peer->ip, sizeof(who.ip));
    rw_audit(s, &(struct rw_audit_event){RW_AUDIT_LOGIN_REFUSED, &who, .why = rw_str(why),
                                         .client = rw_str(client)});
}
