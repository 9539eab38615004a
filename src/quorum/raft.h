/*
 * One node of the metadata quorum: Raft as Kafka speaks it (KIP-595, 630, 853, 996), in which
 * followers fetch. A step machine: no clock, no socket, no disk.
 *
 * Who runs it carries out the actions of a step in their order, each to its end before the next,
 * then sends out->reply, and only then steps again. Records are the exception: they are written at
 * once and become durable later, which FLUSHED tells. A crash may come at any point.
 */
#pragma once

#include "quorum/messages.h"

#define RW_RAFT_NEVER INT64_MAX

enum rw_raft_role {
    RW_RAFT_UNATTACHED, /* knows no leader; also a leader that has resigned or restarted */
    RW_RAFT_FOLLOWER,
    RW_RAFT_PROSPECTIVE, /* asks whether it would be elected */
    RW_RAFT_CANDIDATE,
    RW_RAFT_LEADER
};

/* What must survive a crash, beside the log. */
struct rw_raft_ballot {
    int32_t epoch;
    struct rw_raft_key vote; /* id -1: none in this epoch */
};

struct rw_raft_settings {
    struct rw_raft_voter self;
    struct rw_raft_voters seeds; /* where else the leader is asked for; only addresses count */
    int64_t fetch_timeout_us;    /* a leader that is silent for so long is given up */
    int64_t election_timeout_us; /* an election gets between once and twice this */
    int64_t founding_wait_us;    /* until most voters found a cluster without the rest; -1: never */
    int64_t restart_wait_us;     /* until most voters elect the first leader since their start */
    uint64_t seed;               /* of its random numbers */
    /* A sole voter whose log nobody else has ever seen goes on in its last epoch. */
    bool resumes;
};

/* A batch of the log. */
struct rw_raft_entry {
    struct rw_raft_mark mark;
    const struct rw_raft_voters *voters; /* of a Voters record in it, or NULL */
};

enum rw_raft_event_kind {
    RW_RAFT_TICK,    /* at r->wake_us; more do no harm. The first step is one. */
    RW_RAFT_REQUEST, /* request, is_repeat; gets out->reply */
    RW_RAFT_REPLY,   /* number, reply; NULL: the connection failed or the time ran out */
    /* entries: the log has these batches too. After TAKE_RECORDS, WRITE_EPOCH and WRITE_VOTERS,
     * with none if that failed; and whenever the leader has appended records of its own. */
    RW_RAFT_WRITTEN,
    RW_RAFT_FLUSHED,      /* offset: the log, as it is now, is durable below it */
    RW_RAFT_INSTALLED,    /* after INSTALL. entries: one, the snapshot; none: nothing has changed */
    RW_RAFT_TRIMMED,      /* mark: the newest snapshot, of committed records; offset: log start */
    RW_RAFT_ADD_VOTER,    /* voter, timeout_us. Refused in out->reply, or CHANGED follows */
    RW_RAFT_REMOVE_VOTER, /* the same */
    RW_RAFT_PIN_VOTERS,   /* from now on a leader writes the voters of the settings into the log */
    RW_RAFT_RESIGN,       /* a leader lets another lead */
    RW_RAFT_RETIRE        /* the same, and this node never stands or fetches again */
};

struct rw_raft_event {
    enum rw_raft_event_kind kind;
    int64_t now_us;
    const struct rw_raft_request *request;
    bool is_repeat; /* a fetch that has waited */
    uint64_t number;
    const struct rw_raft_reply *reply;
    const struct rw_raft_entry *entries;
    size_t n_entries;
    int64_t offset;
    struct rw_raft_mark mark;
    const struct rw_raft_voter *voter;
    int64_t timeout_us;
};

enum rw_raft_action_kind {
    RW_RAFT_SAVE,       /* r->ballot and r->is_new, durably */
    RW_RAFT_SEND,       /* request, to, number, timeout_us; one REPLY follows, whatever happens */
    RW_RAFT_CUT,        /* offset: the log ends there, durably and all of it durable */
    RW_RAFT_TAKE_PIECE, /* offset: where in the snapshot the reply's piece belongs */
    RW_RAFT_CHANGED,    /* error, why: how ADD_VOTER or REMOVE_VOTER has ended */
    RW_RAFT_LOST,       /* the leader lacks records that were committed: this node must stop */
    /* Each of the rest is the last action of its step, and the next event is its report. */
    RW_RAFT_TAKE_RECORDS, /* append those of the reply */
    RW_RAFT_WRITE_EPOCH,  /* append a LeaderChange record, with voters in its batch if not NULL */
    RW_RAFT_WRITE_VOTERS, /* append a Voters record of r->change.voters */
    RW_RAFT_INSTALL       /* the pieces are r->download.snapshot: it replaces the log, durably */
};

struct rw_raft_action {
    enum rw_raft_action_kind kind;
    struct rw_raft_request request;
    struct rw_raft_voter to; /* id -1: a seed */
    uint64_t number;
    int64_t timeout_us, offset;
    int16_t error;
    const char *why;
    const struct rw_raft_voters *voters;
};

struct rw_raft_out {
    size_t n;
    struct rw_raft_action actions[2 * RW_RAFT_VOTERS_MAX + 6];
    struct rw_raft_reply reply;
    const char *why; /* words for reply.error, or NULL */
    /* FETCH: the reply has no news. It may be held back until then, and the request stepped again,
     * as a repeat, after other steps. 0: send it now. */
    int64_t hold_us;
};

