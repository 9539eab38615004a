/* rollway log dump: what is in the files of a log, byte for byte. */
#include "cli/commands.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "base/bytes.h"
#include "base/assert.h"
#include "cli/log/common.h"
#include "cli/log/journal_check.h"
#include "cli/log/objects.h"
#include "cli/record/record_json.h"
#include "log/format/checkpoint.h"
#include "log/format/index.h"
#include "log/format/producers.h"
#include "log/segment/scan.h"
#include "os/os.h"

struct dump {
    struct rw_cli *cli;
    struct rw_buf *out;
    const char *path;
    bool json, records;
    int bad; /* exit code so far */
};

static int damaged(struct dump *d, uint64_t at, const char *why)
{
    d->bad = RW_EXIT_UNHEALTHY;
    return rw_cli_fail(d->cli, RW_EXIT_UNHEALTHY, NULL, "%s: position %" PRIu64 ": %s", d->path, at,
                       why);
}

/* ---- .log ---- */

static void batch_text(struct dump *d, const struct rw_batch *b, uint64_t at, bool crc_ok)
{
    rw_buf_printf(d->out,
                  "batch offsets %" PRId64 "-%" PRId64 " records %" PRId32 " position %" PRIu64
                  " size %zu epoch %" PRId32 " codec %s time %s %" PRId64 " producer %" PRId64
                  " %d sequence %" PRId32 "%s%s crc %08x %s\n",
                  b->base_offset, rw_batch_last_offset(b), b->records_count, at, rw_batch_size(b),
                  b->leader_epoch, rw_codec_name(rw_batch_codec(b)),
                  b->attributes & RW_ATTR_LOG_APPEND_TIME ? "append" : "create", b->max_timestamp,
                  b->producer_id, b->producer_epoch, b->base_sequence,
                  b->attributes & RW_ATTR_TRANSACTIONAL ? " transactional" : "",
                  rw_batch_is_control(b) ? " control" : "", b->crc, crc_ok ? "ok" : "WRONG");
}

static void batch_json(struct dump *d, const struct rw_batch *b, uint64_t at, bool crc_ok)
{
    struct rw_json j = rw_json_begin_object(d->out, 0);
    rw_json_cstr(&j, "type", "batch");
    rw_json_int(&j, "base_offset", b->base_offset);
    rw_json_int(&j, "last_offset", rw_batch_last_offset(b));
    rw_json_int(&j, "records", b->records_count);
    rw_json_int(&j, "position", (int64_t)at);
    rw_json_int(&j, "size", (int64_t)rw_batch_size(b));
    rw_json_int(&j, "leader_epoch", b->leader_epoch);
    rw_json_cstr(&j, "codec", rw_codec_name(rw_batch_codec(b)));
    rw_json_bool(&j, "log_append_time", (b->attributes & RW_ATTR_LOG_APPEND_TIME) != 0);
    rw_json_int(&j, "base_timestamp", b->base_timestamp);
    rw_json_int(&j, "max_timestamp", b->max_timestamp);
    rw_json_int(&j, "producer_id", b->producer_id);
    rw_json_int(&j, "producer_epoch", b->producer_epoch);
    rw_json_int(&j, "base_sequence", b->base_sequence);
    rw_json_bool(&j, "transactional", (b->attributes & RW_ATTR_TRANSACTIONAL) != 0);
    rw_json_bool(&j, "control", rw_batch_is_control(b));
    rw_json_int(&j, "crc", b->crc);
    rw_json_bool(&j, "crc_ok", crc_ok);
    rw_json_finish(&j);
}

static void bytes_text(struct rw_buf *out, struct rw_slice v)
{
    if (!v.p) {
        rw_buf_add_str(out, "null");
        return;
    }
    rw_buf_add_u8(out, '"');
    for (size_t i = 0; i < v.n; i++) {
        uint8_t c = v.p[i];
        if (c == '"' || c == '\\')
            rw_buf_printf(out, "\\%c", c);
        else if (c < 0x20 || c == 0x7f)
            rw_buf_printf(out, "\\x%02x", c);
        else
            rw_buf_add_u8(out, c);
    }
    rw_buf_add_u8(out, '"');
}

