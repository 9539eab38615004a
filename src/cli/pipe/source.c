/* Where a pipe's records come from: the partitions of a topic, or the lines of standard input. */
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>
#include "base/mem.h"
#include "cli/omission.h"
#include "cli/pipe/pipe.h"
#include "base/encoding.h"
#include "base/out_of_memory.h"
#include "line/array.h"

#define WAIT_US      200000
#define NEW_EVERY_US 5000000
#define READ_SIZE    (256 * 1024)
#define CR_LOOK      (64 * 1024)
#define LINE_MAX     (64u << 20)

/* ---- a topic ---- */

/* Where to begin in partitions [from, n). work: room for 3 * n. The end is where open transactions
 * begin: what is behind it can not be read yet. */
static int assign(struct rw_pipe *p, struct rw_topic *t, int from, int64_t *work)
{
    int n = t->n_partitions - from, rc;
    int64_t *starts = work, *ends = work + n, *all_ends = work + 2 * n;
    int32_t *partitions = rw_alloc_array((size_t)n + 1, sizeof(*partitions));
    p->ends = rw_realloc_array(p->ends, (size_t)t->n_partitions + 1, sizeof(*p->ends));
    for (int i = 0; i < n; i++)
        partitions[i] = from + i;
    rc = rw_list_offsets(p->source.cluster, t, partitions, n, RW_OFFSET_EARLIEST, false, starts,
                         &p->source.err);
    /* Before `ends`, or records appended in between would look like an open transaction. */
    if (!rc)
        rc = rw_list_offsets(p->source.cluster, t, partitions, n, RW_OFFSET_LATEST, false, all_ends,
                             &p->source.err);
    if (!rc)
        rc = rw_list_offsets(p->source.cluster, t, partitions, n, RW_OFFSET_LATEST, true, ends,
                             &p->source.err);
    for (int i = 0; i < n && !rc; i++) {
        int64_t at = rw_pipe_progress_get(&p->checkpoint.progress, from + i);
        /* A partition that was made while the pipe ran is read from its start. */
        int64_t begin = at >= 0 ? at : p->from_end && from == 0 ? ends[i] : starts[i];
        if (at > all_ends[i]) {
            rc = rw_client_fail(&p->source.err, RW_E_RANGE,
                                "%s, partition %d ends at %lld, before the checkpoint's %lld: was "
                                "the topic recreated? Remove the checkpoint to start over",
                                p->from, from + i, (long long)all_ends[i], (long long)at);
            break;
        }
        if (begin < starts[i]) {
            rw_cli_omit_deleted(p->cli, p->from, from + i, begin, starts[i]);
            p->deleted += starts[i] - begin;
            begin = starts[i];
        }
        if (p->exit_at_end && all_ends[i] > ends[i])
            rw_cli_note(
                p->cli,
                "%s, partition %d: an open transaction holds back the records from offset %lld",
                p->from, from + i, (long long)ends[i]);
        /* Also a run that reads nothing stores where it began, or the next run could not tell what
         * it has missed. */
        p->dirty |= begin != at;
        p->ends[from + i] = p->exit_at_end ? ends[i] : INT64_MAX;
        rc = rw_consumer_assign(p->consumer, t->name, from + i, begin, &p->source.err);
        if (!rc && p->ends[from + i] <= begin)
            rw_consumer_pause(p->consumer, from + i);
        else
            p->n_open++;
    }
    rw_free(partitions);
    return rc;
}

static int assign_all(struct rw_pipe *p, struct rw_topic *t)
{
    int from = rw_consumer_count(p->consumer), n = t->n_partitions - from;
    if (n <= 0)
        return RW_OK;
    int64_t *work = rw_alloc_array((size_t)n * 3, sizeof(*work));
    int rc = assign(p, t, from, work);
    rw_free(work);
    return rc;
}

