/*
 * rollway consume: records of topics to standard output. Output is gathered and written in large
 * pieces, but always before waiting for more, so that a follower sees each record at once.
 * With a group, only what has been written is committed.
 */
#include "cli/commands.h"

#include <string.h>
#include "base/lookup.h"
#include "base/mem.h"
#include "base/out_of_memory.h"
#include "cli/group/member.h"
#include "cli/offsets.h"
#include "cli/omission.h"
#include "cli/progress_bar.h"
#include "cli/ranges.h"
#include "cli/record/record_json.h"
#include "cli/schema/decoder.h"
#include "client/consumer.h"
#include "client/offsets.h"
#include "os/os.h"

#define WAIT_US  200000
#define WATCH_US 3000000

struct consume {
    struct rw_cli *cli;
    struct rw_cli_client client;
    struct rw_consumer *consumer;
    struct rw_cli_member *member;   /* NULL: no group. Its partition i is the consumer's */
    struct rw_format *format;       /* NULL: JSON */
    struct rw_cli_decoder *decoder; /* NULL: no --decode */
    struct rw_offset_range range;
    struct rw_int_list partitions;      /* of -p; empty: all */
    const struct rw_name_list *watched; /* for added partitions; NULL: none */
    int64_t watch_at_us;
    struct rw_lookup assigned;      /* the consumer's partitions, while topics are watched */
    struct rw_positions beginnings; /* with a group: where -o was when the command began */
    struct rw_arena arena;
    bool committed, exit_at_end, meta_only;
    bool is_held_back; /* by an open transaction */
    bool has_records;  /* before -o and -n choose among them */
    unsigned indent;
    const char *null_text;
    int64_t idle_limit_ms; /* 0: none */
    int64_t idle_us;       /* spent in fetches since the last record */
    int64_t limit;         /* of records; -1: none */
    int64_t *ends;         /* per assigned partition; INT64_MAX: none */
    int n_open;            /* partitions that have not come to their end */
    int *shown;            /* with a group: the partitions whose records were not yet written */
    size_t n_shown, shown_cap;
    int64_t records, bytes, total;
    struct rw_progress progress;
};

/* ---- from -o to offsets ---- */

/* Partitions of any topics. Their offsets are asked for together, in one request per leader. */
struct wanted {
    struct rw_offset_lookup *v;
    size_t n, cap;
};

static void want(struct wanted *w, struct rw_topic *t, int32_t partition)
{
    w->v = rw_array_grow(w->v, w->n, &w->cap, sizeof(*w->v));
    w->v[w->n++] = (struct rw_offset_lookup){t, partition, -1};
}

static int list(struct consume *c, const struct wanted *w, int64_t when, bool committed,
                int64_t *ret)
{
    const int rc = rw_look_up_offsets(c->client.cluster, w->v, (int)w->n, when, committed, false,
                                      &c->client.err);
    for (size_t i = 0; rc == RW_OK && i < w->n; i++)
        ret[i] = w->v[i].offset;
    return rc;
}

/* One point for all partitions. starts and ends are known. */
static int resolve(struct consume *c, struct rw_offset_point point, const struct wanted *w,
                   const int64_t *starts, const int64_t *ends, int64_t *ret)
{
    if (point.kind == RW_POINT_TIME) {
        int rc = list(c, w, point.value, c->committed, ret);
        for (size_t i = 0; i < w->n && rc == RW_OK; i++)
            ret[i] = ret[i] < 0 ? ends[i] : ret[i];
        return rc;
    }
    for (size_t i = 0; i < w->n; i++)
        ret[i] = rw_offset_at(point, starts[i], ends[i]);
    return RW_OK;
}

