#!/usr/bin/env bash
# In a fresh root, for script/try-release: installs, upgrades with data in place, and removes. packages.sh VERSION PORT
set -euxo pipefail
version=$1
arch=$(dpkg --print-architecture)
broker=127.0.0.1:$2
config=/etc/rollway/server.properties
cd /tmp
apt() { apt-get -q -y --no-install-recommends "$@"; }

# What systemd would do with the unit.
start() {
    local command
    read -ra command < <(sed -n 's/^ExecStart=//p' /lib/systemd/system/rollway.service)
    install -d -o rollway -g rollway -m 700 /var/lib/rollway
    setpriv --reuid rollway --regid rollway --clear-groups "${command[@]}" &
    server=$!
    rollway cluster health -e -b "$broker" --timeout 2m
}
stop() { kill "$server" && wait "$server"; }

# The same files under an older number, so that the next installation is an upgrade.
dpkg-deb -R /release/rollway_"$version"_"$arch".deb older
sed -i "s/^Version: .*/Version: $version~older/" older/DEBIAN/control
dpkg-deb -Znone -b older older.deb
apt update
apt install ./older.deb
[ -z "$(find /etc/systemd -name rollway.service)" ]
printf '%s\n' "listeners=PLAINTEXT://$broker" rollway.http.listen=off >>$config
start
seq 100 | rollway produce t -b "$broker"
rollway consume t -g readers -e -b "$broker" >/dev/null
stop

apt install /release/{rollway,librollway0,librollway-logger0,librollway-dev}_*_"$arch".deb
[ "$(dpkg-query -W -f '${Version}' rollway)" = "$version" ]
grep "$broker" $config
start
echo 101 | rollway produce t -b "$broker"
diff <(seq 101) <(rollway consume t -o start -e -b "$broker")
[ "$(rollway consume t -g readers -e -b "$broker")" = 101 ]
ROLLWAY_BROKERS=$broker /source/test/release/protobuf.sh
stop

apt install gcc libc6-dev pkg-config
for example in log_append_read:rollway hello_c99:rollway-logger; do
    [ "$(pkg-config --modversion "${example#*:}")" = "$version" ]
    for how in '' --static; do
        # shellcheck disable=SC2046 # flags
        cc $how -o example "/source/examples/${example%:*}.c" $(pkg-config $how --cflags --libs "${example#*:}")
        ./example "$(mktemp -d)/t-0" | grep hello
    done
done

apt remove rollway librollway0 librollway-logger0 librollway-dev
[ -f $config ]
apt purge rollway
[ -z "$(find /etc /usr -iname '*rollway*')" ]
[ -d /var/lib/rollway/t-0 ]
