# shellcheck shell=bash
# Helpers shared by the scripts and by the shell tests. Source it; it changes nothing but adding functions.
#
# Everything here works on what it started itself: brokers are stopped by process id, temporary
# directories are the ones rw_tmp made.

RW_TOP=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
export RW_TOP
RW_BIN=${RW_BIN:-$RW_TOP/build/rollway}
# Other people's clients and jars lie outside the clone, so that a new one need not fetch them again.
RW_CLIENTS=${ROLLWAY_INTEROP_CACHE:-${XDG_CACHE_HOME:-~/.cache}/rollway/interop}
export RW_CLIENTS
# The last release, which script/upgrade starts from and script/lint --tidy compares with.
export RW_RELEASE_COMMIT=5c695b81

rw_say() { printf '%s\n' "$*"; }
rw_warn() { printf '%s: %s\n' "${0##*/}" "$*" >&2; }
rw_die() { rw_warn "$*"; exit 1; }
rw_have() { command -v "$1" >/dev/null 2>&1; }

# rw_help: prints the comment at the top of the script that runs.
rw_help() { sed -n '2,/^set/{/^#/s/^# \{0,1\}//p}' "$0"; }

# rw_jobs: how many compilers to run. ROLLWAY_JOBS overrides.
rw_jobs() { printf '%s' "${ROLLWAY_JOBS:-$(nproc)}"; }

# rw_is_cross: whether ROLLWAY_ARCH asks for another architecture than this machine's.
rw_is_cross() { [ -n "${ROLLWAY_ARCH:-}" ] && [ "$ROLLWAY_ARCH" != "$(dpkg --print-architecture)" ]; }

# rw_emulate_arm64: has the kernel start qemu for programs of arm64. Where systemd runs, installing qemu has done that.
rw_emulate_arm64() {
    local loader=/lib/ld-linux-aarch64.so.1 formats=/proc/sys/fs/binfmt_misc
    ! "$loader" --version >/dev/null 2>&1 || return 0
    [ -e $formats/register ] || mount -t binfmt_misc none $formats || true # the next step says what to do
    cat /usr/lib/binfmt.d/qemu-aarch64.conf >$formats/register ||
        rw_die "this machine cannot run programs of arm64; as root, register /usr/lib/binfmt.d/qemu-aarch64.conf in $formats"
}

# rw_lock WHO FLOCK_ARGUMENT...: takes a lock. If it must wait, it says for whom.
rw_lock() { flock -n "${@:2}" || { rw_say "waiting for $1" >&2; flock "${@:2}"; }; }

# rw_lock_packages --shared|--exclusive: until descriptor 8 is closed, no other script/bootstrap installs anything. dpkg's own locks are on files in that folder.
rw_lock_packages() {
    [ -d /var/lib/dpkg ] || return 0
    exec 8</var/lib/dpkg
    rw_lock "another of Rollway's scripts, which installs or looks for packages" "$1" 8
}

# rw_npm_install: the packages of ./package-lock.json, unless they are there.
rw_npm_install() {
    flock 9
    cmp -s package-lock.json node_modules/.installed ||
        { npm ci --prefer-offline >&2 && cp package-lock.json node_modules/.installed; }
} 9<package.json

# rw_progress: of ninja's output, says how far it is: in place on a terminal, else in a line for each tenth.
rw_progress() {
    local line percent shown=0 began=$SECONDS
    while IFS= read -r line; do
        [[ $line != 'waiting for '* ]] || rw_say "$line"
        [[ $line =~ ^\[([0-9]+)/([0-9]+)\] ]] || continue
        percent=$((100 * BASH_REMATCH[1] / BASH_REMATCH[2]))
        line="building Rollway: $percent% after $((SECONDS - began)) s"
        if [ -t 1 ]; then
            printf '\r%s\e[K' "$line"
        elif [ $((percent / 10)) != "$shown" ]; then
            shown=$((percent / 10))
            rw_say "$line"
        fi
    done
    [ ! -t 1 ] || printf '\r\e[K'
}

# rw_build_program: from a clone to build/rollway with its console. Silent when there is nothing to do.
rw_build_program() {
    local log page=$RW_TOP/build/console/app.js
    "$RW_TOP/script/bootstrap" --build-only || return 1
    # Empty: an earlier build has had no npm or no registry, and has embedded the plain page.
    [ -s "$page" ] || rm -f "$page"
    log=$(mktemp "${TMPDIR:-/tmp}/rollway-build.XXXXXX")
    if ! (set -o pipefail; NINJA_STATUS='[%f/%t] ' "$RW_TOP/script/build" rollway 2>&1 | tee "$log" | rw_progress >&2); then
        sed '/^\[[0-9]*\/[0-9]*\] /d' "$log" >&2
        rw_die "the build failed (its output is above and in $log)"
    fi
    grep '^console: ' "$log" >&2 || true
    rm -f "$log"
}

