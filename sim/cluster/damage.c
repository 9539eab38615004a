/* Walks the data directory, and keeps each suitable file with the chance that makes all equal. */
#include "sim/cluster/damage.h"

#include <inttypes.h>
#include "base/assert.h"
#include "base/bytes.h"
#include "base/crc32c.h"
#include "batch/batch.h"
#include "log/epochs.h"
#include "log/manifest.h"
#include "log/path.h"
#include "sim/checks/history.h"
#include "sim/cluster/decay.h"

struct walk {
    const struct rw_sim_node *node;
    struct rw_sim_disk *disk;
    enum rw_sim_kind kind;
    const char *part; /* of the names that are wanted */
    const char *dir;
    int n_found;
    struct rw_path found;
    uint64_t found_bytes; /* without the zeros at its end */
};

/* RW_SIM_TOPICS: the path is not in the folder of a partition. */
static enum rw_sim_topic topic_of(const char *path)
{
    const char *name = path + strlen("/data/");
    const char *end = name + strcspn(name, "-/");
    return rw_sim_topic_named((struct rw_str){name, (int32_t)(end - name)});
}

static bool suits(enum rw_sim_kind kind, const char *path)
{
    const enum rw_sim_topic topic = topic_of(path);
    const bool is_segment = topic < RW_SIM_TOPICS && rw_name_ends(path, ".log");
    const bool is_metadata = strstr(path, "/__cluster_metadata") != NULL;
    if (kind == RW_SIM_BAD_METADATA)
        return is_metadata;
    if (kind == RW_SIM_BAD_SIDE_FILES)
        return !is_metadata && !is_segment;
    return is_segment && (kind != RW_SIM_SCRUBBING || !rw_sim_topics[topic].is_compacted);
}

static int look_at(void *arg, const char *name);

static void walk_folder(struct walk *w, const char *dir)
{
    struct rw_vfs *vfs = rw_sim_disk_vfs(w->disk);
    const char *outer = w->dir;
    w->dir = dir;
    (void)vfs->ops->list(vfs, dir, look_at, w); /* an emptied disk has no data directory */
    w->dir = outer;
}

static int look_at(void *arg, const char *name)
{
    struct walk *w = arg;
    struct rw_vfs *vfs = rw_sim_disk_vfs(w->disk);
    struct rw_path path;
    struct rw_stat stat;
    RW_ASSERT(rw_path_join(&path, w->dir, name, "") == RW_OK);
    RW_ASSERT(vfs->ops->stat(vfs, path.s, &stat) == RW_OK);
    if (stat.is_dir) {
        walk_folder(w, path.s);
        return RW_OK;
    }
    const uint64_t bytes = rw_sim_disk_written(w->disk, path.s).n;
    if (bytes > 0 && strstr(name, w->part) && suits(w->kind, path.s) &&
        rw_sim_below(++w->n_found) == 0) {
        w->found = path;
        w->found_bytes = bytes;
    }
    return RW_OK;
}

/* Where the batch with this byte begins. False: there is none. The header of a batch that
 * compaction has emptied ends with zeros. */
static bool find_batch(const struct walk *w, uint64_t at, size_t *ret_start, struct rw_batch *ret_b)
{
    struct rw_buf file;
    bool is_found = false;
    rw_sim_disk_copy_without_rot(w->disk, w->found.s, &file);
    for (*ret_start = 0; *ret_start < file.n &&
                         rw_batch_decode(file.p + *ret_start, file.n - *ret_start, ret_b) == RW_OK;
         *ret_start += rw_batch_size(ret_b))
        if ((is_found = *ret_start + rw_batch_size(ret_b) > at))
            break;
    rw_buf_deinit(&file);
    return is_found;
}

/* Kafka's format leaves a batch's base offset and leader epoch out of its CRC. */
static bool is_unprotected(const struct walk *w, uint64_t at)
{
    struct rw_batch b;
    size_t start;
    (void)find_batch(w, at, &start, &b);
    return at - start < 8 || (at - start >= 12 && at - start < 16);
}

/* The manifest vouches for the epoch checkpoint, which tells of that offset. Otherwise a full disk
 * or a crash has kept it from being written, or the record was being deleted. */