static void record_json(struct dump *d, const struct rw_record *r)
{
    struct rw_json j = rw_json_begin_object(d->out, 0);
    rw_json_cstr(&j, "type", "record");
    rw_json_int(&j, "offset", r->offset);
    rw_json_int(&j, "timestamp", r->timestamp);
    rw_contents_json(&j, r);
    rw_json_finish(&j);
}

static void record_text(struct dump *d, const struct rw_record *r)
{
    struct rw_record_header h;
    struct rw_slice left = r->headers;
    rw_buf_printf(d->out, "  record %" PRId64 " time %" PRId64 " key ", r->offset, r->timestamp);
    bytes_text(d->out, r->key);
    rw_buf_add_str(d->out, " value ");
    bytes_text(d->out, r->value);
    for (int32_t i = 0; i < r->headers_count && rw_record_next_header(&left, &h) == 1; i++) {
        rw_buf_printf(d->out, " header %.*s ", (int)h.key.n, h.key.p);
        bytes_text(d->out, h.value);
    }
    rw_buf_add_u8(d->out, '\n');
}

static int dump_records(struct dump *d, struct rw_records *records, struct rw_slice batch,
                        uint64_t at)
{
    struct rw_record r;
    int rc = rw_records_open(records, batch.p, batch.n);
    while (!rc && (rc = rw_records_next(records, &r)) == 1) {
        if (d->json)
            record_json(d, &r);
        else
            record_text(d, &r);
        rc = rw_cli_flush_if_full(d->cli);
    }
    return rc == RW_E_NOMEM ? rc : rc < 0 ? damaged(d, at, "the records can not be decoded") : 0;
}

static int dump_batch(struct dump *d, struct rw_records *records, struct rw_scan *scan)
{
    const uint8_t *body = NULL;
    int rc = rw_scan_check(scan, &body);
    if (rc && rc != RW_E_CORRUPT)
        return rc;
    if (d->json)
        batch_json(d, &scan->batch, scan->at, rc == RW_OK);
    else
        batch_text(d, &scan->batch, scan->at, rc == RW_OK);
    if (rc)
        d->bad = RW_EXIT_UNHEALTHY;
    else if (d->records && dump_records(d, records, rw_slice(body, rw_batch_size(&scan->batch)),
                                        scan->at) == RW_E_NOMEM)
        return RW_E_NOMEM;
    return rw_cli_flush_if_full(d->cli);
}

/* What a writer has put ahead of its appends is not damage. */
static void dump_zeros(struct dump *d, uint64_t at, uint64_t n)
{
    if (!d->json) {
        rw_buf_printf(d->out, "zeros position %" PRIu64 " size %" PRIu64 " up to the end\n", at, n);
        return;
    }
    struct rw_json j = rw_json_begin_object(d->out, 0);
    rw_json_cstr(&j, "type", "zeros");
    rw_json_int(&j, "position", (int64_t)at);
    rw_json_int(&j, "size", (int64_t)n);
    rw_json_finish(&j);
}

/* Damage is stepped over: 1 when there are batches behind it. */
static int dump_damage(struct dump *d, struct rw_scan *scan, uint64_t size)
{
    bool zeros;
    int rc = rw_scan_is_zero(scan->file, scan->next, size, &zeros);
    if (rc)
        return rc;
    if (zeros) {
        dump_zeros(d, scan->next, size - scan->next);
        return 0;
    }
    damaged(d, scan->next, "this is not a whole batch");
    return rw_scan_resync(scan);
}

