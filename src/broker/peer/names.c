/* See names.h. */
#include "broker/peer/names.h"

#include <stdio.h>
#include <string.h>
#include "base/list.h"
#include "base/mem.h"

enum { NAMES_MAX = 1024 };

struct name {
    struct rw_link link;
    char host[RW_NET_NAME_MAX];
    struct rw_net_lookup last;
    struct rw_lookup *running;
    int64_t running_since_us, ended_since_us; /* the `since_us` that these lookups satisfy */
    int code;                                 /* of the one that has ended */
};

struct rw_names {
    struct rw_net *net;
    struct rw_sync *sync;
    struct rw_mutex *mutex;
    struct rw_link all; /* the one that was asked for last is last */
    size_t n;
};

static struct name *name_of(struct rw_link *link)
{
    return RW_CONTAINER(link, struct name, link);
}

struct rw_names *rw_names_new(const struct rw_env *env, struct rw_net *net)
{
    struct rw_names *names = rw_zalloc(sizeof(*names));
    if (!names || env->sync->mutex_new(env->sync, &names->mutex)) {
        rw_free(names);
        return NULL;
    }
    names->net = net;
    names->sync = env->sync;
    rw_list_init(&names->all);
    return names;
}

static void forget_oldest(struct rw_names *names)
{
    struct name *name = name_of(rw_list_pop(&names->all));
    rw_net_lookup_free(names->net, name->running);
    rw_free(name);
    names->n--;
}

void rw_names_free(struct rw_names *names)
{
    if (!names)
        return;
    while (names->n > 0)
        forget_oldest(names);
    names->sync->mutex_free(names->sync, names->mutex);
    rw_free(names);
}

/* NULL: no memory. */
static struct name *find_or_add(struct rw_names *names, const char *host)
{
    RW_LIST_EACH (it, &names->all)
        if (strcmp(name_of(it)->host, host) == 0) {
            rw_list_remove(it);
            rw_list_push(&names->all, it);
            return name_of(it);
        }
    struct name *name = rw_zalloc(sizeof(*name));
    if (!name)
        return NULL;
    if (names->n == NAMES_MAX)
        forget_oldest(names);
    (void)snprintf(name->host, sizeof(name->host), "%s", host);
    name->ended_since_us = INT64_MIN;
    rw_list_push(&names->all, &name->link);
    names->n++;
    return name;
}

static void take_result(struct rw_net *net, struct name *name)
{
    const struct rw_net_lookup *found = NULL;
    const int code = name->running ? rw_net_lookup_result(net, name->running, &found) : RW_E_AGAIN;
    if (code == RW_E_AGAIN)
        return;
    if (code == RW_OK)
        name->last = *found;
    name->code = code;
    name->ended_since_us = name->running_since_us;
    rw_net_lookup_free(net, name->running);
    name->running = NULL;
}

static int refresh(struct rw_net *net, struct name *name, int64_t since_us)
{
    take_result(net, name);
    if (!name->running && name->ended_since_us < since_us) {
        const int code = rw_net_look_up(net, name->host, &name->running);
        if (code)
            return code;
        name->running_since_us = since_us;
        take_result(net, name);
    }
    return name->ended_since_us < since_us ? RW_E_AGAIN : name->code;
}

int rw_names_find(struct rw_names *names, const char *host, int64_t since_us,
                  struct rw_net_lookup *ret_last)
{
    names->sync->lock(names->sync, names->mutex);
    struct name *name = find_or_add(names, host);
    const int code = name ? refresh(names->net, name, since_us) : RW_E_NOMEM;
    *ret_last = name ? name->last : (struct rw_net_lookup){0};
    names->sync->unlock(names->sync, names->mutex);
    return code;
}
