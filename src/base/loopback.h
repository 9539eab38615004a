/* Whether a peer is on this machine. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

/* IPv4 as ::ffff:a.b.c.d. */
static inline bool rw_ip_is_loopback(const uint8_t ip[16])
{
    static const uint8_t ipv4[13] = {[10] = 0xff, 0xff, 127}, ipv6[16] = {[15] = 1};
    return memcmp(ip, ipv4, sizeof(ipv4)) == 0 || memcmp(ip, ipv6, sizeof(ipv6)) == 0;
}

/* As far as its text tells. */
static inline bool rw_host_is_loopback(const char *host)
{
    const bool is_address = !host[strspn(host, "0123456789.")];
    return strcasecmp(host, "localhost") == 0 || strcmp(host, "::1") == 0 ||
           (is_address && strncmp(host, "127.", 4) == 0);
}