static int dump_segment(struct dump *d, struct rw_file *f, uint64_t size)
{
    struct rw_scan scan;
    struct rw_records records = {0};
    rw_scan_init(&scan, f, 0, size, NULL, 1u << 20);
    int rc;
    while ((rc = rw_scan_next(&scan)) != 0 && !rw_cli_interrupted()) {
        if (rc == RW_E_CORRUPT || rc == RW_E_SHORT) {
            rc = dump_damage(d, &scan, size);
        } else if (rc == 1) {
            rc = dump_batch(d, &records, &scan);
            rc = rc ? rc : 1;
        }
        if (rc != 1)
            break;
    }
    rw_records_deinit(&records);
    rw_scan_deinit(&scan);
    return rc;
}

/* ---- indexes and snapshots ---- */

struct number {
    const char *name;
    int64_t value;
};

static void print_fields(struct dump *d, const struct number *fields, size_t n)
{
    struct rw_json j;
    if (d->json)
        j = rw_json_begin_object(d->out, 0);
    for (size_t i = 0; i < n; i++) {
        if (d->json)
            rw_json_int(&j, fields[i].name, fields[i].value);
        else
            rw_buf_printf(d->out, "%s%s %" PRId64, i ? " " : "", fields[i].name, fields[i].value);
    }
    if (d->json)
        rw_json_end(&j);
    rw_buf_add_u8(d->out, '\n');
}

static void offset_entry(struct dump *d, const uint8_t *p, int64_t base)
{
    struct rw_offset_entry e = rw_offset_entry_decode(p);
    print_fields(d, (struct number[]){{"offset", base + e.relative}, {"position", e.position}}, 2);
}

static void time_entry(struct dump *d, const uint8_t *p, int64_t base)
{
    struct rw_time_entry e = rw_time_entry_decode(p);
    print_fields(d, (struct number[]){{"timestamp", e.timestamp}, {"offset", base + e.relative}},
                 2);
}

/* An aborted transaction: int16 version, then these four (Kafka's TransactionIndex). */
static void txn_entry(struct dump *d, const uint8_t *p, int64_t base)
{
    const struct number fields[] = {{"producer_id", (int64_t)rw_load_be64(p + 2)},
                                    {"first_offset", (int64_t)rw_load_be64(p + 10)},
                                    {"last_offset", (int64_t)rw_load_be64(p + 18)},
                                    {"last_stable_offset", (int64_t)rw_load_be64(p + 26)}};
    (void)base;
    print_fields(d, fields, RW_COUNT(fields));
}

static void batch_entry(struct dump *d, const uint8_t *p, int64_t base)
{
    struct rw_entry e;
    (void)base;
    if (!rw_entry_decode(p, &e)) {
        print_fields(d, &(struct number){"invalid", 1}, 1);
        return;
    }
    const struct number closing[] = {{"next_segment", e.offset}, {"position", e.at}};
    const struct number fields[] = {
        {"offset", e.offset},   {"last_offset", rw_entry_end_offset(&e) - 1},
        {"position", e.at},     {"size", (int64_t)rw_entry_size(&e)},
        {"epoch", e.epoch},     {"crc", e.crc},
        {"synced", e.is_synced}};
    print_fields(d, e.length ? fields : closing, e.length ? RW_COUNT(fields) : RW_COUNT(closing));
}

static const struct index_kind {
    const char *suffix;
    size_t entry_size;
    void (*show)(struct dump *d, const uint8_t *p, int64_t base);
} index_kinds[] = {
    {RW_SUFFIX_INDEX, RW_OFFSET_ENTRY_SIZE, offset_entry},
    {RW_SUFFIX_TIMEINDEX, RW_TIME_ENTRY_SIZE, time_entry},
    {RW_SUFFIX_TXNINDEX, 34, txn_entry},
    {RW_SUFFIX_BATCHINDEX, RW_ENTRY_BYTES, batch_entry},
};

/* Apache Kafka makes an index file as large as it may become, and cuts it off when it is done with
 * it: until then there are zeros behind the entries. */
