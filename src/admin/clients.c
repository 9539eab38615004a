/* See clients.h. */
#include "admin/clients.h"

#include <stdlib.h>
#include <strings.h>
#include "admin/nodes.h"
#include "base/order.h"
#include "base/trim.h"
#include "wire/error.h"

const char *const rw_client_key_names[RW_CLIENT_KEYS] = {"user", "client-id", "software", "topic"};

static struct rw_str *name_in(rw_client_row *row, int key)
{
    struct rw_str *names[] = {&row->user, &row->client_id, &row->software, &row->topic};
    return names[key];
}

struct rw_str rw_client_name(const rw_client_row *row, enum rw_client_key key)
{
    const struct rw_str *names[] = {&row->user, &row->client_id, &row->software, &row->topic};
    return *names[key];
}

/* ---- the request ---- */

static int key_named(struct rw_str word)
{
    for (int key = 0; key < RW_CLIENT_KEYS; key++)
        if ((size_t)word.n == strlen(rw_client_key_names[key]) &&
            strncasecmp(word.p, rw_client_key_names[key], (size_t)word.n) == 0)
            return key;
    return -1;
}

int rw_client_query_complete(struct rw_client_query *query, struct rw_str keys,
                             struct rw_err *ret_err)
{
    unsigned by = 0;
    for (int key = 0; key < RW_CLIENT_KEYS; key++)
        if (query->only[key].n > RW_CLIENT_NAME_MAX)
            return rw_err_set(ret_err, RW_E_INVAL,
                              "the %s is longer than %d bytes: give its beginning, followed by *",
                              rw_client_key_names[key], RW_CLIENT_NAME_MAX);
    while (keys.n > 0) {
        const struct rw_str word = rw_trim(rw_text_cut(&keys, ','), " ");
        const int key = key_named(word);
        if (key < 0)
            return rw_err_set(ret_err, RW_E_INVAL,
                              "cannot group by '%.*s': choose from user, client-id, software and "
                              "topic",
                              (int)rw_min(word.n, 100), word.p);
        by |= 1U << key;
    }
    query->by = by ? by : (1U << RW_CLIENT_TOPIC) - 1;
    return RW_OK;
}

static struct rw_str or_empty(struct rw_str text)
{
    return text.n > 0 ? text : RW_STR_LIT("");
}

struct rw_admin_request rw_build_describe_clients(struct rw_arena *arena,
                                                  const struct rw_client_query *query)
{
    const struct rw_admin_request request = rw_build_describe_cluster(arena, 0);
    struct rw_describe_cluster_request *m = request.body;
    if (m) {
        m->clients_by = (int32_t)query->by;
        m->clients_of_user = or_empty(query->only[RW_CLIENT_USER]);
        m->clients_of_id = or_empty(query->only[RW_CLIENT_ID]);
        m->clients_of_software = or_empty(query->only[RW_CLIENT_SOFTWARE]);
        m->clients_of_topic = or_empty(query->only[RW_CLIENT_TOPIC]);
    }
    return request;
}

/* A row may be idle on one broker and throttled on another, so each broker returns all. */
struct rw_client_query rw_client_query_of(const struct rw_describe_cluster_request *request)
{
    return (struct rw_client_query){.by = (unsigned)request->clients_by,
                                    .only = {request->clients_of_user, request->clients_of_id,
                                             request->clients_of_software,
                                             request->clients_of_topic},
                                    .with_idle = true};
}

/* ---- grouping ---- */

static int order_names(const rw_client_row *a, const rw_client_row *b)
{
    int order = 0;
    for (enum rw_client_key key = 0; key < RW_CLIENT_KEYS && !order; key++)
        order = rw_text_compare(rw_client_name(a, key), rw_client_name(b, key));
    return order;
}

static bool has_names(const void *item, const void *key)
{
    return order_names(item, key) == 0;
}

static uint64_t hash_of(const rw_client_row *row)
{
    uint64_t hash = 0;
    for (enum rw_client_key key = 0; key < RW_CLIENT_KEYS; key++)
        hash = hash * 31 + rw_hash_str(rw_client_name(row, key));
    return hash;
}

static rw_client_row empty_group(unsigned by, const rw_client_row *row)
{
    rw_client_row group = {.idle_ms = INT64_MAX};
    for (enum rw_client_key key = 0; key < RW_CLIENT_KEYS; key++)
        *name_in(&group, (int)key) = !(by & 1U << key) ? RW_STR_LIT("")
                                     : row             ? or_empty(rw_client_name(row, key))
                                                       : RW_STR_LIT(RW_CLIENT_OTHER);
    return group;
}

