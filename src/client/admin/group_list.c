/* See group_list.h. One part that fails becomes a gap, and the others are shown all the same. */
#include "client/admin/group_list.h"

#include <stdlib.h>
#include "admin/groups.h"
#include "base/bisect.h"
#include "base/text.h"
#include "client/admin/retry.h"
#include "wire/error.h"

enum { GROUPS_PER_REQUEST = 1000 };

static bool is_fatal(int rc)
{
    return rc == RW_E_NOMEM || rc == RW_E_CANCELED;
}

/* NULL: there was no memory for it. */
static int add_gap(struct rw_group_list *l, const char *text, struct rw_client_err *err)
{
    if (l->n_gaps == l->gaps_cap) {
        const char **grown = rw_arena_array(l->arena, 2 * (size_t)l->n_gaps + 8, sizeof(*grown));
        if (!grown)
            return rw_client_no_memory(err);
        for (int i = 0; i < l->n_gaps; i++)
            grown[i] = l->gaps[i];
        l->gaps = grown;
        l->gaps_cap = 2 * l->n_gaps + 8;
    }
    l->gaps[l->n_gaps++] = text;
    return text ? RW_OK : rw_client_no_memory(err);
}

/* Every broker reports a coordinator partition that has no leader. */
static int add_gap_once(struct rw_group_list *l, struct rw_str text, struct rw_client_err *err)
{
    for (int i = 0; i < l->n_gaps; i++)
        if (rw_str_is(text, l->gaps[i]))
            return RW_OK;
    return add_gap(l, rw_arena_cstr(l->arena, text), err);
}

/* A broker that refuses connections is not waited for: it becomes a gap. */
static int ask_broker(struct rw_group_list *l, int32_t node, struct rw_admin_request r,
                      void **ret_response, struct rw_client_err *err)
{
    return r.body ? rw_cluster_call(l->cluster, node, r.api_key, r.version, r.body, false, l->arena,
                                    ret_response, err)
                  : rw_client_no_memory(err);
}

/* ---- names ---- */

static int list_on_node(struct rw_group_list *l, int32_t node,
                        const struct rw_list_groups_response **ret, struct rw_client_err *err)
{
    for (struct rw_retry retry = rw_retry(l->cluster, RW_FOR_A_MOMENT);;) {
        void *response;
        int rc = ask_broker(l, node, rw_build_list_groups(l->arena, NULL), &response, err);
        if (rc != RW_OK)
            return rc;
        *ret = response;
        const int16_t error = (*ret)->error_code;
        if (error == 0)
            return RW_OK;
        if (!rw_kerr_retriable(error) || !rw_retry_again(&retry))
            return rw_client_fail_kafka(err, error, NULL, 0, "listing groups");
    }
}

static int add_listed(struct rw_group_list *l, int32_t node,
                      const struct rw_list_groups_response *m, struct rw_client_err *err)
{
    struct rw_described_group *all =
        rw_arena_array(l->arena, (size_t)l->n + (size_t)m->n_groups + 1, sizeof(*all));
    if (!all)
        return rw_client_no_memory(err);
    for (int i = 0; i < l->n; i++)
        all[i] = l->groups[i];
    l->groups = all;
    for (int32_t k = 0; k < m->n_groups; k++) {
        const struct rw_list_groups_response_group *g = &m->groups[k];
        all[l->n] = (struct rw_described_group){.name = rw_arena_cstr(l->arena, g->group_id),
                                                .coordinator = node,
                                                .type = g->group_type.n > 0 ? g->group_type
                                                                            : rw_str("classic"),
                                                .protocol_type = g->protocol_type,
                                                .state = g->group_state};
        if (!all[l->n++].name)
            return rw_client_no_memory(err);
    }
    int rc = RW_OK;
    for (int32_t i = 0; rc == RW_OK && i < m->n_left_out; i++)
        rc = add_gap_once(l, m->left_out[i], err);
    return rc;
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct rw_described_group *)a)->name,
                  ((const struct rw_described_group *)b)->name);
}

int rw_group_list_ask(struct rw_cluster *c, struct rw_arena *arena, struct rw_group_list *ret_list,
                      struct rw_client_err *err)
{
    struct rw_group_list l = {.cluster = c, .arena = arena};
    int rc = rw_cluster_connect(c, err), failed = 0;
    for (int i = 0; rc == RW_OK && i < c->n_nodes; i++) {
        const int32_t node = c->nodes[i].id;
        const struct rw_list_groups_response *m = NULL;
        rc = list_on_node(&l, node, &m, err);
        if (rc == RW_OK && m)
            rc = add_listed(&l, node, m, err);
        else if (!is_fatal(rc) && ++failed < c->n_nodes)
            rc = add_gap(
                &l,
                rw_arena_printf(arena, "the groups of broker %d are missing: %s", node, err->text),
                err);
    }
    if (rc == RW_OK && l.n > 1)
        qsort(l.groups, (size_t)l.n, sizeof(*l.groups), by_name);
    if (rc == RW_OK)
        *ret_list = l;
    return rc;
}

