/* Reads the end of a log's files for collect/zone.h, and applies its verdict. */
#include "collect/engine/collect.h"
#include "collect/zone.h"
#include "line/text.h"

enum { SAMPLE_BYTES = 16 << 10, SAMPLES_MAX = 8, NS_PER_S = 1000000000 };

/* A file that cannot be read gives no evidence here; reading its lines reports the error. */
static enum rw_collect_zone zone_of(const struct rw_ingest *in, const struct rw_collect_trail *t)
{
    struct rw_collect_content content;
    struct rw_collect_file file;
    struct rw_collect_mark end;
    struct rw_buf tail = {0};
    uint64_t device;
    enum rw_collect_zone zone = RW_COLLECT_ZONE_UNKNOWN;
    if (rw_collect_content_open(&content, t->path, t->log->linked_by))
        return zone;
    /* Going further back in a compressed file would decompress it again. */
    const size_t n = content.ending ? RW_COLLECT_MARK_BYTES : SAMPLE_BYTES;
    if (!rw_collect_stat(content.fd, "", &file, &device) &&
        !rw_collect_content_end(&content, &end) &&
        !rw_collect_content_read(&content, end.position > n ? end.position - n : 0, n, &tail)) {
        const int64_t modified_s = file.changed_ns / NS_PER_S;
        struct rw_str lines = rw_text_of(rw_slice(tail.p, tail.n));
        if (end.position > n)
            (void)rw_text_cut(&lines, '\n');
        if (lines.n > 0)
            zone = rw_collect_judge_zone(rw_collect_newest_clock_s(in, lines, modified_s),
                                         modified_s, rw_zone_offset_s(&in->zone, modified_s));
    }
    rw_buf_deinit(&tail);
    rw_collect_content_close(&content);
    return zone;
}

/* The trails of a log are sorted by age. */
static const struct rw_collect_trail *newest_uncompressed(const struct rw_collector *c,
                                                          size_t index)
{
    const struct rw_collect_trail *newest = c->trails[index];
    for (size_t i = index + 1; i < c->n_trails && c->trails[i]->log == newest->log; i++)
        if (rw_collect_has_file(c->trails[i]) && c->trails[i]->at.file.size > 0 &&
            !rw_collect_ending_of(c->trails[i]->path))
            newest = c->trails[i];
    return newest;
}

void rw_collect_check_zone(struct rw_collector *c, size_t index, struct rw_slice unread)
{
    const struct rw_ingest *in = &c->lines.reader.in;
    struct rw_collect_trail *t = c->trails[index];
    if (t->zone_samples == SAMPLES_MAX)
        return;
    t->zone_samples++;
    unread.n = unread.n < SAMPLE_BYTES ? unread.n : SAMPLE_BYTES;
    if (in->options.time_zone.n > 0 || in->zone.file.n == 0 ||
        !rw_collect_newest_clock_s(in, rw_text_of(unread), t->at.file.changed_ns / NS_PER_S))
        return;
    t->zone_samples = SAMPLES_MAX;
    const struct rw_collect_trail *newest = newest_uncompressed(c, index);
    /* A rotated file may have the modification time of its copying, so the newest comes first. */
    enum rw_collect_zone zone = zone_of(in, newest);
    if (zone == RW_COLLECT_ZONE_UNKNOWN && newest != t)
        zone = zone_of(in, t);
    if (zone >= RW_COLLECT_ZONE_HOST)
        t->log->is_in_utc = zone == RW_COLLECT_ZONE_UTC;
    if (zone == RW_COLLECT_ZONE_UTC)
        rw_collect_tell(c,
                        "timestamps in %s are read as UTC, which matches the file's modification "
                        "time; --time-zone overrides this",
                        t->log->label);
    else if (zone == RW_COLLECT_ZONE_OTHER)
        rw_collect_tell(c,
                        "timestamps in %s do not match the file's modification time: set "
                        "--time-zone if the program does not use the host's time zone",
                        t->log->label);
}
