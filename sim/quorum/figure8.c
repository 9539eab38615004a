/*
 * Why a leader must not count the copies of a record from an earlier epoch: it is on three of five
 * disks, and is overwritten all the same. Only the messages of the scene get through.
 */
#include "sim/quorum/figure8.h"

#include "sim/quorum/checks.h"

#define S(id) (1u << (id))

static struct {
    int star;      /* only it stands, and only its messages and those to it pass */
    unsigned cast; /* the others that take part */
    int32_t epoch; /* records of later epochs do not pass */
    const struct rw_qsim_batch *wanted;
} scene;

static bool passes(const struct rw_qsim_message *m)
{
    if (m->request.kind == RW_RAFT_VOTE && m->request.is_new) /* it asks who is empty */
        return true;
    if (m->request.kind == RW_RAFT_VOTE && m->asker != scene.star)
        return false;
    return (m->asker == scene.star || m->server == scene.star) &&
           scene.cast & S(m->asker + m->server - scene.star) &&
           (!m->last || m->last->mark.epoch <= scene.epoch);
}

static bool star_leads(void)
{
    const struct rw_qsim_node *n = rw_qsim_node(scene.star);
    return rw_qsim_leads(n) && n->disk.durable == n->disk.last;
}

/* And the star has heard so. */
static bool cast_has_wanted(void)
{
    const struct rw_raft *r = &rw_qsim_node(scene.star)->raft;
    for (size_t i = 0; i < r->n_peers; i++)
        if (scene.cast & S(r->peers[i].key.id) && r->peers[i].end < scene.wanted->mark.end)
            return false;
    return true;
}

static bool comes_true(bool (*holds)(void))
{
    for (int ms = 0; !holds() && ms < 30000; ms++)
        rw_sim_world_run(RW_SIM_MS);
    return holds();
}

/* Its first record stays with it. False: it has not won. */
static bool stand(int id, unsigned voters)
{
    struct rw_qsim_node *n = rw_qsim_node(id);
    scene.star = id;
    scene.cast = voters;
    scene.epoch = -1;
    if (!n->process.is_alive)
        rw_sim_event_in(&n->start, 0);
    return comes_true(star_leads);
}

static void elect(int id, unsigned voters)
{
    RW_SIM_CHECK(stand(id, voters), "no progress: %d is not elected", id);
}

static void copy(const struct rw_qsim_batch *b, unsigned to)
{
    scene.cast = to;
    scene.epoch = b->mark.epoch;
    scene.wanted = b;
    RW_SIM_CHECK(comes_true(cast_has_wanted), "no progress: a record is not copied");
}

void rw_qsim_figure8(bool is_e)
{
    rw_qsim_plan = (struct rw_qsim_plan){.n_nodes = 5,
                                         .n_voters = 5,
                                         .founding_wait_us = -1,
                                         .timeout_us = RW_SIM_SECOND,
                                         .election_us = RW_SIM_SECOND};
    rw_qsim_weather =
        (struct rw_qsim_weather){.latency_us = 100, .batches_max = 1, .passes = passes};
    rw_qsim_nodes_begin();
    struct rw_qsim_node *s1 = rw_qsim_node(1), *s5 = rw_qsim_node(5);
    elect(1, S(2) | S(3) | S(4) | S(5));
    copy(s1->disk.last, S(2) | S(3) | S(4) | S(5));

    rw_sim_tell("(a) 1 leads, and only 2 gets its record");
    scene.cast = S(2);
    rw_qsim_node_append(s1);
    const struct rw_qsim_batch *record = s1->disk.last;
    copy(record, S(2));

    rw_sim_tell("(b) 1 crashes; 3 and 4 elect 5, which puts another record there");
    rw_qsim_node_kill(s1, false);
    elect(5, S(3) | S(4));

    rw_sim_tell("(c) 5 crashes; 1 is elected again, and most nodes get the record");
    rw_qsim_node_kill(s5, false);
    elect(1, S(2) | S(3));
    copy(record, S(2) | S(3));

    if (is_e) {
        rw_sim_tell("(e) they get one of its new epoch too, and 5 cannot win");
        copy(s1->disk.last, S(2) | S(3));
        rw_qsim_node_kill(s1, false);
        RW_SIM_CHECK(!stand(5, S(2) | S(3) | S(4)), "lost: 5 is elected");
    } else {
        rw_sim_tell("(d) 1 crashes; 5 is elected, and overwrites the record");
        rw_qsim_node_kill(s1, false);
        elect(5, S(2) | S(3) | S(4));
        copy(s5->disk.last, S(2) | S(3) | S(4));
    }
    RW_SIM_CHECK(rw_qsim_log_has(rw_qsim_committed(), record) == is_e &&
                     rw_qsim_log_has(rw_qsim_node(3)->disk.last, record) == is_e,
                 "the record has not had the fate that the paper gives it");
    rw_qsim_nodes_end();
}
