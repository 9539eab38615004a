#!/usr/bin/env python3
"""Small requests with 10,000 ACLs and without an authorizer, in turns: acls.py --bin BUILD"""
import argparse
import glob
import json
import os
import statistics
import subprocess
import sys
from pathlib import Path

TESTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "test")
sys.path[:0] = [TESTS, os.path.join(TESTS, "support"), os.path.join(TESTS, "interop")]
from support.broker import Broker, create, produce  # noqa: E402
from ending import clean_up_at_signals  # noqa: E402
from kwire import batch  # noqa: E402
from permits import AUTHORIZER, add_acls  # noqa: E402

TOPIC = "team-7.orders.created"
CHECKS = ("authorizer.class.name=" + AUTHORIZER, "super.users=User:admin;User:CN=node,O=shop")
CASES = {
    "produce 100 B": ["produce", TOPIC, "-c", "4", "-d", "32", "-b", "200", "-a", "1", "-p", "1"],
    "fetch 100 B": ["fetch", TOPIC, "-c", "16", "-m", "1", "-p", "1"],
}


def acls() -> list[str]:
    """Names, prefixes of six lengths, and 1,000 users on the topic itself and on "*". The client's
    right comes from a prefix."""
    lines = [f"allow u{i} read topic team-{i % 100}.topic-{i}" for i in range(6000)]
    lines += [f"allow u{i} write topic team-{i}.{'x' * (i % 3)}*" for i in range(1998)]
    lines += [f"allow u{i} describe topic {name}" for i in range(1000) for name in (TOPIC, "*")]
    return lines + [f"allow ANONYMOUS {op} topic team-7.*" for op in ("read", "write")]


def processor_seconds(broker: Broker) -> float:
    threads = glob.glob(f"/proc/{broker.process.pid}/task/*/schedstat")
    return sum(int(Path(t).read_text().split()[0]) for t in threads) / 1e9


def measure(args: argparse.Namespace, broker: Broker, load: list[str]) -> tuple[float, float]:
    """Requests a second, and for a second of the broker's processor time."""
    command = [f"{args.bin}/bench/bench_net_load", f"127.0.0.1:{broker.port}", *load]
    before = processor_seconds(broker)
    got = json.loads(subprocess.check_output([*command, "-s", str(args.seconds)]))
    return got["requests_per_s"], got["requests"] / (processor_seconds(broker) - before)


def rows(args: argparse.Namespace) -> list[dict[str, object]]:
    program, found = f"{args.bin}/rollway", []
    with Broker(program, "rollway.shards=1") as plain, Broker(
        program, "rollway.shards=1", CHECKS[0], "super.users=User:ANONYMOUS"
    ) as checked:
        for broker in (plain, checked):
            with broker.client() as c:
                create(c, TOPIC, flush_messages=2**62, flush_ms=2**62)
                produce(c, TOPIC, 0, batch([bytes(100)]))
        with checked.client() as c:
            add_acls(c, *acls())
        checked.settings = checked.settings[:-2] + CHECKS
        checked.restart()
        plain.restart()
        for case, load in CASES.items():
            pairs = [[measure(args, b, load) for b in (plain, checked)] for _ in range(args.rounds)]
            rate, work = ([with_[i] / without[i] for without, with_ in pairs] for i in (0, 1))
            row: dict[str, object] = {
                "case": case + ", 10,000 ACLs",
                "without": round(statistics.median(without[0] for without, _ in pairs)),
                "ratio": round(statistics.median(rate), 3),
                "ratio_by_processor_time": round(statistics.median(work), 3),
                "quartiles": [round(q, 3) for q in statistics.quantiles(work, n=4)[::2]],
                "goal": 0.95,
            }
            found.append(row)
    return found


def main() -> None:
    clean_up_at_signals()
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", required=True)
    parser.add_argument("--rounds", type=int, default=21)
    parser.add_argument("--seconds", type=float, default=0.5)
    for row in rows(parser.parse_args()):
        print(json.dumps(row))


if __name__ == "__main__":
    main()
