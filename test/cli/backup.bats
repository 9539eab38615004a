#!/usr/bin/env bats
# rollway log backup and restore: what comes back, and what is left when they are interrupted.

bats_require_minimum_version 1.5.0
load ../../script/lib.sh
load log_files

# every_kind DIR: a log with all that the format knows, compressed with every codec.
every_kind() {
    for codec in snappy lz4 zstd; do
        seq 100 | "$RW_BIN" -q log import -z "$codec" "codec-$codec"
    done
    python3 "$RW_TOP/test/support/segment.py" "$1" codec-*/"$FIRST.log"
}

# killed N COMMAND...: runs it with files limited to N KiB: the kernel kills it at the byte behind.
killed() {
    local limit=$1
    shift
    (
        ulimit -c 0
        ulimit -f "$limit"
        exec "$@"
    )
}

# refused N COMMAND...: the same, but the write fails.
refused() {
    local limit=$1
    shift
    (
        trap '' XFSZ
        ulimit -f "$limit"
        exec "$@"
    )
}

@test "backup takes what is new, restore brings it back" {
    make_log a
    "$RW_BIN" log backup a saved
    make_log a
    "$RW_BIN" log backup a saved
    "$RW_BIN" log restore saved back
    cmp "a/$FIRST.log" "back/$FIRST.log"
    [ "$("$RW_BIN" log export back | wc -l)" -eq 6000 ]
    "$RW_BIN" log verify back
    make_log back
    [ "$("$RW_BIN" log export back | wc -l)" -eq 9000 ]
    run "$RW_BIN" log restore saved back
    [ "$status" -eq 6 ]
    # Nothing is copied twice, and what is no longer needed is gone.
    "$RW_BIN" log backup --json a saved | python 'assert d[0]["copied"] == 0 and d[0]["end_offset"] == 6000'
    [ "$(find saved -name '*.log.*' | wc -l)" -eq 1 ]
}

@test "everything that the format knows comes back byte by byte" {
    every_kind a
    "$RW_BIN" log backup a saved
    "$RW_BIN" log restore saved back
    for f in a/*.log a/leader-epoch-checkpoint; do cmp "$f" "back/${f##*/}"; done
    [ "$(find back -name '*.log' | wc -l)" -eq 2 ]
    "$RW_BIN" log verify --json a >before
    "$RW_BIN" log verify --json back | sed 's/"back"/"a"/' | cmp before -
    python 'assert d[0]["ok"] and d[0]["batches"] == 17 and d[0]["end_offset"] == 1006' <before
    "$RW_BIN" log dump --json back/*1006.snapshot | python 'assert {x["producer_id"] for x in d} == {7, 9, 11}'
    # A copy of the copy is the same.
    "$RW_BIN" log backup back saved-again
    "$RW_BIN" log restore saved-again once-more
    for f in a/*.log a/leader-epoch-checkpoint; do cmp "$f" "once-more/${f##*/}"; done
}

@test "other records of the same size are not taken for those of the last backup" {
    echo aaaa | "$RW_BIN" -q log import a
    "$RW_BIN" log backup a saved
    "$RW_BIN" log truncate --to 0 --yes a
    echo bbbb | "$RW_BIN" -q log import a
    "$RW_BIN" log backup a saved
    "$RW_BIN" log restore saved back
    [ "$("$RW_BIN" log export back)" = bbbb ]
}

@test "a file of the backup that has rotted is copied again" {
    make_log a
    "$RW_BIN" log backup a saved
    flip saved/"$FIRST".log.* 200
    "$RW_BIN" log backup a saved
    "$RW_BIN" log restore saved back
    cmp "a/$FIRST.log" "back/$FIRST.log"
}

@test "an interrupted backup leaves the one before" {
    make_log a
    "$RW_BIN" log backup a saved
    cp "a/$FIRST.log" before.log
    make_log a
    size=$(($(stat -c %s before.log) / 1024 + 8))
    for how in killed refused; do
        run $how $size "$RW_BIN" log backup a saved
        echo "$how: $status $output"
        [ "$status" -ne 0 ]
        "$RW_BIN" log restore saved "back-$how"
        cmp before.log "back-$how/$FIRST.log"
        [ "$("$RW_BIN" log export "back-$how" | wc -l)" -eq 3000 ]
    done
    "$RW_BIN" log backup a saved
    [ "$(find saved -name '*.tmp' | wc -l)" -eq 0 ]
    "$RW_BIN" log restore saved back
    [ "$("$RW_BIN" log export back | wc -l)" -eq 6000 ]
}

