/*
 * One partition of a generation. Its pieces are those of the generation before, and a new one with
 * what has come since. What is compared is the log's end and its last record then, the "seam":
 *
 *   the partition               pieces                                reported
 *   goes on from the seam       the old ones, and the new records
 *   is compacted                all is fetched, and cut as before,
 *                               so unchanged pieces keep their names
 *   ends below the seam         the old ones alone                    each time, until it is
 * accepted has another record there    all is fetched                        once, as a loss
 */
#include "cli/backup/cluster.h"

#include <inttypes.h>
#include "base/mem.h"
#include "base/order.h"
#include "cli/backup/origin.h"
#include "cli/backup/piece_reader.h"
#include "cli/backup/plan.h"
#include "cli/backup/verify.h"
#include "client/consumer.h"
#include "os/os.h"
#include "wire/error.h"

enum { EARLIEST_LOCAL = -4, TRIES_MAX = 5 };
enum { ELECTIONS_MAX = 1000 }; /* between two batches, without a restore */
/* So many small pieces in a row are fetched again as one, which bounds the manifest. */
enum { SMALL_PIECES_MAX = 32, SMALL_BYTES = 4 << 20 };

struct taking {
    struct rw_cluster_copy *copy;
    struct rw_backup_log log;
    struct rw_path staged, stored;
    const struct rw_backup_log *old; /* the same partition in the generation before; or NULL */
    bool can_share;                  /* its files are pieces, and the log has not changed below */
    size_t next_cut, n_cuts;         /* pieces of it at whose bases new ones begin too */
    int64_t fetched_from;
};

/* Of its last record, and not its own checksum: cold storage compresses batches anew. 0: it has
 * none that can be read. */
static uint32_t seam_of(struct rw_slice batch)
{
    struct rw_records records = {0};
    struct rw_record record = {.offset = -1}, next;
    int rc = rw_records_open(&records, batch.p, batch.n);
    while (rc >= 0 && (rc = rw_records_next(&records, &next)) == 1)
        record = next;
    const uint32_t seam = rc || record.offset < 0 ? 0 : rw_backup_record_crc(&record) | 1;
    rw_records_deinit(&records);
    return seam;
}

/* ---- 1. what is wanted, and what the generation before has of it ---- */

static int skip_cold(struct rw_replica_reader *r, struct rw_client_err *err)
{
    int64_t local_start = 0, start = 0;
    int rc = rw_list_offsets(r->cluster, r->topic, &r->partition, 1, EARLIEST_LOCAL, false,
                             &local_start, err);
    if (rc)
        return err->kafka == RW_KERR_UNSUPPORTED_VERSION ? RW_OK : rc;
    if (local_start <= r->start)
        return RW_OK;
    /* Or retention has just moved both. */
    rc = rw_list_offsets(r->cluster, r->topic, &r->partition, 1, RW_OFFSET_EARLIEST, false, &start,
                         err);
    if (!rc && start < local_start)
        r->at = rw_min(local_start, r->end);
    return rc;
}

static void find_old(struct taking *k)
{
    const struct rw_loaded_generation *before = &k->copy->before;
    const struct rw_backup_log *old = rw_backup_find(&before->manifest, k->log.name);
    struct rw_path dir;
    if (!old || rw_generation_dir_of(before, old, &dir) ||
        !rw_uuid_eq(rw_backup_topic_id(dir.s, old), k->log.topic_id))
        return;
    k->old = old;
    k->can_share = before->manifest.is_generation;
}

static int note_loss(struct taking *k, const char *what, int64_t offset)
{
    k->can_share = false;
    k->copy->reports_loss |= !k->copy->accepts_loss;
    const int64_t had = k->old->end;
    k->old = NULL;
    return rw_cluster_copy_remark(k->copy, RW_FACT_LOST,
                                  "%s went up to offset %" PRId64 ", and %s %" PRId64, k->log.name,
                                  had, what, offset);
}

/* The seam is gone, and `found` was read in its place. Compaction explains that, unless there was a
 * restore: its skipped offsets have no time, and its leader epochs leap (meta/rollback.h). */
static int check_compacted_seam(struct taking *k, const struct rw_batch *found)
{
    const bool is_skip = found->records_count == 0 && found->max_timestamp == RW_NO_TIMESTAMP;
    if (!is_skip && (int64_t)found->leader_epoch - k->old->epoch < ELECTIONS_MAX)
        return RW_OK;
    return rw_cluster_copy_remark(k->copy, RW_FACT_LOST,
                                  "%s was restored, and lacks the record at offset %" PRId64,
                                  k->log.name, k->old->end - 1);
}

