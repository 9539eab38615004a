/*
 * From a request to coordinator cells and back. The asks of one request share its arena and its
 * answer, so they go out shard by shard: all those for one shard together, then the next.
 */
#include "broker/api/to_coordinator.h"

#include "broker/authorization/rights.h"
#include "broker/route/route.h"
#include "meta/apache.h"
#include "share/state.h"

struct asking;

enum { PASSED_ON_MAX = 16 };

/* A new group takes all three in turn; an existing one is decided in the first. */
enum step { FIND_GROUP, CHECK_ID, DECIDE };

struct item {
    struct rw_cell_ask cell;
    struct asking *all;
    int shard; /* n_shards: another broker has the cell */
};

struct asking {
    struct rw_request *req;
    const struct rw_api_ask *how;
    const struct rw_str *keys; /* NULL: every cell of this broker */
    struct rw_str only_key;
    struct rw_api_left_out left_out; /* without keys */
    int32_t n, away;
    int next_shard;
    int32_t next_passed;
    bool canceled;
    enum step step;
    bool decided;
    struct item items[];
};

static const struct rw_meta_topic *topic_of(const struct rw_request *req, enum rw_coordinator kind)
{
    return rw_meta_topic(rw_api_meta(req), rw_str(rw_coordinator_topic(kind)));
}

/* ---- the internal topic ---- */

void rw_api_need_coordinator(struct rw_request *req, enum rw_coordinator kind,
                             void (*then)(struct rw_request *req))
{
    if (topic_of(req, kind))
        then(req);
    else
        rw_api_create_internal(req, rw_str(rw_coordinator_topic(kind)), then);
}

/* ---- consumer groups and share groups have one space of ids ---- */

static enum rw_coordinator other_kind(enum rw_coordinator kind)
{
    return kind == RW_COORDINATOR_GROUP ? RW_COORDINATOR_SHARE : RW_COORDINATOR_GROUP;
}

static bool has_group(struct rw_machine *m, struct rw_str id)
{
    return m->type == &rw_share_machine ? rw_share_find_group(m, id) != NULL
                                        : rw_group_find(m, id) != NULL;
}

static void look_up_group(struct rw_machine *m, struct rw_ask *a)
{
    struct asking *all = RW_CONTAINER(a, struct item, cell.ask)->all;
    all->decided = has_group(m, all->only_key);
    if (all->decided && all->step == FIND_GROUP)
        all->how->decide(m, a);
    else if (all->decided)
        a->error = all->how->id_taken;
}

struct remote_check {
    struct rw_route_request ask;
    struct asking *all;
};

static void finish_asking(struct asking *all);

static void remote_check_ended(struct rw_node_request *ask)
{
    struct asking *all = RW_CONTAINER(ask, struct remote_check, ask.base)->all;
    const struct rw_find_group_response *out = ask->response;
    const bool has_no_queues = ask->code == RW_E_UNSUPPORTED;
    if (ask->code ? !has_no_queues : out->error_code != 0)
        all->items[0].cell.ask.error = RW_KERR_COORDINATOR_NOT_AVAILABLE;
    else if (!has_no_queues && out->exists)
        all->items[0].cell.ask.error = all->how->id_taken;
    finish_asking(all);
}

/* False: the cell is to be asked here. */
static bool check_id_elsewhere(struct asking *all)
{
    const struct rw_cell_ask *cell = &all->items[0].cell;
    const struct rw_leader leader = rw_cell_leader(all->req->shard, cell->kind, cell->index);
    const struct rw_find_group_request request = {(int8_t)cell->kind, all->only_key};
    struct remote_check *check =
        leader.is_here ? NULL : rw_arena_alloc(&all->req->arena, sizeof(*check));
    if (!check)
        return false;
    *check = (struct remote_check){
        .ask = {.base = {RW_API_FIND_GROUP, 0, &request, &all->req->arena,
                         RW_ROUTE_WRITE_TIMEOUT_US, .done = remote_check_ended},
                .broker = leader.broker,
                .lane = RW_LANE_COORDINATORS},
        .all = all};
    rw_route_ask(all->req->shard, &check->ask);
    check->ask.base.body = NULL;
    return true;
}

