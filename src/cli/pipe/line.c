/* What a pipe does with a record, and when its progress is stored. */
#include <stdio.h>
#include <time.h>
#include "base/human.h"
#include "cli/omission.h"
#include "cli/pipe/pipe.h"
#include "os/os.h"
#include "line/head.h"

/* Standard input is not read again: what lies before the line is written first. */
static int bad_line(struct rw_pipe *p, const char *hint, const char *reason)
{
    int rc = rw_pipe_commit(p, true);
    p->met_bad_line = rc == RW_EXIT_OK;
    return rc != RW_EXIT_OK ? rc
                            : rw_cli_fail(p->cli, RW_EXIT_FAILED, hint, "line %lld: %s",
                                          (long long)p->read, reason);
}

int rw_pipe_too_long(struct rw_pipe *p, size_t most)
{
    char size[RW_HUMAN_SIZE], reason[64];
    snprintf(reason, sizeof(reason), "it is longer than %s", rw_human_bytes(size, most));
    p->read++;
    if (p->on_error == RW_PIPE_FAIL)
        return bad_line(p, "--on-error skip drops such lines", reason);
    p->skipped++; /* no topic takes it either */
    if (p->on_error == RW_PIPE_SKIP)
        rw_cli_note(p->cli, "line %lld is skipped: %s", (long long)p->read, reason);
    else
        rw_cli_omit(p->cli, NULL, "line %lld is skipped: %s", (long long)p->read, reason);
    return RW_EXIT_OK;
}

static int refused(struct rw_pipe *p, const struct rw_pipe_item *r, const char *code,
                   const char *reason)
{
    switch (p->on_error) {
    case RW_PIPE_SKIP:
        p->skipped++;
        return RW_EXIT_OK;
    case RW_PIPE_DLQ:
        return rw_pipe_put_dead_letter(p, r, code, reason);
    case RW_PIPE_PASS:
        return rw_pipe_put(p, r, r->record->value);
    case RW_PIPE_FAIL:
    default:
        break;
    }
    const char *hint = "--dlq TOPIC keeps such records, --on-error pass writes them unchanged, and "
                       "--on-error skip drops them";
    if (r->partition < 0)
        return bad_line(p, hint, reason);
    return rw_cli_fail(p->cli, RW_EXIT_FAILED, hint, "%s, partition %d, offset %lld: %s", r->topic,
                       r->partition, (long long)r->record->offset, reason);
}

static int format(struct rw_pipe *p, const struct rw_pipe_item *r)
{
    struct rw_slice value = r->record->value;
    if (p->format == RW_PIPE_AS_RAW)
        return rw_pipe_put(p, r, value);
    rw_buf_clear(&p->rendered);
    rw_pipe_format(p->format, &p->fields, value, &p->rendered);
    return rw_pipe_put(p, r, rw_slice(p->rendered.p, p->rendered.n));
}

/* Files of JSON have blank lines in them, which are no records and no mistakes. Between lines of
 * text they are text. */
static int parse(struct rw_pipe *p, struct rw_str text, struct rw_err *err)
{
    bool blank = rw_line_is_blank(text);
    if (blank && p->parser == RW_LINE_AUTO && !p->in_text)
        return RW_E_NOT_FOUND;
    int rc = rw_line_parse(p->parser, p->pattern, text, &p->fields, err);
    p->in_text = p->fields.text;
    /* The filter finds an access log's fields in the text; the output shall have them too. */
    if (!rc && p->in_text && p->parser == RW_LINE_AUTO && p->format != RW_PIPE_AS_RAW &&
        (rc = rw_line_parse_access(text, &p->fields, err)) == RW_E_INVAL)
        return RW_OK;
    return blank && rc == RW_E_INVAL ? RW_E_NOT_FOUND : rc;
}

/* To the filter, a stack trace has the level and the time of the line that it follows. */
static int match_in_entry(struct rw_pipe *p, int32_t partition, struct rw_str text)
{
    struct rw_line_time time = {.text = RW_STR_LIT("")};
    if (p->parser != RW_LINE_AUTO)
        return rw_pipe_filter_match(p->filter, &p->subject);
    const struct rw_line_wrapping w = rw_line_unwrap(&p->fields);
    const uint64_t sender = rw_search_record_outer_stream(&p->subject.record);
    if (partition != p->entry_partition || sender != p->entry_sender ||
        (!p->fields.text && !w.text.p)) {
        p->entries.made = partition == p->entry_partition ? p->entries.made : 0;
        p->entries.last = 0;
        p->entries.at[0] = (struct rw_line_entry){0};
    }
    p->entry_partition = partition;
    p->entry_sender = sender;
    if (!p->fields.text && !w.text.p)
        return rw_pipe_filter_match(p->filter, &p->subject);
    const uint64_t stream = rw_line_stream(&p->fields, &w);
    struct rw_line_entry *entry =
        rw_line_entry_of(&p->entries, stream ? stream ^ sender : 0, p->fields.text);
    const bool has_time = rw_line_head_time(text, NULL, &time);
    if (rw_line_entry_next(entry, &p->fields, &w, has_time) == RW_LINE_BEGINS)
        snprintf(p->entry_time, sizeof(p->entry_time), "%.*s", time.text.n, time.text.p);
    else if (rw_line_entry_lend(entry, rw_str(p->entry_time), &p->fields))
        return RW_E_NOMEM;
    return rw_pipe_filter_match(p->filter, &p->subject);
}

