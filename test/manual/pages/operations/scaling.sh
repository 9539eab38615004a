# shellcheck shell=bash
on m1
printf '%s\n' listeners=PLAINTEXT://m1:9092 rollway.http.listen=m1:9644 | configure
serve start m1
eventually rollway -b m1:9092 topic create t
seq 3 | rollway -b m1:9092 produce t
# shellcheck disable=SC2034 # for configure
CLUSTER_ID=$(rollway -b m1:9092 cluster info --json | jq -r .cluster_id)
block cluster.id= | configure
serve restart m1
for number in 2 3; do
    on m$number
    block cluster.id= | sed "/^listeners/s/m1/m$number/g" | configure
    printf '%s\n' node.id=$number rollway.http.listen=m$number:9644 | configure
    serve start m$number
done
healthy
run 'cluster grow'
serve stop m1
same "$(seq 3)" "$(rollway -b m2:9092 consume t -o start -e)"