/* A member begins at the group's offsets; `from` counts only where it has none that can be used. */
static int resume_group(struct consume *c, const struct wanted *w, const int64_t *starts,
                        int64_t *high_watermarks, int64_t *from)
{
    struct rw_position *own = c->member->membership.assigned.v;
    int rc = list(c, w, RW_OFFSET_LATEST, false, high_watermarks);
    for (size_t i = 0; i < w->n && rc == RW_OK; i++) {
        const struct rw_topic *t = w->v[i].topic;
        const int32_t p = w->v[i].partition;
        int64_t stored = own[i].offset;
        bool usable = stored >= 0 && stored <= high_watermarks[i];
        const struct rw_position *first = rw_positions_find(&c->beginnings, rw_str(t->name), p);
        const int64_t fresh =
            first && rw_uuid_eq(first->topic_id, t->id) ? first->offset : starts[i];
        own[i].topic_id = t->id;
        from[i] = rw_offset_within(usable        ? stored
                                   : stored >= 0 ? from[i]
                                                 : fresh,
                                   starts[i], high_watermarks[i]);
        if (stored >= 0 && stored < starts[i])
            rw_cli_omit_deleted(c->cli, t->name, p, stored, starts[i]);
        else if (stored < 0 && c->range.from.kind == RW_POINT_EXACT && fresh < starts[i])
            rw_cli_omit_deleted(c->cli, t->name, p, fresh, starts[i]);
        else if (stored >= 0 && stored != from[i])
            rw_cli_note(c->cli, "%s, partition %d has no offset %lld: continuing at %lld", t->name,
                        p, (long long)stored, (long long)from[i]);
    }
    return rc;
}

/* With a group, they are all of the member's, in its order. */
static int assign_partitions(struct consume *c, const struct wanted *w)
{
    const size_t n = w->n, had = (size_t)rw_consumer_count(c->consumer);
    int64_t *starts = rw_alloc_array(5 * n + 1, sizeof(*starts));
    int64_t *ends = starts + n, *from = ends + n, *to = from + n, *high_watermarks = to + n;
    c->ends = rw_realloc_array(c->ends, had + n + 1, sizeof(*c->ends));
    int rc = list(c, w, RW_OFFSET_EARLIEST, c->committed, starts);
    /* Before the ends, or records appended in between would look like an open transaction. */
    if (rc == RW_OK && c->committed)
        rc = list(c, w, RW_OFFSET_LATEST, false, high_watermarks);
    if (rc == RW_OK)
        rc = list(c, w, RW_OFFSET_LATEST, c->committed, ends);
    if (rc == RW_OK)
        rc = resolve(c, c->range.from, w, starts, ends, from);
    if (rc == RW_OK && c->member)
        rc = resume_group(c, w, starts, to, from);
    if (rc == RW_OK)
        rc = resolve(c, c->range.to, w, starts, ends, to);
    for (size_t i = 0; i < n && rc == RW_OK; i++) {
        const size_t at = had + i;
        c->has_records |= ends[i] > starts[i];
        c->is_held_back |= c->committed && to[i] >= ends[i] && high_watermarks[i] > ends[i] &&
                           high_watermarks[i] > from[i];
        /* A range goes no further than what is there: not every partition will ever have its last
         * offset. */
        if ((c->exit_at_end || c->range.to.kind != RW_POINT_NONE) && to[i] > ends[i])
            to[i] = ends[i];
        c->ends[at] = to[i] > from[i] ? to[i] : from[i];
        rc = rw_consumer_assign(c->consumer, w->v[i].topic->name, w->v[i].partition, from[i],
                                &c->client.err);
        if (rc == RW_OK && from[i] >= to[i])
            rw_consumer_pause(c->consumer, (int)at);
        else if (rc == RW_OK)
            c->n_open++;
        if (to[i] != INT64_MAX && from[i] < to[i])
            c->total = rw_offset_add(c->total, to[i] - from[i]);
    }
    rw_free(starts);
    return rc;
}

/* The partitions of -p, or all. */
static int want_topics(struct consume *c, const struct rw_name_list *topics, struct wanted *w)
{
    for (int i = 0; i < topics->n; i++) {
        struct rw_topic *t;
        int rc = rw_cluster_get_topic(c->client.cluster, topics->v[i], false, &t, &c->client.err);
        if (rc != RW_OK)
            return rc;
        for (int k = 0; k < (c->partitions.n ? c->partitions.n : t->n_partitions); k++)
            want(w, t, c->partitions.n ? c->partitions.v[k] : k);
    }
    return RW_OK;
}