@test "a backup that is cut off, or whose manifest was changed, is not restored" {
    make_log a
    "$RW_BIN" log backup a saved
    for change in 's/^end 3000/end 2999/' 's/^start 0/start 1/' '$d' '3d'; do
        rm -rf changed
        cp -r saved changed
        sed -i "$change" changed/rollway-backup.manifest
        run "$RW_BIN" log restore changed back
        [ "$status" -eq 1 ]
        [ ! -e back ]
    done
    sed -i 's/^rollway-backup 2/rollway-backup 9/' saved/rollway-backup.manifest
    run "$RW_BIN" log restore saved back
    [ "$status" -eq 1 ]
    [[ "$output" == *"another version"* ]]
    run "$RW_BIN" log backup a saved
    [ "$status" -eq 6 ]
}

@test "a damaged backup is not restored" {
    make_log a
    "$RW_BIN" log backup a saved
    flip saved/"$FIRST".log.* 200
    run "$RW_BIN" log restore saved back
    echo "$output"
    [ "$status" -eq 8 ]
    [[ "$output" == *"saved/$FIRST.log."* ]]
    [ ! -e back ]
    rm saved/"$FIRST".log.*
    run "$RW_BIN" log restore saved back
    [ "$status" -eq 8 ]
    [ ! -e back ]
}

@test "an interrupted restore leaves nothing that opens as a log, and can be done again" {
    make_log a
    make_log a
    "$RW_BIN" log backup a saved
    for how in killed refused; do
        run $how 16 "$RW_BIN" log restore saved back
        echo "$how: $status $output"
        [ "$status" -ne 0 ]
        [ ! -e back ]
        run "$RW_BIN" log verify .
        [[ "$output" != *restoring* ]]
    done
    "$RW_BIN" log restore saved back
    cmp "a/$FIRST.log" "back/$FIRST.log"
    [ -z "$(find . -name '*restoring*')" ]
}

@test "damage is copied with everything healthy, told, and comes back so" {
    for i in 1 2 3 4 5; do echo "rec$i" | "$RW_BIN" -q log import a; done
    flip "a/$FIRST.log" 214 # in the value of the third record
    run "$RW_BIN" log backup a saved
    echo "$output"
    [ "$status" -eq 8 ]
    [[ "$output" == *"corrupt"* ]]
    run "$RW_BIN" log restore saved back
    [ "$status" -eq 8 ]
    cmp "a/$FIRST.log" "back/$FIRST.log"
    # Also after a writer had it open, which would cut off what a crash left torn.
    echo rec6 | "$RW_BIN" -q log import back
    run "$RW_BIN" --quiet log export back
    [ "$status" -eq 8 ]
    [[ "$output" == *rec1*rec2*rec4*rec5*rec6* ]]
    [[ "$output" != *rec3* ]]
}

