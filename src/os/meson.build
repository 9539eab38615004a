# os: the only folder with system calls. os_files: files, clocks, random, mutexes, diagnostics; no libuv.
os_files_lib = static_library('rw_os_files',
  'env.c', 'error.c', 'descriptor.c', 'vfs_posix.c', 'background.c', 'shared.c', 'ticks.c', 'task.c', 'confined.c', 'places.c', 'word.c', 'zone.c', 'loaded.c', 'folder.c', 'attribute.c', 'append_file.c', 'owner.c', 'console.c', 'socket_out.c', 'clock.c', 'rand.c', 'sync_pthread.c', 'diag_stderr.c',
  'dir_watch.c', 'local_socket.c', 'mapping.c',
  include_directories: inc, dependencies: [base, dep_threads], pic: true)
os_files = declare_dependency(link_with: os_files_lib, include_directories: inc,
  dependencies: [base, dep_threads])

# os_dial: connections and HTTP requests to servers, for clients; no libuv. libcurl is loaded when it is needed: only its headers are used here.
if parts != 'log'
  dep_curl_headers = dependency('libcurl', version: '>=7.68').partial_dependency(compile_args: true)
  os_dial_lib = static_library('rw_os_dial', 'dial.c', 'curl.c', 'web.c',
    include_directories: inc, dependencies: [base, os_files, dep_curl_headers, dep_threads], pic: true)
  os_dial = declare_dependency(link_with: os_dial_lib, include_directories: inc,
    dependencies: [base, os_files, dep_threads])
endif

# os_loop: event loop, sockets, worker threads, signals; on libuv. The libraries do without.
if whole
  dep_uv = dependency('libuv')
  os_loop_lib = static_library('rw_os_loop',
    'loop_uv.c', 'thread.c', 'jobs.c', 'net.c', 'listen.c', 'lookup.c', 'signals.c', 'machine.c', 'cgroup.c', 'heap.c', 'notify.c',
    include_directories: inc, dependencies: [base, os_files, dep_uv, dep_threads])
  os_loop = declare_dependency(link_with: os_loop_lib, include_directories: inc,
    dependencies: [base, os_files, dep_uv, dep_threads])

  # os_store: the bucket.
  os_store_lib = static_library('rw_os_store', 'store_keys.c', 'store_attempt.c', 'store.c',
    include_directories: inc, dependencies: [s3, os_dial, dep_curl_headers])
  os_store = declare_dependency(link_with: os_store_lib, dependencies: [s3, os_dial])
endif
