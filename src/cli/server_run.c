/*
 * A broker as a process: configuration, threads, signals. The broker itself is broker/server.c;
 * this file gives it loops, workers and sockets of os/ and waits for signals.
 *
 * The main thread does nothing but wait for signals, so that a second SIGTERM ends the process even
 * while data is being recovered or an event loop is stuck.
 */
#include "cli/server_run.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "base/account.h"
#include "base/assert.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/version.h"
#include "config/memory.h"
#include "config/threads.h"
#include "broker/data_check.h"
#include "broker/authentication/open_ports.h"
#include "config/receivers.h"
#include "broker/server.h"
#include "cli/check_stores.h"
#include "cli/cold/bucket.h"
#include "cli/data_dir.h"
#include "cli/data_owner.h"
#include "log/format/path.h"
#include "os/dial.h"
#include "os/heap.h"
#include "os/jobs.h"
#include "os/loop.h"
#include "os/machine.h"
#include "os/net.h"
#include "os/notify.h"
#include "os/os.h"
#include "os/signals.h"

#define STOP_GRACE_US (20 * INT64_C(1000000))

struct running {
    struct rw_cli *cli;
    enum rw_config_profile profile;
    struct rw_arena sets_memory;
    const char **sets; /* --set, as it was given */
    struct rw_config *config;
    const struct rw_broker_config *broker;
    struct rw_env env;
    struct rw_diag *diag;
    struct rw_jobs *jobs;
    struct rw_dialer dialer;
    struct rw_bucket *bucket; /* NULL: cold storage is off */
    struct rw_loop *loops[RW_SHARDS_MAX + RW_FRONT_SHARDS_MAX];
    struct rw_thread *threads[RW_SHARDS_MAX + RW_FRONT_SHARDS_MAX];
    int n_loops, n_threads;
    int n_front_loops;
    struct rw_server *server;
    struct rw_path data; /* for data_dir() */
    struct rw_link_locks link_locks;
    int64_t began_us;
    struct rw_err err;   /* of broker_opened(); read after the loops have ended */
    atomic_int failed;   /* the code of broker_opened() */
    atomic_bool stopped; /* the server has ended */
};

/* ---- configuration ---- */

