/* What a mirror says, and its metrics. Every round finds the same things, which are told once. */
#include "backup/mirror/round.h"

#include "backup/mirror/name_list.h"
#include "base/order.h"
#include "base/out_of_memory.h"
#include "client/admin/one_topic.h"
#include "meta/log_topics.h"

enum {
    FORGETS_MS = 120000, /* what no round has said for so long */
    FAILING_MS = 10000,  /* an election is no fault */
    HELD_MS = 30000
};

static bool is_item(const void *item, const void *key)
{
    return item == key;
}

bool rw_mirror_hashes_have(const struct rw_map *set, uint64_t hash)
{
    return rw_map_get(set, hash, is_item, (void *)(uintptr_t)(hash | 1));
}

void rw_mirror_hashes_add(struct rw_map *set, uint64_t hash)
{
    if (!rw_mirror_hashes_have(set, hash))
        rw_assert_allocated(rw_map_put(set, hash, (void *)(uintptr_t)(hash | 1)));
}

/* ---- words ---- */

static bool is_news(struct rw_mirror *m, const char *text)
{
    const uint64_t hash = rw_hash_str(rw_str(text));
    if (rw_mirror_now_ms(m) - m->told_ms > FORGETS_MS) {
        m->told_ms = rw_mirror_now_ms(m);
        rw_map_deinit(&m->told[1]);
        m->told[1] = m->told[0];
        m->told[0] = (struct rw_map){0};
    }
    const bool is_known =
        rw_mirror_hashes_have(&m->told[0], hash) || rw_mirror_hashes_have(&m->told[1], hash);
    rw_mirror_hashes_add(&m->told[0], hash);
    return !is_known;
}

void rw_mirror_tell_note(void *mirror, const char *text)
{
    struct rw_mirror *m = mirror;
    if (is_news(m, text))
        rw_admin_tell(m->caller->admin, "%s", text);
}

void rw_mirror_tell_fault(void *mirror, const char *text, const char *hint)
{
    struct rw_mirror *m = mirror;
    m->n_faults++;
    if (is_news(m, text))
        rw_restore_fault(m->caller, hint && *hint ? hint : NULL, "%s", text);
}

void rw_mirror_tell_omission(struct rw_mirror *m, const char *text, const char *hint)
{
    m->has_omitted = true;
    if (is_news(m, text))
        rw_restore_fault(m->caller, hint, "%s", text);
}

void rw_mirror_tell_failure(struct rw_mirror *m, int rc)
{
    if (rc && rc != RW_E_CANCELED)
        rw_mirror_tell_fault(m, m->target.err->text, m->target.err->hint);
}

/* The source does not list the topic of this copy, which may be another mirror's. */
static void tell_absence(struct rw_mirror *m, const struct rw_seen_topic *t)
{
    struct rw_restore *r = &m->round->restore;
    const char *name = t->there->name;
    if (!rw_str_is(rw_known_moment(t->settings), r->saved.moment)) {
        if (m->promotes ||
            rw_name_list_covers(rw_known_own(t->settings, RW_MIRROR_SOURCE_KEY), rw_str(m->from)))
            rw_restore_fault(&m->once,
                             "check --from; if its source is lost, promote it with --force",
                             "%s is not mirrored: %s is not its source cluster, or was recreated",
                             name, m->from);
    } else if (rw_admin_topic_is_hidden(&m->source, rw_str(name), &r->arena)) {
        rw_restore_fault(&m->once, "that needs Read and DescribeConfigs on it",
                         "%s is not mirrored: the source hides it from this user", name);
        m->round->lacks_output = true;
    } else if (r->saved.n_topics == 0) { /* it may have lost its disks */
        rw_restore_fault(&m->once, "promote it with --force, or delete it",
                         "%s was deleted at the source, which has none of the topics left", name);
    } else {
        rw_admin_tell(&m->target, "%s was deleted at the source, and stays here", name);
    }
}

static void tell_gap(struct rw_mirror *m, const char *topic, struct rw_str gap)
{
    if (gap.n > 0)
        rw_admin_tell(
            &m->target,
            "warning: %s has a gap: the source deleted offsets %.*s before they were copied", topic,
            gap.n, gap.p);
}

void rw_mirror_tell_history(struct rw_mirror *m, const struct rw_seen_topic *t)
{
    if (rw_seen_awaits_promotion(t))
        tell_gap(m, t->there->name, rw_known_own(t->settings, RW_MIRROR_GAP_KEY));
    else if (rw_text_begins(rw_known_moment(t->settings), RW_MIRROR_MOMENT))
        rw_admin_tell(&m->target,
                      "warning: %s was promoted earlier, and gets nothing from the source; if that "
                      "was a drill, delete it to have it mirrored again",
                      t->there->name);
}

