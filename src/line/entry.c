/*
 * In a log whose entries begin with a time, every line of text without one belongs to the entry
 * before it, as in lnav. In one that has only levels, just what looks like a trace does.
 */
#include "line/entry.h"

#include "base/assert.h"
#include "line/head.h"
#include "line/level.h"
#include "line/nested.h"
#include "line/text.h"

enum { WARN = 4, ERROR = 5 }; /* ranks */

static bool begins_with_one_of(struct rw_str text, const char *const *starts)
{
    for (; *starts; starts++)
        if ((size_t)text.n >= strlen(*starts) && !memcmp(text.p, *starts, strlen(*starts)))
            return true;
    return false;
}

/* What a runtime prints for an exception that nobody caught. */
static bool begins_crash(struct rw_str text)
{
    static const char *const starts[] = {"Traceback (most recent call last)",
                                         "Exception in thread ", "Unhandled exception", NULL};
    return begins_with_one_of(text, starts);
}

/* "java.io.IOException: full", "KeyError: 'id'", and the words that join such lines. */
static bool is_of_trace(struct rw_str text)
{
    static const char *const starts[] = {"Caused by: ", "goroutine ", "Stack trace:", NULL};
    static const char *const endings[] = {"Exception", "Error", "Throwable"};
    int32_t n = 0;
    while (n < text.n && (rw_text_is_word(text.p[n]) || text.p[n] == '.' || text.p[n] == '$'))
        n++;
    for (size_t i = 0; i < RW_COUNT(endings) && (n == text.n || text.p[n] == ':'); i++) {
        const size_t length = strlen(endings[i]);
        if ((size_t)n > length && !memcmp(text.p + n - length, endings[i], length))
            return true;
    }
    return begins_crash(text) || begins_with_one_of(text, starts);
}

static bool begins_with_level(struct rw_str text)
{
    const struct rw_str level = rw_line_head_level(text);
    return level.p && !rw_line_head_is_prose(rw_text_between(text.p, level.p));
}

static int rank_of(struct rw_line_record *r)
{
    struct rw_line_field f;
    return rw_line_record_find_level(r, &f) ? rw_line_level_in(f.name, f.value.text) : -1;
}

static enum rw_line_place begin_entry(struct rw_line_entry *e, int rank, bool takes_any_text)
{
    *e = (struct rw_line_entry){true, takes_any_text, rw_str(rw_line_level_name(rank))};
    return RW_LINE_BEGINS;
}

enum rw_line_place rw_line_entry_next(struct rw_line_entry *e, struct rw_line_record *r,
                                      bool has_time)
{
    if (!r->text)
        return begin_entry(e, rank_of(r), false);
    const struct rw_str text = rw_line_without_colours(r->fields[0].value.text, &r->arena);
    const bool is_indented = text.n == 0 || text.p[0] == ' ' || text.p[0] == '\t';
    /* An indented time is a value of the statement, unless a level comes with it. */
    if (has_time && (!is_indented || !e->takes_any_text || rw_line_head_level(text).p))
        return begin_entry(e, rank_of(r), true);
    if (begins_crash(text) && rw_line_level(e->level) < WARN) {
        begin_entry(e, ERROR, true);
        return RW_LINE_BEGINS_CRASH;
    }
    if (e->is_open && !is_indented && is_of_trace(text)) {
        e->takes_any_text = true;
        return RW_LINE_GOES_ON;
    }
    if (e->takes_any_text ? is_indented || !begins_with_level(text)
                          : e->is_open && is_indented && !begins_with_level(text))
        return RW_LINE_GOES_ON;
    return begin_entry(e, rank_of(r), false);
}

int rw_line_entry_lend(const struct rw_line_entry *e, struct rw_str time, struct rw_line_record *r)
{
    const size_t outer = r->n;
    int rc = rw_line_record_look(r);
    r->n += r->inner;
    if (!rc && e->level.p)
        rc = rw_line_record_add(r, RW_STR_LIT("level"), RW_LINE_STRING, e->level);
    if (!rc && time.n > 0)
        rc = rw_line_record_add(r, RW_STR_LIT("time"), RW_LINE_STRING, time);
    r->inner = r->n - outer;
    r->n = outer;
    return rc == RW_E_NOMEM ? rc : RW_OK;
}