static int dump_index(struct dump *d, struct rw_slice v, int64_t base,
                      const struct index_kind *kind)
{
    const size_t size = kind->entry_size;
    size_t used = v.n, at = 0;
    while (used > 0 && v.p[used - 1] == 0)
        used--;
    if (v.n == size) /* the only entry may be of time 0 and offset 0 */
        used = size;
    for (; at < used && at + size <= v.n; at += size) {
        kind->show(d, v.p + at, base);
        int rc = rw_cli_flush_if_full(d->cli);
        if (rc)
            return rc;
    }
    if (at < used)
        damaged(d, at, "the file ends inside of an entry");
    else if (at < v.n)
        dump_zeros(d, at, v.n - at);
    return RW_OK;
}

static int dump_snapshot(struct dump *d, struct rw_slice v)
{
    struct rw_producers ps;
    rw_producers_init(&ps);
    int rc = rw_producers_snapshot_decode(&ps, v);
    for (size_t i = 0; i < ps.cap && !rc; i++) {
        const struct rw_producer *p = ps.slots[i];
        if (!p)
            continue;
        const struct rw_producer_batch *b = &p->batches[0];
        struct rw_json j = rw_json_begin_object(d->out, 0);
        rw_json_int(&j, "producer_id", p->id);
        rw_json_int(&j, "producer_epoch", p->epoch);
        rw_json_int(&j, "last_sequence", p->batches_n ? b->last_sequence : -1);
        rw_json_int(&j, "last_offset", p->batches_n ? b->last_offset : -1);
        rw_json_int(&j, "offset_delta", p->batches_n ? b->offset_delta : 0);
        rw_json_int(&j, "timestamp", p->last_seen_ms);
        rw_json_int(&j, "coordinator_epoch", p->coordinator_epoch);
        rw_json_int(&j, "current_txn_first_offset", p->txn_first_offset);
        rw_json_finish(&j);
    }
    rw_producers_deinit(&ps);
    if (rc)
        damaged(d, 0, "not an intact producer snapshot of version 1");
    return RW_OK;
}

/* ---- objects of cold storage ---- */

struct field {
    const char *name;
    int64_t value;
    const char *text; /* in its place, unless NULL */
};

static void dump_fields(struct dump *d, const char *type, const struct field *fields)
{
    struct rw_json j;
    if (d->json) {
        j = rw_json_begin_object(d->out, 0);
        rw_json_cstr(&j, "type", type);
    } else {
        rw_buf_add_str(d->out, type);
    }
    for (const struct field *f = fields; f->name; f++) {
        if (d->json && f->text)
            rw_json_cstr(&j, f->name, f->text);
        else if (d->json)
            rw_json_int(&j, f->name, f->value);
        else if (f->text)
            rw_buf_printf(d->out, " %s %s", f->name, f->text);
        else
            rw_buf_printf(d->out, " %s %" PRId64, f->name, f->value);
    }
    if (d->json)
        rw_json_end(&j);
    rw_buf_add_u8(d->out, '\n');
}