static void tell_of_group(struct rw_machine *m, struct rw_ask *a)
{
    const struct rw_find_group_request *in = a->in;
    struct rw_find_group_response *out = a->out;
    out->exists = has_group(m, in->group_id);
}

void rw_handle_find_group(struct rw_request *req)
{
    static const struct rw_api_ask consumers = {RW_COORDINATOR_GROUP, .decide = tell_of_group};
    static const struct rw_api_ask queues = {RW_COORDINATOR_SHARE, .decide = tell_of_group};
    const struct rw_find_group_request *in = req->in;
    rw_api_ask(req, in->key_type == RW_COORDINATOR_SHARE ? &queues : &consumers, in->group_id);
}

/* ---- asks ---- */

static void address_asks(struct rw_request *req);

/* False: no memory. */
static bool leave_out(struct asking *all, int32_t index, const char *why)
{
    struct rw_arena *arena = &all->req->arena;
    const size_t n = (size_t)*all->left_out.n;
    struct rw_str *sentences = *all->left_out.sentences;
    const char *sentence =
        rw_arena_printf(arena, "%s-%d %s", rw_coordinator_topic(all->how->kind), index, why);
    if ((n & (n - 1)) == 0) { /* the array is full at each power of two */
        sentences = rw_arena_array(arena, n ? 2 * n : 1, sizeof(*sentences));
        if (sentences && n)
            memcpy(sentences, *all->left_out.sentences, n * sizeof(*sentences));
    }
    if (!sentence || !sentences)
        return false;
    sentences[(*all->left_out.n)++] = rw_str(sentence);
    *all->left_out.sentences = sentences;
    return true;
}

/* The error that remains of a cell's part in a list. */
static int16_t error_in_list(struct asking *all, const struct rw_cell_ask *cell)
{
    if (cell->found_broken &&
        leave_out(all, cell->index,
                  "is damaged or offline: see its broker's log, and rollway log repair"))
        return RW_KERR_NONE;
    if (cell->ask.error == RW_KERR_NOT_COORDINATOR) /* it has just moved: clients ask again */
        return RW_KERR_COORDINATOR_LOAD_IN_PROGRESS;
    return cell->ask.error;
}

static void refuse_whole(const struct asking *all, int16_t error)
{
    const char *owner = all->how->kind == RW_COORDINATOR_GROUP
                            ? "This id belongs to a share group."
                            : "This id belongs to a consumer group.";
    rw_message_init(all->req->api->response, all->req->out);
    rw_answer_with_error(all->req, error, rw_str(error == all->how->id_taken ? owner : NULL));
}

static void finish_asking(struct asking *all)
{
    if (all->step != DECIDE && !all->decided && !all->items[0].cell.ask.error) {
        all->step++;
        all->next_shard = all->next_passed = 0;
        address_asks(all->req);
        return;
    }
    for (int32_t i = 0; i < all->n; i++) {
        struct rw_ask *a = &all->items[i].cell.ask;
        int16_t error = a->error;
        if (!all->keys)
            error = error_in_list(all, &all->items[i].cell);
        a->error = RW_KERR_NONE;
        if (error && all->how->refuse)
            all->how->refuse(a, error);
        else if (error)
            refuse_whole(all, error);
        if (a->error) { /* half a refusal could look like success */
            rw_api_no_memory(all->req);
            return;
        }
    }
    (all->how->then ? all->how->then : rw_request_done)(all->req);
}

static void cancel_asks(struct rw_request *req)
{
    struct asking *all = req->state;
    all->canceled = true;
    for (int32_t i = 0; i < all->n; i++)
        rw_cell_cancel(&all->items[i].cell);
}

static void item_returned(struct rw_cell_ask *a);

