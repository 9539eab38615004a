/*
 * env/net.h in the world: TCP as a program sees it. Bytes of one connection keep their order, and
 * nothing else does. What a cut holds back arrives when it has healed, even if its sender has given
 * up or died long ago. A host without power says nothing, and resets old connections when it is
 * back. Host n has the address 10.0.0.n and no name.
 */
#pragma once

#include "env/net.h"
#include "sim/world/loop.h"

enum { RW_SIM_HOSTS = 128 };

/* What befalls a request. */
struct rw_sim_mishap {
    int64_t late_us, answer_late_us;
    bool resets_sender; /* as a firewall does: what is on its way still arrives */
};

struct rw_sim_weather {
    int64_t latency_us; /* at most, of an ordinary packet */
    /* Between the hosts 1 to n_far: what each packet takes besides, and each of its bytes. */
    int n_far;
    int64_t distance_us, byte_ns;
    int64_t lookup_us; /* at most, at those hosts */
    size_t window;     /* bytes that may be sent and not read yet */
    /* Of a million packets: how many are late by up to seconds, reset their connection, or find it
     * lost without a word to either side. */
    int late_ppm, reset_ppm, lost_ppm;
    bool is_cut[RW_SIM_HOSTS][RW_SIM_HOSTS]; /* from, to */
    /* Caller, listener: nothing moves on such connections, while those the other way work. */
    bool is_blocked[RW_SIM_HOSTS][RW_SIM_HOSTS];
    /* Sees what is sent to a listener's port. May be NULL. */
    struct rw_sim_mishap (*waylay)(int from, int to, uint16_t port, struct rw_slice bytes);
};

struct rw_sim_host {
    struct rw_net net; /* first: the interface */
    int number;
    bool is_off;
    uint64_t sent_bytes;
    int64_t next_late_us; /* of the next bytes that it sends */
    struct rw_link listeners, sockets;
};

/* At the beginning of a world. The weather may be changed at any time. */
void rw_sim_net_init(void);
struct rw_sim_weather *rw_sim_weather(void);
struct rw_sim_host *rw_sim_host(int number);
/* The host's process is gone: the kernel closes its sockets, unless it lost power too. Returns how
 * many were open. Before the process's loops are. */
size_t rw_sim_host_release(struct rw_sim_host *h, bool lost_power);
