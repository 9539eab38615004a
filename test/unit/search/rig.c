/* Several tasks are out at a time and end in any order, as they do on threads. */
#include "rig.h"

#include <inttypes.h>
#include "base/assert.h"
#include "base/list.h"
#include "search/elements.h"
#include "search/match.h"

enum { TASKS = 3, TASKS_MAX = 32 };

void search_rig_open(struct search_rig *r, const struct rw_env *env, const char *dir)
{
    struct rw_cache *cache = rw_cache_new(env, 32 << 20);
    struct rw_log_config config;
    *r = (struct search_rig){
        .source = {env, cache, .topic = RW_STR_LIT("logs")},
        .build = {.granule_bytes = 4, .stripe_bytes = 8192, .memory_bytes = 24 << 20},
        .run = {env, cache, .tasks_max = TASKS, .page_rows = 7, .memory_bytes = 1 << 20}};
    rw_builder_init(&r->batch);
    rw_log_config_init(&config);
    int rc = rw_log_open(env, dir, &config, &(struct rw_log_open_args){0}, &r->source.log);
    RW_ASSERT(cache && rc == RW_OK);
}

void search_rig_close(struct search_rig *r)
{
    int rc = rw_log_destroy(r->source.log);
    RW_ASSERT(rc == RW_OK);
    rw_cache_free(r->source.cache);
    rw_builder_deinit(&r->batch);
    rw_buf_deinit(&r->answer);
    rw_buf_deinit(&r->explanation);
    rw_cold_rows_unref(r->rows);
    for (size_t i = 0; i < r->n_objects; i++)
        rw_buf_deinit(&r->objects[i]);
}

void search_rig_add(struct search_rig *r, int64_t ms, struct rw_str line)
{
    const struct rw_record record = {.timestamp = ms, .value = rw_slice(line.p, (size_t)line.n)};
    int rc = rw_builder_add(&r->batch, &record, NULL, 0);
    RW_ASSERT(rc == RW_OK);
}

void search_rig_add_labelled(struct search_rig *r, const char *name, const char *value,
                             const char *line)
{
    const struct rw_record record = {.value = rw_slice(line, strlen(line))};
    const struct rw_record_header label = {rw_str(name), rw_slice(value, strlen(value))};
    int rc = rw_builder_add(&r->batch, &record, &label, 1);
    RW_ASSERT(rc == RW_OK);
}

void search_rig_end_batch(struct search_rig *r)
{
    const struct rw_append_args args = {.as_leader = true, .built = &r->batch.header};
    struct rw_append_info info;
    struct rw_slice bytes;
    if (r->batch.count == 0)
        return;
    int rc = rw_builder_finish(&r->batch, &bytes);
    if (!rc)
        rc = rw_log_append(r->source.log, r->batch.finished->p, bytes.n, &args, &info);
    RW_ASSERT(rc == RW_OK);
    rw_builder_reset(&r->batch, 0);
}

static bool take_thread(void *arg)
{
    size_t *idle = arg;
    return *idle > 0 && (*idle)--;
}

static int index_a_round(struct search_rig *r, int64_t end, struct rw_index_state *ret_state)
{
    size_t idle = r->index_helpers;
    struct rw_index_backlog b = {end, .tail_min = 1, .take_thread = take_thread, .arg = &idle};
    int rc = rw_backlog_divide(&b, &r->source, &r->build);
    for (size_t i = b.n; !rc && i-- > 0;)
        rc = rw_stripe_build(&r->source, &r->build, b.ranges[i].from, b.ranges[i].to);
    r->index_rounds++;
    return rc ? rc : rw_catalog_settle(&r->source, ret_state);
}

int search_rig_index(struct search_rig *r, struct rw_index_state *ret_state)
{
    search_rig_end_batch(r);
    const int64_t end = rw_log_end(r->source.log);
    int rc;
    do
        rc = index_a_round(r, end, ret_state);
    while (!rc && (ret_state->tail < end || ret_state->holes));
    return rc;
}