static void new_consumer(struct consume *c)
{
    struct rw_consumer_options o;
    rw_consumer_options_init(&o);
    o.read_committed = c->committed;
    o.control_records = rw_cli_has(c->cli, "print-control-records");
    c->n_open = 0;
    c->total = c->records;
    rw_assert_allocated(rw_consumer_new(c->client.cluster, &o, &c->consumer));
}

static void drop_consumer(struct consume *c)
{
    rw_consumer_free(c->consumer);
    c->consumer = NULL;
    c->n_shown = 0;
}

static struct rw_lookup_key assigned_at(const void *consumer, size_t i)
{
    const struct rw_consumer_partition *p = rw_consumer_partition(consumer, (int)i);
    return (struct rw_lookup_key){rw_str(p->topic), p->partition};
}

static int assign_added_partitions(struct consume *c)
{
    const struct rw_lookup_items all = {c->consumer, (size_t)rw_consumer_count(c->consumer),
                                        assigned_at};
    struct wanted added = {0};
    rw_lookup_extend(&c->assigned, all);
    for (int i = 0; i < c->watched->n; i++) {
        struct rw_topic *t = rw_cluster_topic(c->client.cluster, c->watched->v[i]);
        for (int32_t k = 0; k < t->n_partitions; k++)
            if (rw_lookup_find(&c->assigned, all, (struct rw_lookup_key){rw_str(t->name), k}) ==
                all.n)
                want(&added, t, k);
    }
    const int rc = assign_partitions(c, &added);
    rw_free(added.v);
    return rc;
}

/* An added partition is read from its start. Outages are for the fetches to report. */
static int watch_topics(struct consume *c)
{
    struct rw_cluster *cluster = c->client.cluster;
    if (rw_cluster_now(cluster) < c->watch_at_us)
        return RW_OK;
    c->range.from.kind = RW_POINT_START;
    int rc = rw_cluster_refresh(cluster, (const char *const *)c->watched->v, c->watched->n, false,
                                &c->client.err);
    if (rc == RW_OK)
        rc = assign_added_partitions(c);
    c->watch_at_us = rw_cluster_now(cluster) + WATCH_US;
    return rw_code_is_connection(rc) ? RW_OK : rc;
}

/* ---- the loop ---- */

static int show(struct consume *c, const struct rw_consumed *r)
{
    struct rw_format_record f = {.topic = r->partition->topic,
                                 .partition = r->partition->partition,
                                 .record = &r->record,
                                 .batch = r->batch,
                                 .log_start_offset = r->partition->log_start_offset,
                                 .last_stable_offset = r->partition->last_stable_offset,
                                 .high_watermark = r->partition->high_watermark,
                                 .number = c->records,
                                 .null_text = c->null_text};
    const int rc = c->decoder ? rw_cli_decode(c->decoder, &f, &c->client.err) : RW_OK;
    if (rc != RW_OK)
        c->ends[r->i] = r->record.offset; /* so that a group does not commit it */
    else if (c->format)
        rw_format_render(c->format, &f, rw_cli_out(c->cli));
    else
        rw_record_json(rw_cli_out(c->cli), &f, c->meta_only, c->indent);
    return rc;
}

static void check_end(struct consume *c, int i)
{
    const struct rw_consumer_partition *p = rw_consumer_partition(c->consumer, i);
    if (p->paused || p->position < c->ends[i])
        return;
    rw_consumer_pause(c->consumer, i);
    c->n_open--;
}

static void advance_member(struct consume *c, int i)
{
    const int64_t position = rw_consumer_partition(c->consumer, i)->position;
    rw_cli_member_advance(c->member, i, position < c->ends[i] ? position : c->ends[i]);
}

static void note_shown(struct consume *c, int i)
{
    if (!c->member || (c->n_shown > 0 && c->shown[c->n_shown - 1] == i))
        return;
    c->shown = rw_array_grow(c->shown, c->n_shown, &c->shown_cap, sizeof(*c->shown));
    c->shown[c->n_shown++] = i;
}

/* Writes what has gathered, and tells the member how far that goes. A position also moves over
 * markers and gaps, but only the end of a response is worth a look at all partitions. */
