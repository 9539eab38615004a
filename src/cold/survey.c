/* See survey.h. */
#include "cold/survey.h"

#include <stdlib.h>
#include "base/bisect.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/text.h"
#include "base/units.h"
#include "cold/notes.h"

int rw_cold_listing_add(struct rw_cold_listing *l, const struct rw_cold_name *name)
{
    struct rw_cold_name *names = rw_array_grow(l->names, l->n, &l->cap, sizeof(*names));
    if (!names)
        return RW_E_NOMEM;
    l->names = names;
    names[l->n++] = *name;
    return RW_OK;
}

static int order_names(const void *a, const void *b)
{
    const struct rw_cold_name *x = a, *y = b;
    return rw_order_int64(&x->from, &y->from);
}

static size_t end_of_run(const struct rw_cold_listing *l, size_t at)
{
    while (at + 1 < l->n && l->names[at].from <= l->names[at + 1].from)
        at++;
    return at + 1;
}

/* A store lists the notes in order, and then the objects. To merge the two keeps a shard from
 * sorting millions. */
void rw_cold_listing_sort(struct rw_cold_listing *l)
{
    const size_t n_first = end_of_run(l, 0);
    if (n_first >= l->n)
        return;
    struct rw_cold_name *first =
        end_of_run(l, n_first) == l->n ? rw_memdup(l->names, n_first * sizeof(*first)) : NULL;
    if (!first) {
        qsort(l->names, l->n, sizeof(*l->names), order_names);
        return;
    }
    for (size_t i = 0, k = n_first, to = 0; i < n_first; to++)
        l->names[to] = k < l->n && l->names[k].from < first[i].from ? l->names[k++] : first[i++];
    rw_free(first);
}

void rw_cold_listing_deinit(struct rw_cold_listing *l)
{
    rw_free(l->names);
    *l = (struct rw_cold_listing){0};
}

bool rw_cold_sources_parse(struct rw_str text, struct rw_cold_sources *ret_sources)
{
    ret_sources->n = 0;
    while (text.n > 0)
        if (ret_sources->n == RW_COLD_SOURCES_MAX ||
            !rw_uuid_parse(rw_text_cut(&text, ','), &ret_sources->ids[ret_sources->n++]))
            return false;
    return true;
}

bool rw_cold_starts_parse(struct rw_str text, int32_t partition, int64_t *ret_start)
{
    int64_t found = 0;
    for (int32_t i = 0; text.n > 0; i++) {
        const struct rw_str entry = rw_text_cut(&text, ',');
        int64_t start;
        if (!rw_units_parse_int(entry, &start) || start < RW_COLD_NO_SOURCE ||
            start > INT64_MAX / 2)
            return false;
        if (i <= partition)
            found = i == partition || start == RW_COLD_NO_SOURCE ? start : 0;
    }
    *ret_start = found;
    return true;
}

bool rw_cold_ends_parse(struct rw_str text, int32_t partition, struct rw_cold_backup_end *ret_end)
{
    int64_t epoch;
    if (!rw_text_skip(&text, RW_COLD_ENDS_BY_EPOCH))
        return rw_cold_starts_parse(text, partition, &ret_end->offset);
    if (!rw_units_parse_int(text, &epoch) || epoch <= 0 || epoch > INT32_MAX)
        return false;
    ret_end->epoch = (int32_t)epoch;
    return true;
}

static bool is_own(const struct rw_cold_name *name, const struct rw_cold_surveyor *s)
{
    return rw_uuid_eq(name->topic_id, s->topic_id);
}

/* The higher one counts. The topic's own objects have the highest. */
static size_t rank_of(const struct rw_cold_name *name, const struct rw_cold_surveyor *s)
{
    size_t i = 0;
    while (i < s->sources->n && !rw_uuid_eq(s->sources->ids[i], name->topic_id))
        i++;
    return i;
}

/* How many begin below `offset`. */
static size_t count_below(const struct rw_cold_listing *l, int64_t offset)
{
    return RW_BISECT(i, l->n, l->names[i].from < offset);
}

static bool is_present(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s,
                       const struct rw_cold_row *row)
{
    const struct rw_cold_name *name = &row->object.name;
    for (size_t i = count_below(l, name->from); i < l->n && l->names[i].from == name->from; i++)
        if (rw_cold_name_eq(&l->names[i], name))
            return true;
    return !is_own(name, s) && rank_of(name, s) == s->sources->n; /* its folder was not listed */
}