# rw_tmp NAME: a new directory below TMPDIR, printed.
rw_tmp() { mktemp -d "${TMPDIR:-/tmp}/rollway-${1:-tmp}.XXXXXX"; }

# rw_run COMMAND...: a program or function that takes long, in a process group of its own: a signal ends this script at once, not
# only when COMMAND is done. The clean-up at EXIT then calls rw_end, which ends all of that group and waits for it.
rw_run() {
    local status=0
    set -m
    "$@" </dev/null &
    set +m
    RW_RUNNING=$!
    wait "$RW_RUNNING" || status=$?
    RW_RUNNING=
    return "$status"
}
# rw_group_lives GROUP: whether a process of it still runs. Dead ones that nobody takes note of, as in many containers, do not count.
rw_group_lives() {
    { cat /proc/[0-9]*/stat 2>/dev/null || true; } |
        awk -v group="$1" '{ sub(/.*\) /, "") } $3 == group && $1 != "Z" { lives = 1 } END { exit !lives }'
}
rw_end() {
    local tries=600
    [ -n "${RW_RUNNING:-}" ] || return 0
    kill -- "-$RW_RUNNING" 2>/dev/null || true
    wait "$RW_RUNNING" 2>/dev/null || true
    while [ "$tries" -gt 0 ] && rw_group_lives "$RW_RUNNING"; do
        sleep 0.05
        tries=$((tries - 1))
    done
}

# TAP. rw_result STATUS TITLE: the next test, which has passed if STATUS is 0. rw_skip TITLE WHY: one that can not be run.
rw_result() {
    RW_TESTS=$((${RW_TESTS:-0} + 1))
    [ "$1" = 0 ] || { RW_FAILED=1; printf 'not '; }
    printf 'ok %d - %s\n' "$RW_TESTS" "$2"
}
rw_skip() { rw_result 0 "$1 # SKIP $2"; }
# rw_plan: prints the number of tests and exits, with 1 if one has failed.
rw_plan() {
    printf '1..%d\n' "${RW_TESTS:-0}"
    exit "${RW_FAILED:-0}"
}

# rw_suite NAME SECONDS COMMAND...: runs a TAP program; its tests become ours, with NAME in front.
rw_suite() {
    local name=$1 limit=$2 out status=0 line plan=0 seen=0
    shift 2
    out=$(mktemp)
    rw_run timeout --kill-after=5 "$limit" "$@" >"$out" 2>&1 || status=$?
    while IFS= read -r line; do
        if [[ $line =~ ^(not\ )?ok\ [0-9]+\ -\ (.*)$ ]]; then
            seen=$((seen + 1))
            rw_result "${BASH_REMATCH[1]:-0}" "$name: ${BASH_REMATCH[2]}"
        elif [[ $line =~ ^1\.\.([0-9]+)$ ]]; then
            plan=${BASH_REMATCH[1]}
        else
            printf '# %s\n' "${line#\# }"
        fi
    done <"$out"
    if [ "$plan" = 0 ] || [ "$plan" != "$seen" ] || { [ "$status" != 0 ] && ! grep -q '^not ok' "$out"; }; then
        rw_result 1 "$name: ended with status $status after $seen of $plan tests"
    fi
    rm -f "$out"
}

# rw_jars POM DIR [MAVEN_OPTION...]: has the jars that POM names, and no others, in DIR/libs. Fails
# without Java, Maven or its registry; Maven's output is in DIR/mvn.log.
rw_jars() {
    local dir=${2:?} wanted
    wanted="$(cat "$1") ${*:3}"
    [ "$wanted" != "$(cat "$dir/stamp" 2>/dev/null)" ] || return 0
    rw_have java && rw_have mvn && mkdir -p "$dir" && rm -rf "$dir/libs" "$dir/stamp" &&
        rw_run timeout 600 mvn -q -B -f "$1" "${@:3}" dependency:copy-dependencies \
            -DoutputDirectory="$dir/libs" >"$dir/mvn.log" 2>&1 &&
        printf '%s' "$wanted" >"$dir/stamp"
}

