/*
 * The file that outlives the process: rings, journal and dictionary, mapped shared. Whoever finds
 * it without its owner (the owner holds a lock on it) can read what was logged and not yet written
 * (rescue.c). Offsets instead of pointers where the finder reads; host byte order.
 *
 *   header     one page (of the system, at least 4096 bytes; each part begins at one): struct
 *              rw_lg_shared
 *   controls   RW_LG_RING_CONTROL bytes for each ring: struct rw_lg_ring
 *   loggers    RW_LG_LOGGERS names of RW_LG_NAME bytes
 *   dictionary call sites (site.h), only ever appended to
 *   journal    what was collected, in the order in which it is written: a ring of bytes with one
 *              writer (collector.c) and a cursor for each appender
 *   rings      ring_bytes each
 *
 * Pages are taken when they are needed, and before they are touched (os/shared.h).
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "base/code.h"
#include "os/shared.h"

enum {
    RW_LG_VERSION = 4,  /* 3 had neither rings_used nor pads without a size; it can be read */
    RW_LG_NOBODY = 256, /* no generation; nor the 0 of a call site that is not registered */
    RW_LG_APPENDERS = 8,
    RW_LG_LOGGERS = 1024,
    RW_LG_NAME = 64,
    RW_LG_RING_CONTROL = 256,
    RW_LG_STEP_MAX = 128 * 1024,
    RW_LG_LEVELS = 6
};

#define RW_LG_MAGIC "RWRINGS"

/* Ticks to wall clock. `sequence` is odd while it is being changed. */
struct rw_lg_clock {
    _Atomic uint32_t sequence;
    uint32_t is_tsc;
    uint64_t ticks;
    int64_t wall_ns;
    double ns_per_tick;
};

/* Where an appender is. What it is about to write is noted before, so that after a kill it can be
 * told whether that came to be: `intent` != 0 says that `length` bytes go to `offset` of file
 * `inode`, and stand for the journal up to `upto`. */
struct rw_lg_cursor {
    char name[RW_LG_NAME];
    _Atomic uint64_t done; /* position in the journal up to which everything is written */
    _Atomic uint32_t intent;
    uint32_t hash; /* of the bytes: crc32c */
    uint64_t upto, device, inode, offset, length;
};

/* A ring's control block. Cache lines are kept apart by who writes them. */
struct rw_lg_ring {
    /* The thread that owns the ring. */
    _Alignas(64) _Atomic uint64_t head; /* bytes ever put */
    uint64_t limit;  /* up to here there is room, in one piece, by what was last seen of tail */
    uint8_t *data;   /* of this process */
    uint64_t bytes;  /* of the ring, a power of two */
    uint32_t thread; /* whose records follow, as an OWNER in the ring says */
    uint16_t index;
    _Atomic uint8_t busy; /* a call of put.c is inside */
    uint8_t tsc;          /* the time of a record is the processor's counter */
    /* of the logger that takes records from it; RW_LG_NOBODY: none any more */
    _Atomic uint32_t generation;
    _Atomic uint8_t waits_from; /* calls from this level on return when their record is written */
    uint64_t there;             /* so many of its bytes have pages, from the first on */
    /* In the owner's thread-local storage: 1 during any call. It may go with its thread. */
    const uint32_t *_Atomic owner_busy;
    /* Rare things, by the owner as well. */
    _Alignas(64) _Atomic uint64_t dropped[RW_LG_LEVELS];
    _Atomic uint32_t blocked, truncated;
    _Alignas(64) _Atomic uint64_t blocked_ns;
    _Atomic uint32_t used; /* a thread has it */
    _Atomic uint8_t unused;
    _Atomic uint8_t claimed; /* somebody moves the tail (only where the oldest may be dropped) */
    _Atomic uint64_t gave_up_at; /* the progress at which a call has waited in vain (ring_full.c) */
    /* The collector; who has claimed it, where the oldest may be dropped. */
    _Alignas(64) _Atomic uint64_t tail; /* bytes ever taken */
    _Atomic uint64_t taken;             /* records */
    _Atomic uint64_t peak;
    _Atomic uint32_t thread_at_tail;
    _Atomic uint32_t sleeps; /* a word: 1 while the owner waits for room; no reader needs it */
};
_Static_assert(sizeof(struct rw_lg_ring) == RW_LG_RING_CONTROL, "size of a ring's control block");

