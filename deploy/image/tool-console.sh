# shellcheck shell=bash disable=SC2154
# For kafka-tool, which sets the variables: kafka-console-producer and kafka-console-consumer.

FOREVER_MS=999999999999
declare -A properties=([key.separator]=$'\t' [line.separator]=$'\n' [null.literal]=null [print.value]=true)

set_property() {
    case ${tool##*-}:$1 in
    *:key.separator=* | producer:parse.key=* | producer:ignore.error=* | consumer:line.separator=* | \
        consumer:null.literal=* | consumer:print.key=* | consumer:print.value=* | consumer:print.partition=* | \
        consumer:print.offset=* | consumer:print.timestamp=*) properties[${1%%=*}]=${1#*=} ;;
    *) refuse "the property $1" ;;
    esac
}

is_on() {
    local value=${properties[$1]:-}
    [ "${value,,}" = true ]
}

# A property as \xNN for each byte, so that nothing in it has a meaning in a format of rollway.
literal() {
    printf %s "${properties[$1]}" | od -An -v -tx1 | tr -d '\n' | sed 's/ /\\x/g'
}

console_producer() {
    if is_on parse.key && is_on ignore.error; then
        options+=(--key-delimiter "$(literal key.separator)")
    elif is_on parse.key; then
        options+=(--format "%k$(literal key.separator)%v\\n")
    fi
    await_cluster '' max.block.ms
    await_replicas "${topic[0]}"
    await has_topic "${topic[0]}"
    # Java ends a line at LF, CR LF or CR.
    exec rollway produce "${options[@]}" "${topic[@]}" < <(LC_ALL=C exec stdbuf -oL sed 's/\r$//; s/\r/\n/g')
}

console_consumer() {
    local field format=''
    for field in 'timestamp=%a{timestamp-type}:%d' partition=Partition:%p offset=Offset:%o key=%k value=%v; do
        if is_on "print.${field%%=*}"; then format+=${format:+$(literal key.separator)}${field#*=}; fi
    done
    [ -z "$timeout_ms" ] || options+=(--idle-timeout "$((timeout_ms ? timeout_ms : 1))ms")
    await_cluster "${timeout_ms:-$FOREVER_MS}"
    deadline=$((deadline < SECONDS + 60 ? deadline : SECONDS + 60)) await_replicas "${topic[0]}"
    await has_topic "${topic[0]}"
    exec rollway consume --offset "$offset" --format "$format$(literal line.separator)" --null "${properties[null.literal]}" \
        "${options[@]}" "${topic[@]}"
}
