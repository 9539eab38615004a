/* rollway logger check: what a file of settings means, with what it does not say filled in, and a
 * line as each appender would write it. */
#include "cli/commands.h"

#include <ctype.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "base/human.h"
#include "base/mem.h"
#include "log/format/checkpoint.h"
#include "logger/config.h"
#include "logger/doubtful.h"
#include "logger/process.h"
#include "os/os.h"
#include "os/places.h"

#define SAMPLE_NS INT64_C(1795362001123456000)

enum { SIZE_MAX_FILE = 1024 * 1024 };

struct check {
    struct rw_cli *cli;
    const char *path;
    struct rw_lg_config config;
    struct rw_buf *out;
    int warnings;
};

static void name(struct check *c, const char *word)
{
    rw_buf_printf(c->out, "  %-12s ", word);
}

static void bytes(struct check *c, int64_t n)
{
    char text[RW_HUMAN_SIZE];
    rw_buf_add_str(c->out, rw_human_bytes(text, (uint64_t)n));
}

static void ms(struct check *c, int64_t n)
{
    char text[RW_HUMAN_SIZE];
    rw_buf_add_str(c->out, rw_human_ms(text, n));
}

static void warn(struct check *c, const char *text)
{
    name(c, "note");
    rw_buf_printf(c->out, "%s\n", text);
    c->warnings++;
}

/* A file that could not be made, as it looks from here: a folder, or in one that is not there. */
static void warn_of_place(struct check *c, const char *path, bool creates_dirs, const char *result)
{
    char folder[512], text[128];
    const char *cause;
    struct stat st;
    const char *slash = strrchr(path, '/');
    if (strchr(path, '%')) /* the process's id */
        return;
    snprintf(folder, sizeof(folder), "%.*s", slash > path ? (int)(slash - path) : 1, path);
    if ((slash && !slash[1]) || (stat(path, &st) == 0 && S_ISDIR(st.st_mode)))
        cause = "this is a directory, not a file";
    else if (slash &&
             (stat(folder, &st) == 0 ? !S_ISDIR(st.st_mode) : !creates_dirs || errno != ENOENT))
        cause = "the directory is missing or inaccessible to this command";
    else
        return;
    snprintf(text, sizeof(text), "%s, and %s", cause, result);
    warn(c, text);
}

/* Other libraries have a root logger and wildcards. */
static void warn_of_logger_name(struct check *c, const char *logger, const char *for_all)
{
    char text[256];
    if (strcasecmp(logger, "root") != 0 && !strchr(logger, '*'))
        return;
    snprintf(text, sizeof(text),
             "\"%s\" matches only the logger of that name and its descendants; for all loggers, "
             "write \"%s\"",
             logger, for_all);
    warn(c, text);
}

/* "drop; error, fatal: block for 100ms": the policy of most levels first. */
static void overflow(struct check *c, const enum rw_lg_overflow policy[], const int64_t wait_ns[])
{
    static const char *const names[] = {
        [RW_LG_DROP_NEW] = "drop what comes",
        [RW_LG_DROP_OLD] = "drop the oldest",
        [RW_LG_BLOCK] = "wait",
        [RW_LG_BREAKER] = "wait while lines are written, drop while they are not"};
    for (unsigned l = 0; l < RW_LG_LEVELS; l++) {
        if (l > 0 && policy[l] == policy[l - 1] && wait_ns[l] == wait_ns[l - 1])
            continue;
        rw_buf_add_str(c->out, l > 0 ? "; from " : "");
        rw_buf_add_str(c->out, l > 0 ? rw_lg_level_name(l) : "");
        rw_buf_add_str(c->out, l > 0 ? " on " : "");
        rw_buf_add_str(c->out, names[policy[l]]);
        if (policy[l] == RW_LG_BLOCK && wait_ns[l] >= 0) {
            rw_buf_add_str(c->out, " for ");
            ms(c, wait_ns[l] / 1000000);
            rw_buf_add_str(c->out, " at most");
        }
    }
    rw_buf_add_u8(c->out, '\n');
}

