/* rollway cluster start: starts the nodes, tells what happens to them, and stops them in order. */
#include "cli/commands.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "base/json.h"
#include "cli/cluster/nodes.h"
#include "client/cluster.h"
#include "os/dial.h"
#include "os/os.h"

enum { LOOK_MS = 50, FORMING_MS = 120000, STOPPING_MS = 60000 };

static sigset_t awaited_signals(void)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGUSR1, SIGCHLD, 0};
    sigset_t set;
    sigemptyset(&set);
    for (const int *s = signals; *s; s++)
        sigaddset(&set, *s);
    return set;
}

/* -1: none came in that time. */
static int next_signal(int ms)
{
    const sigset_t set = awaited_signals();
    return sigtimedwait(&set, NULL, &(struct timespec){ms / 1000, ms % 1000 * 1000000L});
}

static bool asks_to_stop(int signal)
{
    return signal == SIGINT || signal == SIGTERM || signal == SIGHUP;
}

static int64_t now_ms(void)
{
    return rw_mono_us(rw_os_env()->clock) / 1000;
}

/* ---- coming up ---- */

static int start_missing(struct rw_local_nodes *l)
{
    int rc = RW_EXIT_OK;
    for (int id = 1; !rc && id <= l->n; id++)
        rc = l->pids[id] ? RW_EXIT_OK : rw_local_node_start(l, id);
    return rc;
}

/* The id tells it from another broker that has the port. */
static bool knows_all(const struct rw_local_nodes *l, int id)
{
    struct rw_cluster_options options;
    struct rw_client_err err = {0};
    struct rw_dialer dialer;
    struct rw_cluster *c = NULL;
    char address[32];
    snprintf(address, sizeof(address), "127.0.0.1:%d", l->port + id - 1);
    rw_os_dialer_init(&dialer);
    rw_cluster_options_init(&options);
    options.brokers = address;
    options.connect_timeout_us = options.request_timeout_us = 500000;
    const bool knows = rw_cluster_new(rw_os_env(), &dialer, &options, &c) == RW_OK &&
                       rw_cluster_connect(c, &err) == RW_OK && c->n_nodes >= l->n &&
                       strcmp(c->cluster_id, l->cluster_id) == 0;
    rw_cluster_free(c);
    return knows;
}

static int tell_failed_start(const struct rw_local_nodes *l, int id, const char *how)
{
    static const char prefix[] = "rollway: ";
    struct rw_path path;
    char line[1024], words[sizeof(line)] = "", hint[sizeof(path.s) + 32];
    FILE *log = fopen(rw_local_node_path(l, id, ".log", &path), "re");
    if (log && fseek(log, -(long)sizeof(line), SEEK_END) != 0)
        (void)fseek(log, 0, SEEK_SET);
    while (log && !l->pids[id] && fgets(line, sizeof(line), log))
        if (strncmp(line, prefix, strlen(prefix)) == 0)
            snprintf(words, sizeof(words), ": %.*s", (int)strcspn(line + strlen(prefix), "\n"),
                     line + strlen(prefix));
    if (log)
        (void)fclose(log);
    snprintf(hint, sizeof(hint), "its log is %s", path.s);
    return rw_cli_fail(l->cli, RW_EXIT_FAILED,
                       strstr(words, "in use") ? "--port and --http-port choose other ports" : hint,
                       "node %d %s%s", id, how, words);
}

static int wait_until_formed(struct rw_local_nodes *l)
{
    const int64_t until_ms = now_ms() + FORMING_MS;
    for (int id = 1, status; id <= l->n;) {
        const int ended = rw_local_nodes_reap(l, &status);
        if (ended)
            return tell_failed_start(l, ended, "did not start");
        if (now_ms() > until_ms)
            return tell_failed_start(l, id, "has not seen all the others in two minutes");
        if (knows_all(l, id))
            id++;
        else if (asks_to_stop(next_signal(LOOK_MS)))
            return RW_EXIT_INTERRUPTED;
    }
    return RW_EXIT_OK;
}

