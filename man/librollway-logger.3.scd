librollway-logger(3)

# NAME

librollway-logger - asynchronous logging that preserves lines when a process crashes

# SYNOPSIS

```
#include <rollway/logger.h>

cc app.c $(pkg-config --cflags --libs rollway-logger)

int rollway_logger_start(const struct rollway_logger_options *options);
rollway_info("message", "key", value, ...);
rollway_infof("printf %s", format, ...);
int64_t rollway_logger_close(int timeout_ms);
```

# DESCRIPTION

A logging call copies its arguments into the calling thread's ring buffer and returns. It takes no lock, makes no system
call, allocates no memory and formats nothing. The library's background threads format and write the lines. The ring buffers
are stored in a shared memory-mapped file. If the process is killed, unwritten lines remain in that file and are written when
the program restarts.

The header supports C99, C11, C++11 and later standards, with gcc and clang. In C99, only the logging calls whose names end
in _f_ are available.

# LOGGING

*rollway_trace*, *rollway_debug*, *rollway_info*, *rollway_warn*, *rollway_error*, *rollway_fatal*
	Log a message with at most 16 key-value pairs. The message and the keys must be string literals. A value can be an integer, a
	floating-point number, a _bool_, a _char_, a string (NULL is allowed) or a pointer. C++ also accepts types with _data()_ and
	_size()_, durations, paths, optionals and classes with an _operator<<_. Converting those may allocate memory.

*rollway_tracef*, *rollway_debugf*, *rollway_infof*, *rollway_warnf*, *rollway_errorf*, *rollway_fatalf*
	Log a *printf*(3) format. The arguments are copied.

*rollway_to*(logger, level, message, ...), *rollway_tof*(logger, level, format, ...)
	Log to the given logger, at a level that may be chosen at run time.

*rollway_log*(logger, level, format, ...), *rollway_vlog*(logger, level, format, args)
	For wrapping a program's existing log function. The format may also be built at run time. _args_ is a _va\_list_.

*rollway_log_packed*(logger, level, strings, size)
	For language bindings, which build messages and keys at run time. _strings_ is a sequence of NUL-terminated strings: the
	logger name to display, file, line, function and message, followed by the key and value of at most 64 fields. A value begins
	with _s_ if the rest is text, or with _j_ if the rest is JSON, which is not validated. The value _l_ is not a field, and marks the
	message as a finished line. A file, console or memory appender without a format setting writes such a message unchanged. If
	_logger_ is NULL, the name in _strings_ selects the level and appenders, and the call is not safe in a signal handler.

*rollway_write_packed*(logger, level, strings, size)
	Like *rollway_log_packed*, but a call at *write.level* or above writes its line itself if all appenders are local files. This
	function is not safe in a signal handler.

*rollway_every*(ms, level, message, ...), *rollway_everyf*
	Log at most once per interval from this call site. The field _suppressed_ of the next line counts the skipped calls.

*rollway_sample*(n, level, message, ...), *rollway_samplef*
	Log one of every _n_ calls from this call site. The line has the field _sample_.

*ROLLWAY_ERRNO*
	Use in place of a key-value pair to log the description and number of *errno*.

*ROLLWAY_TEXT*(p, n), *ROLLWAY_BYTES*(p, n)
	Pass as a value a string that is not NUL-terminated, or bytes to be written in hexadecimal.

*rollway_wanted*(logger, level)
	Returns true if the level is enabled for the logger. Use it to avoid computing expensive arguments.

*rollway_context_set*(key, value), *rollway_context_clear*()
	Set or clear fields that are added to every later line of this thread. The limit is 8 fields and 256 bytes. A NULL value
	removes a field.

*ROLLWAY_LOGGER*
	Define this before including the header to select the logger that the macros use.

*ROLLWAY_LEVEL_MIN*
	Define this before including the header to compile out call sites below this level.

# LOGGERS

*rollway_logger_get*(name)
	Returns the logger with that name. A setting for _net_ also applies to _net.http_.