@test "damage at the end, in an older segment, or behind a recovery point that is too low" {
    for i in 1 2 3 4 5; do echo "rec$i" | "$RW_BIN" -q log import end; done
    flip "end/$FIRST.log" 310 # the last batch, which was durable
    run "$RW_BIN" log backup end saved-end
    [ "$status" -eq 8 ]
    run "$RW_BIN" log restore saved-end back-end
    [ "$status" -eq 8 ]
    cmp "end/$FIRST.log" "back-end/$FIRST.log"
    # Its offset is not given again.
    echo rec6 | "$RW_BIN" -q log import back-end
    run "$RW_BIN" --quiet log export -f json back-end
    [[ "$output" == *'"offset":5,'*rec6* ]]

    every_kind old
    flip "old/$FIRST.log" 100
    run "$RW_BIN" log backup old saved-old
    [ "$status" -eq 8 ]
    run "$RW_BIN" log restore saved-old back-old
    [ "$status" -eq 8 ]
    for f in old/*.log; do cmp "$f" "back-old/${f##*/}"; done

    for i in 1 2 3 4 5; do echo "rec$i" | "$RW_BIN" -q log import low; done
    rm low/*checkpoint low/.rollway-clean # as after a crash, or beside a broker
    flip "low/$FIRST.log" 214
    run "$RW_BIN" log backup low saved-low
    [ "$status" -eq 8 ]
    run "$RW_BIN" log restore saved-low back-low
    run "$RW_BIN" --quiet log export back-low
    [[ "$output" == *rec2*rec4*rec5* ]]
}

@test "a torn end and zeros behind the end are no damage" {
    make_log a
    cp "a/$FIRST.log" whole.log
    head -c 40 /dev/urandom >>"a/$FIRST.log"
    rm -f a/.rollway-clean
    "$RW_BIN" log backup a saved
    "$RW_BIN" log restore saved back
    cmp whole.log "back/$FIRST.log"
    make_log b
    truncate -s +100000 "b/$FIRST.log"
    "$RW_BIN" log backup b saved-b
    "$RW_BIN" log restore saved-b back-b
    cmp whole.log "back-b/$FIRST.log" || [ "$(stat -c %s whole.log)" -eq "$(stat -c %s "back-b/$FIRST.log")" ]
}

@test "where the log begins comes back, whatever the directory is called" {
    for i in 1 2 3 4 5 6; do echo "rec$i" | "$RW_BIN" -q log import a; done
    printf '0\n1\na 0 4\n' >a/log-start-offset-checkpoint
    "$RW_BIN" log backup a saved
    "$RW_BIN" log restore saved "other name"
    [ "$("$RW_BIN" log export "other name" | head -n 1)" = rec5 ]
    (cd a && "$RW_BIN" log backup . ../saved-dot && "$RW_BIN" log backup ../a ../saved-dot)
    grep -q '^start 4$' saved-dot/rollway-backup.manifest
}

@test "a backup is not put over something else" {
    make_log a
    make_log b
    "$RW_BIN" log backup a saved
    run "$RW_BIN" log backup b saved
    [ "$status" -eq 6 ]
    run "$RW_BIN" log backup a b
    [ "$status" -eq 6 ]
    mkdir several
    cp -r a b several
    run "$RW_BIN" log backup several saved
    [ "$status" -eq 6 ]
    "$RW_BIN" log restore saved back
    mkdir full
    echo x >full/file
    run "$RW_BIN" log restore saved full
    [ "$status" -eq 6 ]
    [ "$(ls full)" = file ]
    mkdir empty
    "$RW_BIN" log restore saved empty
    cmp "a/$FIRST.log" "empty/$FIRST.log"
}

@test "the logs of a directory: one is dropped, one is damaged, one is restored alone" {
    mkdir logs
    for l in x y z; do make_log "logs/$l"; done
    "$RW_BIN" log backup logs saved
    rm -r logs/x
    flip "logs/y/$FIRST.log" 200
    run "$RW_BIN" log backup logs saved
    [ "$status" -eq 8 ]
    [ ! -e saved/x ]
    run "$RW_BIN" log restore saved all
    [ "$status" -eq 8 ]
    [ "$(ls all)" = "y
z" ]
    cmp "logs/y/$FIRST.log" "all/y/$FIRST.log"
    "$RW_BIN" log restore saved/z alone
    cmp "logs/z/$FIRST.log" "alone/$FIRST.log"
}

@test "a data directory comes back: topics, records, producers; what was deleted stays deleted" {
    command -v kcat || skip "kcat is missing"
    rw_broker_start broker
    export ROLLWAY_BROKERS=$RW_BROKER
    "$RW_BIN" topic create t -c segment.bytes=20000
    seq 5000 | kcat -q -b "$RW_BROKER" -P -t t -X enable.idempotence=true -X batch.size=5000
    "$RW_BIN" topic trim t -o 2500 --yes
    "$RW_BIN" log backup broker/data saved # beside the running broker
    echo later | "$RW_BIN" produce t
    rw_broker_stop KILL || true
    mkdir again
    "$RW_BIN" log restore saved again/data
    cmp broker/data/meta.properties again/data/meta.properties
    "$RW_BIN" log dump --json again/data/t-0/*5000.snapshot | python 'assert len(d) == 1 and d[0]["last_sequence"] == 4999'
    rw_broker_start again
    "$RW_BIN" consume t -e >out
    seq 2501 5000 | cmp - out
    [ "$("$RW_BIN" topic describe t -p --plain | cut -f 6)" = 2500 ]
}

@test "corruption in deleted records fails neither a verification nor a backup" {
    rw_broker_start broker
    export ROLLWAY_BROKERS=$RW_BROKER
    "$RW_BIN" topic create t
    seq -f %0900g 4 | "$RW_BIN" produce t --batch-size 1000 # one record in each batch
    "$RW_BIN" topic trim t -o 2 --yes
    rw_broker_stop TERM
    flip "broker/data/t-0/$FIRST.log" 1500
    "$RW_BIN" log verify broker/data
    "$RW_BIN" log backup broker/data saved
    mkdir again
    "$RW_BIN" log restore saved again/data
    rw_broker_start again
    [ "$("$RW_BIN" consume t -e | sed 's/^0*//' | xargs)" = "3 4" ]
    flip "broker/data/t-0/$FIRST.log" 2500
    fails 8 DAMAGED log verify broker/data
    fails 8 corrupt log backup broker/data saved
}

