/*
 * Syslog over TCP and UDP. A sender's address chooses a partition. Each partition has a queue whose
 * messages are written together, one write at a time. Syslog has no acknowledgements, so a failed
 * write is kept and tried again. While the queues hold too much nothing is read: TCP senders wait,
 * and the kernel drops datagrams.
 *
 * Each front shard has queues of its own. The address also chooses the shard of a connection, so a
 * sender's lines stay in order when it connects anew. All datagrams stay on the first.
 */
#include <stdatomic.h>
#include "base/assert.h"
#include "base/mem.h"
#include "broker/audit/audit.h"
#include "broker/authorization/access.h"
#include "broker/authorization/attribution.h"
#include "broker/connection/conn.h"
#include "broker/authentication/open_ports.h"
#include "broker/health/troubles.h"
#include "broker/ingest/ingest.h"
#include "broker/connection/login.h"
#include "broker/ingest/write.h"
#include "broker/metrics/metrics.h"
#include "broker/connection/listener.h"
#include "ingest/formats.h"

#define QUEUES        64 /* further partitions are not used */
#define QUEUED_MAX    (8u << 20)
#define UDP_BUFFER    (4 << 20)
#define FILES_SHARE   16 /* connections may take this part of the file descriptors */
#define READ_BYTES    65536
#define LAST_READS    256 /* at a stop: enough for what the kernel holds of a connection */
#define BACKLOG       128
#define LINGER_US     20000 /* nobody waits for an answer, and larger batches compress better */
#define RETRY_US      1000000
#define QUOTA_LOOK_US 200000
#define ROOM_LOOK_US  20000
#define REFUSED_US    60000000 /* for so long a refused message is a trouble */

#define NO_USER "no client certificate, and rollway.syslog.user is not set"

/* In a queue it is followed by its texts: the address, the user with a NUL, and the message. */
struct message_head {
    uint32_t n;
    uint16_t address_n, user_n; /* user_n 0: it has no certificate */
    uint16_t denied;            /* see rw_ingest.denied; set before each write */
    bool is_piece;
    uint8_t ip[16];
};

struct queue {
    struct receiver *receiver;
    struct rw_buf gathered, writing;
    struct rw_ingest_write write;
    struct rw_timer timer; /* armed while there are messages and no write is under way */
    bool failing;
};

/* One front shard's. */
struct receiver {
    struct rw_syslog *all;
    struct rw_shard *shard;
    struct rw_listener *tcp, *udp; /* only the first has them */
    struct rw_link senders;
    struct queue queues[QUEUES];
    size_t queued_bytes, counted_bytes; /* the second: its part of all->queued_bytes */
    struct rw_timer room_look;          /* while it waits for other shards to make room */
    bool paused, wraps_lines;
    struct rw_timer refused;   /* ends the trouble */
    void (*closed)(void *arg); /* set while it closes */
    void *closed_arg;
    char input[READ_BYTES];
};

struct rw_syslog {
    _Atomic int n_senders;
    _Atomic size_t queued_bytes;
    struct receiver *_Atomic last_to_refuse; /* it ends the trouble; NULL: there is none */
    struct receiver receivers[];
};

struct sender {
    struct rw_msg msg; /* to its receiver's shard */
    struct rw_link link;
    struct receiver *receiver;
    struct rw_sock *sock;
    struct rw_syslog_framer framer;
    struct rw_buf partial;
    bool has_spoken;
};

static void write_gathered(struct rw_timer *t);

static void warn(struct receiver *s, const char *what, const char *key, const char *value)
{
    rw_diag(s->shard->env->diag, RW_WARN, "syslog", what, rw_kv_str(key, value));
}

/* ---- receiving ---- */

/* A shard that holds next to nothing reads on, so that the others cannot keep all the room. */
static void apply_back_pressure(struct receiver *s)
{
    s->all->queued_bytes += s->queued_bytes - s->counted_bytes;
    const bool full = s->all->queued_bytes >= QUEUED_MAX && s->queued_bytes >= READ_BYTES;
    s->counted_bytes = s->queued_bytes;
    if (full && s->queued_bytes < QUEUED_MAX && !s->closed)
        rw_timer_start_in(s->shard->loop, &s->room_look, ROOM_LOOK_US);
    if (full == s->paused || s->closed)
        return;
    s->paused = full;
    if (s->udp)
        rw_listener_pause(s->udp, full);
    RW_LIST_EACH (it, &s->senders)
        rw_sock_want(RW_CONTAINER(it, struct sender, link)->sock, full ? 0 : RW_NET_READ);
}

