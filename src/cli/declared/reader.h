/* What reads the entries of a file: its checks (reader.c), and ACLs, quotas and limits
 * (read_access.c). */
#pragma once

#include "alert/document.h"
#include "cli/declared/items.h"

/* It remembers the first mistake. */
struct rw_declared_reader {
    struct rw_items *all;
    const char *file;
    struct rw_err err;
};

void rw_declared_reject(struct rw_declared_reader *r, int line, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The value of a key that must be a single value. Null: it is absent, or a mistake. */
struct rw_str rw_declared_text(struct rw_declared_reader *r, const struct rw_yaml *map,
                               const char *key);
/* `keys` is a list such as "name, settings". */
void rw_declared_check_keys(struct rw_declared_reader *r, const struct rw_yaml *map,
                            const char *what, const char *keys);

void rw_declared_read_acl(struct rw_declared_reader *r, const struct rw_yaml *map);
void rw_declared_read_quota(struct rw_declared_reader *r, const struct rw_yaml *map);
void rw_declared_read_limits(struct rw_declared_reader *r, const struct rw_yaml *map);
