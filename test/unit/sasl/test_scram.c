/* SCRAM against the example of RFC 7677, and a client against servers that can not be trusted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include "base/assert.h"
#include "sasl/scram.h"

#define NONCE "rOprNGfwEbeRWgbNEkqO"
#define BOTH  NONCE "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
#define SALT  ",s=W22ZaJ0SNY7soEsUEjb6gQ=="

/* As after the example's first message. */
static struct rw_scram greeted_client(void)
{
    struct rw_scram s = {.mechanism = RW_SASL_SCRAM_256};
    rw_buf_add_str(&s.nonce, NONCE);
    rw_buf_add_str(&s.transcript, "n=user,r=" NONCE);
    return s;
}

static void test_example(void **state)
{
    (void)state;
    struct rw_scram s = greeted_client();
    struct rw_buf out = {0};
    assert_null(rw_scram_prove(&s, "pencil", rw_str("r=" BOTH SALT ",i=4096"), &out));
    assert_string_equal(rw_buf_cstr(&out),
                        "c=biws,r=" BOTH ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
    assert_null(
        rw_scram_check_server(&s, rw_str("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=")));
    assert_non_null(
        rw_scram_check_server(&s, rw_str("v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=")));
    assert_non_null(rw_scram_check_server(&s, rw_str("")));
    rw_buf_deinit(&out);
    rw_scram_deinit(&s);
}

static void test_bad_challenges_get_no_proof(void **state)
{
    (void)state;
    static const char *const bad[] = {"r=" BOTH SALT ",i=1",     "r=" BOTH SALT ",i=2000000000",
                                      "r=" NONCE SALT ",i=4096", "r=x" BOTH SALT ",i=4096",
                                      "r=" BOTH ",s=*,i=4096",   ""};
    for (size_t i = 0; i < RW_COUNT(bad); i++) {
        struct rw_scram s = greeted_client();
        struct rw_buf out = {0};
        assert_non_null(rw_scram_prove(&s, "pencil", rw_str(bad[i]), &out));
        assert_int_equal(out.n, 0);
        rw_scram_deinit(&s);
    }
}

static void test_names_travel_escaped(void **state)
{
    (void)state;
    static const uint8_t random[RW_SCRAM_RANDOM];
    static const char *const bad[] = {
        "n,,n=a=b,r=x", "p=tls-unique,,n=a,r=x", "n,a=b,n=a,r=x", "n,,n=,r=x",
        "n,,n=a,r=",    "n,,m=x,n=a,r=x",        "n,,n=a\n,r=x",  "n,,n=a,r=x,tokenauth=true"};
    struct rw_scram client = {.mechanism = RW_SASL_SCRAM_512}, server = client;
    struct rw_buf out = {0};
    rw_scram_hello(&client, "CN=a,O=b", random, &out);
    assert_null(rw_scram_read_hello(&server, rw_str(rw_buf_cstr(&out))));
    assert_string_equal(rw_buf_cstr(&server.user), "CN=a,O=b");
    for (size_t i = 0; i < RW_COUNT(bad); i++) {
        rw_scram_deinit(&server);
        assert_non_null(rw_scram_read_hello(&server, rw_str(bad[i])));
    }
    rw_buf_deinit(&out);
    rw_scram_deinit(&client);
    rw_scram_deinit(&server);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_example),
                                       cmocka_unit_test(test_bad_challenges_get_no_proof),
                                       cmocka_unit_test(test_names_travel_escaped)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
