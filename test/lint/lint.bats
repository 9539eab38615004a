#!/usr/bin/env bats
# Each lint check fails when its rule is broken: a small tree in a temporary folder, one violation planted.

setup() {
    TOP=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
    TREE=$BATS_TEST_TMPDIR/tree
    export XDG_CACHE_HOME=$BATS_TEST_TMPDIR/cache
    mkdir -p "$TREE/src/base" "$TREE/src/log" "$TREE/src/env" "$TREE/include/rollway" "$TREE/tools/lint"
    cp "$TOP/tools/lint/layers.txt" "$TOP/tools/lint/pure_symbols.txt" "$TREE/tools/lint/"
    printf '/* One. */\n#pragma once\n#include <stdint.h>\nint rw_one(void);\n' >"$TREE/src/base/one.h"
    printf '/* One. */\n#include "base/one.h"\n\nint rw_one(void)\n{\n    return 1;\n}\n' \
        >"$TREE/src/base/one.c"
    printf '/* Two. */\n#pragma once\n#include "base/one.h"\n' >"$TREE/src/log/two.h"
    for folder in base log; do echo "A directory." >"$TREE/src/$folder/README.md"; done
    echo 'See `base/one.c:rw_one`.' >"$TREE/ARCHITECTURE.md"
}

lint() { run python3 "$TOP/tools/lint/$1.py" "$TREE"; }

# fails CHECK TEXT: the check fails and says TEXT.
fails() {
    lint "$1"
    echo "$output"
    [ "$status" = 1 ]
    [[ $output == *"$2"* ]]
}

# compile FILE...: static libraries where purity.py looks for them.
archive() {
    mkdir -p "$TREE/build/src/base"
    gcc -c -I "$TREE/src" -o "$TREE/build/src/base/one.c.o" "$TREE/src/base/one.c"
    ar rc "$TREE/build/src/base/librw_base.a" "$TREE/build/src/base/one.c.o"
}

@test "a clean tree passes every check" {
    archive
    for check in layers sources names docs manual blocks words headers purity; do
        lint "$check"
        echo "$check: $output"
        [ "$status" = 0 ]
    done
}

@test "layering: a lower folder includes a higher one" {
    echo '#include "log/two.h"' >>"$TREE/src/base/one.c"
    fails layers "src/base/one.c:8: base may not include log/"
}

@test "layering: a room may include more than its folder, but nothing of a later part" {
    mkdir -p "$TREE/src/collect/engine"
    printf '#include "%s"\n' os/os.h >"$TREE/src/collect/engine/a.c"
    echo '#include <unistd.h>' >>"$TREE/src/collect/engine/a.c"
    lint layers
    [ "$status" = 0 ]
    cp "$TREE/src/collect/engine/a.c" "$TREE/src/collect/a.c"
    fails layers "src/collect/a.c:1: collect may not include os/"
    fails layers "src/collect/a.c:2: collect may not include <unistd.h>"
    echo '#include "cli/command.h"' >>"$TREE/src/collect/engine/a.c"
    fails layers "src/collect/engine/a.c:3: collect may not include cli/"
    echo 'room collect/engine: cli/' >>"$TREE/tools/lint/layers.txt"
    fails parts "collect (clients and tools) may not include cli"
}

@test "layering: an operating system header outside os/" {
    echo '#include <unistd.h>' >>"$TREE/src/log/two.h"
    fails layers "log may not include <unistd.h>"
}

@test "layering: a folder that is not in the table" {
    mkdir "$TREE/src/new"
    printf '/* New. */\n' >"$TREE/src/new/new.c"
    fails layers "folder new has no line"
}

@test "parts: one includes a later one, a folder is in none or in two" {
    cp "$TOP/ARCHITECTURE.md" "$TREE"
    lint parts
    [ "$status" = 0 ]
    sed -i -e 's/^layer os:/& serde/' -e '1i layer stray:' -e '$a layer txn:' "$TREE/tools/lint/layers.txt"
    fails parts "os (foundation) may not include serde, which is in a later part (schemas)"
    fails parts "layers.txt:1: stray must stand under exactly one part"
    fails parts "txn must stand under exactly one part"
}