static int write_out(struct consume *c, bool is_within_response)
{
    if (rw_cli_flush(c->cli) != RW_OK)
        return RW_E_IO;
    for (; c->n_shown > 0; c->n_shown--)
        advance_member(c, c->shown[c->n_shown - 1]);
    for (int i = 0;
         !is_within_response && c->member && c->consumer && i < rw_consumer_count(c->consumer); i++)
        advance_member(c, i);
    return RW_OK;
}

static bool is_idle(const struct consume *c)
{
    return c->idle_limit_ms > 0 && c->idle_us / 1000 >= c->idle_limit_ms;
}

/* A slow or unreachable broker must not look like the end of the records, so the leaders are asked
 * for their end offsets. */
static int confirm_idle(struct consume *c)
{
    const int count = rw_consumer_count(c->consumer);
    int64_t *ends = rw_alloc_array((size_t)count + 1, sizeof(*ends));
    struct wanted all = {0};
    for (int i = 0; i < count; i++) {
        const struct rw_consumer_partition *p = rw_consumer_partition(c->consumer, i);
        want(&all, rw_cluster_topic(c->client.cluster, p->topic), p->partition);
    }
    const int rc = list(c, &all, RW_OFFSET_LATEST, c->committed, ends);
    c->is_held_back = false; /* a transaction may have ended or begun since the start */
    for (int i = 0; rc == RW_OK && i < count; i++) {
        const struct rw_consumer_partition *p = rw_consumer_partition(c->consumer, i);
        c->is_held_back |= c->committed && p->high_watermark > ends[i];
        if (!p->paused && p->position < ends[i])
            c->idle_us = 0;
    }
    rw_free(all.v);
    rw_free(ends);
    return rc;
}

/* One step. RW_OK: go on. */
static int consume_next(struct consume *c)
{
    struct rw_consumed r;
    bool flush = rw_cli_out(c->cli)->n >= RW_CLI_OUT_FULL;
    int rc = flush ? 0 : rw_consumer_next_buffered(c->consumer, &r, &c->client.err);
    if (rc == 0) {
        rc = write_out(c, flush);
        if (rc == RW_OK && c->watched && !flush) /* no answer is being read now */
            rc = watch_topics(c);
        if (rc == RW_OK && c->member)
            rc = rw_cli_member_keep_up(c->member, &c->client.err);
        if (rc != RW_OK || (c->member && c->member->membership.must_join))
            return rc;
        const int64_t began_us = rw_cluster_now(c->client.cluster);
        rc = rw_consumer_next(c->consumer, WAIT_US, &r, &c->client.err);
        c->idle_us += rw_cluster_now(c->client.cluster) - began_us;
    }
    if (rc < 0)
        return rc;
    if (rc == 0) {
        for (int i = 0; i < rw_consumer_count(c->consumer); i++)
            check_end(c, i);
        if (c->client.cluster->deadline_us <= rw_cluster_now(c->client.cluster))
            return rw_client_fail(&c->client.err, RW_E_TIMEOUT, "timed out");
        return rw_cli_interrupted() ? RW_E_CANCELED : is_idle(c) ? confirm_idle(c) : RW_OK;
    }
    c->idle_us = 0;
    note_shown(c, r.i);
    if (r.record.offset < c->ends[r.i]) {
        if ((rc = show(c, &r)) != RW_OK)
            return rc;
        c->records++;
        c->bytes += (int64_t)(r.record.key.n + r.record.value.n);
    }
    check_end(c, r.i);
    if (c->records % 1024 == 0) {
        rw_progress_update(&c->progress, c->records, c->bytes, rw_progress_now());
        if (rw_cli_interrupted())
            return RW_E_CANCELED;
        if (c->client.cluster->deadline_us != INT64_MAX &&
            c->client.cluster->deadline_us <= rw_cluster_now(c->client.cluster))
            return rw_client_fail(&c->client.err, RW_E_TIMEOUT, "timed out");
    }
    return RW_OK;
}

static void start_progress(struct consume *c)
{
    rw_progress_start(&c->progress, c->cli, "records", c->limit >= 0 ? c->limit : c->total);
    /* On a terminal the records themselves are the progress. */
    c->progress.on &= !rw_cli_stdout_is_terminal(c->cli);
}

