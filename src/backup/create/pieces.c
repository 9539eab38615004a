/*
 * One partition of a generation. Its pieces are those of the generation before, and new ones with
 * what has come since (decide.h). What is fetched again is cut as before, so unchanged pieces keep
 * their names. A partition that cannot be read keeps its old pieces, and is reported each time.
 *
 * Where offsets are missing, compaction may just have removed a record in favour of a later one.
 * That one lies below the end which the partition has afterwards. So the copy is whole once it
 * reaches that end without another gap. If the moment does not allow that, it needs a later one.
 *
 * Steps 1 and 2 run on a copier's thread. They only read what the partitions have in common.
 */
#include "backup/create/cluster.h"

#include <inttypes.h>
#include "backup/create/decide.h"
#include "backup/origin.h"
#include "backup/piece_reader.h"
#include "backup/piece_writer.h"
#include "base/list.h"
#include "base/order.h"
#include "metalog/metalog.h"

enum { TRIES_MAX = 5, STRETCHES_MAX = 20 };

struct taking {
    struct rw_log_fetch *fetch;
    const struct rw_cluster_copy *copy;
    struct rw_backup_log *log;
    struct rw_client_err *err;
    struct rw_path stored;
    struct rw_piece_writer writer;
    struct rw_cut cut;
    const struct rw_backup_log *old; /* the same partition in the generation before; or NULL */
    size_t next_cut, n_cuts;         /* pieces of it at whose bases new ones begin too */
    bool has_gap, is_cut;            /* of the stretch that was read last */
};

/* ---- 1. what is wanted, and what the generation before has of it ---- */

static const struct rw_backup_log *find_old(const struct rw_cluster_copy *c,
                                            const struct rw_backup_copy *files,
                                            const struct rw_backup_log *log)
{
    const struct rw_backup_log *old = rw_backup_find(&c->before.manifest, log->name);
    struct rw_path dir;
    return old && !rw_generation_dir_of(&c->before, old, &dir) &&
                   rw_uuid_eq(rw_backup_topic_id(files, dir.s, old), log->topic_id)
               ? old
               : NULL;
}

static struct rw_partition_facts facts_of(const struct rw_cluster_copy *c,
                                          const struct rw_backup_copy *files,
                                          const struct rw_backup_log *log,
                                          const struct rw_partition_reader *r)
{
    return (struct rw_partition_facts){.old = find_old(c, files, log),
                                       .has_pieces = c->before.manifest.is_generation,
                                       .is_compacted = log->is_compacted,
                                       .accepts_loss = c->accepts_loss,
                                       .first = r->first,
                                       .end = r->end};
}

int64_t rw_taken_log_first_read(const struct rw_cluster_copy *c, const struct rw_taken_log *taken,
                                const struct rw_partition_reader *r)
{
    const struct rw_partition_facts facts = facts_of(c, c->files, &taken->log, r);
    return taken->log.end > r->start ? taken->log.end : rw_first_offset_to_read(&facts);
}

static void note_loss(struct taking *k, const char *what, int64_t offset)
{
    struct rw_log_fetch *f = k->fetch;
    (void)snprintf(f->loss, sizeof(f->loss), "%s went up to offset %" PRId64 ", and %s %" PRId64,
                   k->log->name, k->old->end, what, offset);
    f->reports_loss = !k->copy->accepts_loss;
}

static int64_t cut_at(const struct taking *k, size_t index)
{
    return index < k->old->files.n ? rw_backup_base_of(&k->old->files.at[index]) : k->old->end;
}

/* A damaged piece is fetched again, which mends the earlier generations too. Those that are about
 * to be joined are read in any case. */
static int count_intact(struct taking *k, const struct rw_backup_files *pieces, bool has_grown,
                        size_t *ret_n)
{
    struct rw_backup_copy *copy = k->writer.copy;
    size_t n = 0;
    int rc = rw_backup_count_intact(copy, k->stored.s, pieces->at, pieces->n, &n);
    for (size_t i = pieces->n - rw_pieces_to_join(pieces); !rc && has_grown && i < n; i++)
        if (rw_backup_is_damage(copy,
                                rc = rw_backup_read_file(copy, k->stored.s, &pieces->at[i]))) {
            n = i;
            rc = RW_OK;
        }
    if (!rc && n < pieces->n)
        rw_admin_tell(k->copy->admin,
                      "%s: the backup's %s is corrupt or missing, and is fetched again",
                      k->log->name, pieces->at[n].name);
    *ret_n = n;
    return rc;
}

