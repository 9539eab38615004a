/*
 * The manifest of a backup, from text and to text (manifest.h). Pure.
 *
 * It comes from a file: names that lead out of the backup, numbers out of range, and lines in the
 * wrong place are refused, and so is any text that differs from what was written.
 */
#include "backup/manifest.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/assert.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "log/datadir/identity.h"
#include "log/format/path.h"
#include "log/format/reader_name.h"

#define HEAD     "rollway-backup "
#define VERSION  "2\n"
#define CHECKSUM "checksum "

#define VERSION_OF_GENERATION "3\n"

static const char *const fact_words[RW_FACT_KINDS] = {
    "topic", "default", "configured", "built-in", "committing", "left-out", "lost"};

static struct rw_lookup_key first_word_at(const void *facts, size_t i)
{
    const struct rw_backup_fact *f = (const struct rw_backup_fact *)facts + i;
    return (struct rw_lookup_key){{f->text, (int32_t)strcspn(f->text, " ")}, (int32_t)f->kind};
}

static struct rw_lookup_items facts_of(const struct rw_backup *b)
{
    return (struct rw_lookup_items){b->facts, b->n_facts, first_word_at};
}

int rw_backup_add_fact(struct rw_backup *b, enum rw_backup_fact_kind kind, const char *format, ...)
{
    b->facts = rw_array_grow(b->facts, b->n_facts, &b->cap_facts, sizeof(*b->facts));
    struct rw_backup_fact *f = &b->facts[b->n_facts];
    va_list args;
    va_start(args, format);
    const int n = vsnprintf(f->text, sizeof(f->text), format, args);
    va_end(args);
    if (n < 0 || n >= RW_FACT_BYTES || strchr(f->text, '\n'))
        return RW_E_TOO_BIG;
    f->kind = kind;
    f->next = 0;
    b->n_facts++;
    if (b->last_fact[kind])
        b->facts[b->last_fact[kind] - 1].next = b->n_facts;
    else
        b->first_fact[kind] = b->n_facts;
    b->last_fact[kind] = b->n_facts;
    rw_lookup_extend(&b->facts_by_word, facts_of(b));
    return RW_OK;
}

const char *rw_backup_next_fact(const struct rw_backup *b, enum rw_backup_fact_kind kind,
                                size_t *at)
{
    const size_t next = *at ? b->facts[*at - 1].next : b->first_fact[kind];
    if (!next)
        return NULL;
    *at = next;
    return b->facts[next - 1].text;
}

const char *rw_backup_fact_of(const struct rw_backup *b, enum rw_backup_fact_kind kind,
                              struct rw_str word)
{
    const size_t i =
        rw_lookup_find(&b->facts_by_word, facts_of(b), (struct rw_lookup_key){word, (int32_t)kind});
    return i < b->n_facts && b->facts[i].text[word.n] == ' ' ? b->facts[i].text + word.n + 1 : NULL;
}

int64_t rw_backup_base_of(const struct rw_backup_file *file)
{
    int64_t base;
    const char *suffix;
    return rw_name_parse(file->name, &base, &suffix) && strcmp(suffix, RW_SUFFIX_LOG) == 0 ? base
                                                                                           : -1;
}

void rw_backup_add_file(struct rw_backup_files *files, const struct rw_backup_file *file)
{
    files->at = rw_array_grow(files->at, files->n, &files->cap, sizeof(*files->at));
    files->at[files->n++] = *file;
}

void rw_backup_log_deinit(struct rw_backup_log *log)
{
    rw_free(log->files.at);
    log->files = (struct rw_backup_files){0};
}

static struct rw_lookup_key log_name_at(const void *logs, size_t i)
{
    return (struct rw_lookup_key){.name = rw_str(((const struct rw_backup_log *)logs)[i].name)};
}

static struct rw_lookup_items logs_of(const struct rw_backup *b)
{
    return (struct rw_lookup_items){b->logs, b->n, log_name_at};
}

void rw_backup_add_log(struct rw_backup *b, const struct rw_backup_log *log)
{
    b->logs = rw_array_grow(b->logs, b->n, &b->cap, sizeof(*b->logs));
    b->logs[b->n++] = *log;
    rw_lookup_extend(&b->logs_by_name, logs_of(b));
}

