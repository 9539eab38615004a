#!/usr/bin/env bats
# A failed allocation ends a command, but not the broker.

setup() {
    # shellcheck source=script/lib.sh
    . "$BATS_TEST_DIRNAME/../../script/lib.sh"
    cd "$BATS_TEST_TMPDIR" || return
    unset RW_PORT RW_HTTP_PORT
    rw_broker_start . --set message.max.bytes=100000000
    export ROLLWAY_BROKERS=$RW_BROKER
    echo first | "$RW_BIN" produce t
}

teardown() {
    rw_broker_stop
}

@test "a command that runs out of memory says so and exits with 1" {
    run prlimit --as=$((120 << 20)) "$RW_BIN" produce t --whole-files /dev/zero
    [ "$status" -eq 1 ]
    [ "$output" = "rollway: out of memory" ]
    run prlimit --as=$((120 << 20)) "$RW_BIN" produce t --whole-files /dev/zero --json
    [ "$status" -eq 1 ]
    [ "$output" = '{"error":{"exit_code":1,"message":"out of memory","hint":null}}' ]
    [ "$("$RW_BIN" consume t -e)" = first ]
}

@test "a broker that lacks memory for a request goes on" {
    head -c $((80 << 20)) /dev/zero >large
    used_kib=$(awk '/^VmData/ { print $2 }' "/proc/$RW_PID/status")
    prlimit --pid "$RW_PID" --data=$(((used_kib + 20000) << 10)):
    run "$RW_BIN" produce t --whole-files large --delivery-timeout 2s
    [ "$status" -ne 0 ]
    [[ $output == *"not acknowledged"* ]]
    echo second | "$RW_BIN" produce t
    prlimit --pid "$RW_PID" --data=unlimited:
    "$RW_BIN" produce t --whole-files large
    [ "$("$RW_BIN" consume t -e -f '%V ')" = "5 6 $((80 << 20)) " ]
}
