"""Build folders, and Meson's tests in them as jobs."""
import json
import os
import zlib
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from job import CORES, HOUR, TOP, Job, Lane

# Meson's time limits are for a quiet machine and no sanitizer.
PATIENCE = 4
# Without threads, clocks and sockets. Their commands name all that they read.
DETERMINISTIC = ("model/", "crash/", "fuzz/", "simulation/seeds", "simulation/quorum")
# The versions of libraries and tools. Where it is missing, no pass is remembered.
PACKAGES = "/var/lib/dpkg/status"


@dataclass
class Build:
    folder: str
    setup: dict[str, str]  # the environment of script/build
    env: dict[str, str] = field(default_factory=dict)  # of its tests

    @property
    def path(self) -> str:
        return os.path.join(TOP, self.folder)

    def job(self, what: str, targets: Iterable[str], then: Callable[[], list[Job]]) -> Job:
        return Job(f"{self.folder}/: {what}", ["script/build", *sorted(set(targets))], 3 * HOUR,
                   Lane.COMPUTES, CORES, speaks_tap=False, level="build", then=then,
                   env={"ROLLWAY_BUILD": self.folder, **self.setup})

    def program(self, then: Callable[[], list[Job]]) -> Job:
        """No test runs yet, so at low priority it would only yield to other people's work."""
        return replace(self.job("the program", ["rollway"], then), lane=Lane.WAITS)

    def introspect(self, what: str) -> Any:
        return json.loads(Path(self.path, f"meson-info/intro-{what}.json").read_text())

    def tests(self) -> list[Job]:
        files = {target["id"]: target["filename"][0] for target in self.introspect("targets")}
        return [self.test(entry, files) for entry in self.introspect("tests")]

    def test(self, entry: dict[str, Any], files: dict[str, str]) -> Job:
        # As `meson test` does, have malloc() hand out memory that is not zero. Tests that compile
        # do so in a new folder each time, which ccache is not to mind. As in script/build, it does
        # not run the preprocessor a second time.
        env = {"MALLOC_PERTURB_": str(1 + zlib.crc32(entry["name"].encode()) % 255),
               "CCACHE_NOHASHDIR": "1", "CCACHE_DEPEND": "1"}
        job = Job(entry["name"], entry["cmd"], PATIENCE * entry["timeout"],
                  Lane.WAITS if entry["is_parallel"] else Lane.ALONE,
                  speaks_tap=entry["protocol"] == "tap", folder=entry["workdir"] or self.path,
                  env={**env, **self.env, **entry["env"]},
                  suites={suite.partition(":")[2] for suite in entry["suite"]},
                  targets=[os.path.relpath(files[name], self.path) for name in entry["depends"]])
        if job.name == "manual/blocks":
            job.width = 2  # it follows several pages at once
        if job.name in ("cluster/securing", "cluster/teams"):
            job.width = 3 * CORES  # on one place, their nodes with TLS miss their timeouts
        if job.name.startswith((*DETERMINISTIC, "simulation/")):
            job.lane, job.seconds_max = Lane.COMPUTES, HOUR
        elif job.lane == Lane.WAITS and {"long", "plain"} <= job.suites:
            job.width = 3 * CORES  # on one place, their JVMs and compilers miss their timeouts
        if job.name.startswith(DETERMINISTIC) and os.path.exists(PACKAGES):
            job.inputs = [PACKAGES, *self.files_named_by(job)]
        return job

    def files_named_by(self, job: Job) -> list[str]:
        """Its programs, and the folders of the sources that its command names."""
        files = {os.path.join(self.path, target) for target in job.targets}
        for path in (Path(job.folder, word).resolve() for word in job.command):
            if path.is_relative_to(TOP) and not path.is_relative_to(self.path):
                files.update(map(str, (path if path.is_dir() else path.parent).rglob("*")))
        return sorted(files)


def sanitized(kinds: str) -> dict[str, str]:
    """These options compile in half the time, and reports still name the line. Knowing less of
    ranges, gcc warns of more at this level; where warnings are errors is the plain build."""
    return {"ROLLWAY_SETUP": f"-Db_sanitize={kinds} -Doptimization=1 -Db_lundef=false",
            "CFLAGS": "-g1", "ROLLWAY_WERROR": "false"}


PLAIN = Build("build", {})
ASAN = Build("build-asan", sanitized("address,undefined"), {
    "ASAN_OPTIONS": "detect_leaks=1:allocator_may_return_null=1",
    "UBSAN_OPTIONS": "print_stacktrace=1:halt_on_error=1"})
TSAN = Build("build-tsan", sanitized("thread"), {
    "TSAN_OPTIONS": "halt_on_error=1:allocator_may_return_null=1:second_deadlock_stack=1"})
# Threads count at the same time: plain counters would go negative.
COVERAGE = Build("build-cov", {"ROLLWAY_SETUP": "-Db_coverage=true",
                               "CFLAGS": "-fprofile-update=atomic"})
