#!/usr/bin/env bats
# Linters do not look twice at the same sources, and do look again when anything changes that they depend on.

setup() {
    TOP=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
    export XDG_CACHE_HOME=$BATS_TEST_TMPDIR/cache
    mkdir -p "$BATS_TEST_TMPDIR"/{bin,tree/{build,src,script,tools/lint}}
    cd "$BATS_TEST_TMPDIR/tree"
    touch tools/lint/{c,python}_unchecked.txt
}

passes() { python3 "$TOP/tools/lint/$1.py" "$PWD"; }

fails() {
    run passes "$1"
    echo "$output"
    [ "$status" = 1 ]
    [[ $output == *"$2"* ]]
}

# is_remembered CHECK TOOL...: a copy of the tree passes with tools that only tell their version, unless that is another.
is_remembered() (
    for tool in "${@:2}"; do
        printf '#!/bin/sh\n[ "$1" = --version ] && printf "$NEWER" && exec %s --version\n' "$(command -v "$tool")" >"../bin/${tool##*/}"
    done
    chmod +x ../bin/*
    cp -r . ../clone
    cd ../clone
    PATH=$BATS_TEST_TMPDIR/bin:$PATH
    passes "$1"
    NEWER=yes fails "$1" ""
)

compiled_with() { jq -n --arg c "ccache cc $* -o a.o -c ../src/a.c" '[{file: "../src/a.c", command: $c}]' >build/compile_commands.json; }

@test "clang-tidy: a header, a compiler's option, a setting and the version count; the clone's folder does not" {
    tidy=$(command -v clang-tidy-14 || command -v clang-tidy) || skip "clang-tidy is missing"
    cp "$TOP/.clang-tidy" .
    echo '#define PARTS GIVEN' >src/a.h
    printf '#include "a.h"\nint f(void) { int parts = PARTS; return 77 / parts; }\n' >src/a.c
    compiled_with -DGIVEN=1
    passes tidy
    is_remembered tidy "$tidy"
    compiled_with -DGIVEN=0
    fails tidy "Division by zero"
    fails tidy "Division by zero"
    compiled_with -DGIVEN=1
    echo 'Checks: readability-magic-numbers' >.clang-tidy
    fails tidy "magic number"
    cp "$TOP/.clang-tidy" .
    echo '#define PARTS 0' >src/a.h
    fails tidy "Division by zero"
}

@test "clang-tidy: --since spares unchanged files the analyzer, and nothing else" {
    command -v clang-tidy-14 || command -v clang-tidy || skip "clang-tidy is missing"
    since() { python3 "$TOP/tools/lint/tidy.py" "$PWD" "--since=$1"; }
    commit() { git add src && git -c user.name=a -c user.email=a@example.org commit -qm a; }
    cp "$TOP/.clang-tidy" .
    echo 'int f(void) { int parts = 0; return 77 / parts; }' >src/a.c
    compiled_with
    git init -q
    commit
    since HEAD
    fails tidy "Division by zero"
    run since 0123abcd
    [[ $output == *"Division by zero"* ]]
    echo '#define TWICE(x) x * 2' >>src/a.c
    run since HEAD
    [[ $output == *"Division by zero"* ]]
    commit
    run since HEAD
    [[ $output == *bugprone-macro-parentheses* ]]
    [[ $output != *"Division by zero"* ]]
}

@test "flake8 and mypy: a setting and an imported file count" {
    command -v flake8 && command -v mypy || skip "flake8 or mypy is missing"
    echo tools/b.py >tools/lint/python_unchecked.txt
    echo 'VALUE = 1' >tools/b.py
    printf 'import b\n\nnumber: int = b.VALUE\n' >tools/a.py
    passes python
    is_remembered python flake8 mypy
    printf '[flake8]\nmax-line-length = 10\n' >.flake8
    fails python E501
    rm .flake8
    echo 'VALUE = "one"' >tools/b.py
    fails python "Incompatible types"
}

@test "shellcheck: a sourced file counts" {
    command -v shellcheck || skip "shellcheck is missing"
    echo 'word=1' >script/lib.sh
    printf '#!/bin/sh\n. script/lib.sh\necho "$word"\n' >script/a
    passes shell
    is_remembered shell shellcheck
    echo : >script/lib.sh
    fails shell SC2154
}
