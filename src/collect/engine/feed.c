/* The reader of lines with the command's options, and the labels of each log. */
#include <stdlib.h>
#include "base/order.h"
#include "collect/engine/collect.h"
#include "collect/labels.h"
#include "line/time.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"
#include "os/os.h"
#include "search/zones.h"

enum { LINE_BYTES_MAX = 4 << 20 };

/* ---- labels ---- */

static bool has_label(const struct rw_buf *labels, const char *name)
{
    for (size_t at = 0; at < labels->n;) {
        const bool is_it = !strcmp(rw_collect_next_pattern(labels, &at), name);
        (void)rw_collect_next_pattern(labels, &at);
        if (is_it)
            return true;
    }
    return false;
}

/* False: they can not be had now. */
static bool add_container_labels(struct rw_collector *c, struct rw_collect_log *log)
{
    struct rw_path folder, path;
    struct rw_buf config = {0};
    if (rw_collect_add_pod_labels(&log->labels, log->label) ||
        rw_collect_add_pod_labels(&log->labels, log->path) || rw_path_parent(&folder, log->path) ||
        !rw_collect_is_container_id(rw_collect_name_of(folder.s)) ||
        rw_path_join(&path, folder.s, "config.v2.json", NULL))
        return true;
    const int rc = rw_file_load(rw_os_env(), path.s, &config);
    const bool is_named =
        !rc && rw_collect_add_docker_labels(
                   &log->labels, (struct rw_str){rw_buf_cstr(&config), (int32_t)config.n});
    rw_buf_deinit(&config);
    if (!is_named)
        rw_collect_tell(c, "cannot label a container's lines with its name: %s: %s", path.s,
                        rc ? rw_code_text(rc) : "the name was not found");
    return is_named;
}

static void make_labels(struct rw_collector *c, struct rw_collect_log *log)
{
    rw_buf_clear(&log->labels);
    rw_buf_add(&log->labels, c->o.labels.p, c->o.labels.n);
    if (!has_label(&c->o.labels, "host"))
        rw_collect_add_label(&log->labels, RW_STR_LIT("host"), rw_str(c->host));
    rw_collect_add_label(&log->labels, RW_STR_LIT("filename"), rw_str(log->label));
    log->has_all_labels = !log->path || add_container_labels(c, log);
}

static void label_and_stage(void *collector, const struct rw_record *record)
{
    struct rw_collector *c = collector;
    struct rw_record labeled = *record;
    rw_collect_fail(c, rw_collect_jobs_label(c->jobs, c->job_source, &labeled));
    rw_collect_route(c, &labeled);
    c->lines_read++;
}

/* ---- the reader ---- */

static int read_zone_at(const void *path, const char *name, struct rw_buf *out)
{
    (void)name;
    return rw_file_load(rw_os_env(), path, out);
}

/* If it is not known, times are read as in an import, and tell_untimed() asks for the option. */
static void load_host_zone(struct rw_zone *zone, struct rw_zone_files files)
{
    const char *name = getenv("TZ");
    name = name ? name + (*name == ':') : "/etc/localtime";
    if (*name == '/') {
        files = (struct rw_zone_files){read_zone_at, name};
        name = "localtime";
    }
    if (rw_zone_init(zone, rw_str(name), files, NULL))
        rw_zone_deinit(zone);
}

/* The broker judges a time later and by another clock. */
static int64_t with_margin(int64_t limit_ms)
{
    enum { WAY_MAX_MS = 86400000 };
    return limit_ms - (limit_ms / 4 < WAY_MAX_MS ? limit_ms / 4 : WAY_MAX_MS);
}

void rw_collect_time_limits(const struct rw_collect_rules *rules, struct rw_ingest_options *o)
{
    o->retention_ms = rules->retention_ms;
    o->rules.timestamp_before_max_ms = with_margin(rules->before_max_ms);
    o->rules.timestamp_after_max_ms = with_margin(rules->after_max_ms);
}

