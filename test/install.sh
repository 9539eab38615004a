#!/usr/bin/env bash
# Installs to an empty directory and uses what is there as a stranger would: pkg-config, a C99 program,
# a C++ program, both linked with the shared library; no symbol but rollway_* leaves it.
#
#   test/install.sh BUILD_DIR SOURCE_DIR
set -euo pipefail
build=$1
source=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() { echo "install: $*" >&2; exit 1; }

DESTDIR=$work meson install -C "$build" --no-rebuild >"$work/install.log" 2>&1 ||
    { cat "$work/install.log" >&2; fail "meson install"; }
pc=$(find "$work" -name rollway.pc)
[ -n "$pc" ] || fail "no rollway.pc"
PKG_CONFIG_LIBDIR=${pc%/*}:$(pkg-config --variable pc_path pkg-config)
export PKG_CONFIG_LIBDIR PKG_CONFIG_SYSROOT_DIR=$work
read -ra cflags < <(pkg-config --cflags rollway)
read -ra libs < <(pkg-config --libs rollway)
libdir=$(dirname "$(find "$work" -name 'librollway.so')")
export LD_LIBRARY_PATH=$libdir

# The example as it is in the repository, as strict as C99 gets.
cc -std=c99 -pedantic -Wall -Wextra -Werror "${cflags[@]}" -o "$work/c99" \
    "$source/examples/log_append_read.c" "${libs[@]}"
[ "$("$work/c99" "$work/c-0" | tail -n 1)" = $'2\thello 2' ] || fail "the C99 program"

# Python's package finds its installed extension module.
[ "$(cd "$work" && PYTHONPATH=$source/python python3 -B -c 'import rollway; print(rollway.Log("c-0").end_offset)')" = 3 ] ||
    fail "the Python package"

# The whole header under C++: calls, structs and constants.
cat >"$work/main.cc" <<'CC'
#include <rollway/log.h>
#include <cstdint>
#include <cstring>
#include <iostream>

int main(int, char **argv)
{
    rollway_log *log = nullptr;
    rollway_log_options options = rollway_log_options();
    options.size = sizeof(options);
    options.compression = ROLLWAY_COMPRESSION_ZSTD;
    rollway_record record = rollway_record();
    record.value = "from C++";
    record.value_size = std::strlen("from C++");
    std::int64_t offset = -1;
    if (rollway_log_open(argv[1], &options, &log) != ROLLWAY_OK ||
        rollway_log_append(log, &record, 1, &offset) != ROLLWAY_OK)
        return 1;
    std::cout << rollway_version() << " " << offset << std::endl;
    return rollway_log_close(log) == ROLLWAY_OK ? 0 : 1;
}
CC
c++ -std=c++11 -pedantic -Wall -Wextra -Werror "${cflags[@]}" -o "$work/cc" "$work/main.cc" "${libs[@]}"
[ "$("$work/cc" "$work/cc-0")" = "$(pkg-config --modversion rollway) 0" ] || fail "the C++ program"

# The same without any shared library. The logging library looks up names, which the linker warns about.
static() {
    local program=$1 package=$2 cflags libs
    read -ra cflags < <(pkg-config --static --cflags "$package")
    read -ra libs < <(pkg-config --static --libs "$package")
    cc -static "${cflags[@]}" -o "$work/static" "$source/examples/$program" "${libs[@]}" 2>"$work/static.log" ||
        { cat "$work/static.log" >&2; fail "$package, linked statically"; }
}
static log_append_read.c rollway
[ "$("$work/static" "$work/static-0" | tail -n 1)" = $'2\thello 2' ] || fail "the static C99 program"
static hello_c99.c rollway-logger
[ "$(XDG_STATE_HOME=$work "$work/static" | tail -n 1)" = 'info hello from C99' ] || fail "the static program that logs"

# libsnappy, which brings libstdc++, is loaded for the first snappy batch.
! ldd "$libdir/librollway.so" | grep 'snappy\|stdc++' || fail "librollway needs these from the start"
sed 's/COMPRESSION_ZSTD/COMPRESSION_SNAPPY/; s/"from C++"/"'"$(printf '%0200d' 0)"'"/' "$work/main.cc" >"$work/snappy.cc"
c++ "${cflags[@]}" -o "$work/snappy" "$work/snappy.cc" "${libs[@]}"
"$work/snappy" "$work/snappy-0" >/dev/null || fail "the program that appends with snappy"
grep -q SNAPPY "$work"/snappy-0/*.log || fail "the batch is not compressed with snappy"

foreign=$(nm -D --defined-only "$libdir/librollway.so" | awk '$2 != "A" {print $3}' | sed 's/@.*//' |
    grep -v '^rollway_' || true)
