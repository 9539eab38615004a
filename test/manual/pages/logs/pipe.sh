# shellcheck shell=bash
needs less
broker
printf '%s\n' '{"level":"info","msg":"fine"}' '{"level":"error","msg":"failed","customer":"acme","http":{"status":503}}' | rollway produce app-logs
echo 'Nov  3 06:32:30 web1 cron[411]: started' >/var/log/syslog
start --to-file
eventually grep failed /var/log/all/app.log
start acme-export
eventually sh -c 'rollway consume acme-export -o start -e | grep failed'
run /var/log/syslog
eventually sh -c 'rollway consume logs -o start -e -f "%k\n" | grep -x web1'
run less
shows 'msg=failed'
