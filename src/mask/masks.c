/* The names of fields become one regular expression, which finds them as the last words of a name.
 */
#include "mask/masks_private.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/trim.h"
#include "line/text.h"

#define BLANKS " \t\r\n"
/* A word begins behind anything but a letter, and as in userPassword and DBPassword. */
#define WORD_BEGINS "(?<![a-z](?![A-Z]))(?<![A-Z](?![A-Z][a-z]))"
#define NAME_ENDS   "[\\d_]{0,8}+(?![A-Za-z-])"

enum { NAME_BYTES_MAX = 100, FIELDS_MAX = 100, FIELDS_BYTES_MAX = 2000 };
enum { OPEN_START = 1, OPEN_END = 2, GROUPS = 4 };

/* Fields that the parsers of src/line/ know by their place. */
static const char *const columns[] = {"actions_executed",
                                      "app",
                                      "backend",
                                      "bytes",
                                      "connect_ms",
                                      "connection_time",
                                      "cookie",
                                      "destination",
                                      "domain_name",
                                      "elb",
                                      "error_reason",
                                      "frontend",
                                      "host",
                                      "incoming_tls_alert",
                                      "ip",
                                      "listener",
                                      "matched_rule_priority",
                                      "method",
                                      "msgid",
                                      "path",
                                      "pid",
                                      "port",
                                      "protocol",
                                      "query",
                                      "received_bytes",
                                      "redirect_url",
                                      "referer",
                                      "request",
                                      "server",
                                      "ssl_cipher",
                                      "status",
                                      "substatus",
                                      "target",
                                      "target_group_arn",
                                      "termination_state",
                                      "time_taken",
                                      "trace_id",
                                      "type",
                                      "user",
                                      "user_agent"};

static void add_clues(struct rw_masks *m, struct rw_str pattern, uint64_t tag)
{
    if (!rw_clues_of_pattern(pattern, tag, &m->sieve.clues))
        m->tags_of_all |= tag;
}

/* ---- patterns ---- */

/* Anchors, lookarounds, verbs, and repetitions that give nothing back. */
static bool may_see_edges(struct rw_str pattern)
{
    static const char *const signs[] = {"$",   "\\A", "\\z", "\\Z", "\\G", "(?=", "(?!", "(?<",
                                        "(?>", "(?(", "(*",  "++",  "*+",  "?+",  "}+"};
    for (size_t i = 0; i < RW_COUNT(signs); i++)
        if (memmem(pattern.p, (size_t)pattern.n, signs[i], strlen(signs[i])))
            return true;
    for (int32_t i = 0; i < pattern.n; i++)
        if (pattern.p[i] == '^' && (i == 0 || pattern.p[i - 1] != '['))
            return true;
    return false;
}

static int add_patterns(struct rw_masks *m, struct rw_str rest, struct rw_err *err)
{
    for (int n = 0; rest.n > 0;) {
        const struct rw_str line = rw_trim(rw_text_cut(&rest, '\n'), BLANKS);
        struct rw_err why;
        if (line.n == 0)
            continue;
        if (n == RW_MASK_PATTERNS_MAX)
            return rw_err_set(err, RW_E_INVAL, "there are too many patterns");
        if (rw_pattern_compile(&m->patterns[n], line, false, &why))
            return rw_err_set(err, why.code, "pattern %d: %.150s", n + 1, why.text);
        const uint64_t tag = UINT64_C(1) << n++;
        add_clues(m, line, tag);
        m->tags_at_edges |= may_see_edges(line) ? tag : 0;
    }
    return RW_OK;
}

/* ---- fields ---- */

static const char *name_problem(struct rw_str name)
{
    if (rw_trim(name, "_-").n == 0 || name.n > NAME_BYTES_MAX)
        return "is no name of 1 to 100 bytes";
    for (const char *p = name.p; p < name.p + name.n; p++) {
        if (*p == '.')
            return "is a path: a name counts at any depth, so give its first or its last part";
        if (!rw_text_is_word(*p) && *p != '-' && (uint8_t)*p < 0x80)
            return "may have only letters, digits, _ and -, and * at either end";
    }
    return NULL;
}

