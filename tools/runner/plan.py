"""The jobs of a run. Each step is a build, which names the jobs that follow when it is done."""
import sys
from collections.abc import Callable
from dataclasses import dataclass, replace
from fnmatch import fnmatchcase

from builds import ASAN, TSAN, Build
from job import HOUR, TOP, Job
from levels import ALL, LEVELS, Choice

# Otherwise the first scenario that needs them would get them while its nodes wait.
KAFKA = Job("Kafka's jars", ["python3", "-c", "from kit import apache; apache.prepare()"], HOUR,
            speaks_tap=False, level="build", folder=TOP + "/test", then=lambda: [])


def jobs_of(level: str, build: Build) -> list[Job]:
    jobs = [replace(job, level=level) for job in LEVELS[level].jobs(build)]
    if not jobs:
        sys.exit(f"script/test: the level {level} has no test in {build.folder}/; "
                 "is cmocka installed, and the folder set up with -Dtests=true?")
    return jobs


def targets_of(jobs: list[Job]) -> list[str]:
    return ["rollway", *(target for job in jobs for target in job.targets)]


@dataclass
class Plan:
    shipped: Build
    levels: list[str]
    names: list[str]  # patterns for the names of jobs; none: all jobs
    expand: Callable[[Job], list[Job]]
    is_wanted: Choice = ALL
    builds_only_what_is_declared: bool = False

    def offered(self, level: str, build: Build) -> list[Job]:
        """By its name, a long test that is otherwise left to the sanitizers runs without them."""
        if level == "slow" and self.names:
            return [replace(job, level=level) for job in build.tests() if "long" in job.suites]
        return jobs_of(level, build)

    def chosen(self, build: Build) -> list[Job]:
        return [copy for level in self.levels_on(build) for job in self.offered(level, build)
                if any(fnmatchcase(job.name, name) for name in self.names or ["*"])
                and self.is_wanted(job)
                for copy in self.expand(job)]

    def levels_on(self, build: Build) -> list[str]:
        return [level for level in self.levels if (LEVELS[level].build or self.shipped) is build]

    def first(self) -> list[Job]:
        jobs = [self.shipped.program(self.after_the_program)]
        return jobs + [KAFKA] if "slow" in self.levels and not self.names else jobs

    def after_the_program(self) -> list[Job]:
        """Scenarios mostly wait, so the rest is compiled beside them."""
        self.refuse_unknown_names()
        jobs = self.chosen(self.shipped)
        now = [job for job in jobs if self.needs(job) == {"rollway"}]
        later = [job for job in jobs if self.needs(job) != {"rollway"}]
        later += [self.set_up(build) for build in (ASAN, TSAN) if self.levels_on(build)]
        targets = {"rollway"}.union(*map(self.needs, later))
        return now + [self.shipped.job("the rest", targets, lambda: later)]

    def needs(self, job: Job) -> set[str]:
        """Scripts, and tests of the suite `plain`, may use more of the build than they declare."""
        if self.builds_only_what_is_declared or (job.targets and "plain" not in job.suites):
            return {"rollway", *job.targets}
        return {"all", "meson-test-prereq"}

    def set_up(self, build: Build) -> Job:
        def build_tests() -> list[Job]:
            jobs = self.chosen(build)
            return [build.job("the tests", targets_of(jobs), lambda: jobs)]

        return build.job("setup", ["build.ninja"], build_tests)

    def refuse_unknown_names(self) -> None:
        known = self.chosen(self.shipped) if self.names else []
        if self.levels != self.levels_on(self.shipped):
            known += self.shipped.tests()
        for name in self.names:
            if not any(fnmatchcase(job.name.partition(" #")[0], name) for job in known):
                sys.exit(f"script/test: no level and no test of {' '.join(self.levels)} is called "
                         f"{name}; see script/test --list and meson test -C build --list")
