/* Every scale maps a text to a double, or to NaN. */
#include "search/compare.h"

#include <math.h>
#include "base/datetime.h"
#include "base/json_scan.h"
#include "line/number.h"
#include "line/text.h"

/* IPv4; a port may follow. */
static double address_of(struct rw_str text)
{
    double address = 0;
    for (int32_t part = 0, at = 0; part < 4; part++, at++) {
        const int32_t from = at;
        int byte = 0;
        while (at < text.n && at < from + 3 && rw_text_is_digit(text.p[at]))
            byte = byte * 10 + text.p[at++] - '0';
        if (at == from || byte > 255 || (at < text.n && text.p[at] != (part < 3 ? '.' : ':')))
            return NAN;
        address = address * 256 + byte;
    }
    return address;
}

static double value_on(enum rw_scale scale, struct rw_str text)
{
    enum rw_search_level level;
    int64_t ms;
    const bool is_percentage = text.n > 0 && text.p[text.n - 1] == '%';
    if (scale == RW_SCALE_NUMBER)
        return rw_text_quantity((struct rw_str){text.p, text.n - is_percentage});
    if (scale == RW_SCALE_LEVEL)
        return rw_search_level_parse(text, &level) ? (double)level : NAN;
    if (scale == RW_SCALE_TIME)
        return rw_time_parse(text, &ms) ? (double)ms : NAN;
    return address_of(text);
}

bool rw_bound_parse(const struct rw_filter *f, struct rw_bound *ret_bound)
{
    for (enum rw_scale scale = RW_SCALE_LEVEL; scale <= RW_SCALE_ADDRESS; scale++) {
        const double value = value_on(scale, f->text);
        if (!isnan(value) && rw_search_field_is_level(f->field) == (scale == RW_SCALE_LEVEL)) {
            *ret_bound = (struct rw_bound){scale, f->text, value};
            return true;
        }
    }
    return false;
}

unsigned rw_bound_order(const struct rw_bound *bound, struct rw_str value)
{
    const double own = value_on(bound->scale, value);
    int order = (own > bound->value) - (own < bound->value);
    if (bound->scale == RW_SCALE_LEVEL && own == RW_SEARCH_UNKNOWN && order)
        return 0; /* an unknown level is not below the others */
    if (!order && rw_json_is_number(value) && rw_json_is_number(bound->text))
        order = rw_line_number_compare(value, bound->text); /* 64-bit ids do not fit a double */
    else if (isnan(own))
        return 0;
    return order < 0 ? RW_LESS : order ? RW_GREATER : RW_EQUAL;
}