/* Offsets of a topic that was deleted and made again say nothing. */
static int check_topic(struct rw_pipe *p, const struct rw_topic *t)
{
    struct rw_pipe_progress *known = &p->checkpoint.progress;
    char id[RW_UUID_TEXT_SIZE];
    if (rw_uuid_is_zero(t->id) || rw_uuid_eq(t->id, p->topic_id))
        return RW_OK;
    rw_uuid_format(t->id, id);
    if (strcmp(known->topic_id, "-") != 0 && strcmp(known->topic_id, id) != 0)
        return !p->checkpoint.path[0]
                   ? rw_client_fail(&p->source.err, RW_E_RANGE,
                                    "%s was deleted and created again while the pipe ran", p->from)
                   : rw_client_fail(
                         &p->source.err, RW_E_RANGE,
                         "%s is not the topic that the checkpoint %s refers to: it was deleted and "
                         "created again, or this is another cluster (use a separate --checkpoint "
                         "FILE for each). Remove the checkpoint to start over",
                         p->from, p->checkpoint.path);
    memcpy(known->topic_id, id, sizeof(id));
    p->topic_id = t->id;
    return RW_OK;
}

/* An offset that is not there. When the topic is another one by now, that is what has to be
 * told. */
static int out_of_range(struct rw_pipe *p)
{
    struct rw_client_err err;
    if (rw_cluster_refresh(p->source.cluster, &p->from, 1, false, &err) != RW_OK)
        return RW_E_RANGE;
    struct rw_topic *t = rw_cluster_topic(p->source.cluster, p->from);
    int rc = t ? check_topic(p, t) : RW_OK;
    return rc ? rc : RW_E_RANGE;
}

/* Partitions that are new since. A broker that does not answer is asked again later. */
static int look_for_new(struct rw_pipe *p)
{
    struct rw_client_err err;
    if (rw_cluster_refresh(p->source.cluster, &p->from, 1, false, &err) != RW_OK)
        return RW_OK;
    struct rw_topic *t = rw_cluster_topic(p->source.cluster, p->from);
    int rc = t ? check_topic(p, t) : RW_OK;
    return !rc && t && t->n_partitions > rw_consumer_count(p->consumer) ? assign_all(p, t) : rc;
}

static void check_end(struct rw_pipe *p, int i)
{
    const struct rw_consumer_partition *c = rw_consumer_partition(p->consumer, i);
    if (c->paused || c->position < p->ends[i])
        return;
    rw_consumer_pause(p->consumer, i);
    p->n_open--;
}

static int take_item(struct rw_pipe *p, const struct rw_pipe_item *r)
{
    p->read++;
    p->read_bytes += (int64_t)r->record->value.n;
    return p->import ? rw_pipe_import_line(p, r) : rw_pipe_process(p, r);
}

/* One record, or the time without one. Exit code; *ret_rc is what the client said. */
static int consume_record(struct rw_pipe *p, int *ret_rc)
{
    struct rw_consumed c;
    *ret_rc = rw_consumer_next(p->consumer, rw_consumer_has_buffered(p->consumer) ? 0 : WAIT_US, &c,
                               &p->source.err);
    if (*ret_rc == RW_E_RANGE)
        *ret_rc = out_of_range(p);
    if (*ret_rc < 0)
        return RW_EXIT_OK;
    if (*ret_rc == 0) {
        for (int i = 0; i < rw_consumer_count(p->consumer); i++)
            check_end(p, i);
        rw_pipe_output_tick(p);
        if (p->producer && rw_producer_poll(p->producer, 0, &p->target.err) != RW_OK)
            return rw_cli_client_fail(&p->target, RW_E_BROKER);
        return RW_EXIT_OK;
    }
    /* Whose records these are: fetches name the topic by its id, and the client learns a new one by
     * itself. */
    struct rw_topic *t = rw_cluster_topic(p->source.cluster, p->from);
    if (t && (*ret_rc = check_topic(p, t)) < 0)
        return RW_EXIT_OK;
    *ret_rc = 1;
    struct rw_pipe_item r = {
        .topic = p->from, .partition = c.partition->partition, .record = &c.record};
    int rc = c.record.offset < p->ends[c.i] ? take_item(p, &r) : RW_EXIT_OK;
    check_end(p, c.i);
    return rc;
}