int rw_pipe_process(struct rw_pipe *p, const struct rw_pipe_item *r)
{
    struct rw_slice value = r->record->value;
    struct rw_err err = {.text = ""};
    if (!p->dirty) {
        p->dirty_us = rw_progress_now();
        p->subject.now_ms = rw_wall_ms(rw_os_env()->clock);
    }
    p->dirty = true;
    if (p->parses) {
        rw_pipe_subject_set(&p->subject, rw_str(r->topic), r->partition, r->record, p->parser);
        rw_line_record_clear(&p->fields);
        if (!value.p)
            return refused(p, r, "no_value", "the record has no value");
        if (value.n > INT32_MAX)
            return refused(p, r, "too_large", "the value is too large to be parsed");
        struct rw_str text = {(const char *)value.p, (int32_t)value.n};
        if (text.n > 0 &&
            text.p[text.n - 1] == '\r') /* of a line end; it goes on with what is written raw */
            text.n--;
        int rc = parse(p, text, &err);
        if (rc && rc != RW_E_NOT_FOUND)
            return refused(p, r, "parse_error", err.text);
        int wanted = rc ? 0 : p->filter ? match_in_entry(p, r->partition, text) : 1;
        if (wanted == RW_E_NOMEM)
            return rw_cli_out_of_memory(p->cli);
        if (wanted < 0)
            return refused(p, r, "too_large",
                           "a regular expression of --where takes too long on it");
        if (wanted == 0) {
            p->filtered++;
            return RW_EXIT_OK;
        }
    }
    int rc = format(p, r);
    if (p->read % 1024 == 0)
        rw_progress_update(&p->progress, p->read, p->read_bytes, rw_progress_now());
    return rc;
}

bool rw_pipe_commit_due(const struct rw_pipe *p, bool idle)
{
    enum { FILE_PAUSE_MIN_US = 100000 }; /* the gap between two fetches is not worth a sync */
    if (!p->dirty)
        return false;
    const int64_t waited_us = rw_progress_now() - p->dirty_us;
    return p->pending.n >= p->pending_max || waited_us >= p->commit_ms * 1000 ||
           (idle && p->to == RW_PIPE_TO_STDOUT) ||
           (idle && p->pending.n > 0 && waited_us >= FILE_PAUSE_MIN_US);
}

int rw_pipe_store(struct rw_pipe *p)
{
    struct rw_err err = {.text = ""};
    bool told = false;
    int rc;
    while ((rc = rw_pipe_checkpoint_store(&p->checkpoint, &err)) == RW_E_FULL &&
           !rw_cli_interrupted()) {
        if (!told)
            rw_cli_note(p->cli, "%s; trying again", err.text);
        told = true;
        nanosleep(&(struct timespec){.tv_nsec = 200000000}, NULL);
    }
    return rc ? rw_cli_fail(p->cli, rw_cli_exit_of(rc), NULL, "%s", err.text) : RW_EXIT_OK;
}

int rw_pipe_commit(struct rw_pipe *p, bool last)
{
    if (!p->dirty)
        return RW_EXIT_OK;
    int rc = rw_pipe_output_flush(p);
    if (rc != RW_EXIT_OK)
        return rc;
    for (int i = 0; p->consumer && i < rw_consumer_count(p->consumer); i++) {
        const struct rw_consumer_partition *c = rw_consumer_partition(p->consumer, i);
        if (rw_pipe_progress_set(&p->checkpoint.progress, c->partition, c->position))
            return rw_cli_fail(p->cli, RW_EXIT_FAILED, NULL, "%s has too many partitions", p->from);
    }
    rc = rw_pipe_store(p);
    if (rc != RW_EXIT_OK)
        return rc;
    if (p->group)
        return rw_pipe_group_commit(p, last);
    p->dirty = false;
    return RW_EXIT_OK;
}
