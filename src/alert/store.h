/* The machine on RW_ALERTS_TOPIC. It knows nothing of rules: it keeps the last value of each key.
 */
#pragma once

#include "machine/machine.h"
#include "wire/messages.h"

/* The numbers are stored. */
enum rw_alert_record_type {
    RW_RECORD_OF_GROUP = 0,
    RW_RECORD_OF_ALERTS = 1,
    RW_RECORD_OF_TIME = 2
};

struct rw_alert_record {
    enum rw_alert_record_type type;
    struct rw_alert_key key;
    struct rw_alert_value *value; /* NULL: a tombstone */
};

struct rw_alert_records {
    struct rw_alert_record *at;
    size_t n;
    int32_t epoch; /* of an ask: in which the asker leads */
};

extern const struct rw_machine_type rw_alert_machine;

/* Asks whose `out` is a struct rw_alert_records. The first fills it from the ask's arena. */
void rw_alert_store_read(struct rw_machine *m, struct rw_ask *a);
void rw_alert_store_write(struct rw_machine *m, struct rw_ask *a);
