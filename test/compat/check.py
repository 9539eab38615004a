#!/usr/bin/env python3
"""Do programs, commands and data of an earlier version still work with this build? One line for
each item; exit status 1 when one fails.

    test/compat/check.py BUILD_FOLDER RELEASE... [PART...]

Stored data: data state cluster eligible cold crash stories.
Interfaces, of the latest release: programs config cli cluster-cli http grpc protocol.

It writes to a temporary folder alone, and its brokers listen on free ports of 127.0.0.1
(ROLLWAY_PORTS=FROM-TO limits the choice), stored clusters on those that they had, from 13000 to
13999. Speaks TAP."""

import difflib
import json
import os
import re
import struct
import sys
import tempfile
import time
from collections.abc import Callable, Iterable
from functools import partial
from types import ModuleType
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
from kwire import crc32c

outcomes: list[bool] = []


def item(name: str, fault: str = "") -> None:
    """Prints whether it holds; `fault` says what does not."""
    outcomes.append(not fault)
    print(
        "%s %d - %s" % ("not ok" if fault else "ok", len(outcomes), name.replace("#", "\\#")),
        flush=True,
    )
    if fault:
        print("# " + re.sub(r"\s*\n\s*", " | ", fault.strip()), flush=True)


def attempt(name: str, function: Callable[..., str | None], *arguments: Any) -> None:
    """`function` returns what is wrong, or raises it."""
    try:
        item(name, function(*arguments) or "")
    except Exception as e:  # whatever it is, it is this item's fault
        item(name, "%s: %s" % (type(e).__name__, e))


def same(old: list[Any], new: list[Any]) -> str:
    """'' or the first differences of two lists."""
    if old == new:
        return ""
    old, new = (
        [x if isinstance(x, str) else json.dumps(x, sort_keys=True, ensure_ascii=False) for x in v]
        for v in (old, new)
    )
    lines = [
        line
        for line in difflib.unified_diff(old, new, "then", "now", lineterm="", n=0)
        if line[:2] not in ("--", "++", "@@")
    ]
    return "%d lines differ: %s" % (len(lines), " | ".join(lines[:4])[:500])


# ---- programs ----


def program(build: c.Build, path: str, name: str, work: str) -> str:
    return same(
        c.read(build.kept("programs", name + ".expected")).splitlines(),
        parts.run_program(build, path, work).splitlines(),
    )


def check_programs(build: c.Build, work: str) -> None:
    for name in parts.PROGRAMS:
        path = os.path.join(work, name)
        attempt(name + " compiles without a warning", parts.compile_program, build, name, path)
        if name not in parts.TOOLS:
            if os.path.exists(path):
                attempt(name + ", compiled now", program, build, path, name, work)
            then = parts.programs("bin", name)
            attempt(name + ", compiled then", program, build, then, name, work)
    for name in parts.SCRIPTS:
        path = parts.programs(name + ".py")
        attempt(name + ", with the newer package", program, build, path, name, work)


# ---- data ----


def library(build: c.Build, log: str, work: str, wanted: c.Records) -> str:
    env = build.environment(work)
    fault = same(wanted, c.exported(build, log, env))
    if fault:
        return fault
    for how, tool in (
        ("then", parts.programs("bin", "log_writer")),
        ("now", os.path.join(work, "log_writer")),
    ):
        out = c.must([tool, log, "4", "60", "65", "close"], env, work)
        if "append 0" not in out or "close 0" not in out:
            return "a program of %s says %s" % (how, out)
    c.must(["rollway", "log", "verify", log], env, work)
    records = c.exported(build, log, env)
    return same(wanted, records[: len(wanted)]) or (
        "" if len(records) == len(wanted) + 12 else "%d records" % len(records)
    )


def check_library(build: c.Build, work: str) -> None:
    lists = build.load("data/library.json")
    folder = c.unpack(build, "library", work)
    item("log_writer compiles", parts.compile_program(build, "log_writer", work + "/log_writer"))
    for name in lists["logs"]:
        attempt(
            "library log %s: read, appended to" % name,
            library,
            build,
            os.path.join(folder, name),
            work,
            lists["records"],
        )


def numbers(lines: list[str]) -> list[int]:
    """The numbers of the lines of programs/app.c"""
    found = []
    for line in lines:
        value = json.loads(line)
        found.append(
            value["n"] if "n" in value else int(re.findall(r"line (\d+) of", value["message"])[0])
        )
    return found


def rescued(folder: str, lists: dict[str, list[str]], env: c.Environment) -> str:
    new = c.must("rollway logger rescue --appender file -f json run", env, folder).splitlines()
    return same(lists["file"], new) or same(
        lists["spool"], c.must("rollway logger rescue state", env, folder).splitlines()
    )