/* The reader is left where it was, or behind the seam with what it has read ahead. */
static int check_seam(struct taking *k, struct rw_replica_reader *r, int64_t wanted)
{
    const int64_t last = k->old->end - 1;
    if (!k->old->seam || last < wanted)
        return RW_OK;
    r->at = last;
    const int read = rw_replica_next(r, &k->copy->client->err);
    if (read < 0 || (read == 1 && seam_of(r->bytes) == k->old->seam))
        return read < 0 ? read : RW_OK;
    if (k->old->is_compacted || k->log.is_compacted)
        return read == 1 ? check_compacted_seam(k, &r->batch) : RW_OK;
    return note_loss(k, "now has another record at offset", last);
}

/* Chooses the old pieces from the one that has `wanted`, as cuts. */
static void choose_cuts(struct taking *k, int64_t wanted)
{
    const struct rw_backup_files *pieces = &k->old->files;
    size_t small = 0;
    while (k->next_cut + 1 < pieces->n && rw_backup_base_of(&pieces->at[k->next_cut + 1]) <= wanted)
        k->next_cut++;
    while (k->next_cut + small < pieces->n && pieces->at[pieces->n - 1 - small].size < SMALL_BYTES)
        small++;
    k->n_cuts = pieces->n - (small >= SMALL_PIECES_MAX ? small : 0);
}

static int64_t cut_at(const struct taking *k, size_t index)
{
    return index < k->old->files.n ? rw_backup_base_of(&k->old->files.at[index]) : k->old->end;
}

/* Sets fetched_from. A damaged piece is fetched again, which mends the earlier generations too. */
static int share_pieces(struct taking *k, int64_t wanted)
{
    const struct rw_backup_log *old = k->old;
    size_t intact = 0;
    choose_cuts(k, wanted);
    if (old->is_compacted || k->log.is_compacted || cut_at(k, k->next_cut) > wanted ||
        old->end <= wanted)
        return RW_OK;
    int rc = rw_backup_count_intact(&k->copy->place.copy, k->stored.s, old->files.at + k->next_cut,
                                    k->n_cuts - k->next_cut, &intact);
    if (!rc && k->next_cut + intact < k->n_cuts)
        rw_cli_note(k->copy->client->cli,
                    "%s: the backup's %s is damaged or missing, and is "
                    "fetched again",
                    k->log.name, old->files.at[k->next_cut + intact].name);
    for (size_t i = 0; !rc && i < intact; i++) {
        rc = rw_backup_add_file(&k->log.files, &old->files.at[k->next_cut++]);
        k->fetched_from = cut_at(k, k->next_cut);
    }
    k->log.epoch = intact > 0 ? old->epoch : k->log.epoch;
    return rc;
}

/* ---- 2. fetching the rest into the stage ---- */

static int roll_at_cuts(struct taking *k, struct rw_log *log, int64_t offset)
{
    bool has_passed = false;
    for (; k->can_share && k->next_cut <= k->n_cuts && cut_at(k, k->next_cut) <= offset;
         k->next_cut++)
        has_passed = true;
    return has_passed ? rw_log_roll(log) : RW_OK;
}

static int append_all(struct taking *k, struct rw_replica_reader *r, struct rw_log *log)
{
    struct rw_client_err *err = &k->copy->client->err;
    int rc = RW_OK, read = 0;
    if (r->at != k->fetched_from)
        rw_replica_seek(r, k->fetched_from);
    for (bool is_first = true; !rc && (read = rw_replica_next(r, err)) == 1; is_first = false) {
        if (is_first)
            rc = rw_log_reset(log, rw_min(r->batch.base_offset, k->fetched_from));
        rc = rc ? rc : roll_at_cuts(k, log, r->batch.base_offset);
        rc = rc ? rc : rw_pieces_append(log, r->bytes);
        k->log.epoch = (int32_t)rw_max(k->log.epoch, r->batch.leader_epoch);
    }
    if (read < 0)
        return read;
    if (!rc && rw_log_bytes(log) == 0 && k->log.files.n == 0)
        rc = rw_log_reset(log, r->end);
    else if (!rc && rw_log_bytes(log) == 0)
        rc = rw_log_reset(log, k->fetched_from);
    if (!rc && rw_log_end(log) < r->end)
        return rw_client_fail(err, RW_E_AGAIN, "its leader has no batch up to offset %" PRId64,
                              r->end);
    return rc ? rw_cluster_copy_cannot_write(k->copy, rc) : RW_OK;
}

