/*
 * Where a pipe's lines go. File: the file appender of the logging library, so rotation, compression
 * and logrotate work the same. What lies behind the place of the checkpoint was written by a pipe
 * that was killed before it could say so, and comes again: it is cut off at start, so that every
 * record is in the files once. Topic: an idempotent producer. Standard output: as it is.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include "base/crc32c.h"
#include "base/out_of_memory.h"
#include "base/units.h"
#include "batch/dead_letter.h"
#include "cli/omission.h"
#include "cli/pipe/pipe.h"
#include "logger/doubtful.h"
#include "logger/sink/find_rotated.h"
#include "os/os.h"
#include "os/ticks.h"

enum { CHUNK = 4 << 20, CHUNKS_A_FILE = 4, DLQ_HEADERS = 7, HEADERS_MAX = 1024 };
#define END_WAIT_NS 10000000000ll

/* ---- file ---- */

static int set_file_option(struct rw_pipe *p, const char *key, const char *value,
                           struct rw_err *err)
{
    return value ? p->file->ops->set(p->file, rw_str(key), rw_str(value), err) : RW_OK;
}

/* The appender's path knows %p. */
static int set_path(struct rw_pipe *p, const char *path, struct rw_err *err)
{
    char escaped[2 * RW_PIPE_PATH];
    size_t n = 0;
    for (; *path && n + 2 < sizeof(escaped); path++) {
        if (*path == '%')
            escaped[n++] = '%';
        escaped[n++] = *path;
    }
    escaped[n] = 0;
    return *path ? rw_err_set(err, RW_E_INVAL, "path: too long")
                 : set_file_option(p, "path", escaped, err);
}

static bool is_same(struct rw_os_append *f, const struct rw_pipe_progress *place)
{
    char tail[RW_PIPE_TAIL];
    size_t n;
    return rw_os_append_read(f, place->length - place->tail, tail, place->tail, &n) == RW_OK &&
           n == place->tail && rw_crc32c(0, tail, n) == place->tail_crc;
}

/* The file of the checkpoint, under the name that it has by now. RW_E_NOT_FOUND: it is gone, or
 * compressed. */
static int open_place(const char *path, const struct rw_pipe_progress *place,
                      struct rw_os_append *ret_file)
{
    struct rw_os_folder folder;
    char name[RW_OS_NAME];
    int rc = rw_os_append_open(path, 0, ret_file);
    if (rc && rc != RW_E_NOT_FOUND)
        return rc;
    if (!rc && ret_file->device == place->device && ret_file->inode == place->inode)
        return RW_OK;
    if (!rc)
        rw_os_append_close(ret_file);
    if (rw_os_folder_of(path, &folder, name))
        return RW_E_NOT_FOUND;
    rc = rw_lg_open_moved(&folder, place->device, place->inode, ret_file);
    rw_os_folder_close(&folder);
    return rc;
}

/* Takes away what an earlier pipe wrote behind its checkpoint. */
static int truncate_to_checkpoint(struct rw_pipe *p, const char *path)
{
    const struct rw_pipe_progress *place = &p->checkpoint.progress;
    struct rw_os_append f = {.fd = -1};
    uint64_t size = 0;
    if (!place->has_file)
        return RW_EXIT_OK;
    int rc = open_place(path, place, &f);
    if (!rc)
        rc = rw_os_append_size(&f, &size, NULL);
    if (!rc && size > place->length) {
        rc = is_same(&f, place) ? rw_os_append_cut(&f, place->length) : RW_E_INVAL;
        if (rc == RW_E_INVAL)
            rw_cli_note(
                p->cli,
                "%s is not the file that the checkpoint refers to; appending without truncating it",
                path);
        else if (!rc)
            rw_cli_note(p->cli,
                        "%llu bytes of %s were written after the last checkpoint, before the pipe "
                        "was killed: they will be written again",
                        (unsigned long long)(size - place->length), path);
        rc = rc == RW_E_INVAL ? RW_OK : rc;
    }
    rw_os_append_close(&f);
    if (rc && rc != RW_E_NOT_FOUND)
        return rw_cli_fail(p->cli, RW_EXIT_FAILED, NULL, "%s: %s", path, rw_code_text(rc));
    return RW_EXIT_OK;
}

