/*
 * The topics of a generation, at one moment.
 *
 * 1. The moment is fixed, and the compacted topics are copied up to it.
 * 2. If compaction may have passed the moment in one of them (pieces.c), step 1 is repeated. It
 *    then fetches only what is new, which compaction has had little time to reach.
 * 3. The other topics are copied up to the last moment, and then the schemas.
 *
 * The copiers fetch several partitions at once, of any topics of one rank. Topics are entered in
 * their order, whichever is fetched first.
 *
 * A topic that is deleted meanwhile is passed over. One that is being restored keeps its copy.
 */
#include "backup/create/cluster.h"

#include <inttypes.h>
#include "admin/settings.h"
#include "backup/create/reader.h"
#include "backup/piece_reader.h"
#include "backup/schemas/stored.h"
#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"
#include "client/consumer.h"
#include "meta/alerts.h"
#include "meta/image.h"
#include "wire/error.h"

enum { ROUNDS_MAX = 20 };

struct topic {
    struct rw_topic *there;
    struct rw_uuid told_id, id; /* at the moment; they differ if the cluster tells none */
    struct rw_taken_settings settings;
    struct rw_taken_log *logs;
    int32_t n_logs;
    int32_t n_unfinished; /* of them, while it is fetched */
    bool is_described, is_fetched;
    bool is_short; /* the generation before has more records under another id */
};

struct fetch {
    struct rw_log_fetch log;
    struct topic *topic;
};

struct topics {
    struct rw_cluster_copy *copy;
    struct topic *at; /* in the order of the cluster's, which only grow */
    size_t n, cap;
    struct rw_meta earlier; /* of the generation before, once a restore was met */
};

/* ---- which there are ---- */

static void forget_logs(struct topic *t)
{
    for (int32_t i = 0; i < t->n_logs; i++)
        rw_backup_log_deinit(&t->logs[i].log);
    rw_free(t->logs);
    *t = (struct topic){t->there, .told_id = t->there->id};
}

static int follow_partitions(const struct rw_cluster_copy *c, struct topic *t)
{
    if (!rw_uuid_eq(t->told_id, t->there->id))
        forget_logs(t);
    t->id = rw_cluster_copy_id_of(c, t->there);
    if (t->n_logs >= t->there->n_partitions)
        return RW_OK;
    struct rw_taken_log *logs =
        rw_realloc_array(t->logs, (size_t)t->there->n_partitions, sizeof(*logs));
    if (!logs)
        return RW_E_NOMEM;
    for (t->logs = logs; t->n_logs < t->there->n_partitions; t->n_logs++) {
        struct rw_taken_log *l = &logs[t->n_logs];
        *l = (struct rw_taken_log){.log.topic_id = t->id};
        if ((size_t)snprintf(l->log.name, sizeof(l->log.name), "%s-%" PRId32, t->there->name,
                             t->n_logs) >= sizeof(l->log.name))
            l->fault = "has too long a name";
    }
    return RW_OK;
}

/* name: of one topic, or NULL for all. */
static int learn_topics(struct topics *all, const char *name)
{
    const struct rw_admin *admin = all->copy->admin;
    int rc = rw_cluster_refresh(admin->cluster, &name, name ? 1 : -1, false, admin->err);
    while (!rc && all->n < (size_t)admin->cluster->n_topics) {
        struct topic *at = rw_array_grow(all->at, all->n, &all->cap, sizeof(*at));
        if (!at)
            return rw_client_no_memory(admin->err);
        all->at = at;
        at[all->n] = (struct topic){.there = admin->cluster->topics[all->n]};
        all->n++;
    }
    for (size_t i = 0; !rc && i < all->n; i++)
        if ((!name || strcmp(name, all->at[i].there->name) == 0) &&
            follow_partitions(all->copy, &all->at[i]))
            rc = rw_client_no_memory(admin->err);
    return rc;
}

static bool is_gone(const struct topic *t)
{
    return t->there->error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION ||
           (!t->there->error && !rw_uuid_eq(t->told_id, t->there->id));
}

