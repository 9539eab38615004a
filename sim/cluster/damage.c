/* Walks the data directory, and keeps each suitable file with the chance that makes all equal. */
#include "sim/cluster/damage.h"

#include <inttypes.h>
#include "base/assert.h"
#include "batch/batch.h"
#include "log/format/entry.h"
#include "log/format/path.h"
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

/* The file with another suffix of the same segment. */
static struct rw_path sibling_of(const char *path, const char *suffix)
{
    struct rw_path folder, sibling;
    const char *own;
    int64_t base;
    RW_ASSERT(rw_name_parse(strrchr(path, '/') + 1, &base, &own));
    RW_ASSERT(rw_path_parent(&folder, path) == RW_OK);
    RW_ASSERT(rw_path_of(&sibling, folder.s, base, suffix, NULL) == RW_OK);
    return sibling;
}

static struct rw_slice written_back_entries(struct rw_sim_disk *disk, const char *segment)
{
    const struct rw_path path = sibling_of(segment, RW_SUFFIX_BATCHINDEX);
    struct rw_vfs *vfs = rw_sim_disk_vfs(disk);
    uint64_t size = 0;
    if (vfs->ops->path_size(vfs, path.s, &size))
        return (struct rw_slice){0};
    rw_sim_disk_write_back(disk, path.s);
    return rw_slice(rw_sim_disk_written(disk, path.s).p, size);
}

int64_t rw_sim_find_entry(struct rw_sim_disk *disk, const char *segment, uint64_t at)
{
    const struct rw_slice entries = written_back_entries(disk, segment);
    struct rw_entry e;
    for (size_t slot = 0; slot + RW_ENTRY_BYTES <= entries.n; slot += RW_ENTRY_BYTES)
        if (rw_entry_decode(entries.p + slot, &e) && e.length > 0 && e.at == at)
            return (int64_t)slot;
    return -1;
}

int64_t rw_sim_last_synced_entry(struct rw_sim_disk *disk, const char *segment)
{
    const struct rw_slice entries = written_back_entries(disk, segment);
    struct rw_entry e;
    int64_t end = 0;
    for (size_t slot = 0; slot + RW_ENTRY_BYTES <= entries.n; slot += RW_ENTRY_BYTES)
        if (rw_entry_decode(entries.p + slot, &e) && e.is_synced)
            end = rw_entry_end_offset(&e);
    return end;
}

/* Whether a bit has flipped in [from, to) of the file. */
static bool has_rot_in(const struct walk *w, const char *path, uint64_t from, uint64_t to)
{
    struct rw_vfs *vfs = rw_sim_disk_vfs(w->disk);
    struct rw_buf before;
    uint64_t size = 0;
    if (vfs->ops->path_size(vfs, path, &size) || from >= size)
        return false;
    rw_sim_disk_copy_without_rot(w->disk, path, &before);
    const bool has = memcmp(before.p + from, rw_sim_disk_written(w->disk, path).p + from,
                            (to < size ? to : size) - from) != 0;
    rw_buf_deinit(&before);
    return has;
}

/* The other copy of a header. False: there is none, or the header is corrupt already. */
static bool flip_entry(const struct walk *w, size_t start)
{
    const int64_t slot = rw_sim_find_entry(w->disk, w->found.s, start);
    if (slot < 0 || has_rot_in(w, w->found.s, start, start + RW_BATCH_HEADER_SIZE))
        return false;
    const struct rw_path path = sibling_of(w->found.s, RW_SUFFIX_BATCHINDEX);
    const uint64_t at = (uint64_t)(slot + rw_sim_below(RW_ENTRY_BYTES));
    rw_sim_tell("byte %" PRIu64 " in %s is wrong", at, path.s);
    RW_ASSERT(rw_sim_disk_rot(w->disk, path.s, at, (uint8_t)(1 << rw_sim_below(8))) == RW_OK);
    return true;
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
    size_t start = 0;
    const bool is_in_batch = has_batches && find_batch(w, at, &start, &b);
    const bool is_of_batch = is_header && is_in_batch;
    if (is_of_batch && !rw_sim_has_decay() && rw_sim_chance(30) && flip_entry(w, start))
        return;
    /* One of the two copies of each header is spared. */
    const bool hits_header =
        is_of_batch || (is_in_batch && rw_sim_has_decay() && at - start < RW_BATCH_HEADER_SIZE);
    if ((hits_header && rw_sim_find_entry(w->disk, w->found.s, start) < 0) ||
        !is_in_budget(w, w->found.s, at, at + 1))
        return;
    rw_sim_tell("byte %" PRIu64 " of %" PRIu64 " in %s is wrong by %#x", at, w->found_bytes,
                w->found.s, mask);
    if (is_in_batch)
        rw_sim_tell("that is byte %" PRIu64 " of the batch from %" PRId64 " to %" PRId64,
                    at - start, b.base_offset, rw_batch_last_offset(&b));
    RW_ASSERT(rw_sim_disk_rot(w->disk, w->found.s, at, mask) == RW_OK);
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
                                        "manifest", "batchindex",        "cold-rows",
                                        ".snapshot"};
    struct walk w = {.node = n, .disk = n->volume.disk, .kind = kind, .part = ""};
    if (kind == RW_SIM_BAD_SIDE_FILES)
        w.part = parts[rw_sim_below(RW_COUNT(parts) - (rw_sim_has(RW_SIM_TIERED) ? 0 : 2))];
    walk_folder(&w, "/data");
    if (w.n_found == 0 || (rw_name_ends(w.found.s, RW_SUFFIX_BATCHINDEX) &&
                           has_rot_in(&w, sibling_of(w.found.s, RW_SUFFIX_LOG).s, 0, UINT64_MAX)))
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