const struct rw_backup_log *rw_backup_find(const struct rw_backup *b, const char *name)
{
    const size_t i =
        rw_lookup_find(&b->logs_by_name, logs_of(b), (struct rw_lookup_key){.name = rw_str(name)});
    return i < b->n ? &b->logs[i] : NULL;
}

void rw_backup_keep(struct rw_backup *now, const struct rw_backup *before, const char *name)
{
    const struct rw_backup_log *old = rw_backup_find(before, name);
    if (!old)
        return;
    struct rw_backup_log copy = *old;
    copy.files = (struct rw_backup_files){0};
    for (size_t i = 0; i < old->files.n; i++)
        rw_backup_add_file(&copy.files, &old->files.at[i]);
    rw_backup_add_log(now, &copy);
}

void rw_backup_deinit(struct rw_backup *b)
{
    for (size_t i = 0; i < b->n; i++)
        rw_backup_log_deinit(&b->logs[i]);
    rw_free(b->logs);
    rw_free(b->files.at);
    rw_free(b->facts);
    rw_lookup_deinit(&b->logs_by_name);
    rw_lookup_deinit(&b->facts_by_word);
    *b = (struct rw_backup){0};
}

/* What follows <offset>-<epoch>.checkpoint; NULL if the name begins otherwise. */
static const char *skip_metadata_snapshot(const char *name)
{
    static const char form[] = "00000000000000000000-0000000000.checkpoint";
    for (const char *c = form; *c; c++, name++)
        if (*c == '0' ? !isdigit((unsigned char)*name) : *name != *c)
            return NULL;
    return name;
}

bool rw_backup_is_metadata_snapshot(const char *name)
{
    const char *rest = skip_metadata_snapshot(name);
    return rest && !*rest;
}

bool rw_backup_lacks_snapshot(const struct rw_backup_log *log)
{
    if (log->start == 0 || strcmp(log->name, RW_BACKUP_METADATA_LOG) != 0)
        return false;
    for (size_t i = 0; i < log->files.n; i++) {
        const char *name = log->files.at[i].name;
        if (rw_backup_is_metadata_snapshot(name) && strtoll(name, NULL, 10) >= log->start)
            return false;
    }
    return true;
}

void rw_backup_stored_name(const struct rw_backup_file *file, char ret_name[80])
{
    snprintf(ret_name, 80, "%s.%08" PRIx32, file->name, file->crc);
}

bool rw_backup_files_have(const struct rw_backup_files *files, const char *stored_name)
{
    char stored[80];
    for (size_t i = 0; i < files->n; i++) {
        rw_backup_stored_name(&files->at[i], stored);
        if (strcmp(stored, stored_name) == 0)
            return true;
    }
    return false;
}

/* Does it begin with what a backup stores under its own name? *ret_rest: what comes after that. */
static bool skip_source_name(const char *name, const char **ret_rest)
{
    static const char *const whole[] = {RW_EPOCHS_NAME,         RW_METADATA_NAME,
                                        RW_CONTIGUOUS_NAME,     RW_IDENTITY_FILE,
                                        RW_BACKUP_QUORUM_STATE, RW_BACKUP_USERS};
    static const char *const suffixes[] = {RW_SUFFIX_LOG, RW_SUFFIX_SNAPSHOT};
    const char *rest = skip_metadata_snapshot(name);
    if (!rest)
        rest = rw_reader_skip_file_name(name, RW_READER_SUFFIX);
    if (!rest)
        rest = rw_reader_skip_file_name(name, RW_READER_PROGRESS_SUFFIX);
    if (rest && *rest == '.') {
        *ret_rest = rest;
        return true;
    }
    int64_t offset;
    const char *at = name;
    bool numbered = rw_name_parse(name, &offset, &at);
    const char *const *texts = numbered ? suffixes : whole;
    for (size_t i = 0; i < (numbered ? RW_COUNT(suffixes) : RW_COUNT(whole)); i++) {
        size_t n = strlen(texts[i]);
        if (strncmp(at, texts[i], n) == 0 && at[n] == '.') {
            *ret_rest = at + n;
            return true;
        }
    }
    return false;
}

/* Strict, because what has such a name and is not in the manifest is removed: other files that end
 * like a date or a number in hex may lie there too. */
bool rw_backup_is_stored_name(const char *name)
{
    const char *rest;
    if (!skip_source_name(name, &rest) || strlen(rest) < 9)
        return false;
    for (size_t i = 1; i < 9; i++)
        if (!isxdigit((unsigned char)rest[i]))
            return false;
    return !rest[9] || strcmp(rest + 9, RW_SUFFIX_TMP) == 0;
}

