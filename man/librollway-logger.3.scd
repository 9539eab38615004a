librollway-logger(3)

# NAME

librollway-logger - logging that does not wait and does not lose a line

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

A call copies its arguments into a ring that belongs to the calling thread, and returns: no lock, no system call, no
allocation, no formatting. Threads of the library format and write. The rings lie in a file that is mapped shared: when
the process is killed, lines that were not yet written stay there, and are written when the program is started again.

The header is for C99, C11 and C++11 and what came later, with gcc and clang. In C99 there are only the calls whose
names end in _f_.

# LOGGING

*rollway_trace*, *rollway_debug*, *rollway_info*, *rollway_warn*, *rollway_error*, *rollway_fatal*
	A message, which is a string literal, and at most 16 pairs of a key, also a literal, and a value: integers,
	floating point, _bool_, _char_, text (NULL is allowed), pointers; in C++ also what has _data()_ and _size()_,
	durations, paths, optionals and classes with an _operator<<_. Converting those may allocate memory.

*rollway_tracef*, *rollway_debugf*, *rollway_infof*, *rollway_warnf*, *rollway_errorf*, *rollway_fatalf*
	A format of *printf*(3) and its arguments, which are copied.

*rollway_to*(logger, level, message, ...), *rollway_tof*(logger, level, format, ...)
	The same, to another logger, at a level that may be chosen at run time.

*rollway_log*(logger, level, format, ...), *rollway_vlog*(logger, level, format, args)
	For a log function that a program has already: the format, too, may be made at run time. _args_ is a _va\_list_.

*rollway_log_packed*(logger, level, strings, size)
	For other languages, whose message and keys are made at run time. Each of the _strings_ ends with a NUL: the logger's name
	as the line shows it, file, line, function and message; then the key and the value of at most 64 fields. A value begins
	with _s_ if the rest is text, and with _j_ if it is a value of JSON, which is not checked.
	With _logger_ NULL, the name in _strings_ decides level and appenders; such a call is not for signal handlers.

*rollway_every*(ms, level, message, ...), *rollway_everyf*
	At most once in that time from this place in the program. The next line carries _suppressed_, how many were not.

*rollway_sample*(n, level, message, ...), *rollway_samplef*
	One of every _n_ from this place. The line carries _sample_.

*ROLLWAY_ERRNO*
	Stands for a pair: the words of *errno*, and its number.

*ROLLWAY_TEXT*(p, n), *ROLLWAY_BYTES*(p, n)
	Values: text that is not NUL-terminated; bytes, written in hexadecimal.

*rollway_wanted*(logger, level)
	True when such a line would be taken: for arguments that are expensive to compute.

*rollway_context_set*(key, value), *rollway_context_clear*()
	Fields of every line of this thread from now on, at most 8 and 256 bytes; a value of NULL takes one away.

*ROLLWAY_LOGGER*
	Defined before the header is included: the logger that the macros use.

*ROLLWAY_LEVEL_MIN*
	Defined before the header is included: call sites below this level are not compiled.

# LOGGERS

*rollway_logger_get*(name)
	The logger of that name. A setting for _net_ holds for _net.http_ as well.

*rollway_logger_set_level*(name, level)
	Until the settings are read again.

*rollway_logger_switch*(file, function, on)
	Call sites on (1), off (0) or by their level (-1), by patterns in which a star stands for anything.

# STARTING AND ENDING

*rollway_logger_start*(options)
	Reads the settings: of _options.file_, then _options.settings_, then of the environment; the later wins.
	Calls before it, and after the close, go to standard error at once, from WARN on.

*rollway_logger_open*(path)
	The same for a program that has one file to log to and nothing to set.
	_~/_, _$NAME_, _%p_ and _%%_ in the path are expanded as in the settings.

*rollway_logger_reload*()
	Reads them again. On an error everything stays as it was. Not for signal handlers: let the handler set a flag, or
	use *sigwait*(3), or *rollway_logger_reload_on*.

*rollway_logger_reload_from*(file)
	The same with another file, which later reloads read too.

*rollway_logger_reload_on*(signal)
	Has a thread of the library read them again after this signal, SIGHUP for example. 0 gives the signal back.