def taken_over(build: c.Build, folder: str, work: str, tool: str) -> str:
    """The next start of the killed program writes what that left, once, to the file and to a
    broker."""
    with c.Broker(build, work, os.path.join(work, "taken-over")) as broker:
        env = build.environment(
            work,
            ROLLWAY_BROKERS=broker.address,
            ROLLWAY_LOG="appender.central.brokers=" + broker.address,
        )
        c.must("rollway topic create -q app-logs", env, work)
        c.must([tool, "shop", "app.conf", "60", "70", "-", "close"], env, folder)
        for _ in range(100):
            sent = c.must("rollway consume app-logs -e", env, work).splitlines()
            if len(sent) >= 70:
                break
            time.sleep(0.1)
            c.must([tool, "shop", "app.conf", "0", "0", "-", "close"], env, folder)
        return same(
            list(range(70)), sorted(numbers(c.read(os.path.join(folder, "app.log")).splitlines()))
        ) or same(list(range(70)), sorted(numbers(sent)))


def check_logger(build: c.Build, work: str) -> None:
    lists = build.load("data/logger.json")
    folder = c.unpack(build, "logger", work)
    attempt(
        "rings and spool of a killed program: rescue prints them",
        rescued,
        folder,
        lists,
        build.environment(work),
    )
    attempt(
        "rings and spool of a killed program: its next start writes them",
        taken_over,
        build,
        folder,
        work,
        parts.programs("bin", "app"),
    )


def wake_producers(log: str) -> None:
    """The state of idempotent producers is forgotten when they have been silent for long: the
    snapshots' times become now."""
    for name in os.listdir(log):
        if name.endswith(".snapshot"):
            with open(os.path.join(log, name), "r+b") as f:
                data = bytearray(f.read())
                for at in range(10, len(data), 46):
                    struct.pack_into(">q", data, at + 26, int(time.time() * 1000))
                struct.pack_into(">I", data, 2, crc32c(bytes(data[6:])))
                f.seek(0)
                f.write(data)


def records_fault(old: dict[str, c.Records], new: dict[str, c.Records]) -> str:
    for partition in sorted(set(old) | set(new)):
        fault = same(old.get(partition, []), new.get(partition, []))
        if fault:
            return "%s: %s" % (partition, fault)
    return ""


def on_top(old: dict[str, c.Records], env: c.Environment, work: str) -> str:
    """A record behind the last one of each partition."""
    for partition, records in sorted(old.items()):
        topic, number = partition.rsplit("-", 1)
        new = c.must(
            "echo new | rollway produce %s -k key -p %s -o '%%o\\n'" % (topic, number), env, work
        ).strip()
        if new != str(records[-1]["offset"] + 1):
            return "%s: offset %s, not %d" % (partition, new, records[-1]["offset"] + 1)
        back = c.must("rollway consume %s -p %s -e -o -1" % (topic, number), env, work)
        if back != "new\n":
            return "%s: reads %r" % (partition, back)
    return ""


def producer(address: str, number: int, epoch: int) -> str:
    """What the broker remembers of an idempotent producer: batch 6 is there already, before 9 some
    are missing, 7 is next."""
    with parts.client(address) as kafka:
        answers = [
            parts.produce(kafka, "idempotent", (number, epoch), sequence) for sequence in (6, 9, 7)
        ]
        fresh, _ = parts.new_producer(kafka)
    return same([(0, 6), (45, -1), (0, 7)], answers) or (
        "" if fresh > number else "producer id %d is given twice" % fresh
    )


def pipes(facts: dict[str, Any], env: c.Environment, folder: str) -> str:
    """Pipes go on where they were: nothing is missing, nothing is there twice."""
    c.must("rollway pipe segments -e --to-file out/all.log", env, folder)
    lines = sorted(c.read(os.path.join(folder, "out", "all.log")).splitlines())
    wanted = sorted(
        r["value"] for k, v in facts["records"].items() if k.startswith("segments-") for r in v
    )
    c.must("rollway pipe logs -e --parse logfmt --to-topic parsed --dlq logs.dlq", env, folder)
    parsed = c.must("rollway consume parsed -e", env, folder).splitlines()
    return same(wanted, lines) or same(
        ["level=info msg=one", "level=error msg=two", "level=info msg=after"], parsed
    )


def replay(env: c.Environment, folder: str) -> str:
    c.must("rollway dlq replay logs.dlq --to replayed", env, folder)
    return same(
        ["no fields", '{"level":"warn"}'],
        c.must("rollway consume replayed -e", env, folder).splitlines(),
    )


