/* What the file of a resume point (write/resume.h) says. Pure. */
#pragma once

#include "log/format/producers.h"
#include "log/format/txn_index.h"

struct rw_resume_point {
    int64_t base;   /* of its segment */
    int64_t offset; /* 0: there is no point */
    int64_t max_timestamp, max_timestamp_offset;
    uint32_t position;
    /* The batch that ends there. Another program may have cut the log and written others. */
    uint32_t last_at, last_crc;
    int32_t last_epoch;
    struct rw_slice aborted, snapshot, batches; /* in `file` */
    struct rw_buf file;
};

/* Starts p->file with room for the head, and adds the active segment's aborts and the producers. */
void rw_resume_encode_state(const struct rw_txn_index *aborted, const struct rw_producers *ps,
                            struct rw_resume_point *p);
void rw_resume_encode_head(struct rw_resume_point *p);
/* From p->file. False: it is torn, or of a later release. */
bool rw_resume_decode(struct rw_resume_point *p);
/* Replaces the state. RW_E_CORRUPT, RW_E_NOMEM. */
RW_MUST int rw_resume_decode_producers(const struct rw_resume_point *p, struct rw_producers *ps);
