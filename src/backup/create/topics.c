/*
 * The topics of a generation, at one moment.
 *
 * 1. The moment is fixed, and the compacted topics are copied up to it.
 * 2. If compaction may have passed the moment in one of them (pieces.c), step 1 is repeated. It
 *    then fetches only what is new, which compaction has had little time to reach.
 * 3. The other topics are copied up to the last moment, and then the schemas.
 *
 * Requests cover a window of partitions, of any topics of one rank (reader.h). The copiers store
 * several at once. Topics are entered in their order, whichever is fetched first.
 *
 * A topic that is deleted meanwhile is passed over. One that is being restored keeps its copy.
 */
#include "backup/create/cluster.h"

#include <inttypes.h>
#include "admin/settings.h"
#include "backup/kafka.h"
#include "backup/piece_reader.h"
#include "backup/schemas/stored.h"
#include "base/assert.h"
#include "base/list.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/out_of_memory.h"
#include "meta/alerts.h"
#include "meta/image.h"
#include "wire/error.h"

enum { ROUNDS_MAX = 20, CHECK_INTERVAL_US = 1000000 };

struct topic {
    struct rw_topic *there;
    struct rw_uuid told_id, id; /* at the moment; they differ if the cluster tells none */
    struct rw_taken_settings settings;
    struct rw_taken_log *logs;
    int32_t n_logs;
    int32_t n_unfinished; /* of them, while it is fetched */
    bool is_described, is_fetched;
    bool needs_check; /* that it still exists, once nothing is unfinished */
    bool is_short;    /* the generation before has more records under another id */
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

    /* The pass over one rank that is under way. */
    int rank;
    struct rw_meta_records *list; /* NULL in step 1, which enters nothing */
    size_t n_entered;
    int64_t checked_us;

    /* The window: partitions whose requests are combined. */
    struct rw_partition_reader *readers;
    struct topic *owners[RW_READERS_MAX];
    int n_readers;
};

/* ---- which there are ---- */

static void forget_logs(struct topic *t)
{
    for (int32_t i = 0; i < t->n_logs; i++)
        rw_backup_log_deinit(&t->logs[i].log);
    rw_free(t->logs);
    *t = (struct topic){t->there, .told_id = t->there->id};
}

static void follow_partitions(const struct rw_cluster_copy *c, struct topic *t)
{
    if (!rw_uuid_eq(t->told_id, t->there->id))
        forget_logs(t);
    t->id = rw_cluster_copy_id_of(c, t->there);
    if (t->n_logs >= t->there->n_partitions)
        return;
    struct rw_taken_log *logs =
        rw_realloc_array(t->logs, (size_t)t->there->n_partitions, sizeof(*logs));
    for (t->logs = logs; t->n_logs < t->there->n_partitions; t->n_logs++) {
        struct rw_taken_log *l = &logs[t->n_logs];
        *l = (struct rw_taken_log){.log.topic_id = t->id};
        if ((size_t)snprintf(l->log.name, sizeof(l->log.name), "%s-%" PRId32, t->there->name,
                             t->n_logs) >= sizeof(l->log.name))
            l->fault = "has too long a name";
    }
}

/* name: of one topic, or NULL for all. */
static int learn_topics(struct topics *all, const char *name)
{
    const struct rw_admin *admin = all->copy->admin;
    const int rc = rw_cluster_refresh(admin->cluster, &name, name ? 1 : -1, false, admin->err);
    while (!rc && all->n < (size_t)admin->cluster->n_topics) {
        all->at = rw_array_grow(all->at, all->n, &all->cap, sizeof(*all->at));
        all->at[all->n] = (struct topic){.there = admin->cluster->topics[all->n]};
        all->n++;
    }
    for (size_t i = 0; !rc && i < all->n; i++)
        if (!name || strcmp(name, all->at[i].there->name) == 0)
            follow_partitions(all->copy, &all->at[i]);
    return rc;
}

static bool is_gone(const struct topic *t)
{
    return t->there->error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION ||
           (!t->there->error && !rw_uuid_eq(t->told_id, t->there->id));
}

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

/* Adds the topic's partitions. flush() empties a full window. */
static int add_to_window(struct topics *all, struct topic *t, int (*flush)(struct topics *all))
{
    int rc = RW_OK;
    for (int32_t i = 0; !rc && i < t->n_logs; i++) {
        const char *name = is_worth_asking(all->copy, t, i) ? t->there->name : NULL;
        all->owners[all->n_readers] = t;
        all->readers[all->n_readers++] =
            (struct rw_partition_reader){all->copy->admin, name, t->id, .partition = i};
        if (all->n_readers == RW_READERS_MAX)
            rc = flush(all);
    }
    return rc;
}