/* NULL: it was not given, or is ignored. */
static const char *file_option(struct rw_pipe *p, const char *flag, const char *key, bool warns)
{
    struct rw_err why;
    const char *value = rw_cli_string(p->cli, flag, NULL);
    if (!value)
        return NULL;
    const enum rw_lg_doubt doubt =
        rw_lg_doubt_value(key, rw_str(value), rw_cli_has(p->cli, "rotate-count"), &why);
    if (warns && doubt >= RW_LG_WARNED)
        rw_cli_note(p->cli, "--%s%s", flag, why.text + strlen(key));
    return doubt == RW_LG_IGNORED ? NULL : value;
}

static int open_file(struct rw_pipe *p)
{
    static const char *const keys[][2] = {{"rotate-size", "rotate.size"},
                                          {"rotate-interval", "rotate.interval"},
                                          {"rotate-count", "rotate.count"},
                                          {"rotate-compress", "rotate.compress"},
                                          {"mode", "mode"},
                                          {"owner", "owner"}};
    struct rw_err err = {.text = ""};
    const char *path = rw_cli_string(p->cli, "to-file", NULL);
    int exit_code = truncate_to_checkpoint(p, path);
    if (exit_code != RW_EXIT_OK)
        return exit_code;
    p->file = rw_lg_sink_file();
    if (!p->file)
        return rw_cli_out_of_memory(p->cli);
    /* With a name, the sink ends an unfinished last line of the file before it appends. */
    p->file->ops->named(p->file, "rollway", "pipe");
    int rc = set_path(p, path, &err);
    if (!rc)
        rc = set_file_option(p, "sync", "always", &err);
    for (size_t i = 0; !rc && i < sizeof(keys) / sizeof(keys[0]); i++)
        rc = set_file_option(p, keys[i][1], file_option(p, keys[i][0], keys[i][1], true), &err);
    if (rc)
        return rw_cli_usage(p->cli, "%s", err.text);
    rc = p->file->ops->open(p->file, &err);
    return rc ? rw_cli_fail(p->cli, rw_cli_exit_of(rc), NULL, "%s: %s", path, err.text)
              : RW_EXIT_OK;
}

/* Says where the file ends now; the last bytes of what was written are its mark. */
static void note_place(struct rw_pipe *p, const struct rw_lg_mark *mark, const char *text, size_t n)
{
    uint32_t tail = n < RW_PIPE_TAIL ? (uint32_t)n : RW_PIPE_TAIL;
    struct rw_pipe_progress *place = &p->checkpoint.progress;
    place->has_file = true;
    place->device = mark->device;
    place->inode = mark->inode;
    place->length = mark->offset + n;
    place->tail = tail;
    place->tail_crc = rw_crc32c(0, text + n - tail, tail);
}

/* A file that the checkpoint does not know yet (the first, or after a rotation; or one that was
 * cut): where it begins is noted before anything is written to it. */
static int begin_file(struct rw_pipe *p, const struct rw_lg_mark *mark)
{
    const struct rw_pipe_progress *place = &p->checkpoint.progress;
    if (place->has_file && place->device == mark->device && place->inode == mark->inode &&
        place->length <= mark->offset)
        return RW_EXIT_OK;
    note_place(p, mark, "", 0);
    return rw_pipe_store(p);
}

/* A piece of a chunk that did not fit is taken back: a chunk is there as a whole, or comes again as
 * a whole. */
static void undo_partial_write(struct rw_pipe *p, const char *path, const struct rw_lg_mark *mark)
{
    struct rw_os_append f;
    if (rw_os_append_open(path, 0, &f))
        return; /* it went with its file */
    int rc = f.device == mark->device && f.inode == mark->inode ? rw_os_append_cut(&f, mark->offset)
                                                                : RW_OK;
    if (rc)
        rw_cli_note(p->cli, "%s: cannot remove a partial write: %s", path, rw_code_text(rc));
    rw_os_append_close(&f);
}

