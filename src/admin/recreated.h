/*
 * `restore --replace` copies the records of a recreated topic to another topic before it deletes
 * it. Both are then being restored (restoring.h), with the origin "<id of the recreated
 * topic>,recreated". The copy stays in that state until the saved topic has been created, and
 * meanwhile brokers create no topic of that name automatically.
 */
#pragma once

#include <stdio.h>
#include "base/text.h"
#include "base/uuid.h"

#define RW_RECREATED "recreated"

enum { RW_RECREATED_COPIES_MAX = 20, RW_RECREATED_NAME_SIZE = 300 };
enum { RW_RECREATED_ORIGIN_SIZE = RW_UUID_TEXT_SIZE + sizeof(RW_RECREATED) };

/* TOPIC.recreated for the number 1, then TOPIC.recreated.2 and so on. */
static inline void rw_recreated_copy_name(struct rw_str topic, int number,
                                          char ret_name[RW_RECREATED_NAME_SIZE])
{
    if (number == 1)
        (void)snprintf(ret_name, RW_RECREATED_NAME_SIZE, "%.*s." RW_RECREATED, topic.n, topic.p);
    else
        (void)snprintf(ret_name, RW_RECREATED_NAME_SIZE, "%.*s." RW_RECREATED ".%d", topic.n,
                       topic.p, number);
}

static inline struct rw_str rw_recreated_origin(struct rw_uuid id,
                                                char buffer[RW_RECREATED_ORIGIN_SIZE])
{
    char text[RW_UUID_TEXT_SIZE];
    rw_uuid_format(id, text);
    (void)snprintf(buffer, RW_RECREATED_ORIGIN_SIZE, "%s," RW_RECREATED, text);
    return rw_str(buffer);
}

static inline bool rw_origin_is_recreated(struct rw_str origin)
{
    (void)rw_text_cut(&origin, ',');
    return rw_str_is(origin, RW_RECREATED);
}