static int fetch_rest(struct taking *k, struct rw_replica_reader *r)
{
    struct rw_log *log = NULL;
    int rc = rw_backup_remove_dir(k->staged.s);
    rc = rc ? rc : rw_pieces_open_log(k->staged.s, k->log.topic_id, &log);
    rc = rc ? rw_cluster_copy_cannot_write(k->copy, rc) : append_all(k, r, log);
    int noted = rw_log_close(log, true);
    if (!rc && !noted)
        noted = rw_offset_table_store_own(rw_os_env(), k->staged.s, RW_CHECKPOINT_LOG_START,
                                          k->log.name, r->start);
    return rc ? rc : noted ? rw_cluster_copy_cannot_write(k->copy, noted) : RW_OK;
}

/* ---- 3. storing it ---- */

static int read_seam(const struct rw_backup_plan *p, uint32_t *ret_seam)
{
    struct rw_log_range range;
    size_t n = 0;
    int rc = rw_log_read(p->log, p->end - 1, INT64_MAX, 1, true, &range);
    if (rc)
        return rc;
    uint8_t *batch = rw_alloc(range.n + 1);
    rc = !batch    ? RW_E_NOMEM
         : range.n ? rw_file_read_at(range.file, range.at, batch, range.n, &n)
                   : RW_OK;
    rw_log_range_release(&range);
    if (!rc && n > 0)
        *ret_seam = seam_of(rw_slice(batch, n));
    rw_free(batch);
    return rc;
}

static int store_segments(struct taking *k, const struct rw_backup_plan *p, size_t *ret_copied)
{
    int rc = rw_backup_make_dir(k->stored.s);
    for (size_t i = 0; !rc && i < p->segments; i++) {
        int64_t base = 0;
        bool copied = false;
        struct rw_file *in = rw_log_segment_file(p->log, i, &base);
        struct rw_backup_file f = {.size = i + 1 < p->segments ? UINT64_MAX : p->last_size};
        if (f.size == 0)
            continue;
        (void)snprintf(f.name, sizeof(f.name), "%020" PRId64 RW_SUFFIX_LOG, base);
        rc = rw_backup_store_open(&k->copy->place.copy, in, k->stored.s, &f, &copied);
        rc = rc ? rc : rw_backup_add_file(&k->log.files, &f);
        *ret_copied += copied;
    }
    return rc ? rc : rw_backup_sync_dir(k->stored.s);
}

static int store_staged(struct taking *k)
{
    struct rw_cluster_copy *c = k->copy;
    struct rw_backup_plan p;
    size_t copied = 0;
    int rc = rw_backup_plan_make(NULL, k->staged.s, &p);
    rc = rc ? rc : rw_backup_plan_cut(&p, &c->moment);
    if (!rc && p.damaged)
        rc = RW_E_CORRUPT;
    if (!rc && p.end > rw_log_start(p.log))
        rc = read_seam(&p, &k->log.seam);
    else if (!rc && k->can_share && p.end == k->old->end)
        k->log.seam = k->old->seam;
    rc = rc ? rc : store_segments(k, &p, &copied);
    (void)rw_log_close(p.log, false); /* read-only: nothing to lose */
    k->log.topic_id = p.topic_id;
    k->log.end = k->log.recovery = p.end;
    k->log.start = rw_min(k->log.start, p.end);
    if (!rc) {
        rw_backup_print_log(c->client->cli, c->place.path.s, k->log.name, &k->log, copied);
        rc = rw_backup_add_log(&c->now.manifest, &k->log);
        k->log.files = (struct rw_backup_files){0};
    }
    return rc ? rw_backup_place_fail(&c->place, k->log.name, rc) : RW_EXIT_OK;
}

/* ---- all steps ---- */

static int find_paths(struct taking *k)
{
    k->log.high_watermark = -1;
    const int rc = rw_path_join(&k->staged, k->copy->stage.s, k->log.name, NULL);
    return rc ? rc : rw_path_join(&k->stored, k->copy->now.data.s, k->log.name, NULL);
}