/* Until it is written: a disk that is full may have room again. RW_EXIT_INTERRUPTED: it was not. */
static int write_file(struct rw_pipe *p)
{
    const char *path = rw_cli_string(p->cli, "to-file", "");
    bool told = false;
    while (p->pending.n > 0) {
        struct rw_lg_mark mark = {.device = 0};
        struct rw_lg_chunk chunk = {
            .p = (const char *)p->pending.p, .n = p->pending.n, .lines = p->pending_lines};
        size_t n = 0;
        bool marked = p->file->ops->mark(p->file, chunk.n, &mark);
        int exit_code = marked ? begin_file(p, &mark) : RW_EXIT_OK;
        if (exit_code != RW_EXIT_OK)
            return exit_code;
        int rc = p->file->ops->write(p->file, &chunk, &n);
        if (rc == RW_E_FENCED) { /* it was moved meanwhile: the rest goes into the new one */
            rw_buf_consume(&p->pending, n);
            continue;
        }
        if (!rc) {
            if (marked)
                note_place(p, &mark, chunk.p, chunk.n);
            rw_buf_clear(&p->pending);
            p->written += (int64_t)p->pending_lines;
            break;
        }
        if (marked && n > 0)
            undo_partial_write(p, path, &mark);
        if (!told)
            rw_cli_note(p->cli, "%s: %s; trying again", path, rw_code_text(rc));
        told = true;
        if (rw_cli_interrupted())
            return p->consumer ? rw_cli_fail(p->cli, RW_EXIT_INTERRUPTED, NULL,
                                             "some records could not be written; the next start "
                                             "resumes after those that were")
                               : rw_cli_fail(p->cli, RW_EXIT_INTERRUPTED, NULL,
                                             "%zu lines of standard input could not be written",
                                             p->pending_lines);
        nanosleep(&(struct timespec){.tv_nsec = 200000000}, NULL);
    }
    if (told)
        rw_cli_note(p->cli, "writing to %s has resumed", path);
    p->pending_lines = 0;
    return RW_EXIT_OK;
}

static int flush_file(struct rw_pipe *p)
{
    int exit_code = write_file(p);
    if (exit_code != RW_EXIT_OK)
        return exit_code;
    int rc = p->file->ops->sync(p->file, true);
    /* What a failed sync has lost can not be told: the next start writes it again from the
     * checkpoint on. */
    return rc ? rw_cli_fail(p->cli, RW_EXIT_FAILED,
                            p->consumer ? "the next start resumes from the last checkpoint" : NULL,
                            "%s could not be synced: %s", rw_cli_string(p->cli, "to-file", ""),
                            rw_code_text(rc))
              : RW_EXIT_OK;
}

/* ---- topics ---- */

static void delivered(void *arg, const struct rw_delivery *d)
{
    struct rw_pipe *p = arg;
    if (d->code && !rw_pipe_keep_refused(p, d) && !p->failure.text[0])
        p->failure = *d->err;
}

static int open_producer(struct rw_pipe *p)
{
    struct rw_producer_options o;
    struct rw_topic *t;
    const char *codec = rw_cli_string(p->cli, "compression", "none");
    rw_producer_options_init(&o);
    if (!rw_codec_parse(codec, &o.codec))
        return rw_cli_usage(p->cli, "unknown compression \"%s\": none, gzip, snappy, lz4, zstd",
                            codec);
    o.delivered = delivered;
    o.arg = p;
    o.batch_bytes = 256 * 1024;
    o.delivery_timeout_us = INT64_MAX / 4; /* a broker that is away is waited for */
    int exit_code = rw_cli_client_init(&p->target, p->cli, 0);
    if (exit_code != RW_EXIT_OK)
        return exit_code;
    rw_assert_allocated(rw_producer_new(p->target.cluster, &o, &p->producer));
    for (int i = 0; i < 2; i++) {
        const char *name = i ? p->dlq : p->topic;
        int rc =
            name ? rw_cluster_get_topic(p->target.cluster, name, true, &t, &p->target.err) : RW_OK;
        if (rc)
            return rw_cli_client_fail(&p->target, rc);
        if (name && i == 0)
            p->target_partitions = t->n_partitions;
    }
    return RW_EXIT_OK;
}

