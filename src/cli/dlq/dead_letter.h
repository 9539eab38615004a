/*
 * Dead letters (batch/letter.h), read one after the other from a topic or from a log that the
 * broker appender of the logging library keeps in its spool, and the note of which were replayed.
 */
#pragma once

#include "batch/letter.h"
#include "cli/connect.h"
#include "cli/log/common.h"
#include "cli/offsets.h"
#include "client/consumer.h"

enum { RW_DEAD_HEADERS_MAX = 256 };

/* Where letters are: a topic (log_dir NULL) or a log. */
struct rw_dead_place {
    struct rw_cli_client *client;
    const char *topic;
    const char *log_dir;
    int32_t n_partitions;
    int64_t *starts, *ends; /* by partition; [start, end) is there */
};

/* Asks for the offsets. A result code; client->err is set. */
RW_MUST int rw_dead_open(struct rw_dead_place *p, struct rw_cli_client *client, const char *topic,
                         const char *log_dir);
void rw_dead_close(struct rw_dead_place *p);
/* Every letter of the range, that of a partition in order. each(): RW_OK goes on, 1 ends it, a code
 * is passed on. Ends at what was the end when the place was opened. */
RW_MUST int rw_dead_read(struct rw_dead_place *p, const struct rw_offset_range *range,
                         int (*each)(void *arg, const struct rw_dead_letter *letter), void *arg);

/* ---- what was replayed (replayed.c) ---- */

struct rw_dead_range {
    int32_t partition;
    int64_t from, to; /* both included */
};

struct rw_dead_replayed {
    char path[4096];
    struct rw_file *lock;
    struct rw_dead_range *at; /* sorted, none touches another */
    size_t n, cap;
};

/* Reads the file, and keeps others from it. RW_E_LOCKED; RW_E_CORRUPT, and what the system says. */
RW_MUST int rw_dead_replayed_open(struct rw_dead_replayed *p, const char *path);
bool rw_dead_replayed_has(const struct rw_dead_replayed *p, int32_t partition, int64_t offset);
void rw_dead_replayed_add(struct rw_dead_replayed *p, int32_t partition, int64_t offset);
/* Durable when it returns. */
RW_MUST int rw_dead_replayed_save(struct rw_dead_replayed *p);
/* Up to where everything from `start` on was replayed. */
int64_t rw_dead_replayed_until(const struct rw_dead_replayed *p, int32_t partition, int64_t start);
void rw_dead_replayed_close(struct rw_dead_replayed *p);
