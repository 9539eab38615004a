# shellcheck shell=bash disable=SC2154
# The servers that pages assume. README.md describes these functions.

CLUSTER_ID=VGhlIG1hbnVhbCdzIG93bg

broker() {
    : >/var/log/broker.log
    background rollway dev --data /var/lib/rollway "$@" >>/var/log/broker.log 2>&1
    eventually grep -qw ready /var/log/broker.log
}

# Machines share the network, in which each has an address. A server that starts on one keeps that machine's folders.
on() {
    local folder
    for folder in /var/lib /etc/rollway /etc/kafka; do
        mkdir -p "/machines/$1$folder" "$folder"
        mount --bind "/machines/$1$folder" "$folder"
    done
    hostname "$1"
}
for page_number in 1 2 3; do
    printf '127.0.%s %s\n' "1.$page_number" "m$page_number" "2.$page_number" "k$page_number" >>/etc/hosts
done

# On the shared network, all addresses of a machine are its one address.
configure() {
    sed -E "s/=CLUSTER_ID/=$CLUSTER_ID/; s#(://|listen=):#\1$(hostname):#g" >>/etc/rollway/server.properties
}

for_this_machine() {
    local host
    host=$(hostname)
    sed "/^# this machine/{n; s/m1/$host/g; s/1\$/${host#m}/}"
}

serve() {
    local machine
    for machine in "${@:2}"; do
        on "$machine"
        systemctl "$1" rollway
    done
}

three_machines() {
    local machine
    for machine in m1 m2 m3; do
        on $machine
        block controller.quorum.voters=1@m1 docs/operations/cluster.md | for_this_machine | configure
    done
    serve start m1 m2 m3
    healthy
}

is_healthy() {
    local told
    told=$(rollway -b m1:9092 cluster health) && [[ $told == *"brokers 3 "* ]] && return
    echo "$told"
    false
}
healthy() { patience=120 eventually is_healthy; }

install_kafka() {
    local tool
    [ -n "$page_jars" ] || { echo "Apache Kafka's jars are missing"; exit 77; }
    mkdir bin
    for tool in configs console-share-consumer server-start server-stop storage; do
        ln -s /usr/local/bin/kafka "bin/kafka-$tool.sh"
    done
    ln -s /usr/local/bin/kafka bin/connect-mirror-maker.sh
    PATH+=:$PWD/bin
    export patience=180 # on a busy machine Java takes over a minute to start
}