/* Requests to one node, one at a time. */
struct rw_raft_line {
    uint64_t number; /* of the one whose reply counts; 0: none is out */
    int64_t next_us, pause_us;
};

/* Another voter. */
struct rw_raft_peer {
    struct rw_raft_key key; /* with the directory that it has fetched with */
    bool has_granted;
    bool can_vote;  /* by a fetch since the last change of the voters began */
    int64_t new_at; /* it is new, and the record at this offset must commit; -1: not new */
    struct rw_raft_line line;
    int64_t end;      /* it has the leader's log below this, durably; -1: not known */
    int64_t told;     /* the high watermark that it was sent */
    int64_t heard_us; /* by the leader */
    int64_t fetched_us;
};

/* A new node that is not a voter in the leader's log. */
struct rw_raft_newcomer {
    struct rw_raft_key key;
    int64_t new_at; /* as for a voter; 0: the entry is free */
};

/* May be read; only a step changes it. */
struct rw_raft {
    struct rw_raft_settings settings;
    struct rw_raft_outline log;
    int64_t durable;
    int64_t committed; /* never falls; records below it may be applied */
    struct rw_raft_ballot ballot;
    enum rw_raft_role role;
    int32_t leader; /* of ballot.epoch; -1: none is known */
    struct rw_raft_address leader_at;
    int64_t wake_us;

    /* The leader that it followed last. */
    struct {
        int32_t id, epoch;
        int64_t heard_us;
    } followed;

    int64_t now_us, deadline_us;
    uint64_t random, numbers;
    bool is_new; /* it may have lost votes or records, and has not caught up since (found.c) */
    bool has_retired, pins_voters;
    struct rw_raft_peer peers[RW_RAFT_VOTERS_MAX]; /* as log.voters */
    size_t n_peers;
    int lost_elections;    /* in a row */
    bool has_known_leader; /* since it started */
    int64_t
        most_since_us; /* most voters would elect it, and it waits for the rest; or RW_RAFT_NEVER */

    /* found.c */
    struct {
        bool is_ruled_out; /* some node has records */
        /* As log.voters, in this election or the last one. It tells the operator who is missing. */
        bool has_agreed[RW_RAFT_VOTERS_MAX];
    } founding;

    /* follow.c */
    struct rw_raft_line fetch, update;
    struct rw_raft_address asked_at;
    size_t next_seed;
    int failures;                 /* of fetches, in a row */
    bool has_fetched;             /* from this leader, and it has not said that it goes */
    int64_t leader_has_committed; /* by its last answer; -1: it has not said */
    struct {
        struct rw_raft_mark snapshot; /* end -1: none is being fetched */
        int64_t position;
    } download;

    /* catch_up.c */
    struct rw_raft_newcomers {
        struct rw_raft_newcomer items[RW_RAFT_VOTERS_MAX];
        struct rw_raft_line write;
    } newcomers;

    /* lead.c, change.c */
    int64_t epoch_start;
    struct {
        enum { RW_RAFT_NO_CHANGE, RW_RAFT_CHANGE_WAITS, RW_RAFT_CHANGE_WRITTEN } stage;
        struct rw_raft_voters voters;
        struct rw_raft_key joiner; /* id -1: nobody has to catch up */
        int64_t deadline_us;
        bool is_asked; /* CHANGED is due */
    } change;
};

/* take_log: what is on disk, all of it durable. */
void rw_raft_init(struct rw_raft *r, const struct rw_raft_settings *settings,
                  struct rw_raft_ballot ballot, struct rw_raft_outline *take_log);
/* Before the first step. is_new: as it was saved; true if nothing was ever saved and the log is
 * empty. committed: an earlier r->committed, below which the log was durable; or 0. */
void rw_raft_recall(struct rw_raft *r, bool is_new, int64_t committed);
void rw_raft_deinit(struct rw_raft *r);
/* RW_E_NOMEM, only for WRITTEN: the machine no longer knows its log and must not go on. */
RW_MUST int rw_raft_step(struct rw_raft *r, const struct rw_raft_event *e, struct rw_raft_out *out);

bool rw_raft_is_voter(const struct rw_raft *r);
/* Within the last second at most, and so long before another could be elected, it has heard from
 * its leader, or as the leader from most voters. */
bool rw_raft_is_in_touch(const struct rw_raft *r, int64_t now_us);
/* Its election would found a cluster. */
bool rw_raft_is_unfounded(const struct rw_raft *r);
static inline bool rw_raft_is_alone(const struct rw_raft *r)
{
    return r->log.voters.n == 1 && rw_raft_is_voter(r) && !r->is_new;
}
static inline int64_t rw_raft_end(const struct rw_raft *r)
{
    return rw_raft_outline_last(&r->log).end;
}
/* It leads, and a record of its own epoch is committed: r->committed is the quorum's. */
static inline bool rw_raft_is_established(const struct rw_raft *r)
{
    return r->role == RW_RAFT_LEADER && r->committed > r->epoch_start;
}
/* The reply to a fetch by a reader in the same process, which any role serves with what it knows to
 * be committed. */
void rw_raft_read(const struct rw_raft *r, struct rw_raft_mark from,
                  struct rw_raft_reply *ret_reply);
