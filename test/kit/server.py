"""One process of a broker or a controller: its signals, its files, and what it can be asked."""

import contextlib
import glob
import itertools
import json
import os
import re
import resource
import shutil
import signal
import subprocess
from collections.abc import Iterable, Iterator
from http.client import HTTPResponse
from typing import Any, Self

from . import web
from .checks import PATIENCE, guards, same, until
from .own_time import thread_states
from .process import Environment, here, launch, output_of, scopes, text_of, try_rollway
from .requests import Connection, Fields, Requests

_folders = itertools.count()


class Server(Requests):
    """What Broker and a Cluster's Node share. It has to run until the test ends it, unless
    may_end is set."""

    host, program = "127.0.0.1", "rollway"
    port: Any = None
    http: Any = None
    process: Any = None
    executable = ""  # of its commands, unless that is options.program

    def __init__(self, name: str):
        self.name, self.dir = name, here("%s.%d" % (name.replace(" ", "-"), next(_folders)))
        self.data = self.dir + "/data"
        os.makedirs(self.dir)
        self.state, self.may_end = "down", False
        self.wrap: list[object] = []  # words before its command
        self.env: Environment = None
        guards.append(self.has_not_ended)
        scopes[-1].push(self)

    def __repr__(self) -> str:
        return self.name

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    @property
    def address(self) -> str:
        return f"{self.host}:{self.port}"

    @property
    def url(self) -> str:
        return f"http://{self.host}:{self.http}"

    # ---- the process ----

    def launch(self, command: Iterable[object]) -> None:
        self.process, self.state = launch([*self.wrap, *command], self.dir + "/log", self.env), "up"

    def has_not_ended(self) -> None:
        if self.state == "up" and not self.may_end and self.process.poll() is not None:
            status = self.process.returncode
            raise AssertionError(f"{self} has ended with status {status}: {self.log()[-600:]}")

    def ends(self) -> int:
        """Waits until it has ended, and returns its status."""
        self.state = "down"
        return self.process.wait(PATIENCE)

    def ends_saying(self, words: str) -> None:
        """Waits until it has given up, for the reason that these words of its log tell."""
        assert self.ends() > 0 and words in self.log(), f"{self} has ended: {self.log()[-600:]}"

    def kill(self) -> None:
        self.state = "down"
        if self.process:
            self.process.kill()
            self.process.wait()

    def stop(self, how: int = signal.SIGTERM) -> None:
        """After SIGTERM it has to end in order, which under a sanitizer means without a leak."""
        self.state = "down"
        self.process.send_signal(how)
        in_order = 143 if self.program == "kafka" else 0
        same(in_order if how == signal.SIGTERM else -how, self.ends(), f"the status of {self}")

    def pause(self) -> None:
        """Waits until it stands still: its threads work on until one of them takes the signal."""

        def stands_still() -> bool:
            return all(state in "TtZX" for state, _ in thread_states(self.process.pid).values())

        self.state = "paused"
        self.process.send_signal(signal.SIGSTOP)
        until(stands_still, f"{self} does not stand still", every=0.002)

    def resume(self) -> None:
        self.process.send_signal(signal.SIGCONT)
        self.state = "up"

    def processor_seconds(self, threads: str = "") -> float:
        """Used so far by the threads whose names begin so. A busy machine does not add to them."""
        return sum(seconds for _, seconds in thread_states(self.process.pid, threads).values())

    def resident_bytes(self) -> int:
        pages = int(text_of(f"/proc/{self.process.pid}/statm").split()[1])
        return pages * os.sysconf("SC_PAGESIZE")

    def open_files(self) -> list[str]:
        found = []
        for link in glob.glob(f"/proc/{self.process.pid}/fd/*"):
            with contextlib.suppress(OSError):
                found.append(os.readlink(link))
        return found

    @contextlib.contextmanager
    def files_at_most(self, count: int) -> Iterator[None]:
        """Lowers its limit of descriptors without telling it."""
        soft, hard = resource.prlimit(self.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(self.process.pid, resource.RLIMIT_NOFILE, (count, hard))
        yield
        resource.prlimit(self.process.pid, resource.RLIMIT_NOFILE, (soft, hard))

    # ---- files ----

    def wipe(self) -> None:
        """It gets a new disk."""
        shutil.rmtree(self.data)
        os.mkdir(self.data)

    def segments(self, topic: str, partition: int = 0) -> list[str]:
        return sorted(glob.glob(f"{self.data}/{topic}-{partition}/*.log"))

    def first_segment(self, topic: str, partition: int = 0) -> str:
        """The path of the one that begins at offset 0, whether it exists or not."""
        return f"{self.data}/{topic}-{partition}/{0:020}.log"

    def log(self) -> str:
        return text_of(self.dir + "/log")

    def says(self, pattern: str) -> str:
        """Waits for a line of the log that matches, and returns it."""

        def found() -> str:
            return next((line for line in self.log().splitlines() if re.search(pattern, line)), "")

        return until(found, f"{self} logs no line with {pattern!r}")

    # ---- Kafka's protocol ----

    def client(self, seconds: float = PATIENCE) -> Connection:
        return Connection((self.host, self.port), seconds)

    def ask(self, api: str, version: int, seconds: float = PATIENCE, **fields: Any) -> Fields:
        """On a connection of its own. Raises OSError when there is no answer."""
        with self.client(seconds) as c:
            return c.ask(api, version, **fields)

    # ---- HTTP: see web.open_response() ----

    def open(self, *request: Any, **params: Any) -> HTTPResponse:
        return web.open_response(self.url, *request, **params)

    def call(self, *request: Any, **params: Any) -> tuple[int, bytes]:
        return web.call(self.url, *request, **params)

    def get(self, path: str, body: Any = None, **headers: str) -> tuple[int, str]:
        status, answer = self.call(path, body, headers)
        return status, answer.decode()

    def json(self, *request: Any, **params: Any) -> Any:
        status, body = self.call(*request, **params)
        same(200, status, body.decode()[:200])
        return json.loads(body)

    def metric(self, name: str | tuple[str, ...], **headers: str) -> float:
        """The sum of the samples whose name and labels begin so."""
        lines = self.get("/metrics", **headers)[1].splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(name))

    # ---- our commands, aimed at it: see process.py ----

    def aim(self) -> dict[str, str]:
        return {"ROLLWAY_BROKERS": self.address, **({"ROLLWAY_URL": self.url} if self.http else {})}

    def try_rollway(
        self, *words: object, stdin: str | bytes = "", env: Environment = None
    ) -> subprocess.CompletedProcess:
        env = {**self.aim(), **(env or {})}
        return try_rollway(*words, stdin=stdin, env=env, program=self.executable)

    def rollway(self, *words: object, status: int = 0, **how: Any) -> Any:
        return output_of(self.try_rollway(*words, **how), status)
