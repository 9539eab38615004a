"""The parts of the baseline: how each is looked at, for make.py to record and for check.py to
compare."""

import contextlib
import glob
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

import common as c
from kwire import Client, batch

# Program: its libraries. Tools have no expected output; data are made and taken over with them.
PROGRAMS = {
    "log_api": ["rollway"],
    "logger_api": ["rollway-logger"],
    "logger_c99": ["rollway-logger"],
    "both_cpp": ["rollway-logger", "rollway"],
    "app": ["rollway-logger"],
    "log_writer": ["rollway"],
    "compact_api": ["rollway"],
    "vlog_api": ["rollway-logger"],
    "syslog_api": ["rollway-logger"],
    "zlog_api": ["rollway-logger"],
    "zlog_more_api": ["rollway-logger"],
    "names_api": ["rollway-logger"],
    "packed_api": ["rollway-logger"],
    "output_api": ["rollway-logger"],
    "readers_api": ["rollway"],
    "fields_cpp17": ["rollway-logger"],
}
# Users of the Python packages.
SCRIPTS = ("python_api", "python_handler", "python_handlers", "python_readers")
STANDARDS = {"logger_c99": "c99", "both_cpp": "c++11", "fields_cpp17": "c++17"}
TOOLS = ("app", "log_writer")

# Rings belong to the place that their log had: this path is the same wherever they are unpacked.
APP_CONF = """level.rollway = off
ring.bytes = 256KiB
journal.bytes = 1MiB
rings.dir = run
appender.file.type = file
appender.file.path = /proc/self/cwd/app.log
appender.file.format = json
appender.central.type = broker
appender.central.topic = app-logs
appender.central.spool.dir = state
"""


def programs(*names: str) -> str:
    """A file among the programs, which only the latest release has."""
    [folder] = glob.glob(os.path.join(glob.escape(c.HERE), "*", "programs"))
    return os.path.join(folder, *names)


def compile_program(build: c.Build, name: str, to: str) -> str:
    """'' or what the compiler says."""
    standard = STANDARDS.get(name, "gnu11")
    cpp = standard.startswith("c++")
    command = [
        "c++" if cpp else "cc",
        "-std=" + standard,
        "-O1",
        "-Wall",
        "-Wextra",
        "-I" + build.include,
        "-o",
        to,
        name + (".cc" if cpp else ".c"),
    ]
    if cpp:  # both_cpp.cc counts on <string> for this, which gcc 13 has ended
        command += ["-include", "cstdint"]
    command += (
        ["-L" + d for d in build.lib_path().split(":")]
        + ["-l" + lib for lib in PROGRAMS[name]]
    )
    p = subprocess.run(command, cwd=programs(), capture_output=True, text=True, check=False)
    told = [line for line in p.stderr.splitlines() if "error" in line or "warning" in line]
    return "" if p.returncode == 0 and not p.stderr else "; ".join(told or [p.stderr])[:800]


def run_program(build: c.Build, path: str, work: str) -> str:
    command = [sys.executable, "-B", path] if path.endswith(".py") else [path]
    env = build.environment(work, PYTHONPATH=c.PYTHON)
    with tempfile.TemporaryDirectory(dir=work) as folder:
        status, out, err = c.run([*command, folder], env, work)
    return "%s%sexit status %d\n" % (out, err, status)


# ---- what a broker holds ----


def consumed(env: c.Environment, work: str) -> dict[str, c.Records]:
    """{partition: records} of all topics, as a consumer gets them"""
    records: dict[str, c.Records] = {}
    for r in c.documents(c.must("rollway consume -r '[a-z].*' -e --json", env, work)):
        records.setdefault("%s-%d" % (r["topic"], r["partition"]), []).append(c.record(r))
    return {k: sorted(v, key=lambda r: r["offset"]) for k, v in records.items()}


def topics(env: c.Environment, work: str) -> dict[str, Any]:
    """{topic: its id, number of partitions, and settings of its own}"""
    return {
        t["topic"]: {
            "id": t["id"],
            "partitions": len(t["partitions"]),
            "settings": {k: v["value"] for k, v in t["configs"].items() if v["source"] == "topic"},
        }
        for t in c.documents(c.must("rollway topic describe -r '.*' --configs --json", env, work))[
            0
        ]
    }


