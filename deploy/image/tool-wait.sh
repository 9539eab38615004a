# shellcheck shell=bash
# For kafka-tool: Kafka's tools wait for a cluster that is still starting, and rollway does not.
# Only probes are retried, so a command that changes something runs once.

NOT_READY=3 # rollway's exit code for a broker that cannot be reached
NOT_FOUND=5
deadline=0 # in seconds since the script began

# Java's clients allow a listener's name before each address.
use_brokers() {
    [ -n "$1" ] || usage "the list of brokers is empty"
    ROLLWAY_BROKERS=$(sed -E 's#[[:alnum:]_.-]+://##g' <<<"$1")
    export ROLLWAY_BROKERS
}

# await PROBE...: retries it while it exits with NOT_READY, until the deadline.
await() {
    local output status announced=''
    until output=$("$@" 2>&1 </dev/null); do
        status=$?
        if [ $status != $NOT_READY ] || [ $SECONDS -gt "$deadline" ]; then
            echo "$output" >&2
            return $status
        fi
        [ -n "$announced" ] || echo "${0##*/}: waiting: ${output%%$'\n'*}" >&2
        announced=yes
        sleep 0.25
    done
}

has_brokers() {
    local brokers found left=$((deadline - SECONDS))
    brokers=$(rollway cluster info --plain --timeout $((left < 5 ? 5 : left < 30 ? left : 30))s) || return
    found=$(grep -c . <<<"$brokers")
    echo "expected $1 brokers, but found $found"
    [ "$found" -ge "$1" ] || return $NOT_READY
}

# await_cluster [MILLISECONDS [KEY]]: without a time, for as long as that key of the client's properties says, or 60 s.
await_cluster() {
    local ms=${1:-} key=${2:-default.api.timeout.ms}
    if [ -z "$ms" ] && [ -r "${ROLLWAY_COMMAND_CONFIG:-}" ]; then
        ms=$(sed -nE "s/^\s*$key\s*[=:]\s*([0-9]{1,15}).*/\1/p" "$ROLLWAY_COMMAND_CONFIG" | tail -n 1)
    fi
    deadline=$(((10#${ms:-60000} + 999) / 1000))
    await has_brokers 1
}

# Other errors are for the real command to report.
can_place() {
    [[ $(rollway topic create --dry --json --replicas "$2" -- "$1" 2>&1) == *INVALID_REPLICATION_FACTOR* ]] || return 0
    echo "the cluster has too few brokers for $2 replicas"
    return $NOT_READY
}

# await_replicas TOPIC [FACTOR]: the first broker responds before the others have registered. A topic that is created then
# is rejected, or gets fewer replicas than default.replication.factor. After the deadline, the broker decides.
await_replicas() {
    local factor=${2:--1}
    if [ "$factor" = -1 ]; then
        # A user who may create topics need not be allowed to read this setting.
        factor=$(rollway cluster config get --plain default.replication.factor 2>/dev/null | cut -f 2) || return 0
    fi
    [ "$factor" = 1 ] || await can_place "$1" "$factor" || true
}

# Like Kafka's clients, this creates the topic if the broker allows it. It writes no record.
has_topic() {
    rollway produce -- "$1" || return $(($? == NOT_FOUND ? NOT_READY : $?))
}
