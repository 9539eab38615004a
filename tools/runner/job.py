"""A job: one command in the queue."""
import enum
import os
from collections.abc import Callable
from dataclasses import dataclass, field

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
CORES = int(os.environ.get("ROLLWAY_JOBS") or len(os.sched_getaffinity(0)))
HOUR = 3600


class Lane(enum.Enum):
    WAITS = enum.auto()  # has clocks and sockets, and mostly waits: six run for each core
    COMPUTES = enum.auto()  # one runs for each core, at low priority, on what the others leave
    ALONE = enum.auto()  # builds for itself or demands a rate: nothing runs beside it


@dataclass
class Job:
    name: str
    command: list[str]
    seconds_max: int
    lane: Lane = Lane.WAITS
    width: int = 1  # the places that it takes in its lane
    speaks_tap: bool = True
    level: str = ""
    folder: str = TOP
    env: dict[str, str] = field(default_factory=dict)
    suites: set[str] = field(default_factory=set)
    targets: list[str] = field(default_factory=list)  # of ninja, if it is known what it needs
    inputs: list[str] = field(default_factory=list)  # if its result depends on these files alone
    then: Callable[[], list["Job"]] | None = None  # the jobs that wait for its success

    @property
    def title(self) -> str:
        return f"{self.level} {self.name}"


@dataclass
class Outcome:
    status: int
    output: str
    errors: str = ""
    seconds: float = 0
    processor_seconds: float = 0
    is_remembered: bool = False
