/* A plan for people and programs: what moves, and what each broker has before and after. */
#include "cli/move/moves.h"

#include "base/human.h"
#include "base/json.h"
#include "cli/table.h"

static bool moves(const struct rw_surveyed_partition *p)
{
    return rw_standing_changes(p) || (p->is_awaited && p->is_moving);
}

struct sum {
    int32_t partitions, copies;
    int64_t bytes;
};

static struct sum sum_up(const struct rw_survey *s)
{
    struct sum sum = {0};
    RW_SURVEY_EACH (p, s) {
        const int32_t copies = moves(p) ? rw_standing_copies(p) : 0;
        sum.partitions += moves(p);
        sum.copies += copies;
        sum.bytes += copies * p->plan->bytes;
    }
    return sum;
}

/* ---- JSON ---- */

static void show_json(const struct rw_survey *s, struct rw_cli *cli)
{
    const struct sum sum = sum_up(s);
    struct rw_json j = rw_json_begin_object(rw_cli_out(cli), 0);
    rw_json_bool(&j, "dry", rw_cli_has(cli, "dry"));
    rw_json_int(&j, "copies", sum.copies);
    rw_json_int(&j, "bytes", sum.bytes);
    rw_json_array(&j, "moves");
    RW_SURVEY_EACH (p, s) {
        if (!moves(p))
            continue;
        rw_json_object(&j, NULL);
        rw_json_cstr(&j, "topic", p->topic);
        rw_json_int(&j, "partition", p->index);
        rw_json_ids(&j, "from", p->holders.id, p->holders.n);
        rw_json_ids(&j, "to", p->plan->ids, p->plan->n);
        rw_json_int(&j, "bytes", rw_standing_copies(p) * p->plan->bytes);
        rw_json_end(&j);
    }
    rw_json_end(&j);
    rw_json_finish(&j);
}

/* ---- text ---- */

static void end_table(struct rw_table *t, struct rw_cli *cli)
{
    rw_cli_print_table(cli, t);
    rw_table_deinit(t);
    if (!rw_cli_plain(cli))
        rw_buf_add_u8(rw_cli_out(cli), '\n');
}

static void show_partitions(const struct rw_survey *s, struct rw_cli *cli)
{
    static const char *const names[] = {"TOPIC", ">PARTITION", "FROM", "TO", ">COPY", NULL};
    char size[RW_HUMAN_SIZE];
    struct rw_table t;
    rw_table_init(&t, names);
    RW_SURVEY_EACH (p, s) {
        if (!moves(p))
            continue;
        rw_table_cell(&t, "%s", p->topic);
        rw_table_cell(&t, "%d", p->index);
        rw_table_cell_ids(&t, p->holders.id, p->holders.n);
        rw_table_cell_ids(&t, p->plan->ids, p->plan->n);
        rw_table_cell(&t, "%s",
                      rw_human_bytes(size, (uint64_t)(rw_standing_copies(p) * p->plan->bytes)));
    }
    end_table(&t, cli);
}

static void show_brokers(const struct rw_survey *s, struct rw_cli *cli)
{
    static const char *const names[] = {">BROKER",   "RACK",   ">REPLICAS", ">LEADS",
                                        ">RECEIVES", ">BYTES", ">ROOM",     NULL};
    char size[RW_HUMAN_SIZE], after[RW_HUMAN_SIZE];
    struct rw_table t;
    rw_table_init(&t, names);
    for (const struct rw_host *h = s->layout.hosts; h < s->layout.hosts + s->layout.n_hosts; h++) {
        int32_t holds = 0, leads = 0;
        int64_t receives = 0;
        RW_SURVEY_EACH (p, s) {
            const bool has_it = rw_ids_have(&p->holders, h->id);
            holds += has_it;
            leads += p->leader == h->id;
            receives +=
                !has_it && rw_meta_has_id(p->plan->ids, p->plan->n, h->id) ? p->plan->bytes : 0;
        }
        rw_table_cell(&t, "%d", h->id);
        rw_table_cell(&t, "%s", h->rack ? h->rack : "-");
        rw_table_cell(&t, "%d -> %d", holds, h->in_cluster[RW_LOAD_REPLICAS]);
        rw_table_cell(&t, "%d -> %d", leads, h->in_cluster[RW_LOAD_LEADERS]);
        rw_table_cell(&t, "%s", rw_human_bytes(size, (uint64_t)receives));
        rw_table_cell(&t, "%s -> %s", rw_human_bytes(size, (uint64_t)h->held),
                      rw_human_bytes(after, (uint64_t)h->planned));
        rw_table_cell(&t, "%s",
                      h->disk.size == 0          ? "-"
                      : rw_disk_is_full(h->disk) ? "full"
                                                 : rw_human_bytes(size, (uint64_t)h->disk.room));
    }
    end_table(&t, cli);
}

void rw_moves_show(const struct rw_survey *s)
{
    struct rw_cli *cli = s->client->cli;
    const struct sum sum = sum_up(s);
    const bool is_dry = rw_cli_has(cli, "dry");
    char size[RW_HUMAN_SIZE];
    if (rw_cli_json(cli)) {
        show_json(s, cli);
    } else if (rw_cli_plain(cli)) {
        show_partitions(s, cli);
    } else if (sum.partitions == 0) {
        rw_buf_add_str(rw_cli_out(cli), "nothing has to move\n");
    } else {
        if (is_dry || rw_cli_verbose(cli))
            show_partitions(s, cli);
        show_brokers(s, cli);
        rw_buf_printf(rw_cli_out(cli), "%s: partitions %d, replicas to copy %d (%s)\n",
                      is_dry ? "would move" : "moving", sum.partitions, sum.copies,
                      rw_human_bytes(size, (uint64_t)sum.bytes));
    }
}

/* ---- cancellations ---- */

static void show_canceled_json(const struct rw_survey *s, struct rw_cli *cli, int32_t canceled)
{
    struct rw_json j = rw_json_begin_object(rw_cli_out(cli), 0);
    rw_json_bool(&j, "dry", rw_cli_has(cli, "dry"));
    rw_json_int(&j, "canceled", canceled);
    rw_json_array(&j, "refused");
    RW_SURVEY_EACH (p, s) {
        if (!p->is_refused)
            continue;
        rw_json_object(&j, NULL);
        rw_json_cstr(&j, "topic", p->topic);
        rw_json_int(&j, "partition", p->index);
        rw_json_end(&j);
    }
    rw_json_end(&j);
    rw_json_finish(&j);
}

/* A dry run cannot foresee refusals: the request has no way to ask only, and the rule depends on
 * the kind and version of the controller. */
void rw_moves_show_canceled(const struct rw_survey *s)
{
    struct rw_cli *cli = s->client->cli;
    const bool is_dry = rw_cli_has(cli, "dry");
    int32_t n = 0;
    RW_SURVEY_EACH (p, s)
        n += p->is_moving && !p->is_refused;
    if (rw_cli_json(cli))
        show_canceled_json(s, cli, n);
    else if (s->n_refused > 0)
        rw_buf_printf(rw_cli_out(cli), "canceled: moves %d, refused %d\n", n, s->n_refused);
    else
        rw_buf_printf(rw_cli_out(cli), "%s: moves %d\n",
                      is_dry ? "would ask to cancel" : "canceled", n);
    if (is_dry && n > 0)
        rw_cli_note(cli,
                    "the controller rejects a cancellation if too few old replicas are in sync");
}
