# quorum: sources are listed here, in reading order.
# Pure: no system calls, no clock, no threads.
quorum_lib = static_library('rw_quorum', 'voters.c', 'outline.c', 'raft.c', 'elect.c', 'found.c', 'lead.c', 'follow.c', 'catch_up.c', 'change.c',
  dependencies: [base, wire], include_directories: inc, pic: true)
quorum = declare_dependency(link_with: quorum_lib, include_directories: inc, dependencies: [base, wire])
