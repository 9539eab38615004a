#!/usr/bin/env bash
# Checks leaders.pml with spin, and speaks TAP. The rules must hold in every state of each variant, and each mistake must be
# found. The logs have one record. --long checks the other variants; --two-records needs minutes and gigabytes.
set -uo pipefail
model=$(cd "$(dirname "$0")" && pwd)/leaders.pml
command -v spin >/dev/null || { echo "1..0 # SKIP spin is not installed"; exit; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 1
n=0

# check holds|fails WORDS DEFINITION...
check() {
    local wanted=$1 words=$2 got=broken
    shift 2
    if spin "${@/#/-D}" -a "$model" >out 2>&1 && cc -O1 -w -DSAFETY -DNOREDUCE -o pan pan.c >>out 2>&1; then
        ./pan -E -m1000000 >out 2>&1
        grep -q 'errors: 0' out && ! grep -qE 'too small|not completed' out && got=holds
        grep -q '^pan:1: assertion violated' out && got=fails
    fi
    n=$((n + 1))
    if [ "$got" = "$wanted" ]; then
        echo "ok $n - $words ($(awk '/states, stored/ { print $1 }' out) states)"
    else
        echo "not ok $n - $words: the claim $got"
        head -n 10 out | sed 's/^/# /'
    fi
}

case ${1:-} in
--two-records)
    check holds "crashes, and a log that is cut" CUT
    ;;
--long)
    check holds "a disk that is rolled back, and a reassignment" ROLL_BACK MOVE RECORDS=1
    check holds "a controller that has not heard the leader" CUT NEW_CONTROLLER RECORDS=1
    check fails "a replica that is no candidate is a witness" ROLL_BACK RECORDS=1 MISTAKE_ANY_WITNESS
    check holds "a log that has lost its epochs" LOSE_EPOCHS RECORDS=1
    check fails "a log without epochs refutes the others" LOSE_EPOCHS RECORDS=1 MISTAKE_UNKNOWN_DIFFERS
    check fails "a leader stores no agreement" ROLL_BACK RECORDS=1 MISTAKE_ONLY_FOLLOWERS_AGREE
    check fails "a follower stores no agreement" ROLL_BACK RECORDS=1 MISTAKE_ONLY_LEADERS_AGREE
    check fails "the last replica in sync is taken at its word" CUT RECORDS=1 MISTAKE_TRUST_THE_LAST
    check fails "a leader commits alone" RECORDS=1 MISTAKE_COMMIT_ALONE
    ;;
*)
    check holds "crashes, and a log that is cut" CUT RECORDS=1
    check fails "one witness is enough" ROLL_BACK RECORDS=1 MISTAKE_ONE_WITNESS
    check fails "the latest record of all replicas wins" RECORDS=1 MISTAKE_LATEST_OF_ALL
    ;;
esac
echo "1..$n"
