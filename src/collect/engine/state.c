/*
 * Takes up where the last process has committed.
 *
 *   STATE/.lock
 *   STATE/positions   collect/positions.h
 *   STATE/spool/      logger/spool/spool.h, with one lane for each topic, and for each route's
 */
#include <errno.h>
#include <sys/stat.h>
#include "base/assert.h"
#include "base/mem.h"
#include "collect/engine/collect.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"
#include "os/os.h"

enum { STOP_DRAIN_MS = 2000 };

#define ANEW_HINT "if you delete %s/positions, every file is read again from the beginning"

int rw_collect_lock_state(struct rw_collector *c)
{
    for (char *slash = c->o.state; (slash = strchr(slash + 1, '/'));) {
        *slash = 0;
        (void)mkdir(c->o.state, 0755); /* what is wrong is told by the last */
        *slash = '/';
    }
    /* The spool has lines that not everybody may read. */
    int rc = mkdir(c->o.state, 0700) == 0 || errno == EEXIST ? RW_OK : rw_os_code(errno);
    if (!rc)
        rc = rw_file_lock_in(rw_os_env(), c->o.state, ".lock", &c->store.lock);
    if (rc == RW_E_LOCKED)
        return rw_collect_give_up(
            c, rc, "let that collector read all files, or give this one another --state",
            "another collector uses %s", c->o.state);
    return rc ? rw_collect_give_up(c, RW_E_IO, "choose another directory with --state DIR",
                                   "%s cannot be written: %s", c->o.state, rw_code_text(rc))
              : RW_OK;
}

/* ---- positions ---- */

struct loading {
    struct rw_collector *c;
    struct rw_map serials;
};

/* It is stored by its real path, and its label is the link that has led there. Release 0.4.0
 * did not store who made that link. */
static struct rw_collect_log *add_stored_log(struct rw_collector *c,
                                             const struct rw_collect_place *place)
{
    struct rw_collect_log *log = rw_collect_add_log(c, place->log.p, place->label.p);
    struct rw_collect_target target;
    if (place->has_linked_by || strcmp(log->path, log->label) == 0)
        return log;
    const int rc = rw_collect_follow(log->label, &target);
    if (!rc || rc == RW_COLLECT_REFUSED)
        log->linked_by = target.linked_by;
    return log;
}

static bool has_serial(const void *trail, const void *serial)
{
    return ((const struct rw_collect_trail *)trail)->at.serial == *(const uint64_t *)serial;
}

static int load_place(void *arg, const struct rw_collect_place *place)
{
    struct loading *l = arg;
    struct rw_collector *c = l->c;
    const uint64_t hash = rw_hash(&place->serial, sizeof(place->serial));
    struct rw_collect_trail *t = rw_map_get(&l->serials, hash, has_serial, &place->serial);
    if (t) {
        rw_map_remove(&l->serials, hash, t);
        rw_collect_forget(c, t);
    }
    if (place->path.n == 0)
        return RW_OK;
    struct rw_collect_log *log = rw_collect_find_log(c, place->log.p);
    log = log ? log : add_stored_log(c, place);
    t = rw_collect_add_trail(c, log, place->path.p, &place->file);
    log->pattern = place->pattern;
    if (place->has_linked_by)
        log->linked_by = place->linked_by;
    t->at = *place;
    t->role = RW_COLLECT_FOLLOWED;
    c->last_serial = place->serial > c->last_serial ? place->serial : c->last_serial;
    return rw_map_put(&l->serials, hash, t);
}

/* Release 0.4.0 made a second log of each folder in which it had found a rotated file. Returns the
 * first; NULL: this is no such log. */
static struct rw_collect_log *adopter_of(struct rw_collector *c, const struct rw_collect_log *log)
{
    struct rw_collect_log *first = rw_collect_find_log(c, log->label);
    return first != log && rw_str_eq(rw_collect_name_of(log->path), rw_collect_name_of(log->label))
               ? first
               : NULL;
}

/* The files of a pattern that is no longer given are remembered, because it may be given again. */
static void sort_out_logs(struct rw_collector *c)
{
    for (size_t i = 0; i < c->n_trails; i++) {
        struct rw_collect_trail *t = c->trails[i];
        if (!t->log)
            continue;
        struct rw_collect_log *adopter = adopter_of(c, t->log);
        const bool is_anothers = adopter && rw_collect_exists(t->log->path);
        if (adopter && !is_anothers)
            rw_collect_move_trail(c, t, adopter, t->path);
        t->log->is_wanted = !is_anothers &&
                            rw_collect_has_pattern(&c->o.patterns, t->log->pattern) &&
                            !rw_collect_is_excluded(c, t->log->label);
        if (!t->log->is_wanted && !t->at.lost_ms && !rw_collect_exists(t->log->path) &&
            !rw_collect_exists(t->path))
            t->at.lost_ms = rw_collect_wall_ms();
    }
    rw_collect_sort_trails(c);
    rw_collect_drop_empty_logs(c);
}