@test "parts: the architecture lacks a folder, has it in another part, or has another order" {
    printf '%s\n' 'part low' 'layer base:' 'layer env:' 'part high' 'layer log:' >"$TREE/tools/lint/layers.txt"
    printf '%s\n' '### High' '- `src/log/`' '### Low' '- `src/base/`' '- `src/env/`' >"$TREE/ARCHITECTURE.md"
    fails parts "in this order: low, high"
    [ "${#lines[@]}" = 1 ]
    printf '%s\n' '### Low' '- `src/base/`' '### High' '- `src/env/`' >"$TREE/ARCHITECTURE.md"
    fails parts 'list env/ once, under the heading "Low"'
    fails parts 'list log/ once, under the heading "High"'
}

@test "subjects: a row without one, a heading that the index lacks, an empty list" {
    mkdir "$TREE/build" "$TREE/docs"
    export ROLLWAY_BUILD=build
    printf '#!/bin/sh\n[ "$1" = --help ] && cat "$0.help" || cat "$0.$2"\n' >"$TREE/build/rollway"
    chmod +x "$TREE/build/rollway"
    echo '## Start' >"$TREE/docs/README.md"
    printf 'Start\n  dev  run\n' >"$TREE/build/rollway.help"
    printf '### Start\n| `one` |\n' | tee "$TREE"/build/rollway.{markdown,metrics}
    lint subjects
    [ "$status" = 0 ]
    printf 'Without a subject\n  topic list  show\n' >>"$TREE/build/rollway.help"
    printf '### Without a subject\n| `two` |\n' | tee -a "$TREE"/build/rollway.{markdown,metrics}
    fails subjects 'command_table.c:1: topic list is listed under "Without a subject"'
    fails subjects 'config/table.c:1: two is listed'
    fails subjects 'metrics/table.c:1: two is listed'
    echo '## Begin' >"$TREE/docs/README.md"
    fails subjects 'dev is listed under "Start"'
    : >"$TREE/build/rollway.help"
    fails subjects "rollway --help lists nothing"
}

@test "rooms: one includes another that it may not, has no line, has no README" {
    mkdir -p "$TREE"/src/broker/{api,health,attic}
    echo '#include "broker/health/troubles.h"' >"$TREE/src/broker/api/a.c"
    lint layers
    [ "$status" = 0 ]
    echo '#include "broker/api/api.h"' | tee "$TREE"/src/broker/{health,attic}/a.c
    fails layers "broker/health may not include broker/api/"
    fails layers "room broker/attic has no line"
    fails docs "no src/broker/api/README.md"
}

@test "sources: a line of more than 100 columns" {
    printf '/* %094d */\n' 0 >"$TREE/src/log/three.c"
    lint sources
    [ "$status" = 0 ]
    printf '/* %095d */\n' 0 >>"$TREE/src/log/three.c"
    fails sources "three.c:2: 101 columns"
}

@test "names: a comment names a file that does not exist, or is elsewhere" {
    echo '/* See one.c, base/one.h, <stdio.h>, cmd_*.c. */ char *s = "gone.c";' >"$TREE/src/log/three.c"
    lint names
    [ "$status" = 0 ]
    echo '/* See log/one.h and gone.c. */' >>"$TREE/src/log/three.c"
    fails names "three.c:2: a comment names gone.c"
    fails names "names log/one.h"
}

@test "names: a generic name of a static function" {
    printf 'static void *run_export(void)\n{\n}\n' >"$TREE/src/log/three.c"
    lint names
    [ "$status" = 0 ]
    printf 'static void *run(void)\n{\n}\n' >>"$TREE/src/log/three.c"
    fails names "three.c:4: run()"
}

@test "python: style everywhere, types outside of tests, nothing in unchecked files" {
    command -v flake8 && command -v mypy || skip "flake8 or mypy is missing"
    mkdir "$TREE/test"
    echo tools/old.py >"$TREE/tools/lint/python_unchecked.txt"
    printf 'import os\n\n\ndef f(x):\n    return x\n' | tee "$TREE"/{tools/old,tools/new,test/t}.py
    fails python "tools/new.py:4: error: Function is missing a type annotation"
    [[ $output == *"test/t.py:1:1: F401"* && $output != *"t.py:4"* && $output != *old.py* ]]
}

