/* What is masked in a text. In these examples, «this» becomes stars. */
#include "unit.h"

#include "base/assert.h"
#include "base/mem.h"

#define FIELDS "password, api_key,*secret*,пароль"

static void becomes(struct unit *u, const char *text, const char *wanted)
{
    struct rw_buf out = {0}, again = {0};
    struct rw_str got = rw_str(text);
    const int rc = rw_mask_text(&u->masker, &got, &out);
    assert_string_equal(got.p == text ? text : rw_buf_cstr(&out), wanted);
    assert_int_equal(rc, strcmp(text, wanted) != 0);
    assert_int_equal(rw_mask_text(&u->masker, &got, &again), 0);
    rw_buf_deinit(&out);
    rw_buf_deinit(&again);
}

static void masks(struct unit *u, const char *example)
{
    struct rw_buf text = {0}, wanted = {0};
    bool is_inside = false;
    for (const char *p = example; *p; p++) {
        if (!strncmp(p, "«", 2) || !strncmp(p, "»", 2)) {
            is_inside = !is_inside;
            rw_buf_add_str(&wanted, is_inside ? "***" : "");
            p++;
            continue;
        }
        rw_buf_add(&text, p, 1);
        rw_buf_add(&wanted, p, !is_inside);
    }
    becomes(u, rw_buf_cstr(&text), rw_buf_cstr(&wanted));
    rw_buf_deinit(&text);
    rw_buf_deinit(&wanted);
}

static void test_forms_of_json(void **state)
{
    struct unit u;
    (void)state;
    unit_begin(&u, FIELDS, "");
    masks(&u, "{\"a\":1,\"password\":\"«s»\",\"b\":2}");
    masks(&u, "{\"a\":{\"b\":[{\"PassWord\" : \"«s \\\"x\\\" \\\\»\"}]},\"c\":3}");
    becomes(&u, "{\"password\":123,\"n\":1}", "{\"password\":\"***\",\"n\":1}");
    becomes(&u, "{\"password\": {\"a\":\"}\",\"b\":[1]}, \"n\":1}",
            "{\"password\": \"***\", \"n\":1}");
    becomes(&u, "{\"log\":\"{\\\"password\\\":[1,2],\\\"n\\\":1}\\n\"}",
            "{\"log\":\"{\\\"password\\\":\\\"***\\\",\\\"n\\\":1}\\n\"}");
    masks(&u, "{\"a\":\"{\\\"b\\\":\\\"{\\\\\\\"password\\\\\\\":\\\\\\\"«s»\\\\\\\","
              "\\\\\\\"n\\\\\\\":1}\\\"}\"}");
    masks(&u, "{\"pass\\u0077ord\":\"«s»\"}");
    masks(&u, "{\"a\":\"{\\u0022password\\u0022:\\u0022«s»\\u0022}\"}");
    masks(&u, "{\n  \"password\":\n    \"«s»\",\n  \"n\": 1\n}");
    masks(&u, "{\"n\":1,\"password\":\"«cut off»");
    masks(&u, "d\",\"password\":\"«s»\"}");
    masks(&u, "{\\\"password\\\":\\\"«a b»\\\",\\\"n\\\":1}");
    masks(&u, "msg=\"{\"password\":\"«s»\"}\" n=1");
    masks(&u, "{\"env\":[{\"name\":\"DB_PASSWORD\",\"value\":\"«s»\"},{\"name\":\"A\",\"value\":"
              "\"b\"}]}");
    masks(&u, "{\"msg\":\"login password=«s»\",\"n\":1}");
    masks(&u, "{\"url\":\"/a?password=«s%20t%26u»\",\"n\":1}");
    masks(&u, "{\"msg\":\"enter password:\",\"n\":1}");
    masks(&u, "{\"msg\":\"wrong password\",\"password\":\"\"}");
    becomes(&u, "{\"MESSAGE\":[112,97,115,115,119,111,114,100,61,255,115],\"n\":1}",
            "{\"MESSAGE\":[112,97,115,115,119,111,114,100,61,42,42,42],\"n\":1}");
    unit_end(&u);
}

