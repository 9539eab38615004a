/*
 * rollway dlq replay: dead letters back to where they came from. Sent in rounds: a round is
 * flushed, every letter that was acknowledged is noted, and the note is durable before the next
 * round begins. So a second replay sends nothing again, and one that is killed repeats a round
 * (ROUND letters) at most.
 */
#include "cli/commands.h"

#include <inttypes.h>
#include <string.h>
#include "base/json.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/out_of_memory.h"
#include "cli/dlq/sources.h"
#include "cli/renewal.h"
#include "client/admin/one_topic.h"
#include "client/producer.h"
#include "log/format/path.h"
#include "os/os.h"
#include "os/task.h"

enum { ROUND = 1000, COUNTERS = 256, CONDITIONS = 16 };
#define ROUND_BYTES (8u << 20)

/* A letter on its way: the number-th record of this process to a partition. */
struct sent {
    char topic[250];
    int32_t to_partition;
    int64_t number;
    int32_t partition; /* of the dead letter */
    int64_t offset;
    bool acknowledged;
};

struct counter {
    char topic[250];
    int32_t partition;
    int64_t n;
    struct rw_renewal renewal; /* only in the first counter of each topic */
};

struct replay {
    struct rw_cli *cli;
    struct rw_cli_client *client;
    struct rw_cli_client target; /* what reads and what writes do not share connections */
    struct rw_arena *arena;
    struct rw_client_producer *producer;
    struct rw_dead_replayed progress;
    struct rw_dead_place place;
    struct rw_record_header *headers;
    struct sent *round;
    int n_round;
    size_t round_bytes;
    struct counter *counters;
    int n_counters;
    bool dry, again;
    int64_t from, until, most;
    int64_t done, skipped, without, failed, empty;
    struct rw_client_err why; /* the first failure */
    int code;
};

/* ---- which ---- */

/* Takes NAME= off a condition of --where. NULL: a letter has no such field. */
static const struct rw_slice *take_field(const struct rw_dead_letter *l, struct rw_str *condition)
{
    return rw_text_skip(condition, "reason=")      ? &l->reason
           : rw_text_skip(condition, "code=")      ? &l->code
           : rw_text_skip(condition, "topic=")     ? &l->from_topic
           : rw_text_skip(condition, "partition=") ? &l->from_partition
           : rw_text_skip(condition, "offset=")    ? &l->from_offset
                                                   : NULL;
}

static bool chosen(const struct replay *r, const struct rw_dead_letter *l)
{
    if (l->offset < r->from || l->offset >= r->until)
        return false;
    for (int i = 0; i < rw_cli_count(r->cli, "where"); i++) {
        struct rw_str condition = rw_str(rw_cli_list(r->cli, "where", i));
        const struct rw_slice *field = take_field(l, &condition);
        if (!field || !rw_dead_is(*field, condition.p))
            return false;
    }
    return true;
}

static int check_conditions(struct rw_cli *cli)
{
    for (int i = 0; i < rw_cli_count(cli, "where"); i++) {
        const char *text = rw_cli_list(cli, "where", i);
        struct rw_str condition = rw_str(text);
        if (!take_field(&(struct rw_dead_letter){0}, &condition))
            return rw_cli_usage(cli,
                                "--where must be NAME=VALUE with one of reason, code, topic, "
                                "partition, offset, not \"%s\"",
                                text);
    }
    return RW_EXIT_OK;
}

/* ---- where to ---- */

/* False: it does not say, and its name does not tell. */
static bool target_topic(const struct replay *r, const struct rw_dead_letter *l,
                         char topic[RW_DEAD_TOPIC_SIZE])
{
    const char *to = rw_cli_string(r->cli, "to", NULL);
    return to ? snprintf(topic, RW_DEAD_TOPIC_SIZE, "%s", to) < RW_DEAD_TOPIC_SIZE
              : rw_dead_source_topic(l, topic);
}

/* ---- rounds ---- */

static void delivered(void *arg, const struct rw_delivery *d)
{
    struct replay *r = arg;
    if (d->code && !r->code) {
        r->code = d->code;
        r->why = *d->err;
    }
    for (int i = 0; i < r->n_round && !d->code; i++) {
        struct sent *s = &r->round[i];
        if (s->number >= d->first_number && s->number < d->first_number + d->count &&
            s->to_partition == d->partition && strcmp(s->topic, d->topic) == 0)
            s->acknowledged = true;
    }
}