static void room_look_due(struct rw_timer *t)
{
    apply_back_pressure(RW_CONTAINER(t, struct receiver, room_look));
}

/* Without the port. */
static size_t address_length(const struct rw_net_peer *peer)
{
    return (size_t)(strrchr(peer->text, ':') - peer->text);
}

static struct rw_str topic_name(const struct receiver *s)
{
    return rw_str(rw_config_broker(s->shard->broker->config)->syslog_topic);
}

/* A queue is large, and its pages stay untouched until it is used. */
static struct queue *queue_of(struct receiver *s, const char *address, size_t n)
{
    const struct rw_meta_topic *topic = rw_meta_topic(&s->shard->view->meta, topic_name(s));
    int32_t partitions =
        topic ? topic->n_partitions : rw_config_broker(s->shard->config)->num_partitions;
    struct queue *q =
        &s->queues[rw_hash(address, n) % (size_t)(partitions < QUEUES ? partitions : QUEUES)];
    q->receiver = s;
    q->timer.fire = write_gathered;
    return q;
}

static struct rw_principal syslog_user(const struct receiver *s)
{
    return (struct rw_principal){.name = rw_config_broker(s->shard->config)->access.syslog_user};
}

static void refusals_ended(struct rw_timer *t)
{
    const struct receiver *s = RW_CONTAINER(t, struct receiver, refused);
    if (s->all->last_to_refuse != s)
        return;
    rw_trouble_end(s->shard->broker, RW_TROUBLE_SYSLOG_REFUSED, "");
    s->all->last_to_refuse = NULL;
}

/* A sender cannot be told, so the operator is. */
static void tell_refusal(struct receiver *s, const struct rw_net_peer *from, const char *why)
{
    const struct rw_broker *b = s->shard->broker;
    rw_metric_add(s->shard->metrics, RW_METRIC_INGEST_REJECTED, 1);
    if (s->closed || rw_gates_shut_syslog(b->gates, s->shard->config))
        return; /* the latter is a trouble from the start, and stays one */
    if (!atomic_exchange(&s->all->last_to_refuse, s))
        rw_trouble_begin(b, RW_TROUBLE_SYSLOG_REFUSED, "", "from %s: %s", from->text, why);
    rw_timer_start_in(s->shard->loop, &s->refused, REFUSED_US);
}

/* certified: the user of its certificate, if any. */
static struct rw_principal principal_of(const struct receiver *s, const uint8_t ip[16],
                                        const char *certified)
{
    struct rw_principal who = syslog_user(s);
    who.name = certified ? certified : who.name;
    memcpy(who.ip, ip, sizeof(who.ip));
    return who;
}

static bool may_send(struct receiver *s, const struct rw_net_peer *from, const char *certified)
{
    const struct rw_principal who = principal_of(s, from->ip, certified);
    struct rw_err why;
    if (!certified && !rw_gates_admit_syslog(s->shard->broker->gates, s->shard->config)) {
        rw_audit_refused_login(s->shard, from, NULL, "syslog", NO_USER);
        tell_refusal(s, from, NO_USER);
        return false;
    }
    if (rw_ingest_check_rights(s->shard, &who, topic_name(s), &why) == RW_OK)
        return true;
    tell_refusal(s, from, why.text);
    return false;
}

/* Beyond the quota messages wait, until the queues are full and senders are held back. */
static int64_t quota_wait_us(struct receiver *s, size_t bytes)
{
    const struct rw_principal who = syslog_user(s);
    const struct rw_limit limit = rw_quota_of(s->shard, &who, RW_STR_NULL, RW_QUOTA_PRODUCE);
    if (s->closed || rw_quota_spend(s->shard, limit, 0) == 0) {
        rw_quota_count(s->shard, limit, (double)bytes);
        rw_attribute_bytes(s->shard, &who, "syslog", RW_QUOTA_PRODUCE, topic_name(s), bytes);
        return 0;
    }
    rw_attribute_pause(s->shard, &who, "syslog", RW_QUOTA_PRODUCE, QUOTA_LOOK_US / 1000);
    return QUOTA_LOOK_US;
}

static size_t size_of(const struct message_head *head)
{
    return sizeof(*head) + head->address_n + head->user_n + head->n;
}