static bool below_limit(const struct consume *c)
{
    return (c->limit < 0 || c->records < c->limit) && !is_idle(c);
}

static void note_open_transaction(const struct consume *c)
{
    if (is_idle(c) || (c->n_open == 0 && below_limit(c)))
        rw_cli_note(c->cli, "an open transaction is blocking further records; if rollway txn list "
                            "does not show it, run rollway txn find-hanging");
}

/* Returns an exit code. */
static int read_alone(struct consume *c, const struct rw_name_list *topics)
{
    struct wanted all = {0};
    new_consumer(c);
    int rc = want_topics(c, topics, &all);
    if (rc == RW_OK)
        rc = assign_partitions(c, &all);
    rw_free(all.v);
    if (!c->exit_at_end && c->range.to.kind == RW_POINT_NONE && c->partitions.n == 0)
        c->watched = topics;
    c->watch_at_us = rw_cluster_now(c->client.cluster) + WATCH_US;
    start_progress(c);
    while (rc == RW_OK && c->n_open > 0 && below_limit(c))
        rc = consume_next(c);
    rw_progress_end(&c->progress);
    rw_cli_flush(c->cli);
    if (rc == RW_OK && c->is_held_back)
        note_open_transaction(c);
    else if (rc == RW_OK && c->records == 0 && c->has_records && c->limit != 0)
        rw_cli_note(c->cli, "no records found");
    else if (rc == RW_OK && c->records == 0 && !c->has_records)
        rw_cli_note(c->cli, "no records found; echo hello | rollway produce %s writes one",
                    rw_cli_operand(c->cli, 0));
    return rc == RW_OK ? RW_EXIT_OK : rw_cli_client_fail(&c->client, rc);
}

/* ---- in a group ---- */

/* -o is meant for now, not for the time when a partition is assigned: one that is added later is
 * read from its start. */
static int note_beginnings(struct consume *c, const struct wanted *w)
{
    int64_t *starts = rw_arena_array(&c->arena, 3 * w->n + 1, sizeof(*starts));
    int64_t *ends = starts + w->n, *from = ends + w->n;
    int rc = list(c, w, RW_OFFSET_EARLIEST, c->committed, starts);
    if (rc == RW_OK)
        rc = list(c, w, RW_OFFSET_LATEST, c->committed, ends);
    if (rc == RW_OK)
        rc = resolve(c, c->range.from, w, starts, ends, from);
    for (size_t i = 0; i < w->n && rc == RW_OK; i++) {
        const struct rw_topic *t = w->v[i].topic;
        struct rw_position *first =
            rw_positions_add(&c->beginnings, &c->arena, rw_str(t->name), w->v[i].partition);
        first->offset = from[i];
        first->topic_id = t->id;
    }
    rw_positions_sort(&c->beginnings);
    return rc;
}

static int want_assigned(struct consume *c, const struct rw_positions *own, struct wanted *w)
{
    const char **names = rw_alloc_array((size_t)own->n + 1, sizeof(*names));
    struct rw_topic *t = NULL;
    int n = 0;
    for (int i = 0; i < own->n; i += rw_positions_of_topic(own, i))
        names[n++] = own->v[i].topic;
    int rc = n > 0 ? rw_cluster_refresh(c->client.cluster, names, n, false, &c->client.err) : RW_OK;
    rw_free((void *)names);
    for (int i = 0; rc == RW_OK && i < own->n; i++) {
        if (!t || strcmp(t->name, own->v[i].topic) != 0)
            rc =
                rw_cluster_get_topic(c->client.cluster, own->v[i].topic, false, &t, &c->client.err);
        want(w, t, own->v[i].partition);
    }
    return rc;
}

static int join_group(struct consume *c)
{
    struct wanted own = {0};
    drop_consumer(c);
    int rc = rw_cli_member_join(c->member, &c->client.err);
    if (rc != RW_OK)
        return rc;
    new_consumer(c);
    rc = want_assigned(c, &c->member->membership.assigned, &own);
    if (rc == RW_OK)
        rc = assign_partitions(c, &own);
    if (rc != RW_OK)
        drop_consumer(c);
    rw_free(own.v);
    return rc;
}