/* NULL: the topic has no counter yet. */
static struct rw_renewal *renewal_of(struct replay *r, const char *topic)
{
    for (int i = 0; i < r->n_counters; i++)
        if (strcmp(r->counters[i].topic, topic) == 0)
            return &r->counters[i].renewal;
    return NULL;
}

static struct counter *counter_of(struct replay *r, const char *topic, int32_t partition)
{
    for (int i = 0; i < r->n_counters; i++)
        if (r->counters[i].partition == partition && strcmp(r->counters[i].topic, topic) == 0)
            return &r->counters[i];
    r->counters = rw_realloc_array(r->counters, (size_t)r->n_counters + 1, sizeof(*r->counters));
    r->counters[r->n_counters] = (struct counter){.partition = partition};
    if (!renewal_of(r, topic))
        rw_renewal_init(&r->counters[r->n_counters].renewal, r->target.cluster, topic);
    snprintf(r->counters[r->n_counters].topic, sizeof(r->counters->topic), "%s", topic);
    return &r->counters[r->n_counters++];
}

/* All of the round is acknowledged or has failed, and what was acknowledged is noted for good. */
static int end_round(struct replay *r)
{
    if (r->n_round == 0)
        return RW_OK;
    int rc = rw_producer_flush(r->producer, &r->client->err);
    for (int i = 0; i < r->n_round; i++) {
        const struct sent *s = &r->round[i];
        r->done += s->acknowledged;
        r->failed += !s->acknowledged;
        if (s->acknowledged)
            rw_dead_replayed_add(&r->progress, s->partition, s->offset);
    }
    r->n_round = 0;
    r->round_bytes = 0;
    const int noted = rw_dead_replayed_save(&r->progress);
    if (noted)
        return rw_client_fail(&r->client->err, noted,
                              "could not save the replay progress in %s: %s", r->progress.path,
                              rw_code_text(noted));
    if (!rc && r->code) {
        r->client->err = r->why;
        rc = r->code;
    }
    return rc;
}

static int send_letter(struct replay *r, const struct rw_dead_letter *l, const char *topic,
                       int32_t partition)
{
    char count[RW_DEAD_DIGITS];
    struct rw_record record = {.timestamp = l->timestamp, .key = l->key, .value = l->value};
    size_t n = rw_dead_replay_headers(l, r->headers, count);
    struct counter *counter = counter_of(r, topic, partition);
    (void)rw_renewal_apply(renewal_of(r, topic), r->cli, topic, &record, r->headers, &n);
    struct sent *s = &r->round[r->n_round];
    *s = (struct sent){.to_partition = partition,
                       .number = counter->n,
                       .partition = l->partition,
                       .offset = l->offset};
    snprintf(s->topic, sizeof(s->topic), "%s", topic);
    r->n_round++;
    int rc =
        rw_producer_send(r->producer, topic, partition, &record, r->headers, n, &r->client->err);
    if (rc) {
        r->n_round--;
        return rc;
    }
    counter->n++;
    r->round_bytes += l->key.n + l->value.n;
    return r->n_round == ROUND || r->round_bytes >= ROUND_BYTES ? end_round(r) : RW_OK;
}

static void print_letter(struct replay *r, const struct rw_dead_letter *l, const char *topic,
                         int32_t partition)
{
    struct rw_buf *out = rw_cli_out(r->cli);
    if (!rw_cli_json(r->cli)) {
        rw_buf_printf(out, "%s-%d offset %" PRId64 " to %s-%d\n", l->topic, l->partition, l->offset,
                      topic, partition);
        return;
    }
    struct rw_json j = rw_json_begin_object(out, 0);
    rw_json_cstr(&j, "topic", l->topic);
    rw_json_int(&j, "partition", l->partition);
    rw_json_int(&j, "offset", l->offset);
    rw_json_cstr(&j, "to_topic", topic);
    rw_json_int(&j, "to_partition", partition);
    rw_json_finish(&j);
}

