/* See nodes.h. Each node is `rollway dev` with a file of settings that people can read. */
#include "cli/cluster/nodes.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include "config/threads.h"
#include "os/machine.h"
#include "os/os.h"

const char *rw_local_node_path(const struct rw_local_nodes *l, int id, const char *suffix,
                               struct rw_path *path)
{
    snprintf(path->s, sizeof(path->s), "%s/node-%d%s", l->dir, id, suffix);
    return path->s;
}

static int cannot(const struct rw_local_nodes *l, const char *path, int code)
{
    return rw_cli_fail(l->cli, RW_EXIT_FAILED, "choose another directory with --data DIR",
                       "cannot write %s: %s", path, rw_code_text(code));
}

static int write_text(const struct rw_local_nodes *l, const char *path, struct rw_buf *take_text)
{
    struct rw_file *f = NULL;
    int rc =
        rw_vfs_open(rw_os_env()->vfs, path, RW_OPEN_WRITE | RW_OPEN_CREATE | RW_OPEN_TRUNC, &f);
    if (!rc)
        rc = rw_file_write_at(f, 0, take_text->p, take_text->n);
    rw_file_close(f);
    rw_buf_deinit(take_text);
    return rc ? cannot(l, path, rc) : RW_EXIT_OK;
}

/* ---- what stays the same from start to start ---- */

static const char *controller_kind(const struct rw_local_nodes *l)
{
    return l->controllers ? "elsewhere" : l->n_voters == 1 ? "node-1" : "nodes-1-2-3";
}

static int describe_new_cluster(struct rw_local_nodes *l, const char *path)
{
    uint8_t random[16];
    char text[128];
    rw_os_env()->rand->fill(rw_os_env()->rand, random, sizeof(random));
    if (!l->cluster_id[0])
        rw_uuid_format(rw_uuid_v4(random), l->cluster_id);
    l->n = l->n ? l->n : 3;
    l->n_voters = l->n < 3 ? 1 : 3; /* two would survive no more than one */
    const int n = snprintf(text, sizeof(text), "cluster.id=%s\nnodes=%d\ncontroller=%s\n",
                           l->cluster_id, l->n, controller_kind(l));
    int rc = rw_file_write_at(l->lock, 0, text, (size_t)n);
    if (!rc)
        rc = l->lock->ops->sync_data(l->lock);
    return rc ? cannot(l, path, rc) : RW_EXIT_OK;
}

static int take_up_cluster(struct rw_local_nodes *l, const char *path, const char *text)
{
    const char *hint = "leave that option as it was, or choose another directory with --data DIR";
    char id[RW_UUID_TEXT_SIZE], nodes[2], kind[16];
    if (sscanf(text, "cluster.id=%22s nodes=%1[1-9] controller=%15s", id, nodes, kind) != 3)
        return rw_cli_fail(l->cli, RW_EXIT_FAILED, "choose another directory with --data DIR",
                           "%s was not written by this command", path);
    if (l->n && l->n != nodes[0] - '0')
        return rw_cli_fail(l->cli, RW_EXIT_USAGE, hint, "the cluster in %s has %s nodes, not %d",
                           l->dir, nodes, l->n);
    l->n_voters = strcmp(kind, "node-1") == 0 ? 1 : 3;
    if (strcmp(kind, controller_kind(l)) != 0)
        return rw_cli_fail(l->cli, RW_EXIT_USAGE, hint,
                           "the cluster in %s was made %s --controllers", l->dir,
                           l->controllers ? "without" : "with");
    if (l->cluster_id[0] && strcmp(id, l->cluster_id) != 0)
        return rw_cli_fail(l->cli, RW_EXIT_USAGE, hint, "the cluster in %s has the id %s", l->dir,
                           id);
    l->n = nodes[0] - '0';
    memcpy(l->cluster_id, id, sizeof(id));
    return RW_EXIT_OK;
}

static int lock_folder(struct rw_local_nodes *l)
{
    struct rw_vfs *vfs = rw_os_env()->vfs;
    struct rw_path path;
    char text[256] = "";
    size_t n = 0;
    int rc = vfs->ops->mkdir(vfs, l->dir);
    if (!rc || rc == RW_E_EXISTS)
        rc = rw_path_join(&path, l->dir, "cluster.properties", NULL);
    if (!rc)
        rc = rw_vfs_open(vfs, path.s, RW_OPEN_WRITE | RW_OPEN_CREATE, &l->lock);
    if (!rc)
        rc = l->lock->ops->lock(l->lock);
    if (!rc)
        rc = rw_file_read_at(l->lock, 0, text, sizeof(text) - 1, &n);
    if (rc == RW_E_LOCKED)
        return rw_cli_fail(l->cli, RW_EXIT_FAILED,
                           "stop it, or choose another directory with --data DIR",
                           "the cluster in %s is running already", l->dir);
    if (rc)
        return cannot(l, l->dir, rc);
    return n ? take_up_cluster(l, path.s, text) : describe_new_cluster(l, path.s);
}

/* ---- settings ---- */

