/*
 * Java's login configuration. A value of sasl.jaas.config is one entry or more,
 *
 *     CLASS required name="value" other='value' ;
 *
 * and a file has them in sections: KafkaServer { ENTRY ... };
 */
#pragma once

#include "base/arena.h"
#include "base/code.h"

/* The options of all entries, as a list that lies in an arena. NULL is the empty one. */
struct rw_jaas {
    struct rw_jaas *next;
    int mechanism; /* that its entry's class is for; both SCRAMs are RW_SASL_SCRAM_256; -1: none */
    const char *name, *value;
};

/* RW_E_INVAL with words that name the place, RW_E_NOMEM. */
RW_MUST int rw_jaas_parse(struct rw_str text, struct rw_arena *arena, struct rw_jaas **ret_jaas,
                          struct rw_err *ret_err);
/* The same for a section of a file. RW_E_NOT_FOUND: it has none of this name. */
RW_MUST int rw_jaas_parse_section(struct rw_str text, const char *section, struct rw_arena *arena,
                                  struct rw_jaas **ret_jaas, struct rw_err *ret_err);
/* From the entry for that mechanism, else from any. NULL: none has it. */
const char *rw_jaas_option(const struct rw_jaas *jaas, int mechanism, const char *name);