*rollway_logger_reopen*()
	Opens files again that somebody has moved. They find out themselves within a second.

*rollway_logger_flush*(timeout_ms)
	Waits until all that was logged before is written.

*rollway_logger_close*(timeout_ms)
	The same, and ends the threads. Returns how many lines could not be written in time; they are written when the program is started again.

*rollway_logger_finish*()
	Does what *exit*(3) does, for a program that is about to call *\_exit*(2): waits for the lines as long as their destination
	takes some every two seconds, and then for brokers.

*rollway_logger_finish_on*(signal)
	If this signal, SIGTERM for example, has its default action, it first waits up to two seconds for the lines.

*rollway_output_open*(options, ret_output), *rollway_output_write*(output, level, strings, size), *rollway_output_flush*(output), *rollway_output_close*(output)
	For other languages' handlers: appenders beside the logger, to which the calling thread writes records in the form of
	*rollway_log_packed*. One thread at a time may use an output. After ROLLWAY_E_TIMEOUT the line is kept for the next write or flush.

*rollway_logger_error*()
	What the last failure of a start, a reload or a flush on this thread was about, in words.

*rollway_logger_get_stats*(stats)
	Accepted, dropped, suppressed, blocked, truncated, written, failed, rescued.

*rollway_logger_get_appender_stats*(i, stats)
	The same of each appender, from 0 on, with its last error, its breaker, and what waits for it.

*rollway_logger_metrics*(out, size)
	All of them as Prometheus text.

*rollway_logger_memory*(appender, out, size, ret_n)
	What a memory appender has kept.

*rollway_logger_add_callback*(name, callback, arg), *rollway_logger_add_formatter*(name, formatter, arg)
	Functions of the program as an appender and as a format. They read a line by *rollway_event_time_ns*,
	*rollway_event_level*, *rollway_event_logger*, *rollway_event_file*, *rollway_event_line*, *rollway_event_thread*,
	*rollway_event_message* and *rollway_event_field*.

Any function may be called from any thread at any time. From signal handlers: the logging calls, nothing else. After
*fork*(2) the parent writes what the child logs, for as long as it lives; then the child does so itself.

# RETURN VALUE

0, or a negative _ROLLWAY_E\_\*_ of _rollway/log.h_. *rollway_logger_close* returns a number of lines. A logging call
returns nothing and leaves *errno* as it was.

# WHAT IS KEPT

The program ends by *rollway_logger_close*():
	All is written first.

It is killed, crashes, or calls *\_exit*(2):
	Lines are in the file within milliseconds. Those of the last milliseconds stay in the file of the rings, and are
	written, once, when the program is started again. With _share_ (several processes write to one file) the lines of
	the very last write may be there twice.

It crashes after *rollway_fatal*():
	All is in the file: calls from *write.level* on return when their line is there.

A destination is away:
	Lines wait in the journal (*journal.bytes*); what is meant for a broker waits on disk (*spool.bytes*).

The power fails:
	What the operating system had written is there, or what *sync* of the appender says. The rings are lost.

Lines that a full ring drops are counted by level and told by the logger _rollway_.

# SETTINGS

Lines _key = value_; a line that begins with *#* is a comment. Quotes around a value are no part of it; in paths _~/_, _$NAME_ and
_${NAME}_ mean what they mean in a shell. _ROLLWAY\_LOG="level=debug; appender.file.path=/tmp/x.log"_ in the
environment wins over the file.

*level*, *level.*_logger_ (info)
	trace, debug, info, warn, error, fatal, off. The longest name that fits counts.

*mode* (async)
	_sync_: each call returns when its line is written (and synced, if the appender has _sync = always_). _ROLLWAY\_LOG\_SYNC=1_ says the same.

*write.level* (fatal; error if all appenders are consoles)
	Calls from this level on return when their line is in the file. _off_: none does.

*overflow*, *overflow.*_level_ (drop; from error on: block 100ms)
	When a ring is full: _drop_, _drop\_oldest_, _block_, or _block_ and a time.

*ring.bytes* (1MiB), *memory.bytes* (256MiB), *journal.bytes* (16MiB)
	A ring, all rings, and what waits for the slowest appender.

*poll* (1ms)
	How often rings are looked at.

