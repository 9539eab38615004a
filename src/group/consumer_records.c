/* The five records of a KIP-848 group: how they are written, and how they change the state. */
#include "group/consumer.h"

#include "base/hash.h"
#include "base/mem.h"

typedef struct rw_consumer_group_current_member_assignment_value assignment_value;
typedef struct rw_consumer_group_current_member_assignment_value_topic stored_topic;

static const struct rw_desc *const value_descs[] = {
    [RW_RECORD_GROUP_EPOCH] = &rw_consumer_group_metadata_value_desc,
    [RW_RECORD_MEMBER] = &rw_consumer_group_member_metadata_value_desc,
    [RW_RECORD_TARGET_EPOCH] = &rw_consumer_group_target_assignment_metadata_value_desc,
    [RW_RECORD_TARGET] = &rw_consumer_group_target_assignment_member_value_desc,
    [RW_RECORD_ASSIGNMENT] = &rw_consumer_group_current_member_assignment_value_desc,
};

union value {
    struct rw_consumer_group_metadata_value epoch;
    rw_profile profile;
    struct rw_consumer_group_target_assignment_metadata_value target_epoch;
    struct rw_consumer_group_target_assignment_member_value target;
    assignment_value assignment;
};

/* ---- write ---- */

/* member is null for a record about the whole group. */
static void write_record(struct rw_machine *m, int16_t type, const struct rw_group *g,
                         struct rw_str member, const void *value)
{
    const struct rw_group_metadata_key group_key = {g->id};
    const struct rw_consumer_group_member_metadata_key member_key = {g->id, member};
    struct rw_stored key = {type, 0, &rw_consumer_group_member_metadata_key_desc, &member_key};
    if (member.n < 0)
        key = (struct rw_stored){type, 0, &rw_group_metadata_key_desc, &group_key};
    rw_machine_write(m, &key, value ? &(struct rw_stored){0, 0, value_descs[type], value} : NULL);
}

void rw_consumer_write_epoch(struct rw_machine *m, const struct rw_group *g, int32_t epoch,
                             int64_t topics_hash)
{
    write_record(m, RW_RECORD_GROUP_EPOCH, g, RW_STR_NULL,
                 &(union value){.epoch = {epoch, topics_hash}});
}

void rw_consumer_write_target_epoch(struct rw_machine *m, const struct rw_group *g, int32_t epoch)
{
    write_record(m, RW_RECORD_TARGET_EPOCH, g, RW_STR_NULL,
                 &(union value){.target_epoch = {epoch, m->wall_ms}});
}

struct rw_member *rw_member_write_profile(struct rw_machine *m, const struct rw_group *g,
                                          struct rw_str id, const rw_profile *profile)
{
    const struct rw_member *old = g->consumer ? rw_named_get(m, &g->consumer->members, id) : NULL;
    if (!old || !rw_slice_eq(old->profile_record,
                             rw_group_encode(m, value_descs[RW_RECORD_MEMBER], 0, profile)))
        write_record(m, RW_RECORD_MEMBER, g, id, profile);
    return m->code ? NULL : rw_named_get(m, &g->consumer->members, id);
}

void rw_member_write_target(struct rw_machine *m, const struct rw_member *member,
                            struct rw_claims target)
{
    struct rw_topic_claims *t;
    size_t n = rw_claims_by_topic(m, target, &t);
    struct rw_consumer_group_target_assignment_member_value v = {
        .topic_partitions = rw_group_scratch(m, n, sizeof(*v.topic_partitions))};
    for (size_t i = 0; v.topic_partitions && i < n; i++)
        v.topic_partitions[v.n_topic_partitions++] =
            (struct rw_consumer_group_target_assignment_member_value_topic){
                .topic_id = t[i].topic, .n_partitions = t[i].n, .partitions = t[i].partitions};
    write_record(m, RW_RECORD_TARGET, member->group->group, member->id, &v);
}

static int32_t list_claims(struct rw_machine *m, struct rw_claims claims, stored_topic **ret_topics)
{
    struct rw_topic_claims *t;
    size_t n = rw_claims_by_topic(m, claims, &t);
    stored_topic *topics = *ret_topics = rw_group_scratch(m, n, sizeof(*topics));
    for (size_t i = 0; topics && i < n; i++)
        topics[i] = (stored_topic){.topic_id = t[i].topic,
                                   .n_partitions = t[i].n,
                                   .partitions = t[i].partitions,
                                   .n_assignment_epochs = t[i].n,
                                   .assignment_epochs = t[i].epochs};
    return topics ? (int32_t)n : 0;
}