static void dump_head(struct dump *d, const struct rw_cold_head *h)
{
    const struct rw_cold_object *o = &h->object;
    char id[RW_UUID_TEXT_SIZE], topic[256];
    rw_uuid_format(o->name.topic_id, id);
    snprintf(topic, sizeof(topic), "%.*s", h->topic.n, h->topic.p);
    dump_fields(d, "object",
                (struct field[]){{"file", .text = d->path},
                                 {"topic", .text = topic},
                                 {"topic_id", .text = id},
                                 {"partition", .value = o->name.partition},
                                 {"base_offset", .value = o->name.from},
                                 {"last_offset", .value = o->name.to - 1},
                                 {"max_timestamp", .value = o->max_ms},
                                 {"size", .value = (int64_t)o->size},
                                 {"index_size", .value = (int64_t)(h->index.n + h->terms_size)},
                                 {"size_in_log", .value = (int64_t)o->log_bytes},
                                 {0}});
    for (size_t i = 0; i < h->n_epochs; i++) {
        const struct rw_cold_epoch e = rw_cold_head_epoch(h, i);
        dump_fields(d, "epoch",
                    (struct field[]){{"leader_epoch", .value = e.epoch},
                                     {"base_offset", .value = e.start},
                                     {0}});
    }
    for (size_t i = 0; i < h->n_aborted; i++) {
        const struct rw_cold_aborted a = rw_cold_head_aborted(h, i);
        dump_fields(d, "aborted",
                    (struct field[]){{"producer_id", .value = a.producer_id},
                                     {"first_offset", .value = a.first_offset},
                                     {"last_offset", .value = a.last_offset},
                                     {"last_stable_offset", .value = a.last_stable},
                                     {0}});
    }
}

/* Its batches are shown as a consumer gets them, all with the block's position. */
static int dump_block(struct dump *d, struct rw_object_file *f, size_t i,
                      struct rw_records *records)
{
    const struct rw_cold_block block = rw_cold_head_block(&f->head, i);
    struct rw_batch b;
    dump_fields(
        d, "block",
        (struct field[]){{"base_offset", .value = block.from},
                         {"last_offset", .value = block.to - 1},
                         {"position", .value = (int64_t)block.at},
                         {"size", .value = block.size},
                         {"packing", .text = block.packing == RW_COLD_COLUMNS ? "columns" : "none"},
                         {0}});
    const int exit_code = rw_object_read_block(f, i, RW_COLD_RECOMPRESSED);
    const uint8_t *p = f->batches.p;
    int rc = RW_OK;
    d->bad = exit_code > d->bad ? exit_code : d->bad;
    for (size_t left = f->batches.n; !rc && left && !rw_batch_decode(p, left, &b);) {
        (d->json ? batch_json : batch_text)(d, &b, block.at, true);
        if (d->records &&
            dump_records(d, records, rw_slice(p, rw_batch_size(&b)), block.at) == RW_E_NOMEM)
            return RW_E_NOMEM;
        rc = rw_cli_flush_if_full(d->cli);
        p += rw_batch_size(&b);
        left -= rw_batch_size(&b);
    }
    return rc;
}

static int dump_object(struct rw_object_file *f, void *is_done)
{
    struct dump d = {.cli = f->cli,
                     .out = rw_cli_out(f->cli),
                     .path = f->path,
                     .json = rw_cli_json(f->cli),
                     .records = rw_cli_has(f->cli, "records")};
    struct rw_records records = {0};
    int rc = RW_OK;
    dump_head(&d, &f->head);
    for (size_t i = 0; !rc && i < f->head.n_blocks && !rw_cli_interrupted(); i++)
        rc = dump_block(&d, f, i, &records);
    rw_records_deinit(&records);
    *(bool *)is_done = rc != RW_OK;
    return rc < 0 ? rw_cli_fail(d.cli, rw_cli_exit_of(rc), NULL, "%s: %s", d.path, rw_code_text(rc))
                  : d.bad;
}

/* ---- any file ---- */

