#!/usr/bin/env bash
# Measures what the manual shows at one commit, table by table: figures.sh figures|headlines. For script/bench.
set -euo pipefail
. "$(dirname "$0")/../script/lib.sh"
cd "$RW_TOP"

[ $# = 1 ] || rw_die "$1 takes no further arguments"
git diff --quiet HEAD -- . ':!bench/results' ':!bench/goals.md' ':!docs' ':!README.md' ||
    rw_die "commit your changes first, since each figure names its commit"
for tool in java mvn; do rw_have "$tool" || rw_die "Apache Kafka needs $tool (Debian: default-jdk-headless maven)"; done

stale=()

# measure NAME [OPTION]...: results that no longer fill the table are set aside, and the old ones stay.
measure() {
    local results=bench/results/${1/#loggers/logger-peers}.json before
    before=$(cat "$results" 2>/dev/null) || true # it may be the first time
    printf '\n%s, after %d minutes\n' "$1" $((SECONDS / 60))
    ROLLWAY_OLD='' script/bench "$1" -- "${@:2}" && return
    stale+=("$1")
    python3 tools/performance.py 2>/dev/null && return
    mv -v "$results" "${TMPDIR:-/tmp}/rollway-bench-$1.json"
    [ -z "$before" ] || printf '%s\n' "$before" >"$results"
}

# beside PEER NAME [OPTION]...: only where that variable names the peer.
beside() {
    if [ -e "${!1:-}" ]; then measure "${@:2}"; else stale+=("$2 (set $1)"); fi
}

measure kafka-tools --only partitions-12 both-sync neither-syncs partitions-1
measure volume --only java-ext4 java-xfs
measure cluster --only idle latency partitions fixed-rate large
measure zones --only latency throughput copying
measure groups
measure broker --rounds 3 --seconds 1.5
if pkg-config --exists lmdb rocksdb sqlite3; then
    measure stores
    measure writers
else
    stale+=("stores (install liblmdb-dev librocksdb-dev libsqlite3-dev)")
fi
beside VICTORIA_LOGS search
beside ROLLWAY_PEERS loggers --rounds 40 --bursts 240
if [ "$1" = headlines ]; then
    measure failover --only kill silent
else
    measure failover --only start kill kill-both silent
    for name in sickness security grpc compaction scan backup mirror memory startup widths interfaces; do measure $name; done
    for name in indexing cold workloads; do beside VICTORIA_LOGS $name; done
fi
python3 tools/performance.py
[ ${#stale[@]} = 0 ] || rw_die "these tables still have old figures: $(printf '%s, ' "${stale[@]}" | sed 's/, $//')"
