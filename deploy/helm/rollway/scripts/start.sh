#!/bin/bash
# Starts the node of this pod. What differs between the nodes is set here; server.properties has the rest.
set -euo pipefail

refuse() {
    echo "$1" >&2
    exit 2
}

node=${POD_NAME##*-}
roles=broker
listeners=CLIENTS://:9092,BROKERS://:9093
advertised=CLIENTS://$POD_NAME.$NODES_DOMAIN:9092,BROKERS://$POD_NAME.$NODES_DOMAIN:9093

if ((node < VOTERS)); then
    roles+=,controller
    listeners+=,CONTROLLER://:9094
fi

if [[ -v EXTERNAL_HOST ]]; then
    host=${EXTERNAL_HOST//'{node}'/$node}
    [[ $host != *:* ]] || host=[$host]
    port=9095
    [[ ! -v FIRST_NODE_PORT ]] || port=$((FIRST_NODE_PORT + node))
    listeners+=,EXTERNAL://:9095
    advertised+=,EXTERNAL://$host:$port
fi

if [[ -v ZONE ]]; then
    [[ $ZONE ]] || refuse "racksFromZones: this pod has no label topology.kubernetes.io/zone; that needs Kubernetes 1.35 and machines with that label"
    export ROLLWAY_BROKER_RACK=$ZONE
fi

if [[ -d /etc/rollway-users ]]; then
    [[ -s /etc/rollway-users/node && -s /etc/rollway-users/admin ]] || refuse "auth.secret needs the keys node and admin"
    [[ $(</etc/rollway-users/node) != *[\"\\]* ]] || refuse "auth.secret: the password of node may have no quote and no backslash"
fi

export ROLLWAY_NODE_ID=$node ROLLWAY_PROCESS_ROLES=$roles ROLLWAY_LISTENERS=$listeners ROLLWAY_ADVERTISED_LISTENERS=$advertised
exec rollway server --config /etc/rollway/server.properties
