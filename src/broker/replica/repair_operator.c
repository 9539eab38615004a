/* What the operator is told of damage that stays, and the order to give it up. */
#include "broker/replica/repair.h"

#include <inttypes.h>
#include "broker/partition/troubles.h"
#include "log/state/damage.h"
#include "log/write/txn.h"

enum { NAMED_MAX = 3 };

#define REPAIR_OR_GIVE_UP                                                                          \
    "First try `rollway cluster restore --repair-only BACKUP`. To go on without them"

static void print_ranges(const struct rw_ranges *damage, struct rw_buf *out)
{
    for (uint32_t i = 0; i < damage->n && i < NAMED_MAX; i++)
        rw_buf_printf(out, "%s%" PRId64 "-%" PRId64, i ? ", " : "offsets ", damage->at[i].from,
                      damage->at[i].below - 1);
    if (damage->n > NAMED_MAX)
        rw_buf_printf(out, " and %u more ranges", damage->n - NAMED_MAX);
}

static void print_order(const struct rw_partition *p, const struct rw_ranges *damage,
                        const char *words, struct rw_buf *out)
{
    rw_buf_printf(out, "%s: rollway topic give-up %s -p %d --offsets %" PRId64 "-%" PRId64, words,
                  p->topic, p->index, damage->at[0].from, rw_ranges_end(damage) - 1);
}

static void print_outlook(const struct rw_repair *r, const struct rw_ranges *damage,
                          struct rw_buf *out)
{
    const struct rw_partition *p = r->partition;
    if (r->last_error)
        rw_buf_printf(out, "the repair has failed: %s", rw_code_text(r->last_error));
    else if (r->could_revive && r->silent < 0)
        print_order(p, damage,
                    "only a copy that was compacted differently has them, so deleted keys could "
                    "come back. To take them all the same",
                    out);
    else if (p->part.has_hole)
        rw_buf_add_str(out, "they cannot be repaired in place, so the log is copied anew when the "
                            "other replicas can do without it");
    else if (r->silent >= 0)
        rw_buf_printf(out, "broker %d may have them, and does not answer", r->silent);
    else
        print_order(p, damage,
                    p->found.has_replicas ? "no replica has them. " REPAIR_OR_GIVE_UP
                                          : "there is no other replica. " REPAIR_OR_GIVE_UP,
                    out);
}

void rw_repair_report(const struct rw_repair *r, const struct rw_ranges *damage)
{
    struct rw_buf words = {0};
    print_ranges(damage, &words);
    rw_buf_add_str(&words, " are damaged or missing; ");
    const int64_t undecided = rw_log_first_undecided(r->partition->log, r->partition->part.start);
    if (undecided != INT64_MAX)
        rw_buf_printf(&words,
                      "they may include the marker of a transaction at offset %" PRId64
                      ", so discarding them can change its outcome or leave it hanging; ",
                      undecided);
    if (r->partition->damage.may_lack_producers && r->partition->part.role == RW_PART_LEADER)
        rw_buf_add_str(&words, "idempotent producers without a later batch wait for the repair; ");
    print_outlook(r, damage, &words);
    rw_partition_trouble_begin(r->partition, RW_TROUBLE_LOG_DAMAGED, "%s",
                               words.failed ? "" : rw_buf_cstr(&words));
    rw_buf_deinit(&words);
}

void rw_repair_print_offer_result(const struct rw_repair *r, const struct rw_ranges *damage,
                                  struct rw_buf *out)
{
    struct rw_ranges repaired = {0};
    /* A write may have failed after the batches were accepted. */
    for (uint32_t i = 0; i < r->backup.accepted.n; i++)
        if (!rw_ranges_overlap(damage, r->backup.accepted.at[i]))
            (void)rw_ranges_add(&repaired, r->backup.accepted.at[i]);
    print_ranges(&repaired, out);
    rw_buf_add_str(out, repaired.n > 0 ? " were repaired; " : "");
    print_ranges(damage, out);
    rw_buf_printf(out, " remain: %s", r->backup.result);
}

static void print_refusal(struct rw_repair_refusal refusal, struct rw_buf *why)
{
    if (refusal.code)
        rw_buf_printf(why, "the segment cannot be rewritten: %s", rw_code_text(refusal.code));
    else if (refusal.silent >= 0)
        rw_buf_printf(why,
                      "broker %d may have these records, and does not answer; start it, or take "
                      "it out with `rollway cluster remove`",
                      refusal.silent);
    else
        rw_buf_add_str(why, "another copy has these records, or the damage reaches further; "
                            "`rollway cluster health` says what is left");
}

int64_t rw_repair_give_up(struct rw_partition *p, struct rw_range order, struct rw_buf *ret_why)
{
    struct rw_repair *r = p->damage.repair;
    struct rw_ranges damage;
    int64_t offsets = 0;
    rw_log_damage(p->log, &damage);
    for (const struct rw_range *d = damage.at; d < damage.at + damage.n; d++) {
        if (d->below <= order.from || d->from >= order.below)
            continue;
        offsets += d->below - d->from;
        if (ret_why->n == 0 && (d->from < order.from || d->below > order.below))
            rw_buf_printf(ret_why,
                          "the damage reaches from offset %" PRId64 " to %" PRId64
                          ", and can be given up only as a whole",
                          d->from, d->below - 1);
    }
    if (offsets && ret_why->n == 0 && r && r->refusal.is_new)
        print_refusal(r->refusal, ret_why);
    if (r)
        r->refusal.is_new = false;
    if (offsets && ret_why->n == 0)
        rw_repair_order(p, order);
    return offsets;
}
