/*
 * Subscriptions by regular expression. Kafka uses RE2; PCRE2 reads the same syntax and more. What
 * RE2 lacks is refused, so that a pattern works on both brokers. The work for each name is bounded.
 */
#include "group/consumer.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include "auth/rights.h"
#include "base/assert.h"
#include "base/mem.h"
#include "base/regex_syntax.h"
#include "meta/decide.h"
#include "meta/reserved.h"

enum { BACKTRACK_STEPS_MAX = 10000, AUTOMATON_INTS = 2000 };

/* `s` follows an opening parenthesis. RE2 knows flags, (?: and named groups. */
static bool is_re2_group(const char *s)
{
    if (s[0] != '?')
        return s[0] != '*';
    const char *behind_flags = s + 1 + strspn(s + 1, "imsU-");
    return *behind_flags == ':' || *behind_flags == ')' || strncmp(s, "?P<", 3) == 0 ||
           (s[1] == '<' && !strchr("=!*", s[2]));
}

static bool is_re2(const char *s)
{
    for (bool in_class = false; *s; s++)
        if (*s == '\\' && s[1]) {
            if (strchr("123456789gkGK", *++s))
                return false;
        } else if (in_class || *s == '[') {
            in_class = *s != ']';
        } else if ((*s == '(' && !is_re2_group(s + 1)) || (strchr("*+?", *s) && s[1] == '+')) {
            return false;
        }
    return true;
}

static pcre2_code *compile(struct rw_machine *m, struct rw_str pattern, int *ret_error)
{
    const uint32_t options =
        PCRE2_ANCHORED | PCRE2_ENDANCHORED | PCRE2_NO_AUTO_CAPTURE | PCRE2_NO_AUTO_POSSESS;
    PCRE2_SIZE at;
    pcre2_code *code =
        pcre2_compile((PCRE2_SPTR)pattern.p, (size_t)pattern.n, options, ret_error, &at, NULL);
    if (*ret_error == PCRE2_ERROR_CLASS_INVALID_RANGE) {
        struct rw_buf escaped = {0};
        rw_regex_escape_hyphens(&escaped, pattern.p, (size_t)pattern.n);
        *ret_error = PCRE2_ERROR_HEAP_FAILED;
        if (!escaped.failed)
            code = pcre2_compile(escaped.p, escaped.n, options, ret_error, &at, NULL);
        rw_buf_deinit(&escaped);
    }
    if (!code && *ret_error == PCRE2_ERROR_HEAP_FAILED)
        rw_machine_fail(m, RW_E_NOMEM);
    return code;
}

const char *rw_pattern_problem(struct rw_machine *m, struct rw_str pattern)
{
    PCRE2_UCHAR why[160] = "RE2 has no look-around, back-references or possessive quantifiers";
    const char *text = rw_arena_cstr(&m->scratch, pattern);
    if (text && strlen(text) == (size_t)pattern.n && is_re2(text)) {
        int error;
        pcre2_code *code = compile(m, pattern, &error);
        if (code) {
            pcre2_code_free(code);
            return NULL;
        }
        pcre2_get_error_message(error, why, sizeof(why));
    }
    if (text)
        text = rw_arena_printf(&m->scratch, "Not a valid regular expression: %s", (char *)why);
    if (!text)
        rw_machine_fail(m, RW_E_NOMEM);
    return text;
}

/* Below PCRE2_ERROR_NOMATCH: it was given up. */
static int match_name(const pcre2_code *code, const char *name, pcre2_match_data *data,
                      pcre2_match_context *limits)
{
    int room[AUTOMATON_INTS];
    int rc = pcre2_match(code, (PCRE2_SPTR)name, strlen(name), 0, 0, data, limits);
    if (rc < PCRE2_ERROR_NOMATCH) /* the automaton is slower as a rule, but never exponential */
        rc = pcre2_dfa_match(code, (PCRE2_SPTR)name, strlen(name), 0, 0, data, limits, room,
                             RW_COUNT(room));
    return rc;
}

