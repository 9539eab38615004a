/* Reads where the source's groups stand. Kafka below 3.0 tells one group in a request, so many are
 * under way at once. What fails is reported as a fault, and costs no other group. */
#include "backup/source/source.h"

#include "backup/ask.h"
#include "base/bisect.h"
#include "base/text.h"

enum { WITH_STABLE = 7 }; /* of OffsetFetch; it is also the last version for one group */

static bool is_queue(const struct rw_described_group *g)
{
    return rw_str_is(g->protocol_type, "share");
}

static void tell_untold(struct rw_source *s, struct rw_described_group *g, const char *why)
{
    g->partitions.n = 0;
    g->coordinator = RW_ANY_NODE; /* for rw_listed_offset() */
    rw_source_fault(s, NULL, "the source does not return the committed offsets of %s: %s", g->name,
                    why);
}

static void take_positions(struct rw_source *s, const struct rw_offset_fetch_response *told,
                           struct rw_described_group *g, struct rw_arena *arena)
{
    int16_t error = told->error_code;
    for (int32_t i = 0; i < told->n_topics; i++)
        for (int32_t k = 0; !error && k < told->topics[i].n_partitions; k++) {
            const struct rw_offset_fetch_response_partition *row = &told->topics[i].partitions[k];
            struct rw_position *p =
                rw_positions_add(&g->partitions, arena, told->topics[i].name, row->partition_index);
            if (row->metadata.n > 0)
                p->metadata = rw_arena_cstr(arena, row->metadata);
            p->offset = row->committed_offset;
            if (row->error_code && rw_mirror_selects(s->args, p->topic))
                error = row->error_code;
        }
    rw_positions_sort(&g->partitions);
    if (error)
        tell_untold(s, g,
                    error == RW_KERR_UNSTABLE_OFFSET_COMMIT
                        ? "an open transaction is about to change them"
                        : rw_kerr_name(error));
}

static int await_answers(struct rw_source *s, struct rw_client_conn *conn, unsigned n_left,
                         struct rw_arena *arena)
{
    int rc = RW_OK;
    while (!rc && conn->sent_n > n_left) {
        struct rw_conn_reply reply;
        void *response = NULL;
        rc = rw_conn_receive(conn, arena, rw_cluster_request_us(s->admin->cluster), &reply,
                             s->admin->err);
        rc = rc ? rc : rw_conn_decode(conn, &reply, &response, s->admin->err);
        if (!rc)
            take_positions(s, response, reply.request.tag, arena);
    }
    return rc;
}

static int ask_coordinator(struct rw_source *s, int32_t node, const struct rw_group_list *all)
{
    struct rw_client_conn *conn = NULL;
    int rc = RW_OK;
    for (int i = 0; !rc && i < all->n; i++) {
        struct rw_described_group *g = &all->groups[i];
        if (g->coordinator != node || is_queue(g) || !*g->name)
            continue;
        if (!conn && (rc = rw_cluster_conn(all->cluster, node, &conn, s->admin->err)) != RW_OK)
            return rc;
        /* A job's last output may be committed before its position is. */
        const struct rw_offset_fetch_request request = {
            .group_id = rw_str(g->name),
            .n_topics = -1,
            .require_stable =
                s->requires_stable_offsets &&
                rw_conn_version(conn, RW_API_OFFSET_FETCH, WITH_STABLE) == WITH_STABLE};
        rc = rw_conn_send(conn, RW_API_OFFSET_FETCH, WITH_STABLE, &request, g, true,
                          rw_cluster_request_us(all->cluster), s->admin->err);
        rc = rc ? rc : await_answers(s, conn, RW_CONN_PIPELINE_MAX - 1, all->arena);
    }
    rc = rc || !conn ? rc : await_answers(s, conn, 0, all->arena);
    if (rc)
        rw_cluster_drop(all->cluster, conn);
    return rc;
}

