# shellcheck shell=bash disable=SC2154
# For kafka-tool, which sets the variables: kafka-topics, kafka-configs, kafka-consumer-groups and kafka-broker-api-versions.

# With --if-exists, a missing topic is no failure.
if_exists() {
    "$@" || [ "$?$may_be_missing" = "${NOT_FOUND}yes" ]
}

# --topic is a filter, so a missing topic is no failure.
list_topics() {
    rollway topic list --plain "${options[@]}" ${topic[0]:+--internal} |
        TOPIC=${topic[0]:-} awk -F '\t' 'ENVIRON["TOPIC"] == "" || $1 "" == ENVIRON["TOPIC"] { print $1 }'
}

topics_tool() {
    case $verb:$partitions in
    alter:) usage "--alter needs --partitions; kafka-configs changes the configuration" ;;
    alter:*) options+=(--total "$partitions") ;;
    *:?*) options+=(--partitions "$partitions") ;;
    esac
    await_cluster
    case $verb in
    list) list_topics ;;
    create)
        await_replicas "${topic[0]}" "$replicas"
        exec rollway topic create "${options[@]}" "${topic[@]}"
        ;;
    describe)
        [ ${#topic[@]} -gt 0 ] || exec rollway topic list "${options[@]}"
        [ -n "$may_be_missing" ] || exec rollway topic describe "${options[@]}" "${topic[@]}"
        if_exists rollway topic describe "${options[@]}" "${topic[@]}"
        ;;
    alter) if_exists rollway topic add-partitions "${options[@]}" "${topic[@]}" ;;
    delete) if_exists rollway topic delete --yes "${options[@]}" "${topic[@]}" ;;
    esac
}

# add_config_options OPTION LIST: one for each item of a list such as a=1,b=[x,y].
add_config_options() {
    local rest=$2 item='^ *([^,= ]+) *((=) *(\[([^]]*)\]|([^],[]*[^],[ ])?))? *(,(.*))?$'
    while [ -n "$rest" ]; do
        [[ $rest =~ $item ]] || usage "'$2' is not a list such as key=value,key=[a,b]"
        options+=("$1" "${BASH_REMATCH[1]}${BASH_REMATCH[3]}${BASH_REMATCH[5]}${BASH_REMATCH[6]}")
        rest=${BASH_REMATCH[8]}
    done
}

describe_configs() {
    local configs kind=${all:+All}
    configs=$(rollway topic describe --configs --plain -- "$1")
    echo "${kind:-Dynamic} configs for topic $1 are:"
    awk -F '\t' -v all="$all" 'all || $3 == "topic" { print "  " $1 "=" $2 " sensitive=" ($2 == "(hidden)" ? "true" : "false") }' <<<"$configs"
}

configs_tool() {
    local name names=${topic[0]:-}
    case $verb:${#options[@]} in
    alter:0) usage "--alter needs --add-config or --delete-config" ;;
    describe:[!0]*) usage "--add-config and --delete-config need --alter" ;;
    esac
    await_cluster
    if [ "$verb" = alter ]; then
        rollway topic alter "${options[@]}" -- "$names" >/dev/null
        echo "Completed updating config for topic $names."
        return
    fi
    [ ${#topic[@]} -gt 0 ] || names=$(rollway topic list --internal --plain | cut -f 1)
    while read -r name; do [ -z "$name" ] || describe_configs "$name"; done <<<"$names"
}

# Kafka's columns in Kafka's order, because scripts pick them by number. rollway prints one member of its JSON on each line.
describe_group() {
    rollway group describe --json -- "$1" | GROUP=$1 awk '
        function row(group, topic, partition, offset, end, lag, member, host, client) {
            printf "%-15s %-15s %-10s %-15s %-15s %-15s %-15s %-15s %s\n", group, topic, partition, offset, end, lag, member, host, client
        }
        {
            split($0, quoted, "\""); key = quoted[2]; value = $0
            sub(/^[^:]*: /, "", value); sub(/,$/, "", value)
            if (value == "null" || value == "\"\"") value = "-"
            gsub(/^"|"$/, "", value); f[key] = value
        }
        key == "member_count" && value == "0" { print "\nConsumer group \047" ENVIRON["GROUP"] "\047 has no active members." >"/dev/stderr" }
        key == "host" { hosts[f["member_id"]] = value; clients[f["member_id"]] = f["client_id"] }
        key == "member_id" && "partitions" in f {
            hosts["-"] = clients["-"] = "-"
            if (!rows++) { print ""; row("GROUP", "TOPIC", "PARTITION", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG", "CONSUMER-ID", "HOST", "CLIENT-ID") }
            row(ENVIRON["GROUP"], f["topic"], f["partition"], f["committed"], f["end"], f["lag"], value, hosts[value], clients[value])
        }'
}

list_groups() {
    rollway group list --plain --quiet | awk -F '\t' '$2 != "share" && $2 != "streams" { print $1 }'
}

groups_tool() {
    local name names
    case $verb:${#groups[@]}:$all in
    list:0:* | describe:0:yes | describe:[!0]*:) ;;
    *) usage "give --list, or --describe with either --group or --all-groups" ;;
    esac
    await_cluster "$timeout_ms"
    if [ "$verb" = list ]; then
        list_groups
        return
    fi
    if [ -n "$all" ]; then
        names=$(list_groups)
        [ -z "$names" ] || mapfile -t groups <<<"$names"
    fi
    for name in "${groups[@]}"; do describe_group "$name"; done
}

# Probes count the lines with "id:", or look for their own broker's.
list_brokers() {
    rollway cluster info --plain | awk -F '\t' '{ printf "%s:%s (id: %s rack: %s) -> (\n)\n", $2, $3, $1, $4 == "-" ? "null" : $4 }'
}
