/*
 * See survivor.h. The result is a snapshot far beyond the log's end. That is one rename, after
 * which the next start of any version drops the log below it.
 */
#include "metalog/survivor.h"

#include "base/order.h"
#include "metalog/metalog.h"
#include "metalog/snapshot_file.h"
#include "metalog/stored_log.h"
#include "metalog/stored_quorum.h"
#include "log/format/checkpoint.h"
#include "log/datadir/dir.h"
#include "meta/rollback.h"
#include "meta/salvage.h"

/* ---- reading ---- */

static int read_image(struct rw_survivor *s, bool corrects)
{
    struct rw_remains *r = &s->remains;
    const struct rw_examination how = {.state = &s->state,
                                       .was_clean = rw_file_is_in(s->env, s->dir, RW_CLEAN_NAME),
                                       .corrects = corrects};
    int rc = rw_stored_log_examine(s->env, s->dir, how, r);
    if (rc == RW_OK)
        rc = rw_salvage_replay(&s->image, rw_slice(r->snapshot_bytes.p, r->snapshot_bytes.n));
    return rc ? rc : rw_salvage_replay(&s->image, rw_slice(r->batches.p, r->batches.n));
}

/* -1: it cannot be told. */
static int32_t read_latest_epoch(const struct rw_env *env, const char *path)
{
    const struct rw_log_open_args how = {.read_only = true};
    struct rw_log_config config;
    struct rw_log *log = NULL;
    rw_log_config_init(&config);
    if (rw_log_open(env, path, &config, &how, &log))
        return -1;
    const int32_t epoch = rw_log_latest_epoch(log);
    (void)rw_log_close(log, false); /* read-only: nothing to lose */
    return epoch;
}

static void note_adopted(struct rw_buf *names, const char *topic)
{
    for (size_t at = 0; at < names->n; at += strlen((const char *)names->p + at) + 1)
        if (strcmp((const char *)names->p + at, topic) == 0)
            return;
    rw_buf_add(names, topic, strlen(topic) + 1);
}

static int see_directory(void *arg, const char *name)
{
    struct rw_survivor *s = arg;
    struct rw_found_log log = {.node_id = s->node_id};
    struct rw_path path;
    char topic[256];
    if (strlen(name) >= sizeof(topic) || strcmp(name, RW_METALOG_NAME) == 0 ||
        !rw_name_partition(name, topic, &log.partition) ||
        rw_path_join(&path, s->dir, name, NULL) ||
        rw_partition_meta_load(s->env, path.s, &log.topic_id))
        return RW_OK; /* a broker reports the records of such a directory */
    log.topic = rw_str(topic);
    if (!rw_salvage_lacks(&s->image, &log))
        return RW_OK;
    log.latest_epoch = read_latest_epoch(s->env, path.s);
    note_adopted(&s->adopted, topic);
    return s->adopted.failed ? RW_E_NOMEM : rw_salvage_adopt(&s->image, &log);
}

int rw_survivor_read(struct rw_survivor *s, const struct rw_env *env, const char *data_dir,
                     int32_t node_id)
{
    struct rw_path dir;
    *s = (struct rw_survivor){.env = env, .dir = data_dir, .node_id = node_id};
    rw_meta_init(&s->image);
    int rc = rw_path_join(&dir, data_dir, RW_METALOG_NAME, NULL);
    if (rc == RW_OK)
        rc = rw_quorum_state_read(env, dir.s, RW_RAFT_NOBODY, &s->state);
    if (rc == RW_OK || rc == RW_E_CORRUPT)
        rc = read_image(s, true);
    return rc ? rc : env->vfs->ops->list(env->vfs, data_dir, see_directory, s);
}

void rw_survivor_deinit(struct rw_survivor *s)
{
    rw_remains_deinit(&s->remains);
    rw_meta_deinit(&s->image);
    rw_buf_deinit(&s->adopted);
}

/* ---- writing ---- */

static int leap_counters(struct rw_meta *image, int64_t now_ms)
{
    struct rw_arena arena;
    struct rw_meta_records list = {.arena = &arena};
    rw_arena_init(&arena, 0);
    int rc = rw_decide_rollback(image, now_ms, &list);
    for (size_t i = 0; i < list.n && rc == RW_OK; i++)
        rc = rw_meta_apply(image, list.items[i].type, list.items[i].m, NULL);
    rw_arena_deinit(&arena);
    return rc;
}

