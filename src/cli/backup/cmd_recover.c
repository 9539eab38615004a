/*
 * rollway cluster quorum recover: a quorum from the data directory of one survivor.
 *
 * It writes a snapshot to go on from (metalog/survivor.h), and leaves word in quorum-state;
 * the node writes the new voters at its next start (broker/quorum/open.c), when it knows its
 * address.
 */
#include "base/human.h"

#include <inttypes.h>
#include "base/json.h"
#include "metalog/survivor.h"
#include "cli/commands.h"
#include "cli/log/checkpoints.h"
#include "cli/table.h"
#include "log/format/checkpoint.h"
#include "log/datadir/identity.h"
#include "meta/image.h"
#include "os/os.h"

struct survivor {
    struct rw_cli *cli;
    const char *dir;
    int32_t id;
    struct rw_survivor log;
    struct rw_raft_mark end;
    int64_t changed_ms; /* of the last record */
    struct rw_meta_topic **topics;
    size_t n_topics;
};

/* ---- the preview ---- */

/* NULL: by the survivor's metadata it has all that was acknowledged. */
static const char *risk_of(const struct survivor *s, const struct rw_meta_partition *p)
{
    if (rw_meta_has_id(p->isr, p->n_isr, s->id) ||
        rw_meta_has_id(p->eligible, p->n_eligible, s->id))
        return NULL;
    return rw_meta_has_id(p->replicas, p->n_replicas, s->id) ? "behind" : "none";
}

static const char *next_adopted(const struct survivor *s, const char *name)
{
    const struct rw_buf *names = &s->log.adopted;
    const size_t at = name ? (size_t)(name - (const char *)names->p) + strlen(name) + 1 : 0;
    return at < names->n ? (const char *)names->p + at : NULL;
}

static void add_damage(const struct survivor *s, struct rw_json *j)
{
    rw_json_int(j, "corrected_bits", s->log.remains.corrected);
    rw_json_array(j, "damaged");
    for (struct rw_gap gap = {0}; rw_remains_find_gap(&s->log.remains, gap.below, &gap);) {
        rw_json_object(j, NULL);
        rw_json_int(j, "first_offset", gap.from);
        rw_json_int(j, "last_offset", gap.below - 1);
        rw_json_end(j);
    }
    rw_json_end(j);
    rw_json_array(j, "from_directories");
    for (const char *name = NULL; (name = next_adopted(s, name));)
        rw_json_cstr(j, NULL, name);
    rw_json_end(j);
}

static void print_damage(const struct survivor *s, struct rw_buf *out)
{
    if (s->log.remains.corrected)
        rw_buf_printf(out, "Batches with one flipped bit, which their checksums correct: %d.\n",
                      s->log.remains.corrected);
    for (struct rw_gap gap = {0}; rw_remains_find_gap(&s->log.remains, gap.below, &gap);)
        rw_buf_printf(out,
                      "Offsets %" PRId64 " to %" PRId64
                      " are corrupt: their changes of topics, settings, users and ACLs are lost.\n",
                      gap.from, gap.below - 1);
    for (const char *name = NULL; (name = next_adopted(s, name));)
        rw_buf_printf(out,
                      "Topic %s gets partitions back from their directories: check its settings "
                      "and its number of partitions.%s\n",
                      name,
                      strcmp(name, "__consumer_offsets") != 0
                          ? ""
                          : " If it did not have 50, groups lose their committed offsets.");
}

static void print_json(const struct survivor *s)
{
    struct rw_json j = rw_json_begin_object(rw_cli_out(s->cli), 2);
    rw_json_int(&j, "node", s->id);
    rw_json_int(&j, "last_epoch", s->end.epoch);
    rw_json_int(&j, "log_end_offset", s->end.end);
    rw_json_int(&j, "last_change_ms", s->changed_ms);
    add_damage(s, &j);
    rw_json_array(&j, "at_risk");
    for (size_t i = 0; i < s->n_topics; i++)
        for (int32_t k = 0; k < s->topics[i]->n_partitions; k++) {
            const char *risk = risk_of(s, &s->topics[i]->partitions[k]);
            if (!risk)
                continue;
            rw_json_object(&j, NULL);
            rw_json_cstr(&j, "topic", s->topics[i]->name);
            rw_json_int(&j, "partition", k);
            rw_json_cstr(&j, "copy_here", risk);
            rw_json_end(&j);
        }
    rw_json_end(&j);
    rw_json_finish(&j);
}

