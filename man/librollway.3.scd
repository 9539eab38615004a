librollway(3)

# NAME

librollway - an embedded commit log stored in a directory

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

Records get consecutive offsets and never change. When *rollway_log_append* returns, the records are on disk, unless
_options.durability_ selects a weaker guarantee. Threads that append concurrently share one _fdatasync_. The files have the
format of an Apache Kafka partition, so Kafka's tools and *rollway-log*(1) can read them.

Functions return 0 or a negative error code. *rollway_strerror* describes the code, and *rollway_log_error* reports the path,
offset and cause. Any number of threads may share a log, but only one thread at a time may use a cursor. One process can
write to a directory, or any number if all set _options.shared_; others may open it with _options.read_only_. The header
documents each function and lists the options with their defaults.

# WRITING

*rollway_log_open*, *rollway_log_close*
	Opening creates the log if necessary and runs crash recovery. *rollway_log_cut_bytes* returns the number of bytes that
	recovery truncated. Closing flushes the log and frees the handle.
	Opening waits up to _options.lock_timeout_ms_ for another writer to close the log.

*rollway_log_append*, *rollway_log_append_batch*
	Append records atomically, or append a record batch in the format that a Kafka producer sends.
	A failed append to a shared log has stored nothing, unless it returns *ROLLWAY_E_IN_DOUBT*.

*rollway_log_flush*
	Makes all previously appended records durable.

*rollway_log_truncate*, *rollway_log_trim*, *rollway_log_retain*
	Truncating removes the records at and after an offset. Trimming removes the records before an offset. Retention removes the
	records that exceed the age or size limits in the options.
	Retention is also automatic, unless _options.retention_check_ms_ is -1.

*rollway_log_compact*
	Keeps only the latest record of each key, and all records without a key. Records keep their offsets, which leaves gaps.
	Other threads can append and read during compaction.

# READING

*rollway_cursor_new*, *rollway_cursor_next*, *rollway_cursor_free*
	Read records starting at an offset. A record is owned by the cursor and is valid until the next call on that cursor.
	After a truncation below a cursor, the cursor fails with *ROLLWAY_E_RANGE* or *ROLLWAY_E_FENCED* until it is moved.
	With _options.map_segments_, a writer's random reads are faster, but an I/O error raises *SIGBUS*.

*rollway_cursor_wait*, *rollway_cursor_seek*, *rollway_cursor_offset*
	Wait for new records, move to another offset (including past corruption), and return the cursor's offset.

*rollway_log_commit*, *rollway_log_committed*, *rollway_log_forget*
	Durably store, return and delete the offset at which a named reader resumes. A read-only handle can commit too.
	After a truncation, commits fail with *ROLLWAY_E_FENCED* until the handle has fetched that offset again.
	If the log was recreated or restored, both commits and lookups fail with that error until the log is opened again.

*rollway_log_refresh*, *rollway_log_find_intact*
	Update the offsets of a read-only handle; find the first intact record after a corrupt batch.

*rollway_log_start_offset*, *rollway_log_end_offset*, *rollway_log_durable_offset*
	Return the offset of the first record, the offset of the next record to be appended, and the offset up to which the log is on
	disk.

*rollway_log_find_time*, *rollway_log_size*, *rollway_log_verify*, *rollway_version*
	Find the first offset at or after a time, return the total size of the segments, verify every checksum and index entry, and
	return the library's version.

# EXAMPLE

This program appends its arguments to a log, then prints all records:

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