int search_rig_upload(struct search_rig *r, int64_t below, enum rw_object_index index)
{
    const struct rw_pack_log_args args = {
        .object = {.name = {.from = r->rows ? rw_cold_rows_end(r->rows) : 0,
                            .random = r->n_objects},
                   .topic = r->source.topic,
                   .block_bytes = 2048},
        .below = below,
        .index = index,
        .schemas = r->run.schemas};
    struct rw_cold_row row = {.from = args.object.name.from};
    struct rw_cold_rows *rows;
    RW_ASSERT(r->n_objects < SEARCH_RIG_OBJECTS);
    int rc = rw_pack_log(r->source.log, &args, &row.object, &r->objects[r->n_objects]);
    if (rc)
        return rc;
    r->n_objects++;
    row.to = row.object.name.to;
    rc = rw_cold_rows_merge(r->rows, &row, 1, (struct rw_cold_keep){.end = INT64_MAX}, &rows);
    if (!rc) {
        rw_cold_rows_unref(r->rows);
        r->cold.rows = r->rows = rows;
    }
    return rc;
}

void search_rig_drop(struct search_rig *r, int64_t below)
{
    int rc = rw_log_trim(r->source.log, below);
    if (!rc)
        rc = rw_catalog_prune(r->source.env, rw_log_dir(r->source.log), below);
    RW_ASSERT(rc == RW_OK);
    r->cold.local_start = below;
}

static int64_t tick(struct rw_clock *clock)
{
    struct search_rig *r = RW_CONTAINER(clock, struct search_rig, clock);
    return r->now_us += r->tick_us;
}

void search_rig_make_long(struct search_rig *r, size_t tasks)
{
    r->clock = (struct rw_clock){.wall_ms = tick, .mono_us = tick};
    r->tick_us = 4000;
    r->env = *r->source.env;
    r->env.clock = &r->clock;
    r->run.env = &r->env;
    r->run.tasks_max = tasks;
}

static void get_ranges(struct search_rig *r, struct rw_fetched *f)
{
    const size_t before = r->gets;
    for (size_t i = 0; i < f->n; i++) {
        struct rw_fetched_range *range = &f->ranges[i];
        const struct rw_buf *object = &r->objects[range->name.random];
        if (!range->is_wanted)
            continue;
        RW_ASSERT(range->n > 0 && range->at + range->n <= object->n);
        rw_buf_add(&range->bytes, object->p + range->at, range->n);
        range->is_wanted = false;
        if (range->bytes.failed)
            rw_err_set(&range->err, RW_E_NOMEM, "out of memory");
        else if (r->spoil)
            r->spoil(r, range);
        r->gets++;
    }
    r->rounds += r->gets > before;
}

/* False: it has to go on later. Its view is older than what happens meanwhile, as that of a job. */
static bool execute(struct search_rig *r, struct rw_task *task)
{
    struct rw_cold_rows *rows = rw_cold_rows_ref(r->rows);
    const struct rw_cold_view view = r->cold;
    if (r->meanwhile)
        r->meanwhile(r);
    rw_task_set_schemas_current(task, r->has_caught_up || !r->catch_up);
    rw_task_execute(task, r->source.log, rows || r->meanwhile ? &view : NULL);
    rw_cold_rows_unref(rows);
    struct rw_fetched *f = rw_task_waits_for(task);
    if (r->catch_up && rw_task_wants_schemas(task)) {
        r->catch_up(r);
        r->has_caught_up = true;
    }
    if (f)
        get_ranges(r, f);
    return !f;
}

static void show_row(struct search_rig *r, const struct rw_query *q,
                     const struct rw_search_row *row)
{
    struct rw_search_record record;
    rw_buf_printf(&r->answer, "%" PRId64 " ", row->raw.offset);
    if (!r->shows_values)
        return;
    rw_search_record_init(&record);
    rw_search_record_set(&record, row->topic, row->partition, &row->raw);
    rw_buf_printf(&r->answer, "%" PRId64 " %d ", rw_search_record_time_ns(&record),
                  rw_search_record_level(&record));
    for (size_t i = 0; i < q->n_fields; i++) {
        const struct rw_str value = rw_elements_get(&record, q->fields[i]);
        rw_buf_printf(&r->answer, "%.*s ", value.p ? value.n : 6, value.p ? value.p : "(none)");
    }
    rw_search_record_deinit(&record);
}

