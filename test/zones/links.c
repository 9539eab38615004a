/*
 * Delays, limits and drops the packets between machines.
 *
 * Machine A knows machine B as 127.A.x.B, which is routed to the tun device "links". A packet from
 * 127.0.0.1 to that address comes back as one from 127.B.x.A to 127.0.0.1. That exchange leaves all
 * checksums right.
 */
#include <linux/if_tun.h>
#include <linux/virtio_net.h>
#include <net/if.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include "world.h"

enum { HEAD_BYTES = sizeof(struct virtio_net_hdr), IPV4_WITHOUT_OPTIONS = 0x45 };
enum { SOURCE_AT = 12, TARGET_AT = 16, PORTS_AT = 20, FLAGS_AT = 33, SYN = 2, PORTS = 1 << 16 };
/* A limited link drops what would wait longer than this and two round trips. */
enum { QUEUE_US = 20000 };

struct packet {
    struct packet *next;
    int64_t due_us;
    size_t size;
    uint8_t bytes[];
};

static struct queue {
    struct packet *first, *last;
    int64_t busy_until_us;
    int64_t opened_us[PORTS]; /* by the sum of a connection's ports */
} queues[MACHINES * MACHINES];

static struct world *world;

static bool is_dropped(const struct link *l, struct queue *q, const uint8_t *ip, int64_t us)
{
    const uint8_t *ports = ip + PORTS_AT;
    int64_t *opened_us = &q->opened_us[((ports[0] + ports[2]) * 256 + ports[1] + ports[3]) % PORTS];
    if (ip[FLAGS_AT] & SYN)
        *opened_us = us;
    return us < l->dark_until_us || *opened_us < l->forgot_us ||
           ip[TARGET_AT + 2] == SILENT_ADDRESS ||
           q->busy_until_us > us + QUEUE_US + 4 * l->delay_us;
}

static void take_packet(uint8_t *bytes, size_t size)
{
    uint8_t *ip = bytes + HEAD_BYTES;
    const uint8_t from = ip[TARGET_AT + 1], x = ip[TARGET_AT + 2], to = ip[TARGET_AT + 3];
    if (ip[0] != IPV4_WITHOUT_OPTIONS || from >= MACHINES || to >= MACHINES)
        return;
    const struct link *l = &world->links[from][to];
    struct queue *q = &queues[from * MACHINES + to];
    const int64_t us = now_us();
    struct packet *p = is_dropped(l, q, ip, us) ? NULL : malloc(sizeof(*p) + size);
    if (!p)
        return;
    memcpy(ip + TARGET_AT, ip + SOURCE_AT, 4);
    memcpy(ip + SOURCE_AT, (uint8_t[]){127, to, x, from}, 4);
    q->busy_until_us = later(q->busy_until_us, us) + time_for((int64_t)size, l->bytes_per_s);
    *p = (struct packet){.due_us = q->busy_until_us + l->delay_us, .size = size};
    memcpy(p->bytes, bytes, size);
    *(q->first ? &q->last->next : &q->first) = p;
    q->last = p;
}

/* Returns when the next packet is due. */
static int64_t deliver_packets(int tun)
{
    int64_t next_us = now_us() + SECOND_US;
    for (size_t i = 0; i < sizeof(queues) / sizeof(queues[0]); i++) {
        struct queue *q = &queues[i];
        while (q->first && q->first->due_us <= now_us()) {
            struct packet *p = q->first;
            if (write(tun, p->bytes, p->size) < 0)
                perror("a packet is lost");
            q->first = p->next;
            free(p);
        }
        if (q->first && q->first->due_us < next_us)
            next_us = q->first->due_us;
    }
    return next_us;
}

int main(void)
{
    static uint8_t bytes[HEAD_BYTES + (1 << 16)];
    struct ifreq device = {.ifr_name = "links", .ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR};
    const int tun = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
    if (ioctl(tun, TUNSETIFF, &device) || ioctl(tun, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4)) {
        perror("/dev/net/tun");
        return 1;
    }
    world = map_world();
    for (;;) {
        const int64_t next_us = deliver_packets(tun);
        const struct timespec pause = as_timespec(later(0, next_us - now_us()));
        ppoll(&(struct pollfd){.fd = tun, .events = POLLIN}, 1, &pause, NULL);
        for (ssize_t n; (n = read(tun, bytes, sizeof(bytes))) > 0;)
            take_packet(bytes, (size_t)n);
    }
}
