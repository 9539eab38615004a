# shellcheck shell=bash disable=SC2154
start 'rollway dev'
server=$!
as_shown

start '--group billing'
first=$! first_terminal=$page_out
shows milk
start '--group billing'
second=$! second_terminal=$page_out
await 'group describe'
run ann:jam
eventually grep -x jam "$first_terminal" "$second_terminal"
eventually grep -x salt "$first_terminal" "$second_terminal"
eventually sh -c 'rollway group describe billing | grep -cE "^orders +(0 +3|1 +2) " | grep -x 2'
stop TERM "$first"
stop TERM "$second"
await 'group list'

await 'took:>1000'
await 'count by'

start Webhook
webhook=$! webhook_terminal=$page_out
eventually bash -c ': </dev/tcp/127.0.0.1/9650'
await 'alert list'
eventually grep -x 'PaymentFailed is firing' "$webhook_terminal"

curl -sf --compressed -H 'Accept: text/html' localhost:9644/ | grep -ci '<title>'

await 'cluster backup'
stop TERM "$webhook"
stop TERM "$server"
start 'cluster start'
cluster_terminal=$page_out
as_shown
eventually rollway cluster health
await 'cluster health'

await 'cluster health' 8
run --exit
eventually grep -h 'node 3 has ended (signal 9); kill -USR1 [0-9]* starts it again' "$cluster_terminal"{,.err}
eval "$(grep -ohm 1 'kill -USR1 [0-9]*' "$cluster_terminal"{,.err} | tail -n 1)"
await 'log compare'