static bool goes_elsewhere(const struct asking *all, int32_t index)
{
    const struct rw_leader leader = rw_cell_leader(all->req->shard, all->how->kind, index);
    return all->how->merge && !rw_api_is_passed_on(all->req) && leader.exists && !leader.is_here;
}

struct passed_on {
    struct rw_route_request ask;
    struct item *item;
};

void rw_api_merge_whole(struct rw_ask *a, const void *answer)
{
    memcpy(a->out, answer, RW_CONTAINER(a, struct item, cell.ask)->all->req->api->response_size);
}

static void passed_on_returned(struct rw_node_request *ask)
{
    struct item *item = RW_CONTAINER(ask, struct passed_on, ask.base)->item;
    if (ask->code)
        item->cell.ask.error = RW_KERR_COORDINATOR_NOT_AVAILABLE;
    else
        item->all->how->merge(&item->cell.ask, ask->response);
    item_returned(&item->cell);
}

/* False: nothing is under way. */
static bool pass_on(struct item *item)
{
    struct rw_request *req = item->all->req;
    struct passed_on *p = rw_arena_alloc(&req->arena, sizeof(*p));
    void *copy = rw_arena_alloc(&req->arena, req->api->request_size);
    if (!p || !copy) {
        item->cell.ask.error = RW_KERR_COORDINATOR_NOT_AVAILABLE;
        return false;
    }
    memcpy(copy, req->in, req->api->request_size);
    if (item->all->how->narrow && !item->all->how->narrow(&item->cell.ask, copy))
        return false;
    *p = (struct passed_on){
        .ask = {.base = {req->api->key, req->header.api_version, copy, &req->arena,
                         RW_ROUTE_WRITE_TIMEOUT_US, .done = passed_on_returned},
                .broker = rw_cell_leader(req->shard, item->cell.kind, item->cell.index).broker,
                .lane = RW_LANE_ALONE},
        .item = item};
    rw_route_ask(req->shard, &p->ask);
    return true;
}

static void ask_next_shard(struct asking *all)
{
    struct rw_shard *s = all->req->shard;
    for (; all->away == 0 && all->next_shard < s->broker->n_shards; all->next_shard++)
        for (int32_t i = 0; i < all->n; i++)
            if (all->items[i].shard == all->next_shard) {
                all->away++;
                rw_cell_ask(s, &all->items[i].cell);
            }
    /* Then those for other brokers, a few at a time: each takes a connection. */
    const bool shards_are_done = all->away == 0;
    for (; shards_are_done && all->next_passed < all->n && all->away < PASSED_ON_MAX;
         all->next_passed++)
        if (all->items[all->next_passed].shard == s->broker->n_shards)
            all->away += pass_on(&all->items[all->next_passed]);
    if (all->away == 0)
        finish_asking(all);
    else if (all->canceled)
        cancel_asks(all->req);
}

static void item_returned(struct rw_cell_ask *a)
{
    struct asking *all = RW_CONTAINER(a, struct item, cell)->all;
    if (--all->away == 0)
        ask_next_shard(all);
}

/* As Java prints an address: "/10.0.0.1". */
static struct rw_str client_host(struct rw_request *req)
{
    const char *peer = rw_conn_peer(req->conn)->text, *port = strrchr(peer, ':');
    size_t bracket = port && peer[0] == '[';
    size_t n = (port ? (size_t)(port - peer) : strlen(peer)) - 2 * bracket;
    char *host = rw_arena_alloc(&req->arena, n + 1);
    if (!host)
        return RW_STR_LIT("");
    host[0] = '/';
    memcpy(host + 1, peer + bracket, n);
    return (struct rw_str){host, (int32_t)n + 1};
}

