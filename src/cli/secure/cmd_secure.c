/*
 * rollway secure: a certificate authority, the nodes' certificates and settings, and a first
 * administrator, in one folder. It starts nothing and asks no broker. The password is made here and
 * stands in one file only; the nodes get it salted.
 */
#include "cli/commands.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include "base/base64.h"
#include "base/json.h"
#include "base/uuid.h"
#include "cli/secure/settings.h"
#include "log/format/path.h"
#include "os/os.h"
#include "sasl/scram_keys.h"
#include "tls/authority.h"
#include "tls/web.h"

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
enum { AUTHORITY_DAYS = 3650, NODE_DAYS = 825, RANDOM_BYTES = 24, ITERATIONS = 8192 };

struct securing {
    struct rw_cli *cli;
    struct rw_secure_plan plan;
    int days;
    struct rw_path dir;
    char cluster_id[RW_UUID_TEXT_SIZE];
    struct rw_buf ca_key, ca_certificate, password, admin_secret, hosts;
};

/* ---- files ---- */

/* node: its folder's number; 0: the top. */
static const char *path_of(const struct securing *s, int node, const char *name,
                           struct rw_path *path)
{
    const int n = node ? snprintf(path->s, sizeof(path->s), "%s/node-%d/%s", s->dir.s, node, name)
                       : snprintf(path->s, sizeof(path->s), "%s/%s", s->dir.s, name);
    return (size_t)n < sizeof(path->s) ? path->s : "";
}

static int cannot_write(const struct securing *s, const char *path)
{
    return rw_cli_fail(s->cli, RW_EXIT_FAILED, NULL, "cannot write %s: %s", path, strerror(errno));
}

/* All at once: a node that runs may read it at any moment. A file that is replaced keeps its owner.
 */