static void print_banner(const struct rw_local_nodes *l)
{
    struct rw_buf *out = rw_cli_out(l->cli), program = {0}, brokers = {0};
    struct rw_path path;
    rw_cli_program(l->cli, &program);
    for (int i = 0; i < l->n && (l->port != 9092 || l->controllers); i++)
        rw_buf_printf(&brokers, "%s127.0.0.1:%d", i ? "," : " -b ", l->port + i);
    rw_buf_printf(out, "cluster %s is ready, controller: %s\n", l->cluster_id,
                  l->controllers     ? l->controllers
                  : l->n_voters == 1 ? "node 1"
                                     : "one of the nodes 1 to 3");
    for (int id = 1; id <= l->n; id++)
        rw_buf_printf(out, "  node %d  kafka 127.0.0.1:%d  http://127.0.0.1:%d/  log %s\n", id,
                      l->port + id - 1, l->http_port + id - 1,
                      rw_local_node_path(l, id, ".log", &path));
    rw_buf_printf(out, "try it:         echo hello | %s produce greetings%s\n",
                  rw_buf_cstr(&program), rw_buf_cstr(&brokers));
    rw_buf_printf(out, "watch:          %s cluster health --watch%s\n", rw_buf_cstr(&program),
                  rw_buf_cstr(&brokers));
    rw_buf_printf(out, "kill a node:    kill -KILL $(cat '%s')\n",
                  rw_local_node_path(l, l->n, ".pid", &path));
    rw_buf_printf(out, "bring it back:  kill -USR1 %d\nCtrl-C stops all.\n", (int)getpid());
    rw_buf_deinit(&program);
    rw_buf_deinit(&brokers);
}

static void print_json(const struct rw_local_nodes *l)
{
    struct rw_path path;
    struct rw_json j = rw_json_begin_object(rw_cli_out(l->cli), 0);
    rw_json_cstr(&j, "cluster_id", l->cluster_id);
    rw_json_int(&j, "pid", getpid());
    rw_json_array(&j, "nodes");
    for (int id = 1; id <= l->n; id++) {
        rw_json_object(&j, NULL);
        rw_json_int(&j, "node", id);
        rw_json_cstr(&j, "host", "127.0.0.1");
        rw_json_int(&j, "port", l->port + id - 1);
        rw_json_int(&j, "http_port", l->http_port + id - 1);
        rw_json_int(&j, "pid", l->pids[id]);
        rw_json_cstr(&j, "log", rw_local_node_path(l, id, ".log", &path));
        rw_json_end(&j);
    }
    rw_json_end(&j);
    rw_json_finish(&j);
}

/* ---- running, and going down ---- */

static void tell_end(const struct rw_local_nodes *l, int id, int status)
{
    rw_cli_note(l->cli, "node %d has ended (%s %d)%s; kill -USR1 %d starts it again", id,
                WIFSIGNALED(status) ? "signal" : "exit code",
                WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status),
                id == 1 && !l->controllers && l->n_voters == 1
                    ? ", and without its controller no leader can be elected"
                    : "",
                (int)getpid());
}

static void supervise(struct rw_local_nodes *l)
{
    for (int signal = 0, id, status; !asks_to_stop(signal); signal = next_signal(FORMING_MS)) {
        while ((id = rw_local_nodes_reap(l, &status)))
            tell_end(l, id, status);
        for (id = 1; signal == SIGUSR1 && id <= l->n; id++)
            if (!l->pids[id] && rw_local_node_start(l, id) == RW_EXIT_OK)
                rw_cli_note(l->cli, "node %d starts again", id);
    }
}

/* One by one, the voters last: a node needs the quorum to hand its partitions over. False: one of
 * them did not end in good order. */
static bool stop_all(struct rw_local_nodes *l)
{
    bool hurries = false, in_order = true;
    for (int id = l->n, status; id >= 1; id--) {
        const int64_t until_ms = now_ms() + STOPPING_MS;
        if (l->pids[id] && kill(l->pids[id], SIGTERM) == 0)
            kill(l->pids[id], SIGCONT);
        while (l->pids[id]) {
            if (hurries || now_ms() > until_ms)
                kill(l->pids[id], SIGKILL);
            hurries |= asks_to_stop(next_signal(LOOK_MS));
            while (rw_local_nodes_reap(l, &status))
                in_order &= status == 0;
        }
    }
    return in_order;
}