static void test_other_forms(void **state)
{
    struct unit u;
    (void)state;
    unit_begin(&u, FIELDS, "");
    masks(&u, "a=1 password=«s» b=2");
    masks(&u, "password=\"«a \\\" b»\" b=2");
    masks(&u, "password= b=2");
    masks(&u, "password=«a api_key: b c=d»");
    masks(&u, "password = «s» b=2");
    masks(&u, "password=«Basic dXNlcg==» b=2");
    masks(&u, "msg=\"tried password=«s»\" n=1");
    masks(&u, "Password: «a b, c: d»\nHost: h");
    masks(&u, "User(password='«it's»', n=1)");
    masks(&u, "{'password': b'«s»'}");
    masks(&u, "User[password=«a, b», n=1] left");
    masks(&u, "User(password=«s») left");
    masks(&u, "User { password: \"«s»\" }");
    masks(&u, "{Name:bob Password:«a b» Age:3}");
    masks(&u, "{:password=>\"«s»\"}");
    masks(&u, "[password] => «s»");
    masks(&u, "GET /?a=1&password=«s»&b=2 HTTP/1.1");
    masks(&u, "user%5Bpassword%5D=«s»");
    masks(&u, "/?next=%2F%3Fpassword%3D«s»%26a%3D1");
    masks(&u, "/?pass%77ord=«s»");
    masks(&u, "mysql --password «s» -h x");
    masks(&u, "['--password', '«s»']");
    masks(&u, "run --password --verbose");
    masks(&u, "<a><Password>«s</b>»</Password></a>");
    masks(&u, "<w:Password t=\"1\">«s»</w:Password>");
    masks(&u, "<password/>a");
    masks(&u, "a:\n  password: «|\n    s\n    t»\n  n: 1");
    masks(&u, "- name: password\n  value: «s»\n- name: b");
    masks(&u, "\033[3mpassword\033[0m\033[2m=\033[0m«s» n=1");
    masks(&u, "{\"log\":\"\\u001b[1mpassword\\u001b[0m=«s»\\n\"}");
    masks(&u, "\"{\\x22password\\x22:\\x22«s»\\x22}\"");
    masks(&u, "caf\351 password=«gehe\374m» n=1");
    unit_end(&u);
}

static void test_a_name_beside_its_value(void **state)
{
    struct unit u;
    (void)state;
    unit_begin(&u, FIELDS, "");
    masks(&u, "{\"value\":\"«s»\",\"name\":\"DB_PASSWORD\"}");
    masks(&u, "{\"name\":\"password\",\"type\":\"text\",\"value\":\"«s»\"}");
    masks(&u, "[{\"value\":\"a\"},{\"value\":\"«}\\\" it's\\\\»\",\"o\":{\"value\":1},\n"
              "\"name\":\"/db/password\"},{\"value\":\"b\"}]");
    masks(&u, "{\"Key\":\"password\",\"o\":{\"value\":1},\"t\":\"value: }\",\"Value\":\"«s»\"}");
    masks(&u, "[{\"value\":\"a\"},{\"name\":\"password\"},{\"value\":\"b\"}]");
    masks(&u, "{\"value\":\"a\",\"msg\":\"wrong password\"}");
    masks(&u, "{\"log\":\"{\\\"value\\\":\\\"«s»\\\",\\\"name\\\":\\\"password\\\"}\"}");
    becomes(&u, "{\"value\":12,\"name\":\"password\"}",
            "{\"value\":\"***\",\"name\":\"password\"}");
    masks(&u, "{\"name\":\"password\",\"hasValue\":true,\"value\":\"«s»\"}");
    masks(&u, "{'value': '«s»', 'name': 'password'}");
    masks(&u, "value=«s» type=text name=password");
    masks(&u, "name=password type=text value=«s» n=1");
    masks(&u, "- value: a\n- value: «s»\n  type: t\n  name: password\n- value: b");
    masks(&u, "- name: password\n  type: t\n  value: «s»\n- name: b");
    masks(&u, "- value: a\n- name: password\n- value: b");
    masks(&u, "[('password', '«s»'), (b'api_key', b'«t»'), ('a', 'b')]");
    masks(&u, "[\"password\",\"«Basic s»\"]");
    masks(&u, "[\"password\",\"user\",\"host\"]");
    masks(&u, "<property name=\"password\">«s»</property><a>b</a>");
    masks(&u, "<input value=\"«s»\" name=\"password\"/>");
    masks(&u, "<input name=\"password\"><p>a</p>");
    masks(&u, "<name>db.password</name> <value>«s»</value>");
    unit_end(&u);
}

