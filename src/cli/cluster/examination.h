/* What the files that look at a cluster's health share. */
#pragma once

#include "cli/cluster/health.h"

/* A registered broker, fenced or not, and what it has said about itself. */
struct rw_patient {
    int32_t id;
    struct rw_str rack;
    bool has_answered, is_silent; /* neither: the connection was refused, or the like */
    bool is_stranger;             /* another cluster answers at its address */
    const struct rw_describe_cluster_response *told;
};

struct rw_examination {
    struct rw_cli_client *client;
    struct rw_cluster *cluster;
    struct rw_arena *arena;
    int fatal; /* RW_E_NOMEM, RW_E_CANCELED */
    struct rw_patient *patients;
    int n_patients;
    int32_t witness; /* who is asked about the whole: a broker with the newest metadata */
};

/* ---- examination.c ---- */

/* In the arena. */
__attribute__((format(printf, 2, 3))) const char *rw_exam_text(struct rw_examination *x,
                                                               const char *format, ...);
/* NULL: x->client->err says why. */
const void *rw_exam_ask(struct rw_examination *x, int32_t node, struct rw_admin_request request);
/* n zeroed elements. */
void *rw_exam_array(struct rw_examination *x, int n, size_t size);
/* All topics and brokers anew. */
RW_MUST int rw_exam_refresh(struct rw_examination *x);

/* ---- health_nodes.c ---- */

/* Fills in the patients and the witness, whose metadata the cluster has afterwards. */
RW_MUST int rw_exam_call_roll(struct rw_examination *x);
/* NULL: it is not registered, or the cluster does not tell. */
const struct rw_patient *rw_exam_patient(const struct rw_examination *x, int32_t id);
/* p may be NULL. */
bool rw_patient_has(const struct rw_patient *p, const char *cause);
/* Lists the brokers with what the roll call has shown. Needs the topics. */
void rw_exam_brokers(struct rw_examination *x, struct rw_health_facts *f);
/* The same, with maintenance and the faults of the controllers. */
void rw_exam_nodes(struct rw_examination *x, struct rw_health_facts *f);

/* ---- health_partitions.c ---- */

/* Needs the facts about the controller. May learn topics and brokers anew. */
void rw_exam_topics(struct rw_examination *x, struct rw_health_facts *f);
/* These keys of the topics of the facts, as the witness tells them. NULL: it does not. */
const struct rw_describe_configs_response *rw_exam_settings(struct rw_examination *x,
                                                            const struct rw_health_facts *f,
                                                            struct rw_str *keys, int32_t n_keys);
