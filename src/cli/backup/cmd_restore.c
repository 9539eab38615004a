/*
 * rollway log restore: logs back from a backup (cmd_backup.c).
 *
 * - Every file is compared with the manifest before anything is written.
 * - A log is put together in a hidden directory beside its place, opened once, which makes the
 *   indexes, compared with the manifest, made durable, and only then gets its name. What is
 *   interrupted leaves no directory that opens as a log.
 * - A data directory is no broker's until all is there: its meta.properties says so meanwhile, in a
 *   way that a broker refuses.
 * - Recovery point and start are known before anybody opens a restored log: damage that was in the
 *   source is kept with what lies behind it, and what was deleted stays deleted.
 * - Nothing is written into a log that other nodes replicate: they could not tell it from theirs.
 * So a controller gets its metadata log back as it was, unless it is to be the only voter.
 */
#include "base/crc32c.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include "backup/origin.h"
#include "backup/piece_reader.h"
#include "backup/schemas/ids.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/order.h"
#include "cli/backup/left_out.h"
#include "cli/backup/choice.h"
#include "cli/backup/in_bucket.h"
#include "cli/backup/pins.h"
#include "cli/backup/restore_metadata.h"
#include "cli/backup/restore_readers.h"
#include "cli/backup/users.h"
#include "cli/cold/mark_copy.h"
#include "cli/commands.h"
#include "cli/log/checkpoints.h"
#include "cli/log/common.h"
#include "cli/private_files.h"
#include "log/format/checkpoint.h"
#include "log/log.h"
#include "meta/rollback.h"
#include "meta/tiering.h"
#include "metalog/producer_floor.h"
#include "metalog/stored_quorum.h"
#include "metalog/stored_topics.h"
#include "metalog/survivor.h"
#include "os/os.h"

#define ONLY_READS                                                                                 \
    "the restored cluster only reads the tiered storage bucket. If the old cluster will not "      \
    "return, run 'rollway cold restore --take-over'"
#define COPY_RECORDS                                                                               \
    "rollway log export --read-committed -f json DIR | rollway produce -f json -p PARTITION TOPIC"
#define UNFINISHED                                                                                 \
    "# An unfinished restore: rollway log restore does it again.\nversion=unfinished\n"

struct restore {
    struct rw_backup_copy copy;
    struct rw_progress progress;
    struct rw_cli *cli;
    struct rw_backup backup;
    struct rw_backup later_ends; /* rw_generations_later_ends() */
    int32_t later_id;            /* rw_generations_later_id() */
    struct rw_path from;         /* the directory of the manifest */
    struct rw_path place;        /* of what is restored, without links in what leads there */
    bool broker;                 /* the checkpoints belong into the directory above the logs */
    bool begins_alone; /* the restored node is to be the only voter, whatever its settings say */
    bool is_member;    /* it shares its metadata log with other controllers */
    struct rw_meta_records users;
    int64_t goes_on_at; /* of a single log: its next offset, where that is beyond its end */
};

static int restore_failed(struct restore *r, const char *what, int code)
{
    if (code == RW_E_CANCELED)
        return rw_cli_fail(r->cli, RW_EXIT_INTERRUPTED, NULL, "interrupted: %s was not restored",
                           what);
    if (rw_in_bucket_failure())
        return rw_cli_fail(r->cli, rw_cli_exit_of(code), NULL, "restore of %s: %s", what,
                           rw_in_bucket_failure());
    return rw_cli_fail(r->cli, rw_cli_exit_of(code), NULL, "restore of %s: %s %s", what,
                       rw_code_text(code), rw_os_last_error());
}

/* ---- the backup is what it says ---- */

static int check_files(struct restore *r, const char *dir, const struct rw_backup_files *files)
{
    for (size_t i = 0; i < files->n; i++) {
        char name[80];
        int rc = rw_backup_check_file(&r->copy, dir, &files->at[i]);
        if (rc == RW_E_CANCELED || rw_in_bucket_failure())
            return restore_failed(r, r->place.s, rc);
        rw_backup_stored_name(&files->at[i], name);
        if (rc)
            return rw_cli_fail(r->cli, RW_EXIT_UNHEALTHY, "make a new backup; nothing was restored",
                               "%s/%s does not match the manifest: %s", dir, name,
                               rc == RW_E_CORRUPT ? "the checksum or size differs"
                                                  : rw_code_text(rc));
    }
    return RW_EXIT_OK;
}

static int place_of(const struct restore *r, const struct rw_backup_log *log, struct rw_path *ret)
{
    if (r->backup.data)
        return rw_path_join(ret, r->from.s, log->name, NULL);
    *ret = r->from;
    return RW_OK;
}

static int check_backup(struct restore *r, const struct rw_backup_log *only)
{
    int exit_code = only ? RW_EXIT_OK : check_files(r, r->from.s, &r->backup.files);
    for (size_t i = 0; i < r->backup.n && !exit_code; i++) {
        struct rw_path dir;
        const struct rw_backup_log *log = &r->backup.logs[i];
        if (only && log != only)
            continue;
        if (place_of(r, log, &dir))
            return restore_failed(r, log->name, RW_E_TOO_BIG);
        exit_code = check_files(r, dir.s, &log->files);
    }
    return exit_code;
}

static bool has_quorum_state(const struct rw_backup_log *log)
{
    for (size_t i = 0; i < log->files.n; i++)
        if (strcmp(log->files.at[i].name, RW_BACKUP_QUORUM_STATE) == 0)
            return true;
    return false;
}

