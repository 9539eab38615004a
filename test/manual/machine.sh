#!/usr/bin/env bash
# The machine on which one page is followed: machine.sh EMPTY_FOLDER ROLLWAY PAGE FIXTURE COMMANDS.
# run.py starts it in namespaces of its own. Page and fixture share this shell, so its own variables begin with page_.
# shellcheck source=/dev/null disable=SC2034,SC2119,SC2120,SC2154
set -eEo pipefail
[ $$ = 1 ] || { echo "this is for run.py" >&2; exit 2; }
page_name=$3

# make_root FOLDER ROLLWAY: a root in memory, from which the real machine's files can only be read, but for
# the objects of pages that compile.
make_root() {
    local top
    top=$(realpath "$(dirname "$0")/../..")
    read_only() { mkdir -p "$2" && mount --rbind "$1" "$2" && mount -o remount,bind,ro "$2"; }
    mount -t tmpfs none "$1"
    cd "$1"
    mkdir -p dev etc proc run sys tmp var/{lib,log,tmp} .old .page reader/rollway/build
    cp -d /bin /sbin /lib* .
    read_only /usr usr
    read_only /etc .etc
    read_only "$top" source
    read_only "${2%/*}" built
    [ -z "$page_jars" ] || read_only "$page_jars" opt/kafka/libs
    [ -z "$page_grpcurl" ] || install -D "$page_grpcurl" opt/bin/grpcurl
    [ -z "$page_karapace" ] || read_only "${page_karapace%/bin/*}" opt/karapace
    mkdir -p "$page_ccache" reader/.cache/ccache
    mount --bind "$page_ccache" reader/.cache/ccache
    mount --rbind /dev dev
    mount -t tmpfs none dev/shm
    mount --rbind /sys sys
    mount -t proc none proc
    pivot_root . .old
    umount --lazy /.old

    ln -s /.etc/* /etc
    rm -f /etc/{hosts,resolv.conf,rollway,kafka}
    echo 127.0.0.1 localhost reader >/etc/hosts
    hostname reader
    ip link set lo up
    mount -t tmpfs none /usr/local
    install -D -t /usr/local/bin /source/test/manual/stand-ins/*
    ln -s "/built/${2##*/}" /usr/local/bin/rollway

    # The reader is in a clone in which the program is built already.
    export HOME=/reader
    cd "$HOME/rollway"
    cp -r /source/script .
    ln -s /usr/local/bin/rollway build/
    echo '#!/bin/sh' | tee script/bootstrap >script/build
}

# ---- the page ----

page_blocks=() page_lines=() page_commands=() page_outputs=() page_taken=() page_running=()
page_next=0

page_command() { page_blocks+=("$1") page_lines+=("$2") page_commands+=("$3"); }
page_output() { page_outputs[${#page_commands[@]} - 1]=$1; }

fail() {
    echo "FAILED at $page_name:${page_lines[page_last]}: $*"
    exit 1
} >&9

# Takes the next command. Its output goes to $page_out and $page_out.err.
page_take() {
    page_last=$((page_next++)) page_pid=
    page_taken[page_last]=1
    page_out=/.page/${page_blocks[page_last]}-$page_next
    echo "\$ ${page_commands[page_last]}"
    : >"$page_out" 2>"$page_out.err"
}

# page_step [STATUS]
page_step() {
    local page_status=0 page_job=$!
    page_take
    if [ $# = 0 ]; then
        # Not as a condition, where a failure within a loop or a list would pass.
        eval "${page_commands[page_last]}" >"$page_out" 2>"$page_out.err"
    else
        eval "${page_commands[page_last]}" >"$page_out" 2>"$page_out.err" || page_status=$?
        [ "$page_status" = "$1" ] || fail "the exit status is $page_status, not $1"
    fi
    if [ "$!" != "$page_job" ]; then
        # It ended with "&". A reader waits for the server's word before typing on.
        page_running[$!]=${page_commands[page_last]}
        page_pid=$! page_latest=$!
        shows '\bready\b'
    fi
    page_compare
}

# page_matches SHOWN PRINTED: in what the page shows, "…" stands for any text in a line, and alone for any lines.
page_matches() {
    local pattern
    pattern=$'\n'$(printf %s "$1" | sed 's/[][\\.*^$+?(){}|]/\\&/g')$'\n'
    pattern=${pattern//$'\n…\n'/$'\n(.*\n)?'}
    pattern=${pattern//…/$'[^\n]*'}
    [[ $'\n'$2$'\n' =~ ^$pattern$ ]]
}

page_compare() {
    head -q -n 20 "$page_out"{,.err}
    [ -n "${page_outputs[page_last]}" ] || return 0
    local block=${page_blocks[page_last]} i
    for i in "${!page_blocks[@]}"; do
        [ "${page_blocks[i]}" != "$block" ] || cat "/.page/$block-$((i + 1))"
    done >/.page/printed
    [[ ${page_outputs[page_last]} != *…* ]] || ! page_matches "${page_outputs[page_last]}" "$(</.page/printed)" || return 0
    diff <(printf %s "${page_outputs[page_last]}") /.page/printed || fail "the page shows another output"
}

page_check_running() {
    local pid
    for pid in "${!page_running[@]}"; do
        kill -0 "$pid" || fail "this has ended: ${page_running[pid]}"
    done
}

page_explain() {
    [[ $? =~ ^(0|77)$ ]] || tail -n 3 /var/log/*.log "$page_out"{,.err} 2>/dev/null || true
} >&9

exec 9>&1
make_root "$1" "$2"
eval "$5"
trap 'fail "status $? of: $BASH_COMMAND"' ERR
trap page_explain EXIT
. /source/test/manual/steps.sh
. /source/test/manual/servers.sh
. /source/test/manual/network.sh
. "/source/$4"
while [ "$page_next" -lt ${#page_commands[@]} ] && [ -z "${page_taken[page_next]}" ]; do page_step; done
page_check_running
[ ${#page_taken[@]} = ${#page_commands[@]} ] || fail "the fixture has left out commands"