static int send_record(struct rw_pipe *p, const char *topic, int32_t partition,
                       const struct rw_record *r, const struct rw_record_header *headers, size_t n)
{
    int rc = rw_producer_send(p->producer, topic, partition, r, headers, n, &p->target.err);
    if (rc)
        return rw_cli_client_fail(&p->target, rc);
    p->dirty = true;
    return RW_EXIT_OK;
}

/* The headers of a record, with room for `more`. */
static size_t headers_of(struct rw_pipe *p, const struct rw_pipe_item *r,
                         struct rw_record_header out[HEADERS_MAX], size_t more)
{
    struct rw_slice rest = r->record->headers;
    size_t n = 0;
    while (n + more < HEADERS_MAX && rw_record_next_header(&rest, &out[n]) == 1)
        n++;
    if (rest.n > 0)
        rw_cli_omit(p->cli, NULL,
                    "%s, partition %d, offset %lld: only the first %zu headers are copied",
                    r->topic, r->partition, (long long)r->record->offset, n);
    return n;
}

/* The line's own field comes before a header. */
static struct rw_str key_of(struct rw_pipe *p)
{
    const struct rw_str name = rw_str(p->key_field);
    struct rw_line_value v;
    return rw_line_record_get(&p->fields, name, &v)
               ? v.text
               : rw_pipe_operand(&p->subject, RW_PIPE_TEXT, name, false);
}

static int put_topic(struct rw_pipe *p, const struct rw_pipe_item *r, struct rw_slice value)
{
    struct rw_record_header headers[HEADERS_MAX];
    struct rw_record out = *r->record;
    int32_t partition = RW_PARTITION_AUTO;
    out.value = value;
    const struct rw_str key = p->key_field ? key_of(p) : RW_STR_NULL;
    if (key.p)
        out.key = rw_slice(key.p, (size_t)key.n);
    /* The order of a partition is kept by keeping what was together together. */
    if (r->partition >= 0 && !p->by_key && !p->key_field)
        partition = r->partition % p->target_partitions;
    size_t n = headers_of(p, r, headers, 1);
    if (r->partition >= 0)
        p->renewed += rw_renewal_apply(&p->renewal, p->cli, p->topic, &out, headers, &n);
    int rc = rw_producer_send(p->producer, p->topic, partition, &out, headers, n, &p->target.err);
    if (rc == RW_E_TOO_BIG && p->on_error == RW_PIPE_DLQ)
        return rw_pipe_put_dead_letter(p, r, "too_large", "the record is too large for the topic");
    if (rc)
        return rw_cli_client_fail(&p->target, rc);
    p->written++;
    return RW_EXIT_OK;
}

int rw_pipe_put_alone(struct rw_pipe *p, const struct rw_pipe_item *r)
{
    struct rw_record_header headers[HEADERS_MAX];
    int exit_code =
        send_record(p, r->topic, r->partition, r->record, headers, headers_of(p, r, headers, 0));
    if (exit_code != RW_EXIT_OK)
        return exit_code;
    p->written++;
    int rc = rw_producer_flush(p->producer, &p->target.err);
    return rc ? rw_cli_client_fail(&p->target, rc) : RW_EXIT_OK;
}

int rw_pipe_put_dead_letter(struct rw_pipe *p, const struct rw_pipe_item *r, const char *code,
                            const char *reason)
{
    struct rw_record_header headers[HEADERS_MAX];
    char partition[16], offset[24], time[24], timestamp[24];
    struct rw_record letter = *r->record;
    letter.timestamp = rw_wall_ms(rw_os_env()->clock);
    size_t n = r->partition >= 0 ? headers_of(p, r, headers, DLQ_HEADERS) : 0;
    snprintf(partition, sizeof(partition), "%d", r->partition);
    snprintf(offset, sizeof(offset), "%lld", (long long)r->record->offset);
    snprintf(time, sizeof(time), "%lld", (long long)letter.timestamp);
    snprintf(timestamp, sizeof(timestamp), "%lld", (long long)r->record->timestamp);
    const char *const more[DLQ_HEADERS][2] = {
        {RW_DLQ_REASON, reason},       {RW_DLQ_CODE, code},     {RW_DLQ_TOPIC, r->topic},
        {RW_DLQ_PARTITION, partition}, {RW_DLQ_OFFSET, offset}, {RW_DLQ_TIME, time},
        {RW_DLQ_TIMESTAMP, timestamp}};
    for (int i = 0; i < DLQ_HEADERS; i++)
        if (r->record->offset >= 0 ||
            strcmp(more[i][0], RW_DLQ_OFFSET) != 0) /* it never got there */
            headers[n++] = (struct rw_record_header){rw_str(more[i][0]),
                                                     rw_slice(more[i][1], strlen(more[i][1]))};
    int rc = send_record(p, p->dlq, RW_PARTITION_AUTO, &letter, headers, n);
    p->dead += rc == RW_EXIT_OK;
    return rc;
}

