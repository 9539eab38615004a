/*
 * Stream sockets between processes of one user on one machine. No call blocks beyond its deadline,
 * which is a time of the monotonic clock in microseconds; INT64_MAX is none.
 *
 * A child of fork() does not inherit them, so a socket's peer sees it close when its process dies.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include "base/code.h"
#include "base/slice.h"

struct rw_os_local;

/* Replaces dir/name with a socket that only this user can connect to. */
RW_MUST int rw_os_local_listen(const char *dir, const char *name,
                               struct rw_os_local **ret_listener);
/* RW_E_TIMEOUT: nobody came. RW_E_CLOSED: after rw_os_local_stop_receiving(). */
RW_MUST int rw_os_local_accept(struct rw_os_local *listener, int64_t until_us,
                               struct rw_os_local **ret_socket);
/* RW_E_REFUSED: nobody listens. RW_E_AGAIN: the listener's queue is full. */
RW_MUST int rw_os_local_connect(const char *dir, const char *name, struct rw_os_local **ret_socket);

/* Both transfer everything, or fail with RW_E_TIMEOUT or RW_E_CLOSED after any part. */
RW_MUST int rw_os_local_send(struct rw_os_local *s, struct rw_slice head, struct rw_slice body,
                             int64_t until_us);
RW_MUST int rw_os_local_receive(struct rw_os_local *s, void *p, size_t n, int64_t until_us);

/* From any thread. What the peer has sent can still be received, and whatever it sends later fails.
 * No message falls between the two. */
void rw_os_local_stop_receiving(struct rw_os_local *s);
/* s may be NULL. */
void rw_os_local_close(struct rw_os_local *s);
