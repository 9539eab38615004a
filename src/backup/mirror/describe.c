/* Chooses what a round requests of both clusters, and which topics it mirrors. */
#include "backup/mirror/round.h"

#include "backup/source/source.h"
#include "meta/schemas.h"

static bool is_taken(void *mirror, const struct rw_seen_topic *t)
{
    struct rw_mirror *m = mirror;
    const char *name = t->there->name;
    const struct rw_seen_topic *here = rw_seen_topic(&m->round->here, name);
    const int16_t error = (int16_t)(t->error || !here ? t->error : here->error);
    if (strcmp(name, RW_SCHEMAS_TOPIC) == 0 && !rw_round_copies_schemas_topic(m))
        return false;
    if (rw_str_is(rw_str(m->brokers.audit_topic), name)) {
        rw_admin_tell(&m->target, "%s is skipped: this cluster writes its own audit log there",
                      name);
        return false;
    }
    if (!error && t->n_partitions > 0)
        return true;
    rw_restore_fault(
        &m->once,
        error == RW_KERR_TOPIC_AUTHORIZATION_FAILED ? "that needs DescribeConfigs on it" : NULL,
        "%s is not mirrored: %s does not describe it (%s)", name,
        t->error ? "the source" : "this cluster", rw_kerr_name(error));
    m->round->lacks_output = true;
    return false;
}

/* Only the first round looks for what is omitted: each denied request adds a line to the source's
 * audit log. A promotion looks again. */
static void choose_kinds(const struct rw_mirror *m, struct rw_source *s)
{
    const struct rw_restore_args *args = &m->args;
    s->required = args->no_acls ? 0 : RW_STATE(ACLS);
    s->copied = s->required | RW_STATE(TOPICS) |
                (args->no_groups ? 0 : RW_STATE(OFFSETS) | RW_STATE(GROUP_SETTINGS));
    if (m->has_planned)
        return;
    s->copied |= (args->no_schemas ? 0 : RW_STATE(SCHEMAS)) |
                 (args->n_topics > 0 ? 0 : RW_STATE(HIDDEN_TOPICS));
    s->omitted = ~s->copied & (RW_STATE(OFFSETS) | RW_STATE(ACLS) | RW_STATE(QUOTAS) |
                               RW_STATE(USERS) | RW_STATE(ALERT_RULES) | RW_STATE(SCHEMAS));
}

/* Kafka silently omits the groups of an offline partition from its lists. */
static void check_coordinators(struct rw_mirror *m)
{
    static const char *gap =
        "the source does not list all groups: a partition of __consumer_offsets has no leader";
    const struct rw_topic *t = rw_cluster_topic(m->source.cluster, "__consumer_offsets");
    struct rw_group_list *groups = &m->round->groups;
    for (int32_t i = 0; t && !t->error && groups->n_gaps == 0 && i < t->n_partitions; i++)
        if (t->partitions[i].leader < 0) {
            groups->gaps = &gap;
            groups->n_gaps = groups->gaps_cap = 1;
            rw_mirror_tell_fault(m, gap, NULL);
        }
}

static void tell_uncopied(struct rw_mirror *m, const struct rw_source *s)
{
    for (int kind = 0; kind < RW_STATE_KINDS; kind++) {
        const char *what = rw_state_warning((enum rw_state_kind)kind, s->outcomes[kind]);
        const char *text = what ? rw_arena_printf(s->arena, "not copied: %s", what) : NULL;
        if (text && rw_state_is_hidden(s->outcomes[kind]) && !m->skips_hidden)
            rw_mirror_tell_omission(m, text, "--visible-only skips what the source hides");
        else if (text)
            rw_mirror_tell_note(m, text);
    }
}

static int describe_source(struct rw_mirror *m, struct rw_source *s)
{
    struct rw_restore *r = &m->round->restore;
    struct rw_cluster *source = m->source.cluster;
    r->saved = (struct rw_saved_cluster){RW_RECORDS_ARE_MIRRORED, .time_ms = rw_mirror_now_ms(m),
                                         .brokers = m->from};
    int rc = rw_cluster_refresh(source, NULL, 0, false, m->source.err);
    /* One that closes connections may only want a login. */
    m->is_source_gone = rw_code_is_connection(rc) && rc != RW_E_CLOSED;
    r->saved.brokers = rw_round_list_brokers(m);
    r->saved.moment = rw_arena_printf(&r->arena, RW_MIRROR_MOMENT "%s", source->cluster_id);
    const bool is_unreached = rc != RW_OK;
    choose_kinds(m, s);
    rc = rc ? rc : rw_source_describe(s);
    m->round->there = s->topics;
    if (!rc && !m->args.no_groups) {
        m->round->groups = s->groups;
        check_coordinators(m);
    }
    if (!rc) {
        tell_uncopied(m, s);
        return RW_OK;
    }
    const struct rw_client_err why = *m->source.err;
    return rw_admin_refuse(&m->source, rc,
                           is_unreached ? "--from gives the source's brokers, and --from-config "
                                          "FILE its authentication and TLS settings"
                                        : why.hint,
                           "the source: %s", why.text);
}

/* This cluster comes last. So what is done to the source after a promotion, such as emptying it, is
 * never planned for a promoted topic. */
int rw_round_load(struct rw_mirror *m, const struct rw_seen_topics *cached)
{
    struct rw_restore *r = &m->round->restore;
    struct rw_source source = {.admin = &m->source,
                               .arena = &r->arena,
                               .args = &m->args,
                               .cached = cached,
                               .groups_arena = &r->arena,
                               .requires_stable_offsets = m->promotes && !m->accepts_unstable,
                               .tell_fault = rw_mirror_tell_fault};
    const int asked = describe_source(m, &source);
    const struct rw_client_err why = *m->source.err;
    int rc = rw_seen_topics_ask(&m->target, &m->args, NULL, &r->arena, &m->round->here);
    if (rc)
        m->round->here.n = 0;
    else if ((rc = asked) != RW_OK)
        *m->source.err = why;
    rc = rc ? rc : rw_seen_offsets_ask(&m->target, &r->arena, &m->round->here);
    if (!rc)
        rw_source_save(&source, is_taken, &r->saved);
    return rc;
}
