/* The partitions of a run, and how far each has been followed: TOPIC_ID.PARTITION.OFFSET, joined
 * by "~" behind a version. A partition that is not in a position is followed from its start. */
#include <inttypes.h>
#include <stdlib.h>
#include "base/mem.h"
#include "base/units.h"
#include "search/run/state.h"

#define POSITION_VERSION "1"

static bool may_match(struct rw_run *run, struct rw_str topic, int32_t partition)
{
    rw_search_record_set(&run->record, topic, partition, &(struct rw_record){0});
    return rw_matcher_test(run->matcher, &run->record, RW_SAME_PARTITION) != RW_VERDICT_NO ||
           run->record.failed;
}

bool rw_run_wants(struct rw_run *run, struct rw_run_partition *p)
{
    if (!may_match(run, p->topic, p->index))
        return false;
    p->named = !may_match(run, RW_STR_LIT("?"), p->index); /* no topic can have this name */
    return true;
}

static bool is_partition(const void *target, const void *key)
{
    const struct rw_run_partition *a = &((const struct rw_target *)target)->partition, *b = key;
    return a->index == b->index && rw_uuid_eq(a->topic_id, b->topic_id);
}

static uint64_t hash_of(const struct rw_run_partition *p)
{
    return rw_hash(p->topic_id.b, sizeof(p->topic_id.b)) ^ rw_hash(&p->index, sizeof(p->index));
}

/* NULL: no memory. */
static struct rw_target *target_of(struct rw_run *run, const struct rw_run_partition *p)
{
    const uint64_t hash = hash_of(p);
    struct rw_target *t = rw_map_get(&run->targets_by_id, hash, is_partition, p);
    if (t)
        return t;
    struct rw_target **targets =
        rw_array_grow(run->targets, run->n_targets, &run->targets_cap, sizeof(t));
    if (!targets)
        return NULL;
    run->targets = targets;
    t = rw_zalloc(sizeof(*t));
    if (!t || rw_map_put(&run->targets_by_id, hash, t)) {
        rw_free(t);
        return NULL;
    }
    t->partition = (struct rw_run_partition){.topic_id = p->topic_id, .index = p->index};
    t->position = (int32_t)run->n_targets;
    return targets[run->n_targets++] = t;
}

void rw_run_add_partition(struct rw_run *run, const struct rw_run_partition *p)
{
    struct rw_target *t = target_of(run, p);
    if (t && !t->topic && (t->topic = rw_zalloc((size_t)p->topic.n + 1)))
        memcpy(t->topic, p->topic.p, (size_t)p->topic.n);
    if (!t || !t->topic || run->record.failed) {
        rw_run_out_of_memory(run);
        return;
    }
    t->partition = *p;
    t->partition.topic.p = t->topic;
    const bool from_now = run->phase == RW_RUN_NEW && run->args.position.n <= 0;
    t->followed = from_now ? p->end : rw_min(rw_max(t->followed, p->start), p->end);
}

static void free_target(struct rw_target *t)
{
    rw_free(t->topic);
    rw_free(t);
}

bool rw_run_forget_deleted(struct rw_run *run, bool (*exists)(void *arg, struct rw_uuid topic_id),
                           void *arg)
{
    size_t kept = 0;
    if ((run->phase != RW_RUN_NEW && run->phase != RW_RUN_FOLLOW) || run->tasks_out ||
        run->page.n > 0)
        return false;
    for (size_t i = 0; i < run->n_targets; i++) {
        struct rw_target *t = run->targets[i];
        const bool is_missing = !exists(arg, t->partition.topic_id);
        if (is_missing && t->was_missing) {
            rw_map_remove(&run->targets_by_id, hash_of(&t->partition), t);
            free_target(t);
            continue;
        }
        t->was_missing = is_missing;
        t->position = (int32_t)kept;
        run->targets[kept++] = t;
    }
    run->n_targets = kept;
    return true;
}

void rw_run_free_targets(struct rw_run *run)
{
    for (size_t i = 0; i < run->n_targets; i++)
        free_target(run->targets[i]);
    rw_free(run->targets);
    rw_map_deinit(&run->targets_by_id);
}

void rw_run_set_held_back(struct rw_run *run, uint64_t records)
{
    /* Whoever follows gets no rows meanwhile, and learns the reason with a position. */
    run->position_moved |=
        run->phase == RW_RUN_FOLLOW && records != run->progress.records_held_back;
    run->progress.records_held_back = records;
}

static int by_name(const void *a, const void *b)
{
    const struct rw_target *const *x = a, *const *y = b;
    int order = rw_text_compare((*x)->partition.topic, (*y)->partition.topic);
    return order ? order : (*x)->partition.index - (*y)->partition.index;
}

void rw_run_sort_targets(struct rw_run *run)
{
    if (run->n_targets > 1)
        qsort(run->targets, run->n_targets, sizeof(*run->targets), by_name);
    for (size_t i = 0; i < run->n_targets; i++)
        run->targets[i]->position = (int32_t)i;
}

void rw_run_position(const struct rw_run *run, struct rw_buf *out)
{
    char id[RW_UUID_TEXT_SIZE];
    rw_buf_add_str(out, POSITION_VERSION);
    for (size_t i = 0; i < run->n_targets; i++) {
        const struct rw_target *t = run->targets[i];
        rw_uuid_format(t->partition.topic_id, id);
        if (run->args.is_share ? t->partition.topic.p != NULL : t->followed > 0)
            rw_buf_printf(out, "~%s.%" PRId32 ".%" PRId64, id, t->partition.index, t->followed);
    }
}

static struct rw_str take_until(struct rw_str *rest, char separator)
{
    const char *end = rest->p + rest->n, *found = memchr(rest->p, separator, (size_t)rest->n);
    const struct rw_str taken = rw_text_between(rest->p, found ? found : end);
    *rest = rw_text_between(found ? found + 1 : end, end);
    return taken;
}

int rw_run_read_position(struct rw_run *run, struct rw_str text, struct rw_err *ret_err)
{
    bool valid = rw_str_is(take_until(&text, '~'), POSITION_VERSION);
    while (valid && text.n > 0) {
        struct rw_run_partition p = {0};
        int64_t index, offset;
        valid = rw_uuid_parse(take_until(&text, '.'), &p.topic_id) &&
                rw_units_parse_int(take_until(&text, '.'), &index) &&
                (uint64_t)index <= INT32_MAX &&
                rw_units_parse_int(take_until(&text, '~'), &offset) && offset >= 0;
        if (!valid)
            break;
        p.index = (int32_t)index;
        struct rw_target *t = target_of(run, &p);
        if (!t)
            return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
        t->followed = offset;
    }
    return valid ? RW_OK
                 : rw_err_set(ret_err, RW_E_INVAL, "this is not a position that a search returned");
}