/* From the one that has the log's end so far, which is the first offset that is wanted. */
static void cut_as_before(struct taking *k)
{
    while (k->next_cut + 1 < k->old->files.n && cut_at(k, k->next_cut + 1) <= k->log->end)
        k->next_cut++;
    k->n_cuts = k->old->files.n + 1 - rw_pieces_to_join(&k->old->files);
}

static int share_pieces(struct taking *k, bool has_grown)
{
    const struct rw_backup_log *old = k->old;
    size_t intact = 0;
    cut_as_before(k);
    if (cut_at(k, k->next_cut) > k->log->end || old->end <= k->log->end)
        return RW_OK;
    const struct rw_backup_files pieces = {old->files.at + k->next_cut,
                                           .n = old->files.n - k->next_cut};
    const int rc = count_intact(k, &pieces, has_grown, &intact);
    for (size_t i = 0; !rc && i < intact; i++) {
        rw_backup_add_file(&k->log->files, &pieces.at[i]);
        k->log->end = cut_at(k, ++k->next_cut);
        k->log->epoch = old->epoch;
    }
    k->n_cuts = intact < pieces.n ? old->files.n + 1 : 0;
    if (rc || intact < pieces.n)
        return rc;
    k->log->seam = old->seam;
    return has_grown ? rw_piece_writer_join(&k->writer) : RW_OK;
}

static int apply_decision(struct taking *k, const struct rw_partition_facts *facts)
{
    struct rw_log_fetch *f = k->fetch;
    switch (rw_decide_pieces(facts)) {
    case RW_PIECES_NEW:
        break;
    case RW_PIECES_APPEND:
        return f->failure = share_pieces(k, facts->end > k->old->end);
    case RW_PIECES_REFETCH:
        cut_as_before(k);
        break;
    case RW_PIECES_RESTORED:
        cut_as_before(k);
        (void)snprintf(f->loss, sizeof(f->loss),
                       "%s was restored, and lacks the record at offset %" PRId64, k->log->name,
                       k->old->end - 1);
        break;
    case RW_PIECES_KEEP_OLD:
        f->reports_loss = true;
        (void)snprintf(f->fault, sizeof(f->fault),
                       RW_LEFT_OUT_SHRUNK " and ends at offset %" PRId64, facts->end);
        break;
    case RW_PIECES_TRUNCATED:
        note_loss(k, "now ends at", facts->end);
        break;
    case RW_PIECES_DIVERGED:
        note_loss(k, "now has another record at offset", k->old->end - 1);
        break;
    }
    return RW_OK;
}

static int begin_log(struct taking *k, struct rw_partition_reader *r)
{
    struct rw_partition_facts facts = facts_of(k->copy, k->writer.copy, k->log, r);
    k->log->files.n = k->log->seam = 0;
    k->log->start = r->start;
    k->log->end = r->first;
    k->old = facts.old;
    r->at = rw_seam_offset(&facts);
    const int rc = r->at < 0 ? 0 : rw_partition_reader_next(r);
    if (rc == 1) {
        facts.found = &r->batch.header;
        facts.found_seam = rw_seam_of(r->batch.bytes);
    }
    return rc < 0 ? rc : k->old ? apply_decision(k, &facts) : RW_OK;
}

/* ---- 2. fetching the rest ---- */

static int store_batch(struct taking *k, const struct rw_fetched_batch *b)
{
    int rc = RW_OK;
    for (; !rc && k->next_cut < k->n_cuts && cut_at(k, k->next_cut) <= b->header.base_offset;
         k->next_cut++)
        rc = rw_piece_writer_flush(&k->writer);
    return k->fetch->failure = rc ? rc : rw_piece_writer_add(&k->writer, &b->header, b->bytes);
}

/* Up to the reader's end, or to the moment. A batch that seems too late is passed over with all
 * that follows, and is read again if an early marker shows that it is not. */
static int fetch_stretch(struct taking *k, struct rw_partition_reader *r)
{
    const struct rw_batch *b = &r->batch.header;
    int64_t at = k->log->end, judged = at;
    int rc;
    k->has_gap = false;
    for (r->at = at; (rc = rw_partition_reader_next(r)) == 1; at = r->at) {
        if (k->copy->copiers->is_stopping)
            return RW_E_CANCELED;
        k->has_gap |= b->base_offset > at || b->records_count < r->at - b->base_offset;
        if (r->at > judged && rw_cut_see(&k->cut, b))
            break;
        judged = rw_max(judged, r->at);
        if (k->cut.stranger >= 0)
            continue;
        if (at > k->log->end)
            r->at = k->log->end;
        else if ((rc = store_batch(k, &r->batch)) != RW_OK)
            break;
    }
    k->has_gap |= rc == 0 && at < r->end;
    k->is_cut = rc == 1 || k->cut.stranger >= 0;
    return rc < 0 ? rc : RW_OK;
}

