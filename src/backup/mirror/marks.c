/* What a mirror records in the settings of its copies, for the promotion and for its own restart:
 * the source's brokers, the excluded topics, the leader epochs, and the partitions that have
 * diverged. */
#include "backup/mirror/round.h"

#include <stdio.h>
#include "backup/mirror/name_list.h"
#include "base/units.h"
#include "client/admin/configure.h"

enum { BROKERS_MAX = 50 };          /* twice as many addresses still fit into a setting */
enum { DIVERGED_BYTES_MAX = 4000 }; /* a longer list becomes *, for all partitions */
enum { EPOCHS_BYTES_MAX = 30000 };  /* those of further partitions are not stored */

/* Kafka lists its brokers in random order, and each round has to choose the same ones. */
static bool is_recorded(const struct rw_cluster *c, const struct rw_node *node)
{
    int rank = 0;
    for (int i = 0; i < c->n_nodes; i++)
        rank += c->nodes[i].id < node->id;
    return rank < BROKERS_MAX;
}

const char *rw_round_list_brokers(struct rw_mirror *m)
{
    const struct rw_cluster *source = m->source.cluster;
    struct rw_buf live = {0};
    for (int i = 0; i < source->n_nodes; i++) {
        const struct rw_node *n = &source->nodes[i];
        if (is_recorded(source, n))
            rw_buf_printf(&live, strchr(n->host, ':') ? "[%s]:%d," : "%s:%d,", n->host, n->port);
    }
    const struct rw_str text = rw_str(rw_buf_cstr(&live));
    const char *all =
        rw_name_list_join(rw_str(m->from), text, BROKERS_MAX, &m->round->restore.arena);
    rw_buf_deinit(&live);
    return all;
}

/* Some earlier addresses stay: a broker may be down, or a second mirror may use another listener.
 */
static int store_brokers(struct rw_mirror *m, struct rw_setting_change *changes)
{
    struct rw_restore *r = &m->round->restore;
    const struct rw_str live = rw_str(r->saved.brokers);
    const int n_earlier = (int)rw_min(2 * (int64_t)m->source.cluster->n_nodes + 4, BROKERS_MAX);
    int32_t n = 0;
    RW_LIST_EACH (it, &m->all_followed) {
        const struct rw_followed *f = rw_followed_of(it);
        const struct rw_str stored = rw_known_own(f->planned->is->settings, RW_MIRROR_SOURCE_KEY);
        if (rw_name_list_covers(stored, live))
            continue;
        const char *all = rw_name_list_join(live, stored, n_earlier, &r->arena);
        changes[n++] = rw_setting_becomes(RW_OF_TOPIC(f->topic), RW_STR_LIT(RW_MIRROR_SOURCE_KEY),
                                          rw_str(all));
    }
    return rw_admin_apply_changes(&m->target, changes, n, &r->arena);
}

/* Once for each topic, or two mirrors with different patterns would overwrite each other forever.
 */
static int store_patterns(struct rw_mirror *m, struct rw_setting_change *changes)
{
    const struct rw_str patterns = rw_str(m->args.excluded);
    int32_t n = 0;
    RW_LIST_EACH (it, &m->all_followed) {
        const struct rw_followed *f = rw_followed_of(it);
        const struct rw_str stored = rw_known_own(f->planned->is->settings, RW_MIRROR_EXCLUDE_KEY);
        if (!f->has_patterns && rw_text_compare(stored, patterns) != 0)
            changes[n++] = rw_setting_becomes(RW_OF_TOPIC(f->topic),
                                              RW_STR_LIT(RW_MIRROR_EXCLUDE_KEY), patterns);
    }
    const int rc = rw_admin_apply_changes(&m->target, changes, n, &m->round->restore.arena);
    if (rc)
        return rc;
    RW_LIST_EACH (it, &m->all_followed)
        rw_followed_of(it)->has_patterns = true;
    return RW_OK;
}

int32_t rw_mirror_next_epoch(struct rw_str *list)
{
    int64_t epoch = -1;
    return list->n > 0 && rw_units_parse_int(rw_text_cut(list, ','), &epoch) ? (int32_t)epoch : -1;
}

/* An empty copy matches in any epoch. One that is failing or stopped leaves the stored epoch, which
 * a second mirror may have advanced. */
static const char *list_epochs(struct rw_mirror *m, const struct rw_followed *f)
{
    const struct rw_topic *source = rw_seen_topic(&m->round->there, f->topic)->there;
    struct rw_buf list = {0};
    for (int32_t i = 0; i < f->n && list.n < EPOCHS_BYTES_MAX; i++) {
        const struct rw_copy_progress p = rw_followed_progress(m, f->copies[i]);
        int32_t epoch = f->copies[i]->stored_epoch;
        if (p.epoch >= 0 && !p.stop && !p.failing_since_ms)
            epoch = p.epoch;
        else if (epoch < 0 && f->planned->is->ends[i] == 0 && i < source->n_partitions)
            epoch = source->partitions[i].leader_epoch;
        rw_buf_printf(&list, i > 0 ? ",%d" : "%d", epoch);
    }
    const char *text = rw_arena_cstr(&m->round->restore.arena, rw_str(rw_buf_cstr(&list)));
    rw_buf_deinit(&list);
    return text;
}

