# part: sources are listed here, in reading order.
# Pure: no system calls, no clock, no threads.
part_lib = static_library('rw_part', 'part.c', 'isr.c', 'pace.c', 'files.c', 'follower.c', 'removal.c', 'ailing.c', 'copy_budget.c', 'window.c', 'sync_policy.c', 'sync_schedule.c', include_directories: inc, pic: true)
part = declare_dependency(link_with: part_lib, include_directories: inc, dependencies: [base])
