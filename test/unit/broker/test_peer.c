/* A peer on a real loop, against a thread that plays the other side from a script. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <arpa/inet.h>
#include <pthread.h>
#include <semaphore.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "broker/peer/names.h"
#include "broker/peer/peer.h"
#include "os/loop.h"
#include "os/net.h"
#include "os/os.h"
#include "wire/api.h"
#include "wire/messages.h"

enum { CALLS = 3, LARGE = 6 << 20, PATIENCE_US = 60000000 };

enum script { ECHO, HANG_UP_AFTER_ONE, SAY_NOTHING, SPEAK_HTTP, ECHO_WHEN_TOLD, ECHO_SLOWLY };

static struct {
    enum script script;
    int listener;
    uint16_t port;
    pthread_t other_side;
    sem_t told;
    struct rw_broker broker;
    struct rw_shard shard;
    struct rw_peer *peer;
    struct rw_arena arena;
    struct rw_peer_request calls[CALLS];
    int ended, expected;
    bool free_in_done;
    uint8_t bytes[LARGE];
} t;

/* ---- the other side: SaslAuthenticate carries bytes both ways ---- */

static bool read_frame(int fd, struct rw_buf *frame)
{
    uint8_t size[4];
    if (recv(fd, size, 4, MSG_WAITALL) != 4)
        return false;
    const size_t n = rw_load_be32(size);
    rw_buf_clear(frame);
    return recv(fd, rw_buf_extend(frame, n), n, MSG_WAITALL) == (ssize_t)n;
}

static void echo(int fd, const struct rw_buf *frame)
{
    struct rw_request_header h;
    struct rw_sasl_authenticate_request in;
    struct rw_sasl_authenticate_response out;
    struct rw_reader r;
    struct rw_writer w;
    rw_reader_init(&r, frame->p, frame->n, NULL);
    if (rw_request_header_read(&r, &h) || rw_sasl_authenticate_request_read(&r, 2, &in))
        return;
    rw_sasl_authenticate_response_init(&out);
    out.auth_bytes = in.auth_bytes;
    rw_writer_init(&w);
    rw_write_i32(&w, 0);
    rw_response_header_write(&w, rw_api_find(h.api_key), 2, h.correlation_id);
    rw_sasl_authenticate_response_write(&w, 2, &out);
    rw_store_be32(w.buf.p, (uint32_t)w.buf.n - 4);
    send(fd, w.buf.p, 3, MSG_NOSIGNAL); /* a size in two pieces */
    size_t sent = 3;
    for (; t.script == ECHO_SLOWLY && sent < in.auth_bytes.n; sent += 10) {
        send(fd, w.buf.p + sent, 10, MSG_NOSIGNAL);
        usleep(100000);
    }
    send(fd, w.buf.p + sent, w.buf.n - sent - 1, MSG_NOSIGNAL);
    if (t.script == ECHO_WHEN_TOLD)
        sem_wait(&t.told);
    send(fd, w.buf.p + w.buf.n - 1, 1, MSG_NOSIGNAL);
    rw_writer_deinit(&w);
}

static void *play_other_side(void *arg)
{
    static const char http[] = "HTTP/1.1 400 Bad Request\r\n\r\n";
    struct rw_buf frame = {0};
    for (int fd; (fd = accept(t.listener, NULL, NULL)) >= 0; close(fd))
        for (int n = 0; read_frame(fd, &frame); n++) {
            if (t.script == SPEAK_HTTP)
                send(fd, http, sizeof(http) - 1, MSG_NOSIGNAL);
            else if (t.script == HANG_UP_AFTER_ONE && n > 0)
                shutdown(fd, SHUT_WR);
            else if (t.script != SAY_NOTHING)
                echo(fd, &frame);
        }
    rw_buf_deinit(&frame);
    return arg;
}

/* ---- this side ---- */

static void begin(enum script script, const char *host)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t n = sizeof(a);
    t.script = script;
    sem_init(&t.told, 0, 0);
    t.listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_true(t.listener >= 0);
    assert_int_equal(bind(t.listener, (struct sockaddr *)&a, n), 0);
    assert_int_equal(listen(t.listener, 4), 0);
    assert_int_equal(getsockname(t.listener, (struct sockaddr *)&a, &n), 0);
    assert_int_equal(pthread_create(&t.other_side, NULL, play_other_side, NULL), 0);
    t.port = ntohs(a.sin_port);
    t.broker.net = rw_os_net();
    t.broker.names = rw_names_new(rw_os_env(), t.broker.net);
    t.shard.broker = &t.broker;
    assert_int_equal(rw_os_loop_new(rw_os_env()->clock, &t.shard.loop), RW_OK);
    t.peer = rw_peer_new(&t.shard, "test");
    assert_non_null(t.peer);
    rw_peer_aim(t.peer, host, t.port);
    rw_arena_init(&t.arena, 0);
    for (size_t i = 0; i < LARGE; i++)
        t.bytes[i] = (uint8_t)(i % 251);
    memset(t.calls, 0, sizeof(t.calls));
    t.ended = 0;
    t.free_in_done = false;
}

