/*
 * rollway secure: a certificate authority, the nodes' certificates and settings, and a first
 * administrator, in one folder. It starts nothing and asks no broker. The password is made here and
 * stands in one file only; the nodes get it salted.
 */
#include "cli/commands.h"

#include <unistd.h>
#include "base/base64.h"
#include "base/json.h"
#include "base/uuid.h"
#include "cli/secure/directory.h"
#include "os/os.h"
#include "sasl/scram_keys.h"
#include "tls/authority.h"

enum { AUTHORITY_DAYS = 3650, NODE_DAYS = 825, RANDOM_BYTES = 24, ITERATIONS = 8192 };

static int renew_certificates(struct rw_securing *s)
{
    int rc = rw_secure_load(s);
    if (rc == RW_EXIT_OK)
        rc = rw_secure_take_names(s);
    for (int node = 0; node < s->plan.n && rc == RW_EXIT_OK; node++) {
        s->changes[node] = RW_SECURE_CERTIFIED;
        rc = rw_secure_write_certificate(s, node);
    }
    return rc || !rw_cli_has(s->cli, "name") ? rc : rw_secure_save_lists(s);
}

/* ---- a new cluster ---- */

static int read_options(struct rw_securing *s)
{
    struct rw_cli *cli = s->cli;
    struct rw_secure_plan *p = &s->plan;
    int rc = rw_secure_read_hosts(cli, "localhost", p);
    if (rc || (rc = rw_secure_read_layout(cli, p)))
        return rc;
    p->admin = rw_cli_string(cli, "admin", "admin");
    p->is_production = rw_cli_has(cli, "production");
    if (!rw_secure_is_made_of(p->admin, RW_SECURE_LETTERS ".-_@"))
        return rw_cli_usage(cli, "--admin takes letters, digits and . - _ @");
    if (p->is_production && p->n < 3)
        return rw_cli_usage(cli, "--production needs at least three nodes");
    return rw_secure_take_names(s);
}

static int make_secrets(struct rw_securing *s)
{
    const int mechanism = RW_SASL_SCRAM_512;
    uint8_t random[3][RANDOM_BYTES], salted[RW_SCRAM_KEY_MAX];
    char cluster_id[RW_UUID_TEXT_SIZE];
    struct rw_buf text = {0};
    struct rw_err err;
    rw_os_env()->rand->fill(rw_os_env()->rand, random, sizeof(random));
    rw_uuid_format(rw_uuid_v4(random[0]), cluster_id);
    s->plan.cluster_id = rw_arena_str(&s->arena, cluster_id).p;
    rw_base64_encode(RW_BASE64_URL, rw_slice(random[1], RANDOM_BYTES), &text);
    s->plan.password = rw_arena_str(&s->arena, rw_buf_cstr(&text)).p;
    rw_scram_salt_password(mechanism, rw_str(s->plan.password), rw_slice(random[2], RANDOM_BYTES),
                           ITERATIONS, salted);
    text.n = 0;
    rw_buf_printf(&text, "iterations=%d,salt=", ITERATIONS);
    rw_base64_encode(RW_BASE64_STANDARD, rw_slice(random[2], RANDOM_BYTES), &text);
    rw_buf_add_str(&text, ",saltedpassword=");
    rw_base64_encode(RW_BASE64_STANDARD, rw_slice(salted, rw_scram_size(mechanism)), &text);
    s->plan.admin_secret = rw_arena_str(&s->arena, rw_buf_cstr(&text)).p;
    rw_buf_deinit(&text);
    const struct rw_certificate_order order = {
        rw_arena_printf(&s->arena, "Rollway cluster %s", cluster_id), .days = AUTHORITY_DAYS};
    return rw_certificate_make(&order, &s->ca_key, &s->ca_certificate, &err)
               ? rw_cli_fail(s->cli, RW_EXIT_FAILED, NULL, "%s", err.text)
               : RW_EXIT_OK;
}

/* These files mark the directory as in use. They come last, and none stays after a failure, so that
 * the run can be repeated. */
