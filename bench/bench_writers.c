/*
 * Several processes that append 100 B to one store, each append on disk when it returns: a shared
 * log next to SQLite with a write-ahead log. All processes have opened the store and appended once
 * before the clock starts, and the records are counted in the store afterwards.
 */
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>
#include "logdir.h"

#ifdef HAVE_SQLITE
#include <sqlite3.h>

static const char value[100] = "x";

struct store {
    void *(*open)(const char *dir);
    void (*append)(void *handle);
    int64_t (*count)(void *handle);
    void (*close)(void *handle);
};

static _Noreturn void die(const char *what, const char *why)
{
    fprintf(stderr, "%s: %s\n", what, why);
    bench_die(what);
}

static void *ours_open(const char *dir)
{
    const struct rollway_log_options options = {.size = sizeof(options), .shared = 1};
    struct rollway_log *log;
    if (rollway_log_open(dir, &options, &log))
        die("Rollway", rollway_log_error(NULL));
    return log;
}

static void ours_append(void *log)
{
    const struct rollway_record record = {.value = value, .value_size = sizeof(value)};
    if (rollway_log_append(log, &record, 1, NULL))
        die("Rollway", rollway_log_error(log));
}

static int64_t ours_count(void *log)
{
    return rollway_log_end_offset(log);
}

static void ours_close(void *log)
{
    if (rollway_log_close(log))
        die("Rollway", rollway_log_error(NULL));
}

static void *sqlite_open(const char *dir)
{
    char path[600];
    sqlite3 *db;
    sqlite3_stmt *insert = NULL;
    snprintf(path, sizeof(path), "%s/db", dir);
    if (sqlite3_open(path, &db) || sqlite3_busy_timeout(db, 60000) ||
        sqlite3_exec(db,
                     "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;"
                     "CREATE TABLE IF NOT EXISTS log (offset INTEGER PRIMARY KEY, value BLOB)",
                     NULL, NULL, NULL) ||
        sqlite3_prepare_v2(db, "INSERT INTO log (value) VALUES (?)", -1, &insert, NULL) ||
        sqlite3_bind_blob(insert, 1, value, sizeof(value), SQLITE_STATIC))
        die("SQLite", sqlite3_errmsg(db));
    return insert;
}

static void sqlite_append(void *insert)
{
    if (sqlite3_step(insert) != SQLITE_DONE || sqlite3_reset(insert))
        die("SQLite", sqlite3_errmsg(sqlite3_db_handle(insert)));
}

static int64_t sqlite_count(void *insert)
{
    sqlite3 *db = sqlite3_db_handle(insert);
    sqlite3_stmt *select = NULL;
    if (sqlite3_prepare_v2(db, "SELECT count(*) FROM log", -1, &select, NULL) ||
        sqlite3_step(select) != SQLITE_ROW)
        die("SQLite", sqlite3_errmsg(db));
    const int64_t count = sqlite3_column_int64(select, 0);
    sqlite3_finalize(select);
    return count;
}

static void sqlite_close(void *insert)
{
    sqlite3 *db = sqlite3_db_handle(insert);
    sqlite3_finalize(insert);
    sqlite3_close(db);
}

/* In memory that all processes share. */
struct race {
    int gate[2]; /* a pipe, whose end starts the race */
    atomic_int warm;
    atomic_bool is_over;
    _Atomic int64_t appended;
};

struct work {
    const struct bench *b;
    int processes;
};

static _Noreturn void write_in_child(const struct store *store, const char *dir, struct race *race)
{
    void *handle = store->open(dir);
    store->append(handle);
    race->warm++;
    char none;
    if (close(race->gate[1]) < 0 || read(race->gate[0], &none, 1) < 0)
        bench_die("pipe");
    while (!race->is_over) {
        store->append(handle);
        race->appended++;
    }
    store->close(handle);
    _exit(0);
}

static void wait_for_children(int count)
{
    for (int status; count > 0; count--)
        if (wait(&status) < 0 || status != 0)
            bench_die("a writer has failed");
}

static double rate_of(const struct store *store, const struct work *w, double seconds)
{
    char dir[512];
    struct race *race =
        mmap(NULL, sizeof(*race), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (race == MAP_FAILED || pipe(race->gate) < 0)
        bench_die("mmap or pipe");
    bench_dir_new(w->b, dir, sizeof(dir));
    store->close(store->open(dir));
    for (int i = 0; i < w->processes; i++) {
        const pid_t child = fork();
        if (child < 0)
            bench_die("fork");
        if (child == 0)
            write_in_child(store, dir, race);
        while (race->warm <= i && waitpid(child, NULL, WNOHANG) == 0)
            usleep(1000);
    }
    const double start = bench_now();
    close(race->gate[0]);
    close(race->gate[1]);
    usleep((useconds_t)(seconds * 1e6));
    const double rate = (double)race->appended / (bench_now() - start);
    race->is_over = true;
    wait_for_children(w->processes);
    void *handle = store->open(dir);
    if (store->count(handle) != race->appended + w->processes)
        bench_die("records are missing or repeated");
    store->close(handle);
    bench_dir_remove(dir);
    munmap(race, sizeof(*race));
    return rate;
}

static double limit(void *arg, double seconds)
{
    const struct store sqlite = {sqlite_open, sqlite_append, sqlite_count, sqlite_close};
    return rate_of(&sqlite, arg, seconds);
}

static double subject(void *arg, double seconds)
{
    const struct store ours = {ours_open, ours_append, ours_count, ours_close};
    return rate_of(&ours, arg, seconds);
}

int main(int argc, char **argv)
{
    static const struct {
        int processes;
        double target;
    } cases[] = {{1, 0}, {4, 3}, {16, 8}};
    struct bench b;
    bench_init(&b, argc, argv);
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        char name[60];
        struct work w = {&b, cases[i].processes};
        snprintf(name, sizeof(name), "1 x 100 B, synced, %d processes", w.processes);
        bench_run(&b, &(struct bench_case){.name = name,
                                           .unit = "records/s",
                                           .limit_is = "SQLite",
                                           .scale = 1,
                                           .target = cases[i].target,
                                           .limit = limit,
                                           .subject = subject,
                                           .arg = &w});
    }
    return 0;
}
#else
int main(void)
{
    puts("SQLite was not there when this was built: left out");
    return 0;
}
#endif