static int end(void **state)
{
    (void)state;
    rw_peer_free(t.peer);
    rw_names_free(t.broker.names);
    rw_os_loop_free(t.shard.loop);
    rw_arena_deinit(&t.arena);
    shutdown(t.listener, SHUT_RDWR);
    pthread_join(t.other_side, NULL);
    return close(t.listener);
}

static void call_ended(struct rw_node_request *c)
{
    assert_ptr_equal(c, &t.calls[t.ended++]);
    if (t.free_in_done) {
        rw_peer_free(t.peer);
        t.peer = NULL;
    }
    if (t.ended == t.expected)
        rw_loop_stop(t.shard.loop);
}

static void call(int i, size_t n, int64_t timeout_us)
{
    const struct rw_sasl_authenticate_request request = {.auth_bytes = rw_slice(t.bytes, n)};
    struct rw_peer_request *c = &t.calls[i];
    const int ended = t.ended;
    c->base.api_key = RW_API_SASL_AUTHENTICATE;
    c->base.version = 2;
    c->base.body = &request;
    c->base.arena = &t.arena;
    c->base.timeout_us = timeout_us;
    c->base.done = call_ended;
    rw_peer_call(t.peer, c);
    c->base.body = NULL;
    assert_int_equal(t.ended, ended);
}

static void run_until_ended(int n)
{
    t.expected = n;
    rw_os_loop_run(t.shard.loop);
    assert_int_equal(t.ended, n);
}

static struct rw_slice assert_echoed(int i, size_t n)
{
    const struct rw_sasl_authenticate_response *response = t.calls[i].base.response;
    assert_int_equal(t.calls[i].base.code, RW_OK);
    assert_int_equal(response->auth_bytes.n, n);
    assert_true(memcmp(response->auth_bytes.p, t.bytes, n) == 0);
    return response->auth_bytes;
}

static void test_answers_of_any_size_keep_their_order(void **state)
{
    struct rw_buf frame = {0};
    (void)state;
    begin(ECHO, "localhost");
    t.calls[1].frame = &frame;
    call(0, 10, PATIENCE_US);
    call(1, LARGE, PATIENCE_US);
    call(2, 5000, PATIENCE_US);
    run_until_ended(3);
    assert_echoed(0, 10);
    assert_in_range(assert_echoed(1, LARGE).p, frame.p, frame.p + 32);
    assert_echoed(2, 5000);
    rw_buf_deinit(&frame);
}

static void test_a_lost_connection_fails_its_calls_and_is_made_again(void **state)
{
    (void)state;
    begin(HANG_UP_AFTER_ONE, "127.0.0.1");
    call(0, 1, PATIENCE_US);
    call(1, 2, PATIENCE_US);
    run_until_ended(2);
    assert_echoed(0, 1);
    assert_int_equal(t.calls[1].base.code, RW_E_CLOSED);
    call(2, 3, PATIENCE_US);
    run_until_ended(3);
    assert_echoed(2, 3);
}

static void test_one_time_out_fails_all_calls(void **state)
{
    (void)state;
    begin(SAY_NOTHING, "127.0.0.1");
    call(0, 1, PATIENCE_US);
    call(1, 1, 20000);
    run_until_ended(2);
    assert_int_equal(t.calls[0].base.code, RW_E_TIMEOUT);
    assert_int_equal(t.calls[1].base.code, RW_E_TIMEOUT);
}

static void test_an_independent_call_times_out_alone(void **state)
{
    (void)state;
    begin(ECHO_WHEN_TOLD, "127.0.0.1");
    t.calls[0].is_independent = true;
    call(0, 100, 50000);
    call(1, 200, PATIENCE_US);
    run_until_ended(1);
    assert_int_equal(t.calls[0].base.code, RW_E_TIMEOUT);
    rw_arena_reset(&t.arena); /* the rest of its answer must go elsewhere */
    for (int i = 0; i < CALLS; i++)
        sem_post(&t.told);
    run_until_ended(2);
    assert_echoed(1, 200);
    call(2, 300, PATIENCE_US);
    run_until_ended(3);
    assert_echoed(2, 300);
}

