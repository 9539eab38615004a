# shellcheck shell=bash
run _time:15m
shows 'timeout talking to db'
run 'top 5 host'
shows web1
start --follow
eventually sh -c 'echo level=error msg=broken | rollway produce logs'
shows broken
rollway topic create billing