@test "tests: a check that cannot fail, a change of sys.path, a folder that is not named" {
    mkdir -p "$TREE/test/cli"
    echo 'A table with `cli/`.' >"$TREE/test/README.md"
    printf '%s\n' '[ a ] && [ b ] || false' '[[ a && b ]]' '[ a ] && break' 'f() { a && b; }' >"$TREE/test/cli/a.bats"
    lint tests
    [ "$status" = 0 ]
    printf '%s\n' '[ a ] && [ b ]' '! grep a b' >>"$TREE/test/cli/a.bats"
    mkdir "$TREE/test/new"
    echo 'sys.path.append("..")' >"$TREE/test/new/a.py"
    for words in "a.bats:5: bats ignores" "a.bats:6: bats ignores" "a.py:1: sys.path" "new/ is not named"; do
        fails tests "$words"
    done
}

@test "purity: a pure folder's library calls the operating system" {
    printf '/* One. */\n#include <time.h>\nlong rw_one(void);\nlong rw_one(void)\n{\n    return time(0);\n}\n' \
        >"$TREE/src/base/one.c"
    archive
    fails purity "src/base/one.c:1: impure: time is not"
}

@test "purity: allocation in another file than mem.c" {
    printf '/* One. */\n#include <stdlib.h>\nvoid *rw_one(void);\nvoid *rw_one(void)\n{\n    return malloc(1);\n}\n' \
        >"$TREE/src/base/one.c"
    archive
    fails purity "impure: malloc"
    fails sources "malloc(): allocate through base/mem.h"
}

@test "one definition: two libraries define the same name" {
    archive
    mkdir -p "$TREE/build/src/log"
    cp "$TREE/build/src/base/one.c.o" "$TREE/build/src/log/two.c.o"
    ar rc "$TREE/build/src/log/librw_log.a" "$TREE/build/src/log/two.c.o"
    fails symbols "rw_one is defined in src/log/two.c, too"
}

# objects FILE...: below src/, built where circles.py and tidy.py look for them.
objects() {
    local file
    mkdir -p "$TREE/build"
    for file; do
        mkdir -p "$TREE/build/src/${file%/*}"
        gcc -c -o "$TREE/build/src/$file.o" "$TREE/src/$file"
        jq -n --arg d "$TREE/build" --arg f "src/$file" \
            '{directory: $d, file: "../\($f)", output: "\($f).o", command: "cc -c ../\($f)"}'
    done | jq -s . >"$TREE/build/compile_commands.json"
}

@test "circles: by symbols through a file at the top, and in the table" {
    mkdir -p "$TREE/src/broker/api"
    echo 'void up(void); void down(void) { up(); }' >"$TREE/src/broker/api/a.c"
    echo 'void up(void) {}' >"$TREE/src/broker/top.c"
    objects broker/api/a.c broker/top.c
    lint circles
    [ "$status" = 0 ]
    echo 'void down(void); void again(void) { down(); }' >>"$TREE/src/broker/top.c"
    objects broker/api/a.c broker/top.c
    fails circles "broker/api/a.c uses up; broker/top.c uses down"
    printf 'room x/%s\n' 'a: b' 'b: c' 'c: a' >>"$TREE/tools/lint/layers.txt"
    fails circles "allows a circle: x/a -> x/b -> x/c -> x/a"
}

@test "owners: a directory changes another's part of the log, and a flag too many" {
    local change
    cp -r "$TOP"/src/{base,env,batch} "$TREE/src/"
    (cd "$TOP" && cp --parents src/log/*.h src/log/*/*.h "$TREE/")
    for change in 'log->state.bytes = 0' 'atomic_store(&log->state.end, 0)' 'rw_epochs_clear(&log->state.epochs)'; do
        printf '#include "log/handle.h"\nvoid f(struct rw_log *log) { %s; }\n' "$change" >"$TREE/src/log/state/f.c"
        lint owners
        [ "$status" = 0 ]
        mv "$TREE/src/log/state/f.c" "$TREE/src/log/write/"
        fails owners "src/log/write:1: changes a part that it does not own: src/log/write/f.c:2"
        rm "$TREE/src/log/write/f.c"
    done
    sed -i 's/bool read_only;/bool read_only, is_odd;/' "$TREE/src/log/handle.h"
    fails owners "13 boolean fields"
}

