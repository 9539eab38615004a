/* rollway cluster health: a line with the counts, and one for each problem. */
#include "cli/commands.h"

#include "base/json.h"
#include "cli/cluster/health.h"

static int problems_kept(const struct rw_health *h)
{
    return h->n_problems < RW_HEALTH_PROBLEMS_MAX ? h->n_problems : RW_HEALTH_PROBLEMS_MAX;
}

void rw_health_print(struct rw_buf *out, const struct rw_health *h)
{
    rw_buf_printf(out,
                  "%s: brokers %d (%d unreachable), controller %s, partitions %d (%d without "
                  "leader, %d under-replicated)\n",
                  h->n_problems ? "unhealthy" : "healthy", h->brokers, h->unreachable,
                  h->controller ? "yes" : "no", h->partitions, h->leaderless, h->under_replicated);
    for (int i = 0; i < problems_kept(h); i++)
        rw_buf_printf(out, "  %s\n", h->problems[i]);
    if (h->n_problems > problems_kept(h))
        rw_buf_printf(out, "  and %d more problems\n", h->n_problems - problems_kept(h));
    for (int i = 0; i < h->n_warnings; i++)
        rw_buf_printf(out, "  warning: %s\n", h->warnings[i]);
    for (int i = 0; i < h->n_notes; i++)
        rw_buf_printf(out, "  note: %s\n", h->notes[i]);
}

static void print_json(struct rw_buf *out, const struct rw_health *h)
{
    struct rw_json j = rw_json_begin_object(out, 0);
    rw_json_bool(&j, "healthy", h->n_problems == 0);
    rw_json_int(&j, "brokers", h->brokers);
    rw_json_int(&j, "unreachable_brokers", h->unreachable);
    rw_json_bool(&j, "controller", h->controller);
    rw_json_int(&j, "partitions", h->partitions);
    rw_json_int(&j, "leaderless_partitions", h->leaderless);
    rw_json_int(&j, "under_replicated_partitions", h->under_replicated);
    rw_json_int(&j, "under_min_isr_partitions", h->under_min_isr);
    rw_json_int(&j, "offline_partitions", h->offline);
    rw_json_int(&j, "moving_partitions", h->moving);
    rw_json_int(&j, "problem_count", h->n_problems);
    rw_json_array(&j, "problems");
    for (int i = 0; i < problems_kept(h); i++)
        rw_json_cstr(&j, NULL, h->problems[i]);
    rw_json_end(&j);
    rw_json_array(&j, "warnings");
    for (int i = 0; i < h->n_warnings; i++)
        rw_json_cstr(&j, NULL, h->warnings[i]);
    rw_json_end(&j);
    rw_json_array(&j, "notes");
    for (int i = 0; i < h->n_notes; i++)
        rw_json_cstr(&j, NULL, h->notes[i]);
    rw_json_end(&j);
    rw_json_finish(&j);
}

static int watch_health(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    const bool until_healthy = rw_cli_has(cli, "exit-when-healthy");
    const bool watch = rw_cli_has(cli, "watch") || until_healthy;
    for (;; rw_arena_reset(arena)) {
        struct rw_health h;
        size_t none;
        const int code = rw_health_examine(c, arena, &h);
        const int64_t pause_us = until_healthy ? 200000 : 2000000;
        /* A look that begins at the time limit would only find that. */
        const bool is_last = c->cluster->deadline_us - 2 * pause_us <= rw_cluster_now(c->cluster);
        const bool is_fine = code == RW_OK && h.n_problems == 0;
        if (code != RW_OK && (!until_healthy || is_last || code == RW_E_CANCELED))
            return rw_cli_client_fail(c, code);
        if (code == RW_OK && (!until_healthy || is_fine || is_last))
            (rw_cli_json(cli) ? print_json : rw_health_print)(rw_cli_out(cli), &h);
        if (!watch || (until_healthy && is_fine) || is_last)
            return is_fine ? RW_EXIT_OK : RW_EXIT_UNHEALTHY;
        if (rw_cli_flush(cli) != RW_OK)
            return RW_EXIT_FAILED;
        if (rw_dial_wait(&c->dialer, NULL, 0, pause_us, &none) == RW_E_CANCELED)
            return RW_EXIT_INTERRUPTED;
    }
}

static int run_health(struct rw_cli *cli)
{
    const bool is_endless = rw_cli_has(cli, "watch") && !rw_cli_has(cli, "exit-when-healthy");
    return rw_cli_with_client(cli, is_endless ? 0 : RW_CLI_TIMEOUT_MS, watch_health);
}

static const struct rw_option options[] = {
    {"watch", 'w', RW_OPT_FLAG, NULL, "look again every two seconds", NULL},
    {"exit-when-healthy", 'e', RW_OPT_FLAG, NULL, "wait until all is well (at most --timeout)",
     NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

const struct rw_command rw_cmd_cluster_health = {
    .name = "cluster health",
    .summary = "tell whether all brokers and partitions are well",
    .text =
        "Exit code 0: healthy, 8: not, 3: no broker can be reached. Each problem gets a line: a "
        "broker that is down, behind, or cannot be reached under the address that it advertises, "
        "what a node reports about itself, such as a disk that hangs or is full, a "
        "controller that does not answer, a coordinator that "
        "cannot load, and partitions that are offline, without a leader, below "
        "min.insync.replicas or under-replicated. Warnings and notes do not change the exit code. "
        "A listener beyond loopback that asks for no login and a quorum of two voters get a "
        "warning; partitions that are being moved, a broker in maintenance and a rollway.version "
        "that is not raised get a "
        "note.",
    .options = options,
    .run = run_health,
};
