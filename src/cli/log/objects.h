/* Objects of cold storage as files: one, or a partition's folder that was copied from a bucket. */
#pragma once

#include "cli/command.h"
#include "cold/block.h"

/* It is a file that begins like an object or is named like one, or a directory with such names. */
bool rw_objects_are_at(const char *path);

struct rw_object_file {
    struct rw_cli *cli;
    const char *path;
    struct rw_cold_head head;
    struct rw_buf batches; /* of the block that was read last */
    /* The rest is private. */
    struct rw_file *file;
    struct rw_cold_unpacker *unpacker;
    struct rw_buf head_bytes, stored;
};

/* Both return an exit code, and have told what is wrong. */

/* Calls each() for every object there whose head is intact, in the order of their offsets, until
 * *is_done. Returns the worst code. */
int rw_objects_each(struct rw_cli *cli, const char *path,
                    int (*each)(struct rw_object_file *f, void *arg), void *arg,
                    const bool *is_done);
/* Into f->batches, which is empty after a failure. */
int rw_object_read_block(struct rw_object_file *f, size_t i, enum rw_cold_form form);