static int replay_letter(void *arg, const struct rw_dead_letter *l)
{
    struct replay *r = arg;
    struct rw_topic *t;
    char topic[RW_DEAD_TOPIC_SIZE];
    if (!chosen(r, l))
        return RW_OK;
    if (r->most >= 0 && r->done + r->n_round >= r->most)
        return 1;
    if (!r->again && rw_dead_replayed_has(&r->progress, l->partition, l->offset)) {
        r->skipped++;
        return RW_OK;
    }
    if (!rw_dead_has_record(l)) {
        r->empty++;
        return RW_OK;
    }
    if (!target_topic(r, l, topic)) {
        r->without++;
        return RW_OK;
    }
    int rc = rw_cluster_get_topic(r->target.cluster, topic, false, &t, &r->client->err);
    if (rc)
        return rc;
    int32_t partition = rw_dead_replay_partition(l, t->n_partitions, !rw_cli_has(r->cli, "to"));
    if (r->dry || rw_cli_verbose(r->cli))
        print_letter(r, l, topic, partition);
    if (r->dry) {
        r->done++;
        return RW_OK;
    }
    return send_letter(r, l, topic, partition);
}

/* ---- removing ---- */

static int remove_from_topic(struct replay *r)
{
    struct rw_topic *t;
    int rc = rw_cluster_get_topic(r->client->cluster, r->place.topic, false, &t, &r->client->err);
    for (int32_t i = 0; !rc && i < r->place.n_partitions && i < t->n_partitions; i++) {
        const int64_t until = rw_dead_replayed_until(&r->progress, i, r->place.starts[i]);
        rw_arena_reset(r->arena);
        if (until != r->place.starts[i])
            rc = rw_admin_trim(&r->client->admin, t, i, until, "remove replayed dead letters",
                               r->arena);
    }
    return rc;
}

static int remove_from_log(struct replay *r)
{
    const struct rollway_log_options options = {.size = sizeof(options), .must_exist = 1};
    struct rollway_log *log;
    int64_t until = rw_dead_replayed_until(&r->progress, 0, r->place.starts[0]);
    int rc = rollway_log_open(r->place.log_dir, &options, &log);
    if (!rc) {
        rc = until > r->place.starts[0] ? rollway_log_trim(log, until) : RW_OK;
        int closed = rollway_log_close(log);
        rc = rc ? rc : closed;
    }
    return rc ? rw_client_fail(&r->client->err, rc, "%s: %s", r->place.log_dir,
                               rollway_strerror(rc))
              : RW_OK;
}

/* ---- the command ---- */

static int make_dir(const char *path)
{
    struct rw_vfs *vfs = rw_os_env()->vfs;
    struct rw_path parent;
    struct rw_stat st;
    int rc = vfs->ops->stat(vfs, path, &st);
    if (rc != RW_E_NOT_FOUND)
        return rc;
    rc = rw_path_parent(&parent, path);
    if (!rc)
        rc = make_dir(parent.s);
    if (!rc)
        rc = vfs->ops->mkdir(vfs, path);
    return rc == RW_E_EXISTS ? RW_OK : rc;
}

/* <state>/dlq/<cluster>/<topic>.<id of the topic>: a topic that is made anew begins anew. Of a log,
 * beside it. */
static int progress_path(struct replay *r, char *ret, size_t size)
{
    char state[512], id[RW_UUID_TEXT_SIZE], cluster[64];
    struct rw_topic *t;
    const char *given = rw_cli_string(r->cli, "progress", NULL);
    int n;
    if (given) {
        n = snprintf(ret, size, "%s", given);
    } else if (r->place.log_dir) {
        n = snprintf(ret, size, "%s.replayed", r->place.log_dir);
    } else {
        int rc = rw_os_state_dir(state, sizeof(state));
        if (rc)
            return rc;
        rc = rw_cluster_get_topic(r->client->cluster, r->place.topic, false, &t, &r->client->err);
        if (rc)
            return rc;
        snprintf(cluster, sizeof(cluster), "%s",
                 r->client->cluster->cluster_id[0] ? r->client->cluster->cluster_id : "cluster");
        for (char *p = cluster; *p; p++)
            if (*p == '/')
                *p = '_';
        rw_uuid_format(t->id, id);
        n = snprintf(ret, size, "%s/dlq/%s/%s.%s", state, cluster, r->place.topic, id);
    }
    return n < 0 || (size_t)n >= size ? RW_E_TOO_BIG : RW_OK;
}