/* ---- the process ---- */

static void levels(struct check *c)
{
    const struct rw_lg_config *g = &c->config;
    int all = ROLLWAY_INFO;
    for (unsigned i = 0; i < g->n_levels; i++)
        if (!g->levels[i].name[0])
            all = g->levels[i].level;
    name(c, "level");
    rw_buf_printf(c->out, "%s", rw_lg_level_name((unsigned)all));
    for (unsigned i = 0; i < g->n_levels; i++)
        if (g->levels[i].name[0])
            rw_buf_printf(c->out, "; %s: %s", g->levels[i].name,
                          rw_lg_level_name((unsigned)g->levels[i].level));
    rw_buf_add_u8(c->out, '\n');
    for (unsigned i = 0; i < g->n_levels; i++)
        warn_of_logger_name(c, g->levels[i].name, "level = ...");
}

static void limits(struct check *c)
{
    for (unsigned i = 0; i < c->config.n_limits; i++) {
        const struct rw_lg_limit_rule *l = &c->config.limits[i];
        name(c, l->sample ? "sample" : "limit");
        if (l->sample)
            rw_buf_printf(c->out, "%s: one of %u\n", l->pattern, l->sample);
        else
            rw_buf_printf(c->out, "%s: %.6g a second, %.6g at once\n", l->pattern,
                          1e9 / (double)l->each_ns, (double)l->at_once_ns / (double)l->each_ns);
    }
}

/* False, with errno: no file could be made in the folder of the rings, which only the default one
 * is made for. */
static bool has_room_for_rings(const struct rw_lg_config *g)
{
    struct stat st;
    if (strcmp(g->dir, "none") == 0)
        return true;
    if (stat(g->dir, &st) != 0)
        return false;
    if (!S_ISDIR(st.st_mode)) {
        errno = ENOTDIR;
        return false;
    }
    return access(g->dir, W_OK | X_OK) == 0;
}

static void process(struct check *c)
{
    const struct rw_lg_config *g = &c->config;
    rw_buf_printf(c->out, "the program %s\n", g->name);
    levels(c);
    limits(c);
    name(c, "calls");
    rw_buf_add_str(c->out, g->sync ? "return when their record is written\n"
                                   : "return when their record is in the thread's ring");
    if (!g->sync && g->write_level < ROLLWAY_OFF)
        rw_buf_printf(c->out, "; from %s on, when it is written",
                      rw_lg_level_name((unsigned)g->write_level));
    if (!g->sync)
        rw_buf_add_u8(c->out, '\n');
    name(c, "rings");
    bytes(c, g->ring_bytes);
    rw_buf_add_str(c->out, " for each thread, ");
    bytes(c, g->memory_bytes);
    rw_buf_printf(c->out, " in all, in %s\n", strcmp(g->dir, "none") ? g->dir : "memory");
    name(c, "a full ring");
    overflow(c, g->overflow, g->wait_ns);
    name(c, "journal");
    bytes(c, g->journal_bytes);
    rw_buf_add_str(c->out, " for what waits for the slowest appender\n");
    if (g->reload_signal) {
        name(c, "reload");
        rw_buf_printf(c->out, "at SIG%s\n", sigabbrev_np(g->reload_signal));
    }
    if (g->metrics_path[0]) {
        name(c, "metrics");
        rw_buf_printf(c->out, "%s, every ", g->metrics_path);
        ms(c, g->metrics_ms);
        rw_buf_add_u8(c->out, '\n');
        warn_of_place(c, g->metrics_path, false, "no metrics would be written");
    }
    if (!has_room_for_rings(g))
        warn(c, "this command cannot create ring buffers there, and the program would not start");
    if (strcmp(g->dir, "none") == 0)
        warn(c,
             "without a ring buffer file, unwritten records are lost when the program is killed");
}

/* ---- appenders ---- */