/* Records are fetched by the topic's name, so only this shows whose they were. */
static int look_again(const struct rw_cluster_copy *c, const struct topic *t)
{
    const char *name = t->there->name;
    return rw_cluster_refresh(c->admin->cluster, &name, 1, false, c->admin->err);
}

static bool is_of_rank(const struct rw_cluster_copy *c, const struct topic *t, int rank)
{
    const char *name = t->there->name;
    return t->n_logs > 0 && !is_gone(t) && rw_backup_rank(t->logs->log.name) == rank &&
           !(c->skips_alerts && strcmp(name, RW_ALERTS_TOPIC) == 0) &&
           !(c->skips_schemas && strcmp(name, RW_SCHEMAS_TOPIC) == 0);
}

/* A broker that is down may have led many partitions. Only the first is waited for. */
static bool is_worth_asking(const struct rw_cluster_copy *c, struct topic *t, int32_t i)
{
    if (is_gone(t) || t->logs[i].fault)
        return false;
    if (c->has_waited && i < t->there->n_partitions && t->there->partitions[i].leader < 0)
        t->logs[i].fault = "has no leader";
    return !t->logs[i].fault;
}

/* ---- the moment ---- */

static int note_end(struct rw_cluster_copy *c, struct topic *t, int32_t i)
{
    const char *name = t->logs[i].log.name;
    const struct rw_backup_log *old = rw_backup_find(&c->before.manifest, name);
    int64_t end = 0;
    const int rc = rw_list_offsets(c->admin->cluster, t->there, &i, 1, RW_OFFSET_LATEST, false,
                                   &end, c->admin->err);
    if (rc)
        return rc;
    t->is_short |= old && end < old->end && !rw_uuid_eq(old->topic_id, t->id);
    return rw_moment_note_end(&c->moment, name, end) ? rw_client_no_memory(c->admin->err) : RW_OK;
}

static int read_coordinator(struct rw_cluster_copy *c, struct topic *t, int32_t i)
{
    struct rw_client_err *err = c->admin->err;
    struct rw_remote_reader r;
    int rc = rw_remote_open_remote(&r, c->admin->cluster, t->there, i, RW_REPLICA_LEADER, err);
    r.at = rw_max(r.at, rw_moment_end_of(&c->moment, t->logs[i].log.name));
    while (!rc && (rc = rw_remote_next(&r, err)) == 1)
        rc = rw_moment_apply(&c->moment, t->logs[i].log.name, &r.batch, r.bytes, err);
    rw_remote_close(&r);
    return rc < 0 ? rc : RW_OK;
}

static int survey_topic(struct rw_cluster_copy *c, struct topic *t, bool coordinators)
{
    int rc = RW_OK;
    if (rw_moment_is_coordinators(t->logs->log.name) != coordinators)
        return RW_OK;
    for (int32_t i = 0; !rc && i < t->n_logs; i++)
        if (is_worth_asking(c, t, i) &&
            (rc = coordinators ? read_coordinator(c, t, i) : note_end(c, t, i))) {
            rc = rw_taken_log_fail(c, &t->logs[i], rc);
            rc = rc ? rc : look_again(c, t);
        }
    return rc;
}

static int survey_topics(struct topics *all, bool coordinators)
{
    int rc = RW_OK;
    for (int rank = 0; rank <= RW_BACKUP_RANK_OF_SCHEMAS; rank++)
        for (size_t i = 0; !rc && i < all->n; i++)
            if (is_of_rank(all->copy, &all->at[i], rank))
                rc = survey_topic(all->copy, &all->at[i], coordinators);
    return rc;
}

static int read_coordinators(void *all)
{
    return survey_topics(all, true);
}

/* The topics are learned again before and after: every transaction's must be in the backup. */
static int fix_moment(struct topics *all)
{
    struct rw_cluster_copy *c = all->copy;
    int rc = learn_topics(all, NULL);
    rc = rc ? rc : survey_topics(all, false);
    rc = rc ? rc : learn_topics(all, NULL);
    rc =
        rc ? rc : rw_moment_fix(&c->moment, read_coordinators, all, c->caller.pause, c->admin->err);
    return rc ? rc : learn_topics(all, NULL);
}

