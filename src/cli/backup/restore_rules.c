/* Alert rules, which only the ruler may write to their topic. Each group is handed to it with its
 * author; what fired is found anew. */
#include "alert/book.h"
#include "alert/store.h"
#include "cli/backup/cluster_restore.h"
#include "meta/alerts.h"

static int replay_log(struct rw_cluster_restore *r, const struct rw_backup_log *log,
                      struct rw_machine *m)
{
    struct rw_record_reader reader;
    int rc = rw_record_reader_open(&reader, &r->generation, log, 0);
    while (!rc && (rc = rw_record_reader_next(&reader)) == 1)
        rc = m->type->apply(
            m, &(struct rw_machine_record){.key = reader.record.key, .value = reader.record.value});
    rw_record_reader_close(&reader);
    return rc;
}

static int read_records(struct rw_cluster_restore *r, const struct rw_backup_log *log,
                        struct rw_alert_records *records)
{
    struct rw_machine m;
    struct rw_ask ask = {.out = records, .arena = r->arena};
    struct rw_link no_asks;
    rw_list_init(&no_asks);
    int rc = rw_machine_init(&m, &rw_alert_machine, 0);
    rc = rc ? rc : replay_log(r, log, &m);
    if (!rc)
        rw_alert_store_read(&m, &ask);
    rw_machine_deinit(&m, &no_asks);
    return rc ? rc : ask.error ? RW_E_CORRUPT : RW_OK;
}

static int restore_group(struct rw_cluster_restore *r, const struct rw_alert_record *record)
{
    const struct rw_alert_rules_request in = {.action = RW_BOOK_RESTORE,
                                              .tenant = record->key.tenant,
                                              .space = record->key.space,
                                              .group = record->key.group,
                                              .text = record->value->text,
                                              .user = record->value->author,
                                              .address = record->value->address};
    void *response = NULL;
    const int rc = rw_cluster_call(r->client->cluster, RW_ANY_NODE, RW_API_ALERT_RULES, 0, &in,
                                   true, r->arena, &response, &r->client->err);
    const struct rw_alert_rules_response *out = response;
    if (!rc && (out->status == 202 || out->status == 409))
        return RW_EXIT_OK;
    const struct rw_str why = rc ? rw_str(rw_code_text(rc))
                                 : (struct rw_str){(const char *)out->body.p, (int32_t)out->body.n};
    return rw_cli_fail(r->cli, RW_EXIT_PARTLY,
                       "that takes ClusterAction on the cluster, and brokers that have alert rules",
                       "the alert rules of %.*s are not restored: %.*s", record->key.group.n,
                       record->key.group.p, why.n, why.p);
}

int rw_cluster_restore_rules(struct rw_cluster_restore *r)
{
    const struct rw_backup_log *log = rw_backup_find(&r->generation.manifest, RW_ALERTS_TOPIC "-0");
    struct rw_alert_records records = {0};
    size_t n = 0;
    int status = RW_EXIT_OK;
    const int rc = log ? read_records(r, log, &records) : RW_OK;
    if (rc)
        return rw_backup_place_fail(&r->place, log->name, rc);
    for (size_t i = 0; !status && i < records.n; i++) {
        if (records.at[i].type == RW_RECORD_OF_GROUP)
            status = restore_group(r, &records.at[i]);
        n += records.at[i].type == RW_RECORD_OF_GROUP;
    }
    if (!status && n > 0)
        rw_cli_note(r->cli, "alert rules are back; a group that the cluster had was kept");
    return status;
}
