/*
 * The manifest of a backup: what it holds, and how to know that it is whole.
 *
 *     rollway-backup 2
 *     made <Unix ms>
 *     data                                    the logs of a directory; else one log
 *     incomplete                              the backup has reported records that it lacks
 *     file <name> <bytes> <crc32c in hex>     of the directory itself: meta.properties
 *     log <name>                              the directory's name; what follows is about it
 *     start <offset>                          first record that counts
 *     end <offset>                            offset of the next record
 *     recovery <offset>                       below it, damage is kept, not cut off
 *     high-watermark <offset>                 where the source had one
 *     damaged <n>                             stretches that were damaged when they were copied
 *     file <name> <bytes> <crc32c in hex>
 *     ...
 *     checksum <crc32c in hex>                of all lines above
 *
 * The manifest of a generation (generations.h) has version 3 and more lines, which
 * docs/formats/backup.md describes. The files of its logs are only batches: "pieces".
 *
 * A file lies in the backup as <name>.<crc32c in hex>, so that a newer copy has another name, and
 * the files of the manifest that is there stay what it says until a newer one has taken its place.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include "base/buf.h"
#include "base/code.h"
#include "base/lookup.h"
#include "base/uuid.h"
#include "log/datadir/inventory.h"

#define RW_BACKUP_MANIFEST     "rollway-backup.manifest"
#define RW_BACKUP_USERS        "scram-users"
#define RW_BACKUP_METADATA_LOG RW_METADATA_LOG_NAME
/* Apache Kafka's. Without it, a broker skips the checks that precede a takeover. */
#define RW_BACKUP_QUORUM_STATE "quorum-state"

struct rw_backup_file {
    char name[64];
    uint64_t size;
    uint32_t crc;
};

struct rw_backup_files {
    struct rw_backup_file *at;
    size_t n, cap;
};

struct rw_backup_log {
    char name[256];
    int64_t start, end, recovery;
    int64_t high_watermark; /* -1: none */
    uint64_t damaged;
    struct rw_backup_files files;
    /* Of a generation. */
    struct rw_uuid topic_id;
    int32_t epoch; /* the latest leader epoch of its batches */
    uint32_t seam; /* tells its last record from another at the same offset; 0: not known */
    bool is_compacted;
};

/* What a generation says besides its files, each in a line "<kind> <text>". */
enum rw_backup_fact_kind {
    RW_FACT_TOPIC,      /* "<name> <id> <replicas>" */
    RW_FACT_DEFAULT,    /* "<key> <value>": topics without that key had it from all brokers */
    RW_FACT_CONFIGURED, /* the same, from a broker's own settings */
    RW_FACT_BUILT_IN,   /* the same, from nowhere */
    RW_FACT_COMMITTING, /* "<producer id>": its open transaction was decided to commit */
    RW_FACT_LEFT_OUT,   /* a sentence for people */
    RW_FACT_LOST,       /* a sentence: the generation before has records that the source has lost */
    RW_FACT_KINDS
};

enum { RW_FACT_BYTES = 380 };

struct rw_backup_fact {
    enum rw_backup_fact_kind kind;
    char text[RW_FACT_BYTES];
    size_t next; /* of the same kind: its place plus one; 0: there is none */
};

struct rw_backup {
    bool data, is_incomplete, is_generation;
    int64_t made_ms;
    struct rw_backup_files files;
    struct rw_backup_log *logs;
    size_t n, cap;
    struct rw_backup_file users; /* users.h; without a name if there is none */
    struct rw_backup_fact *facts;
    size_t n_facts, cap_facts;
    /* Kept by manifest.c, because there are as many logs and facts as partitions and topics. */
    struct rw_lookup logs_by_name, facts_by_word;
    size_t first_fact[RW_FACT_KINDS], last_fact[RW_FACT_KINDS]; /* as rw_backup_fact.next */
};

/* RW_E_TOO_BIG: the text does not fit, or is no single line. */
RW_MUST int rw_backup_add_fact(struct rw_backup *b, enum rw_backup_fact_kind kind,
                               const char *format, ...) __attribute__((format(printf, 3, 4)));
/* The text of the next one of that kind from *at on, which begins at 0. NULL: there is no more. */
const char *rw_backup_next_fact(const struct rw_backup *b, enum rw_backup_fact_kind kind,
                                size_t *at);
/* What follows `word` and a blank in the first such fact. NULL: there is none. */
const char *rw_backup_fact_of(const struct rw_backup *b, enum rw_backup_fact_kind kind,
                              struct rw_str word);
/* The offset at which a segment or piece begins. -1: the file is none. */
int64_t rw_backup_base_of(const struct rw_backup_file *file);

void rw_backup_add_file(struct rw_backup_files *files, const struct rw_backup_file *file);
/* Takes over log->files, also on failure. */
void rw_backup_add_log(struct rw_backup *b, const struct rw_backup_log *log);
const struct rw_backup_log *rw_backup_find(const struct rw_backup *b, const char *name);
/* Takes over what the backup before has of that log, if anything. */
void rw_backup_keep(struct rw_backup *now, const struct rw_backup *before, const char *name);
void rw_backup_log_deinit(struct rw_backup_log *log);
void rw_backup_deinit(struct rw_backup *b);

/* Is it <offset>-<epoch>.checkpoint? */
bool rw_backup_is_metadata_snapshot(const char *name);
/* Is it a metadata log without a snapshot of the records before its start? A snapshot beyond the
 * log's end is enough: a broker continues from there. */
bool rw_backup_lacks_snapshot(const struct rw_backup_log *log);

/* <name>.<crc>: what a file is called in the backup. */
void rw_backup_stored_name(const struct rw_backup_file *file, char ret_name[80]);
/* Is one of them called so? */
bool rw_backup_files_have(const struct rw_backup_files *files, const char *stored_name);
/* Is it a name of that kind, or one of a copy that was not finished? */
bool rw_backup_is_stored_name(const char *name);

/* RW_E_UNSUPPORTED: another version. RW_E_CORRUPT: not what was written. *ret_backup needs
 * rw_backup_deinit() in any case. */
RW_MUST int rw_backup_parse(const char *text, size_t n, struct rw_backup *ret_backup);
void rw_backup_print(struct rw_buf *out, const struct rw_backup *b);
