/* What a file says, whether it is compressed or not. */
#pragma once

#include "collect/engine/links.h"
#include "collect/positions.h"

struct rw_collect_unpacking;

/* All zero: closed. */
struct rw_collect_content {
    int fd;
    bool is_open;
    const char *ending;                     /* ".gz"; NULL: it is not compressed */
    struct rw_collect_unpacking *unpacking; /* made by the first read */
    bool is_cut;                            /* a read has met a wrong end, or damage */
};

/* Of a path, or of `folder` itself if that is "". RW_E_INVAL: it is no regular file. */
RW_MUST int rw_collect_stat(int folder, const char *path, struct rw_collect_file *ret_file,
                            uint64_t *ret_device);
/* False only if it is surely absent. access() would not use the capability to read all files. */
bool rw_collect_exists(const char *path);
/* NULL: the name does not say that the file is compressed. Static. */
const char *rw_collect_ending_of(const char *path);

/* RW_COLLECT_REFUSED: by links.h, or it is not the file of `owner`, where that is not 0. */
RW_MUST int rw_collect_content_open(struct rw_collect_content *c, const char *path, uid_t owner);
/* Frees what decompression takes; the next read begins it again. */
void rw_collect_content_rest(struct rw_collect_content *c);
void rw_collect_content_close(struct rw_collect_content *c);

/* Appends n bytes from `at` on, and fewer only at the end. Going back in a compressed file is slow.
 * RW_E_UNSUPPORTED: the program that decompresses it is not installed. */
RW_MUST int rw_collect_content_read(struct rw_collect_content *c, uint64_t at, size_t n,
                                    struct rw_buf *out);
/* The first place from `at` on that has no NUL; UINT64_MAX if there is none. Not for compressed
 * files. */
RW_MUST int rw_collect_content_find_data(const struct rw_collect_content *c, uint64_t at,
                                         uint64_t *ret_at);
/* Whether the mark may be one of this file. */
RW_MUST int rw_collect_content_has(struct rw_collect_content *c, const struct rw_collect_mark *mark,
                                   bool *ret_has);
RW_MUST int rw_collect_content_end(struct rw_collect_content *c, struct rw_collect_mark *ret_mark);
bool rw_collect_content_is_on_overlay(const struct rw_collect_content *c);
/* Differs between files that have had the same inode number. 0: the file system does not tell. */
uint32_t rw_collect_content_generation(const struct rw_collect_content *c);
/* True if it surely has no name, no writer, and nothing behind `position`. */
bool rw_collect_content_is_spent(const struct rw_collect_content *c, uint64_t position);
/* True if some process surely has it open for writing. Only its owner and root can tell. */
bool rw_collect_content_has_writer(const struct rw_collect_content *c);
