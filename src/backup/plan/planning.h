/* What the files of the planner share. */
#pragma once

#include "backup/plan/plan.h"

struct rw_planning {
    const struct rw_saved_cluster *saved;
    const struct rw_present_cluster *present;
    const struct rw_restore_args *args;
    struct rw_arena *arena;
    struct rw_restore_plan plan;
};

/* ---- planning.c ---- */

/* Returns the list, which may have moved. */
void *rw_planning_append(struct rw_planning *p, void *list, size_t *n, const void *item,
                         size_t size);
/* Never NULL. */
__attribute__((format(printf, 2, 3))) const char *rw_planning_text(struct rw_planning *p,
                                                                   const char *format, ...);
__attribute__((format(printf, 2, 3))) void rw_planning_warn(struct rw_planning *p,
                                                            const char *format, ...);
void rw_planning_act(struct rw_planning *p, struct rw_action action);
void rw_planning_set(struct rw_planning *p, struct rw_planned_settings *list, struct rw_str key,
                     struct rw_str value);

/* ---- the rules ---- */

/* topics.c */
void rw_planning_choose_fate(struct rw_planning *p, struct rw_planned_topic *t);
/* It has the saved topic's id or begins with its objects, and so has newer settings. */
bool rw_topic_has_lived_on(const struct rw_saved_topic *was, const struct rw_present_topic *is);
/* access.c */
void rw_planning_add_access(struct rw_planning *p);
/* settings.c: the actions before and after a topic's records. */
void rw_planning_prepare_topic(struct rw_planning *p, size_t topic);
void rw_planning_open_topic(struct rw_planning *p, size_t topic);
/* In place of both. */
void rw_planning_mirror_topic(struct rw_planning *p, size_t topic);