static int follow_group(struct consume *c)
{
    struct rw_membership *m = &c->member->membership;
    bool ends = c->exit_at_end || c->range.to.kind != RW_POINT_NONE;
    int rc = join_group(c);
    start_progress(c);
    while (rc == RW_OK && (c->n_open > 0 || !ends) && below_limit(c)) {
        rc = m->must_join ? join_group(c) : consume_next(c);
        if (rc == RW_E_RANGE && write_out(c, false) == RW_OK) {
            /* Retention overtook this reader or the topic is new: joining finds where to go on. */
            m->must_join = true;
            rc = rw_cli_member_keep_up(c->member, &c->client.err);
        }
    }
    rw_progress_end(&c->progress);
    return rc;
}

/* Returns an exit code. */
static int read_in_group(struct consume *c, const struct rw_name_list *topics)
{
    struct rw_cli_member member;
    struct wanted all = {0};
    int exit_code = rw_cli_member_init(&member, c->cli, topics);
    if (exit_code != RW_EXIT_OK)
        return exit_code;
    c->member = &member;
    /* A mistyped topic must not make the group rebalance. */
    int rc = want_topics(c, topics, &all);
    if (rc == RW_OK && rw_cli_has(c->cli, "offset"))
        rc = note_beginnings(c, &all);
    rw_free(all.v);
    if (rc == RW_OK)
        rc = follow_group(c);
    if (write_out(c, false) != RW_OK && rc == RW_OK)
        rc = RW_E_IO;
    if (rc != RW_OK)
        exit_code = rw_cli_client_fail(&c->client, rc);
    else if (c->is_held_back)
        note_open_transaction(c);
    rc = rw_cli_member_finish(&member, &c->client.err);
    if (rc != RW_OK)
        exit_code = rw_cli_client_fail(&c->client, rc);
    rw_cli_member_deinit(&member);
    c->member = NULL;
    return exit_code;
}

static int transfer(struct consume *c)
{
    struct rw_name_list topics = {NULL, 0};
    int rc = rw_cli_topics(&c->client, 0, rw_cli_has(c->cli, "regex"), false, &topics);
    if (rc == RW_EXIT_OK && topics.n == 0)
        rc = rw_cli_fail(c->cli, RW_EXIT_NOT_FOUND, "rollway topic list shows the topics",
                         "no topic matches");
    if (rc == RW_EXIT_OK)
        rc = rw_cli_has(c->cli, "group") ? read_in_group(c, &topics) : read_alone(c, &topics);
    rw_name_list_deinit(&topics);
    return rc;
}

/* ---- options ---- */

/* A later -o replaces an earlier one, but kcat's s@ and e@ each set one end of the range. */
static int take_offset(struct consume *c, const char *offset)
{
    struct rw_offset_range range;
    if (strcmp(offset, "stored") == 0 && !rw_cli_has(c->cli, "group"))
        return rw_cli_usage(c->cli, "stored offsets require a consumer group");
    if (strcmp(offset, "stored") == 0)
        offset = "start";
    if (!rw_parse_offsets(offset, rw_wall_ms(rw_os_env()->clock), &range))
        return rw_cli_usage(c->cli,
                            "\"%s\" is not a valid offset; examples: start, end, :end, 47, +10, "
                            "-10, 5:10, @-1h, @2026-01-31, @t1:t2",
                            offset);
    if (strncmp(offset, "e@", 2) != 0)
        c->range.from = range.from;
    if (strncmp(offset, "s@", 2) != 0)
        c->range.to = range.to;
    return RW_EXIT_OK;
}