/* ---- fetching ---- */

static int describe(struct rw_cluster_copy *c, struct topic *t)
{
    struct rw_taken_settings *one = &t->settings;
    one->topic = t->there;
    int rc = rw_cluster_copy_topic_settings(c, &one, 1);
    if (!rc && one->error)
        rc = rw_client_fail(c->admin->err, RW_E_BROKER, "the settings of '%s' are not told: %s",
                            t->there->name, rw_kerr_name(one->error));
    const struct rw_client_err why = *c->admin->err;
    t->is_described = true;
    if (!rc || (!look_again(c, t) && is_gone(t)))
        return RW_OK;
    *c->admin->err = why;
    return rc;
}

/* A restore by 0.4.0 only closes its topic, as an operator may. */
static bool is_being_restored(const struct rw_cluster_copy *c, const struct topic *t)
{
    return t->settings.is_restoring || (t->settings.is_closed && t->is_short && !c->accepts_loss);
}

static int finish_log(struct rw_cluster_copy *c, struct topic *t, bool has_failed)
{
    t->n_unfinished--;
    return has_failed || t->n_unfinished == 0 ? look_again(c, t) : RW_OK;
}

/* Only the first failure is told, and stops the other copiers. */
static int await_fetch(struct rw_cluster_copy *c, int rc)
{
    c->copiers->is_stopping = rc != RW_OK;
    struct rw_copy_task *task = c->copiers->await(c->copiers);
    if (!rc)
        rw_backup_copy_advance(c->files, (uint64_t)atomic_exchange(&c->copiers->progress, 0));
    if (!task)
        return rc;
    struct fetch *f = RW_CONTAINER(task, struct fetch, log.task);
    rc = rc ? rc : rw_log_fetch_end(c, &f->log);
    rc = rc ? rc : finish_log(c, f->topic, f->log.taken->fault != NULL);
    rw_free(f);
    return rc;
}

/* Returns when a copier is idle again, so what is decided next is carried out at once. */
static int start_fetch(struct rw_cluster_copy *c, struct topic *t, int32_t i)
{
    int rc = RW_OK;
    struct fetch *f = rw_alloc(sizeof(*f));
    if (!f)
        return rw_client_no_memory(c->admin->err);
    *f = (struct fetch){
        {{.work = rw_log_fetch_work}, c, &t->logs[i], t->there->name, .partition = i}, t};
    c->copiers->start(c->copiers, &f->log.task);
    while (c->copiers->n_busy == c->copiers->n)
        rc = await_fetch(c, rc);
    return rc;
}

static int start_topic(struct rw_cluster_copy *c, struct topic *t)
{
    int rc = RW_OK;
    t->is_fetched = true;
    t->n_unfinished = t->n_logs;
    for (int32_t i = 0; !rc && i < t->n_logs; i++) {
        t->logs[i].log.is_compacted = t->settings.is_compacted;
        rc = !is_being_restored(c, t) && is_worth_asking(c, t, i) ? start_fetch(c, t, i)
                                                                  : finish_log(c, t, false);
    }
    return rc;
}

static int fetch_compacted(struct topics *all, int rank)
{
    struct rw_cluster_copy *c = all->copy;
    int rc = RW_OK;
    for (size_t i = 0; !rc && i < all->n; i++) {
        struct topic *t = &all->at[i];
        if (!is_of_rank(c, t, rank))
            continue;
        rc = t->is_described ? RW_OK : describe(c, t);
        /* The positions of queues are not compacted, but must precede the records too. */
        if (!rc && (t->settings.is_compacted || rank == 0))
            rc = start_topic(c, t);
    }
    while (c->copiers->n_busy > 0)
        rc = await_fetch(c, rc);
    return rc;
}

static bool needs_later_moment(const struct topics *all)
{
    for (size_t i = 0; i < all->n; i++)
        for (int32_t k = 0; !is_gone(&all->at[i]) && k < all->at[i].n_logs; k++)
            if (all->at[i].logs[k].needs_later_moment && !all->at[i].logs[k].fault)
                return true;
    return false;
}

