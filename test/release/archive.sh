#!/usr/bin/env bash
# In a fresh root, for script/try-release: the archive's program works with nothing installed. archive.sh VERSION PORT
set -euxo pipefail
name=rollway-$1-linux-$(uname -m)
export ROLLWAY_BROKERS=127.0.0.1:$2 PATH="/tmp/my folder/$name/bin:$PATH"
install -d -o nobody '/tmp/my folder'
cd '/tmp/my folder'
tar -xf "/release/$name.tar.gz"
[ "$(rollway version)" = "rollway $1" ]
grep -q Copyright "$name/share/doc/rollway/licenses/libuv1"
grep -q Copyright "$name/share/doc/rollway/licenses/libprotobuf"
ldd -r "$name/lib/rollway/rollway-protobuf.so" >needed 2>&1
grep -q "libprotobuf.* => .*$name/lib/rollway/" needed
if grep -E 'not found|undefined' needed; then exit 1; fi

setpriv --reuid nobody --regid nogroup --clear-groups \
    rollway dev --set "listeners=PLAINTEXT://$ROLLWAY_BROKERS" --set rollway.http.listen=off &
rollway cluster health -e --timeout 2m
for codec in none gzip snappy lz4 zstd; do
    seq 1000 | rollway produce "$codec" -z "$codec"
    [ "$(rollway consume "$codec" -o start -e | cksum)" = "$(seq 1000 | cksum)" ]
done
kill $!
wait $!

# The system's OpenSSL is loaded once it is there.
apt-get update -q
apt-get install -q -y --no-install-recommends openssl
rollway secure