static int take_options(struct consume *c)
{
    char error[160] = "";
    const char *format = rw_cli_string(c->cli, "format", "%v\\n");
    bool pretty = rw_cli_has(c->cli, "pretty-print");
    bool json = rw_cli_json(c->cli) || pretty || strcmp(format, "json") == 0 ||
                rw_cli_has(c->cli, "meta-only");
    c->indent = pretty ? 2 : 0;
    c->committed = rw_cli_has(c->cli, "read-committed");
    c->meta_only = rw_cli_has(c->cli, "meta-only");
    c->exit_at_end = rw_cli_has(c->cli, "exit");
    c->limit = rw_cli_int(c->cli, "num", -1);
    if (rw_cli_int(c->cli, "num", 0) < 0)
        return rw_cli_usage(c->cli, "--num must be a number of records: 0 or more");
    c->idle_limit_ms = rw_cli_int(c->cli, "idle-timeout", 0);
    if (rw_cli_int(c->cli, "idle-timeout", 1) <= 0)
        return rw_cli_usage(c->cli, "--idle-timeout must be more than 0");
    c->null_text = rw_cli_string(c->cli, "null", NULL);
    if (c->null_text && json)
        return rw_cli_usage(c->cli, "--null does not apply to JSON, which has its own null");
    bool group = rw_cli_has(c->cli, "group");
    if (group && rw_cli_has(c->cli, "partitions"))
        return rw_cli_usage(c->cli, "a group assigns the partitions: give --group or --partitions");
    if (!group && (rw_cli_has(c->cli, "instance-id") || rw_cli_has(c->cli, "session-timeout")))
        return rw_cli_usage(c->cli, "--instance-id and --session-timeout need --group");
    c->range.from.kind = RW_POINT_START;
    int rc = rw_cli_partitions(c->cli, &c->partitions);
    for (int i = 0; rc == RW_EXIT_OK && i < rw_cli_count(c->cli, "offset"); i++)
        rc = take_offset(c, rw_cli_list(c->cli, "offset", i));
    if (rc != RW_EXIT_OK || json)
        return rc;
    if (rw_format_parse(format, rw_cli_has(c->cli, "kcat"), &c->format, error) != RW_OK ||
        rw_format_check_output(c->format, error) != RW_OK)
        return rw_cli_usage(c->cli, "%s", error[0] ? error : "out of memory");
    return RW_EXIT_OK;
}

static int run_consume(struct rw_cli *cli)
{
    struct consume c = {.cli = cli};
    rw_arena_init(&c.arena, 0);
    int rc = take_options(&c);
    if (rc == RW_EXIT_OK)
        rc = rw_cli_client_init(&c.client, cli, 0);
    if (rc == RW_EXIT_OK)
        rc = rw_cli_decoder_new(cli, !c.format, &c.decoder);
    if (rc == RW_EXIT_OK)
        rc = transfer(&c);
    rw_cli_decoder_finish(c.decoder);
    rw_consumer_free(c.consumer);
    rw_cli_client_deinit(&c.client);
    rw_format_free(c.format);
    rw_free(c.partitions.v);
    rw_free(c.ends);
    rw_free(c.shown);
    rw_lookup_deinit(&c.assigned);
    rw_arena_deinit(&c.arena);
    return rc;
}

