/*
 * The library next to embedded stores: LMDB in its append mode, RocksDB and SQLite with a
 * write-ahead log. Here the "limit" is the peer, and the ratio says how many times faster the
 * library is. Each side begins with a new directory; the peers' keys are the offsets, ascending.
 *
 * What is promised is the same on both sides: "synced" is on the disk when the call returns,
 * otherwise the kernel has it. Only "gathered" promises less than its peer: up to 64 KiB are in
 * memory. Reads find their records cached, and random reads have read each record once before.
 * Synced cases count by the clock, the others by processor time.
 */
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "base/assert.h"
#include "base/bytes.h"
#include "logdir.h"

#ifdef HAVE_LMDB
#include <lmdb.h>
#endif
#ifdef HAVE_ROCKSDB
#include <rocksdb/c.h>
#endif
#ifdef HAVE_SQLITE
#include <sqlite3.h>
#endif

#define RECORDS_MAX  1000
#define BYTES_MAX    (256ull << 20) /* of one side in one round */
#define MAP_BYTES    (4ull << 30)
#define RECORDS_READ 50000
#define THREADS_MAX  16

static char value[2048];

struct load {
    const char *name;
    size_t count, size; /* of the records of one append */
    bool synced, gathered, mapped;
    int more_threads;
    size_t read_count; /* of the records of one read; 0: the appends are measured */
};

static const struct load loads[] = {
    {"1 x 100 B, gathered", .count = 1, .size = 100, .gathered = true},
    {"1 x 100 B", .count = 1, .size = 100},
    {"1000 x 100 B", .count = 1000, .size = 100},
    {"1000 x 1 KB", .count = 1000, .size = 1000},
    {"1 x 100 B, synced", .count = 1, .size = 100, .synced = true},
    {"1000 x 100 B, synced", .count = 1000, .size = 100, .synced = true},
    {"1 x 100 B, synced, 16 threads", .count = 1, .size = 100, .synced = true,
     .more_threads = THREADS_MAX - 1},
    {"scan of 1 x 100 B", .count = 1, .size = 100, .read_count = RECORDS_READ},
    {"scan of 1000 x 100 B", .count = 1000, .size = 100, .read_count = RECORDS_READ},
    {"random read of 1 x 100 B", .count = 1, .size = 100, .read_count = 1},
    {"random read of 1000 x 100 B", .count = 1000, .size = 100, .read_count = 1},
    {"random read of 1 x 100 B, mapped", .count = 1, .size = 100, .read_count = 1, .mapped = true},
    {"random read of 1000 x 100 B, mapped", .count = 1000, .size = 100, .read_count = 1,
     .mapped = true},
    {"scan of 37 x 700 B", .count = 37, .size = 700, .read_count = RECORDS_READ},
    {"random read of 37 x 700 B", .count = 37, .size = 700, .read_count = 1},
    {"random read of 37 x 700 B, mapped", .count = 37, .size = 700, .read_count = 1,
     .mapped = true},
};

struct store {
    const char *name;
    void (*open)(struct store *p, const char *dir, const struct load *load);
    /* All of `count` values in one transaction. */
    void (*append)(struct store *p, uint64_t first, size_t count, size_t size);
    /* Returns the bytes of the values. */
    size_t (*read)(struct store *p, uint64_t first, size_t count);
    void (*close)(struct store *p);
    bool has_one_writer;
    double ratios[RW_COUNT(loads)]; /* the wanted ones */
    /* The handles of the one that is open. */
    void *db, *writer, *reader;
    uint64_t id;
};

static _Noreturn void die(const char *what, const char *why)
{
    fprintf(stderr, "%s: %s\n", what, why);
    bench_die(what);
}

static void ours_open(struct store *p, const char *dir, const struct load *load)
{
    static struct rollway_record records[RECORDS_MAX];
    const struct rollway_log_options options = {.size = sizeof(options),
                                                .durability = load->synced ? ROLLWAY_DURABLE_EACH
                                                                           : ROLLWAY_DURABLE_OS,
                                                .buffer_bytes = load->gathered ? 64 << 10 : 0,
                                                .map_segments = load->mapped};
    struct rollway_log *log;
    struct rollway_cursor *cursor;
    if (rollway_log_open(dir, &options, &log))
        die("Rollway", rollway_log_error(NULL));
    if (rollway_cursor_new(log, 0, &cursor))
        die("Rollway", rollway_log_error(log));
    for (size_t i = 0; i < load->count; i++)
        records[i] = (struct rollway_record){
            .timestamp_ms = 1700000000000, .value = value + i, .value_size = load->size};
    p->db = log;
    p->writer = records;
    p->reader = cursor;
}

