/* Lines are in the order of a search's rows: by time, topic, partition and offset. */
#include "search/neighbours.h"

#include "base/assert.h"
#include "base/order.h"
#include "line/routed_label.h"
#include "line/text.h"
#include "search/outer_fields.h"
#include "search/pack.h"

/* ---- the stream ---- */

/* What senders call each part of a stream, the best name first. */
static const char *const hosts[] = {"host",      "hostname",      "host_name",       "host.name",
                                    "_HOSTNAME", "k8s_node_name", "kubernetes.host", NULL};
static const char *const namespaces[] = {"namespace", "k8s_namespace_name", NULL};
static const char *const pods[] = {
    "pod", "pod_name", "k8s_pod_name", "kubernetes.pod_name", "kubernetes.pod.name", NULL};
static const char *const containers[] = {"container",
                                         "container_name",
                                         "k8s_container_name",
                                         "kubernetes.container_name",
                                         "kubernetes.container.name",
                                         "container.name",
                                         "CONTAINER_NAME",
                                         "container_id",
                                         "container.id",
                                         "CONTAINER_ID",
                                         NULL};
static const char *const instances[] = {"service_instance_id", "instance", NULL};

/* NULL: no field of these origins has one of the names. */
static const struct rw_search_field *find_part(struct rw_search_fields all,
                                               const char *const *names, unsigned origins)
{
    for (; *names; names++)
        for (size_t i = 0; i < all.n; i++)
            if (origins >> all.at[i].origin & 1 && all.at[i].value.n > 0 &&
                rw_str_is(all.at[i].name, *names))
                return &all.at[i];
    return NULL;
}

static void put_part(struct rw_buf *out, const struct rw_search_field *f)
{
    if (!f)
        return;
    rw_pack_number(out, f->origin == RW_SEARCH_LABEL);
    rw_pack_text(out, f->name);
    rw_pack_text(out, f->value);
}

/*
 * Shippers describe a line's source in headers, JSON or syslog. Logfmt comes from the program, and
 * its host=db1 is mostly a peer, unless the line names its service too.
 */
void rw_neighbours_stream(struct rw_search_record *r, struct rw_buf *out)
{
    static const char *const *const parts[] = {hosts, pods, containers};
    const unsigned of_headers = 1U << RW_SEARCH_LABEL | 1U << RW_SEARCH_METADATA;
    const struct rw_search_field service = {RW_STR_LIT("service_name"),
                                            rw_search_record_label(r, RW_STR_LIT("service_name")),
                                            RW_SEARCH_LABEL};
    const struct rw_str sent_to = rw_search_record_label(r, RW_STR_LIT(RW_LINE_ROUTED_LABEL));
    const bool has_service = !rw_str_eq(service.value, sent_to.p ? sent_to : r->topic);
    const unsigned of_line = has_service ? ~0U : ~(1U << RW_SEARCH_LOGFMT);
    const struct rw_search_fields all = rw_search_record_outer_fields(r);
    put_part(out, &service);
    for (size_t i = 0; i < RW_COUNT(parts); i++) {
        const struct rw_search_field *f = find_part(all, parts[i], of_headers);
        put_part(out, f ? f : find_part(all, parts[i], of_line));
    }
    put_part(out, find_part(all, namespaces, of_headers));
    put_part(out, find_part(all, instances, of_headers));
    out->failed |= r->failed;
}

static bool add_stream(struct rw_query *q, struct rw_slice stream)
{
    for (struct rw_unpack in = rw_unpack(stream); in.n > 0;) {
        struct rw_filter f = {RW_FILTER_TEXT, .left = RW_EDGE_VALUE, .right = RW_EDGE_VALUE};
        f.label = rw_unpack_number(&in);
        f.field = rw_unpack_text(&in);
        f.text = rw_unpack_text(&in);
        if (!rw_query_add(q, q->filter, f))
            return false;
    }
    return true;
}

/* ---- topics ---- */

/* NULL also if `parent` is. */
static struct rw_filter *add_operator(struct rw_query *q, struct rw_filter *parent,
                                      enum rw_filter_kind kind)
{
    return parent ? rw_query_add(q, parent, (struct rw_filter){.kind = kind}) : NULL;
}

