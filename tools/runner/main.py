"""What script/test runs once the packages are there. Its help explains the options."""
import argparse
import contextlib
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from dataclasses import replace
from pathlib import Path

import changed
import environment
from builds import ASAN, COVERAGE, PLAIN, TSAN, Build
from job import CORES, HOUR, TOP, Job, Lane
from levels import ALL, LEVELS, NONE, REGULAR, RELEASE_SCENARIOS, features, is_for_ci, is_for_long
from plan import Plan
from report import Report
from schedule import Queue

GROUPS = {"ci": [level for level in REGULAR if LEVELS[level].in_ci is not NONE],
          "long": [level for level in REGULAR if LEVELS[level].in_ci is not ALL],
          "quick": ["lint", "quick", "cli"], "release": ["release"]}
ANALYZERS_OWN_LIMIT = "225000"


def parse(words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser("script/test", usage="see script/test --help", add_help=False)
    for flag in (*GROUPS, "changed", "coverage", "fresh", "list"):
        parser.add_argument("--" + flag, action="store_true")
    parser.add_argument("--repeat", type=int)
    parser.add_argument("words", nargs="*")
    end = words.index("--") if "--" in words else len(words)
    options = parser.parse_intermixed_args(words[:end])
    options.passed_on = words[end + 1:]
    named = ["sanitizers" if word == "unit" else word for word in options.words]
    options.names = [word for word in named if word not in LEVELS]
    named += [level for group in GROUPS if getattr(options, group) for level in GROUPS[group]]
    options.levels = [level for level in LEVELS if level in named]
    if options.repeat is not None and (options.repeat < 1 or not named):
        parser.error("--repeat needs a count and a test, such as --repeat 20 cluster/founding")
    if options.changed and (options.levels or options.repeat or options.coverage
                            or options.passed_on or not all(map(os.path.isfile, options.names))):
        parser.error("--changed takes only files, named from the top of the clone")
    if (options.ci or options.long) and (options.quick or options.release):
        parser.error("--quick and --release do not combine with --ci or --long")
    if options.passed_on and not named:
        parser.error("name the test that gets the words after --, such as broker/topics -- deleted")
    return options


def plan_of(options: argparse.Namespace, shipped: Build) -> Plan:
    def plan(levels: list[str], names: list[str]) -> Plan:
        return Plan(shipped, levels, names, lambda job: runs_of(job, options))

    if options.ci != options.long:
        return replace(plan(options.levels, options.names),
                       is_wanted=is_for_ci if options.ci else is_for_long)
    if options.levels:
        return plan(options.levels, options.names)
    if options.names:
        levels = [level for level in REGULAR if not LEVELS[level].build]
        return plan(levels + ["release"] * any(n in RELEASE_SCENARIOS for n in options.names),
                    options.names)
    if options.coverage:
        return plan(["tests", "slow", "cli", "interop", "matrix"], [])
    return replace(plan(["tests", "cli", "interop"], features()), builds_only_what_is_declared=True)


def forget_everything(stack: contextlib.ExitStack) -> None:
    empty = stack.enter_context(tempfile.TemporaryDirectory(prefix="rollway-cache-"))
    os.environ.update(XDG_CACHE_HOME=empty, CCACHE_DIR=empty + "/ccache")
    shutil.rmtree(PLAIN.path + "/mypy", ignore_errors=True)
    for build in (PLAIN, ASAN, TSAN, COVERAGE):
        if os.path.exists(build.path + "/build.ninja"):
            subprocess.run(["ninja", "-C", build.path, "-t", "clean"], check=True)


def keep_cores_busy(stack: contextlib.ExitStack) -> None:
    for _ in range(CORES):
        loop = ["setpriv", "--pdeathsig", "KILL", "sh", "-c", "while :; do :; done"]
        process = stack.enter_context(subprocess.Popen(loop, start_new_session=True))
        stack.callback(process.kill)


def runs_of(job: Job, options: argparse.Namespace) -> list[Job]:
    words = options.passed_on
    if job.name.endswith(".bats") and words and not words[0].startswith("-"):
        words = ["--filter", *words]  # bats would take a pattern for another file
    job = replace(job, command=job.command + words)
    if words and not options.repeat:
        job.seconds_max = 24 * HOUR  # they may ask for far more, as chaos -- --faults 1000 does
    if options.repeat or options.coverage:
        job.inputs = []  # no pass is recalled
    if not options.repeat:
        return [job]
    job.env = {**job.env, "ROLLWAY_KEEP_FAILED": "1"}
    return [replace(job, name=f"{job.name} #{n + 1}") for n in range(options.repeat)]


def main() -> None:
    options = parse(sys.argv[1:])
    if options.list:
        print("\n".join(LEVELS))
        return
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    # Now, since a package that came in the middle of the run would have the builds set up again.
    if "console" in options.levels and not (os.environ.get("CHROMIUM") or shutil.which("chromium")):
        subprocess.run(["script/bootstrap", "--browser"], cwd=TOP, check=True)
    shipped = COVERAGE if options.coverage else PLAIN
    if not (options.long or options.release or options.repeat):
        os.environ.setdefault("ROLLWAY_SEED", "1")  # a commit's result depends on nothing else
    os.environ["RW_BIN"] = shipped.path + "/rollway"
    report = Report()
    for counters in Path(shipped.path).rglob("*.gcda") if options.coverage else ():
        counters.unlink()
    with contextlib.ExitStack() as stack:
        environment.isolate(stack)
        places = stack.enter_context(tempfile.TemporaryDirectory(prefix="rollway-places-"))
        queue = Queue(report.add, report.print_progress, places)
        if options.fresh:
            forget_everything(stack)
            os.environ.setdefault("ROLLWAY_TIDY_NODES", ANALYZERS_OWN_LIMIT)
        queue.add(changed.first(options.names) if options.changed
                  else plan_of(options, shipped).first())
        if options.repeat:
            queue.run(only_builds=True)  # at their priority they would get no turn
            keep_cores_busy(stack)
        queue.run()
    if options.coverage:
        queue.add([Job("the report", ["tools/coverage.sh"], HOUR, Lane.ALONE, speaks_tap=False,
                       level="coverage")])
        queue.run()
        print(report.rows[-1].outcome.output)
    elif options.passed_on and not options.repeat:
        print("".join(row.outcome.output for row in report.rows if not row.job.then))
    sys.exit(0 if report.finish() else 1)


if __name__ == "__main__":
    main()
