# See README.md.
zones_programs = [
  executable('zones_links', 'links.c'),
  shared_module('zones_machine', 'machine.c', dependencies: dependency('dl'), gnu_symbol_visibility: 'default'),
]
