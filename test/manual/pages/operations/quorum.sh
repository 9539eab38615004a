# shellcheck shell=bash
three_machines
seq 3 | rollway -b m1:9092 produce t
healthy
serve stop m3 m2 m1 # the survivor stays in sync
rm -r /machines/m[23]/var/lib/rollway
on m1
run --yes # as for a single broker, which does no harm here
run --yes
serve start m1
eventually rollway -b m1:9092 topic list
serve start m2 m3
healthy
run 'cluster grow'
same "$(seq 3)" "$(rollway -b m1:9092 consume t -o start -e)"

serve stop m1
cp -r /var/lib/rollway/t-0 /var/lib/rollway/orders-0.ID-stray
serve start m1
eventually rollway -b m1:9092 topic create orders
run 'log export'
same "$(seq 3)" "$(rollway -b m1:9092 consume orders -o start -e)"
