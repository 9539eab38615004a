/* rollway cluster moves. */
#include "cli/commands.h"

#include "base/human.h"
#include "base/json.h"
#include "cli/move/progress.h"

enum { PAUSE_US = 2000000, ANSWER_US = 10000000 };

static void print_json(struct rw_cli *cli, const struct rw_cli_moves *moves)
{
    struct rw_json j = rw_json_begin_object(rw_cli_out(cli), 0);
    rw_json_array(&j, "moves");
    for (const struct rw_cli_move *m = moves->items; m < moves->items + moves->n; m++) {
        rw_json_object(&j, NULL);
        rw_json_str(&j, "topic", m->topic);
        rw_json_int(&j, "partition", m->index);
        rw_json_ids(&j, "from", m->from.id, m->from.n);
        rw_json_ids(&j, "to", m->to.id, m->to.n);
        rw_json_known(&j, "bytes", m->progress.bytes);
        rw_json_known(&j, "copied_bytes", m->progress.copied);
        rw_json_cstr(&j, "obstacle", m->progress.obstacle[0] ? m->progress.obstacle : NULL);
        rw_json_end(&j);
    }
    rw_json_end(&j);
    rw_json_finish(&j);
}

static void print_text(struct rw_cli *cli, const struct rw_cli_moves *moves)
{
    char copied_text[RW_HUMAN_SIZE], bytes_text[RW_HUMAN_SIZE];
    uint64_t copied = 0, bytes = 0;
    bool is_whole = true;
    struct rw_table t;
    if (moves->n == 0 && !rw_cli_plain(cli)) {
        rw_buf_add_str(rw_cli_out(cli), "no partition is being moved\n");
        return;
    }
    rw_cli_moves_table(moves, &t);
    rw_cli_print_table(cli, &t);
    rw_table_deinit(&t);
    for (const struct rw_cli_move *m = moves->items; m < moves->items + moves->n; m++) {
        is_whole &= m->progress.copied >= 0;
        copied += m->progress.copied >= 0 ? (uint64_t)m->progress.copied : 0;
        bytes += m->progress.copied >= 0 ? (uint64_t)m->progress.bytes : 0;
    }
    if (!rw_cli_plain(cli))
        rw_buf_printf(rw_cli_out(cli), "\nmoving: partitions %d, copied %s of %s%s\n", moves->n,
                      rw_human_bytes(copied_text, copied), rw_human_bytes(bytes_text, bytes),
                      is_whole ? "" : ", as far as is known");
}

static int show_moves(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    c->cluster->options.request_timeout_us = ANSWER_US;
    for (;; rw_arena_reset(arena)) {
        struct rw_cli_moves moves;
        size_t none;
        const int rc = rw_cli_moves_look(c, arena, &moves);
        if (rc)
            return rw_cli_client_fail(c, rc);
        (rw_cli_json(cli) ? print_json : print_text)(cli, &moves);
        if (moves.n == 0 || !rw_cli_has(cli, "watch"))
            return RW_EXIT_OK;
        if (rw_cli_flush(cli) != RW_OK)
            return RW_EXIT_FAILED;
        if (rw_dial_wait(&c->dialer, NULL, 0, PAUSE_US, &none) == RW_E_CANCELED)
            return RW_EXIT_INTERRUPTED;
    }
}

static int run_moves(struct rw_cli *cli)
{
    return rw_cli_with_client(cli, rw_cli_has(cli, "watch") ? 0 : RW_CLI_TIMEOUT_MS, show_moves);
}

static const struct rw_option options[] = {
    {"watch", 'w', RW_OPT_FLAG, NULL, "refresh every two seconds, until all reassignments finish",
     NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

const struct rw_command rw_cmd_cluster_moves = {
    .name = "cluster moves",
    .summary = "list partition reassignments and their progress",
    .text = "Lists every reassignment, whether it was started by a command, by the cluster itself "
            "or by an Apache Kafka tool. Progress is the size of the new replicas relative to the "
            "leader's. For a blocked reassignment, the cause is shown.",
    .options = options,
    .run = run_moves,
};
