/* Reads where the source's groups stand. Kafka below 3.0 tells one group in a request, so many are
 * under way at once. What fails is a fault of this round, and costs no other group. */
#include "backup/mirror/round.h"

#include "backup/ask.h"
#include "backup/kafka.h"
#include "base/bisect.h"
#include "client/admin/group_list.h"

enum { WITH_STABLE = 7 }; /* of OffsetFetch; it is also the last version for one group */

static bool is_queue(const struct rw_described_group *g)
{
    return rw_str_is(g->protocol_type, "share");
}

static void tell_untold(struct rw_mirror *m, struct rw_described_group *g, const char *why)
{
    g->partitions.n = 0;
    rw_restore_fault(&m->once, NULL, "the source does not tell the positions of %s: %s", g->name,
                     why);
}

static int take_positions(struct rw_mirror *m, const struct rw_offset_fetch_response *told,
                          struct rw_described_group *g, struct rw_arena *arena)
{
    int16_t error = told->error_code;
    for (int32_t i = 0; i < told->n_topics; i++)
        for (int32_t k = 0; !error && k < told->topics[i].n_partitions; k++) {
            const struct rw_offset_fetch_response_partition *row = &told->topics[i].partitions[k];
            struct rw_position *p =
                rw_positions_add(&g->partitions, arena, told->topics[i].name, row->partition_index);
            if (!p || (row->metadata.n > 0 && !(p->metadata = rw_arena_cstr(arena, row->metadata))))
                return rw_client_no_memory(m->source.err);
            p->offset = row->committed_offset;
            if (m->args.n_topics == 0 || rw_restore_names(&m->args, told->topics[i].name))
                error = row->error_code;
        }
    rw_positions_sort(&g->partitions);
    if (error)
        tell_untold(m, g,
                    error == RW_KERR_UNSTABLE_OFFSET_COMMIT ? "a transaction is about to move them"
                                                            : rw_kerr_name(error));
    return RW_OK;
}

static int await_answers(struct rw_mirror *m, struct rw_client_conn *conn, unsigned n_left,
                         struct rw_arena *arena)
{
    int rc = RW_OK;
    while (!rc && conn->sent_n > n_left) {
        struct rw_conn_reply reply;
        void *response = NULL;
        rc = rw_conn_receive(conn, arena, rw_cluster_request_us(m->source.cluster), &reply,
                             m->source.err);
        rc = rc ? rc : rw_conn_decode(conn, &reply, &response, m->source.err);
        rc = rc ? rc : take_positions(m, response, reply.request.tag, arena);
    }
    return rc;
}

static int ask_coordinator(struct rw_mirror *m, int32_t node, const struct rw_group_list *all)
{
    struct rw_client_conn *conn = NULL;
    int rc = RW_OK;
    for (int i = 0; !rc && i < all->n; i++) {
        struct rw_described_group *g = &all->groups[i];
        if (g->coordinator != node || is_queue(g) || !*g->name)
            continue;
        if (!conn && (rc = rw_cluster_conn(all->cluster, node, &conn, m->source.err)) != RW_OK)
            return rc;
        /* A job's last output may be committed before its position is. */
        const struct rw_offset_fetch_request request = {
            .group_id = rw_str(g->name),
            .n_topics = -1,
            .require_stable = m->promotes && rw_conn_version(conn, RW_API_OFFSET_FETCH,
                                                             WITH_STABLE) == WITH_STABLE};
        rc = rw_conn_send(conn, RW_API_OFFSET_FETCH, WITH_STABLE, &request, g, true,
                          rw_cluster_request_us(all->cluster), m->source.err);
        rc = rc ? rc : await_answers(m, conn, RW_CONN_PIPELINE_MAX - 1, all->arena);
    }
    rc = rc || !conn ? rc : await_answers(m, conn, 0, all->arena);
    if (rc)
        rw_cluster_drop(all->cluster, conn);
    return rc;
}

static int ask_queue(struct rw_mirror *m, struct rw_described_group *d, struct rw_arena *arena)
{
    struct rw_remote_group g = {m->source.cluster, d->name, d->coordinator, .is_brief = true};
    struct rw_described_group told = {0};
    const int rc = rw_remote_group_describe(&g, arena, &told, m->source.err);
    d->partitions = told.partitions;
    if (rc && rc != RW_E_CANCELED && rc != RW_E_NOT_FOUND)
        tell_untold(m, d, m->source.err->text);
    return rc == RW_E_CANCELED ? rc : RW_OK;
}

int rw_round_ask_groups(struct rw_mirror *m, struct rw_arena *arena, struct rw_group_list *into)
{
    struct rw_cluster *source = m->source.cluster;
    int rc = rw_group_list_ask(source, arena, into, m->source.err);
    if (!rc && into->n == 0 && !m->has_planned)
        rw_admin_tell(&m->target,
                      "the source shows no group; it hides those that this user may not describe");
    for (int i = 0; !rc && i < into->n_gaps; i++)
        rw_restore_fault(&m->once, NULL, "the source: %s", into->gaps[i]);
    for (int i = 0; !rc && i < source->n_nodes; i++)
        rc = ask_coordinator(m, source->nodes[i].id, into);
    for (int i = 0; !rc && i < into->n; i++)
        rc = is_queue(&into->groups[i]) ? ask_queue(m, &into->groups[i], arena) : RW_OK;
    return rc;
}

/* ---- into the saved cluster ---- */