@test "backups beside a writer are whole, each of them" {
    rw_broker_start broker
    export ROLLWAY_BROKERS=$RW_BROKER
    "$RW_BIN" topic create t -c segment.bytes=100000
    seq -f "0-%.0f" 2000 | "$RW_BIN" produce t
    (for i in $(seq 19); do seq -f "$i-%.0f" 2000 | "$RW_BIN" produce t || exit 1; done) 3>&- &
    writer=$!
    for i in 1 2 3 4; do
        "$RW_BIN" log backup broker/data saved
        "$RW_BIN" log restore saved/t-0 "back-$i"
        "$RW_BIN" log verify "back-$i"
    done
    wait "$writer"
    "$RW_BIN" log backup broker/data saved
    "$RW_BIN" log restore saved/t-0 back
    [ "$("$RW_BIN" log export back | wc -l)" -eq 40000 ]
    for f in broker/data/t-0/*.log; do
        # The last segment may have zeros ahead of its end while it is written.
        cmp -n "$(stat -c %s "back/${f##*/}")" "$f" "back/${f##*/}"
    done
}

@test "a broker refuses a data directory whose restore was interrupted; a partition goes back into one" {
    rw_broker_start broker
    seq 9000 | "$RW_BIN" produce -b "$RW_BROKER" t
    "$RW_BIN" topic trim t -b "$RW_BROKER" -o 100 --yes
    "$RW_BIN" log backup broker/data saved
    rw_broker_stop TERM
    mkdir again
    run killed 16 "$RW_BIN" log restore saved again/data
    [ "$status" -ne 0 ]
    run timeout 20 "$RW_BIN" server --data again/data --set listeners=PLAINTEXT://127.0.0.1:0 \
        --set rollway.http.listen=127.0.0.1:0
    echo "$output"
    [ "$status" -ne 0 ]
    [ "$status" -ne 124 ]
    [[ "$output" == *"meta.properties"* ]]
    "$RW_BIN" log restore saved again/data
    cmp "broker/data/t-0/$FIRST.log" "again/data/t-0/$FIRST.log"

    rm -r broker/data/t-0
    rm broker/data/*checkpoint
    "$RW_BIN" log restore saved/t-0 broker/data/t-0
    unset RW_PORT RW_HTTP_PORT
    rw_broker_start broker
    [ "$("$RW_BIN" consume -b "$RW_BROKER" t -e | head -n 1)" = 101 ]
    run "$RW_BIN" log restore saved/t-0 broker/data/t-1
    [ "$status" -eq 6 ]
    [[ "$output" == *"stop the broker"* ]]
}

# start DIR [OPTION...]: a broker on new ports, which the following commands talk to.
start() {
    unset RW_PORT RW_HTTP_PORT
    rw_broker_start "$@"
    export ROLLWAY_BROKERS=$RW_BROKER
}

# fails STATUS TEXT ARGUMENT...: rollway exits with STATUS and says TEXT.
fails() {
    local code=0
    "$RW_BIN" "${@:3}" >said 2>&1 || code=$?
    cat said
    [ "$code" -eq "$1" ] || return
    grep -qF "$2" said
}

# omit TEXT MANIFEST: removes the lines with TEXT and corrects the checksum.
omit() {
    PYTHONPATH=$RW_TOP/test/support python3 -B -c "import sys, segment
lines = open(sys.argv[2]).readlines()[:-1]
text = ''.join(line for line in lines if sys.argv[1] not in line)
open(sys.argv[2], 'w').write(text + 'checksum %08x\n' % segment.crc32c(text.encode()))" "$@"
}

@test "metadata snapshots come back, and so do topics with a leading dot or the longest name" {
    meta=__cluster_metadata-0
    long=$(printf 'x%.0s' {1..249})
    start broker --set metadata.log.max.record.bytes.between.snapshots=1
    echo dot | "$RW_BIN" produce .t
    rw_broker_stop TERM
    "$RW_BIN" log backup broker/data saved
    "$RW_BIN" log restore "saved/$meta" older
    omit .checkpoint saved/rollway-backup.manifest # as earlier versions wrote it
    fails 8 "left the snapshot" log restore saved partial
    [ "$("$RW_BIN" log export partial/.t-0)" = dot ]
    start broker --set metadata.log.max.record.bytes.between.snapshots=1
    echo long | "$RW_BIN" produce "$long"
    rw_broker_stop TERM
    "$RW_BIN" log verify --json broker/data | grep -F /.t-0

    # What a backup sees when the snapshot is replaced after it has opened the log.
    rm broker/data/.kafka_cleanshutdown broker/data/$meta/*.{log,index,timeindex}
    cp older/*.log broker/data/$meta
    echo '{}' >broker/data/$meta/quorum-state
    "$RW_BIN" log backup broker/data saved
    [ "$(find saved -name '*.checkpoint.*' | wc -l)" -eq 1 ]
    truncate -s -75 broker/data/$meta/*.checkpoint # its footer, a whole batch
    fails 8 corrupt log backup broker/data cut
    fails 8 "snapshot (*.checkpoint) is missing or corrupt" log verify broker/data
    cp saved/$meta/*.checkpoint.* broker/data/$meta/*.checkpoint
    "$RW_BIN" log verify broker/data
    flip broker/data/$meta/*.checkpoint 70
    fails 8 corrupt log backup broker/data damaged
    rm broker/data/$meta/*.checkpoint
    fails 8 "snapshot (*.checkpoint) is missing" log backup broker/data saved

    mkdir again
    fails 8 "was incomplete" log restore saved again/data
    cmp {broker,again}/data/$meta/quorum-state
    start again
    [ "$("$RW_BIN" consume .t "$long" -e | sort | xargs)" = "dot long" ]
}

@test "a loss does not spread to the backup, a deletion does; a partition needs its topic's id" {
    start broker
    for t in lost deleted recreated; do echo "$t" | "$RW_BIN" produce "$t"; done
    "$RW_BIN" log backup broker/data saved
    cp -r saved first
    "$RW_BIN" topic delete deleted recreated --yes
    "$RW_BIN" topic create recreated
    rw_broker_stop TERM
    "$RW_BIN" log backup broker/data saved
    [ "$(echo saved/[a-z]*-0)" = saved/lost-0 ]
    fails 5 "no such topic" log restore first/deleted-0 broker/data/deleted-0
    fails 6 "another id" log restore first/recreated-0 broker/data/recreated-0
    [ ! -e broker/data/recreated-0 ]

    truncate -s 0 broker/data/lost-0/*.log
    rm broker/data/*checkpoint
    fails 8 "lost-0 is missing or empty" log backup broker/data saved
    rm -r broker/data/lost-0
    fails 8 "lost-0 is missing" log backup broker/data saved
    cp saved/rollway-backup.manifest manifest
    cp -r broker/data other
    rm -r other/__cluster_metadata-0/*
    cp first/__cluster_metadata-0/"$FIRST".log.* "other/__cluster_metadata-0/$FIRST.log"
    fails 8 "missing or older" log backup other saved
    for key in cluster.id directory.id; do
        sed "s/^$key=.*/$key=MkU3OEVBNTcwNTJENDM2Qg/" broker/data/meta.properties >other/meta.properties
        fails 6 "another data directory" log backup other saved
    done
    cmp manifest saved/rollway-backup.manifest
    "$RW_BIN" log restore saved/lost-0 broker/data/lost-0
    [ "$("$RW_BIN" log export broker/data/lost-0)" = lost ]
    flip saved/meta.properties.* 25 # a damaged id is not another id
    "$RW_BIN" log backup broker/data saved
}

