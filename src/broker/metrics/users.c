/*
 * Metrics by user, from the shards' usage tables (usage.h).
 *
 * The users that the node saw first get labels, and all later ones share one. A ranking by traffic
 * would move users between series, and counters would fall. For the same reason a client counts
 * for the user of its remainder, into which it is merged on eviction.
 */
#include <inttypes.h>
#include <stdlib.h>
#include "base/mem.h"
#include "base/order.h"
#include "broker/metrics/metrics_private.h"

enum { LABELS_MAX = 500 };

struct user_row {
    const char *name;
    int64_t first_us;
    int64_t connections, throttles, bytes[RW_USAGE_DIRECTIONS];
};

struct rw_usage *rw_metrics_usage(struct rw_metrics *m)
{
    return &m->usage;
}

/* ---- summing ---- */

static bool is_user(const void *item, const void *name)
{
    return rw_str_is(*(const struct rw_str *)name, ((const struct user_row *)item)->name);
}

static struct user_row *find_user(struct rw_metrics *sum, struct rw_str name)
{
    const uint64_t hash = rw_hash_str(name);
    struct user_row *row = rw_map_get(&sum->users, hash, is_user, &name);
    if (row || !(row = rw_arena_alloc(&sum->names, sizeof(*row))))
        return row;
    *row = (struct user_row){rw_arena_cstr(&sum->names, name), .first_us = INT64_MAX};
    return row->name && rw_map_put(&sum->users, hash, row) == RW_OK ? row : NULL;
}

int rw_metrics_merge_users(struct rw_metrics *sum, const struct rw_usage *from)
{
    const struct rw_usage_client *c;
    for (size_t at = 0; (c = rw_map_next(&from->clients, &at));) {
        struct user_row *row = find_user(sum, c->remainder->name.user);
        if (!row)
            return RW_E_NOMEM;
        row->first_us = rw_min(row->first_us, c->remainder->first_us);
        row->connections += c->connections;
        row->throttles += c->throttles;
        RW_LIST_EACH (it, &c->flows)
            for (int d = 0; d < RW_USAGE_DIRECTIONS; d++)
                row->bytes[d] += RW_CONTAINER(it, struct rw_usage_flow, of_client)->total[d];
    }
    return RW_OK;
}

/* ---- text ---- */

static bool is_other(const struct user_row *row)
{
    return strcmp(row->name, RW_CLIENT_OTHER) == 0;
}

static int order_first_seen(const void *a, const void *b)
{
    const struct user_row *x = a, *y = b;
    if (is_other(x) != is_other(y))
        return is_other(x) ? 1 : -1;
    const int order = rw_order_int64(&x->first_us, &y->first_us);
    return order ? order : strcmp(x->name, y->name);
}

/* Returns how many rows are left. */
static size_t limit_labels(struct user_row *rows, size_t n)
{
    qsort(rows, n, sizeof(*rows), order_first_seen);
    if (n <= LABELS_MAX)
        return n;
    struct user_row *other = &rows[LABELS_MAX];
    other->name = RW_CLIENT_OTHER;
    for (const struct user_row *row = other + 1; row < rows + n; row++) {
        other->connections += row->connections;
        other->throttles += row->throttles;
        for (int d = 0; d < RW_USAGE_DIRECTIONS; d++)
            other->bytes[d] += row->bytes[d];
    }
    return LABELS_MAX + 1;
}

static void write_sample(struct rw_buf *out, const struct rw_metric_row *metric, const char *user,
                         const char *labels, int64_t value)
{
    rw_buf_printf(out, "%s%s{rollway_user=\"", metric->name,
                  metric->kind == RW_COUNTER ? "_total" : "");
    rw_metrics_escaped(out, user);
    rw_buf_printf(out, "\"%s} %" PRId64 "\n", labels, value);
}

static void write_family(struct rw_metrics_text *t, enum rw_scraped_metric which,
                         const struct user_row *rows, size_t n)
{
    const struct rw_metric_row *m = &rw_metric_rows[which];
    rw_metrics_head(t, m->name, m->help, m->kind);
    for (const struct user_row *row = rows; row < rows + n; row++) {
        if (which != RW_SCRAPED_USER_BYTES) {
            write_sample(t->out, m, row->name, "",
                         which == RW_SCRAPED_USER_CONNECTIONS ? row->connections : row->throttles);
            continue;
        }
        write_sample(t->out, m, row->name, ",rollway_request=\"produce\"", row->bytes[RW_USAGE_IN]);
        write_sample(t->out, m, row->name, ",rollway_request=\"consume\"",
                     row->bytes[RW_USAGE_OUT]);
    }
}

void rw_metrics_render_users(struct rw_metrics_text *t, const struct rw_metrics *sum)
{
    struct user_row *rows = rw_alloc_array(sum->users.n + 1, sizeof(*rows));
    const struct user_row *row;
    size_t n = 0;
    if (!rows) {
        t->out->failed = true;
        return;
    }
    for (size_t at = 0; (row = rw_map_next(&sum->users, &at));)
        rows[n++] = *row;
    n = limit_labels(rows, n);
    write_family(t, RW_SCRAPED_USER_CONNECTIONS, rows, n);
    write_family(t, RW_SCRAPED_USER_BYTES, rows, n);
    write_family(t, RW_SCRAPED_USER_THROTTLES, rows, n);
    rw_free(rows);
}