/* Nodes of 0.6.0 do not know the setting. The mirror then remembers epochs only while it runs. */
static int store_epochs(struct rw_mirror *m, struct rw_setting_change *changes)
{
    const struct rw_str key = RW_STR_LIT(RW_MIRROR_EPOCHS_KEY);
    int32_t n = 0;
    RW_LIST_EACH (it, &m->all_followed) {
        const struct rw_followed *f = rw_followed_of(it);
        const struct rw_known_setting *stored = rw_known_find(f->planned->is->settings, key);
        const char *list = stored ? list_epochs(m, f) : NULL;
        if (list && !rw_str_is(stored->value, list))
            changes[n++] = rw_setting_becomes(RW_OF_TOPIC(f->topic), key, rw_str(list));
    }
    const int rc = rw_admin_apply_changes(&m->target, changes, n, &m->round->restore.arena);
    return rc && m->target.err->kafka == RW_KERR_INVALID_CONFIG ? RW_OK : rc;
}

int rw_round_store_marks(struct rw_mirror *m)
{
    struct rw_restore *r = &m->round->restore;
    if (m->promotes)
        return RW_OK;
    struct rw_setting_change *changes = rw_restore_array(r, m->followed.n, sizeof(*changes));
    int rc = store_brokers(m, changes);
    rc = rc || m->args.n_topics > 0 ? rc : store_patterns(m, changes);
    return rc ? rc : store_epochs(m, changes);
}

bool rw_mirror_is_marked_diverged(struct rw_known_settings topic, int32_t partition)
{
    const struct rw_str stored = rw_known_own(topic, RW_MIRROR_DIVERGED_KEY);
    char name[sizeof("-2147483648")];
    (void)snprintf(name, sizeof(name), "%d", partition);
    return rw_str_is(stored, "*") || rw_name_list_covers(stored, rw_str(name));
}

/* A partition stays in the list until its lane has found it to match. */
static const char *list_diverged(struct rw_mirror *m, const struct rw_followed *f)
{
    struct rw_buf list = {0};
    for (int32_t i = 0; i < f->n; i++) {
        const struct rw_copy_progress p = rw_followed_progress(m, f->copies[i]);
        const bool matches = p.end >= 0 && !p.stop && !p.failing_since_ms;
        if (rw_mirror_stop_is_divergence(p.stop) || (f->copies[i]->rules.has_diverged && !matches))
            rw_buf_printf(&list, list.n > 0 ? ",%d" : "%d", i);
    }
    const char *text = list.n > DIVERGED_BYTES_MAX ? "*" : rw_buf_cstr(&list);
    text = rw_arena_cstr(&m->round->restore.arena, rw_str(text));
    rw_buf_deinit(&list);
    return text;
}

int rw_round_store_diverged(struct rw_mirror *m)
{
    struct rw_restore *r = &m->round->restore;
    struct rw_setting_change *changes = rw_restore_array(r, m->followed.n, sizeof(*changes));
    int32_t n = 0;
    RW_LIST_EACH (it, &m->all_followed) {
        const struct rw_followed *f = rw_followed_of(it);
        const struct rw_str stored = rw_known_own(f->planned->is->settings, RW_MIRROR_DIVERGED_KEY);
        const char *list = list_diverged(m, f);
        if (*list ? !rw_str_is(stored, list) : stored.n > 0)
            changes[n++] =
                rw_setting_becomes(RW_OF_TOPIC(f->topic), RW_STR_LIT(RW_MIRROR_DIVERGED_KEY),
                                   *list ? rw_str(list) : RW_STR_NULL);
    }
    return rw_admin_apply_changes(&m->target, changes, n, &r->arena);
}

int rw_mirror_recall_brokers(struct rw_admin *a, const struct rw_restore_args *args,
                             const char *from, struct rw_arena *arena, const char **ret_brokers)
{
    struct rw_arena scratch = {0};
    struct rw_seen_topics here = {0};
    const char *all = from;
    const int rc = rw_seen_topics_ask(a, args, NULL, &scratch, &here);
    for (size_t i = 0; !rc && i < here.n; i++) {
        const struct rw_str stored = rw_known_own(here.at[i].settings, RW_MIRROR_SOURCE_KEY);
        if (rw_name_list_covers(stored, rw_str(from)) && !rw_name_list_covers(rw_str(all), stored))
            all = rw_name_list_join(rw_str(all), stored, BROKERS_MAX, arena);
    }
    rw_arena_deinit(&scratch);
    if (!rc)
        *ret_brokers = all;
    return rc;
}
