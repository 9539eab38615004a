/*
 * Hints for unknown options that belong to kcat, rpk, Kafka's tools or another Rollway command.
 * None of them is accepted.
 */
#include "cli/suggest.h"

#include <string.h>
#include "base/assert.h"
#include "cli/parse.h"

static const struct {
    const char *option, *here;
    /* the option that the hint names: without it the hint is for other commands. NULL: for
     * all */
    const char *needs;
} known[] = {
    {"bootstrap-server", "use --brokers, -b", "brokers"},
    {"broker-list", "use --brokers, -b", "brokers"},
    {"producer.config", "use --command-config", "brokers"},
    {"consumer.config", "use --command-config", "brokers"},
    {"topic", "give the topic as an operand, without an option", "brokers"},
    {"t", "give the topic as an operand, without an option", "brokers"},
    {"replication-factor", "use --replicas, -r", "replicas"},
    {"config", "use --set, -s", "set"},
    {"add-config", "use --set, -s", "set"},
    {"c", "use --set, -s", "set"},
    {"override", "use --set, -s", "set"},
    {"delete-config", "use --delete, -d", "set"},
    {"set", "use --config, -c", "config"},
    {"s", "use --config, -c", "config"},
    {"from-beginning", "consume starts at the beginning by default; -o end waits for new records",
     "exit"},
    {"max-messages", "use --num, -n", "num"},
    {"c", "instead of kcat's -c, use --num, -n", "num"},
    {"timeout-ms",
     "-e exits at the current end of the topic, and --timeout exits after a given time", "exit"},
    {"parse-key", "-K sets the delimiter between key and value", "key-delimiter"},
    {"property", "use -K and -H instead of these properties", "key-delimiter"},
    {"property", "use -f or --json instead of these properties", "format"},
    {"reader-property", "-K sets the delimiter between key and value, and -H adds a header",
     "key-delimiter"},
    {"formatter-property", "-f sets the output format, and --json prints all fields", "exit"},
    {"J", "use --json", NULL},
    {"l", "files are read line by line; --whole-files makes each one record", "whole-files"},
    {"C", "use the command rollway consume", NULL},
    {"P", "use the command rollway produce", NULL},
    {"L", "use the commands rollway cluster info and rollway topic list", NULL},
    {"G", "use --group, -g", "group"},
    {"dry-run", "use --dry", "dry"},
    {"execute", "changes are made unless --dry is given", "dry"},
    {"to-earliest", "use --to start", "shift"},
    {"to-latest", "use --to end", "shift"},
    {"to-offset", "use --to 47", "shift"},
    {"to-datetime", "use --to @2026-01-31T09:00Z", "shift"},
    {"by-duration", "use --to @-2h", "shift"},
    {"shift-by", "use --shift", "shift"},
    {"isolation-level", "use --read-committed", "read-committed"},
    {"X", "librdkafka options are not supported; see rollway COMMAND --help", NULL},
};

const char *rw_suggest_elsewhere(const struct rw_command *command, const char *option)
{
    for (size_t i = 0; i < RW_COUNT(known); i++) {
        const char *needs = known[i].needs;
        if (strcmp(known[i].option, option) == 0 &&
            (!needs || rw_option_find(command, needs, strlen(needs))))
            return known[i].here;
    }
    return NULL;
}
