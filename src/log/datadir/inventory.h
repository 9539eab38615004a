/*
 * What the files beside the logs say: those of a data directory, or those in a log of its own. It
 * writes nothing and takes no lock, so it may be read beside a running broker. Blocking code.
 *
 * Each file is absent, present or damaged. A damaged checkpoint says nothing. Only where logs start
 * cannot be found again, so the spare copy stands in for that one.
 */
#pragma once

#include "log/datadir/journal.h"
#include "log/datadir/judge.h"
#include "log/datadir/offset_table.h"
#include "log/datadir/summary.h"

#define RW_METADATA_LOG_NAME "__cluster_metadata-0"
#define RW_SUMMARIES_NAME    "rollway-partition-summaries"
/* An empty file. It tells a controller that has lost its metadata log from a node that is only a
 * broker, and never had one. */
#define RW_CONTROLLER_MARK ".rollway-controller"

/* In the order of reading. The first three are those of enum rw_checkpoint. */
enum rw_item {
    RW_ITEM_RECOVERY_POINTS,
    RW_ITEM_STARTS,
    RW_ITEM_HIGH_WATERMARKS,
    RW_ITEM_CLEAN_MARK,
    RW_ITEM_SPARE_STARTS,
    RW_ITEM_SUMMARIES,
    RW_ITEM_IDENTITY,
    RW_ITEM_CONTROLLER_MARK,
    RW_ITEMS
};

/* Sets of items. */
#define RW_ITEM_BIT(item) (1U << (unsigned)(item))
#define RW_ITEMS_OF_LOGS  (RW_ITEM_BIT(RW_ITEM_CLEAN_MARK + 1) - 1)
#define RW_ITEMS_ALL      (RW_ITEM_BIT(RW_ITEMS) - 1)

enum rw_item_state { RW_ITEM_ABSENT, RW_ITEM_PRESENT, RW_ITEM_DAMAGED };

struct rw_inventory_item {
    enum rw_item_state state;
    int code; /* DAMAGED: RW_E_CORRUPT, or why it cannot be read */
    bool has_stamp;
    struct rw_stat stamp; /* of the file before it was read */
};

/* Set env, dir and is_own; the rest starts as zeros. Deinit it also after an error. */
struct rw_inventory {
    const struct rw_env *env;
    const char *dir;
    bool is_own; /* dir is a log, and no data directory */
    struct rw_inventory_item items[RW_ITEMS];
    struct rw_offset_table checkpoints[RW_CHECKPOINT_HIGH_WATERMARK + 1];
    int64_t broker_epoch; /* in the clean mark; -1: none */
    int32_t node_id;      /* in the identity; -1: none */
    struct rw_summary_end {
        struct rw_uuid topic_id;
        int32_t partition;
        int64_t end;
    } * summaries;
    size_t n_summaries, summaries_cap;
    struct rw_journal_entries journal;
};

const char *rw_item_name(enum rw_item item);

/* For the owner of the directory, who will replace the files: one that cannot be read is an
 * error. */
RW_MUST int rw_inventory_read(struct rw_inventory *inv, unsigned items);
/* For others: reads what was replaced since the last call. A file that cannot be read counts as
 * damaged. RW_E_NOMEM. */
RW_MUST int rw_inventory_refresh(struct rw_inventory *inv, unsigned items);
/* Only the first call reads. Logs that are compared with it must be opened afterwards. */
RW_MUST int rw_inventory_read_journal(struct rw_inventory *inv);
/* Frees what was read. A refresh may follow, and then yields only files that have changed. */
void rw_inventory_deinit(struct rw_inventory *inv);

/* No copy of the log starts is left, so deleted records may return. */
bool rw_inventory_lacks_starts(const struct rw_inventory *inv);
/* What was read about the log whose directory has this name, but for summary and journal. */
struct rw_log_facts rw_inventory_find(const struct rw_inventory *inv, const char *name);
/* The same after a refresh, and with what a partition's own directory adds. RW_E_NOMEM. */
RW_MUST int rw_inventory_look_up(struct rw_inventory *inv, const char *name,
                                 struct rw_log_facts *ret_facts);
/* 0: it has no summary. */
int64_t rw_inventory_summary_end(const struct rw_inventory *inv, struct rw_uuid topic_id,
                                 int32_t partition);

/* For the broker, which keeps whole summaries in a table of its own. */
struct rw_summary_reader {
    int (*each)(void *arg, struct rw_uuid topic_id, int32_t partition,
                const struct rw_log_summary *summary);
    void *arg;
    bool has_skipped; /* a damaged line */
};

/* After an error, what each() has got does not count. */
RW_MUST int rw_inventory_each_summary(const struct rw_env *env, const char *data_dir,
                                      struct rw_summary_reader *reader);
