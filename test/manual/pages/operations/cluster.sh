# shellcheck shell=bash

# each_is_lost_in_turn [COMMAND]: which starts what else runs on a machine.
each_is_lost_in_turn() {
    local machine writer
    mkfifo asks answers
    python3 -B /source/test/manual/writer.py <asks >answers 2>/var/log/writer.log &
    writer=$!
    goes_on() { echo more >&3 && read -r <&4; }
    {
        for machine in m1 m2 m3; do
            goes_on
            on $machine
            [ $# = 0 ] || stop KILL "$(cat /var/lib/controller.job)"
            kill -KILL "$(cat /var/lib/rollway.pid)"
            goes_on
            "$@"
            serve start $machine
            healthy
        done
        echo end >&3
    } 3>asks 4<answers
    wait $writer
    rm asks answers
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

three_machines
before kafka-storage.sh
rest_is_long
each_is_lost_in_turn

install_kafka
serve stop m1 m2 m3
for machine in m1 m2 m3; do
    on $machine
    rm -r /var/lib/rollway
    block node.id=101 | for_this_machine >/etc/kafka/controller.properties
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
each_is_lost_in_turn start_controller
