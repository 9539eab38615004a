rollway(1)

# NAME

rollway - a durable, distributed commit log

# SYNOPSIS

*rollway* COMMAND \[VERB\] \[OPTIONS\] \[OPERANDS\]

# DESCRIPTION

Rollway keeps records in topics, in the order in which they arrived, and loses none that it has
acknowledged. It speaks the wire protocol of Apache Kafka: existing clients work unchanged. This one
program is the broker (*rollway server*, *rollway dev*) and every client and administration command.

*rollway -h* lists the commands by subject. *rollway* COMMAND *-h* prints a command's short help, and *--help* prints the
full help. Each command group has its own manual page, for example *rollway-topic*(1) and *rollway-produce*(1).
*rollway-format*(7) describes record formats and offset ranges, and *rollway-config*(5) lists the configuration keys.

# OUTPUT

Data goes to standard output, everything else to standard error. Tables are aligned for people;
*--plain* prints tab-separated rows without a heading; *--json* prints one document, or for streams one
document per line. An error with *--json* is an object with the member _error_, on standard error.

# EXIT STATUS

All commands use the same codes: *0* success, *1* the operation failed, *2* invalid usage, *3* a broker is unreachable or the
operation timed out, *4* not authenticated or not authorized, *5* not found, *6* already exists or conflicts with the current
state, *7* partial failure, *8* unhealthy or drifted, *130* interrupted, *143* ended by SIGTERM. A server that shuts down cleanly on a
signal exits with 0. Every command except a server exits with 1 as soon as it runs out of memory.

# ENVIRONMENT

*ROLLWAY_BROKERS*
	The bootstrap brokers, when *--brokers* is not given.

*ROLLWAY_COMMAND_CONFIG*
	A file of Kafka client properties for TLS and authentication, when *--command-config* is not given.
	Its *bootstrap.servers* is used if no brokers are specified elsewhere.

*ROLLWAY_LOCAL_TOKEN_FILE*
	A file with the token that *rollway search* sends to a broker on localhost, when it has no
	credentials and no *ROLLWAY_HTTP_TOKEN*. The container image sets it.

*NO_COLOR*
	Disables coloured output when set and not empty.

*PAGER*
	The program that displays long help on a terminal. Set it to *cat* to disable paging.

# EXAMPLES

Start a broker, write a record, read it back:

```
rollway dev &
echo hello | rollway produce greetings
rollway consume greetings -e
```