static void tell_excluded(struct rw_mirror *m)
{
    const struct rw_cluster *source = m->source.cluster;
    for (int i = 0; m->args.n_topics == 0 && i < source->n_topics; i++) {
        const struct rw_topic *t = source->topics[i];
        if (!t->error && !t->internal && !rw_mirror_selects(&m->args, t->name))
            rw_admin_tell(&m->target, "not copied: the topic %s, which is excluded", t->name);
    }
}

/* The value once the plan is carried out. Null: not known. */
static struct rw_str planned_value(const struct rw_restore *r, const struct rw_planned_topic *t,
                                   struct rw_str key)
{
    for (size_t i = 0; i < t->gets.n; i++)
        if (rw_str_eq(t->gets.at[i].name, key))
            return t->gets.at[i].value;
    const struct rw_known_setting *k =
        rw_known_find(t->is->exists ? t->is->settings : r->present.defaults, key);
    return k ? k->value : RW_STR_NULL;
}

static void tell_settings(struct rw_mirror *m, const struct rw_planned_topic *t)
{
    const struct rw_restore *r = &m->round->restore;
    const char *name = t->is->name, *tiered = "remote.storage.enable";
    for (size_t i = 0; i < t->was->settings.n; i++) {
        const struct rw_known_setting *k = &t->was->settings.at[i];
        const bool is_state =
            rw_str_is(k->key, RW_CLOSING_KEY) || rw_text_begins(k->key, "rollway.restore.") ||
            rw_text_begins(k->key, "rollway.cold.") || rw_str_is(k->key, RW_LOGS_MARK);
        if (!is_state && !rw_str_eq(planned_value(r, t, k->key), k->value))
            rw_admin_tell(&m->target, "not copied: %s=%s of %s", k->key.p, k->value.p, name);
    }
    if (rw_str_is(rw_saved_setting(&r->saved, t->was, tiered), "true") &&
        !rw_str_is(planned_value(r, t, rw_str(tiered)), "true"))
        rw_admin_tell(&m->target,
                      "warning: %s uses tiered storage only at the source, so all its records need "
                      "local disk space here",
                      name);
    if (rw_str_is(planned_value(r, t, RW_STR_LIT(RW_UNCLEAN_KEY)), "true"))
        rw_admin_tell(&m->target,
                      "warning: %s has " RW_UNCLEAN_KEY
                      "=true here, which can lose acknowledged records",
                      name);
}

static void tell_topic(struct rw_mirror *m, const struct rw_planned_topic *t)
{
    if (t->fate == RW_TOPIC_REFUSED)
        rw_restore_fault(&m->once,
                         rw_known_are_mirroring(t->is->settings) ? RW_MIRROR_ANEW_HINT : NULL,
                         "%s is not mirrored: %s", t->is->name, t->why);
    if (t->fate == RW_TOPIC_KEPT || rw_known_are_mirroring(t->is->settings))
        rw_mirror_tell_history(m, rw_seen_topic(&m->round->here, t->is->name));
    if (rw_topic_is_written(t))
        tell_settings(m, t);
}

static void tell_opened(struct rw_mirror *m, const char *topic)
{
    const char *hint = rw_arena_printf(
        &m->round->restore.arena,
        "promote it with --force, or close it again: rollway topic alter %s --set " RW_CLOSING_KEY
        "=0 --set " RW_RESTORE_PENDING_KEY "=" RW_RESTORE_INHERITS,
        topic);
    rw_restore_fault(&m->once, hint, "%s is not mirrored: it was opened without a promotion",
                     topic);
}

void rw_round_tell_plan(struct rw_mirror *m)
{
    const struct rw_round *round = m->round;
    const struct rw_restore_plan *plan = &round->restore.plan;
    for (size_t i = 0; i < plan->warnings.n; i++)
        rw_mirror_tell_note(m, plan->warnings.at[i]);
    for (const struct rw_planned_topic *t = plan->topics; t < plan->topics + plan->n_topics; t++)
        tell_topic(m, t);
    tell_excluded(m);
    for (const struct rw_seen_topic *t = round->here.at; t < round->here.at + round->here.n; t++) {
        const char *name = t->there->name;
        if (!rw_seen_awaits_promotion(t) || !rw_mirror_wants(&m->args, t->there))
            continue;
        if (!rw_known_are_mirroring(t->settings))
            tell_opened(m, name);
        else if (!rw_seen_topic(&round->there, name))
            tell_absence(m, t);
        else if (rw_seen_has_masks(t))
            rw_admin_tell(&m->target,
                          "%s: its masks apply to the copy, also to records older than the masks, "
                          "and withhold each value that they cannot check",
                          name);
    }
}

