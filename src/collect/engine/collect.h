/* What the files of the collector's engine share. README.md explains the words. */
#pragma once

#include <dirent.h>
#include <stdio.h>
#include "base/map.h"
#include "collect/engine/child.h"
#include "collect/engine/collector.h"
#include "collect/engine/content.h"
#include "collect/machines.h"
#include "collect/jobs.h"
#include "collect/kinship.h"
#include "collect/lines.h"
#include "collect/names.h"
#include "logger/spool/ship_thread.h"
#include "os/ticks.h"

enum { RW_COLLECT_READ_BYTES = 256 << 10 }; /* of one file in its turn */

/* What seek.c is to look for: files that were written since these times. 0: none. */
struct rw_collect_wish {
    int64_t sequels_ns;
    int64_t missed_ns; /* that were both begun and rotated between two looks */
};

struct rw_collect_log {
    char *path, *label;
    uint32_t pattern; /* as in a place */
    uid_t linked_by;  /* as in links.h; unless it is 0, only that user's files belong to the log */
    bool is_wanted;   /* else its trails are only remembered */
    bool is_unlisted; /* its folder may have been listed before it was known */
    bool is_new;      /* a new pattern has led to it in this scan: its rotated files are history */
    bool has_rotated; /* it has got another file since the last seek */
    struct rw_collect_wish wish;
    size_t n_trails;
    struct rw_buf labels;
    bool has_all_labels, has_context;
    bool is_in_utc; /* its timestamps without a zone */
    struct rw_collect_context context;
    int64_t idle_ms; /* since when it has had nothing more; 0: it has */
};

enum rw_collect_role {
    RW_COLLECT_UNDECIDED, /* decide.c has not been able to look at it yet */
    RW_COLLECT_COPY,      /* another trail's file has all that it has */
    RW_COLLECT_FOLLOWED   /* only these are stored; one with at.lost_ms has no file */
};

struct rw_collect_trail {
    struct rw_collect_place at;  /* without its texts */
    struct rw_collect_file read; /* when it was last known to have the mark */
    struct rw_collect_mark end;  /* of a compressed file, to spare a second look; else zero */
    struct rw_collect_opening opening;
    char *path;
    struct rw_collect_log *log; /* NULL: it is forgotten */
    enum rw_collect_role role;
    uint64_t device; /* 0: not seen by this process */
    struct rw_collect_content content;
    int watch;                    /* of inotify; 0: none */
    uint64_t seen_scan, end_scan; /* the last that has listed it; the one that found it lost */
    uint64_t data_at;             /* the next byte behind the zeros that were read last */
    int64_t grown_ms;             /* when it was last seen to change */
    int64_t found_ms;             /* since when it is undecided */
    int64_t due_ms;               /* when it is read next; 0: when it changes */
    const char *problem;          /* why it is not read; static */
    bool is_gone;                 /* it has no name that is listed, but is still open */
    bool is_history;              /* it was rotated before the log was collected */
    bool is_unverified;           /* it has changed, and may have other content */
    bool was_deleted;             /* as opposed to replaced */
    bool is_stray, has_waited, was_empty; /* as in collect/kinship.h */
    bool may_be_missed;                   /* a stray that was written after its log was last seen */
    bool waits_for_piece;
    bool is_form_checked; /* by this process */
    uint8_t zone_samples; /* reads in which zone_check.c has looked for a timestamp */
    bool is_sought;       /* it is lost, and that has not been told yet */
    bool is_dirty, is_stored;
};

enum { RW_COLLECT_DELETIONS = 64 };

struct rw_collect_watch {
    int fd; /* -1: files are only polled */
    struct rw_map trails;
    long n, n_max; /* watches of files and folders */
    int newest;
    uint64_t deleted[RW_COLLECT_DELETIONS]; /* hashes of the names, since the last scan */
    size_t n_deleted;
};

/* A pass through the whole journal, after the cursor's entry has gone. */
struct rw_collect_review {
    struct rw_collect_boots before, seen;
    struct rw_buf cursor; /* of the last entry that it has seen */
};

/* Asks which machines a folder has. A journalctl that follows does not show one that is late. */
struct rw_collect_census {
    struct rw_collect_child child;
    struct rw_buf text;
    int64_t due_ms; /* 0: the first has not ended */
};

