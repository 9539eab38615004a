/* One line per command; each is defined in the file named after it. */
#pragma once

#include "cli/command.h"

extern const struct rw_command rw_cmd_dev;     /* cmd_dev.c */
extern const struct rw_command rw_cmd_server;  /* cmd_server.c */
extern const struct rw_command rw_cmd_secure;  /* secure/cmd_secure.c */
extern const struct rw_command rw_cmd_produce; /* cmd_produce.c */
extern const struct rw_command rw_cmd_collect; /* collect/cmd_collect.c */
extern const struct rw_command rw_cmd_pipe;    /* pipe/cmd_pipe.c */
extern const struct rw_command rw_cmd_consume; /* cmd_consume.c */
extern const struct rw_command rw_cmd_search;  /* search/cmd_search.c */
extern const struct rw_command rw_cmd_alert_list, rw_cmd_alert_check, rw_cmd_alert_try,
    rw_cmd_alert_load, rw_cmd_alert_show, rw_cmd_alert_delete; /* alert/ */
extern const struct rw_command rw_cmd_schema_list;             /* schema/cmd_subjects.c */
extern const struct rw_command rw_cmd_schema_show;             /* schema/cmd_subjects.c */
extern const struct rw_command rw_cmd_schema_register;         /* schema/cmd_register.c */
extern const struct rw_command rw_cmd_schema_check;            /* schema/cmd_register.c */
extern const struct rw_command rw_cmd_schema_level;            /* schema/cmd_settings.c */
extern const struct rw_command rw_cmd_schema_mode;             /* schema/cmd_settings.c */
extern const struct rw_command rw_cmd_schema_delete;           /* schema/cmd_subjects.c */
extern const struct rw_command rw_cmd_schema_take_over;        /* schema/cmd_take_over.c */
extern const struct rw_command rw_cmd_schema_import, rw_cmd_schema_export; /* schema/cmd_import.c */
extern const struct rw_command rw_cmd_topic_create;                        /* admin/cmd_topic.c */
extern const struct rw_command rw_cmd_topic_list;             /* admin/cmd_topic_describe.c */
extern const struct rw_command rw_cmd_topic_describe;         /* admin/cmd_topic_describe.c */
extern const struct rw_command rw_cmd_topic_alter;            /* admin/cmd_topic_change.c */
extern const struct rw_command rw_cmd_topic_add_partitions;   /* admin/cmd_topic.c */
extern const struct rw_command rw_cmd_topic_delete;           /* admin/cmd_topic.c */
extern const struct rw_command rw_cmd_topic_undelete;         /* admin/trash.c */
extern const struct rw_command rw_cmd_topic_routes;           /* admin/cmd_topic_routes.c */
extern const struct rw_command rw_cmd_topic_trim;             /* admin/cmd_topic_change.c */
extern const struct rw_command rw_cmd_topic_give_up;          /* admin/cmd_topic_give_up.c */
extern const struct rw_command rw_cmd_group_list;             /* group/cmd_describe.c */
extern const struct rw_command rw_cmd_group_describe;         /* group/cmd_describe.c */
extern const struct rw_command rw_cmd_group_reset;            /* group/cmd_change.c */
extern const struct rw_command rw_cmd_group_config;           /* admin/cmd_group_config.c */
extern const struct rw_command rw_cmd_group_delete;           /* group/cmd_change.c */
extern const struct rw_command rw_cmd_cluster_start;          /* cluster/cmd_start.c */
extern const struct rw_command rw_cmd_cluster_info;           /* admin/cmd_cluster.c */
extern const struct rw_command rw_cmd_cluster_health;         /* cluster/cmd_health.c */
extern const struct rw_command rw_cmd_cluster_may_stop;       /* cluster/cmd_may_stop.c */
extern const struct rw_command rw_cmd_cluster_elect;          /* cluster/cmd_elect.c */
extern const struct rw_command rw_cmd_cluster_adopt;          /* cluster/cmd_adopt.c */
extern const struct rw_command rw_cmd_cluster_quorum_show;    /* cluster/cmd_quorum.c */
extern const struct rw_command rw_cmd_cluster_quorum_add;     /* cluster/cmd_quorum.c */
extern const struct rw_command rw_cmd_cluster_quorum_remove;  /* cluster/cmd_quorum.c */
extern const struct rw_command rw_cmd_cluster_quorum_recover; /* backup/cmd_recover.c */
extern const struct rw_command rw_cmd_cluster_grow;           /* cluster/cmd_grow.c */
extern const struct rw_command rw_cmd_cluster_rebalance;      /* cluster/cmd_rebalance.c */
extern const struct rw_command rw_cmd_cluster_drain;          /* cluster/cmd_rebalance.c */
extern const struct rw_command rw_cmd_cluster_remove;         /* cluster/cmd_rebalance.c */
extern const struct rw_command rw_cmd_cluster_moves;          /* cluster/cmd_moves.c */
extern const struct rw_command rw_cmd_cluster_report;         /* cluster/cmd_report.c */
extern const struct rw_command rw_cmd_cluster_config_get;     /* admin/cmd_cluster.c */
extern const struct rw_command rw_cmd_cluster_config_set;     /* admin/cmd_cluster.c */
extern const struct rw_command rw_cmd_txn_list;               /* admin/cmd_txn.c */
extern const struct rw_command rw_cmd_txn_describe;           /* admin/cmd_txn.c */
extern const struct rw_command rw_cmd_txn_producers;          /* admin/cmd_txn.c */
extern const struct rw_command rw_cmd_txn_find_hanging;       /* admin/cmd_txn.c */
extern const struct rw_command rw_cmd_txn_abort;              /* admin/cmd_txn.c */
extern const struct rw_command rw_cmd_user_list;              /* access/cmd_user.c */
extern const struct rw_command rw_cmd_user_set;               /* access/cmd_user.c */
extern const struct rw_command rw_cmd_user_delete;            /* access/cmd_user.c */
extern const struct rw_command rw_cmd_acl_list;               /* access/cmd_acl.c */
extern const struct rw_command rw_cmd_acl_allow;              /* access/cmd_acl.c */
extern const struct rw_command rw_cmd_acl_deny;               /* access/cmd_acl.c */
extern const struct rw_command rw_cmd_acl_remove;             /* access/cmd_acl.c */
extern const struct rw_command rw_cmd_acl_check;              /* access/cmd_acl_check.c */
extern const struct rw_command rw_cmd_client_list;            /* access/cmd_client.c */
extern const struct rw_command rw_cmd_quota_list;             /* access/cmd_quota.c */
extern const struct rw_command rw_cmd_quota_set;              /* access/cmd_quota.c */
extern const struct rw_command rw_cmd_quota_remove;           /* access/cmd_quota.c */
extern const struct rw_command rw_cmd_limit_list;             /* access/cmd_limit.c */
extern const struct rw_command rw_cmd_limit_set;              /* access/cmd_limit.c */
extern const struct rw_command rw_cmd_limit_remove;           /* access/cmd_limit.c */
extern const struct rw_command rw_cmd_export;                 /* declared/cmd_export.c */
extern const struct rw_command rw_cmd_apply;                  /* declared/cmd_apply.c */
extern const struct rw_command rw_cmd_log_backup;             /* backup/cmd_backup.c */
extern const struct rw_command rw_cmd_cluster_backup;         /* backup/cmd_cluster_backup.c */
extern const struct rw_command rw_cmd_cluster_restore;        /* backup/cmd_cluster_restore.c */
extern const struct rw_command rw_cmd_cluster_mirror;         /* backup/cmd_cluster_mirror.c */
extern const struct rw_command rw_cmd_cluster_promote;        /* backup/cmd_cluster_promote.c */
extern const struct rw_command rw_cmd_backup_list;            /* backup/cmd_generations.c */
extern const struct rw_command rw_cmd_backup_verify;          /* backup/cmd_generations.c */
extern const struct rw_command rw_cmd_backup_prune;           /* backup/cmd_generations.c */
extern const struct rw_command rw_cmd_log_compare;            /* log/cmd_compare.c */
extern const struct rw_command rw_cmd_log_dump;               /* log/cmd_dump.c */
extern const struct rw_command rw_cmd_log_export;             /* log/cmd_export.c */
extern const struct rw_command rw_cmd_log_import;             /* log/cmd_import.c */
extern const struct rw_command rw_cmd_log_ship;               /* ship/cmd_ship.c */
extern const struct rw_command rw_cmd_log_reindex;            /* log/cmd_repair.c */
extern const struct rw_command rw_cmd_log_restore;            /* backup/cmd_restore.c */
extern const struct rw_command rw_cmd_log_repair;             /* log/cmd_repair.c */
extern const struct rw_command rw_cmd_log_truncate;           /* log/cmd_repair.c */
extern const struct rw_command rw_cmd_log_verify;             /* log/cmd_verify.c */
extern const struct rw_command rw_cmd_cold_check;             /* cold/cmd_check.c */
extern const struct rw_command rw_cmd_cold_restore;           /* cold/cmd_restore.c */
extern const struct rw_command rw_cmd_dlq_list;               /* dlq/cmd_dlq.c */
extern const struct rw_command rw_cmd_dlq_show;               /* dlq/cmd_dlq.c */
extern const struct rw_command rw_cmd_dlq_replay;             /* dlq/cmd_replay.c */
extern const struct rw_command rw_cmd_logger;                 /* logger/cmd_logger.c */
extern const struct rw_command rw_cmd_logger_check;           /* logger/cmd_check.c */
extern const struct rw_command rw_cmd_logger_rescue;          /* logger/cmd_rescue.c */
extern const struct rw_command rw_cmd_metrics_dashboard;      /* cmd_metrics.c */
extern const struct rw_command rw_cmd_metrics_alerts;         /* cmd_metrics.c */
extern const struct rw_command rw_cmd_metrics_scrape;         /* cmd_metrics_scrape.c */
extern const struct rw_command rw_cmd_completion;             /* help/cmd_completion.c */
extern const struct rw_command rw_cmd_help;                   /* help/cmd_help.c */
extern const struct rw_command rw_cmd_version;                /* cmd_version.c */
extern const struct rw_command rw_cmd_complete_hidden;        /* help/cmd_completion.c */
extern const struct rw_command rw_cmd_config_hidden;          /* help/cmd_help.c */
extern const struct rw_command rw_cmd_man_hidden;             /* help/cmd_help.c */

/* cluster/cmd_maintenance.c */
extern const struct rw_command rw_cmd_cluster_maintenance_on, rw_cmd_cluster_maintenance_off,
    rw_cmd_cluster_maintenance_status;
