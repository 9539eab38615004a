/* How far behind each log is: for --status, and for Prometheus. */
#include "base/utf8.h"
#include "collect/engine/collect.h"
#include "log/format/path.h"
#include "os/os.h"

bool rw_collector_next_lag(const struct rw_collector *c, size_t *at, struct rw_collect_lag *ret)
{
    struct rw_collect_lag row = {0};
    for (; *at < c->n_trails; ++*at) {
        const struct rw_collect_trail *t = c->trails[*at];
        if (!rw_collect_has_file(t) || !t->log->is_wanted)
            continue;
        if (row.label && strcmp(row.label, t->log->label) != 0)
            break;
        const char *problem = t->problem ? t->problem : rw_collect_refusal(t->at.form);
        row.label = t->log->label;
        row.behind += rw_collect_behind(t);
        row.files += rw_collect_behind(t) > 0;
        row.problem = problem ? problem : row.problem;
    }
    *ret = row;
    return row.label != NULL;
}

/* The running collector has the spool's lock, so this looks at the file `shipped`. -1: not known.
 */
static int64_t lines_in_lane(const struct rw_collector *c, const char *topic, int number,
                             int64_t end)
{
    struct rw_path path;
    struct rw_lg_shipped shipped = {0};
    snprintf(path.s, sizeof(path.s), "%s/spool/%s-%d/shipped", c->o.state, topic, number);
    const int rc = rw_lg_slot_read(rw_os_env(), path.s, &shipped, sizeof(shipped));
    if (rc && rc != RW_E_NOT_FOUND)
        return -1;
    return shipped.acked < end ? end - shipped.acked : 0;
}

int64_t rw_collector_spooled_lines(const struct rw_collector *c, const char **ret_topic)
{
    const struct rw_collect_store *s = &c->store;
    int64_t all = lines_in_lane(c, s->earlier_topic, 0, s->earlier_end);
    for (int i = 0; all >= 0 && i < s->n_earlier_lanes; i++) {
        const int64_t n = lines_in_lane(c, s->earlier_lanes[i].topic, RW_COLLECT_ROUTED_LANE,
                                        s->earlier_lanes[i].end);
        all = n < 0 ? n : all + n;
    }
    *ret_topic = s->earlier_topic;
    return all;
}

/* ---- metrics ---- */

static void put_head(struct rw_buf *out, const char *name, const char *help)
{
    rw_buf_printf(out, "# HELP rollway_collect_%s %s\n# TYPE rollway_collect_%s %s\n", name, help,
                  name, rw_name_ends(name, "_total") ? "counter" : "gauge");
}

static void put_single(struct rw_buf *out, const char *name, const char *help, uint64_t value)
{
    put_head(out, name, help);
    rw_buf_printf(out, "rollway_collect_%s %llu\n", name, (unsigned long long)value);
}

/* Prometheus refuses a whole scrape for one byte that is not UTF-8. */
static void put_of_log(struct rw_buf *out, const char *name, const char *label, uint64_t value)
{
    rw_buf_printf(out, "rollway_collect_%s{filename=\"", name);
    for (const char *p = label, *end = p + strlen(p); p < end; p++) {
        for (const char *valid = p + rw_utf8_prefix(p, (size_t)(end - p)); p < valid; p++) {
            if (*p == '"' || *p == '\\' || *p == '\n')
                rw_buf_add_u8(out, '\\');
            rw_buf_add_u8(out, *p == '\n' ? 'n' : (uint8_t)*p);
        }
        if (p < end)
            rw_buf_printf(out, "\\\\x%02x", (uint8_t)*p);
    }
    rw_buf_printf(out, "\"} %llu\n", (unsigned long long)value);
}

static void put_spool(struct rw_collector *c, struct rw_buf *out)
{
    static const struct rw_lg_ship_counts none;
    struct rw_collect_store *s = &c->store;
    const struct rw_lg_ship_counts *counts = s->shipper ? rw_lg_shipper_counts(s->shipper) : &none;
    pthread_mutex_lock(&s->spool->lock);
    const uint64_t bytes = rw_lg_spool_bytes(s->spool);
    pthread_mutex_unlock(&s->spool->lock);
    put_single(out, "spool_lines", "Lines waiting to be sent to the broker.",
               (uint64_t)rw_collect_waiting_lines(c));
    put_single(out, "spool_bytes", "Disk space used by the spool.", bytes);
    put_single(out, "spool_full",
               "1 while reading is paused because the spool or its disk is full.", s->is_full);
    put_single(out, "stored_lines_total", "Lines that the broker has acknowledged.",
               atomic_load(&counts->shipped));
    put_single(out, "refused_lines_total", "Lines that the broker rejected, kept as dead letters.",
               atomic_load(&counts->dead));
    put_single(out, "lost_lines_total", "Lines that were corrupted in the spool.",
               atomic_load(&counts->lost));
    put_single(out, "doubtful_lines_total", "Lines that may be stored twice.",
               atomic_load(&counts->twice));
}

void rw_collect_put_metrics(struct rw_collector *c, struct rw_buf *out)
{
    struct rw_collect_lag row;
    put_head(out, "behind_bytes", "Unread bytes of a log and its rotated files.");
    for (size_t at = 0; rw_collector_next_lag(c, &at, &row);)
        put_of_log(out, "behind_bytes", row.label, row.behind);
    put_head(out, "unreadable", "1 for each log that cannot be read, or is not text.");
    for (size_t at = 0; rw_collector_next_lag(c, &at, &row);)
        if (row.problem)
            put_of_log(out, "unreadable", row.label, 1);
    if (c->journal.has_failed)
        put_of_log(out, "unreadable", "journal", 1);
    put_single(out, "read_lines_total", "Lines that were read.", c->lines_read);
    put_single(out, "lost_files_total", "Files that disappeared before they were read to the end.",
               c->files_lost);
    put_spool(c, out);
}
