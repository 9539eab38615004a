# shellcheck shell=bash
broker
start 'consume orders'
go_to 'consume orders'
start 'consume orders'
shares() { rollway group describe billing --json | jq -e '[.. | select(.partition?) | .member_id] | group_by(.) | map(length) == [3, 3]'; }
eventually shares