static void line(struct check *c, struct rw_lg_format *format)
{
    static const struct rw_lg_field fields[] = {
        {.key = "user", .key_n = 4, .value = {.type = ROLLWAY_T_INT_, .bits = 5}},
        {.key = "path", .key_n = 4, .value = {.type = ROLLWAY_T_CSTR_, .p = "/a b", .n = 4}}};
    struct rw_lg_view v = {.time_ns = SAMPLE_NS,
                           .level = ROLLWAY_INFO,
                           .logger = "orders",
                           .logger_n = 6,
                           .message = "order accepted",
                           .message_n = 14,
                           .file = "src/orders.c",
                           .function = "accept",
                           .line = 12,
                           .thread = 4711,
                           .n_fields = 2};
    char text[2048];
    struct rw_lg_out o = {text, sizeof(text), 0};
    memcpy(v.fields, fields, sizeof(fields));
    rw_lg_format_line(format, &o, &v);
    name(c, "a line");
    rw_buf_add(c->out, text, o.n < sizeof(text) ? o.n : sizeof(text));
}

/* A name, as the program gives it to rollway_logger_add_formatter(). */
static bool is_formatter(const char *format)
{
    return format[0] && !strpbrk(format, "% \"'") && strcasecmp(format, "json") != 0 &&
           strcasecmp(format, "logfmt") != 0;
}

static bool has_own_form(const char *type)
{
    return strcmp(type, "syslog") == 0 || strcmp(type, "journald") == 0 ||
           strcmp(type, "callback") == 0;
}

static const char *setting(const struct rw_lg_config_appender *a, const char *key)
{
    for (unsigned i = 0; i < a->n_settings; i++)
        if (strcmp(a->settings[i].key, key) == 0)
            return a->settings[i].value;
    return "";
}

static void warn_of_units(struct check *c, const struct rw_lg_config_appender *a)
{
    struct rw_err why;
    for (unsigned i = 0; i < a->n_settings; i++)
        if (rw_lg_doubt(a, i, &why) != RW_LG_NO_DOUBT)
            warn(c, why.text);
}

/* log4j's %throwable reads as %t and the text "hrowable". */
static void warn_of_unknown_conversions(struct check *c, const struct rw_lg_format *f)
{
    for (unsigned i = 1; i < f->n_parts; i++) {
        const char *rest = f->text + f->parts[i].at;
        char text[200];
        int n = 0;
        if (f->parts[i].what || !isalpha((unsigned char)rest[-1]))
            continue;
        while (isalpha((unsigned char)rest[n]))
            n++;
        const char *percent = memrchr(f->text, '%', f->parts[i].at);
        if (n < 2 || !percent)
            continue;
        int known = (int)(rest - percent);
        snprintf(text, sizeof(text),
                 "%.*s is not a conversion: it writes %.*s and the text \"%.*s\"", known + n,
                 percent, known, percent, n, rest);
        warn(c, text);
    }
}

/* What is no mistake, but perhaps not meant. */
static void remarks(struct check *c, const struct rw_lg_config_appender *a)
{
    if (strcmp(a->type, "file") == 0)
        warn_of_place(c, setting(a, "path"), strcmp(setting(a, "create.dirs"), "true") == 0,
                      "the program would not start");
    warn_of_units(c, a);
    warn_of_unknown_conversions(c, &a->o.format);
    for (unsigned i = 0; i < a->o.n_loggers; i++)
        if (strcmp(a->o.loggers[i], "*") != 0)
            warn_of_logger_name(c, a->o.loggers[i], "loggers = *");
    const char *address = setting(a, "address");
    if (strcmp(a->type, "syslog") == 0 && address[0] && !strchr(address, '/'))
        warn(c, "the address is taken as a socket's path; for a host, write udp://host:port");
    if (has_own_form(a->type) && strcmp(a->format, "logfmt") != 0)
        warn(c, "this destination has its own record format, so the format setting is ignored");
    if (a->o.overflow[ROLLWAY_FATAL] == RW_LG_BLOCK && a->o.wait_ns[ROLLWAY_FATAL] < 0 &&
        c->config.overflow[ROLLWAY_FATAL] == RW_LG_BLOCK && c->config.wait_ns[ROLLWAY_FATAL] < 0)
        warn(c, "the program blocks for as long as this destination is unavailable");
    if (is_formatter(a->format))
        warn(c, "the program must register this formatter: only json and logfmt are built in, and "
                "a pattern must contain a %");
    if (strcmp(a->type, "callback") == 0)
        warn(c, "the program must register the callback");
    for (const struct rw_lg_config_appender *b = c->config.appenders; b < a; b++)
        if (strcmp(a->type, "file") == 0 && strcmp(b->type, "file") == 0 &&
            strcmp(setting(a, "path"), setting(b, "path")) == 0)
            warn(c, "another appender writes to this file too, and the two do not coordinate");
}