struct rw_filter *rw_neighbours_topics(struct rw_query *q, struct rw_filter *parent,
                                       const struct rw_filter *f)
{
    if (rw_filter_is_about_topics(f))
        return rw_query_add_tree(q, parent, f);
    struct rw_filter *node = rw_query_add(
        q, parent, (struct rw_filter){.kind = f->kind == RW_FILTER_OR ? f->kind : RW_FILTER_AND});
    for (const struct rw_filter *c = f->child; node && f->kind != RW_FILTER_NOT && c; c = c->next)
        if (!rw_neighbours_topics(q, node, c))
            return NULL;
    if (node)
        rw_filter_simplify(node);
    return node;
}

/* ---- the place ---- */

/* No filter compares texts by their order. This one passes at the first character that is lower. */
static bool add_topic_before(struct rw_query *q, struct rw_filter *parent, struct rw_str topic,
                             bool or_equal)
{
    struct rw_buf regex = {0};
    rw_buf_add_str(&regex, "^");
    for (int32_t i = 0; i < topic.n; i++)
        rw_buf_printf(&regex, "(?:(?![\\x%02x-~])(*ACCEPT)|\\x%02x)", topic.p[i], topic.p[i]);
    rw_buf_add_str(&regex, or_equal ? "$" : "(*FAIL)");
    const struct rw_filter f = {RW_FILTER_REGEX, .field = RW_STR_LIT("topic"),
                                .text = rw_text_of(rw_packed(&regex))};
    const bool is_added = parent && !regex.failed && rw_query_add(q, parent, f);
    rw_buf_deinit(&regex);
    return is_added;
}

/* Adds `field < value OR (field <= value AND ...)`, and returns an OR for the rest. */
static struct rw_filter *add_number_before(struct rw_query *q, struct rw_filter *any,
                                           const char *field, int64_t value)
{
    struct rw_filter *tie = add_operator(q, any, RW_FILTER_AND);
    return tie && rw_query_compare(q, any, field, RW_LESS, value) &&
                   rw_query_compare(q, tie, field, RW_LESS | RW_EQUAL, value)
               ? add_operator(q, tie, RW_FILTER_OR)
               : NULL;
}

/* A line is later unless it is before the next offset. */
static bool add_place(struct rw_query *q, const struct rw_search_row *match, bool are_later)
{
    const int64_t ns = rw_search_record_time_ns(&(struct rw_search_record){.raw = match->raw});
    struct rw_filter *any = add_operator(q, q->filter, are_later ? RW_FILTER_NOT : RW_FILTER_AND);
    any = add_number_before(q, add_operator(q, any, RW_FILTER_OR), "_time_ns", ns);
    struct rw_filter *tie = add_operator(q, any, RW_FILTER_AND);
    if (!add_topic_before(q, any, match->topic, false) ||
        !add_topic_before(q, tie, match->topic, true))
        return false;
    any = add_number_before(q, add_operator(q, tie, RW_FILTER_OR), "_partition", match->partition);
    return any && rw_query_compare(q, any, "_offset", RW_LESS, match->raw.offset + are_later);
}

struct rw_query *rw_neighbours_query(const struct rw_query *matching, struct rw_slice stream,
                                     const struct rw_search_row *match, int64_t within_ms)
{
    const bool are_later = within_ms > 0;
    const int64_t far = INT64_MAX / 2, ms = rw_min(rw_max(match->raw.timestamp, -far), far);
    struct rw_query *q = rw_query_new();
    if (!q)
        return NULL;
    q->ascending = are_later;
    q->from_ms = are_later ? ms : ms + within_ms;
    q->to_ms = (are_later ? ms + within_ms : ms) + 1;
    if (rw_query_add_tree(q, q->filter, matching->context_topics) && add_stream(q, stream) &&
        add_place(q, match, are_later) &&
        rw_query_of_tenants(q, matching->tenants.n > 0 ? matching->tenants.p : ""))
        return q;
    rw_query_free(q);
    return NULL;
}