static int follow(struct rw_pipe *p)
{
    int64_t new_us = rw_progress_now() + NEW_EVERY_US;
    int rc = RW_OK, exit_code = RW_EXIT_OK;
    while (exit_code == RW_EXIT_OK && rc >= 0 && p->n_open > 0 && !rw_cli_interrupted()) {
        exit_code = consume_record(p, &rc);
        if (exit_code == RW_EXIT_OK && rc >= 0 && rw_pipe_commit_due(p, rc == 0))
            exit_code = rw_pipe_commit(p, false);
        if (exit_code == RW_EXIT_OK && rc >= 0 && !p->exit_at_end && rw_progress_now() >= new_us) {
            rc = look_for_new(p);
            new_us = rw_progress_now() + NEW_EVERY_US;
        }
    }
    /* What was read is written, also after a signal. */
    p->target.dialer.canceled = NULL;
    p->groups.dialer.canceled = NULL;
    struct rw_client_err first = p->source.err;
    int last = exit_code == RW_EXIT_OK ? rw_pipe_commit(p, true) : exit_code;
    if (last != RW_EXIT_OK)
        return last;
    p->source.err = first;
    if (rw_cli_interrupted())
        return RW_EXIT_INTERRUPTED;
    return rc < 0 ? rw_cli_client_fail(&p->source, rc) : RW_EXIT_OK;
}

int rw_pipe_read_topic(struct rw_pipe *p)
{
    struct rw_consumer_options o;
    struct rw_topic *t;
    int exit_code = rw_cli_client_init(&p->source, p->cli, 0);
    if (exit_code != RW_EXIT_OK)
        return exit_code;
    rw_consumer_options_init(&o);
    o.read_committed = true;
    rw_assert_allocated(rw_consumer_new(p->source.cluster, &o, &p->consumer));
    int rc = rw_cluster_get_topic(p->source.cluster, p->from, false, &t, &p->source.err);
    if (!rc)
        rc = check_topic(p, t);
    if (!rc && p->topic) {
        rw_renewal_init(&p->renewal, p->target.cluster, p->topic);
        rw_renewal_set_source(&p->renewal, p->source.cluster, p->from);
    }
    if (!rc && p->group) {
        exit_code = rw_cli_client_init(&p->groups, p->cli, 0);
        if (exit_code == RW_EXIT_OK)
            exit_code = rw_pipe_group_ask(p, t);
        if (exit_code != RW_EXIT_OK)
            return exit_code;
    }
    if (!rc)
        rc = assign_all(p, t);
    return rc ? rw_cli_client_fail(&p->source, rc) : follow(p);
}

/* ---- standard input ---- */

static int take_line(struct rw_pipe *p, const uint8_t *line, size_t n)
{
    struct rw_record record = {.timestamp = RW_TIMESTAMP_NOW,
                               .offset = p->read,
                               .value = rw_slice(n ? line : (const uint8_t *)"", n)};
    struct rw_pipe_item r = {.topic = "-", .partition = -1, .record = &record};
    return take_item(p, &r);
}

/* A line that begins at `at` and has, or will have, more than there is room for. */
static int pass_over(struct rw_pipe *p, const struct rw_buf *in, size_t *at, bool begins)
{
    const uint8_t *end = memchr(in->p + *at, '\n', in->n - *at);
    *at = end ? (size_t)(end - in->p) + 1 : in->n;
    p->beyond = !end;
    return begins ? rw_pipe_too_long(p, LINE_MAX) : RW_EXIT_OK;
}

/* Whether the input goes on with a frame. The automatic parser decides by its beginning. */
static enum rw_line_frame next_frame(struct rw_pipe *p, struct rw_slice rest,
                                     struct rw_slice *ret_message, size_t *ret_used)
{
    bool may = p->parser == RW_LINE_SYSLOG ||
               (p->parses && p->parser == RW_LINE_AUTO && (p->framed || p->read == 0));
    enum rw_line_frame frame = may ? rw_line_frame(rest, ret_message, ret_used) : RW_LINE_NO_FRAME;
    p->framed |= frame == RW_LINE_FRAME;
    return frame;
}