/* Of a log that goes into a data directory; it may be NULL. */
static int check_not_shared(struct restore *r, const struct rw_backup_log *log, bool is_whole_node)
{
    struct rw_path from;
    if (!log || strcmp(log->name, RW_BACKUP_METADATA_LOG) != 0 || place_of(r, log, &from))
        return RW_EXIT_OK;
    r->is_member = !rw_cli_has(r->cli, "alone") && !r->backup.is_generation &&
                   rw_backup_is_of_member(&r->copy, from.s, log);
    if (r->is_member && !is_whole_node)
        return rw_cli_fail(
            r->cli, RW_EXIT_FAILED,
            "start the node with an empty directory: it replicates everything from the other "
            "nodes. If the whole cluster is lost, restore each node's whole data directory",
            "this is the backup of one of several controllers, whose logs must stay identical; "
            "nothing was restored");
    /* `cluster backup` makes a metadata log of its own, which has never had voters. */
    r->begins_alone = !r->is_member && (rw_cli_has(r->cli, "alone") || !has_quorum_state(log));
    return RW_EXIT_OK;
}

/* ---- one log ---- */

/* Opens what was copied, which makes the indexes, and looks whether it is what was backed up. */
static int open_copy(const char *dir, const struct rw_backup_log *want, int64_t goes_on_at)
{
    struct rw_log_config config;
    struct rw_log *log;
    const struct rw_log_open_args args = {
        .clean = true, .recovery_point = want->recovery, .start_offset = want->start};
    rw_log_config_init(&config);
    int rc = rw_log_open(rw_os_env(), dir, &config, &args, &log);
    if (rc)
        return rc;
    int64_t first = 0; /* above the start of a tiered partition */
    (void)rw_log_segment_file(log, 0, &first);
    bool same = rw_log_start(log) == (first > want->start ? first : want->start) &&
                (rw_log_end(log) == want->end ||
                 (want->recovery > want->end && rw_log_end(log) >= want->recovery));
    if (same && goes_on_at > rw_log_end(log))
        rc = rw_restore_skip_offsets(log, goes_on_at);
    const int closed = rw_log_close(log, true);
    return rc ? rc : closed ? closed : same ? RW_OK : RW_E_CORRUPT;
}

static int write_checkpoints(const char *dir, const char *name, const struct rw_backup_log *log)
{
    int rc = rw_offset_table_store_own(rw_os_env(), dir, RW_CHECKPOINT_RECOVERY_POINT, name,
                                       log->recovery);
    return rc ? rc
              : rw_offset_table_store_own(rw_os_env(), dir, RW_CHECKPOINT_LOG_START, name,
                                          log->start);
}

/* Where new records begin: clients may know the offsets that later generations have. */
static int64_t next_offset(const struct restore *r, const struct rw_backup_log *log)
{
    const struct rw_backup_log *later = rw_backup_find(&r->later_ends, log->name);
    const bool is_of_clients = strncmp(log->name, "__", 2) != 0;
    const int64_t later_end = rw_max(r->goes_on_at, later && is_of_clients ? later->end : 0);
    return rw_floors((struct rw_history){.end = log->end, .later_end = later_end}).offset;
}

/* Puts the log together in `dir`, which nobody knows of yet. */
static int assemble_log(struct restore *r, const struct rw_backup_log *log, const char *dir,
                        const char *name)
{
    struct rw_vfs *vfs = rw_os_env()->vfs;
    struct rw_path from;
    int rc = rw_backup_remove_dir(&r->copy, dir);
    if (!rc)
        rc = rw_backup_make_dir(&r->copy, dir);
    if (!rc)
        rc = place_of(r, log, &from);
    if (!rc && r->backup.is_generation)
        rc = rw_pieces_replay(&r->copy, from.s, log, dir);
    for (size_t i = 0; i < log->files.n && !rc && !r->backup.is_generation; i++)
        rc = rw_backup_fetch(&r->copy, from.s, dir, &log->files.at[i]);
    if (!rc)
        rc = open_copy(dir, log, next_offset(r, log));
    if (!rc && !r->broker)
        rc = write_checkpoints(dir, name, log);
    return rc ? rc : vfs->ops->sync_dir(vfs, dir);
}

static void print_restored(struct restore *r, const struct rw_backup_log *log, const char *dest)
{
    if (!rw_cli_json(r->cli)) {
        rw_cli_note(r->cli, "%s: restored, offsets %" PRId64 " to %" PRId64, dest, log->start,
                    log->end);
        return;
    }
    struct rw_json j = rw_json_begin_object(rw_cli_out(r->cli), 0);
    rw_json_cstr(&j, "log", dest);
    rw_json_int(&j, "start_offset", log->start);
    rw_json_int(&j, "end_offset", log->end);
    rw_json_int(&j, "damaged", (int64_t)log->damaged);
    rw_json_finish(&j);
}