static void appender(struct check *c, struct rw_lg_config_appender *a)
{
    rw_buf_printf(c->out, "appender %s: %s\n", a->o.name, a->type);
    name(c, "takes");
    rw_buf_printf(c->out, "from %s on", rw_lg_level_name((unsigned)a->o.level));
    for (unsigned i = 0; i < a->o.n_loggers; i++)
        rw_buf_printf(c->out, "%s%s", i ? ", " : ", of ", a->o.loggers[i]);
    rw_buf_add_u8(c->out, '\n');
    for (unsigned i = 0; i < a->n_settings; i++) {
        name(c, a->settings[i].key);
        rw_buf_printf(c->out, "%s\n", a->settings[i].value);
    }
    name(c, "writes");
    rw_buf_add_str(c->out, "at once; many within ");
    ms(c, a->o.flush_pause_ms);
    rw_buf_add_str(c->out, " together, at the latest after ");
    ms(c, a->o.flush_ms);
    rw_buf_add_str(c->out, ", ");
    bytes(c, a->o.flush_bytes);
    rw_buf_printf(c->out, ", %lld records, or one of %s\n", (long long)a->o.flush_records,
                  rw_lg_level_name((unsigned)a->o.flush_level));
    name(c, "is behind");
    overflow(c, a->o.overflow, a->o.wait_ns);
    name(c, "breaker");
    rw_buf_printf(c->out, "after %lld failures, or ", (long long)a->o.breaker_failures);
    ms(c, a->o.breaker_timeout_ms);
    rw_buf_add_str(c->out, " without progress; then an attempt every ");
    ms(c, a->o.breaker_pause_ms);
    rw_buf_add_str(c->out, " at most\n");
    if (a->o.format.kind != RW_LG_CUSTOM && !has_own_form(a->type))
        line(c, &a->o.format);
    remarks(c, a);
}

/* Reads what rollway_logger_start() would take: no more than a megabyte of a regular file. */
static int load_file(struct check *c, struct rw_buf *text)
{
    struct stat st;
    int rc = stat(c->path, &st) != 0 ? rw_os_fail(errno, "read", c->path) : RW_OK;
    if (!rc && !S_ISREG(st.st_mode))
        return rw_cli_fail(c->cli, RW_EXIT_FAILED, NULL, "%s: %s, not a settings file", c->path,
                           S_ISDIR(st.st_mode) ? "a directory" : "a pipe or device");
    if (!rc)
        rc = st.st_size < SIZE_MAX_FILE ? rw_file_load(rw_os_env(), c->path, text) : RW_E_TOO_BIG;
    return rc ? rw_cli_fail(c->cli, rw_cli_exit_of(rc), NULL, "%s: %s", c->path, rw_code_text(rc))
              : RW_OK;
}

static int no_callback(void *arg, const struct rollway_event *event)
{
    (void)arg;
    (void)event;
    return 0;
}

static size_t no_formatter(void *arg, const struct rollway_event *event, char *out, size_t size)
{
    (void)arg;
    (void)event;
    (void)out;
    (void)size;
    return 0;
}