static void gather(struct receiver *s, struct rw_str message, bool is_piece,
                   const struct rw_net_peer *from, const char *certified)
{
    struct message_head head = {(uint32_t)message.n, (uint16_t)address_length(from),
                                (uint16_t)(certified ? strlen(certified) + 1 : 0),
                                .is_piece = is_piece};
    const size_t size = size_of(&head);
    struct queue *q = queue_of(s, from->text, head.address_n);
    memcpy(head.ip, from->ip, sizeof(head.ip));
    if (!rw_buf_reserve(&q->gathered, size)) {
        q->gathered.failed = false;
        warn(s, "out of memory: a message is lost", "peer", from->text);
        return;
    }
    if (!q->gathered.n && !q->writing.n)
        rw_timer_start_in(s->shard->loop, &q->timer, LINGER_US);
    rw_buf_add(&q->gathered, &head, sizeof(head));
    rw_buf_add(&q->gathered, from->text, head.address_n);
    if (certified)
        rw_buf_add(&q->gathered, certified, head.user_n);
    rw_buf_add(&q->gathered, message.p, (size_t)message.n);
    s->queued_bytes += size;
}

static void gather_datagram(void *arg, struct rw_str message, const struct rw_net_peer *from)
{
    if (may_send(arg, from, NULL))
        gather(arg, message, false, from, NULL);
    apply_back_pressure(arg);
}

static void gather_frame(const struct sender *c, struct rw_str message, bool is_piece)
{
    if (may_send(c->receiver, &c->sock->peer, c->sock->user))
        gather(c->receiver, message, is_piece, &c->sock->peer, c->sock->user);
}

static void close_sender(struct sender *c)
{
    if (c->partial.n)
        gather_frame(c, rw_ingest_text(&c->partial), c->framer.is_cut);
    apply_back_pressure(c->receiver);
    c->receiver->all->n_senders--;
    rw_list_remove(&c->link);
    rw_sock_close(c->sock);
    rw_buf_deinit(&c->partial);
    rw_free(c);
}

/* TLS would be stored as garbage, and with HTTP any web page could write. */
static bool is_other_protocol(const char *p, size_t n)
{
    static const char *const starts[] = {"\x16\x03", "GET /", "HEAD /",
                                         "POST /",   "PUT /", "OPTIONS /"};
    for (size_t i = 0; i < RW_COUNT(starts); i++)
        if (n >= strlen(starts[i]) && !memcmp(p, starts[i], strlen(starts[i])))
            return true;
    return false;
}

/* RW_E_AGAIN: there was nothing. Other errors end the connection. */
static int read_messages(struct sender *c)
{
    struct receiver *s = c->receiver;
    size_t n;
    int rc = rw_sock_recv(c->sock, s->input, sizeof(s->input), &n);
    if (rc || n == 0)
        return rc ? rc : RW_E_CLOSED;
    if (!c->has_spoken && is_other_protocol(s->input, n)) {
        warn(s, "closed: the peer speaks TLS or HTTP, not plain syslog", "peer",
             c->sock->peer.text);
        return RW_E_INVAL;
    }
    c->has_spoken = true;
    rw_buf_add(&c->partial, s->input, n);
    if (c->partial.failed)
        return RW_E_NOMEM;
    struct rw_str rest = rw_ingest_text(&c->partial), message;
    while (rw_syslog_take_frame(&c->framer, &rest, &message))
        gather_frame(c, message, c->framer.is_piece);
    apply_back_pressure(s);
    if (rest.n == 0)
        rw_buf_deinit(&c->partial);
    else if ((size_t)rest.n < c->partial.n)
        rw_buf_consume(&c->partial, c->partial.n - (size_t)rest.n);
    return RW_OK;
}

static void read_rest_and_close(struct sender *c)
{
    for (int i = 0; i < LAST_READS && read_messages(c) == RW_OK; i++)
        continue;
    close_sender(c);
}

static void sender_ready(void *arg, unsigned events)
{
    if (events & RW_NET_HANGUP) {
        read_rest_and_close(arg);
        return;
    }
    int rc = read_messages(arg);
    if (rc && rc != RW_E_AGAIN)
        close_sender(arg);
}

static void refuse_sender(struct receiver *s, struct rw_sock *take_sock)
{
    warn(s, "refused a connection: raise the limit of open files", "peer", take_sock->peer.text);
    rw_sock_close(take_sock);
    s->all->n_senders--;
}