static const struct rw_option options[] = {
    {"format", 'f', RW_OPT_STRING, "FORMAT", "how to print a record (default %v\\n), or json",
     "json"},
    {"offset", 'o', RW_OPT_STRING, "OFFSET", "offset range to read: see --help (default start)",
     "start|end|:end"},
    {"exit", 'e', RW_OPT_FLAG, NULL, "exit at the current end of the partitions", NULL},
    {"num", 'n', RW_OPT_INT, "N", "exit after N records", NULL},
    {"idle-timeout", 0, RW_OPT_DURATION, "TIME",
     "exit when all records are read and none has arrived for this long", NULL},
    {"null", 0, RW_OPT_STRING, "TEXT", "print this for a null key or value", NULL},
    {"partitions", 'p', RW_OPT_LIST, "LIST", "only these partitions, e.g. 0,2,5-7", NULL},
    {"group", 'g', RW_OPT_STRING, "GROUP", "read as a member of this consumer group", "group"},
    {"instance-id", 0, RW_OPT_STRING, "ID",
     "with -g: static membership, which keeps partitions across a restart", NULL},
    {"session-timeout", 0, RW_OPT_DURATION, "TIME",
     "with -g: the group session timeout (default 15s)", NULL},
    {"regex", 'r', RW_OPT_FLAG, NULL, "TOPIC is a regular expression, matched only at startup",
     NULL},
    {"read-committed", 0, RW_OPT_FLAG, NULL, "omit records of open or aborted transactions", NULL},
    {"decode", 0, RW_OPT_OPTIONAL, "PART",
     "decode schema-encoded keys and values to JSON; =key or =value decodes only that part",
     "key|value"},
    {"meta-only", 0, RW_OPT_FLAG, NULL, "print JSON with sizes instead of keys and values", NULL},
    {"pretty-print", 0, RW_OPT_FLAG, NULL, "print indented JSON", NULL},
    {"print-control-records", 0, RW_OPT_FLAG, NULL, "print transaction markers too", NULL},
    {"kcat", 0, RW_OPT_FLAG, NULL, "interpret -f with kcat's placeholders: %s %S %T", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway consume greetings", "print all records, then wait for new ones"},
    {"rollway consume greetings -e -f '%t-%p@%o %k=%v\\n'",
     "with topic, partition, offset, key; then exit"},
    {"rollway consume logs -o -10 -e", "the last ten records of each partition"},
    {"rollway consume logs -o @-1h --json", "start one hour ago, and print JSON lines"},
    {"rollway consume orders -g billing -e", "the records that group billing has not read yet"},
    {"rollway consume orders --decode", "Avro, Protobuf or JSON Schema as JSON"},
    {NULL, NULL}};

const struct rw_command rw_cmd_consume = {
    .name = "consume",
    .aliases = "topic consume",
    .operands = "TOPIC...",
    .operands_complete = "topic",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "print the records of topics",
    .text =
        "Offsets (-o) for each partition:\n\n"
        "    start, end         from the oldest record, or only new records\n"
        "    :end               from the oldest to the current end\n"
        "    47, 47:            from offset 47\n"
        "    +10, -10           10 after the oldest, 10 before the end\n"
        "    5:10, :10          from 5, or the oldest, up to 10 (exclusive)\n"
        "    @t, @:t, @t1:t2    by time: from t, up to t, between\n\n"
        "If the range has an end, the command exits there or at the current end of the partition. "
        "A time is Unix time in milliseconds (13 digits) or seconds, a date (2026-01-31), RFC "
        "3339, yesterday, or a relative time (-48h). kcat's beginning, s@ms and e@ms are also "
        "accepted.\n\n"
        "With -g, the partitions are shared with the group's other members, whichever client they "
        "use. Reading starts at the group's committed offsets, and -o applies only to partitions "
        "without one. -e exits at the end of this member's partitions. The offsets of records "
        "written to standard output are committed every second, before a rebalance and on exit. If "
        "the command is killed, the last records are delivered again. If records were deleted "
        "before the group read them, the exit status is 7.\n\n"
        "The format (-f) consists of fields and text: %t topic, %p partition, %o offset, %k key, "
        "%v value, %d timestamp, %e leader epoch, %h{%k=%v } headers, %T %K %V lengths, %H number "
        "of headers, %x %y producer id and epoch, %a{compression}, %[ %| %] log start, last stable "
        "offset and high watermark, %i records so far, %% a percent sign; \\t \\n \\r \\\\ "
        "\\xNN.\n\n"
        "Modifiers follow a field in braces. Text fields accept hex, base64, base64raw, json and "
        "unpack[>iqs]. Numeric fields accept hex32, big32, little64 and so on, byte and bool. %d "
        "also accepts strftime[%F %T]. See rollway-format(7) for details.\n\n"
        "With --json each record is a line: topic, partition, offset, timestamp, timestamp_type, "
        "key, value, headers. Bytes that are not UTF-8 are {\"base64\":\"...\"}.\n\n"
        "With --decode, a key or value that refers to a schema in the registry is printed as JSON "
        "in every format. --json then adds key_schema, value_schema, and the fields that `produce "
        "-f json` needs for an exact copy. Records that cannot be decoded are printed unchanged, "
        "and the exit status is then 7; --json gives the reason in decode_error.",
    .options = options,
    .examples = examples,
    .run = run_consume,
};