def offline(build: c.Build, data: str, old: dict[str, c.Records], env: c.Environment) -> str:
    """Reading finds every record, and changes no file."""
    sums = "find . -type f ! -name .lock -exec sha256sum {} + | sort -k 2"
    before = c.must(sums, env, data)
    for log in c.logs_in(data):
        fault = same(old.get(log, []), c.exported(build, os.path.join(data, log), env))
        if fault:
            return "%s: %s" % (log, fault)
    return same(before.splitlines(), c.must(sums, env, data).splitlines())


def recovered(build: c.Build, data: str, facts: dict[str, Any], env: c.Environment) -> str:
    """A broker that finds neither the mark of a clean end nor an index."""
    c.must("rm -f .kafka_cleanshutdown */*.index */*.timeindex", env, data)
    with c.Broker(build, os.path.dirname(data), data) as broker:
        return records_fault(
            facts["records"], parts.consumed({**env, "ROLLWAY_BROKERS": broker.address}, data)
        )


def check_broker(build: c.Build, work: str, name: str) -> None:
    facts, folder = build.load("data/%s.json" % name), c.unpack(build, name, work)
    env = build.environment(folder)
    attempt(
        name + ": the files, without a broker",
        offline,
        build,
        os.path.join(folder, "data"),
        facts["records"],
        env,
    )
    wake_producers(os.path.join(folder, "data", "idempotent-0"))
    how = (
        ("dev",)
        if name == "broker-clean"
        else ("server", "--log-format", "json", "--log-level", "debug", "--strict")
    )
    with c.Broker(build, folder, os.path.join(folder, "data"), *how[1:], command=how[0]) as broker:
        env["ROLLWAY_BROKERS"] = broker.address
        attempt(
            name + ": topics, with ids and settings",
            lambda: same([facts["topics"]], [parts.topics(env, folder)]),
        )
        attempt(
            name + ": the cluster, with settings",
            lambda: same([facts["cluster"]], [parts.cluster(env, folder)]),
        )
        attempt(
            name + ": records", lambda: records_fault(facts["records"], parts.consumed(env, folder))
        )
        attempt(
            name + ": an idempotent producer goes on",
            producer,
            broker.address,
            *map(int, facts["producer"]),
        )
        attempt(name + ": pipes go on", pipes, facts, env, folder)
        attempt(name + ": dead letters are replayed once", replay, env, folder)
        attempt(
            name + ": produced on top",
            on_top,
            {
                k: v
                for k, v in facts["records"].items()
                if k.split("-")[0]
                in (*c.CODECS, "segments", "trimmed", "recoded", "compact", "grown")
            },
            env,
            folder,
        )
        attempt(
            name + ": a clean end",
            lambda: "exit status %d" % status if (status := broker.stop()) else "",
        )
    attempt(
        name + ": verified afterwards",
        lambda: c.must("rollway log verify data", env, folder) and "",
    )


def backup(build: c.Build, folder: str, facts: dict[str, Any], env: c.Environment) -> str:
    c.must("rollway log restore backup restored", env, folder)
    fault = offline(build, os.path.join(folder, "restored"), facts["records"], env)
    if fault:
        return fault
    with c.Broker(build, folder, os.path.join(folder, "restored")) as broker:
        env["ROLLWAY_BROKERS"] = broker.address
        return records_fault(facts["records"], parts.consumed(env, folder)) or same(
            [facts["topics"]], [parts.topics(env, folder)]
        )


def check_backup(build: c.Build, work: str) -> None:
    folder, facts = c.unpack(build, "broker-clean", os.path.join(work, "backup")), build.load(
        "data/broker-clean.json"
    )
    env = build.environment(folder)
    attempt("backup: restored, and a broker over it", backup, build, folder, facts, env)
    attempt(
        "backup: the next one into the same folder",
        lambda: c.must("rollway log backup data backup", env, folder) and "",
    )


def check_recovery(build: c.Build, work: str) -> None:
    folder, facts = c.unpack(build, "broker-clean", os.path.join(work, "recovery")), build.load(
        "data/broker-clean.json"
    )
    attempt(
        "broker-clean: records, recovered without indexes",
        recovered,
        build,
        os.path.join(folder, "data"),
        facts,
        build.environment(folder),
    )


def check_data(build: c.Build, work: str) -> None:
    check_library(build, work)
    check_logger(build, work)
    check_broker(build, work, "broker-clean")
    check_broker(build, work, "broker-killed")
    check_recovery(build, work)
    check_backup(build, work)


# ---- configuration, commands, HTTP ----


