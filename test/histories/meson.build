# Our answers against those recorded from Apache Kafka; see README.md.
test('broker/histories', python, args: [files('play.py'), rollway_exe], protocol: 'tap', timeout: 300)
# Hundreds of starts: too slow with sanitizers.
test('broker/histories with kills', python, args: [files('play.py'), rollway_exe, '--kill'],
  protocol: 'tap', suite: ['plain', 'long'], timeout: 600)
