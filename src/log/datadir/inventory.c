/* See inventory.h. */
#include "log/datadir/inventory.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"
#include "log/format/checkpoint.h"

RW_STATIC_ASSERT((int)RW_ITEM_RECOVERY_POINTS == (int)RW_CHECKPOINT_RECOVERY_POINT &&
                     (int)RW_ITEM_STARTS == (int)RW_CHECKPOINT_LOG_START &&
                     (int)RW_ITEM_HIGH_WATERMARKS == (int)RW_CHECKPOINT_HIGH_WATERMARK,
                 "a checkpoint is its item");

const char *rw_item_name(enum rw_item item)
{
    static const char *const names[RW_ITEMS] = {
        [RW_ITEM_RECOVERY_POINTS] = RW_RECOVERY_NAME,
        [RW_ITEM_STARTS] = RW_START_NAME,
        [RW_ITEM_HIGH_WATERMARKS] = RW_HIGH_WATERMARK_NAME,
        [RW_ITEM_CLEAN_MARK] = RW_CLEAN_NAME,
        [RW_ITEM_SPARE_STARTS] = RW_SPARE_START_NAME,
        [RW_ITEM_SUMMARIES] = RW_SUMMARIES_NAME,
        [RW_ITEM_IDENTITY] = RW_IDENTITY_FILE,
        [RW_ITEM_CONTROLLER_MARK] = RW_CONTROLLER_MARK,
    };
    return names[item];
}

/* ---- each kind of file: RW_E_NOT_FOUND if it is absent, RW_E_CORRUPT if it is damaged ---- */

static int load_offsets(const struct rw_inventory *inv, enum rw_item item,
                        struct rw_offset_table *lines)
{
    struct rw_buf text = {0};
    rw_offset_table_deinit(lines);
    int rc = rw_file_load_in(inv->env, inv->dir, rw_item_name(item), &text);
    if (!rc && text.n == 0 && item != RW_ITEM_SPARE_STARTS)
        rc = RW_E_NOT_FOUND; /* Kafka makes its checkpoints empty, and writes them later */
    if (!rc)
        rc = rw_offset_table_parse(lines, (const char *)text.p, text.n);
    rw_buf_deinit(&text);
    return rc;
}

static int load_spare(struct rw_inventory *inv)
{
    struct rw_offset_table unused = {0};
    const bool stands_in = inv->items[RW_ITEM_STARTS].state != RW_ITEM_PRESENT;
    const int rc = load_offsets(inv, RW_ITEM_SPARE_STARTS,
                                stands_in ? &inv->checkpoints[RW_CHECKPOINT_LOG_START] : &unused);
    rw_offset_table_deinit(&unused);
    return rc;
}

/* {"version":0,"brokerEpoch":42}, or empty from an older Kafka. */
static int load_clean_mark(struct rw_inventory *inv)
{
    static const char key[] = "\"brokerEpoch\":";
    struct rw_buf text = {0};
    const int rc = rw_file_load_in(inv->env, inv->dir, rw_item_name(RW_ITEM_CLEAN_MARK), &text);
    const char *at = rc ? NULL : strstr(rw_buf_cstr(&text), key);
    inv->broker_epoch = at ? strtoll(at + sizeof(key) - 1, NULL, 10) : -1;
    rw_buf_deinit(&text);
    return rc;
}

static int load_identity(struct rw_inventory *inv)
{
    struct rw_log_dir_identity identity;
    struct rw_err err;
    struct rw_buf text = {0};
    int rc = rw_identity_read(inv->env, inv->dir, &identity, &err);
    inv->node_id = rc ? -1 : identity.node_id;
    if (rc != RW_E_UNSUPPORTED)
        return rc;
    /* Another version only forbids writing, but every version names itself. */
    rc = rw_file_load_in(inv->env, inv->dir, rw_item_name(RW_ITEM_IDENTITY), &text);
    if (!rc && !strstr(rw_buf_cstr(&text), "version="))
        rc = RW_E_CORRUPT;
    rw_buf_deinit(&text);
    return rc;
}

static int parse_summary(void *arg, char *line)
{
    struct rw_summary_reader *reader = arg;
    struct rw_uuid id;
    int32_t partition;
    struct rw_log_summary summary;
    if (rw_log_summary_parse(line, &id, &partition, &summary)) {
        reader->has_skipped = true;
        return RW_OK;
    }
    /* That of an open log has its recovery point for an end, which a deletion may have passed. */
    if (summary.end < summary.start)
        summary.end = summary.start;
    return reader->each(reader->arg, id, partition, &summary);
}

int rw_inventory_each_summary(const struct rw_env *env, const char *data_dir,
                              struct rw_summary_reader *reader)
{
    struct rw_buf text = {0};
    int rc = rw_file_load_in(env, data_dir, rw_item_name(RW_ITEM_SUMMARIES), &text);
    if (!rc)
        rc = rw_checkpoint_parse((const char *)text.p, text.n, parse_summary, reader);
    rw_buf_deinit(&text);
    return rc;
}

