/* The settings that `rollway secure` writes. Pure. */
#pragma once

#include "base/buf.h"

enum { RW_SECURE_NODES_MAX = 64, RW_SECURE_BROKERS_PORTS = 100, RW_SECURE_CONTROLLER_PORTS = 200 };

/* All nodes have this common name, so that one entry of super.users serves those added later. */
#define RW_SECURE_NODE_NAME "rollway-node"

struct rw_secure_plan {
    int n;
    const char *hosts[RW_SECURE_NODES_MAX]; /* of node 1 and so on; may repeat */
    int port, http_port;                    /* of the first node on each host */
    const char *dir;                        /* absolute */
    const char *node_dir; /* where a node's folder will lie on its host; NULL: in dir */
    const char *data_dir; /* NULL: in its folder */
    const char *racks[RW_SECURE_NODES_MAX]; /* NULL: none */
    bool is_production;
    const char *cluster_id;
    const char *admin, *password;
    const char *admin_secret; /* salt, salted password and iterations, for rollway.initial.users */
};

/* HOST:PORT of a node (from 0), with the port so far from `base`. */
void rw_secure_address(const struct rw_secure_plan *p, int node, int base, struct rw_buf *out);
void rw_secure_node_settings(const struct rw_secure_plan *p, int node, struct rw_buf *out);
void rw_secure_client_settings(const struct rw_secure_plan *p, struct rw_buf *out);