static bool has_witness_of_epoch(const struct walk *w, int64_t offset, int32_t *ret_epoch)
{
    struct rw_vfs *vfs = rw_sim_disk_vfs(w->disk);
    struct rw_path folder, path;
    struct rw_stat stat;
    struct rw_slice text = rw_slice("", 0);
    struct rw_epochs epochs;
    RW_ASSERT(rw_path_parent(&folder, w->found.s) == RW_OK);
    RW_ASSERT(rw_path_join(&path, folder.s, RW_EPOCHS_NAME, NULL) == RW_OK);
    if (vfs->ops->stat(vfs, path.s, &stat) == RW_OK)
        text = rw_sim_disk_written(w->disk, path.s);
    struct rw_manifest manifest;
    uint64_t sequence;
    RW_ASSERT(rw_path_join(&path, folder.s, RW_MANIFEST_NAME, NULL) == RW_OK);
    if (vfs->ops->stat(vfs, path.s, &stat) ||
        !rw_manifest_decode(rw_sim_disk_written(w->disk, path.s).p, stat.size, &manifest,
                            &sequence))
        return false;
    rw_epochs_init(&epochs);
    const bool covers = rw_epochs_parse(&epochs, (const char *)text.p, text.n) || epochs.n == 0 ||
                        epochs.at[0].start <= offset;
    *ret_epoch = rw_epochs_at(&epochs, offset);
    rw_epochs_deinit(&epochs);
    return covers && manifest.epochs_crc == rw_crc32c(0, text.p, text.n);
}

/* The batch would move within the gap that compaction has left around it. */
static bool stays_in_gap(const struct walk *w, size_t start, const struct rw_batch *b, int64_t to)
{
    struct rw_batch other;
    size_t other_start;
    int64_t lowest;
    const char *suffix;
    RW_ASSERT(rw_name_parse(strrchr(w->found.s, '/') + 1, &lowest, &suffix));
    if (start > 0 && find_batch(w, start - 1, &other_start, &other))
        lowest = rw_batch_last_offset(&other) + 1;
    const bool has_next = find_batch(w, start + rw_batch_size(b), &other_start, &other);
    return to >= lowest &&
           (has_next ? to + b->last_offset_delta < other.base_offset : to < b->base_offset);
}

/* docs/operations/durability.md names the two wrong headers that nothing can show. */
static bool can_be_noticed(const struct walk *w, uint64_t at, uint8_t mask)
{
    struct rw_batch b;
    size_t start;
    int32_t epoch;
    if (!find_batch(w, at, &start, &b))
        return true;
    if (at - start >= 8)
        return !rw_sim_has(RW_SIM_LAZY_FLUSH) &&
               has_witness_of_epoch(w, rw_batch_last_offset(&b), &epoch);
    const uint64_t bits = (uint64_t)mask << 8 * (7 - (at - start));
    return !stays_in_gap(w, start, &b, (int64_t)((uint64_t)b.base_offset ^ bits));
}

/* The first batch of an epoch was neither synced nor committed, and the flip has given it the
 * previous epoch. No file has the right one, so the batch may be committed as it is now. The
 * replicas must still agree on it. */
static bool passes_for_previous_epoch(const struct walk *w, size_t start, const struct rw_batch *b)
{
    enum { EPOCH_AT = 12 };
    struct rw_path dir;
    int32_t epoch;
    RW_ASSERT(rw_path_parent(&dir, w->found.s) == RW_OK);
    const struct rw_sim_history *h = rw_sim_history_in(dir.s);
    const uint8_t *flipped = rw_sim_disk_written(w->disk, w->found.s).p + start + EPOCH_AT;
    return h && b->base_offset >= h->end && has_witness_of_epoch(w, b->base_offset, &epoch) &&
           epoch < b->leader_epoch && epoch == (int32_t)rw_load_be32(flipped);
}

static bool is_in_budget(const struct walk *w, const char *path, uint64_t from, uint64_t to)
{
    return !rw_sim_has_decay() || rw_sim_decay_admits(w->node, path, from, to);
}

