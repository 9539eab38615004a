/* ip("..."). */
#include <ctype.h>
#include "base/units.h"
#include "logql/pipeline.h"
#include "line/text.h"

static int compare(const struct rw_address *a, const struct rw_address *b)
{
    return memcmp(a->bytes, b->bytes, RW_ADDRESS_BYTES);
}

bool rw_logql_ip_range(struct rw_str text, struct rw_logql_addresses *range)
{
    const char *sign = text.p + strcspn(text.p, "-/"), *end = text.p + text.n;
    const int bits = rw_address_parse(rw_text_between(text.p, sign), &range->low);
    int64_t fixed = bits;
    if (*sign == '-')
        return bits && rw_address_parse(rw_text_between(sign + 1, end), &range->high) == bits &&
               compare(&range->low, &range->high) <= 0;
    if (*sign &&
        (!rw_units_parse_int(rw_text_between(sign + 1, end), &fixed) || fixed < 0 || fixed > bits))
        return false;
    rw_address_network(range->low, bits - (int)fixed, &range->low, &range->high);
    return bits != 0;
}

static bool is_in_range(struct rw_str text, const struct rw_logql_addresses *range)
{
    struct rw_address a;
    return rw_address_parse(text, &a) && compare(&a, &range->low) >= 0 &&
           compare(&a, &range->high) <= 0;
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
    const bool is_ipv4 = rw_address_is_ipv4(&range->low);
    for (const char *at = text.p, *end = at + text.n; at < end;) {
        const char *to = !is_ipv4 ? end_of_ipv6(at, end) : *at == '.' ? at : end_of_ipv4(at, end);
        if (to > at && is_in_range(rw_text_between(at, to), range))
            return true;
        at = to > at ? to : at + 1;
    }
    return false;
}