/* ---- entering them into the generation ---- */

static bool add_topic(struct rw_meta_records *list, const char *name, struct rw_uuid id)
{
    struct rw_topic_record *topic = rw_meta_add(list, RW_TOPIC_RECORD);
    if (topic)
        *topic = (struct rw_topic_record){.name = rw_str(name), .topic_id = id};
    return topic;
}

static bool add_setting(struct rw_meta_records *list, const char *topic, struct rw_uuid id,
                        struct rw_pair setting)
{
    const struct rw_meta_resource of = {RW_RESOURCE_TOPIC, rw_str(topic), id};
    setting.name.p = rw_arena_cstr(list->arena, setting.name);
    setting.value.p = rw_arena_cstr(list->arena, setting.value);
    return setting.name.p && setting.value.p &&
           !rw_meta_add_config(list, &of, setting.name, setting.value);
}

static bool add_records(struct rw_meta_records *list, const struct rw_meta_records *more)
{
    for (size_t i = 0; i < more->n; i++) {
        if (!rw_meta_add(list, more->items[i].type))
            return false;
        list->items[list->n - 1] = more->items[i];
    }
    return true;
}

static bool add_partition(struct rw_meta_records *list, struct rw_uuid id, int32_t index,
                          int64_t epoch)
{
    static int32_t only_replica = RW_BACKUP_NODE_ID;
    struct rw_partition_record *p = rw_meta_add(list, RW_PARTITION_RECORD);
    if (!p)
        return false;
    p->topic_id = id;
    p->partition_id = index;
    p->replicas = p->isr = &only_replica;
    p->n_replicas = p->n_isr = 1;
    p->partition_epoch = 0;
    p->leader_epoch = (int32_t)epoch;
    return true;
}

static int enter_present(struct rw_cluster_copy *c, struct topic *t, struct rw_meta_records *list)
{
    const struct rw_topic *there = t->there;
    char id[RW_UUID_TEXT_SIZE];
    int64_t replicas = INT16_MAX;
    bool is_added = add_topic(list, there->name, t->id) && add_records(list, &t->settings.own);
    for (int32_t i = 0; is_added && i < t->n_logs; i++) {
        const int32_t epoch = i < there->n_partitions ? there->partitions[i].leader_epoch : 0;
        is_added = !rw_taken_log_enter(c, &t->logs[i]) &&
                   add_partition(list, t->id, i, rw_max(epoch, t->logs[i].log.epoch) + 1);
    }
    /* A partition that is being moved has more for a while. */
    for (int32_t i = 0; i < there->n_partitions; i++)
        replicas = rw_min(replicas, there->partitions[i].n_replicas);
    rw_uuid_format(t->id, id);
    if (!is_added || rw_backup_add_fact(&c->now.manifest, RW_FACT_TOPIC, "%s %s %" PRId64,
                                        there->name, id, replicas))
        return rw_client_no_memory(c->admin->err);
    return RW_OK;
}

static bool add_earlier(struct rw_cluster_copy *c, const char *name,
                        const struct rw_meta_topic *was, struct rw_meta_records *list)
{
    bool is_added = add_topic(list, name, was->id);
    for (size_t i = 0; is_added && i < was->n_configs; i++)
        is_added = add_setting(list, name, was->id, was->configs[i]);
    for (int32_t i = 0; is_added && i < was->n_partitions; i++) {
        char log[300];
        (void)snprintf(log, sizeof(log), "%s-%" PRId32, name, i);
        const struct rw_backup_log *old = rw_backup_find(&c->before.manifest, log);
        is_added = add_partition(list, was->id, i, was->partitions[i].leader_epoch) &&
                   (!old || !rw_cluster_copy_keep(c, old));
    }
    return is_added;
}

