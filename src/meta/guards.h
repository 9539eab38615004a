/*
 * A guard is a kind of setting by which a topic keeps records out: masks, routes, or the demand
 * for schemas. One leader that ignored it would defeat it, so a guard and such a broker exclude
 * each other.
 */
#pragma once

#include "meta/image.h"
#include "wire/messages.h"

struct rw_guard {
    bool (*is_set_by)(const struct rw_pair *setting);
    const char *feature; /* that a broker registers if it obeys */
    const char *name;    /* a plural, to begin a sentence */
    const char *warning; /* of a controller that keeps a broker out */
};

enum { RW_GUARD_MASKS, RW_GUARD_SCHEMAS, RW_GUARD_ROUTES, RW_GUARDS };
extern const struct rw_guard rw_guards[RW_GUARDS];

bool rw_topic_has_guard(const struct rw_meta_topic *t, const struct rw_guard *g);
bool rw_meta_has_guard(const struct rw_meta *meta, const struct rw_guard *g);
/* The guard for which this broker is not let in; NULL. (decide_registration.c) */
const struct rw_guard *rw_meta_would_ignore_guard(const struct rw_meta *meta,
                                                  const struct rw_broker_registration_request *in);
/* Words that say why a topic's settings may not change so now, in the arena; null: they may. `old`
 * may be NULL. */
struct rw_str rw_guards_change_problem(const struct rw_meta *meta, const struct rw_pair *old,
                                       size_t n_old, const struct rw_pair *own, size_t n_own,
                                       struct rw_arena *arena);
