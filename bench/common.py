"""What the benchmarks that start servers share. The servers come from the tests' kit."""

import argparse
import itertools
import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable
from typing import Any

from kit import options
from kit.ending import clean_up_at_signals

# Those of Kafka's own start script.
KAFKA_GC = "-XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35"
KAFKA_JVM = "-Xms1g -Xmx1g " + KAFKA_GC
# The default of every --warm-up. On two cores, the JVM compiles for about 40 s under load.
KAFKA_WARM_UP_S = 60.0
LEAVE_TO_OS = 2**63 - 1  # as flush.messages
Figures = dict[str, float]


def new_parser(build: str = "", **numbers: float) -> argparse.ArgumentParser:
    """With --bin (default: `build`), --dir, --json, and an option for each of these defaults."""
    parser = argparse.ArgumentParser(description=sys.modules["__main__"].__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    path: Any = os.path.abspath
    parser.add_argument("--bin", type=path, default=build, required=not build, help="the build")
    parser.add_argument("--dir", type=path, help="for the servers' data; default: TMPDIR")
    parser.add_argument("--json", type=path, default=os.devnull, help="gets a line for each row")
    for name, default in numbers.items():
        parser.add_argument("--" + name.replace("_", "-"), type=type(default), default=default)
    return parser


def begin(parser: argparse.ArgumentParser) -> argparse.Namespace:
    """Reads the command line into the kit's `options`. What the kit starts from now on lives below
    --dir and ends with this program, also at a signal."""
    parser.parse_args(namespace=options)
    options.program, tempfile.tempdir = options.bin + "/rollway", options.dir
    clean_up_at_signals()
    return options


def warm_up_kafka(*loads: Callable[[], object]) -> None:
    """Runs the loads in turn for --warm-up seconds."""
    end, turns = time.monotonic() + options.warm_up, itertools.cycle(loads)
    while time.monotonic() < end:
        next(turns)()
    os.sync()  # keeps the write-back out of the first round


def tool(name: str) -> str:
    return f"{options.bin}/bench/{name}"


def figures_of(name: str, *words: object, **how: Any) -> Any:
    """Runs a program of this folder, which prints one JSON object."""
    return json.loads(subprocess.check_output([tool(name), *map(str, words)], **how))


def span(values: Iterable[float]) -> list[float]:
    """The lowest and the highest round."""
    ordered = sorted(values)
    return [ordered[0], ordered[-1]]


def keep(row: dict[str, Any]) -> None:
    with open(options.json, "a", encoding="utf-8") as out:
        print(json.dumps(row), file=out)
