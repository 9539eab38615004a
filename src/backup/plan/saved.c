/* See saved.h. */
#include "backup/plan/saved.h"

#include "admin/restoring.h"
#include "base/bisect.h"
#include "base/text.h"
#include "base/units.h"

const struct rw_known_setting *rw_known_find(struct rw_known_settings all, struct rw_str key)
{
    for (size_t i = 0; i < all.n; i++)
        if (rw_str_eq(all.at[i].key, key))
            return &all.at[i];
    return NULL;
}

struct rw_str rw_known_own(struct rw_known_settings all, const char *key)
{
    const struct rw_known_setting *k = rw_known_find(all, rw_str(key));
    return k && k->origin == RW_SETTING_IS_OWN ? k->value : RW_STR_NULL;
}

bool rw_known_are_restoring(struct rw_known_settings all)
{
    return rw_is_being_restored(rw_known_own(all, RW_CLOSING_KEY),
                                rw_known_own(all, RW_RESTORE_PENDING_KEY));
}

struct rw_str rw_known_pending(struct rw_known_settings all)
{
    const struct rw_str pending = rw_known_own(all, RW_RESTORE_PENDING_KEY);
    return rw_str_is(pending, RW_RESTORE_INHERITS) ? RW_STR_NULL : pending;
}

bool rw_known_are_mirroring(struct rw_known_settings all)
{
    return rw_known_are_restoring(all) && rw_known_own(all, RW_MIRROR_SOURCE_KEY).n > 0;
}

struct rw_str rw_known_moment(struct rw_known_settings all)
{
    struct rw_str origin = rw_known_own(all, RW_RESTORE_ORIGIN_KEY);
    (void)rw_text_cut(&origin, ',');
    return origin;
}

int64_t rw_known_current_ms(struct rw_known_settings all)
{
    const struct rw_str text = rw_known_own(all, RW_MIRROR_CURRENT_KEY);
    int64_t ms = 0;
    return text.n > 0 && rw_units_parse_int(text, &ms) && ms > 0 && ms < INT64_MAX ? ms : 0;
}

const struct rw_saved_topic *rw_saved_topic(const struct rw_saved_cluster *s, const char *name)
{
    const size_t at = RW_BISECT(i, s->n_topics, strcmp(s->topics[i].name, name) < 0);
    return at < s->n_topics && strcmp(s->topics[at].name, name) == 0 ? &s->topics[at] : NULL;
}

struct rw_str rw_saved_setting(const struct rw_saved_cluster *s, const struct rw_saved_topic *t,
                               const char *key)
{
    const struct rw_known_setting *k = rw_known_find(t->settings, rw_str(key));
    k = k ? k : rw_known_find(s->defaults, rw_str(key));
    return k ? k->value : RW_STR_NULL;
}

bool rw_saved_has_policy(const struct rw_saved_cluster *s, const struct rw_saved_topic *t,
                         const char *word)
{
    const struct rw_str policy = rw_saved_setting(s, t, "cleanup.policy");
    return policy.n > 0 && memmem(policy.p, (size_t)policy.n, word, strlen(word));
}

bool rw_saved_lacks_cold(const struct rw_saved_topic *t)
{
    for (int32_t i = 0; i < t->n_partitions; i++)
        if (t->partitions[i].first_held > t->partitions[i].start)
            return true;
    return false;
}

const struct rw_user_scram_credential_record *rw_saved_user(const struct rw_saved_access *a,
                                                            struct rw_str name, int8_t mechanism)
{
    for (size_t i = 0; i < a->n_users; i++)
        if (rw_str_eq(a->users[i].name, name) && (!mechanism || a->users[i].mechanism == mechanism))
            return &a->users[i];
    return NULL;
}

bool rw_saved_keys_are_same(const struct rw_user_scram_credential_record *a,
                            const struct rw_user_scram_credential_record *b)
{
    return a && b && a->stored_key.n == b->stored_key.n &&
           memcmp(a->stored_key.p, b->stored_key.p, a->stored_key.n) == 0;
}

bool rw_restore_is_of_coordinators(const char *topic)
{
    return strcmp(topic, "__consumer_offsets") == 0 || strcmp(topic, "__transaction_state") == 0 ||
           strcmp(topic, "__share_group_state") == 0;
}
