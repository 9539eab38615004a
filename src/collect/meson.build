# collect: sources are listed here, in reading order.
collect_lib = static_library('rw_collect', 'names.c', 'parts.c', 'labels.c', 'machines.c', 'mark.c', 'kinship.c', 'form.c', 'lines.c', 'entries.c', 'positions.c',
  'jobs.c', 'claims.c', 'zone.c',
  include_directories: inc, dependencies: [ingest])
collect = declare_dependency(link_with: collect_lib, include_directories: inc, dependencies: [ingest])

# A library of its own, because the one above is checked to be pure.
collector_deps = [collect, client, logger, search, os_files]
collector = declare_dependency(dependencies: collector_deps, link_with: static_library('rw_collector',
  'engine/child.c', 'engine/links.c', 'engine/journal_folder.c', 'engine/census.c', 'engine/content.c', 'engine/trails.c',
  'engine/watch.c', 'engine/targets.c', 'engine/zone_check.c', 'engine/patterns.c', 'engine/listing.c', 'engine/scan.c',
  'engine/decide.c', 'engine/seek.c', 'engine/feed.c', 'engine/reading.c', 'engine/journal.c', 'engine/state.c', 'engine/commit.c',
  'engine/routes.c', 'engine/topic.c', 'engine/progress.c', 'engine/run.c', dependencies: collector_deps))
