/* See ailing.h. */
#include "part/ailing.h"

/* Or replicas that ail alike would pass the lead around at once. */
enum { LEAVE_EVERY_US = 10000000 };

static bool has_reason_to_leave(const struct rw_ailing *s)
{
    return s->ailment && (!s->left_us || s->now_us - s->left_us >= LEAVE_EVERY_US);
}

bool rw_ailing_hands_over(const struct rw_ailing *s)
{
    return s->ailment == RW_AILMENT_ALONE && has_reason_to_leave(s) && s->own_in_sync > 1 &&
           s->own_in_sync <= s->in_sync_min && s->can_hand_over;
}

bool rw_ailing_leaves(const struct rw_ailing *s)
{
    const bool ails = has_reason_to_leave(s);
    if (ails && s->leads && s->ailment != RW_AILMENT_UNWRITABLE)
        return s->in_sync > 1 && !rw_ailing_hands_over(s);
    return s->in_sync > s->enough && (ails || s->is_node_slow || (s->leads && s->has_led_cut_off));
}

bool rw_ailing_stays_out(const struct rw_ailing *s)
{
    const bool is_own_fault = s->ailment && s->ailment != RW_AILMENT_ALONE;
    if (is_own_fault && s->would_lead && !has_reason_to_leave(s))
        return true;
    return (is_own_fault || s->is_node_slow) && s->in_sync >= s->enough;
}
