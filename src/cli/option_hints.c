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
    {"bootstrap-server", "here that is --brokers, -b", "brokers"},
    {"broker-list", "here that is --brokers, -b", "brokers"},
    {"producer.config", "here that is --command-config", "brokers"},
    {"consumer.config", "here that is --command-config", "brokers"},
    {"topic", "here the topic is named without an option", "brokers"},
    {"t", "here the topic is named without an option", "brokers"},
    {"replication-factor", "here that is --replicas, -r", "replicas"},
    {"config", "here that is --set, -s", "set"},
    {"add-config", "here that is --set, -s", "set"},
    {"c", "here that is --set, -s", "set"},
    {"override", "here that is --set, -s", "set"},
    {"delete-config", "here that is --delete, -d", "set"},
    {"set", "here that is --config, -c", "config"},
    {"s", "here that is --config, -c", "config"},
    {"from-beginning", "consume begins there by itself; -o end waits for new records", "exit"},
    {"max-messages", "here that is --num, -n", "num"},
    {"c", "kcat's -c is --num, -n here", "num"},
    {"timeout-ms", "-e ends at the end of what is there, --timeout after a time", "exit"},
    {"parse-key", "-K names what separates the key from the value", "key-delimiter"},
    {"property", "-K and -H do what these properties do", "key-delimiter"},
    {"property", "-f and --json do what these properties do", "format"},
    {"reader-property", "-K names what separates the key from the value, -H adds a header",
     "key-delimiter"},
    {"formatter-property", "-f says how a record is printed, --json prints all of it", "exit"},
    {"J", "here that is --json", NULL},
    {"l", "here files are read line by line; --whole-files makes each one record", "whole-files"},
    {"C", "here that is a command: rollway consume", NULL},
    {"P", "here that is a command: rollway produce", NULL},
    {"L", "here these are commands: rollway cluster info, rollway topic list", NULL},
    {"G", "here that is --group, -g", "group"},
    {"dry-run", "here that is --dry", "dry"},
    {"execute", "changes are made unless --dry is given", "dry"},
    {"to-earliest", "here that is --to start", "shift"},
    {"to-latest", "here that is --to end", "shift"},
    {"to-offset", "here that is --to 47", "shift"},
    {"to-datetime", "here that is --to @2026-01-31T09:00Z", "shift"},
    {"by-duration", "here that is --to @-2h", "shift"},
    {"shift-by", "here that is --shift", "shift"},
    {"isolation-level", "here that is --read-committed", "read-committed"},
    {"X", "options of librdkafka mean nothing here; rollway COMMAND --help has ours", NULL},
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
