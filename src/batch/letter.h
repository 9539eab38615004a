/*
 * What a dead letter says about itself (dead_letter.h), and what it becomes when it is replayed.
 * `rollway dlq` and the broker's API both decide by these functions.
 */
#pragma once

#include "batch/batch.h"
#include "batch/dead_letter.h"

enum { RW_DEAD_DIGITS = 24, RW_DEAD_TOPIC_SIZE = 250 };

struct rw_dead_letter {
    const char *topic; /* of dead letters */
    int32_t partition;
    int64_t offset, timestamp;
    struct rw_slice key, value;
    const struct rw_record_header *headers; /* all of them */
    int n_headers;
    /* Of the headers; p NULL: it has none. */
    struct rw_slice reason, code, from_topic, from_partition, from_offset, time;
    struct rw_slice refused; /* `key` and `value` then come from headers too */
    int64_t replayed;
    /* letter_frameworks.c's. NULL: the letter has Rollway's headers, or none. */
    const struct rw_dead_framework *framework;
    char partition_digits[RW_DEAD_DIGITS], offset_digits[RW_DEAD_DIGITS];
};

/* Whether topics of this name hold dead letters, by Rollway's or a framework's convention. */
bool rw_dead_is_topic_name(const char *topic);
/* Fills in the rest of a letter that has its record and its headers. */
void rw_dead_take_headers(struct rw_dead_letter *l);
/* A header's text as a number that is not negative; -1: it is none. */
int64_t rw_dead_number(struct rw_slice text);
bool rw_dead_is(struct rw_slice text, const char *value);

/* ---- replaying ---- */

/* False: it only names its record. */
bool rw_dead_has_record(const struct rw_dead_letter *l);
/* False: it does not say, and the name of its own topic does not tell. */
bool rw_dead_source_topic(const struct rw_dead_letter *l, char ret_topic[RW_DEAD_TOPIC_SIZE]);
/* Among n: the one it came from, if it returns to its source and that has it; else the one of its
 * key, as every producer would choose; else any, but always the same. */
int32_t rw_dead_replay_partition(const struct rw_dead_letter *l, int32_t n, bool is_to_source);
/* Its own headers, without those of dead letters, and how often it was replayed. `to` has room for
 * one more than the letter has, and `count` stays as long as they do. Returns their number. */
size_t rw_dead_replay_headers(const struct rw_dead_letter *l, struct rw_record_header *to,
                              char count[RW_DEAD_DIGITS]);

/* ---- the headers of Spring, Kafka Connect and Kafka Streams (letter_frameworks.c) ---- */

/* Sets the letter's source, reason and code from the framework that has named a source last. */
void rw_dead_take_framework_headers(struct rw_dead_letter *l);
/* Whether the letter's framework added this header when the record failed. */
bool rw_dead_is_framework_header(const struct rw_dead_letter *l, struct rw_str name);
/* Whether it is one of those that the letter's source and timestamp were taken from. */
bool rw_dead_is_source_header(const struct rw_dead_letter *l, struct rw_str name);