static bool is_text_file(const char *path)
{
    static const char *const names[] = {"partition.metadata", "meta.properties"};
    const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
    for (size_t i = 0; i < RW_COUNT(names); i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return rw_name_ends(name, "-checkpoint");
}

static void dump_text(struct dump *d, struct rw_slice v)
{
    if (!d->json) {
        rw_buf_add(d->out, v.p, v.n);
        return;
    }
    struct rw_json j = rw_json_begin_object(d->out, 0);
    rw_json_cstr(&j, "file", d->path);
    rw_json_array(&j, "lines");
    for (size_t at = 0; at < v.n;) {
        const uint8_t *end = memchr(v.p + at, '\n', v.n - at);
        size_t n = end ? (size_t)(end - v.p) - at : v.n - at;
        rw_json_bytes(&j, NULL, rw_slice(v.p + at, n));
        at += n + 1;
    }
    rw_json_end(&j);
    rw_json_finish(&j);
}

/* A file that is not there is told as such, whatever its name. */
static int foreign(struct dump *d)
{
    struct rw_file *f;
    int rc = rw_vfs_open(rw_os_env()->vfs, d->path, RW_OPEN_READ, &f);
    if (rc)
        return rw_cli_fail(d->cli, rw_cli_exit_of(rc), NULL, "%s", rw_os_last_error());
    rw_file_close(f);
    return rw_cli_fail(d->cli, RW_EXIT_USAGE,
                       "a log's files are named like 00000000000000000000.log, .index, "
                       ".timeindex, .snapshot, and ...-checkpoint",
                       "%s is not one of a log's files", d->path);
}

/* Files that are to be deleted, that recovery has cut, or that a compaction has not put in their
 * place yet, are like the others. */
static bool is_kind(const char *suffix, const char *kind)
{
    static const char *const states[] = {"", RW_SUFFIX_DELETED, RW_SUFFIX_CLEANED, RW_SUFFIX_SWAP,
                                         RW_SUFFIX_CUT};
    const size_t n = strlen(kind);
    bool is = false;
    for (size_t i = 0; strncmp(suffix, kind, n) == 0 && i < RW_COUNT(states); i++)
        is |= strcmp(suffix + n, states[i]) == 0;
    return is;
}

static int dump_small(struct dump *d, const char *suffix, int64_t base)
{
    const struct index_kind *index = NULL;
    for (size_t i = 0; i < RW_COUNT(index_kinds); i++)
        if (is_kind(suffix, index_kinds[i].suffix))
            index = &index_kinds[i];
    bool snapshot = is_kind(suffix, RW_SUFFIX_SNAPSHOT);
    if (!index && !snapshot && !is_text_file(d->path))
        return foreign(d);
    struct rw_buf bytes;
    rw_buf_init(&bytes);
    int rc = rw_file_load(rw_os_env(), d->path, &bytes);
    struct rw_slice v = rw_slice(bytes.p, bytes.n);
    if (rc)
        rc = rw_cli_fail(d->cli, rw_cli_exit_of(rc), NULL, "%s", rw_os_last_error());
    else if (index)
        rc = dump_index(d, v, base, index);
    else if (snapshot)
        rc = dump_snapshot(d, v);
    else
        dump_text(d, v);
    rw_buf_deinit(&bytes);
    return rc;
}

static int dump_log_file(struct dump *d)
{
    struct rw_file *f;
    uint64_t size;
    int rc = rw_vfs_open(rw_os_env()->vfs, d->path, RW_OPEN_READ, &f);
    if (rc)
        return rw_cli_fail(d->cli, rw_cli_exit_of(rc), NULL, "%s", rw_os_last_error());
    rc = f->ops->size(f, &size);
    if (!rc)
        rc = dump_segment(d, f, size);
    rw_file_close(f);
    return rc < 0
               ? rw_cli_fail(d->cli, rw_cli_exit_of(rc), NULL, "%s: %s", d->path, rw_code_text(rc))
               : RW_EXIT_OK;
}

/* Snapshots of KRaft's metadata (OFFSET-EPOCH.checkpoint) are made of batches, too. */
static bool has_batches(const char *path, const char *suffix)
{
    return is_kind(suffix, RW_SUFFIX_LOG) || rw_name_ends(path, ".checkpoint");
}

static int dump_file(struct rw_cli *cli, const char *path)
{
    struct dump d = {.cli = cli,
                     .out = rw_cli_out(cli),
                     .path = path,
                     .json = rw_cli_json(cli),
                     .records = rw_cli_has(cli, "records")};
    const char *slash = strrchr(path, '/'), *suffix = "";
    int64_t base = 0;
    if (!rw_name_parse(slash ? slash + 1 : path, &base, &suffix))
        suffix = "";
    int exit_code = has_batches(path, suffix) ? dump_log_file(&d) : dump_small(&d, suffix, base);
    return exit_code ? exit_code : d.bad;
}

static void heading(struct rw_cli *cli, const char *path)
{
    if (!rw_cli_json(cli)) {
        rw_buf_printf(rw_cli_out(cli), "segment %s\n", path);
        return;
    }
    struct rw_json j = rw_json_begin_object(rw_cli_out(cli), 0);
    rw_json_cstr(&j, "type", "segment");
    rw_json_cstr(&j, "file", path);
    rw_json_finish(&j);
}

/* The segments of a log, in order. One that retention removes meanwhile is reported like any other
 * file that is not there. */
static int dump_dir(struct rw_cli *cli, const char *dir, void *home)
{
    struct log_names names;
    int worst = rw_journal_check_log(cli, home, dir);
    int rc = rw_log_names(dir, rw_log_name_is_segment, &names);
    if (rc)
        return rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "%s", rw_os_last_error());
    for (size_t i = 0; i < names.n && !rw_cli_interrupted(); i++) {
        struct rw_path path;
        int exit_code = RW_EXIT_OK;
        if (rw_path_join(&path, dir, names.at[i], NULL)) {
            exit_code = rw_cli_fail(cli, RW_EXIT_USAGE, NULL, "the path is too long: %s", dir);
        } else {
            heading(cli, path.s);
            exit_code = dump_file(cli, path.s);
        }
        if (exit_code > worst)
            worst = exit_code;
    }
    rw_log_names_free(&names);
    return worst;
}

