/*
 * In a log whose entries begin with a time, every line of text without one belongs to the entry
 * before it, as in lnav. In one that has only levels, just what looks like a trace does. Of a
 * wrapped line, only what the program has written counts: the wrapper gives every line a time.
 */
#include "line/entry.h"

#include "base/assert.h"
#include "line/auto.h"
#include "line/head.h"
#include "line/level.h"
#include "line/nested.h"
#include "line/parse.h"
#include "line/pieces.h"
#include "line/text.h"

enum { WARN = 4, ERROR = 5 }; /* ranks */
enum { PAUSE_MS = 5000 };

struct rw_line_entry *rw_line_entry_of(struct rw_line_entries *all, uint64_t stream, bool is_text)
{
    const size_t room = RW_LINE_STREAMS_MAX - 1, last = all->made < room ? all->made : room;
    size_t i = 0;
    if (stream ? stream == all->streams[all->last] : is_text)
        return &all->at[all->last];
    while (i <= last && all->streams[i] != stream)
        i++;
    if (i > last) {
        i = 1 + all->made++ % room;
        all->streams[i] = stream;
        all->at[i] = (struct rw_line_entry){0};
    }
    return &all->at[all->last = i];
}

void rw_line_entry_tell_time(struct rw_line_entry *e, int64_t ms)
{
    e->has_paused = ms > 0 && e->last_ms > 0 && ms - e->last_ms > PAUSE_MS;
    e->last_ms = ms;
}

static bool begins_with_one_of(struct rw_str text, const char *const *starts)
{
    for (; *starts; starts++)
        if (rw_text_begins(text, *starts))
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
    e->is_open = true;
    e->takes_any_text = takes_any_text;
    e->query = RW_LINE_NO_QUERY;
    e->level = rw_str(rw_line_level_name(rank));
    return RW_LINE_BEGINS;
}

/*
 * MySQL's log of slow queries: "# Time:", unless it is that of the entry before; "# User@Host:";
 * more comments; and statements, of which the last is the query. False: it is none of these.
 */
static bool follow_slow_query(struct rw_line_entry *e, struct rw_str text,
                              enum rw_line_place *ret_place)
{
    static const char *const starts[] = {"# Time: ", "# User@Host: ", NULL};
    static const char *const preambles[] = {"SET timestamp=", "use ", NULL};
    const bool is_start = text.n > 0 && text.p[0] == '#' && begins_with_one_of(text, starts);
    if (!is_start && !e->query)
        return false;
    const bool is_time = is_start && text.p[2] == 'T';
    *ret_place = is_time || (is_start && e->query != RW_LINE_QUERY_TIME) ? begin_entry(e, -1, true)
                                                                         : RW_LINE_GOES_ON;
    e->query = is_time ? RW_LINE_QUERY_TIME : RW_LINE_IN_QUERY;
    if (text.n > 0 && text.p[text.n - 1] == ';' && !begins_with_one_of(text, preambles))
        e->query = RW_LINE_NO_QUERY;
    return true;
}

static enum rw_line_place follow_text(struct rw_line_entry *e, struct rw_line_record *r,
                                      struct rw_str text, bool has_time)
{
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

/* Looking for a time costs more than all else that is done to a sentence. */
static bool may_have_time(struct rw_str text)
{
    enum { LOOK_BYTES = 200 };
    const char *end = text.p + (text.n < LOOK_BYTES ? text.n : LOOK_BYTES);
    if (text.n < 2 || rw_text_is_among(text.p[0], "[-(<") || rw_text_is_digit(text.p[0]))
        return text.n >= 2;
    for (const char *p = text.p + 1; (p = memchr(p, ':', (size_t)(end - p))); p++)
        if (end - p > 3 && rw_text_is_digit(p[-1]) && rw_text_is_digit(p[1]) && p[3] == ':')
            return true;
    return false;
}

/* The lines of a stack trace that is_of_trace() cannot know it by, such as Go's "main.main()". */
static bool may_continue_trace(struct rw_str text)
{
    static const char *const starts[] = {
        " ", "\t", "created by ", "During handling of ", "The above exception ", NULL};
    if (text.n == 0 || begins_with_one_of(text, starts))
        return true;
    const char *open = memchr(text.p, '(', (size_t)text.n);
    return open && open > text.p && text.p[text.n - 1] == ')' &&
           !memchr(text.p, ' ', (size_t)(open - text.p));
}

static enum rw_line_place follow_wrapped(struct rw_line_entry *e, struct rw_line_record *r,
                                         const struct rw_line_wrapping *w)
{
    const struct rw_str text = rw_line_without_colours(w->text, &r->arena);
    struct rw_line_time time;
    enum rw_line_place place;
    if (e->awaits_rest)
        return RW_LINE_GOES_ON;
    if (follow_slow_query(e, text, &place))
        return place;
    if (rw_line_has_form(text) || rw_line_guess(text) == RW_LINE_SYSLOG)
        return begin_entry(e, rank_of(r), false);
    e->takes_any_text &= !e->has_paused;
    const bool has_time =
        (may_have_time(text) || (e->takes_any_text && text.n > 0 && text.p[0] > ' ')) &&
        rw_line_head_time(text, NULL, &time);
    /* A shipper's documents that name no stream may come from different files. */
    if (e->takes_any_text && !has_time && w->member.p && !rw_line_stream(r, w))
        e->takes_any_text = may_continue_trace(text);
    return follow_text(e, r, text, has_time);
}

static enum rw_line_place follow_bare(struct rw_line_entry *e, struct rw_line_record *r,
                                      bool has_time)
{
    enum rw_line_place place;
    if (!r->text) /* a part of a statement may look like logfmt: id=7 */
        return e->query && r->form == RW_LINE_LOGFMT && r->n == 1 && !has_time
                   ? RW_LINE_GOES_ON
                   : begin_entry(e, rank_of(r), false);
    const struct rw_str text = rw_line_without_colours(r->fields[0].value.text, &r->arena);
    if (follow_slow_query(e, text, &place))
        return place;
    e->takes_any_text |= e->has_wrappers_time; /* so that was the program's own */
    return follow_text(e, r, text, has_time);
}

enum rw_line_place rw_line_entry_next(struct rw_line_entry *e, struct rw_line_record *r,
                                      const struct rw_line_wrapping *w, bool has_time)
{
    const enum rw_line_place place =
        w->text.p ? follow_wrapped(e, r, w) : follow_bare(e, r, has_time);
    e->awaits_rest = w->text.p && rw_line_is_piece(r, w);
    e->has_wrappers_time = r->text && w->prefix.time.p && !w->prefix.stream.p;
    return place;
}

int rw_line_entry_lend(const struct rw_line_entry *e, struct rw_str time, struct rw_line_record *r)
{
    const size_t outer = r->n;
    int rc = rw_line_record_look(r);
    r->n += r->inner;
    r->lent_level = e->level;
    if (!rc && e->level.p)
        rc = rw_line_record_add(r, RW_STR_LIT("level"), RW_LINE_STRING, e->level);
    if (!rc && time.n > 0)
        rc = rw_line_record_add(r, RW_STR_LIT("time"), RW_LINE_STRING, time);
    r->inner = r->n - outer;
    r->n = outer;
    return rc == RW_E_NOMEM ? rc : RW_OK;
}