static struct rw_taken_log *log_in_window(const struct topics *all, int i)
{
    return &all->owners[i]->logs[all->readers[i].partition];
}

static bool is_still_worth_asking(const struct topics *all, int i)
{
    return all->readers[i].topic &&
           is_worth_asking(all->copy, all->owners[i], all->readers[i].partition);
}

static void clear_window(struct topics *all)
{
    while (all->n_readers > 0)
        rw_partition_reader_close(&all->readers[--all->n_readers]);
}

/* ---- the moment ---- */

static int fail_in_window(struct topics *all, int i, int code)
{
    const int rc = rw_taken_log_fail(all->copy, log_in_window(all, i), code);
    return rc ? rc : look_again(all->copy, all->owners[i]);
}

static int note_end(struct rw_cluster_copy *c, struct topic *t, struct rw_partition_reader *r)
{
    const char *name = t->logs[r->partition].log.name;
    const struct rw_backup_log *old = rw_backup_find(&c->before.manifest, name);
    const int rc = rw_partition_reader_open(r, RW_READER_END);
    if (rc)
        return rc;
    t->is_short |= old && r->end < old->end && !rw_uuid_eq(old->topic_id, t->id);
    rw_moment_note_end(&c->moment, name, r->end);
    return RW_OK;
}

static int note_window_ends(struct topics *all)
{
    int rc = rw_readers_open(all->readers, all->n_readers, RW_READER_END);
    for (int i = 0; !rc && i < all->n_readers; i++)
        if (is_still_worth_asking(all, i) &&
            (rc = note_end(all->copy, all->owners[i], &all->readers[i])))
            rc = fail_in_window(all, i, rc);
    clear_window(all);
    return rc;
}

static int read_coordinator(struct rw_moment *m, const char *name, struct rw_partition_reader *r)
{
    int rc = rw_partition_reader_open(r, RW_READER_START);
    r->at = rw_max(r->start, rw_moment_end_of(m, name));
    while (!rc && (rc = rw_partition_reader_next(r)) == 1)
        rc = rw_moment_apply(m, name, &r->batch.header, r->batch.bytes, r->admin->err);
    rw_partition_reader_close(r);
    return rc < 0 ? rc : RW_OK;
}

static int read_window_coordinators(struct topics *all)
{
    struct rw_moment *m = &all->copy->moment;
    struct rw_partition_reader *r = all->readers;
    int rc = rw_readers_open(r, all->n_readers, RW_READER_START);
    for (int i = 0; i < all->n_readers; i++)
        r[i].at = rw_max(r[i].start, rw_moment_end_of(m, log_in_window(all, i)->log.name));
    for (int i = 0; !rc && i < all->n_readers; i++) {
        rc = rw_readers_read_ahead(&r[i], all->n_readers - i);
        if (!rc && is_still_worth_asking(all, i) &&
            (rc = read_coordinator(m, log_in_window(all, i)->log.name, &r[i])))
            rc = fail_in_window(all, i, rc);
    }
    clear_window(all);
    return rc;
}

