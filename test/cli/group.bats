#!/usr/bin/env bats
# rollway consume -g, rollway group and rollway pipe -g against the real broker. Each test has a
# topic and a group named $T, with the numbers 1 to 40 in 4 partitions.

bats_require_minimum_version 1.5.0
load ../../script/lib.sh
load one_broker.bash

setup() {
    cd "$BATS_TEST_TMPDIR" || return
    export XDG_STATE_HOME=$BATS_TEST_TMPDIR/state
    T=t$BATS_TEST_NUMBER
    "$R" topic create "$T" -p 4
    numbers 1 40
}

teardown() {
    jobs -p | xargs -r kill -KILL || true
    wait
}

numbers() { seq "$1" "$2" | awk '{ print $1 % 4, $1 }' | "$R" produce "$T" -f '%p %v\n'; }
group_is() { "$R" group describe "$T" --json | jq -e "$1" >/dev/null; }
has_members() { group_is "[.partitions[].member_id] | all and (unique | length) == $1"; }
reset_gives() { [ "$("$R" group reset "$T" "${@:2}" --json | jq -c 'map(.after)')" = "$1" ]; }
holds() { [ "$(sort -n "${@:2}")" = "$(seq "$1")" ]; }

@test "each run goes on behind the last record printed, whatever ended the one before" {
    "$R" consume "$T" -g "$T" -o :3 >a
    group_is '.lag == 28 and .state == "Empty"'
    "$R" consume "$T" -g "$T" -n 5 >b
    "$R" consume "$T" -g "$T" >c 3>&- &
    eventually holds 40 a b c
    kill $!
    wait $! || [ $? = 143 ]
    group_is '.lag == 0 and .lag_ms == 0 and .members == []'
}

@test "-o end is committed though nothing was read" {
    "$R" consume "$T" -g "$T" -o end -e
    numbers 41 42
    [ "$("$R" consume "$T" -g "$T" -o end -e | sort | xargs)" = "41 42" ]
}

@test "two members share the partitions, new ones too, and keep others from changing the group" {
    "$R" consume "$T" -g "$T" >a 3>&- &
    "$R" consume "$T" -g "$T" >b 3>&- &
    "$R" consume "$T" >alone 3>&- &
    eventually has_members 2
    numbers 41 80
    eventually holds 80 alone
    "$R" topic add-partitions "$T" -n 1
    echo 81 | "$R" produce "$T" -p 4
    eventually holds 81 a b
    eventually holds 81 alone
    [ -s a ]
    [ -s b ]
    run -1 "$R" group reset "$T" --to start
    [[ $output == *"has members"* ]]
    for how in --dry --yes; do
        run -1 "$R" group delete "$T" "$how"
        [[ $output == *NON_EMPTY_GROUP* ]]
        run -1 "$R" group delete "$T" -t "$T" "$how"
        [[ $output == *GROUP_SUBSCRIBED_TO_TOPIC* ]]
    done
}

@test "what could not be written is not committed, and a closed pipe leaves the group" {
    run -1 bash -c '"$R" consume "$1" -g "$1" -e >/dev/full' - "$T"
    group_is '.lag == 40'
    numbers 41 100000
    "$R" consume "$T" -g "$T" | head -n 1
    group_is '.lag > 0 and .members == []'
}

@test "a reader that stalls for longer than the session keeps its place" {
    numbers 41 100000
    "$R" consume "$T" -g "$T" -e --session-timeout 6s | { sleep 7; cat; } >a
    holds 100000 a
    group_is '.lag == 0'
}

@test "a second process with the same instance id ends the first" {
    "$R" consume "$T" -g "$T" --instance-id one >a 2>err 3>&- &
    eventually group_is '.lag == 0 and .members[0].instance_id == "one"'
    "$R" consume "$T" -g "$T" --instance-id one -e
    wait $! || [ $? = 1 ]
    grep FENCED_INSTANCE_ID err
}

@test "records deleted ahead of the group are counted, and reading goes on behind them" {
    "$R" group reset "$T" -t "$T" --to start
    "$R" topic trim "$T" -o 4 --yes
    group_is '.lag == 40 and .deleted == 16 and .partitions[0].deleted == 4'
    "$R" group list 2>&1 | grep "group $T: 16 records of its LAG were deleted"
    run "$R" consume "$T" -g "$T" -o end -e -f '%o is read\n'
    [ "$status" = 7 ]
    [ "$(grep -c 'is read' <<<"$output")" = 24 ]
    grep "offsets 0 to 3 were deleted before they were read" <<<"$output"
    "$R" consume "$T" -g "$T" -e
}

@test "a new group that is to begin at a deleted offset has a partial result" {
    "$R" topic trim "$T" -o 4 --yes
    run "$R" consume "$T" -g "$T" -o 2 -e
    [ "$status" = 7 ]
    grep "offsets 2 to 3 were deleted before they were read" <<<"$output"
}

@test "a reader that deletion overtakes goes on at the new start" {
    seq 1500000 | "$R" produce "$T" -p 0 -z none
    "$R" consume "$T" -g "$T" -e 2>err |
        { read -r _; "$R" topic trim "$T" -p 0 -o 1400000 --yes; cat; } >a
    grep "continuing at 1400000" err
    group_is '.lag == 0'
}

@test "offsets of a deleted topic are neither read at nor committed in a new one of its name" {
    "$R" consume "$T" >alone 2>err 3>&- &
    alone=$!
    "$R" consume "$T" -g "$T" --session-timeout 5m >member 3>&- &
    member=$!
    eventually holds 40 alone
    eventually holds 40 member
    kill -STOP "$alone" "$member"
    "$R" topic delete "$T" -y
    "$R" topic create "$T" -p 4
    numbers 41 100
    kill -CONT "$alone" "$member"
    eventually holds 100 member
    eventually grep -q "deleted and created again" err
    holds 40 alone
}

