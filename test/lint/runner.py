"""The runner behind script/test, on a small Meson project whose tests are shell commands."""

import itertools
import os
import shutil
import signal
import subprocess
from pathlib import Path

from kit import TOP, here, main, parse, same, scenario, until

parse()
COMMAND = ["python3", "tools/runner/main.py"]


def write(path, text):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text(text)
    os.chmod(path, 0o755)


def project(tests, more=""):
    """tests: {name: shell text}. They speak TAP, unless their name begins with unit."""
    shutil.copytree(TOP + "/tools/runner", "tools/runner")
    write("script/build",
          '#!/bin/sh\n[ -d build/meson-info ] || meson setup build\n[ ! -e broken ]\n')
    write("test/skips.txt", "# A reason.\n\n^tests listed: .*no moon\n")
    for name, text in tests.items():
        write(f"test/{name}.sh", f"#!/bin/sh\n{text}\n")
        protocol = "exitcode" if name.startswith("unit") else "tap"
        more += f"\ntest('{name}', find_program('test/{name}.sh'), protocol: '{protocol}')"
    write("meson.build", "project('p')\n" + more)
    os.environ.update(XDG_CACHE_HOME=here("cache"), CI="", ROLLWAY_JOBS="1")


def run(last_line, *words, **env):
    done = subprocess.run([*COMMAND, *words], env={**os.environ, **env}, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert last_line in done.stdout.splitlines()[-1], done.stdout
    same(0 if last_line.endswith(" 0 failed") else 1, done.returncode, "status")
    return done.stdout


@scenario("each scenario is counted, and every bad end is a failure")
def _():
    bad = {
        "failing": "echo 1..1; echo 'not ok 1 - a # SKIP no excuse'",
        "short": "echo 1..1",
        "silent": "true",
        "status": "echo 1..1; echo ok; exit 3",
        "bails": "echo 1..1; echo ok; echo 'Bail out! a leak'",
        "unit-crash": "echo '[       OK ] a'; kill -KILL $$",
    }
    project({"good": "echo 1..2; echo ok 1 - a; echo ok 2 - b", **bad},
            "test('hangs', find_program('sleep'), args: '3600', timeout: 1)")
    said = run("5 passed, 7 failed", "tests")
    for name in [*bad, "hangs"]:
        assert f"\nfailed: tests {name}: " in said, said
    run("2 passed, 0 failed", "tests", "goo*")
    run("no level and no test of tests is called typo", "tests", "good", "typo")
    write("broken", "")
    run("0 passed, 1 failed", "tests", "good")


@scenario("every skip is shown, and fails in CI unless it is listed")
def _():
    inside = "echo 1..2; echo ok 1 - a; echo 'ok 2 - b # SKIP no moon'"
    project({"listed": inside, "inside": inside, "whole": "echo '1..0 # SKIP no sun'",
             "unit-status": "exit 77", "unit-case": "echo '[  SKIPPED ] b'"})
    same(5, run("2 passed, 0 failed", "tests").count("skipped: tests "), "skips shown")
    assert "failed: tests listed" not in run("2 passed, 4 failed", "tests", CI="true")


@scenario("only a deterministic program's pass is remembered, and only for the same inputs")
def _():
    project({"model/m": "printf m >>runs; echo 1..1; cat ../test/model/input",
             "other": "printf o >>runs; echo 1..1; echo ok"})
    write("test/model/input", "ok\n")
    for words in ([], [], ["--fresh"]):
        run("2 passed, 0 failed", "tests", *words)
    runs = Path("build/runs").read_text()
    same((2 if os.path.exists("/var/lib/dpkg/status") else 3, 3), tuple(map(runs.count, "mo")))
    write("test/model/input", "not ok\n")
    for _ in range(2):
        run("1 passed, 1 failed", "tests")


@scenario("--repeat counts the one run that fails")
def _():
    project({"unit-rare": '[ "$ROLLWAY_KEEP_FAILED $1" = "1 word" ] && ! mkdir once'})
    run("4 passed, 1 failed", "--repeat", "5", "tests", "unit-rare", "--", "word")


@scenario("a name finds a long test, a pattern finds a transcript, and a linter's advice is shown")
def _():
    project({"unit": "false"}, "test('lengthy', find_program('true'), suite: 'long')")
    write("test/a.bats", '@test "good" {\ntrue\n}\n@test "bad" {\nfalse\n}\n')
    write("script/lint", f"#!/bin/bash\n. '{TOP}/script/lib.sh'\nrw_result 0 'lint: a'\n"
                         "rw_skip 'lint: b' 'too new'; echo '# a.c:1: ugly'; rw_plan\n")
    run("1 passed, 0 failed", "lengthy")
    run("1 passed, 0 failed", "a.bats", "--", "good")
    assert "a.c:1: ugly" in run("1 passed, 0 failed", "lint")
    same(2, subprocess.run([*COMMAND, "--", "good"], capture_output=True).returncode, "no name")


@scenario("each test runs in one of script/test, --ci and --long, and only --long gets new seeds")
def _():
    record = 'echo "${0##*/} $ROLLWAY_SEED" >>runs'
    project({"unit-listed": record, "unit-other": record},
            "test('lengthy', find_program('test/lengthy.sh'), suite: ['plain', 'long'])")
    write("test/lengthy.sh", f"#!/bin/sh\n{record}\n")
    write("test/features.txt", "# A feature.\nunit-listed\n")
    write("test/a.bats", '@test "other" {\nfalse\n}\n')
    os.environ.pop("ROLLWAY_SEED", None)
    with open("tools/runner/levels.py", "a") as f:  # the other levels need the real project
        f.write("REGULAR[:] = ['tests', 'cli', 'slow']\n")
    write("test/kit.py", "class apache: prepare = print\n")
    run("1 passed, 0 failed")
    run("1 passed, 1 failed", "--ci")
    run("1 passed, 0 failed", "--long")
    same("unit-listed.sh 1\nunit-other.sh 1\nlengthy.sh \n", Path("build/runs").read_text())
    run("3 passed, 1 failed", "--ci", "--long")
    run("1 passed, 0 failed", "tests", "unit-listed")
    write("test/features.txt", "unit-listed\nunit-renamed\n")
    said = subprocess.run(COMMAND, capture_output=True, text=True)
    assert said.returncode and "is called unit-renamed" in said.stderr, said


@scenario("the scenarios of a file run at the same time, within the places that jobs share")
def _():
    project({name: f"exec python3 ../test/meet.py {name}" for name in "abcde"})
    os.symlink(TOP + "/test/kit", "test/kit")
    write("test/meet.py", """if True:
        import os, sys, time
        from kit import play, until
        name, log = sys.argv[1], os.path.abspath("events")
        def tell(event):
            with open(log, "a") as f:
                f.write(event + "\\n")
        def meet():
            tell("+" + name)
            until(lambda: open(log).read().count("+" + name) > 1, "no other scenario begins")
            time.sleep(0.1)
            tell("-" + name)
        play([(str(n), meet) for n in range(5)])
        """)
    for names, most in (("a", 3), ("abcde", 6)):
        run(f"{5 * len(names)} passed, 0 failed", "tests", *names)
        steps = [1 if event[0] == "+" else -1 for event in Path("build/events").read_text().split()]
        assert max(itertools.accumulate(steps)) <= most, steps


@scenario("a job gets neither the user's settings nor the user's folders")
def _():
    project({"unit": '[ "$ROLLWAY_BROKERS$KAFKA_NODE_ID$ROLLWAY_PATIENCE" = 7 ] && '
                     'mkdir "$XDG_STATE_HOME/rollway"'})
    os.mkdir("state")
    run("1 passed, 0 failed", "tests", ROLLWAY_BROKERS="a:1", KAFKA_NODE_ID="2",
        ROLLWAY_PATIENCE="7", XDG_STATE_HOME=here("state"))
    same([], os.listdir("state"))


@scenario("--release goes on where it was stopped, until a file changes")
def _():
    project({})
    write("script/interop", '#!/bin/sh\n[ $1 != --list ] || exec printf "first\\nlast\\n"\n'
                            'printf $1, >>runs; [ $1 = first ] || [ -e mended ] || sleep 3600\n'
                            'echo 1..1; echo ok\n')
    subprocess.run("git init -q . && git add script", shell=True, check=True)
    words = ["--release", "script/interop *"]
    runner = subprocess.Popen([*COMMAND, *words])
    until(lambda: "last" in Path("runs").read_text(), "the second job does not begin")
    runner.send_signal(signal.SIGINT)
    runner.wait()
    write("mended", "")
    run("2 passed, 0 failed", *words)
    same("first,last,last,", Path("runs").read_text())
    write("script/build", "#!/bin/sh\n")
    run("2 passed, 0 failed", *words)
    same(2, Path("runs").read_text().count("first"))


@scenario("a signal ends the jobs, which may clean up first")
def _():
    project({"unit-long": "trap 'echo >cleaned; exit' TERM; echo >began; sleep 3600 & wait"})
    runner = subprocess.Popen([*COMMAND, "tests"])
    until(lambda: os.path.exists("build/began"), "the job does not begin")
    runner.send_signal(signal.SIGINT)
    same(130, runner.wait())
    assert os.path.exists("build/cleaned")


@scenario("the lint names tests that no level runs")
def _():
    project({}, "test('a', find_program('test/a.py'), args: '--quick')\n"
                "test('b', find_program('test/b.py'))")
    for name in os.listdir(TOP + "/script"):
        write("script/" + name, "#!/bin/sh\n")
    for path in ("test/a.py", "test/b.py", "test/c.py", "script/new", "test/test_d.c"):
        write(path, "#!/bin/sh\n@scenario('s', long" + "=True)\nmain()\n")
    subprocess.run("git init -q . && meson setup build >log", shell=True, check=True)
    done = subprocess.run(["python3", "tools/runner/unselected.py"], capture_output=True, text=True)
    same((1, ["script/new", "test/a.py", "test/c.py", "test/test_d.c"]),
         (done.returncode, [line.partition(":")[0] for line in done.stdout.splitlines()]))


main()