static int write_file(const struct securing *s, int node, const char *name, mode_t mode,
                      const struct rw_buf *text)
{
    struct rw_path path, draft;
    struct stat old;
    const char *to = path_of(s, node, name, &path), *from = path_of(s, node, ".new", &draft);
    unlink(from);
    const int fd = open(from, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    const bool is_written =
        fd >= 0 &&
        (stat(to, &old) != 0 ||
         (fchown(fd, old.st_uid, old.st_gid) == 0 && fchmod(fd, old.st_mode) == 0)) &&
        write(fd, text->p, text->n) == (ssize_t)text->n && fsync(fd) == 0 && rename(from, to) == 0;
    const int rc = is_written ? RW_EXIT_OK : cannot_write(s, to);
    if (fd >= 0)
        close(fd);
    return rc;
}

static int find_folder(struct securing *s, bool is_new)
{
    const char *dir = rw_cli_string(s->cli, "dir", "rollway-secure");
    struct rw_path path;
    if (is_new && mkdir(dir, 0700) != 0 && errno != EEXIST)
        return cannot_write(s, dir);
    if (rw_os_real_path(dir, s->dir.s, sizeof(s->dir.s)))
        return rw_cli_fail(s->cli, RW_EXIT_NOT_FOUND, "choose the directory with --dir",
                           "there is no directory %s", dir);
    s->plan.dir = s->dir.s;
    if (is_new && access(path_of(s, 0, "ca.key", &path), F_OK) == 0)
        return rw_cli_fail(
            s->cli, RW_EXIT_EXISTS,
            "--renew issues new certificates with it; --dir chooses another directory",
            "%s has a certificate authority already", dir);
    return RW_EXIT_OK;
}

/* ---- certificates ---- */

static int make_pair(const struct securing *s, const struct rw_certificate_order *order,
                     struct rw_buf *key, struct rw_buf *certificate)
{
    struct rw_err err;
    return rw_certificate_make(order, key, certificate, &err)
               ? rw_cli_fail(s->cli, RW_EXIT_FAILED, NULL, "%s", err.text)
               : RW_EXIT_OK;
}

static int write_node_certificate(const struct securing *s, int node)
{
    struct rw_buf authority = {0}, hosts = {0}, pem = {0};
    const char *host = s->plan.hosts[node];
    rw_buf_add(&authority, s->ca_key.p, s->ca_key.n);
    rw_buf_add(&authority, s->ca_certificate.p, s->ca_certificate.n);
    rw_buf_printf(&hosts, "%s,localhost,127.0.0.1,::1", host);
    const struct rw_certificate_order order = {RW_SECURE_NODE_NAME, rw_buf_cstr(&hosts), s->days,
                                               rw_slice(rw_buf_cstr(&authority), authority.n)};
    int rc = make_pair(s, &order, &pem, &pem);
    if (rc == RW_EXIT_OK)
        rc = write_file(s, node + 1, "node.pem", 0600, &pem);
    rw_buf_deinit(&authority);
    rw_buf_deinit(&hosts);
    rw_buf_deinit(&pem);
    return rc;
}

static int renew_certificates(struct securing *s)
{
    struct rw_vfs *vfs = rw_os_env()->vfs;
    struct rw_path path;
    struct rw_err err;
    int rc = find_folder(s, false);
    if (rc)
        return rc;
    if (rw_small_file_read(vfs, path_of(s, 0, "ca.key", &path), &s->ca_key, &err) ||
        rw_small_file_read(vfs, path_of(s, 0, "ca.crt", &path), &s->ca_certificate, &err) ||
        rw_small_file_read(vfs, path_of(s, 0, "hosts", &path), &s->hosts, &err))
        return rw_cli_fail(s->cli, RW_EXIT_NOT_FOUND,
                           "give --dir the directory that the first run wrote", "%s", err.text);
    (void)rw_buf_cstr(&s->hosts);
    for (char *rest = (char *)s->hosts.p, *host; rc == RW_EXIT_OK &&
                                                 s->plan.n < RW_SECURE_NODES_MAX &&
                                                 (host = strsep(&rest, "\n")) && *host;) {
        s->plan.hosts[s->plan.n++] = host;
        if (mkdir(path_of(s, s->plan.n, "", &path), 0700) != 0 && errno != EEXIST)
            return cannot_write(s, path.s);
        rc = write_node_certificate(s, s->plan.n - 1);
    }
    return rc;
}

/* ---- a new cluster ---- */

static bool is_made_of(const char *text, const char *characters)
{
    return *text && strlen(text) < 254 && !text[strspn(text, characters)];
}

static bool is_host(const char *text)
{
    const char *colon = strchr(text, ':');
    return colon ? colon != strrchr(text, ':') && is_made_of(text, "0123456789abcdefABCDEF:.")
                 : is_made_of(text, LETTERS ".-_") && strcmp(text, "0.0.0.0") != 0;
}

static int read_production_options(struct rw_cli *cli, struct rw_secure_plan *p)
{
    const int racks = rw_cli_count(cli, "rack");
    p->is_production = rw_cli_has(cli, "production");
    if (p->is_production && p->n < 3)
        return rw_cli_usage(cli, "--production needs at least three nodes");
    if (racks > 0 && racks != p->n)
        return rw_cli_usage(cli, "give --rack once for each node, in the order of the hosts");
    for (int i = 0; i < racks; i++) {
        p->racks[i] = rw_cli_list(cli, "rack", i);
        if (!*p->racks[i])
            return rw_cli_usage(cli, "--rack needs a name");
    }
    return RW_EXIT_OK;
}

static int read_options(struct securing *s)
{
    struct rw_cli *cli = s->cli;
    struct rw_secure_plan *p = &s->plan;
    const int given = rw_cli_operand_count(cli);
    const int64_t n = rw_cli_int(cli, "nodes", given ? given : 1);
    const int64_t port = rw_cli_int(cli, "port", 9092),
                  http_port = rw_cli_int(cli, "http-port", 9644);
    if (n < 1 || n > RW_SECURE_NODES_MAX || (given > 1 && n != given))
        return rw_cli_usage(cli, "name a host for each node, or one host and --nodes (1 to %d)",
                            RW_SECURE_NODES_MAX);
    if (port < 1 || port > 65536 - n - (n > 1 ? RW_SECURE_CONTROLLER_PORTS : 0) || http_port < 1 ||
        http_port > 65536 - n)
        return rw_cli_usage(cli, "some ports derived from these would be outside 1 to 65535");
    *p = (struct rw_secure_plan){.n = (int)n,
                                 .port = (int)port,
                                 .http_port = (int)http_port,
                                 .node_dir = rw_cli_string(cli, "node-dir", NULL),
                                 .data_dir = rw_cli_string(cli, "data", NULL),
                                 .admin = rw_cli_string(cli, "admin", "admin")};
    if (!is_made_of(p->admin, LETTERS ".-_@"))
        return rw_cli_usage(cli, "--admin takes letters, digits and . - _ @");
    for (int i = 0; i < p->n; i++) {
        p->hosts[i] = given ? rw_cli_operand(cli, i % given) : "localhost";
        if (!is_host(p->hosts[i]))
            return rw_cli_usage(cli,
                                "\"%s\" is not a host name or address; give the port with --port",
                                p->hosts[i]);
        for (int k = 0; k < i && (p->node_dir || p->data_dir); k++)
            if (strcmp(p->hosts[k], p->hosts[i]) == 0)
                return rw_cli_usage(cli, "nodes on one host can not share --node-dir or --data");
        rw_buf_printf(&s->hosts, "%s\n", p->hosts[i]);
    }
    return read_production_options(cli, p);
}

static int make_secrets(struct securing *s)
{
    const int mechanism = RW_SASL_SCRAM_512;
    uint8_t random[3][RANDOM_BYTES], salted[RW_SCRAM_KEY_MAX];
    char name[64];
    rw_os_env()->rand->fill(rw_os_env()->rand, random, sizeof(random));
    rw_uuid_format(rw_uuid_v4(random[0]), s->cluster_id);
    rw_base64_encode(RW_BASE64_URL, rw_slice(random[1], RANDOM_BYTES), &s->password);
    s->plan.cluster_id = s->cluster_id;
    s->plan.password = rw_buf_cstr(&s->password);
    rw_scram_salt_password(mechanism, rw_str(s->plan.password), rw_slice(random[2], RANDOM_BYTES),
                           ITERATIONS, salted);
    rw_buf_printf(&s->admin_secret, "iterations=%d,salt=", ITERATIONS);
    rw_base64_encode(RW_BASE64_STANDARD, rw_slice(random[2], RANDOM_BYTES), &s->admin_secret);
    rw_buf_add_str(&s->admin_secret, ",saltedpassword=");
    rw_base64_encode(RW_BASE64_STANDARD, rw_slice(salted, rw_scram_size(mechanism)),
                     &s->admin_secret);
    s->plan.admin_secret = rw_buf_cstr(&s->admin_secret);
    snprintf(name, sizeof(name), "Rollway cluster %s", s->cluster_id);
    return make_pair(s, &(struct rw_certificate_order){.common_name = name, .days = AUTHORITY_DAYS},
                     &s->ca_key, &s->ca_certificate);
}

static int write_node(const struct securing *s, int node)
{
    struct rw_path path;
    struct rw_buf text = {0};
    if (mkdir(path_of(s, node + 1, "", &path), 0700) != 0 && errno != EEXIST)
        return cannot_write(s, path.s);
    rw_secure_node_settings(&s->plan, node, &text);
    int rc = write_file(s, node + 1, "server.properties", 0600, &text);
    if (rc == RW_EXIT_OK)
        rc = write_file(s, node + 1, "ca.crt", 0644, &s->ca_certificate);
    rw_buf_deinit(&text);
    return rc ? rc : write_node_certificate(s, node);
}

/* The authority's key comes last: a run that has failed can be repeated. */
static int write_cluster(struct securing *s)
{
    struct rw_buf text = {0};
    int rc;
    if ((rc = read_options(s)) || (rc = find_folder(s, true)) || (rc = make_secrets(s)))
        return rc;
    for (int node = 0; node < s->plan.n && rc == RW_EXIT_OK; node++)
        rc = write_node(s, node);
    rw_secure_client_settings(&s->plan, &text);
    if (rc == RW_EXIT_OK)
        rc = write_file(s, 0, "admin.properties", 0600, &text);
    rw_buf_deinit(&text);
    if (rc || (rc = write_file(s, 0, "hosts", 0644, &s->hosts)) ||
        (rc = write_file(s, 0, "ca.crt", 0644, &s->ca_certificate)))
        return rc;
    return write_file(s, 0, "ca.key", 0600, &s->ca_key);
}

/* ---- what people see ---- */

static void print_json(const struct securing *s)
{
    struct rw_path path;
    struct rw_json j = rw_json_begin_object(rw_cli_out(s->cli), 0);
    rw_json_cstr(&j, "authority", path_of(s, 0, "ca.crt", &path));
    rw_json_cstr(&j, "command_config", path_of(s, 0, "admin.properties", &path));
    rw_json_array(&j, "nodes");
    for (int i = 0; i < s->plan.n; i++) {
        rw_json_object(&j, NULL);
        rw_json_int(&j, "id", i + 1);
        rw_json_cstr(&j, "host", s->plan.hosts[i]);
        rw_json_cstr(&j, "config", path_of(s, i + 1, "server.properties", &path));
        rw_json_end(&j);
    }
    rw_json_end(&j);
    rw_json_finish(&j);
}

static void print_steps(const struct securing *s)
{
    const struct rw_secure_plan *p = &s->plan;
    struct rw_buf *out = rw_cli_out(s->cli);
    struct rw_path path;
    rw_buf_printf(out, "wrote %s; ca.key there signs certificates, and no node needs it\n", p->dir);
    for (int i = 0; i < p->n; i++) {
        if (p->node_dir)
            rw_buf_printf(
                out,
                "on %s, with the files of node-%d in %s:\n  rollway server %s/server.properties\n",
                p->hosts[i], i + 1, p->node_dir, p->node_dir);
        else
            rw_buf_printf(out, "on %s:\n  rollway server %s\n", p->hosts[i],
                          path_of(s, i + 1, "server.properties", &path));
    }
    rw_buf_printf(out, "as %s:\n  export ROLLWAY_COMMAND_CONFIG=%s\n  rollway cluster health\n",
                  p->admin, path_of(s, 0, "admin.properties", &path));
}

static int run_secure(struct rw_cli *cli)
{
    struct securing s = {.cli = cli};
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
    const int rc = renews ? renew_certificates(&s) : write_cluster(&s);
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
    rw_buf_deinit(&s.password);
    rw_buf_deinit(&s.admin_secret);
    rw_buf_deinit(&s.hosts);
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
    {"days", 0, RW_OPT_INT, "N", "validity of the nodes' certificates (default 825)", NULL},
    {"renew", 0, RW_OPT_FLAG, NULL, "only issue new certificates, signed by the directory's CA",
     NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway secure", "One node on this machine."},
    {"rollway secure m1 m2 m3 --production --node-dir /etc/rollway --data /var/lib/rollway",
     "Three machines."},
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
        "admin.properties has the administrator's password, for --command-config. ca.key can sign "
        "certificates that authenticate as a node: keep it off the nodes. Nothing is started.",
    .options = options,
    .examples = examples,
    .local = true,
    .run = run_secure,
};
