/* As in restore/schemas.c, schemas go through the registry's writer. Only another registry's topic,
 * in a cluster where Rollway is not the writer either, is mirrored as a topic. */
#include "backup/mirror/round.h"

#include "backup/live_reader.h"
#include "backup/schemas/merge.h"
#include "meta/rollback.h"
#include "meta/schemas.h"
#include "registry/records.h"

static bool is_written_by_rollway(const struct rw_seen_topics *all)
{
    const struct rw_seen_topic *t = rw_seen_topic(all, RW_SCHEMAS_TOPIC);
    return t && rw_str_is(rw_known_own(t->settings, RW_SCHEMAS_MARK), "true");
}

static bool go_through_writer(const struct rw_round *round)
{
    return is_written_by_rollway(&round->there) || is_written_by_rollway(&round->here);
}

bool rw_round_copies_schemas_topic(const struct rw_mirror *m)
{
    const struct rw_seen_topic *t = rw_seen_topic(&m->round->there, RW_SCHEMAS_TOPIC);
    return t && !t->error && !m->args.no_schemas && !go_through_writer(m->round) &&
           rw_mirror_wants(&m->args, t->there);
}

static int read_schemas(struct rw_admin *a, const struct rw_seen_topic *t,
                        struct rw_schema_set *into)
{
    struct rw_live_reader r = {.range = {a, t->there, 0, t->starts->offset, t->ends->offset}};
    struct rw_subjects all = {0};
    struct rw_arena scratch = {0};
    int read = 0, rc = RW_OK;
    while (!rc && (read = rw_live_reader_next(&r)) == 1) {
        const struct rw_machine_record record = {r.record.key, r.record.value,
                                                 .offset = r.record.offset};
        rw_arena_reset(&scratch);
        rc = rw_subjects_apply(&all, &record, &scratch);
    }
    rc = rc ? rc : rw_schema_set_take(into, &all);
    rw_schema_set_sort(into);
    rw_live_reader_deinit(&r);
    rw_arena_deinit(&scratch);
    rw_subjects_deinit(&all);
    return rc ? rw_client_fail(a->err, rc, "the source's schemas: %s", rw_code_text(rc)) : read;
}

static int merge(struct rw_mirror *m, const struct rw_seen_topic *t, bool is_dry)
{
    struct rw_schema_set all = {0};
    /* A cluster that has clients of its own keeps its levels and modes. */
    struct rw_schema_merge merging = {
        &m->target, rw_mirror_tell_fault, "the source",
        "with --no-schemas the records are mirrored, and are decoded with this registry's schemas",
        .updates = m->args.n_topics == 0 && !m->round->has_promoted};
    int rc = read_schemas(&m->source, t, &all);
    /* The source goes on giving ids, so this registry has to give others. */
    all.highest_id = rw_floors((struct rw_history){.schema_id = all.highest_id}).schema_id;
    rc = rc ? rc : rw_schema_merge_plan(&merging, &all);
    merging.n_below = 0; /* that floor is the only reason */
    if (!rc)
        rw_schema_merge_tell(&merging, &all);
    rc = rc || is_dry ? rc : rw_schema_merge_carry_out(&merging);
    rw_schema_merge_deinit(&merging);
    rw_schema_set_deinit(&all);
    return rc;
}

int rw_round_add_schemas(struct rw_mirror *m, bool is_dry)
{
    const struct rw_seen_topic *t = rw_seen_topic(&m->round->there, RW_SCHEMAS_TOPIC);
    if (m->args.no_schemas || rw_round_copies_schemas_topic(m))
        return RW_OK;
    if (!t)
        return RW_OK;
    if (t->error || t->n_partitions == 0 || t->starts->offset < 0 || t->ends->offset < 0)
        return rw_admin_refuse(&m->source, RW_E_AGAIN, "--no-schemas continues without the schemas",
                               "the source does not describe " RW_SCHEMAS_TOPIC ": %s",
                               t->error ? rw_kerr_name(t->error) : "it has no leader");
    if (!go_through_writer(m->round)) {
        rw_admin_tell(&m->target,
                      "another registry's schemas are mirrored only if " RW_SCHEMAS_TOPIC
                      " is among the topics");
        return RW_OK;
    }
    const int rc = t->ends->offset == m->schemas_end ? RW_OK : merge(m, t, is_dry);
    if (!rc && !is_dry)
        m->schemas_end = t->ends->offset;
    if (rc && !m->target.err->hint[0])
        rw_client_hint(m->target.err, "--no-schemas continues without the schemas");
    return rc;
}