struct rw_collect_journal {
    bool has_ended, has_failed;
    uint64_t stamp; /* of the folder, when journalctl was started */
    struct rw_collect_child child;
    struct rw_buf text;  /* what it has written and is not taken yet */
    bool repeats_cursor; /* its first entry should be the last that was taken */
    bool follows, has_caught_up, has_written;
    bool lacks_boot_all; /* journalctl does not know --boot=all */
    struct rw_collect_machines machines;
    struct rw_collect_machine *machine; /* the one that journalctl was asked for */
    struct rw_collect_census census;
    struct rw_collect_review review;
    int64_t start_ms, grown_ms;
    struct rw_collect_log log;
};

/* The lanes of the routes' topics have this number, and that of the named topic has 0. */
enum { RW_COLLECT_ROUTED_LANE = 1 };
_Static_assert((int)RW_ROUTE_TOPICS_MAX < (int)RW_LG_LANES, "each topic has a lane");

/* The lines for one topic. */
struct rw_collect_outlet {
    struct rw_lg_lane *lane; /* of a route's topic: NULL until a line goes there */
    struct rw_builder builder;
};

struct rw_collect_routes {
    struct rw_buf text;
    struct rw_collect_rules rules[RW_ROUTE_TOPICS_MAX]; /* of their topics; the others are zero */
};

static inline void rw_collect_routes_copy(struct rw_collect_routes *to,
                                          const struct rw_collect_routes *from)
{
    rw_buf_clear(&to->text);
    rw_buf_add(&to->text, rw_ingest_text(&from->text).p, from->text.n);
    memcpy(to->rules, from->rules, sizeof(to->rules));
}

struct rw_collect_routing {
    /* While newer ones cannot be applied yet, nothing is read. */
    enum { RW_COLLECT_ROUTES_CURRENT, RW_COLLECT_ROUTES_PENDING } state;
    struct rw_collect_routes routes;
    struct rw_route_topics topics;
    struct rw_ingest_options targets[RW_ROUTE_TOPICS_MAX];
    struct rw_ingest in; /* takes the finished records, with all their labels */
};

struct rw_collect_store {
    struct rw_file *lock, *positions;
    uint64_t positions_bytes, snapshot_bytes; /* 0: the next commit writes the file anew */
    struct rw_lg_spool *spool;
    struct rw_collect_outlet outlets[1 + RW_ROUTE_TOPICS_MAX]; /* as ingest/router.h numbers them */
    int64_t spool_start;           /* see positions.h; 0 once the lane has stored it */
    struct rw_lg_shipper *shipper; /* NULL: the topic has not been reached yet */
    struct rw_lg_ship_options ship;
    struct rw_lg_spooled *staged; /* batches of what is read and not yet in the spool */
    size_t n_staged, staged_cap, staged_bytes;
    struct rw_buf forgotten; /* places of trails that have ended since the last commit */
    bool is_dirty, is_full, has_told_full;
    int64_t committed_ms, full_ms;
    /* As of the last commit of the process before. */
    bool has_earlier;
    char earlier_topic[RW_LG_TOPIC];
    int64_t earlier_end;
    struct {
        char topic[RW_LG_TOPIC];
        int64_t end;
    } earlier_lanes[RW_ROUTE_TOPICS_MAX];
    int n_earlier_lanes;
};

struct rw_collector {
    struct rw_collect_options o;
    char host[256];
    struct rw_buf earlier_patterns; /* of the process before, as in a head */
    int failure;                    /* the first result that ends the collector */
    int64_t now_ms;

    struct rw_map logs;                /* by path */
    struct rw_map inodes;              /* the trails that have a file */
    struct rw_collect_trail **trails;  /* after a scan: by label, the oldest first */
    size_t n_trails, trails_cap, turn; /* whose it is to be read */
    uint64_t last_serial;
    int64_t n_open, open_max;
    uint64_t scan;
    bool wants_scan, is_unsorted, has_stale_copies;
    bool is_unsettled;  /* the last scan has left something to time */
    struct rw_map told; /* hashes of what is said only once */