*rollway_logger_set_level*(name, level)
	Sets a logger's level until the settings are reloaded.

*rollway_logger_switch*(file, function, on)
	Enables (1) or disables (0) the matching call sites, or lets their level decide (-1). _file_ and _function_ are patterns in
	which an asterisk matches any text.

# STARTUP AND SHUTDOWN

*rollway_logger_start*(options)
	Starts the logger. Settings are read from _options.file_, then _options.settings_, then the environment, and later sources
	override earlier ones. Before the start and after the close, calls at WARN or above write directly to standard error.

*rollway_logger_open*(path)
	Starts the logger with one log file and default settings.
	_~/_, _$NAME_, _%p_ and _%%_ in the path are expanded as in the settings.

*rollway_logger_reload*()
	Reloads the settings. On an error, the previous settings remain in effect. This function is not safe in a signal handler: set
	a flag in the handler, or use *sigwait*(3) or *rollway_logger_reload_on*.

*rollway_logger_reload_from*(file)
	Reloads the settings from another file, which later reloads also use.

*rollway_logger_reload_on*(signal)
	Makes a background thread reload the settings when this signal arrives, for example SIGHUP. Pass 0 to stop handling the
	signal.

*rollway_logger_reopen*()
	Reopens log files that have been moved. File appenders also detect this automatically within a second.

*rollway_logger_flush*(timeout_ms)
	Waits until all previously logged lines are written. Returns ROLLWAY_E_IO if lines were lost since the previous flush, and
	otherwise ROLLWAY_E_TIMEOUT if lines are still waiting.

*rollway_logger_close*(timeout_ms)
	Flushes, then stops the background threads. Returns the number of lines lost since the start, plus the number that could not
	be written in time. The latter are written when the program restarts.

*rollway_logger_finish*()
	Performs the flush that normally runs at *exit*(3), for a program that is about to call *\_exit*(2). It waits for pending
	lines as long as their destination makes progress every two seconds, and then waits for brokers. It reports lost lines on
	standard error.

*rollway_logger_finish_on*(signal)
	If this signal, for example SIGTERM, has its default action, delays that action by up to two seconds to write pending lines.

*rollway_output_open*(options, ret_output), *rollway_output_write*(output, level, strings, size), *rollway_output_flush*(output), *rollway_output_close*(output)
	For log handlers in other languages. An output is a set of appenders independent of the logger. The calling thread writes
	records to it in the format of *rollway_log_packed*. Only one thread at a time may use an output. After ROLLWAY_E_TIMEOUT,
	the line is kept for the next write or flush.

*rollway_logger_error*()
	Returns the error message of the last failed start, reload or flush on this thread.

*rollway_logger_get_stats*(stats)
	Gets the counts of accepted, dropped, suppressed, blocked, truncated, written, failed and rescued lines.

*rollway_logger_get_appender_stats*(i, stats)
	Gets the counters, last error, circuit breaker state and backlog of appender _i_. Appenders are numbered from 0.

*rollway_logger_metrics*(out, size)
	Writes all statistics in the Prometheus text format.

*rollway_logger_memory*(appender, out, size, ret_n)
	Copies the lines that a memory appender holds.

*rollway_logger_add_callback*(name, callback, arg), *rollway_logger_add_formatter*(name, formatter, arg)
	Register a function as an appender or as a formatter. The function reads a record with *rollway_event_time_ns*,
	*rollway_event_level*, *rollway_event_logger*, *rollway_event_file*, *rollway_event_line*, *rollway_event_thread*,
	*rollway_event_message* and *rollway_event_field*.

Any function may be called from any thread at any time. Only the logging calls are safe in signal handlers. After *fork*(2),
the parent writes the child's lines. When the parent exits, the child starts writing them itself.

# RETURN VALUE

Functions return 0 or a negative _ROLLWAY_E\_\*_ code from _rollway/log.h_. *rollway_logger_close* returns a number of lines.
A logging call returns nothing and preserves *errno*.