/* After the loss of its log, a partition has rows for its own tails. */
static bool has_row(const struct rw_cold_name *name, const struct rw_cold_surveyor *s)
{
    for (size_t i = rw_cold_rows_seek(s->rows, name->from);
         s->rows && i < s->rows->n && s->rows->at[i].from < name->to; i++)
        if (rw_cold_name_eq(&s->rows->at[i].object.name, name))
            return true;
    return false;
}

static bool is_covered_tail(const struct rw_cold_name *name, const struct rw_cold_surveyor *s)
{
    return name->is_tail && rw_cold_rows_reach(s->rows, rw_max(name->from, s->start)) >= name->to &&
           name->to > s->start && !has_row(name, s);
}

/* After an unclean election the offsets below this leader's start may be given out again. What a
 * successor has put then has a later stamp. */
bool rw_cold_is_garbage(const struct rw_cold_name *name, const struct rw_cold_surveyor *s)
{
    const int64_t stamp = rw_cold_stamp(name);
    if (s->only_reads)
        return false;
    if (!is_own(name, s))
        return s->takes_over && (s->floor > 0 || name->to <= s->removable);
    return stamp < s->floor ||
           ((name->to <= s->removable || is_covered_tail(name, s)) && stamp <= s->stamp);
}

bool rw_cold_is_usable(const struct rw_cold_name *name, const struct rw_cold_surveyor *s)
{
    return name->note == RW_COLD_RECORDS && name->to > s->start &&
           (is_own(name, s) ? rw_cold_stamp(name) >= s->floor : s->floor == 0);
}

int64_t rw_cold_void_below(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s)
{
    int64_t below = 0;
    for (size_t i = 0; i < l->n; i++) {
        const struct rw_cold_name *name = &l->names[i];
        if (name->note == RW_COLD_RECORDS && is_own(name, s) && rw_cold_stamp(name) < s->floor)
            below = rw_max(below, name->to);
    }
    return rw_cold_rows_count(s->rows) ? rw_min(below, s->rows->at[0].from) : below;
}

/* The latest epoch decides between histories, as it does between logs. A cluster that has claimed
 * the folder counts its epochs on from those of its backup, so what it has put comes before that.
 */
static bool ends_later(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s,
                       const struct rw_cold_name *a, const struct rw_cold_name *b)
{
    if (rank_of(a, s) != rank_of(b, s))
        return rank_of(a, s) > rank_of(b, s);
    if (rw_cold_stamp(a) != rw_cold_stamp(b)) {
        const struct rw_cold_name *claim = rw_cold_latest_claim(l, a->topic_id);
        const int64_t since = claim ? rw_cold_stamp(claim) : 0;
        if ((rw_cold_stamp(a) >= since) != (rw_cold_stamp(b) >= since))
            return rw_cold_stamp(a) >= since;
    }
    return a->epoch != b->epoch ? a->epoch > b->epoch : a->to > b->to;
}

int64_t rw_cold_sources_end(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s)
{
    const struct rw_cold_name *last = NULL;
    for (size_t i = 0; i < l->n; i++) {
        const struct rw_cold_name *name = &l->names[i];
        const bool counts = is_own(name, s) ? s->resumes : s->end == 0;
        if (counts && rw_cold_is_usable(name, s) && (!last || ends_later(l, s, name, last)))
            last = name;
    }
    return last ? last->to : 0;
}

/* A tail may go while its writer is alive, so one of its own is the last resort of a log that is
 * whole. */
static bool is_better(const struct rw_cold_name *a, const struct rw_cold_name *b,
                      const struct rw_cold_surveyor *s)
{
    if (rank_of(a, s) != rank_of(b, s))
        return rank_of(a, s) > rank_of(b, s);
    if (is_own(a, s) && !s->resumes && a->is_tail != b->is_tail)
        return b->is_tail;
    if (rw_cold_stamp(a) != rw_cold_stamp(b))
        return rw_cold_stamp(a) > rw_cold_stamp(b);
    return a->is_tail != b->is_tail ? b->is_tail : a->from < b->from;
}

struct walk {
    struct rw_cold_findings findings;
    size_t cap;
    int64_t at;     /* what lies above was looked at */
    int64_t *reach; /* for each name, the highest end of a usable one up to it; made for a hole */
};