    struct rw_collect_rules rules;
    struct rw_collect_routing routing;
    struct rw_collect_lines lines;
    struct rw_collect_jobs *jobs;
    enum rw_collect_job_source job_source; /* of the log that is being read */
    struct rw_buf bytes;                   /* that are being read */
    struct rw_collect_watch watch;
    struct rw_collect_journal journal;
    struct rw_collect_store store;
    struct rw_collect_topic *asker;
    uint64_t lines_read, files_lost;
    bool has_skipped; /* something could not be read */
    bool has_told_untimed;
};

static inline bool rw_collect_is_paused(const struct rw_collector *c)
{
    return c->store.is_full || c->routing.state == RW_COLLECT_ROUTES_PENDING;
}

static inline int64_t rw_collect_wall_ms(void)
{
    return rw_os_wall_ns() / 1000000;
}

/* ---- trails.c. Without memory these set c->failure, and return NULL. ---- */

void rw_collect_note(const struct rw_collector *c, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Fills in c->o.err, and returns the code. */
int rw_collect_give_up(struct rw_collector *c, int code, const char *hint, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Says it once in the life of the process. True: that was now. */
bool rw_collect_tell(struct rw_collector *c, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
bool rw_collect_has_hash(const struct rw_map *map, uint64_t hash);
void rw_collect_fail(struct rw_collector *c, int rc);
struct rw_collect_log *rw_collect_find_log(struct rw_collector *c, const char *path);
struct rw_collect_log *rw_collect_add_log(struct rw_collector *c, const char *path,
                                          const char *label);
void rw_collect_log_deinit(struct rw_collect_log *log);
void rw_collect_drop_empty_logs(struct rw_collector *c);
/* Sets the file's generation where that decides. */
struct rw_collect_trail *rw_collect_find_trail(struct rw_collector *c, const char *path,
                                               struct rw_collect_file *file, uint64_t device);
/* Another file may have its inode now, so only its content can identify it. */
void rw_collect_release_inode(struct rw_collector *c, struct rw_collect_trail *t);
bool rw_collect_knows_inode(struct rw_collector *c, uint64_t inode);
bool rw_collect_misses_inode(struct rw_collector *c, uint64_t inode);
/* It is undecided. */
struct rw_collect_trail *rw_collect_add_trail(struct rw_collector *c, struct rw_collect_log *log,
                                              const char *path, const struct rw_collect_file *file);
void rw_collect_move_trail(struct rw_collector *c, struct rw_collect_trail *t,
                           struct rw_collect_log *log, const char *path);
/* Ends it; the next rw_collect_sort_trails() frees it. */
void rw_collect_forget(struct rw_collector *c, struct rw_collect_trail *t);
void rw_collect_sort_trails(struct rw_collector *c);
void rw_collect_free_trails(struct rw_collector *c);
void rw_collect_changed(struct rw_collector *c, struct rw_collect_trail *t);
/* Opens it if need be, and looks at its size. RW_E_AGAIN: its path has become another file's. */
RW_MUST int rw_collect_open(struct rw_collector *c, struct rw_collect_trail *t);
void rw_collect_close(struct rw_collector *c, struct rw_collect_trail *t);
/* After a use: it stays open if it may still be needed, and descriptors are not short. */
void rw_collect_put_down(struct rw_collector *c, struct rw_collect_trail *t);
/* No file has its content any more. */
void rw_collect_lose(struct rw_collector *c, struct rw_collect_trail *t);
/* Its file has other content now: the mark goes to a lost trail, and `t` is undecided again. */
void rw_collect_start_over(struct rw_collector *c, struct rw_collect_trail *t);
/* RW_E_AGAIN: its file no longer has the mark, and it has started over. */
int rw_collect_verify(struct rw_collector *c, struct rw_collect_trail *t);
/* Tells it once, and counts it as skipped. */
void rw_collect_refuse(struct rw_collector *c, const char *path);
/* Tells why the file can not be read, unless it has only moved. */
void rw_collect_trouble(struct rw_collector *c, struct rw_collect_trail *t, int rc);
bool rw_collect_has_rotated_file(const struct rw_collector *c, const struct rw_collect_log *log);
bool rw_collect_is_quiet(const struct rw_collector *c, const struct rw_collect_trail *t);
/* Bytes that are known to be unread. */
uint64_t rw_collect_behind(const struct rw_collect_trail *t);

static inline bool rw_collect_has_file(const struct rw_collect_trail *t)
{
    return t->log && !t->at.lost_ms;
}

/* It is followed, and has been empty so far. */
static inline bool rw_collect_is_blank(const struct rw_collect_trail *t)
{
    return t->role == RW_COLLECT_FOLLOWED && !t->at.is_finished && !t->at.mark.first_n &&
           !t->at.mark.position;
}

/* It is a stray that shares only a first line with its log, and so is not read. */
static inline bool rw_collect_is_unproven(const struct rw_collect_trail *t)
{
    return t->is_stray && t->at.is_finished && t->at.form == RW_COLLECT_UNJUDGED;
}

/* It was last listed under the name that its program writes to. */
static inline bool rw_collect_was_live(const struct rw_collect_trail *t)
{
    return !strcmp(t->path, t->log->path);
}

/* ---- patterns.c ---- */

/* Takes the next one off a list of them; NULL at the end. */
const char *rw_collect_next_pattern(const struct rw_buf *patterns, size_t *at);
uint32_t rw_collect_pattern_id(const char *pattern);
bool rw_collect_has_pattern(const struct rw_buf *patterns, uint32_t id);
bool rw_collect_is_excluded(const struct rw_collector *c, const char *path);
/* The same for a file of this log. A link that is named may lead into a folder that is excluded. */
bool rw_collect_is_barred(const struct rw_collector *c, const struct rw_collect_log *log,
                          const char *path);
bool rw_collect_is_declared_text(const struct rw_collector *c, const struct rw_collect_trail *t);
/* Calls each() for every folder that the pattern leads to, with what names in it must match. */
void rw_collect_walk(struct rw_collector *c, const char *pattern,
                     void (*each)(void *arg, const char *folder, const char *names), void *arg);
/* Watches it, too. NULL: it is not there, or it has been told why it can not be read. */
DIR *rw_collect_open_folder(struct rw_collector *c, const char *path);

/* ---- listing.c, scan.c, decide.c, seek.c ---- */

/* Gives every file that is wanted a trail, with this scan's number. */
void rw_collect_list(struct rw_collector *c);
/* The same for a file that no operand leads to, if a trail has it. */
void rw_collect_see_stray(struct rw_collector *c, const char *path);
/* Lists, and decides what each new file is. Returns the processor time of the listing, in µs. */
int64_t rw_collect_scan(struct rw_collector *c);
void rw_collect_decide_all(struct rw_collector *c);
/* Decides a file that was followed while it was empty, if it has content now: a copy may be found
 * before anything is written to it. RW_E_AGAIN: it is no longer followed. */
RW_MUST int rw_collect_decide_late(struct rw_collector *c, struct rw_collect_trail *t);
/* Its file may have been rotated to where no operand leads. */
void rw_collect_want_seek(const struct rw_collect_trail *t);
/* Looks beyond the listed files. True: it has found some. */
bool rw_collect_seek(struct rw_collector *c, struct rw_collect_log *log);
/* For a stray with new lines. NULL: it may not be read. */
struct rw_collect_log *rw_collect_owner_of_stray(struct rw_collector *c,
                                                 const struct rw_collect_trail *t);
/* Forgets it, and names it if a log's lines may be missing without it. */
void rw_collect_drop_stray(struct rw_collector *c, struct rw_collect_trail *t);

/* ---- targets.c ---- */

/* `log` is the new target of a link. Adds a log for each target that no scan has seen. */
void rw_collect_add_missed_targets(struct rw_collector *c, const struct rw_collect_log *log);

/* ---- zone_check.c ---- */

/* Before lines of c->trails[index] are taken. */
void rw_collect_check_zone(struct rw_collector *c, size_t index, struct rw_slice unread);

/* ---- watch.c ---- */

void rw_collect_watch_open(struct rw_collector *c);
void rw_collect_watch_close(struct rw_collector *c);
void rw_collect_watch_folder(struct rw_collector *c, const char *path);
void rw_collect_watch_trail(struct rw_collector *c, struct rw_collect_trail *t);
void rw_collect_unwatch(struct rw_collector *c, struct rw_collect_trail *t);
/* Makes the files due that have changed. Does not wait. */
void rw_collect_take_events(struct rw_collector *c);
bool rw_collect_was_deleted(const struct rw_collector *c, const char *path);

/* ---- reading.c, journal.c. They return when they want their next turn; INT64_MAX: never. ---- */

int64_t rw_collect_read_files(struct rw_collector *c);
int64_t rw_collect_read_journal(struct rw_collector *c);
void rw_collect_journal_close(struct rw_collector *c);

/* ---- census.c, journal_folder.c ---- */

/* Does not wait. Returns when it wants its next turn; INT64_MAX: never. */
int64_t rw_collect_take_census(struct rw_collector *c);
void rw_collect_see_machine(struct rw_collector *c, struct rw_str id);
/* Judges the journal's folder and its machines' folders by links.h. False: something is refused,
 * and was named. *ret_stamp changes whenever another user may have added a link, also a past one.
 */
bool rw_collect_check_journal_folder(struct rw_collector *c, uint64_t *ret_stamp);

/* ---- feed.c ---- */

RW_MUST int rw_collect_feed_open(struct rw_collector *c);
void rw_collect_time_limits(const struct rw_collect_rules *rules, struct rw_ingest_options *o);
/* After c->rules or the routes have changed. */
void rw_collect_feed_rules(struct rw_collector *c);
/* Stages the lines of this log that `text` has, whose labels, context and time are filled in. */
struct rw_collect_taken rw_collect_feed(struct rw_collector *c, struct rw_collect_log *log,
                                        struct rw_collect_text text);
/* So much has to be read to be sure of a line's end, or of all its pieces. */
size_t rw_collect_long_read(const struct rw_collector *c);

/* ---- state.c, commit.c ---- */

RW_MUST int rw_collect_lock_state(struct rw_collector *c);
RW_MUST int rw_collect_load_state(struct rw_collector *c);
/* Cuts the spool back to the last commit. */
RW_MUST int rw_collect_open_spool(struct rw_collector *c);
void rw_collect_close_store(struct rw_collector *c);
/* Once store.spool_start is committed, and before the shipper starts. */
RW_MUST int rw_collect_skip_routed_lines(struct rw_collector *c);
/* Creates it if it is missing. */
RW_MUST int rw_collect_open_lane(struct rw_collector *c, const char *topic, int32_t number,
                                 struct rw_lg_lane **ret_lane);
/* For the topic with this number (ingest/router.h). */
void rw_collect_stage(struct rw_collector *c, int topic, const struct rw_record *record);
bool rw_collect_has_much_staged(const struct rw_collector *c);
/* Appends what is staged, without a commit. */
RW_MUST int rw_collect_write_spool(struct rw_collector *c);
/* Commits if much is staged. False: nothing more may be read now. */
bool rw_collect_has_room(struct rw_collector *c);
/* Sets store.is_full, or c->failure, if it can not. */
void rw_collect_commit(struct rw_collector *c);
/* Lines that the broker does not have yet. */
int64_t rw_collect_waiting_lines(struct rw_collector *c);

/* ---- routes.c ---- */

/* Compiles c->routing.routes. */
RW_MUST int rw_collect_routes_open(struct rw_collector *c);
/* What a line is read by before its topic is known: the widest times and the smallest size. */
struct rw_collect_rules rw_collect_reading_rules(const struct rw_collector *c);
/* Stages it for its topic. */
void rw_collect_route(struct rw_collector *c, const struct rw_record *record);
/* Applies what a broker has told, or sets c->routing.state. RW_E_INVAL: the routes are unusable. */
RW_MUST int rw_collect_take_rules(struct rw_collector *c, struct rw_collect_rules rules,
                                  const struct rw_collect_routes *routes);

/* ---- topic.c ---- */

/* Creates the topic and reads its rules, now and every now and then. */
RW_MUST int rw_collect_topic_open(struct rw_collector *c, struct rw_cluster *cluster);
/* False: no broker has answered yet. */
bool rw_collect_topic_rules(struct rw_collector *c, struct rw_collect_rules *ret_rules,
                            struct rw_collect_routes *routes);
void rw_collect_topic_close(struct rw_collector *c);

/* ---- progress.c ---- */

void rw_collect_put_metrics(struct rw_collector *c, struct rw_buf *out);
