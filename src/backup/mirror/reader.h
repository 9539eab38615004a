/* The last committed record of a part of one partition, in either cluster. It blocks. */
#pragma once

#include "backup/live_reader.h"
#include "backup/mirror/transcript.h"

RW_MUST int rw_live_last_record(struct rw_live_range range, struct rw_last_record *ret_last);
