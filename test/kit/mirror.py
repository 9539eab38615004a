"""`rollway cluster mirror` in the background, between two brokers or clusters."""

import signal
from typing import Any

from . import web
from .checks import PATIENCE, same, until
from .ports import free_port
from .process import here, options, spawn, text_of
from .txn_requests import Producer


def abort_a_record(broker: Any, topic: str) -> int:
    """Ends partition 0 with offsets that a copy has to fill. Returns the end offset."""
    end: int = broker.end(topic) + 2
    broker.coordinator("aborting", transactions=True)
    with broker.client() as client:
        producer = Producer(client, "aborting")
        same("NONE", producer.init())
        producer.write(topic, 0, b"aborted")
        same("NONE", producer.end(False))
    until(lambda: broker.end(topic) == end, "the marker is missing")
    return end


class Mirror:
    def __init__(self, source: Any, target: Any, *words: object, wrap: Any = ()) -> None:
        """wrap: words before its command."""
        self.source, self.target, self.port = source, target, free_port()
        self.output = here(f"mirror-{self.port}.out")
        self.command = [*wrap, options.program, "-b", target.bootstrap, "cluster", "mirror",
                        "--from", source.bootstrap, "--metrics", f"127.0.0.1:{self.port}", *words]
        self.start()

    def start(self) -> None:
        self.process = spawn(self.command, self.output)

    def ends(self, status: int = 0) -> None:
        same(status, self.process.wait(PATIENCE), text_of(self.output))

    def stop(self) -> None:
        self.process.terminate()
        self.ends(128 + signal.SIGTERM)

    def kill(self) -> None:
        self.process.kill()
        self.ends(-signal.SIGKILL)

    def until(self, holds: Any, failure: str) -> None:
        def or_has_ended() -> Any:
            assert self.process.poll() is None, "the mirror has ended: " + text_of(self.output)
            return holds()

        until(or_has_ended, lambda: f"{failure}: {text_of(self.output)}")

    def says(self, words: str) -> None:
        self.until(lambda: words in text_of(self.output), f'it does not say "{words}"')

    def reaches(self, topic: str, end: int, partition: int = 0) -> None:
        self.until(lambda: len(self.target.partitions(topic)) > partition
                   and self.target.end(topic, partition) >= end,
                   f"{topic}-{partition} does not reach {end}")

    def metrics(self) -> list[str]:
        return web.call(self.port, "/metrics")[1].decode().splitlines()

    def metric(self, name: str) -> float:
        return sum(float(line.split()[-1]) for line in self.metrics()
                   if line.startswith("rollway_mirror_" + name))
