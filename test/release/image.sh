#!/usr/bin/env bash
# In a container of the image, for script/try-release: its user, its command, its health check. image.sh PORT HTTP_PORT
set -euxo pipefail
[ "$(id -u)" != 0 ]
if rollway-ready "$2"; then exit 1; fi
ROLLWAY_LISTENERS=PLAINTEXT://127.0.0.1:$1 ROLLWAY_HTTP_LISTEN=127.0.0.1:$2 ROLLWAY_HTTP_SEARCH=on \
    rollway server --config /etc/rollway/server.properties &
trap 'kill $!' EXIT
until rollway-ready "$2"; do sleep 0.2; done
echo hello | rollway produce greetings -b "127.0.0.1:$1" -z zstd
[ "$(rollway consume greetings -o start -e -b "127.0.0.1:$1")" = hello ]
trap - EXIT
kill $!
wait $!
