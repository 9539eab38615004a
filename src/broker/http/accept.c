/*
 * New connections go to the front shards in turn.
 *
 * At the node's limit another connection makes room: a probe must come through although somebody
 * keeps all the others busy doing nothing. A shard knows only its own, so the newcomer goes round
 * the shards, once for each kind of victim, and stays where it finds one.
 */
#include "base/mem.h"
#include "broker/http/http_private.h"

enum { QUIET_US = 1000000 };

/* From the best to the worst. The first two are owed no answer. */
enum victim { QUIET, LATELY_USED, NOT_READING_ITS_ANSWER, VICTIMS };

struct newcomer {
    struct rw_msg msg;
    struct rw_sock *sock;
    struct rw_http_front *home;
    bool needs_room;
    int visits;
};

static bool is_victim(const struct rw_http_conn *c, enum victim kind)
{
    if (kind == NOT_READING_ITS_ANSWER)
        return c->phase != RW_HTTP_HANDLING;
    return (c->phase == RW_HTTP_READING || c->phase == RW_HTTP_LINGERING) &&
           (kind == LATELY_USED || rw_shard_now_us(c->call.shard) - c->used_us >= QUIET_US);
}

/* The least recently used of that kind. False: there is none. */
static bool evict(struct rw_http_front *f, enum victim kind)
{
    RW_LIST_EACH (it, &f->conns) {
        struct rw_http_conn *c = RW_CONTAINER(it, struct rw_http_conn, link);
        if (is_victim(c, kind)) {
            rw_http_drop(c);
            return true;
        }
    }
    return false;
}

static void look_for_room(struct rw_shard *s, struct rw_msg *m)
{
    struct newcomer *n = RW_CONTAINER(m, struct newcomer, msg);
    struct rw_http *h = n->home->http;
    const int n_fronts = s->broker->n_fronts;
    struct rw_http_front *f = rw_http_front_at(h, s);
    while (n->needs_room && !f->closing && n->visits < VICTIMS * n_fronts) {
        n->needs_room = !evict(f, (enum victim)(n->visits++ / n_fronts));
        if (n->needs_room && n_fronts > 1) {
            rw_shard_send(h->fronts[(rw_front_number(s) + 1) % n_fronts].shard, m);
            return;
        }
    }
    if (n->needs_room || f->closing) {
        rw_sock_close(n->sock);
        h->count--;
    } else {
        rw_http_take_socket(f, n->home, n->sock);
    }
    rw_free(n);
}

void rw_http_welcome(struct rw_http_front *here, struct rw_http_front *home,
                     struct rw_sock *take_sock)
{
    struct rw_http *h = home->http;
    /* Those that look for room hold descriptors too. */
    struct newcomer *n = h->count < 2 * h->count_max ? rw_alloc(sizeof(*n)) : NULL;
    if (!n) {
        rw_sock_close(take_sock);
        return;
    }
    *n = (struct newcomer){.msg.run = look_for_room,
                           .sock = take_sock,
                           .home = home,
                           .needs_room = h->count++ >= h->count_max};
    if (home == here)
        look_for_room(n->home->shard, &n->msg);
    else
        rw_shard_send(n->home->shard, &n->msg);
}

void rw_http_accepted(void *http, struct rw_sock *take_sock)
{
    struct rw_http *h = http;
    /* While the broker starts, only the first knows the users that may scrape it. */
    h->last_home = h->serving ? (h->last_home + 1) % h->args.broker->n_fronts : 0;
    rw_http_welcome(h->fronts, &h->fronts[h->last_home], take_sock);
}
