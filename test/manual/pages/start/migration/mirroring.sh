# shellcheck shell=bash
has_all() { cmp <(rollway -b k1:9092 consume orders -o start -e) <(rollway -b m1:9092 consume orders -o start -e); }

for machine in k1 m1; do
    on $machine
    printf '%s\n' "listeners=PLAINTEXT://$machine:9092" log.dirs=/var/lib/rollway rollway.http.listen=off | configure
    serve start $machine
    eventually rollway -b $machine:9092 topic list
done
seq 3 | rollway -b k1:9092 produce orders
rollway -b k1:9092 consume orders -g billing -o start -e
echo 'an unread order' | rollway -b k1:9092 produce orders

run --dry
start 'cluster mirror'
mirror=$!
eventually has_all
run 'cluster promote'
wait_for "$mirror"
run consume
