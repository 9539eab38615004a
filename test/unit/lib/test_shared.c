/* Shared logs within one process, and a host that dies at chosen moments. python/log_shared has the
 * tests with several processes. */
#include "lib_test.h"

#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "batch/batch.h"
#include "lib/request.h"
#include "os/local_socket.h"

static const struct rollway_log_options shared = {.shared = 1};
static const struct rollway_record record = {.value = "x", .value_size = 1};

static void remove_in(const struct fixture *f, const char *name)
{
    char path[200];
    snprintf(path, sizeof(path), "%s/%s", f->dir, name);
    assert_int_equal(unlink(path), 0);
}

static void every_handle_appends_and_sees_the_others(void **state)
{
    struct rollway_log *a = open_with(*state, shared), *b = open_with(*state, shared);
    assert_int_equal(put(a, "a"), 0);
    assert_int_equal(put(b, "b"), 1);
    assert_int_equal(rollway_log_durable_offset(b), 2);
    assert_int_equal(rollway_log_end_offset(a), 2);
    assert_int_equal(rollway_log_trim(b, 1), ROLLWAY_OK);
    assert_int_equal(rollway_log_start_offset(a), 1);
    assert_int_equal(rollway_log_trim(b, 3), ROLLWAY_E_RANGE);
    assert_int_equal(rollway_log_truncate(a, 1), ROLLWAY_E_UNSUPPORTED);
    assert_int_equal(rollway_log_close(a), ROLLWAY_OK);
    assert_int_equal(put(b, "c"), 2);
    assert_int_equal(count_from(b, 1), 2);
    assert_int_equal(rollway_log_close(b), ROLLWAY_OK);
}

static void each_writer_has_its_own_durability_and_limits(void **state)
{
    static const char large[200];
    const struct rollway_record too_large = {.value = large, .value_size = sizeof(large)};
    struct rollway_log *host =
        open_with(*state, (struct rollway_log_options){.shared = 1, .batch_bytes_max = 100});
    struct rollway_log *counting = open_with(
        *state, (struct rollway_log_options){
                    .shared = 1, .durability = ROLLWAY_DURABLE_COUNT, .flush_records = 2});
    assert_int_equal(rollway_log_append(host, &too_large, 1, NULL), ROLLWAY_E_TOO_BIG);
    assert_int_equal(rollway_log_append(counting, &too_large, 1, NULL), ROLLWAY_OK);
    assert_int_equal(rollway_log_durable_offset(counting), 0);
    assert_int_equal(put(counting, "due"), 1);
    assert_int_equal(rollway_log_durable_offset(counting), 2);
    assert_int_equal(rollway_log_close(counting), ROLLWAY_OK);
    assert_int_equal(rollway_log_close(host), ROLLWAY_OK);
}

static void a_ready_batch_is_checked_and_stored_once(void **state)
{
    struct rw_builder builder;
    struct rw_slice batch;
    int64_t offset = -1;
    struct rollway_log *log = open_with(*state, shared);
    put(log, "before");
    rw_builder_init(&builder);
    rw_builder_reset(&builder, 0);
    builder.producer_id = 7;
    builder.producer_epoch = 0;
    builder.base_sequence = 0;
    assert_int_equal(rw_builder_add(&builder, &(struct rw_record){.timestamp = 1}, NULL, 0), RW_OK);
    assert_int_equal(rw_builder_finish(&builder, &batch), RW_OK);
    uint8_t *bytes = builder.finished->p;
    for (int attempt = 0; attempt < 2; attempt++) {
        assert_int_equal(rollway_log_append_batch(log, bytes, batch.n, &offset), ROLLWAY_OK);
        assert_int_equal(offset, 1);
        rw_batch_set_base_offset(bytes, 0);
    }
    bytes[batch.n - 1] ^= 1;
    assert_int_equal(rollway_log_append_batch(log, bytes, batch.n, NULL), ROLLWAY_E_CORRUPT);
    assert_int_equal(rollway_log_end_offset(log), 2);
    rw_builder_deinit(&builder);
    assert_int_equal(rollway_log_close(log), ROLLWAY_OK);
}

static void shared_and_unshared_writers_exclude_each_other(void **state)
{
    const struct fixture *f = *state;
    struct rollway_log_options o = {.size = sizeof(o), .shared = 1, .write_timeout_ms = 20};
    struct rollway_log *log = open_with(f, shared), *second;
    assert_int_equal(rollway_log_open(f->dir, NULL, &second), ROLLWAY_E_LOCKED);
    assert_int_equal(rollway_log_close(log), ROLLWAY_OK);
    log = open_with(f, (struct rollway_log_options){0});
    assert_int_equal(rollway_log_open(f->dir, &o, &second), ROLLWAY_E_LOCKED);
    assert_non_null(strstr(rollway_log_error(NULL), "did not set the option shared"));
    assert_int_equal(rollway_log_close(log), ROLLWAY_OK);
}

static void deleting_the_lock_or_the_socket_admits_no_second_writer(void **state)
{
    const struct fixture *f = *state;
    struct rollway_log *log = open_with(f, shared), *second;
    remove_in(f, ".lock");
    remove_in(f, ROLLWAY_SOCKET_NAME);
    assert_int_equal(rollway_log_open(f->dir, NULL, &second), ROLLWAY_E_LOCKED);
    second = open_with(f, (struct rollway_log_options){.shared = 1, .write_timeout_ms = -1});
    assert_int_equal(put(second, "a"), 0);
    assert_int_equal(put(log, "b"), 1);
    assert_int_equal(rollway_log_close(second), ROLLWAY_OK);
    assert_int_equal(rollway_log_close(log), ROLLWAY_OK);
}