static int restore_log(struct restore *r, const struct rw_backup_log *log, const char *parent,
                       const char *name)
{
    struct rw_vfs *vfs = rw_os_env()->vfs;
    struct rw_path dest, hidden;
    char hidden_name[NAME_MAX + 1];
    if (snprintf(hidden_name, sizeof(hidden_name), ".%s.restoring", name) > NAME_MAX)
        snprintf(hidden_name, sizeof(hidden_name), ".%.200s.%08" PRIx32 ".restoring", name,
                 rw_crc32c(0, name, strlen(name)));
    int rc = rw_path_join(&dest, parent, name, NULL);
    if (!rc)
        rc = rw_path_join(&hidden, parent, hidden_name, NULL);
    if (rc)
        return restore_failed(r, name, rc);
    rc = assemble_log(r, log, hidden.s, name);
    if (!rc)
        rc = vfs->ops->rename(vfs, hidden.s, dest.s);
    int exit_code = rc ? restore_failed(r, dest.s, rc) : RW_EXIT_OK;
    if (rc)
        rc = rw_backup_remove_dir(&r->copy, hidden.s); /* what stays is in nobody's way */
    else
        rc = vfs->ops->sync_dir(vfs, parent);
    if (!exit_code && rc)
        exit_code = restore_failed(r, dest.s, rc);
    if (exit_code)
        return exit_code;
    print_restored(r, log, dest.s);
    if (next_offset(r, log) > rw_max(log->end, r->goes_on_at))
        rw_cli_note(r->cli,
                    "%s: new records begin at offset %" PRId64 ", above those of later generations",
                    name, next_offset(r, log));
    if (rw_backup_lacks_snapshot(log))
        return rw_cli_fail(r->cli, RW_EXIT_UNHEALTHY,
                           "back up again if the source still exists; otherwise copy each "
                           "restored partition to a new broker: " COPY_RECORDS,
                           "%s: an earlier version left the snapshot (*.checkpoint) out of this "
                           "backup, and a broker cannot start without it",
                           dest.s);
    if (!log->damaged)
        return RW_EXIT_OK;
    return rw_cli_fail(r->cli, RW_EXIT_UNHEALTHY, NULL,
                       "%s: restored with the source's corruption; corrupt ranges: %" PRIu64,
                       dest.s, log->damaged);
}

/* ---- one log, wherever it is wanted ---- */

/* Is the directory a restore's that was interrupted? */
static bool is_unfinished(const char *dir)
{
    struct rw_path path;
    struct rw_buf text;
    rw_buf_init(&text);
    bool is = rw_path_join(&path, dir, RW_IDENTITY_FILE, NULL) == RW_OK &&
              rw_file_load(rw_os_env(), path.s, &text) == RW_OK &&
              text.n == sizeof(UNFINISHED) - 1 && memcmp(text.p, UNFINISHED, text.n) == 0;
    rw_buf_deinit(&text);
    return is;
}

/* Nobody may have the data directory open: what is noted there would be overwritten. */
static int lock_data_dir(struct restore *r, const char *dir, struct rw_file **ret_lock)
{
    struct rw_log_dir_identity identity;
    struct rw_err err;
    int rc = rw_identity_read(rw_os_env(), dir, &identity, &err);
    if (rc == RW_E_UNSUPPORTED && !is_unfinished(dir)) /* another program's */
        return rw_cli_fail(r->cli, rw_cli_exit_of(rc), NULL, "%s", err.text);
    rc = rw_file_lock_in(rw_os_env(), dir, RW_LOCK_NAME, ret_lock);
    if (rc == RW_E_LOCKED)
        return rw_cli_fail(r->cli, RW_EXIT_EXISTS, "stop the broker, then try again",
                           "a broker has %s open", dir);
    return rc ? restore_failed(r, dir, rc) : RW_EXIT_OK;
}

/* A broker deletes or ignores a partition that has another topic's id. It adopts one without id. */
static int check_topic(struct restore *r, const struct rw_backup_log *log, const char *data_dir,
                       const char *name)
{
    struct rw_path from;
    struct rw_stored_topics *topics;
    if (place_of(r, log, &from))
        return restore_failed(r, name, RW_E_TOO_BIG);
    struct rw_uuid id = rw_backup_topic_id(&r->copy, from.s, log);
    if (rw_uuid_is_zero(id) || strcmp(name, RW_BACKUP_METADATA_LOG) == 0)
        return RW_EXIT_OK;
    int rc = rw_stored_topics_read(rw_os_env(), data_dir, &topics);
    if (rc) { /* the metadata log may be restored next */
        rw_cli_note(r->cli, "%s: the topic id is not checked; metadata log: %s", name,
                    rw_code_text(rc));
        return RW_EXIT_OK;
    }
    bool exists = rw_stored_topics_have(topics, name, (struct rw_uuid){0});
    bool is_same = rw_stored_topics_have(topics, name, id);
    const int32_t replicas = rw_stored_topics_replicas(topics, name);
    rw_stored_topics_free(topics);
    if (is_same && replicas > 1)
        return rw_cli_fail(
            r->cli, RW_EXIT_FAILED,
            "start the broker without it: it copies the partition from the leader. If "
            "all replicas are lost, restore it to a DIR outside the data directory, "
            "then: " COPY_RECORDS,
            "%s was not restored: it has %d replicas, which must stay identical", name, replicas);
    if (is_same)
        return RW_EXIT_OK;
    return rw_cli_fail(r->cli, exists ? RW_EXIT_EXISTS : RW_EXIT_NOT_FOUND,
                       "restore it to a DIR outside the data directory, then: " COPY_RECORDS,
                       "%s was not restored: in %s, %s", name, data_dir,
                       exists ? "its topic has another id (deleted and created again?)"
                              : "there is no such topic or partition");
}

