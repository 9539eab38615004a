# shellcheck shell=bash disable=SC2016,SC2054
needs kcat
needs socat
needs openssl

# round_trip PORT [OPTION...]: by a client on the host.
round_trip() {
    echo hello | kcat -b "localhost:$1" "${@:2}" -P -t greetings -X message.timeout.ms=30000
    same hello "$(kcat -b "localhost:$1" "${@:2}" -C -t greetings -e -q)"
}

# console [OPTION...]: the status of the call with which the console begins.
console() {
    curl -s -o /tmp/answer -w '%{http_code}' "$@" -H 'Sec-Fetch-Site: same-origin' --json '{}' \
        "http://localhost:9644/rollway.v1.AdminService/GetCluster"
}

# container 'VARIABLE=VALUE...' ARGUMENT...: starts one, and waits for the line that Testcontainers waits for.
container() {
    local variable variables=()
    for variable in $1; do variables+=(-e "$variable"); done
    background docker run -p 9092:9092 -p 9093:9093 -p 9644:9644 "${variables[@]}" "${@:2}" >/tmp/log 2>&1
    (eventually grep -q 'Transitioning from RECOVERY to RUNNING' /tmp/log) || { cat /tmp/log; exit 1; }
    docker exec kafka rollway-ready
}

refused() { if "$@"; then fail "this was not refused: $*"; fi; }

# Clients on the host reach the container by the printed command alone, and its volume keeps the records.
start 'docker run'
shows 'Rollway is ready'
round_trip 9092
same hello "$(rollway consume greetings -g readers -o start -e)"
test -d /var/lib/docker/rollway/greetings-0
same 401 "$(console)"
same 200 "$(console -u "me:$(printed | sed -n 's/.*the password \([^ ]*\) .*/\1/p')")"
same true "$(jq .canChange /tmp/answer)"
# Another container is not sent to its own localhost, and a search inside needs no password.
echo beside | docker run --link kafka rollway produce neighbors -b kafka:9092
same beside "$(docker run --link kafka rollway consume neighbors -b kafka:9092 -g others -o start -e)"
kcat -b localhost:9092 -L | grep 'broker 1 at localhost:9092'
docker exec kafka env kcat -b kafka:9092 -L | grep 'broker 1 at localhost:9092'
same hello "$(docker exec kafka rollway search -t greetings hello)"
refused docker exec kafka rollway search -t greetings --url kafka:9644
same 600 "$(docker exec kafka stat -c %a /dev/shm/rollway-token)"
stop

# The image's user, OpenShift's, and folders of others. Only root can be several users.
if setpriv --reuid 1000660000 true; then
    same 10001 "$(stat -c %u /var/lib/docker/rollway/greetings-0)"
    container '' --user 1000660000:0 -v openshift:/var/lib/rollway rollway
    round_trip 9092
    docker exec kafka touch /opt/kafka/mine /etc/confluent/docker/configure
    stop
    refused docker run -v openshift:/var/lib/rollway rollway 2>/tmp/log
    grep 'belongs to 1000660000:0 .*chown -R 10001:10001 /var/lib/rollway' /tmp/log
    install -d -o 1000 -g 1000 /tmp/theirs
    refused docker run -v /tmp/theirs:/var/lib/rollway rollway 2>/tmp/log
    grep 'rollway belongs to 1000:1000 .* runs as 10001:10001.*chown -R 10001:10001 .*--user 1000:1000' /tmp/log
    refused docker run -v /tmp/theirs:/bitnami rollway 2>/tmp/log
    grep '/bitnami belongs to 1000:1000 .*install -d -o 10001 -g 10001 /bitnami/kafka/data' /tmp/log
fi
refused rollway server --check-config --set rollway.advertised.neighbors=10.0.0.0/33 2>/tmp/log
grep 'not an address or a network' /tmp/log

# The settings of the package let the machine itself view the console.
background rollway server --strict --config /source/deploy/system/server.properties
eventually /source/deploy/image/rollway-ready
same 200 "$(console)"
same false "$(jq .canChange /tmp/answer)"
same 403 "$(console -H 'X-Forwarded-For: 192.0.2.1')"
stop

# A Compose file for Apache's image: no cluster id, a volume, a health check and a step that makes topics.
kraft='KAFKA_NODE_ID=1 KAFKA_PROCESS_ROLES=broker,controller KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
    KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9094 KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1'
two="KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092,CONTROLLER://0.0.0.0:9094 KAFKA_INTER_BROKER_LISTENER_NAME=BROKER
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"
advertised=KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9093,BROKER://3f4e8a1c9b2d:9092
container "$kraft $two $advertised CONSOLE_PASSWORD=chosen" -v apache:/var/lib/kafka/data rollway
topics=(docker exec kafka /opt/kafka/bin/kafka-topics.sh --bootstrap-server=localhost:9092)
"${topics[@]}" --list >/tmp/answer
test ! -s /tmp/answer
"${topics[@]}" --create --if-not-exists --topic orders --partitions 3 --replication-factor 1 --config retention.ms=60000
same orders "$("${topics[@]}" --list)"
test -f /var/lib/docker/apache/meta.properties
"${topics[@]}" --describe --topic orders
refused "${topics[@]}" --create --topic other --replica-assignment 1
"${topics[@]}" --delete --if-exists --topic other
refused "${topics[@]}" --delete --topic other
docker exec kafka kafka-broker-api-versions --bootstrap-server localhost:9092
docker exec kafka /opt/kafka/bin/kafka-cluster.sh cluster-id --bootstrap-server localhost:9092 | grep -e 5L6g3nShT-eMCtK--X86sw
echo one | docker exec kafka kafka-console-producer.sh --bootstrap-server localhost:9092 --topic orders
same one "$(docker exec kafka kafka-console-consumer --bootstrap-server localhost:9092 --topic orders --from-beginning --max-messages 1)"
same 200 "$(console -u me:chosen)"
refused grep chosen /tmp/log
stop