static int run_dump(struct rw_cli *cli)
{
    struct rw_vfs *vfs = rw_os_env()->vfs;
    struct rw_log_home home = {0};
    int worst = RW_EXIT_OK;
    for (int i = 0; i < rw_cli_operand_count(cli) && !rw_cli_interrupted(); i++) {
        const char *path = rw_cli_operand(cli, i);
        struct rw_stat st;
        bool is_dir = vfs->ops->stat(vfs, path, &st) == RW_OK && st.is_dir;
        bool is_done = false;
        int exit_code = rw_objects_are_at(path)
                            ? rw_objects_each(cli, path, dump_object, &is_done, &is_done)
                        : is_dir ? rw_log_each_dir(cli, path, dump_dir, &home)
                                 : dump_file(cli, path);
        if (exit_code > worst)
            worst = exit_code;
    }
    rw_log_home_deinit(&home);
    return rw_cli_interrupted() ? RW_EXIT_INTERRUPTED : worst;
}

static const struct rw_option options[] = {
    {"records", 'r', RW_OPT_FLAG, NULL, "show the records of each batch, too", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL},
};

static const struct rw_example examples[] = {
    {"rollway log dump --records events-0/00000000000000000000.log", "batches and records"},
    {"rollway log dump events-0/00000000000000000000.index", "entries of an index"},
    {"rollway log dump events-0", "all segments of a log"},
    {NULL, NULL},
};

const struct rw_command rw_cmd_log_dump = {
    .name = "log dump",
    .operands = "PATH...",
    .operands_complete = "file",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "show the contents of a log's files",
    .text = "PATH is a segment (.log), an index (.index, .timeindex, .txnindex), a producer "
            "snapshot (.snapshot), a checkpoint, a Kafka metadata snapshot (.checkpoint), a log "
            "directory, or a directory of logs. For a directory, all segments are shown, each "
            "preceded by its name. PATH may also be a tiered storage object, or a partition's "
            "directory of objects copied from the bucket.\n\n"
            "Corrupt data is reported and skipped, and the exit status is then 8. Zeros that a "
            "writer has preallocated at the end of a file are not corruption.",
    .options = options,
    .examples = examples,
    .local = true,
    .run = run_dump,
};
