/* See survey.h. */
#include "cli/move/survey.h"

#include <stdlib.h>
#include "base/out_of_memory.h"
#include "cli/move/maintenance.h"
#include "client/admin/moves.h"
#include "client/admin/configure.h"
#include "meta/drained.h"

typedef struct rw_list_partition_reassignments_response moves_out;

/* ---- looking up ---- */

static int compare_name(const void *name, const void *topic)
{
    const struct rw_str *a = name;
    const char *b = ((const struct rw_placed_topic *)topic)->name;
    const int order = strncmp(a->p, b, (size_t)a->n);
    return order ? order : -(b[a->n] != 0);
}

struct rw_placed_topic *rw_survey_topic(const struct rw_survey *s, struct rw_str name)
{
    if (name.n <= 0 || memchr(name.p, 0, (size_t)name.n))
        return NULL;
    return bsearch(&name, s->topics, (size_t)s->n_topics, sizeof(*s->topics), compare_name);
}

struct rw_surveyed_partition *rw_survey_partition(const struct rw_survey *s, struct rw_str topic,
                                                  int32_t index)
{
    const struct rw_placed_topic *t = rw_survey_topic(s, topic);
    return t && index >= 0 && index < t->n ? rw_survey_standing(s, &t->partitions[index]) : NULL;
}

bool rw_standing_changes(const struct rw_surveyed_partition *p)
{
    return p->plan->n != p->target.n ||
           memcmp(p->plan->ids, p->target.id, (size_t)p->target.n * sizeof(int32_t)) != 0;
}

int32_t rw_standing_copies(const struct rw_surveyed_partition *p)
{
    int32_t n = 0;
    for (int32_t i = 0; i < p->plan->n; i++)
        n += !rw_ids_have(&p->holders, p->plan->ids[i]);
    return n;
}

/* ---- partitions ---- */

static int by_name(const void *a, const void *b)
{
    return strcmp((*(struct rw_topic *const *)a)->name, (*(struct rw_topic *const *)b)->name);
}

static int take_topic(struct rw_survey *s, const struct rw_topic *from)
{
    s->topics[s->n_topics++] =
        (struct rw_placed_topic){from->name, &s->plans[s->n_partitions], 0, from->n_partitions};
    for (int32_t i = 0; i < from->n_partitions; i++, s->n_partitions++) {
        const struct rw_topic_partition *told = &from->partitions[i];
        struct rw_surveyed_partition *p = &s->standings[s->n_partitions];
        if (told->n_replicas < 1 || told->n_replicas > RW_REPLICAS_MAX)
            return rw_client_fail(&s->client->err, RW_E_UNSUPPORTED,
                                  "%s-%d has %d replicas; the planner supports 1 to %d", from->name,
                                  i, told->n_replicas, RW_REPLICAS_MAX);
        *p = (struct rw_surveyed_partition){from->name, i, told->leader,
                                            .plan = &s->plans[s->n_partitions]};
        rw_ids_set(&p->holders, told->replicas, told->n_replicas);
        p->target = p->holders;
    }
    return RW_OK;
}

static int take_topics(struct rw_survey *s)
{
    struct rw_cluster *c = s->client->cluster;
    size_t n = 1;
    for (int i = 0; i < c->n_topics; i++)
        n += (size_t)c->topics[i]->n_partitions;
    s->topics = rw_arena_array(&s->arena, (size_t)c->n_topics + 1, sizeof(*s->topics));
    s->plans = rw_arena_array(&s->arena, n, sizeof(*s->plans));
    s->standings = rw_arena_array(&s->arena, n, sizeof(*s->standings));
    if (c->n_topics > 0)
        qsort((void *)c->topics, (size_t)c->n_topics, sizeof(struct rw_topic *), by_name);
    int rc = RW_OK;
    for (int i = 0; i < c->n_topics && rc == RW_OK; i++)
        rc = take_topic(s, c->topics[i]);
    return rc;
}

static void take_move(struct rw_surveyed_partition *p,
                      const struct rw_list_partition_reassignments_response_partition *move)
{
    p->is_moving = true;
    rw_ids_set(&p->holders, move->replicas, move->n_replicas);
    p->target = p->holders;
    for (int32_t i = 0; i < move->n_adding_replicas; i++)
        rw_ids_remove(&p->holders, move->adding_replicas[i]);
    for (int32_t i = 0; i < move->n_removing_replicas; i++)
        rw_ids_remove(&p->target, move->removing_replicas[i]);
}