static int write_authority(const struct rw_securing *s)
{
    struct rw_path path;
    int rc = rw_secure_write(s, 0, "ca.key", 0600, &s->ca_key);
    if (rc == RW_EXIT_OK)
        rc = rw_secure_write(s, 0, "ca.crt", 0644, &s->ca_certificate);
    if (rc == RW_EXIT_OK)
        rc = rw_secure_save_lists(s);
    if (rc) {
        unlink(rw_secure_path(s, 0, "hosts", &path));
        unlink(rw_secure_path(s, 0, "ca.crt", &path));
        unlink(rw_secure_path(s, 0, "ca.key", &path));
    }
    return rc;
}

static int write_cluster(struct rw_securing *s)
{
    struct rw_buf text = {0};
    int rc;
    if ((rc = read_options(s)) || (rc = rw_secure_find_directory(s, true)) ||
        (rc = make_secrets(s)))
        return rc;
    for (int node = 0; node < s->plan.n && rc == RW_EXIT_OK; node++) {
        s->changes[node] = RW_SECURE_SET_UP;
        rw_secure_node_settings(&s->plan, node, &text);
        rc = rw_secure_write_node(s, node, &text);
        text.n = 0;
    }
    rw_secure_client_settings(&s->plan, &text);
    if (rc == RW_EXIT_OK)
        rc = rw_secure_write(s, 0, "admin.properties", 0600, &text);
    rw_buf_deinit(&text);
    return rc ? rc : write_authority(s);
}

/* ---- what people see ---- */

static void print_json(const struct rw_securing *s)
{
    struct rw_path path;
    struct rw_json j = rw_json_begin_object(rw_cli_out(s->cli), 0);
    rw_json_cstr(&j, "authority", rw_secure_path(s, 0, "ca.crt", &path));
    rw_json_cstr(&j, "command_config", rw_secure_path(s, 0, "admin.properties", &path));
    rw_json_array(&j, "nodes");
    for (int i = 0; i < s->plan.n; i++) {
        rw_json_object(&j, NULL);
        rw_json_int(&j, "id", i + 1);
        rw_json_cstr(&j, "host", s->plan.hosts[i]);
        rw_json_cstr(&j, "config", rw_secure_path(s, i + 1, "server.properties", &path));
        rw_json_end(&j);
    }
    rw_json_end(&j);
    rw_json_finish(&j);
}

static void print_start(const struct rw_securing *s, int node)
{
    const struct rw_secure_plan *p = &s->plan;
    struct rw_buf *out = rw_cli_out(s->cli);
    struct rw_path path;
    if (p->node_dir)
        rw_buf_printf(
            out, "on %s, with the files of node-%d in %s:\n  rollway server %s/server.properties\n",
            p->hosts[node], node + 1, p->node_dir, p->node_dir);
    else
        rw_buf_printf(out, "on %s:\n  rollway server %s\n", p->hosts[node],
                      rw_secure_path(s, node + 1, "server.properties", &path));
}

static void print_steps(const struct rw_securing *s)
{
    const struct rw_secure_plan *p = &s->plan;
    struct rw_buf *out = rw_cli_out(s->cli);
    struct rw_path path;
    rw_buf_printf(out, "wrote %s; ca.key there signs certificates, and no node needs it\n", p->dir);
    if (s->grows)
        rw_buf_printf(out, "on %s, replace server.properties with this file, and restart:\n  %s\n",
                      p->hosts[0], rw_secure_path(s, 1, RW_SECURE_GROWN_FILE, &path));
    for (int i = 0; i < p->n; i++)
        if (s->changes[i] == RW_SECURE_SET_UP)
            print_start(s, i);
        else if (s->changes[i] == RW_SECURE_CERTIFIED)
            rw_buf_printf(out, "on %s, install this certificate, which needs no restart:\n  %s\n",
                          p->hosts[i], rw_secure_path(s, i + 1, "node.pem", &path));
    rw_buf_printf(out, "as %s:\n  export ROLLWAY_COMMAND_CONFIG=%s\n%s  rollway cluster health\n",
                  p->admin ? p->admin : "the administrator",
                  rw_secure_path(s, 0, "admin.properties", &path),
                  s->grows && p->n >= 3 ? "  rollway cluster grow\n" : "");
}

