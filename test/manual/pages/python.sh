# shellcheck shell=bash
[ -e /built/src/logger/librollway-logger.so.0 ] || { echo "the shared libraries are not built"; exit 77; }
export PYTHONPATH=/source/python LD_LIBRARY_PATH=/built/src/lib:/built/src/logger
broker
before 'cat >shop.py'
# On a busy disk, making the topic can take longer than the program waits at its end.
export ROLLWAY_LOG='appender.central.close.drain=60s'
run 'jq -c'
eventually sh -c 'rollway consume shop-logs -e | grep "order 7 failed"'
