/* The files that a generation names, and whether they are what it says. */
#pragma once

#include "backup/generations.h"
#include "base/map.h"

/* Paths of stored files. Zero-initialise. */
struct rw_file_set {
    struct rw_map paths;
};

/* 1: it is new there. 0: it was there. RW_E_TOO_BIG. */
int rw_file_set_add(struct rw_file_set *set, const char *dir, const struct rw_backup_file *file);
bool rw_file_set_has(const struct rw_file_set *set, const char *path);
void rw_file_set_deinit(struct rw_file_set *set);

struct rw_verifier {
    struct rw_backup_copy *copy;
    /* Told of a file that is damaged or missing. */
    void (*on_damage)(void *arg, const char *path);
    void *arg;
    struct rw_file_set seen, bad; /* so that a file which generations share is read once */
};

void rw_verifier_deinit(struct rw_verifier *v);

enum { RW_HAS_DAMAGE = 1 };

/* These return RW_OK, RW_HAS_DAMAGE or a failure. The first two read what copy->care says, and end
 * at the first damage. */
RW_MUST int rw_verify_log(const struct rw_verifier *v, const struct rw_loaded_generation *g,
                          const struct rw_backup_log *log);
RW_MUST int rw_verify_presence(const struct rw_verifier *v, const struct rw_loaded_generation *g);
/* Reads every byte that is not in v->seen. */
RW_MUST int rw_verify_contents(struct rw_verifier *v, const struct rw_loaded_generation *g);
