#!/usr/bin/env bash
# run.sh SIMULATOR LIST: each line of the list, as TAP.
set -uo pipefail
n=0
while read -r line; do
    read -ra arguments <<<"${line%%#*}"
    [ ${#arguments[@]} -gt 0 ] || continue
    n=$((n + 1))
    if output=$("$1" "${arguments[@]}" 2>&1); then
        echo "ok $n - ${arguments[*]}"
    else
        echo "not ok $n - ${arguments[*]}"
        echo "# ${output//$'\n'/$'\n'# }"
    fi
done <"$2"
echo "1..$n"