/* Before its receiver closes: the first one closes before the others are told to. */
static void sender_arrived(struct rw_shard *front, struct rw_msg *m)
{
    struct sender *c = RW_CONTAINER(m, struct sender, msg);
    struct receiver *s = c->receiver;
    RW_ASSERT(!s->closed);
    if (!rw_gate_accept(front, rw_gate_of(front->broker, RW_GATE_SYSLOG), &c->sock) ||
        rw_sock_attach(c->sock, front->loop, sender_ready, c) != RW_OK) {
        refuse_sender(s, c->sock);
        rw_free(c);
        return;
    }
    rw_list_push(&s->senders, &c->link);
    rw_sock_want(c->sock, s->paused ? 0 : RW_NET_READ);
}

static void accept_sender(void *arg, struct rw_sock *take_sock)
{
    struct receiver *first = arg;
    int64_t room = first->shard->conns->limits->files_max / FILES_SHARE;
    struct sender *c = first->all->n_senders++ < room ? rw_zalloc(sizeof(*c)) : NULL;
    if (!c) {
        refuse_sender(first, take_sock);
        return;
    }
    const uint64_t hash = rw_hash(take_sock->peer.text, address_length(&take_sock->peer));
    c->receiver = &first->all->receivers[hash % (uint64_t)first->shard->broker->n_fronts];
    c->sock = take_sock;
    c->msg.run = sender_arrived;
    if (c->receiver == first)
        sender_arrived(first->shard, &c->msg);
    else
        rw_shard_send(c->receiver->shard, &c->msg);
}

/* ---- writing ---- */

static void judge_senders(struct rw_ingest_write *w)
{
    struct queue *q = RW_CONTAINER(w, struct queue, write);
    struct message_head head;
    for (size_t at = 0; w->n_targets > 0 && at < q->writing.n; at += size_of(&head)) {
        uint8_t *p = q->writing.p + at;
        memcpy(&head, p, sizeof(head));
        const char *user = head.user_n ? (const char *)p + sizeof(head) + head.address_n : NULL;
        const struct rw_principal who = principal_of(q->receiver, head.ip, user);
        head.denied = rw_access_is_checked(w->shard) ? rw_ingest_denied_topics(w, &who) : 0;
        memcpy(p, &head, sizeof(head));
    }
}

/* On a worker. */
static void decode_messages(struct rw_ingest_write *w)
{
    const struct rw_buf *messages = &RW_CONTAINER(w, struct queue, write)->writing;
    struct message_head head;
    w->in.rejects_denied = true;
    for (size_t at = 0; at < messages->n; at += size_of(&head)) {
        memcpy(&head, messages->p + at, sizeof(head));
        const struct rw_str address = {(const char *)messages->p + at + sizeof(head),
                                       head.address_n};
        const struct rw_str message = {address.p + address.n + head.user_n, (int32_t)head.n};
        w->in.denied = head.denied;
        (head.is_piece ? rw_ingest_syslog_piece : rw_ingest_syslog)(&w->in, message, address);
    }
}

static void report_if_closed(struct receiver *s)
{
    if (s->closed && !s->queued_bytes)
        s->closed(s->closed_arg);
}

static void write_ended(struct rw_ingest_write *w)
{
    struct queue *q = RW_CONTAINER(w, struct queue, write);
    struct receiver *s = q->receiver;
    if (w->in.err.code && s->closed)
        warn(s, "messages are lost: the broker stops and can not write them", "reason",
             w->in.err.text);
    else if (w->in.err.code && !q->failing)
        warn(s, "can not write messages; trying again each second", "reason", w->in.err.text);
    else if (!w->in.err.code && w->in.rejected)
        warn(s, "messages were dropped", "reason", w->in.why_rejected);
    q->failing = w->in.err.code && !s->closed;
    rw_ingest_write_deinit(w);
    if (q->failing) {
        rw_timer_start_in(s->shard->loop, &q->timer, RETRY_US);
        return;
    }
    s->queued_bytes -= q->writing.n;
    rw_buf_deinit(&q->writing);
    if (q->gathered.n)
        rw_timer_start_in(s->shard->loop, &q->timer, s->paused ? 0 : LINGER_US);
    apply_back_pressure(s);
    report_if_closed(s);
}

