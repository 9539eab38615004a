/* The rollway program: parse, show help or run the command, flush, exit code. */
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>
#include "base/account.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/out_of_memory.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/connect.h"
#include "cli/help/help.h"
#include "cli/omission.h"
#include "cli/protobuf_loader.h"
#include "cli/times.h"
#include "os/machine.h"

/* As after a kill, nothing is flushed, committed or removed: other threads are still at work, and
 * this one may hold any lock. The first thread to fail tells it. */
static _Noreturn void exit_with(const char *message)
{
    static atomic_flag is_exiting = ATOMIC_FLAG_INIT;
    while (atomic_flag_test_and_set(&is_exiting))
        pause();
    (void)!write(STDERR_FILENO, message, strlen(message));
    _exit(RW_EXIT_FAILED);
}

static void exit_out_of_memory(void)
{
    exit_with("rollway: out of memory\n");
}

static void exit_out_of_memory_as_json(void)
{
    exit_with("{\"error\":{\"exit_code\":1,\"message\":\"out of memory\",\"hint\":null}}\n");
}

static int show_wrong(struct rw_cli *cli)
{
    const struct rw_parsed *p = &cli->parsed;
    return rw_cli_fail(cli, RW_EXIT_USAGE, p->hint[0] ? p->hint : NULL, "%s", p->error);
}

static int show_help(struct rw_cli *cli, bool long_form)
{
    struct rw_buf text;
    rw_buf_init(&text);
    bool bold = rw_cli_colour(cli, STDOUT_FILENO);
    if (cli->parsed.command)
        rw_help_command(&text, cli->parsed.command, long_form, cli->width, bold);
    else if (cli->parsed.group[0])
        rw_help_family(&text, cli->table, cli->parsed.group, bold);
    else
        rw_help_program(&text, cli->table, long_form, cli->width, bold);
    if (long_form)
        rw_cli_page(cli, &text);
    else
        rw_buf_add(&cli->out, text.p, text.n);
    rw_buf_deinit(&text);
    return RW_EXIT_OK;
}

/* A family without its verb: the list of verbs, but not as a success, or a script would go on. */
static int show_group(struct rw_cli *cli)
{
    if (rw_cli_json(cli)) {
        char hint[96];
        snprintf(hint, sizeof(hint), "rollway %s -h lists them", cli->parsed.group);
        return rw_cli_fail(cli, RW_EXIT_USAGE, hint, "rollway %s needs a subcommand",
                           cli->parsed.group);
    }
    struct rw_buf text;
    rw_buf_init(&text);
    rw_help_family(&text, cli->table, cli->parsed.group, rw_cli_colour(cli, STDERR_FILENO));
    fputs(rw_buf_cstr(&text), stderr);
    rw_buf_deinit(&text);
    return RW_EXIT_USAGE;
}

static int run_command(struct rw_cli *cli, const struct rw_command *command)
{
    for (int i = 0; i < cli->parsed.n_values; i++) {
        const struct rw_cli_value *v = &cli->parsed.values[i];
        if (rw_typed_is_doubtful(v->reading))
            rw_cli_warn_of_months(v->option->name, v->text);
    }
    if (command == &rw_cmd_server || command == &rw_cmd_dev)
        rw_on_out_of_memory(NULL); /* a broker rejects the request, and goes on */
    return command->run ? command->run(cli)
                        : rw_cli_with_client(cli, command->timeout_ms, command->run_with_client);
}

static int dispatch(struct rw_cli *cli)
{
    switch (cli->parsed.outcome) {
    case RW_PARSE_OVERVIEW:
        rw_help_overview(&cli->out);
        return RW_EXIT_OK;
    case RW_PARSE_GROUP:
        return show_group(cli);
    case RW_PARSE_HELP:
        return show_help(cli, false);
    case RW_PARSE_HELP_LONG:
        return show_help(cli, true);
    case RW_PARSE_VERSION:
        return rw_cmd_version.run(cli);
    case RW_PARSE_WRONG:
        return show_wrong(cli);
    case RW_PARSE_RUN:
        rw_cli_catch_signals();
        (void)rw_os_files_max(); /* raises the limit: backups keep the files of a log open */
        return run_command(cli, cli->parsed.command);
    }
    return RW_EXIT_FAILED;
}

/* What is text also with --json, as an object. */
static void wrap_text(struct rw_cli *cli)
{
    struct rw_buf text = cli->out;
    if (text.n == 0)
        return;
    rw_buf_init(&cli->out);
    struct rw_json j = rw_json_begin_object(&cli->out, 2);
    rw_json_str(&j, "text", (struct rw_str){(const char *)text.p, (int32_t)text.n});
    rw_json_finish(&j);
    rw_buf_deinit(&text);
}

static bool prints_text(const struct rw_cli *cli)
{
    const struct rw_parsed *p = &cli->parsed;
    return p->outcome == RW_PARSE_RUN ? p->command->prints_text : p->outcome != RW_PARSE_VERSION;
}

/* Who was started without one of these would get a socket or a log file under its number, and
 * messages would be written into it. What is opened here answers with the same errors as a closed
 * one. */
static bool hold_standard_files(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
        if (fcntl(fd, F_GETFD) < 0 &&
            open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY) != fd)
            return false;
    return true;
}

/* A link named "logger" stands for `rollway logger` and nothing else: no other words are commands,
 * and exit codes are those of logger(1). NULL: it is none. */
static char **words_of_logger(int argc, char **argv)
{
    static char name[] = "logger";
    const char *slash = argc > 0 ? strrchr(argv[0], '/') : NULL;
    if (argc < 1 || strcmp(slash ? slash + 1 : argv[0], name) != 0)
        return NULL;
    char **words = rw_alloc_array((size_t)argc + 2, sizeof(*words));
    words[0] = argv[0];
    words[1] = name;
    memcpy(words + 2, argv + 1, (size_t)argc * sizeof(*words)); /* with its NULL */
    return words;
}

int main(int argc, char **argv)
{
    static const struct rw_command_row logger_alone[] = {{.command = &rw_cmd_logger}, {0}};
    struct rw_cli cli;
    rw_accounts_enable();
    rw_on_out_of_memory(exit_out_of_memory);
    rw_protobuf_loader_offer(".");
    signal(SIGPIPE, SIG_IGN);
    if (!hold_standard_files())
        return RW_EXIT_FAILED;
    signal(SIGXFSZ, SIG_IGN); /* a file above `ulimit -f` is an error of the write */
    char **as_logger = words_of_logger(argc, argv);
    rw_cli_init(&cli, as_logger ? logger_alone : rw_commands, argc + (as_logger != NULL),
                as_logger ? as_logger : argv);
    if (rw_cli_json(&cli))
        rw_on_out_of_memory(exit_out_of_memory_as_json);
    int rc = rw_cli_outcome(dispatch(&cli));
    if (rw_cli_json(&cli) && prints_text(&cli))
        wrap_text(&cli);
    if (rc == RW_EXIT_USAGE && as_logger)
        rc = RW_EXIT_FAILED;
    if (rw_cli_flush(&cli) != RW_OK && rc == RW_EXIT_OK)
        rc = RW_EXIT_FAILED;
    rw_cli_deinit(&cli);
    rw_free(as_logger);
    return rw_cli_signal_exit(rc);
}