@test "a first backup reports a partition or a metadata log that is missing" {
    start broker
    for t in lost kept; do echo "$t" | "$RW_BIN" produce "$t"; done
    "$RW_BIN" topic create empty
    rw_broker_stop TERM
    "$RW_BIN" log backup broker/data whole
    rm -r broker/data/lost-0
    fails 8 "lost-0 is missing, and its topic still exists" log backup broker/data saved
    fails 8 "lost-0 is missing" log backup broker/data saved
    fails 8 "was incomplete" log restore saved back
    [ "$("$RW_BIN" log export back/kept-0)" = kept ]
    rm -r broker/data/__cluster_metadata-0
    fails 8 "metadata log of broker/data is missing" log backup broker/data second
    rm broker/data/.rollway-controller # as on a node that is only a broker
    fails 8 "lost-0 is missing, and the broker had it" log backup broker/data third
    grep "has no metadata log" said
    mkdir broker/data/__cluster_metadata-0
    fails 8 "metadata log of broker/data is missing" log backup broker/data fourth

    # A restored directory has neither summaries nor the mark.
    "$RW_BIN" log restore whole restored
    rm -r restored/lost-0
    fails 8 "lost-0 is missing" log backup restored fifth
    rm -r restored/__cluster_metadata-0
    fails 8 "metadata log of restored is missing" log backup restored sixth
}

