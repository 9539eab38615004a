/* ip("..."). */
#include <arpa/inet.h>
#include <ctype.h>
#include "base/units.h"
#include "logql/pipeline.h"
#include "line/text.h"

#define IPV4_PREFIX "\0\0\0\0\0\0\0\0\0\0\xff\xff"

enum { ADDRESS_BYTES = 16, PREFIX_BYTES = 12 };

/* Some devices write 010.001.002.003. */
static void remove_leading_zeros(char *text)
{
    char *to = text;
    for (const char *at = text; *at; at++)
        if (*at != '0' || !rw_text_is_digit(at[1]) || (to > text && to[-1] != '.'))
            *to++ = *at;
    *to = 0;
}

/* Returns the bits of its family: 32 or 128. 0: it is none. */
static int parse_address(struct rw_str text, uint8_t address[ADDRESS_BYTES])
{
    char copy[INET6_ADDRSTRLEN] = "";
    if ((size_t)text.n < sizeof(copy))
        memcpy(copy, text.p, (size_t)text.n);
    memcpy(address, IPV4_PREFIX, PREFIX_BYTES);
    if (strchr(copy, ':'))
        return inet_pton(AF_INET6, copy, address) == 1 ? 128 : 0;
    remove_leading_zeros(copy);
    return inet_pton(AF_INET, copy, address + PREFIX_BYTES) == 1 ? 32 : 0;
}

bool rw_logql_ip_range(struct rw_str text, struct rw_logql_addresses *range)
{
    const char *sign = text.p + strcspn(text.p, "-/"), *end = text.p + text.n;
    const int bits = parse_address(rw_text_between(text.p, sign), range->low);
    int64_t fixed = bits;
    if (*sign == '-')
        return bits && parse_address(rw_text_between(sign + 1, end), range->high) == bits &&
               memcmp(range->low, range->high, ADDRESS_BYTES) <= 0;
    if (*sign &&
        (!rw_units_parse_int(rw_text_between(sign + 1, end), &fixed) || fixed < 0 || fixed > bits))
        return false;
    memcpy(range->high, range->low, ADDRESS_BYTES);
    for (int i = 0; i < bits - fixed; i++) {
        range->low[ADDRESS_BYTES - 1 - i / 8] &= (uint8_t) ~(1u << i % 8);
        range->high[ADDRESS_BYTES - 1 - i / 8] |= (uint8_t)(1u << i % 8);
    }
    return bits != 0;
}

static bool is_in_range(struct rw_str text, const struct rw_logql_addresses *range)
{
    uint8_t address[ADDRESS_BYTES];
    return parse_address(text, address) && memcmp(address, range->low, ADDRESS_BYTES) >= 0 &&
           memcmp(address, range->high, ADDRESS_BYTES) <= 0;
}

/* Up to a fourth dot, which ends a sentence or stands before a port. */
static const char *end_of_ipv4(const char *at, const char *end)
{
    for (int dots = 0;
         at < end && (rw_text_is_digit(*at) ||
                      (*at == '.' && ++dots < 4 && at + 1 < end && rw_text_is_digit(at[1])));)
        at++;
    return at;
}

/* Without a single colon behind it, which is punctuation. A word that is no group ends it, with
 * its colon, so that the next try begins at the address in "peer:2001:db8::1". */
static const char *end_of_ipv6(const char *from, const char *end)
{
    const char *at = from;
    for (bool is_hex = true; at < end && (rw_text_is_word(*at) || *at == ':'); at++) {
        if (*at == ':' && !is_hex)
            return at + 1;
        is_hex &= *at == ':' || isxdigit((uint8_t)*at);
    }
    return at - (at - from > 2 && at[-1] == ':' && at[-2] != ':');
}

bool rw_logql_has_ip(struct rw_str text, const struct rw_logql_addresses *range)
{
    const bool is_ipv4 = !memcmp(range->low, IPV4_PREFIX, PREFIX_BYTES);
    for (const char *at = text.p, *end = at + text.n; at < end;) {
        const char *to = !is_ipv4 ? end_of_ipv6(at, end) : *at == '.' ? at : end_of_ipv4(at, end);
        if (to > at && is_in_range(rw_text_between(at, to), range))
            return true;
        at = to > at ? to : at + 1;
    }
    return false;
}
