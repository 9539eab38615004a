#!/usr/bin/env python3
"""Writes the baseline of a version: what it answers, and data as it leaves them. Once for a
release, never again for one that is out.

    test/compat/make.py BUILD_FOLDER RELEASE [PART...]

Stored data: data state cluster eligible cold crash stories.
Interfaces: programs config cli cluster-cli http grpc protocol.

Look through the difference before you keep it: a fault that is recorded here becomes a promise.
"""

import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from functools import partial
from typing import Any

import cluster
import cold
import common as c
import crash
import eligible
import parts
import rpc
import state
import stories
import web
from ending import clean_up_at_signals


def save(build: c.Build, name: str, value: Any) -> None:
    """Indented, but what is small is in one line: records, fields."""

    def lines(v: Any, indent: int) -> str:
        short = json.dumps(v, sort_keys=True, ensure_ascii=False)
        if len(short) + indent < 160 or not isinstance(v, (dict, list)):
            return short
        pad = "\n" + " " * (indent + 1)
        if isinstance(v, dict):
            return (
                "{"
                + pad
                + ("," + pad).join(
                    json.dumps(k, ensure_ascii=False) + ": " + lines(v[k], indent + 1)
                    for k in sorted(v)
                )
                + "}"
            )
        return "[" + pad + ("," + pad).join(lines(x, indent + 1) for x in v) + "]"

    c.write(build.kept(name), lines(value, 0) + "\n")


def make_programs(build: c.Build, work: str) -> None:
    os.makedirs(build.kept("programs", "bin"), exist_ok=True)
    for name in parts.PROGRAMS:
        path = build.kept("programs", "bin", name)
        error = parts.compile_program(build, name, path)
        if error:
            sys.exit(error)
        subprocess.run(
            ["strip", "--strip-unneeded", "-R", ".comment", "-R", ".note.gnu.build-id", path],
            check=True,
        )
        if name not in parts.TOOLS:
            c.write(
                build.kept("programs", name + ".expected"), parts.run_program(build, path, work)
            )
    for name in parts.SCRIPTS:
        out = parts.run_program(build, parts.programs(name + ".py"), work)
        c.write(build.kept("programs", name + ".expected"), out)


def say(text: str, env: c.Environment, cwd: str) -> None:
    """Lines for bash; each must succeed."""
    c.must("set -e\n" + text, env, cwd)


FILL = """
    rollway cluster config set -q log.retention.ms=-1 producer.id.expiration.ms=2147483647
    rollway topic create -q segments -p 3 -c segment.bytes=2048 -c retention.bytes=-1
    for p in 0 1 2; do for i in 1 2 3 4; do
        seq -f "record %g, written as part $i of partition $p" 20 |
        rollway produce -q segments -p $p; done; done
    rollway topic create -q trimmed -c segment.bytes=1024
    for i in 1 2 3 4; do seq -f "record %g of part $i" 15 | rollway produce -q trimmed; done
    rollway topic trim -q trimmed -o 25 -y
    rollway topic create -q recoded -c compression.type=zstd
    seq 50 | rollway produce -q recoded -z none
    rollway topic create -q compact --compact
    printf 'a:1\\nb:2\\na:3\\n' | rollway produce -q compact -K :
    rollway topic create -q grown -p 1; echo before | rollway produce -q grown
    rollway topic add-partitions -q grown -n 1; echo after | rollway produce -q grown -p 1
    rollway topic create -q changed -c max.message.bytes=2000
    rollway topic alter -q changed -s segment.ms=1h -s flush.messages=5 -d max.message.bytes
    rollway topic create -q deleted; echo gone | rollway produce -q deleted
    rollway topic delete -q deleted -y
    rollway topic create -q empty -p 2
    rollway topic create -q idempotent
    rollway topic create -q logs
    printf 'level=info msg=one\\nlevel=error msg=two\\nno fields\\n{"level":"warn"}\\n' |
        rollway produce -q logs
    rollway pipe logs -e -q --parse logfmt --to-topic parsed --dlq logs.dlq
    rollway topic create -q replayed; rollway dlq replay -q logs.dlq --to replayed
    rollway pipe segments -e -q --to-file out/all.log
    echo 'written after the pipe' | rollway produce -q segments -p 1
    echo 'level=info msg=after' | rollway produce -q logs
"""


def fill(build: c.Build, work: str, broker: c.Broker) -> dict[str, Any]:
    env = build.environment(work, ROLLWAY_BROKERS=broker.address)
    os.makedirs(os.path.join(work, "out"))
    for codec in c.CODECS:
        say(
            """rollway topic create -q %s
            printf 'k1\\tone\\nk2\\ttwo w\u00f6rds\\nempty\\t\\n' |
                rollway produce -q %s -z %s -f '%%k\\t%%v\\n' -H part:1 -H 'none:'
            printf '\\n' | rollway produce -q %s -z %s -Z -k gone
            printf '\\377\\001' | rollway produce -q %s -z %s
            seq -f 'a line that repeats itself, number %%g' 100 | rollway produce -q %s -z %s"""
            % ((codec,) * 9),
            env,
            work,
        )
    say(FILL, env, work)
    with parts.client(broker.address) as kafka:
        producer = parts.new_producer(kafka)
        for sequence in range(7):
            if parts.produce(kafka, "idempotent", producer, sequence) != (0, sequence):
                sys.exit("an idempotent producer: batch %d is refused" % sequence)
    return {
        "producer": producer,
        "records": parts.consumed(env, work),
        "topics": parts.topics(env, work),
        "cluster": parts.cluster(env, work),
    }


