/*
 * The headers with which Spring, Kafka Connect and Kafka Streams describe their dead letters.
 * console/src/records/frameworks.ts has the same table.
 */
#pragma once

#include "cli/dlq/dead_letter.h"

/* Sets the letter's source, reason and code from the framework that has named a source last. */
void rw_dead_take_framework_headers(struct rw_dead_letter *l);
/* Whether the letter's framework added this header when the record failed. */
bool rw_dead_is_framework_header(const struct rw_dead_letter *l, struct rw_str name);
/* Whether it is one of those that the letter's source and timestamp were taken from. */
bool rw_dead_is_source_header(const struct rw_dead_letter *l, struct rw_str name);
