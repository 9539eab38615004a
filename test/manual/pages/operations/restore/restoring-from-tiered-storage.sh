# shellcheck shell=bash
background env -C /source/test/manual /usr/bin/python3 -B -c 'import signal, kit.bucket
print(*kit.bucket.Bucket().settings(), "rollway.cold.lag.ms=100", sep="\n", flush=True)
signal.pause()' >bucket.properties
eventually grep lag.ms bucket.properties
broker --config bucket.properties
rollway topic create orders -c remote.storage.enable=true
seq 3 | rollway produce orders
all_is_in() { curl -s localhost:9644/metrics | grep -E '^rollway_cold_lag_bytes\S* 0'; }
eventually all_is_in
old=$!

# The old broker runs on, as in a drill, so that its state arrives whenever it does.
background rollway dev --data /var/lib/new --config bucket.properties --set listeners=PLAINTEXT://localhost:9192 \
    --set rollway.http.listen=off >/var/log/new.log 2>&1
export ROLLWAY_BROKERS=localhost:9192
repeat 'restore --dry'
stop KILL "$old"
run 'cold restore'
shows 'orders +restored'
run take-over
eventually grep rollway.cold.take.over=true /var/log/new.log
same "$(seq 3)" "$(rollway consume orders -o start -e)"
