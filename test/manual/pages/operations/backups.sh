# shellcheck shell=bash
mkdir /backup
echo 'open sesame' >backup.key
broker
seq 3 | rollway produce t
run 'cluster backup'
rollway topic delete t --yes
rollway cluster restore --yes --passphrase-file backup.key /backup/rollway
same "$(seq 3)" "$(rollway consume t -o start -e)"