static void ours_append(struct store *p, uint64_t first, size_t count, size_t size)
{
    (void)first, (void)size;
    if (rollway_log_append(p->db, p->writer, count, NULL))
        die("Rollway", rollway_log_error(p->db));
}

static size_t ours_read(struct store *p, uint64_t first, size_t count)
{
    size_t bytes = 0;
    struct rollway_record record;
    if (rollway_cursor_seek(p->reader, (int64_t)first))
        die("Rollway", rollway_log_error(p->db));
    while (count-- && rollway_cursor_next(p->reader, &record) == 1)
        bytes += record.value_size;
    return bytes;
}

static void ours_close(struct store *p)
{
    rollway_cursor_free(p->reader);
    if (rollway_log_close(p->db))
        die("Rollway", rollway_log_error(NULL));
}

#ifdef HAVE_LMDB
static void lmdb_ok(int rc)
{
    if (rc)
        die("LMDB", mdb_strerror(rc));
}

static void lmdb_open(struct store *p, const char *dir, const struct load *load)
{
    MDB_env *env;
    MDB_txn *txn;
    MDB_dbi dbi;
    lmdb_ok(mdb_env_create(&env));
    lmdb_ok(mdb_env_set_mapsize(env, MAP_BYTES));
    lmdb_ok(mdb_env_open(env, dir, load->synced ? 0 : MDB_NOSYNC, 0644));
    lmdb_ok(mdb_txn_begin(env, NULL, 0, &txn));
    lmdb_ok(mdb_dbi_open(txn, NULL, 0, &dbi));
    lmdb_ok(mdb_txn_commit(txn));
    p->db = env;
    p->id = dbi;
}

static void lmdb_append(struct store *p, uint64_t first, size_t count, size_t size)
{
    MDB_txn *txn;
    uint8_t name[8];
    lmdb_ok(mdb_txn_begin(p->db, NULL, 0, &txn));
    for (size_t i = 0; i < count; i++) {
        rw_store_be64(name, first + i);
        MDB_val k = {sizeof(name), name}, v = {size, value + i};
        lmdb_ok(mdb_put(txn, (MDB_dbi)p->id, &k, &v, MDB_APPEND));
    }
    lmdb_ok(mdb_txn_commit(txn));
}

static size_t lmdb_read(struct store *p, uint64_t first, size_t count)
{
    MDB_txn *txn;
    MDB_cursor *cursor;
    uint8_t name[8];
    size_t bytes = 0;
    MDB_val k = {sizeof(name), name}, v;
    rw_store_be64(name, first);
    lmdb_ok(mdb_txn_begin(p->db, NULL, MDB_RDONLY, &txn));
    lmdb_ok(mdb_cursor_open(txn, (MDB_dbi)p->id, &cursor));
    for (size_t i = 0; i < count; i++) {
        lmdb_ok(mdb_cursor_get(cursor, &k, &v, i ? MDB_NEXT : MDB_SET_KEY));
        bytes += v.mv_size;
    }
    mdb_cursor_close(cursor);
    mdb_txn_abort(txn);
    return bytes;
}

static void lmdb_close(struct store *p)
{
    mdb_env_close(p->db);
}
#endif

#ifdef HAVE_ROCKSDB
static void rocks_open(struct store *p, const char *dir, const struct load *load)
{
    char *error = NULL;
    rocksdb_options_t *o = rocksdb_options_create();
    rocksdb_options_set_create_if_missing(o, 1);
    rocksdb_options_set_compression(o, rocksdb_no_compression);
    p->db = rocksdb_open(o, dir, &error);
    if (error)
        die("RocksDB", error);
    rocksdb_options_destroy(o);
    rocksdb_writeoptions_t *w = rocksdb_writeoptions_create();
    rocksdb_writeoptions_set_sync(w, load->synced);
    p->writer = w;
    p->reader = rocksdb_readoptions_create();
}

static void rocks_append(struct store *p, uint64_t first, size_t count, size_t size)
{
    char *error = NULL;
    uint8_t name[8];
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    for (size_t i = 0; i < count; i++) {
        rw_store_be64(name, first + i);
        rocksdb_writebatch_put(batch, (const char *)name, sizeof(name), value + i, size);
    }
    rocksdb_write(p->db, p->writer, batch, &error);
    if (error)
        die("RocksDB", error);
    rocksdb_writebatch_destroy(batch);
}