/* ---- from text ---- */

static bool name_is_plain(const char *name)
{
    return name[0] && strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && !strchr(name, '/');
}

static int read_file(const char *text, struct rw_backup_file *ret_file)
{
    struct rw_backup_file f = {0};
    int used = 0;
    if (sscanf(text, "%63s %" SCNu64 " %" SCNx32 "%n", f.name, &f.size, &f.crc, &used) != 3 ||
        text[used] || !name_is_plain(f.name) || f.size > INT64_MAX)
        return RW_E_CORRUPT;
    *ret_file = f;
    return RW_OK;
}

static int parse_file(struct rw_backup_files *files, const char *text)
{
    struct rw_backup_file f;
    const int rc = read_file(text, &f);
    if (!rc)
        rw_backup_add_file(files, &f);
    return rc;
}

static int parse_number(const char *text, int64_t *ret)
{
    int64_t v = 0;
    int used = 0;
    if (sscanf(text, "%" SCNd64 "%n", &v, &used) != 1 || text[used] || v < 0)
        return RW_E_CORRUPT;
    *ret = v;
    return RW_OK;
}

static int parse_log_line(struct rw_backup_log *log, const char *word, const char *rest)
{
    int64_t damaged = 0;
    if (strcmp(word, "file") == 0)
        return parse_file(&log->files, rest);
    if (strcmp(word, "start") == 0)
        return parse_number(rest, &log->start);
    if (strcmp(word, "end") == 0)
        return parse_number(rest, &log->end);
    if (strcmp(word, "recovery") == 0)
        return parse_number(rest, &log->recovery);
    if (strcmp(word, "high-watermark") == 0)
        return parse_number(rest, &log->high_watermark);
    if (strcmp(word, "damaged") != 0 || parse_number(rest, &damaged))
        return RW_E_CORRUPT;
    log->damaged = (uint64_t)damaged;
    return RW_OK;
}

/* "<topic id> <epoch> <seam in hex> <whether it is compacted>" */
static int parse_origin(struct rw_backup_log *log, const char *text)
{
    char id[RW_UUID_TEXT_SIZE], policy[8];
    int used = 0;
    if (sscanf(text, "%22s %" SCNd32 " %" SCNx32 " %7s%n", id, &log->epoch, &log->seam, policy,
               &used) != 4 ||
        text[used] || !rw_uuid_parse(rw_str(id), &log->topic_id))
        return RW_E_CORRUPT;
    log->is_compacted = strcmp(policy, "compact") == 0;
    return RW_OK;
}

static int parse_line(struct rw_backup *b, char *line)
{
    char *rest = strchr(line, ' ');
    if (!rest && strcmp(line, "data") == 0) {
        b->data = true;
        return RW_OK;
    }
    if (!rest && strcmp(line, "incomplete") == 0) {
        b->is_incomplete = true;
        return RW_OK;
    }
    if (!rest)
        return RW_E_CORRUPT;
    *rest++ = 0;
    if (strcmp(line, "log") == 0) {
        struct rw_backup_log log = {.start = -1, .end = -1, .recovery = -1, .high_watermark = -1};
        if (!name_is_plain(rest) || strlen(rest) >= sizeof(log.name))
            return RW_E_CORRUPT;
        memcpy(log.name, rest, strlen(rest) + 1);
        rw_backup_add_log(b, &log);
        return RW_OK;
    }
    if (b->n && b->is_generation && strcmp(line, "origin") == 0)
        return parse_origin(&b->logs[b->n - 1], rest);
    if (b->n)
        return parse_log_line(&b->logs[b->n - 1], line, rest);
    if (b->is_generation && strcmp(line, "users") == 0)
        return read_file(rest, &b->users);
    for (int kind = 0; b->is_generation && kind < RW_FACT_KINDS; kind++)
        if (strcmp(line, fact_words[kind]) == 0)
            return strlen(rest) < RW_FACT_BYTES
                       ? rw_backup_add_fact(b, (enum rw_backup_fact_kind)kind, "%s", rest)
                       : RW_E_CORRUPT;
    if (strcmp(line, "made") == 0)
        return parse_number(rest, &b->made_ms);
    return strcmp(line, "file") == 0 ? parse_file(&b->files, rest) : RW_E_CORRUPT;
}

