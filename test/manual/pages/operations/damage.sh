# shellcheck shell=bash
broker
seq 0 46 | rollway produce orders
printf 'harmed\n%.0s' 1 2 3 4 | rollway produce orders -z none
echo behind | rollway produce orders
segment=$(find / -xdev -path '*/orders-0/*.log')
at=$(grep -abo -m 1 harmed "$segment" | head -n 1)
printf '?' | dd of="$segment" bs=1 seek="${at%:*}" conv=notrunc status=none
is_named() { [[ $(rollway cluster health) == *"offsets 47-50"* ]]; }
eventually is_named
confirm give-up
same behind "$(rollway consume orders -o 47 -e)"
