/* Which clients a seed has. */
#include "sim/clients/work.h"

int16_t rw_sim_error(const char *what, int16_t error)
{
    if (error)
        rw_sim_tell("%s: %s", what, rw_kerr_name(error));
    return error;
}

static struct {
    struct rw_sim_role roles[RW_SIM_CLIENTS];
    int n;
    unsigned topics; /* a bit for each that somebody uses */
} chosen;

bool rw_sim_is_used(enum rw_sim_topic topic)
{
    return chosen.topics >> topic & 1;
}

static void add_client(const char *name, void (*work)(struct rw_sim_client *c),
                       enum rw_sim_topic topic, int32_t partition)
{
    chosen.roles[chosen.n++] = (struct rw_sim_role){name, work, topic, partition};
    chosen.topics |= 1u << topic;
}

static bool is_wanted(enum rw_sim_topic topic)
{
    return (topic == RW_SIM_TRIMMED &&
            (rw_sim_has(RW_SIM_DELETIONS) || rw_sim_has(RW_SIM_TIERED))) ||
           (topic == RW_SIM_SCRATCH &&
            (rw_sim_has(RW_SIM_UNCLEAN_ELECTIONS) || rw_sim_has(RW_SIM_UNDELETIONS)));
}

static void add_stream(enum rw_sim_topic topic, int32_t partition)
{
    add_client("prod", rw_sim_produce, topic, partition);
    if (is_wanted(topic) || rw_sim_chance(50))
        add_client("cons", rw_sim_consume, topic, partition);
}

static void choose_clients(void)
{
    bool has_copy = rw_sim_chance(30), has_transactions = rw_sim_chance(30);
    add_stream(has_copy ? RW_SIM_SOURCE : RW_SIM_MIXED, 0);
    if (rw_sim_chance(50))
        add_client("prod", rw_sim_produce, has_copy ? RW_SIM_SOURCE : RW_SIM_MIXED, has_copy);
    for (int i = 0; has_copy && i < 2 - rw_sim_plan.copies_alone; i++)
        add_client("copy", rw_sim_copy, RW_SIM_COPY, 0);
    if (has_transactions) {
        chosen.topics |= 1u << RW_SIM_KEYED;
        add_client("txn", rw_sim_transact, RW_SIM_MIXED, 0);
        add_client("cons", rw_sim_consume, rw_sim_chance(50) ? RW_SIM_MIXED : RW_SIM_KEYED, 0);
    }
    for (int i = 0, n = !has_copy && rw_sim_chance(30) ? 2 : 0; i < n; i++)
        add_client("worker", rw_sim_work_off_queue, RW_SIM_MIXED, 0);
    for (enum rw_sim_topic topic = RW_SIM_KEYED; topic <= RW_SIM_SCRATCH; topic++)
        if (is_wanted(topic) || rw_sim_chance(30))
            add_stream(topic, 0);
    for (int32_t i = 0, n = rw_sim_chance(30) ? 2 : 0; i < n; i++)
        add_client("commit", rw_sim_commit_offsets, RW_SIM_SOURCE, i);
    if (is_wanted(RW_SIM_TRIMMED) || is_wanted(RW_SIM_SCRATCH) || rw_sim_has(RW_SIM_BALANCING) ||
        rw_sim_chance(50))
        add_client("admin", rw_sim_administer, RW_SIM_SCRATCH, 0);
    for (enum rw_sim_topic topic = RW_SIM_SOURCE;
         rw_sim_has(RW_SIM_TIERED) && topic <= RW_SIM_TRIMMED; topic++)
        if (topic != RW_SIM_KEYED && rw_sim_is_used(topic) && chosen.n < RW_SIM_CLIENTS - 2 &&
            rw_sim_chance(60))
            add_client("browse", rw_sim_browse, topic, 0);
    for (int i = 0; rw_sim_has(RW_SIM_REGISTRY) && i < 2 && chosen.n < RW_SIM_CLIENTS - 2; i++)
        add_client("schemas", rw_sim_register_schemas, RW_SIM_SCHEMAS, 0);
    if (rw_sim_plan.changes_voters)
        add_client("voters", rw_sim_change_voters, RW_SIM_TOPICS, 0);
}

void rw_sim_work_begin(void)
{
    rw_sim_clients_begin();
    rw_sim_offsets_begin();
    rw_sim_members_begin();
    rw_sim_queue_begin();
    rw_sim_schemas_begin();
    chosen.n = 0;
    /* Partitions that nobody uses cost a third of a seed's time, so few seeds have them. */
    chosen.topics = rw_sim_chance(10) ? ~0u : 0;
    choose_clients();
    rw_sim_client_add((struct rw_sim_role){.name = "setup", .work = rw_sim_make_topics});
}

void rw_sim_work_add(void)
{
    for (int i = 0; i < chosen.n; i++)
        rw_sim_client_add(chosen.roles[i]);
}
