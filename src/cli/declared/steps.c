/* See steps.h. */
#include "cli/declared/steps.h"

#include <stdlib.h>
#include "admin/access.h"
#include "admin/topics.h"
#include "base/assert.h"
#include "cli/access/quotas.h"
#include "client/admin/configure.h"
#include "meta/prefix_limits.h"

struct sender {
    struct rw_admin *admin;
    struct rw_arena *arena;
    const char *what;
};

static int send_request(const struct sender *to, struct rw_admin_request request)
{
    return rw_admin_demand(to->admin, RW_CONTROLLER, request, to->what, NULL);
}

static int change_settings(const struct sender *to, struct rw_resource of, const struct rw_step *s)
{
    struct rw_pair *changes = rw_arena_array(to->arena, s->n_differences + 1, sizeof(*changes));
    for (size_t i = 0; i < s->n_differences; i++)
        changes[i] = (struct rw_pair){s->differences[i].name, s->differences[i].is};
    return s->n_differences == 0
               ? RW_OK
               : rw_admin_alter_settings(to->admin, of, changes, (int32_t)s->n_differences,
                                         to->what, to->arena);
}

static int change_topic(const struct sender *to, const struct rw_step *s)
{
    const struct rw_item *t = s->item;
    const struct rw_topic_spec spec = {t->name, t->topic.partitions, (int16_t)t->topic.replicas,
                                       t->values.at, (int32_t)t->values.n};
    if (s->action == RW_STEP_CREATE)
        return send_request(to, rw_build_create_topics(to->arena, &spec, 1, false));
    if (s->action == RW_STEP_DELETE)
        return send_request(to, rw_build_delete_topics(to->arena, &t->name, 1, RW_ERASE_LATER));
    const int rc = change_settings(to, RW_OF_TOPIC(t->name.p), s);
    return rc || !s->adds_partitions
               ? rc
               : send_request(to, rw_build_add_partitions(to->arena, &spec, 1, false));
}

static void take_limit(struct rw_str name, struct rw_str value, int64_t of[RW_LIMIT_KINDS])
{
    struct rw_err err;
    of[rw_limit_named(name)] = -1;
    const int rc = value.n < 0 ? RW_OK : rw_limit_read((struct rw_pair){name, value}, of, &err);
    RW_ASSERT(rc == RW_OK); /* rw_item_add_limits() has written it */
}

/* The request replaces all limits of the prefix, so it repeats those that stay. */
static int change_limits(const struct sender *to, const struct rw_step *s)
{
    int64_t of[RW_LIMIT_KINDS];
    rw_limits_clear(of);
    for (size_t i = 0; s->was && i < s->was->values.n; i++)
        take_limit(s->was->values.at[i].name, s->was->values.at[i].value, of);
    for (size_t i = 0; i < s->n_differences; i++)
        take_limit(s->differences[i].name, s->differences[i].is, of);
    return send_request(to, rw_build_set_limits(to->arena, s->item->name, of));
}

static int change_quota(const struct sender *to, const struct rw_step *s)
{
    struct rw_pair whose[RW_QUOTA_PARTS];
    struct rw_rate_change *rates = rw_arena_array(to->arena, s->n_differences + 1, sizeof(*rates));
    int32_t n = 0;
    for (int part = 0; part < RW_QUOTA_PARTS; part++) {
        const struct rw_str name = s->item->whose[part];
        if (name.n >= 0)
            whose[n++] =
                (struct rw_pair){rw_str(rw_quota_part_names[part]), rw_quota_typed_name(name)};
    }
    for (size_t i = 0; i < s->n_differences; i++) {
        const struct rw_difference *d = &s->differences[i];
        rates[i] = (struct rw_rate_change){d->name, d->is.p ? strtod(d->is.p, NULL) : 0, !d->is.p};
    }
    return send_request(
        to, rw_build_alter_quota(to->arena, whose, n, rates, (int32_t)s->n_differences));
}

static int change_rules(struct rw_ruler_client *c, const struct rw_step *s)
{
    const struct rw_rule_group *g = &s->item->rules;
    const bool deletes = s->action == RW_STEP_DELETE;
    rw_buf_clear(&c->request.call.form);
    if (!deletes)
        rw_rules_write(g, &c->request.call.form);
    rw_alert_aim_at(c, g->space.p, deletes ? g->name.p : NULL);
    return rw_alert_ask(c, deletes ? "DELETE" : "POST");
}

int rw_step_take(struct rw_declared_cluster *c, const struct rw_step *s, struct rw_arena *arena)
{
    const struct rw_item *item = s->item;
    const struct sender to = {
        &c->client->admin, arena,
        rw_arena_printf(arena, "%s %s", rw_item_names[item->section], item->name.p)};
    int rc = RW_OK;
    RW_ASSERT(s->action != RW_STEP_CONFLICT);
    switch (item->section) {
    case RW_SECTION_SETTINGS:
        rc = change_settings(&to, RW_OF_ALL_BROKERS, s);
        break;
    case RW_SECTION_LIMITS:
        rc = change_limits(&to, s);
        break;
    case RW_SECTION_TOPICS:
        rc = change_topic(&to, s);
        break;
    case RW_SECTION_GROUPS:
        rc = change_settings(&to, RW_OF_GROUP(item->name.p), s);
        break;
    case RW_SECTION_QUOTAS:
        rc = change_quota(&to, s);
        break;
    case RW_SECTION_ACLS:
        rc = send_request(&to, s->action == RW_STEP_DELETE
                                   ? rw_build_delete_acls(arena, &item->acl, 1)
                                   : rw_build_create_acls(arena, &item->acl, 1));
        break;
    case RW_SECTION_ALERTS:
    case RW_SECTIONS:
        return change_rules(&c->ruler, s);
    }
    return rw_cli_client_status(c->client, rc);
}