static void flip_bit(const struct walk *w, uint64_t at)
{
    const bool has_batches = rw_name_ends(w->found.s, ".log");
    const bool is_header = w->kind == RW_SIM_WRONG_HEADERS ||
                           (w->kind == RW_SIM_BAD_METADATA && has_batches && rw_sim_chance(30));
    while (has_batches && at > 0 && is_unprotected(w, at) != is_header)
        at--;
    if (has_batches && at == 0 && !is_header)
        return;
    if (is_header && rw_sim_chance(50) && at >= 8 && is_unprotected(w, at - 8))
        at -= 8; /* from the lowest byte of the epoch to that of the offset */
    const uint8_t mask = (uint8_t)(1 << rw_sim_below(8));
    struct rw_batch b;
    size_t start;
    const bool is_in_batch = has_batches && find_batch(w, at, &start, &b);
    /* Among gaps, an overlap may leave open which of two batches has the wrong offset. */
    const bool casts_doubt = is_in_batch && at - start < 8 && topic_of(w->found.s) == RW_SIM_KEYED;
    const uint64_t from = casts_doubt && start > 0 ? start - 1 : at;
    const uint64_t to = casts_doubt ? start + rw_batch_size(&b) + 1 : at + 1;
    if ((is_header && !can_be_noticed(w, at, mask)) || !is_in_budget(w, w->found.s, from, to))
        return;
    rw_sim_tell("byte %" PRIu64 " of %" PRIu64 " in %s is wrong by %#x", at, w->found_bytes,
                w->found.s, mask);
    if (is_in_batch)
        rw_sim_tell("that is byte %" PRIu64 " of the batch from %" PRId64 " to %" PRId64,
                    at - start, b.base_offset, rw_batch_last_offset(&b));
    RW_ASSERT(rw_sim_disk_rot(w->disk, w->found.s, at, mask) == RW_OK);
    if (is_in_batch && w->kind == RW_SIM_WRONG_HEADERS && passes_for_previous_epoch(w, start, &b))
        rw_sim_disk_count_as_written(w->disk, w->found.s, at);
}

static void cut_file(const struct walk *w, uint64_t at)
{
    if (!is_in_budget(w, w->found.s, at, UINT64_MAX))
        return;
    rw_sim_tell("%s is cut from %" PRIu64 " to %" PRIu64 " bytes", w->found.s, w->found_bytes, at);
    rw_sim_disk_shorten(w->disk, w->found.s, at);
}

static void lose(const struct walk *w, const char *path)
{
    if (!is_in_budget(w, path, 0, UINT64_MAX))
        return;
    rw_sim_tell("%s is lost", path);
    rw_sim_disk_lose(w->disk, path);
}

/* Leaves no trace in the file. */
static void cut_between_batches(const struct walk *w, uint64_t at)
{
    struct rw_batch b;
    size_t start;
    (void)find_batch(w, at, &start, &b);
    cut_file(w, start);
}

void rw_sim_damage(struct rw_sim_node *n, enum rw_sim_kind kind)
{
    /* Most side files are indexes, which are only hints. */
    static const char *const parts[] = {"",         "offset-checkpoint", "epoch-checkpoint",
                                        "manifest", "cold-rows",         ".snapshot"};
    struct walk w = {.node = n, .disk = n->volume.disk, .kind = kind, .part = ""};
    if (kind == RW_SIM_BAD_SIDE_FILES)
        w.part = parts[rw_sim_below(RW_COUNT(parts) - (rw_sim_has(RW_SIM_TIERED) ? 0 : 2))];
    walk_folder(&w, "/data");
    if (w.n_found == 0)
        return;
    rw_sim_tell("the disk of node %d lies", n->id);
    const uint64_t at = (uint64_t)rw_sim_between(0, (int64_t)w.found_bytes - 1);
    const bool is_any_way = kind == RW_SIM_BAD_METADATA || kind == RW_SIM_BAD_SIDE_FILES;
    struct rw_path folder;
    RW_ASSERT(rw_path_parent(&folder, w.found.s) == RW_OK);
    const bool is_clean_loss =
        (kind == RW_SIM_LOST_FOLDERS || kind == RW_SIM_CUT_FILES) && rw_sim_chance(50);
    if (kind == RW_SIM_LOST_FOLDERS)
        lose(&w, is_clean_loss ? w.found.s : folder.s);
    else if (is_clean_loss)
        cut_between_batches(&w, at);
    else if (is_any_way && rw_sim_chance(25))
        lose(&w, w.found.s);
    else if (kind == RW_SIM_CUT_FILES || (is_any_way && rw_sim_chance(35)))
        cut_file(&w, rw_sim_chance(20) ? 0 : at);
    else
        flip_bit(&w, at);
}
