# sim: the deterministic second implementation of env/. Sources in reading order.
sim_lib = static_library('rw_sim',
  'rand.c', 'clock.c', 'disk.c', 'disk_state.c', 'disk_damage.c', 'env.c',
  include_directories: [inc, include_directories('..')], dependencies: [base])
sim = declare_dependency(link_with: sim_lib,
  include_directories: [inc, include_directories('..')], dependencies: [base])

# world/heap.h says why malloc is wrapped.
world_lib = static_library('rw_world',
  'world/heap.c', 'world/world.c', 'world/loop.c', 'world/volume.c', 'world/jobs.c', 'world/net.c', 'kinds.c', 'store.c',
  dependencies: sim)
world = declare_dependency(link_with: world_lib, dependencies: sim,
  link_args: ['-Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=free'])

# The simulator: whole clusters of the real broker.
simulator_lib = static_library('rw_simulator',
  'plan.c',
  'cluster/settings.c', 'cluster/node.c', 'cluster/faults.c', 'cluster/ambush.c',
  'cluster/outage.c', 'cluster/lies.c', 'cluster/damage.c', 'cluster/decay.c', 'cluster/metadata_rot.c', 'cluster/sickness.c', 'cluster/bucket.c', 'cluster/switching.c',
  'cluster/trimming.c',
  'checks/cold.c', 'checks/history.c', 'checks/loops.c', 'checks/metadata.c', 'checks/quorum.c', 'checks/replicas.c', 'checks/resume.c', 'checks/journal.c', 'checks/settled.c',
  'clients/client.c', 'clients/routes.c', 'clients/work.c', 'clients/producer.c', 'clients/consumer.c', 'clients/browser.c',
  'clients/offsets.c', 'clients/member.c', 'clients/transactions.c', 'clients/copy.c', 'clients/queue.c', 'clients/admin.c', 'clients/undelete.c', 'clients/voters.c', 'clients/schemas.c',
  'run.c',
  dependencies: [sim, broker])
# The codecs are linked in, so that their memory goes with a node that crashes too.
codecs = '-Wl,--whole-archive,-l:libzstd.a,-l:liblz4.a,-l:libdeflate.a,--no-whole-archive'
# What checks/ and cluster/switching.c step into.
watched = ['-Wl,--wrap=rw_partition_remove,--wrap=rw_decide_alter_partition,--wrap=rw_resume_store',
  '-Wl,--wrap=rw_log_roll,--wrap=rw_log_roll_at,--wrap=rw_log_roll_with_reserve,--wrap=rw_cleaner_task_start',
  '-Wl,--wrap=rw_journal_file_recycle,--wrap=rw_journal_file_delete,--wrap=rw_journal_note_append,--wrap=rw_sync_rounds_preferred',
  '-Wl,--wrap=rw_log_save_aborted_of,--wrap=rw_batch_index_restore_header,--wrap=rw_gather_write,--wrap=rw_partition_failed']
simulate_exe = executable('simulate', 'main.c', link_with: simulator_lib, dependencies: [world, broker],
  link_args: [watched, '-Wl,--wrap=rw_share_acquire', codecs])

# The machines of the quorum alone.
simulate_quorum_exe = executable('simulate-quorum', 'main.c',
  'quorum/batch.c', 'quorum/wire.c', 'quorum/node.c', 'quorum/checks.c', 'quorum/storm.c', 'quorum/figure8.c', 'quorum/deposed.c', 'quorum/rolled_back.c',
  'quorum/new_disks.c', 'quorum/run.c',
  dependencies: [world, quorum])

# One large cluster, measured.
simulate_scale_exe = executable('simulate-scale', 'scale/main.c', link_with: simulator_lib, dependencies: [world, broker],
  link_args: watched)

# Scripts for the default time-outs.
simulate_stalls_exe = executable('simulate-stalls', 'stalls/moves.c', 'stalls/rig.c', 'stalls/main.c', link_with: simulator_lib, dependencies: [world, broker],
  link_args: [watched, '-Wl,--wrap=rw_share_acquire', codecs])