static int find_reaches(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s,
                        struct walk *w)
{
    int64_t reach = s->start;
    if (!(w->reach = rw_alloc_array(l->n + 1, sizeof(*w->reach))))
        return RW_E_NOMEM;
    for (size_t i = 0; i < l->n; i++)
        w->reach[i] = reach =
            rw_cold_is_usable(&l->names[i], s) ? rw_max(reach, l->names[i].to) : reach;
    return RW_OK;
}

/* Of the objects that have the offset before w->at, the one that was put last: where histories
 * differ, the others were given up. If there is none, *ret_next is where the nearest ends. */
static const struct rw_cold_name *choose(const struct rw_cold_listing *l,
                                         const struct rw_cold_surveyor *s, const struct walk *w,
                                         int64_t *ret_next)
{
    const struct rw_cold_name *best = NULL;
    const size_t n = count_below(l, w->at);
    *ret_next = n > 0 ? w->reach[n - 1] : s->start;
    for (size_t i = n; i-- > 0 && w->reach[i] >= w->at;) {
        const struct rw_cold_name *name = &l->names[i];
        if (name->to >= w->at && rw_cold_is_usable(name, s) && (!best || is_better(name, best, s)))
            best = name;
    }
    return best;
}

static void note_present(struct walk *w, int64_t from)
{
    w->findings.lacks_more |= w->at < w->findings.first_present;
    w->findings.first_present = w->at = from;
}

static int fill_hole(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s,
                     struct walk *w)
{
    const size_t before = rw_cold_rows_seek(s->rows, w->at - 1);
    const int64_t hole = before > 0 ? s->rows->at[before - 1].to : 0;
    struct rw_cold_findings *f = &w->findings;
    int64_t next;
    if (!w->reach && find_reaches(l, s, w))
        return RW_E_NOMEM;
    const struct rw_cold_name *name = choose(l, s, w, &next);
    if (!name) {
        w->at = rw_max(next, hole);
        return RW_OK;
    }
    struct rw_cold_row *found = rw_array_grow(f->found, f->n_found, &w->cap, sizeof(*found));
    if (!found)
        return RW_E_NOMEM;
    f->found = found;
    found[f->n_found++] = (struct rw_cold_row){.object.name = *name,
                                               .from = rw_max(name->from, hole),
                                               .to = w->at,
                                               .is_foreign = !is_own(name, s)};
    note_present(w, rw_max(name->from, hole));
    return RW_OK;
}

static int64_t find_absent(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s)
{
    for (size_t i = rw_cold_rows_seek(s->rows, s->local_start); s->rows && i < s->rows->n; i++)
        if (!is_present(l, s, &s->rows->at[i]))
            return rw_max(s->rows->at[i].from, s->local_start);
    return INT64_MAX;
}

/* From the local start down. */
int rw_cold_survey(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s,
                   struct rw_cold_findings *ret_findings)
{
    struct walk w = {
        .findings = {.first_present = s->local_start, .first_absent = find_absent(l, s)},
        .at = s->local_start};
    struct rw_cold_findings *f = &w.findings;
    while (w.at > s->start) {
        const struct rw_cold_row *row = rw_cold_rows_find(s->rows, w.at - 1);
        if (row && is_present(l, s, row)) {
            note_present(&w, row->from);
        } else if (row && !row->is_foreign && !row->object.name.is_tail) {
            w.at = row->from; /* another object may be of another history */
        } else if (fill_hole(l, s, &w)) {
            rw_free(f->found);
            rw_free(w.reach);
            return RW_E_NOMEM;
        }
    }
    for (size_t i = 0; i < f->n_found / 2; i++) {
        const struct rw_cold_row last = f->found[f->n_found - 1 - i];
        f->found[f->n_found - 1 - i] = f->found[i];
        f->found[i] = last;
    }
    rw_free(w.reach);
    f->first_present = rw_max(f->first_present, s->start);
    *ret_findings = *f;
    return RW_OK;
}

bool rw_cold_next_gap(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s,
                      int64_t from, int64_t *ret_from, int64_t *ret_to)
{
    const size_t n = rw_cold_rows_count(s->rows);
    size_t i = rw_cold_rows_seek(s->rows, from);
    for (; i < n && s->rows->at[i].from <= from && is_present(l, s, &s->rows->at[i]); i++)
        from = s->rows->at[i].to;
    if (from >= s->local_start)
        return false;
    while (i < n && !is_present(l, s, &s->rows->at[i]))
        i++;
    *ret_from = from;
    *ret_to = i < n ? rw_min(s->rows->at[i].from, s->local_start) : s->local_start;
    return true;
}
