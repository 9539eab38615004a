#!/usr/bin/env bash
# In a fresh root without a compiler, for script/try-release: installs the wheel and tests it. wheel.sh VERSION
set -euxo pipefail
apt-get update -q
apt-get install -q -y --no-install-recommends python3-venv
if command -v cc; then exit 1; fi
python3 -m venv /tmp/venv
/tmp/venv/bin/pip install --no-index /release/*"$(uname -m)".whl
[ "$(/tmp/venv/bin/python -c 'import rollway; print(rollway.__version__)')" = "$1" ]
/tmp/venv/bin/python /source/test/python/log.py
/tmp/venv/bin/python /source/test/python/handler.py
