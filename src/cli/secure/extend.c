/*
 * A further run of `rollway secure`. Hosts that the directory lacks become nodes with the next ids,
 * and named nodes that lack a file get it again. No settings file is replaced, and the CA never is.
 */
#include <strings.h>
#include "base/loopback.h"
#include "cli/secure/directory.h"
#include "os/os.h"
#include "tls/web.h"

/* ---- which nodes ---- */

static enum rw_secure_change what_it_lacks(const struct rw_securing *s, int node)
{
    if (!rw_secure_has(s, node + 1, "server.properties"))
        return RW_SECURE_SET_UP;
    return rw_secure_has(s, node + 1, "node.pem") && rw_secure_has(s, node + 1, "ca.crt")
               ? RW_SECURE_KEPT
               : RW_SECURE_CERTIFIED;
}

/* The n-th mention of a host means the n-th node on that host. */
static int take_named_hosts(struct rw_securing *s, const struct rw_secure_plan *named)
{
    struct rw_secure_plan *p = &s->plan;
    bool is_named[RW_SECURE_NODES_MAX] = {false};
    for (int i = 0; i < named->n; i++) {
        int node = 0;
        while (node < p->n && (is_named[node] || strcasecmp(p->hosts[node], named->hosts[i]) != 0))
            node++;
        if (node == RW_SECURE_NODES_MAX)
            return rw_cli_usage(s->cli, "a directory has at most %d nodes", RW_SECURE_NODES_MAX);
        if (node == p->n && rw_secure_has(s, node + 1, "server.properties"))
            return rw_cli_fail(s->cli, RW_EXIT_EXISTS,
                               "add that node's host to the file, or remove the subdirectory",
                               "%s/node-%d exists, but the file \"hosts\" does not list it",
                               s->dir.s, node + 1);
        s->changes[node] = node == p->n ? RW_SECURE_SET_UP : what_it_lacks(s, node);
        if (node == p->n)
            p->hosts[p->n++] = named->hosts[i];
        is_named[node] = true;
        p->racks[node] = named->racks[i];
    }
    return RW_EXIT_OK;
}

static int choose_nodes(struct rw_securing *s)
{
    struct rw_secure_plan named = s->plan;
    const bool names_hosts = rw_cli_operand_count(s->cli) > 0 || rw_cli_has(s->cli, "nodes");
    for (int node = 1; names_hosts && !rw_cli_operand_count(s->cli) && node < s->plan.n; node++)
        if (strcasecmp(s->plan.hosts[node], s->plan.hosts[0]) != 0)
            return rw_cli_usage(s->cli, "the nodes are on several hosts, so name the new hosts");
    if (!names_hosts && rw_cli_has(s->cli, "rack"))
        return rw_cli_usage(s->cli, "--rack needs the hosts that it is for");
    const int rc =
        names_hosts ? rw_secure_read_hosts(s->cli, s->plan.hosts[0], &named) : RW_EXIT_OK;
    return rc ? rc : take_named_hosts(s, &named);
}

/* ---- their settings ---- */

static int read_model(struct rw_securing *s, int node, struct rw_secure_model *model)
{
    struct rw_buf text = {0};
    struct rw_path path;
    struct rw_err err;
    rw_secure_path(s, node + 1, "server.properties", &path);
    int rc = rw_small_file_read(rw_os_env()->vfs, path.s, &text, &err);
    if (rc == RW_OK)
        rc = rw_secure_model_read(rw_slice(text.p, text.n), node, &s->arena, model, &err);
    rw_buf_deinit(&text);
    return rc ? rw_cli_fail(s->cli, RW_EXIT_FAILED, NULL, "cannot copy the settings of %s: %s",
                            path.s, err.text)
              : RW_EXIT_OK;
}