static void stop_loop(struct rw_node_request *c)
{
    (void)c;
    rw_loop_stop(t.shard.loop);
}

static void test_a_call_does_not_queue_behind_one_that_timed_out(void **state)
{
    const struct rw_sasl_authenticate_request request = {.auth_bytes = rw_slice(t.bytes, 1)};
    (void)state;
    begin(SAY_NOTHING, "127.0.0.1");
    t.calls[0].is_independent = true;
    call(0, 1, 20000);
    call(1, 1, PATIENCE_US);
    run_until_ended(1);
    struct rw_peer_request later = t.calls[0];
    later.base.body = &request;
    later.is_independent = false; /* its time-out ends all that share its connection */
    later.base.done = stop_loop;
    rw_peer_call(t.peer, &later);
    rw_os_loop_run(t.shard.loop);
    assert_int_equal(later.base.code, RW_E_TIMEOUT);
    rw_peer_reset(t.peer);
    run_until_ended(2);
    assert_int_equal(t.calls[1].base.code, RW_E_CLOSED);
}

static void test_nobody_listens(void **state)
{
    (void)state;
    begin(ECHO, "127.0.0.1");
    shutdown(t.listener, SHUT_RDWR);
    call(0, 1, PATIENCE_US);
    run_until_ended(1);
    assert_int_equal(t.calls[0].base.code, RW_E_REFUSED);
}

static void test_another_protocol_is_no_answer(void **state)
{
    (void)state;
    begin(SPEAK_HTTP, "127.0.0.1");
    call(0, 1, PATIENCE_US);
    run_until_ended(1);
    assert_int_equal(t.calls[0].base.code, RW_E_CORRUPT);
    assert_int_equal(t.arena.used, 0);
}

static void test_an_answer_is_bounded(void **state)
{
    (void)state;
    begin(ECHO, "127.0.0.1");
    t.calls[0].answer_bytes = 1000;
    call(0, 1000, PATIENCE_US);
    run_until_ended(1);
    assert_int_equal(t.calls[0].base.code, RW_E_TOO_BIG);
}

static void test_freed_inside_done_it_calls_nobody_else(void **state)
{
    (void)state;
    begin(ECHO, "127.0.0.1");
    t.free_in_done = true;
    call(0, 1, PATIENCE_US);
    call(1, 1, PATIENCE_US);
    rw_peer_reset(t.peer);
    run_until_ended(1);
    assert_int_equal(t.calls[0].base.code, RW_E_CLOSED);
}

/* ---- a resolver that answers when it is told to, and an address that drops all packets ---- */

static const uint8_t loopback[16] = {[10] = 0xff, 0xff, 127, 0, 0, 1},
                     nowhere[16] = {[10] = 0xff, 0xff, 127, 0, 0, 2},
                     silent[16] = {[10] = 0xff, 0xff, 127, 0, 0, 3};

static struct {
    struct rw_net net;
    struct rw_net_ops ops;
    struct rw_net_lookup answer;
    int code, lookups;
    struct rw_sock hole;
} far;

static int look_up(struct rw_net *net, const char *host, struct rw_lookup **ret_lookup)
{
    (void)host;
    far.lookups++;
    *ret_lookup = (struct rw_lookup *)net;
    return RW_OK;
}

static int lookup_result(const struct rw_lookup *l, const struct rw_net_lookup **ret_result)
{
    (void)l;
    *ret_result = &far.answer;
    return far.code;
}

static void lookup_free(struct rw_lookup *l)
{
    (void)l;
}

static int hole_attach(struct rw_sock *s, struct rw_loop *loop, void (*ready)(void *, unsigned),
                       void *arg)
{
    (void)s, (void)loop, (void)ready, (void)arg;
    return RW_OK;
}

static void hole_want(struct rw_sock *s, unsigned events)
{
    (void)s, (void)events;
}

static int64_t hole_silence_us(struct rw_sock *s)
{
    (void)s;
    return INT64_MAX;
}

static void hole_close(struct rw_sock *s)
{
    (void)s;
}

static int connect_far(struct rw_net *net, const uint8_t ip[16], uint16_t port,
                       struct rw_sock **ret_sock)
{
    static const struct rw_net_ops hole = {.attach = hole_attach,
                                           .want = hole_want,
                                           .silence_us = hole_silence_us,
                                           .close = hole_close};
    (void)net;
    far.hole.ops = &hole;
    *ret_sock = &far.hole;
    return memcmp(ip, silent, 16) ? rw_net_connect(rw_os_net(), ip, port, ret_sock) : RW_OK;
}