static int survey_topics(struct topics *all, bool coordinators)
{
    int (*flush)(struct topics *) = coordinators ? read_window_coordinators : note_window_ends;
    int rc = RW_OK;
    for (int rank = 0; rank <= RW_BACKUP_RANK_OF_SCHEMAS; rank++) {
        for (size_t i = 0; !rc && i < all->n; i++)
            if (is_of_rank(all->copy, &all->at[i], rank) &&
                rw_moment_is_coordinators(all->at[i].logs->log.name) == coordinators)
                rc = add_to_window(all, &all->at[i], flush);
        rc = rc ? rc : flush(all);
    }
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

static bool needs_later_moment(const struct topics *all)
{
    for (size_t i = 0; i < all->n; i++)
        for (int32_t k = 0; !is_gone(&all->at[i]) && k < all->at[i].n_logs; k++)
            if (all->at[i].logs[k].needs_later_moment && !all->at[i].logs[k].fault)
                return true;
    return false;
}

/* ---- entering them into the generation ---- */

static void add_topic(struct rw_meta_records *list, const char *name, struct rw_uuid id)
{
    struct rw_topic_record *topic = rw_meta_add(list, RW_TOPIC_RECORD);
    *topic = (struct rw_topic_record){.name = rw_str(name), .topic_id = id};
}

static void add_setting(struct rw_meta_records *list, const char *topic, struct rw_uuid id,
                        struct rw_pair setting)
{
    const struct rw_meta_resource of = {RW_RESOURCE_TOPIC, rw_str(topic), id};
    setting.name.p = rw_arena_cstr(list->arena, setting.name);
    setting.value.p = rw_arena_cstr(list->arena, setting.value);
    rw_assert_allocated(rw_meta_add_config(list, &of, setting.name, setting.value));
}

static void add_records(struct rw_meta_records *list, const struct rw_meta_records *more)
{
    for (size_t i = 0; i < more->n; i++) {
        (void)rw_meta_add(list, more->items[i].type);
        list->items[list->n - 1] = more->items[i];
    }
}

static void add_partition(struct rw_meta_records *list, struct rw_uuid id, int32_t index,
                          int64_t epoch)
{
    static int32_t only_replica = RW_BACKUP_NODE_ID;
    struct rw_partition_record *p = rw_meta_add(list, RW_PARTITION_RECORD);
    p->topic_id = id;
    p->partition_id = index;
    p->replicas = p->isr = &only_replica;
    p->n_replicas = p->n_isr = 1;
    p->partition_epoch = 0;
    p->leader_epoch = (int32_t)epoch;
}

static int note_topic(struct rw_cluster_copy *c, const char *name, const char *id_and_replicas)
{
    const int rc =
        rw_backup_add_fact(&c->now.manifest, RW_FACT_TOPIC, "%s %s", name, id_and_replicas);
    return rc ? rw_client_fail(c->admin->err, rc, "the topic %s cannot be stored: %s", name,
                               rw_code_text(rc))
              : RW_OK;
}

static int enter_present(struct rw_cluster_copy *c, struct topic *t, struct rw_meta_records *list)
{
    const struct rw_topic *there = t->there;
    char id[RW_UUID_TEXT_SIZE];
    int64_t replicas = INT16_MAX;
    add_topic(list, there->name, t->id);
    add_records(list, &t->settings.own);
    for (int32_t i = 0; i < t->n_logs; i++) {
        const int32_t epoch = i < there->n_partitions ? there->partitions[i].leader_epoch : 0;
        rw_taken_log_enter(c, &t->logs[i]);
        add_partition(list, t->id, i, rw_max(epoch, t->logs[i].log.epoch) + 1);
    }
    /* A partition that is being moved has more for a while. */
    for (int32_t i = 0; i < there->n_partitions; i++)
        replicas = rw_min(replicas, there->partitions[i].n_replicas);
    rw_uuid_format(t->id, id);
    return note_topic(c, there->name, rw_arena_printf(list->arena, "%s %" PRId64, id, replicas));
}

static void add_earlier(struct rw_cluster_copy *c, const char *name,
                        const struct rw_meta_topic *was, struct rw_meta_records *list)
{
    add_topic(list, name, was->id);
    for (size_t i = 0; i < was->n_configs; i++)
        add_setting(list, name, was->id, was->configs[i]);
    for (int32_t i = 0; i < was->n_partitions; i++) {
        char log[300];
        (void)snprintf(log, sizeof(log), "%s-%" PRId32, name, i);
        const struct rw_backup_log *old = rw_backup_find(&c->before.manifest, log);
        add_partition(list, was->id, i, was->partitions[i].leader_epoch);
        if (old)
            rw_cluster_copy_keep(c, old);
    }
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
    if (was)
        add_earlier(c, name, was, list);
    const int rc = was ? note_topic(c, name, fact) : RW_OK;
    rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, RW_LEFT_OUT_PRESENT "%s" RW_LEFT_OUT_RESTORING "%s",
                           name, was ? "; its earlier copy is kept" : "");
    return rc;
}

/* Its offsets are not those of the cluster's topic, so its id must differ too. */
int rw_cluster_copy_enter_schemas(struct rw_cluster_copy *c, struct rw_slice batches,
                                  struct rw_meta_records *list)
{
    static const char *const settings[][2] = {{"cleanup.policy", "compact"},
                                              {"max.message.bytes", "16777216"},
                                              {RW_SCHEMAS_MARK, "true"}};
    const struct rw_topic *real = rw_cluster_topic(c->admin->cluster, RW_SCHEMAS_TOPIC);
    char text[RW_UUID_TEXT_SIZE];
    rw_uuid_format(real ? real->id : (struct rw_uuid){0}, text);
    const struct rw_uuid id =
        rw_source_topic_id(c->admin->cluster->cluster_id, text, (struct rw_uuid){0});
    struct rw_taken_log taken = {
        .log = {RW_BACKUP_SCHEMAS_LOG, .topic_id = id, .is_compacted = true}};
    add_topic(list, RW_SCHEMAS_TOPIC, id);
    add_partition(list, id, 0, 1);
    for (size_t i = 0; i < RW_COUNT(settings); i++)
        add_setting(list, RW_SCHEMAS_TOPIC, id,
                    (struct rw_pair){rw_str(settings[i][0]), rw_str(settings[i][1])});
    rw_uuid_format(id, text);
    const int rc = note_topic(c, RW_SCHEMAS_TOPIC, rw_arena_printf(list->arena, "%s 1", text));
    return rc ? rc : rw_taken_log_store(c, &taken, batches);
}