static int ask_queue(struct rw_source *s, struct rw_described_group *d, struct rw_arena *arena)
{
    struct rw_remote_group g = {s->admin->cluster, d->name, d->coordinator, .is_brief = true};
    struct rw_described_group told = {0};
    const int rc = rw_remote_group_describe(&g, arena, &told, s->admin->err);
    d->partitions = told.partitions;
    if (rc && rc != RW_E_CANCELED && rc != RW_E_NOT_FOUND)
        tell_untold(s, d, s->admin->err->text);
    return rc == RW_E_CANCELED ? rc : RW_OK;
}

int rw_source_ask_offsets(struct rw_source *s)
{
    struct rw_group_list *into = &s->groups;
    struct rw_arena *arena = s->groups_arena;
    struct rw_cluster *source = s->admin->cluster;
    int rc = rw_group_list_ask(source, arena, into, s->admin->err);
    for (int i = 0; !rc && i < into->n_gaps; i++)
        rw_source_fault(s, NULL, "the source: %s", into->gaps[i]);
    for (int i = 0; !rc && i < source->n_nodes; i++)
        rc = ask_coordinator(s, source->nodes[i].id, into);
    for (int i = 0; !rc && i < into->n; i++)
        rc = is_queue(&into->groups[i]) ? ask_queue(s, &into->groups[i], arena) : RW_OK;
    return rc;
}

int64_t rw_listed_offset(const struct rw_group_list *all, const char *group, const char *topic,
                         int32_t partition)
{
    const size_t at = RW_BISECT(i, (size_t)all->n, strcmp(all->groups[i].name, group) < 0);
    if (at == (size_t)all->n || strcmp(all->groups[at].name, group) != 0)
        return all->cluster && all->n_gaps == 0 ? -1 : RW_OFFSET_UNKNOWN;
    const struct rw_described_group *g = &all->groups[at];
    const struct rw_position *p = rw_positions_find(&g->partitions, rw_str(topic), partition);
    return p ? p->offset : g->coordinator == RW_ANY_NODE ? RW_OFFSET_UNKNOWN : -1;
}

/* ---- their settings, such as a queue's topic for dead letters ---- */

static bool reads_wanted_topic(const struct rw_source *s, const struct rw_group_list *all,
                               struct rw_str group)
{
    for (size_t i =
             RW_BISECT(k, (size_t)all->n, rw_text_compare(rw_str(all->groups[k].name), group) < 0);
         i < (size_t)all->n && rw_str_is(group, all->groups[i].name); i++) {
        const struct rw_described_group *g = &all->groups[i];
        for (int k = 0; k < g->partitions.n; k++)
            if (rw_restore_names(s->args, rw_str(g->partitions.v[k].topic)))
                return true;
    }
    return s->args->n_topics == 0;
}

/* Of all groups that have any, or with named topics of those that have offsets in them. */
int rw_source_ask_group_settings(struct rw_source *s)
{
    void *response = NULL;
    int32_t n = 0;
    int rc =
        rw_admin_demand(s->admin, RW_ANY_NODE, rw_build_list_resources(s->arena, RW_RESOURCE_GROUP),
                        "the settings of groups", &response);
    if (rc)
        return rc;
    const struct rw_list_config_resources_response *all = response;
    struct rw_resource *of = rw_admin_rows(s->arena, all->n_config_resources, sizeof(*of));
    for (int32_t i = 0; i < all->n_config_resources; i++) {
        const struct rw_str name = all->config_resources[i].resource_name;
        if (name.n > 0 && (!s->args || reads_wanted_topic(s, &s->groups, name)))
            of[n++] = (struct rw_resource){RW_RESOURCE_GROUP, name};
    }
    const struct rw_settings_batch batch = {RW_ANY_NODE, of, n, s->is_kafka};
    rc = rw_source_describe_settings(s->admin, batch, s->arena, &s->group_settings);
    s->n_group_settings = rc ? 0 : n;
    return rc;
}
