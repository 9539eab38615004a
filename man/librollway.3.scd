librollway(3)

# NAME

librollway - a commit log in a directory, for programs

# SYNOPSIS

```
#include <rollway/log.h>

cc app.c $(pkg-config --cflags --libs rollway)
cc -static app.c $(pkg-config --static --cflags --libs rollway)

int rollway_log_open(const char *dir, const struct rollway_log_options *options,
                     struct rollway_log **ret_log);
int rollway_log_append(struct rollway_log *log, const struct rollway_record *records,
                       size_t count, int64_t *ret_offset);
int rollway_cursor_new(struct rollway_log *log, int64_t offset,
                       struct rollway_cursor **ret_cursor);
int rollway_cursor_next(struct rollway_cursor *cursor, struct rollway_record *ret_record);
int rollway_log_close(struct rollway_log *log);
```

# DESCRIPTION

Records get consecutive offsets and never change. When *rollway_log_append* returns, they are on disk (_fdatasync_, shared by all
threads that wait), unless _options.durability_ asks for less. The files are those of a partition of Apache Kafka: its tools and
*rollway-log*(1) read them.

Functions return 0 or a negative code; *rollway_strerror* has words for it, *rollway_log_error* tells path, offset and
cause. Any number of threads may use a log, one thread at a time a cursor. One process writes a directory; others may open it with
_options.read_only_. The header says everything about each function, and lists the options with their defaults.

# WRITING

*rollway_log_open*, *rollway_log_close*
	Open or create, repairing what a crash left; flush and free. *rollway_log_cut_bytes* tells how much was not whole.
	Opening waits up to _options.lock_timeout_ms_ for another writer to close the log.

*rollway_log_append*, *rollway_log_append_batch*
	Records, all or none; a record batch as a producer of Kafka sends it.

*rollway_log_flush*
	Makes durable what was appended before.

*rollway_log_truncate*, *rollway_log_trim*, *rollway_log_retain*
	Remove the end, from an offset on; the start, up to one; what is older or more than the options allow.
	Retention is automatic only with _options.retention_check_ms_.

*rollway_log_compact*
	Keeps only the latest record of each key; offsets stay, with gaps. Other threads append and read meanwhile.

# READING

*rollway_cursor_new*, *rollway_cursor_next*, *rollway_cursor_free*
	From an offset on. A record belongs to the cursor and is valid until the next call on it.

*rollway_cursor_wait*, *rollway_cursor_seek*, *rollway_cursor_offset*
	Wait for more at the end; go elsewhere, also past damage; where the cursor is.

*rollway_log_commit*, *rollway_log_committed*, *rollway_log_forget*
	Durably store, return and delete the offset at which a named reader resumes. A read-only handle can commit too.
	After a truncation, commits fail with *ROLLWAY_E_FENCED* until the handle has fetched that offset again.

*rollway_log_refresh*, *rollway_log_find_intact*
	Update the offsets of a read-only handle; find the first intact record after a corrupt batch.

*rollway_log_start_offset*, *rollway_log_end_offset*, *rollway_log_durable_offset*
	The first record; the one that comes next; up to where all is on disk.

*rollway_log_find_time*, *rollway_log_size*, *rollway_log_verify*, *rollway_version*
	The first offset since a time; bytes of all segments; every checksum and index entry; the library's version.

# EXAMPLE

Appends its arguments and prints all that the log holds:

```
#include <stdio.h>
#include <string.h>
#include <rollway/log.h>

static int failed(const struct rollway_log *log)
{
    fprintf(stderr, "%s\\n", rollway_log_error(log));
    return 1;
}

int main(int argc, char **argv)
{
    struct rollway_log *log;
    struct rollway_cursor *cursor;
    struct rollway_record record;
    int rc;

    if (rollway_log_open("events", NULL, &log) != ROLLWAY_OK)
        return failed(NULL);
    for (int i = 1; i < argc; i++) {
        record = (struct rollway_record){.value = argv[i], .value_size = strlen(argv[i])};
        if (rollway_log_append(log, &record, 1, NULL) != ROLLWAY_OK)
            return failed(log);
    }
    if (rollway_cursor_new(log, rollway_log_start_offset(log), &cursor) != ROLLWAY_OK)
        return failed(log);
    while ((rc = rollway_cursor_next(cursor, &record)) == 1)
        printf("%lld %.*s\\n", (long long)record.offset, (int)record.value_size, (const char *)record.value);
    if (rc < 0)
        return failed(log);
    rollway_cursor_free(cursor);
    return rollway_log_close(log) == ROLLWAY_OK ? 0 : failed(NULL);
}
```

# SEE ALSO

*rollway-log*(1), *librollway-logger*(3)
