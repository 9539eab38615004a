# shellcheck shell=bash
needs prometheus-alertmanager
echo '{route: {receiver: nobody}, receivers: [{name: nobody}]}' >/tmp/alertmanager.yml
background prometheus-alertmanager --config.file=/tmp/alertmanager.yml --storage.path=/tmp/alertmanager \
    --web.listen-address=localhost:9093 --cluster.listen-address=
eventually curl -sf localhost:9093/-/ready
broker --set "$(block alertmanager.urls)"
block ManyErrors >shop.yaml
run 'alert try'
shows 'ManyErrors service="shop" severity="page": firing'
before 'alert show'
eventually sh -c 'curl -sf localhost:9093/api/v2/alerts | grep "shop has logged 3 errors" | grep "payment 2 failed"'