static void a_long_path_has_a_private_socket(void **state)
{
    const struct fixture *f = *state;
    char dir[300], path[320];
    struct stat st;
    snprintf(dir, sizeof(dir), "%s/%0200d", f->root, 0);
    struct rollway_log *a = open_at(dir, shared), *b = open_at(dir, shared);
    assert_int_equal(put(b, "a"), 0);
    snprintf(path, sizeof(path), "%s/" ROLLWAY_SOCKET_NAME, dir);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 077, 0);
    assert_int_equal(rollway_log_close(b), ROLLWAY_OK);
    assert_int_equal(rollway_log_close(a), ROLLWAY_OK);
    assert_int_equal(stat(path, &st), -1);
}

struct dying_host {
    struct rw_os_local *listener;
    struct rollway_promise promise;
};

static void *promise_and_die(void *arg)
{
    const struct dying_host *host = arg;
    const struct rollway_reply reply = {.kind = ROLLWAY_REPLY_PROMISE, .promise = host->promise};
    struct rw_os_local *socket = NULL;
    struct rollway_request request = {0};
    uint8_t batch[200];
    int rc = rw_os_local_accept(host->listener, INT64_MAX, &socket);
    rw_os_local_close(host->listener);
    if (!rc)
        rc = rw_os_local_receive(socket, &request, sizeof(request), INT64_MAX);
    if (!rc)
        rc = rw_os_local_receive(socket, batch, request.batch_bytes, INT64_MAX);
    if (!rc)
        rc = rw_os_local_send(socket, rw_slice(&reply, sizeof(reply)), (struct rw_slice){0}, 0);
    RW_ASSERT(rc == RW_OK);
    rw_os_local_close(socket);
    return NULL;
}

/* The host of term 1 and then `later_writers` others have each appended one record. */
static void the_next_host_judges_a_promise(void **state)
{
    static const struct {
        int64_t later_writers;
        struct rollway_promise promise;
        int64_t code, offset, end;
    } cases[] = {
        {0, {0, 0}, ROLLWAY_OK, 1, 2},          /* none was made */
        {0, {1, 0}, ROLLWAY_OK, 0, 1},          /* it was kept */
        {0, {1, 1}, ROLLWAY_OK, 1, 2},          /* the host died before it wrote */
        {1, {1, 2}, ROLLWAY_OK, 2, 3},          /* nobody has reached its offset */
        {1, {1, 1}, ROLLWAY_E_IN_DOUBT, -1, 2}, /* somebody has */
    };
    const struct fixture *f = *state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        char dir[100];
        snprintf(dir, sizeof(dir), "%s/%zu", f->root, i);
        for (int w = 0; w <= cases[i].later_writers; w++) {
            struct rollway_log *log = open_at(dir, (struct rollway_log_options){.shared = w == 0});
            put(log, "earlier");
            assert_int_equal(rollway_log_close(log), ROLLWAY_OK);
        }
        struct dying_host host = {.promise = cases[i].promise};
        pthread_t thread;
        int64_t offset = -1;
        assert_int_equal(rw_os_local_listen(dir, ROLLWAY_SOCKET_NAME, &host.listener), RW_OK);
        struct rollway_log *log =
            open_at(dir, (struct rollway_log_options){.shared = 1, .write_timeout_ms = -1});
        assert_int_equal(pthread_create(&thread, NULL, promise_and_die, &host), 0);
        assert_int_equal(rollway_log_append(log, &record, 1, &offset), cases[i].code);
        assert_int_equal(offset, cases[i].offset);
        assert_int_equal(rollway_log_end_offset(log), cases[i].end);
        assert_int_equal(pthread_join(thread, NULL), 0);
        assert_int_equal(rollway_log_close(log), ROLLWAY_OK);
    }
}

enum { THREADS = 4, ROUNDS = 10, APPENDS = 10 };

/* Each handle is closed while the others append, so the host changes often. */
static void *open_append_and_close(void *arg)
{
    const struct fixture *f = arg;
    const struct rollway_log_options o = {.size = sizeof(o),
                                          .shared = 1,
                                          .write_timeout_ms = -1,
                                          .durability = ROLLWAY_DURABLE_INTERVAL,
                                          .flush_interval_ms = 1,
                                          .retention_committed = 1};
    for (int round = 0; round < ROUNDS; round++) {
        struct rollway_log *log = NULL;
        int rc = rollway_log_open(f->dir, &o, &log);
        for (int i = 0; i < APPENDS && !rc; i++)
            rc = rollway_log_append(log, &record, 1, NULL);
        const int closed = rollway_log_close(log);
        RW_ASSERT(rc == ROLLWAY_OK && closed == ROLLWAY_OK);
    }
    return NULL;
}

static void a_host_that_closes_fails_no_append(void **state)
{
    pthread_t threads[THREADS];
    for (int i = 0; i < THREADS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, open_append_and_close, *state), 0);
    for (int i = 0; i < THREADS; i++)
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    struct rollway_log *log = open_with(*state, shared);
    assert_int_equal(count_from(log, 0), THREADS * ROUNDS * APPENDS);
    assert_int_equal(rollway_log_close(log), ROLLWAY_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(every_handle_appends_and_sees_the_others),
        T(each_writer_has_its_own_durability_and_limits),
        T(a_ready_batch_is_checked_and_stored_once),
        T(shared_and_unshared_writers_exclude_each_other),
        T(deleting_the_lock_or_the_socket_admits_no_second_writer),
        T(a_long_path_has_a_private_socket),
        T(the_next_host_judges_a_promise),
        T(a_host_that_closes_fails_no_append),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
