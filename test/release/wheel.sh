#!/usr/bin/env bash
# In a fresh root without a compiler, for script/try-release: installs the wheels and tests them. wheel.sh VERSION
set -euxo pipefail
apt-get update -q
apt-get install -q -y --no-install-recommends python3-venv
if command -v cc; then exit 1; fi
python3 -m venv /tmp/venv
/tmp/venv/bin/pip install --no-index /release/*"$(uname -m)".whl
[ "$(/tmp/venv/bin/python -c 'import rollway; print(rollway.__version__)')" = "$1" ]
/tmp/venv/bin/python /source/test/python/log.py
/tmp/venv/bin/python /source/test/python/handler.py

# The program needs no library of the system, even for Protobuf.
echo 'syntax = "proto3"; message Order { int32 id = 1; }' >/tmp/order.proto
/tmp/venv/bin/python - <<'END'
import rollway_server
with rollway_server.Cluster() as broker:
    broker.run("schema", "register", "orders-value", "/tmp/order.proto")
END
apt-get install -q -y --no-install-recommends python3-pytest python3-confluent-kafka
python3 -m venv --system-site-packages /tmp/venv
/tmp/venv/bin/python -m pytest /source/examples/testing/pytest