static void test_a_string_behind_its_name(void **state)
{
    struct unit u;
    (void)state;
    unit_begin(&u, "password,identified_by", "");
    masks(&u, "ALTER USER shop WITH PASSWORD '«a b»' VALID UNTIL 'infinity';");
    masks(&u, "PASSWORD\n\t'«a'' b''»';");
    masks(&u, "PASSWORD E'«a\\' b»';");
    masks(&u, "PASSWORD $$«a'b»$$; PASSWORD $x$«a$$b»$x$; PASSWORD $1");
    masks(&u, "PASSWORD '«cut off»");
    masks(&u, "PASSWORD $$«cut off»");
    masks(&u, "PASSWORD '' LOGIN");
    masks(&u, "CREATE USER 'a'@'h' IDENTIFIED BY '«s»';");
    masks(&u, "Map(password -> «a b-c», user -> shop)");
    masks(&u, "Map(\"password\" -> \"«s»\") $this->password->check() failed");
    masks(&u, "password -> «a b»");
    masks(&u, "user.setPassword(\"«s»\");");
    masks(&u, "{\"msg\":\"bad password \\\"«s»\\\"\",\"n\":1}");
    masks(&u, "{\"msg\":\"enter password \",\"n\":\"a\"}");
    masks(&u, "200 1 \"https://shop/password\" \"curl\"");
    masks(&u, "password authentication failed for user \"shop\"");
    masks(&u, "[password] 'a', password.go 'b'");
    unit_end(&u);
}

static void test_a_value_with_pairs(void **state)
{
    struct unit u;
    (void)state;
    unit_begin(&u, "cookie", "");
    masks(&u, "{host=shop, cookie=«a=1; b=2; c=3», accept=text}");
    masks(&u, "{cookie=«a=; b=2»} left");
    masks(&u, "cookie=«a=1; b=2» n=1");
    masks(&u, "cookie=«a»; n=1");
    unit_end(&u);
}

static void test_names(void **state)
{
    struct unit u;
    (void)state;
    unit_begin(&u, FIELDS, "");
    masks(&u, "db_password=«s»");
    masks(&u, "DB-PASSWORD=«s»");
    masks(&u, "userPassword=«s»");
    masks(&u, "DBPassword=«s»");
    masks(&u, "a.password.old=«s»");
    masks(&u, "password2=«s»");
    masks(&u, "apiKey=«s»");
    masks(&u, "X-Api-Key: «s»");
    masks(&u, "APIKEY=«s»");
    masks(&u, "PGSECRETS_FILE=«s»");
    masks(&u, "ПАРОЛЬ=«s»");
    masks(&u, "passwords=3 password_length=8 nopassword=1");
    masks(&u, "at password.go:12 failed");
    masks(&u, "Password::check failed");
    masks(&u, "the password is wrong");
    unit_end(&u);
}