struct matcher {
    pcre2_code *code;
    pcre2_match_data *data;
    pcre2_match_context *limits;
};

/* False: it matches nothing, and must be closed all the same. */
static bool open_matcher(struct rw_machine *m, struct rw_str pattern, struct matcher *x)
{
    int error;
    *x = (struct matcher){compile(m, pattern, &error), pcre2_match_data_create(1, NULL),
                          pcre2_match_context_create(NULL)};
    if (x->data && x->limits)
        pcre2_set_match_limit(x->limits, BACKTRACK_STEPS_MAX);
    else
        rw_machine_fail(m, RW_E_NOMEM);
    return x->code && m->code == RW_OK;
}

static void close_matcher(const struct matcher *x)
{
    pcre2_match_context_free(x->limits);
    pcre2_match_data_free(x->data);
    pcre2_code_free(x->code);
}

bool rw_pattern_may_match(struct rw_machine *m, struct rw_str pattern, const char *name)
{
    struct matcher x;
    const bool may = open_matcher(m, pattern, &x) &&
                     match_name(x.code, name, x.data, x.limits) != PCRE2_ERROR_NOMATCH;
    close_matcher(&x);
    return may;
}

int32_t rw_pattern_topics(struct rw_machine *m, const struct rw_group *g, struct rw_str pattern,
                          struct rw_str **ret_names)
{
    const struct rw_meta_topic *t;
    struct matcher x;
    int32_t n = 0;
    *ret_names = rw_group_scratch(m, m->meta->by_name.n, sizeof(**ret_names));
    const bool is_open = open_matcher(m, pattern, &x);
    for (size_t at = 0; is_open && m->code == RW_OK && (t = rw_map_next(&m->meta->by_name, &at));) {
        int rc = match_name(x.code, t->name, x.data, x.limits);
        if (rc >= 0 && !rw_topic_is_internal(rw_str(t->name)))
            (*ret_names)[n++] = rw_str(t->name);
        else if (rc < PCRE2_ERROR_NOMATCH)
            rw_group_log(m, g, "topic left out: the subscribed pattern is too complex for its name",
                         RW_STR_NULL, rw_str(t->name));
    }
    close_matcher(&x);
    return n;
}

/* ---- rights ---- */

void rw_pattern_note_viewer(struct rw_machine *m, struct rw_member *member,
                            const struct rw_principal *who)
{
    struct rw_consumer_group *c = member->group;
    const struct rw_principal *known = member->viewer;
    if (!who || !rw_group_config_of(m)->has_authorizer ||
        member->profile.subscribed_topic_regex.n <= 0)
        return;
    if (c->security_changes != m->meta->security_changes)
        c->metadata_version = 0;
    c->security_changes = m->meta->security_changes;
    if (known && rw_principal_is_same(known, who))
        return;
    struct rw_principal *copy = rw_alloc(sizeof(*copy) + rw_principal_text_bytes(who));
    if (!copy) {
        rw_machine_fail(m, RW_E_NOMEM);
        return;
    }
    *copy = rw_principal_move(who, (char *)(copy + 1));
    rw_free(member->viewer);
    member->viewer = copy;
    c->metadata_version = 0;
}

bool rw_pattern_shows(const struct rw_machine *m, const struct rw_member *member,
                      struct rw_str topic)
{
    const struct rw_group_config *config = rw_group_config_of(m);
    const struct rw_rules rules = {&m->meta->acls, config->super_users, config->is_open_without_acl,
                                   rw_meta_reserved_topics(m->meta)};
    if (!config->has_authorizer)
        return true;
    if (member->viewer)
        return rw_rights_decide(&rules, member->viewer, RW_OP_DESCRIBE, RW_ON_TOPIC, topic)
            .is_allowed;
    /* Until its first heartbeat at this coordinator it keeps what it has. */
    const struct rw_meta_topic *t = rw_meta_topic(m->meta, topic);
    for (size_t i = 0; t && i < member->target.n; i++)
        if (rw_uuid_eq(member->target.items[i].topic, t->id))
            return true;
    return false;
}
