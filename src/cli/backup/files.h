/* The files of a backup: copied under another name, synced, renamed; compared; loaded and
 * removed. The backup's own directories may be in a bucket (in_bucket.h). */
#pragma once

#include "cli/backup/manifest.h"
#include "cli/command.h"
#include "cli/progress_bar.h"
#include "env/vfs.h"

/* One run of rollway log backup or restore. */
struct rw_backup_copy {
    struct rw_cli *cli;
    struct rw_progress progress;
    uint64_t done;
    uint8_t *chunk, *other; /* RW_BACKUP_CHUNK bytes each */
    bool target_failed;     /* the last failure was about writing, not about what was read */
};

#define RW_BACKUP_CHUNK (1u << 20)

RW_MUST int rw_backup_copy_init(struct rw_backup_copy *c, struct rw_cli *cli);
void rw_backup_copy_deinit(struct rw_backup_copy *c);

/*
 * Brings the first file->size bytes (UINT64_MAX: all) of from_dir/<name> into the backup directory
 * to_dir under the name that its content gives it, and fills in size and crc. A file that is there
 * with the same bytes stays: *ret_copied says. RW_E_SHORT, RW_E_AGAIN: it changed while it was
 * read.
 */
RW_MUST int rw_backup_store(struct rw_backup_copy *c, const char *from_dir, const char *to_dir,
                            struct rw_backup_file *file, bool *ret_copied);
/* The same from a file that is open. */
RW_MUST int rw_backup_store_open(struct rw_backup_copy *c, struct rw_file *in, const char *to_dir,
                                 struct rw_backup_file *file, bool *ret_copied);
/* Whether `in` begins with the bytes that `file` stands for. False if it cannot be read. */
bool rw_backup_begins_with(struct rw_backup_copy *c, struct rw_file *in,
                           const struct rw_backup_file *file);
/* Is the file in the backup as the manifest says? RW_E_CORRUPT: other bytes. In a bucket only its
 * size is looked at. */
RW_MUST int rw_backup_check_file(struct rw_backup_copy *c, const char *dir,
                                 const struct rw_backup_file *file);
/* The same, but it is also read from a bucket. */
RW_MUST int rw_backup_read_file(struct rw_backup_copy *c, const char *dir,
                                const struct rw_backup_file *file);
/* How many of the files pass that check before one is missing or damaged. */
RW_MUST int rw_backup_count_intact(struct rw_backup_copy *c, const char *dir,
                                   const struct rw_backup_file *files, size_t n, size_t *ret_n);
/* Copies it out of the backup to to_dir/<name>, synced. RW_E_CORRUPT as above. */
RW_MUST int rw_backup_fetch(struct rw_backup_copy *c, const char *dir, const char *to_dir,
                            const struct rw_backup_file *file);
/* Gives it the same name in another directory of the backup: as a hard link, or else as a copy. */
RW_MUST int rw_backup_duplicate(struct rw_backup_copy *c, const char *dir, const char *to_dir,
                                const struct rw_backup_file *file);

/* As rw_file_load(), of dir/name. */
RW_MUST int rw_backup_load_file(const char *dir, const char *name, struct rw_buf *out);
/* The same of a file that a manifest names, into an empty buffer. RW_E_CORRUPT as above. */
RW_MUST int rw_backup_load_stored(const char *dir, const struct rw_backup_file *file,
                                  struct rw_buf *out);
/* Of these, the checksum is left to who reads it. */
RW_MUST int rw_backup_open_stored(const char *dir, const struct rw_backup_file *file,
                                  struct rw_file **ret);
/* The manifest dir/name. */
RW_MUST int rw_backup_load(const char *dir, const char *name, struct rw_backup *ret_backup);
RW_MUST int rw_backup_save(const char *dir, const char *name, const struct rw_backup *b);

/* Creates the directory, durably; one that is there is fine. */
RW_MUST int rw_backup_make_dir(const char *dir);
RW_MUST int rw_backup_sync_dir(const char *dir);
/* The names in a directory, which may be missing. A bucket also gives those further down, with
 * their slashes, and no names of directories. */
RW_MUST int rw_backup_list(const char *dir, int (*each)(void *arg, const char *name), void *arg);
RW_MUST int rw_backup_remove(const char *dir, const char *name);
/* Removes a directory with the files in it; one that is not there is fine. */
RW_MUST int rw_backup_remove_dir(const char *dir);