def cluster(env: c.Environment, work: str) -> dict[str, str]:
    info = c.documents(c.must("rollway cluster info --json", env, work))[0]
    values = dict(
        line.split("\t")[:2]
        for line in c.must("rollway cluster config get --plain", env, work).splitlines()
    )
    return {
        "id": info["cluster_id"],
        "log.retention.ms": values["log.retention.ms"],
        "producer.id.expiration.ms": values["producer.id.expiration.ms"],
    }


def client(address: str) -> Client:
    host, port = address.split(":")
    return Client((host, int(port)))


def new_producer(kafka: Client) -> tuple[int, int]:
    """The id and the epoch of an idempotent producer."""
    answer = kafka.ask("InitProducerId", 0, transactional_id=None, transaction_timeout_ms=60000)
    return answer["producer_id"], answer["producer_epoch"]


def produce(
    kafka: Client, topic: str, producer: tuple[int, int], sequence: int, since: int = 1700000000000
) -> tuple[int, int]:
    """(error, offset) of one record of an idempotent producer."""
    records = batch(
        [b"batch %d" % sequence],
        timestamps=[since + sequence],
        pid=producer[0],
        epoch=producer[1],
        sequence=sequence,
    )
    answer = kafka.ask(
        "Produce",
        3,
        transactional_id=None,
        acks=-1,
        timeout_ms=10000,
        topic_data=[{"name": topic, "partition_data": [{"index": 0, "records": records}]}],
    )
    partition = answer["responses"][0]["partition_responses"][0]
    return partition["error_code"], partition["base_offset"]


# ---- commands ----


def outcome(kind: str, command: str, env: c.Environment, folder: str) -> dict[str, Any]:
    status, out, err = c.run(command, env, folder)
    try:
        new = c.seen(kind, status, out)
    except ValueError:
        new = {"status": status, "fields": ["no JSON: " + out[:200]]}
    return {**new, "err": err.strip()[:200]}


def recorded(outcomes: Iterator[tuple[str, str, dict[str, Any]]]) -> dict[str, Any]:
    """{command: what must stay}"""
    expected = {}
    for _, command, new in outcomes:
        if command in expected:
            sys.exit("twice: " + command)
        if "fields" in new:  # that a member is sometimes null is no promise
            new["fields"] = [
                f
                for f in new["fields"]
                if not f.endswith(" null") or sum(g.startswith(f[:-4]) for g in new["fields"]) == 1
            ]
        expected[command] = {k: v for k, v in new.items() if k != "err"}
    return expected


# A part of a command that does not wait for its effect, and how the effect shows.
AWAITED = {
    "produce b --acks 0": "rollway consume b -e | grep v8",
    "logger --journald -u syslog": "grep SYSLOG_IDENTIFIER syslog.out",
}


def cli(build: c.Build, work: str) -> Iterator[tuple[str, str, dict[str, Any]]]:
    """(kind, command, outcome) of each command of the list"""
    rings = os.path.join(c.unpack(build, "rings", work, "cli"), "run")
    with c.Port() as away, c.Port(listens=True) as syslog, contextlib.ExitStack() as running:
        for kind, command in c.commands(build, "cli"):
            if kind == "broker":
                running.close()
                home = os.path.join(work, command)
                folder = os.path.join(home, "cli")
                os.makedirs(folder)
                broker = running.enter_context(c.Broker(build, home, os.path.join(home, "data")))
                env = build.environment(
                    home,
                    ROLLWAY_BROKERS=broker.address,
                    ROLLWAY_URL=broker.http,
                    RINGS=rings,
                    AWAY=away.address,
                    SYSLOG_PORT=syslog.port,
                )
                continue
            yield kind, command, outcome(kind, command, env, folder)
            for effect in (AWAITED[part] for part in AWAITED if part in command):
                c.run("until %s; do sleep 0.05; done" % effect, env, folder)


