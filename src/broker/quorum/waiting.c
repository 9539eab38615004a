/* See waiting.h. */
#include "broker/quorum/waiting.h"

#include "broker/quorum/quorum_private.h"

enum { TELL_FIRST_US = 2000000, TELL_EVERY_US = 10000000 };

static const char *why_new_disk_waits(const struct rw_quorum *q)
{
    const struct rw_raft *r = &q->raft;
    if (r->founding.is_ruled_out || rw_raft_end(r) > 0)
        return "this node has no vote until it has copied the metadata from a leader: start the "
               "other voters; if most have lost their data, see 'rollway cluster quorum recover'";
    if (r->most_since_us == RW_RAFT_NEVER || r->settings.founding_wait_us < 0)
        return NULL;
    return "most voters are empty, and will found a NEW cluster without the others after "
           "rollway.quorum.founding.wait.ms: if one of those has data, start it or stop this node";
}

void rw_quorum_tell_of_founding(struct rw_quorum *q)
{
    const int64_t now_us = q->raft.now_us;
    const int64_t half_wait_us = q->raft.settings.founding_wait_us / 2,
                  first_us = half_wait_us >= 0 && half_wait_us < TELL_FIRST_US ? half_wait_us
                                                                               : TELL_FIRST_US;
    const char *why = q->raft.is_new && q->raft.leader < 0 ? why_new_disk_waits(q) : NULL;
    if (!why || !q->tell_founding_us) {
        q->tell_founding_us = why ? now_us + first_us : 0;
    } else if (now_us >= q->tell_founding_us) {
        q->tell_founding_us = now_us + TELL_EVERY_US;
        rw_diag(q->broker->env->diag, RW_WARN, "quorum", why,
                rw_kv_int("wait_ms", rw_config_broker(q->broker->config)->quorum_founding_wait_ms));
    }
}

static void name_voters(const struct rw_raft_voters *voters, struct rw_buf *text)
{
    for (const struct rw_raft_voter *v = voters->items; v < voters->items + voters->n; v++)
        rw_buf_printf(text, "%s%d@%s:%d", v == voters->items ? "" : ",", v->key.id, v->at.host,
                      v->at.port);
}

static bool waits_for_all_voters(const struct rw_raft *r)
{
    return r->settings.founding_wait_us < 0 && rw_raft_is_unfounded(r) && rw_raft_is_voter(r) &&
           !r->founding.is_ruled_out;
}

static void explain_bootstrap(const struct rw_raft *r, struct rw_buf *reasons)
{
    struct rw_raft_voters missing = {0};
    for (size_t i = 0; i < r->log.voters.n; i++)
        if (!r->founding.has_agreed[i] && r->log.voters.items[i].key.id != r->settings.self.key.id)
            missing.items[missing.n++] = r->log.voters.items[i];
    rw_buf_add_str(reasons, "this node has no metadata, and a new cluster needs all of its voters");
    if (missing.n > 0) {
        rw_buf_add_str(reasons, ". It waits for ");
        name_voters(&missing, reasons);
        rw_buf_add_str(reasons, ": start them, and let all voters reach each other");
    }
    rw_buf_add_str(reasons, ". If the cluster already exists, check that this node's volume is "
                            "mounted. To bootstrap a new cluster with only a majority, restart "
                            "those voters with rollway.quorum.founding.wait.ms=0\n");
}

void rw_quorum_explain_wait(const struct rw_quorum *q, struct rw_buf *reasons)
{
    const struct rw_raft *r = &q->raft;
    const char *why = r->is_new ? why_new_disk_waits(q) : NULL;
    if (r->log.voters.n == 0) {
        rw_buf_add_str(reasons,
                       "this node knows no voters, and no controller in "
                       "controller.quorum.bootstrap.servers names a leader. To join a cluster, "
                       "start its controllers or correct that key. For a NEW cluster, set "
                       "controller.quorum.voters=ID@HOST:PORT,... on all its controllers: that "
                       "takes the place of kafka-storage format --initial-controllers\n");
    } else if (waits_for_all_voters(r)) {
        explain_bootstrap(r, reasons);
    } else if (why) {
        rw_buf_printf(reasons, "%s\n", why);
    } else {
        rw_buf_printf(reasons, "%zu of the voters ", rw_raft_majority(&r->log.voters));
        name_voters(&r->log.voters, reasons);
        rw_buf_add_str(reasons, " must be up and reach each other: start them, or correct their "
                                "addresses in controller.quorum.voters");
        rw_buf_add_str(reasons, r->is_new ? "\n"
                                          : "; if most have lost their data for good, see "
                                            "'rollway cluster quorum recover'\n");
    }
}
