/*
 * The format of the file `positions`: how far each file is read, and where the spool ends with
 * exactly those lines. It is a row of commits. The first names every file, and each later one those
 * that have changed. Numbers are big-endian; a text is its length (4), its bytes and a NUL. Pure.
 *
 *     off size field
 *       0    4  length of what follows the checksum
 *       4    4  CRC32C of that
 *       8    1  version: 1, or 2 if the head has `routing`
 *       9       the head, and any number of places: their fields in the order of the structs
 *
 * The maker of a link is the end of the label's text, and an inode's generation the end of the
 * path's, each as a NUL and 4 bytes. Earlier releases read these texts up to their first NUL, and
 * so can still take over the file.
 */
#pragma once

#include "base/buf.h"
#include "base/code.h"
#include "collect/form.h"
#include "collect/mark.h"
#include "ingest/router.h"

/* What the topic's settings say about a record. */
struct rw_collect_rules {
    int64_t retention_ms; /* 0: not known, and no line keeps its time */
    int64_t before_max_ms, after_max_ms;
    int64_t batch_bytes_max;
    int64_t has_existed; /* 1: a broker has had the topic */
};

/* What only a topic with routes needs. Each array follows its count (1). */
struct rw_collect_head_routing {
    struct rw_str routes;
    int64_t spool_start; /* the lines before it were routed into other places of the spool */
    int n_rules;
    struct rw_collect_rules rules[RW_ROUTE_TOPICS_MAX]; /* of the routes' topics, in their order */
    int n_lanes;
    struct rw_collect_lane_end {
        struct rw_str topic;
        int64_t end;
    } lanes[RW_ROUTE_TOPICS_MAX]; /* of these and of earlier routes */
};

/* Texts that were read are views of the file, and end with a NUL. */
struct rw_collect_head {
    int64_t spool_end;
    struct rw_collect_rules rules;
    struct rw_str topic;
    struct rw_str cursor;   /* of the journal's last entry */
    struct rw_str patterns; /* each with a NUL behind it; one that excludes begins with "!" */
    struct rw_str cuts;     /* parts.h */
    struct rw_collect_head_routing routing;
};

/* What a file is on the disk, as of the last look. */
struct rw_collect_file {
    uint64_t inode;
    int64_t born_ns; /* 0: the file system does not tell */
    uint64_t size;
    int64_t changed_ns;
    uint32_t generation; /* of the inode, where there is no birth time; 0: not known */
};

struct rw_collect_place {
    uint64_t serial; /* names it in later commits */
    struct rw_collect_file file;
    struct rw_collect_mark mark;
    int64_t lost_ms;  /* since when no file has this content; 0: one has */
    uint32_t pattern; /* the CRC32C of the one that it was found by */
    enum rw_collect_form form;
    bool is_rotated;
    bool is_finished;    /* a compressed file that was read to its end */
    struct rw_str path;  /* empty: it is forgotten */
    struct rw_str log;   /* the path that it was written under ... */
    struct rw_str label; /* ... and what that is called in its lines */
    bool has_linked_by;
    uint32_t linked_by; /* the user whose link has led to the log; 0: none, or a trusted one */
};

/* Returns where the commit begins, for rw_collect_end_commit(). */
size_t rw_collect_begin_commit(struct rw_buf *out, const struct rw_collect_head *head);
void rw_collect_put_place(struct rw_buf *out, const struct rw_collect_place *place);
void rw_collect_end_commit(struct rw_buf *out, size_t begin);

/*
 * Calls each() for the places of all commits, in order, and gives the last head. A torn last commit
 * is left out. RW_E_CORRUPT, RW_E_UNSUPPORTED (a later version), or what each() returns.
 */
RW_MUST int rw_collect_read_commits(struct rw_slice file,
                                    int (*each)(void *arg, const struct rw_collect_place *place),
                                    void *arg, struct rw_collect_head *ret_head);
