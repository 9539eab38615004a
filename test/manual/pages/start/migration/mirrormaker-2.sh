# shellcheck shell=bash
only_by script/interop
install_kafka
on k1
printf '%s\n' node.id=1 log.dirs=/var/lib/kafka process.roles=broker,controller listeners=PLAINTEXT://k1:9092,CONTROLLER://k1:9093 \
    controller.listener.names=CONTROLLER controller.quorum.voters=1@k1:9093 group.initial.rebalance.delay.ms=0 \
    {offsets.topic,transaction.state.log}.{replication.factor=1,num.partitions=1} transaction.state.log.min.isr=1 >/etc/kafka/old.properties
kafka-storage.sh format -t "$CLUSTER_ID" -c /etc/kafka/old.properties
background kafka-server-start.sh /etc/kafka/old.properties >/var/log/kafka.log 2>&1
three_machines

old=(rollway -b k1:9092)
eventually "${old[@]}" topic create orders -p 3 -c retention.ms=7654321 -c flush.messages=1000
seq 300 | sed 's/.*/key&:&/' | "${old[@]}" produce orders -K :
# Offsets on Rollway then differ from the old ones.
/usr/bin/python3 - <<'PYTHON'
from confluent_kafka import Producer
producer = Producer({"bootstrap.servers": "k1:9092", "transactional.id": "aborts"})
producer.init_transactions()
producer.begin_transaction()
for partition in range(3):
    producer.produce("orders", "aborted", partition=partition)
producer.flush()
producer.abort_transaction()
PYTHON
seq 301 400 | sed 's/.*/key&:&/' | "${old[@]}" produce orders -K :
"${old[@]}" consume orders -g billing -e >/dev/null

block clusters=old >mirror.properties
start connect-mirror-maker
repeat diff
has_no_lag() { rollway -b m1:9092 group describe billing --json | tee /var/log/billing.log | jq -e '.lag == 0 and ([.partitions[] | select(.committed != null)] | length) == 3'; }
eventually has_no_lag
rollway -b m1:9092 topic describe orders -c --json | grep 7654321
same orders "$("${old[@]}" topic list --plain | cut -f 1)"
