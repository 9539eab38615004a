/* Partition lists and topic lists. */
#include "cli/ranges.h"

#include <stdlib.h>
#include <string.h>
#include "base/lookup.h"
#include "base/mem.h"
#include "base/order.h"
#include "search/regex.h"

#define PARTITION_MAX 100000

static bool number(const char **at, int32_t *ret)
{
    char *end;
    if (**at < '0' || **at > '9')
        return false;
    long v = strtol(*at, &end, 10);
    if (v > PARTITION_MAX)
        return false;
    *at = end;
    *ret = (int32_t)v;
    return true;
}

static void drop_repeats(struct rw_int_list *list)
{
    uint8_t seen[PARTITION_MAX / 8 + 1] = {0};
    int kept = 0;
    for (int i = 0; i < list->n; i++) {
        const int32_t p = list->v[i];
        if (!(seen[p / 8] & 1 << p % 8))
            list->v[kept++] = p;
        seen[p / 8] |= (uint8_t)(1 << p % 8);
    }
    list->n = kept;
}

bool rw_parse_partitions(const char *text, struct rw_int_list *list)
{
    const char *at = text;
    for (;;) {
        int32_t from, to;
        if (!number(&at, &from))
            return false;
        to = from;
        if (*at == '-') {
            at++;
            if (!number(&at, &to) || to < from)
                return false;
        }
        list->v = rw_realloc_array(list->v, (size_t)(list->n + to - from + 1), sizeof(*list->v));
        for (; from <= to; from++)
            list->v[list->n++] = from;
        if (*at != ',')
            break;
        at += 1 + strspn(at + 1, " ");
    }
    drop_repeats(list);
    return *at == 0;
}

int rw_cli_partitions(struct rw_cli *cli, struct rw_int_list *list)
{
    for (int i = 0; i < rw_cli_count(cli, "partitions"); i++) {
        const char *text = rw_cli_list(cli, "partitions", i);
        if (!rw_parse_partitions(text, list))
            return rw_cli_usage(cli, "\"%s\" is not a list of partitions, such as 0,2,5-7", text);
    }
    return RW_EXIT_OK;
}

void rw_name_list_deinit(struct rw_name_list *l)
{
    for (int i = 0; i < l->n; i++)
        rw_free(l->v[i]);
    rw_free(l->v);
    *l = (struct rw_name_list){NULL, 0};
}

void rw_name_list_add(struct rw_name_list *l, const char *name)
{
    if ((l->n & (l->n - 1)) == 0) /* it is full at each power of two */
        l->v = rw_realloc_array(l->v, 2 * (size_t)l->n + 1, sizeof(*l->v));
    l->v[l->n++] = rw_strdup(name);
}

static struct rw_lookup_key name_at(const void *names, size_t i)
{
    return (struct rw_lookup_key){.name = rw_str(((char *const *)names)[i])};
}

static void add_if_new(struct rw_name_list *l, struct rw_lookup *listed, const char *name)
{
    const struct rw_lookup_items all = {l->v, (size_t)l->n, name_at};
    rw_lookup_extend(listed, all);
    if (rw_lookup_find(listed, all, (struct rw_lookup_key){.name = rw_str(name)}) == all.n)
        rw_name_list_add(l, name);
}

static int compile(struct rw_cli_client *c, const char *text, struct rw_regex **ret)
{
    char why[RW_REGEX_WHY];
    return rw_regex_new(text, strlen(text), RW_REGEX_WHOLE, ret, why) == RW_OK
               ? RW_EXIT_OK
               : rw_cli_usage(c->cli, "\"%s\" is not a valid regular expression: %s", text, why);
}

/* All topics of the cache that match; `expression` NULL: all. */
static int match(struct rw_cli_client *c, const char *expression, bool internal,
                 struct rw_name_list *l, struct rw_lookup *listed)
{
    struct rw_regex *re = NULL;
    size_t end;
    int rc = expression ? compile(c, expression, &re) : RW_EXIT_OK;
    if (rc != RW_EXIT_OK)
        return rc;
    for (int i = 0; i < c->cluster->n_topics; i++) {
        const struct rw_topic *t = c->cluster->topics[i];
        if ((t->internal && !internal) ||
            (re && rw_regex_match(re, t->name, strlen(t->name), &end) != 1))
            continue;
        add_if_new(l, listed, t->name);
    }
    rw_regex_free(re);
    return rc;
}

int rw_cli_topics(struct rw_cli_client *c, int first, bool regex, bool internal,
                  struct rw_name_list *ret_list)
{
    int n = rw_cli_operand_count(c->cli), rc = RW_EXIT_OK;
    struct rw_lookup listed = {0};
    if (n > first && !regex) {
        for (int i = first; i < n; i++)
            add_if_new(ret_list, &listed, rw_cli_operand(c->cli, i));
        rw_lookup_deinit(&listed);
        return RW_EXIT_OK;
    }
    int asked = rw_cluster_refresh(c->cluster, NULL, -1, false, &c->err);
    if (asked != RW_OK)
        return rw_cli_client_fail(c, asked);
    if (n <= first)
        rc = match(c, NULL, internal, ret_list, &listed);
    for (int i = first; i < n && rc == RW_EXIT_OK; i++)
        rc = match(c, rw_cli_operand(c->cli, i), internal, ret_list, &listed);
    rw_lookup_deinit(&listed);
    if (ret_list->n > 1)
        qsort(ret_list->v, (size_t)ret_list->n, sizeof(*ret_list->v), rw_order_strings);
    return rc;
}
