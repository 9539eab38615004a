/* Alert rules, which only the ruler may write to their topic. Each group is handed to it with its
 * author; what fired is found anew. */
#include "backup/restore/steps.h"

#include "alert/book.h"
#include "alert/store.h"
#include "backup/record_reader.h"
#include "client/admin/services.h"
#include "meta/alerts.h"

static int replay_log(struct rw_restore *r, const struct rw_backup_log *log, struct rw_machine *m)
{
    struct rw_record_reader reader;
    int rc = rw_record_reader_open(&reader, &r->source->generation, log, 0);
    while (!rc && (rc = rw_record_reader_next(&reader)) == 1)
        rc = m->type->apply(
            m, &(struct rw_machine_record){.key = reader.record.key, .value = reader.record.value});
    rw_record_reader_close(&reader);
    return rc;
}

static int read_records(struct rw_restore *r, const struct rw_backup_log *log,
                        struct rw_alert_records *records)
{
    struct rw_machine m;
    struct rw_ask ask = {.out = records, .arena = &r->arena};
    struct rw_link no_asks;
    rw_list_init(&no_asks);
    int rc = rw_machine_init(&m, &rw_alert_machine, 0);
    rc = rc ? rc : replay_log(r, log, &m);
    if (!rc)
        rw_alert_store_read(&m, &ask);
    rw_machine_deinit(&m, &no_asks);
    return rc ? rc : ask.error ? RW_E_CORRUPT : RW_OK;
}

static bool had_password(const struct rw_alert_value *value)
{
    return rw_hashes_has((struct rw_hashes){value->topics, (size_t)value->n_topics},
                         RW_BOOK_HAD_PASSWORD);
}

static int send_group(struct rw_restore *r, const struct rw_alert_record *record,
                      enum rw_book_action action, void **ret_response)
{
    const struct rw_alert_rules_request in = {.action = (int8_t)action,
                                              .tenant = record->key.tenant,
                                              .space = record->key.space,
                                              .group = record->key.group,
                                              .text = record->value->text,
                                              .user = record->value->author,
                                              .groups = record->value->groups,
                                              .address = record->value->address};
    return rw_admin_call_ruler(r->caller->admin, &in, &r->arena, ret_response);
}

/* False: it has told of a fault. */
static bool restore_group(struct rw_restore *r, const struct rw_alert_record *record)
{
    const bool is_marked = had_password(record->value);
    void *response = NULL;
    const int rc = send_group(
        r, record, is_marked ? RW_BOOK_RESTORE_WITH_PASSWORD : RW_BOOK_RESTORE, &response);
    const struct rw_alert_rules_response *out = response;
    if (!rc && (out->status == 202 || out->status == 409))
        return true;
    const struct rw_str why = rc ? rw_str(rw_code_text(rc))
                                 : (struct rw_str){(const char *)out->body.p, (int32_t)out->body.n};
    rw_restore_fault(
        r->caller, "that needs ClusterAction on the cluster, and brokers that support alert rules",
        "the alert rules of %.*s are not restored: %.*s", record->key.group.n, record->key.group.p,
        why.n, why.p);
    return false;
}

int rw_restore_add_alert_rules(struct rw_restore *r)
{
    const struct rw_backup_log *log =
        rw_backup_find(&r->source->generation.manifest, RW_ALERTS_TOPIC "-0");
    struct rw_alert_records records = {0};
    size_t n = 0;
    bool fine = true;
    const int rc = log ? read_records(r, log, &records) : RW_OK;
    if (rc)
        return rw_restore_unreadable(r->caller, log->name, rc);
    for (size_t i = 0; fine && i < records.n; i++) {
        if (records.at[i].type == RW_RECORD_OF_GROUP)
            fine = restore_group(r, &records.at[i]);
        n += records.at[i].type == RW_RECORD_OF_GROUP;
    }
    if (fine && n > 0)
        rw_admin_tell(r->caller->admin, "alert rules are restored; existing rule groups were kept");
    return RW_OK;
}