/* The same for an element of a JSON array at `rest`, which is made one line. */
static enum rw_line_frame next_element(struct rw_pipe *p, uint8_t *rest, size_t n, bool all,
                                       struct rw_slice *ret_line, size_t *ret_used)
{
    if (!p->parses || p->parser != RW_LINE_AUTO || (p->read > 0 && !p->arrays))
        return RW_LINE_NO_FRAME;
    enum rw_line_frame frame =
        rw_line_array_element(rw_slice(rest, n), all, &p->in_array, ret_line, ret_used);
    if (frame == RW_LINE_NO_FRAME && p->import && !p->in_array)
        frame = rw_line_indented_object(rw_slice(rest, n), all, ret_line, ret_used);
    if (frame == RW_LINE_FRAME)
        ret_line->n = rw_line_join_lines(rest + (ret_line->p - rest), ret_line->n);
    if (frame != RW_LINE_FRAME_INCOMPLETE) /* an empty array or object stays a line */
        p->arrays = frame == RW_LINE_FRAME ||
                    (n >= 2 && (!memcmp(rest, "[]", 2) ||
                                (p->arrays && !p->in_array && !memcmp(rest, "{}", 2))));
    return frame;
}

/* A CR alone ends lines only in input that begins without any LF: elsewhere it is a progress bar's.
 */
static void translate_line_ends(struct rw_pipe *p, struct rw_buf *in, bool all)
{
    size_t n = in->n < CR_LOOK ? in->n : CR_LOOK;
    struct rw_slice message;
    size_t used;
    if (p->parses && p->parser == RW_LINE_AUTO && p->read == 0 && n > 1 && (all || n == CR_LOOK))
        p->cr_ends_lines |= !memchr(in->p, '\n', n) && memchr(in->p, '\r', n - 1) &&
                            rw_line_frame(rw_slice(in->p, n), &message, &used) == RW_LINE_NO_FRAME;
    for (size_t i = 0; p->cr_ends_lines && i < in->n; i++)
        if (in->p[i] == '\n')
            p->cr_ends_lines = false;
        else if (in->p[i] == '\r' && (i + 1 < in->n ? in->p[i + 1] != '\n' : all))
            in->p[i] = '\n';
}

/* All whole lines of `in`; what remains is moved to its start. */
static int take_lines(struct rw_pipe *p, struct rw_buf *in, bool all)
{
    size_t at = 0;
    int rc = p->beyond ? pass_over(p, in, &at, false) : RW_EXIT_OK;
    rw_pipe_import_show(p, rw_slice(in->p, in->n));
    while (rc == RW_EXIT_OK && at < in->n) {
        struct rw_slice line = rw_slice(in->p + at, in->n - at);
        size_t used = 0;
        enum rw_line_frame frame = next_frame(p, line, &line, &used);
        if (frame == RW_LINE_NO_FRAME)
            frame = next_element(p, in->p + at, line.n, all, &line, &used);
        bool complete = frame == RW_LINE_FRAME;
        if (!complete) {
            const uint8_t *end = memchr(line.p, '\n', line.n);
            line.n = end ? (size_t)(end - line.p) : line.n;
            used = line.n + (end != NULL);
            complete = end && frame == RW_LINE_NO_FRAME;
        }
        if (line.n > LINE_MAX) {
            rc = pass_over(p, in, &at, true);
            continue;
        }
        if (!complete && !all)
            break;
        rc = take_line(p, line.p, line.n);
        at += used;
        if (rc == RW_EXIT_OK && rw_pipe_commit_due(p, false))
            rc = rw_pipe_commit(p, false);
    }
    rw_pipe_import_show(p, (struct rw_slice){0});
    rw_buf_consume(in, at);
    return rc;
}

/* > 0: bytes; 0: the end, or *ret_errno says why there is no more; < 0: nothing for now. */
static ssize_t read_some(struct rw_buf *in, int *ret_errno)
{
    struct pollfd fd = {.fd = STDIN_FILENO, .events = POLLIN};
    if (poll(&fd, 1, WAIT_US / 1000) <= 0)
        return -1;
    uint8_t *room = rw_buf_extend(in, READ_SIZE);
    ssize_t n = read(STDIN_FILENO, room, READ_SIZE);
    if (n < 0 && errno != EAGAIN && errno != EINTR) {
        *ret_errno = errno;
        n = 0;
    }
    in->n -= (size_t)(READ_SIZE - (n > 0 ? n : 0));
    return n;
}