/* ---- members and offsets ---- */

/* Groups of one type at one broker, in the order of their names. */
struct batch {
    struct rw_group_list *list;
    int32_t node;
    struct rw_described_group *groups[GROUPS_PER_REQUEST];
    struct rw_str names[GROUPS_PER_REQUEST];
    int n;
};

/* NULL: it was not asked for. */
static struct rw_described_group *group_named(const struct batch *b, struct rw_str name)
{
    const size_t at = RW_BISECT(i, (size_t)b->n, rw_text_compare(b->names[i], name) < 0);
    return at < (size_t)b->n && rw_str_eq(b->names[at], name) ? b->groups[at] : NULL;
}

static int describe_classic(struct batch *b, struct rw_client_err *err)
{
    void *response = NULL;
    int rc = ask_broker(b->list, b->node,
                        rw_build_describe_classic_groups(b->list->arena, b->names, b->n), &response,
                        err);
    const struct rw_describe_groups_response *m = response;
    for (int32_t i = 0; rc == RW_OK && i < m->n_groups; i++) {
        struct rw_described_group *g = group_named(b, m->groups[i].group_id);
        if (g && !m->groups[i].error_code && !rw_str_is(m->groups[i].group_state, "Dead"))
            rc = rw_described_classic(&m->groups[i], b->list->arena, g, err);
    }
    return rc;
}

static int describe_consumers(struct batch *b, struct rw_client_err *err)
{
    void *response = NULL;
    int rc = ask_broker(b->list, b->node,
                        rw_build_describe_consumer_groups(b->list->arena, b->names, b->n),
                        &response, err);
    const struct rw_consumer_group_describe_response *m = response;
    for (int32_t i = 0; rc == RW_OK && i < m->n_groups; i++) {
        struct rw_described_group *g = group_named(b, m->groups[i].group_id);
        if (g && !m->groups[i].error_code)
            rc = rw_described_consumer(&m->groups[i], b->list->arena, g, err);
    }
    return rc;
}

/* False: they are not all there. */
static bool take_offsets(const struct rw_offset_fetch_response_group *from, struct rw_arena *arena,
                         struct rw_described_group *g)
{
    for (int32_t i = 0; i < from->n_topics; i++) {
        const struct rw_offset_fetch_response_group_topic *t = &from->topics[i];
        for (int32_t k = 0; k < t->n_partitions; k++) {
            struct rw_position *p =
                rw_positions_add(&g->partitions, arena, t->name, t->partitions[k].partition_index);
            if (!p || t->partitions[k].error_code)
                return false;
            p->offset = t->partitions[k].committed_offset;
        }
    }
    rw_positions_sort(&g->partitions);
    return !from->error_code;
}

static int fetch_offsets(struct batch *b, struct rw_client_err *err)
{
    struct rw_arena *arena = b->list->arena;
    void *response = NULL;
    int rc = ask_broker(b->list, b->node, rw_build_list_group_offsets(arena, b->names, b->n),
                        &response, err);
    const struct rw_offset_fetch_response *m = response;
    for (int32_t i = 0; rc == RW_OK && i < m->n_groups; i++) {
        struct rw_described_group *g = group_named(b, m->groups[i].group_id);
        if (g && !take_offsets(&m->groups[i], arena, g))
            g->members = NULL;
    }
    return rc;
}

/* What fails here is left to describe_alone(). */
static int describe_type(struct rw_group_list *l, int32_t node, const char *type,
                         int (*describe)(struct batch *, struct rw_client_err *),
                         struct rw_client_err *err)
{
    for (int i = 0; i < l->n;) {
        struct batch b = {.list = l, .node = node};
        for (; i < l->n && b.n < GROUPS_PER_REQUEST; i++) {
            if (l->groups[i].coordinator != node || !rw_str_is(l->groups[i].type, type))
                continue;
            b.groups[b.n] = &l->groups[i];
            b.names[b.n++] = rw_str(l->groups[i].name);
        }
        int rc = b.n ? describe(&b, err) : RW_OK;
        if (rc == RW_OK && b.n)
            rc = fetch_offsets(&b, err);
        if (is_fatal(rc))
            return rc;
        for (int k = 0; rc != RW_OK && k < b.n; k++)
            b.groups[k]->members = NULL;
    }
    return RW_OK;
}

/* Queues, groups that have changed meanwhile, and those of a broker that is too old for the rest.
 */