# Testcontainers for Java starts it by Apache's script, those for Go and Python by Confluent's steps.
container "$kraft $two CLUSTER_ID=4L6g3nShT-eMCtK--X86sw" rollway sh -c "export $advertised; /etc/kafka/docker/run"
round_trip 9093
rollway cluster info -b localhost:9093 | grep -e 4L6g3nShT-eMCtK--X86sw
stop
rest_is_long
steps='. /etc/confluent/docker/bash-config; /etc/confluent/docker/configure; /etc/confluent/docker/launch'
format='kafka-storage format --ignore-formatted -t "$(kafka-storage random-uuid)" -c /etc/kafka/kafka.properties'
container "$kraft $two $advertised KAFKA_BROKER_ID=1" --entrypoint sh rollway -ec "sed -i /ZOOKEEPER/d /etc/confluent/docker/configure
    echo '$format' >>/etc/confluent/docker/configure; echo >/etc/confluent/docker/ensure; $steps"
round_trip 9093
stop
container "${two/,CONTROLLER:\/\/0.0.0.0:9094/} $advertised KAFKA_BROKER_ID=1 KAFKA_ZOOKEEPER_CONNECT=localhost:2181
    KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1" rollway sh -c "$steps"
grep -E '\[KafkaServer id=1\] started.*Kafka Server started' /tmp/log
round_trip 9093
stop
refused docker run -e KAFKA_ZOOKEEPER_CONNECT=localhost:2181 -e KAFKA_DEFAULT_REPLICATION_FACTOR=3 rollway

# The one for Node.js adds a user while it formats.
scram=(-X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=SCRAM-SHA-512 -X sasl.username=ann -X sasl.password=first)
container "$kraft ${two/PLAINTEXT:PLAINTEXT/PLAINTEXT:SASL_PLAINTEXT} $advertised KAFKA_SASL_ENABLED_MECHANISMS=SCRAM-SHA-512" \
    --entrypoint sh rollway -c "echo '$format --add-scram \"SCRAM-SHA-512=[name=ann,password=first]\"' >>/etc/confluent/docker/configure
    /etc/confluent/docker/run"
round_trip 9093 "${scram[@]}"
stop

# Bitnami's users, also between the nodes. No made-up password leads around their logins.
container "${kraft//KAFKA_/KAFKA_CFG_} KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:9092,CONTROLLER://:9094
    KAFKA_CFG_ADVERTISED_LISTENERS=SASL_PLAINTEXT://localhost:9092 KAFKA_CFG_INTER_BROKER_LISTENER_NAME=SASL_PLAINTEXT
    KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:SASL_PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
    KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN KAFKA_CONTROLLER_USER=voter KAFKA_CONTROLLER_PASSWORD=third
    KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN KAFKA_INTER_BROKER_USER=node KAFKA_INTER_BROKER_PASSWORD=fourth
    KAFKA_CLIENT_USERS=ann,bob KAFKA_CLIENT_PASSWORDS=first,sec\"ond" -v bitnami:/bitnami rollway
round_trip 9092 "${scram[@]}"
kcat -b localhost:9092 -L -X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=PLAIN -X sasl.username=bob -X 'sasl.password=sec"ond'
test -d /var/lib/docker/bitnami/kafka/data/greetings-0
same 401 "$(console)"
same 200 "$(console -u ann:first)"
refused grep 'The console takes' /tmp/log
stop
refused docker run -e KAFKA_CLIENT_USERS=ann rollway

# TLS with client certificates on every port, from a mounted file and Bitnami's folder. The health check has no certificate.
mkdir /tmp/certs /tmp/config
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost \
    -keyout /tmp/certs/kafka.keystore.key -out /tmp/certs/kafka.keystore.pem 2>/dev/null
cp /tmp/certs/kafka.{keystore,truststore}.pem
chmod a+r /tmp/certs/*
printf '%s\n' 'listeners = SSL://:9092' advertised.listeners=SSL://localhost:9092 rollway.http.ssl=true >/tmp/config/server.properties
container 'KAFKA_INTER_BROKER_LISTENER_NAME=SSL' -v /tmp/certs:/opt/bitnami/kafka/config/certs -v /tmp/config:/mnt/shared/config rollway
round_trip 9092 -X security.protocol=SSL -X ssl.ca.location=/tmp/certs/kafka.truststore.pem \
    -X ssl.certificate.location=/tmp/certs/kafka.keystore.pem -X ssl.key.location=/tmp/certs/kafka.keystore.key
refused grep 'The console takes' /tmp/log
stop

# Apache's variables for TLS, with listeners that follow from the advertised ones.
echo secret >/tmp/certs/credentials
openssl pkcs12 -export -inkey /tmp/certs/kafka.keystore.key -in /tmp/certs/kafka.keystore.pem -passout pass:secret -out /tmp/certs/node.p12
chmod a+r /tmp/certs/*
container 'KAFKA_ADVERTISED_LISTENERS=SSL://localhost:9093,PLAINTEXT://localhost:9092 KAFKA_SSL_KEYSTORE_FILENAME=node.p12
    KAFKA_SSL_KEYSTORE_CREDENTIALS=credentials KAFKA_SSL_KEY_CREDENTIALS=credentials' -v /tmp/certs:/etc/kafka/secrets rollway
round_trip 9093 -X security.protocol=SSL -X ssl.ca.location=/tmp/certs/kafka.truststore.pem
stop
