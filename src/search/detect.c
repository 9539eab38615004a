/* A wrong "no" costs little, since a topic that a query names is scanned all the same. */
#include "search/detect.h"

#include "search/decoding.h"
#include "search/record.h"
#include "line/text.h"

bool rw_detect_by_name(struct rw_str topic)
{
    static const char *const names[] = {"log", "logs", "logging", "syslog", NULL};
    char part[8];
    for (int32_t i = 0, n = 0; i <= topic.n; i++) {
        const char c = i < topic.n ? rw_text_lower(topic.p[i]) : 0;
        if (c < 'a' || c > 'z') {
            if (rw_text_is_one_of((struct rw_str){part, n}, names))
                return true;
            n = 0;
        } else if ((size_t)n < sizeof(part)) {
            part[n++] = c;
        }
    }
    return false;
}

/* Text with a time of day near its start, like syslog files and access logs; not JSON or CSV. */
static bool is_timed_text(struct rw_str line)
{
    char head[100] = "";
    for (int32_t i = 0; i < line.n && (size_t)i + 1 < sizeof(head); i++)
        head[i] = rw_text_is_digit(line.p[i]) ? '0' : line.p[i];
    head[strcspn(head, ",;\t\"{")] = 0;
    const char *time = strstr(head, "00:00:00");
    return time && strchr(time, ' ');
}

static bool is_log_line(struct rw_search_record *r)
{
    return rw_search_record_level(r) != RW_SEARCH_UNKNOWN || is_timed_text(r->line) ||
           rw_search_record_get(r, RW_STR_LIT("@timestamp")).n > 0;
}

struct tally {
    int records, log_lines;
    int indented; /* of the others, like the frames of a stack trace */
};

static void count_record(struct tally *t, struct rw_search_record *r)
{
    t->records++;
    if (is_log_line(r))
        t->log_lines++;
    else if (r->line.n > 0 && (r->line.p[0] == ' ' || r->line.p[0] == '\t'))
        t->indented++;
}

static bool looks_like_logs(const struct tally *t)
{
    return t->log_lines > 0 && 2 * t->log_lines >= t->records - t->indented;
}

static bool wants_more(const struct tally *t)
{
    enum { INDENTED_MAX = 2000 }; /* Java prints 1,024 frames at most */
    return t->records < RW_DETECT_RECORDS || (!looks_like_logs(t) && t->indented < INDENTED_MAX &&
                                              t->records - t->indented < RW_DETECT_RECORDS);
}

int rw_detect_by_records(const struct rw_search_source *source, int64_t from, int64_t end,
                         bool *ret_is_logs)
{
    struct rw_batches batches = {0};
    struct rw_search_record record;
    struct rw_record raw;
    struct tally tally = {0};
    int rc = RW_OK;
    rw_search_record_init(&record);
    rw_batches_seek(&batches, source, from, end);
    while (!rc && wants_more(&tally) && (rc = rw_batches_next(&batches)) == 1) {
        rc = rw_batches_unpack(&batches, false);
        while (!rc && wants_more(&tally) && rw_batches_record(&batches, &raw)) {
            rw_search_record_set(&record, source->topic, source->partition, &raw);
            count_record(&tally, &record);
        }
    }
    if (record.failed)
        rc = RW_E_NOMEM;
    if (!rc)
        *ret_is_logs = looks_like_logs(&tally);
    rw_search_record_deinit(&record);
    rw_batches_deinit(&batches);
    return rc;
}

static int64_t end_of(const struct rw_search_source *source)
{
    return source->log ? rw_log_end(source->log) : source->copy.end;
}

/* 1, 0 or an error. */
static int first_batch_names_schema(const struct rw_search_source *source, int64_t start)
{
    const struct rw_search_source stored = {
        .env = source->env, .log = source->log, .copy = source->copy};
    struct rw_batches batches = {0};
    struct rw_record raw;
    struct rw_framed framed;
    rw_batches_seek(&batches, &stored, start, end_of(source));
    int rc = rw_batches_next(&batches);
    if (rc == 1 && (rc = rw_batches_unpack(&batches, false)) == RW_OK)
        while (!rc && rw_batches_record(&batches, &raw))
            rc = rw_framed_find_unless_text(&raw, RW_RECORD_VALUE, &framed);
    rw_batches_deinit(&batches);
    return rc;
}

/* Subjects need not be named after their topics, and a copy that loads has none yet. */
static int take_sample(const struct rw_search_source *source)
{
    const int64_t start = source->log ? rw_log_start(source->log) : source->copy.start;
    struct rw_source_key room;
    const struct rw_slice key = rw_source_key(&room, source, RW_CACHE_SAMPLE, start, start, 0);
    if (start >= end_of(source))
        return 0;
    struct rw_cached *cached = source->cache ? rw_cache_get(source->cache, key) : NULL;
    const int rc = cached ? cached->p[0] : first_batch_names_schema(source, start);
    if (source->cache && !cached && rc >= 0)
        rw_cache_put(source->cache, key, rw_slice(&(uint8_t){(uint8_t)rc}, 1), 0);
    rw_cached_release(cached);
    return rc == RW_E_NOMEM ? rc : rc > 0;
}

int rw_detect_schemas(const struct rw_search_source *source)
{
    struct rw_decoding *d = source->decoding;
    if (!d || !d->facts.exists || d->facts.has_subjects)
        return d && d->facts.has_subjects;
    const int rc = d->sample ? d->sample == RW_SAMPLE_NAMES_SCHEMAS : take_sample(source);
    if (rc >= 0)
        d->sample = rc ? RW_SAMPLE_NAMES_SCHEMAS : RW_SAMPLE_PLAIN;
    return rc;
}
