#!/usr/bin/env bash
# In a fresh root, for script/try-release: the archive's program works with nothing installed. archive.sh VERSION PORT
set -euxo pipefail
name=rollway-$1-linux-$(uname -m)
export ROLLWAY_BROKERS=127.0.0.1:$2 PATH="/tmp/my folder/$name/bin:$PATH"
install -d -o nobody '/tmp/my folder'
cd '/tmp/my folder'
tar -xf "/release/$name.tar.gz"
[ "$(rollway version)" = "rollway $1" ]
for library in libuv1 libyaml libprotobuf; do
    grep -q Copyright "$name/share/doc/rollway/licenses/$library"
    grep "^$library-dev " "$name/share/doc/rollway/licenses/versions"
done

setpriv --reuid nobody --regid nogroup --clear-groups \
    rollway dev --set "listeners=PLAINTEXT://$ROLLWAY_BROKERS" --set rollway.http.listen=off &
rollway cluster health -e --timeout 2m
for codec in none gzip snappy lz4 zstd; do
    seq 1000 | rollway produce "$codec" -z "$codec"
    [ "$(rollway consume "$codec" -o start -e | cksum)" = "$(seq 1000 | cksum)" ]
done

# Without its module the program refuses Protobuf in words, and takes it once the module is back.
mv "$name/lib" aside
echo 'syntax = "proto3"; message Empty {}' >empty.proto
if rollway schema register empty empty.proto 2>refusal; then exit 1; fi
grep 'Protobuf needs the module rollway-protobuf.so' refusal
mv aside "$name/lib"
/source/test/release/protobuf.sh
kill $!
wait $!

# The system's OpenSSL is loaded once it is there.
apt-get update -q
apt-get install -q -y --no-install-recommends openssl
rollway secure
