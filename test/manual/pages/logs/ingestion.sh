# shellcheck shell=bash
printf '%s\n' 'first line' 'second line' >app.log
run api/v1/ingest
same 2 "$(rollway consume app -o start -e | grep -c ' line')"
