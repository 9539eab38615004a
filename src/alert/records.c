/*
 * See records.h. The time of a rule's last evaluation is stored with each change of its alerts, and
 * otherwise now and then: whoever takes over repeats the evaluations since, which changed nothing.
 */
#include "alert/records.h"

#include <stdlib.h>
#include "base/mem.h"
#include "line/text.h"
#include "logql/labels.h"

enum { TIME_EVERY_MS = 10000, WRITE_BYTES = 4 << 20 };

/* ---- loading ---- */

static struct rw_str text_or_null(struct rw_slice bytes)
{
    return bytes.n > 0 ? rw_text_of(bytes) : RW_STR_NULL;
}

/* Findings are matched with the labels that the rule gave. False: no memory. */
static bool split_labels(struct rw_alert *a)
{
    struct rw_buf own = {0};
    if (!strstr(a->labels, "\"" RW_TWIN_LABEL "\":"))
        return true;
    rw_logql_put_changed(&own, rw_str(a->labels), RW_STR_LIT(RW_TWIN_LABEL), RW_STR_LIT(""));
    const char *text = rw_buf_cstr(&own);
    char *labels = own.failed ? NULL : rw_strdup(text);
    rw_buf_deinit(&own);
    if (!labels)
        return false;
    a->twin_labels = a->labels;
    a->labels = labels;
    return true;
}

static int load_alerts(struct rw_rule_watch *w, const struct rw_alert_value *value)
{
    rw_rule_watch_deinit(w);
    for (int32_t i = 0; i < value->n_alerts; i++) {
        const struct rw_alert_value_alert *stored = &value->alerts[i];
        if (stored->labels.n == 0 || stored->annotations.n == 0)
            continue;
        struct rw_alert *a = rw_rule_watch_add(
            w, &(struct rw_finding){.labels = rw_text_of(stored->labels),
                                    .annotations = rw_text_of(stored->annotations),
                                    .value = stored->value,
                                    .lines = text_or_null(stored->lines),
                                    .link = text_or_null(stored->link)});
        if (!a || !split_labels(a))
            return RW_E_NOMEM;
        a->is_failure = stored->is_failure;
        a->is_new = stored->fired_ms != 0;
        a->active_ms = stored->active_ms;
        a->missing_ms = stored->missing_ms;
        a->fired_ms = stored->fired_ms;
        a->resolved_ms = stored->resolved_ms;
        a->told_firing = stored->is_firing_told ? ~0U : 0;
    }
    w->news = ~0U;
    w->has_new = true;
    return RW_OK;
}

static int load_watch(struct rw_book *b, const struct rw_alert_record *r)
{
    struct rw_book_watch *w = rw_book_watch_of(b, &r->key);
    if (!w)
        return RW_E_NOMEM;
    w->watch.is_changed |= !w->group;
    if (r->type == RW_RECORD_OF_ALERTS)
        return rw_hashes_add(&w->sources, r->value->topics, (size_t)r->value->n_topics)
                   ? load_alerts(&w->watch, r->value)
                   : RW_E_NOMEM;
    w->watch.evaluated_ms = w->stored_ms = r->value->evaluated_ms;
    return RW_OK;
}

/* rw_book_put() has the old group at hand while it makes the new one, so no alert is lost. */
int rw_book_load(struct rw_book *b, const struct rw_alert_records *records, bool with_alerts)
{
    int rc = RW_OK;
    for (size_t i = 0; i < b->n_groups; i++)
        b->groups[i]->is_changed = true;
    for (size_t i = 0; !rc && i < records->n; i++)
        if (records->at[i].type == RW_RECORD_OF_GROUP)
            rc = rw_book_put(b, &records->at[i].key, records->at[i].value);
    for (size_t i = b->n_groups; !rc && i-- > 0;)
        if (b->groups[i]->is_changed) /* no record has replaced it */
            rw_book_remove(b, b->groups[i]);
    for (size_t i = 0; !rc && with_alerts && i < records->n; i++)
        if (records->at[i].type != RW_RECORD_OF_GROUP)
            rc = load_watch(b, &records->at[i]);
    return rc;
}