@test "an offset beyond the end is no negative lag, and -o decides where to read" {
    /usr/bin/python3 -c 'import sys, confluent_kafka as k
c = k.Consumer({"bootstrap.servers": sys.argv[1], "group.id": sys.argv[2]})
c.commit(offsets=[k.TopicPartition(sys.argv[2], 0, 99)], asynchronous=False)' "$ROLLWAY_BROKERS" "$T"
    group_is '.lag == 0 and .partitions[0].committed == 99'
    "$R" consume "$T" -g "$T" -e >a
    holds 40 a
}

@test "a transaction marker at the end is no lag in time, and is read past" {
    echo 41 | kcat -P -b "$ROLLWAY_BROKERS" -t "$T" -p 0 -X "transactional.id=$T"
    eventually reset_gives '[12]' -t "$T:0" --to end
    reset_gives '[11]' --shift -1
    group_is '.lag == 1 and .lag_ms == 0'
    "$R" consume "$T" -g "$T" -e --read-committed
    group_is '.lag == 0'
}

@test "several topics and many partitions" {
    "$R" topic create "$T-wide" -p 70
    seq 41 110 | awk '{ print $1 % 70, $1 }' | "$R" produce "$T-wide" -f '%p %v\n'
    "$R" consume -r "$T(-wide)?" -g "$T" -e >a
    holds 110 a
    "$R" group reset "$T" --shift -1
    group_is '.lag == 74 and all(.partitions[]; .lag_ms > 0)'
}

@test "lag in time is the age of the first unread record" {
    for hours in 3 2 1; do echo "$((($(date +%s) - hours * 3600) * 1000)) x"; done |
        "$R" produce "$T-old" -p 0 -f '%d %v\n'
    reset_gives '[1]' -t "$T-old:0" --to @-150m
    group_is '.lag == 2 and (.lag_ms / 3600000 | floor) == 2'
    "$R" group list -t "$T-old" -s empty | grep -E "^$T +classic +Empty +- +0 +2 +2h"
    [ "$("$R" group list -t "$T" --json | jq length)" = 0 ]
    [ "$("$R" group describe "$T" --plain | cut -f 1-6 | xargs)" = "$T-old 0 1 0 3 2" ]
}

@test "reset: a number far beyond the end that is a Unix time means that time" {
    printf '%s x\n' 1622505500000 1622505700000 | "$R" produce "$T-old" -p 0 -f '%d %v\n'
    for zeros in '' 000 000000 000000000; do
        reset_gives '[1]' -t "$T-old:0" --to "1622505600$zeros"
    done
    reset_gives '[2]' -t "$T-old:0" --to 1000000000
}

@test "reset: every target, kept within the partition; --dry changes nothing" {
    reset_gives '[0,0,0,0]' -t "$T" --to earliest --dry
    run -5 "$R" group describe "$T"
    reset_gives '[7,7,7,7]' -t "$T" --to -3
    "$R" group reset "$T-saved" --to-group "$T"
    reset_gives '[5,5]' -t "$T:1,2" -t "$T:2" --shift -2
    reset_gives '[10,9,9,10]' --shift 4
    reset_gives '[0,0,0,0]' --shift -9223372036854775807 --dry
    group_is '.lag == 2'
    reset_gives '[10,10,10,10]' --to @2200-01-01
    reset_gives '[7,7,7,7]' --to-group "$T-saved"
    [ "$("$R" consume "$T" -g "$T" -e | sort -n)" = "$(seq 29 40)" ]
}

@test "delete: some offsets, or groups; completion offers what is there" {
    "$R" group reset "$T" -t "$T" --to start
    "$R" group reset "$T; x" --to-group "$T"
    eventually completes_to "$T" group describe "$T"
    run -2 "$R" group delete "$T" </dev/null
    "$R" group delete "$T" --dry
    "$R" group delete "$T" -t "$T:0-2" -y
    group_is '[.partitions[].partition] == [3]'
    run -7 "$R" group delete nobody "$T" -y
    run -5 "$R" group describe "$T"
}

@test "mistakes are refused and make no group" {
    run -2 "$R" consume "$T" -g "$T" -p 1
    run -2 "$R" consume "$T" -g ''
    run -2 "$R" consume "$T" --instance-id one
    run -5 "$R" consume no-such-topic -g "$T"
    run -2 "$R" group reset "$T" -t "$T"
    run -2 "$R" group reset "$T" -t "$T" --to 1:2
    run -2 "$R" group reset "$T" -t "$T:x" --to 1
    run -5 "$R" group reset "$T" -t "$T:3,4" --to 1
    run -5 "$R" group reset "$T" -t "$T" --shift 1
    run -5 "$R" group describe "$T"
}

@test "a pipe goes on where its group is, and commits" {
    "$R" consume "$T" -g "$T" -n 15 >a
    "$R" pipe "$T" -g "$T" -e --to-file b
    numbers 41 50
    "$R" pipe "$T" -g "$T" -e >c
    holds 50 a b c
    group_is '.lag == 0'
}

@test "a member reads on after the broker is killed" {
    unset RW_PORT RW_HTTP_PORT
    RW_BIN=$R rw_broker_start own
    ROLLWAY_BROKERS=$RW_BROKER
    "$R" topic create "$T" -p 4
    numbers 1 40
    "$R" consume "$T" -g "$T" >a 3>&- &
    eventually holds 40 a
    rw_broker_stop KILL || true
    sleep 1 # long enough for a heartbeat to fail
    RW_BIN=$R rw_broker_start own
    numbers 41 80
    eventually group_is '.lag == 0'
    holds 80 a
}