static int describe_alone(struct rw_group_list *l, struct rw_described_group *d,
                          struct rw_client_err *err)
{
    struct rw_remote_group g = rw_remote_group(l->cluster, d->name);
    g.coordinator = d->coordinator;
    g.is_brief = true;
    d->partitions = (struct rw_positions){0};
    const int rc = rw_remote_group_describe(&g, l->arena, d, err);
    if (rc == RW_OK || rc == RW_E_NOT_FOUND || rc == RW_E_INVAL)
        return RW_OK; /* no consumer group, or one without a name: it stays as it was listed */
    return is_fatal(rc) ? rc
                        : add_gap(l,
                                  rw_arena_printf(l->arena, "cannot describe group %s: %s", d->name,
                                                  err->text),
                                  err);
}

/* ---- lag ---- */

static int by_place(const void *left, const void *right)
{
    const struct rw_position *a = left, *b = right;
    int order = strcmp(a->topic, b->topic);
    order = order ? order : (a->partition > b->partition) - (a->partition < b->partition);
    return order ? order : (a->offset > b->offset) - (a->offset < b->offset);
}

/* The topics of all groups are asked for at once. */
static int add_uncommitted(struct rw_group_list *l, struct rw_client_err *err)
{
    struct rw_positions topics = {0};
    for (const struct rw_described_group *g = l->groups; g < l->groups + l->n; g++)
        for (int k = 0; k < g->partitions.n; k += rw_positions_of_topic(&g->partitions, k))
            if (!rw_positions_add(&topics, l->arena, rw_str(g->partitions.v[k].topic), 0))
                return rw_client_no_memory(err);
    rw_positions_sort(&topics);
    int rc = rw_positions_learn_topics(l->cluster, &topics, l->arena, err);
    for (struct rw_described_group *g = l->groups; rc == RW_OK && g < l->groups + l->n; g++)
        if (rw_described_subscribes(g))
            rc = rw_positions_complete_topics(l->cluster, &g->partitions, l->arena, err);
    return rc;
}

/* The positions of all groups are measured as one list, in which `member` is the way back. */
static int measure_lags(struct rw_group_list *l, struct rw_client_err *err)
{
    struct rw_positions all = {0};
    struct rw_offset_lag *measured;
    size_t n = 0;
    for (int i = 0; i < l->n; i++)
        n += (size_t)l->groups[i].partitions.n;
    struct rw_offset_lag *lags = rw_arena_array(l->arena, n + 1, sizeof(*lags));
    all.v = rw_arena_array(l->arena, n + 1, sizeof(*all.v));
    l->lags = rw_arena_array(l->arena, (size_t)l->n + 1, sizeof(struct rw_offset_lag *));
    if (!lags || !all.v || !l->lags)
        return rw_client_no_memory(err);
    for (int i = 0; i < l->n; i++) {
        l->lags[i] = lags + all.n;
        for (int k = 0; k < l->groups[i].partitions.n; k++, all.n++) {
            all.v[all.n] = l->groups[i].partitions.v[k];
            all.v[all.n].member = all.n;
        }
    }
    qsort(all.v, n, sizeof(*all.v), by_place);
    int rc = rw_positions_lag(l->cluster, &all, l->arena, &measured, err);
    for (int i = 0; rc == RW_OK && i < all.n; i++) {
        const struct rw_position *p = &all.v[i];
        const struct rw_topic *t = rw_cluster_topic(l->cluster, p->topic);
        const bool is_told =
            i > 0 && p->partition == p[-1].partition && !strcmp(p->topic, p[-1].topic);
        lags[p->member] = measured[i];
        if (measured[i].end < 0 && !is_told && t && p->partition < t->n_partitions)
            rc = add_gap(
                l,
                rw_arena_printf(
                    l->arena,
                    "the lag in %s-%d is not known: it is offline (see rollway cluster health)",
                    p->topic, p->partition),
                err);
    }
    return rc;
}

int rw_group_list_describe(struct rw_group_list *l, struct rw_client_err *err)
{
    int rc = RW_OK;
    for (int i = 0; rc == RW_OK && i < l->cluster->n_nodes; i++) {
        const int32_t node = l->cluster->nodes[i].id;
        rc = describe_type(l, node, "classic", describe_classic, err);
        if (rc == RW_OK)
            rc = describe_type(l, node, "consumer", describe_consumers, err);
    }
    for (int i = 0; rc == RW_OK && i < l->n; i++)
        if (!l->groups[i].members)
            rc = describe_alone(l, &l->groups[i], err);
    if (rc == RW_OK)
        rc = add_uncommitted(l, err);
    return rc == RW_OK ? measure_lags(l, err) : rc;
}