[ -z "$foreign" ] || fail "exported besides rollway_*: $foreign"
declared=$(grep -oE '\brollway_[a-z_]+\(' "$source/include/rollway/log.h" | tr -d '(' | sort -u)
for symbol in $declared; do
    nm -D --defined-only "$libdir/librollway.so" | grep -qw "$symbol" || fail "$symbol is declared, not exported"
done

PKG_CONFIG_LIBDIR=${pc%/*} pkg-config --cflags --libs rollway-logger >/dev/null || fail "the logger asks for other packages"
series=$(pkg-config --modversion rollway | cut -d . -f 1,2)
for library in librollway.so librollway-logger.so; do
    readelf -V "$libdir/$library" | grep "Name: ROLLWAY.*_$series" >/dev/null ||
        fail "$library has no symbol version for $series"
done
[ -n "$(find "$work" -path '*doc/rollway/LICENSE')" ] || fail "no licence"

# CMake finds both, wherever the installation is moved.
if command -v cmake >/dev/null; then
    mkdir "$work/cmake"
    cat >"$work/cmake/CMakeLists.txt" <<CMAKE
cmake_minimum_required(VERSION 3.16)
project(consumer C)
find_package(rollway $series REQUIRED COMPONENTS log logger)
add_executable(both "$source/examples/hello_c99.c")
target_link_libraries(both rollway::log rollway::logger)
CMAKE
    { cmake -G Ninja -S "$work/cmake" -B "$work/cmake/build" -Drollway_DIR="$libdir/cmake/rollway" &&
        cmake --build "$work/cmake/build"; } >"$work/cmake.log" 2>&1 || fail "find_package: $(cat "$work/cmake.log")"
    [ "$(XDG_STATE_HOME=$work "$work/cmake/build/both" | tail -n 1)" = 'info hello from C99' ] || fail "the program of CMake"
fi

# The logging library, in the same way. Its macros make other code of C99, C11 and C++.
read -ra cflags < <(pkg-config --cflags rollway-logger)
read -ra libs < <(pkg-config --libs rollway-logger)
# hello COMPILER FILE LAST_LINE: an example as it is in the repository says that, in the end.
hello() {
    # shellcheck disable=SC2086 # the words of the command
    $1 -pedantic -Wall -Wextra -Wconversion -Wshadow -Werror "${cflags[@]}" -o "$work/hello" "$source/examples/$2" "${libs[@]}"
    XDG_STATE_HOME=$work "$work/hello" >"$work/hello.out" || fail "$2 as $1"
    [ "$(tail -n 1 "$work/hello.out")" = "$3" ] || fail "$2 as $1 says $(cat "$work/hello.out")"
}
strict=(-Wall -Wextra -pedantic -Wshadow -Wconversion -Wsign-conversion -Wcast-qual -Wcast-align -Wundef -Wformat=2
    -Wdouble-promotion -Wnull-dereference -Werror)
# types COMPILER FILE EXPECTED FLAG...: every kind of value, with all warnings.
types() {
    local compiler=$1 file=$2 expected=$3
    shift 3
    # shellcheck disable=SC2086 # the words of the command
    $compiler "${strict[@]}" "$@" "${cflags[@]}" -o "$work/types" "$source/test/logger/$file" "${libs[@]}" ||
        fail "$file as $compiler $*"
    "$work/types" | sed 's/^{"time".*"message"://' | diff "$source/test/logger/$expected" - || fail "$file as $compiler $*: other lines"
}
# moved COMPILER...: a program that was written for other libraries, with the header for that.
moved() {
    "$@" "${strict[@]}" -Wno-pedantic "${cflags[@]}" -o "$work/moved" "$source/test/logger/moved.c" "${libs[@]}" || fail "moved.c as $*"
    printf 'appender.x.%s\n' 'type = console' 'stream = stdout' 'format = %p [%c] %m%k' >"$work/moved.conf"
    XDG_STATE_HOME=$work "$work/moved" "$work/moved.conf" | diff "$source/test/logger/moved.expected" - || fail "moved.c as $*"
}
# needs_literal COMPILER: a message that is none is refused in one clear line.
needs_literal() {
    printf '#include <rollway/logger.h>\nvoid f(const char *s);\nvoid f(const char *s) { rollway_info(s); }\n' >"$work/fault.c"
    # shellcheck disable=SC2086 # the words of the command
    ! $1 -c "${cflags[@]}" -o "$work/fault.o" "$work/fault.c" 2>"$work/fault.err" || fail "$1 takes a message that is no literal"
    [ "$(grep error: "$work/fault.err" | grep -c 'write rollway_infof')$(grep -c error: "$work/fault.err")" = 11 ] ||
        fail "$1 says of a message that is no literal: $(cat "$work/fault.err")"
}
# refused COMPILER CALL: does not compile, and would without the fault.
refused() {
    printf '#include <rollway/logger.h>\nvoid f(const char *s);\nvoid f(const char *s) { (void)s; %s; }\n' "$2" >"$work/fault.c"
    # shellcheck disable=SC2086 # the words of the command
    ! $1 -c "${cflags[@]}" -o "$work/fault.o" "$work/fault.c" 2>"$work/fault.err" || fail "$1 takes $2"
}
for compiler in cc clang; do
    command -v "$compiler" >/dev/null || continue
    for standard in c99 c11 gnu17; do
        hello "$compiler -std=$standard" hello_c99.c 'info hello from C99'
    done
    hello "$compiler -std=c11" hello_c11.c 'error [disk] open job=7f error="No such file or directory" errno=2'
    for flags in "-std=c11 -O0" "-std=gnu17 -O3"; do
        # shellcheck disable=SC2086 # flags
        types "$compiler" types.c types.expected $flags
    done
    for call in 'rollway_info("m", s, 1)' 'rollway_info("m", "key")' \
        'rollway_info("m", "i", (__int128)1)' 'rollway_info("m", "s", (struct rollway_text){s, 1})' 'rollway_infof("%s", 1), (void)(char *)1.0' \
        'rollway_info("17","a",1,"b",1,"c",1,"d",1,"e",1,"f",1,"g",1,"h",1,"i",1,"j",1,"k",1,"l",1,"m",1,"n",1,"o",1,"p",1,"q",1)'; do
        refused "$compiler -std=gnu11" "$call"
    done
    moved "$compiler" -std=gnu99
    moved "$compiler" -std=gnu17 -O2
    needs_literal "$compiler -std=c11 -O0"
    needs_literal "$compiler -std=gnu17 -O2"
done
for compiler in c++ clang++; do
    command -v "$compiler" >/dev/null || continue
    hello "$compiler -std=c++17" hello_cpp.cc 'error printing failed why="no more ink"'
    hello "$compiler -std=c++11 -x c++" hello_c99.c 'info hello from C99'
    for standard in c++11 c++14 c++20; do
        types "$compiler" types.cc types_cc.expected "-std=$standard" -O2 -Wold-style-cast -Wzero-as-null-pointer-constant
    done
    types "$compiler" classes.cc classes.expected -std=c++17 -Wold-style-cast -Wzero-as-null-pointer-constant
    refused "$compiler -std=c++11 -x c++" 'struct point {} p; rollway_info("m", "p", p)'
    [ "$(grep -c 'error:.*cannot be logged' "$work/fault.err")$(grep -c error: "$work/fault.err")" = 11 ] ||
        fail "$compiler says of an unsupported type: $(cat "$work/fault.err")"
    for call in 'rollway_info("m", s, 1)' 'rollway_info("m", "i", (__int128)1)' 'rollway_info("m", "key")'; do
        refused "$compiler -std=gnu++17 -x c++" "$call"
    done
    moved "$compiler" -std=gnu++11 -x c++
    needs_literal "$compiler -std=c++11 -x c++"
    needs_literal "$compiler -std=c++20 -O2 -x c++"
done
foreign=$(nm -D --defined-only "$libdir/librollway-logger.so" | awk '$2 != "A" {print $3}' | sed 's/@.*//' |
    grep -v '^rollway_' || true)
