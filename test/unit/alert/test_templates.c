/* The templates of alerts. The expected texts are what Prometheus documents for its functions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include "base/assert.h"
#include "logql/template/alerts.h"

static void expansions(void **state)
{
    static const struct {
        const char *source;
        double value;
        const char *text;
    } cases[] = {
        {"{{ $value }} {{ .Value }}", 0.25, "0.25 0.25"},
        {"{{ $value }} {{ humanize $value }}", INFINITY, "+Inf +Inf"},
        {"{{ $value | printf \"%.1f\" }}", 12, "12.0"},
        {"{{ humanize $value }} {{ humanize 0.00012 }} {{ humanize 0 }}", 1234567, "1.235M 120u 0"},
        {"{{ humanize1024 $value }} {{ humanize1024 0.5 }}", 1048576, "1Mi 0.5"},
        {"{{ humanizePercentage $value }}", 0.1234567, "12.35%"},
        {"{{ humanizeDuration $value }}", 90061, "1d 1h 1m 1s"},
        {"{{ humanizeDuration $value }} {{ humanizeDuration 0.1 }}", -60, "-1m 0s 100ms"},
        {"{{ humanizeTimestamp $value }}", 1435065584.5, "2015-06-23 13:19:44.5 +0000 UTC"},
        {"{{ humanizeTimestamp $value }}", 0, "1970-01-01 00:00:00 +0000 UTC"},
        {"{{ $labels.host | stripPort }} {{ $labels.host | stripDomain }}", 0, "a.b.c a:80"},
        {"{{ stripPort \"[::1]:80\" }} {{ stripDomain \"10.0.0.1:80\" }}", 0, "::1 10.0.0.1:80"},
        {"{{ reReplaceAll \"(.*):.*\" \"<$1>\" $labels.host }}", 0, "<a.b.c>"},
        {"{{ if match \"^a\" $labels.host }}y{{ end }}{{ if match \"z\" \"a\" }}n{{ end }}", 0,
         "y"},
        {"{{ range $k, $v := $labels }}{{ $k }}={{ $v }};{{ end }}", 0, "host=a.b.c:80;n={{ 1 }};"},
        {"{{ $labels }}|{{ $labels.none }}|{{ index $labels \"n\" }}", 0,
         "map[host:a.b.c:80 n:{{ 1 }}]||{{ 1 }}"},
        {"{{ externalURL }} {{ $externalURL }} {{ parseDuration \"1h\" }}", 0,
         "http://c http://c 3600"},
        {"{{ humanize $labels.host }}", 0,
         "<error expanding template: a humanize function needs a number>"},
        {"{{ range 3 }}x{{ end }}", 0,
         "<error expanding template: range needs a list, an object or the labels>"},
        {"  {{- toUpper \"after an error\" }}", 0, "AFTER AN ERROR"}};
    const struct rw_logql_selection selection = {.now_ms = 1};
    struct rw_alert_template t = {rw_logql_pipeline_new(&selection, NULL),
                                  RW_STR_LIT("{\"host\":\"a.b.c:80\",\"n\":\"{{ 1 }}\"}"), 0,
                                  "http://c"};
    (void)state;
    for (size_t i = 0; i < RW_COUNT(cases); i++) {
        t.value = cases[i].value;
        assert_null(rw_template_problem_for_alert(rw_str(cases[i].source)));
        const struct rw_str text = rw_template_expand_for_alert(&t, rw_str(cases[i].source));
        if (!rw_str_is(text, cases[i].text))
            fail_msg("%s gives %.*s", cases[i].source, text.n, text.p);
    }
    rw_logql_pipeline_free(t.pipeline);
}

static void each_kind_of_template_keeps_its_functions(void **state)
{
    (void)state;
    assert_non_null(rw_template_problem_for_alert(RW_STR_LIT("{{ query \"up\" }}")));
    assert_non_null(rw_logql_template_problem(RW_STR_LIT("{{ humanize 1 }}")));
}

static void costly_loops_add_up_and_spare_other_templates(void **state)
{
    const struct rw_str loop =
        RW_STR_LIT("{{$n := fromJson \"[0,1,2,3,4,5,6,7,8,9]\"}}{{range $n}}{{range $n}}"
                   "{{range $n}}{{range $n}}{{end}}{{end}}{{end}}{{end}}done");
    const struct rw_str small = RW_STR_LIT("{{range $k, $v := $labels}}{{$k}}={{$v}}{{end}}");
    const struct rw_logql_selection selection = {.now_ms = 1};
    const struct rw_alert_template t = {rw_logql_pipeline_new(&selection, NULL),
                                        RW_STR_LIT("{\"a\":\"b\"}"), 0, ""};
    int done = 0;
    (void)state;
    for (int i = 0; i < 100; i++)
        done += rw_str_is(rw_template_expand_for_alert(&t, loop), "done");
    assert_in_range(done, 1, 10);
    for (int i = 0; i < 30000; i++)
        assert_true(rw_str_is(rw_template_expand_for_alert(&t, small), "a=b"));
    rw_logql_pipeline_free(t.pipeline);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(expansions),
        cmocka_unit_test(costly_loops_add_up_and_spare_other_templates),
        cmocka_unit_test(each_kind_of_template_keeps_its_functions)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
