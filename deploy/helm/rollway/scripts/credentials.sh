#!/bin/bash
# Creates the secret $SECRET with random passwords, unless it exists. A hook runs this before anything else is installed or upgraded.
set -euo pipefail

account=/var/run/secrets/kubernetes.io/serviceaccount
host=$KUBERNETES_SERVICE_HOST
[[ $host != *:* ]] || host=[$host]

# ask PATH [OPTION...]: sets status and body.
ask() {
    body=$(curl -sS --noproxy '*' --max-time 60 --cacert $account/ca.crt -H "Authorization: Bearer $(<$account/token)" \
        -w '%{http_code}' "https://$host:$KUBERNETES_SERVICE_PORT$1" "${@:2}")
    status=${body: -3}
    body=${body%???}
}

fail() {
    echo "$1" >&2
    exit 1
}

password() { head -c 20 /dev/urandom | basenc --base32; }

ask "/api/v1/namespaces/$NAMESPACE/secrets/$SECRET"
[[ $status != 200 ]] || exit 0
[[ $status == 404 ]] || fail "cannot look for the secret $SECRET: $status $body"

# Running nodes could not talk to one that restarts with new passwords.
ask "/apis/apps/v1/namespaces/$NAMESPACE/statefulsets/$RELEASE/scale"
[[ $status == 200 || $status == 404 ]] || fail "cannot look for the StatefulSet $RELEASE: $status $body"
[[ ! $body =~ \"replicas\":\ *[1-9] ]] || fail "$IF_RUNNING"

node=$(password) admin=$(password) collect=$(password)
ask "/api/v1/namespaces/$NAMESPACE/secrets" -H 'Content-Type: application/json' --data-binary @- < <(
    printf '{"metadata": {"name": "%s"}, "stringData": {"node": "%s", "admin": "%s", "collect": "%s"}}' \
        "$SECRET" "$node" "$admin" "$collect"
)
[[ $status == 201 ]] || fail "cannot create the secret $SECRET: $status $body"