/* The first node that has the settings of a cluster; else the single node. */
static int find_model(struct rw_securing *s, int known, struct rw_secure_model *model)
{
    int rc = RW_EXIT_OK;
    for (int node = 0; node < known && rc == RW_EXIT_OK && !model->quorum; node++)
        if (rw_secure_has(s, node + 1, "server.properties"))
            rc = read_model(s, node, model);
    if (rc == RW_EXIT_OK && !model->first)
        return rw_cli_fail(s->cli, RW_EXIT_NOT_FOUND,
                           "copy the file of any node back into its subdirectory, such as node-1",
                           "%s has no server.properties to copy the settings from", s->dir.s);
    return rc;
}

static int plan_settings(struct rw_securing *s, int known, struct rw_secure_model *model)
{
    const int rc = find_model(s, known, model);
    if (rc)
        return rc;
    for (int node = 0; node < s->plan.n && model->has_rack; node++)
        if (s->changes[node] == RW_SECURE_SET_UP && !s->plan.racks[node])
            return rw_cli_usage(s->cli, "node %d has a rack, so name %s with a --rack too",
                                model->node + 1, s->plan.hosts[node]);
    for (int node = known; node < s->plan.n; node++)
        if (rw_host_is_loopback(s->plan.hosts[0]) && !rw_host_is_loopback(s->plan.hosts[node]))
            return rw_cli_fail(s->cli, RW_EXIT_USAGE,
                               model->quorum ? "use --dir to set up a new cluster with host names"
                                             : "write its machine's name into the file \"hosts\", "
                                               "run `rollway secure --renew`, and try again",
                               "node 1 listens only on %s, where %s cannot reach it",
                               s->plan.hosts[0], s->plan.hosts[node]);
    rw_secure_plan_like(model, &s->arena, &s->plan);
    s->grows = !model->quorum;
    return rw_secure_read_layout(s->cli, &s->plan);
}

/* ---- the run ---- */

static int count_changes(const struct rw_securing *s, enum rw_secure_change change)
{
    int n = 0;
    for (int node = 0; node < s->plan.n; node++)
        n += s->changes[node] == change;
    return n;
}

static int write_changes(const struct rw_securing *s, const struct rw_secure_model *model)
{
    struct rw_buf text = {0};
    int rc = RW_EXIT_OK;
    for (int node = 0; node < s->plan.n && rc == RW_EXIT_OK; node++) {
        text.n = 0;
        if (s->changes[node] == RW_SECURE_CERTIFIED)
            rc = rw_secure_write_certificate(s, node);
        if (s->changes[node] != RW_SECURE_SET_UP)
            continue;
        rw_secure_settings_like(model, &s->plan, node, &text);
        rc = rw_secure_write_node(s, node, &text);
    }
    if (rc == RW_EXIT_OK && s->grows) {
        text.n = 0;
        rw_secure_settings_like(model, &s->plan, model->node, &text);
        rc = rw_secure_write(s, model->node + 1, RW_SECURE_GROWN_FILE, 0600, &text);
    }
    rw_buf_deinit(&text);
    return rc ? rc : rw_secure_save_lists(s);
}

int rw_secure_extend(struct rw_securing *s)
{
    struct rw_secure_model model = {0};
    int rc = rw_secure_load(s);
    const int known = s->plan.n;
    if (rc == RW_EXIT_OK)
        rc = choose_nodes(s);
    if (rc == RW_EXIT_OK)
        rc = rw_secure_take_names(s);
    if (rc == RW_EXIT_OK && count_changes(s, RW_SECURE_KEPT) == s->plan.n)
        rc = rw_cli_fail(s->cli, RW_EXIT_EXISTS,
                         "name a further host to add a node; --name adds a name to certificates, "
                         "and --renew issues new ones",
                         "%s has the files of these nodes already", s->dir.s);
    if (rc == RW_EXIT_OK && count_changes(s, RW_SECURE_SET_UP) > 0)
        rc = plan_settings(s, known, &model);
    return rc ? rc : write_changes(s, &model);
}