static void test_patterns(void **state)
{
    struct unit u;
    (void)state;
    unit_begin(&u, "",
               "[\\w.+-]+@[\\w-]+\\.[\\w-.]+\015\ntoken=\\S+\015\n\015\n\\b(?:\\d[ "
               "-]?){15}\\d\\b\015\nBearer "
               "\\K\\S+\015\n^\\d{4}$\015\n\"code\":\"\\K\\w+\015\n(?s)BEGIN.*?END\015\nMüller");
    masks(&u, "to «bob@example.org» failed");
    masks(&u, "{\"msg\":\"«token=abc»\",\"n\":1}");
    masks(&u, "{\"log\":\"{\\\"msg\\\":\\\"«token=abc»\\\",\\\"n\\\":1}\\n\"}");
    masks(&u, "msg=\"«token=abc»\" n=1");
    masks(&u, "{\"to\":\"«bob\\u0040example.org»\"}");
    masks(&u, "/?to=«bob%40example.org»&n=1");
    masks(&u, "{\"msg\":\"a\\n«bob@example.org»\"}");
    masks(&u, "{\"«bob@example.org»\":1}");
    becomes(&u, "{\"card\":4111111111111111,\"n\":[4111111111111111]}",
            "{\"card\":\"***\",\"n\":[\"***\"]}");
    masks(&u, "card «4111 1111 1111 1111».");
    masks(&u, "{\"h\":\"Bearer «a\\/b»\",\"n\":1}");
    masks(&u, "{\"pin\":\"«1234»\",\"n\":\"12345\"}");
    masks(&u, "«1234»");
    masks(&u, "{\"code\":\"«x1»\"}");
    masks(&u, "{\"log\":\"{\\\"code\\\":\\\"«x1»\\\"}\"}");
    masks(&u, "\033[1m«bob\033[0m@example.org»");
    masks(&u, "«token=gehe\374m» a");
    masks(&u, "{\"k\":\"«BEGIN\\nab\\nEND»\"}");
    masks(&u, "«Müller» Muller");
    masks(&u, "«M\374ller»");
    unit_end(&u);
}

static void test_fields_known_by_their_place(void **state)
{
    struct unit u;
    (void)state;
    unit_begin(&u, "ip,user", "");
    masks(&u, "«10.0.0.1» - «bob» [23/Nov/2026:06:32:30 +0000] \"GET / HTTP/1.1\" 200 1");
    masks(&u, "{\"log\":\"«10.0.0.1» - «bob» [23/Nov/2026:06:32:30 +0000] \\\"GET / HTTP/1.1\\\" "
              "200 1\\n\"}");
    masks(&u, "2026-11-23T06:32:30.1Z stdout F «10.0.0.1» - «bob» [23/Nov/2026:06:32:30 +0000] "
              "\"GET / HTTP/1.1\" 200 1");
    masks(&u, "Nov 23 06:32:30 web1 nginx: «10.0.0.1» - «bob» [23/Nov/2026:06:32:30 +0000] \"GET / "
              "HTTP/1.1\" 200 1");
    masks(&u, "from 10.0.0.1 client_ip=«10.0.0.1»");
    unit_end(&u);
}

static int mask_repeated(struct unit *u, const char *piece, int times, const char *end)
{
    struct rw_buf text = {0}, out = {0};
    for (int i = 0; i < times; i++)
        rw_buf_add_str(&text, piece);
    rw_buf_add_str(&text, end);
    const int rc =
        rw_mask_text(&u->masker, &(struct rw_str){rw_buf_cstr(&text), (int32_t)text.n}, &out);
    rw_buf_deinit(&text);
    rw_buf_deinit(&out);
    return rc;
}

static void test_work_is_bounded(void **state)
{
    struct unit u;
    (void)state;
    unit_begin(&u, "password", "(a|aa)+!$\n[\\w.]+@\\w+\\.org\nBEGIN(?:.|\\n)*?END");
    assert_int_equal(mask_repeated(&u, "x", 200000, " bob@example.org"), 1);
    assert_int_equal(mask_repeated(&u, "x", 200000, "@example.com @b.org"), 0);
    assert_int_equal(mask_repeated(&u, "password=s n=1 ", 20000, ""), 1);
    assert_int_equal(mask_repeated(&u, "{\"value\":1,\"name\":\"password\"},", 20000, ""), 1);
    assert_int_equal(mask_repeated(&u, "name=password ", 20000, ""), RW_E_RECORD);
    assert_int_equal(mask_repeated(&u, "BEGIN xyz\n", 10000, "END"), 1);
    assert_int_equal(mask_repeated(&u, "a", 100, "!?"), RW_E_RECORD);
    assert_non_null(strstr(u.masker.why, "takes too long"));
    masks(&u, "the next line has its own credit: «bob@example.org»");
    assert_int_equal(mask_repeated(&u, "%25", 1, "2525252525252525252525252525252525252525"),
                     RW_E_RECORD);
    unit_end(&u);
}

