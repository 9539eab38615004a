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

# Failback must reopen a topic whose writes were blocked.
rollway -b k1:9092 topic alter orders --set max.message.bytes=78
rollway -b k1:9092 topic create other
background rollway -b m1:9092 cluster mirror --from k1:9092
mirror=$!
eventually has_all
eventually rollway -b m1:9092 topic describe other
run 'topic delete'
eventually has_all

serve stop k1
run 'promote --dry' 7
run 'promote --yes' 7
wait_for "$mirror"
echo 'meanwhile' | rollway -b m1:9092 produce orders

serve start k1
eventually rollway -b k1:9092 topic describe orders
start 'cluster mirror'
mirror=$!
eventually has_all
run 'cluster promote'
wait_for "$mirror"
echo 'the topic is open again' | rollway -b k1:9092 produce orders