/* Also if that cannot be told. */
static bool has_tiered_topics(const char *data_dir)
{
    struct rw_stored_topics *stored = NULL;
    const struct rw_meta_topic *t = NULL;
    if (rw_stored_topics_read(rw_os_env(), data_dir, &stored))
        return true;
    for (size_t at = 0; (t = rw_map_next(&rw_stored_topics_image(stored)->by_id, &at));)
        if (rw_settings_are_tiered(t->configs, t->n_configs))
            break;
    rw_stored_topics_free(stored);
    return t != NULL;
}

static int leave_metadata(struct restore *r, const char *data_dir)
{
    const struct rw_env *env = rw_os_env();
    const struct rw_history known = {.now_ms = rw_wall_ms(env->clock)};
    int rc = rw_producer_floor_write(env, data_dir, rw_floors(known).producer_id);
    if (!rc)
        rc = rw_survivor_fit_marks(env, data_dir);
    if (!rc)
        rc = rw_restore_mark_member(data_dir);
    if (rc)
        return restore_failed(r, data_dir, rc);
    rw_cli_note(r->cli,
                "this is one of several controllers. Restore the other nodes too, and then start "
                "all together. If they still run, empty %s instead: the node replicates everything "
                "from them. If this backup is all that is left, restore it with --alone",
                data_dir);
    if (has_tiered_topics(data_dir))
        rw_cli_note(r->cli, ONLY_READS);
    return RW_EXIT_OK;
}

/* A metadata log that is damaged or incomplete has been reported, and no broker starts on it. */
static int renew_metadata(struct restore *r, const struct rw_backup_log *log, const char *data_dir)
{
    if (!log || strcmp(log->name, RW_BACKUP_METADATA_LOG) != 0 || log->damaged ||
        rw_backup_lacks_snapshot(log))
        return RW_EXIT_OK;
    if (r->is_member)
        return leave_metadata(r, data_dir);
    int rc = r->begins_alone ? rw_stored_quorum_begin_alone(rw_os_env(), data_dir) : RW_OK;
    if (!rc)
        rc = rw_restore_add_to_metadata(r->cli, data_dir, &r->backup, &r->users);
    bool is_tiered = false;
    if (!rc)
        rc = rw_restore_mark_copy(data_dir, &is_tiered);
    if (!rc)
        rc = rw_survivor_renew(rw_os_env(), data_dir);
    if (!rc && is_tiered)
        rw_cli_note(r->cli, ONLY_READS);
    if (!rc && r->begins_alone)
        rw_cli_note(r->cli,
                    "the restored node is the only voter. For a cluster: start it first, then the "
                    "others with empty directories, and run 'rollway cluster grow'");
    return rc ? restore_failed(r, log->name, rc) : RW_EXIT_OK;
}

static void warn_of_age(struct restore *r)
{
    const int64_t hours = (rw_wall_ms(rw_os_env()->clock) - r->backup.made_ms) / 3600000;
    if (hours > 0)
        rw_cli_note(r->cli,
                    "the backup is %" PRId64
                    " hours old, and a broker deletes what is older than its retention: "
                    "to keep it, start with --set log.retention.check.interval.ms=1d and raise "
                    "retention.ms",
                    hours);
}

/* ---- groups and queues that have read more than the backup has ---- */

struct overtaken {
    struct rw_cli *cli;
    const char *name;
    int64_t end;
};

static void name_reader(void *arg, const struct rw_restore_reader *reader)
{
    const struct overtaken *o = arg;
    rw_cli_note(o->cli, "%s: the %s %s is at offset %" PRId64 ", beyond the end %" PRId64, o->name,
                reader->is_queue ? "queue" : "group", reader->group, reader->offset, o->end);
}

/* Returns the furthest offset. */
static int64_t name_readers(struct restore *r, const struct rw_restore_readers *readers,
                            const struct rw_backup_log *log, const char *name)
{
    struct rw_path from;
    const struct rw_uuid id =
        place_of(r, log, &from) ? (struct rw_uuid){0} : rw_backup_topic_id(&r->copy, from.s, log);
    return rw_restore_readers_beyond(readers, name, id, log->end, name_reader,
                                     &(struct overtaken){r->cli, name, log->end});
}

static void advise_reset(struct restore *r, const char *name, int64_t end)
{
    rw_cli_note(
        r->cli,
        "%s: groups and queues that have read beyond offset %" PRId64
        " would skip new records; rewind them with rollway group reset before producers write",
        name, end);
}

static bool load_readers(struct restore *r, struct rw_restore_readers *readers, const char *dir)
{
    struct rw_client_err err;
    const int rc = rw_restore_readers_load(readers, dir, &err);
    if (rc)
        rw_cli_note(r->cli, "the committed offsets of some groups are unknown: %s", err.text);
    return rc == RW_OK;
}

/* Offsets that were read are not given out again. A replica must stay like the others, though, and
 * in a cluster other brokers have groups too. */
static void spare_readers(struct restore *r, const struct rw_backup_log *log, const char *data_dir,
                          const char *name)
{
    struct rw_restore_readers readers = {0};
    struct rw_stored_topics *topics = NULL;
    const bool knows_all = load_readers(r, &readers, data_dir) &&
                           !rw_stored_topics_read(rw_os_env(), data_dir, &topics) &&
                           rw_stored_topics_are_of_one_broker(topics);
    const int64_t furthest = name_readers(r, &readers, log, name);
    rw_stored_topics_free(topics);
    rw_restore_readers_deinit(&readers);
    if (!knows_all || furthest - log->end >= INT32_MAX)
        advise_reset(r, name, log->end);
    else if (furthest > log->end)
        rw_cli_note(r->cli, "%s: new records begin at offset %" PRId64 ", so that none is skipped",
                    name, r->goes_on_at = furthest);
}

