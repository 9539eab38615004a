/* The history of a partition goes by topic id, so every invariant holds across an undeletion. */
#include "sim/checks/history.h"
#include "sim/clients/work.h"

#define OTHER_NAME "aside"

/* False: it was erased meanwhile, the name is taken, or the response was lost. */
static bool undelete(struct rw_sim_client *c, struct rw_uuid id, const char *name,
                     const char *new_name)
{
    struct rw_undelete_topic_request request = {rw_str(name), id, rw_str(new_name),
                                                rw_sim_timeout_ms()};
    rw_sim_sleep(c, rw_sim_spread(RW_SIM_MS, RW_SIM_SECOND));
    rw_sim_tell("undeletes %s as %s", name, new_name);
    for (int attempt = 0; attempt < 3; attempt++) {
        const struct rw_undelete_topic_response *r =
            rw_sim_call(c, rw_sim_any_broker(), RW_API_UNDELETE_TOPIC, 0, &request);
        if (r && !r->error_code) {
            rw_sim_tell("has undeleted %s", new_name);
            return true;
        }
        rw_sim_back_off(c);
    }
    return false;
}

/* It takes the directory's name and the lines in the checkpoints. */
static void use_namesake(struct rw_sim_client *c, struct rw_uuid id)
{
    rw_sim_make_scratch(c);
    rw_sim_sleep(c, rw_sim_spread(RW_SIM_MS, RW_SIM_SECOND));
    if (rw_sim_leader(c, RW_SIM_SCRATCH, 0) > 0 && !rw_uuid_eq(c->routes[RW_SIM_SCRATCH].id, id))
        rw_sim_delete_scratch(c, c->routes[RW_SIM_SCRATCH].id);
}

void rw_sim_delete_and_undelete(struct rw_sim_client *c)
{
    const char *const own_name = rw_sim_topics[RW_SIM_SCRATCH].name, *name = own_name;
    rw_sim_sleep(c, rw_sim_spread(100 * RW_SIM_MS, RW_SIM_SECOND)); /* for some records */
    if (rw_sim_leader(c, RW_SIM_SCRATCH, 0) <= 0)
        return;
    const struct rw_uuid id = c->routes[RW_SIM_SCRATCH].id;
    rw_sim_delete_scratch(c, id);
    if (rw_sim_chance(25))
        use_namesake(c, id);
    if (rw_sim_chance(25) && undelete(c, id, name, OTHER_NAME)) {
        name = OTHER_NAME;
        rw_sim_sleep(c, rw_sim_spread(RW_SIM_MS, RW_SIM_SECOND));
        rw_sim_delete_scratch(c, id);
    }
    if (!undelete(c, id, name, own_name))
        rw_sim_make_scratch(c);
}