# DURABILITY

The program calls *rollway_logger_close*():
	All lines are written first.

The program is killed, crashes, or calls *\_exit*(2):
	Lines normally reach the log file within milliseconds. Newer lines remain in the ring buffer file and are written exactly
	once when the program restarts. With _share_ (several processes write to one file), the lines of the last write may be
	duplicated.

The program crashes after *rollway_fatal*():
	All lines are in the log file, because calls at *write.level* or above return only after their line is written.

A destination is slow:
	Calls wait when the buffers are full, and no line is lost.

A destination is unavailable:
	Lines wait in the library's journal, a buffer shared by the appenders (*journal.bytes*). Lines for a broker wait in a spool
	on disk (*spool.bytes*). When these are full, the oldest lines are dropped, and flush and close report the loss.

The power fails:
	Lines survive if the operating system had written them to disk, or if the appender's *sync* setting had forced that. The ring
	buffers are lost.

Lines dropped because a ring buffer is full are counted by level and reported through the logger _rollway_.

# SETTINGS

A settings file consists of _key = value_ lines. A line that begins with *#* is a comment. Quotes around a value are removed.
In paths, _~/_, _$NAME_ and _${NAME}_ are expanded as in a shell. The environment overrides the file, for example
_ROLLWAY\_LOG="level=debug; appender.file.path=/tmp/x.log"_. Defaults are shown in parentheses.

*level*, *level.*_logger_ (info)
	trace, debug, info, warn, error, fatal, off. The longest matching logger name applies.

*mode* (async)
	With _sync_, each call returns only after its line is written (and synced, if the appender has _sync = always_).
	_ROLLWAY\_LOG\_SYNC=1_ has the same effect.

*write.level* (fatal; error if all appenders are consoles)
	Calls at this level or above return only after their line is written. _off_ disables this.

*overflow*, *overflow.*_level_ (breaker)
	The action when a ring buffer is full: _drop_, _drop\_oldest_, _block_, _block_ with a timeout, or _breaker_, which waits
	as long as the library makes progress.

*ring.bytes* (1MiB), *memory.bytes* (256MiB), *journal.bytes* (16MiB)
	The size of one ring buffer, of all ring buffers, and of the journal that holds lines for the slowest appender.

*poll* (1ms)
	The interval at which ring buffers are polled.

*limit.*_what_, *sample.*_what_
	A rate limit (_100/s_, _10/m burst 50_) or sampling rate (_1/100_) for a logger or source file.

*reload*
	The signal that reloads the settings: SIGHUP, SIGUSR1 or SIGUSR2.

*metrics.path*, *metrics.interval* (15s)
	The file to which metrics are written, and how often, for node_exporter's textfile collector.

*rings.dir*
	The directory of the ring buffer file. The default is _$XDG\_STATE\_HOME/rollway/rings_ if that variable is set (for system
	users, the directory must also exist). Otherwise it is _/dev/shm/rollway-<uid>_ for system users and
	_~/.local/state/rollway/rings_ for other users. With _none_, unwritten lines are lost when the process is killed.

*appender.*_name_*.type*
	file, console, syslog, journald, memory, callback or broker. If no appender is configured, lines go to standard error.

*level*, *loggers*, *format*, *site*, *thread*, *overflow*
	These apply to every appender. *level* is the minimum level, and *loggers* selects loggers by name. *format* is logfmt, json,
	a pattern or a formatter's name. *site* adds the file and line, and *thread* adds the thread. *overflow*, which can be set
	per level, is the action when this appender's backlog fills the journal: drop_oldest, drop, block, block with a timeout, or
	breaker (the default), which blocks until the circuit breaker opens.

*consumers* (1)
	The number of threads that format records under high load. The order of lines is preserved.

*breaker.failures* (5), *breaker.pause* (5s)
	The number of consecutive failures that opens the appender's circuit breaker, and the maximum delay between retries while it
	is open. A broker appender counts failures to send.