/* A backup may have kept an older copy of a partition that was lost. */
/* Tiered topics will go on from the bucket, which is a later moment. */
static void name_groups_behind(struct restore *r, const struct rw_restore_readers *readers)
{
    enum { NAMED_MAX = 20 };
    const char *named[NAMED_MAX];
    struct rw_buf list = {0};
    size_t n = 0;
    for (size_t i = 0; i < readers->n && n < NAMED_MAX; i++) {
        size_t k = 0;
        while (k < n && strcmp(named[k], readers->sorted[i]->group) != 0)
            k++;
        if (k < n)
            continue;
        named[n++] = readers->sorted[i]->group;
        rw_buf_printf(&list, "%s%s", k ? ", " : "", named[k]);
    }
    rw_cli_note(r->cli,
                "groups resume at the backup's committed offsets, so one that writes to a tiered "
                "topic may duplicate records in the bucket: %s%s",
                rw_buf_cstr(&list), n == NAMED_MAX ? ", ..." : "");
    rw_buf_deinit(&list);
}

static void warn_of_readers(struct restore *r)
{
    struct rw_restore_readers readers = {0};
    (void)load_readers(r, &readers, r->place.s);
    for (size_t i = 0; i < r->backup.n && readers.n > 0; i++) {
        const struct rw_backup_log *log = &r->backup.logs[i];
        if (name_readers(r, &readers, log, log->name) > log->end)
            advise_reset(r, log->name, log->end);
    }
    if (readers.n > 0 && has_tiered_topics(r->place.s))
        name_groups_behind(r, &readers);
    rw_restore_readers_deinit(&readers);
}

static int change_line(const struct rw_inventory *inv, enum rw_checkpoint which, const char *name,
                       int64_t offset)
{
    char topic[RW_LINE_TOPIC_BYTES];
    struct rw_checkpoint_entry entry = {.topic = topic, .offset = offset};
    struct rw_offset_table lines = {0};
    rw_offset_table_key(name, topic, &entry.partition);
    int rc = rw_offset_table_add_changed(&lines, &inv->checkpoints[which], entry);
    if (!rc)
        rc = rw_offset_table_store(inv->env, inv->dir, which, &lines);
    rw_offset_table_deinit(&lines);
    return rc;
}

static int enter_in_checkpoints(struct restore *r, const struct rw_backup_log *log,
                                const char *data_dir, const char *name)
{
    struct rw_inventory inv = {.env = rw_os_env(), .dir = data_dir};
    int rc =
        rw_inventory_read(&inv, RW_ITEM_BIT(RW_ITEM_RECOVERY_POINTS) | RW_ITEM_BIT(RW_ITEM_STARTS));
    if (!rc && rw_inventory_lacks_starts(&inv)) {
        rw_inventory_deinit(&inv);
        return rw_cli_fail(r->cli, RW_EXIT_UNHEALTHY,
                           "correct one, or remove both; then deleted records may return",
                           "%s: neither " RW_START_NAME " nor " RW_SPARE_START_NAME " is intact",
                           data_dir);
    }
    if (!rc) /* that mark was not about this log */
        rc = rw_file_remove_in(inv.env, data_dir, RW_CLEAN_NAME);
    if (!rc)
        rc = change_line(&inv, RW_CHECKPOINT_RECOVERY_POINT, name, log->recovery);
    if (!rc)
        rc = change_line(&inv, RW_CHECKPOINT_LOG_START, name, log->start);
    rw_inventory_deinit(&inv);
    return rc ? restore_failed(r, data_dir, rc) : RW_EXIT_OK;
}

static int restore_single(struct restore *r, const struct rw_backup_log *log)
{
    struct rw_path parent;
    struct rw_file *lock = NULL;
    char topic[300];
    int32_t partition;
    const char *slash = strrchr(r->place.s, '/'), *name = slash ? slash + 1 : r->place.s;
    int rc = rw_path_parent(&parent, r->place.s);
    if (rc || !*name || strlen(name) > 255)
        return restore_failed(r, r->place.s, rc ? rc : RW_E_INVAL);
    r->broker = rw_log_is_data_dir(parent.s) && rw_name_partition(name, topic, &partition);
    int exit_code = r->broker ? lock_data_dir(r, parent.s, &lock) : RW_EXIT_OK;
    if (!exit_code && r->broker)
        exit_code = check_not_shared(r, log, false);
    if (!exit_code && r->broker)
        exit_code = check_topic(r, log, parent.s, name);
    if (!exit_code && r->broker)
        exit_code = enter_in_checkpoints(r, log, parent.s, name);
    if (!exit_code && r->broker && strncmp(name, "__", 2) != 0)
        spare_readers(r, log, parent.s, name);
    if (!exit_code)
        exit_code = restore_log(r, log, parent.s, name);
    if (!exit_code && r->broker)
        exit_code = renew_metadata(r, log, parent.s);
    if (!exit_code && r->broker)
        warn_of_age(r);
    rw_file_close(lock);
    return exit_code;
}

/* ---- a data directory ---- */