/* Standard input, of which UTF-16 becomes UTF-8 first. */
struct input {
    enum rw_encoding encoding;
    struct rw_buf raw, text; /* raw: as it came, of UTF-16 and until it is known what it is */
};

static int decode(struct rw_pipe *p, struct input *in, bool end)
{
    struct rw_slice raw = rw_slice(in->raw.p, in->raw.n);
    if (in->encoding == RW_ENCODING_UNKNOWN)
        in->encoding = rw_encoding_of(raw, end);
    /* Without its mark only for who wants text: names with NULs between them look the same. */
    if (in->encoding > RW_ENCODING_BYTES && !p->parses && raw.n > 0 && raw.p[0] < 0xfe)
        in->encoding = RW_ENCODING_BYTES;
    if (in->encoding == RW_ENCODING_BYTES) {
        struct rw_buf empty = in->text;
        in->text = in->raw;
        in->raw = empty;
    } else if (in->encoding == RW_ENCODING_UTF32) {
        return rw_cli_fail(p->cli, RW_EXIT_FAILED, "convert it with iconv -f UTF-32 -t UTF-8",
                           "standard input is encoded in UTF-32");
    } else if (in->encoding != RW_ENCODING_UNKNOWN) {
        rw_buf_consume(&in->raw, rw_utf16_to_utf8(in->encoding, raw, end, &in->text));
    }
    return RW_EXIT_OK;
}

static int take_input(struct rw_pipe *p, struct input *in, bool end)
{
    int rc = in->encoding == RW_ENCODING_BYTES ? RW_EXIT_OK : decode(p, in, end);
    translate_line_ends(p, &in->text, end);
    return rc == RW_EXIT_OK ? take_lines(p, &in->text, end) : rc;
}

/* Pieces that wait for their rest were read before a bad line, so they are written then too. */
static int write_the_rest(struct rw_pipe *p, int exit_code)
{
    if (exit_code != RW_EXIT_OK && !p->met_bad_line)
        return exit_code;
    int last = rw_pipe_import_end(p);
    if (last == RW_EXIT_OK)
        last = rw_pipe_commit(p, true);
    return exit_code != RW_EXIT_OK ? exit_code : last;
}

int rw_pipe_read_stdin(struct rw_pipe *p)
{
    struct input in = {.encoding = RW_ENCODING_UNKNOWN};
    int rc = RW_EXIT_OK, failure = 0;
    ssize_t n = 1;
    rw_buf_init(&in.raw);
    rw_buf_init(&in.text);
    while (rc == RW_EXIT_OK && n != 0 && !rw_cli_interrupted()) {
        const int64_t before_us = rw_progress_now();
        n = read_some(in.encoding == RW_ENCODING_BYTES ? &in.text : &in.raw, &failure);
        rc = rw_pipe_import_waited(p, rw_progress_now() - before_us);
        if (rc == RW_EXIT_OK && n > 0)
            rc = take_input(p, &in, false);
        if (rc == RW_EXIT_OK && n < 0) {
            rw_pipe_output_tick(p);
            if (p->producer && rw_producer_poll(p->producer, 0, &p->target.err) != RW_OK)
                rc = rw_cli_client_fail(&p->target, RW_E_BROKER);
        }
        if (rc == RW_EXIT_OK && rw_pipe_commit_due(p, n < 0))
            rc = rw_pipe_commit(p, false);
    }
    p->target.dialer.canceled = NULL;
    if (rc == RW_EXIT_OK)
        rc = take_input(p, &in, true);
    rc = write_the_rest(p, rc);
    rw_buf_deinit(&in.raw);
    rw_buf_deinit(&in.text);
    if (rc == RW_EXIT_OK && failure)
        return rw_cli_fail(p->cli, RW_EXIT_FAILED, NULL, "standard input cannot be read: %s",
                           strerror(failure));
    return rc == RW_EXIT_OK && rw_cli_interrupted() ? RW_EXIT_INTERRUPTED : rc;
}
