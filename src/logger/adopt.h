/* Taking over what earlier processes of the same application left when they were killed (rescue.h):
 * it goes into the journal before anything of this process does, and from there to the appenders
 * that had not written it. */
#pragma once

#include "logger/claim.h"
#include "logger/destination.h"
#include "logger/translate.h"

/* What a child has of its writer that has ended (claim.h). */
struct rw_lg_inherited {
    struct rw_lg_claim *claim; /* NULL: nothing */
    struct rw_lg_map map;
    bool is_claimed;
};

struct rw_lg_adoption {
    struct rw_lg_collector *collector;
    struct rw_lg_sites *sites;
    const char *dir, *name;
    const struct rw_lg_config *config;
    const char *folder; /* the working directory at the start */
    const struct rw_lg_appender *appenders;
    unsigned n_appenders;
    /* The journal is full: lets the appenders work; false: give up (the file stays for the next
     * start). Returns the floor. */
    bool (*wait)(void *arg, uint64_t *ret_floor);
    void *arg;
    uint64_t number; /* rw_lg_shared.number of this process */
    /* This process is reading that file already. */
    bool (*known)(void *arg, const char *path);
    /* A process that lives has it. True: it is known from now on. */
    bool (*living)(void *arg, const char *path);
    struct rw_lg_inherited *inherited;
    bool has_found;       /* a file whose lines belong here */
    uint64_t records;     /* how many were taken over */
    uint64_t of_children; /* and of processes for which this one writes */
    /* somebody had a file: its process, or `rollway logger rescue`, for as long as it copies */
    bool held;
    int64_t rank, next_rank; /* of the files whose turn it is, in rw_lg_adopt() */
};

/* First, before any appender works: what was being written when a process was killed is looked up
 * where it was to go, so that it is neither missing nor there twice. */
void rw_lg_adopt_settle(struct rw_lg_adoption *a);
void rw_lg_adopt(struct rw_lg_adoption *a);
/* The same while appenders already write, when their destinations can not be asked what became of a
 * write: only files that had none under way. The others wait for the next start. */
void rw_lg_adopt_settled(struct rw_lg_adoption *a);

/* The same two steps for `inherited`. */
void rw_lg_inherited_settle(struct rw_lg_adoption *a);
void rw_lg_inherited_adopt(struct rw_lg_adoption *a);
void rw_lg_inherited_deinit(struct rw_lg_inherited *i);
