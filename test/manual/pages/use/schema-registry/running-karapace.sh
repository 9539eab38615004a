# shellcheck shell=bash
rest_is_long
PATH=/opt/karapace/bin:$PATH
needs karapace
takes_writes() { curl -s http://localhost:8081/master_available | grep true; }
broker
first_broker=$!
start '-m karapace'
eventually takes_writes
run orders-value/versions
shows '"id": ?1'
run schemas/ids/1
shows Order
rollway topic describe _schemas -c | grep 'cleanup.policy.*compact'
rollway group list | grep schema-registry

stop KILL
stop KILL "$first_broker"
broker
background python3 -m karapace >/var/log/karapace.log 2>&1
patience=120 eventually takes_writes
curl -fsS http://localhost:8081/schemas/ids/1 | grep Order
# A field without a default cannot be read from the records of the first version.
same 409 "$(jq -n '{schema: ({type: "record", name: "Order", fields: [{name: "sum", type: "long"}]} | tojson)}' |
    curl -s -o /var/log/answer.log -w '%{http_code}' -H 'Content-Type: application/vnd.schemaregistry.v1+json' -d @- \
        http://localhost:8081/subjects/orders-value/versions)"
