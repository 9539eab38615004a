"""The one queue: builds first, since others wait for them, and then the longest job first."""
import contextlib
import json
import math
import os
import re
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import BinaryIO

import places
import remembered
from cases import cases_of
from job import CORES, TOP, Job, Lane, Outcome

PLACES = {Lane.WAITS: 6 * CORES, Lane.COMPUTES: CORES, Lane.ALONE: 1}
LOW_PRIORITY = 5
WEIGHT_PER_NICE = 1.25  # see sched(7)
PROGRESS_SECONDS = 30
LOGS = Path(TOP, "build/test-logs")


def log_of(job: Job) -> Path:
    return LOGS / job.level / (re.sub(r"[^\w.+]+", "-", job.name) + ".log")


def next_jobs(waiting: list[Job], running: list[Job]) -> Iterator[Job]:
    """The first of each lane, if it fits. None overtakes it, or a wide job would never start."""
    if any(job.lane == Lane.ALONE for job in running):
        return
    for lane in Lane:
        first = next((job for job in waiting if job.lane == lane), None)
        taken = sum(job.width for job in running if lane in (job.lane, Lane.ALONE))
        if first and taken + first.width <= PLACES[lane]:
            yield first


def set_priority(job: Job) -> None:
    """Where the kernel shares the cores among sessions, only the session's value counts. A job
    with several places then needs the share of several sessions, which only root can ask for."""
    if job.lane == Lane.COMPUTES:
        os.nice(nice := LOW_PRIORITY)
    else:
        nice = -round(math.log(job.width, WEIGHT_PER_NICE))
    with contextlib.suppress(OSError):
        Path("/proc/self/autogroup").write_text(str(nice))


class Running:
    """A job in a session of its own, which ends at its time limit or with the runner."""

    def __init__(self, job: Job, result: remembered.Result | None, taken: list[BinaryIO]):
        self.job, self.result, self.taken, self.began = job, result, taken, time.monotonic()
        self.errors = tempfile.TemporaryFile("w+", errors="replace")
        limit = ["setpriv", "--pdeathsig", "TERM", "timeout", "-k", "30", str(job.seconds_max)]
        log_of(job).parent.mkdir(parents=True, exist_ok=True)
        with log_of(job).open("w") as log:
            self.process = subprocess.Popen(
                limit + job.command, cwd=job.folder, env={**os.environ, **job.env},
                stdin=subprocess.DEVNULL, stdout=log, stderr=self.errors, start_new_session=True,
                preexec_fn=lambda: set_priority(job))

    def collect(self) -> Outcome:
        _, status, usage = os.wait4(self.process.pid, 0)
        self.process.returncode = os.waitstatus_to_exitcode(status)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)  # what it has left behind
        for place in self.taken:
            places.free(place)
        with self.errors, log_of(self.job).open("r+", errors="replace") as log:
            self.errors.seek(0)
            outcome = Outcome(self.process.returncode, log.read(), self.errors.read(),
                              time.monotonic() - self.began, usage.ru_utime + usage.ru_stime)
            log.write(outcome.errors)
        if self.result and all(case.verdict == "passed" for case in cases_of(self.job, outcome)):
            self.result.remember_pass(outcome.output)
        return outcome


class Queue:
    def __init__(self, ended: Callable[[Job, Outcome], None],
                 progress: Callable[[list[Job]], None], directory: str):
        """directory: an empty one, for the places that jobs share with their scenarios."""
        self.ended, self.progress, self.last_progress = ended, progress, time.monotonic()
        self.waiting: list[Job] = []
        self.running: dict[int, Running] = {}
        self.times_file = remembered.cache_folder() / "test-seconds.json"
        self.seconds: dict[str, float] = {}
        self.directory = directory
        places.create(directory, PLACES[Lane.WAITS])
        self.reserved: list[BinaryIO] = []  # for the next job
        with contextlib.suppress(OSError, ValueError):  # they only decide the order
            self.seconds = json.loads(self.times_file.read_text())

    def add(self, jobs: list[Job]) -> None:
        """The time limit stands in for the length of a job that has not run here yet."""
        self.waiting += jobs
        self.waiting.sort(key=lambda j: (not j.then, -self.seconds.get(j.title, j.seconds_max)))

    def reserve(self, job: Job) -> bool:
        """Whether the job has its places. Scenarios of running jobs may be in them."""
        if job.lane != Lane.WAITS:
            return True
        while len(self.reserved) < job.width and (place := places.take(self.directory)):
            self.reserved.append(place)
        return len(self.reserved) >= job.width

    def start(self, job: Job) -> None:
        self.waiting.remove(job)
        result = remembered.Result(TOP, [job.level, *job.command], job.inputs)
        if job.inputs and result.has_passed():
            self.ended(job, Outcome(0, result.path.read_text(), is_remembered=True))
            return
        taken = []
        if job.lane == Lane.WAITS:
            taken = [self.reserved.pop() for _ in range(job.width)]
            job = replace(job, env={**job.env, places.VARIABLE: self.directory})
        running = Running(job, result if job.inputs else None, taken)
        self.running[running.process.pid] = running

    def await_one(self) -> None:
        """Or until it is time to look for a place again."""
        deadline = time.monotonic() + places.RETRY_SECONDS
        while not (child := os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT | os.WNOHANG)):
            if time.monotonic() - self.last_progress > PROGRESS_SECONDS:
                self.last_progress = time.monotonic()
                self.progress([one.job for one in self.running.values()])
            if time.monotonic() > deadline:
                return
            time.sleep(0.02)
        if child.si_pid not in self.running:  # as the first process of a container we get orphans
            os.waitpid(child.si_pid, 0)
            return
        running = self.running.pop(child.si_pid)
        job, outcome = running.job, running.collect()
        self.ended(job, outcome)
        if outcome.status == 0:
            self.seconds[job.title] = round(outcome.seconds, 1)
            self.add(job.then() if job.then else [])

    def run(self, only_builds: bool = False) -> None:
        try:
            while (due := [j for j in self.waiting if j.then or not only_builds]) or self.running:
                running_jobs = [one.job for one in self.running.values()]
                if job := next(filter(self.reserve, next_jobs(due, running_jobs)), None):
                    self.start(job)
                else:
                    self.await_one()
        finally:
            for running in self.running.values():
                running.process.terminate()
            for running in self.running.values():
                running.process.wait()
            self.times_file.parent.mkdir(parents=True, exist_ok=True)
            self.times_file.write_text(json.dumps(self.seconds))
