#!/usr/bin/env bash
# The adapter of Kafka's command-line tools (see README.md), with the folder of the jars in front.
set -euo pipefail
jars=$1 verb=$2 broker=$3 name=$4 argument=$5
java=(java -Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$jars/*")
tools=org.apache.kafka.tools
version=$(basename "$jars"/kafka-clients-*.jar .jar | cut -d - -f 3)
producer=$tools.ConsoleProducer property=--command-property
[[ $version != 3.* ]] || producer=kafka.tools.ConsoleProducer property=--consumer-property

writing=() reading=()
if [ -n "${ROLLWAY_COMMAND_CONFIG:-}" ]; then
    writing=(--command-config "$ROLLWAY_COMMAND_CONFIG") reading=("${writing[@]}")
    [[ $version != 3.* ]] || { writing[0]=--producer.config; reading[0]=--consumer.config; }
fi

tool() { "${java[@]}" "$1" --bootstrap-server "$broker" "${@:2}"; }
topics() { tool $tools.TopicCommand "$@"; }
groups() { tool $tools.consumer.group.ConsumerGroupCommand --timeout 60000 "$@"; }
said() { echo "$1 $(tr '\n' ' ')"; }

case $verb in
version) echo "$version" ;;
produce)
    for codec in ${argument//,/ }; do
        seq -f %0500g 0 99 | tool "$producer" --topic "$name-$codec" --compression-codec "$codec" "${writing[@]}"
    done
    ;;
member)
    settings=(heartbeat.interval.ms=300 session.timeout.ms=6000)
    sticky=org.apache.kafka.clients.consumer.CooperativeStickyAssignor
    case $argument in
    cooperative) settings+=("partition.assignment.strategy=$sticky") ;;
    static) settings=(group.instance.id=one session.timeout.ms=120000) ;;
    consumer) settings=(group.protocol=consumer) ;;
    esac
    settings+=(auto.commit.interval.ms=200)
    exec "${java[@]}" $tools.consumer.ConsoleConsumer --bootstrap-server "$broker" --topic "$name" \
        --group "$name" --from-beginning "${reading[@]}" "${settings[@]/#/$property=}"
    ;;
admin)
    topics --create --topic "$name-new" --partitions 2 --config retention.ms=123456 >&2
    topics --alter --topic "$name-new" --partitions 3 >&2
    topics --delete --topic "$name-old" >&2
    topics --describe --topic "$name" | said config
    groups --list | said groups
    groups --describe --group "$name" --state | said state
    groups --describe --group "$name" | said offset
    groups --delete --group "$name" >&2
    ;;
esac
