/* Standard input that is parsed into a topic goes through ingestion's reader, so that it is stored
 * as if it had been sent over HTTP. */
#include "base/encoding.h"
#include "base/mem.h"
#include "base/units.h"
#include "cli/pipe/pipe.h"
#include "client/admin/configure.h"
#include "ingest/formats.h"
#include "ingest/reader.h"
#include "line/text.h"
#include "os/os.h"
#include "search/zones.h"

enum { JOINED_BYTES_DEFAULT = 1000000, JOINED_BYTES_MAX = 4 << 20, WAY_MAX_MS = 86400000 };

struct rw_pipe_import {
    struct rw_ingest_reader reader;
    struct rw_slice line;   /* that is being read, with its CR */
    struct rw_buf utf8;     /* that line, if it is converted */
    struct rw_str unjudged; /* the text that was shown, until a line of it is read */
    bool is_latin;
    int64_t waited_us;
    int exit_code; /* of the first record that could not go on */
    bool lacks_settings, has_told_untimed;
};

static int64_t now_ms(void)
{
    return rw_wall_ms(rw_os_env()->clock);
}

/* ---- the topic's rules ---- */

/* The broker judges a time later and by another clock, and one refusal would end the pipe. */
static int64_t with_margin(int64_t limit_ms)
{
    return limit_ms - (limit_ms / 4 < WAY_MAX_MS ? limit_ms / 4 : WAY_MAX_MS);
}

static void take_setting(struct rw_ingest_options *o, struct rw_str name, int64_t value)
{
    if (rw_str_is(name, "retention.ms"))
        o->retention_ms = value;
    else if (rw_str_is(name, "message.timestamp.before.max.ms"))
        o->rules.timestamp_before_max_ms = with_margin(value);
    else if (rw_str_is(name, "message.timestamp.after.max.ms"))
        o->rules.timestamp_after_max_ms = with_margin(value);
    else if (rw_str_is(name, "max.message.bytes") && value > 0) /* a restore sets 0 */
        o->rules.batch_bytes_max = (size_t)(value < JOINED_BYTES_MAX ? value : JOINED_BYTES_MAX);
}

/* Where the answer does not tell the limits of times, they stay 0, and no line keeps its time: the
 * topic might delete it at once. */
static int ask_topic(struct rw_pipe *p, struct rw_ingest_options *o, struct rw_arena *arena)
{
    const struct rw_settings_query query = {.of = RW_OF_TOPIC(p->topic)};
    const struct rw_describe_configs_response_resource *all = NULL;
    int64_t value;
    const int rc = rw_admin_ask_settings(&p->target.admin, RW_ANY_NODE, query, arena, &all);
    if (rc)
        return rw_cli_client_fail(&p->target, rc);
    for (int32_t i = 0; i < all->n_configs; i++) {
        const struct rw_describe_configs_response_config *c = &all->configs[i];
        if (c->value.n > 0 && rw_units_parse_int(c->value, &value))
            take_setting(o, c->name, value);
    }
    return RW_EXIT_OK;
}

/* ---- records ---- */

static void pass_on(void *arg, const struct rw_record *emitted)
{
    struct rw_pipe *p = arg;
    struct rw_pipe_import *import = p->import;
    struct rw_record record = *emitted;
    record.offset = p->read - 1;
    if (record.value.p == import->line.p)
        record.value = import->line;
    if (import->exit_code == RW_EXIT_OK)
        import->exit_code = rw_pipe_process(p, &(struct rw_pipe_item){"-", -1, &record});
}

/* Ingestion's words name the parameter _time_zone where the pipe has --time-zone. */
static void tell_untimed(struct rw_pipe *p, const char *why)
{
    if (p->import->lacks_settings)
        why = "the topic's retention is not known: reading it requires the DescribeConfigs "
              "permission";
    const char *name = strstr(why, "_time_");
    p->import->has_told_untimed = true;
    rw_cli_note(p->cli,
                "line %lld and similar lines are timestamped with the time of arrival; %.*s%s%s",
                (long long)p->read, (int)(name ? (size_t)(name - why) : strlen(why)), why,
                name ? "--time-" : "", name ? name + strlen("_time_") : "");
}

static int exit_code_after(struct rw_pipe *p, int rc)
{
    const struct rw_ingest *in = &p->import->reader.in;
    if (in->why_untimed && !p->import->has_told_untimed)
        tell_untimed(p, in->why_untimed);
    return rc ? rw_cli_fail(p->cli, rw_cli_exit_of(rc), NULL, "%s", in->err.text)
              : p->import->exit_code;
}

