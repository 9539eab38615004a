# shellcheck shell=bash
broker
run orders-value/versions
shows '"id":1'
run schemas/ids/1
shows Order
run config/orders-value
shows FULL
