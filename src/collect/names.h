/* What the name of a file says about the log that it is a part of. Names have no folder. Pure. */
#pragma once

#include "base/slice.h"

enum { RW_COLLECT_NAME = 256, RW_COLLECT_ORIGINS = 4 };

/* Without .gz and the like. */
struct rw_str rw_collect_unpacked_name(struct rw_str name);

/*
 * The names that a file may have had before it was rotated, the likeliest first: app.log for
 * app.log.1, app.log-20261123.gz, app.2.log or app-2026-11-23.log. Returns how many there are.
 */
int rw_collect_origins(struct rw_str name, char ret_names[RW_COLLECT_ORIGINS][RW_COLLECT_NAME]);
/* Whether `log` is among them. */
bool rw_collect_is_rotated_name(struct rw_str log, struct rw_str name);

/* Whether a rotation of any kind could make `name` of `log`: it keeps the stem, as in app-1.log. */
bool rw_collect_is_related(struct rw_str log, struct rw_str name);

/* Whether they are equal but for their digits, as the files of one scheme of rotation are. */
bool rw_collect_differ_in_digits(struct rw_str a, struct rw_str b);

/* Orders files of one log that were last written at the same time. Below 0: a is the older. */
int rw_collect_compare_age(struct rw_str a, struct rw_str b);

/* The parts of a path before and behind its last slash. */
struct rw_str rw_collect_folder_of(const char *path);
struct rw_str rw_collect_name_of(const char *path);
