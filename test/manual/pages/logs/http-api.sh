# shellcheck shell=bash
broker
echo '{"level":"warn","msg":"timeout talking to db"}' | rollway produce logs
run api/v1/search
shows 'talking to db'