void rw_round_tell_stalls(struct rw_mirror *m)
{
    const int64_t now_ms = rw_mirror_now_ms(m);
    RW_LIST_EACH (it, &m->all_followed) {
        const struct rw_followed *f = rw_followed_of(it);
        for (int32_t i = 0; i < f->n; i++) {
            const struct rw_copy_progress p = rw_followed_progress(m, f->copies[i]);
            tell_gap(m, f->topic, rw_str(p.gap));
            if (p.stop)
                rw_restore_fault(&m->once, RW_MIRROR_ANEW_HINT, "%s-%d is stopped: %s", f->topic, i,
                                 rw_mirror_stop_text(p.stop));
            else if (p.failing_since_ms && now_ms - p.failing_since_ms > FAILING_MS)
                rw_restore_fault(&m->once, NULL, "a partition of %s waits: %s", f->topic, p.error);
        }
    }
    if (m->args.no_groups || now_ms - m->positions_ms < HELD_MS || m->stored == m->round)
        return;
    const struct rw_copy *laggard = m->held ? rw_round_find_laggard(m) : NULL;
    if (laggard)
        rw_admin_tell(&m->target,
                      "the committed offsets of all groups wait for %s, which may hold their "
                      "output: it is behind, or has an open transaction",
                      laggard->topic);
    else if (m->round->lacks_output)
        rw_admin_tell(&m->target, "the committed offsets of all groups wait for a topic that is "
                                  "reported above as not mirrored, and may hold their output");
}

/* ---- numbers ---- */

enum measure { LAG_MS, LAG_OFFSETS, SKIPPED, STOPPED };

static int64_t measure(const struct rw_mirror *m, const struct rw_followed *f, enum measure which)
{
    const int64_t now_ms = rw_mirror_now_ms(m);
    int64_t all[STOPPED + 1] = {0};
    rw_lanes_lock(&m->shared);
    for (int32_t i = 0; i < f->n; i++) {
        const struct rw_copy *c = f->copies[i];
        all[LAG_MS] = rw_max(all[LAG_MS], now_ms - rw_max(c->progress.current_ms, c->since_ms));
        all[LAG_OFFSETS] += rw_max(0, c->source_end - rw_max(c->progress.end, c->seen_end));
        all[SKIPPED] += c->progress.skipped;
        all[STOPPED] += c->progress.stop != RW_MIRROR_GOES_ON;
    }
    rw_lanes_unlock(&m->shared);
    return all[which];
}

struct rw_mirror_totals rw_mirror_totals(const struct rw_mirror *m)
{
    rw_lanes_lock(&m->shared);
    struct rw_mirror_totals totals = {m->shared.offsets, m->shared.bytes, 0};
    rw_lanes_unlock(&m->shared);
    RW_LIST_EACH (it, &m->all_followed)
        totals.behind += measure(m, rw_followed_of(it), LAG_OFFSETS);
    return totals;
}

static void put_head(struct rw_buf *out, const char *name, const char *help)
{
    rw_buf_printf(out, "# HELP rollway_mirror_%s %s\n# TYPE rollway_mirror_%s %s\n", name, help,
                  name, strstr(name, "_total") ? "counter" : "gauge");
}

static void put_single(struct rw_buf *out, const char *name, const char *help, double value)
{
    put_head(out, name, help);
    rw_buf_printf(out, "rollway_mirror_%s %.15g\n", name, value);
}

static void put_of_topics(const struct rw_mirror *m, struct rw_buf *out, enum measure which,
                          const char *name, const char *help)
{
    put_head(out, name, help);
    RW_LIST_EACH (it, &m->all_followed)
        rw_buf_printf(out, "rollway_mirror_%s{topic=\"%s\"} %.15g\n", name,
                      rw_followed_of(it)->topic,
                      (double)measure(m, rw_followed_of(it), which) / (which == LAG_MS ? 1000 : 1));
}

void rw_mirror_put_metrics(const struct rw_mirror *m, struct rw_buf *out)
{
    put_of_topics(m, out, LAG_MS, "lag_seconds",
                  "Age of the latest time up to which the copy has all committed records.");
    put_of_topics(m, out, LAG_OFFSETS, "lag_offsets", "Offsets of the source that the copy lacks.");
    put_of_topics(m, out, SKIPPED, "skipped_offsets_total",
                  "Offsets that the source deleted before they were copied.");
    put_of_topics(m, out, STOPPED, "stopped_partitions",
                  "Partitions whose mirroring cannot continue.");
    put_single(out, "positions_age_seconds", "Age of the mirrored committed offsets of groups.",
               (double)(rw_mirror_now_ms(m) - m->positions_ms) / 1000);
    put_single(out, "faults", "Errors in the last round; the mirror's output lists them.",
               m->n_last_faults + m->has_omitted);
    put_single(out, "copied_bytes_total", "Bytes of records that were read from the source.",
               (double)rw_mirror_totals(m).bytes);
}
