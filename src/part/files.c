/* Which job may work on a replica's files next. See files.h. */
#include "part/files.h"

#include "base/assert.h"

static enum rw_files_action enter(struct rw_files *f, enum rw_files_state state,
                                  enum rw_files_action action)
{
    f->state = state;
    return action;
}

static enum rw_files_action when_closed(struct rw_files *f, struct rw_files_use use)
{
    f->state = RW_FILES_CLOSED;
    if (f->fate == RW_FATE_STAY)
        return (use.wanted || f->to_cut) && !use.offline ? enter(f, RW_FILES_QUEUED, RW_FILES_QUEUE)
                                                         : RW_FILES_WAIT;
    if (use.busy)
        return RW_FILES_WAIT;
    return enter(f, RW_FILES_ENDING,
                 f->fate != RW_FATE_CLOSE && f->exist ? RW_FILES_BEGIN_END : RW_FILES_FORGET);
}

/* A cut waits for every sync, whose late end would vouch for the records that follow the cut, and
 * for the journal, which would bring the old ones back after a power cut. */
static enum rw_files_action when_open(struct rw_files *f, bool idle, struct rw_files_use use)
{
    f->state = RW_FILES_OPEN;
    if (f->fate != RW_FATE_STAY)
        return use.busy ? RW_FILES_WAIT : enter(f, RW_FILES_ENDING, RW_FILES_BEGIN_END);
    if (use.offline)
        return RW_FILES_WAIT;
    if (f->to_cut && use.in_journal)
        return RW_FILES_EMPTY_JOURNAL;
    if (f->to_cut && use.busy)
        return RW_FILES_WAIT;
    if (f->to_cut) {
        f->to_cut = false;
        return enter(f, RW_FILES_CUTTING, RW_FILES_BEGIN_CUT);
    }
    if (f->to_prune) {
        f->to_prune = false;
        return enter(f, RW_FILES_PRUNING, RW_FILES_BEGIN_PRUNE);
    }
    return idle && !use.busy ? enter(f, RW_FILES_CLOSING, RW_FILES_BEGIN_CLOSE) : RW_FILES_WAIT;
}

static enum rw_files_action when_queued(struct rw_files *f, enum rw_files_event event,
                                        struct rw_files_use use)
{
    f->state = RW_FILES_QUEUED;
    if (f->fate != RW_FATE_STAY || event == RW_FILES_DEQUEUE)
        return when_closed(f, use);
    if (event != RW_FILES_TURN)
        return RW_FILES_WAIT;
    f->exist = true;
    return enter(f, RW_FILES_OPENING, RW_FILES_BEGIN_OPEN);
}

/* A cut was decided for the log as it was. The follower decides again for the one that is found. */
static enum rw_files_action retry(struct rw_files *f, struct rw_files_use use)
{
    RW_ASSERT(use.offline && f->fate == RW_FATE_STAY);
    if (use.busy || (f->state != RW_FILES_OPEN && f->state != RW_FILES_CLOSED))
        return RW_FILES_WAIT;
    f->to_cut = false;
    return f->state == RW_FILES_OPEN ? enter(f, RW_FILES_CLOSING, RW_FILES_BEGIN_CLOSE)
                                     : enter(f, RW_FILES_QUEUED, RW_FILES_QUEUE);
}

enum rw_files_action rw_files_step(struct rw_files *f, enum rw_files_event event,
                                   struct rw_files_use use)
{
    const bool done = event == RW_FILES_DONE;
    if (event == RW_FILES_RETRY)
        return retry(f, use);
    switch (f->state) {
    case RW_FILES_CLOSED:
        return when_closed(f, use);
    case RW_FILES_QUEUED:
        return when_queued(f, event, use);
    case RW_FILES_OPENING:
        if (event == RW_FILES_NO_ROOM)
            return when_queued(f, event, use);
        if (event == RW_FILES_FAILED)
            return when_closed(f, use);
        return done ? when_open(f, false, use) : RW_FILES_WAIT;
    case RW_FILES_OPEN:
        return when_open(f, event == RW_FILES_IDLE, use);
    case RW_FILES_PRUNING:
    case RW_FILES_CUTTING:
        return done ? when_open(f, false, use) : RW_FILES_WAIT;
    case RW_FILES_CLOSING:
        if (event == RW_FILES_FAILED)
            return when_open(f, false, use);
        return done ? when_closed(f, use) : RW_FILES_WAIT;
    case RW_FILES_ENDING:
        return done ? RW_FILES_FORGET : RW_FILES_WAIT;
    }
    RW_ASSERT(false);
    return RW_FILES_WAIT;
}
