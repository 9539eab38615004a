#!/usr/bin/env bash
# The data directory of an Apache Kafka becomes ours, and Kafka's again: takeover.sh LIBS ROLLWAY
# Kafka (KRaft, one node) writes with every codec, with idempotent and transactional producers, for a group; it is stopped, or killed.
# `rollway server` starts with its server.properties on its directory, serves the same records, topics and settings, and takes new ones;
# it is killed and started again, too. Then Kafka starts there, and has everything. What we can not serve is refused, and untouched.
#
# LIBS: a folder with Kafka's jars, 3.3 or later, with kafka-tools. Needs Java 17 and kcat.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
libs=$1
rollway=$(realpath "$2")
port=${RW_INTEROP_PORT:-21310}
work=$(mktemp -d)
pids=()
stop() { # SIGNAL
    [ ${#pids[@]} = 0 ] || kill "-$1" "${pids[@]}" 2>/dev/null || true
    for p in "${pids[@]}"; do wait "$p" 2>/dev/null || true; done
    pids=()
}
trap 'stop KILL; rm -rf "$work"' EXIT
say() { printf 'takeover: %s\n' "$*"; }
die() {
    printf 'takeover: FAILED: %s\n' "$*" >&2
    exit 1
}
export ROLLWAY_BROKERS=127.0.0.1:$port

# Kafka's tools have moved since 3.6.
class_of() {
    for c in "$@"; do
        [[ $(java_of "$c" --help 2>&1) == *"Could not find or load"* ]] || { printf %s "$c"; return; }
    done
    die "none of these is in $libs: $*"
}
java_of() { java -Xmx384m -XX:TieredStopAtLevel=1 -cp "$libs/*" "$@"; }
tool() {
    local class=$1
    shift
    java_of "$class" --bootstrap-server "$ROLLWAY_BROKERS" "$@" >>"$work/tools.log" 2>&1 || die "$class $*: $(tail -n 3 "$work/tools.log")"
}
properties() { # FILE ROLES NODE LISTENERS DATA
    cat >"$1" <<END
process.roles=$2
node.id=$3
controller.quorum.voters=${voters:-$3@127.0.0.1:$((port + 1))}
listeners=$4
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
log.dirs=$5
offsets.topic.replication.factor=1
offsets.topic.num.partitions=2
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=2
group.initial.rebalance.delay.ms=0
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
share.coordinator.state.topic.num.partitions=3
END
}
format() {
    java_of kafka.tools.StorageTool format -t AbCdEfGhIjKlMnOpQrStUg -c "$@" >"$work/format.log" 2>&1 || die "format: $(cat "$work/format.log")"
}
kafka() { # FILE: started, and waited for when it is to serve
    java -Xmx512m -cp "$libs/*" kafka.Kafka "$1" >>"$work/kafka.log" 2>&1 &
    pids+=($!)
}
served() { # by Kafka or by us
    for _ in $(seq 120); do
        ! timeout 5 kcat -b "$ROLLWAY_BROKERS" -L -m 2 2>/dev/null | grep -q ' 1 brokers' || return 0
        kill -0 "${pids[-1]}" 2>/dev/null || break
        sleep 0.5
    done
    die "nobody serves: $(tail -n 3 "$work/kafka.log" "$work/rollway.log" 2>/dev/null)"
}
ours() { # DATA SETTINGS...
    "$rollway" server --config "$work/$1.properties" --set rollway.http.listen=off "${@:2}" >"$work/rollway.log" 2>&1 &
    pids+=($!)
    served
}
records() { # of a topic: partition, offset, time, key, headers, value
    timeout 60 kcat -b "$ROLLWAY_BROKERS" -t "$1" -C -e -q -o beginning -X isolation.level=read_committed -f '%p %o %T %k %h %s\n' | sort
}
all_records() { for t in orders state tx; do records "$t" | sed "s/^/$t /"; done; }
checksums() { (cd "$1" && find . -type f ! -name '*.index' ! -name '*.timeindex' -print0 | sort -z | xargs -0 cksum); }

topics=$(class_of org.apache.kafka.tools.TopicCommand kafka.admin.TopicCommand)
acls=$(class_of org.apache.kafka.tools.AclCommand kafka.admin.AclCommand)
configs=$(class_of org.apache.kafka.tools.ConfigCommand kafka.admin.ConfigCommand)
groups=$(class_of org.apache.kafka.tools.consumer.group.ConsumerGroupCommand kafka.admin.ConsumerGroupCommand)
# Share groups are on by default since Kafka 4.2.
has_queues() { compgen -G "$libs/kafka-clients-4.[2-9]*.jar" >/dev/null; }
take_jobs() { # how many
    java_of org.apache.kafka.tools.consumer.ConsoleShareConsumer --bootstrap-server "$ROLLWAY_BROKERS" \
        --group workers --topic jobs --max-messages "$1" --timeout-ms 120000 2>>"$work/tools.log" | xargs
}
fill_queue() {
    seq 3 | kcat -b "$ROLLWAY_BROKERS" -t jobs -P
    "$rollway" group config workers share.auto.offset.reset=earliest >/dev/null
    [ "$(take_jobs 3)" = "1 2 3" ] || die "Kafka does not deliver the first jobs"
    seq 4 6 | kcat -b "$ROLLWAY_BROKERS" -t jobs -P
}

fill() {
    if has_queues; then fill_queue; fi
    tool "$topics" --create --topic orders --partitions 3 --config retention.ms=604800001 --config segment.bytes=1048576
    tool "$topics" --create --topic state --partitions 1 --config cleanup.policy=compact,delete
    tool "$topics" --create --topic gone --partitions 2
    tool "$topics" --delete --topic gone
    for codec in none gzip snappy lz4 zstd; do
        seq 8000 | awk -v c=$codec '{ printf "key%d:%s line %d of the input, with some more text and %d\n", $1, c, $1, $1 * 7919 % 10007 }' |
            kcat -b "$ROLLWAY_BROKERS" -t orders -P -K: -z $codec -H app=x -X enable.idempotence=true -X batch.size=20000 2>>"$work/kcat.log"
    done
    printf 'a:1\nb:2\na:3\n' | kcat -b "$ROLLWAY_BROKERS" -t state -P -K:
    java_of org.apache.kafka.tools.ProducerPerformance --topic tx --num-records 300 --record-size 50 --throughput -1 \
        --transaction-duration-ms 50 --transactional-id t1 --producer-props bootstrap.servers="$ROLLWAY_BROKERS" >>"$work/tools.log" 2>&1
    timeout 60 kcat -b "$ROLLWAY_BROKERS" -G g1 -e -q -X auto.offset.reset=earliest orders >/dev/null 2>>"$work/kcat.log" || true
    # One transaction in two is given up, and the last is never ended.
    if /usr/bin/python3 -c 'import confluent_kafka' 2>/dev/null; then
        mkfifo "$work/held"
        /usr/bin/python3 "$here/../transactions.py" "$ROLLWAY_BROKERS" left <"$work/held" >"$work/open" 2>>"$work/kcat.log" &
        pids=($! "${pids[@]}")
        exec 9>"$work/held"
        for _ in $(seq 150); do [ ! -s "$work/open" ] || break; sleep 0.2; done
    else
        printf 'committed %d\n' $(seq 500) | kcat -b "$ROLLWAY_BROKERS" -t left -P
    fi
    expect_committed Kafka
}
expect_committed() { # by the group; its coordinator may still be loading
    for _ in $(seq 10); do [ "$(committed)" != 40000 ] || return 0; done
    die "$1: the group has committed $(committed)"
}
committed() { # the sum over the partitions
    java_of "$groups" --bootstrap-server "$ROLLWAY_BROKERS" --describe --group g1 2>/dev/null | awk '$2 == "orders" { n += $4 } END { print n + 0 }'
}

# DATA SIGNAL FORMAT-ARGUMENTS...
there_and_back() {
    local data=$1 signal=$2
    properties "$work/$data.properties" broker,controller 1 "PLAINTEXT://127.0.0.1:$port,CONTROLLER://127.0.0.1:$((port + 1))" "$work/$data"
    [[ " $* " != *" --standalone "* ]] ||
        sed -i "s/^controller.quorum.voters=.*/controller.quorum.bootstrap.servers=127.0.0.1:$((port + 1))/" "$work/$data.properties"
    format "$work/$data.properties" "${@:3}"
    kafka "$work/$data.properties"
    served
    fill
    all_records >"$work/want"
    [ "$(wc -l <"$work/want")" = 40303 ] || die "Kafka has $(wc -l <"$work/want") records"
    [ "$(records left | grep -c ' committed ')" = 500 ] || die "Kafka has $(records left | wc -l) records in left"
    say "$data: refused while Kafka runs"
    ! "$rollway" server --data "$work/$data" --set listeners=PLAINTEXT://127.0.0.1:0 --set rollway.http.listen=off 2>"$work/said" || die "not refused"
    grep -q 'in use by another process' "$work/said" || die "$(cat "$work/said")"
    stop "$signal"
    exec 9>&-
    rm -f "$work/held" "$work/open"

    say "$data: taken over after SIG$signal"
    ours "$data" --set metadata.log.max.record.bytes.between.snapshots=500
    all_records >"$work/got"
    cmp "$work/want" "$work/got" || die "$data: records differ"
    ! has_queues || [ "$(take_jobs 3)" = "4 5 6" ] || die "$data: the queue does not continue"
    "$rollway" topic describe -c orders >"$work/said"
    grep -q "retention.ms.*604800001" "$work/said" || die "$data: no retention.ms"
    "$rollway" topic create ours -p 2 -c retention.ms=12345678
    "$rollway" topic create unused -p 3
    "$rollway" topic create gone
    "$rollway" topic delete -y gone
    seq 100 | "$rollway" produce ours
    # What Kafka left open would hold readers back until its time-out.
    "$rollway" txn abort one -y >"$work/said" 2>&1 || grep -q 'no ongoing\|no transactional id' "$work/said" || die "$(cat "$work/said")"
    echo x | kcat -b "$ROLLWAY_BROKERS" -t ours-tx -P -X transactional.id=one 2>>"$work/kcat.log"
    echo 'committed last' | "$rollway" produce left
    [ "$(records left | grep -c " committed ") $(records left | wc -l)" = "501 501" ] || die "$data: left has $(records left | wc -l) records"
    printf 'a:4\n' | kcat -b "$ROLLWAY_BROKERS" -t state -P -K: -X enable.idempotence=true
    say "$data: killed, and started again"
    stop KILL
    ours "$data"
    all_records >"$work/got"
    [ "$(comm -23 "$work/want" "$work/got" | wc -l)" = 0 ] || die "$data: records are gone"
    seq 101 120 | "$rollway" produce ours
    stop TERM

    say "$data: Kafka's again"
    kafka "$work/$data.properties"
    served
    all_records >"$work/back"
    cmp "$work/got" "$work/back" || die "$data: records differ in Kafka"
    ! has_queues || [ "$(take_jobs 3)" = "4 5 6" ] || die "$data: Kafka has lost its queue"
    [ "$(records ours | wc -l)" = 120 ] || die "$data: ours has $(records ours | wc -l) records in Kafka"
    [ "$(records left | wc -l)" = 501 ] || die "$data: left has $(records left | wc -l) records in Kafka"
    echo y | timeout 60 kcat -b "$ROLLWAY_BROKERS" -t ours-tx -P -X transactional.id=one 2>>"$work/kcat.log"
    [ "$("$rollway" txn producers ours-tx --plain | wc -l)" = 1 ] || die "$data: Kafka does not know our producer id"
    seq 10 | kcat -b "$ROLLWAY_BROKERS" -t unused -P
    [ "$(records unused | wc -l)" = 10 ] || die "$data: unused has $(records unused | wc -l) records in Kafka"
    java_of "$topics" --bootstrap-server "$ROLLWAY_BROKERS" --describe --topic ours >"$work/said" 2>&1
    grep -q 'retention.ms=12345678' "$work/said" || die "$data: $(cat "$work/said")"
    expect_committed "$data"
    seq 200 | kcat -b "$ROLLWAY_BROKERS" -t ours -P -X enable.idempotence=true
    stop TERM

    say "$data: and ours once more"
    ours "$data"
    [ "$(records ours | wc -l)" = 320 ] || die "$data: ours has $(records ours | wc -l) records"
    stop TERM
}

refused() { # DATA WORDS
    checksums "$work/$1" >"$work/before"
    ! timeout 20 "$rollway" server --config "$work/$1.properties" --set rollway.http.listen=off >"$work/said" 2>&1 || die "$1: not refused"
    grep -q "$2" "$work/said" || die "$1: $(grep -v compatibility "$work/said")"
    checksums "$work/$1" | cmp - "$work/before" || die "$1: refused, but changed"
    say "$1: $(sed -n 's/^rollway: //p' "$work/said" | sed "s|$work/||g")"
}

there_and_back stopped TERM
there_and_back killed KILL
[[ $(java_of kafka.tools.StorageTool format --help 2>&1) != *--standalone* ]] || there_and_back voters TERM --standalone

properties "$work/users.properties" broker,controller 1 "PLAINTEXT://127.0.0.1:$port,CONTROLLER://127.0.0.1:$((port + 1))" "$work/users"
printf '%s\n' authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer super.users=User:ANONYMOUS >>"$work/users.properties"
format "$work/users.properties"
kafka "$work/users.properties"
served
tool "$acls" --add --allow-principal User:ann --operation Read --topic a
tool "$configs" --alter --add-config 'SCRAM-SHA-256=[iterations=4096,password=x]' --entity-type users --entity-name ann
stop TERM
refused users 'passwords and tokens of users are not asked for'
grep -v authorizer.class.name "$work/users.properties" >"$work/open.properties"
ln -s users "$work/open"
refused open 'ACLs are not enforced'
ours users --set rollway.takeover.anyway=true --set metadata.log.max.record.bytes.between.snapshots=1
"$rollway" topic create a
stop TERM
kafka "$work/users.properties"
served
java_of "$acls" --bootstrap-server "$ROLLWAY_BROKERS" --list >"$work/said" 2>&1
grep -q 'User:ann' "$work/said" || die "the ACL is gone: $(cat "$work/said")"
stop TERM
say "users: taken over all the same, ACLs and users kept for Kafka"

voters=9@127.0.0.1:$((port + 1))
properties "$work/controller.properties" controller 9 "CONTROLLER://127.0.0.1:$((port + 1))" "$work/controller"
properties "$work/broker.properties" broker 1 "PLAINTEXT://127.0.0.1:$port" "$work/broker"
format "$work/controller.properties"
format "$work/broker.properties"
kafka "$work/controller.properties"
kafka "$work/broker.properties"
served
seq 10 | kcat -b "$ROLLWAY_BROKERS" -t a -P
# The broker first: without its controller it tries for minutes to take leave.
kill "${pids[1]}"
wait "${pids[1]}" || true
unset 'pids[1]'
stop TERM
# With their own settings they would be nodes of that cluster. Each is started as a whole one.
voters=
properties "$work/broker.properties" broker,controller 1 "PLAINTEXT://127.0.0.1:$port,CONTROLLER://127.0.0.1:$((port + 1))" "$work/broker"
refused broker 'controller 9'
properties "$work/controller.properties" broker,controller 9 "PLAINTEXT://127.0.0.1:$port,CONTROLLER://127.0.0.1:$((port + 1))" "$work/controller"
refused controller 'is part of an Apache Kafka cluster'
say ok
