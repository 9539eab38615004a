# shellcheck shell=bash
rest_is_long
install_kafka
on k1
printf '%s\n' process.roles=broker,controller node.id=1 log.dirs=/var/lib/kafka controller.listener.names=CONTROLLER \
    listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093 controller.quorum.voters=1@localhost:9093 >/etc/kafka/server.properties
kafka-storage.sh format -t "$CLUSTER_ID" -c /etc/kafka/server.properties
background kafka-server-start.sh /etc/kafka/server.properties >/var/log/kafka.log 2>&1
kafka=$!
eventually rollway topic create t
seq 3 | rollway produce t
run kafka-server-stop.sh
wait_for $kafka
start 'rollway server'
shows '\bready\b'
same "$(seq 3)" "$(rollway consume t -o start -e)"