static void take_routing(struct rw_collector *c, const struct rw_collect_head *head)
{
    const struct rw_collect_head_routing *r = &head->routing;
    struct rw_collect_store *s = &c->store;
    s->spool_start = r->spool_start;
    s->n_earlier_lanes = r->n_lanes;
    for (int i = 0; i < r->n_lanes; i++) {
        snprintf(s->earlier_lanes[i].topic, RW_LG_TOPIC, "%s", r->lanes[i].topic.p);
        s->earlier_lanes[i].end = r->lanes[i].end;
    }
    if (!rw_str_is(head->topic, c->o.topic) || r->routes.n <= 0)
        return;
    rw_buf_add(&c->routing.routes.text, r->routes.p, (size_t)r->routes.n);
    memcpy(c->routing.routes.rules, r->rules, sizeof(r->rules));
}

static int take_head(struct rw_collector *c, const struct rw_collect_head *head)
{
    struct rw_collect_store *s = &c->store;
    s->has_earlier = true;
    s->earlier_end = head->spool_end;
    snprintf(s->earlier_topic, sizeof(s->earlier_topic), "%s", head->topic.p);
    if (rw_str_is(head->topic, c->o.topic))
        c->rules = head->rules;
    take_routing(c, head);
    const int rc = rw_collect_machines_read(&c->journal.machines, head->cursor);
    if (rc)
        return rc;
    rw_buf_add(&c->earlier_patterns, head->patterns.p, (size_t)head->patterns.n);
    rw_buf_add(&c->lines.parts.cuts, head->cuts.p, (size_t)head->cuts.n);
    if (head->patterns.n > 0 && head->patterns.p[head->patterns.n - 1])
        return RW_E_CORRUPT;
    if (c->o.only_looks)
        c->o.patterns = c->earlier_patterns;
    return RW_OK;
}

int rw_collect_load_state(struct rw_collector *c)
{
    struct rw_path path;
    struct rw_buf file = {0};
    struct rw_collect_head head;
    struct loading l = {.c = c};
    char hint[700];
    int rc = rw_path_join(&path, c->o.state, "positions", NULL);
    if (!rc)
        rc = rw_file_load(rw_os_env(), path.s, &file);
    if (!rc)
        rc = rw_collect_read_commits(rw_slice(file.p, file.n), load_place, &l, &head);
    if (!rc)
        rc = take_head(c, &head);
    rw_map_deinit(&l.serials);
    rw_buf_deinit(&file);
    if (rc == RW_E_NOT_FOUND && c->o.only_looks)
        return rw_collect_give_up(c, rc, "give the collector's --topic or --state",
                                  "no collector has run with the state directory %s", c->o.state);
    snprintf(hint, sizeof(hint), ANEW_HINT, c->o.state);
    if (rc && rc != RW_E_NOT_FOUND)
        return rw_collect_give_up(c, RW_E_IO, rc == RW_E_CORRUPT ? hint : NULL, "%s: %s", path.s,
                                  rc == RW_E_UNSUPPORTED ? "it was written by a later version"
                                                         : rw_code_text(rc));
    sort_out_logs(c);
    return RW_OK;
}

/* ---- the spool ---- */

int rw_collect_open_lane(struct rw_collector *c, const char *topic, int32_t number,
                         struct rw_lg_lane **ret_lane)
{
    struct rw_vfs *vfs = rw_os_env()->vfs;
    int rc = rw_lg_spool_lane(c->store.spool, topic, number, ret_lane);
    if (!rc) /* the names of the lane and of its file `shipped` have to last */
        rc = vfs->ops->sync_dir(vfs, rw_log_dir((*ret_lane)->log));
    return rc ? rc : vfs->ops->sync_dir(vfs, c->store.spool->path);
}

int rw_collect_skip_routed_lines(struct rw_collector *c)
{
    struct rw_collect_store *s = &c->store;
    struct rw_lg_lane *lane = s->outlets[0].lane;
    const int64_t start = s->spool_start;
    s->spool_start = 0;
    if (start == 0 || lane->at.acked >= start || rw_log_end(lane->log) < start)
        return RW_OK;
    RW_ASSERT(!s->shipper);
    lane->at.acked = start;
    return rw_lg_lane_save(lane, true);
}

