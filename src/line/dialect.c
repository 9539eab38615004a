/* JSON with numbers that are not finite, and lines of klog and glog. */
#include "line/dialect.h"

#include "line/date.h"
#include "line/json.h"
#include "line/parse.h"

/* Its length; 0: there is none. */
static int32_t non_finite_at(struct rw_str text, int32_t at)
{
    static const char *const words[] = {"NaN", "Infinity", "-Infinity"};
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
        if (rw_line_has_form_at(text, at, words[i]))
            return (int32_t)strlen(words[i]);
    return 0;
}

/* False: there is nothing to quote, or no memory. */
static bool quote_non_finite(struct rw_str json, struct rw_arena *arena, struct rw_str *ret_json)
{
    char *out = rw_arena_alloc(arena, 2 * (size_t)json.n);
    int32_t n = 0;
    bool in_string = false;
    for (int32_t i = 0; out && i < json.n;) {
        int32_t word = in_string ? 0 : non_finite_at(json, i);
        if (word) {
            out[n] = out[n + word + 1] = '"';
            memcpy(out + n + 1, json.p + i, (size_t)word);
            n += word + 2;
            i += word;
            continue;
        }
        in_string ^= json.p[i] == '"';
        if (json.p[i] == '\\' && i + 1 < json.n)
            out[n++] = json.p[i++];
        out[n++] = json.p[i++];
    }
    if (n <= json.n)
        return false;
    *ret_json = (struct rw_str){out, n};
    return true;
}

int rw_line_parse_loose_json(struct rw_str line, struct rw_line_record *r)
{
    size_t before = r->n;
    int rc = rw_line_json_object(line, r, NULL);
    if (rc != RW_E_INVAL || !r->dialects || !quote_non_finite(line, &r->arena, &line))
        return rc;
    r->n = before;
    return rw_line_json_object(line, r, NULL);
}

/* `day` is "1123 06:32:30.123456". The year 0000 is an unknown one (date.h). */
static int add_klog_time(struct rw_line_record *r, const char *year, const char *day)
{
    static const char form[] = "0000-00-00 00:00:00.000000";
    char *time = rw_arena_alloc(&r->arena, sizeof(form));
    if (!time)
        return RW_E_TOO_BIG;
    memcpy(time, form, sizeof(form));
    memcpy(time, year, 4);
    memcpy(time + 5, day, 2);
    memcpy(time + 8, day + 2, sizeof(form) - 9);
    return rw_line_record_add(r, RW_STR_LIT("time"), RW_LINE_STRING, rw_str(time));
}

int rw_line_parse_klog(struct rw_str line, struct rw_line_record *r)
{
    bool has_year = rw_line_has_form_at(line, 1, "99999999");
    int32_t day = has_year ? 5 : 1;
    if (!rw_line_has_form_at(line, day, "9999 99:99:99.999999 ") || !memchr("IWEF", line.p[0], 4))
        return RW_E_INVAL;
    int rc = rw_line_record_add(r, RW_STR_LIT("level"), RW_LINE_STRING, (struct rw_str){line.p, 1});
    if (!rc)
        rc = add_klog_time(r, has_year ? line.p + 1 : "0000", line.p + day);
    return rc ? rc : rw_line_parse_logfmt(line, RW_LINE_LOGFMT_SENTENCE, r, NULL);
}