/* A record on its way from another process's file into this journal. A kill may leave it in both;
 * then this tells the finder to take it out of the source (rw_lg_rescue_finish_handover). */
struct rw_lg_handover {
    _Atomic uint64_t upto; /* the journal's head with the record in it; 0: none is under way */
    uint64_t position;     /* where it ends in the source */
    uint32_t ring, thread; /* ring UINT32_MAX: it is in the source's journal */
    uint64_t source_ticks; /* of the source's clock: file names are reused */
    char source[128];      /* the file's name, in the same folder */
};

struct rw_lg_shared {
    char magic[8];
    uint32_t version, pid;
    char name[RW_LG_NAME];
    uint64_t file_bytes, ring_bytes, journal_bytes, dictionary_bytes;
    uint64_t controls_at, loggers_at, dictionary_at, journal_at, rings_at;
    uint32_t rings, loggers;
    _Atomic uint64_t dictionary_used;
    struct rw_lg_clock clock;
    /* The collector moves records from rings to the journal in passes; [pass_from, head) is the
     * last one. After a kill between the new head and the new tails, the rings still hold the
     * records of these entries (their place tells). */
    _Alignas(64) _Atomic uint64_t head;
    uint64_t pass_from;
    _Alignas(64) struct rw_lg_cursor cursors[RW_LG_APPENDERS];
    _Atomic uint32_t closed;     /* everything was written: nothing to rescue */
    _Atomic uint32_t rings_used; /* those behind were never taken */
    /* By cursor: where its appender writes, as a hash. Two instances of one program may have two
     * logs. 0: that is the same for all. */
    uint32_t places[RW_LG_APPENDERS];
    uint64_t number; /* of the file, as long as it is there: its process, and a count; 0: no file */
    /* Another process may write for this one (fork.h). What the owner says: */
    _Alignas(64) _Atomic uint64_t writer; /* the number of its file; 0: there is none */
    _Atomic uint32_t asked;               /* how often everything was to be written */
    /* What the writer says: */
    _Alignas(64) _Atomic uint32_t answered;
    _Atomic uint32_t beat;          /* moves while it comes by */
    struct rw_lg_handover handover; /* zeros in files of release 0.1.0, as is what follows */
    uint32_t has_claim;             /* the file of claim.h beside it is its own */
    _Atomic uint32_t has_left;      /* the logger was closed: nobody here writes any more */
    /* By whoever writes this file's records, in this process or another: */
    _Atomic uint32_t progress;    /* moves while appenders work off a full journal */
    _Atomic uint64_t writer_lost; /* lines that other processes have lost while they wrote for it */
};
_Static_assert(sizeof(struct rw_lg_shared) <= 4096, "the header is one page");

struct rw_lg_map {
    struct rw_os_shared mem;
    uint64_t number; /* rw_lg_shared.number */
    char path[512];  /* "": not in a file; nothing survives a kill */
};

static inline struct rw_lg_shared *rw_lg_header(const struct rw_lg_map *m)
{
    return (struct rw_lg_shared *)(void *)m->mem.p;
}

static inline struct rw_lg_ring *rw_lg_ring(const struct rw_lg_map *m, unsigned i)
{
    return (struct rw_lg_ring *)(void *)(m->mem.p + rw_lg_header(m)->controls_at +
                                         (size_t)i * RW_LG_RING_CONTROL);
}

