# shellcheck shell=bash
# The commands and the first round. test/cluster/securing.py goes through all rounds under load.
three_machines
same 3 "$(rollway -b m1:9092 cluster health | grep -c 'checklist: auto.create.topics.enable=false, rollway.audit.topic$')"
go_to 'rollway secure'
run 'rollway secure'
for machine in m1 m2 m3; do
    on $machine
    cp "rollway-secure/node-${machine#m}"/{node.pem,ca.crt} /etc/rollway
    block FROM_ROLLWAY_SECURE | sed "s/m1/$machine/g; /FROM_ROLLWAY_SECURE/d" | configure
    grep ^rollway.initial.users rollway-secure/node-1/server.properties | configure
    go_to --check-config
    repeat 'cluster health'
    healthy
done
go_to export
run 'user set' <<<billing-secret