*breaker.timeout* (5s)
	How long a full journal waits for a destination that accepts nothing, before the circuit breaker opens.

*colour*, *color* (auto)
	Whether levels are coloured: always, never or auto.

*flush.pause* (10ms, broker: 100ms)
	An isolated line is written immediately. Lines that arrive within this time after a write are batched.

*flush.interval* (5s), *flush.bytes* (10MiB), *flush.records* (1000), *flush.level* (error)
	A batch is written at the latest when any of these thresholds is reached.

*path*, *mode*, *owner* (as the previous file; initially 0640), *sync* (never), *share* (false), *rotate.size*, *rotate.interval*, *rotate.count*, *rotate.total*, *rotate.age*, *rotate.compress* (none)
	File appender settings. _%p_ in the path is the process id. *sync* is never, always, interval or a duration.
	*rotate.compress* is none, gzip or zstd.
	A small size or time without a unit is ignored, with a warning, where it would delete logs.

*rotate.zone* (utc), *rotate.name* (time), *create.dirs* (false)
	File appender settings. With _rotate.zone = local_, an interval of 1d ends at local midnight. With _rotate.name = date_,
	rotated files have names like _app.log.2026-11-23_, which requires extended attributes. *create.dirs* creates all missing
	directories of the path.

*stream* (stderr), *timeout* (1s)
	Console appender settings.

*address*, *facility* (user), *app*, *sd_id*, *max_size*, *timeout* (1s)
	Syslog appender settings. The address is a socket path, which uses the format of *syslog*(3), or udp://host:port or
	tcp://host:port, which use RFC 5424.

*address*, *identifier*, *timeout* (1s)
	Journald appender settings. journald silently drops messages above a service's rate limit of 10,000 messages in 30 s:
	see _RateLimitBurst_ in *journald.conf*(5).

*bytes* (1MiB), *lines*
	Memory appender settings.

*callback*
	For a callback appender, the name under which the callback was registered.

*brokers* (127.0.0.1:9092), *topic*, *partition* (service), *compression* (lz4), *acks* (all), *service* (the application) and *host* (the headers of each record), *client.id*, *client.config* (a file of Kafka client properties for TLS and authentication), *request.timeout* (30s), *close.drain* (2s), *spool.dir*, *spool.bytes* (1GiB), *spool.overflow* (drop_oldest), *spool.sync* (os)
	Broker appender settings. Any Kafka-compatible broker works.

In a pattern, *%d* is the time in UTC and *%D* is local time. Both accept a format (*%d{*yyyy-MM-dd HH:mm:ss,SSS*}*,
*%d{*%H:%M:%S*}*, *%d{*ISO8601*}*). *%p* is the level, *%c* the logger name and *%c{*1*}* its last component. *%m* is the
message, and *%m{*raw*}* is the unescaped message with its line breaks. *%k* is all fields, each preceded by a space, and
*%X{*key*}* is one field. *%t* is the thread and *%i* the process id. *%F*, *%L* and *%M* are the file, line and function,
and *%n* is a newline. Widths such as *%-5p* and *%.20c* work as in *printf*(3). The conversion names of log4j and logback
also work.

A field that is called _time_, _level_, _logger_ or _msg_ (JSON: _message_) is written with a *\_* appended to its name.

# EXAMPLE

```
#include <rollway/logger.h>

int main(void)
{
    struct rollway_logger_options options = {.size = sizeof(options), .file = "logger.conf"};
    if (rollway_logger_start(&options) != 0)
        rollway_warn("logging to standard error", "why", rollway_logger_error());
    rollway_info("order accepted", "user", 7, "total", 12.5, "ip", "192.0.2.1");
    return rollway_logger_close(5000) == 0 ? 0 : 1;
}
```

```
# logger.conf
level = info
appender.file.type = file
appender.file.path = /var/log/app.log
```

# SEE ALSO

*librollway*(3), *rollway*(1), *rollway-consume*(1), *printf*(3), *syslog*(3), *logrotate*(8)