[ -z "$foreign" ] || fail "the logger exports besides rollway_*: $foreign"

# The first page of the manual: its program, and the lines that this leaves, but for their times.
mkdir "$work/manual"
awk -v to="$work/manual" '/^```c$/ && !c { out = to "/app.c"; c = 1; next }
    /^```text$/ && !text { out = to "/app.text"; text = 1; next }
    /^```/ { out = ""; next }
    out { print >out }' "$source/docs/logger/README.md"
cc -Wall -Wextra -Werror "${cflags[@]}" -o "$work/manual/app" "$work/manual/app.c" "${libs[@]}" || fail "the program of docs/logger/README.md"
(cd "$work/manual" && XDG_RUNTIME_DIR=$work ./app) || fail "the program of docs/logger/README.md ends with $?"
diff <(cut -d ' ' -f 2- "$work/manual/app.text") <(cut -d ' ' -f 2- "$work/manual/app.log") || fail "the lines in docs/logger/README.md"

# The compiler's command of docs/start/install.md, as it is printed.
printed=$(grep -E '^ *cc app\.c ' "$source/docs/start/install.md")
(cd "$work/manual" && eval "$printed") || fail "the command of docs/start/install.md"

# A plain file needs libc alone; what compresses is loaded by whoever asks for it.
needed=$(readelf -d "$libdir/librollway-logger.so" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p' | grep -v '^libc\.so\|^ld-linux' || true)
[ -z "$needed" ] || fail "the logger needs $needed"
# loaded SETTINGS: libraries that a program has loaded when it logs so.
loaded() {
    ROLLWAY_LOG=$1 XDG_STATE_HOME=$work/state LD_DEBUG=files "$work/hello" 2>&1 >/dev/null |
        sed -n 's/.*calling init: .*\/lib\(z\|zstd\|lz4\|deflate\|snappy\|curl\)\.so.*/\1/p' | sort | xargs
}
plain="appender.f.type=file; appender.f.path=$work/hello.log; appender.f.rotate.size=1"
[ -z "$(loaded "$plain")" ] || fail "a plain file loads $(loaded "$plain")"
for codec in gzip:z zstd:zstd; do
    [ "$(loaded "$plain; appender.f.rotate.compress=${codec%:*}")" = "${codec#*:}" ] || fail "${codec%:*} is not loaded alone"
    [ -n "$(find "$work" -name 'hello.log.*')" ] || fail "nothing was rotated"
done
# A broker that takes connections and never answers.
timeout 30 python3 -c 'import socket, time
s = socket.create_server(("127.0.0.1", 0))
print(s.getsockname()[1], flush=True)
time.sleep(30)' >"$work/port" &
silent=$!
for _ in $(seq 600); do [ ! -s "$work/port" ] || break; sleep 0.05; done
[ -s "$work/port" ] || fail "there is no silent broker"
found=$(loaded "appender.b.type=broker; appender.b.topic=t; appender.b.brokers=127.0.0.1:$(cat "$work/port"); appender.b.close.drain=1ms")
kill "$silent"
[ "$found" = lz4 ] || fail "a broker appender loads ${found:-nothing}"

# What a package needs: the program, its pages, the header.
bin=$(find "$work" -name rollway -type f -perm -u+x)
[ "$("$bin" version --plain 2>/dev/null | grep -c "$(pkg-config --modversion rollway)")" != 0 ] || fail "the binary"
# A program in its place finds the installed module for Protobuf.
if [ -e "$build/rollway-protobuf.so" ]; then
    cp "$build/test/unit/serde/test_serde_protobuf" "${bin%/*}/uses-protobuf"
    "${bin%/*}/uses-protobuf" >"$work/protobuf.log" 2>&1 || fail "the module for Protobuf: $(cat "$work/protobuf.log")"
fi
[ -n "$(find "$work" -path '*include/rollway/log.h')" ] || fail "no header"
page=$(find "$work" -path '*man3/librollway.3')
if [ -n "$page" ] && command -v man >/dev/null; then
    [ -f "${page%.3}-logger.3" ] || fail "no man page of the logger"
    # The page names every function, and its example is a whole program.
    for symbol in $declared; do
        grep -q "$symbol" "$page" || fail "$symbol is not in librollway(3)"
    done
    LC_ALL=C MANWIDTH=150 man -l "$page" | sed -n '/^EXAMPLE/,/^SEE ALSO/p' | sed '1,/:$/d; $d' >"$work/page.c"
    read -ra cflags < <(pkg-config --cflags rollway)
    read -ra libs < <(pkg-config --libs rollway)
    cc -Wall -Wextra -Werror "${cflags[@]}" -o "$work/page" "$work/page.c" "${libs[@]}"
    [ "$(cd "$work" && ./page one two)" = $'0 one\n1 two' ] || fail "the example of librollway(3)"
fi

# The service: unit, user, a configuration file that is accepted and tells the defaults, and is not written twice.
prefix=$(pkg-config --variable prefix rollway)
prefix=$work${prefix#"$work"}
unit=$prefix/lib/systemd/system/rollway.service
config=$work$(sed -n 's/^ExecStart=.* --config //p' "$unit")
settings() { "$bin" server --strict --check-config --config "$1" | sed 's/ *#.*//'; }
sed 's/^#\([a-z]\)/\1/' "$config" >"$work/all.properties"
[ "$(grep -c '^[a-z]' "$work/all.properties")" -gt 5 ] || fail "the configuration file shows no keys"
diff <(settings "$config") <(settings "$work/all.properties") || fail "the configuration file shows other values than the defaults"
echo '# mine' >"$config"
DESTDIR=$work meson install -C "$build" --no-rebuild >"$work/install.log" 2>&1 || fail "meson install, again"
[ "$(cat "$config")" = '# mine' ] || fail "the administrator's configuration file is overwritten"
grep -q '^u rollway ' "$prefix/lib/sysusers.d/rollway.conf" || fail "no user for the service"
! grep '^MemoryDenyWriteExecute' "${unit%/*}"/rollway*.service || fail "a unit disables PCRE2's JIT"
if command -v systemd-analyze >/dev/null; then
    # Without the program at its place and the user on this machine.
    sed "s|^ExecStart=|ExecStart=$work|; /^User=/d; /^Group=/d" "$unit" >"$work/rollway.service"
    told=$(systemd-analyze verify --man=no "$work/rollway.service" 2>&1 | grep rollway || true)
    [ -z "$told" ] || fail "systemd-analyze: $told"
    cp "${unit%/*}/rollway-backup.timer" "$work"
    for file in rollway-{backup,mirror,collect}.service; do
        sed "s|^ExecStart=|ExecStart=$work|; /^User=/d; /^Group=/d" "${unit%/*}/$file" >"$work/$file"
    done
    told=$(systemd-analyze verify --man=no "$work"/rollway-{{backup,mirror,collect}.service,backup.timer} 2>&1 | grep rollway || true)
    [ -z "$told" ] || fail "systemd-analyze: $told"
fi

# Completion, as the shells load it.
# shellcheck disable=SC2016 # for that bash
bash -c '. "$1" && complete -p rollway' _ "$prefix/share/bash-completion/completions/rollway" >/dev/null || fail "completion for bash"
for file in zsh/site-functions/_rollway fish/vendor_completions.d/rollway.fish; do
    [ -s "$prefix/share/$file" ] || fail "no $file"
done
echo "installed, compiled as C99 and C++, $(wc -w <<<"$declared") symbols"
