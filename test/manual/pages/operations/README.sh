# shellcheck shell=bash
mkdir /backup
broker
seq 3 | rollway produce t
before 'cluster restore'
rollway topic delete t --yes
confirm 'cluster restore'
same "$(seq 3)" "$(rollway consume t -o start -e)"