int rw_pipe_import_open(struct rw_pipe *p)
{
    struct rw_ingest_options o = {.rules.batch_bytes_max = JOINED_BYTES_DEFAULT,
                                  .time_field = rw_str(rw_cli_string(p->cli, "time-field", "")),
                                  .time_format = rw_cli_string(p->cli, "time-format", NULL),
                                  .time_zone = rw_str(rw_cli_string(p->cli, "time-zone", "")),
                                  .zone_files = rw_search_zone_files(rw_os_env()),
                                  .level_field = rw_str(rw_cli_string(p->cli, "level-field", "")),
                                  .parser = p->parser,
                                  .pattern = p->pattern,
                                  .emit = pass_on,
                                  .emit_arg = p};
    struct rw_arena arena;
    /* The options were checked before anything was opened. */
    rw_line_scale_read(rw_str(rw_cli_string(p->cli, "level-scale", "")), &o.level_scale);
    rw_arena_init(&arena, 0);
    const int exit_code = ask_topic(p, &o, &arena);
    rw_arena_deinit(&arena);
    if (exit_code != RW_EXIT_OK)
        return exit_code;
    if (p->format != RW_PIPE_AS_RAW) /* escapes make a joined line longer */
        o.rules.batch_bytes_max /= 2;
    p->import = rw_zalloc(sizeof(*p->import));
    p->import->lacks_settings = o.retention_ms == 0;
    return rw_ingest_reader_init(&p->import->reader, &o)
               ? rw_cli_usage(p->cli, "--time-zone: %s", p->import->reader.in.err.text)
               : RW_EXIT_OK;
}

void rw_pipe_import_show(struct rw_pipe *p, struct rw_slice text)
{
    if (!p->import)
        return;
    p->import->unjudged = rw_text_of(text);
    rw_ingest_reader_show(&p->import->reader, rw_text_of(text));
}

/* The lines of one read are judged together, as those of a request are. What follows the last of
 * them may end inside a character. */
static struct rw_str as_utf8(struct rw_pipe_import *import, struct rw_slice line)
{
    const struct rw_str all = import->unjudged;
    if (all.n > 0) {
        const char *end = memrchr(all.p, '\n', (size_t)all.n);
        import->is_latin = rw_ingest_is_latin(end ? rw_text_between(all.p, end) : rw_text_of(line));
        import->unjudged.n = end ? 0 : all.n;
    }
    if (!import->is_latin)
        return rw_ingest_without_bom(rw_text_of(line));
    rw_buf_clear(&import->utf8);
    rw_latin_to_utf8(line, &import->utf8);
    return rw_ingest_text(&import->utf8);
}

/* By gzip, zstd or lz4. */
static bool is_compressed(struct rw_str start)
{
    return rw_text_begins(start, "\x1f\x8b\x08") || rw_text_begins(start, "\x28\xb5\x2f\xfd") ||
           rw_text_begins(start, "\x04\x22\x4d\x18");
}

int rw_pipe_import_line(struct rw_pipe *p, const struct rw_pipe_item *r)
{
    struct rw_pipe_import *import = p->import;
    const uint64_t rejected = import->reader.in.rejected;
    if (p->read == 1 && is_compressed(rw_text_of(r->record->value)))
        return rw_cli_fail(p->cli, RW_EXIT_FAILED, "decompress it with zcat, zstdcat or lz4cat",
                           "standard input is compressed");
    struct rw_str text = as_utf8(import, r->record->value);
    import->line = rw_slice(text.p, (size_t)text.n);
    text.n -= text.n > 0 && text.p[text.n - 1] == '\r';
    const int rc = rw_ingest_reader_line(&import->reader, text, now_ms());
    if (import->reader.in.rejected > rejected) /* for its many columns: it goes on without them */
        pass_on(p, r->record);
    import->line = (struct rw_slice){0};
    return exit_code_after(p, rc);
}

int rw_pipe_import_waited(struct rw_pipe *p, int64_t us)
{
    struct rw_pipe_import *import = p->import;
    if (!import)
        return RW_EXIT_OK;
    us += import->waited_us;
    import->waited_us = us % 1000;
    return exit_code_after(p, rw_ingest_reader_waited(&import->reader, us / 1000, now_ms()));
}

int rw_pipe_import_end(struct rw_pipe *p)
{
    if (!p->import)
        return RW_EXIT_OK;
    p->import->exit_code = RW_EXIT_OK;
    return exit_code_after(p, rw_ingest_reader_end(&p->import->reader, now_ms()));
}

void rw_pipe_import_close(struct rw_pipe *p)
{
    if (!p->import)
        return;
    rw_ingest_reader_deinit(&p->import->reader);
    rw_buf_deinit(&p->import->utf8);
    rw_free(p->import);
}
