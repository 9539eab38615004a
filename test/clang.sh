#!/usr/bin/env bash
# clang builds the program and the libraries: test/clang.sh SOURCE_DIR
# clang-tidy does not show that: it skips older files, and makes no code of inline assembly.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
step() { "$@" >"$work/log" 2>&1 || { grep -A2 "error" "$work/log" || tail -n 30 "$work/log"; exit 1; }; }

CC='ccache clang' CXX='ccache clang++' step meson setup "$work/build" "$1" -Doptimization=0 -Ddebug=false -Dconsole=plain
step ninja -C "$work/build" -j 2 -k 0
"$work/build/rollway" version
