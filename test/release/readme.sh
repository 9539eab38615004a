#!/usr/bin/env bash
# In a fresh root, for script/try-release: an ordinary user with sudo runs the README's two commands at once. readme.sh VERSION PORT
set -euxo pipefail
if [ "$(id -u)" = 0 ]; then
    mount -t tmpfs none /dev/shm
    mount -t devpts none /dev/pts
    mount -t sysfs -o ro none /sys
    apt-get update -q
    apt-get install -q -y --no-install-recommends sudo git
    useradd --create-home newcomer
    echo 'newcomer ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/newcomer
    printf '127.0.0.1 localhost\n127.0.1.1 %s\n' "$(hostname)" >>/etc/hosts
    exec runuser -u newcomer -- env PATH=/usr/local/bin:/usr/bin "$0" "$@"
fi
git clone -q /source/commit.bundle ~/rollway
cd ~/rollway
. script/lib.sh

# This root shares the machine's network, where the default ports may be in use.
./script/server --set "listeners=PLAINTEXT://127.0.0.1:$2" --set rollway.http.listen=127.0.0.1:0 >~/server.log 2>&1 &
server=$!
trap 'cat ~/server.log' EXIT
time ./script/test
rw_wait_ready ~/server.log 0 "$server"
echo 'hello, world' | build/rollway produce greetings -b "127.0.0.1:$2"
[ "$(build/rollway consume greetings -o start -e -b "127.0.0.1:$2")" = 'hello, world' ]
kill "$server"
wait "$server"