/* NULL: no memory. */
static rw_client_row *find_group(struct rw_client_summary *s, const rw_client_row *row)
{
    rw_client_row wanted = empty_group(s->query.by, row);
    rw_client_row *group = rw_map_get(&s->rows, hash_of(&wanted), has_names, &wanted);
    if (!group && s->rows.n >= RW_CLIENT_ROWS_MAX) {
        wanted = empty_group(s->query.by, NULL);
        group = rw_map_get(&s->rows, hash_of(&wanted), has_names, &wanted);
    }
    if (group)
        return group;
    for (int key = 0; key < RW_CLIENT_KEYS; key++) {
        struct rw_str *name = name_in(&wanted, key);
        if (name->n > 0 && !(name->p = rw_arena_cstr(s->arena, *name)))
            return NULL;
    }
    group = rw_admin_copy(s->arena, &wanted, 1, sizeof(wanted));
    return group && rw_map_put(&s->rows, hash_of(group), group) == RW_OK ? group : NULL;
}

static void add_row(struct rw_client_summary *s, const rw_client_row *row)
{
    rw_client_row *group = s->has_failed ? NULL : find_group(s, row);
    if (!group) {
        s->has_failed = true;
        return;
    }
    group->connections += row->connections;
    group->bytes_in += row->bytes_in;
    group->bytes_out += row->bytes_out;
    group->rate_in += row->rate_in;
    group->rate_out += row->rate_out;
    group->throttles += row->throttles;
    group->throttled_by |= row->throttled_by;
    group->idle_ms = rw_min(group->idle_ms, row->idle_ms);
}

static bool is_selected(const struct rw_client_query *query, const rw_client_row *row)
{
    for (enum rw_client_key key = 0; key < RW_CLIENT_KEYS; key++) {
        struct rw_str pattern = query->only[key], name = rw_client_name(row, key);
        if (pattern.n <= 0)
            continue;
        if (pattern.p[pattern.n - 1] == '*') {
            pattern.n--;
            name.n = (int32_t)rw_min(name.n, pattern.n);
        }
        if (!rw_str_eq(pattern, name))
            return false;
    }
    return true;
}

static bool is_by_topic(const struct rw_client_query *query)
{
    return query->by & 1U << RW_CLIENT_TOPIC;
}

bool rw_client_query_has_topics(const struct rw_client_query *query)
{
    return is_by_topic(query) || query->only[RW_CLIENT_TOPIC].n > 0;
}

void rw_client_summary_begin_client(struct rw_client_summary *s, const rw_client_row *client)
{
    s->has_client_row = !rw_client_query_has_topics(&s->query) && is_selected(&s->query, client);
    if (s->has_client_row)
        add_row(s, client);
}

void rw_client_summary_add_flow(struct rw_client_summary *s, const rw_client_row *flow)
{
    rw_client_row row = *flow;
    if (!is_selected(&s->query, flow))
        return;
    if (s->has_client_row)
        row.connections = row.throttles = 0;
    s->has_client_row = !is_by_topic(&s->query);
    add_row(s, &row);
}

const char *rw_client_summary_add_response(struct rw_client_summary *s, bool is_fenced,
                                           const struct rw_describe_cluster_response *response)
{
    if (!response)
        return is_fenced ? "is down or fenced" : "does not respond";
    if (response->error_code)
        return response->error_code == RW_KERR_CLUSTER_AUTHORIZATION_FAILED
                   ? "denies the request, which needs Describe on the cluster"
                   : "rejects the request";
    if (response->n_clients < 0)
        return "does not count clients: it is Apache Kafka, or older than Rollway 0.7.0";
    for (int32_t i = 0; i < response->n_clients; i++)
        add_row(s, &response->clients[i]);
    return NULL;
}

/* ---- the result ---- */

static int order_busiest_first(const void *a, const void *b)
{
    const rw_client_row *x = a, *y = b;
    const double rate_x = x->rate_in + x->rate_out, rate_y = y->rate_in + y->rate_out;
    if (rate_x > rate_y || rate_x < rate_y)
        return rate_x > rate_y ? -1 : 1;
    return order_names(x, y);
}

static bool is_listed(const struct rw_client_query *query, const rw_client_row *row)
{
    if (row->throttled_by || query->only_throttled)
        return row->throttled_by;
    return query->with_idle || row->connections > 0 || row->idle_ms < RW_CLIENT_IDLE_MS;
}

rw_client_row *rw_client_summary_finish(struct rw_client_summary *s, int32_t *ret_n)
{
    rw_client_row *rows =
        s->has_failed ? NULL : rw_arena_array(s->arena, s->rows.n + 1, sizeof(*rows));
    const rw_client_row *row;
    size_t n = 0;
    for (size_t at = 0; rows && (row = rw_map_next(&s->rows, &at));)
        if (is_listed(&s->query, row))
            rows[n++] = *row;
    rw_map_deinit(&s->rows);
    if (!rows)
        return NULL;
    qsort(rows, n, sizeof(*rows), order_busiest_first);
    *ret_n = (int32_t)n;
    return rows;
}
