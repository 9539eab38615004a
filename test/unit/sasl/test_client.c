/* The client's messages, from its settings. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include "sasl/client.h"

static const char *get_setting(const struct rw_settings *settings, const char *key)
{
    (void)settings;
    if (strcmp(key, "sasl.oauthbearer.extensions") == 0)
        return "pool=p-1, zone=a=b";
    return strcmp(key, "sasl.oauthbearer.token.endpoint.url") == 0 ? "file:/token" : NULL;
}

static void oauth_sends_extensions(void **state)
{
    const char *entry = "a.OAuthBearerLoginModule required scope=s extension_logicalCluster='c-1';";
    const struct rw_settings settings = {get_setting};
    struct rw_arena arena = {0};
    struct rw_jaas *jaas;
    struct rw_sasl_login login;
    struct rw_sasl_client client = {.login = &login};
    struct rw_buf out = {0};
    (void)state;
    assert_int_equal(rw_jaas_parse(rw_str(entry), &arena, &jaas, NULL), RW_OK);
    assert_int_equal(rw_sasl_login_read(RW_SASL_OAUTHBEARER, jaas, &settings, &login, NULL), RW_OK);
    rw_buf_printf(&client.token, "T");
    assert_int_equal(rw_sasl_client_step(&client, (struct rw_slice){0}, &out, NULL), RW_OK);
    assert_string_equal(rw_buf_cstr(&out),
                        "n,,\1auth=Bearer T\1logicalCluster=c-1\1pool=p-1\1zone=a=b\1\1");
    rw_buf_deinit(&out);
    rw_sasl_client_deinit(&client);
    rw_arena_deinit(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(oauth_sends_extensions)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