static int end_taking(struct taking *k, int status)
{
    rw_backup_log_deinit(&k->log);
    if (rw_backup_remove_dir(k->staged.s))
        rw_cli_note(k->copy->client->cli, "%s is left over, and may be deleted", k->staged.s);
    return status;
}

int rw_cluster_copy_staged(struct rw_cluster_copy *c, const char *dir)
{
    struct taking k = {.copy = c};
    (void)snprintf(k.log.name, sizeof(k.log.name), "%s", strrchr(dir, '/') + 1);
    const int rc = find_paths(&k);
    return rc ? rw_backup_place_fail(&c->place, dir, rc) : end_taking(&k, store_staged(&k));
}

/* The generation takes the copy that the one before has. */
static int keep_old(struct taking *k, int64_t end)
{
    struct rw_cluster_copy *c = k->copy;
    c->reports_loss = true;
    k->log.epoch = k->old->epoch;
    if (rw_backup_keep(&c->now.manifest, &c->before.manifest, k->log.name))
        return rw_client_no_memory(&c->client->err);
    c->has_cold |= rw_pieces_begin(k->old) > k->old->start;
    return rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT,
                                  "the present %s, which has lost records and ends at offset "
                                  "%" PRId64 "; its last copy up to offset %" PRId64 " is kept",
                                  k->log.name, end, k->old->end);
}

enum { STAGED = 1, NOT_SHARED };

/* RW_OK: there is nothing to store. NOT_SHARED: *ret_code is a failure of the backup's place. */
static int stage(struct taking *k, struct rw_replica_reader *r, int *ret_code)
{
    struct rw_cluster_copy *c = k->copy;
    int rc = c->skips_cold ? skip_cold(r, &c->client->err) : RW_OK;
    const int64_t wanted = k->fetched_from = r->at;
    k->log.start = r->start;
    if (!rc && k->old && r->end < k->old->end) {
        if (k->can_share && !c->accepts_loss)
            return keep_old(k, r->end);
        rc = note_loss(k, "now ends at", r->end);
    }
    if (!rc && k->old && k->can_share)
        rc = check_seam(k, r, wanted);
    if (rc || r->end == 0)
        return rc;
    if (k->old && k->can_share && (*ret_code = share_pieces(k, wanted)) != RW_OK)
        return NOT_SHARED;
    rc = fetch_rest(k, r);
    if (!rc && wanted > r->start && (k->log.files.n == 0 || rw_pieces_begin(&k->log) > r->start)) {
        c->has_cold = true;
        rc = rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT,
                                    "%s: offsets below %" PRId64 " are only in cold storage",
                                    k->log.name, wanted);
    }
    return rc ? rc : STAGED;
}

int rw_cluster_copy_partition(struct rw_cluster_copy *c, struct rw_topic *t, int32_t partition,
                              bool is_compacted, int32_t *epoch)
{
    struct rw_client_err *err = &c->client->err;
    struct taking k = {.copy = c, .log = {.topic_id = t->id, .is_compacted = is_compacted}};
    const int n = snprintf(k.log.name, sizeof(k.log.name), "%s-%" PRId32, t->name, partition);
    int code = (size_t)n < sizeof(k.log.name) ? find_paths(&k) : RW_E_TOO_BIG, rc = RW_E_RANGE;
    if (code)
        return rw_backup_place_fail(&c->place, t->name, code);
    find_old(&k);
    for (int tries = 0; rc == RW_E_RANGE && tries < TRIES_MAX; tries++) { /* retention overtakes */
        struct rw_replica_reader r;
        k.log.files.n = k.next_cut = 0;
        rc = rw_replica_open_remote(&r, c->client->cluster, t, partition, RW_REPLICA_LEADER, err);
        rc = rc ? rc : stage(&k, &r, &code);
        rw_replica_close(&r);
    }
    *epoch = (int32_t)rw_max(*epoch, k.log.epoch);
    if (rc == NOT_SHARED)
        return end_taking(&k, rw_backup_place_fail(&c->place, k.log.name, code));
    if (rc >= 0)
        return end_taking(&k, rc == STAGED ? store_staged(&k) : RW_EXIT_OK);
    const struct rw_client_err why = *err;
    rw_client_fail(err, rc, "no backup was made: %s: %s", k.log.name, why.text);
    return end_taking(&k, rw_cli_client_fail(c->client, rc));
}