const struct rw_option rw_server_options[] = {
    {"config", 'c', RW_OPT_STRING, "FILE", "read this properties file", "file"},
    {"set", 's', RW_OPT_LIST, "KEY=VALUE", "set one key, overriding the file and the environment",
     NULL},
    {"data", 'd', RW_OPT_STRING, "DIR", "the data directory (sets log.dirs)", "dir"},
    {"check-config", 0, RW_OPT_FLAG, NULL,
     "check the settings and the data, print each value and its source, then exit", NULL},
    {"strict", 0, RW_OPT_FLAG, NULL, "no effect: a misspelled key is always an error", NULL},
    {"log-format", 0, RW_OPT_STRING, "FORMAT", "text, logfmt or json", "text|logfmt|json"},
    {"log-level", 0, RW_OPT_STRING, "LEVEL",
     "trace, debug, info, warn or error; or per logger: conn=debug,info", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static int set_option(const struct running *r, struct rw_config *config, const char *option,
                      const char *key, struct rw_err *err)
{
    if (!rw_cli_has(r->cli, option))
        return RW_OK;
    struct rw_buf assignment;
    rw_buf_init(&assignment);
    rw_buf_printf(&assignment, "%s=%s", key, rw_cli_string(r->cli, option, ""));
    int code = rw_config_set(config, rw_buf_cstr(&assignment), err);
    rw_buf_deinit(&assignment);
    return code;
}

/* Every user of the machine can read a command line: secrets are overwritten there. */
static int take_sets(struct running *r, struct rw_err *err)
{
    const int n = rw_cli_count(r->cli, "set");
    r->sets = rw_arena_array(&r->sets_memory, (size_t)n + 1, sizeof(*r->sets));
    for (int i = 0; i < n; i++) {
        const char *given = rw_cli_list(r->cli, "set", i), *equals = strchr(given, '=');
        if (!r->sets || !(r->sets[i] = rw_arena_cstr(&r->sets_memory, rw_str(given))))
            return rw_err_set(err, RW_E_NOMEM, "out of memory");
        if (equals && rw_config_may_be_secret((struct rw_str){given, (int32_t)(equals - given)}))
            memset((char *)(uintptr_t)(equals + 1), '*', strlen(equals + 1));
    }
    return RW_OK;
}

/* All sources, in their order. *ret_config is set also on failure, unless memory is refused. */
static int load(const struct running *r, struct rw_config **ret_config, struct rw_err *err)
{
    const char *file = rw_cli_operand_count(r->cli) ? rw_cli_operand(r->cli, 0)
                                                    : rw_cli_string(r->cli, "config", NULL);
    struct rw_config *config;
    int code = rw_config_new(r->profile, &config);
    if (code)
        return rw_err_set(err, code, "out of memory");
    *ret_config = config;
    rw_config_collect(config);
    rw_config_grant_memory(config, rw_os_memory_bytes());
    rw_config_grant_cores(config, rw_os_cores());
    rw_config_provide(config, r->env.vfs, environ);
    if (file)
        code = rw_config_load_file(config, r->env.vfs, file, err);
    if (!code)
        code = rw_config_load_env(config, environ, err);
    for (int i = 0; !code && i < rw_cli_count(r->cli, "set"); i++)
        code = rw_config_set(config, r->sets[i], err);
    if (!code)
        code = set_option(r, config, "data", "log.dirs", err);
    if (!code)
        code = set_option(r, config, "log-format", "rollway.diag.format", err);
    if (!code)
        code = set_option(r, config, "log-level", "rollway.diag.level", err);
    return code ? code : rw_config_finish(config, err);
}

/* A key that is read at the start only has another value now: say so. */
static void compare(const struct running *r, const struct rw_config *fresh,
                    const struct rw_config_key *key)
{
    enum rw_config_source source;
    if (key->scope != RW_SCOPE_BROKER || !strcmp(key->name, "rollway.diag.level") ||
        (r->bucket && rw_cli_bucket_is_login_key(key->name)))
        return;
    const char *was = rw_config_value(r->config, key, &source);
    const char *now = rw_config_value(fresh, key, &source);
    if (was && now ? !strcmp(was, now) : was == now)
        return;
    rw_diag(r->diag, RW_WARN, "config", "changed, takes effect at the next start",
            rw_kv_str("key", key->name), rw_kv_str("from", rw_config_origin(fresh, key)));
}

/* The same for what `one` says of single listeners and `other` does not. */
static void compare_listeners(const struct running *r, const struct rw_config *one,
                              const struct rw_config *other, bool tells_values)
{
    for (const struct rw_listener_setting *s = NULL; (s = rw_config_next_of_listeners(one, s));) {
        const struct rw_listener_setting *same = NULL;
        while ((same = rw_config_next_of_listeners(other, same)) &&
               strcmp(same->name, s->name) != 0)
            continue;
        if (!same || (tells_values && strcmp(same->text, s->text) != 0))
            rw_diag(r->diag, RW_WARN, "config", "changed, takes effect at the next start",
                    rw_kv_str("key", s->name), rw_kv_str("from", s->origin));
    }
}

static void renew_bucket_login(const struct running *r, const struct rw_config *fresh)
{
    const struct rw_bucket_settings settings = rw_cli_bucket_settings(fresh);
    struct rw_err err;
    if (r->bucket && rw_os_bucket_log_in(r->bucket, &settings.login, &err))
        rw_diag(r->diag, RW_ERROR, "config", "the bucket keeps its old credentials",
                rw_kv_str("error", err.text));
}

/* SIGHUP. What is wrong with the new configuration is told, and the old one stays. */
static void reload(const struct running *r)
{
    struct rw_config *fresh = NULL;
    struct rw_levels levels;
    struct rw_err err = {0};
    size_t n_keys;
    const struct rw_config_key *keys = rw_config_table(&n_keys);
    if (load(r, &fresh, &err) != RW_OK ||
        !rw_levels_parse(rw_config_broker(fresh)->log_level, &levels)) {
        rw_diag(r->diag, RW_ERROR, "config", "not read again, the old configuration stays",
                rw_kv_str("error", err.text));
        for (size_t i = 1; fresh && i < rw_config_mistakes(fresh); i++)
            rw_diag(r->diag, RW_ERROR, "config", rw_config_mistake(fresh, i));
        rw_config_free(fresh);
        return;
    }
    rw_os_diag_set_levels(r->diag, &levels);
    renew_bucket_login(r, fresh);
    for (size_t i = 0; i < n_keys; i++)
        compare(r, fresh, &keys[i]);
    compare_listeners(r, fresh, r->config, true);
    compare_listeners(r, r->config, fresh, false);
    rw_diag(r->diag, RW_INFO, "config", "read again",
            rw_kv_str("level", rw_config_broker(fresh)->log_level));
    rw_config_free(fresh);
}

/* It sends nothing, so a broker starts while its store is away. */
static int open_bucket(struct running *r, struct rw_err *err)
{
    const struct rw_bucket_settings settings = rw_cli_bucket_settings(r->config);
    if (!r->broker->is_broker || !r->broker->cold.is_enabled || !settings.address.bucket)
        return RW_OK;
    return rw_os_bucket_open(&settings, &r->bucket, err);
}

static int check_data(const struct running *r)
{
    const char *dir = r->broker->log_dirs;
    struct rw_buf notes = {0};
    struct rw_path lock;
    struct rw_err err;
    const int code = rw_data_check(&r->env, r->config, &notes, &err);
    for (const char *line = rw_buf_cstr(&notes), *end; (end = strchr(line, '\n')); line = end + 1)
        rw_cli_note(r->cli, "%.*s", (int)(end - line), line);
    rw_buf_deinit(&notes);
    const char *const written[] = {dir,
                                   rw_path_join(&lock, dir, RW_LOCK_NAME, NULL) ? dir : lock.s};
    for (size_t i = 0; i < RW_COUNT(written); i++)
        if (access(written[i], W_OK) != 0 && (errno == EACCES || errno == EROFS)) {
            rw_cli_note(r->cli, "the broker would fail to start as this user: %s is not writable",
                        written[i]);
            break;
        }
    return code ? rw_cli_fail(r->cli, RW_EXIT_USAGE, NULL, "%s", err.text) : RW_EXIT_OK;
}

static int check_config(struct running *r)
{
    struct rw_gates *gates;
    struct rw_err err;
    if (open_bucket(r, &err) || rw_gates_new(&r->env, r->config, &gates, &err))
        return rw_cli_fail(r->cli, RW_EXIT_USAGE, NULL, "%s", err.text);
    const int refusal = rw_check_stores(r->cli, &r->env, r->config, gates, &err);
    if (rw_gates_shut_syslog(gates, r->config))
        rw_cli_note(r->cli, "every syslog message would be dropped: this node requires "
                            "authentication, and rollway.syslog.user is not set");
    rw_gates_free(gates);
    if (refusal)
        return rw_cli_fail(r->cli, RW_EXIT_USAGE, NULL, "%s", err.text);
    if (check_data(r) != RW_EXIT_OK)
        return RW_EXIT_USAGE;
    rw_config_print(r->config, rw_cli_json(r->cli), rw_cli_out(r->cli));
    for (size_t i = 0; i < rw_config_notices(r->config); i++)
        rw_cli_note(r->cli, "%s", rw_config_notice(r->config, i));
    return RW_EXIT_OK;
}

/* All mistakes, one line each. `err` is the first of them, or what kept the sources from being
 * read. */
static int bad_config(const struct running *r, const struct rw_err *err, const char *hint)
{
    size_t n = r->config ? rw_config_mistakes(r->config) : 0;
    bool other = n == 0 || strcmp(err->text, rw_config_mistake(r->config, 0)) != 0;
    for (size_t i = 0; i < n; i++)
        (void)rw_cli_fail(r->cli, RW_EXIT_USAGE, i + 1 == n && !other ? hint : NULL, "%s",
                          rw_config_mistake(r->config, i));
    if (other)
        (void)rw_cli_fail(r->cli, RW_EXIT_USAGE, hint, "%s", err->text);
    return RW_EXIT_USAGE;
}

static int open_diag(struct running *r, struct rw_err *err)
{
    struct rw_os_diag_options o;
    rw_os_diag_options_init(&o);
    o.auto_format = false;
    if (!strcmp(r->broker->log_format, "json"))
        o.format = RW_DIAG_JSON;
    else if (!strcmp(r->broker->log_format, "text"))
        o.format = RW_DIAG_TEXT;
    else
        o.format = RW_DIAG_LOGFMT;
    o.node = r->broker->node_id;
    struct rw_levels levels;
    if (!rw_levels_parse(r->broker->log_level, &levels))
        return rw_err_set(err, RW_E_INVAL, "rollway.diag.level: unknown level '%s'",
                          r->broker->log_level);
    if (rw_os_diag_new(&o, &r->diag) != RW_OK)
        return rw_err_set(err, RW_E_NOMEM, "out of memory");
    rw_os_diag_set_levels(r->diag, &levels);
    r->env.diag = r->diag;
    for (size_t i = 0; i < rw_config_notices(r->config); i++)
        rw_diag(r->diag, RW_WARN, "config", rw_config_notice(r->config, i));
    return RW_OK;
}

static void set_limits(const struct rw_config *config, struct rw_limits *l)
{
    const struct rw_broker_config *c = rw_config_broker(config);
    rw_limits_init(l);
    l->request_bytes_max = (size_t)c->request_bytes_max;
    l->in_flight_max = (uint32_t)c->queued_requests_max;
    l->output_bytes_max = (size_t)c->send_queue_bytes_max;
    l->idle_us = c->connections_max_idle_ms < 0 ? INT64_MAX : c->connections_max_idle_ms * 1000;
    /* Descriptors for files must be left, or a segment that can not be made takes its log
     * offline. */
    int64_t files = rw_os_files_max(), room = files - (files / 4 > 32 ? files / 4 : 32);
    l->files_max = files;
    l->connections_room = (int32_t)(room < INT32_MAX ? room : INT32_MAX);
    l->connections_max = (int32_t)(c->connections_max < room ? c->connections_max : room);
    l->listen_backlog = (int)c->listen_backlog;
    l->socket_send_bytes = (int32_t)c->socket_send_buffer_bytes;
    l->socket_receive_bytes = (int32_t)c->socket_receive_buffer_bytes;
    l->connections_per_ip_max = (int32_t)c->connections_max_per_ip;
    l->memory_bytes = (size_t)rw_config_memory_share(config, RW_MEMORY_REQUESTS);
}

/* ---- what people see ---- */

static void addresses(const struct running *r, struct rw_buf *out)
{
    for (size_t i = 0; i < r->broker->n_listeners; i++) {
        const struct rw_endpoint *e = &r->broker->listeners[i];
        bool six = strchr(e->host, ':') != NULL;
        rw_buf_printf(out, "%s%s%s%s:%u", i ? "," : "", six ? "[" : "", *e->host ? e->host : "*",
                      six ? "]" : "", rw_server_port(r->server, (int)i));
    }
}

/* As people write it after -b or http://. */
static void reachable(const struct rw_endpoint *e, uint16_t port, char text[RW_HOST_MAX + 16])
{
    const char *host = rw_endpoint_is_any(e) ? "localhost" : e->host;
    snprintf(text, RW_HOST_MAX + 16, strchr(host, ':') ? "[%s]:%u" : "%s:%u", host, port);
}

static void banner(const struct running *r, const char *kafka, int64_t took_ms)
{
    const char *file = rw_cli_operand_count(r->cli) ? rw_cli_operand(r->cli, 0)
                                                    : rw_cli_string(r->cli, "config", NULL);
    const struct rw_endpoint *first = &r->broker->listeners[0];
    uint16_t port = rw_server_port(r->server, 0);
    char brokers[RW_HOST_MAX + 16], http[RW_HOST_MAX + 16];
    const char *scheme = r->broker->http_ssl ? "https" : "http";
    struct rw_buf program;
    rw_buf_init(&program);
    rw_cli_program(r->cli, &program);
    reachable(first, port, brokers);
    reachable(&r->broker->http, rw_server_http_port(r->server), http);
    printf("rollway " ROLLWAY_VERSION ", node %d, ready after %lld ms\n"
           "  data    %s\n"
           "  kafka   %s\n",
           r->broker->node_id, (long long)took_ms, r->broker->log_dirs, kafka);
    if (rw_server_http_port(r->server))
        printf("  http    %s://%s/metrics\n", scheme, http);
    if (rw_server_http_port(r->server) && strcmp(r->broker->http_search, "off") != 0)
        printf("  search  %s://%s/\n", scheme, http);
    if (rw_server_http_port(r->server) && strcmp(r->broker->http_rpc, "off") != 0)
        printf("  grpc    %s\n", http);
    printf("  config  %s\n"
           "try it:   echo hello | %s produce greetings%s%s\n",
           file ? file : "defaults", rw_buf_cstr(&program), port == 9092 ? "" : " -b ",
           port == 9092 ? "" : brokers);
    rw_buf_deinit(&program);
    fflush(stdout);
}

static void banner_json(const struct running *r, const char *kafka, int64_t took_ms)
{
    struct rw_buf out = {0};
    struct rw_json j = rw_json_begin_object(&out, 0);
    rw_json_cstr(&j, "version", ROLLWAY_VERSION);
    rw_json_int(&j, "node", r->broker->node_id);
    rw_json_cstr(&j, "data", r->broker->log_dirs);
    rw_json_cstr(&j, "kafka", kafka);
    if (rw_server_http_port(r->server))
        rw_json_int(&j, "http_port", rw_server_http_port(r->server));
    else
        rw_json_null(&j, "http_port");
    rw_json_int(&j, "start_ms", took_ms);
    rw_json_end(&j);
    printf("%s\n", rw_buf_cstr(&out));
    fflush(stdout);
    rw_buf_deinit(&out);
}

static void log_ready(const struct running *r, const char *kafka, int64_t took_ms)
{
    const char *file = rw_cli_operand_count(r->cli) ? rw_cli_operand(r->cli, 0)
                                                    : rw_cli_string(r->cli, "config", NULL);
    rw_diag(r->diag, RW_INFO, "server", "ready", rw_kv_str("version", ROLLWAY_VERSION),
            rw_kv_str("data", r->broker->log_dirs), rw_kv_str("kafka", kafka),
            rw_kv_int("http_port", rw_server_http_port(r->server)), rw_kv_int("shards", r->n_loops),
            rw_kv_str("config", file ? file : "defaults"), rw_kv_int("start_ms", took_ms));
}

/* On shard 0. */
static void broker_opened(void *arg, int code, const struct rw_err *err)
{
    struct running *r = arg;
    if (code) {
        r->err = *err;
        atomic_store(&r->failed, code);
        rw_os_signals_raise_term();
        return;
    }
    rw_data_dir_mark(&r->env, r->broker->log_dirs, r->broker->is_controller);
    struct rw_buf kafka;
    rw_buf_init(&kafka);
    addresses(r, &kafka);
    int64_t took_ms = (rw_mono_us(r->env.clock) - r->began_us) / 1000;
    bool terminal = isatty(STDOUT_FILENO);
    bool people = !rw_cli_quiet(r->cli) && (terminal || r->profile == RW_PROFILE_DEV);
    /* Not twice to the same eyes; a log that is kept always has it. */
    if (!people || !terminal || !isatty(STDERR_FILENO))
        log_ready(r, rw_buf_cstr(&kafka), took_ms);
    rw_os_notify("READY=1");
    if (rw_cli_json(r->cli))
        banner_json(r, rw_buf_cstr(&kafka), took_ms);
    else if (people)
        banner(r, rw_buf_cstr(&kafka), took_ms);
    rw_buf_deinit(&kafka);
}

/* On shard 0: all event loops run. */
static void pulse(void *arg)
{
    (void)arg;
    rw_os_notify("WATCHDOG=1");
}

/* On shard 0. */
static void stopped(void *arg)
{
    struct running *r = arg;
    atomic_store(&r->stopped, true);
    rw_os_signals_raise_term(); /* the main thread waits for signals and nothing else */
}

/* ---- run ---- */

/* A node that runs alone on one shard has no heartbeats to protect, and is faster in one thread. */
static bool needs_front_loop(const struct rw_broker_config *c, int shards)
{
    return c->is_broker && (c->has_http || c->has_syslog) && (c->is_clustered || shards > 1);
}

static int make_workers(struct running *r, struct rw_err *err)
{
    const struct rw_config *c = r->config;
    const int threads[RW_JOB_CLASSES] = {
        [RW_JOB_SYNC] = rw_config_threads(c, RW_THREADS_SYNC),
        [RW_JOB_READ] = rw_config_threads(c, RW_THREADS_READ),
        [RW_JOB_COMPUTE] = rw_config_threads(c, RW_THREADS_COMPUTE),
        [RW_JOB_BACKGROUND] = rw_config_threads(c, RW_THREADS_BACKGROUND),
        [RW_JOB_COMPACT] = rw_config_cores(c), /* the cleaner keeps its own limit, which changes */
        [RW_JOB_SEARCH] = rw_config_threads(c, RW_THREADS_SEARCH),
        [RW_JOB_INDEX] = rw_config_threads(c, RW_THREADS_INDEXING),
        [RW_JOB_RECOVER] = rw_config_threads(c, RW_THREADS_RECOVERY),
        [RW_JOB_POST] = rw_config_has_receivers(c) ? 2 * RW_RECEIVERS_OF_A_KIND : -1,
        [RW_JOB_SCHEMA] = -1, /* none until there are schemas */
        [RW_JOB_PACK] = r->bucket ? rw_config_threads(c, RW_THREADS_PACKING) : -1};
    if (rw_os_jobs_new(threads, &r->jobs) != RW_OK)
        return rw_err_set(err, RW_E_LIMIT, "cannot start worker threads");
    r->jobs->ops->limit(r->jobs, RW_JOB_SCHEMA, rw_config_threads(c, RW_THREADS_SCHEMAS));
    return RW_OK;
}

static int make_loops(struct running *r, struct rw_err *err)
{
    const int n = rw_config_threads(r->config, RW_THREADS_SHARDS);
    rw_os_dialer_init(&r->dialer);
    if (needs_front_loop(r->broker, n))
        r->n_front_loops = rw_config_threads(r->config, RW_THREADS_FRONT_SHARDS);
    for (int i = 0; i < n + r->n_front_loops; i++, r->n_loops++)
        if (rw_os_loop_new(r->env.clock, &r->loops[i]) != RW_OK)
            return rw_err_set(err, RW_E_LIMIT, "cannot create an event loop (open files limit?)");
    return RW_OK;
}

/* As administrators' clients are told it, who do not know where the broker was started. */
static const char *data_dir(struct running *r)
{
    const char *dir = r->broker->log_dirs;
    struct rw_path here;
    while (dir[0] == '.' && dir[1] == '/')
        dir += 2 + strspn(dir + 2, "/");
    if (dir[0] == '/' || rw_os_working_dir(here.s, sizeof(here.s)) ||
        rw_path_join(&r->data, here.s, dir, NULL))
        return r->broker->log_dirs;
    return r->data.s;
}

static int make_server(struct running *r, struct rw_err *err)
{
    struct rw_server_address listeners[RW_LISTENERS_MAX];
    for (size_t i = 0; i < r->broker->n_listeners; i++)
        listeners[i] = rw_server_address_of(r->broker, i);
    struct rw_server_args args = {.env = &r->env,
                                  .net = rw_os_net(),
                                  .jobs = r->jobs,
                                  .dialer = &r->dialer,
                                  .bucket = r->bucket,
                                  .loops = r->loops,
                                  .n_loops = r->n_loops,
                                  .n_front_loops = r->n_front_loops,
                                  .config = r->config,
                                  .service = &rw_service,
                                  .data_dir = data_dir(r),
                                  .listeners = listeners,
                                  .n_listeners = (int)r->broker->n_listeners,
                                  .http_check_host = r->profile == RW_PROFILE_DEV,
                                  .stop_grace_us = STOP_GRACE_US,
                                  .opened = broker_opened,
                                  .pulse_us = rw_os_watchdog_us(),
                                  .pulse = pulse,
                                  .stopped = stopped,
                                  .arg = r};
    set_limits(r->config, &args.limits);
    const struct rw_endpoint *http = &r->broker->http;
    if (r->broker->has_http)
        args.http = (struct rw_server_address){.host = http->host, .port = (uint16_t)http->port};
    args.http_policy = (struct rw_http_policy){
        .search = {r->broker->http_search, r->broker->http_search_token,
                   r->broker->access.search_user},
        .ingest = {r->broker->http_ingest, r->broker->http_ingest_token,
                   r->broker->access.ingest_user},
        .rpc = {r->broker->http_rpc, r->broker->http_rpc_token, r->broker->access.rpc_user},
        .schemas = {r->broker->http_schemas, r->broker->http_schemas_token,
                    r->broker->access.schemas_user},
        .rpc_is_read_only = r->broker->http_rpc_read_only,
        .is_for_developer = r->profile == RW_PROFILE_DEV,
        .has_authorizer = r->broker->access.has_authorizer,
        .are_metrics_open = r->broker->access.are_metrics_open,
        .hosts = r->broker->http_hosts,
        .other_bodies_bytes = (size_t)rw_config_memory_share(r->config, RW_MEMORY_HTTP),
        .body_bytes_max = (size_t)r->broker->ingest_bytes_max};
    return rw_server_new(&args, &r->server, err);
}

static int start_threads(struct running *r, struct rw_err *err)
{
    for (; r->n_threads < r->n_loops; r->n_threads++) {
        char name[16] = "rw-shard-front";
        const int front = r->n_threads - (r->n_loops - r->n_front_loops);
        if (front > 0)
            snprintf(name, sizeof(name), "rw-front-%u", (unsigned)front % 1000);
        if (front < 0)
            snprintf(name, sizeof(name), "rw-shard-%u", (unsigned)r->n_threads % 1000);
        if (rw_os_thread_start(r->loops[r->n_threads], name, &r->threads[r->n_threads]) != RW_OK)
            return rw_err_set(err, RW_E_LIMIT, "cannot start a thread");
    }
    return RW_OK;
}

/* Until the server has ended, by a signal or because it could not start. */
static void wait_for_end(struct running *r)
{
    static const char at_once[] = "rollway: stopped at once, without closing the data\n";
    bool stopping = false;
    for (;;) {
        int which = rw_os_signals_wait();
        if (atomic_load(&r->stopped))
            return;
        if (which == SIGHUP) {
            reload(r);
            rw_server_reload(r->server);
            continue;
        }
        if (stopping)
            _exit(write(STDERR_FILENO, at_once, sizeof(at_once) - 1) < 0 ? RW_EXIT_FAILED
                                                                         : RW_EXIT_INTERRUPTED);
        if (!atomic_load(&r->failed))
            rw_diag(r->diag, RW_INFO, "server", "stopping",
                    rw_kv_str("signal", which == SIGINT ? "SIGINT" : "SIGTERM"));
        rw_os_notify("STOPPING=1");
        stopping = true;
        rw_server_stop(r->server);
    }
}

static int serve(struct running *r, struct rw_err *err)
{
    rw_huge_set_source(&rw_os_huge_pages);
    rw_os_heap_fit((uint64_t)rw_config_memory_budget(r->config));
    rw_accounts_trim_at((size_t)rw_config_memory_share(r->config, RW_MEMORY_SEARCHES),
                        rw_os_heap_trim);
    rw_data_dir_make_private(&r->env, r->broker->log_dirs);
    int code = open_bucket(r, err);
    if (!code)
        code = rw_data_dir_lock_links(&r->env, r->broker->log_dirs, &r->link_locks, err);
    if (!code)
        code = make_workers(r, err);
    if (!code)
        code = make_loops(r, err);
    if (!code)
        code = make_server(r, err);
    if (!code)
        code = start_threads(r, err);
    if (code)
        return code;
    rw_server_open(r->server);
    wait_for_end(r);
    *err = r->err;
    return atomic_load(&r->failed);
}

static void clean_up(struct running *r)
{
    for (int i = 0; i < r->n_threads; i++)
        rw_os_thread_join(r->threads[i]);
    rw_server_free(r->server);
    rw_os_bucket_close(r->bucket);
    rw_os_jobs_free(r->jobs);
    rw_data_dir_unlock_links(&r->link_locks);
    for (int i = 0; i < r->n_loops; i++)
        rw_os_loop_free(r->loops[i]);
    rw_os_diag_free(r->diag);
    rw_config_free(r->config);
    rw_arena_deinit(&r->sets_memory);
}

static const char *hint_for(int code)
{
    switch (code) {
    case RW_E_EXISTS:
        return "stop the other process, or choose another port with --set "
               "listeners=PLAINTEXT://HOST:PORT (and --set rollway.http.listen=HOST:PORT)";
    case RW_E_LOCKED:
        return "another broker uses this data directory; choose another with --data DIR";
    case RW_E_PERM:
        return "run as a user with the required permissions, or choose another directory or port: "
               "--data DIR, --set listeners=PLAINTEXT://HOST:PORT";
    case RW_E_INVAL:
        return "--check-config shows every value and where it comes from";
    default:
        return NULL;
    }
}

int rw_server_run(struct rw_cli *cli, enum rw_config_profile profile)
{
    if (rw_cli_operand_count(cli) && rw_cli_has(cli, "config"))
        return rw_cli_usage(cli, "only one configuration file is allowed: \"%s\"",
                            rw_cli_operand(cli, 0));
    struct running *r = rw_zalloc(sizeof(*r));
    if (!r)
        return rw_cli_out_of_memory(cli);
    struct rw_err err = {0};
    r->cli = cli;
    r->profile = profile;
    r->env = *rw_os_env();
    r->began_us = rw_mono_us(r->env.clock);
    rw_os_signals_block();
    rw_os_assert_to_stderr();
    int code = take_sets(r, &err);
    if (!code)
        code = load(r, &r->config, &err);
    if (!code)
        r->broker = rw_config_broker(r->config);
    bool checks = rw_cli_has(cli, "check-config");
    if (code || checks) {
        int rc = code ? bad_config(r, &err, checks ? NULL : hint_for(RW_E_INVAL)) : check_config(r);
        clean_up(r);
        rw_free(r);
        return rc;
    }
    code = open_diag(r, &err);
    if (!code)
        code = serve(r, &err);
    /* What is wrong with the data is told with what to do; the configuration does not say more. */
    const char *hint = atomic_load(&r->failed) == RW_E_INVAL ? NULL : hint_for(code);
    struct rw_buf owner = {0};
    if (atomic_load(&r->failed) == RW_E_PERM)
        rw_data_owner_hint(r->broker->log_dirs, &owner);
    if (!code)
        rw_diag(r->diag, RW_INFO, "server", "stopped");
    clean_up(r);
    rw_free(r);
    if (!code)
        return RW_EXIT_OK;
    const int exit_code = rw_cli_fail(cli, code == RW_E_INVAL ? RW_EXIT_USAGE : RW_EXIT_FAILED,
                                      owner.n ? rw_buf_cstr(&owner) : hint, "%s", err.text);
    rw_buf_deinit(&owner);
    return exit_code;
}