static size_t rocks_read(struct store *p, uint64_t first, size_t count)
{
    uint8_t name[8];
    size_t bytes = 0, size;
    rw_store_be64(name, first);
    if (count == 1) {
        char *error = NULL;
        rocksdb_free(
            rocksdb_get(p->db, p->reader, (const char *)name, sizeof(name), &bytes, &error));
        if (error)
            die("RocksDB", error);
        return bytes;
    }
    rocksdb_iterator_t *iterator = rocksdb_create_iterator(p->db, p->reader);
    rocksdb_iter_seek(iterator, (const char *)name, sizeof(name));
    for (; count-- && rocksdb_iter_valid(iterator); rocksdb_iter_next(iterator))
        bytes += rocksdb_iter_value(iterator, &size) ? size : 0;
    rocksdb_iter_destroy(iterator);
    return bytes;
}

static void rocks_close(struct store *p)
{
    rocksdb_readoptions_destroy(p->reader);
    rocksdb_writeoptions_destroy(p->writer);
    rocksdb_close(p->db);
}
#endif

#ifdef HAVE_SQLITE
static void sqlite_do(sqlite3 *db, const char *sql)
{
    if (sqlite3_exec(db, sql, NULL, NULL, NULL) != SQLITE_OK)
        die("SQLite", sqlite3_errmsg(db));
}

static void sqlite_open(struct store *p, const char *dir, const struct load *load)
{
    char path[600];
    sqlite3 *db;
    sqlite3_stmt *insert, *select;
    snprintf(path, sizeof(path), "%s/db", dir);
    if (sqlite3_open(path, &db) != SQLITE_OK)
        die("SQLite", path);
    sqlite_do(db, "PRAGMA journal_mode = WAL");
    sqlite_do(db, load->synced ? "PRAGMA synchronous = FULL" : "PRAGMA synchronous = OFF");
    sqlite_do(db, "CREATE TABLE log (offset INTEGER PRIMARY KEY, value BLOB)");
    if (sqlite3_prepare_v2(db, "INSERT INTO log VALUES (?, ?)", -1, &insert, NULL) != SQLITE_OK ||
        sqlite3_prepare_v2(db, "SELECT value FROM log WHERE offset >= ?", -1, &select, NULL) !=
            SQLITE_OK)
        die("SQLite", sqlite3_errmsg(db));
    p->db = db;
    p->writer = insert;
    p->reader = select;
}

static void sqlite_append(struct store *p, uint64_t first, size_t count, size_t size)
{
    if (count > 1)
        sqlite_do(p->db, "BEGIN");
    for (size_t i = 0; i < count; i++) {
        sqlite3_bind_int64(p->writer, 1, (sqlite3_int64)first + (sqlite3_int64)i);
        sqlite3_bind_blob(p->writer, 2, value + i, (int)size, SQLITE_STATIC);
        if (sqlite3_step(p->writer) != SQLITE_DONE)
            die("SQLite", sqlite3_errmsg(p->db));
        sqlite3_reset(p->writer);
    }
    if (count > 1)
        sqlite_do(p->db, "COMMIT");
}

static size_t sqlite_read(struct store *p, uint64_t first, size_t count)
{
    size_t bytes = 0;
    sqlite3_bind_int64(p->reader, 1, (sqlite3_int64)first);
    while (count-- && sqlite3_step(p->reader) == SQLITE_ROW && sqlite3_column_blob(p->reader, 0))
        bytes += (size_t)sqlite3_column_bytes(p->reader, 0);
    sqlite3_reset(p->reader);
    return bytes;
}

static void sqlite_close(struct store *p)
{
    sqlite3_finalize(p->reader);
    sqlite3_finalize(p->writer);
    sqlite3_close(p->db);
}
#endif

/* One side in one round. */
struct run {
    struct store *store;
    const struct load *load;
    double until; /* by bench_now() */
    pthread_mutex_t one_writer;
    _Atomic uint64_t done; /* records */
};

static void *append_until_end(void *arg)
{
    struct run *run = arg;
    const struct load *load = run->load;
    const size_t step = load->count * (load->synced ? 1 : 16);
    do {
        if (run->store->has_one_writer)
            pthread_mutex_lock(&run->one_writer);
        const uint64_t first = atomic_fetch_add(&run->done, step);
        for (size_t i = 0; i < step; i += load->count)
            run->store->append(run->store, first + i, load->count, load->size);
        if (run->store->has_one_writer)
            pthread_mutex_unlock(&run->one_writer);
    } while (bench_now() < run->until && run->done * load->size < BYTES_MAX);
    return NULL;
}