static void begin_plans(struct rw_survey *s, const moves_out *moves)
{
    for (int32_t t = 0; t < moves->n_topics; t++)
        for (int32_t i = 0; i < moves->topics[t].n_partitions; i++) {
            const struct rw_list_partition_reassignments_response_partition *move =
                &moves->topics[t].partitions[i];
            struct rw_surveyed_partition *p =
                rw_survey_partition(s, moves->topics[t].name, move->partition_index);
            if (p)
                take_move(p, move);
        }
    RW_SURVEY_EACH (p, s) {
        struct rw_ids *room = rw_arena_alloc(&s->arena, sizeof(*room));
        *room = p->target;
        *p->plan = (struct rw_placed){room->id, room->n, room->n, .holders = p->holders.id,
                                      .n_holders = p->holders.n};
    }
}

/* ---- brokers ---- */

static enum rw_host_state state_of(const struct rw_survey *s, int32_t running)
{
    if (rw_drained_has(s->drained, running))
        return RW_HOST_AWAY;
    return rw_cli_in_maintenance(s->registered, running) ? RW_HOST_RESTS : RW_HOST_SERVES;
}

static void add_absent_hosts(struct rw_survey *s, const struct rw_ids *ids)
{
    rw_assert_allocated(rw_layout_add_absent(&s->layout, ids->id, ids->n, &s->arena));
}

/* The metadata names only brokers that are alive; the others show as replicas. */
static void take_hosts(struct rw_survey *s)
{
    const struct rw_cluster *c = s->client->cluster;
    struct rw_host *hosts = rw_arena_array(&s->arena, (size_t)c->n_nodes + 1, sizeof(*hosts));
    for (int i = 0; i < c->n_nodes; i++) {
        const struct rw_node *n = &c->nodes[i];
        hosts[i] =
            (struct rw_host){n->id, n->rack[0] ? rw_arena_cstr(&s->arena, rw_str(n->rack)) : NULL,
                             .state = state_of(s, n->id)};
    }
    rw_layout_init(&s->layout, hosts, c->n_nodes);
    RW_SURVEY_EACH (p, s) {
        add_absent_hosts(s, &p->holders);
        add_absent_hosts(s, &p->target);
        rw_layout_count(&s->layout, p->target.id, p->target.n);
    }
}

/* Apache Kafka's brokers hide the values of keys that they do not know. */
static int take_settings(struct rw_survey *s)
{
    const struct rw_cluster *c = s->client->cluster;
    s->drained = RW_STR_NULL;
    for (int i = 0; i < c->n_nodes && s->drained.n < 0; i++) {
        const struct rw_describe_configs_response_resource *all;
        const int rc = rw_admin_settings_of_all(&s->client->admin, c->nodes[i].id, &s->arena, &all);
        if (rc)
            return rc;
        const struct rw_describe_configs_response_config *drained =
            rw_settings_find(all, RW_DRAINED_KEY);
        s->drained = drained ? drained->value : RW_STR_LIT("");
        s->has_limit = rw_settings_find(all, RW_MOVE_LIMIT_KEY) != NULL;
    }
    return RW_OK;
}

/* The moves come first: of one that ends in between, the metadata may show old and new replicas. */
static int take_survey(struct rw_survey *s)
{
    const moves_out *moves;
    int rc = rw_admin_list_moves(&s->client->admin, &s->scratch, &moves);
    if (rc)
        return rc;
    rc = rw_cluster_refresh(s->client->cluster, NULL, -1, false, &s->client->err);
    rc = rc ? rc : take_topics(s);
    if (rc)
        return rc;
    begin_plans(s, moves);
    if ((rc = take_settings(s)) != RW_OK)
        return rc;
    s->registered = rw_cli_ask_maintenance(s->client, true, &s->arena);
    take_hosts(s);
    return RW_OK;
}

int rw_with_survey(struct rw_cli *cli, int (*work)(struct rw_survey *s))
{
    struct rw_cli_client client;
    struct rw_survey s = {.client = &client};
    int exit_code = rw_cli_client_init(&client, cli, 0);
    rw_arena_init(&s.arena, 0);
    rw_arena_init(&s.scratch, 0);
    if (exit_code == RW_EXIT_OK) {
        const int rc = take_survey(&s);
        exit_code = rc ? rw_cli_client_fail(&client, rc) : work(&s);
    }
    rw_arena_deinit(&s.scratch);
    rw_arena_deinit(&s.arena);
    rw_cli_client_deinit(&client);
    return exit_code;
}
