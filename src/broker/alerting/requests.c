/*
 * Requests at the ruler. Rights are those on RW_ALERTS_TOPIC:
 *
 *   none             see one's own groups
 *   Write            have groups of one's own
 *   Read             see all groups
 *   Read and Alter   replace and delete the groups of others
 *
 * To see what a rule has found also takes Read on the topics that it may quote (sources.h).
 */
#include "alert/room.h"
#include "broker/alerting/authors.h"
#include "broker/alerting/sources.h"
#include "broker/authorization/access.h"
#include "meta/alerts.h"

#define TOPIC RW_STR_LIT(RW_ALERTS_TOPIC)

static bool may_on_topic(const struct rw_ruler_call *c, const struct rw_principal *who,
                         enum rw_acl_operation operation)
{
    return rw_may_quietly(c->front, who, operation, RW_ON_TOPIC, TOPIC);
}

static bool is_change(const struct rw_ruler_call *c)
{
    return c->in.action > RW_BOOK_LIST;
}

static bool is_well_formed(const struct rw_alert_rules_request *in)
{
    return in->action >= RW_BOOK_STATUS && in->action <= RW_BOOK_RESTORE_WITH_PASSWORD &&
           (in->tenant.n == 0 || !rw_rules_name_problem(in->tenant)) &&
           (in->action <= RW_BOOK_LIST || !rw_rules_name_problem(in->space));
}

bool rw_ruler_admit(struct rw_ruler_call *c, struct rw_principal *ret_who)
{
    struct rw_principal who;
    const bool writes = c->in.action == RW_BOOK_PUT || c->in.action == RW_BOOK_ADD;
    if (!rw_principal_read(c->in.user, c->in.groups, c->in.address, c->arena, &who)) {
        rw_ruler_refuse(c, 503, "out of memory");
    } else if (!is_well_formed(&c->in)) {
        rw_ruler_refuse(c, 400, "the action, tenant or namespace is not valid");
    } else if (writes && !rw_may(c->front, &who, RW_OP_WRITE, RW_ON_TOPIC, TOPIC)) {
        rw_ruler_refuse(c, 403, "user %.100s may not write rules: that takes Write on the topic %s",
                        rw_principal_name(&who), RW_ALERTS_TOPIC);
    } else {
        *ret_who = who;
        return true;
    }
    return false;
}

void rw_ruler_report(const struct rw_ruler *r, struct rw_ruler_call *c)
{
    static const struct rw_book empty = {.n_groups = 0};
    struct rw_principal who;
    struct rw_buf out = {0};
    if (!rw_ruler_admit(c, &who))
        return;
    struct rw_book_reader reader = {&c->in, &who, may_on_topic(c, &who, RW_OP_READ),
                                    .problem = r ? rw_receivers_problem(r) : NULL};
    out.failed = r && c->in.action != RW_BOOK_LIST && !rw_sources_for_reader(r, &reader);
    const int status = out.failed ? 503 : rw_book_report(r ? &r->book : &empty, &reader, &out);
    rw_hashes_deinit(&reader.readable);
    rw_hashes_deinit(&reader.denied);
    if (out.failed)
        rw_ruler_refuse(c, 503, "out of memory");
    else
        rw_ruler_answer(c, status, rw_slice(out.p, out.n));
    rw_buf_deinit(&out);
}

/* ---- changes. These fill r->records, or return false and have refused the call. ---- */

static bool may_change(struct rw_ruler_call *c, const struct rw_principal *who,
                       const struct rw_book_group *g)
{
    if (rw_book_is_author(g, who) || (rw_may(c->front, who, RW_OP_READ, RW_ON_TOPIC, TOPIC) &&
                                      rw_may(c->front, who, RW_OP_ALTER, RW_ON_TOPIC, TOPIC)))
        return true;
    rw_ruler_refuse(c, 403,
                    "another user has written the group %s: changing it takes Read and Alter on "
                    "the topic " RW_ALERTS_TOPIC,
                    g->key.group.p);
    return false;
}

static bool refuse_for_memory(struct rw_ruler_call *c)
{
    rw_ruler_refuse(c, 503, "out of memory");
    return false;
}

static bool plan_deletion(struct rw_ruler *r, struct rw_ruler_call *c,
                          const struct rw_principal *who)
{
    struct rw_alert_records *out = &r->records;
    out->at = rw_arena_array(&r->arena, r->book.n_groups + 1, sizeof(*out->at));
    if (!out->at)
        return refuse_for_memory(c);
    for (size_t i = 0; i < r->book.n_groups; i++) {
        const struct rw_book_group *g = r->book.groups[i];
        if (!rw_str_eq(g->key.tenant, c->in.tenant) || !rw_str_eq(g->key.space, c->in.space) ||
            (c->in.group.n >= 0 && !rw_str_eq(g->key.group, c->in.group)))
            continue;
        if (!may_change(c, who, g))
            return false;
        out->at[out->n] = (struct rw_alert_record){RW_RECORD_OF_GROUP, g->key, NULL};
        if (!rw_book_copy_key(&out->at[out->n++].key, &r->arena))
            return refuse_for_memory(c);
    }
    if (out->n == 0)
        rw_ruler_refuse(c, 404,
                        c->in.group.n < 0 ? "no rule groups found" : "group does not exist");
    return out->n > 0;
}