static int check_sum(const char *text, size_t n, size_t *ret_n)
{
    static const size_t size = sizeof(CHECKSUM) - 1 + 8 + 1;
    char want[sizeof(CHECKSUM) + 10];
    if (n < size)
        return RW_E_CORRUPT;
    snprintf(want, sizeof(want), CHECKSUM "%08" PRIx32 "\n", rw_crc32c(0, text, n - size));
    if (memcmp(text + n - size, want, size) != 0)
        return RW_E_CORRUPT;
    *ret_n = n - size;
    return RW_OK;
}

static int check_logs(const struct rw_backup *b)
{
    for (size_t i = 0; i < b->n; i++) {
        const struct rw_backup_log *log = &b->logs[i];
        if (log->start < 0 || log->end < log->start || log->recovery < log->end)
            return RW_E_CORRUPT;
    }
    return b->data || b->n == 1 ? RW_OK : RW_E_CORRUPT;
}

int rw_backup_parse(const char *text, size_t n, struct rw_backup *ret_backup)
{
    static const size_t head = sizeof(HEAD) - 1, version = sizeof(VERSION) - 1;
    *ret_backup = (struct rw_backup){0};
    if (n < head || memcmp(text, HEAD, head) != 0)
        return RW_E_CORRUPT;
    ret_backup->is_generation =
        n >= head + version && memcmp(text + head, VERSION_OF_GENERATION, version) == 0;
    if (n < head + version ||
        (!ret_backup->is_generation && memcmp(text + head, VERSION, version) != 0))
        return RW_E_UNSUPPORTED;
    int rc = check_sum(text, n, &n);
    for (size_t at = head + version; at < n && !rc;) {
        char line[400];
        const char *end = memchr(text + at, '\n', n - at);
        size_t size = end ? (size_t)(end - text) - at : 0;
        if (!end || size >= sizeof(line))
            return RW_E_CORRUPT;
        memcpy(line, text + at, size);
        line[size] = 0;
        rc = parse_line(ret_backup, line);
        at += size + 1;
    }
    return rc ? rc : check_logs(ret_backup);
}

/* ---- to text ---- */

static void print_file(struct rw_buf *out, const char *word, const struct rw_backup_file *f)
{
    rw_buf_printf(out, "%s %s %" PRIu64 " %08" PRIx32 "\n", word, f->name, f->size, f->crc);
}

static void print_files(struct rw_buf *out, const struct rw_backup_files *files)
{
    for (size_t i = 0; i < files->n; i++)
        print_file(out, "file", &files->at[i]);
}

static void print_origin(struct rw_buf *out, const struct rw_backup_log *log)
{
    char id[RW_UUID_TEXT_SIZE];
    rw_uuid_format(log->topic_id, id);
    rw_buf_printf(out, "origin %s %" PRId32 " %08" PRIx32 " %s\n", id, log->epoch, log->seam,
                  log->is_compacted ? "compact" : "delete");
}

void rw_backup_print(struct rw_buf *out, const struct rw_backup *b)
{
    size_t from = out->n;
    rw_buf_printf(out, HEAD "%smade %" PRId64 "\n%s%s",
                  b->is_generation ? VERSION_OF_GENERATION : VERSION, b->made_ms,
                  b->data ? "data\n" : "", b->is_incomplete ? "incomplete\n" : "");
    print_files(out, &b->files);
    if (b->users.name[0])
        print_file(out, "users", &b->users);
    for (size_t i = 0; i < b->n_facts; i++)
        rw_buf_printf(out, "%s %s\n", fact_words[b->facts[i].kind], b->facts[i].text);
    for (size_t i = 0; i < b->n; i++) {
        const struct rw_backup_log *log = &b->logs[i];
        rw_buf_printf(out,
                      "log %s\nstart %" PRId64 "\nend %" PRId64 "\nrecovery %" PRId64
                      "\ndamaged %" PRIu64 "\n",
                      log->name, log->start, log->end, log->recovery, log->damaged);
        if (log->high_watermark >= 0)
            rw_buf_printf(out, "high-watermark %" PRId64 "\n", log->high_watermark);
        if (b->is_generation)
            print_origin(out, log);
        print_files(out, &log->files);
    }
    rw_buf_printf(out, CHECKSUM "%08" PRIx32 "\n", rw_crc32c(0, out->p + from, out->n - from));
}