/* One of the data directory's checkpoints: what `offset` says of each log; negative: no line. */
static int write_checkpoint(struct restore *r, enum rw_checkpoint which,
                            int64_t (*offset)(const struct rw_backup_log *log))
{
    struct rw_offset_table lines = {0};
    int rc = RW_OK;
    for (size_t i = 0; i < r->backup.n && !rc; i++) {
        char topic[sizeof(r->backup.logs[i].name)];
        int32_t partition;
        int64_t v = offset(&r->backup.logs[i]);
        if (v < 0 || !rw_name_partition(r->backup.logs[i].name, topic, &partition))
            continue;
        rc = rw_offset_table_add(&lines, topic, partition, v);
    }
    if (!rc)
        rc = rw_offset_table_store(rw_os_env(), r->place.s, which, &lines);
    rw_offset_table_deinit(&lines);
    return rc;
}

static int64_t start_of(const struct rw_backup_log *log)
{
    return log->start;
}

static int64_t recovery_of(const struct rw_backup_log *log)
{
    return log->recovery;
}

static int64_t high_watermark_of(const struct rw_backup_log *log)
{
    return log->high_watermark;
}

static int begin_data_dir(struct restore *r)
{
    int rc = rw_file_replace_in(rw_os_env(), r->place.s, RW_IDENTITY_FILE, UNFINISHED,
                                sizeof(UNFINISHED) - 1, true);
    if (!rc && r->broker)
        rc = write_checkpoint(r, RW_CHECKPOINT_RECOVERY_POINT, recovery_of);
    if (!rc && r->broker)
        rc = write_checkpoint(r, RW_CHECKPOINT_LOG_START, start_of);
    if (!rc && r->broker)
        rc = write_checkpoint(r, RW_CHECKPOINT_HIGH_WATERMARK, high_watermark_of);
    return rc;
}

static int end_data_dir(struct restore *r)
{
    const struct rw_env *env = rw_os_env();
    struct rw_path path;
    int rc = rw_path_join(&path, r->place.s, RW_IDENTITY_FILE, NULL);
    if (!rc && !r->broker)
        rc = rw_file_remove(env, path.s);
    for (size_t i = 0; i < r->backup.files.n && !rc; i++)
        rc = rw_backup_fetch(&r->copy, r->from.s, r->place.s, &r->backup.files.at[i]);
    return rc ? rc : env->vfs->ops->sync_dir(env->vfs, r->place.s);
}

/* A generation has no log of a partition that got its first record later. */
static int restore_unwritten(struct restore *r)
{
    struct rw_stored_topics *topics = NULL;
    if (!r->backup.is_generation || r->later_ends.n == 0)
        return RW_EXIT_OK;
    int rc = rw_stored_topics_read(rw_os_env(), r->place.s, &topics);
    int exit_code = rc ? restore_failed(r, RW_BACKUP_METADATA_LOG, rc) : RW_EXIT_OK;
    for (size_t i = 0; i < r->later_ends.n && !exit_code; i++) {
        struct rw_backup_log log = r->later_ends.logs[i];
        struct rw_path dest;
        char topic[sizeof(log.name)];
        int32_t partition;
        log.end = 0;
        if (rw_backup_find(&r->backup, log.name) || next_offset(r, &log) == 0 ||
            !rw_name_partition(log.name, topic, &partition))
            continue;
        const struct rw_meta_topic *t =
            rw_meta_topic(rw_stored_topics_image(topics), rw_str(topic));
        if (!t || partition >= t->n_partitions)
            continue;
        log.topic_id = t->id;
        rc = rw_path_join(&dest, r->place.s, log.name, NULL);
        rc = rc ? rc
                : rw_backup_remove_dir(&r->copy, dest.s); /* from a restore that was interrupted */
        exit_code =
            rc ? restore_failed(r, log.name, rc) : restore_log(r, &log, r->place.s, log.name);
    }
    if (topics)
        rw_stored_topics_free(topics);
    return exit_code;
}

static void print_note(void *cli, const char *text)
{
    rw_cli_note(cli, "%s", text);
}

static int spare_schema_ids(struct restore *r)
{
    const struct rw_loaded_generation g = {
        .copy = &r->copy, .manifest = r->backup, .data = r->from};
    const struct rw_admin notes = {.tell = print_note, .tell_arg = r->cli};
    const int rc = rw_restore_spare_ids(&notes, r->place.s, &g, r->later_id);
    return rc ? restore_failed(r, RW_BACKUP_SCHEMAS_LOG, rc) : RW_EXIT_OK;
}