void rw_collect_feed_rules(struct rw_collector *c)
{
    struct rw_ingest_options *o = &c->lines.reader.in.options;
    const struct rw_collect_rules rules = rw_collect_reading_rules(c);
    /* A route adds a label. */
    const int64_t added = c->routing.topics.n > 0 ? (int64_t)strlen(c->o.topic) + 32 : 0;
    const int64_t bytes = rw_min(rw_min(c->o.spool_bytes_max / 8, LINE_BYTES_MAX),
                                 rw_max(rules.batch_bytes_max - added, 1));
    rw_collect_time_limits(&rules, o);
    o->rules.batch_bytes_max = (size_t)bytes;
}

size_t rw_collect_long_read(const struct rw_collector *c)
{
    return 2 * c->lines.reader.in.options.rules.batch_bytes_max + RW_COLLECT_READ_BYTES;
}

int rw_collect_feed_open(struct rw_collector *c)
{
    struct rw_ingest_options o = {.time_field = rw_str(c->o.time_field),
                                  .time_format = c->o.time_format,
                                  .time_zone = rw_str(c->o.time_zone),
                                  .zone_files = rw_search_zone_files(rw_os_env()),
                                  .level_field = rw_str(c->o.level_field),
                                  .emit = label_and_stage,
                                  .emit_arg = c};
    const char *problem = o.time_format ? rw_line_time_format_problem(o.time_format) : NULL;
    if (problem)
        return rw_collect_give_up(c, RW_E_INVAL, NULL, "--time-format: %s", problem);
    if (!rw_line_scale_read(rw_str(c->o.level_scale), &o.level_scale))
        return rw_collect_give_up(c, RW_E_INVAL, NULL, "--level-scale is " RW_LINE_SCALE_WORDS);
    if (rw_collect_lines_init(&c->lines, &o))
        return rw_collect_give_up(c, RW_E_INVAL, NULL, "--time-zone: %s",
                                  c->lines.reader.in.err.text);
    if (o.time_zone.n == 0)
        load_host_zone(&c->lines.reader.in.zone, o.zone_files);
    c->jobs = rw_collect_jobs_new(c->o.topic);
    return c->jobs ? RW_OK : RW_E_NOMEM;
}

/* Ingestion's words name the parameter _time_zone where this command has --time-zone. */
static void tell_untimed(struct rw_collector *c, const char *what, const char *why)
{
    if (c->rules.retention_ms == 0)
        why = "the topic's retention is not known: reading it requires the DescribeConfigs "
              "permission";
    const char *name = strstr(why, "_time_");
    rw_collect_tell(
        c, "lines of %s, and similar lines, are timestamped with the time of arrival; %.*s%s%s",
        what, (int)(name ? (size_t)(name - why) : strlen(why)), why, name ? "--time-" : "",
        name ? name + strlen("_time_") : "");
}

struct rw_collect_taken rw_collect_feed(struct rw_collector *c, struct rw_collect_log *log,
                                        struct rw_collect_text text)
{
    struct rw_collect_taken taken = {0};
    const char *what = log->label ? log->label : "the journal";
    struct rw_ingest *in = &c->lines.reader.in;
    if (!log->has_all_labels)
        make_labels(c, log);
    if (log->idle_ms && c->now_ms - log->idle_ms > RW_COLLECT_QUIET_MS)
        rw_collect_context_pause(&log->context);
    text.labels = rw_slice(log->labels.p, log->labels.n);
    text.context = &log->context;
    text.now_ms = rw_collect_wall_ms();
    text.log = rw_str(what);
    in->why_untimed = NULL;
    in->is_in_utc = log->is_in_utc;
    in->is_live = log->idle_ms != 0;
    c->job_source = !log->label                                     ? RW_COLLECT_JOB_OF_JOURNAL
                    : !c->failure && has_label(&log->labels, "pod") ? RW_COLLECT_JOB_OF_POD
                                                                    : RW_COLLECT_NO_JOB;
    if (!c->failure)
        rw_collect_fail(c, rw_collect_lines_take(&c->lines, &text, &taken));
    if (text.is_review)
        return taken;
    if (taken.bytes > 0)
        log->idle_ms = 0;
    if (taken.has_long_line)
        rw_collect_tell(c, "%s has a line that is too long for one record: it is sent in parts",
                        what);
    if (in->why_untimed && !c->has_told_untimed) {
        c->has_told_untimed = true;
        tell_untimed(c, what, in->why_untimed);
    }
    return taken;
}
