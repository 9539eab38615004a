#!/usr/bin/env bash
# In a container of the image, for script/try-release: its user, its command, its health check, with no setting added.
set -euxo pipefail
[ "$(id -u)" != 0 ]
if rollway-ready; then exit 1; fi
rollway-entry rollway-start &
trap 'kill $!' EXIT
rollway-entry cub kafka-ready -b localhost:9092 1 60
until rollway-ready; do sleep 0.2; done
echo hello | rollway produce greetings -z zstd
[ "$(rollway consume greetings -o start -e)" = hello ]
[ "$(/opt/kafka/bin/kafka-topics.sh --bootstrap-server localhost:9092 --list)" = greetings ]
kafka-configs --bootstrap-server localhost:9092 --describe --topic greetings --all | grep cleanup.policy=delete
[ "$(kafka-console-consumer --bootstrap-server localhost:9092 --topic greetings --from-beginning --max-messages 1 --group g)" = hello ]
kafka-consumer-groups --bootstrap-server localhost:9092 --describe --group g | grep '^g  *greetings '
/trial/protobuf.sh
nc -z localhost 9092
trap - EXIT
kill $!
wait $!
