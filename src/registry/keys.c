/* See keys.h. */
#include "registry/keys.h"

#include <stdio.h>
#include "batch/dead_letter.h"

/* Ids are given in turn, so a copy that lags can lack only the next ones. One hash in a billion
 * begins as one of them does. */
enum { NEXT_IDS = 1000, SUBJECT_BYTES = 300 };

static bool has_key_subject(struct rw_subjects *s, struct rw_str topic)
{
    char name[SUBJECT_BYTES];
    (void)snprintf(name, sizeof(name), "%.*s-key", (int)topic.n, topic.p);
    const struct rw_subject *subject = rw_subjects_find(s, rw_str(name));
    return subject && subject->n_versions > 0;
}

/* Every 64-bit number from 2^24 on has an id in it, so for those the topic has to say so too. */
static bool takes_short_keys(struct rw_subjects *s, struct rw_str topic)
{
    const struct rw_str origin = {topic.p, topic.n - (int32_t)strlen(RW_DLQ_SUFFIX)};
    return has_key_subject(s, topic) ||
           (origin.n > 0 && memcmp(topic.p + origin.n, RW_DLQ_SUFFIX, strlen(RW_DLQ_SUFFIX)) == 0 &&
            has_key_subject(s, origin));
}

bool rw_subjects_own_key(struct rw_subjects *s, struct rw_str topic, const struct rw_framed *key)
{
    if (key->by_guid)
        return rw_subjects_id(s, (struct rw_schema_key){-1, key->guid}) ||
               rw_subjects_erased_guid(s, key->guid);
    const bool is_given = rw_subjects_id(s, (struct rw_schema_key){.id = key->id}) ||
                          rw_subjects_erased_id(s, key->id) ||
                          (key->id > s->highest_id && key->id - s->highest_id <= NEXT_IDS);
    return is_given && (!rw_framed_is_number(key, RW_RECORD_KEY) || takes_short_keys(s, topic));
}
