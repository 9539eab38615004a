/*
 * Any words are a query, so one in the language of another system mostly parses, as text that no
 * line has. It stays valid, since people paste text such as origin~1 or a statement of SQL, and
 * gets advice beside an empty answer; beside any, where matches do not show that it was understood.
 */
#include "search/advice.h"

#include "base/assert.h"
#include "search/language/parser.h"

#define WORD "[a-z0-9_]"

/* Patterns as in a shell, for the query in lower case, between blanks, and with empty quotes. */
struct sign {
    const char *patterns[8], *advice, *unless;
};

#define CLOUDWATCH                                                                                 \
    "CloudWatch syntax is not supported: write status:500 (error OR warn) | fields _time, _msg"
#define STREAMS "for streams, write {app=\"web\"} or app:in(web, api)"
#define FUZZY   "there is no fuzzy search: write time* or ~\"time.?out\"; put text in quotes"

/* Where these do not parse, the advice says more than the parser's error. */
static const struct sign other_languages[] = {
    {{" fields @*|*", " fields @*, @*", " {$.*[=<>]*} *", " { $.*[=<>]*} *",
      " \\?[a-z\"]* \\?[a-z\"]*"},
     .advice = CLOUDWATCH},
    {{"*[ (]rate({*=*}*\\[[0-9$]*", "*bytes_rate({*=*}*\\[[0-9$]*", "*_over_time({*=*}*\\[[0-9$]*"},
     .advice = "this is LogQL: send it to /loki/api/v1, or write app:=web | count by _time:5m"},
    {{" {" WORD "* in (\"*)*} *", " {" WORD "* not_in (\"*)*} *"}, .advice = STREAMS},
    {.advice = NULL}};

/* Matches do not show that these were read as they were meant, least of all behind OR or NOT. */
static const struct sign ambiguous[] = {
    {{"*[ (]select * from *"},
     .advice = "SQL is not supported: write status:>=500 topic:web | count by host"},
    {{"* is null[ )|;]*", "* is not null[ )|;]*", "*[ (!-]exists(*", "*[ (!-]isnull(*",
      "*[ (!-]isnotnull(*", "*[ (!-]isempty(*", "*[ (!-]isnotempty(*"},
     .advice = "write user:* for a field that has a value, and user:\"\" for one that has none; "
               "put text in quotes"},
    {{"* or *" WORD "~[ )0-9]*", "*" WORD "~ or *", "*" WORD "~[)0-9]* or *",
      "*[ (]not *" WORD "~[ )0-9]*", "*[ (][-!]*" WORD "~[ )0-9]*"},
     .advice = FUZZY},
    {.advice = NULL}};

static const struct sign doubted[] = {
    {{"*" WORD " in ([0-9\"']*", "*" WORD " in \\[[0-9\"']*", "*" WORD " in (" WORD "*,*) *",
      "*[ !]in~ (*"},
     .advice = "for a list, write status:in(404, 500)"},
    {{"*" WORD " like [\"'/]*", "*" WORD " contains [\"']*", "*" WORD " has [\"']*",
      "*" WORD " startswith [\"']*", "*" WORD " matches [\"'/]*"},
     .advice = "for a part of a field, write msg:*time*, msg:\"timed out\" or msg:~\"regex\""},
    {{"*" WORD " between [0-9(]*", "*[0-9]..[0-9]*", "*[:=][1-5]xx *"},
     .advice = "for a range, write status:[400, 499]"},
    {{"* sourcetype=*", "* earliest=*", "* latest=*", " search *=*"},
     .advice = "Splunk syntax is not supported: write topic:web status:500 _time:15m"},
    {{" index=*"}, .advice = "for Splunk's index, write topic:web; for a field, index:=web", "*:*"},
    {{" fields @*", " filter *[=(]*", " stats *(*", "* {$.*", "* { $.*", " \\?[a-z]*"},
     .advice = CLOUDWATCH},
    {{"*| where *==*"},
     .advice = "Kusto is not supported: begin with topic:NAME or *, as in topic:web status:500"},
    {{"*[ (-]@[a-z][a-z][a-z.]*:*"},
     .advice = "a field has no @ unless the line writes one: write http.status_code:500",
     "*@timestamp:*"},
    {{" {\"\":*{*"},
     .advice = "Elasticsearch's JSON is not supported: write status:500 msg:timeout"},
    {{"*" WORD ".keyword:*"}, .advice = "for a whole value, leave out .keyword: write app:=web"},
    {{"*:{ [a-z]*:*"}, .advice = "for a member of an object or array, write user.name:bob"},
    {{"* _stream_id:*", "* {} *"}, .advice = STREAMS},
    {{"* \\*:[a-z\"]*"}, .advice = "a word without a field name is searched for in all fields"},
    {{"*[ (]+[a-z\"(]*"},
     .advice = "+ is not needed: filters are combined with AND unless you write OR"},
    {{"*" WORD "~[ )0-9]*"}, .advice = FUZZY},
    {{"*" WORD "~[a-z_\"'`/^]*"},
     .advice = "for a part of a field, write msg:*time* or msg:~\"regex\", with the colon"},
    {{"*[ :]/*[[+^$\\\\]*/ *", "*:/*[.?]*/ *"},
     .advice = "a regular expression is written ~\"a.+b\" or path:~\"^/api\""},
    {.advice = NULL}};

