/* Which wrappers are taken off the lines of a selection. One that deals with a wrapper itself would
 * find nothing without it, and so gets the lines as they are stored. */
#include "line/text.h"
#include "logql/pipeline.h"

static bool has(struct rw_str text, const char *part)
{
    return text.n > 0 && memmem(text.p, (size_t)text.n, part, strlen(part));
}

static bool has_any(struct rw_str text, const char *const *parts)
{
    while (*parts && !has(text, *parts))
        parts++;
    return *parts;
}

static bool quotes_wrapper(struct rw_str text)
{
    static const char *const parts[] = {
        "stdout F",        "stderr F",        " stdout ",     " stderr ",          "\"log\":",
        "\"stream\":",     "\"MESSAGE\"",     "\"PRIORITY\"", "_SYSTEMD_",         "__CURSOR",
        "\"textPayload\"", "\"kubernetes\":", "\"pod_name\"", "\"log_file_path\"", NULL};
    return has_any(text, parts);
}

/* Inside Docker's JSON, the program's own has \": behind each name. */
static bool filters_wrapper(const struct rw_logql_condition *c)
{
    for (const struct rw_logql_condition *part = c->child; part; part = part->next)
        if (filters_wrapper(part))
            return true;
    return !c->child && c->name.n <= 0 &&
           (quotes_wrapper(c->text) ||
            has(c->text, c->test == RW_LOGQL_MATCHES ? "\\\\\":" : "\\\":"));
}

/* `<_> <_> <_> <line>`, or `^\S+ \S+ \S+ (?P<line>.*)`. The first word may be kept as a time. */
static bool skips_prefix(struct rw_str source)
{
    static const char *const times[] = {"<time", "<ts>", NULL};
    static const char *const skips[] = {"<_>", "\\S", "\\w", NULL};
    while (source.n > 0 && !rw_text_is_among(source.p[0], "\"`"))
        source = rw_text_between(source.p + 1, source.p + source.n);
    for (int i = 0; i < 3; i++) {
        const struct rw_str word = rw_text_cut(&source, ' ');
        const bool is_skipped = has_any(word, skips) && !has(word, "(?") && !has(word, "[");
        if (!is_skipped && !(i == 0 && has_any(word, times)) &&
            !(i == 2 && (rw_str_is(word, "F") || rw_str_is(word, "."))))
            return false;
    }
    return true;
}

static bool reads_wrapper(const struct rw_logql_selection *all, const struct rw_logql_stage *s)
{
    static const char *const parts[] = {"stdout", "stderr", "std(", "<stream>",
                                        "[FP]",   "[PF]",   NULL};
    if (s->kind == RW_LOGQL_FILTER)
        return filters_wrapper(s->condition);
    return s->kind == RW_LOGQL_REGEXP &&
           (has_any(s->source, parts) || quotes_wrapper(s->source) ||
            quotes_wrapper(all->regexes[s->regex]) || skips_prefix(s->source));
}

/* The journal's wrapper names the program, and `|= "sshd"` relies on that. A selection that is
 * written for Loki's agents has their labels. */
unsigned rw_logql_wrappers(const struct rw_logql_selection *selection)
{
    if (selection->line != RW_LOGQL_LINE_UNSPECIFIED)
        return selection->line == RW_LOGQL_LINE_STORED ? 0 : RW_WRAPPERS_ALL;
    for (const struct rw_logql_stage *s = selection->stages; s && s->kind != RW_LOGQL_LINE_FORMAT;
         s = s->next)
        if (reads_wrapper(selection, s))
            return 0;
    for (const struct rw_logql_condition *c = selection->matchers; c; c = c->next)
        if (rw_str_is(c->name, "unit") ||
            (rw_str_is(c->name, "job") && has(c->text, "systemd-journal")))
            return RW_WRAPPERS_ALL;
    return RW_WRAPPERS_OF_CONTAINERS;
}