def make_broker(build: c.Build, work: str, name: str, how: signal.Signals) -> None:
    folder = os.path.join(work, name)
    with c.Broker(build, work, os.path.join(folder, "data")) as broker:
        os.makedirs(folder, exist_ok=True)
        facts = fill(build, folder, broker)
        status = broker.stop(how)
    if how == signal.SIGTERM:
        if status:
            sys.exit("the broker ends with %d" % status)
        c.must("rollway log backup data backup", build.environment(folder), folder)
    save(build, "data/%s.json" % name, facts)
    c.must("rm -rf .bin run", build.environment(work), folder)
    c.pack(build, name, folder)


def make_library(build: c.Build, work: str) -> None:
    """Logs of programs that embed the library: closed, and killed."""
    folder, lists = os.path.join(work, "library"), dict[str, c.Records]()
    os.makedirs(folder)
    env = build.environment(work)
    writer = parts.programs("bin", "log_writer")
    for i, codec in enumerate(c.CODECS):
        for how in ("close", "kill"):
            log = os.path.join(folder, "%s-%s" % (codec, how))
            c.run([writer, log, str(i), "0", "60", how], env, work)
            lists[os.path.basename(log)] = c.exported(build, log, env)
    if any(records != lists["none-close"] for records in lists.values()):
        sys.exit("library: the logs differ")
    save(build, "data/library.json", {"logs": sorted(lists), "records": lists["none-close"]})
    c.pack(build, "library", folder)


def kill_app(build: c.Build, work: str) -> str:
    """A folder with what a killed program leaves: rings, and the spool for an absent broker."""
    folder = os.path.join(work, "logger")
    c.write(os.path.join(folder, "app.conf"), parts.APP_CONF)
    os.makedirs(os.path.join(folder, "run"))
    with c.Port() as away:
        env = build.environment(work, ROLLWAY_LOG="appender.central.brokers=" + away.address)
        status = c.run(
            [parts.programs("bin", "app"), "shop", "app.conf", "0", "60", "flush", "kill"],
            env,
            folder,
        )
    if status[0] != -signal.SIGKILL:
        sys.exit("app: %s" % (status,))
    time.sleep(0.2)
    return folder


def make_logger(build: c.Build, work: str) -> None:
    folder, env = kill_app(build, work), build.environment(work)
    save(
        build,
        "data/logger.json",
        {
            "file": (
                c.must(
                    "rollway logger rescue --appender file -f json run", env, folder
                ).splitlines()
            ),
            "spool": c.must("rollway logger rescue state", env, folder).splitlines(),
        },
    )
    c.pack(build, "logger", folder)


def make_data(build: c.Build, work: str) -> None:
    os.makedirs(build.kept("data"), exist_ok=True)
    make_library(build, work)
    make_logger(build, work)
    make_broker(build, work, "broker-clean", signal.SIGTERM)
    make_broker(build, work, "broker-killed", signal.SIGKILL)


def make_state(build: c.Build, work: str) -> None:
    os.makedirs(build.kept("state"), exist_ok=True)
    state.make(build, work, save)


def make_cluster(build: c.Build, work: str) -> None:
    cluster.make(build, work, save)


def make_grpc(build: c.Build, work: str) -> None:
    rpc.make(build, work, save)


def make_config(build: c.Build, work: str) -> None:
    """A file with every key of the broker that has a value by default, one with every setting of
    the logging library."""
    env = build.environment(work)
    out = c.must("rollway server --check-config", env, work)
    lines = [re.sub(r"\s+# .*", "", line) for line in out.splitlines() if "=" in line]
    c.write(
        build.kept("config", "server.properties"),
        "\n".join(line for line in lines if not line.endswith("=")) + "\n",
    )
    new = parts.config(build, work)
    for name in new.keys() - {"server.properties"}:
        said = new[name].pop("err")
        if new[name]["status"]:
            sys.exit(said)
    save(build, "config/expected.json", new)


def make_cli(build: c.Build, work: str) -> None:
    c.pack(build, "rings", kill_app(build, work), "cli")
    save(build, "cli/expected.json", parts.recorded(parts.cli(build, work)))
    save(build, "cli/flags.json", parts.flags(build, work))
    for line in parts.not_covered(build):
        print("no command has", line)


def make_cluster_cli(build: c.Build, work: str) -> None:
    save(build, "cluster-cli/expected.json", parts.recorded(cluster.commands(build, work)))


def make_http(build: c.Build, work: str) -> None:
    """A request for metrics with parameters keeps only those that the plain one lacks."""
    found = web.answers(build, work)
    plain = found["GET /metrics"]["samples"]
    for request, answer in found.items():
        if request.startswith("GET /metrics?") and "samples" in answer:
            answer["samples"] = [name for name in answer["samples"] if name not in plain]
    save(build, "http/expected.json", found)


def make_protocol(build: c.Build, work: str) -> None:
    save(build, "protocol/expected.json", parts.protocol(build, work))


PARTS = {
    "programs": make_programs,
    "data": make_data,
    "state": make_state,
    "cluster": make_cluster,
    "eligible": partial(eligible.make, save=save),
    "cold": partial(cold.make, save=save),
    "crash": partial(crash.make, save=save),
    "stories": partial(stories.make, save=save),
    "config": make_config,
    "cli": make_cli,
    "cluster-cli": make_cluster_cli,
    "http": make_http,
    "grpc": make_grpc,
    "protocol": make_protocol,
}


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    clean_up_at_signals()
    build = c.Build(sys.argv[1], sys.argv[2])
    for name in sys.argv[3:] or PARTS:
        print("making", name, flush=True)
        with tempfile.TemporaryDirectory(prefix="rollway-compat.") as work:
            PARTS[name](build, work)


if __name__ == "__main__":
    main()
