#!/usr/bin/python3
"""Runs rows of cluster.py and failover.py with this program and with an earlier one in turn, and
tells which figures have become worse."""

import json
import os
import subprocess
import sys
from collections import defaultdict

from common import begin, keep, new_parser
from kit import here, options, text_of
from three_nodes import Results, report, rows

ROWS = {
    "cluster": ["idle", "idle-partitions", "commits", "partitions-on-one-node", "latency", "spread",
                "partitions", "large"],
    "failover": ["many", "lines", "start", "kill", "kill-both", "term", "silent"],
}
TOLERANCE = 0.05


def figures_with(program: str, benchmark: str, row: str) -> list[tuple[str, str, float]]:
    """Case, figure and value. Each run has new nodes, and nothing runs beside them."""
    path = here("figures.json")
    command = [sys.executable, os.path.join(os.path.dirname(__file__), benchmark + ".py"),
               "--bin", options.bin, "--dir", here(), "--program", program, "--only", row,
               "--rounds", "1", "--without-kafka", "--figures", path]
    command += ["--kills", "4"] * (benchmark == "failover")
    subprocess.run(command, stdout=subprocess.DEVNULL, check=True)
    return [(case, figure, value) for case, figure, value in json.loads(text_of(path))]


def compare(benchmark: str, row: str) -> None:
    programs = {"Rollway": options.program, "before": options.before}
    results: dict[tuple[str, str], Results] = defaultdict(lambda: defaultdict(list))
    for number in range(options.rounds):
        for side in list(programs)[:: -1 if number % 2 else 1]:
            os.sync()
            for case, figure, value in figures_with(programs[side], benchmark, row):
                results[case, figure][side].append({figure: value})
    for (case, figure), both in results.items():
        is_rate = "_per_" in "_" + figure
        report(case, figure, both, "before",
               f">={1 - TOLERANCE}" if is_rate else f"<={1 + TOLERANCE}")


def main() -> None:
    names = [row for of_one in ROWS.values() for row in of_one]
    parser = new_parser("", rounds=3)
    parser.add_argument("--before", type=lambda path: os.path.abspath(path), required=True,
                        help="the earlier program")
    parser.add_argument("--only", nargs="+", choices=names, default=names)
    begin(parser)
    for benchmark, of_one in ROWS.items():
        for row in (row for row in of_one if row in options.only):
            compare(benchmark, row)
    for one in rows:
        keep(one)


if __name__ == "__main__":
    main()
