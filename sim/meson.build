# sim: the deterministic second implementation of env/. Sources in reading order.
sim_lib = static_library('rw_sim',
  'rand.c', 'clock.c', 'disk.c', 'disk_state.c', 'env.c',
  include_directories: [inc, include_directories('..')], dependencies: [base])
sim = declare_dependency(link_with: sim_lib,
  include_directories: [inc, include_directories('..')], dependencies: [base])

# The simulator: whole clusters of the real broker. world/heap.h says why malloc is wrapped.
simulator_lib = static_library('rw_simulator',
  'world/heap.c', 'world/world.c', 'world/loop.c', 'world/volume.c', 'world/jobs.c', 'world/net.c',
  'plan.c',
  'cluster/settings.c', 'cluster/node.c', 'cluster/faults.c', 'cluster/ambush.c',
  'checks/history.c', 'checks/metadata.c', 'checks/replicas.c', 'checks/settled.c',
  'clients/client.c', 'clients/routes.c', 'clients/work.c', 'clients/producer.c', 'clients/consumer.c',
  'clients/offsets.c', 'clients/member.c', 'clients/transactions.c', 'clients/copy.c', 'clients/admin.c',
  'run.c',
  dependencies: [sim, broker])
simulate_exe = executable('simulate', 'main.c', link_with: simulator_lib, dependencies: [sim, broker],
  link_args: ['-Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=free'])