/* Returns whether the partition has got a row. */
static bool add_row(struct rw_table *table, const struct survivor *s, const struct rw_meta_topic *t,
                    int32_t index)
{
    const struct rw_meta_partition *p = &t->partitions[index];
    if (!risk_of(s, p))
        return false;
    rw_table_cell(table, "%s-%d", t->name, index);
    rw_table_cell(table, "%s", risk_of(s, p));
    if (p->n_isr > 0)
        rw_table_cell_ids(table, p->isr, p->n_isr);
    else
        rw_table_cell(table, "-");
    return true;
}

static void print_text(const struct survivor *s)
{
    static const char *const columns[] = {"PARTITION", "COPY-HERE", "IN-SYNC", NULL};
    const int64_t age_ms = rw_wall_ms(rw_os_env()->clock) - s->changed_ms;
    struct rw_buf *out = rw_cli_out(s->cli);
    struct rw_table table;
    char age[RW_HUMAN_SIZE];
    size_t at_risk = 0, all = 0;
    rw_table_init(&table, columns);
    for (size_t i = 0; i < s->n_topics; i++)
        for (int32_t k = 0; k < s->topics[i]->n_partitions; k++, all++)
            at_risk += add_row(&table, s, s->topics[i], k);
    print_damage(s, out);
    rw_buf_printf(out, "The metadata log of node %d ends in epoch %d at offset %" PRId64, s->id,
                  s->end.epoch, s->end.end);
    if (s->changed_ms > 0)
        rw_buf_printf(out, ", with a change of %s ago", rw_human_ms(age, age_ms > 0 ? age_ms : 0));
    rw_buf_printf(out,
                  ".\n"
                  "Later changes of topics, settings, users and ACLs are lost, and so are records "
                  "written while this node was down.\n"
                  "It was in sync in %zu of %zu partitions.%s\n",
                  all - at_risk, all,
                  at_risk ? " These lose records unless a broker that was in sync returns:" : "");
    if (at_risk)
        rw_cli_print_table(s->cli, &table);
    rw_table_deinit(&table);
}

static int64_t last_change_ms(const struct rw_remains *r)
{
    const struct rw_slice last = r->n > 0 ? rw_remains_read(r, r->rows[r->n - 1].base, 0)
                                          : rw_slice(r->snapshot_bytes.p, r->snapshot_bytes.n);
    struct rw_batch b;
    return last.n > 0 && rw_batch_decode(last.p, last.n, &b) == RW_OK ? b.max_timestamp : 0;
}

static int preview(struct survivor *s)
{
    struct rw_arena arena;
    const int rc = rw_survivor_read(&s->log, rw_os_env(), s->dir, s->id);
    if (rc)
        return rw_cli_fail(s->cli, rw_cli_exit_of(rc), "use another voter, or restore a backup",
                           "cannot read the metadata log in %s: %s", s->dir, rw_code_text(rc));
    int exit_code = RW_EXIT_OK;
    rw_arena_init(&arena, 0);
    s->end = rw_remains_last(&s->log.remains);
    s->changed_ms = last_change_ms(&s->log.remains);
    s->topics = rw_meta_topics(&s->log.image, &arena, &s->n_topics);
    if (rw_remains_reach(&s->log.remains).end == 0 && s->n_topics == 0)
        exit_code = rw_cli_fail(s->cli, RW_EXIT_NOT_FOUND, "use another voter, or restore a backup",
                                "the metadata log in %s is empty", s->dir);
    else if (rw_cli_json(s->cli))
        print_json(s);
    else
        print_text(s);
    rw_arena_deinit(&arena);
    return exit_code;
}

/* ---- the recovery ---- */

static int lock_dir(const struct survivor *s, struct rw_file **ret_lock)
{
    int rc = rw_file_lock_in(rw_os_env(), s->dir, RW_LOCK_NAME, ret_lock);
    if (rc == RW_E_LOCKED)
        return rw_cli_fail(s->cli, RW_EXIT_EXISTS, "stop the node, then try again",
                           "a node has %s open", s->dir);
    return rc ? rw_cli_fail(s->cli, rw_cli_exit_of(rc), NULL, "%s: %s", s->dir, rw_code_text(rc))
              : RW_EXIT_OK;
}