/* Where the bytes of ring i lie. */
uint64_t rw_lg_ring_at(const struct rw_lg_shared *h, unsigned i);
/* Room and pages are given by so many bytes. */
static inline uint64_t rw_lg_ring_step(const struct rw_lg_ring *r)
{
    return r->bytes / 8 < RW_LG_STEP_MAX ? r->bytes / 8 : RW_LG_STEP_MAX;
}

/* The right to move the tail, for as long as it takes to copy what is there. False: not now. */
static inline bool rw_lg_ring_claim(struct rw_lg_ring *r)
{
    return !atomic_exchange_explicit(&r->claimed, 1, memory_order_acquire);
}
static inline void rw_lg_ring_unclaim(struct rw_lg_ring *r)
{
    atomic_store_explicit(&r->claimed, 0, memory_order_release);
}

struct rw_lg_shape {
    const char *dir; /* NULL: no file */
    const char *name;
    uint64_t ring_bytes, journal_bytes,
        dictionary_bytes; /* powers of two, but for the dictionary */
    uint32_t rings;
    uint32_t page_bytes; /* 0: the system's */
};

/* Creates `<dir>/<name>.<pid>.<n>.rings` and maps it, with nothing in it: it takes no memory yet.
 * Without a file (dir NULL) in memory of this process. */
RW_MUST int rw_lg_map_reserve(const struct rw_lg_shape *shape, uint32_t pid,
                              struct rw_lg_map *ret_map);
/* Makes rings of it. RW_E_FULL. */
RW_MUST int rw_lg_map_begin(const struct rw_lg_shape *shape, uint32_t pid, struct rw_lg_map *m);
/* Both, with words. */
RW_MUST int rw_lg_map_new(const struct rw_lg_shape *shape, uint32_t pid, struct rw_lg_map *ret_map,
                          struct rw_err *ret_err);
/* Maps what another process left and checks that it is what it says. LOCKED: its owner lives. */
RW_MUST int rw_lg_map_open(const char *path, struct rw_lg_map *ret_map, struct rw_err *ret_err);
/* Maps the file of a process that lives. The header is a copy, so that what was checked stays as it
 * is; *ret_live is the one that its process sees. */
RW_MUST int rw_lg_map_attach(const char *path, struct rw_lg_map *ret_map,
                             struct rw_lg_shared **ret_live);
/* From a view of the header of a process that has ended. All but the header is read-only. */
RW_MUST int rw_lg_map_inherit(const struct rw_lg_shared *view, struct rw_lg_map *ret_map);
/* Also of any other map, with `live` NULL. */
void rw_lg_map_detach(struct rw_lg_map *m, struct rw_lg_shared *live);
/* The same from a copy in memory: the file stays as it is, and free for whoever takes it over. */
RW_MUST int rw_lg_map_copy(const char *path, struct rw_lg_map *ret_map, struct rw_err *ret_err);
/* Whether the process lives that has the file of this name and number. */
bool rw_lg_map_lives(const char *dir, const char *name, uint64_t number);
/* This process has no right or no path to open it. */
bool rw_lg_map_is_out_of_reach(const char *dir, const char *name, uint64_t number);
/* By the name of its file, which its process can not forge by writing to it. */
bool rw_lg_map_has_number(const struct rw_lg_map *m, uint64_t number);
/* Takes the name away. The memory stays for threads that are still inside a call. */
void rw_lg_map_unlink(struct rw_lg_map *m);
void rw_lg_map_free(struct rw_lg_map *m);
/* Gives the file back, for whoever goes on with it. The rings' control blocks stay where they are:
 * a call may just be looking at its ring. */
void rw_lg_map_retire(struct rw_lg_map *m);
/* Makes pages of the ring available, so that the first `bytes` of it are there. False: there is no
 * space. */
bool rw_lg_ring_populate(struct rw_lg_map *m, struct rw_lg_ring *r, uint64_t bytes);