void rw_member_write_assignment(struct rw_machine *m, const struct rw_member *member,
                                const struct rw_assignment *next)
{
    assignment_value v = {.member_epoch = next->epoch,
                          .previous_member_epoch = next->previous_epoch,
                          .state = (int8_t)next->state};
    v.n_assigned_partitions = list_claims(m, next->assigned, &v.assigned_partitions);
    v.n_partitions_pending_revocation =
        list_claims(m, next->revoking, &v.partitions_pending_revocation);
    write_record(m, RW_RECORD_ASSIGNMENT, member->group->group, member->id, &v);
}

/* Apache Kafka insists on this order of tombstones when it reads the log. */
void rw_member_erase(struct rw_machine *m, struct rw_member *member)
{
    const struct rw_group *g = member->group->group;
    const struct rw_str id = {rw_arena_cstr(&m->scratch, member->id), member->id.n};
    if (!id.p) {
        rw_machine_fail(m, RW_E_NOMEM);
        return;
    }
    write_record(m, RW_RECORD_ASSIGNMENT, g, id, NULL);
    write_record(m, RW_RECORD_TARGET, g, id, NULL);
    write_record(m, RW_RECORD_MEMBER, g, id, NULL);
}

void rw_consumer_erase(struct rw_machine *m, struct rw_group *g)
{
    if (!g->consumer)
        return;
    for (void *const *it = rw_group_items(m, &g->consumer->members, NULL); *it; it++)
        rw_member_erase(m, *it);
    write_record(m, RW_RECORD_TARGET_EPOCH, g, RW_STR_NULL, NULL);
    write_record(m, RW_RECORD_GROUP_EPOCH, g, RW_STR_NULL, NULL);
}

/* ---- who holds what ---- */

static uint64_t hash_claim(const struct rw_machine *m, const struct rw_claim *claim)
{
    return rw_hash_seeded(m->seed, claim, offsetof(struct rw_claim, epoch));
}

static bool is_claim(const void *item, const void *key)
{
    return rw_claim_order(item, key) == 0;
}

bool rw_consumer_is_held(const struct rw_machine *m, const struct rw_consumer_group *c,
                         const struct rw_claim *claim)
{
    return rw_map_get(&c->held, hash_claim(m, claim), is_claim, claim) != NULL;
}

/* Replaces an owned set, also in `held` unless that is NULL. A partition may be in `held` twice
 * during the replay of a compacted log, where the record that released it is gone. */
static void keep_claims(struct rw_machine *m, struct rw_map *held, struct rw_claims *own,
                        struct rw_claims next)
{
    for (size_t i = 0; held && i < own->n; i++)
        rw_map_remove(held, hash_claim(m, &own->items[i]), &own->items[i]);
    rw_free(own->items);
    rw_claims_sort(&next);
    own->items = next.n ? rw_memdup(next.items, next.n * sizeof(*next.items)) : NULL;
    own->n = own->items ? next.n : 0;
    if (own->n < next.n)
        rw_machine_fail(m, RW_E_NOMEM);
    for (size_t i = 0; held && i < own->n; i++)
        rw_machine_fail(m, rw_map_put(held, hash_claim(m, &own->items[i]), &own->items[i]));
}

/* ---- apply ---- */

static struct rw_claims read_claims(struct rw_machine *m, const stored_topic *t, int32_t n,
                                    int32_t member_epoch)
{
    struct rw_claims claims = {0};
    for (; n > 0; n--, t++)
        for (int32_t i = 0; i < t->n_partitions; i++) {
            int32_t epoch = i < t->n_assignment_epochs ? t->assignment_epochs[i] : member_epoch;
            rw_claims_add(m, &claims, (struct rw_claim){t->topic_id, t->partitions[i], epoch});
        }
    return claims;
}

static void apply_assignment(struct rw_machine *m, struct rw_member *member,
                             const assignment_value *v)
{
    struct rw_assignment *own = &member->current;
    own->epoch = v->member_epoch;
    own->previous_epoch = v->previous_member_epoch;
    own->state = (enum rw_member_state)v->state;
    keep_claims(m, &member->group->held, &own->assigned,
                read_claims(m, v->assigned_partitions, v->n_assigned_partitions, own->epoch));
    keep_claims(m, &member->group->held, &own->revoking,
                read_claims(m, v->partitions_pending_revocation, v->n_partitions_pending_revocation,
                            own->epoch));
}

