/* See progress.h. */
#include "cli/move/progress.h"

#include <stdlib.h>
#include "admin/nodes.h"
#include "base/human.h"
#include "base/lookup.h"
#include "base/mem.h"
#include "base/text.h"
#include "cli/move/survey.h"
#include "client/admin/moves.h"

typedef struct rw_describe_log_dirs_response sizes;
typedef struct rw_list_partition_reassignments_response listing;

struct size_row {
    struct rw_str topic;
    struct rw_describe_log_dirs_response_partition *partition;
};

/* What one broker has told. It is asked when it is first needed. */
struct node_sizes {
    bool was_asked;
    const sizes *told;
    struct size_row *rows;
    size_t n_rows;
    struct rw_lookup by_partition;
    /* Its response, narrowed to the move in hand. */
    sizes narrowed;
    struct rw_describe_log_dirs_response_dir dir;
    struct rw_describe_log_dirs_response_topic topic;
};

struct looking {
    struct rw_cli_client *client;
    struct rw_arena *arena;
    struct node_sizes *of_nodes;
    int n_nodes;
    struct rw_lookup_key move;
};

static struct rw_lookup_key partition_at(const void *rows, size_t i)
{
    const struct size_row *row = (const struct size_row *)rows + i;
    return (struct rw_lookup_key){row->topic, row->partition->partition_index};
}

static void list_rows(struct node_sizes *of)
{
    size_t cap = 0;
    for (int32_t d = 0; d < of->told->n_results; d++)
        for (int32_t i = 0; i < of->told->results[d].n_topics; i++) {
            const struct rw_describe_log_dirs_response_topic *t = &of->told->results[d].topics[i];
            for (int32_t k = 0; k < t->n_partitions; k++) {
                of->rows = rw_array_grow(of->rows, of->n_rows, &cap, sizeof(*of->rows));
                of->rows[of->n_rows++] = (struct size_row){t->name, &t->partitions[k]};
            }
        }
}

/* rw_move_progress() searches the whole response, and every partition may be moving. */
static const sizes *narrow(struct node_sizes *of, struct rw_lookup_key move)
{
    const struct rw_lookup_items all = {of->rows, of->n_rows, partition_at};
    rw_lookup_extend(&of->by_partition, all);
    const size_t i = rw_lookup_find(&of->by_partition, all, move);
    of->topic.name = move.name;
    of->topic.partitions = i < all.n ? of->rows[i].partition : NULL;
    of->topic.n_partitions = i < all.n;
    of->dir.topics = &of->topic;
    of->dir.n_topics = 1;
    of->dir.is_cordoned = of->told->n_results == 1 && of->told->results->is_cordoned;
    of->narrowed = (sizes){.results = &of->dir, .n_results = 1};
    return &of->narrowed;
}

static const sizes *sizes_of(void *arg, int32_t broker)
{
    struct looking *l = arg;
    struct rw_cluster *c = l->client->cluster;
    const struct rw_node *node = rw_cluster_node(c, broker);
    void *response = NULL;
    if (!node || node - c->nodes >= l->n_nodes)
        return NULL;
    struct node_sizes *of = &l->of_nodes[node - c->nodes];
    if (!of->was_asked &&
        rw_admin_ask_once(&l->client->admin, broker, rw_build_describe_disks(l->arena, false),
                          &response) == RW_OK &&
        !((const sizes *)response)->error_code) {
        of->told = response;
        list_rows(of);
    }
    of->was_asked = true;
    return of->told ? narrow(of, l->move) : NULL;
}

