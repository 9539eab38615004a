/* rollway user list, set and delete: the users who log in by SCRAM. */
#include "cli/commands.h"

#include <strings.h>
#include <termios.h>
#include <unistd.h>
#include "admin/access.h"
#include "base/base64.h"
#include "cli/admin/results.h"
#include "cli/table.h"
#include "meta/security.h"
#include "sasl/scram_keys.h"

enum { PASSWORD_BYTES = 1024, SALT_BYTES = 24, GENERATED_BYTES = 18 };

static const char *mechanism_name(int mechanism)
{
    return mechanism == RW_META_SCRAM_SHA_256   ? "SCRAM-SHA-256"
           : mechanism == RW_META_SCRAM_SHA_512 ? "SCRAM-SHA-512"
                                                : "unknown";
}

/* Whether --mechanism leaves this one in. */
static bool is_chosen(const struct rw_cli *cli, int mechanism)
{
    const char *chosen = rw_cli_string(cli, "mechanism", NULL);
    return !chosen || strcasecmp(chosen, mechanism_name(mechanism)) == 0;
}

static int check_mechanism(struct rw_cli *cli)
{
    if (is_chosen(cli, RW_META_SCRAM_SHA_256) || is_chosen(cli, RW_META_SCRAM_SHA_512))
        return RW_EXIT_OK;
    return rw_cli_usage(cli, "--mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512");
}

/* ---- set ---- */