static void apply_target(struct rw_machine *m, struct rw_member *member,
                         const struct rw_consumer_group_target_assignment_member_value *v)
{
    struct rw_claims claims = {0};
    for (int32_t i = 0; i < v->n_topic_partitions; i++)
        rw_claims_add_topic(m, &claims, v->topic_partitions[i].topic_id,
                            v->topic_partitions[i].partitions, v->topic_partitions[i].n_partitions);
    keep_claims(m, NULL, &member->target, claims);
}

static void apply_profile(struct rw_machine *m, struct rw_member *member, struct rw_slice value)
{
    rw_profile read;
    member->profile = (rw_profile){.instance_id = RW_STR_NULL};
    rw_arena_reset(&member->profile_memory);
    rw_keep_bytes(m, &member->profile_record, value);
    if (!member->profile_record.p)
        return;
    int rc = rw_group_decode(value_descs[RW_RECORD_MEMBER], member->profile_record,
                             &member->profile_memory, &read);
    if (rc == RW_OK && read.classic_member_metadata &&
        read.classic_member_metadata->n_supported_protocols == 0)
        read.classic_member_metadata = NULL; /* the tag was missing */
    if (rc == RW_OK)
        member->profile = read;
    rw_machine_fail(m, rc);
}

static void free_member(struct rw_machine *m, struct rw_member *member)
{
    apply_assignment(m, member, &(assignment_value){0});
    apply_profile(m, member, rw_slice(NULL, 0));
    rw_free(member->viewer);
    rw_free(member->target.items);
    rw_arena_deinit(&member->profile_memory);
    rw_deadline_stop(m, &member->session);
    rw_deadline_stop(m, &member->rebalance);
    rw_named_free(m, &member->group->members, member);
}

void rw_consumer_group_free(struct rw_machine *m, struct rw_group *g)
{
    struct rw_member *member;
    if (!g->consumer)
        return;
    for (size_t at = 0; (member = rw_map_next(&g->consumer->members, &at)); at--)
        free_member(m, member);
    rw_map_deinit(&g->consumer->members);
    rw_map_deinit(&g->consumer->held);
    rw_free(g->consumer);
    g->consumer = NULL;
}

static void note_record(unsigned *records, int type, const struct rw_machine_record *r)
{
    *records = r->value.p ? *records | 1u << type : *records & ~(1u << type);
}

static int apply_to_member(struct rw_machine *m, struct rw_consumer_group *c, int type,
                           const struct rw_machine_record *r, const union value *v)
{
    struct rw_consumer_group_member_metadata_key key;
    if (rw_group_decode(&rw_consumer_group_member_metadata_key_desc, r->key, NULL, &key))
        return RW_E_CORRUPT;
    struct rw_member *member = rw_named_ensure(m, &c->members, key.member_id, sizeof(*member));
    if (!member)
        return RW_E_NOMEM;
    member->group = c;
    if (type == RW_RECORD_MEMBER)
        apply_profile(m, member, r->value);
    else if (type == RW_RECORD_TARGET)
        apply_target(m, member, &v->target);
    else
        apply_assignment(m, member, &v->assignment);
    note_record(&member->records, type, r);
    if (!member->records)
        free_member(m, member);
    return RW_OK;
}

int rw_consumer_apply(struct rw_machine *m, struct rw_group *g, int type,
                      const struct rw_machine_record *r)
{
    union value v; /* a tombstone leaves the defaults */
    rw_message_init(value_descs[type], &v);
    int rc = r->value.p ? rw_group_decode(value_descs[type], r->value, &m->scratch, &v) : RW_OK;
    if (rc)
        return rc;
    if (!g->consumer && !(g->consumer = rw_zalloc(sizeof(*g->consumer))))
        return RW_E_NOMEM;
    struct rw_consumer_group *c = g->consumer;
    c->group = g;
    if (type == RW_RECORD_GROUP_EPOCH) {
        c->epoch = v.epoch.epoch;
        c->topics_hash = v.epoch.metadata_hash;
        c->changed_ms = r->timestamp;
        note_record(&c->records, type, r);
    } else if (type == RW_RECORD_TARGET_EPOCH) {
        c->target_epoch = v.target_epoch.assignment_epoch;
        note_record(&c->records, type, r);
    } else {
        rc = apply_to_member(m, c, type, r, &v);
    }
    if (!c->records && c->members.n == 0)
        rw_consumer_group_free(m, g);
    return rc;
}
