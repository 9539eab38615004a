/* Three brokers with default settings, a topic of which each leads one partition, and writers. */
#pragma once

#include "sim/cluster/node.h"

enum { RW_RIG_BROKERS = 3 };
enum rw_rig_acks { RW_RIG_ACKS_1, RW_RIG_ACKS_ALL, RW_RIG_ACKS };

/* The brokers are the voters, or node 4 is the only one. Returns when the writers are at work. */
void rw_rig_begin(uint64_t seed, enum rw_level level, bool has_own_controller);
void rw_rig_end(void);
void rw_rig_stop_writers(void);

/* Deletes the topic, creates one of the same name, and returns its id. */
struct rw_uuid rw_rig_replace_topic(void);
struct rw_sim_node *rw_rig_active_controller(void);
/* When this broker last acknowledged a record of the partition that broker `home` led at first. */
int64_t rw_rig_acked_us(int broker, int home, enum rw_rig_acks acks);
/* A replaced leader may still acknowledge the records that its successor has. These do not count.
 */
void rw_rig_excuse_kept_records(const struct rw_sim_node *n);
/* Acknowledged records whose offsets were acknowledged again, for other records. */
int rw_rig_overwritten(void);
/* Runs until each partition has taken a record with acks=all at another broker than the victim.
 * Returns how long that took. */
int64_t rw_rig_await_writes_without(const struct rw_sim_node *victim);
/* Runs for so long, in which the metadata log must not grow, no node may report a trouble, and no
 * write may be refused. */
void rw_rig_expect_calm(int64_t for_us);
