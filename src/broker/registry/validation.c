/* See validation.h. Until the copy has caught up, a batch may have the code RW_E_NOT_FOUND. */
#include "broker/registry/validation.h"

#include "base/order.h"
#include "broker/metrics/metrics.h"
#include "broker/registry/checker.h"

/* The producer's connection is not read meanwhile, and it may have five requests under way. */
enum { PATIENCE_US = 4000000 };

static int note_refused(struct rw_validated_batch *b, const struct rw_records *records,
                        const char *why, struct rw_arena *arena)
{
    const int32_t count = records->batch.records_count;
    const char *last = b->n_refused > 0 ? b->refused[b->n_refused - 1].why : "";
    if (!b->refused)
        b->refused =
            rw_arena_array(arena, (size_t)rw_min(count, RW_REFUSED_MAX), sizeof(*b->refused));
    why = strcmp(why, last) == 0 ? last : rw_arena_cstr(arena, rw_str(why));
    if (!b->refused || !why)
        return RW_E_NOMEM;
    b->refused[b->n_refused++] = (struct rw_refused_record){count - records->left - 1, why};
    return RW_OK;
}

static int judge_records(const struct rw_validation *v, struct rw_validated_batch *b,
                         struct rw_schema_checker *checker, struct rw_records *records)
{
    struct rw_record record;
    int rc = rw_records_open(records, b->bytes.p, b->bytes.n), verdict = RW_OK;
    b->n_refused = 0;
    while (!rc && verdict != RW_E_LIMIT && b->n_refused < RW_REFUSED_MAX &&
           (rc = rw_records_next(records, &record)) == 1) {
        verdict = rw_schema_checker_judge(checker, &record);
        if (verdict == RW_E_NOMEM || (verdict == RW_E_NOT_FOUND && !v->has_caught_up))
            return verdict;
        rc = verdict ? note_refused(b, records, checker->why.text, v->arena) : RW_OK;
    }
    return rc ? rc : b->n_refused > 0 ? RW_E_RECORD : RW_OK;
}

static void judge_on_worker(struct rw_job *job)
{
    const struct rw_validation *v = RW_CONTAINER(job, struct rw_validation, job);
    struct rw_records records = {0};
    struct rw_schema_checker checker;
    for (struct rw_validated_batch *b = v->first; b; b = b->next) {
        if (b->bytes.n == 0 || (v->has_caught_up && b->code != RW_E_NOT_FOUND))
            continue;
        rw_schema_checker_init(&checker, v->shard->broker, b->topic, b->rules, true);
        b->code = judge_records(v, b, &checker, &records);
        rw_schema_checker_deinit(&checker);
    }
    rw_records_deinit(&records);
}

static void end_validation(struct rw_validation *v)
{
    for (const struct rw_validated_batch *b = v->first; b; b = b->next)
        rw_metric_add(v->shard->metrics, RW_METRIC_SCHEMA_WRITES_REFUSED, b->code == RW_E_RECORD);
    v->done(v);
}

static void caught_up(struct rw_schemas_wait *w)
{
    struct rw_validation *v = RW_CONTAINER(w, struct rw_validation, wait);
    v->has_caught_up = w->code == RW_OK;
    if (v->has_caught_up)
        rw_validation_begin(v->shard, v);
    else
        end_validation(v);
}

static void judged(struct rw_job *job)
{
    struct rw_validation *v = RW_CONTAINER(job, struct rw_validation, job);
    const struct rw_validated_batch *b = v->first;
    while (b && b->code != RW_E_NOT_FOUND)
        b = b->next;
    if (!b) {
        end_validation(v);
        return;
    }
    v->wait = (struct rw_schemas_wait){.patience_us = PATIENCE_US, .done = caught_up};
    rw_schemas_wait(v->shard, &v->wait);
}

void rw_validation_begin(struct rw_shard *s, struct rw_validation *v)
{
    v->shard = s;
    v->job = (struct rw_job){.work = judge_on_worker, .done = judged};
    rw_shard_submit(s, RW_JOB_COMPUTE, &v->job);
}
