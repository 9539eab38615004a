/* The settings that `rollway secure` writes. Pure. */
#pragma once

#include "base/arena.h"
#include "base/buf.h"
#include "base/code.h"

enum { RW_SECURE_NODES_MAX = 64, RW_SECURE_BROKERS_PORTS = 100, RW_SECURE_CONTROLLER_PORTS = 200 };

/* All nodes have this common name, so that one entry of super.users serves those added later. */
#define RW_SECURE_NODE_NAME "rollway-node"

#define RW_SECURE_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

static inline bool rw_secure_is_made_of(const char *text, const char *characters)
{
    return *text && strlen(text) < 254 && !text[strspn(text, characters)];
}

struct rw_secure_plan {
    int n;
    const char *hosts[RW_SECURE_NODES_MAX]; /* of node 1 and so on; may repeat */
    int port, http_port;                    /* of the first node on each host */
    const char *dir;                        /* absolute */
    const char *node_dir; /* where a node's folder will lie on its host; NULL: in dir */
    const char *data_dir; /* NULL: in its folder */
    const char *racks[RW_SECURE_NODES_MAX]; /* NULL: none */
    bool is_production;
    const char *quorum; /* the controllers of an existing cluster; NULL: the first nodes are */
    const char *cluster_id;
    const char *admin, *password;
    const char *admin_secret; /* salt, salted password and iterations, for rollway.initial.users */
};

/* HOST:PORT of a node (from 0), with the port so far from `base`. */
void rw_secure_address(const struct rw_secure_plan *p, int node, int base, struct rw_buf *out);
void rw_secure_node_settings(const struct rw_secure_plan *p, int node, struct rw_buf *out);
void rw_secure_client_settings(const struct rw_secure_plan *p, struct rw_buf *out);

/* ---- further nodes ---- */

/* The settings of an existing node, from which those of further nodes are copied. */
struct rw_secure_model {
    int node;
    struct rw_secure_setting *first;
    const char *quorum; /* its list of the controllers; NULL: it is a single node */
    bool has_rack;
};

/* The model is in the arena. RW_E_INVAL with words. */
RW_MUST int rw_secure_model_read(struct rw_slice text, int node, struct rw_arena *arena,
                                 struct rw_secure_model *ret_model, struct rw_err *ret_err);
/* Gives a plan that has its hosts the model's ports, directories and quorum. */
void rw_secure_plan_like(const struct rw_secure_model *m, struct rw_arena *arena,
                         struct rw_secure_plan *p);
/* The model's settings, with those that differ between nodes replaced. If the model is a single
 * node, they are the settings that `rollway cluster grow` needs. */
void rw_secure_settings_like(const struct rw_secure_model *m, const struct rw_secure_plan *p,
                             int node, struct rw_buf *out);
