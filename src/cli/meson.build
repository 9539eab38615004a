# cli: sources are listed here, in reading order. A command is one cmd_*.c, its line in commands.h and
# its line in command_table.c. The program itself is declared in the top-level meson.build, so that it
# ends up as <build>/rollway.
cli_sources = files(
  'suggest.c', 'option_hints.c', 'parse.c', 'help/help.c', 'help/man.c', 'help/config_docs.c', 'help/complete.c', 'table.c',
  'time_parse.c', 'offsets.c', 'printable.c', 'record/format_parse.c', 'record/format_render.c', 'record/format_unpack.c', 'record/format_read.c',
  'cli.c', 'progress_bar.c', 'connect.c',
  'record/record_json.c', 'record/record_read.c', 'ranges.c', 'admin/results.c', 'admin/describe_configs.c', 'admin/alter_configs.c',
  'cmd_produce.c', 'cmd_consume.c', 'admin/cmd_topic.c', 'admin/cmd_topic_describe.c', 'admin/cmd_topic_change.c',
  'admin/cmd_topic_give_up.c',
  'admin/cmd_cluster.c',
  'move/settings.c', 'move/survey.c', 'move/sizes.c', 'move/show.c', 'move/limit.c', 'move/moves.c',
  'move/maintenance.c', 'move/progress.c', 'cluster/cmd_maintenance.c', 'cluster/cmd_moves.c',
  'cluster/archive.c', 'cluster/report.c', 'cluster/report_nodes.c', 'cluster/cmd_report.c',
  'cluster/cmd_rebalance.c', 'cluster/cmd_grow.c', 'cluster/cmd_adopt.c',
  'cluster/nodes.c', 'cluster/cmd_start.c', 'cluster/health.c', 'admin/replica_states.c',
  'cluster/examination.c', 'cluster/health_nodes.c', 'cluster/health_partitions.c', 'cluster/cmd_health.c', 'cluster/cmd_elect.c',
  'cluster/may_stop.c', 'cluster/cmd_may_stop.c',
  'cluster/cmd_quorum.c',
  'cluster/voters.c',
  'cluster/views.c',
  'backup/cmd_recover.c',
  'pipe/checkpoint.c', 'pipe/output.c', 'pipe/refused.c', 'pipe/line.c', 'pipe/import.c', 'pipe/group.c', 'pipe/source.c', 'pipe/cmd_pipe.c',
  'collect/child.c', 'collect/content.c', 'collect/trails.c', 'collect/watch.c', 'collect/patterns.c', 'collect/listing.c', 'collect/recognize.c',
  'collect/seek.c', 'collect/feed.c', 'collect/reading.c', 'collect/journal.c', 'collect/state.c', 'collect/commit.c', 'collect/topic.c',
  'collect/report.c', 'collect/server.c', 'collect/run.c', 'collect/cmd_collect.c',
  'group/member.c', 'group/cmd_describe.c', 'group/cmd_change.c',
  'group/queues.c', 'admin/cmd_group_config.c',
  'admin/txn_survey.c', 'admin/cmd_txn.c',
  'access/acls.c', 'access/cmd_acl.c', 'access/cmd_acl_check.c', 'access/cmd_user.c', 'access/cmd_quota.c',
  'secure/settings.c', 'secure/cmd_secure.c', 'cluster/open_listeners.c',
  'cold/bucket.c', 'cold/cmd_check.c',
  'cold/cmd_restore.c', 'cold/restore_clients.c', 'cold/restore_state.c', 'cold/restore_topics.c',
  'cold/restore_settings.c', 'cold/take_over.c', 'cold/mark_copy.c',
  'server_run.c', 'data_dir.c', 'data_owner.c', 'check_stores.c', 'cmd_server.c', 'cmd_dev.c',
  'cmd_version.c', 'help/cmd_help.c', 'help/cmd_completion.c',
  'log/objects.c', 'log/export_objects.c',
  'log/common.c', 'log/cmd_dump.c', 'log/cmd_verify.c', 'log/cmd_repair.c', 'log/cmd_import.c',
  'log/uncommitted.c', 'log/cmd_export.c', 'log/home.c', 'log/checkpoints.c', 'log/absent.c', 'log/journal_check.c', 'backup/manifest.c', 'backup/in_bucket.c', 'backup/files.c', 'backup/cmd_backup.c',
  'backup/plan.c', 'backup/missing.c', 'backup/set_aside.c', 'backup/origin.c', 'backup/cmd_restore.c', 'backup/restore_readers.c', 'backup/moment.c',
  'log/replica.c', 'log/difference.c', 'log/cmd_compare.c', 'backup/cluster.c', 'backup/rights.c',
  'backup/place.c', 'backup/generations.c', 'backup/piece_reader.c', 'backup/verify.c', 'backup/keep.c', 'backup/prune.c', 'backup/cmd_generations.c',
  'backup/users.c', 'backup/cluster_settings.c', 'backup/loss.c', 'backup/pieces.c', 'backup/cmd_cluster_backup.c', 'backup/restore_metadata.c',
  'backup/record_reader.c', 'backup/restore_contents.c', 'backup/restore_plan.c', 'backup/restore_bucket.c', 'backup/restore_access.c', 'backup/restore_settings.c',
  'backup/restore_masks.c', 'backup/restore_records.c', 'backup/restore_positions.c', 'backup/cmd_cluster_restore.c',
  'logger/syslog_line.c', 'logger/output.c', 'logger/cmd_logger.c', 'logger/cmd_check.c', 'logger/cmd_rescue.c',
  'dlq/dead_letter.c', 'dlq/replayed.c', 'dlq/sources.c', 'dlq/cmd_dlq.c', 'dlq/cmd_replay.c',
  'search/request.c', 'search/print.c', 'search/cmd_search.c',
  'schema/decoder.c', 'schema/encoder.c', 'schema/subjects.c', 'schema/cmd_subjects.c', 'schema/cmd_register.c', 'schema/cmd_settings.c',
  'schema/registry.c', 'schema/cmd_take_over.c',
  'schema/choice.c', 'schema/merge.c', 'schema/other_registry.c', 'schema/cmd_import.c',
  'backup/schemas.c', 'backup/restore_schemas.c', 'cold/restore_schemas.c',
  'alert/files.c', 'alert/ruler.c', 'alert/cmd_rules.c', 'alert/cmd_alerts.c', 'backup/restore_rules.c',
  'cmd_metrics.c', 'command_table.c')

cli_texts = custom_target('texts of rollway metrics', input: monitoring_files, output: 'metrics_files.c',
  depend_files: files('../../tools/embed.py'),
  command: [python, files('../../tools/embed.py'), '@OUTPUT@', '@INPUT@'])

# What the commands are linked with; each command's author adds what it needs.
cli_deps = [base, wire, batch, log, client, pipe, mask, ingest, collect, search, broker, os_loop, os_store, os_protobuf, serde, os_dial, os_files, rollway_lib, logger, dep_pcre2]

cli_lib = static_library('rw_cli', cli_sources, cli_texts, include_directories: inc, dependencies: cli_deps)
cli = declare_dependency(link_with: cli_lib, dependencies: cli_deps, include_directories: inc)
cli_main = files('main.c')
