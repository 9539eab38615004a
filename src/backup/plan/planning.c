/* See planning.h. */
#include "backup/plan/planning.h"

#include <stdarg.h>
#include <stdio.h>

enum { TEXT_BYTES = 1000 };

/* A list is full when its length is 0 or a power of two. */
void *rw_planning_append(struct rw_planning *p, void *list, size_t *n, const void *item,
                         size_t size)
{
    char *at = *n & (*n - 1) ? list : rw_arena_array(p->arena, *n ? 2 * *n : 1, size);
    if (at != list && *n > 0)
        memcpy(at, list, *n * size);
    memcpy(at + (*n)++ * size, item, size);
    return at;
}

__attribute__((format(printf, 2, 0))) static const char *format_text(struct rw_planning *p,
                                                                     const char *format,
                                                                     va_list args)
{
    char text[TEXT_BYTES];
    (void)vsnprintf(text, sizeof(text), format, args);
    return rw_arena_cstr(p->arena, rw_str(text));
}

const char *rw_planning_text(struct rw_planning *p, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    const char *text = format_text(p, format, args);
    va_end(args);
    return text;
}

void rw_planning_warn(struct rw_planning *p, const char *format, ...)
{
    struct rw_restore_warnings *all = &p->plan.warnings;
    va_list args;
    va_start(args, format);
    const char *text = format_text(p, format, args);
    va_end(args);
    all->at = rw_planning_append(p, all->at, &all->n, &text, sizeof(text));
}

void rw_planning_act(struct rw_planning *p, struct rw_action action)
{
    p->plan.actions =
        rw_planning_append(p, p->plan.actions, &p->plan.n_actions, &action, sizeof(action));
}

void rw_planning_set(struct rw_planning *p, struct rw_planned_settings *list, struct rw_str key,
                     struct rw_str value)
{
    const struct rw_pair setting = {key, value};
    list->at = rw_planning_append(p, list->at, &list->n, &setting, sizeof(setting));
}