*limit.*_what_, *sample.*_what_
	At most so many lines of a logger or a source file (_100/s_, _10/m burst 50_), or one of so many (_1/100_).

*reload*
	SIGHUP, SIGUSR1 or SIGUSR2: at this signal the settings are read again.

*metrics.path*, *metrics.interval* (15s)
	A file that gets the metrics, for node_exporter's textfile collector.

*rings.dir*
	Where the memory lies that outlives the program. Default: _$XDG\_STATE\_HOME/rollway/rings_ when that is set (and, for
	system users, exists); else for system users _/dev/shm/rollway-<uid>_, for others _~/.local/state/rollway/rings_. _none_: nothing survives a kill.

*appender.*_name_*.type*
	file, console, syslog, journald, memory, callback or broker. Without an appender: standard error.

*level*, *loggers*, *format*, *site*, *thread*, *overflow*
	Of every appender: least level; names of loggers; logfmt, json, a pattern or a formatter; whether to write file
	and line, and the thread; what to do, by level as well, when the journal is full because of this one: drop_oldest, drop,
	block, block and a time, breaker.

*consumers* (1)
	Threads that make lines of records when there are many; their order stays.

*breaker.failures* (5), *breaker.pause* (5s)
	Failures in a row that open its breaker, and the most between two attempts then. A broker's: failures to send.

*colour*, *color* (auto)
	Levels in colour: always, never, auto.

*flush.pause* (10ms, broker: 100ms)
	A line that comes alone is written at once. Those that come so soon after a write are gathered.

*flush.interval* (5s), *flush.bytes* (10MiB), *flush.records* (1000), *flush.level* (error)
	What was gathered is written when the first of them is reached, at the latest.

*path*, *mode*, *owner* (those of the log before; at first 0640), *sync* (never), *share* (false), *rotate.size*, *rotate.interval*, *rotate.count*, *rotate.total*, *rotate.age*, *rotate.compress* (none)
	Of a file. _%p_ in the path is the process. sync: never, always, interval or a time; compress: none, gzip, zstd.
	A small size or time without a unit is ignored, with a warning, where it would delete logs.

*rotate.zone* (utc), *rotate.name* (time), *create.dirs* (false)
	Of a file. With the zone local, an interval of 1d ends at local midnight. With the name date, a rotated file is
	named like _app.log.2026-11-23_, which needs extended attributes. create.dirs creates all missing directories of the path.

*stream* (stderr), *timeout* (1s)
	Of the console.

*address*, *facility* (user), *app*, *sd_id*, *max_size*, *timeout* (1s)
	Of syslog: a path, for lines as *syslog*(3) writes them, or udp://host:port, tcp://host:port, for RFC 5424.

*address*, *identifier*, *timeout* (1s)
	Of journald. It drops what a service logs beyond its rate limit, 10,000 messages in 30 s, without an error here:
	see _RateLimitBurst_ in *journald.conf*(5).

*bytes* (1MiB), *lines*
	Of memory.

*callback*
	Of a callback: a name that was added.

*brokers* (127.0.0.1:9092), *topic*, *partition* (service), *compression* (lz4), *acks* (all), *service* (the application) and *host* (the headers of each record), *client.id*, *client.config* (a file of Kafka client properties: TLS and the login), *request.timeout* (30s), *close.drain* (2s), *spool.dir*, *spool.bytes* (1GiB), *spool.overflow* (drop_oldest), *spool.sync* (os)
	Of a broker, any that speaks Kafka's protocol.

Patterns: *%d* time in UTC and *%D* in local time, with a form where one is wanted (*%d{*yyyy-MM-dd HH:mm:ss,SSS*}*,
*%d{*%H:%M:%S*}*, *%d{*ISO8601*}*), *%p* level, *%c* logger (*%c{*1*}*: its last part), *%m* message (*%m{*raw*}*: as it is, with its
line ends), *%k* all fields, each with a blank before it, *%X{*key*}* one, *%t* thread, *%i* process, *%F* *%L* *%M* file, line
and function, *%n* the end of the line; *%-5p* and *%.20c* as in *printf*(3). The names of log4j and logback work, too.

A field that is called _time_, _level_, _logger_ or _msg_ (JSON: _message_) is written with a *\_* behind its name.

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