static int add_summary_end(void *arg, struct rw_uuid topic_id, int32_t partition,
                           const struct rw_log_summary *summary)
{
    struct rw_inventory *inv = arg;
    struct rw_summary_end *grown =
        rw_array_grow(inv->summaries, inv->n_summaries, &inv->summaries_cap, sizeof(*grown));
    if (!grown)
        return RW_E_NOMEM;
    inv->summaries = grown;
    grown[inv->n_summaries++] = (struct rw_summary_end){topic_id, partition, summary->end};
    return RW_OK;
}

static int order_summaries(const void *a, const void *b)
{
    const struct rw_summary_end *x = a, *y = b;
    const int d = memcmp(x->topic_id.b, y->topic_id.b, sizeof(x->topic_id.b));
    return d ? d : (x->partition > y->partition) - (x->partition < y->partition);
}

/* Each line has a checksum, so the others count beside a damaged one. */
static int load_summaries(struct rw_inventory *inv)
{
    struct rw_summary_reader reader = {.each = add_summary_end, .arg = inv};
    inv->n_summaries = 0;
    const int rc = rw_inventory_each_summary(inv->env, inv->dir, &reader);
    if (rc)
        inv->n_summaries = 0;
    if (inv->n_summaries > 1)
        qsort(inv->summaries, inv->n_summaries, sizeof(*inv->summaries), order_summaries);
    return !rc && reader.has_skipped ? RW_E_CORRUPT : rc;
}

static int load_item(struct rw_inventory *inv, enum rw_item item)
{
    switch (item) {
    case RW_ITEM_RECOVERY_POINTS:
    case RW_ITEM_STARTS:
    case RW_ITEM_HIGH_WATERMARKS:
        return load_offsets(inv, item, &inv->checkpoints[item]);
    case RW_ITEM_CLEAN_MARK:
        return load_clean_mark(inv);
    case RW_ITEM_SPARE_STARTS:
        return load_spare(inv);
    case RW_ITEM_SUMMARIES:
        return load_summaries(inv);
    case RW_ITEM_IDENTITY:
        return load_identity(inv);
    case RW_ITEM_CONTROLLER_MARK:
        return rw_file_is_in(inv->env, inv->dir, RW_CONTROLLER_MARK) ? RW_OK : RW_E_NOT_FOUND;
    case RW_ITEMS:
        break;
    }
    return RW_E_INVAL;
}

/* ---- reading ---- */

/* Returns an error only if the file could not be read. */
static int read_item(struct rw_inventory *inv, enum rw_item item)
{
    RW_ASSERT(item < RW_ITEMS);
    const int rc = load_item(inv, item);
    struct rw_inventory_item *it = &inv->items[item];
    *it = (struct rw_inventory_item){.state = RW_ITEM_ABSENT, .code = rc};
    if (rc != RW_E_NOT_FOUND)
        it->state = rc ? RW_ITEM_DAMAGED : RW_ITEM_PRESENT;
    return rc == RW_E_NOT_FOUND || rc == RW_E_CORRUPT ? RW_OK : rc;
}

static bool needs_spare(const struct rw_inventory *inv, enum rw_item item)
{
    return item == RW_ITEM_STARTS && !inv->is_own && inv->items[item].state != RW_ITEM_PRESENT;
}

int rw_inventory_read(struct rw_inventory *inv, unsigned items)
{
    int rc = RW_OK;
    for (enum rw_item item = 0; item < RW_ITEMS && !rc; item++) {
        if (!(items & RW_ITEM_BIT(item)))
            continue;
        rc = read_item(inv, item);
        if (!rc && needs_spare(inv, item))
            rc = read_item(inv, RW_ITEM_SPARE_STARTS);
    }
    return rc;
}

/* A file that could not be read gets no stamp, and so is tried again. */
static int refresh_item(struct rw_inventory *inv, enum rw_item item)
{
    struct rw_inventory_item *it = &inv->items[item];
    struct rw_path path;
    struct rw_stat now;
    if (rw_path_join(&path, inv->dir, rw_item_name(item), NULL) ||
        inv->env->vfs->ops->stat(inv->env->vfs, path.s, &now))
        now = (struct rw_stat){0};
    if (it->has_stamp && now.id == it->stamp.id && now.mtime_ms == it->stamp.mtime_ms &&
        now.size == it->stamp.size)
        return RW_OK;
    int rc = read_item(inv, item);
    if (rc != RW_E_NOMEM && needs_spare(inv, item))
        rc = read_item(inv, RW_ITEM_SPARE_STARTS);
    it->stamp = now;
    it->has_stamp = !rc && (it->code == RW_E_CORRUPT || it->state != RW_ITEM_DAMAGED);
    return rc == RW_E_NOMEM ? rc : RW_OK;
}

int rw_inventory_refresh(struct rw_inventory *inv, unsigned items)
{
    int rc = RW_OK;
    if (inv->is_own)
        items &= RW_ITEM_BIT(RW_ITEM_RECOVERY_POINTS) | RW_ITEM_BIT(RW_ITEM_STARTS);
    for (enum rw_item item = 0; item < RW_ITEMS && !rc; item++)
        if (items & RW_ITEM_BIT(item))
            rc = refresh_item(inv, item);
    return rc;
}

