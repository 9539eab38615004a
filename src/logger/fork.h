/*
 * Logging across fork().
 *
 * The process that started the logger is the *writer* for all its descendants while it lives. Each
 * child has its own shared file, whose rings the writer reads. So a child may change its user or
 * root, exec or die, and one process still rotates the log, holds the connections and has the
 * metrics.
 *
 * A child writes for itself when its writer has ended and has no successor, when the writer can not
 * read its file, or when its appenders only make sense in its own process.
 *
 * They communicate through the header of the child's file (shared_file.h): the child names its
 * writer and requests flushes; the writer answers them and keeps a heartbeat. The writer trusts
 * nothing in that file: the child may be compromised, and the writer root.
 */
#pragma once

#include "logger/claim.h"
#include "logger/rescue.h"
#include "logger/translate.h"

struct rw_lg_engine;
struct rw_lg_child;

/* Memory that a writer shares with all that come of it. */
struct rw_lg_bell {
    _Atomic uint32_t births;
    _Atomic uint32_t births_given_up; /* of these, it will never read who has no beat yet */
    _Atomic uint32_t looks;           /* moves when it has looked for children */
    _Atomic uint32_t wake_word;       /* the writer's collector waits here */
};

/* What a process needs of the one that writes for it. */
struct rw_lg_writer {
    uint64_t number; /* rw_lg_shared.number; 0: there is none */
    uint32_t pid;    /* 0: it is in another pid namespace */
    uint32_t session;
    struct rw_lg_bell *bell; /* there from its first fork() on */
    /* Mapped before the fork, since a child may lose the right to open them. May be NULL. */
    const struct rw_lg_shared *_Atomic header;
    struct rw_lg_claim *_Atomic claim;
};

struct rw_lg_family {
    /* As a child. */
    struct rw_lg_writer writer;
    struct rw_lg_writer successor; /* an ancestor that writes when the writer has ended: a daemon */
    bool writer_is_parent, writer_is_successor;
    bool has_rung;
    bool is_overlooked; /* the writer could not read its rings */
    uint32_t birth;     /* the bell's count with this process */
    /* As the writer, or its successor. */
    struct rw_lg_writer self;
    struct rw_lg_child *children;
    uint32_t births; /* of the bell, when they were looked for */
    int64_t look_ns; /* when to do so again */
    uint64_t taken;  /* records of children */
};

/* ---- who writes for a child: fork_choice.c ---- */

/* Its process, for certain. These two may take a descriptor for a moment. */
bool rw_lg_writer_has_ended(const struct rw_lg_writer *w);
bool rw_lg_writer_lives(const struct rw_lg_writer *w);
bool rw_lg_writer_has_closed(const struct rw_lg_writer *w);
/* Unmaps header and claim. */
void rw_lg_writer_deinit(struct rw_lg_writer *w);
bool rw_lg_has_rings_in_usual_folder(const struct rw_lg_engine *e);

/* Before fork(): notes what the child will want to know. Of a process that is itself a child and
 * has not logged yet, too. */
void rw_lg_fork_prepare(struct rw_lg_engine *e);
/* In the child, at once. */
void rw_lg_fork_begin_child(struct rw_lg_engine *parents);
/* In a child that has not logged yet: its writer has ended, and it could be that of its own
 * children. */
bool rw_lg_fork_needs_writer(const struct rw_lg_engine *parents);
/* Likewise: it has left its writer's session, so that one may be about to end. */
bool rw_lg_fork_is_daemon(const struct rw_lg_engine *parents);
/* With a child's first record: decides who writes for `e`. */
void rw_lg_fork_choose_writer(struct rw_lg_engine *e);

/* ---- as a child: fork_child.c ---- */

void rw_lg_fork_set_writer(struct rw_lg_engine *e, const struct rw_lg_writer *w);
/* After a fork() or a close: calls ask no other process to write. */
void rw_lg_fork_set_no_writer(void);
/* Its rings are there: tells the writer. */
void rw_lg_fork_announce_child(struct rw_lg_engine *e);
/* Another process writes for this one. Signal-safe. */
bool rw_lg_fork_has_writer(void);
/* Its parent has no logger that lives: it has started the log, or goes on with it. */
bool rw_lg_fork_is_first(const struct rw_lg_engine *e);
/* Waits as long as somebody writes for `e`, with `lock` held. False: the logger ends. */
bool rw_lg_fork_watch_writer(struct rw_lg_engine *e);
/* Waits until the writer has written what is in the rings. RW_E_TIMEOUT; RW_E_NOT_FOUND: there is
 * none (any more). Signal-safe. */
int rw_lg_fork_request_flush(int64_t deadline_ns);

/* ---- as the writer: fork_parent.c; with `lock` held ---- */

/* Makes ready what children need and a root may have no right to make by its first fork(). */
void rw_lg_fork_prepare_as_root(struct rw_lg_engine *e);
/* It reads this file. */
bool rw_lg_fork_is_attached(const struct rw_lg_engine *e, const char *path);
/* Somebody who lives has this file. True: it is a child, and known from now on. */
bool rw_lg_fork_attach_child(struct rw_lg_engine *e, const char *path);
/* Moves what children have logged to the journal. *ret_full: there is more, but no room. True:
 * there was something, or somebody asks. */
bool rw_lg_fork_collect(struct rw_lg_engine *e, bool *ret_full);
/* At the close: children write themselves from now on. */
void rw_lg_fork_leave(struct rw_lg_engine *e);