/* ret_log: a log of that snapshot alone. */
static int make_snapshot(struct rw_survivor *s, struct rw_remains *ret_log)
{
    const struct rw_remains *r = &s->remains;
    const int64_t now_ms = rw_wall_ms(s->env->clock);
    const struct rw_raft_mark reach = rw_remains_reach(r);
    struct rw_snapshot snapshot = {
        .offset = reach.end + RW_ROLLBACK_OFFSET_LEAP,
        .epoch = (int32_t)rw_max(0, rw_max(reach.epoch, rw_remains_last(r).epoch))};
    struct rw_buf history = {0};
    rw_buf_add(&history, r->snapshot_bytes.p, r->snapshot_bytes.n);
    rw_buf_add(&history, r->batches.p, r->batches.n);
    int rc = history.failed ? RW_E_NOMEM : leap_counters(&s->image, now_ms);
    if (rc == RW_OK)
        rc = rw_metalog_encode(rw_slice(history.p, history.n), &s->image, now_ms, &snapshot);
    rw_buf_deinit(&history);
    *ret_log = (struct rw_remains){.snapshot = {snapshot.offset, snapshot.epoch},
                                   .snapshot_bytes = snapshot.bytes};
    return rc;
}

static int add_snapshot(const struct rw_survivor *s, const struct rw_remains *log)
{
    struct rw_path dir;
    const int rc = rw_path_join(&dir, s->dir, RW_METALOG_NAME, NULL);
    return rc ? rc
              : rw_snapshot_write(s->env, dir.s, log->snapshot,
                                  rw_slice(log->snapshot_bytes.p, log->snapshot_bytes.n));
}

int rw_survivor_recover(struct rw_survivor *s)
{
    const struct rw_remains *r = &s->remains;
    struct rw_remains log = {0};
    if (s->state.writer == RW_STATE_KAFKAS)
        return RW_E_UNSUPPORTED;
    const bool is_intact = rw_remains_are_whole(r) && r->corrected == 0 && !s->state.is_damaged &&
                           rw_remains_last(r).end > 0;
    s->state.begins_alone = true;
    int rc = make_snapshot(s, &log);
    s->state.leader_epoch = (int32_t)rw_max(s->state.leader_epoch, log.snapshot.epoch);
    if (rc == RW_OK && !is_intact)
        rc = rw_stored_log_replace(s->env, s->dir, &log, s->state, true);
    /* In this order: with records of its own the log must never meet the old quorum again. */
    if (rc == RW_OK && is_intact)
        rc = rw_stored_quorum_begin_alone(s->env, s->dir);
    if (rc == RW_OK && is_intact)
        rc = add_snapshot(s, &log);
    rw_remains_deinit(&log);
    return rc;
}

/* A backup may have copied quorum-state later than the log, so its mark proves nothing here. */
int rw_survivor_renew(const struct rw_env *env, const char *data_dir)
{
    struct rw_survivor s = {.env = env, .dir = data_dir};
    struct rw_remains log = {0};
    rw_meta_init(&s.image);
    int rc = read_image(&s, false);
    if (rc == RW_OK && !rw_remains_are_whole(&s.remains))
        rc = RW_E_CORRUPT;
    if (rc == RW_OK)
        rc = make_snapshot(&s, &log);
    if (rc == RW_OK)
        rc = add_snapshot(&s, &log);
    rw_remains_deinit(&log);
    rw_survivor_deinit(&s);
    return rc;
}

int rw_survivor_fit_marks(const struct rw_env *env, const char *data_dir)
{
    const struct rw_quorum_state none = {0};
    struct rw_quorum_state state;
    struct rw_remains found = {0};
    struct rw_path dir;
    int rc = rw_path_join(&dir, data_dir, RW_METALOG_NAME, NULL);
    if (rc == RW_OK)
        rc = rw_quorum_state_read(env, dir.s, RW_RAFT_NOBODY, &state);
    if (rc == RW_OK)
        rc = rw_stored_log_examine(env, data_dir, (struct rw_examination){.state = &none}, &found);
    const struct rw_raft_mark last = rw_remains_last(&found);
    rw_remains_deinit(&found);
    if (rc || rw_max(state.synced.end, state.committed) <= last.end)
        return rc;
    state.synced = last;
    state.committed = rw_min(state.committed, last.end);
    return rw_quorum_state_write(env, dir.s, &state);
}
