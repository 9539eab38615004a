/* See checked.h. */
#include "log/format/checked.h"

#include <stddef.h>

void rw_checked_init(struct rw_checked *c, uint64_t size, int64_t now_us)
{
    *c = (struct rw_checked){.written_from = size, .next_written_from = size, .since_us = now_us};
}

/* Readers move the marks, so that an append does nothing for this. */
static void let_writes_age(struct rw_checked *c, uint64_t size, int64_t now_us)
{
    const int64_t age_us = now_us - c->since_us;
    if (age_us < RW_CHECKED_US / 4)
        return;
    c->written_from = age_us < RW_CHECKED_US / 2 ? c->next_written_from : size;
    c->next_written_from = size;
    c->since_us = now_us;
}

struct rw_stretch rw_checked_rest(struct rw_checked *c, uint64_t from, uint64_t to, uint64_t size,
                                  int64_t now_us)
{
    let_writes_age(c, size, now_us);
    struct rw_stretch rest = {from, to < c->written_from ? to : c->written_from, -1, now_us};
    size_t i = 0;
    while (i < RW_CHECKED_STRETCHES && rest.from < rest.to) {
        const struct rw_stretch *s = &c->read[i++];
        if (s->from > rest.from || s->to <= rest.from || now_us - s->since_us >= RW_CHECKED_US)
            continue;
        rest.from = s->to;
        rest.next_offset = s->next_offset;
        i = 0;
    }
    rest.to = rest.to < rest.from ? rest.from : rest.to;
    return rest;
}

/* A reader that goes on prolongs its stretch, but not that stretch's time. */
void rw_checked_add(struct rw_checked *c, struct rw_stretch checked)
{
    struct rw_stretch *oldest = c->read;
    for (struct rw_stretch *s = c->read; s < c->read + RW_CHECKED_STRETCHES; s++) {
        if (s->to == checked.from && s->from < s->to &&
            checked.since_us - s->since_us < RW_CHECKED_US / 2) {
            s->to = checked.to;
            s->next_offset = checked.next_offset;
            return;
        }
        if (oldest->from < oldest->to && (s->from == s->to || s->since_us < oldest->since_us))
            oldest = s;
    }
    *oldest = checked;
}

void rw_checked_forget(struct rw_checked *c, uint64_t from, uint64_t to, uint64_t size)
{
    if (to > c->written_from)
        c->written_from = c->next_written_from = size;
    for (struct rw_stretch *s = c->read; s < c->read + RW_CHECKED_STRETCHES; s++)
        if (s->from < to && s->to > from)
            *s = (struct rw_stretch){0};
}
