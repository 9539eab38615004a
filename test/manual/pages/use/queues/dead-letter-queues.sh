# shellcheck shell=bash
broker
rollway topic create orders
for code in rejected parse; do
    echo "an order" | rollway produce orders.dlq -H rollway.dlq.topic=orders -H rollway.dlq.code=$code -H rollway.dlq.reason=test
done
run 'dlq list'
shows 'orders.dlq +1 +2 '
run --dry-run
same '' "$(rollway consume orders -o start -e)"
run --where
same 'an order' "$(rollway consume orders -o start -e)"
run --remove
same '' "$(rollway consume orders.dlq -o start -e)"
