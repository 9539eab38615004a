/*
 * The objects of deleted topics. A broker that had a replica, and has seen the record that removes
 * the topic, notes the duty as a file in the data directory before the replica's files go.
 * Shard 0 then empties the topic's folder, several times (rw_tiering_purge_pause_us), and removes
 * the note. Nothing is removed because the metadata merely lacks a topic, and nothing by a cluster
 * that does not own the objects.
 */
#include "broker/cold/tier_private.h"

#include <stdio.h>
#include "base/backoff.h"
#include "base/mem.h"
#include "base/text.h"
#include "broker/cold/folder.h"
#include "config/ownership.h"
#include "broker/health/troubles.h"
#include "broker/metadata/view.h"
#include "cold/notes.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"
#include "meta/trash.h"

#define NOTE_PREFIX "rollway-cold-"
#define NOTE_SUFFIX ".purge"

enum { NOTE_SIZE = 64, NAMES_MAX = 4000 /* at a time */, PAUSE_MAX_INTERVALS = 10 };

struct purge {
    struct rw_link link;
    struct rw_uuid topic_id;
    int64_t at_us;
    int32_t passes, failures;
};

/* It outlives a stop until the pass under way has ended. */
struct rw_cold_purges {
    struct rw_cold_shard *home;
    struct rw_link all;
    struct rw_timer timer;
    struct purge *current;
    struct rw_folder folder;
    struct rw_cold_listing listing;
    struct rw_job job;
    int64_t n;
};

/* ---- notes ---- */

static void name_note(struct rw_uuid topic_id, char ret_name[NOTE_SIZE])
{
    char id[RW_UUID_TEXT_SIZE];
    rw_uuid_format(topic_id, id);
    snprintf(ret_name, NOTE_SIZE, NOTE_PREFIX "%s" NOTE_SUFFIX, id);
}

void rw_cold_note_deleted(const struct rw_broker *b, struct rw_uuid topic_id, const char *log_dir)
{
    const char *root = rw_log_dir_path(b->store->dir);
    struct rw_file *file = NULL;
    struct rw_path path, rows;
    char name[NOTE_SIZE];
    name_note(topic_id, name);
    int rc = rw_path_join(&path, root, name, NULL);
    if (!rc)
        rc = rw_vfs_open(b->env->vfs, path.s, RW_OPEN_WRITE | RW_OPEN_CREATE, &file);
    rw_file_close(file);
    /* A full disk allows a rename, and nobody needs the rows any more. */
    if (rc == RW_E_FULL && rw_path_join(&rows, log_dir, RW_ROWS_NAME, NULL) == RW_OK &&
        b->env->vfs->ops->rename(b->env->vfs, rows.s, path.s) == RW_OK)
        rc = RW_OK;
    if (!rc)
        rc = b->env->vfs->ops->sync_dir(b->env->vfs, root);
    if (rc)
        rw_diag(b->env->diag, RW_WARN, "cold",
                "cannot note that a deleted topic has objects: a restart may leave them behind",
                rw_kv_str("file", name), rw_kv_code("error", rc));
}

/* ---- passes ---- */

static void schedule(struct rw_cold_purges *ps);

static void purges_free(struct rw_cold_purges *ps)
{
    struct rw_shard *s = ps->home->shard;
    for (struct rw_link *it; (it = rw_list_pop(&ps->all));)
        rw_free(RW_CONTAINER(it, struct purge, link));
    ps->home->purges = NULL;
    rw_free(ps);
    rw_shard_release(s);
}

static void end_pass(struct rw_cold_purges *ps)
{
    ps->current = NULL;
    rw_cold_listing_deinit(&ps->listing);
    if (ps->home->is_stopped || ps->n == 0)
        purges_free(ps);
    else
        schedule(ps);
}

static void remove_note(struct rw_job *job)
{
    const struct rw_cold_purges *ps = RW_CONTAINER(job, struct rw_cold_purges, job);
    const struct rw_broker *b = ps->home->shard->broker;
    char name[NOTE_SIZE];
    name_note(ps->current->topic_id, name);
    const int rc = rw_file_remove_in(b->env, rw_log_dir_path(b->store->dir), name);
    if (rc) /* the next start looks again */
        rw_diag(b->env->diag, RW_WARN, "cold", "cannot remove a note", rw_kv_str("file", name),
                rw_kv_code("error", rc));
}

static void note_removed(struct rw_job *job)
{
    struct rw_cold_purges *ps = RW_CONTAINER(job, struct rw_cold_purges, job);
    rw_list_remove(&ps->current->link);
    rw_free(ps->current);
    ps->n--;
    end_pass(ps);
}

static void end_purge(struct rw_cold_purges *ps)
{
    ps->job = (struct rw_job){.work = remove_note, .done = note_removed};
    rw_shard_submit(ps->home->shard, RW_JOB_BACKGROUND, &ps->job);
}

