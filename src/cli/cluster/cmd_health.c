/* rollway cluster health: a line with the counts, and one for each problem. */
#include "cli/commands.h"

#include "base/json.h"
#include "cli/cluster/health.h"

static void print_findings(struct rw_buf *out, const struct rw_health_findings *list,
                           const char *prefix, const char *plural)
{
    for (int i = 0; i < list->n; i++)
        rw_buf_printf(out, "  %s%s\n", prefix, list->of[i].text);
    if (list->more > 0)
        rw_buf_printf(out, "  and %d more %s\n", list->more, plural);
}

void rw_health_print(struct rw_buf *out, const struct rw_health *h)
{
    rw_buf_printf(out,
                  "%s: brokers %d (%d unreachable), controller %s, partitions %d (%d without "
                  "leader, %d under-replicated)\n",
                  h->problems.n  ? "unhealthy"
                  : h->is_denied ? "unknown"
                                 : "healthy",
                  h->brokers, h->unreachable,
                  h->controller  ? "yes"
                  : h->is_denied ? "unknown"
                                 : "no",
                  h->partitions, h->leaderless, h->under_replicated);
    print_findings(out, &h->problems, "", "problems");
    print_findings(out, &h->warnings, "warning: ", "warnings");
    print_findings(out, &h->notes, "note: ", "notes");
}

static void add_texts(struct rw_json *j, const char *key, const struct rw_health_findings *list)
{
    rw_json_array(j, key);
    for (int i = 0; i < list->n; i++)
        rw_json_cstr(j, NULL, list->of[i].text);
    rw_json_end(j);
}

static void add_findings(struct rw_json *j, const char *kind, const struct rw_health_findings *list)
{
    for (int i = 0; i < list->n; i++) {
        rw_json_object(j, NULL);
        rw_json_cstr(j, "kind", kind);
        rw_json_cstr(j, "cause", list->of[i].cause);
        if (list->of[i].node != RW_HEALTH_NO_NODE)
            rw_json_int(j, "node", list->of[i].node);
        rw_json_cstr(j, "text", list->of[i].text);
        rw_json_end(j);
    }
}

static void add_verdict(struct rw_json *j, const char *key, bool is_known, bool value)
{
    if (is_known)
        rw_json_bool(j, key, value);
    else
        rw_json_cstr(j, key, NULL);
}

static void print_json(struct rw_buf *out, const struct rw_health *h)
{
    struct rw_json j = rw_json_begin_object(out, 0);
    add_verdict(&j, "healthy", h->problems.n > 0 || !h->is_denied, h->problems.n == 0);
    rw_json_int(&j, "brokers", h->brokers);
    rw_json_int(&j, "unreachable_brokers", h->unreachable);
    add_verdict(&j, "controller", h->controller || !h->is_denied, h->controller);
    rw_json_int(&j, "partitions", h->partitions);
    rw_json_int(&j, "leaderless_partitions", h->leaderless);
    rw_json_int(&j, "under_replicated_partitions", h->under_replicated);
    rw_json_int(&j, "under_min_isr_partitions", h->under_min_isr);
    rw_json_int(&j, "offline_partitions", h->offline);
    rw_json_int(&j, "moving_partitions", h->moving);
    rw_json_int(&j, "problem_count", h->problems.n + h->problems.more);
    add_texts(&j, "problems", &h->problems);
    add_texts(&j, "warnings", &h->warnings);
    add_texts(&j, "notes", &h->notes);
    rw_json_array(&j, "findings");
    add_findings(&j, "problem", &h->problems);
    add_findings(&j, "warning", &h->warnings);
    add_findings(&j, "note", &h->notes);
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
        const int code = rw_health_examine(c, arena, until_healthy, &h);
        const int64_t pause_us = until_healthy ? 200000 : 2000000;
        /* A look that begins at the time limit would only find that. */
        const bool is_last = c->cluster->deadline_us - 2 * pause_us <= rw_cluster_now(c->cluster);
        const bool is_fine = code == RW_OK && h.problems.n == 0;
        if (code != RW_OK && (!until_healthy || is_last || code == RW_E_CANCELED))
            return rw_cli_client_fail(c, code);
        if (code == RW_OK && (!until_healthy || is_fine || is_last))
            (rw_cli_json(cli) ? print_json : rw_health_print)(rw_cli_out(cli), &h);
        if (!watch || (until_healthy && is_fine) || is_last)
            return !is_fine ? RW_EXIT_UNHEALTHY : h.is_denied ? RW_EXIT_AUTH : RW_EXIT_OK;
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
    {"watch", 'w', RW_OPT_FLAG, NULL, "refresh every two seconds", NULL},
    {"exit-when-healthy", 'e', RW_OPT_FLAG, NULL,
     "wait until the nodes and partitions are healthy (at most --timeout)", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

const struct rw_command rw_cmd_cluster_health = {
    .name = "cluster health",
    .summary = "check the health of all brokers and partitions",
    .text = "Exit code 0: healthy, 8: unhealthy, 3: no broker can be reached, 4: no problem was "
            "found, but the user may not describe the cluster.\n\n"
            "Each problem is printed on one line: a broker that is down, lagging, or unreachable "
            "at its advertised address; a fault that a node reports, such as a stalled or full "
            "disk; an unresponsive controller; a coordinator that cannot load; and partitions that "
            "are offline, leaderless, below min.insync.replicas or under-replicated.\n\n"
            "Warnings and notes do not change the exit code. Warnings cover a non-loopback "
            "listener without authentication, a quorum of two voters, two replicas in one rack, "
            "missing production settings, alert rules without a receiver, and topics with too few "
            "replicas or min.insync.replicas=1. Notes cover running reassignments, a broker in "
            "maintenance, and a rollway.version that has not been raised.\n\n"
            "--exit-when-healthy is the wait between two nodes of a rolling restart. It reports "
            "undelivered alerts, failing alert rules and rejected syslog senders as warnings, "
            "and does not wait for them.",
    .options = options,
    .run = run_health,
};