static void take_move(struct looking *l, struct rw_str topic,
                      const struct rw_list_partition_reassignments_response_partition *listed,
                      struct rw_cli_move *m)
{
    const char *name = rw_arena_cstr(l->arena, topic);
    const struct rw_topic *t = rw_cluster_topic(l->client->cluster, name);
    *m = (struct rw_cli_move){topic, listed->partition_index, .progress = {-1, -1, ""}};
    rw_ids_set(&m->from, listed->replicas, listed->n_replicas);
    m->to = m->from;
    for (int32_t i = 0; i < listed->n_adding_replicas; i++)
        rw_ids_remove(&m->from, listed->adding_replicas[i]);
    for (int32_t i = 0; i < listed->n_removing_replicas; i++)
        rw_ids_remove(&m->to, listed->removing_replicas[i]);
    if (!t || m->index < 0 || m->index >= t->n_partitions) /* the user may not describe it */
        return;
    const struct rw_topic_partition *p = &t->partitions[m->index];
    struct rw_ids isr;
    rw_ids_set(&isr, p->isr, p->n_isr);
    l->move = (struct rw_lookup_key){topic, m->index};
    m->progress =
        rw_move_progress(&(struct rw_move){topic, m->index, p->leader, listed->n_adding_replicas,
                                           isr.n, listed->adding_replicas, isr.id},
                         sizes_of, l);
}

static int by_partition(const void *a, const void *b)
{
    const struct rw_cli_move *x = a, *y = b;
    const int order = rw_text_compare(x->topic, y->topic);
    return order ? order : x->index - y->index;
}

int rw_cli_moves_look(struct rw_cli_client *c, struct rw_arena *arena,
                      struct rw_cli_moves *ret_moves)
{
    struct looking l = {.client = c, .arena = arena};
    const listing *listed = NULL;
    size_t n = 0;
    int rc = rw_cluster_refresh(c->cluster, NULL, -1, false, &c->err);
    rc = rc ? rc : rw_admin_list_moves(&c->admin, arena, &listed);
    if (rc)
        return rc;
    for (int32_t t = 0; t < listed->n_topics; t++)
        n += (size_t)listed->topics[t].n_partitions;
    struct rw_cli_moves moves = {rw_arena_array(arena, n + 1, sizeof(*moves.items)), 0};
    l.n_nodes = c->cluster->n_nodes;
    l.of_nodes = rw_arena_array(arena, (size_t)l.n_nodes + 1, sizeof(*l.of_nodes));
    for (int32_t t = 0; t < listed->n_topics; t++)
        for (int32_t i = 0; i < listed->topics[t].n_partitions; i++)
            take_move(&l, listed->topics[t].name, &listed->topics[t].partitions[i],
                      &moves.items[moves.n++]);
    for (int i = 0; i < l.n_nodes; i++) {
        rw_free(l.of_nodes[i].rows);
        rw_lookup_deinit(&l.of_nodes[i].by_partition);
    }
    qsort(moves.items, n, sizeof(*moves.items), by_partition);
    *ret_moves = moves;
    return RW_OK;
}

static void add_bytes(struct rw_table *t, int64_t bytes)
{
    char text[RW_HUMAN_SIZE];
    rw_table_cell(t, "%s", bytes < 0 ? "-" : rw_human_bytes(text, (uint64_t)bytes));
}

void rw_cli_moves_table(const struct rw_cli_moves *moves, struct rw_table *t)
{
    static const char *const columns[] = {"TOPIC", ">PARTITION", "FROM",     "TO", ">COPIED",
                                          ">OF",   ">DONE",      "OBSTACLE", NULL};
    rw_table_init(t, columns);
    for (const struct rw_cli_move *m = moves->items; m < moves->items + moves->n; m++) {
        const struct rw_move_progress *p = &m->progress;
        rw_table_cell_n(t, m->topic.p, m->topic.n);
        rw_table_cell(t, "%d", m->index);
        rw_table_cell_ids(t, m->from.id, m->from.n);
        rw_table_cell_ids(t, m->to.id, m->to.n);
        add_bytes(t, p->copied);
        add_bytes(t, p->bytes);
        if (p->copied < 0 || p->bytes <= 0)
            rw_table_cell(t, "-");
        else
            rw_table_cell(t, "%d%%", (int)(p->copied * 100 / p->bytes));
        rw_table_cell(t, "%s", p->obstacle[0] ? p->obstacle : "-");
    }
}