static int enter_earlier(struct topics *all, const char *name, struct rw_meta_records *list)
{
    struct rw_cluster_copy *c = all->copy;
    const char *fact = rw_backup_fact_of(&c->before.manifest, RW_FACT_TOPIC, rw_str(name));
    if (!c->has_met_restore && c->before.manifest.is_generation) {
        const int rc = rw_generation_read_metadata(&c->before, &all->earlier);
        if (rc)
            return rw_cluster_copy_file_failed(c, RW_BACKUP_METADATA_LOG, rc);
    }
    c->has_met_restore = true;
    const struct rw_meta_topic *was = fact ? rw_meta_topic(&all->earlier, rw_str(name)) : NULL;
    if ((was && (!add_earlier(c, name, was, list) ||
                 rw_backup_add_fact(&c->now.manifest, RW_FACT_TOPIC, "%s %s", name, fact))) ||
        rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, "the present %s, which is being restored%s",
                               name, was ? "; its earlier copy is kept" : ""))
        return rw_client_no_memory(c->admin->err);
    return RW_OK;
}

/* From *next on, up to the first that is not yet whole. */
static int enter_fetched(struct topics *all, int rank, size_t *next, struct rw_meta_records *list)
{
    struct rw_cluster_copy *c = all->copy;
    int rc = RW_OK;
    for (; !rc && *next < all->n && all->at[*next].n_unfinished == 0; ++*next) {
        struct topic *t = &all->at[*next];
        if (!is_of_rank(c, t, rank))
            continue;
        if (!t->is_fetched)
            break;
        rc = is_being_restored(c, t) ? enter_earlier(all, t->there->name, list)
                                     : enter_present(c, t, list);
    }
    return rc;
}

static int finish_rank(struct topics *all, int rank, struct rw_meta_records *list)
{
    struct rw_cluster_copy *c = all->copy;
    int rc = RW_OK;
    size_t entered = 0;
    for (size_t i = 0; !rc && i < all->n; i++) {
        struct topic *t = &all->at[i];
        /* It is described again, because hours may have passed. */
        if (is_of_rank(c, t, rank) && !t->is_fetched && !(rc = describe(c, t)))
            rc = start_topic(c, t);
        rc = rc ? rc : enter_fetched(all, rank, &entered, list);
    }
    while (c->copiers->n_busy > 0) {
        rc = await_fetch(c, rc);
        rc = rc ? rc : enter_fetched(all, rank, &entered, list);
    }
    RW_ASSERT(rc || entered == all->n);
    return rc;
}

/* The first schema may have been registered while the records were copied. */
static int finish_schemas(struct topics *all, struct rw_meta_records *list)
{
    int rc = learn_topics(all, RW_SCHEMAS_TOPIC);
    rc = rc ? rc : rw_cluster_copy_check_reserved(all->copy, list->arena);
    return rc ? rc : finish_rank(all, RW_BACKUP_RANK_OF_SCHEMAS, list);
}

int rw_cluster_copy_topics(struct rw_cluster_copy *c, struct rw_meta_records *list)
{
    struct topics all = {.copy = c};
    int64_t producer;
    int rc, rounds = 0;
    rw_meta_init(&all.earlier);
    do {
        rc = fix_moment(&all);
        for (int rank = 0; !rc && rank < RW_BACKUP_RANK_OF_SCHEMAS; rank++)
            rc = fetch_compacted(&all, rank);
    } while (!rc && needs_later_moment(&all) && ++rounds < ROUNDS_MAX);
    for (size_t at = 0; !rc && (producer = rw_moment_next_committing(&c->moment, &at)) >= 0;)
        if (rw_backup_add_fact(&c->now.manifest, RW_FACT_COMMITTING, "%" PRId64, producer))
            rc = rw_client_no_memory(c->admin->err);
    for (int rank = 0; !rc && rank < RW_BACKUP_RANK_OF_SCHEMAS; rank++)
        rc = finish_rank(&all, rank, list);
    rc = rc ? rc : finish_schemas(&all, list);
    for (size_t i = 0; i < all.n; i++)
        forget_logs(&all.at[i]);
    rw_free(all.at);
    rw_meta_deinit(&all.earlier);
    return rc;
}