@test "circles: a layer of the storage engine calls a higher one" {
    mkdir -p "$TREE"/src/log/{state,write}
    echo 'void low(void) {}' >"$TREE/src/log/state/a.c"
    echo 'void low(void); void high(void) { low(); }' >"$TREE/src/log/write/b.c"
    objects log/state/a.c log/write/b.c
    lint circles
    [ "$status" = 0 ]
    echo 'void high(void); void low(void) { high(); }' >"$TREE/src/log/state/a.c"
    echo 'void high(void) {}' >"$TREE/src/log/write/b.c"
    objects log/state/a.c log/write/b.c
    fails circles "may not call log/write (layers.txt): log/state/a.c uses high"
}

@test "circles: among the files at the top of a folder, only if it is strict" {
    mkdir -p "$TREE/src/x"
    echo 'void b(void); void a(void) { b(); }' >"$TREE/src/x/a.c"
    echo 'void a(void); void b(void) { a(); }' >"$TREE/src/x/b.c"
    objects x/a.c x/b.c
    lint circles
    [ "$status" = 0 ]
    echo 'strict y x' >>"$TREE/tools/lint/layers.txt"
    fails circles "x/a.c uses b; x/b.c uses a"
    echo 'void b(void) {}' >"$TREE/src/x/b.c"
    objects x/a.c x/b.c
    lint circles
    [ "$status" = 0 ]
}

@test "clang-tidy: a null pointer in a new file, not in an unchecked one" {
    command -v clang-tidy-14 || command -v clang-tidy || skip "clang-tidy is missing"
    cp "$TOP/.clang-tidy" "$TREE/"
    echo 'int f(void) { int *p = 0; return *p; }' | tee "$TREE"/src/log/{old,new}.c
    printf 'src/%s\n' log/old.c base/one.c >"$TREE/tools/lint/c_unchecked.txt"
    objects log/old.c log/new.c
    fails tidy "src/log/new.c:1: Dereference of null pointer"
    [[ $output != *old.c* ]]
}

@test "purity: no library to look at" {
    fails purity "build first"
}

@test "sources: a banned function, but not in a comment or a string" {
    printf '/* strcpy(a, b) is banned. */\nconst char *s = "strcpy(a, b)";\n' >"$TREE/src/log/three.c"
    lint sources
    [ "$status" = 0 ]
    echo 'void f(char *a) { strcpy(a, "b"); }' >>"$TREE/src/log/three.c"
    fails sources "src/log/three.c:3: strcpy()"
}

@test "sources: a file of more than 1000 lines" {
    { echo '/* Long. */'; yes 'int x;' | head -n 1001; } >"$TREE/src/log/long.c"
    fails sources "a file has at most 1000"
}

@test "sources: a function of more than 70 lines is remarked" {
    { printf '/* Long. */\nint f(void)\n{\n'; yes '    g();' | head -n 71; echo '}'; } >"$TREE/src/log/long.c"
    lint sources
    [ "$status" = 0 ]
    [[ $output == *"note: f() has 71 lines"* ]]
}

@test "sources: no comment at the top, tab, blanks at the end" {
    printf 'int x;\n\tint y;\nint z; \n' >"$TREE/src/log/three.c"
    fails sources "starts with a comment"
    [[ $output == *":2: tab"* && $output == *":3: blanks"* ]]
}

@test "documents: a file that does not exist" {
    echo 'See `base/gone.c`.' >>"$TREE/ARCHITECTURE.md"
    fails docs "ARCHITECTURE.md:2: base/gone.c does not exist"
}

@test "documents: a function that does not exist" {
    echo 'See `base/one.c:rw_gone`.' >>"$TREE/ARCHITECTURE.md"
    fails docs "ARCHITECTURE.md:2: src/base/one.c has no rw_gone"
}

