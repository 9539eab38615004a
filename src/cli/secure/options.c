/* The options of `rollway secure` that the first run and further runs share. See directory.h. */
#include <strings.h>
#include "cli/secure/directory.h"

int rw_secure_read_hosts(struct rw_cli *cli, const char *fallback, struct rw_secure_plan *named)
{
    const int given = rw_cli_operand_count(cli), racks = rw_cli_count(cli, "rack");
    const int64_t n = rw_cli_int(cli, "nodes", given ? given : 1);
    if (n < 1 || n > RW_SECURE_NODES_MAX || (given > 1 && n != given))
        return rw_cli_usage(cli, "name a host for each node, or one host and --nodes (1 to %d)",
                            RW_SECURE_NODES_MAX);
    if (racks > 0 && racks != n)
        return rw_cli_usage(cli, "give --rack once for each node, in the order of the hosts");
    named->n = (int)n;
    for (int i = 0; i < named->n; i++) {
        named->hosts[i] = given ? rw_cli_operand(cli, i % given) : fallback;
        named->racks[i] = racks ? rw_cli_list(cli, "rack", i) : NULL;
        if (!rw_secure_is_host(named->hosts[i]))
            return rw_cli_usage(cli,
                                "\"%s\" is not a host name or address; give the port with --port",
                                named->hosts[i]);
        if (racks && !*named->racks[i])
            return rw_cli_usage(cli, "--rack needs a name");
    }
    return RW_EXIT_OK;
}

int rw_secure_read_layout(struct rw_cli *cli, struct rw_secure_plan *p)
{
    const int64_t port = rw_cli_int(cli, "port", p->port ? p->port : 9092),
                  http_port = rw_cli_int(cli, "http-port", p->http_port ? p->http_port : 9644);
    if (port < 1 || port > 65536 - p->n - (p->n > 1 ? RW_SECURE_CONTROLLER_PORTS : 0) ||
        http_port < 1 || http_port > 65536 - p->n)
        return rw_cli_usage(cli, "some ports derived from these would be outside 1 to 65535");
    p->port = (int)port;
    p->http_port = (int)http_port;
    p->node_dir = rw_cli_string(cli, "node-dir", p->node_dir);
    p->data_dir = rw_cli_string(cli, "data", p->data_dir);
    for (int i = 0; i < p->n && (p->node_dir || p->data_dir); i++)
        for (int k = 0; k < i; k++)
            if (strcasecmp(p->hosts[k], p->hosts[i]) == 0)
                return rw_cli_usage(cli, "nodes on one host can not share --node-dir or --data");
    return RW_EXIT_OK;
}