static void address_asks(struct rw_request *req)
{
    struct asking *all = req->state;
    const struct rw_api_ask *how = all->how;
    const enum rw_coordinator kind = all->step == CHECK_ID ? other_kind(how->kind) : how->kind;
    const struct rw_meta_topic *t = topic_of(req, kind);
    const struct rw_str client = req->header.client_id;
    const struct rw_ask ask = {.decide = all->step == DECIDE ? how->decide : look_up_group,
                               .in = req->in,
                               .out = req->out,
                               .arena = &req->arena,
                               .version = req->header.api_version,
                               .client_id = client.n > 0 ? client : RW_STR_LIT(""),
                               .client_host = client_host(req),
                               .principal = req->principal};
    for (int32_t i = 0; i < all->n; i++) {
        struct item *item = &all->items[i];
        item->all = all;
        item->cell.ask = ask;
        item->cell.ask.item = i;
        item->cell.kind = kind;
        item->cell.index =
            all->keys ? rw_cell_index(req->shard, kind, all->keys[i]) : item->cell.index;
        item->cell.needs_space = how->needs_space && all->step != CHECK_ID;
        item->cell.write_barrier = how->write_barrier;
        item->cell.skips_broken = !all->keys;
        item->cell.done = item_returned;
        item->shard = t ? rw_partition_shard(req->shard->broker, t->id, item->cell.index) : 0;
        if (all->step != CHECK_ID && goes_elsewhere(all, item->cell.index)) {
            item->shard = req->shard->broker->n_shards;
            all->step = DECIDE; /* the other broker takes all steps */
        }
    }
    rw_request_parks(req);
    if (how->kind == RW_COORDINATOR_SHARE && all->keys && rw_meta_any_apache(rw_api_meta(req))) {
        for (int32_t i = 0; i < all->n; i++)
            all->items[i].cell.ask.error = RW_KERR_UNSUPPORTED_VERSION;
        finish_asking(all);
    } else if (all->step != CHECK_ID || !check_id_elsewhere(all)) {
        ask_next_shard(all);
    }
}

/* NULL: the request has ended for lack of memory. */
static struct asking *begin_asking(struct rw_request *req, const struct rw_api_ask *how, int32_t n)
{
    struct asking *all =
        rw_arena_zalloc(&req->arena, sizeof(*all) + (size_t)n * sizeof(struct item));
    if (!all) {
        rw_api_no_memory(req);
        return NULL;
    }
    all->req = req;
    all->how = how;
    all->n = n;
    all->step = DECIDE;
    req->state = all;
    if (how->parks)
        req->cancel = req->hurry = cancel_asks;
    return all;
}

void rw_api_ask(struct rw_request *req, const struct rw_api_ask *how, struct rw_str key)
{
    struct asking *all = begin_asking(req, how, 1);
    if (!all)
        return;
    all->only_key = key;
    all->keys = &all->only_key;
    if (how->id_taken && topic_of(req, other_kind(how->kind)))
        all->step = FIND_GROUP;
    rw_api_need_coordinator(req, how->kind, address_asks);
}

void rw_api_ask_each(struct rw_request *req, const struct rw_api_ask *how,
                     const struct rw_str *keys, int32_t n)
{
    struct asking *all = begin_asking(req, how, n);
    if (!all)
        return;
    all->keys = keys;
    rw_api_need_coordinator(req, how->kind, address_asks);
}

void rw_api_ask_all(struct rw_request *req, const struct rw_api_ask *how,
                    struct rw_api_left_out left_out)
{
    const struct rw_meta_topic *t = topic_of(req, how->kind);
    const int32_t n = t ? t->n_partitions : 0;
    struct asking *all = begin_asking(req, how, n);
    if (!all)
        return;
    all->left_out = left_out;
    all->n = 0;
    for (int32_t i = 0; i < n; i++) {
        const struct rw_leader leader = rw_leader_of(req->shard, t, i);
        if (leader.is_here) {
            all->items[all->n++].cell.index = i;
        } else if (leader.broker == RW_META_NO_LEADER &&
                   !leave_out(all, i, "has no leader: start a broker that was in sync")) {
            rw_api_no_memory(req);
            return;
        }
    }
    address_asks(req);
}

bool rw_api_was_answered_elsewhere(const struct rw_request *req, int32_t item)
{
    const struct asking *all = req->state;
    return all->items[item].shard == req->shard->broker->n_shards;
}
