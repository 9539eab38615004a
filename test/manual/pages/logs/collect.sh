# shellcheck shell=bash
broker
mkdir -p /var/log/nginx
echo '10.0.0.1 - - [23/Nov/2026:06:32:30 +0000] "GET /cart HTTP/1.1" 200 5' >/var/log/nginx/access.log
start --journal
eventually sh -c 'rollway consume logs -o start -e | grep /cart'
run --status
shows 'access.log +0 B'