static int flush_topic(struct rw_pipe *p)
{
    int exit_code = RW_EXIT_OK;
    do {
        int rc = rw_producer_flush(p->producer, &p->target.err);
        if (rc)
            return rw_cli_client_fail(&p->target, rc);
        if (p->failure.text[0]) {
            p->target.err = p->failure;
            return rw_cli_client_fail(&p->target, RW_E_BROKER);
        }
        if (p->refused)
            exit_code = rw_pipe_handle_refused(p);
        else
            return RW_EXIT_OK;
    } while (exit_code == RW_EXIT_OK);
    return exit_code;
}

/* ---- all of them ---- */

int rw_pipe_output_open(struct rw_pipe *p)
{
    int rc = p->to == RW_PIPE_TO_FILE ? open_file(p) : RW_EXIT_OK;
    int64_t size = 0;
    /* Files are rotated between chunks only; each chunk is synced. */
    const char *given = file_option(p, "rotate-size", "rotate.size", false);
    (void)rw_units_parse_bytes(rw_str(given ? given : "0"), &size);
    p->pending_max =
        size > 0 && size / CHUNKS_A_FILE < CHUNK ? (size_t)(size / CHUNKS_A_FILE) + 1 : CHUNK;
    if (rc == RW_EXIT_OK && (p->topic || p->dlq))
        rc = open_producer(p);
    return rc;
}

void rw_pipe_output_close(struct rw_pipe *p)
{
    if (p->file)
        p->file->ops->before_end(p->file, rw_os_mono_ns() + END_WAIT_NS);
    if (p->file && !rw_cli_interrupted())
        p->file->ops->finish(p->file);
    if (p->file)
        p->file->ops->free(p->file);
    rw_producer_free(p->producer);
    rw_pipe_forget_refused(p);
    rw_cli_client_deinit(&p->target);
}

int rw_pipe_put(struct rw_pipe *p, const struct rw_pipe_item *r, struct rw_slice value)
{
    if (p->to == RW_PIPE_TO_TOPIC)
        return put_topic(p, r, value);
    struct rw_buf *out = p->to == RW_PIPE_TO_FILE ? &p->pending : rw_cli_out(p->cli);
    if (value.n)
        rw_buf_add(out, value.p, value.n);
    rw_buf_add_u8(out, '\n');
    if (p->to == RW_PIPE_TO_FILE)
        p->pending_lines++; /* written when they are */
    else
        p->written++;
    if (p->to == RW_PIPE_TO_STDOUT)
        return out->n < CHUNK || rw_cli_flush(p->cli) == RW_OK ? RW_EXIT_OK : RW_EXIT_FAILED;
    return RW_EXIT_OK;
}

int rw_pipe_output_flush(struct rw_pipe *p)
{
    int rc = RW_EXIT_OK;
    if (p->to == RW_PIPE_TO_FILE)
        rc = flush_file(p);
    if (p->to == RW_PIPE_TO_STDOUT && rw_cli_flush(p->cli) != RW_OK)
        rc = RW_EXIT_FAILED;
    return rc == RW_EXIT_OK && p->producer ? flush_topic(p) : rc;
}

void rw_pipe_output_tick(struct rw_pipe *p)
{
    if (p->file)
        p->file->ops->tick(p->file, rw_os_wall_ns() / 1000000);
}