/* Strings far from any clue are passed over, so each form is tried at every distance from one. */
static void test_a_secret_before_or_behind_another(void **state)
{
    static const char *const members[] = {"\"password\":\"«a»\"",
                                          "\"m\":\"password=«a»\"",
                                          "\"m\":\"{\\\"api_key\\\":\\\"«a»\\\"}\"",
                                          "\"pass\\u0077ord\":\"«a»\"",
                                          "\"url\":\"/?pass%77ord=«a»\"",
                                          "\"to\":\"«b@c.de»\""};
    struct rw_buf line = {0};
    struct unit u;
    (void)state;
    unit_begin(&u, FIELDS, "\\w@\\S+");
    for (int distance = 0; distance < 70; distance++) {
        for (size_t i = 0; i < RW_COUNT(members) * RW_COUNT(members); i++) {
            rw_buf_clear(&line);
            rw_buf_printf(&line, "{\"a\":\"b\",%s,\"c\":\"%*s\",%s,\"d\":\"e\"}",
                          members[i / RW_COUNT(members)], distance, "",
                          members[i % RW_COUNT(members)]);
            masks(&u, rw_buf_cstr(&line));
        }
        rw_buf_clear(&line);
        rw_buf_printf(&line, "{\"password\":\"a\",\"c\":\"%*s\",\"MESSAGE\"\n:[98,64,99]}",
                      distance, "");
        struct rw_buf out = {0};
        struct rw_str text = rw_str(rw_buf_cstr(&line));
        assert_int_equal(rw_mask_text(&u.masker, &text, &out), 1);
        assert_non_null(strstr(rw_buf_cstr(&out), "[42,42,42]"));
        rw_buf_deinit(&out);
    }
    /* The regular expression folds a long s, which no clue has. */
    masks(&u, "{\"api_key\":\"«a»\",\"paſsword\":\"«b»\"}");
    rw_buf_deinit(&line);
    unit_end(&u);
}

static void refused(const char *fields, const char *patterns, const char *words)
{
    struct rw_err err;
    assert_int_equal(rw_masks_check(rw_str(fields), rw_str(patterns), &err), RW_E_INVAL);
    if (!strstr(err.text, words))
        fail_msg("%s", err.text);
}

static void test_bad_settings(void **state)
{
    (void)state;
    refused("user.pin", "", "is a path");
    refused("a b", "", "only letters");
    refused("a,*", "", "is no name");
    refused("\xff", "", "UTF-8");
    refused("", "a\n(b", "pattern 2: missing closing parenthesis");
}

static void test_no_memory_lets_nothing_pass(void **state)
{
    const char *line = "{\"log\":\"\\u001b[1m/?pass%77ord=a to b@c.de\"}";
    (void)state;
    for (int rc = RW_E_NOMEM, n = 1; rc == RW_E_NOMEM; n++) {
        struct rw_masks *m = NULL;
        struct rw_masker k;
        struct rw_buf out = {0};
        struct rw_str text = rw_str(line);
        rw_mem_fail_at((uint64_t)n, 0);
        rc = rw_masks_new(rw_str("password"), rw_str("\\w@\\S+"), &m, NULL);
        rw_masker_init(&k, m, false);
        rc = rc ? rc : rw_mask_text(&k, &text, &out);
        rw_mem_fail_at(0, 0);
        if (rc != RW_E_NOMEM)
            assert_string_equal(rw_buf_cstr(&out),
                                "{\"log\":\"\\u001b[1m/?pass%77ord=*** to ***\"}");
        rw_masker_deinit(&k);
        rw_masks_release(m);
        rw_buf_deinit(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_forms_of_json),
        cmocka_unit_test(test_other_forms),
        cmocka_unit_test(test_a_name_beside_its_value),
        cmocka_unit_test(test_a_string_behind_its_name),
        cmocka_unit_test(test_a_value_with_pairs),
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_patterns),
        cmocka_unit_test(test_fields_known_by_their_place),
        cmocka_unit_test(test_work_is_bounded),
        cmocka_unit_test(test_a_secret_before_or_behind_another),
        cmocka_unit_test(test_bad_settings),
        cmocka_unit_test(test_no_memory_lets_nothing_pass),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