static int fetch_rest(struct taking *k, struct rw_partition_reader *r)
{
    struct rw_client_err *err = k->err;
    int64_t needed = 0, asked = -1;
    int rc = RW_OK;
    for (int i = 0; !rc && !k->is_cut && asked < r->end && i < STRETCHES_MAX; i++) {
        asked = r->end;
        if ((rc = fetch_stretch(k, r)) == RW_OK && k->has_gap)
            rc = rw_partition_reader_later_end(r, &needed);
        r->end = rw_max(r->end, needed);
    }
    if (rc || (rc = k->fetch->failure = rw_piece_writer_flush(&k->writer)) != RW_OK)
        return rc;
    if (!k->is_cut && k->log->files.n == 0 && k->log->end == k->log->start)
        k->log->start = k->log->end = asked;
    if (!k->is_cut && k->log->end < asked)
        return rw_client_fail(err, RW_E_AGAIN, "its leader has no batch up to offset %" PRId64,
                              asked);
    k->fetch->taken->needs_later_moment = k->log->is_compacted && k->log->end < needed;
    return RW_OK;
}

/* What an earlier round has taken may hold a marker that the cut has to see. */
static bool can_go_on(const struct taking *k, const struct rw_partition_reader *r)
{
    return k->log->end > r->start && k->log->end <= r->end &&
           !rw_cut_awaits_marker(&k->cut, k->copy->moment.former_ms);
}

static int take_remote(struct taking *k)
{
    struct rw_log_fetch *f = k->fetch;
    struct rw_partition_reader *r = &f->reader;
    int rc =
        rw_partition_reader_open(r, k->copy->skips_cold ? RW_READER_LOCAL_START : RW_READER_START);
    if (!rc && !can_go_on(k, r))
        rc = begin_log(k, r);
    if (!rc && !f->fault[0])
        rc = fetch_rest(k, r);
    if (rc)
        k->log->end = 0;
    return rc;
}

static int begin_taking(struct taking *k, struct rw_log_fetch *f, struct rw_backup_copy *files,
                        struct rw_file *piece, struct rw_client_err *err)
{
    struct rw_backup_log *log = &f->taken->log;
    *k = (struct taking){f, f->copy, log, err, .writer = {files, piece, k->stored.s, .log = log}};
    rw_cut_init(&k->cut, &f->copy->moment, log->name);
    return f->failure = rw_path_join(&k->stored, f->copy->now.data.s, log->name, NULL);
}

static void end_taking(struct taking *k)
{
    k->fetch->taken->copied += k->writer.copied;
    k->fetch->stage_failed = k->writer.stage_failed;
    rw_piece_writer_deinit(&k->writer);
    rw_cut_deinit(&k->cut);
}

int rw_log_fetch_work(struct rw_copy_task *task)
{
    struct rw_log_fetch *f = RW_CONTAINER(task, struct rw_log_fetch, task);
    struct rw_copier *own = task->copier;
    int rc = RW_E_RANGE; /* retention overtakes the reader */
    f->reader.admin = &own->admin;
    for (int tries = 0; !f->failure && rc == RW_E_RANGE && tries < TRIES_MAX; tries++) {
        struct taking k;
        rc = begin_taking(&k, f, &own->copy, f->copy->pieces[own->index], own->admin.err);
        rc = rc ? rc : take_remote(&k);
        rw_partition_reader_close(&f->reader);
        end_taking(&k);
    }
    return rc;
}

/* ---- 3. what went wrong ---- */

static int tell_failure(struct rw_cluster_copy *c, const struct rw_log_fetch *f)
{
    return f->stage_failed ? rw_cluster_copy_cannot_write(c, f->failure)
                           : rw_cluster_copy_file_failed(c, f->taken->log.name, f->failure);
}

int rw_log_fetch_end(struct rw_cluster_copy *c, const struct rw_log_fetch *f)
{
    if (f->failure)
        return tell_failure(c, f);
    c->reports_loss |= f->reports_loss;
    if (f->loss[0])
        rw_cluster_copy_remark(c, RW_FACT_LOST, "%s", f->loss);
    if (f->fault[0])
        f->taken->fault = rw_arena_cstr(c->arena, rw_str(f->fault));
    if (!f->task.code)
        return RW_OK;
    *c->admin->err = *f->task.copier->admin.err;
    return rw_taken_log_fail(c, f->taken, f->task.code);
}