/* A restore by 0.4.0 only closes its topic, as an operator may. */
static bool is_being_restored(const struct rw_cluster_copy *c, const struct topic *t)
{
    return t->settings.is_restoring || (t->settings.is_closed && t->is_short && !c->accepts_loss);
}

/* Up to the first that is not yet whole. */
static int enter_fetched(struct topics *all)
{
    struct rw_cluster_copy *c = all->copy;
    int rc = RW_OK;
    for (; !rc && all->n_entered < all->n; all->n_entered++) {
        struct topic *t = &all->at[all->n_entered];
        if (t->needs_check || (is_of_rank(c, t, all->rank) && !t->is_fetched))
            break;
        if (is_of_rank(c, t, all->rank))
            rc = is_being_restored(c, t) ? enter_earlier(all, t->there->name, all->list)
                                         : enter_present(c, t, all->list);
    }
    return rc;
}

/* Offsets are requested by a topic's name, so only fresh metadata shows whose they were. */
static int check_fetched(struct topics *all)
{
    const struct rw_admin *a = all->copy->admin;
    const char **names = rw_alloc_array(all->n + 1, sizeof(*names));
    int n = 0;
    for (size_t i = 0; i < all->n; i++)
        if (all->at[i].needs_check && all->at[i].n_unfinished == 0) {
            all->at[i].needs_check = false;
            names[n++] = all->at[i].there->name;
        }
    const int rc = n > 0 ? rw_cluster_refresh(a->cluster, names, n, false, a->err) : RW_OK;
    rw_free(names);
    all->checked_us = rw_cluster_now(a->cluster);
    return rc || !all->list ? rc : enter_fetched(all);
}

/* ---- fetching ---- */

/* Only the first failure is told, and stops the other copiers. */
static int await_fetch(struct topics *all, int rc)
{
    struct rw_cluster_copy *c = all->copy;
    c->copiers->is_stopping = rc != RW_OK;
    struct rw_copy_task *task = c->copiers->await(c->copiers);
    if (!rc)
        rw_backup_copy_advance(c->files, (uint64_t)atomic_exchange(&c->copiers->progress, 0));
    if (task) {
        struct fetch *f = RW_CONTAINER(task, struct fetch, log.task);
        f->topic->n_unfinished--;
        rc = rc ? rc : rw_log_fetch_end(c, &f->log);
        if (!rc && f->log.taken->fault)
            rc = look_again(c, f->topic);
        rw_free(f);
    }
    const bool is_due = rw_cluster_now(c->admin->cluster) - all->checked_us >= CHECK_INTERVAL_US;
    return !rc && is_due ? check_fetched(all) : rc;
}

/* Returns when a copier is idle again, so what is decided next is carried out at once. */
static int start_fetch(struct topics *all, int i)
{
    struct rw_cluster_copy *c = all->copy;
    int rc = RW_OK;
    struct fetch *f = rw_alloc(sizeof(*f));
    *f = (struct fetch){
        {{.work = rw_log_fetch_work}, c, log_in_window(all, i), .reader = all->readers[i]},
        all->owners[i]};
    all->readers[i] = (struct rw_partition_reader){0};
    c->copiers->start(c->copiers, &f->log.task);
    while (c->copiers->n_busy == c->copiers->n)
        rc = await_fetch(all, rc);
    return rc;
}

static int fetch_window(struct topics *all)
{
    const struct rw_cluster_copy *c = all->copy;
    struct rw_partition_reader *r = all->readers;
    int rc =
        rw_readers_open(r, all->n_readers, c->skips_cold ? RW_READER_LOCAL_START : RW_READER_START);
    for (int i = 0; i < all->n_readers; i++) {
        struct rw_taken_log *taken = log_in_window(all, i);
        r[i].is_compacted = taken->log.is_compacted = all->owners[i]->settings.is_compacted;
        r[i].needs_later_end = true;
        r[i].at = rw_taken_log_first_read(c, taken, &r[i]);
    }
    for (int i = 0; !rc && i < all->n_readers; i++) {
        if (!is_still_worth_asking(all, i))
            all->owners[i]->n_unfinished--;
        else if ((rc = rw_readers_read_ahead(&r[i], all->n_readers - i)) == RW_OK)
            rc = start_fetch(all, i);
    }
    clear_window(all);
    return rc;
}