/* ---- storing ---- */

/* Failures are sticky. */
struct maker {
    struct rw_arena *arena;
    struct rw_alert_records records;
    bool has_failed;
};

static void *allocate(struct maker *m, size_t count, size_t size)
{
    void *p = rw_arena_array(m->arena, count + 1, size);
    m->has_failed |= !p;
    return p;
}

static void *copy_array(struct maker *m, const void *p, size_t count, size_t size)
{
    void *copy = allocate(m, count, size);
    return copy && count > 0 ? memcpy(copy, p, count * size) : copy;
}

static struct rw_slice copy_bytes(struct maker *m, const void *p, size_t n)
{
    return rw_slice(copy_array(m, p, n, 1), n);
}

static struct rw_slice copy_text(struct maker *m, const char *text)
{
    return copy_bytes(m, text, text ? strlen(text) : 0);
}

/* Returns its value; NULL for a tombstone, and after a failure. */
static struct rw_alert_value *add_record(struct maker *m, enum rw_alert_record_type type,
                                         struct rw_alert_key key, bool is_tombstone)
{
    struct rw_alert_value *value = is_tombstone ? NULL : allocate(m, 0, sizeof(*value));
    m->has_failed |= !rw_book_copy_key(&key, m->arena);
    if (value)
        rw_alert_value_init(value);
    m->records.at[m->records.n++] = (struct rw_alert_record){type, key, value};
    return value;
}

bool rw_record_set_author(struct rw_alert_value *value, const struct rw_principal *author,
                          struct rw_arena *arena)
{
    struct maker m = {.arena = arena};
    value->author = author->name ? rw_text_of(copy_text(&m, author->name)) : RW_STR_NULL;
    value->groups = author->groups ? rw_text_of(copy_text(&m, author->groups)) : RW_STR_NULL;
    value->address = copy_bytes(&m, author->ip, sizeof(author->ip));
    return !m.has_failed;
}

static struct rw_alert_value *add_group(struct maker *m, struct rw_alert_key key,
                                        const struct rw_principal *author, struct rw_slice text)
{
    struct rw_alert_value *value = add_record(m, RW_RECORD_OF_GROUP, key, false);
    if (!value)
        return NULL;
    m->has_failed |= !rw_record_set_author(value, author, m->arena);
    value->text = copy_bytes(m, text.p, text.n);
    return value;
}

bool rw_record_of_group(const struct rw_rule_group *group, struct rw_alert_key key,
                        const struct rw_principal *author, struct rw_arena *arena,
                        struct rw_alert_record *ret_record)
{
    struct maker m = {.arena = arena, .records.at = ret_record};
    struct rw_buf text = {0};
    rw_rules_write(group, &text);
    const bool is_made = !text.failed && add_group(&m, key, author, rw_slice(text.p, text.n));
    rw_buf_deinit(&text);
    return is_made && !m.has_failed;
}

static void add_topics(struct maker *m, struct rw_alert_value *value, struct rw_hashes topics)
{
    value->topics = copy_array(m, topics.at, topics.n, sizeof(*topics.at));
    value->n_topics = (int32_t)topics.n;
}

/* The next ruler would tell webhooks of a settled one again. */
static bool is_worth_storing(const struct rw_alert *a)
{
    return a->active_ms || !a->is_settled;
}