/* api_key and apiKey both stand for these, and for api-key, api.key and APIKEY. */
static void spell_name(struct rw_str name, struct rw_buf *out)
{
    rw_buf_add_str(out, "(?i)");
    for (const char *p = name.p; p < name.p + name.n; p++) {
        const bool is_joint = *p == '_' || *p == '-';
        if (is_joint || (p > name.p && p[-1] >= 'a' && p[-1] <= 'z' && *p >= 'A' && *p <= 'Z'))
            rw_buf_add_str(out, "[-_. ]?");
        if (!is_joint)
            rw_buf_add_u8(out, (uint8_t)*p);
    }
}

/* To the group of those that have a * at the same ends. */
static int add_name(struct rw_masks *m, struct rw_str listed, struct rw_buf groups[GROUPS],
                    struct rw_err *err)
{
    const struct rw_str name = rw_trim(listed, "*");
    const char *problem = name_problem(name);
    if (problem)
        return rw_err_set(err, RW_E_INVAL, "the field '%.*s' %s",
                          listed.n < NAME_BYTES_MAX ? listed.n : NAME_BYTES_MAX, listed.p, problem);
    struct rw_buf *all = &groups[(listed.p[0] == '*' ? OPEN_START : 0) |
                                 (listed.p[listed.n - 1] == '*' ? OPEN_END : 0)];
    rw_buf_add_str(all, all->n ? "|" : "");
    const size_t from = all->n;
    spell_name(rw_trim(name, "_-"), all);
    if (!all->failed)
        add_clues(m, (struct rw_str){(const char *)all->p + from, (int32_t)(all->n - from)},
                  RW_TAG_NAME);
    return RW_OK;
}

int rw_masks_have_name(const struct rw_masks *m, struct rw_pattern_runner *r, struct rw_str name)
{
    struct rw_str match;
    return m->names.fast ? rw_pattern_find(&m->names, r, name, 0, &match) : 0;
}

static int note_columns(struct rw_masks *m)
{
    struct rw_pattern_runner runner = {0};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < RW_COUNT(columns); i++)
        rc = rw_masks_have_name(m, &runner, rw_str(columns[i]));
    rw_pattern_runner_deinit(&runner);
    m->tags_of_all |= rc == 1 ? RW_TAG_COLUMNS : 0;
    return rc < 0 ? RW_E_NOMEM : RW_OK;
}

static int add_fields(struct rw_masks *m, struct rw_str rest, struct rw_err *err)
{
    struct rw_buf all = {0}, groups[GROUPS] = {{0}};
    int rc = RW_OK;
    while (!rc && rest.n > 0) {
        const struct rw_str listed = rw_trim(rw_text_cut(&rest, ','), BLANKS);
        if (listed.n > 0)
            rc = add_name(m, listed, groups, err);
    }
    for (int i = 0; i < GROUPS; i++) {
        if (groups[i].n > 0)
            rw_buf_printf(&all, "%s%s(?:%s)%s", all.n ? "|" : "", i & OPEN_START ? "" : WORD_BEGINS,
                          rw_buf_cstr(&groups[i]), i & OPEN_END ? "[\\w-]*+" : NAME_ENDS);
        all.failed |= groups[i].failed;
        rw_buf_deinit(&groups[i]);
    }
    if (!rc && all.failed)
        rc = RW_E_NOMEM;
    if (!rc && all.n > 0)
        rc = rw_pattern_compile(&m->names, (struct rw_str){(const char *)all.p, (int32_t)all.n},
                                true, err);
    rw_buf_deinit(&all);
    return rc ? rc : note_columns(m);
}

/* ---- what may hide a clue ---- */

static bool is_in_a_clue(const struct rw_buf *clues, uint8_t byte)
{
    const struct rw_clue *all = (const struct rw_clue *)(const void *)clues->p;
    for (const struct rw_clue *c = all; c < all + clues->n / sizeof(*c); c++)
        for (int i = 0; i < c->n; i++)
            if (rw_byte_set_has(&c->sets[i], byte))
                return true;
    return false;
}