static void objects_removed(struct rw_folder *f)
{
    struct rw_cold_purges *ps = RW_CONTAINER(f, struct rw_cold_purges, folder);
    struct purge *purge = ps->current;
    const struct rw_shard *s = ps->home->shard;
    int64_t pause_us = 0;
    if (ps->home->is_stopped) {
        end_pass(ps);
        return;
    }
    const int64_t interval_us = rw_cold_interval_us(s);
    if (f->err.code) {
        rw_trouble_begin(s->broker, RW_TROUBLE_COLD_STALLED, "deleted topics", "%s", f->err.text);
        pause_us = rw_backoff(interval_us, PAUSE_MAX_INTERVALS * interval_us, purge->failures);
    } else {
        rw_trouble_end(s->broker, RW_TROUBLE_COLD_STALLED, "deleted topics");
        pause_us = f->pager.has_more ? 0 : rw_tiering_purge_pause_us(interval_us, ++purge->passes);
    }
    purge->failures = f->err.code ? purge->failures + (purge->failures < INT16_MAX) : 0;
    purge->at_us = rw_shard_now_us(s) + pause_us;
    if (pause_us < 0)
        end_purge(ps);
    else
        end_pass(ps);
}

static void leave_to_owner(struct rw_cold_purges *ps)
{
    char id[RW_UUID_TEXT_SIZE];
    rw_uuid_format(ps->current->topic_id, id);
    rw_diag(ps->home->shard->env->diag, RW_WARN, "cold",
            "the objects of a deleted topic stay, because this cluster does not own them",
            rw_kv_str("topic_id", id));
    end_purge(ps);
}

static void folder_listed(struct rw_folder *f)
{
    struct rw_cold_purges *ps = RW_CONTAINER(f, struct rw_cold_purges, folder);
    rw_cold_listing_sort(&ps->listing);
    if (f->err.code || ps->home->is_stopped)
        objects_removed(f);
    else if (rw_cold_is_claimed_by_other(&ps->listing, ps->current->topic_id,
                                         rw_config_ownership(f->shard->config).taken_over_ms))
        leave_to_owner(ps);
    else
        rw_folder_remove(f, ps->listing.names, ps->listing.n, objects_removed);
}

static struct purge *find_earliest(const struct rw_cold_purges *ps)
{
    struct purge *first = NULL;
    RW_LIST_EACH (it, &ps->all) {
        struct purge *purge = RW_CONTAINER(it, struct purge, link);
        if (!first || purge->at_us < first->at_us)
            first = purge;
    }
    return first;
}

/* A topic is back if the metadata was restored from a backup. */
static void begin_pass(struct rw_timer *timer)
{
    struct rw_cold_purges *ps = RW_CONTAINER(timer, struct rw_cold_purges, timer);
    ps->current = find_earliest(ps);
    const struct rw_shard *zero = ps->home->shard;
    if (rw_meta_topic_by_id(&zero->view->meta, ps->current->topic_id)) {
        end_purge(ps);
    } else if (rw_meta_trashed(&zero->view->meta, ps->current->topic_id)) {
        /* The shard that has erased its log may be a moment ahead of this one. */
        ps->current->at_us = rw_shard_now_us(zero) + rw_cold_interval_us(zero);
        end_pass(ps);
    } else if (rw_ownership_is_copy(rw_config_ownership(zero->config))) {
        leave_to_owner(ps);
    } else {
        rw_folder_list(&ps->folder, ps->current->topic_id, -1, NAMES_MAX, &ps->listing,
                       folder_listed);
    }
}

static void schedule(struct rw_cold_purges *ps)
{
    if (!ps->current)
        rw_timer_start_at(ps->home->shard->loop, &ps->timer, find_earliest(ps)->at_us);
}

/* Without memory or a bucket, the note is left to the next start. */
static void add_purge(struct rw_cold_shard *home, struct rw_uuid topic_id, int64_t pause_us)
{
    struct rw_cold_purges *ps = home->purges;
    if (home->is_stopped || !home->shard->broker->bucket)
        return;
    if (ps)
        RW_LIST_EACH (it, &ps->all)
            if (rw_uuid_eq(RW_CONTAINER(it, struct purge, link)->topic_id, topic_id))
                return;
    struct purge *purge = rw_zalloc(sizeof(*purge));
    if (purge && !ps && (ps = home->purges = rw_zalloc(sizeof(*ps)))) {
        ps->home = home;
        ps->folder.shard = home->shard;
        ps->timer.fire = begin_pass;
        rw_list_init(&ps->all);
        rw_shard_hold(home->shard);
    }
    if (!purge || !ps) {
        rw_free(purge);
        return;
    }
    purge->topic_id = topic_id;
    purge->at_us = rw_shard_now_us(home->shard) + pause_us;
    rw_list_push(&ps->all, &purge->link);
    ps->n++;
    schedule(ps);
}

int64_t rw_purges_count(const struct rw_cold_shard *home)
{
    return home->purges ? home->purges->n : 0;
}

void rw_purges_stop(struct rw_cold_shard *home)
{
    struct rw_cold_purges *ps = home->purges;
    if (!ps)
        return;
    rw_timer_stop(home->shard->loop, &ps->timer);
    if (ps->current)
        rw_folder_cancel(&ps->folder);
    else
        purges_free(ps);
}

