/* A wrong "no" costs little, since a topic that a query names is scanned all the same. */
#include "search/detect.h"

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

int rw_detect_by_records(const struct rw_search_source *source, int64_t from, int64_t end,
                         bool *ret_is_logs)
{
    struct rw_batches batches = {0};
    struct rw_search_record record;
    struct rw_record raw;
    int seen = 0, log_lines = 0, rc = RW_OK;
    rw_search_record_init(&record);
    rw_batches_seek(&batches, source, from, end);
    while (!rc && seen < RW_DETECT_RECORDS && (rc = rw_batches_next(&batches)) == 1) {
        rc = rw_batches_unpack(&batches, false);
        for (; !rc && seen < RW_DETECT_RECORDS && rw_batches_record(&batches, &raw); seen++) {
            rw_search_record_set(&record, source->topic, source->partition, &raw);
            log_lines += is_log_line(&record);
        }
    }
    if (record.failed)
        rc = RW_E_NOMEM;
    if (!rc)
        *ret_is_logs = log_lines > 0 && 2 * log_lines >= seen;
    rw_search_record_deinit(&record);
    rw_batches_deinit(&batches);
    return rc;
}
