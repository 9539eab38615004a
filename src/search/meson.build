# search: sources are listed here, in reading order.
search_deps = [base, batch, cold, log, line, serde, dep_pcre2, dependency('libutf8proc'), cc.find_library('m'),
  dependency('dl'), dependency('hiredis').partial_dependency(includes: true)]
search_lib = static_library('rw_search',
  'unicode.c', 'needle.c', 'choices.c', 'one_pass.c', 'regex.c', 'level.c', 'record.c', 'shape.c', 'query.c', 'query_pack.c',
  'language/parser.c', 'language/spelling.c', 'language/filters.c', 'language/time.c', 'language/pipes.c',
  'language/foreign.c', 'language/advice.c', 'language/subquery.c', 'subquery.c', 'neighbours.c',
  'literals.c', 'prefilter.c', 'compare.c', 'elements.c', 'match.c', 'extract.c', 'compiled.c', 'plan.c',
  'cache.c', 'hiredis.c', 'redis.c', 'result_store.c', 'decoding.c', 'batches.c', 'fetched.c', 'detect.c', 'zones.c',
  'index/tokens.c', 'index/terms.c', 'index/precision.c', 'index/counter.c', 'index/facets.c',
  'index/levels.c', 'index/dictionary_write.c', 'index/granules.c', 'index/time_tree.c',
  'index/column.c', 'index/column_texts.c', 'index/columns_write.c', 'index/column_list.c',
  'index/stripe.c', 'index/build.c', 'index/of_object.c', 'index/catalog.c', 'index/backlog.c', 'index/dictionary_read.c', 'index/candidates.c',
  'run/run.c', 'run/targets.c', 'run/task.c', 'run/survey.c', 'run/spans.c', 'run/counts.c', 'run/scan.c', 'run/guess.c',
  'run/read_rows.c', 'run/context.c', 'run/page.c', 'run/output.c', 'run/read_groups.c', 'run/totals.c', 'run/sketch.c',
  'run/column_plan.c', 'run/column_filter.c', 'run/column_groups.c', 'run/column_rows.c', 'run/small.c',
  'run/split.c', 'run/sum.c', 'run/distinct.c', 'run/having.c', 'run/read_ahead.c', 'run/explain.c', 'run/share.c',
  include_directories: inc, dependencies: search_deps)
search = declare_dependency(link_with: search_lib, include_directories: inc, dependencies: search_deps)