static void drive(struct search_rig *r, const struct rw_query *q, struct rw_run *run)
{
    struct rw_task *out[TASKS_MAX];
    const struct rw_search_row *rows;
    size_t n_out = 0, n;
    while (n_out > 0 || !rw_run_is_over(run)) {
        while (n_out < TASKS_MAX && (out[n_out] = rw_run_next_task(run)))
            n_out++;
        RW_ASSERT(n_out > 0);
        r->most_tasks = n_out > r->most_tasks ? n_out : r->most_tasks;
        r->order = r->order * 6364136223846793005u + 1;
        struct rw_task **chosen = &out[(r->order >> 33) % n_out];
        if (!execute(r, *chosen)) {
            rw_run_task_waits(run, *chosen);
            continue;
        }
        rw_run_task_done(run, *chosen);
        *chosen = out[--n_out];
        for (; rw_run_take_rows(run, &rows, &n); rw_run_release_rows(run))
            for (size_t i = 0; i < n; i++)
                show_row(r, q, &rows[i]);
    }
}

static void ask_for_labels(struct rw_filter *f)
{
    for (; f; f = f->next) {
        f->label = f->field.n > 0 && f->kind != RW_FILTER_COMPARE;
        ask_for_labels(f->child);
    }
}

int search_rig_search(struct search_rig *r, struct rw_str query)
{
    struct rw_run_partition p = {r->source.topic,
                                 .start = r->rows ? r->cold.start : rw_log_start(r->source.log),
                                 .end = rw_log_end(r->source.log)};
    struct rw_query *q;
    struct rw_run *run;
    size_t n;
    rw_buf_clear(&r->answer);
    r->gets = r->rounds = r->most_tasks = 0;
    r->has_caught_up = false;
    int rc = rw_query_parse(query, 0, &q, NULL);
    if (!rc && r->asks_for_labels) {
        ask_for_labels(q->filter);
        q->by_labels = true;
    }
    if (rc || (rc = rw_run_new(q, &r->run, &run, NULL)) != RW_OK)
        return rc;
    if (rw_run_wants(run, &p))
        rw_run_add_partition(run, &p);
    q->only_fields = q->n_fields > 0;
    rw_run_begin(run);
    drive(r, q, run);
    for (const struct rw_search_group *g = rw_run_groups(run, &n); n > 0; g++, n--) {
        for (size_t i = 0; i < q->n_by; i++)
            rw_buf_printf(&r->answer, "%.*s,", g->values[i].n, g->values[i].p);
        rw_buf_printf(&r->answer, "%" PRIu64 " ", g->count);
        if (r->shows_values)
            rw_buf_printf(&r->answer, "%" PRId64 " %" PRIu64 " ", g->time_ms, g->bytes);
        for (size_t i = 0; r->shows_values && i < q->n_stats; i++)
            rw_buf_printf(&r->answer, "%.17g %s ", g->stats[i], g->digits[i].p);
    }
    rw_buf_clear(&r->explanation);
    if (r->shows_values)
        rw_run_explain(run, &r->explanation);
    r->progress = *rw_run_progress(run);
    rc = rw_run_error(run) ? rw_run_error(run)->code : RW_OK;
    rw_run_free(run);
    return rc;
}

int64_t search_rig_count_plainly(struct search_rig *r, struct rw_str query)
{
    struct rw_query *q = NULL;
    struct rw_matcher *m = NULL;
    struct rw_batches batches = {0};
    struct rw_search_record record;
    struct rw_record raw;
    int64_t n = rw_query_parse(query, 0, &q, NULL) || rw_matcher_new(q->filter, &m, NULL) ? -1 : 0;
    rw_search_record_init(&record);
    rw_batches_seek(&batches, &r->source, 0, rw_log_end(r->source.log));
    while (m && rw_batches_next(&batches) == 1 && rw_batches_unpack(&batches, false) == RW_OK)
        while (rw_batches_record(&batches, &raw)) {
            rw_search_record_set(&record, r->source.topic, 0, &raw);
            n += raw.timestamp >= q->from_ms && raw.timestamp < q->to_ms &&
                 rw_matcher_test(m, &record, RW_SAME_RECORD) == RW_VERDICT_YES;
        }
    rw_search_record_deinit(&record);
    rw_batches_deinit(&batches);
    rw_matcher_free(m);
    rw_query_free(q);
    return n;
}
