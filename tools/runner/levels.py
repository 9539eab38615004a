"""The levels: which jobs each has, and on which build."""
import functools
import glob
import os
import re
import subprocess
from collections.abc import Callable
from dataclasses import replace
from fnmatch import fnmatchcase
from pathlib import Path
from typing import NamedTuple

from builds import ASAN, PLAIN, TSAN, Build
from job import CORES, HOUR, TOP, Job, Lane

USUAL_CLIENTS = "raw kcat librdkafka python-kafka python-confluent kafkajs platformatic".split()
CHAOS = "cluster/chaos.py --program ROLLWAY "
TOGETHER = "together/run.py ROLLWAY "
RELEASE_TAP = ("crash --sample", "programs", "shippers")
RELEASE_SCENARIOS = {
    "from-kafka": "cluster/from_kafka.py ROLLWAY",
    "kafka-quorum": "cluster/kafka_quorum.py ROLLWAY",
    "migration": "cluster/migration.py ROLLWAY",
    "migration, as printed": "manual/run.py ROLLWAY docs/start/migration.md#live-migration",
    "moving-in": "cluster/moving_in.py ROLLWAY",
    "moving-streams": "cluster/moving_streams.py ROLLWAY",
    "together, new seeds": TOGETHER + "--minutes 30",
    "together, for hours": "together/long.py ROLLWAY",
    "try-chart": "kubernetes/chart.py ROLLWAY",
}
RELEASE_OTHER = ("arm64", "fuzz --canary", "grpc", "logger-faults kill", "logger-faults soak",
                 "logger-faults threads", "logger-load kills", "logger-load rate", "roundtrip",
                 "simulate --planted", "try-pip")
RELEASE_SEEDS = {"cluster": ("sim/simulate", 200_000), "quorum": ("sim/simulate-quorum", 3_000_000)}
SEED_PARTS = 10
SIMULATOR_JOBS_MAX = 256
ON_MANY_CORES = ("broker/cold_reading", "broker/compaction", "broker/groups", "broker/queues",
                 "broker/restarts_under_load", "broker/tiering", "broker/transactions",
                 "cluster/failover")

Jobs = Callable[[Build], list[Job]]
Choice = Callable[[Job], bool]


def named(*patterns: str) -> Choice:
    return lambda job: any(fnmatchcase(job.name, pattern) for pattern in patterns)


ALL, NONE = named("*"), named()


class Level(NamedTuple):
    jobs: Jobs
    in_ci: Choice  # --long runs the others
    build: Build | None = None  # if not that of the program as it is shipped


def script(line: str, seconds_max: int, lane: Lane = Lane.WAITS, width: int = 1,
           speaks_tap: bool = True) -> Job:
    return Job(f"script/{line}", f"script/{line}".split(), seconds_max, lane, width, speaks_tap)


def scripts(seconds_max: int, *lines: str) -> Jobs:
    return lambda _: [script(line, seconds_max) for line in lines]


def scenarios(name: str, line: str, build: Build, seconds_max: int, lane: Lane = Lane.WAITS) -> Job:
    """A file of test/ that is too long for Meson's list. ROLLWAY stands for the program.
    Debian's Python has the client library."""
    command = ("/usr/bin/python3 test/" + line).split()
    program = build.folder + "/rollway"
    return Job(name, [program if word == "ROLLWAY" else word for word in command], seconds_max,
               lane, targets=["rollway"])


def meson_tests(is_wanted: Choice) -> Jobs:
    return lambda build: list(filter(is_wanted, build.tests()))


def output_of(*command: str) -> str:
    return subprocess.run(command, cwd=TOP, check=True, stdout=subprocess.PIPE, text=True).stdout


def transcripts(_: Build) -> list[Job]:
    return [Job(path.removeprefix("test/"), ["bats", "--tap", path], 1200)
            for path in sorted(glob.glob("test/**/*.bats", root_dir=TOP, recursive=True))]


def is_quick(test: Job) -> bool:
    """Tests that start brokers and the like speak TAP."""
    return not test.speaks_tap and not test.suites & {"long", "plain", "crash", "fuzz"}


def can_race(test: Job) -> bool:
    """A unit test in which nothing can start a thread has no race."""
    threaded = r"(os|broker|client|logger|log|lib)/|(cluster/failover|search threads|rpc/http2)$"
    if "plain" in test.suites or not re.match(threaded, test.name):
        return False
    program = test.command[0].replace(TSAN.path, PLAIN.path)
    if not program.startswith(PLAIN.path + "/test/unit/"):
        return True
    needs = output_of("readelf", "--dynamic", "--dyn-syms", "--wide", program)
    return "pthread_create" in needs or "librollway" in needs


def races(build: Build) -> list[Job]:
    jobs = list(filter(can_race, build.tests()))
    for job in jobs:
        job.env["ROLLWAY_PATIENCE"] = os.environ.get("ROLLWAY_PATIENCE", "240")
        if job.name in ON_MANY_CORES:  # on two cores many pools have one thread, which cannot race
            job.env["RW_TEST_CORES"] = "16"
        if job.speaks_tap and job.lane == Lane.WAITS:
            job.width = 2 * CORES  # on one place, nodes this slow miss their heartbeats
    return jobs