static void add_alerts(struct maker *m, const struct rw_book_watch *w, unsigned receivers)
{
    size_t n = 0;
    for (size_t i = 0; i < w->watch.n_alerts; i++)
        n += is_worth_storing(&w->watch.alerts[i]);
    struct rw_alert_value *value = add_record(m, RW_RECORD_OF_ALERTS, w->key, n == 0);
    if (!value || !(value->alerts = allocate(m, n, sizeof(*value->alerts))))
        return;
    value->n_alerts = (int32_t)n;
    add_topics(m, value, w->sources);
    for (size_t i = 0, k = 0; k < n; i++) {
        const struct rw_alert *a = &w->watch.alerts[i];
        if (!is_worth_storing(a))
            continue;
        value->alerts[k++] = (struct rw_alert_value_alert){
            .labels = copy_text(m, rw_alert_labels(a)),
            .annotations = copy_text(m, a->annotations),
            .lines = copy_text(m, a->lines),
            .link = copy_text(m, a->link),
            .value = a->value,
            .active_ms = a->active_ms,
            .missing_ms = a->missing_ms,
            .fired_ms = a->fired_ms,
            .resolved_ms = a->resolved_ms,
            .is_failure = a->is_failure,
            .is_firing_told = receivers && (a->told_firing & receivers) == receivers};
    }
}

static bool is_due(const struct rw_book_watch *w)
{
    return w->watch.is_changed ||
           (w->watch.evaluated_ms && llabs(w->watch.evaluated_ms - w->stored_ms) >= TIME_EVERY_MS);
}

static void add_watch(struct maker *m, struct rw_book_watch *w, unsigned receivers)
{
    if (w->watch.is_changed)
        add_alerts(m, w, receivers);
    struct rw_alert_value *time = add_record(m, RW_RECORD_OF_TIME, w->key, !w->group);
    if (time)
        time->evaluated_ms = w->watch.evaluated_ms;
    w->stored_ms = w->watch.evaluated_ms;
    w->is_being_stored = w->watch.is_changed;
    w->watch.is_changed = false;
}

bool rw_book_has_changes(const struct rw_book *b)
{
    for (size_t i = 0; i < b->n_groups; i++)
        if (b->groups[i]->is_changed)
            return true;
    RW_BOOK_EACH (w, b)
        if (is_due(w))
            return true;
    return false;
}

int rw_book_take_changes(struct rw_book *b, unsigned receivers, struct rw_arena *arena,
                         struct rw_alert_records *ret_records)
{
    struct maker m = {.arena = arena};
    size_t n = 0;
    for (size_t i = 0; i < b->n_groups; i++)
        n += b->groups[i]->is_changed;
    RW_BOOK_EACH (w, b)
        n += is_due(w) ? 2 : 0;
    m.records.at = allocate(&m, n, sizeof(*m.records.at));
    if (!m.records.at)
        return RW_E_NOMEM;
    for (size_t i = 0; i < b->n_groups && arena->used < WRITE_BYTES; i++) {
        struct rw_book_group *g = b->groups[i];
        struct rw_alert_value *value =
            g->is_changed ? add_group(&m, g->key, &g->author, g->text) : NULL;
        if (!value)
            continue;
        add_topics(&m, value, g->topics);
        g->is_changed = false;
    }
    RW_BOOK_EACH (w, b)
        if (is_due(w) && arena->used < WRITE_BYTES)
            add_watch(&m, w, receivers);
    ret_records->at = m.records.at;
    ret_records->n = m.has_failed ? 0 : m.records.n;
    return m.has_failed ? RW_E_NOMEM : RW_OK;
}

void rw_book_changes_ended(struct rw_book *b, const struct rw_alert_records *records,
                           bool are_stored)
{
    for (size_t i = 0; !are_stored && i < records->n; i++) {
        const struct rw_alert_record *r = &records->at[i];
        struct rw_book_group *g = r->type == RW_RECORD_OF_GROUP ? rw_book_find(b, &r->key) : NULL;
        if (g)
            g->is_changed = true;
    }
    RW_LIST_EACH_SAFE (it, next, &b->watches) {
        struct rw_book_watch *w = RW_CONTAINER(it, struct rw_book_watch, link);
        const bool was_written = w->is_being_stored;
        w->is_being_stored = false;
        w->watch.is_changed |= was_written && !are_stored;
        if (was_written && !w->watch.is_changed && !w->group && w->watch.n_alerts == 0)
            rw_book_drop_watch(b, w);
    }
}