def check_config(build: c.Build, work: str) -> None:
    old, new = build.load("config/expected.json"), parts.config(build, work)
    item(
        "config/server.properties: accepted, with the same values",
        same([x for x in old.pop("server.properties") if x not in new["server.properties"]], []),
    )
    for name, was in old.items():
        now = new[name]
        item(
            "config/%s: accepted" % name,
            c.difference(was, now) and now["err"] or same(was["appenders"], now["appenders"]),
        )


def check_commands(old: dict[str, Any], found: Iterable[tuple[str, str, dict[str, Any]]]) -> None:
    for kind, command, new in found:
        fault = c.difference(old[command], new)
        item("%s: %s" % (kind, command[:150]), fault and "%s; %s" % (fault, new["err"]))


def check_cluster_cli(build: c.Build, work: str) -> None:
    check_commands(build.load("cluster-cli/expected.json"), cluster.commands(build, work))


def check_cli(build: c.Build, work: str) -> None:
    check_commands(build.load("cli/expected.json"), parts.cli(build, work))
    names = parts.flags(build, work)
    for command, options in build.load("cli/flags.json").items():
        item(
            "options of rollway %s" % command,
            " ".join(o for o in options if o not in names.get(command, [])),
        )


def check_http(build: c.Build, work: str) -> None:
    new = web.answers(build, work)
    for route, old in build.load("http/expected.json").items():
        now, faults = new[route], []
        for key in ("status", "type", "text"):
            if old.get(key) != now.get(key):
                faults.append("%s %r, was %r" % (key, now.get(key), old.get(key)))
        for key in ("fields", "samples"):
            gone = [x for x in old.get(key, []) if x not in now.get(key, [])]
            if gone:
                faults.append("without " + ", ".join(gone[:8]))
        if not web.within(old.get("documents"), now.get("documents")):
            faults.append(c.unlike(old["documents"], now.get("documents")))
        item(route[:170], "; ".join(faults))


def check_protocol(build: c.Build, work: str) -> None:
    new = parts.protocol(build, work)
    for api, (first, last) in build.load("protocol/expected.json").items():
        now = new.get(api, [1, 0])
        item(
            "Kafka API %s, versions %d to %d" % (api, first, last),
            "" if now[0] <= first and now[1] >= last else "versions now: %s" % now,
        )


def check_pieces(part: ModuleType, names: Iterable[str], build: c.Build, work: str) -> None:
    for name in names:
        try:
            with tempfile.TemporaryDirectory(dir=work) as folder:
                part.check(build, folder, name, attempt)
        except Exception as e:  # the other pieces do not depend on it
            item(f"{part.__name__} {name}", "%s: %s" % (type(e).__name__, e))
        state.reset_calendar(build)


def check_archives(part: ModuleType, names: Iterable[str], build: c.Build, work: str) -> None:
    """A release has an archive only for the pieces that it recorded."""
    kept = [name for name in names if os.path.exists(build.kept(part.__name__, name + ".tar.xz"))]
    if not kept:
        raise RuntimeError("the release has no archive of this part")
    check_pieces(part, kept, build, work)


def check_stories(build: c.Build, work: str) -> None:
    check_pieces(stories, stories.names(build), build, work)


def check_grpc(build: c.Build, work: str) -> None:
    rpc.check(build, work, item)


PARTS = {
    "programs": check_programs,
    "data": check_data,
    "state": partial(check_archives, state, state.FOLDERS),
    "cluster": partial(check_archives, cluster, cluster.PIECES),
    "eligible": partial(eligible.check, attempt=attempt),
    "cold": partial(check_pieces, cold, cold.PIECES),
    "crash": partial(check_pieces, crash, crash.PIECES),
    "stories": check_stories,
    "config": check_config,
    "cli": check_cli,
    "cluster-cli": check_cluster_cli,
    "http": check_http,
    "grpc": check_grpc,
    "protocol": check_protocol,
}


def check_release(build: c.Build, names: list[str]) -> None:
    print("# " + os.path.basename(build.release), flush=True)
    for name in names or [part for part in PARTS if os.path.isdir(build.kept(part))]:
        with tempfile.TemporaryDirectory(prefix="rollway-compat.") as work:
            try:
                PARTS[name](build, work)
            except Exception as e:  # the items behind it are not looked at
                item(name, "%s: %s" % (type(e).__name__, e))
        state.reset_calendar(build)


def main() -> None:
    releases = [word for word in sys.argv[2:] if word not in PARTS]
    if not releases:
        sys.exit(__doc__)
    clean_up_at_signals()
    for build in [c.Build(sys.argv[1], release) for release in releases]:
        check_release(build, [word for word in sys.argv[2:] if word in PARTS])
    print("1..%d" % len(outcomes))
    sys.exit(0 if all(outcomes) else 1)


if __name__ == "__main__":
    main()
