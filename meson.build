project('rollway', 'c',
  version: '0.7.0', license: 'Apache-2.0', meson_version: '>=1.0',
  default_options: ['c_std=gnu17', 'warning_level=2', 'buildtype=debugoptimized', 'b_ndebug=false'])
# What only other parts need is not asked for. A subproject has no program.
parts = get_option('parts')
whole = parts == 'all' and not meson.is_subproject()
# Shared and static libraries, unless only static ones are asked for; a subproject does as the project around it.
both = not meson.is_subproject() and get_option('default_library') != 'static'

cc = meson.get_compiler('c')
add_project_arguments(cc.get_supported_arguments(
  '-Wshadow', '-Wconversion', '-Wvla', '-Wundef', '-Wstrict-prototypes', '-Wmissing-prototypes', '-Wformat=2', '-Wswitch-enum', '-Wcast-qual'),
  '-D_GNU_SOURCE', language: 'c')
if get_option('werror_all') and whole
  add_project_arguments('-Werror', language: 'c')
endif
# In script/build, backtraces keep their lines. Describing optimised variables too costs an eighth of the time: -Dc_args=-g2 does it.
if get_option('tests') and get_option('debug') and get_option('optimization') == '2'
  add_project_arguments('-g1', language: 'c')
endif

inc = include_directories('src', 'include')
public_inc = include_directories('include')
python = find_program('python3')

dep_threads = dependency('threads')
dep_zstd = dependency('libzstd')
dep_lz4 = dependency('liblz4')
# Debian 13's liblz4.a does not bring its own hash function.
for_static_lz4 = cc.has_function('LZ4F_compressFrame', args: ['-Wl,-Bstatic,-llz4,-Bdynamic']) ? [] : ['-lxxhash']
dep_zlib = dependency('zlib')
dep_deflate = dependency('libdeflate')
dep_snappy = dependency('snappy')
# For the libraries' pkg-config files. Only for --static, and as no packages: pkg-config would want those for a shared library too.
static_codecs = ['-lz', '-ldeflate', '-llz4', for_static_lz4, '-lzstd', '-lsnappy', '-lstdc++']

# Folders in the order in which one may include another; script/lint checks the includes themselves.
foreach folder : ['base', 'env', 'sasl', 's3', 'tls', 'wire', 'batch', 'log', 'os', 'lib', 'admin', 'client', 'logger']
  if folder not in {'log': ['client', 'logger'], 'logger': ['lib']}.get(parts, [])
    subdir('src' / folder)
  endif
endforeach
if not meson.is_subproject()
  install_data('LICENSE', install_dir: get_option('datadir') / 'doc/rollway')
  subdir('cmake')
endif
if not whole
  subdir_done()
endif

# Loaded when first needed (src/cli/protobuf_loader.c); without it the program refuses Protobuf's schemas. Debian's static libprotobuf
# cannot be part of a module. It has no sanitizers, because libprotobuf has none and the C++ compiler may be of another make.
# It stands before the folders because it takes longest to compile: begun last, it would leave the other cores idle.
protobuf_module = []
if add_languages('cpp', required: false, native: false)
  dep_protobuf = dependency('protobuf', version: ['>=3.19', '<4'], required: false)
  if dep_protobuf.found() and meson.get_compiler('cpp').has_header('google/protobuf/compiler/parser.h', dependencies: dep_protobuf)
    protobuf_module = [shared_module('rollway-protobuf', 'src/serde/protobuf_module.cc', name_prefix: '', include_directories: inc,
      dependencies: dep_protobuf, gnu_symbol_visibility: 'inlineshidden',
      override_options: ['cpp_std=gnu++17', 'b_sanitize=none'], install: true, install_dir: 'lib/rollway')]
  endif
endif
if protobuf_module.length() == 0
  warning('Protobuf schemas will be refused: they need a C++ compiler and libprotobuf 3 (g++, libprotobuf-dev, libprotoc-dev)')
endif

dep_pcre2 = dependency('libpcre2-8')
dep_cmocka = dependency('cmocka', required: false)
subdir('deploy')
subdir('console')
foreach folder : ['line', 'cold', 'auth', 'part', 'quorum', 'meta', 'health', 'machine', 'group', 'txn', 'share', 'serde', 'registry', 'search', 'pipe', 'logql', 'alert', 'mask', 'ingest', 'collect', 'config', 'metalog', 'backup', 'broker', 'cli']
  subdir('src' / folder)
endforeach
# These come first, so the linker has no use for their shared forms. debian/copy-licenses names them too.
linked_in = []
if get_option('standalone')
  foreach name : ['deflate', 'hiredis', 'lz4', 'md', 'nghttp2', 'pcre2-8', 'protobuf-c', 'snappy', 'stdc++', 'utf8proc', 'yaml', 'z', 'zstd']
    linked_in += cc.find_library(name, static: true)
  endforeach
  linked_in += [dependency('libuv-static'), declare_dependency(link_args: [for_static_lz4, '-static-libgcc'])]
  linked_in += declare_dependency(sources: files('src/search/hiredis.c'), compile_args: '-DRW_HIREDIS_LINKED')
endif
# Declared here and not in src/cli, so that it lies at the top of the build directory.
# UBSan's tables need a million relocations, a third of the cost of each of the tests' many starts.
fixed_address = get_option('b_sanitize').contains('undefined') ? ['-no-pie'] : []
rollway_exe = executable('rollway', cli_main, dependencies: [linked_in, cli], include_directories: inc, link_args: fixed_address,
  link_depends: protobuf_module, install: true)
subdir('man')
subdir('deploy/system')

# Nothing below is installed.
if not (get_option('tests') or get_option('fuzz') or get_option('bench'))
  subdir_done()
endif
subdir('sim')
if dep_cmocka.found() and get_option('tests')
  subdir('test')
elif get_option('bench')
  subdir('test/zones') # bench/zones.py runs on this rig
endif
subdir('fuzz')
subdir('bench')
subdir('examples')
