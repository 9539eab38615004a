/* Declarations shared by the files of this folder only. */
#pragma once

#include "base/arena.h"
#include "config/by_name.h"
#include "config/config.h"
#include "config/memory.h"
#include "config/threads.h"

struct rw_config_slot {
    const char *text;   /* canonical; NULL: not set */
    const char *origin; /* "file x:12" */
    const char *all;    /* set for all brokers while they ran; NULL: not set */
    const char *own;    /* the same for this one */
    bool wrong;         /* some source has a value for it that can not be */
};

struct rw_texts {
    const char **items;
    size_t n, cap;
};

struct rw_config {
    enum rw_config_profile profile;
    struct rw_arena arena;        /* all strings below */
    struct rw_config_slot *slots; /* one per row of the table */
    const struct rw_listener_setting *of_listeners;
    struct rw_config_raw *raw;      /* providers.c */
    struct rw_config_stray *strays; /* protection.c */
    struct rw_vfs *vfs;
    char *const *environment;
    struct rw_texts notices;
    struct rw_texts
        unreplaced; /* placeholders in keys of TLS and SASL: fatal where those are used */
    bool collects;  /* mistakes, instead of ending with the first */
    struct rw_texts mistakes;
    struct rw_broker_config broker;
    int64_t granted_bytes, shares[RW_MEMORY_SHARES]; /* memory.c */
    int granted_cores, threads[RW_THREADS_KINDS];    /* threads.c */
};

/* What was just written into err, code: where mistakes are collected it is kept, and all goes on
 * (RW_OK), else the code. */
RW_MUST int rw_config_mistaken(struct rw_config *c, int code, struct rw_err *err);
/* One more notice; `text` lives as long as c. RW_E_NOMEM. */
RW_MUST int rw_config_note(struct rw_config *c, const char *text);
/* The key has no effect. `instead` may be NULL. RW_E_NOMEM. */
RW_MUST int rw_config_note_idle(struct rw_config *c, struct rw_str name, const char *instead,
                                const char *origin);
/* A key that the table lacks is a mistake or a notice. (unknown_keys.c) */
RW_MUST int rw_config_judge_unknown(struct rw_config *c, struct rw_str name, const char *origin,
                                    struct rw_err *ret_err);
/* The same for an environment variable, which need not be meant as a key. `own_name` is `name`
 * behind "rollway.", if it may mean that. */
RW_MUST int rw_config_judge_variable(struct rw_config *c, struct rw_str name,
                                     struct rw_str own_name, const char *origin,
                                     struct rw_err *ret_err);
/* Rules between keys. */
RW_MUST int rw_config_cross_check(struct rw_config *c, struct rw_err *ret_err);
/* Fills the typed struct from the values. */
void rw_config_fill(struct rw_config *c);
/* The row's default under the config's profile. */
const char *rw_config_fallback(const struct rw_config *c, const struct rw_config_key *key);
/* The canonical text of a row's effective value: own, else synonyms (times factor), else defaults.
 * May use `buf` for a computed text. NULL: none. */
const char *rw_config_effective(const struct rw_config *c, const struct rw_config_key *key,
                                struct rw_buf *buf);
/* What a number of a broker's key counts as. */
int64_t rw_config_usable(const struct rw_config_key *key, int64_t number);
/* Writes a canonical text into a field of the given width. */
void rw_config_store(const struct rw_config_key *key, const char *text, void *field);
/* Parses listeners and advertised.listeners into c->broker. */
RW_MUST int rw_config_listeners(struct rw_config *c, struct rw_err *ret_err);
/* An entry of this value of advertised.listeners is meant for other machines. */
bool rw_config_advertises_beyond_loopback(struct rw_str list);
bool rw_config_has_secured_listener(const struct rw_broker_config *b);
/* "host:port", "[::1]:port", ":port". */
bool rw_config_parse_address(const char *host, const char *end, struct rw_endpoint *ret);
/* cluster.c: the roles before the listeners are parsed, the rest after. */
bool rw_config_has_roles(const struct rw_config *c);
void rw_config_roles(struct rw_config *c);
RW_MUST int rw_config_cluster(struct rw_config *c, struct rw_err *ret_err);
/* threads.c; before the memory is divided. */
void rw_config_count_threads(struct rw_config *c);
/* memory.c: the most bytes that all threads of a kind may take. */
struct rw_threads_room {
    int64_t indexing, compaction, packing;
};
struct rw_threads_room rw_config_room_for_threads(const struct rw_config *c);
void rw_config_divide_memory(struct rw_config *c);
RW_MUST int rw_config_check_memory(const struct rw_config *c, struct rw_err *ret_err);
RW_MUST int rw_config_warn_of_memory(struct rw_config *c);
/* protection.c */
bool rw_config_is_protection(const char *key);
RW_MUST int rw_config_check_protections(struct rw_config *c, struct rw_err *ret_err);
/* The same for what is to be set while the brokers run; c has it already. */
RW_MUST int rw_config_check_dynamic_protections(struct rw_config *c, const struct rw_pair *own,
                                                size_t n_own, struct rw_err *ret_err);
/* For a setting that no slot takes. `without`, if not NULL, is static and says why it stops the
 * start. RW_E_NOMEM. */
RW_MUST int rw_config_keep_stray(struct rw_config *c, struct rw_str name, struct rw_str value,
                                 const char *origin, const char *without);
/* images.c: the first before the variables that name keys, the second after them. */
RW_MUST int rw_config_load_image(struct rw_config *c, char *const *environment,
                                 struct rw_err *ret_err);
RW_MUST int rw_config_derive_listeners(struct rw_config *c, struct rw_err *ret_err);
bool rw_config_is_image_variable(struct rw_str name);
/* The row of a key, or of one that a listener has for itself; NULL. */
const struct rw_config_key *rw_config_key_of(struct rw_str name);
/* One "key = value" from any source. */
RW_MUST int rw_config_assign(struct rw_config *c, struct rw_str name, struct rw_str value,
                             const char *origin, struct rw_err *ret_err);
/* The same for a value that waits for nothing. is_resolved: providers have made it. */
RW_MUST int rw_config_take(struct rw_config *c, struct rw_str name, struct rw_str value,
                           const char *origin, bool is_resolved, struct rw_err *ret_err);
/* At most 1 MiB. */
RW_MUST int rw_config_read_file(struct rw_vfs *vfs, const char *path, struct rw_buf *out,
                                struct rw_err *ret_err);
/* per_listener.c; text and origin live as long as c. RW_E_NOMEM. */
RW_MUST int rw_config_keep_for_listener(struct rw_config *c, struct rw_str name,
                                        const struct rw_config_key *key, const char *text,
                                        const char *origin);
/* providers.c */
bool rw_config_is_providers(struct rw_str name);
RW_MUST int rw_config_keep_raw(struct rw_config *c, struct rw_str name, struct rw_str value,
                               const char *origin);
void rw_config_drop_raw(struct rw_config *c, struct rw_str name);
/* Adds the notices of warnings.c. RW_E_NOMEM. */
RW_MUST int rw_config_warn(struct rw_config *c);