int rw_taken_log_fail(struct rw_cluster_copy *c, struct rw_taken_log *taken, int code)
{
    struct rw_client_err *err = c->admin->err;
    const struct rw_client_err why = *err;
    if (code == RW_E_CANCELED || code == RW_E_NOMEM || code == RW_E_AUTH)
        return rw_client_fail(err, code, "no backup was made: %s: %s", taken->log.name, why.text);
    c->has_waited |= rw_code_is_connection(code);
    taken->fault = rw_arena_printf(c->arena, "cannot be copied (%.200s)", why.text);
    return RW_OK;
}

/* ---- 4. entering it into the generation ---- */

void rw_cluster_copy_keep(struct rw_cluster_copy *c, const struct rw_backup_log *old)
{
    c->has_cold |= rw_pieces_begin(old) > old->start;
    rw_backup_keep(&c->now.manifest, &c->before.manifest, old->name);
}

static void enter_old(struct rw_cluster_copy *c, struct rw_taken_log *taken)
{
    const struct rw_backup_log *old = find_old(c, c->files, &taken->log);
    const char *name = taken->log.name;
    c->n_faults++;
    if (!old || !c->before.manifest.is_generation) {
        rw_cluster_copy_remark(c, old ? RW_FACT_LOST : RW_FACT_LEFT_OUT,
                               "%s" RW_LEFT_OUT_WHICH "%s", name, taken->fault);
        return;
    }
    taken->log.epoch = old->epoch;
    rw_cluster_copy_keep(c, old);
    rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT,
                           RW_LEFT_OUT_PRESENT "%s" RW_LEFT_OUT_WHICH
                                               "%s; its last copy up to offset %" PRId64 " is kept",
                           name, taken->fault, old->end);
}

static void enter_new(struct rw_cluster_copy *c, struct rw_taken_log *taken)
{
    struct rw_backup_log *log = &taken->log;
    const int64_t begin = rw_pieces_begin(log);
    log->recovery = log->end;
    log->high_watermark = -1;
    c->caller.tell_log(c->caller.arg, log, taken->copied);
    rw_backup_add_log(&c->now.manifest, log);
    log->files = (struct rw_backup_files){0};
    if (begin <= log->start)
        return;
    c->has_cold = true;
    rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT,
                           "%s: offsets below %" PRId64 " are only in tiered storage", log->name,
                           begin);
}

void rw_taken_log_enter(struct rw_cluster_copy *c, struct rw_taken_log *taken)
{
    if (!taken->fault && taken->needs_later_moment)
        taken->fault = "is compacted faster than it is read (raise min.compaction.lag.ms)";
    if (taken->fault)
        enter_old(c, taken);
    else if (taken->log.end > 0)
        enter_new(c, taken);
}

int rw_taken_log_store(struct rw_cluster_copy *c, struct rw_taken_log *taken,
                       struct rw_slice batches)
{
    struct rw_log_fetch f = {.copy = c, .taken = taken};
    struct rw_fetch_cursor cursor = {.left = batches};
    struct rw_fetched_batch b;
    struct taking k;
    int rc = begin_taking(&k, &f, c->files, c->pieces[0], c->admin->err);
    while (!rc && (rc = rw_fetch_cursor_next(&cursor, &b)) == 1)
        rc = store_batch(&k, &b);
    if (!rc)
        rc = f.failure = rw_piece_writer_flush(&k.writer);
    end_taking(&k);
    if (rc)
        rc = rw_cluster_copy_cannot_write(c, rc);
    else
        enter_new(c, taken);
    rw_backup_log_deinit(&taken->log);
    return f.failure ? tell_failure(c, &f) : rc;
}

int rw_cluster_copy_metadata(struct rw_cluster_copy *c, const char *dir)
{
    struct rw_taken_log taken = {.log.name = RW_BACKUP_METADATA_LOG};
    struct rw_metalog m;
    struct rw_buf all = {0};
    int rc = rw_partition_meta_load(c->files->env, dir, &taken.log.topic_id);
    if (rc && rc != RW_E_NOT_FOUND)
        return rw_cluster_copy_cannot_write(c, rc);
    rc = rw_metalog_inspect(&m, c->files->env, c->stage.s, &all);
    (void)rw_metalog_close(&m); /* read-only: nothing to lose */
    rc = rc ? rw_cluster_copy_cannot_write(c, rc)
            : rw_taken_log_store(c, &taken, rw_slice(all.p, all.n));
    rw_buf_deinit(&all);
    return rc;
}
