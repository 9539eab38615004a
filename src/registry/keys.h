/* Whether a key that begins as the name of a schema has one. */
#pragma once

#include "registry/subjects.h"
#include "serde/record.h"

bool rw_subjects_own_key(struct rw_subjects *s, struct rw_str topic, const struct rw_framed *key);