/* They go before the other clues. The \" and \n in each of Docker's lines seldom count. */
static void add_escapes(struct rw_masks *m)
{
    static const char letters[] = "\"'\\/bfnrt", meanings[] = "\"'\\/\b\f\n\r\t";
    struct rw_buf others = m->sieve.clues;
    struct rw_clue backslash = {.n = 2, .tag = RW_TAG_ESCAPE},
                   dropped = {.n = 1, .tag = RW_TAG_ESCAPE};
    rw_byte_set_add(&backslash.sets[0], '\\');
    rw_byte_set_add(&backslash.sets[1], 'u');
    rw_byte_set_add(&backslash.sets[1], 'x');
    for (size_t i = 0; letters[i] && others.n > 0; i++)
        if (is_in_a_clue(&others, (uint8_t)meanings[i]))
            rw_byte_set_add(&backslash.sets[1], (uint8_t)letters[i]);
    rw_byte_set_add(&dropped.sets[0], 0);
    rw_byte_set_add(&dropped.sets[0], RW_TEXT_ESC);
    m->sieve.clues = (struct rw_buf){.failed = others.failed};
    rw_buf_add(&m->sieve.clues, &backslash, sizeof(backslash));
    rw_buf_add(&m->sieve.clues, &dropped, sizeof(dropped));
    add_clues(m, RW_STR_LIT("%[0-9a-fA-F]{2}"), RW_TAG_ESCAPE);
    /* "MESSAGE":[27,91,...] of the journal, also inside a string */
    add_clues(m, RW_STR_LIT("AGE[\\\\\"][\\\\\": ][\\\\: \\[]"), RW_TAG_ESCAPE);
    if (others.n > 0)
        rw_buf_add(&m->sieve.clues, others.p, others.n);
    rw_buf_deinit(&others);
}

/* ---- all of them ---- */

int rw_masks_new(struct rw_str fields, struct rw_str patterns, struct rw_masks **ret_masks,
                 struct rw_err *ret_err)
{
    struct rw_masks *m = rw_zalloc(sizeof(*m));
    int rc = m ? add_patterns(rw_masks_hold(m), patterns, ret_err) : RW_E_NOMEM;
    if (!rc)
        rc = add_fields(m, fields, ret_err);
    if (!rc) {
        add_escapes(m);
        (void)rw_clues_of_pattern(RW_STR_LIT("\"P\"|partial|PARTIAL|line-max"), 1, &m->marks.clues);
        rc = rw_sieve_prepare(&m->sieve) || rw_sieve_prepare(&m->marks) ? RW_E_NOMEM : RW_OK;
    }
    if (rc)
        rw_masks_release(m);
    else
        *ret_masks = m;
    return rc == RW_E_NOMEM ? rw_err_set(ret_err, rc, "out of memory") : rc;
}

static int count_items(struct rw_str rest, char separator)
{
    int n = 0;
    while (rest.n > 0)
        n += rw_trim(rw_text_cut(&rest, separator), BLANKS).n > 0;
    return n;
}

int rw_masks_check(struct rw_str fields, struct rw_str patterns, struct rw_err *ret_err)
{
    struct rw_masks *m = NULL;
    if (count_items(fields, ',') > FIELDS_MAX || fields.n > FIELDS_BYTES_MAX)
        return rw_err_set(ret_err, RW_E_INVAL, "a topic has at most %d fields, in %d bytes",
                          FIELDS_MAX, FIELDS_BYTES_MAX);
    if (count_items(patterns, '\n') > RW_MASK_PATTERNS_MAX / 2)
        return rw_err_set(ret_err, RW_E_INVAL, "a topic has at most %d patterns; join some with |",
                          RW_MASK_PATTERNS_MAX / 2);
    const int rc = rw_masks_new(fields, patterns, &m, ret_err);
    rw_masks_release(m);
    return rc;
}

struct rw_masks *rw_masks_hold(struct rw_masks *m)
{
    atomic_fetch_add(&m->users, 1);
    return m;
}

void rw_masks_release(struct rw_masks *m)
{
    if (!m || atomic_fetch_sub(&m->users, 1) > 1)
        return;
    for (int i = 0; i < RW_MASK_PATTERNS_MAX; i++)
        rw_pattern_deinit(&m->patterns[i]);
    rw_pattern_deinit(&m->names);
    rw_sieve_deinit(&m->sieve);
    rw_sieve_deinit(&m->marks);
    rw_free(m);
}