static void begin_far(void)
{
    begin(ECHO, "a-name");
    memset(&far, 0, sizeof(far));
    far.ops = (struct rw_net_ops){.look_up = look_up,
                                  .lookup_result = lookup_result,
                                  .lookup_free = lookup_free,
                                  .connect = connect_far};
    far.net.ops = &far.ops;
    memcpy(far.answer.ip[far.answer.n++], loopback, 16);
    rw_names_free(t.broker.names);
    t.broker.net = &far.net;
    t.broker.names = rw_names_new(rw_os_env(), &far.net);
}

static void test_a_lookup_outlives_the_call_that_began_it(void **state)
{
    (void)state;
    begin_far();
    far.code = RW_E_AGAIN;
    call(0, 1, 5000);
    run_until_ended(1);
    assert_int_equal(t.calls[0].base.code, RW_E_TIMEOUT);
    call(1, 1, 5000);
    run_until_ended(2);
    assert_int_equal(far.lookups, 1);
    far.code = RW_OK;
    call(2, 3, PATIENCE_US);
    run_until_ended(3);
    assert_echoed(2, 3);
}

static void stop_at_timer(struct rw_timer *timer)
{
    (void)timer;
    rw_loop_stop(t.shard.loop);
}

static void reconnect_with_resolver(int code)
{
    begin_far();
    call(0, 1, PATIENCE_US);
    run_until_ended(1);
    rw_peer_reset(t.peer);
    far.code = code;
    for (const int64_t was_us = rw_shard_now_us(&t.shard); rw_shard_now_us(&t.shard) == was_us;) {
        struct rw_timer moment = {.fire = stop_at_timer};
        rw_timer_start_in(t.shard.loop, &moment, 2000);
        rw_os_loop_run(t.shard.loop);
    }
    call(1, 2, PATIENCE_US);
    run_until_ended(2);
    assert_echoed(1, 2);
}

static void test_the_last_addresses_serve_while_the_resolver_fails(void **state)
{
    (void)state;
    reconnect_with_resolver(RW_E_DNS);
}

static void test_they_serve_until_a_slow_resolver_denies_them(void **state)
{
    (void)state;
    reconnect_with_resolver(RW_E_AGAIN);
    memcpy(far.answer.ip[0], nowhere, 16);
    far.code = RW_OK;
    call(2, 3, PATIENCE_US);
    run_until_ended(3);
    assert_int_equal(t.calls[2].base.code, RW_E_REFUSED);
}

static void test_a_silent_address_does_not_hide_the_next(void **state)
{
    (void)state;
    begin_far();
    memcpy(far.answer.ip[0], silent, 16);
    memcpy(far.answer.ip[far.answer.n++], nowhere, 16);
    memcpy(far.answer.ip[far.answer.n++], loopback, 16);
    call(0, 1, PATIENCE_US);
    run_until_ended(1);
    assert_echoed(0, 1);
}

static void test_a_call_waits_behind_a_response_that_is_still_arriving(void **state)
{
    (void)state;
    begin(ECHO_SLOWLY, "127.0.0.1");
    call(0, 250, PATIENCE_US);
    call(1, 1, 2000000);
    run_until_ended(2);
    assert_echoed(0, 250);
    assert_echoed(1, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_answers_of_any_size_keep_their_order, end),
        cmocka_unit_test_teardown(test_a_lost_connection_fails_its_calls_and_is_made_again, end),
        cmocka_unit_test_teardown(test_one_time_out_fails_all_calls, end),
        cmocka_unit_test_teardown(test_an_independent_call_times_out_alone, end),
        cmocka_unit_test_teardown(test_a_call_does_not_queue_behind_one_that_timed_out, end),
        cmocka_unit_test_teardown(test_nobody_listens, end),
        cmocka_unit_test_teardown(test_another_protocol_is_no_answer, end),
        cmocka_unit_test_teardown(test_an_answer_is_bounded, end),
        cmocka_unit_test_teardown(test_freed_inside_done_it_calls_nobody_else, end),
        cmocka_unit_test_teardown(test_a_lookup_outlives_the_call_that_began_it, end),
        cmocka_unit_test_teardown(test_the_last_addresses_serve_while_the_resolver_fails, end),
        cmocka_unit_test_teardown(test_they_serve_until_a_slow_resolver_denies_them, end),
        cmocka_unit_test_teardown(test_a_silent_address_does_not_hide_the_next, end),
        cmocka_unit_test_teardown(test_a_call_waits_behind_a_response_that_is_still_arriving, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