/* What lies behind the commit was never sent, and is read again. */
static int cut_back(struct rw_collector *c, struct rw_lg_lane *lane, int64_t end)
{
    char hint[700];
    snprintf(hint, sizeof(hint), ANEW_HINT, c->o.state);
    if (lane->at.acked > end)
        return rw_collect_give_up(c, RW_E_IO, hint,
                                  "%s/positions is older than the spool beside it", c->o.state);
    if (rw_log_end(lane->log) < end) {
        lane->at.producer_id = RW_NO_PRODUCER_ID; /* new lines must not pass for those */
        rw_collect_note(c, "the spool in %s was corrupted or removed: its unsent lines are lost",
                        c->o.state);
    }
    const int rc = rw_lg_lane_truncate(lane, end);
    /* Before lines are added that a clone does not have. */
    return !rc && lane->at.inherited_end ? rw_lg_lane_save(lane, true) : rc;
}

/* A lane that the commit does not name was created after it. */
static int cut_back_routed(struct rw_collector *c, struct rw_lg_lane *lane)
{
    const struct rw_collect_store *s = &c->store;
    int64_t end = 0;
    for (int i = 0; i < s->n_earlier_lanes; i++)
        if (strcmp(s->earlier_lanes[i].topic, lane->topic) == 0)
            end = s->earlier_lanes[i].end;
    const int rc = cut_back(c, lane, end);
    /* They would be sent without the masks of the topic that they were routed from. */
    if (!rc && lane->at.acked < end && strcmp(s->earlier_topic, c->o.topic) != 0)
        return rw_collect_give_up(c, RW_E_INVAL, "send them first, with that --topic and --exit",
                                  "lines that were routed from topic %s wait in the spool",
                                  s->earlier_topic);
    return rc;
}

static int resume_spool(struct rw_collector *c)
{
    struct rw_collect_store *s = &c->store;
    int rc = rw_lg_spool_lane(s->spool, s->earlier_topic, 0, &s->outlets[0].lane);
    if (!rc)
        rc = cut_back(c, s->outlets[0].lane, s->earlier_end);
    if (!rc)
        rc = rw_collect_skip_routed_lines(c);
    for (unsigned i = 0; !rc && i < s->spool->n_lanes; i++)
        if (s->spool->lanes[i]->number == RW_COLLECT_ROUTED_LANE)
            rc = cut_back_routed(c, s->spool->lanes[i]);
    if (!rc && strcmp(s->earlier_topic, c->o.topic) != 0 && s->spool->n_lanes == RW_LG_LANES)
        rc = rw_lg_spool_remove_former(s->spool, s->earlier_topic, 0, 0);
    return rc;
}

int rw_collect_open_spool(struct rw_collector *c)
{
    struct rw_collect_store *s = &c->store;
    struct rw_lg_spool_options o = {.name = "spool",
                                    .bytes = c->o.spool_bytes_max,
                                    .overflow = RW_LG_SPOOL_BLOCK,
                                    .is_committed_by_owner = true};
    snprintf(o.dir, sizeof(o.dir), "%s", c->o.state);
    int rc = rw_lg_spool_open(rw_os_env(), &o, &s->spool, NULL);
    if (!rc && s->has_earlier)
        rc = resume_spool(c);
    if (!rc)
        rc = rw_collect_open_lane(c, c->o.topic, 0, &s->outlets[0].lane);
    if (!rc)
        c->o.spool_bytes_max = s->spool->o.bytes;
    else if (!c->o.err->text[0])
        return rw_collect_give_up(c, RW_E_IO, NULL, "the spool in %s: %s", c->o.state,
                                  rw_code_text(rc));
    return rc;
}

void rw_collect_close_store(struct rw_collector *c)
{
    struct rw_collect_store *s = &c->store;
    if (s->shipper)
        rw_lg_shipper_stop(s->shipper, STOP_DRAIN_MS);
    if (s->spool) {
        rw_lg_spool_tidy(s->spool);
        rw_lg_spool_close(s->spool);
    }
    while (s->n_staged > 0)
        rw_buf_deinit(&s->staged[--s->n_staged].bytes);
    rw_free(s->staged);
    for (int i = 0; i <= RW_ROUTE_TOPICS_MAX; i++)
        rw_builder_deinit(&s->outlets[i].builder);
    rw_buf_deinit(&s->forgotten);
    rw_file_close(s->positions);
    rw_file_close(s->lock);
}