/* A log that has lost only its end is like one that was behind. */
static bool needs_salvage(const struct survivor *s)
{
    struct rw_gap gap;
    return s->end.end == 0 ||
           (rw_remains_find_gap(&s->log.remains, 0, &gap) && gap.from < s->end.end);
}

static int recover(struct survivor *s)
{
    if (needs_salvage(s) && !rw_cli_has(s->cli, "salvage"))
        return rw_cli_fail(s->cli, RW_EXIT_FAILED,
                           "use another voter if there is one; otherwise add --salvage to continue "
                           "with the remaining records",
                           "the metadata log in %s has lost records; nothing was changed", s->dir);
    const int refused = rw_cli_confirm(
        s->cli, "Are the other voters stopped, and should this node become the only voter?");
    if (refused)
        return refused;
    const int rc = rw_survivor_recover(&s->log);
    if (rc == RW_E_UNSUPPORTED)
        return rw_cli_fail(s->cli, RW_EXIT_FAILED, "use a voter that last ran Rollway",
                           "%s was last used by Apache Kafka", s->dir);
    if (rc)
        return rw_cli_fail(s->cli, rw_cli_exit_of(rc), "fix that, and run this command again",
                           "cannot write in %s: %s", s->dir, rw_code_text(rc));
    rw_cli_note(s->cli,
                "node %d is the only voter from its next start on. Start it first. If there were "
                "other voters, move their __cluster_metadata-0 away, start them, and run 'rollway "
                "cluster grow'. All nodes keep their partitions",
                s->id);
    return RW_EXIT_OK;
}

static int run_recover(struct rw_cli *cli)
{
    struct survivor s = {.cli = cli, .dir = rw_cli_operand(cli, 0)};
    struct rw_log_dir_identity identity;
    struct rw_file *lock = NULL;
    struct rw_err err = {0};
    const int rc = rw_identity_read(rw_os_env(), s.dir, &identity, &err);
    if (rc == RW_E_NOT_FOUND)
        return rw_cli_fail(cli, RW_EXIT_NOT_FOUND, "give the log.dirs of a voter",
                           "%s is not a data directory", s.dir);
    if (rc)
        return rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "%s", err.text);
    s.id = identity.node_id;
    const bool is_dry = rw_cli_has(cli, "dry");
    int exit_code = is_dry ? RW_EXIT_OK : lock_dir(&s, &lock);
    exit_code = exit_code ? exit_code : preview(&s);
    exit_code = exit_code || is_dry ? exit_code : recover(&s);
    rw_survivor_deinit(&s.log);
    rw_file_close(lock);
    return exit_code;
}

static const struct rw_option options[] = {
    {"dry", 0, RW_OPT_FLAG, NULL, "only show what may be lost; the node may be running", NULL},
    {"salvage", 0, RW_OPT_FLAG, NULL, "continue even if the metadata log has lost records", NULL},
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask for confirmation", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway cluster quorum recover --dry /var/lib/rollway", "what would be lost"},
    {"rollway cluster quorum recover /var/lib/rollway", "on the survivor, which is stopped"},
    {NULL, NULL}};

const struct rw_command rw_cmd_cluster_quorum_recover = {
    .name = "cluster quorum recover",
    .operands = "DIR",
    .operands_complete = "dir",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "rebuild the quorum from one surviving voter",
    .text =
        "Use this command when a majority of the voters have permanently lost their data. DIR is "
        "the data directory of a stopped controller. If several survive, choose the one whose log "
        "ends in the latest epoch, and then at the highest offset. The command shows what may be "
        "lost and asks for confirmation. From its next start, the node is the only voter; its "
        "settings need no change.\n\n"
        "The command also repairs the corrupt metadata log of a single broker. A single bit flip "
        "in a batch is corrected. Topics whose metadata records are lost are recovered from their "
        "directories, without their settings. The corrupt log is kept as *-stray.\n\n"
        "Never start another voter with its old metadata log again: a majority of the old voters "
        "would form a second cluster.",
    .options = options,
    .examples = examples,
    .local = true,
    .run = run_recover,
};