@test "a first backup takes no deleted topic for a loss, though the checkpoint lists it" {
    start broker
    for t in deleted recreated; do echo "$t" | "$RW_BIN" produce "$t"; done
    rw_broker_stop TERM
    mkdir stale
    cp broker/data/{recovery-point-offset-checkpoint,rollway-partition-summaries} stale
    start broker
    "$RW_BIN" topic delete deleted recreated --yes
    "$RW_BIN" topic create recreated
    "$RW_BIN" log backup broker/data live
    rw_broker_stop TERM
    cp stale/* broker/data
    [ ! -e broker/data/recreated-0 ]
    run -0 "$RW_BIN" log backup broker/data stopped
    [[ "$output" != *missing* ]]
    rm broker/data/rollway-partition-summaries
    run -0 "$RW_BIN" log backup broker/data without-summaries
    [[ "$output" == *"recreated-0 had records and is missing, which is expected only if"* ]]
    [[ "$output" != *deleted-0* ]]
}

@test "a first backup reports a missing partition that only the high watermarks list" {
    start broker --set replica.high.watermark.checkpoint.interval.ms=50
    for t in lost kept; do echo "$t" | "$RW_BIN" produce "$t"; done
    timeout 60 sh -c 'until grep -qs "^lost 0 1" broker/data/replication-*; do sleep 0.05; done'
    rw_broker_stop KILL || [ $? -eq 137 ]
    run ! grep -qs "^lost" broker/data/recovery-point-offset-checkpoint
    rm -rf broker/data/{lost-0,rollway-partition-summaries}
    fails 8 "lost-0 is missing, and its topic still exists" log backup broker/data saved
}

@test "a node that is only a broker keeps the last copy of a partition that is missing" {
    start broker
    for t in lost kept; do echo "$t" | "$RW_BIN" produce "$t"; done
    rw_broker_stop TERM
    rm -r broker/data/{__cluster_metadata-0,.rollway-controller}
    "$RW_BIN" log backup broker/data saved
    rm -r broker/data/lost-0
    fails 8 "the backup keeps its last copy" log backup broker/data saved
    rm broker/data/.kafka_cleanshutdown # as while it runs
    run -0 "$RW_BIN" log backup broker/data saved
    [[ "$output" == *"lost-0 had records and is missing"*"its last copy is kept"* ]]
    "$RW_BIN" log restore saved back
    [ "$("$RW_BIN" log export back/lost-0)" = lost ]
}

@test "a log that has lost whole batches is reported, and its longer copy is kept" {
    start broker
    echo one | "$RW_BIN" produce t
    rw_broker_stop TERM
    size=$(stat -c %s "broker/data/t-0/$FIRST.log")
    start broker
    echo two | "$RW_BIN" produce t
    rw_broker_stop TERM
    "$RW_BIN" log backup broker/data saved
    truncate -s "$size" "broker/data/t-0/$FIRST.log"
    for path in broker/data broker/data/t-0; do
        fails 8 "offsets 1 to 1 were synced and are missing" log verify "$path"
        grep "t-0: INCOMPLETE" said
    done
    fails 8 "offsets 1 to 1 are missing or corrupt" log backup broker/data saved
    truncate -s "$((size - 1))" "broker/data/t-0/$FIRST.log"
    fails 8 "t-0" log backup broker/data saved
    "$RW_BIN" log restore saved back
    [ "$("$RW_BIN" log export back/t-0 | xargs)" = "one two" ]
    truncate -s 0 "broker/data/t-0/$FIRST.log"
    fails 8 "offsets 0 to 1 were synced and are missing" log backup broker/data first
    fails 8 "was incomplete" log restore first incomplete
    rm "broker/data/t-0/$FIRST.log"
    fails 8 "t-0 had records and is missing" log verify broker/data
}

@test "verify notices that the newest segment was lost after a kill" {
    start broker --set replica.high.watermark.checkpoint.interval.ms=3600000
    "$RW_BIN" topic create t --config segment.bytes=1024
    for value in one two; do printf '%s%1000s\n' "$value" '' | "$RW_BIN" produce t; done
    rw_broker_stop KILL || [ $? -eq 137 ]
    rm -f broker/data/{rollway-journal-*,t-0/00000000000000000001.log}
    fails 8 "offsets 1 to 1 were synced and are missing" log verify broker/data
}

@test "a log that has lost its first segment does not cost the backup its copy" {
    start broker
    "$RW_BIN" topic create t --config segment.bytes=1024
    for value in one two; do printf '%s%1000s\n' "$value" '' | "$RW_BIN" produce t; done
    rw_broker_stop TERM
    "$RW_BIN" log backup broker/data saved
    rm "broker/data/t-0/$FIRST.log"
    "$RW_BIN" log backup broker/data saved 2>said
    grep "offsets 0 to 2, is kept in" said
    "$RW_BIN" log restore saved/t-0/before-damage-* back
    [ "$("$RW_BIN" log export back | xargs)" = "one two" ]
}

@test "a cut that only the high watermark shows does not replace the longer copy" {
    start broker --set replica.high.watermark.checkpoint.interval.ms=50
    echo one | "$RW_BIN" produce t
    timeout 60 sh -c 'until grep -qs "^t 0 1" broker/data/replication-*; do sleep 0.05; done'
    rw_broker_stop KILL || [ $? -eq 137 ]
    rm -rf broker/data/{__cluster_metadata-0,.rollway-controller,rollway-journal-*}
    "$RW_BIN" log backup broker/data saved
    truncate -s 0 "broker/data/t-0/$FIRST.log"
    fails 8 "its last copy has them" log backup broker/data saved
}

@test "a metadata log that was cut does not replace its copy" {
    start broker
    "$RW_BIN" topic create t
    echo one | "$RW_BIN" produce t
    rw_broker_stop TERM
    cp -r broker/data/__cluster_metadata-0 older
    start broker
    "$RW_BIN" topic create u
    rw_broker_stop TERM
    "$RW_BIN" log backup broker/data saved
    cp older/* broker/data/__cluster_metadata-0
    fails 8 "missing or older than that in saved" log backup broker/data saved
    truncate -s 0 "broker/data/__cluster_metadata-0/$FIRST.log"
    fails 8 "metadata log of broker/data is missing" log backup broker/data first
    rm -r broker/data/__cluster_metadata-0
    fails 8 "__cluster_metadata-0 had records and is missing" log verify broker/data
}

@test "a first backup and verify report a metadata log that was cut" {
    local log=broker/data/__cluster_metadata-0/$FIRST.log
    start broker
    echo one | "$RW_BIN" produce t
    rw_broker_stop TERM
    cp -r broker/data whole
    start broker
    "$RW_BIN" topic create u
    rw_broker_stop TERM
    "$RW_BIN" log verify broker/data
    truncate -s -1 "$log"
    fails 8 "copied with its corruption" log backup broker/data torn
    cp "whole/__cluster_metadata-0/$FIRST.log" "$log"
    fails 8 "were synced and are missing" log verify broker/data
    fails 8 "were synced and are missing" log backup broker/data first
    fails 8 "was incomplete" log restore first back
    rm broker/data/.kafka_cleanshutdown
    truncate -s 0 "$log"
    fails 8 "is empty, but partitions have records" log verify broker/data
}

@test "damage does not replace the only intact copy, and new records are copied all the same" {
    start broker
    "$RW_BIN" topic create t -c segment.bytes=1024
    seq -f %0900g 4 | "$RW_BIN" produce t --batch-size 1000
    "$RW_BIN" log backup broker/data saved
    seq -f %0900g 5 6 | "$RW_BIN" produce t --batch-size 1000
    rw_broker_stop TERM
    rm broker/data/t-0/00000000000000000001.*
    fails 8 "from before the corruption, offsets 0 to 4, is kept in saved/t-0/" log backup broker/data saved
    fails 8 "copied with its corruption" log backup broker/data saved
    aside=(saved/t-0/before-damage-*)
    [ ${#aside[@]} -eq 1 ]
    "$RW_BIN" log restore "${aside[0]}" intact
    [ "$("$RW_BIN" log export intact | sed 's/^0*//' | xargs)" = "1 2 3 4" ]
    run -8 "$RW_BIN" log restore saved back
    [ "$("$RW_BIN" -q log export back/t-0 2>/dev/null | sed 's/^0*//' | xargs)" = "1 3 4 5 6" ]
    rm broker/data/t-0/00000000000000000002.* # the gap grows, and is still one
    fails 8 "from before the corruption, offsets 0 to 6" log backup broker/data saved
}

