# cli: sources are listed here, in reading order. A command is one cmd_*.c, its line in commands.h and
# its line in command_table.c. The program itself is declared in the top-level meson.build, so that it
# ends up as <build>/rollway.
cli_sources = files(
  'suggest.c', 'option_hints.c', 'parse.c', 'help/help.c', 'help/man.c', 'help/config_docs.c', 'help/complete.c', 'table.c',
  'times.c', 'offsets.c', 'printable.c', 'record/format_parse.c', 'record/format_render.c', 'record/format_unpack.c', 'record/format_read.c',
  'cli.c', 'omission.c', 'input_file.c', 'private_files.c', 'progress_bar.c', 'connect.c',
  'record/record_json.c', 'record/record_read.c', 'ranges.c', 'gone.c', 'renewal.c', 'admin/results.c', 'admin/describe_configs.c', 'admin/alter_configs.c',
  'record/partitioners.c', 'cmd_produce.c', 'cmd_consume.c', 'admin/cmd_topic.c', 'admin/cmd_topic_routes.c', 'admin/cmd_topic_describe.c', 'admin/cmd_topic_change.c',
  'admin/cmd_topic_give_up.c',
  'admin/cmd_cluster.c',
  'move/survey.c', 'move/sizes.c', 'move/show.c', 'move/limit.c', 'move/moves.c',
  'move/maintenance.c', 'move/progress.c', 'cluster/cmd_maintenance.c', 'cluster/cmd_moves.c',
  'cluster/archive.c', 'cluster/report.c', 'cluster/report_nodes.c', 'cluster/cmd_report.c',
  'cluster/cmd_rebalance.c', 'cluster/cmd_grow.c', 'cluster/cmd_adopt.c',
  'cluster/nodes.c', 'cluster/cmd_start.c', 'cluster/health.c', 'admin/replica_states.c',
  'cluster/examination.c', 'cluster/health_nodes.c', 'cluster/health_partitions.c', 'cluster/cmd_health.c', 'cluster/cmd_elect.c',
  'cluster/may_stop.c', 'cluster/cmd_may_stop.c',
  'cluster/cmd_quorum.c',
  'cluster/views.c',
  'backup/cmd_recover.c', 'backup/pins.c',
  'pipe/checkpoint.c', 'pipe/output.c', 'pipe/refused.c', 'pipe/line.c', 'pipe/import.c', 'pipe/group.c', 'pipe/source.c', 'pipe/cmd_pipe.c',
  'metrics_server.c', 'collect/cmd_collect.c',
  'group/member.c', 'group/cmd_describe.c', 'group/cmd_change.c',
  'group/queues.c', 'admin/cmd_group_config.c',
  'admin/trash.c', 'admin/txn_survey.c', 'admin/cmd_txn.c',
  'access/acls.c', 'access/cmd_acl.c', 'access/cmd_acl_check.c', 'access/cmd_user.c', 'access/quotas.c', 'access/cmd_quota.c',
  'access/limits.c', 'access/cmd_limit.c', 'access/cmd_client.c',
  'declared/items.c', 'declared/reader.c', 'declared/read.c', 'declared/read_access.c', 'declared/fetch.c', 'declared/write.c', 'declared/plan.c',
  'declared/steps.c', 'declared/cmd_export.c', 'declared/cmd_apply.c',
  'secure/settings.c', 'secure/directory.c', 'secure/options.c', 'secure/extend.c', 'secure/cmd_secure.c', 'cluster/open_listeners.c',
  'cold/bucket.c', 'cold/cmd_check.c',
  'cold/cmd_restore.c', 'cold/restoring.c',
  'cold/mark_copy.c',
  'server_run.c', 'data_dir.c', 'data_owner.c', 'check_stores.c', 'cmd_server.c', 'cmd_dev.c',
  'cmd_version.c', 'help/cmd_help.c', 'help/cmd_completion.c', 'help/subjects.c', 'help/metric_docs.c',
  'log/objects.c', 'log/export_objects.c',
  'log/common.c', 'log/cmd_dump.c', 'log/cmd_verify.c', 'log/cmd_repair.c', 'log/cmd_import.c',
  'log/uncommitted.c', 'log/cmd_export.c', 'log/home.c', 'log/checkpoints.c', 'log/absent.c', 'log/journal_check.c', 'backup/in_bucket.c', 'backup/cmd_backup.c',
  'backup/plan.c', 'backup/missing.c', 'backup/set_aside.c', 'backup/cmd_restore.c', 'backup/restore_readers.c', 'backup/dir_moment.c',
  'log/replica.c', 'log/difference.c', 'log/cmd_compare.c',
  'ship/progress.c', 'ship/progress_file.c', 'ship/source.c', 'ship/reader.c', 'ship/round.c', 'ship/destination.c', 'ship/read_back.c',
  'ship/delivery.c', 'ship/cmd_ship.c',
  'backup/place.c', 'backup/choice.c', 'backup/left_out.c', 'backup/verify.c', 'backup/prune.c', 'backup/cmd_generations.c',
  'backup/users.c', 'backup/cmd_cluster_backup.c', 'backup/restore_metadata.c',
  'backup/threads.c',
  'backup/cmd_cluster_restore.c',
  'backup/mirroring.c', 'backup/cmd_cluster_mirror.c', 'backup/cmd_cluster_promote.c',
  'logger/syslog_line.c', 'logger/output.c', 'logger/cmd_logger.c', 'logger/cmd_check.c', 'logger/cmd_rescue.c',
  'dlq/dead_letter.c', 'dlq/replayed.c', 'dlq/sources.c', 'dlq/cmd_dlq.c', 'dlq/cmd_replay.c',
  'search/request.c', 'search/print.c', 'search/cmd_search.c',
  'schema/decoder.c', 'schema/encoder.c', 'schema/subjects.c', 'schema/cmd_subjects.c', 'schema/cmd_register.c', 'schema/cmd_settings.c',
  'schema/registry.c', 'schema/cmd_take_over.c',
  'schema/other_registry.c', 'schema/cmd_import.c',
  'alert/files.c', 'alert/ruler.c', 'alert/selectors.c', 'alert/cmd_rules.c', 'alert/cmd_alerts.c',
  'search/http_address.c',
  'cmd_metrics.c', 'cmd_metrics_scrape.c', 'command_table.c')

cli_texts = custom_target('texts of rollway metrics', input: monitoring_files, output: 'metrics_files.c',
  depend_files: files('../../tools/embed.py'),
  command: [python, files('../../tools/embed.py'), '@OUTPUT@', '@INPUT@'])

# A library of its own, so that the tests of serde/ can load its module without the commands.
protobuf_loader = declare_dependency(dependencies: [serde, dep_threads],
  link_with: static_library('rw_protobuf_loader', 'protobuf_loader.c', dependencies: [serde, dep_threads]))

# What the commands are linked with; each command's author adds what it needs.
cli_deps = [backup, base, wire, batch, log, client, pipe, mask, ingest, collector, search, broker, os_loop, os_store, protobuf_loader, serde, os_dial, os_files, rollway_lib, logger, dep_pcre2]

cli_lib = static_library('rw_cli', cli_sources, cli_texts, include_directories: inc, dependencies: cli_deps)
cli = declare_dependency(link_with: cli_lib, dependencies: cli_deps, include_directories: inc)
cli_main = files('main.c')