/* ---- a partition leaves ---- */

struct deletion {
    struct rw_job job;
    struct rw_msg msg;
    struct rw_partition *held; /* so that its files stay until the note is there */
    struct rw_uuid topic_id;
    bool has_led;
};

static void deletion_returned(struct rw_shard *s, struct rw_msg *m)
{
    struct deletion *d = RW_CONTAINER(m, struct deletion, msg);
    (void)s;
    (void)rw_partition_release(d->held);
    rw_free(d);
}

/* Followers give the leaders a start, and mostly find nothing left. */
static void deletion_arrived(struct rw_shard *zero, struct rw_msg *m)
{
    struct deletion *d = RW_CONTAINER(m, struct deletion, msg);
    if (!zero->cold->is_stopped)
        add_purge(zero->cold, d->topic_id, d->has_led ? 0 : rw_cold_interval_us(zero));
    d->msg.run = deletion_returned;
    rw_shard_send(d->held->shard, &d->msg);
}

static void write_note(struct rw_job *job)
{
    const struct deletion *d = RW_CONTAINER(job, struct deletion, job);
    rw_cold_note_deleted(d->held->shard->broker, d->topic_id, d->held->dir);
}

static void note_written(struct rw_job *job)
{
    struct deletion *d = RW_CONTAINER(job, struct deletion, job);
    d->msg.run = deletion_arrived;
    rw_shard_send(d->held->shard->broker->shards[0], &d->msg);
}

static void add_deletion(struct rw_partition *p, struct rw_uuid topic_id)
{
    struct deletion *d = rw_alloc(sizeof(*d));
    if (!d)
        return;
    *d = (struct deletion){.job = {.work = write_note, .done = note_written},
                           .held = p,
                           .topic_id = topic_id,
                           .has_led = p->part.role == RW_PART_LEADER};
    p->held++;
    rw_shard_submit(p->shard, RW_JOB_BACKGROUND, &d->job);
}

void rw_purges_add(struct rw_partition *p)
{
    struct rw_buf sources = {0};
    struct rw_uuid id;
    add_deletion(p, p->topic_id);
    rw_partition_list_sources(p, &sources);
    for (size_t at = 0; at + sizeof(id.b) <= sources.n; at += sizeof(id.b)) {
        memcpy(id.b, sources.p + at, sizeof(id.b));
        add_deletion(p, id);
    }
    rw_buf_deinit(&sources);
}

/* ---- notes of an earlier run, or of logs in the trash ---- */

struct search {
    struct rw_job job;
    struct rw_shard *zero;
    struct rw_buf ids;
};

static int see_name(void *ids, const char *name)
{
    struct rw_str text = rw_str(name);
    struct rw_uuid id;
    if (!rw_name_ends(name, NOTE_SUFFIX) || !rw_text_skip(&text, NOTE_PREFIX))
        return RW_OK;
    text.n -= (int32_t)strlen(NOTE_SUFFIX);
    if (text.n > 0 && rw_uuid_parse(text, &id))
        rw_buf_add(ids, id.b, sizeof(id.b));
    return RW_OK;
}

static void find_notes(struct rw_job *job)
{
    struct search *q = RW_CONTAINER(job, struct search, job);
    const struct rw_broker *b = q->zero->broker;
    const int rc =
        b->env->vfs->ops->list(b->env->vfs, rw_log_dir_path(b->store->dir), see_name, &q->ids);
    if (rc)
        rw_diag(b->env->diag, RW_WARN, "cold", "cannot look for the notes of deleted topics",
                rw_kv_code("error", rc));
}

static void notes_found(struct rw_job *job)
{
    struct search *q = RW_CONTAINER(job, struct search, job);
    struct rw_shard *zero = q->zero;
    struct rw_uuid id;
    for (size_t at = 0; at + sizeof(id.b) <= q->ids.n; at += sizeof(id.b)) {
        memcpy(id.b, q->ids.p + at, sizeof(id.b));
        add_purge(zero->cold, id, 0);
    }
    rw_buf_deinit(&q->ids);
    rw_free(q);
    rw_shard_release(zero);
}

void rw_cold_resume_purges(struct rw_shard *zero)
{
    struct search *q = zero->broker->bucket ? rw_alloc(sizeof(*q)) : NULL;
    if (!q)
        return;
    *q = (struct search){.job = {.work = find_notes, .done = notes_found}, .zero = zero};
    rw_shard_hold(zero);
    rw_shard_submit(zero, RW_JOB_BACKGROUND, &q->job);
}

static void notes_announced(struct rw_shard *zero, struct rw_msg *m)
{
    rw_free(m);
    if (!zero->cold->is_stopped)
        rw_cold_resume_purges(zero);
}

void rw_cold_find_purges(struct rw_shard *s)
{
    struct rw_msg *m = s->cold->is_stopped ? NULL : rw_zalloc(sizeof(*m));
    if (!m) /* the notes are left to the next start */
        return;
    m->run = notes_announced;
    rw_shard_send(s->broker->shards[0], m);
}