static int restore_all(struct restore *r)
{
    struct rw_file *lock = NULL;
    int worst = RW_EXIT_OK;
    r->broker = r->backup.files.n > 0;
    const int refused =
        r->broker ? check_not_shared(r, rw_backup_find(&r->backup, RW_BACKUP_METADATA_LOG), true)
                  : 0;
    if (refused)
        return refused;
    int rc = rw_backup_make_dir(&r->copy, r->place.s);
    if (rc)
        return restore_failed(r, r->place.s, rc);
    int exit_code = r->broker ? lock_data_dir(r, r->place.s, &lock) : RW_EXIT_OK;
    if (!exit_code && (rc = begin_data_dir(r)) != RW_OK)
        exit_code = restore_failed(r, r->place.s, rc);
    for (size_t i = 0; i < r->backup.n && !exit_code; i++) {
        const char *name = r->backup.logs[i].name;
        struct rw_path dest;
        /* From a restore that was interrupted. */
        rc = rw_path_join(&dest, r->place.s, name, NULL);
        if (!rc)
            rc = rw_backup_remove_dir(&r->copy, dest.s);
        exit_code =
            rc ? restore_failed(r, name, rc) : restore_log(r, &r->backup.logs[i], r->place.s, name);
        if (exit_code == RW_EXIT_UNHEALTHY) {
            worst = exit_code;
            exit_code = RW_EXIT_OK;
        }
    }
    if (!exit_code && r->broker)
        exit_code = restore_unwritten(r);
    if (!exit_code && r->broker)
        exit_code = spare_schema_ids(r);
    if (!exit_code && r->broker)
        exit_code =
            renew_metadata(r, rw_backup_find(&r->backup, RW_BACKUP_METADATA_LOG), r->place.s);
    if (!exit_code && (rc = end_data_dir(r)) != RW_OK)
        exit_code = restore_failed(r, r->place.s, rc);
    if (!exit_code && r->broker) {
        warn_of_readers(r);
        warn_of_age(r);
    }
    rw_file_close(lock);
    return exit_code ? exit_code : worst;
}

/* ---- where from, and where to ---- */

/* A log of a generation has no directory of that name, and so no real path. */
static int split_path(const char *path, struct rw_log_beside *ret_at)
{
    int n = (int)strlen(path);
    if (!rw_in_bucket(path) && rw_log_beside_find(path, ret_at) == RW_OK)
        return RW_OK;
    n -= n > 1 && path[n - 1] == '/';
    snprintf(ret_at->real.s, sizeof(ret_at->real.s), "%.*s", n, path);
    const char *slash = strrchr(ret_at->real.s, '/');
    ret_at->name = slash ? slash + 1 : ret_at->real.s;
    return rw_path_parent(&ret_at->parent, ret_at->real.s);
}

static int no_backup(struct restore *r, const char *dir, int code)
{
    if (rw_in_bucket_failure())
        return restore_failed(r, dir, code);
    return rw_cli_fail(
        r->cli, rw_cli_exit_of(code == RW_E_CORRUPT ? RW_E_IO : code),
        code == RW_E_UNSUPPORTED ? "it was made by another version of rollway"
        : code == RW_E_CORRUPT
            ? "rollway backup list shows whether it has other generations"
            : "only what `rollway log backup` or `cluster backup` made can be restored",
        "the manifest of %s: %s", dir, rw_code_text(code));
}

static int load_chosen(struct restore *r, const struct rw_path *dest,
                       const struct rw_generations *all, bool wants_users)
{
    struct rw_loaded_generation g;
    size_t index = 0;
    const int refused = rw_generation_choose(r->cli, all, &index);
    if (refused)
        return refused;
    rw_backup_pin(dest->s, &all->at[index]);
    const int rc = rw_generation_load(&r->copy, dest->s, &all->at[index], &g);
    r->backup = g.manifest;
    r->from = g.data;
    if (rc)
        return no_backup(r, dest->s, rc);
    if (r->backup.is_generation || all->n > 1)
        rw_cli_note(r->cli, "generation %s, number %zu of %zu", g.name.id, index + 1, all->n);
    rw_generation_report_restore(r->cli, &r->backup,
                                 wants_users ? &(struct rw_restore_args){0} : NULL, NULL);
    rw_generations_later_ends(r->cli, &r->copy, dest->s, all, &g.name, &r->later_ends);
    const struct rw_admin notes = {.tell = print_note, .tell_arg = r->cli};
    r->later_id =
        wants_users ? rw_generations_later_id(&notes, &r->copy, dest->s, all, &g.name) : 0;
    struct rw_backup_place place = {.cli = r->cli, .copy = r->copy, .path = *dest};
    return wants_users ? rw_backup_read_users(&place, &g, &r->users) : RW_EXIT_OK;
}

/* The manifest in BACKUP; or BACKUP is the part of a backup that has one log. */
static int find_backup(struct restore *r, const char *dir, const char **ret_only)
{
    struct rw_log_beside at;
    struct rw_generations all = {0};
    int rc = split_path(dir, &at);
    rc = rc ? rc : rw_generations_list(&r->copy, at.real.s, &all);
    const bool is_part = !rc && all.n == 0;
    /* The root of a bucket holds no backup. */
    if (is_part && (!rw_in_bucket(dir) || strchr(at.parent.s + strlen("s3://"), '/')))
        rc = rw_generations_list(&r->copy, at.parent.s, &all);
    const int exit_code = rc || all.n == 0
                              ? no_backup(r, dir, rc ? rc : RW_E_NOT_FOUND)
                              : load_chosen(r, is_part ? &at.parent : &at.real, &all, !is_part);
    rw_free(all.at);
    if (exit_code || !is_part)
        return exit_code;
    const struct rw_backup_log *log = rw_backup_find(&r->backup, at.name);
    *ret_only = log ? log->name : NULL;
    return log && r->backup.data ? RW_EXIT_OK : no_backup(r, dir, RW_E_NOT_FOUND);
}

static bool is_somebodys(const char *name)
{
    return strcmp(name, "lost+found") != 0;
}

