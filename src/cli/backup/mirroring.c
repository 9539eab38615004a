/* See mirroring.h. */
#include "cli/backup/mirroring.h"

#include <unistd.h>
#include "backup/mirror/name_list.h"
#include "base/human.h"
#include "base/out_of_memory.h"
#include "cli/omission.h"
#include "logger/process.h"
#include "os/dial.h"
#include "os/os.h"

enum { SHOW_US = 200000 };

/* Every wait of a round asks this, so progress and metrics go on while a cluster is silent. */
static bool show_while_waiting(void *arg)
{
    struct rw_cli_mirror *c = arg;
    const int64_t now_us = rw_progress_now();
    if (now_us - c->shown_us < SHOW_US)
        return rw_cli_interrupted();
    c->shown_us = now_us;
    const struct rw_mirror_totals totals = rw_mirror_totals(&c->mirror);
    c->run.progress.total = totals.behind > 0 ? totals.offsets + totals.behind : 0;
    char behind[RW_HUMAN_SIZE];
    (void)snprintf(c->unit, sizeof(c->unit), "offsets copied, %s behind",
                   rw_human_grouped(behind, totals.behind));
    rw_progress_update(&c->run.progress, totals.offsets, totals.bytes, now_us);
    if (c->metrics) {
        struct rw_buf text = {0};
        rw_mirror_put_metrics(&c->mirror, &text);
        rw_metrics_server_update(c->metrics, text);
    }
    return rw_cli_interrupted();
}

static bool is_ending(void *arg)
{
    return atomic_load(&((struct rw_cli_mirror *)arg)->is_ending);
}

static void *run_lane(void *lane)
{
    rw_lane_run(lane);
    return NULL;
}

static struct rw_admin *make_client(struct rw_cli_mirror *c, struct rw_mirror_client *client,
                                    const char *brokers, const struct rw_client_security *security)
{
    struct rw_cluster_options options = c->run.client->cluster->options;
    options.brokers = brokers;
    options.client_id = "rollway-mirror";
    rw_os_dialer_init(&client->dialer);
    client->dialer.canceled = client == &c->source ? show_while_waiting : is_ending;
    client->dialer.canceled_arg = c;
    client->dialer.security = security;
    client->admin.err = &client->err;
    rw_assert_allocated(
        rw_cluster_new(rw_os_env(), &client->dialer, &options, &client->admin.cluster));
    return &client->admin;
}

static bool start_lanes(struct rw_cli_mirror *c, const char *brokers)
{
    const struct rw_cli_client *target = c->run.client;
    for (; c->n_threads < RW_LANES; c->n_threads++) {
        struct rw_lane *l = &c->mirror.lanes[c->n_threads];
        struct rw_mirror_client *clients = c->of_lanes[c->n_threads];
        l->source = make_client(c, &clients[0], brokers, c->source_security);
        l->target = make_client(c, &clients[1], target->cluster->options.brokers, target->security);
        if (rw_lg_start_thread(&c->threads[c->n_threads], run_lane, l))
            return false;
    }
    return true;
}

int rw_cli_mirror_begin(struct rw_cli_mirror *c, struct rw_cli_client *client,
                        struct rw_arena *arena)
{
    struct rw_cli *cli = client->cli;
    struct rw_restore_args *args = &c->run.restore.args;
    rw_cli_restore_begin(&c->run, client, 0, arena);
    for (int i = 0; i < rw_cli_count(cli, "exclude"); i++) {
        if (args->n_topics > 0)
            return rw_cli_usage(cli, "either name topics, or use --exclude");
        args->excluded = rw_name_list_join(
            rw_str(args->excluded), rw_str(rw_cli_list(cli, "exclude", i)), INT32_MAX, arena);
    }
    c->mirror.given_patterns = args->excluded;
    return RW_EXIT_OK;
}

int rw_cli_mirror_open(struct rw_cli_mirror *c, const char *brokers, struct rw_arena *arena)
{
    struct rw_cli_client *client = c->run.client;
    struct rw_cli *cli = client->cli;
    const char *path = rw_cli_string(cli, "from-config", NULL);
    struct rw_err err;
    if (path && rw_client_security_load(rw_os_env()->vfs, path, environ, &c->source_security, &err))
        return rw_cli_fail(cli, RW_EXIT_USAGE, NULL, "%s", err.text);
    if (!brokers && path)
        brokers = rw_setting(&c->source_security->settings, "bootstrap.servers");
    if (!brokers)
        return rw_cli_usage(cli, "--from has to name brokers of the source");
    if (rw_cluster_check_addresses(brokers, &client->err))
        return rw_cli_usage(cli, "--from: %s", client->err.text);
    c->mirror.from = brokers;
    const int rc =
        rw_mirror_recall_brokers(&c->run.admin, &c->run.restore.args, brokers, arena, &brokers);
    if (rc)
        return rw_cli_client_fail(client, rc);
    (void)make_client(c, &c->source, brokers, c->source_security);
    c->mirror.caller = &c->run.caller;
    c->mirror.source_cluster = c->source.admin.cluster;
    c->mirror.source_cluster->deadline_us = client->cluster->deadline_us;
    c->mirror.args = c->run.restore.args;
    c->mirror.args.no_groups = rw_cli_has(cli, "no-groups");
    c->mirror.skips_hidden = rw_cli_has(cli, "visible-only");
    if (rw_mirror_init(&c->mirror) || !start_lanes(c, brokers))
        return rw_cli_fail(cli, RW_EXIT_FAILED, NULL, "cannot start a thread");
    rw_progress_start(&c->run.progress, cli, c->unit, 0);
    client->dialer.canceled = show_while_waiting;
    client->dialer.canceled_arg = c;
    return RW_EXIT_OK;
}

int rw_cli_mirror_outcome(const struct rw_cli_mirror *c)
{
    if (c->mirror.has_omitted)
        rw_cli_omit(c->run.client->cli, NULL,
                    "the topics are promoted, but what the source hides is not copied; see above");
    return rw_cli_outcome(RW_EXIT_OK);
}

void rw_cli_mirror_close(struct rw_cli_mirror *c)
{
    c->run.client->dialer.canceled = rw_cli_should_stop;
    rw_progress_end(&c->run.progress);
    atomic_store(&c->is_ending, true);
    for (int i = 0; i < c->n_threads; i++)
        pthread_join(c->threads[i], NULL);
    rw_metrics_server_close(c->metrics);
    rw_mirror_deinit(&c->mirror);
    for (int i = 0; i < RW_LANES; i++) {
        rw_cluster_free(c->of_lanes[i][0].admin.cluster);
        rw_cluster_free(c->of_lanes[i][1].admin.cluster);
    }
    rw_cluster_free(c->source.admin.cluster);
    rw_client_security_free(c->source_security);
}