static int run_secure(struct rw_cli *cli)
{
    struct rw_securing s = {.cli = cli};
    const bool renews = rw_cli_has(cli, "renew");
    const int64_t days = rw_cli_int(cli, "days", NODE_DAYS);
    if (days < 1 || days > AUTHORITY_DAYS)
        return rw_cli_usage(cli, "--days must be from 1 to %d", AUTHORITY_DAYS);
    if (renews && rw_cli_operand_count(cli))
        return rw_cli_usage(cli, "--renew takes the hosts from the directory's file \"hosts\"");
    if (renews && (rw_cli_has(cli, "production") || rw_cli_has(cli, "rack")))
        return rw_cli_usage(cli,
                            "--renew writes no settings, so it takes no --production or --rack");
    s.days = (int)days;
    const int rc = renews                    ? renew_certificates(&s)
                   : rw_secure_is_in_use(&s) ? rw_secure_extend(&s)
                                             : write_cluster(&s);
    if (rc == RW_EXIT_OK && rw_cli_json(cli))
        print_json(&s);
    else if (rc == RW_EXIT_OK && renews)
        rw_cli_note(
            cli,
            "each node.pem in %s is new; a node reloads its file a second after it is installed",
            s.dir.s);
    else if (rc == RW_EXIT_OK && !rw_cli_quiet(cli))
        print_steps(&s);
    rw_buf_deinit(&s.ca_key);
    rw_buf_deinit(&s.ca_certificate);
    rw_arena_deinit(&s.arena);
    return rc;
}

static const struct rw_option options[] = {
    {"dir", 0, RW_OPT_STRING, "DIR", "write into this directory (default rollway-secure)", "dir"},
    {"nodes", 'n', RW_OPT_INT, "N", "number of nodes, if all are on one host", NULL},
    {"port", 'p', RW_OPT_INT, "PORT",
     "client port (default 9092); nodes also use this port plus 100 and plus 200", NULL},
    {"http-port", 0, RW_OPT_INT, "PORT", "HTTPS port (default 9644)", NULL},
    {"admin", 0, RW_OPT_STRING, "NAME", "the first administrator (default admin)", NULL},
    {"node-dir", 0, RW_OPT_STRING, "DIR", "directory of a node's files on its host", "dir"},
    {"data", 'd', RW_OPT_STRING, "DIR", "a node's data directory (default: next to its files)",
     "dir"},
    {"production", 0, RW_OPT_FLAG, NULL, "add every safety setting of the production checklist",
     NULL},
    {"rack", 0, RW_OPT_LIST, "NAME", "a node's rack or zone; once for each node, in order", NULL},
    {"name", 0, RW_OPT_LIST, "[HOST=]NAME",
     "a further name or address for all certificates, or for those of HOST", NULL},
    {"days", 0, RW_OPT_INT, "N", "validity of the nodes' certificates (default 825)", NULL},
    {"renew", 0, RW_OPT_FLAG, NULL, "only issue new certificates, signed by the directory's CA",
     NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway secure", "One node on this machine."},
    {"rollway secure m1 m2 m3 --production --node-dir /etc/rollway --data /var/lib/rollway",
     "Three machines."},
    {"rollway secure m4", "Later, a fourth machine."},
    {"rollway secure --name kafka.example.com", "A load balancer's name for every certificate."},
    {"rollway secure --renew", "Before the certificates expire."},
    {NULL, NULL}};

const struct rw_command rw_cmd_secure = {
    .name = "secure",
    .operands = "[HOST...]",
    .operands_max = RW_SECURE_NODES_MAX,
    .summary = "write certificates, an administrator and secure settings",
    .text =
        "Each HOST (default localhost) is a node, under the name that clients and other nodes use "
        "to reach it. It gets a directory with server.properties, its key and certificate, and the "
        "certificate of a new certificate authority (CA). Clients authenticate with SCRAM over TLS "
        "and may do nothing without an ACL; nodes authenticate each other by certificate. Of three "
        "nodes or more, the first three are controllers.\n\n"
        "--production also turns off automatic topic creation, stores the audit log in the topic "
        "audit, and bootstraps the cluster only when all controllers are up.\n\n"
        "If the directory has a CA already, the command only adds what is missing. A HOST that has "
        "no node yet gets the next node id, a certificate from that CA, and a copy of the first "
        "node's settings, so --production and --admin are not needed again. A node whose files "
        "were deleted gets them back. The exit code is 6 if nothing is missing.\n\n"
        "admin.properties has the administrator's password, for --command-config. ca.key can sign "
        "certificates that authenticate as a node: keep it off the nodes. Nothing is started.",
    .options = options,
    .examples = examples,
    .local = true,
    .run = run_secure,
};