/* Step 3 describes them again, because hours may have passed. */
static int describe(struct topics *all, struct topic *const *topics, int n)
{
    struct rw_cluster_copy *c = all->copy;
    struct rw_taken_settings *asked[RW_READERS_MAX];
    int32_t n_asked = 0;
    for (int i = 0; i < n; i++)
        if (all->list || !topics[i]->is_described) {
            topics[i]->is_described = true;
            topics[i]->settings.topic = topics[i]->there;
            asked[n_asked++] = &topics[i]->settings;
        }
    int rc = n_asked > 0 ? rw_cluster_copy_topic_settings(c, asked, n_asked) : RW_OK;
    for (int i = 0; !rc && i < n; i++)
        if (topics[i]->settings.error && (look_again(c, topics[i]) || !is_gone(topics[i])))
            rc = rw_client_fail(c->admin->err, RW_E_BROKER,
                                "cannot describe the settings of '%s': %s", topics[i]->there->name,
                                rw_kerr_name(topics[i]->settings.error));
    return rc;
}

/* The topics from *next on, until they fill a window. */
static int fetch_topics(struct topics *all, size_t *next)
{
    struct topic *topics[RW_READERS_MAX];
    int n = 0;
    for (int64_t n_logs = 0; *next < all->n; ++*next) {
        struct topic *t = &all->at[*next];
        if (!is_of_rank(all->copy, t, all->rank) || (all->list && t->is_fetched))
            continue;
        n_logs += t->n_logs;
        if (n > 0 && n_logs > RW_READERS_MAX)
            break;
        topics[n++] = t;
    }
    int rc = describe(all, topics, n);
    for (int i = 0; !rc && i < n; i++) {
        struct topic *t = topics[i];
        /* The positions of queues are not compacted, but must precede the records too. */
        if (!all->list && !t->settings.is_compacted && all->rank != 0)
            continue;
        t->is_fetched = t->needs_check = true;
        if (!is_being_restored(all->copy, t)) {
            t->n_unfinished = t->n_logs;
            rc = add_to_window(all, t, fetch_window);
        }
    }
    return rc ? rc : fetch_window(all);
}

/* list: NULL for step 1. */
static int fetch_rank(struct topics *all, int rank, struct rw_meta_records *list)
{
    int rc = RW_OK;
    all->rank = rank;
    all->list = list;
    all->n_entered = 0;
    for (size_t next = 0; !rc && next < all->n;)
        rc = fetch_topics(all, &next);
    while (all->copy->copiers->n_busy > 0)
        rc = await_fetch(all, rc);
    rc = rc ? rc : check_fetched(all);
    RW_ASSERT(rc || !list || all->n_entered == all->n);
    return rc;
}

/* The first schema may have been registered while the records were copied. */
static int finish_schemas(struct topics *all, struct rw_meta_records *list)
{
    int rc = learn_topics(all, RW_SCHEMAS_TOPIC);
    rc = rc ? rc : rw_cluster_copy_check_reserved(all->copy, list->arena);
    return rc ? rc : fetch_rank(all, RW_BACKUP_RANK_OF_SCHEMAS, list);
}

int rw_cluster_copy_topics(struct rw_cluster_copy *c, struct rw_meta_records *list)
{
    struct topics all = {.copy = c};
    int64_t producer;
    int rc, rounds = 0;
    all.readers = rw_alloc_array(RW_READERS_MAX, sizeof(*all.readers));
    rw_meta_init(&all.earlier);
    do {
        rc = fix_moment(&all);
        for (int rank = 0; !rc && rank < RW_BACKUP_RANK_OF_SCHEMAS; rank++)
            rc = fetch_rank(&all, rank, NULL);
    } while (!rc && needs_later_moment(&all) && ++rounds < ROUNDS_MAX);
    for (size_t at = 0; !rc && (producer = rw_moment_next_committing(&c->moment, &at)) >= 0;)
        rc = rw_backup_add_fact(&c->now.manifest, RW_FACT_COMMITTING, "%" PRId64, producer);
    for (int rank = 0; !rc && rank < RW_BACKUP_RANK_OF_SCHEMAS; rank++)
        rc = fetch_rank(&all, rank, list);
    rc = rc ? rc : finish_schemas(&all, list);
    for (size_t i = 0; i < all.n; i++)
        forget_logs(&all.at[i]);
    rw_free(all.at);
    rw_free(all.readers);
    rw_meta_deinit(&all.earlier);
    return rc;
}
