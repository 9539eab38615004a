# shellcheck shell=bash
needs kcat
start script/server
server=$!
shows '\bready\b'
run 'kcat -b localhost:9092 -C'
# The page says that acknowledged records survive kill -9.
stop KILL "$server"
background ./script/server >/var/log/broker.log 2>&1
eventually curl -sf localhost:9644/readyz
same 'hello, world' "$(rollway consume greetings -o start -e)"
same "$(seq 1000)" "$(kcat -b localhost:9092 -C -t numbers -o beginning -e -q)"
curl -sf localhost:9644/metrics | grep -c ^rollway_