def flags(build: c.Build, work: str) -> dict[str, list[str]]:
    """{command: options in its help}"""
    env, found = build.environment(work), dict[str, list[str]]()
    listing = c.must("rollway --help", env, work)
    command = r"^  (cluster maintenance status|[a-z][a-z -]*?(?=  +\S))"  # that fills its column
    for name in re.findall(command, listing.split("Commands:")[1], re.M):
        text = c.must("rollway %s --help" % name, env, work)
        found[name] = sorted(
            set(re.findall(r"^ {2,8}(?:-\w, |    )?(?:-\w, )?(--[a-z][\w-]*)", text, re.M))
            | set(re.findall(r"^  (-\w)\b", text, re.M))
        )
    return found


def not_covered(build: c.Build) -> Iterator[str]:
    """Options that no command of the list gives, in any command that has them."""
    used: dict[str, set[str]] = {}
    names = build.load("cli/flags.json")
    aliases = {
        "topics create": "topic create",
        "topic new": "topic create",
        "topic ls": "topic list",
        "topics": "topic list",
        "topic info": "topic describe",
        "topic alter-config": "topic alter",
        "topic produce": "produce",
        "topic consume": "consume",
        "topic trim-prefix": "topic trim",
        "topic rm": "topic delete",
        "cluster status": "cluster info",
        "dlq ls": "dlq list",
        "groups list": "group list",
        "group ls": "group list",
        "groups describe": "group describe",
        "groups reset": "group reset",
        "group seek": "group reset",
        "groups delete": "group delete",
        "group rm": "group delete",
        "txn ls": "txn list",
        "user add": "user set",
        "user create": "user set",
    }
    lists = glob.glob(os.path.join(c.HERE, "*", "*", "*.txt"))
    for line in "".join(map(c.read, lists)).splitlines():
        for part in re.split(r"rollway (?=[a-z])", line)[1:]:
            name = max(
                (n for n in [*names, *aliases] if re.match(re.escape(n) + r"\b", part)),
                key=len,
                default="",
            )
            used.setdefault(aliases.get(name, name), set()).update(
                re.findall(r"(?<!\S)(--[a-z][\w-]*|-\w)", part)
            )
    by_cluster_py = ("--data", "--port", "--http-port", "-n", "-s", "--set")
    used.setdefault("cluster start", set()).update(by_cluster_py)
    everywhere = set().union(*used.values())
    common = {
        "--json",
        "--plain",
        "-q",
        "--quiet",
        "-v",
        "--verbose",
        "--color",
        "-h",
        "--help",
        "-b",
        "--brokers",
        "--timeout",
        "--connect-timeout",
        "--command-config",
    }
    for name, options in names.items():
        for o in options:
            if o not in used.get(name, set()) and (o not in common or o not in everywhere):
                yield "%s %s" % (name, o)


# ---- the Kafka protocol ----


def protocol(build: c.Build, work: str) -> dict[str, list[int]]:
    """The versions of Kafka's requests that clients may use."""
    with c.Broker(build, work, os.path.join(work, "data")) as broker:
        with client(broker.address) as kafka:
            keys = kafka.ask("ApiVersions", 0)["api_keys"]
    return {str(k["api_key"]): [k["min_version"], k["max_version"]] for k in keys}


# ---- configuration files ----


def config(build: c.Build, work: str) -> dict[str, Any]:
    """What the files of config/ mean."""
    env, found = build.environment(work), dict[str, Any]()
    out = c.must(
        [
            "rollway",
            "server",
            "--strict",
            "--check-config",
            "--config",
            build.kept("config", "server.properties"),
        ],
        env,
        work,
    )
    found["server.properties"] = [
        re.sub(r"\s+# .*", "", line)
        for line in out.splitlines()
        if "=" in line and not re.search(r"=\s*(#|$)", line)
    ]
    for path in sorted(glob.glob(build.kept("config", "logger*.conf"))):
        status, out, err = c.run(["rollway", "logger", "check", "--name", "app", path], env, work)
        found[os.path.basename(path)] = {
            "status": status,
            "appenders": re.findall(r"^appender (.*)", out, re.M),
            "err": err,
        }
    return found