int rw_inventory_read_journal(struct rw_inventory *inv)
{
    if (inv->is_own || inv->journal.dir)
        return RW_OK;
    inv->journal = (struct rw_journal_entries){.env = inv->env, .dir = inv->dir};
    return rw_journal_entries_load(&inv->journal);
}

void rw_inventory_deinit(struct rw_inventory *inv)
{
    for (size_t i = 0; i < RW_COUNT(inv->checkpoints); i++)
        rw_offset_table_deinit(&inv->checkpoints[i]);
    rw_free(inv->summaries);
    inv->summaries = NULL;
    inv->n_summaries = inv->summaries_cap = 0;
    rw_journal_entries_deinit(&inv->journal);
    inv->journal = (struct rw_journal_entries){0};
}

/* ---- what it says of one log ---- */

bool rw_inventory_lacks_starts(const struct rw_inventory *inv)
{
    const enum rw_item_state first = inv->items[RW_ITEM_STARTS].state,
                             spare = inv->items[RW_ITEM_SPARE_STARTS].state;
    return first != RW_ITEM_PRESENT && spare != RW_ITEM_PRESENT &&
           (first == RW_ITEM_DAMAGED || spare == RW_ITEM_DAMAGED);
}

static int64_t offset_of(const struct rw_inventory *inv, enum rw_checkpoint which, const char *name)
{
    const struct rw_offset_table *lines = &inv->checkpoints[which];
    char topic[RW_LINE_TOPIC_BYTES];
    int32_t partition;
    if (lines->n == 0)
        return -1;
    if (inv->is_own && lines->n == 1) /* it may have had another name when that was written */
        return lines->at[0].offset;
    rw_offset_table_key(name, topic, &partition);
    return rw_offset_table_find(lines, topic, partition);
}

struct rw_log_facts rw_inventory_find(const struct rw_inventory *inv, const char *name)
{
    return (struct rw_log_facts){
        .start = offset_of(inv, RW_CHECKPOINT_LOG_START, name),
        .recovery_point = offset_of(inv, RW_CHECKPOINT_RECOVERY_POINT, name),
        .high_watermark = offset_of(inv, RW_CHECKPOINT_HIGH_WATERMARK, name),
        .are_summaries_whole = inv->items[RW_ITEM_SUMMARIES].state == RW_ITEM_PRESENT,
        .is_stopped = inv->items[RW_ITEM_CLEAN_MARK].state != RW_ITEM_ABSENT};
}

/* A broker has not got round to a recovery point, or has never opened the partition: then it was
 * put there with what it had as a log of its own. */
static int add_own_facts(const struct rw_env *env, const char *log_dir, const char *name,
                         struct rw_log_facts *facts)
{
    struct rw_inventory own = {.env = env, .dir = log_dir, .is_own = true};
    const int rc = rw_inventory_refresh(&own, RW_ITEMS_OF_LOGS);
    facts->recovery_point = offset_of(&own, RW_CHECKPOINT_RECOVERY_POINT, name);
    facts->start = rw_max(facts->start, offset_of(&own, RW_CHECKPOINT_LOG_START, name));
    rw_inventory_deinit(&own);
    return rc;
}

static int note_snapshot(void *arg, const char *name)
{
    int64_t *highest = arg, offset;
    const char *suffix;
    if (rw_name_parse(name, &offset, &suffix) && strcmp(suffix, RW_SUFFIX_SNAPSHOT) == 0)
        *highest = rw_max(*highest, offset);
    return RW_OK;
}

/* The checkpoints do not list the metadata log, but a clean stop leaves a snapshot of producers at
 * its end. 0: not known. */
static int64_t metadata_end_at_stop(const struct rw_env *env, const char *log_dir)
{
    int64_t end = 0;
    return env->vfs->ops->list(env->vfs, log_dir, note_snapshot, &end) ? 0 : end;
}

int rw_inventory_look_up(struct rw_inventory *inv, const char *name, struct rw_log_facts *ret_facts)
{
    struct rw_path log_dir;
    int rc = rw_inventory_refresh(inv, RW_ITEMS_OF_LOGS);
    struct rw_log_facts facts = rw_inventory_find(inv, name);
    if (!rc && !inv->is_own) {
        rc = rw_path_join(&log_dir, inv->dir, name, NULL);
        if (!rc && facts.recovery_point < 0)
            rc = add_own_facts(inv->env, log_dir.s, name, &facts);
        if (!rc && facts.is_stopped && strcmp(name, RW_METADATA_LOG_NAME) == 0)
            facts.closed_end = metadata_end_at_stop(inv->env, log_dir.s);
    }
    if (!rc)
        *ret_facts = facts;
    return rc;
}

int64_t rw_inventory_summary_end(const struct rw_inventory *inv, struct rw_uuid topic_id,
                                 int32_t partition)
{
    const struct rw_summary_end key = {topic_id, partition, 0};
    if (inv->n_summaries == 0)
        return 0;
    const struct rw_summary_end *found =
        bsearch(&key, inv->summaries, inv->n_summaries, sizeof(key), order_summaries);
    return found ? found->end : 0;
}
