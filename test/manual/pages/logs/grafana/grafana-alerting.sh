# shellcheck shell=bash
broker
rule=$(block 'apiVersion: 1' | /usr/bin/python3 -c 'import sys, yaml
print(yaml.safe_load(sys.stdin)["groups"][0]["rules"][0]["data"][0]["model"]["expr"])')
block FromAlert | grep -qF "'query=$rule'" || fail "the rule has another query than the request"
series() { curl -fsG http://localhost:9644/loki/api/v1/query -d "time=$1" --data-urlencode "query=$rule" | jq '.data.result | length'; }
same 0 "$(series "$(date +%s%N)")"
before absent_over_time
same 1 "$(series "$(date +%s%N)")"
same 0 "$(series "$(date -d '6 minutes' +%s%N)")"