def linters(_: Build) -> list[Job]:
    return [script("lint --tidy", 3 * HOUR, Lane.COMPUTES, CORES),
            script("lint --console", HOUR, Lane.COMPUTES),
            script("lint --long", 3 * HOUR, Lane.COMPUTES, CORES)]


def chaos(build: Build) -> list[Job]:
    job = scenarios("chaos", CHAOS + "--faults 20", build, 1800)
    return [replace(job, targets=[])]  # --zones needs more than the program


def promises(build: Build) -> list[Job]:
    """The alerts' minutes are shrunk to moments, in which no scrape may be late."""
    chatter = "test/monitoring/chatter"
    alerts = scenarios("monitoring", f"monitoring/alerts.py ROLLWAY {build.folder}/{chatter}",
                       build, 2400, Lane.ALONE)
    first = scenarios("together, first seed", TOGETHER + "--first 1 --seeds 1", build, 2400)
    return [scenarios("sickness", "cluster/sickness.py ROLLWAY --long", build, 2400),
            scenarios("survival", "cluster/survival.py ROLLWAY", build, 2400),
            scenarios("chaos, hurried", CHAOS + "--faults 60 --hurried", build, 1800),
            # On one place, three nodes with TLS and a dozen clients miss their timeouts.
            replace(first, width=4 * CORES),
            scenarios("together", TOGETHER + "--first 2 --seeds 5", build, 2400, Lane.ALONE),
            replace(script("upgrade --quick", 2400), targets=["rollway"]),
            script("upgrade --long", 2400), replace(alerts, targets=["rollway", chatter])]


def new_seeds(build: Build) -> list[Job]:
    """In parts, so that one slow core meets the time limit and a stopped run loses little."""
    jobs = []
    for name, (target, total) in RELEASE_SEEDS.items():
        count = total // SEED_PARTS
        for part in range(SEED_PARTS):
            command = ["test/simulation/fresh.sh", f"{build.folder}/{target}", str(count),
                       str(part * count), str(min(CORES, SIMULATOR_JOBS_MAX))]
            jobs.append(Job(f"new {name} seeds, part {part + 1}", command, 6 * HOUR, Lane.ALONE,
                            targets=[target]))
    return jobs


def before_a_release(build: Build) -> list[Job]:
    """They take hours, so a run that was stopped goes on where it was, while no file changes."""
    suites = [f"interop {suite}" for suite in output_of("script/interop", "--list").split()
              if suite not in (*USUAL_CLIENTS, "java-clients")]
    jobs = [script(line, 6 * HOUR, Lane.ALONE, speaks_tap=line not in RELEASE_OTHER)
            for line in (*suites, *RELEASE_TAP, *RELEASE_OTHER)]
    jobs += [replace(scenarios(name, line, build, 6 * HOUR, Lane.ALONE),
                     env={"ROLLWAY_PATIENCE": os.environ.get("ROLLWAY_PATIENCE", "120")})
             for name, line in RELEASE_SCENARIOS.items()]
    jobs += new_seeds(build)
    trial = ["sh", "-c", "script/release >&2 && exec script/try-release"]
    jobs.append(Job("script/try-release", trial, 6 * HOUR, Lane.ALONE))
    sources = output_of("git", "ls-files", "-z").split("\0")[:-1]
    return [replace(job, inputs=sources) for job in jobs]


@functools.cache
def features() -> list[str]:
    """The names of the tests that script/test runs when it has no arguments."""
    lines = Path(TOP, "test/features.txt").read_text().splitlines()
    return [line for line in lines if line and not line.startswith("#")]


def is_feature(job: Job) -> bool:
    return job.name in features()


LEVELS = {
    "lint": Level(scripts(1800, "lint"), ALL),
    "tidy": Level(linters, named("* --tidy", "* --console")),
    "tests": Level(meson_tests(lambda test: "long" not in test.suites), ALL),
    "cli": Level(transcripts, ALL),
    "interop": Level(scripts(900, *(f"interop --ci {client}" for client in USUAL_CLIENTS)), ALL),
    # What takes long and cannot run with sanitizers; the other long tests run there.
    "slow": Level(meson_tests(lambda test: {"long", "plain"} <= test.suites),
                  named("cluster/failover, Kafka's controller")),
    "sanitizers": Level(meson_tests(lambda test: not test.suites & {"plain", "fuzz"}),
                        lambda test: is_quick(test) or is_feature(test), ASAN),
    "fuzz": Level(meson_tests(lambda test: "fuzz" in test.suites), ALL, ASAN),
    "threads": Level(races, NONE, TSAN),
    "matrix": Level(scripts(1800, "interop --ci matrix copies", "interop java-clients"), NONE),
    "console": Level(scripts(HOUR, "console"), NONE),
    "faults": Level(scripts(1800, "faults --sample"), NONE),
    "chaos": Level(chaos, ALL),
    "promises": Level(promises, named("together, first seed", "script/upgrade --quick")),
    "quick": Level(meson_tests(is_quick), NONE),
    "release": Level(before_a_release, NONE),
}
# script/test, --ci and --long divide the jobs of these levels among them.
REGULAR = [level for level in LEVELS if level not in ("quick", "release")]


def is_for_ci(job: Job) -> bool:
    """script/test has run the features already, on the program as it is shipped."""
    level = LEVELS[job.level]
    return level.in_ci(job) and (level.build is not None or not is_feature(job))


def is_for_long(job: Job) -> bool:
    return not LEVELS[job.level].in_ci(job)
