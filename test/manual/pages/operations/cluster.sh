# shellcheck shell=bash

# under_load COMMAND [SETTING...]: the command calls goes_on to demand more acknowledged records.
under_load() {
    local writer
    mkfifo asks answers
    python3 -B /source/test/manual/writer.py "${@:2}" <asks >answers 2>/var/log/writer.log &
    writer=$!
    goes_on() { echo more >&3 && read -r <&4; }
    { goes_on; "$1"; goes_on; echo end >&3; } 3>asks 4<answers
    wait $writer
    rm asks answers
}

# kcat writes a record, and its group reads the record from the committed offset.
round_trip() {
    echo "$1" | timeout 120 kcat -F billing.properties -P -t receipts
    same "$1" "$(timeout 120 kcat -F billing.properties -G receipts -X auto.offset.reset=earliest -c 1 receipts)"
}

fail_and_upgrade() {
    local machine
    for machine in m1 m2 m3; do
        ssh $machine 'kill -KILL $(cat /var/lib/rollway.pid)'
        goes_on
        [ $machine != m1 ] || round_trip 'without m1'
        eventually rollway search -t orders hello
        ssh $machine systemctl start rollway
        healthy
    done
    rollway alert load -n shop - <<<'groups: [{name: g, interval: 1s, rules: [{alert: Always, expr: vector(1)}]}]'
    eventually eval 'rollway cluster health | grep "warning: .*alerts go nowhere"'
    background eval 'while sleep 0.5; do rollway topic create trial || true; rollway topic delete trial --yes || true; done' >/dev/null 2>&1
    eval "$(block may-stop docs/operations/upgrading.md)" | tee /tmp/upgrade
    same 3 "$(grep -c '^healthy: brokers 3 ' /tmp/upgrade)"
    stop
    round_trip upgraded
}

lose_each_with_its_controller() {
    local machine
    for machine in m1 m2 m3; do
        on $machine
        stop KILL "$(cat /var/lib/controller.job)"
        kill -KILL "$(cat /var/lib/rollway.pid)"
        goes_on
        start_controller
        serve start $machine
        healthy
        goes_on
    done
}

start_controller() {
    rm -f /var/lib/kafka.pid
    go_to kafka-server-start.sh
    start kafka-server-start.sh
    echo $! >/var/lib/controller.job
    eventually test -s /var/lib/kafka.pid
}

start script/cluster
shows ready
run 'cluster health' 8
same $'again\nhello' "$(rollway consume greetings -o start -e | sort)"
stop

rest_is_long
separate_machines
for machine in m1 m2 m3; do
    block 'apt install' docs/start/install.md | ssh $machine sh -e
    ssh $machine test -s /var/lib/rollway/meta.properties
done
run 'cluster health'
run 'user set' <<<billing-secret
block sasl.username | sed s/PASSWORD/billing-secret/ >billing.properties
before kcat
rollway topic create receipts
rollway acl allow billing producer consumer --topic receipts --group receipts
healthy
before 'm1:9092 cluster health'
eventually eval 'rollway search -t audit billing | grep billing'
same '' "$(rollway cluster health | grep warning: || true)"
mapfile -t settings <billing.properties
under_load fail_and_upgrade "${settings[@]}"
unset ROLLWAY_COMMAND_CONFIG
shared_machines

three_machines
before kafka-storage.sh

install_kafka
serve stop m1 m2 m3
for machine in m1 m2 m3; do
    on $machine
    rm -r /var/lib/rollway
    block node.id=101 | for_this_machine | sed "s#://:#://$machine:#" >/etc/kafka/controller.properties
    go_to kafka-storage.sh
    run kafka-storage.sh
    start_controller
    sed -i /^controller.quorum.voters/d /etc/rollway/server.properties
    block $'process.roles=broker\n' | for_this_machine | configure
done
serve start m1 m2 m3
healthy
go_to 'm1:9092 cluster health'
run 'topic describe orders'
under_load lose_each_with_its_controller
