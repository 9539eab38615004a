find_program('protoc', 'protoc-gen-c')
protobuf_c = dependency('libprotobuf-c')
proto_root = meson.project_source_root() / 'proto'
proto_names = []
proto_files = files('health.proto')
proto_c = ['descriptors.c', 'health.pb-c.c', 'health.pb-c.h']
foreach name : ['common', 'broker', 'admin', 'search']
  proto_names += 'rollway/v1' / name + '.proto'
  proto_files += files(proto_root / proto_names[-1])
  proto_c += [name + '.pb-c.c', name + '.pb-c.h']
  install_data(proto_files[-1], install_dir: get_option('datadir') / 'rollway/proto/rollway/v1')
endforeach
proto_generated = custom_target('proto', output: proto_c, depend_files: proto_files,
  command: [python, files('../../../tools/gen_proto.py'), '@OUTDIR@',
            proto_root + ':' + meson.current_source_dir(), proto_names, 'health.proto'])
proto_headers = []
foreach i : [2, 4, 6, 8, 10]
  proto_headers += proto_generated[i]
endforeach
# Not our code: no warnings.
proto_lib = static_library('rw_proto', proto_generated, c_args: '-w', dependencies: protobuf_c)
proto = declare_dependency(link_with: proto_lib, sources: proto_headers,
  include_directories: include_directories('.'), dependencies: protobuf_c)

rpc_sources = files(
  'pb.c',
  'call.c',
  'messages.c',
  'status.c',
  'methods.c',
  'rights.c',
  'to_brokers.c',
  'spans.c',
  'records.c',
  'pieces.c',
  'repeats.c',
  'encoding.c',
  'produce.c',
  'reader.c',
  'consume.c',
  'decoding.c',
  'letters.c',
  'member.c',
  'commits.c',
  'pace.c',
  'consume_group.c',
  'receive.c',
  'search.c',
  'otlp.c',
  'cluster.c',
  'cluster_health.c',
  'topics.c',
  'trash.c',
  'topic_changes.c',
  'group_survey.c',
  'groups.c',
  'group_changes.c',
  'settings.c',
  'traffic.c',
  'clients.c',
  'transactions.c',
  'users.c',
  'acls.c',
  'quotas.c',
  'limits.c',
  'access.c',
  'node.c',
  'maintenance.c',
  'leaders.c',
  'history.c',
  'cold.c',
  'health.c',
  'reflection.c',
  'relay.c',
  '../grpc/json.c',
  '../grpc/json_route.c',
  '../grpc/framing.c',
  '../grpc/http1_route.c',
  '../grpc/export.c',
  '../grpc/relay.c',
  '../grpc/session.c',
  '../grpc/socket.c')
