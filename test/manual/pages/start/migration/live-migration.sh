# shellcheck shell=bash
only_by tools/runner/levels.py
install_kafka
# One controller stands for the three.
kafka_node() {
    local file=/etc/kafka/$1.properties
    printf '%s\n' "node.id=$1" "log.dirs=/var/lib/kafka-$1" "process.roles=$2" "listeners=$3" controller.listener.names=CONTROLLER \
        listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT controller.quorum.bootstrap.servers=k1:9093 >"$file"
    kafka-storage.sh format -t "$CLUSTER_ID" -c "$file" --feature streams.version=0 --feature share.version=1 "${@:4}"
    background kafka-server-start.sh "$file" >"/var/log/kafka-$1.log" 2>&1
}
on k1
kafka_node 101 controller CONTROLLER://k1:9093 --standalone
brokers=()
for number in 1 2 3; do
    kafka_node $number broker PLAINTEXT://k$number:9092
    brokers+=($!)
done
eventually rollway -b k1:9092 topic create t -p 3 --replicas 3
seq 3 | rollway -b k1:9092 produce t
repeat adopt # until the last broker is there

for number in 1 2 3; do
    on m$number
    grep -v '^node.id\|^log.dirs' /machines/k1/etc/kafka/1.properties | configure
    block node.id=4 | sed "/listeners=/s/m1/m$number/g; s/^node.id=4/node.id=$((number + 3))/" | configure
    echo rollway.http.listen=m$number:9644 | configure
    serve start m$number
done
eventually sh -c 'rollway -b m1:9092 cluster health | grep "brokers 6 "'
before 'cluster remove'
for pid in "${brokers[@]}"; do stop TERM "$pid"; done
run 'quorum remove'
same "$(seq 3)" "$(rollway -b m1:9092 consume t -o start -e | sort)"
