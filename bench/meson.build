bench_frame = static_library('bench_frame', 'rounds.c', 'logdir.c', include_directories: inc, dependencies: base)
# The broker's limits: a load generator and the least a server can do (driven by bench/broker.py).
foreach name : ['net_load', 'net_limit']
  executable('bench_' + name, name + '.c', link_with: bench_frame, dependencies: [base, dependency('threads')], build_by_default: true)
endforeach
executable('bench_tls_limit', 'tls_limit.c', dependencies: dependency('openssl'))
executable('bench_disk_limit', 'disk_limit.c', link_with: bench_frame, dependencies: dependency('threads'))
executable('bench_capped_device', 'capped_device.c', link_with: bench_frame)
# Load by the client library that most programs use.
dep_rdkafka = dependency('rdkafka', required: false)
if dep_rdkafka.found()
  executable('bench_rdkafka_load', 'rdkafka_load.c', link_with: bench_frame, dependencies: dep_rdkafka)
  executable('bench_paced_load', 'paced_load.c', link_with: bench_frame, dependencies: [dep_rdkafka, dependency('threads')])
endif
# The same for one of the peers that peers.py looks at.
dep_nats = dependency('libnats', required: false)
if dep_nats.found()
  executable('bench_nats_load', 'nats_load.c', link_with: bench_frame, dependencies: dep_nats)
endif
executable('bench_consume_load', 'consume_load.c', link_with: bench_frame, include_directories: inc, dependencies: [client, os_dial, os_files])
executable('bench_schema_verdicts', 'schema_verdicts.c', dependencies: serde)
executable('bench_cold_rows', 'cold_rows.c', dependencies: cold)
executable('bench_rpc_load', 'rpc_load.c', link_with: bench_frame, include_directories: inc, dependencies: [broker, proto, dependency('libnghttp2')])
# The C benchmarks: each case next to its limit, in alternating rounds (rounds.h).
foreach b : [['validate', [batch]], ['append', [rollway_lib]],
             ['durable', [rollway_lib]], ['reuse', []], ['lookup', [rollway_lib]], ['format', [logger]]]
  executable('bench_' + b[0], 'bench_' + b[0] + '.c', include_directories: inc,
             link_with: bench_frame, dependencies: [b[1], base])
endforeach
dep_isal = dependency('libisal', required: false)
if dep_isal.found()
  executable('bench_crc', 'bench_crc.c', include_directories: inc, link_with: bench_frame, dependencies: [dep_isal, base])
endif
# Peers of the library; who is not there is left out, in words.
stores_deps = [rollway_lib, base]
stores_args = []
foreach name, macro : {'lmdb': 'HAVE_LMDB', 'rocksdb': 'HAVE_ROCKSDB', 'sqlite3': 'HAVE_SQLITE'}
  dep = dependency(name, required: false)
  if dep.found()
    stores_deps += dep
    stores_args += '-D' + macro
  endif
endforeach
executable('bench_stores', 'bench_stores.c', include_directories: inc, c_args: stores_args,
           link_with: bench_frame, dependencies: stores_deps)
executable('bench_writers', 'bench_writers.c', include_directories: inc, c_args: stores_args,
           link_with: bench_frame, dependencies: stores_deps)
subdir('choices')
subdir('groups')
subdir('loggers')