@test "a copy that is set aside without one of its files says so" {
    for i in 1 2 3 4 5; do echo "rec$i" | "$RW_BIN" -q log import a; done
    "$RW_BIN" log backup a saved
    rm saved/"$FIRST".log.*
    flip "a/$FIRST.log" 214
    fails 8 "lacks $FIRST.log" log backup a saved
}

@test "the copy from before damage is set aside also where hard links are not possible" {
    command -v strace || skip "strace is missing"
    for i in 1 2 3 4 5; do echo "rec$i" | "$RW_BIN" -q log import a; done
    "$RW_BIN" log backup a saved
    flip "a/$FIRST.log" 214
    run -8 strace -f -o calls -e trace=/^link -e inject=/^link:error=EPERM "$RW_BIN" log backup a saved
    grep INJECTED calls
    "$RW_BIN" log restore saved/before-damage-* intact
    [ "$("$RW_BIN" log export intact | xargs)" = "rec1 rec2 rec3 rec4 rec5" ]
}

@test "a log of its own that has lost whole batches is reported, and one that was cut is not" {
    for word in one two; do echo "$word" | "$RW_BIN" log import a; done
    cp -r a b
    "$RW_BIN" log backup a saved
    "$RW_BIN" log backup b other
    truncate -s 0 "a/$FIRST.log"
    fails 8 "offsets 0 to 1 were synced and are missing" log verify a
    fails 8 "its last copy has them" log backup a saved
    "$RW_BIN" log truncate b --to 1 --yes
    "$RW_BIN" log verify b
    run -0 "$RW_BIN" log backup b other
    [[ "$output" == *"b was truncated since the last backup"* ]]
}

