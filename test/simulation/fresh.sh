#!/usr/bin/env bash
# fresh.sh SIMULATOR COUNT: so many seeds that follow from the commit's id, as TAP.
set -euo pipefail
here=$(dirname "$0")
# A release's tarball has no commit, but a change log of its own.
id=$(git -C "$here" rev-parse HEAD 2>/dev/null) || id=$(sha1sum <"$here/../../CHANGELOG.md")
first=$((16#${id:0:8}))
"$here/run.sh" "$1" <(echo "$first-$((first + $2 - 1))")