static int read_options(struct rw_cli *cli, struct rw_local_nodes *l)
{
    enum { PORT_MAX = UINT16_MAX - RW_LOCAL_CONTROLLER_PORT - 2 };
    const int64_t n = rw_cli_int(cli, "nodes", 0), port = rw_cli_int(cli, "port", 9092),
                  http_port = rw_cli_int(cli, "http-port", 9644);
    const char *id = rw_cli_string(cli, "cluster-id", NULL);
    struct rw_uuid parsed;
    if (rw_cli_has(cli, "nodes") && (n < 1 || n > RW_LOCAL_NODES_MAX))
        return rw_cli_usage(cli, "--nodes must be from 1 to %d", RW_LOCAL_NODES_MAX);
    if (port < 1 || port > PORT_MAX || http_port < 1 || http_port > UINT16_MAX - RW_LOCAL_NODES_MAX)
        return rw_cli_usage(cli, "--port must be from 1 to %d, --http-port from 1 to %d", PORT_MAX,
                            UINT16_MAX - RW_LOCAL_NODES_MAX);
    if (id ? !rw_uuid_parse(rw_str(id), &parsed) : rw_cli_has(cli, "controllers"))
        return rw_cli_usage(cli, "--cluster-id takes the 22 characters that the controllers were "
                                 "formatted with");
    if (rw_cli_count(cli, "set") > RW_LOCAL_SETS_MAX)
        return rw_cli_usage(cli, "--set may be given at most %d times", RW_LOCAL_SETS_MAX);
    l->n = (int)n;
    l->port = (int)port;
    l->http_port = (int)http_port;
    snprintf(l->cluster_id, sizeof(l->cluster_id), "%s", id ? id : "");
    return RW_EXIT_OK;
}

static int run_start(struct rw_cli *cli)
{
    struct rw_local_nodes l = {cli, rw_cli_string(cli, "data", "rollway-cluster"),
                               .controllers = rw_cli_string(cli, "controllers", NULL)};
    const sigset_t signals = awaited_signals();
    sigprocmask(SIG_BLOCK, &signals, NULL);
    int rc = read_options(cli, &l);
    if (!rc)
        rc = rw_local_nodes_open(&l);
    if (!rc)
        rc = start_missing(&l);
    if (!rc)
        rc = wait_until_formed(&l);
    if (!rc && rw_cli_json(cli))
        print_json(&l);
    else if (!rc && !rw_cli_quiet(cli))
        print_banner(&l);
    if (!rc && rw_cli_flush(cli) == RW_OK)
        supervise(&l);
    if (!stop_all(&l) && !rc)
        rc = rw_cli_fail(cli, RW_EXIT_FAILED, "the next start recovers its data",
                         "a node did not shut down cleanly; the logs are in %s", l.dir);
    rw_file_close(l.lock);
    return rc;
}

static const struct rw_option options[] = {
    {"nodes", 'n', RW_OPT_INT, "N", "how many brokers (default: 3, or as many as before)", NULL},
    {"data", 'd', RW_OPT_STRING, "DIR", "directory for all nodes (default: rollway-cluster)",
     "dir"},
    {"port", 'p', RW_OPT_INT, "PORT", "Kafka port of node 1 (default: 9092)", NULL},
    {"http-port", 0, RW_OPT_INT, "PORT", "HTTP port of node 1 (default: 9644)", NULL},
    {"set", 's', RW_OPT_LIST, "KEY=VALUE", "set one key on every node", NULL},
    {"controllers", 0, RW_OPT_STRING, "HOST:PORT,...", "use these KRaft controllers", NULL},
    {"cluster-id", 0, RW_OPT_STRING, "ID", "the id of their cluster", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway cluster start -n 3", "three brokers on the ports 9092 to 9094"}, {NULL, NULL}};

const struct rw_command rw_cmd_cluster_start = {
    .name = "cluster start",
    .summary = "run a cluster on this machine, for trying things out",
    .text =
        "Starts brokers like that of `rollway dev`, with three replicas of each partition, of "
        "which two must have a record before it is acknowledged. The first three are also the "
        "voters that elect the controller, so any one node may fail.\n\n"
        "Further nodes use consecutive ports. A node's inter-broker port is its Kafka port plus "
        "100, and its controller port is its Kafka port plus 200.\n\n"
        "SIGUSR1 restarts nodes that have exited. SIGINT or SIGTERM shuts all nodes down cleanly; "
        "a second signal stops them at once. Reusing the directory restarts the same cluster.",
    .options = options,
    .examples = examples,
    .local = true,
    .run = run_start,
};