static bool plan_author(struct rw_ruler *r, struct rw_ruler_call *c, const struct rw_principal *who,
                        const struct rw_book_group *old, struct rw_alert_value *value)
{
    struct rw_err err;
    const struct rw_principal *author =
        rw_author_after_change(c->front, old, who, rw_slice_eq(value->text, old->text), &err);
    if (!author) {
        rw_ruler_refuse(c, 403, "the group %.100s is not replaced: %s", old->key.group.p, err.text);
        return false;
    }
    return rw_record_set_author(value, author, &r->arena) || refuse_for_memory(c);
}

/* A cluster without ACLs may well have no users, and a backup's rules are to run there too. */
static bool plan_password_mark(struct rw_ruler *r, struct rw_ruler_call *c,
                               struct rw_alert_value *value)
{
    if (c->in.action != RW_BOOK_RESTORE_WITH_PASSWORD || !rw_access_is_checked(c->front))
        return true;
    value->topics = rw_arena_array(&r->arena, 1, sizeof(*value->topics));
    if (!value->topics)
        return refuse_for_memory(c);
    value->topics[value->n_topics++] = RW_BOOK_HAD_PASSWORD;
    return true;
}

static bool plan_groups(struct rw_ruler *r, struct rw_ruler_call *c, const struct rw_principal *who,
                        const struct rw_rule_file *file)
{
    struct rw_alert_records *out = &r->records;
    struct rw_book_use more = {0};
    struct rw_err err;
    out->at = rw_arena_array(&r->arena, file->n_groups + 1, sizeof(*out->at));
    for (; out->at && out->n < file->n_groups; out->n++) {
        const struct rw_rule_group *group = &file->groups[out->n];
        const struct rw_alert_key key = {c->in.tenant, c->in.space, group->name, RW_STR_LIT("")};
        const struct rw_book_group *old = rw_book_find(&r->book, &key);
        if (old && c->in.action != RW_BOOK_PUT) {
            rw_ruler_refuse(c, 409, "the group %s exists already", group->name.p);
            return false;
        }
        if (old && !may_change(c, who, old))
            return false;
        if (!rw_record_of_group(group, key, who, &r->arena, &out->at[out->n]))
            return refuse_for_memory(c);
        if (old && !plan_author(r, c, who, old, out->at[out->n].value))
            return false;
        if (!plan_password_mark(r, c, out->at[out->n].value))
            return false;
        more.groups += !old;
        more.rules += (int64_t)group->n_rules - (int64_t)(old ? old->rules.n_rules : 0);
        more.bytes += (int64_t)out->at[out->n].value->text.n - (int64_t)(old ? old->text.n : 0);
    }
    if (!out->at)
        return refuse_for_memory(c);
    if (rw_book_has_room(&r->book, who, more, c->in.action >= RW_BOOK_RESTORE, &err))
        return true;
    rw_ruler_refuse(c, 400, "%s", err.text);
    return false;
}

/* The broker that took the request has checked the queries, on a worker. */
static bool plan_file(struct rw_ruler *r, struct rw_ruler_call *c, const struct rw_principal *who)
{
    struct rw_rule_file file;
    struct rw_err err;
    if (rw_rules_read(c->in.text, &r->arena, &file, &err) == RW_OK)
        return plan_groups(r, c, who, &file);
    rw_ruler_refuse(c, rw_http_status_of(err.code), "%s", err.text);
    return false;
}

static void begin_change(struct rw_ruler *r, struct rw_ruler_call *c)
{
    struct rw_principal who;
    r->records = (struct rw_alert_records){0};
    if (rw_ruler_admit(c, &who) &&
        (c->in.action == RW_BOOK_DELETE ? plan_deletion(r, c, &who) : plan_file(r, c, &who)))
        rw_ruler_store_change(r, c);
    else
        rw_arena_deinit(&r->arena);
}

void rw_ruler_serve(struct rw_ruler *r)
{
    RW_LIST_EACH_SAFE (it, next, &r->calls) {
        struct rw_ruler_call *c = RW_CONTAINER(it, struct rw_ruler_call, link);
        const bool is_ready = r->is_loaded && (!is_change(c) || (!r->is_asking && !r->is_stale));
        if (!is_ready && rw_shard_now_us(r->shard) < c->until_us)
            continue;
        rw_list_remove(it);
        if (!is_ready)
            rw_ruler_refuse(c, 503, "%s",
                            r->store_err.code ? r->store_err.text
                                              : "the rules are being read or written; try again");
        else if (is_change(c))
            begin_change(r, c);
        else
            rw_ruler_report(r, c);
    }
}