static void put_listeners(const struct rw_local_nodes *l, int id, struct rw_buf *out)
{
    const int port = l->port + id - 1, controller_port = l->port + RW_LOCAL_CONTROLLER_PORT;
    const bool is_controller = id <= l->n_voters && !l->controllers;
    rw_buf_printf(out, "process.roles=broker%s\n", is_controller ? ",controller" : "");
    if (l->controllers)
        rw_buf_printf(out, "controller.quorum.bootstrap.servers=%s\n", l->controllers);
    for (int i = 0; i < l->n_voters && !l->controllers; i++)
        rw_buf_printf(out, "%s%d@127.0.0.1:%d%s", i ? "," : "controller.quorum.voters=", i + 1,
                      controller_port + i, i + 1 == l->n_voters ? "\n" : "");
    rw_buf_printf(out, "listeners=PLAINTEXT://127.0.0.1:%d,BROKERS://127.0.0.1:%d", port,
                  port + RW_LOCAL_BROKERS_PORTS);
    if (is_controller)
        rw_buf_printf(out, ",CONTROLLER://127.0.0.1:%d", controller_port + id - 1);
    rw_buf_printf(out,
                  "\nlistener.security.protocol.map=PLAINTEXT:PLAINTEXT,BROKERS:PLAINTEXT,"
                  "CONTROLLER:PLAINTEXT\n"
                  "inter.broker.listener.name=BROKERS\n"
                  "controller.listener.names=CONTROLLER\n"
                  "rollway.http.listen=127.0.0.1:%d\n",
                  l->http_port + id - 1);
}

static void put_replication(const struct rw_local_nodes *l, struct rw_buf *out)
{
    static const char *const factors[] = {"default", "offsets.topic", "transaction.state.log",
                                          "share.coordinator.state.topic", NULL};
    static const char *const minimums[] = {"min.insync.replicas", "transaction.state.log.min.isr",
                                           "share.coordinator.state.topic.min.isr", NULL};
    /* The first of each is left unset in a small cluster, so that it rises when brokers join. */
    const int skipped = l->n < 3;
    for (const char *const *key = factors + skipped; *key; key++)
        rw_buf_printf(out, "%s.replication.factor=%d\n", *key, l->n < 3 ? l->n : 3);
    for (const char *const *key = minimums + skipped; *key; key++)
        rw_buf_printf(out, "%s=%d\n", *key, l->n < 3 ? 1 : 2);
}

int rw_local_nodes_open(struct rw_local_nodes *l)
{
    int rc = lock_folder(l);
    for (int id = 1; !rc && id <= l->n; id++) {
        struct rw_buf text = {0};
        struct rw_path path;
        rw_buf_printf(&text,
                      "# Written at each `rollway cluster start`; its --set adds to this.\n"
                      "node.id=%d\ncluster.id=%s\n",
                      id, l->cluster_id);
        put_listeners(l, id, &text);
        put_replication(l, &text);
        rw_buf_add_str(&text, "leader.imbalance.check.interval.seconds=30\n");
        /* The nodes share this machine, and more loops than cores only make rounds smaller. */
        rw_buf_printf(&text, "rollway.shards=%d\n", rw_shards_for_cores(rw_os_cores() / l->n));
        rc = write_text(l, rw_local_node_path(l, id, ".properties", &path), &text);
    }
    return rc;
}

/* ---- processes ---- */

/* In a session of its own, so that Ctrl-C reaches only us, who stop the nodes in their order. It
 * gets SIGTERM should we be killed. */
static void become_node(const struct rw_local_nodes *l, int id, pid_t parent, int log)
{
    struct rw_path settings, data, program = {""};
    const int n_sets = rw_cli_count(l->cli, "set");
    const char *argv[6 + 2 * RW_LOCAL_SETS_MAX] = {
        program.s, "dev", rw_local_node_path(l, id, ".properties", &settings), "--data",
        rw_local_node_path(l, id, "", &data)};
    for (int i = 0; i < n_sets; i++) {
        argv[5 + 2 * i] = "--set";
        argv[6 + 2 * i] = rw_cli_list(l->cli, "set", i);
    }
    sigset_t none;
    sigemptyset(&none);
    if (setsid() >= 0 && prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && getppid() == parent &&
        dup2(log, STDOUT_FILENO) >= 0 && dup2(log, STDERR_FILENO) >= 0 &&
        sigprocmask(SIG_SETMASK, &none, NULL) == 0 &&
        readlink("/proc/self/exe", program.s, sizeof(program.s) - 1) > 0)
        execv(program.s, (char *const *)(uintptr_t)argv);
    dprintf(log, "rollway: cannot run %s: %s\n", program.s, strerror(errno));
    _exit(RW_EXIT_FAILED);
}

int rw_local_node_start(struct rw_local_nodes *l, int id)
{
    struct rw_path path;
    struct rw_buf text = {0};
    const pid_t parent = getpid();
    const int log = open(rw_local_node_path(l, id, ".log", &path),
                         O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    const pid_t pid = log < 0 ? -1 : fork();
    const int error = errno;
    if (pid == 0)
        become_node(l, id, parent, log);
    if (log >= 0)
        close(log);
    if (pid < 0)
        return rw_cli_fail(l->cli, RW_EXIT_FAILED, NULL, "cannot start node %d with the log %s: %s",
                           id, path.s, strerror(error));
    l->pids[id] = pid;
    rw_buf_printf(&text, "%d\n", (int)pid);
    return write_text(l, rw_local_node_path(l, id, ".pid", &path), &text);
}

int rw_local_nodes_reap(struct rw_local_nodes *l, int *ret_status)
{
    struct rw_path path;
    for (int id = 1; id <= l->n; id++) {
        if (!l->pids[id] || waitpid(l->pids[id], ret_status, WNOHANG) <= 0)
            continue;
        l->pids[id] = 0;
        unlink(rw_local_node_path(l, id, ".pid", &path)); /* the number will be somebody else's */
        return id;
    }
    return 0;
}
