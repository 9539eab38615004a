# broker: sources are listed here, in reading order.
broker_config_lib = static_library('rw_broker_config',
  'config/config.c',
  'config/table.c',
  'config/value.c',
  'config/warnings.c',
  'config/source.c',
  'config/listeners.c',
  'config/cluster.c',
  'config/dynamic.c',
  'config/protection.c',
  'config/unlisted_keys.c',
  'config/group.c',
  'config/topic.c',
  include_directories: inc, pic: true)
broker_config = declare_dependency(link_with: broker_config_lib, include_directories: inc,
  dependencies: [base, log, share])

# llhttp: Debian ships its C sources (package node-llhttp), not a library. Not our code: no warnings.
llhttp_dir = get_option('llhttp_dir')
llhttp_lib = static_library('llhttp',
  llhttp_dir / 'llhttp' / 'llhttp.c', llhttp_dir / 'llhttp' / 'api.c', llhttp_dir / 'llhttp' / 'http.c',
  c_args: ['-w', '-isystem', llhttp_dir / 'include', '-isystem', llhttp_dir / 'include' / 'llhttp'])
llhttp = declare_dependency(link_with: llhttp_lib,
  compile_args: ['-isystem', llhttp_dir / 'include'])

# The runtime: everything but the content (partitions, metadata, handlers), which comes as a struct
# rw_service, so that tests link this library with a content of their own.
broker_runtime_lib = static_library('rw_broker_runtime',
  'server.c',
  'connection/listener.c',
  'shard.c',
  'mailbox.c',
  'connection/conn.c',
  'connection/input.c',
  'connection/party.c',
  'connection/pipeline.c',
  'connection/request.c',
  'connection/refusals.c',
  'connection/output.c',
  'connection/memory.c',
  'partition/flusher.c',
  'metrics/metrics.c',
  'metrics/errors.c',
  'metrics/render.c',
  'metrics/partitions.c',
  'metrics/groups.c',
  'metrics/kafka.c',
  'metrics/open_files.c',
  'http/http.c',
  'http/parse.c',
  'http/negotiate.c',
  'http/routes.c',
  'http/access.c',
  'http/params.c',
  'http/answer.c',
  'http/websocket.c',
  'http/monitoring.c',
  'http/scrape.c',
  include_directories: inc, dependencies: [base, wire, batch, log, llhttp, dependency('libmd')])
broker_runtime = declare_dependency(link_with: broker_runtime_lib, include_directories: inc,
  dependencies: [base, wire, batch, log, llhttp])

# The content: partitions, metadata, one file per Kafka API. It comes as `rw_service` (service.h).
broker_lib = static_library('rw_broker',
  'service.c',
  'advertised_address.c',

  # peer
  'peer/peer.c',

  # partition
  'partition/summaries.c',
  'partition/partitions.c',
  'partition/partition.c',
  'partition/journal.c',
  'partition/journal_file.c',
  'partition/files.c',
  'partition/open.c',
  'partition/cut.c',
  'partition/idle.c',
  'partition/tidy.c',
  'partition/appends.c',
  'partition/precheck.c',
  'partition/recompress.c',
  'partition/retention.c',
  'partition/cleaner.c',
  'partition/cleaner_task.c',
  'partition/disk_pressure.c',
  'partition/checkpoint.c',
  'partition/fan_out.c',
  'partition/store.c',

  # metadata
  'metadata/view.c',

  # quorum
  'quorum/metalog.c',
  'quorum/serve.c',
  'quorum/state_file.c',
  'quorum/kafka_takeover.c',
  'quorum/stored_topics.c',

  # controller
  'controller/controller.c',
  'controller/members.c',
  'controller/polls.c',
  'controller/policy.c',
  'controller/upkeep.c',
  'controller/open.c',

  # link
  'link/ask.c',
  'link/creation.c',
  'link/features.c',
  'link/follow.c',
  'link/member.c',
  'link/own_keys.c',
  'link/publish.c',
  'link/registration.c',
  'link/uplink.c',

  # replica
  'replica/survey.c',
  'replica/replicas.c',
  'replica/fetcher.c',
  'replica/copy.c',
  'replica/proposals.c',
  'replica/directories.c',
  'replica/errand.c',
  'replica/scrubber.c',
  'replica/repair.c',

  # route
  'route/route.c',
  'route/visit.c',
  'route/append.c',
  'route/markers.c',
  'route/producer_ids.c',

  # coordinator
  'coordinator/cell.c',
  'coordinator/cells.c',
  'coordinator/groups.c',
  'coordinator/transactions.c',
  'coordinator/txn_add.c',
  'coordinator/txn_verify.c',
  'coordinator/txn_markers.c',

  # share
  'share/runner.c',
  'share/exchange.c',
  'share/remote_task.c',
  'share/scan.c',
  'share/dead_letters.c',
  'share/reader.c',

  # search
  'search/engine.c',
  'search/topics.c',
  'search/indexer.c',
  'search/search.c',
  'search/errands.c',
  'search/spread.c',
  'search/leaders.c',
  'search/share.c',

  # gauges
  'gauges/replicas.c',
  'gauges/lag.c',

  # api
  'api/ask.c',
  'api/groups.c',
  'api/share_groups.c',
  'api/share_fetch.c',
  'api/share_lag.c',
  'api/share_peers.c',
  'api/table.c',
  'api/api.c',
  'api/find_topic.c',
  'api/topic_creation.c',
  'api/api_versions.c',
  'api/metadata.c',
  'api/produce.c',
  'api/record_errors.c',
  'api/fetch.c',
  'api/fetch_answer.c',
  'api/fetch_list.c',
  'api/fetch_read.c',
  'api/fetch_session.c',
  'api/fetch_watch.c',
  'api/list_offsets.c',
  'api/offset_for_leader_epoch.c',
  'api/topics.c',
  'api/addresses.c',
  'api/alter_configs.c',
  'api/delete_records.c',
  'api/init_producer_id.c',
  'api/add_to_txn.c',
  'api/txn_offset_commit.c',
  'api/end_txn.c',
  'api/write_txn_markers.c',
  'api/describe_transactions.c',
  'api/describe_producers.c',
  'api/describe_configs.c',
  'api/describe_cluster.c',
  'api/describe_topic_partitions.c',
  'api/controller_listener.c',
  'api/list_config_resources.c',
  'api/logger_levels.c',
  'api/alter_replica_log_dirs.c',
  'api/forward.c',
  'api/no_security.c',
  'api/describe_log_dirs.c',
  'api/find_coordinator.c',
  'api/sasl.c',
  'api/absent.c',
  'api/internal_topics.c',
  'api/search_share.c',

  # ingest
  'ingest/options.c',
  'ingest/routes.c',
  'ingest/elasticsearch.c',
  'ingest/syslog.c',
  'ingest/write.c',

  # query
  'query/params.c',
  'query/rows.c',
  'query/output.c',
  'query/native.c',
  'query/loki.c',
  'query/loki_query.c',
  'query/loki_streams.c',
  'query/loki_labels.c',
  'query/loki_patterns.c',
  'query/console.c',

  console_c,
  include_directories: inc, dependencies: [base, wire, batch, part, meta, machine, group, txn, share, search, log])
broker = declare_dependency(link_with: broker_lib, include_directories: inc,
  dependencies: [base, wire, batch, part, meta, machine, group, txn, share, search, log, logql, ingest, broker_config, broker_runtime])