@test "documents: a function that only a comment names" {
    echo '/* rw_ghost() was here. */' >>"$TREE/src/base/one.c"
    echo 'See `base/one.c:rw_ghost`.' >>"$TREE/ARCHITECTURE.md"
    fails docs "has no rw_ghost"
}

@test "documents: a dead link, a missing script, a missing README" {
    echo '[x](docs/gone.md) and `script/gone`' >>"$TREE/ARCHITECTURE.md"
    rm "$TREE/src/log/README.md"
    fails docs "leads nowhere"
    [[ $output == *"script/gone does not exist"* && $output == *"no src/log/README.md"* ]]
}

@test "manual: a page that the index lacks, a link to a heading that is gone" {
    mkdir -p "$TREE/docs"
    echo '[a](a.md#one-2)' >"$TREE/docs/README.md"
    echo '## `One`, 2' >"$TREE/docs/a.md"
    lint manual
    [ "$status" = 0 ]
    echo '[x](#two)' | tee -a "$TREE/docs/a.md" >"$TREE/docs/b.md"
    fails manual "a.md:2: docs/a.md has no heading #two"
    fails manual "b.md:1: docs/README.md has no link to this page"
}

@test "terms: prose is checked, while code, flags and link targets are not" {
    printf '%s\n' '`folder` --skip-damaged [a](damage.md) Connection refused' '```' 'sick' '```' >"$TREE/a.md"
    lint terms
    [ "$status" = 0 ]
    printf '%s\n' 'Cold' 'storage.' >>"$TREE/a.md"
    fails terms 'a.md:5: "cold storage": write tiered storage'
}

@test "command blocks: a section's fixture covers only that section" {
    mkdir -p "$TREE/docs" "$TREE/test/manual/pages/a"
    printf '%s\n' '## One node' '' '    rollway dev' '' '## Two' '' '    rollway dev' >"$TREE/docs/a.md"
    echo broker >"$TREE/test/manual/pages/a/one-node.sh"
    fails blocks "a.md:7: no test runs this block"
    [ "${#lines[@]}" = 1 ]
    sed -i 's/One node/One/' "$TREE/docs/a.md"
    fails blocks "one-node.sh:1: there is no such page"
}

@test "command blocks: one that nothing runs, a mark without a reason, a test that does not read the page" {
    mkdir -p "$TREE/docs" "$TREE/test/manual/pages"
    printf '%s\n' '# A' '' '    rollway dev' '' '<!-- not run: no -->' '```sh' 'one' '```' '<!-- run by: src/base/one.c -->' '```' 'two' '```' \
        '<!-- not run: it needs an engine -->' '' '    docker ps' '' '```properties' 'a=1' '' '    b=2' '```' >"$TREE/docs/a.md"
    fails blocks "a.md:3: no test runs this block"
    [ "${#lines[@]}" = 3 ]
    echo broker >"$TREE/test/manual/pages/a.sh"
    fails blocks "a.md:7: say why"
    fails blocks "a.md:11: src/base/one.c is no test"
    [ "${#lines[@]}" = 2 ]
    rm "$TREE/docs/a.md"
    fails blocks "there is no such page"
}

@test "public headers: C++ keyword, C99 pedantry" {
    printf 'int f(int class);\n' >"$TREE/include/rollway/bad.h"
    fails headers "g++"
    printf 'enum { A = 1, };;\n' >"$TREE/include/rollway/bad.h"
    fails headers "include/rollway/bad.h"
}

@test "words: unfinished mark, home directory, registry in a lock file" {
    mark=TO; mark+=DO
    echo "/* $mark: later */" >"$TREE/src/log/three.c"
    fails words "unfinished"
    place=/ho; place+=me/me/x
    echo "see $place" >"$TREE/notes.md"
    fails words "a path of one machine"
    printf '{\n "resolved": "https://example.org/x.tgz"\n}\n' >"$TREE/package-lock.json"
    fails words "names a registry"
}