static void write_gathered(struct rw_timer *t)
{
    struct queue *q = RW_CONTAINER(t, struct queue, timer);
    const int64_t wait_us = q->writing.n ? 0 : quota_wait_us(q->receiver, q->gathered.n);
    if (wait_us > 0) {
        rw_timer_start_in(q->receiver->shard->loop, t, wait_us);
        return;
    }
    if (!q->writing.n) {
        q->writing = q->gathered;
        rw_buf_init(&q->gathered);
    }
    q->write = (struct rw_ingest_write){.shard = q->receiver->shard,
                                        .topic = topic_name(q->receiver),
                                        .options.sender = (uint64_t)(q - q->receiver->queues),
                                        .options.bytes_max = SIZE_MAX,
                                        .patient = true,
                                        .wraps_lines = &q->receiver->wraps_lines,
                                        .by = syslog_user(q->receiver),
                                        .judge_senders = judge_senders,
                                        .decode = decode_messages,
                                        .done = write_ended};
    rw_ingest_write_start(&q->write);
    if (q->receiver->closed)
        rw_ingest_write_hurry(&q->write);
}

/* ---- start and stop ---- */

static struct rw_syslog *new_receivers(const struct rw_broker *b)
{
    struct rw_syslog *all = rw_zalloc(sizeof(*all) + (size_t)b->n_fronts * sizeof(*all->receivers));
    for (int i = 0; all && i < b->n_fronts; i++) {
        struct receiver *s = &all->receivers[i];
        s->all = all;
        s->shard = rw_front_shard(b, i);
        s->refused.fire = refusals_ended;
        s->room_look.fire = room_look_due;
        rw_list_init(&s->senders);
    }
    return all;
}

int rw_syslog_listen(struct rw_shard *front, struct rw_err *ret_err)
{
    const struct rw_broker_config *config = rw_config_broker(front->config);
    if (!config->has_syslog)
        return RW_OK;
    front->broker->syslog = new_receivers(front->broker);
    if (!front->broker->syslog)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");

    struct receiver *s = front->broker->syslog->receivers;
    struct rw_err why = {0};
    struct rw_net *net = front->broker->net;
    int rc = rw_broker_bind(front->broker, config->syslog.host, (uint16_t)config->syslog.port,
                            &s->tcp, &why);
    if (rc == RW_OK && !config->syslog_ssl)
        rc = rw_net_bind_datagrams(net, config->syslog.host, rw_listener_port(s->tcp), &s->udp,
                                   &why);
    if (rc == RW_OK && s->udp)
        rc = rw_listener_receive(s->udp, front->loop, gather_datagram, s);
    if (rc == RW_OK)
        rc = rw_listener_open(s->tcp, front->loop, BACKLOG, accept_sender, s);
    if (rc)
        return rw_err_set(ret_err, RW_E_INVAL, "rollway.syslog.listen: %s",
                          why.code ? why.text : rw_code_text(rc));
    if (s->udp)
        rw_listener_buffers(s->udp, -1, UDP_BUFFER);
    rw_diag(front->env->diag, RW_INFO, "syslog",
            s->udp ? "listening on TCP and UDP" : "listening with TLS",
            rw_kv_int("port", rw_listener_port(s->tcp)));
    if (rw_gates_shut_syslog(front->broker->gates, front->config))
        rw_trouble_begin(
            front->broker, RW_TROUBLE_SYSLOG_REFUSED, "",
            "all of them, because this node asks for logins and rollway.syslog.user is not set");
    return RW_OK;
}

void rw_syslog_close(struct rw_shard *front, void (*closed)(void *arg), void *arg)
{
    if (!front->broker->syslog) {
        closed(arg);
        return;
    }
    const int number = rw_front_number(front);
    RW_ASSERT(number >= 0);
    struct receiver *s = &front->broker->syslog->receivers[number];
    s->closed = closed;
    s->closed_arg = arg;
    rw_timer_stop(front->loop, &s->refused);
    rw_timer_stop(front->loop, &s->room_look);
    rw_listener_close(s->tcp);
    rw_listener_close(s->udp);
    while (!rw_list_empty(&s->senders))
        read_rest_and_close(RW_CONTAINER(s->senders.next, struct sender, link));
    for (size_t i = 0; i < QUEUES; i++) {
        rw_ingest_write_hurry(&s->queues[i].write);
        if (s->queues[i].timer.armed)
            rw_timer_start_in(front->loop, &s->queues[i].timer, 0);
    }
    report_if_closed(s);
}

void rw_syslog_free(struct rw_syslog *all)
{
    rw_free(all);
}
