#!/usr/bin/env bats
# What the commands say and do when a partition is lost or restored.

setup() {
    # shellcheck source=script/lib.sh
    . "$BATS_TEST_DIRNAME/../../script/lib.sh"
    cd "$BATS_TEST_TMPDIR" || return
    unset RW_PORT RW_HTTP_PORT
    rw_broker_start .
    export ROLLWAY_BROKERS=$RW_BROKER
    seq 3 | "$RW_BIN" produce good
    seq 3 | "$RW_BIN" produce bad
    "$RW_BIN" consume good -g shipping -n 1
    "$RW_BIN" consume bad -g billing -n 1
}

teardown() {
    rw_broker_stop
}

@test "an offline partition is named, and hides no group" {
    rw_broker_stop
    rm -r data/bad-0
    rw_broker_start .
    run "$RW_BIN" cluster health
    [ "$status" -eq 8 ]
    [[ $output == *"bad-0"* ]]
    run "$RW_BIN" group list --plain
    [ "$status" -eq 7 ]
    [[ $output == *billing* && $output == *shipping* && $output == *"bad-0"* ]]
    run "$RW_BIN" group list --state emtpy
    [ "$status" -eq 2 ]
}

@test "a restore hands out no producer id again, and names a group beyond its end" {
    "$RW_BIN" log backup data backup
    for round in 1 2 3; do
        echo "$round" | "$RW_BIN" produce good
        "$RW_BIN" consume good -o -1 -e -f '%x\n' >>ids
        rw_broker_stop
        rm -r data
        "$RW_BIN" log restore backup data
        rw_broker_start .
    done
    [ "$(sort -u ids | wc -l)" -eq 3 ]
    echo more | "$RW_BIN" produce good
    "$RW_BIN" consume good -g shipping -e
    rw_broker_stop
    rm -r data/good-0
    run "$RW_BIN" log restore backup/good-0 data/good-0
    [ "$status" -eq 0 ]
    [[ $output == *"group shipping is at offset 4"* ]]
}
