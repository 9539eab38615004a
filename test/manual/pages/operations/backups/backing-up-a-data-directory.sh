# shellcheck shell=bash
has_records() { same "$(seq 3)" "$(rollway consume t -o start -e)"; }

mkdir /backup
broker
seq 3 | rollway produce t
before 'into an empty'
stop
rm -r /var/lib/rollway
run 'into an empty'
mv /var/lib/rollway/t-0 old-t-0
run /var/lib/rollway/t-0
broker
has_records

rollway topic delete t --yes
rollway topic create t
run 'log export'
has_records
