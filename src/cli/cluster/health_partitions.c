/* The facts about topics: replicas, moves, settings, and who could lead. */
#include "cli/cluster/examination.h"

#include "admin/reassignments.h"
#include "admin/restoring.h"
#include "admin/settings.h"
#include "admin/topics.h"
#include "cli/admin/replica_states.h"
#include "health/durability.h"
#include "health/topic_lookup.h"

typedef struct rw_list_partition_reassignments_response moves;

/* A move may end or begin while the metadata is fetched, so they are listed on both sides of it. */
struct known_moves {
    const moves *before, *after; /* NULL: not told */
};

static const moves *list_moves(struct rw_examination *x)
{
    const moves *m = rw_exam_ask(x, x->witness, rw_build_list_moves(x->arena, RW_ADMIN_ANSWER_MS));
    return m && !m->error_code ? m : NULL;
}

static struct known_moves find_moves(struct rw_examination *x, struct rw_health_facts *f)
{
    struct known_moves known = {0};
    const bool would_answer =
        f->quorum ? rw_health_quorum(f->quorum) != NULL : !f->why_no_controller;
    if (!rw_cli_lacks_replicas(x->cluster) || !would_answer || !(known.before = list_moves(x)))
        return known;
    if (rw_exam_refresh(x))
        f->why_no_topics = rw_exam_text(x, "%s", x->client->err.text);
    known.after = list_moves(x);
    for (int32_t i = 0; known.after && i < known.after->n_topics; i++)
        f->moving += known.after->topics[i].n_partitions;
    return known;
}

/* For the first partition without a leader, which is the one that is named. False: it has none. */
static bool ask_candidates(struct rw_examination *x, struct rw_health_topic *t)
{
    int32_t index = 0;
    while (index < t->n_partitions && t->partitions[index].leader >= 0)
        index++;
    if (index == t->n_partitions)
        return false;
    const struct rw_describe_topic_partitions_response *m =
        rw_exam_ask(x, x->witness, rw_build_describe_partition(x->arena, rw_str(t->name), index));
    if (m && m->n_topics == 1 && m->topics->n_partitions == 1) {
        const struct rw_describe_topic_partitions_response_partition *row = m->topics->partitions;
        struct rw_meta_partition *p = &t->partitions[index];
        p->eligible = row->eligible_leader_replicas;
        p->n_eligible = row->n_eligible_leader_replicas;
        p->last_known = row->last_known_elr;
        p->n_last_known = row->n_last_known_elr;
    }
    return true;
}

static bool is_replicated(const struct rw_health_topic *t)
{
    for (int32_t k = 0; k < t->n_partitions; k++)
        if (t->partitions[k].n_replicas > 1)
            return true;
    return false;
}

static struct rw_setting_seen look_at_setting(void *settings, const char *key)
{
    const struct rw_describe_configs_response_config *c = rw_settings_find(settings, key);
    return (struct rw_setting_seen){c ? c->value : rw_str(NULL),
                                    c && c->config_source == RW_SOURCE_TOPIC};
}

const struct rw_describe_configs_response *rw_exam_settings(struct rw_examination *x,
                                                            const struct rw_health_facts *f,
                                                            struct rw_str *keys, int32_t n_keys)
{
    struct rw_settings_query *all = rw_exam_array(x, f->n_topics, sizeof(*all));
    for (int i = 0; i < f->n_topics; i++)
        all[i] = (struct rw_settings_query){RW_OF_TOPIC(f->topics[i].name), keys, n_keys};
    return rw_exam_ask(x, x->witness, rw_build_describe_settings(x->arena, all, f->n_topics, 0));
}

static void ask_settings(struct rw_examination *x, struct rw_health_facts *f)
{
    struct rw_str keys[4 + 2 * RW_WEAKENINGS] = {
        RW_STR_LIT("min.insync.replicas"), RW_STR_LIT(RW_CLOSING_KEY),
        RW_STR_LIT(RW_RESTORE_PENDING_KEY), RW_STR_LIT(RW_MIRROR_SOURCE_KEY)};
    int32_t n_keys = 4;
    for (const struct rw_weakening *w = rw_weakenings; w < rw_weakenings + RW_WEAKENINGS; w++) {
        keys[n_keys++] = rw_str(w->topic_key);
        if (w->unless_key)
            keys[n_keys++] = rw_str(w->unless_key);
    }
    const struct rw_describe_configs_response *m =
        f->n_topics ? rw_exam_settings(x, f, keys, n_keys) : NULL;
    struct rw_lookup topics = {0};
    for (int k = 0; m && k < m->n_results; k++) {
        struct rw_health_topic *t = rw_health_find_topic(f, &topics, m->results[k].resource_name);
        if (!t)
            continue;
        t->hides_settings = m->results[k].error_code == RW_KERR_TOPIC_AUTHORIZATION_FAILED;
        t->is_being_restored =
            rw_settings_are_restoring(&m->results[k]) && !rw_settings_are_mirroring(&m->results[k]);
        t->weakenings = rw_weakenings_find(look_at_setting, &m->results[k]);
        if (is_replicated(t))
            t->in_sync_min = (int32_t)rw_settings_number(&m->results[k], keys[0].p, 0);
    }
    rw_lookup_deinit(&topics);
}

void rw_exam_topics(struct rw_examination *x, struct rw_health_facts *f)
{
    const struct known_moves known = find_moves(x, f);
    f->topics = rw_exam_array(x, x->cluster->n_topics, sizeof(*f->topics));
    for (int i = 0; i < x->cluster->n_topics; i++) {
        const struct rw_topic *t = x->cluster->topics[i];
        struct rw_meta_partition *states = rw_cli_replica_states(t, x->arena);
        f->topics[f->n_topics++] = (struct rw_health_topic){
            .name = t->name, .n_partitions = t->n_partitions, .partitions = states, .id = t->id};
    }
    rw_cli_mark_moves(f, known.before);
    rw_cli_mark_moves(f, known.after);
    ask_settings(x, f);
    for (int i = 0, asked = 0; i < f->n_topics && asked < RW_HEALTH_FINDINGS_MAX; i++)
        asked += ask_candidates(x, &f->topics[i]);
}