# rw_free_port: prints a TCP port on 127.0.0.1 that nobody listens on now. ROLLWAY_PORTS=FROM-TO limits the choice.
# It takes its turn with test/kit/ports.py, whose interpreter would cost more than the start of a broker.
rw_free_port() {
    local range=${ROLLWAY_PORTS:-20000-30000} counter=/tmp/rollway-next-port-$UID count tries ticket port
    count=$((${range#*-} - ${range%-*} + 1))
    [ ! -L "$counter" ] || rw_die "$counter is a link; remove it"
    for ((tries = count; tries > 0; tries--)); do
        { flock 9 && { read -r ticket <&9 || ticket=$RANDOM; } && printf '%d\n' $((++ticket)) 1<>"$counter"; } 9<>"$counter" || return
        port=$((${range%-*} + ticket % count))
        (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null || { rw_say "$port"; return; }
    done
    rw_die "no free port in $range"
}

# rw_wait_port PORT PID [SECONDS]: until something accepts on 127.0.0.1:PORT. Fails when PID is gone.
rw_wait_port() {
    local port=$1 pid=$2 tries=$(( ${3:-60} * 50 ))
    while [ "$tries" -gt 0 ]; do
        if (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; then return 0; fi
        kill -0 "$pid" 2>/dev/null || return 1
        sleep 0.02
        tries=$((tries - 1))
    done
    return 1
}

# rw_wait_ready LOG FROM PID [SECONDS]: until the broker PID has written into LOG, after its first FROM bytes, that it is
# ready. That something accepts on its port is not enough: it may be somebody else who was quicker.
rw_wait_ready() {
    local log=$1 from=$2 pid=$3 tries=$(( ${4:-60} * 20 ))
    while [ "$tries" -gt 0 ]; do
        if tail -c "+$((from + 1))" "$log" 2>/dev/null | grep -qE 'server +ready|msg=ready|"msg":"ready"'; then return 0; fi
        kill -0 "$pid" 2>/dev/null || return 1
        sleep 0.05
        tries=$((tries - 1))
    done
    return 1
}

# rw_broker_start DIR [ARGUMENT...]: starts a broker on free ports with its data in DIR/data and waits
# until it is ready. Sets RW_PID, RW_PORT, RW_HTTP_PORT, RW_BROKER (host:port); output in DIR/broker.log.
# RW_PORT and RW_HTTP_PORT are kept when they are set already (a restart on the same address); a port chosen
# here that somebody else took meanwhile is chosen again.
# RW_WRAP: words put before the command (strace ...).
rw_broker_start() {
    local dir=$1 given=${RW_PORT:-} given_http=${RW_HTTP_PORT:-} from
    shift
    mkdir -p "$dir"
    for _ in 1 2 3 4 5; do
        RW_PORT=${given:-$(rw_free_port)}
        RW_HTTP_PORT=${given_http:-$(rw_free_port)}
        RW_BROKER=127.0.0.1:$RW_PORT
        from=$(stat -c %s "$dir/broker.log" 2>/dev/null || echo 0)
        # shellcheck disable=SC2086 # RW_WRAP is words on purpose
        ${RW_WRAP:-} "$RW_BIN" dev \
            --set "listeners=PLAINTEXT://$RW_BROKER" --set "rollway.http.listen=127.0.0.1:$RW_HTTP_PORT" \
            --set "log.dirs=$dir/data" "$@" >>"$dir/broker.log" 2>&1 3>&- &
        RW_PID=$!
        if rw_wait_ready "$dir/broker.log" "$from" "$RW_PID"; then
            export RW_PID RW_PORT RW_HTTP_PORT RW_BROKER
            return 0
        fi
        kill "$RW_PID" 2>/dev/null
        wait "$RW_PID" 2>/dev/null
        RW_PID=
        [ -z "$given" ] || break
        tail -c "+$((from + 1))" "$dir/broker.log" | grep -q 'already in use' || break
    done
    rw_warn "the broker did not start; the end of $dir/broker.log:"
    tail -n 20 "$dir/broker.log" >&2
    return 1
}

# rw_broker_stop [SIGNAL]: stops the broker of rw_broker_start (TERM: clean shutdown) and waits for its
# end. Returns its exit status.
rw_broker_stop() {
    local status=0 pid=${RW_PID:-}
    [ -n "$pid" ] || return 0
    RW_PID=
    kill "-${1:-TERM}" "$pid" 2>/dev/null || true
    wait "$pid" || status=$?
    return "$status"
}
