/* The course of a restore. The bucket may have a newer state of a generation's cluster. That is
 * then restored first, by a plan of its own, and the generation adds what it lacks. */
#include "backup/restore/steps.h"

static int make_plan(struct rw_restore *r)
{
    const int rc = rw_restore_survey_defaults(r);
    if (rc)
        return rc;
    rw_restore_plan(&r->saved, &r->present, &r->args, &r->arena, &r->plan);
    r->planned_offsets = 0;
    for (size_t i = 0; i < r->plan.n_topics; i++)
        r->planned_offsets += r->plan.topics[i].offsets;
    return r->plan.refusal.code ? rw_admin_refuse(r->caller->admin, r->plan.refusal.code,
                                                  r->plan.refusal.hint, "%s", r->plan.refusal.text)
                                : RW_OK;
}

static int prepare_one(struct rw_restore *r)
{
    int rc = rw_restore_survey_topics(r);
    rc = rc ? rc : rw_restore_survey_damage(r);
    rc = rc ? rc : rw_restore_survey_access(r);
    rc = rc ? rc : make_plan(r);
    rc = rc ? rc : rw_restore_check_replacing(r);
    rc = rc ? rc : rw_restore_add_schemas(r, true);
    const bool has_owner = !r->source && r->args.takes_over && r->saved.n_topics > 0;
    return rc || !has_owner ? rc : rw_restore_check_owners(r);
}

static void tell_all(struct rw_restore *r, struct rw_restore_warnings warnings)
{
    for (size_t i = 0; i < warnings.n; i++)
        rw_admin_tell(r->caller->admin, "%s", warnings.at[i]);
}

int rw_restore_prepare(struct rw_restore *r)
{
    struct rw_restore_warnings of_joining = {0};
    int rc = prepare_one(r);
    rc = rc || !r->source ? rc : rw_restore_load_newer(r);
    if (rc || !r->newer)
        return rc;
    rw_restore_join(&r->saved, &r->newer->saved, &r->arena, &of_joining);
    tell_all(r, of_joining);
    rc = make_plan(r); /* its topics now know their successors */
    rc = rc ? rc : prepare_one(r->newer);
    if (r->newer->plan.refusal.code)
        rw_admin_tell(
            r->caller->admin,
            "the bucket may have newer records than the backup; --no-cold continues without them");
    if (r->has_other_registry && r->newer->schemas_highest_id > r->schemas_highest_id)
        rw_admin_tell(
            r->caller->admin,
            "the bucket has schema ids up to %d, which the backup lacks: before the other "
            "registry starts, run rollway schema take-over and rollway cold restore",
            r->newer->schemas_highest_id);
    return rc;
}

int rw_restore_tell_warnings(struct rw_restore *r)
{
    if (r->newer)
        tell_all(r, r->newer->plan.warnings);
    tell_all(r, r->plan.warnings);
    return r->source && !r->args.only_repairs ? rw_restore_warn_of_masks(r) : RW_OK;
}

/* The plan is made anew, because restored settings of the brokers change what topics inherit, and
 * somebody may have changed a topic's own while the plan waited for a yes. */
static int restore_topics(struct rw_restore *r)
{
    int rc = rw_restore_survey_settings(r);
    rc = rc ? rc : make_plan(r);
    rc = rc ? rc : rw_restore_act(r, r->plan.n_for_access, r->plan.n_actions);
    for (size_t i = 0; !rc && !r->args.only_repairs && i < r->plan.n_topics; i++)
        rc = rw_restore_release_copies(r, r->present.topics[i].name);
    return rc || r->source || r->saved.n_topics == 0 ? rc : rw_restore_check_holes(r);
}

/* Where their schemas differ, those that come first stay. */
static bool has_newer_schemas(const struct rw_restore *r, const struct rw_restore *other)
{
    return r->schemas_highest_id != other->schemas_highest_id
               ? r->schemas_highest_id > other->schemas_highest_id
               : r->saved.time_ms >= other->saved.time_ms;
}

static int restore_newer(struct rw_restore *r)
{
    int rc = has_newer_schemas(r, r->newer) ? rw_restore_add_schemas(r, false) : RW_OK;
    rc = rc ? rc : restore_topics(r->newer);
    return rc ? rc : rw_restore_survey_topics(r);
}

int rw_restore_carry_out(struct rw_restore *r)
{
    int rc = rw_restore_act(r, 0, r->plan.n_for_access);
    rc = rc || !r->newer ? rc : restore_newer(r);
    return rc ? rc : restore_topics(r);
}

static void deinit_one(struct rw_restore *r)
{
    rw_schema_set_deinit(&r->schemas);
    rw_arena_deinit(&r->arena);
}

void rw_restore_deinit(struct rw_restore *r)
{
    if (r->newer)
        deinit_one(r->newer);
    deinit_one(r);
}
