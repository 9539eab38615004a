"""`rollway collect` as a process that can be stopped, killed and started again."""

import json
import os
from collections.abc import Iterable
from typing import Any

from .checks import same, until
from .process import Environment, here, options, output_of, try_rollway
from .server import Server


def append(path: str, content: bytes | Iterable[str]) -> None:
    """Bytes, or lines. A relative path is in the scenario's folder."""
    data = content if isinstance(content, bytes) else "".join(s + "\n" for s in content).encode()
    os.makedirs(os.path.dirname(here(path)), exist_ok=True)
    with open(here(path), "ab") as f:
        f.write(data)


class Collector(Server):
    """It sends to `target`, a Broker or a Cluster, and keeps its state in self.data. `words` are
    its operands and options."""

    def __init__(
        self, target: Any, *words: object, topic: str = "logs", env: Environment = None,
        start: bool = True,
    ) -> None:
        super().__init__("collector")
        self.target, self.topic, self.words = target, topic, list(words)
        self.env = {**target.running()[0].aim(), "ROLLWAY_BROKERS": target.bootstrap, **(env or {})}
        if start:
            self.start()

    def command(self, *more: object) -> list[object]:
        return ["collect", "--topic", self.topic, "--state", self.data, *more]

    def start(self) -> None:
        self.launch([options.program, *self.command(*self.words)])

    def once(self, status: int = 0) -> str:
        """A run with --exit. Returns what it says."""
        done = try_rollway(*self.command(*self.words, "--exit"), env=self.env)
        output_of(done, status)
        return str(done.stderr)

    def status(self) -> Any:
        return json.loads(output_of(try_rollway(*self.command("--status", "--json"))))

    def count(self) -> int:
        partitions = range(len(self.target.partitions(self.topic)))
        return sum(self.target.end(self.topic, p) for p in partitions)

    def reaches(self, count: int) -> None:
        until(lambda: self.count() >= count, lambda: f"{self.count()} of {count}: {self.log()}")

    def stored(self) -> list[str]:
        lines = self.target.rollway("consume", self.topic, "-o", "start", "-e", stdin=b"")
        return list(lines.decode(errors="replace").split("\n")[:-1])

    def has_stored(self, wanted: list[str], in_order: bool = True, status: int = 0) -> None:
        """Waits for these lines, and stops it. Another run must find nothing to add."""
        if self.state == "up":
            self.reaches(len(wanted))
            self.stop()
        self.once(status)
        got = self.stored()
        same(wanted if in_order else sorted(wanted), got if in_order else sorted(got), "the lines")
