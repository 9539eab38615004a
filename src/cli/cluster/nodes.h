/*
 * The nodes of a cluster on this machine, as child processes of one folder:
 *
 *     cluster.properties    its id and the number of nodes; locked while they run
 *     node-K/               data
 *     node-K.properties, node-K.log, node-K.pid
 */
#pragma once

#include <sys/types.h>
#include "base/uuid.h"
#include "cli/command.h"
#include "log/format/path.h"

enum { RW_LOCAL_NODES_MAX = 9, RW_LOCAL_SETS_MAX = 100 };
/* How far the listeners of brokers and controller lie behind those of clients. */
enum { RW_LOCAL_BROKERS_PORTS = 100, RW_LOCAL_CONTROLLER_PORT = 200 };

struct rw_local_nodes {
    struct rw_cli *cli;
    const char *dir;
    const char *controllers; /* NULL: the first n_voters nodes are */
    int n_voters;
    int n, port, http_port; /* the ports of node 1 */
    char cluster_id[RW_UUID_TEXT_SIZE];
    struct rw_file *lock;
    pid_t pids[RW_LOCAL_NODES_MAX + 1]; /* by id; 0: it does not run */
};

/* Makes the folder or takes it up again, and writes the nodes' settings. `n` 0 and an empty
 * `cluster_id` are filled in. This and the next return an exit code, and have said why. */
int rw_local_nodes_open(struct rw_local_nodes *l);
int rw_local_node_start(struct rw_local_nodes *l, int id);
/* The id of a node that has ended, and its status as of waitpid(2). 0: none has. */
int rw_local_nodes_reap(struct rw_local_nodes *l, int *ret_status);
/* suffix: ".log" and so on. */
const char *rw_local_node_path(const struct rw_local_nodes *l, int id, const char *suffix,
                               struct rw_path *path);
