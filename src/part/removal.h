/*
 * Why a replica's log is changed other than by appends, and what is kept of the records that go.
 * Committed records go only when their replacement is whole, or on an order that is newer than they
 * are. Pure.
 */
#pragma once

enum rw_cut_reason {
    RW_CUT_NONE,
    RW_CUT_UNCOMMITTED,
    RW_CUT_IN_DOUBT,     /* they may have been committed */
    RW_CUT_GIVEN_UP,     /* by an unclean election or a lazy flush */
    RW_CUT_OUT_OF_RANGE, /* what is committed, the leader has deleted */
    RW_CUT_EMPTY,        /* no record goes */
    RW_CUT_IN_BUCKET,
    /* The leader will send them again. */
    RW_CUT_TOMBSTONES, /* it may have missed some */
    RW_CUT_ANEW,       /* the same, but others may count on it; or it cannot be mended in place */
    /* No intact record goes. */
    RW_CUT_PUT_OFF, /* it notes on disk that it must be copied anew */
    RW_CUT_MENDING,
    RW_CUT_REASONS
};

enum rw_cut_keeps {
    RW_KEEPS_NOTHING,
    RW_KEEPS_A_COPY,      /* in a directory *-stray, for the operator */
    RW_KEEPS_FORMER_COPY, /* the whole log, until the new one is whole: log/repair/reopen.h */
    RW_KEEPS_ALL
};

struct rw_cut_rule {
    enum rw_cut_keeps keeps;
    const char *words; /* for the log, when it is done; NULL: nothing is said */
};

struct rw_cut_rule rw_cut_rule(enum rw_cut_reason reason);
