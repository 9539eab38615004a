#!/usr/bin/env bash
# fresh.sh SIMULATOR COUNT [SKIP [JOBS]]: so many seeds that follow from the commit's id, as TAP. It omits the first SKIP of
# them, and runs JOBS processes.
set -euo pipefail
here=$(dirname "$0")
# A release's tarball has no commit, but a change log of its own.
id=$(git -C "$here" rev-parse HEAD 2>/dev/null) || id=$(sha1sum <"$here/../../CHANGELOG.md")
first=$((16#${id:0:8} + ${3:-0}))
"$here/run.sh" "$1" <(echo "--jobs ${4:-1} $first-$((first + $2 - 1))")
