# shellcheck shell=bash
has_records() { same "$(seq 3)" "$(rollway consume "${1:-t}" -o start -e)"; }
lose_all() {
    serve stop m3 m2 m1
    rm -r /machines/*/var/lib/rollway
}

mkdir /backup
echo 'open sesame' >backup.key
three_machines
export ROLLWAY_BROKERS=m1:9092
seq 3 | rollway produce t
rollway cluster backup --passphrase-file backup.key /backup/rollway
lose_all
serve start m1 m2 m3
healthy
confirm 'cluster restore'
has_records

before 'was deleted'
rollway topic delete t --yes
confirm 'was deleted'
confirm '--suffix'
has_records
has_records t.old

lose_all
run 'log restore'
serve start m1
eventually rollway topic describe t
serve start m2 m3
healthy
run 'cluster grow'
has_records