static int open_progress(struct replay *r)
{
    char path[4096];
    struct rw_path dir;
    int rc = progress_path(r, path, sizeof(path));
    if (!rc)
        rc = rw_path_parent(&dir, path);
    if (!rc)
        rc = make_dir(dir.s);
    if (!rc)
        rc = rw_dead_replayed_open(&r->progress, path);
    if (rc == RW_E_LOCKED)
        return rw_client_fail(&r->client->err, rc, "another replay of %s is under way",
                              r->place.topic);
    return rc ? rw_client_fail(&r->client->err, rc,
                               "replay progress file %s: %s (choose another with --progress FILE)",
                               path, rw_code_text(rc))
              : RW_OK;
}

static void summarize(struct replay *r)
{
    if (r->empty)
        rw_cli_note(r->cli, "%" PRId64 " were skipped: they contain no copy of the original record",
                    r->empty);
    if (rw_cli_json(r->cli)) {
        struct rw_json j = rw_json_begin_object(rw_cli_out(r->cli), 0);
        rw_json_int(&j, r->dry ? "would_replay" : "replayed", r->done);
        rw_json_int(&j, "already_replayed", r->skipped);
        rw_json_int(&j, "without_source", r->without);
        rw_json_int(&j, "failed", r->failed);
        rw_json_finish(&j);
        return;
    }
    rw_buf_printf(rw_cli_out(r->cli), "%s %" PRId64 " of %s", r->dry ? "would replay" : "replayed",
                  r->done, r->place.topic);
    if (r->skipped)
        rw_buf_printf(rw_cli_out(r->cli), ", %" PRId64 " were replayed before", r->skipped);
    if (r->without)
        rw_buf_printf(rw_cli_out(r->cli), ", %" PRId64 " do not say where they came from (--to)",
                      r->without);
    if (r->failed)
        rw_buf_printf(rw_cli_out(r->cli), ", %" PRId64 " failed", r->failed);
    rw_buf_add_u8(rw_cli_out(r->cli), '\n');
}

static int replay_place(struct replay *r)
{
    static const struct rw_offset_range all = {.from = {.kind = RW_POINT_START}};
    struct rw_producer_options o;
    rw_producer_options_init(&o);
    o.delivered = delivered;
    o.arg = r;
    /* The log of a spool needs a broker as well: that is where its letters go. */
    int rc = rw_cluster_connect(r->client->cluster, &r->client->err);
    if (!rc)
        rc = open_progress(r);
    if (!rc) {
        rw_assert_allocated(rw_producer_new(r->target.cluster, &o, &r->producer));
        rc = rw_dead_read(&r->place, &all, replay_letter, r);
        /* What was sent before a mistake or a signal is seen through, and noted. */
        struct rw_client_err first = r->client->err;
        r->target.dialer.canceled = NULL;
        int ended = end_round(r);
        if (rc)
            r->client->err = first;
        rc = rc ? rc : ended;
        summarize(r);
    }
    if (!rc && rw_cli_has(r->cli, "remove") && !r->dry)
        rc = r->place.log_dir ? remove_from_log(r) : remove_from_topic(r);
    rw_producer_free(r->producer);
    rw_dead_replayed_close(&r->progress);
    return rc;
}