static void append_in_threads(struct run *run)
{
    pthread_t threads[THREADS_MAX];
    const int count = run->load->more_threads;
    for (int i = 0; i < count; i++)
        if (pthread_create(&threads[i], NULL, append_until_end, run))
            bench_die("pthread_create");
    append_until_end(run);
    for (int i = 0; i < count; i++)
        pthread_join(threads[i], NULL);
}

static void read_until_end(struct run *run)
{
    const size_t count = run->load->read_count;
    unsigned seed = 1;
    do {
        const uint64_t first = (uint64_t)rand_r(&seed) % (RECORDS_READ - count + 1);
        if (run->store->read(run->store, first, count) != count * run->load->size)
            die(run->store->name, "records are missing");
        run->done += count;
    } while (bench_now() < run->until);
}

static double seconds_spent(const struct load *load)
{
    return load->synced ? bench_now() : (double)clock() / CLOCKS_PER_SEC;
}

struct work {
    const struct bench *b;
    struct store *peer;
    const struct load *load;
};

static double rate_of(struct store *store, const struct work *w, double seconds)
{
    char dir[512];
    const struct load *load = w->load;
    bench_dir_new(w->b, dir, sizeof(dir));
    store->open(store, dir, load);
    for (uint64_t first = 0; load->read_count && first < RECORDS_READ; first += load->count)
        store->append(store, first, load->count, load->size);
    for (uint64_t first = 0; load->read_count == 1 && first < RECORDS_READ; first++)
        bench_use(store->read(store, first, 1));
    struct run run = {store, load, bench_now() + seconds, PTHREAD_MUTEX_INITIALIZER, 0};
    const double start = seconds_spent(load);
    if (load->read_count)
        read_until_end(&run);
    else
        append_in_threads(&run);
    const double rate = (double)run.done / (seconds_spent(load) - start);
    store->close(store);
    bench_dir_remove(dir);
    return rate;
}

static double limit(void *arg, double seconds)
{
    const struct work *w = arg;
    return rate_of(w->peer, w, seconds);
}

static double subject(void *arg, double seconds)
{
    struct store ours = {.name = "Rollway",
                         .open = ours_open,
                         .append = ours_append,
                         .read = ours_read,
                         .close = ours_close};
    return rate_of(&ours, arg, seconds);
}

static void against(struct bench *b, struct store *p)
{
    if (!p->open) {
        printf("%s was not there when this was built: left out\n", p->name);
        return;
    }
    for (size_t i = 0; i < RW_COUNT(loads); i++) {
        struct work w = {b, p, &loads[i]};
        bench_run(b, &(struct bench_case){.name = loads[i].name,
                                          .unit = "records/s",
                                          .limit_is = p->name,
                                          .scale = 1,
                                          .target = p->ratios[i],
                                          .limit = limit,
                                          .subject = subject,
                                          .arg = &w});
    }
}

int main(int argc, char **argv)
{
    struct bench b;
    struct store peers[] = {
        {.name = "LMDB",
#ifdef HAVE_LMDB
         .open = lmdb_open,
         .append = lmdb_append,
         .read = lmdb_read,
         .close = lmdb_close,
         .has_one_writer = true,
#endif
         .ratios = {60, 0, 1.8, 0, 0, 1.5, 0, 1 / 1.5, 1 / 0.9, 0, 1 / 4.0, 2, 2}},
        {.name = "RocksDB",
#ifdef HAVE_ROCKSDB
         .open = rocks_open,
         .append = rocks_append,
         .read = rocks_read,
         .close = rocks_close,
#endif
         .ratios = {40, 0, 8, 0, 0, 2.5}},
        {.name = "SQLite",
#ifdef HAVE_SQLITE
         .open = sqlite_open,
         .append = sqlite_append,
         .read = sqlite_read,
         .close = sqlite_close,
         .has_one_writer = true,
#endif
         .ratios = {0, 0, 8, 0, 0, 2.5}},
    };
    bench_init(&b, argc, argv);
    memset(value, 'x', sizeof(value));
    for (size_t i = 0; i < RW_COUNT(peers); i++)
        against(&b, &peers[i]);
    return 0;
}
