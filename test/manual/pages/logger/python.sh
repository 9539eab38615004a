# shellcheck shell=bash
[ -e /built/src/logger/librollway-logger.so.0 ] || { echo "the shared libraries are not built"; exit 77; }
export PYTHONPATH=/source/python LD_LIBRARY_PATH=/built/src/lib:/built/src/logger
broker
run 'jq -c'
eventually sh -c 'rollway consume shop-logs -e | grep "order 7 failed"'
