# shellcheck shell=bash
run _time:15m
shows 'timeout talking to db'
run 'top 5 host'
shows web1
start --follow
eventually sh -c 'echo level=error msg=broken | rollway produce logs'
shows broken
printf '{"host":"%s","level":"%s","msg":"%s","trace_id":"%s","user":"ann"}\n' \
    a info dialing t1 b info elsewhere t2 a error 'connection refused' t1 | rollway produce logs
run 'connection refused'
shows dialing
run trace_id:in
shows dialing
run user:in
shows error
rollway topic create billing
