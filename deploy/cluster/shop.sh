#!/bin/bash
# A program that logs, so that there is something to see: five orders a second into the topic shop, and a group that reads them.
set -euo pipefail
export TZ=UTC

log() { printf 'time=%(%FT%TZ)T level=%s msg="%s" %s\n' -1 "$@"; }

take_orders() {
    local users=(ann bob cem dana eve) order fields
    for ((order = 1; ; order++)); do
        fields="order=$order user=${users[RANDOM % 5]}"
        case $((RANDOM % 20)) in
        0) log error "payment failed" "$fields status=502 took=3000ms" ;;
        1 | 2) log warn "stock is low" "$fields status=200 took=$((300 + RANDOM % 700))ms" ;;
        *) log info "order placed" "$fields status=200 took=$((5 + RANDOM % 90))ms" ;;
        esac
        sleep 0.2
    done
}

rollway topic create shop --if-not-exists
# Both end when this script does.
take_orders | setpriv --pdeathsig TERM rollway produce shop -H service_name:shop &
setpriv --pdeathsig TERM rollway consume shop -g billing >/dev/null &
wait -n