/* Takes one character, "\c" or "[a-z_]" off the pattern. A backslash in brackets is itself. */
static bool takes(const char **pattern, char c)
{
    const char *p = *pattern;
    bool is_among = false;
    if (*p != '[') {
        p += *p == '\\';
        *pattern = p + 1;
        return *p == c;
    }
    for (p++; *p != ']'; p++) {
        const char first = *p;
        p += p[1] == '-' && p[2] != ']' ? 2 : 0;
        is_among |= c >= first && c <= *p;
    }
    *pattern = p + 1;
    return is_among;
}

/* After a mismatch, the last star takes one character more. */
static bool fits(const char *text, const char *pattern)
{
    const char *star = NULL, *taken = NULL;
    while (*text) {
        if (*pattern == '*') {
            star = ++pattern;
            taken = text;
        } else if (*pattern && takes(&pattern, *text)) {
            text++;
        } else if (star) {
            pattern = star;
            text = ++taken;
        } else {
            return false;
        }
    }
    return pattern[strspn(pattern, "*")] == 0;
}

/* `out` has room for three bytes more than the query. */
static void outline(struct rw_str query, char *out)
{
    char quote = 0;
    *out++ = ' ';
    for (int32_t i = 0; i < query.n; i++) {
        const char c = query.p[i];
        if (quote && c != quote) {
            i += quote == '"' && c == '\\';
            continue;
        }
        if (quote)
            quote = 0;
        else if (rw_text_is_among(c, "\"'`") && !rw_text_is_word(out[-1]))
            quote = c;
        if ((uint8_t)c > ' ')
            *out++ = rw_text_lower(c);
        else if (out[-1] != ' ')
            *out++ = ' ';
    }
    memcpy(out, " ", 2);
}

/* In LogQL and LogsQL, "\\d" is a digit. */
static bool doubles_backslashes(struct rw_str query)
{
    const char *regex = memmem(query.p, (size_t)query.n, "~\"", 2), *end = query.p + query.n;
    for (const char *p = regex ? regex + 2 : end; end - p > 2 && *p != '"'; p += 1 + (*p == '\\'))
        if (p[0] == '\\' && p[1] == '\\' && rw_text_is_among(p[2], "dwsb.[(|"))
            return true;
    return false;
}

static const char *advice_among(const struct sign *signs, struct rw_str query)
{
    char text[RW_QUERY_TEXT_MAX + 3];
    RW_ASSERT(query.n <= RW_QUERY_TEXT_MAX);
    outline(query, text);
    for (const struct sign *sign = signs; sign->advice; sign++)
        for (const char *const *pattern = sign->patterns; *pattern; pattern++)
            if (fits(text, *pattern) && (!sign->unless || !fits(text, sign->unless)))
                return sign->advice;
    return NULL;
}

const char *rw_parser_other_language(struct rw_str query)
{
    return advice_among(other_languages, query);
}

const char *rw_query_advice_beside(const struct rw_query *q, bool has_matches)
{
    const struct rw_str query = q->origin.text;
    if (q->origin.kind != RW_ORIGIN_OWN || q->limit == 0 || query.n <= 0 ||
        query.n > RW_QUERY_TEXT_MAX)
        return NULL;
    const char *advice = rw_parser_other_language(query);
    if (!advice)
        advice = advice_among(ambiguous, query);
    if (advice || has_matches)
        return advice;
    if (doubles_backslashes(query))
        return "in a regular expression one backslash is enough, as in ~\"\\d+\"; for a backslash "
               "itself, use `backticks`";
    return advice_among(doubted, query);
}

const char *rw_query_advice(const struct rw_query *q)
{
    return rw_query_advice_beside(q, false);
}