/* False: no memory. */
static bool load_group(struct rw_restore *r, const struct rw_described_group *g)
{
    struct rw_saved_cluster *s = &r->saved;
    const char *name = rw_arena_cstr(&r->arena, rw_str(g->name));
    for (int k = 0; k < g->partitions.n; k++) {
        const struct rw_position *p = &g->partitions.v[k];
        const size_t topic = RW_BISECT(i, s->n_topics, strcmp(s->topics[i].name, p->topic) < 0);
        if (topic == s->n_topics || strcmp(s->topics[topic].name, p->topic) != 0 || p->offset < 0 ||
            p->partition < 0 || p->partition >= s->topics[topic].n_partitions)
            continue;
        const char *metadata = p->metadata ? rw_arena_cstr(&r->arena, rw_str(p->metadata)) : "";
        if (!name || !metadata)
            return false;
        s->positions[s->n_positions++] = (struct rw_saved_position){
            name, is_queue(g), topic, p->partition, p->offset, .metadata = metadata};
    }
    return true;
}

int rw_round_load_positions(struct rw_restore *r, const struct rw_group_list *groups)
{
    size_t n = 0;
    for (int i = 0; i < groups->n; i++)
        n += (size_t)groups->groups[i].partitions.n;
    r->saved.positions = rw_restore_array(r, n, sizeof(*r->saved.positions));
    bool fine = r->saved.positions;
    for (int i = 0; fine && i < groups->n; i++)
        fine = load_group(r, &groups->groups[i]);
    return fine ? RW_OK : rw_restore_no_memory(r);
}

/* ---- their settings, such as a queue's topic for dead letters ---- */

static bool reads_wanted_topic(const struct rw_mirror *m, const struct rw_group_list *all,
                               struct rw_str group)
{
    for (int i = 0; m->args.n_topics > 0 && i < all->n; i++) {
        const struct rw_described_group *g = &all->groups[i];
        for (int k = 0; rw_str_is(group, g->name) && k < g->partitions.n; k++)
            if (rw_restore_names(&m->args, rw_str(g->partitions.v[k].topic)))
                return true;
    }
    return m->args.n_topics == 0;
}

static int load_settings(struct rw_restore *r,
                         const struct rw_describe_configs_response_resource *of)
{
    const struct rw_str name = of->resource_name;
    struct rw_known_settings own = {rw_admin_rows(&r->arena, of->n_configs, sizeof(*own.at)), 0};
    if (of->error_code)
        rw_restore_fault(r->caller, "that needs DescribeConfigs on the group",
                         "the source does not tell the settings of %.*s: %s", name.n, name.p,
                         rw_kerr_name(of->error_code));
    for (int32_t i = 0; own.at && i < of->n_configs; i++) {
        const struct rw_describe_configs_response_config *k = &of->configs[i];
        if (k->config_source != RW_SOURCE_GROUP)
            continue;
        if (rw_kafka_setting_fate(RW_SCOPE_GROUP, k) == RW_KAFKA_SETTING_TAKEN)
            own.at[own.n++] = (struct rw_known_setting){k->name, k->value, RW_SETTING_IS_OWN};
        else
            rw_admin_tell(r->caller->admin, "%.*s of the group %.*s is left out", k->name.n,
                          k->name.p, name.n, name.p);
    }
    if (own.n > 0)
        r->saved.access.resources[r->saved.access.n_resources++] =
            (struct rw_saved_resource){RW_RESOURCE_GROUP, name, own};
    return own.at ? RW_OK : rw_restore_no_memory(r);
}

int rw_round_load_group_settings(struct rw_mirror *m, const struct rw_group_list *groups)
{
    struct rw_restore *r = &m->round->restore;
    struct rw_settings_query query = {.of.type = RW_RESOURCE_GROUP};
    void *response = NULL;
    int32_t n = 0;
    int rc = rw_admin_demand(&m->source, RW_ANY_NODE,
                             rw_build_list_resources(&r->arena, RW_RESOURCE_GROUP),
                             "the settings of groups", &response);
    const bool is_denied = rc && m->source.err->kafka == RW_KERR_CLUSTER_AUTHORIZATION_FAILED;
    if (is_denied)
        rw_admin_tell(&m->target, "any settings of groups and queues are left out: listing them "
                                  "needs DescribeConfigs on the source's cluster");
    if (rc) /* Kafka lists them from 4.1 on */
        return is_denied || rc == RW_E_UNSUPPORTED ? RW_OK : rc;
    const struct rw_list_config_resources_response *all = response;
    struct rw_settings_query *queries =
        rw_admin_rows(&r->arena, all->n_config_resources, sizeof(query));
    r->saved.access.resources =
        rw_admin_rows(&r->arena, all->n_config_resources, sizeof(struct rw_saved_resource));
    if (!queries || !r->saved.access.resources || !rw_backup_name_all_keys(&query, &r->arena))
        return rw_restore_no_memory(r);
    for (int32_t i = 0; i < all->n_config_resources; i++) {
        query.of.name = all->config_resources[i].resource_name;
        if (query.of.name.n > 0 && reads_wanted_topic(m, groups, query.of.name))
            queries[n++] = query;
    }
    if (n == 0)
        return RW_OK;
    rc = rw_admin_ask(&m->source, RW_ANY_NODE, rw_build_describe_settings(&r->arena, queries, n, 0),
                      &response);
    const struct rw_describe_configs_response *told = response;
    for (int32_t i = 0; !rc && i < n && i < told->n_results; i++)
        rc = load_settings(r, &told->results[i]);
    return rc;
}