@test "man pages: a page that is not built, an option that is not in its page" {
    mkdir -p "$TREE/build/man"
    cat >"$TREE/build/rollway" <<'SH'
#!/bin/sh
case "$*" in
__man) echo topic ;;
"__man topic") printf '## rollway topic create\n' ;;
*) echo '  -p, --partitions N' ;;
esac
SH
    chmod +x "$TREE/build/rollway"
    echo 'global options' >"$TREE/build/man/rollway.1"
    fails options "the page of topic is not built"
    echo '\-\-partitions' >"$TREE/build/man/rollway-topic.1"
    lint options
    [ "$status" = 0 ]
    echo 'nothing' >"$TREE/build/man/rollway-topic.1"
    fails options "topic create: --partitions is missing"
}

@test "formatting: a file that is not formatted" {
    command -v clang-format-14 || command -v clang-format || skip "clang-format is missing"
    cd "$TREE"
    git init -q .
    mkdir script
    cp "$TOP"/script/{fmt,lib.sh} script/
    cp "$TOP/.clang-format" .
    run script/fmt --check
    [ "$status" = 0 ]
    printf '/* Three. */\nint   x;\n' >src/log/three.c
    run script/fmt --check
    echo "$output"
    [ "$status" != 0 ]
    [[ $output == *"src/log/three.c:2: not formatted"* ]]
}

@test "logging library: a call that its man page lacks, one that the header lacks, a setting that nobody documents" {
    mkdir -p "$TREE/src/logger" "$TREE/man" "$TREE/docs/logger"
    printf '#define rollway_info(...)\nint rollway_stop(void);\n/* ROLLWAY_ERRNO ROLLWAY_TEXT ROLLWAY_BYTES */\n' >"$TREE/include/rollway/logger.h"
    printf 'if (rw_str_is(key, "rotate.size"))\n' >"$TREE/src/logger/x.c"
    printf 'rollway_info rollway_stop ROLLWAY_ERRNO ROLLWAY_TEXT ROLLWAY_BYTES *rotate.size*\n' >"$TREE/man/librollway-logger.3.scd"
    printf '`rotate.age`, `.size`\n' >"$TREE/docs/logger/settings.md"
    lint logger
    echo "$output"
    [ "$status" = 0 ]
    echo 'int rollway_more(void);' >>"$TREE/include/rollway/logger.h"
    fails logger "rollway_more of include/rollway/logger.h is missing"
    sed -i '$d' "$TREE/include/rollway/logger.h"
    echo 'rollway_less' >>"$TREE/man/librollway-logger.3.scd"
    fails logger "rollway_less is not in"
    sed -i '$d' "$TREE/man/librollway-logger.3.scd"
    printf 'if (rw_str_is(s, "flush"))\n' >>"$TREE/src/logger/x.c"
    fails logger "docs/logger/settings.md:1: setting flush"
    fails logger "librollway-logger.3.scd:1: setting flush"
}

@test "version: a place that has another one" {
    (cd "$TOP" && cp --parents meson.build CHANGELOG.md script/bootstrap docs/start/install.md src/l*/*.map debian/{control,changelog,*.symbols} \
        deploy/helm/rollway/Chart.yaml "$TREE")
    lint release
    [ "$status" = 0 ]
    sed -i "s/ version: '[0-9]*/ version: '99/" "$TREE/meson.build"
    fails release "debian/changelog:1: the version is 99."
}

@test "a command that sends a request, or a second builder of one, is found" {
    mkdir -p "$TREE/src/admin" "$TREE/src/cli" "$TREE/src/broker/rpc"
    echo 'rw_admin_request(arena, RW_API_DELETE_TOPICS, 5, &m, n);' >"$TREE/src/admin/topics.c"
    echo 'send(RW_API_FETCH);' >"$TREE/src/cli/cmd.c"
    echo 'struct rw_delete_topics_request m;' >"$TREE/src/broker/rpc/topics.c"
    fails admin_requests "RW_API_FETCH: a command asks through"
    fails admin_requests "has its builder in src/admin/topics.c"
}

@test "a Fetch request outside the fetcher is found" {
    mkdir -p "$TREE/src/backup"
    echo 'struct rw_fetch_request m;' >"$TREE/src/backup/reader.c"
    fails fetch_requests "src/backup/reader.c:1: read through client/fetcher.h"
}