static void read_line(const char *prompt, char line[PASSWORD_BYTES])
{
    struct termios before, silent;
    const bool is_terminal = tcgetattr(STDIN_FILENO, &before) == 0;
    if (is_terminal) {
        silent = before;
        silent.c_lflag = (silent.c_lflag & ~(tcflag_t)ECHO) | ECHONL;
        (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent);
        (void)fputs(prompt, stderr);
    }
    if (!fgets(line, PASSWORD_BYTES, stdin))
        line[0] = 0;
    if (is_terminal)
        (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
    line[strcspn(line, "\r\n")] = 0;
}

/* Never from the command line, which every user of the machine can see. */
static int obtain_password(struct rw_cli_client *client, struct rw_buf *password)
{
    struct rw_cli *cli = client->cli;
    struct rw_rand *rand = client->cluster->env->rand;
    char line[PASSWORD_BYTES], again[PASSWORD_BYTES];
    if (rw_cli_has(cli, "generate")) {
        rand->fill(rand, line, GENERATED_BYTES);
        rw_base64_encode(RW_BASE64_URL, rw_slice(line, GENERATED_BYTES), password);
        return RW_EXIT_OK;
    }
    read_line("new password: ", line);
    if (rw_cli_interrupted())
        return RW_EXIT_INTERRUPTED;
    if (!line[0] || strlen(line) == PASSWORD_BYTES - 1)
        return rw_cli_usage(
            cli, "give a password of 1 to %d bytes as a line on standard input, or --generate",
            PASSWORD_BYTES - 2);
    if (isatty(STDIN_FILENO)) {
        read_line("once more: ", again);
        if (strcmp(line, again) != 0)
            return rw_cli_fail(cli, RW_EXIT_FAILED, NULL,
                               "the passwords differ; nothing was changed");
    }
    rw_buf_add_str(password, line);
    return RW_EXIT_OK;
}

static int store_password(struct rw_cli_client *client, struct rw_arena *arena, int8_t mechanism,
                          struct rw_str password)
{
    struct rw_rand *rand = client->cluster->env->rand;
    uint8_t salt[SALT_BYTES], salted[RW_SCRAM_KEY_MAX];
    const struct rw_str user = rw_str(rw_cli_operand(client->cli, 0));
    const struct rw_salted_password p = {
        (int32_t)rw_cli_int(client->cli, "iterations", RW_META_ITERATIONS_MIN),
        {salt, sizeof(salt)},
        {salted, rw_scram_size(mechanism)}};
    rand->fill(rand, salt, sizeof(salt));
    rw_scram_salt_password(mechanism, password, p.salt, p.iterations, salted);
    const int rc = rw_admin_demand(&client->admin, RW_ANY_NODE,
                                   rw_build_alter_user(arena, user, mechanism, &p),
                                   mechanism_name(mechanism), NULL);
    return rw_cli_client_status(client, rc);
}

static void tell_set(struct rw_cli *cli, const char *generated)
{
    struct rw_json j;
    if (rw_cli_json(cli)) {
        j = rw_json_begin_object(rw_cli_out(cli), 2);
        rw_json_cstr(&j, "user", rw_cli_operand(cli, 0));
        rw_json_cstr(&j, "password", generated);
        rw_json_finish(&j);
    } else if (generated) {
        rw_buf_printf(rw_cli_out(cli), "%s\n", generated);
    } else if (!rw_cli_quiet(cli)) {
        rw_buf_printf(rw_cli_out(cli), "set the password of user %s\n", rw_cli_operand(cli, 0));
    }
}

static int set_user(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const int64_t iterations = rw_cli_int(cli, "iterations", RW_META_ITERATIONS_MIN);
    struct rw_buf password = {0};
    if (iterations < RW_META_ITERATIONS_MIN || iterations > RW_META_ITERATIONS_MAX)
        return rw_cli_usage(cli, "--iterations must be between %d and %d", RW_META_ITERATIONS_MIN,
                            RW_META_ITERATIONS_MAX);
    int code = check_mechanism(cli);
    if (!code)
        code = obtain_password(client, &password);
    const char *text = rw_buf_cstr(&password);
    for (int m = RW_META_SCRAM_SHA_256; !code && m <= RW_META_SCRAM_SHA_512; m++)
        if (is_chosen(cli, m))
            code = store_password(client, arena, (int8_t)m, rw_str(text));
    if (!code)
        tell_set(cli, rw_cli_has(cli, "generate") ? text : NULL);
    rw_buf_deinit(&password);
    return code;
}

/* ---- delete ---- */

static int delete_user(struct rw_results *results, struct rw_arena *arena, struct rw_str user)
{
    struct rw_outcome told = {.error = RW_KERR_RESOURCE_NOT_FOUND,
                              .why = RW_STR_LIT("there is no such user")};
    for (int m = RW_META_SCRAM_SHA_256; m <= RW_META_SCRAM_SHA_512; m++) {
        struct rw_outcomes all;
        if (!is_chosen(results->client->cli, m))
            continue;
        const int rc =
            rw_admin_ask_each(&results->client->admin, RW_ANY_NODE,
                              rw_build_alter_user(arena, user, (int8_t)m, NULL), "the user", &all);
        if (rc)
            return rc;
        if (all.of->error != RW_KERR_RESOURCE_NOT_FOUND)
            told = *all.of;
        if (told.error && told.error != RW_KERR_RESOURCE_NOT_FOUND)
            break;
    }
    rw_results_add(results, user, "deleted", told.error, told.why);
    return RW_OK;
}

static int delete_users(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct rw_results results;
    int rc = RW_OK;
    if (check_mechanism(cli))
        return RW_EXIT_USAGE;
    rw_results_begin(&results, client, "user");
    for (int i = 0; rc == RW_OK && i < rw_cli_operand_count(cli); i++)
        rc = delete_user(&results, arena, rw_str(rw_cli_operand(cli, i)));
    const int code = rw_results_end(&results);
    return rc ? rw_cli_client_fail(client, rc) : code;
}

/* ---- list ---- */

static void show_users(struct rw_cli *cli,
                       const struct rw_describe_user_scram_credentials_response *m)
{
    struct rw_table t;
    struct rw_json j;
    const bool is_json = rw_cli_json(cli);
    rw_table_init(&t, (const char *const[]){"USER", "MECHANISM", ">ITERATIONS", NULL});
    if (is_json)
        j = rw_json_begin_array(rw_cli_out(cli), 2);
    for (const struct rw_describe_user_scram_credentials_response_result *r = m->results;
         r < m->results + m->n_results; r++)
        for (int32_t i = 0; i < r->n_credential_infos; i++) {
            const char *mechanism = mechanism_name(r->credential_infos[i].mechanism);
            rw_table_cell_n(&t, r->user.p, r->user.n);
            rw_table_cell(&t, "%s", mechanism);
            rw_table_cell(&t, "%d", r->credential_infos[i].iterations);
            if (!is_json)
                continue;
            rw_json_object(&j, NULL);
            rw_json_str(&j, "user", r->user);
            rw_json_cstr(&j, "mechanism", mechanism);
            rw_json_int(&j, "iterations", r->credential_infos[i].iterations);
            rw_json_end(&j);
        }
    if (is_json) {
        rw_json_finish(&j);
    } else if (m->n_results > 0) {
        rw_cli_print_table(cli, &t);
    } else {
        rw_cli_note(cli, "no users");
    }
    rw_table_deinit(&t);
}

static int list_users(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    void *response;
    const int rc = rw_admin_demand(&client->admin, RW_ANY_NODE, rw_build_describe_users(arena),
                                   "the users", &response);
    if (rc)
        return rw_cli_client_fail(client, rc);
    const struct rw_describe_user_scram_credentials_response *m = response;
    show_users(cli, m);
    return RW_EXIT_OK;
}

/* ---- the commands ---- */

/* Without a limit for the whole: somebody types. Each request has its own. */
static int run_set(struct rw_cli *cli)
{
    return rw_cli_with_client(cli, isatty(STDIN_FILENO) ? 0 : RW_CLI_TIMEOUT_MS, set_user);
}

static const struct rw_option set_options[] = {
    {"generate", 0, RW_OPT_FLAG, NULL, "generate a random password and print it", NULL},
    {"mechanism", 0, RW_OPT_STRING, "NAME",
     "set the password only for this mechanism (default: both)", "SCRAM-SHA-256|SCRAM-SHA-512"},
    {"iterations", 0, RW_OPT_INT, "N", "hash iterations, 4096 to 16384 (default: 4096)", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_option delete_options[] = {{"mechanism", 0, RW_OPT_STRING, "NAME",
                                                   "delete only the password for this mechanism",
                                                   "SCRAM-SHA-256|SCRAM-SHA-512"},
                                                  {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

const struct rw_command rw_cmd_user_list = {
    .name = "user list",
    .summary = "show the users who have a SCRAM password",
    .text = "Users who authenticate with PLAIN, certificates or tokens are not stored in the "
            "cluster and are not listed.",
    .examples =
        (const struct rw_example[]){{"rollway user list", "list users and their SCRAM mechanisms"},
                                    {NULL, NULL}},
    .run_with_client = list_users,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};

const struct rw_command rw_cmd_user_set = {
    .name = "user set",
    .aliases = "user add, user create",
    .operands = "USER",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "add a user, or change a password",
    .text = "Prompts for the password, or reads it as a line from standard input. The password is "
            "salted and hashed locally, so the cluster never sees it. A new user has no "
            "permissions: see 'rollway acl allow'.",
    .options = set_options,
    .examples = (const struct rw_example[]){{"rollway user set billing", "prompt for the password"},
                                            {"rollway user set shop --generate > shop.password",
                                             "generate a password"},
                                            {NULL, NULL}},
    .run = run_set,
};

const struct rw_command rw_cmd_user_delete = {
    .name = "user delete",
    .operands = "USER...",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "delete the passwords of users",
    .text = "The user's ACLs, quotas and alert rules are kept, and a new user with the same name "
            "inherits them. Until then, the alert rules do not run. Open Kafka connections keep "
            "working until they reauthenticate (connections.max.reauth.ms). To revoke access "
            "immediately, remove the user's ACLs.",
    .options = delete_options,
    .examples = (const struct rw_example[]){{"rollway user delete billing",
                                             "prevent the user from authenticating again"},
                                            {NULL, NULL}},
    .run_with_client = delete_users,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};