@test "a log may have more files than the soft limit allows" {
    start broker
    "$RW_BIN" topic create t -c segment.bytes=1024
    seq -f %0900g 20 | "$RW_BIN" produce t --batch-size 1000
    rw_broker_stop TERM
    limited() { prlimit --nofile=32: "$RW_BIN" log "$@"; }
    limited backup broker/data/t-0 saved
    limited restore saved back
    limited verify back
    [ "$(limited export back | wc -l)" -eq 20 ]
}

@test "a trimmed partition behind a link keeps its start, and its copy when it is emptied" {
    start broker
    "$RW_BIN" topic create t -c segment.bytes=1024
    seq -f %0400g 4 | "$RW_BIN" produce t --batch-size 1000
    "$RW_BIN" topic trim t -o 3 --yes
    rw_broker_stop TERM
    mv broker/data/t-0 .
    ln -s "$PWD/t-0" broker/data
    "$RW_BIN" log backup broker/data saved
    find t-0 -name '*.log' | sort | head -n -1 | xargs rm -f
    truncate -s 0 t-0/*.log
    rm broker/data/*checkpoint
    fails 8 "t-0 is missing or empty" log backup broker/data saved
    "$RW_BIN" log restore saved/t-0 back
    [ "$("$RW_BIN" log export back | wc -l)" -eq 1 ]
}

@test "a partition behind a link keeps the link's name, and the broker's lock" {
    start broker
    echo one | "$RW_BIN" produce t
    rw_broker_stop TERM
    mv broker/data/t-0 big
    ln -s "$PWD/big" broker/data/t-0
    start broker
    fails 6 "in use by another process" log truncate broker/data/t-0/. --to 0 --yes
    "$RW_BIN" log backup broker/data saved
    "$RW_BIN" log restore saved back
    [ "$("$RW_BIN" log export back/t-0)" = one ]
    rw_broker_stop TERM
    rm -r big
    fails 8 "the symbolic link is broken" log backup broker/data other
}

# linked: the one record of t-0 lies in big, and the broker is stopped.
linked() {
    start broker
    echo one | "$RW_BIN" produce t
    rw_broker_stop TERM
    mv broker/data/t-0 big
    ln -s "$PWD/big" broker/data/t-0
}

@test "the target of a link is locked while the broker runs" {
    linked
    start broker
    fails 6 "is locked" log truncate big --to 0 --yes
    [ "$("$RW_BIN" log export big)" = one ]
    [ "$(timeout 60 "$RW_BIN" consume t -e)" = one ]
    [ ! -e broker/data/__cluster_metadata-0/.lock ]
    rw_broker_stop TERM
    "$RW_BIN" log truncate broker/data/t-0 --to 0 --yes
}

@test "a link that leads nowhere is named by verify" {
    linked
    rm -r big
    fails 8 "t-0: the symbolic link is broken" log verify broker/data
}

@test "a link that leads nowhere is named by the broker" {
    linked
    rm -r big
    run timeout 60 "$RW_BIN" server --data broker/data --set listeners=PLAINTEXT://127.0.0.1:0 \
        --set rollway.http.listen=127.0.0.1:0
    [ "$status" -eq 1 ]
    [[ "$output" == *"leads nowhere"*"broker/data/t-0"* ]]
}