/* Functions that only the program has: stand-ins of these names, so that the rest can be looked
 * at. */
static int stand_in(struct rw_lg_config *g)
{
    int rc = RW_OK;
    for (unsigned i = 0; !rc && i < g->n_appenders; i++) {
        struct rw_lg_config_appender *a = &g->appenders[i];
        for (unsigned j = 0; !rc && strcmp(a->type, "callback") == 0 && j < a->n_settings; j++)
            if (strcmp(a->settings[j].key, "callback") == 0)
                rc = rollway_logger_add_callback(a->settings[j].value, no_callback, NULL);
        if (!rc && is_formatter(a->format))
            rc = rollway_logger_add_formatter(a->format, no_formatter, NULL);
    }
    return rc;
}

static int load(struct check *c, struct rw_buf *text)
{
    struct rw_err err = {.text = ""};
    int rc = load_file(c, text);
    if (rc)
        return rc;
    rw_lg_config_init(&c->config);
    snprintf(c->config.name, sizeof(c->config.name), "%s",
             rw_cli_string(c->cli, "name", "program"));
    rc = rw_lg_config_add(&c->config, rw_slice(text->p, text->n), c->path, &err);
    if (!rc && !c->config.dir[0])
        rc = rw_os_place_make(c->config.dir, sizeof(c->config.dir));
    if (!rc)
        rc = stand_in(&c->config);
    if (!rc)
        rc = rw_lg_config_finish(&c->config, &err);
    if (!rc && rw_cli_has(c->cli, "open") && !has_room_for_rings(&c->config))
        return rw_cli_fail(c->cli, RW_EXIT_FAILED, NULL, "the ring buffer file in %s: %s",
                           c->config.dir, strerror(errno));
    for (unsigned i = 0; !rc && i < c->config.n_appenders; i++)
        rc = rw_lg_try_sink(&c->config, i, rw_cli_has(c->cli, "open"), &err);
    return rc ? rw_cli_fail(c->cli, RW_EXIT_FAILED, NULL, "%s",
                            err.text[0] ? err.text : rw_code_text(rc))
              : RW_EXIT_OK;
}

static int run_logger_check(struct rw_cli *cli)
{
    struct check *c = rw_zalloc(sizeof(*c));
    struct rw_buf text;
    rw_buf_init(&text);
    c->cli = cli;
    c->path = rw_cli_operand(cli, 0);
    c->out = rw_cli_out(cli);
    int exit_code = load(c, &text);
    if (exit_code == RW_EXIT_OK) {
        process(c);
        for (unsigned i = 0; i < c->config.n_appenders; i++)
            appender(c, &c->config.appenders[i]);
        rw_cli_note(cli, "%s is fine%s", c->path, c->warnings ? ", but see the notes" : "");
    }
    rw_buf_deinit(&text);
    rw_free(c);
    return exit_code;
}

static const struct rw_option options[] = {
    {"open", 0, RW_OPT_FLAG, NULL, "also open the appenders, which creates their files and spools",
     NULL},
    {"name", 0, RW_OPT_STRING, "NAME", "the name of the program that uses the file", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway logger check /etc/app/logger.conf",
     "show the effective settings, including defaults"},
    {"rollway logger check --open logger.conf", "also check that the log files are writable"},
    {NULL, NULL}};

const struct rw_command rw_cmd_logger_check = {
    .name = "logger check",
    .operands = "FILE",
    .operands_complete = "file",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "validate and explain a settings file of the logging library",
    .text =
        "Prints the effective settings, including defaults, and a sample line for each appender. "
        "An error is reported with its line number, and the exit status is then 1.\n\n"
        "The ROLLWAY_LOG environment variable is ignored. The command cannot check formatters and "
        "callbacks that a program registers, so it prints a note where one is required.",
    .options = options,
    .examples = examples,
    .local = true,
    .prints_text = true,
    .run = run_logger_check,
};