static int replay_with_client(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    struct rw_dead_places places = {.topics = {NULL, 0}};
    struct replay r = {.cli = cli,
                       .client = c,
                       .arena = arena,
                       .dry = rw_cli_has(cli, "dry-run"),
                       .again = rw_cli_has(cli, "again"),
                       .from = rw_cli_int(cli, "from", 0),
                       .until = rw_cli_int(cli, "until", INT64_MAX),
                       .most = rw_cli_int(cli, "num", -1)};
    int exit_code = check_conditions(cli);
    if (!exit_code && (r.from < 0 || r.until < 0))
        exit_code = rw_cli_usage(cli, "--from and --until must be offsets: 0 or more");
    if (!exit_code && rw_cli_int(cli, "num", 0) < 0)
        exit_code = rw_cli_usage(cli, "--num must be a number of dead letters: 0 or more");
    if (!exit_code)
        exit_code = rw_cli_client_init(&r.target, cli, 0);
    if (!exit_code)
        exit_code = rw_dead_places(c, &places);
    if (!exit_code && places.topics.n > 1)
        exit_code = rw_cli_usage(cli, "%s exists in more than one spool: specify one spool",
                                 places.topics.v[0]);
    if (exit_code || places.topics.n == 0) {
        rw_cli_client_deinit(&r.target);
        rw_dead_places_deinit(&places);
        return exit_code;
    }
    r.headers = rw_alloc_array(RW_DEAD_HEADERS_MAX + 2, sizeof(*r.headers));
    r.round = rw_alloc_array(ROUND, sizeof(*r.round));
    int rc = rw_dead_open(&r.place, c, places.topics.v[0], rw_dead_dir(&places, 0));
    if (!rc)
        rc = replay_place(&r);
    if (rc)
        exit_code = rw_cli_client_fail(c, rc);
    else if (r.without || r.empty)
        exit_code = RW_EXIT_PARTLY;
    if (exit_code == RW_EXIT_FAILED && r.done && !r.dry)
        exit_code = RW_EXIT_PARTLY;
    rw_dead_close(&r.place);
    rw_free(r.headers);
    rw_free(r.round);
    rw_free(r.counters);
    rw_cli_client_deinit(&r.target);
    rw_dead_places_deinit(&places);
    return exit_code;
}

static const struct rw_option options[] = {
    {"to", 0, RW_OPT_STRING, "TOPIC", "send to this topic instead of the source topic", "topic"},
    {"where", 'w', RW_OPT_LIST, "NAME=VALUE",
     "only dead letters with this reason, code, topic, partition or offset; all conditions must "
     "match",
     NULL},
    {"from", 0, RW_OPT_INT, "OFFSET", "start at this offset of the dead-letter topic", NULL},
    {"until", 0, RW_OPT_INT, "OFFSET", "stop before this offset", NULL},
    {"num", 'n', RW_OPT_INT, "N", "replay at most N dead letters", NULL},
    {"dry-run", 0, RW_OPT_FLAG, NULL, "print each record's destination without sending it", NULL},
    {"again", 0, RW_OPT_FLAG, NULL, "include dead letters that were already replayed", NULL},
    {"new-time", 0, RW_OPT_FLAG, NULL, "no effect: old records always get the current time", NULL},
    {"remove", 0, RW_OPT_FLAG, NULL,
     "afterwards, delete the dead letters before the first one that was not replayed", NULL},
    {"progress", 0, RW_OPT_STRING, "FILE", "the file that stores replay progress", "file"},
    RW_OPTION_SPOOL,
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway dlq replay orders.dlq --dry-run", "show each record's destination"},
    {"rollway dlq replay orders.dlq --where code=parse_error",
     "replay the records that could not be parsed"},
    {"rollway dlq replay app-logs.dlq --spool /var/lib/rollway/spool --remove",
     "replay the dead letters in a broker appender's spool, then delete them"},
    {NULL, NULL}};

const struct rw_command rw_cmd_dlq_replay = {
    .name = "dlq replay",
    .operands = "TOPIC",
    .operands_complete = "topic",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "send dead letters back to their source topics",
    .text = "Records keep their key, value, timestamp and headers. The rollway.dlq.* headers are "
            "removed, except for rollway.dlq.replayed, which counts how often the record has been "
            "replayed. A record goes to its source partition if that exists. With --to, its key "
            "selects the partition. A record older than half of its "
            "topic's retention.ms gets the current time, and the original timestamp is stored in "
            "the header rollway.dlq.timestamp.\n\n"
            "Dead letters from Spring, Kafka Connect and Kafka Streams are replayed using those "
            "frameworks' headers, which are also removed.\n\n"
            "Progress is stored durably, so a second replay skips acknowledged records. If a "
            "replay is killed, up to 1,000 records may be duplicated. Progress is stored per "
            "cluster and topic in $XDG_STATE_HOME/rollway/dlq (root: /var/lib/rollway/spool/dlq, "
            "otherwise ~/.local/state/rollway/dlq). For a spool, it is stored next to the log. The "
            "progress file is local to this machine. If several people replay a topic, use "
            "--remove, or --progress with a shared file.\n\n"
            "Dead letters stay in their topic unless --remove is given. In each partition, "
            "--remove deletes the dead letters before the first one that was not replayed. The "
            "exit status is 7 if some dead letters could not be replayed.",
    .options = options,
    .examples = examples,
    .run_with_client = replay_with_client,
};
