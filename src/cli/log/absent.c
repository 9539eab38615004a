/*
 * See absent.h; log/datadir/judge.h has the rules. The metadata that decides is read after the
 * directories were missed, because a broker records a deletion or a move before it removes the
 * files.
 */
#include "cli/log/absent.h"

#include <inttypes.h>
#include <stdio.h>
#include "cli/log/common.h"
#include "log/format/checkpoint.h"
#include "meta/image.h"

struct dir_name {
    char s[RW_LINE_TOPIC_BYTES];
};

static struct dir_name name_of(const char *topic, int32_t partition)
{
    struct dir_name name;
    (void)snprintf(name.s, sizeof(name.s), "%.480s-%" PRId32, topic, partition);
    return name;
}

static bool has_whole_replica(const struct rw_meta_partition *p, int32_t node)
{
    return rw_meta_has_id(p->replicas, p->n_replicas, node) &&
           !rw_meta_has_id(p->adding, p->n_adding, node);
}

bool rw_absent_has_moved_away(const struct rw_stored_topics *topics, int32_t node, const char *name)
{
    const struct rw_meta *meta = rw_stored_topics_image(topics);
    char topic[RW_LINE_TOPIC_BYTES];
    int32_t index;
    rw_offset_table_key(name, topic, &index);
    const struct rw_meta_topic *t = rw_meta_topic(meta, rw_str(topic));
    const struct rw_meta_partition *p = t ? rw_meta_partition(meta, t->id, index) : NULL;
    return p && node >= 0 && !has_whole_replica(p, node);
}

/* The checkpoint has a line for it only after a restore. */
bool rw_absent_had_metadata_log(const struct rw_inventory *inv)
{
    return inv->items[RW_ITEM_CONTROLLER_MARK].state == RW_ITEM_PRESENT ||
           rw_file_is_in(inv->env, inv->dir, RW_METADATA_LOG_NAME) ||
           rw_inventory_find(inv, RW_METADATA_LOG_NAME).recovery_point > 0;
}

/* ---- finding them ---- */

static bool is_listed(const struct rw_inventory *inv, enum rw_checkpoint which, const char *topic,
                      int32_t partition)
{
    return rw_offset_table_find(&inv->checkpoints[which], topic, partition) > 0;
}

static int add_if_absent(const struct rw_inventory *inv, const char *topic, int32_t partition,
                         struct rw_offset_table *absent)
{
    const struct dir_name name = name_of(topic, partition);
    if (strcmp(name.s, RW_METADATA_LOG_NAME) == 0 || !rw_log_is_absent(inv->dir, name.s))
        return RW_OK;
    return rw_offset_table_add(absent, topic, partition, 0);
}

/* High watermarks are written far more often, so they may list what is too new for the other. */
static int add_listed(const struct rw_inventory *inv, struct rw_offset_table *absent)
{
    const struct rw_offset_table *first = &inv->checkpoints[RW_CHECKPOINT_RECOVERY_POINT],
                                 *second = &inv->checkpoints[RW_CHECKPOINT_HIGH_WATERMARK];
    int rc = RW_OK;
    for (size_t i = 0; i < first->n + second->n && !rc; i++) {
        const struct rw_offset_line *l = i < first->n ? &first->at[i] : &second->at[i - first->n];
        if (l->offset > 0 &&
            (i < first->n || !is_listed(inv, RW_CHECKPOINT_RECOVERY_POINT, l->topic, l->partition)))
            rc = add_if_absent(inv, l->topic, l->partition, absent);
    }
    return rc;
}

/* Summaries are written with the recovery points, and stand in for them. They have no names. */
static int add_summarized(const struct rw_inventory *inv, struct rw_offset_table *absent)
{
    struct rw_stored_topics *topics = NULL;
    int rc = RW_OK;
    if (inv->items[RW_ITEM_RECOVERY_POINTS].state == RW_ITEM_PRESENT || inv->n_summaries == 0 ||
        rw_stored_topics_read(inv->env, inv->dir, &topics))
        return RW_OK;
    for (size_t i = 0; i < inv->n_summaries && !rc; i++) {
        const struct rw_summary_end *s = &inv->summaries[i];
        const struct rw_meta_topic *t =
            rw_meta_topic_by_id(rw_stored_topics_image(topics), s->topic_id);
        if (t && !is_listed(inv, RW_CHECKPOINT_HIGH_WATERMARK, t->name, s->partition))
            rc = add_if_absent(inv, t->name, s->partition, absent);
    }
    rw_stored_topics_free(topics);
    return rc;
}

/* ---- judging them ---- */

static void ask_metadata(const struct rw_inventory *inv, const struct rw_meta *meta,
                         const struct rw_offset_line *log, struct rw_log_facts *facts,
                         struct rw_log_found *found)
{
    const struct rw_meta_topic *t = rw_meta_topic(meta, rw_str(log->topic));
    const struct rw_meta_partition *p = t ? rw_meta_partition(meta, t->id, log->partition) : NULL;
    facts->summary_end = t ? rw_inventory_summary_end(inv, t->id, log->partition) : 0;
    found->claim = p && has_whole_replica(p, inv->node_id) ? RW_CLAIM_HERE : RW_CLAIM_NOT_HERE;
    found->may_have_namesake = meta->n_removed > 0 || meta->trash.n > 0;
}

int rw_absent_report(struct rw_cli *cli, const struct rw_inventory *inv, bool has_metadata,
                     int (*report)(void *arg, const char *name, struct rw_log_verdict verdict),
                     void *arg)
{
    struct rw_offset_table absent = {0};
    struct rw_stored_topics *topics = NULL;
    int worst = RW_EXIT_OK;
    if (add_listed(inv, &absent) || add_summarized(inv, &absent))
        worst = rw_cli_out_of_memory(cli);
    const bool has_topics = absent.n > 0 && has_metadata && inv->node_id >= 0 &&
                            !rw_stored_topics_read(inv->env, inv->dir, &topics);
    for (size_t i = 0; i < absent.n && (!worst || worst == RW_EXIT_UNHEALTHY); i++) {
        const struct dir_name name = name_of(absent.at[i].topic, absent.at[i].partition);
        struct rw_log_facts facts = rw_inventory_find(inv, name.s);
        struct rw_log_found found = {
            .is_absent = true, .claim = has_metadata ? RW_CLAIM_UNREADABLE : RW_CLAIM_NO_METADATA};
        if (has_topics)
            ask_metadata(inv, rw_stored_topics_image(topics), &absent.at[i], &facts, &found);
        const struct rw_log_verdict verdict = rw_log_judge(&facts, &found);
        const int exit_code =
            verdict.kind == RW_LOG_IS_WHOLE ? RW_EXIT_OK : report(arg, name.s, verdict);
        worst = exit_code ? exit_code : worst;
    }
    rw_stored_topics_free(topics);
    rw_offset_table_deinit(&absent);
    return worst;
}
