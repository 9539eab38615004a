/* The files of a backup: copied under another name, synced, renamed; compared; loaded and
 * removed. The backup's own directories may be in a bucket. */
#pragma once

#include "backup/manifest.h"
#include "env/env.h"
#include "env/vfs.h"

#define RW_BUCKET_SCHEME "s3://"

/* How the paths with that scheme are reached. The calls block. After one failure of the store,
 * other than RW_E_NOT_FOUND, all fail: so nobody takes a file that could not be read for one that
 * is not there, and no manifest is written. */
struct rw_backup_bucket {
    /* The words of that failure; NULL: there was none. */
    const char *(*failure)(void);
    /* For reading from the beginning to the end. RW_E_CORRUPT: it is archived. */
    int (*open)(const char *path, struct rw_file **ret_file);
    /* The first n bytes of `file`, or of `bytes` where that is NULL. */
    int (*put)(const char *path, struct rw_file *file, const uint8_t *bytes, uint64_t n);
    int (*remove)(const char *path);
    /* As rw_backup_list(c, ) and rw_backup_count_intact(). */
    int (*list)(const char *dir, int (*each)(void *arg, const char *name), void *arg);
    int (*count_present)(const char *dir, const struct rw_backup_file *files, size_t n,
                         size_t *ret_n);
};

/* Which files a check reads. Of the others it sees that they are there, and have their size. */
enum rw_backup_care {
    RW_READ_LOCAL,   /* those in a folder */
    RW_READ_CHANGED, /* those in a folder that were written to since `checked_ms` */
    RW_READ_ALL
};

/* One run that reads or writes a backup. */
struct rw_backup_copy {
    const struct rw_env *env;
    /* The caller may set these five. */
    enum rw_backup_care care;
    const struct rw_backup_bucket *bucket;
    bool (*should_stop)(void); /* then calls fail with RW_E_CANCELED */
    void (*on_progress)(void *arg, uint64_t done);
    void *arg;

    int64_t checked_ms; /* by the folder's clock */
    uint64_t done;
    uint8_t *chunk, *other; /* RW_BACKUP_CHUNK bytes each */
    bool target_failed;     /* the last failure was about writing, not about what was read */
};

#define RW_BACKUP_CHUNK (1u << 20)

void rw_backup_copy_init(struct rw_backup_copy *c, const struct rw_env *env);
/* With the settings of another, for a second thread. */
void rw_backup_copy_init_like(struct rw_backup_copy *c, const struct rw_backup_copy *other);
void rw_backup_copy_deinit(struct rw_backup_copy *c);
bool rw_backup_copy_is_stopped(const struct rw_backup_copy *c);
void rw_backup_copy_advance(struct rw_backup_copy *c, uint64_t bytes);
bool rw_in_bucket(const char *path);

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
/* Is the file in the backup as the manifest says? RW_E_CORRUPT: other bytes. */
RW_MUST int rw_backup_check_file(struct rw_backup_copy *c, const char *dir,
                                 const struct rw_backup_file *file);
/* The same, but it is read in any case. */
RW_MUST int rw_backup_read_file(struct rw_backup_copy *c, const char *dir,
                                const struct rw_backup_file *file);
/* Whether a check has failed because of the file, and not of the disk or the store. */
bool rw_backup_is_damage(const struct rw_backup_copy *c, int code);
/* How many of the files pass that check before one is missing or damaged. */
RW_MUST int rw_backup_count_intact(struct rw_backup_copy *c, const char *dir,
                                   const struct rw_backup_file *files, size_t n, size_t *ret_n);
/* Copies it out of the backup to to_dir/<name>, synced. RW_E_CORRUPT as above. */
RW_MUST int rw_backup_fetch(struct rw_backup_copy *c, const char *dir, const char *to_dir,
                            const struct rw_backup_file *file);
/* Copies it to another directory of the backup, under the same name. */
RW_MUST int rw_backup_duplicate(struct rw_backup_copy *c, const char *dir, const char *to_dir,
                                const struct rw_backup_file *file);

/* As rw_file_load(), of dir/name. */
RW_MUST int rw_backup_load_file(const struct rw_backup_copy *c, const char *dir, const char *name,
                                struct rw_buf *out);
/* The same of a file that a manifest names, into an empty buffer. RW_E_CORRUPT as above. */
RW_MUST int rw_backup_load_stored(const struct rw_backup_copy *c, const char *dir,
                                  const struct rw_backup_file *file, struct rw_buf *out);
/* Of these, the checksum is left to who reads it. */
RW_MUST int rw_backup_open_stored(const struct rw_backup_copy *c, const char *dir,
                                  const struct rw_backup_file *file, struct rw_file **ret);
/* The manifest dir/name. */
RW_MUST int rw_backup_load(const struct rw_backup_copy *c, const char *dir, const char *name,
                           struct rw_backup *ret_backup);
RW_MUST int rw_backup_save(const struct rw_backup_copy *c, const char *dir, const char *name,
                           const struct rw_backup *b);

/* Creates the directory, durably; one that is there is fine. */
RW_MUST int rw_backup_make_dir(const struct rw_backup_copy *c, const char *dir);
RW_MUST int rw_backup_sync_dir(const struct rw_backup_copy *c, const char *dir);
/* The names in a directory, which may be missing. A bucket also gives those further down, with
 * their slashes, and no names of directories. */
RW_MUST int rw_backup_list(const struct rw_backup_copy *c, const char *dir,
                           int (*each)(void *arg, const char *name), void *arg);
RW_MUST int rw_backup_remove(const struct rw_backup_copy *c, const char *dir, const char *name);
/* Removes a directory with the files in it; one that is not there is fine. */
RW_MUST int rw_backup_remove_dir(const struct rw_backup_copy *c, const char *dir);
