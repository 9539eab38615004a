/* What a generation has for `rollway cluster restore`: its metadata, and the topics that are
 * wanted. */
#include "cli/backup/cluster_restore.h"

#include <stdlib.h>
#include "base/order.h"
#include "base/text.h"
#include "cli/backup/piece_reader.h"
#include "cli/backup/users.h"
#include "cli/backup/verify.h"
#include "meta/alerts.h"
#include "meta/replay.h"

/* Only `cluster backup` writes a metadata log that has never had voters. */
static bool is_of_cluster(const struct rw_backup_log *metadata)
{
    for (size_t i = 0; metadata && i < metadata->files.n; i++)
        if (strcmp(metadata->files.at[i].name, RW_BACKUP_QUORUM_STATE) == 0)
            return false;
    return metadata && metadata->start == 0;
}

static int load_metadata(struct rw_cluster_restore *r)
{
    const struct rw_backup_log *log =
        rw_backup_find(&r->generation.manifest, RW_BACKUP_METADATA_LOG);
    struct rw_piece_reader reader;
    struct rw_path dir;
    if (!is_of_cluster(log))
        return rw_cli_fail(r->cli, RW_EXIT_FAILED, "rollway log restore brings it back",
                           "%s is the backup of a directory, not of a running cluster",
                           r->place.path.s);
    int rc = rw_generation_dir_of(&r->generation, log, &dir);
    rw_piece_reader_init(&reader, dir.s, log, 0);
    while (!rc && (rc = rw_piece_reader_next(&reader)) == 1)
        rc = rw_meta_replay_batches(&r->meta, reader.bytes, NULL);
    rw_piece_reader_deinit(&reader);
    return rc ? rw_backup_place_fail(&r->place, log->name, rc) : RW_EXIT_OK;
}

/* Their contents come back as positions. */
static bool is_of_coordinators(const char *topic)
{
    return strcmp(topic, "__consumer_offsets") == 0 || strcmp(topic, "__transaction_state") == 0 ||
           strcmp(topic, "__share_group_state") == 0;
}

static bool is_wanted(const struct rw_cli *cli, const char *topic)
{
    for (int i = 1; i < rw_cli_operand_count(cli); i++)
        if (strcmp(rw_cli_operand(cli, i), topic) == 0)
            return true;
    return rw_cli_operand_count(cli) == 1 && !is_of_coordinators(topic) &&
           strcmp(topic, RW_ALERTS_TOPIC) != 0;
}

/* A topic that was deleted is no longer in the newest generation. */
static int refuse_unknown(struct rw_cluster_restore *r, const char *topic)
{
    const char *hint = NULL;
    for (size_t i = r->all.n; !hint && i-- > 0;) {
        struct rw_loaded_generation g;
        if (rw_generation_load(r->place.path.s, &r->all.at[i], &g) == RW_OK &&
            rw_backup_fact_of(&g.manifest, RW_FACT_TOPIC, rw_str(topic)))
            hint = rw_arena_printf(r->arena, "the last that has it is --generation %s", g.name.id);
        rw_backup_deinit(&g.manifest);
    }
    return rw_cli_fail(r->cli, RW_EXIT_NOT_FOUND, hint, "generation %s has no topic %s",
                       r->generation.name.id, topic);
}

static int check_operands(struct rw_cluster_restore *r)
{
    for (int i = 1; i < rw_cli_operand_count(r->cli); i++) {
        const char *topic = rw_cli_operand(r->cli, i);
        if (is_of_coordinators(topic))
            return rw_cli_usage(r->cli, "%s comes back as the positions in other topics", topic);
        if (strcmp(topic, RW_ALERTS_TOPIC) == 0)
            return rw_cli_usage(r->cli, "alert rules come back when no topic is named");
        if (!rw_meta_topic(&r->meta, rw_str(topic)))
            return refuse_unknown(r, topic);
    }
    return RW_EXIT_OK;
}

static int32_t replicas_of(const struct rw_backup *manifest, const char *topic)
{
    struct rw_str rest = rw_str(rw_backup_fact_of(manifest, RW_FACT_TOPIC, rw_str(topic)));
    (void)rw_text_cut(&rest, ' ');
    return rest.n > 0 ? (int32_t)strtol(rest.p, NULL, 10) : -1;
}

static bool add_topic(struct rw_cluster_restore *r, const struct rw_meta_topic *was,
                      const struct rw_backup *later_ends)
{
    const size_t n = (size_t)was->n_partitions;
    struct rw_wanted_topic *t = &r->topics[r->n_topics++];
    *t = (struct rw_wanted_topic){
        .was = was,
        .name = rw_arena_printf(r->arena, "%s%s", was->name, rw_cli_string(r->cli, "suffix", "")),
        .logs = rw_arena_array(r->arena, n + 1, sizeof(const struct rw_backup_log *)),
        .ends = rw_arena_array(r->arena, n + 1, sizeof(*t->ends)),
        .goals = rw_arena_array(r->arena, n + 1, sizeof(*t->goals)),
        .replicas = replicas_of(&r->generation.manifest, was->name)};
    if (!t->name || !t->logs || !t->ends || !t->goals)
        return false;
    for (size_t i = 0; i < n; i++) {
        char name[300];
        (void)snprintf(name, sizeof(name), "%s-%zu", was->name, i);
        t->logs[i] = rw_backup_find(&r->generation.manifest, name);
        const struct rw_backup_log *later = rw_backup_find(later_ends, name);
        t->goals[i] = rw_max(t->logs[i] ? t->logs[i]->end : 0, later ? later->end : 0);
        t->lacks_cold |= t->logs[i] && rw_pieces_begin(t->logs[i]) > t->logs[i]->start;
    }
    return true;
}

static int choose_topics(struct rw_cluster_restore *r)
{
    size_t n = 0;
    struct rw_meta_topic **all = rw_meta_topics(&r->meta, r->arena, &n);
    r->topics = rw_arena_array(r->arena, n + 1, sizeof(*r->topics));
    if (!r->topics || (n > 0 && !all))
        return rw_cli_out_of_memory(r->cli);
    struct rw_backup later_ends;
    int rc = rw_generations_later_ends(r->cli, r->place.path.s, &r->all, &r->generation.name,
                                       &later_ends);
    for (size_t i = 0; !rc && i < n; i++)
        if (is_wanted(r->cli, all[i]->name) && !add_topic(r, all[i], &later_ends))
            rc = RW_E_NOMEM;
    rw_backup_deinit(&later_ends);
    return rc ? rw_cli_out_of_memory(r->cli) : RW_EXIT_OK;
}

int rw_cluster_restore_load(struct rw_cluster_restore *r)
{
    size_t index = 0;
    int status = rw_generations_find(&r->place, &r->all);
    status = status ? status : rw_generation_choose(r->cli, &r->all, &index);
    if (status)
        return status;
    const int rc = rw_generation_load(r->place.path.s, &r->all.at[index], &r->generation);
    status = rc ? rw_backup_place_fail(&r->place, r->all.at[index].id, rc) : load_metadata(r);
    status = status ? status : check_operands(r);
    status = status ? status : choose_topics(r);
    if (!status && rw_cli_operand_count(r->cli) == 1)
        status = rw_backup_read_users(&r->place, &r->generation, &r->users);
    return status;
}