static int check_place(struct restore *r, const char *dest)
{
    struct log_names names;
    int rc = rw_log_names(dest, is_somebodys, &names);
    if (rc)
        return restore_failed(r, dest, rc);
    bool empty = names.n == 0;
    rw_log_names_free(&names);
    if (empty || is_unfinished(dest))
        return RW_EXIT_OK;
    return rw_cli_fail(r->cli, RW_EXIT_EXISTS, "give a directory that does not exist yet",
                       rw_log_is_log_dir(dest) ? "%s holds a log already" : "%s is not empty",
                       dest);
}

static int find_place(struct restore *r, const char *dest)
{
    struct rw_path parent, real;
    if (realpath(dest, r->place.s))
        return check_place(r, dest);
    if (errno != ENOENT)
        return restore_failed(r, dest, rw_os_fail(errno, "open", dest));
    int rc = rw_path_parent(&parent, dest);
    if (!rc && !realpath(parent.s, real.s))
        rc = rw_os_fail(errno, "open", parent.s);
    if (rc)
        return restore_failed(r, dest, rc);
    size_t n = strlen(dest);
    while (n > 1 && dest[n - 1] == '/')
        n--;
    size_t from = n;
    while (from > 0 && dest[from - 1] != '/')
        from--;
    int length = snprintf(r->place.s, sizeof(r->place.s), "%s/%.*s",
                          strcmp(real.s, "/") == 0 ? "" : real.s, (int)(n - from), dest + from);
    return length > 0 && (size_t)length < sizeof(r->place.s)
               ? RW_EXIT_OK
               : restore_failed(r, dest, RW_E_TOO_BIG);
}

static int restore_from(struct restore *r, const char *dir, const char *dest)
{
    const char *name = NULL;
    const int unread = find_backup(r, dir, &name);
    if (unread)
        return unread;
    const struct rw_backup_log *only = name              ? rw_backup_find(&r->backup, name)
                                       : !r->backup.data ? &r->backup.logs[0]
                                                         : NULL;
    (void)rw_cli_make_files_private(dest);
    int exit_code = find_place(r, dest);
    if (exit_code)
        return exit_code;
    rw_progress_start(&r->progress, r->cli, "bytes", 0);
    exit_code = check_backup(r, only);
    if (!exit_code)
        exit_code = only ? restore_single(r, only) : restore_all(r);
    rw_progress_end(&r->progress);
    if (exit_code || !r->backup.is_incomplete)
        return exit_code;
    return rw_cli_fail(
        r->cli, RW_EXIT_UNHEALTHY,
        "if the source still exists, back it up again; the backup reports what is missing",
        "%s is restored, but the backup was incomplete when it was made", dest);
}

static int run_restore(struct rw_cli *cli)
{
    struct rw_arena arena;
    struct restore r = {.cli = cli, .users.arena = &arena};
    rw_arena_init(&arena, 0);
    const char *from = rw_cli_operand(cli, 0);
    rw_backup_copy_of_command(&r.copy, &r.progress);
    int exit_code = rw_in_bucket(from) ? rw_in_bucket_open(cli, from) : RW_EXIT_OK;
    if (!exit_code)
        exit_code = restore_from(&r, from, rw_cli_operand(cli, 1));
    rw_in_bucket_close();
    rw_backup_copy_deinit(&r.copy);
    rw_backup_deinit(&r.backup);
    rw_backup_deinit(&r.later_ends);
    rw_arena_deinit(&arena);
    return exit_code;
}

static const struct rw_option restore_options[] = {
    {"alone", 0, RW_OPT_FLAG, NULL,
     "the other controllers are lost: this one becomes the only voter", NULL},
    RW_OPTIONS_OF_GENERATION,
    RW_OPTION_PASSPHRASE,
    {"no-users", 0, RW_OPT_FLAG, NULL, "skip a generation's encrypted users", NULL},
    RW_OPTIONS_OF_BUCKET,
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL},
};

static const struct rw_example restore_examples[] = {
    {"rollway log restore /backup/events-0 events-0", "verify the backup, then copy it back"},
    {"rollway log restore /backup/rollway /var/lib/rollway", "a data directory"},
    {"rollway log restore /backup/rollway/events-0 events-0", "one of its logs"},
    {"rollway log restore -c server.properties s3://backups/rollway /var/lib/rollway",
     "from a bucket"},
    {NULL, NULL},
};

const struct rw_command rw_cmd_log_restore = {
    .name = "log restore",
    .operands = "BACKUP DIR",
    .operands_complete = "dir",
    .operands_min = 2,
    .operands_max = 2,
    .summary = "restore logs from a backup",
    .text = "BACKUP is a backup made by rollway log backup or cluster backup, or BACKUP/LOG for "
            "one of its logs. Every file is checked against the manifest before any is copied. DIR "
            "must be empty or not exist. Indexes are rebuilt; deleted records stay deleted.\n\n"
            "A log gets its final name only when it is complete, and a broker does not start on a "
            "partly restored data directory. After an interruption, run the same command again. "
            "Restoring a log into a data directory updates that directory's checkpoints, so its "
            "broker must be stopped. The topic must exist there with the same id.\n\n"
            "A single log that other nodes replicate is rejected: start the node without the log, "
            "and it replicates the log again. Restore the data directory of a cluster's node only "
            "if all nodes have lost theirs.\n\n"
            "The exit code is 8 if the log was corrupt when it was backed up, or if the backup "
            "reported missing records. Everything in the backup is still restored.",
    .options = restore_options,
    .examples = restore_examples,
    .local = true,
    .run = run_restore,
};
