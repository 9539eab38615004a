#!/usr/bin/python3
"""The CPU time of writing and reading the same log lines through each interface, beside `rollway
produce` or `rollway consume`, with --lines lines and with a tenth of them. README.md describes the
rows, and interface_writes.py and interface_reads.py have their code."""

import random
from statistics import median

import interface_reads
import interface_writes
from common import begin, keep, new_parser
from costs import new_requests
from interface_setup import Case, Setup, new_setup
from kit import options

YARDSTICKS = {"produce": interface_writes.CASES, "consume": interface_reads.CASES}


def measure(setup: Setup, case: Case, yardstick: Case) -> tuple[float, float]:
    """The case's microseconds per line, and its ratio to the yardstick."""
    rounds = [(case(setup), yardstick(setup)) for _ in range(options.rounds)]
    return (median(ours for ours, _ in rounds) * 1000 / len(setup.lines),
            median(ours / theirs for ours, theirs in rounds))


def main() -> None:
    parser = new_parser("build-bench", lines=200_000, rounds=3, seed=1)
    parser.add_argument("--only", nargs="+", default=[""], help="rows that contain one of these")
    begin(parser)
    rand = random.Random(options.seed)
    setups = [new_setup(new_requests(rand, n)) for n in (options.lines // 10, options.lines)]
    print(f"{'':44}{'small input':>20}{'large input':>20}  beside")
    for beside, cases in YARDSTICKS.items():
        for name, case in cases.items():
            if not any(part in name for part in options.only):
                continue
            small, large = (measure(setup, case, cases[f"`{beside}`"]) for setup in setups)
            print(f"{name:44}", *(f"{us:8.2f} µs {ratio:6.1f}x" for us, ratio in (small, large)),
                  "", beside, flush=True)
            keep({"case": name, "beside": beside, "lines": [len(setup.lines) for setup in setups],
                  "us_per_line": [small[0], large[0]], "ratios": [small[1], large[1]]})


if __name__ == "__main__":
    main()
