/* The directory that `rollway secure` writes. Functions that return int return an exit code, and
 * have reported any failure. Nodes are numbered from 0, except in paths. */
#pragma once

#include <sys/types.h>
#include "base/arena.h"
#include "cli/command.h"
#include "cli/secure/settings.h"
#include "log/format/path.h"

enum { RW_SECURE_NAMES_MAX = 256 };

/* A further name for the certificates of a host's nodes, or of all nodes if `host` is NULL. */
struct rw_secure_name {
    const char *host, *name;
};

struct rw_securing {
    struct rw_cli *cli;
    struct rw_arena arena;
    struct rw_secure_plan plan;
    int days;
    struct rw_path dir;
    struct rw_buf ca_key, ca_certificate;
    struct rw_secure_name names[RW_SECURE_NAMES_MAX];
    int n_names;
    /* What this run does for each node. */
    enum rw_secure_change {
        RW_SECURE_KEPT,
        RW_SECURE_CERTIFIED, /* it only gets a new certificate */
        RW_SECURE_SET_UP
    } changes[RW_SECURE_NODES_MAX];
    bool grows; /* a single node gets RW_SECURE_GROWN_FILE */
};

#define RW_SECURE_GROWN_FILE "cluster.properties"

/* ---- files; `id` is the number of a node's subdirectory, or 0 for the top ---- */

const char *rw_secure_path(const struct rw_securing *s, int id, const char *name,
                           struct rw_path *path);
bool rw_secure_has(const struct rw_securing *s, int id, const char *name);
/* Atomically, because a running node may read it. A file that is replaced keeps its owner. */
int rw_secure_write(const struct rw_securing *s, int id, const char *name, mode_t mode,
                    const struct rw_buf *text);
/* Sets `dir` from --dir. */
int rw_secure_find_directory(struct rw_securing *s, bool creates);
/* An earlier run has completed in the directory of --dir, even if ca.key was taken away since. */
bool rw_secure_is_in_use(const struct rw_securing *s);

/* ---- the CA, and the lists in the files `hosts` and `names` ---- */

int rw_secure_load(struct rw_securing *s);
int rw_secure_save_lists(const struct rw_securing *s);
bool rw_secure_is_host(const char *text);
/* Adds the names of --name, and marks the nodes whose certificates lack them. */
int rw_secure_take_names(struct rw_securing *s);

/* ---- nodes ---- */

/* Writes node.pem, and the node's ca.crt if that is missing. */
int rw_secure_write_certificate(const struct rw_securing *s, int node);
/* Writes all three of the node's files. */
int rw_secure_write_node(const struct rw_securing *s, int node, const struct rw_buf *settings);

/* ---- options.c ---- */

/* Takes the hosts and --nodes into `named`, with the racks. Without hosts, `fallback` is named. */
int rw_secure_read_hosts(struct rw_cli *cli, const char *fallback, struct rw_secure_plan *named);
/* Applies the options for ports and directories to a plan that has its hosts and defaults. */
int rw_secure_read_layout(struct rw_cli *cli, struct rw_secure_plan *p);

/* ---- extend.c ---- */

/* A further run in a directory that is in use: adds what is missing. */
int rw_secure_extend(struct rw_securing *s);
