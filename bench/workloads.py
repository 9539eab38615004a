#!/usr/bin/env python3
"""The CPU time of work that the other benchmarks lack: searches by fields, thousands of topics, the
JSON API and masks. --seed chooses all names and values, and every result is checked. Searches need
VictoriaLogs' binary in VICTORIA_LOGS. README.md describes the rows."""

import base64
import json
import math
import os
import random
import resource
from collections import Counter, defaultdict
from collections.abc import Callable
from functools import partial
from statistics import fmean
from typing import Any, NamedTuple
from urllib.parse import urlencode

from costs import (as_produce_request, as_text, check_lines, cpu_ms, in_parts, new_broker,
                   new_requests, new_words, post, printed, recent_times, wait_for_index,
                   wait_until_idle)
from kit import batch, here, options, same
from kit.daemon import Daemon
from kit.group_requests import commit
from kit.logs import Web
from search import Store
from three_nodes import Results, limit, report, run_rows

Table = list[list[str]]
Side = Callable[[], float]
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
VICTORIA_INGEST = "/insert/jsonline?_time_field=time&_msg_field=msg&_stream_fields=level"


def seeded(part: str) -> random.Random:
    return random.Random(f"{options.seed} {part}")


def scaled(count: int) -> int:
    return int(count * options.scale)


def rounds_of(sides: dict[str, Side]) -> Results:
    """The sides alternate, after a round that does not count."""
    rounds = [{name: side() for name, side in sides.items()} for _ in range(1 + options.rounds)]
    return {name: [{"ms": one[name]} for one in rounds[1:]] for name in sides}


def checked_ms(action: Callable[[], Any], check: Callable[[Any], object], server: Any) -> float:
    ms, result = cpu_ms(action, server)
    check(result)
    return ms


# ---- searches by fields ----


class Search(NamedTuple):
    case: str
    topic: str
    query: str
    check: Callable[[Table], None]  # of the cells that are printed
    goal: float
    their_query: str = ""  # if VictoriaLogs needs another one


def new_samples(rand: random.Random, names: list[str], count: int) -> list[bytes]:
    """Wide lines, with a small number for each name."""
    return [json.dumps({"time": at, "msg": "sample",
                        **dict(zip(names, rand.randbytes(len(names))))},
                       separators=(",", ":")).encode() for at in recent_times(count)]


def new_failures(rand: random.Random, user: str, took: str, count: int) -> list[bytes]:
    """Long lines, whose fields follow a stack trace."""
    frames = [f"\tat {a}.{b}({c}.java:{rand.randrange(900)})\n"
              for a, b, c in in_parts(new_words(rand, 6000), 3)]
    return [json.dumps({"time": at, "level": "error",
                        "msg": "".join(rand.choices(frames, k=rand.randrange(100, 700))),
                        user: f"u{rand.randrange(50)}", took: rand.randrange(5000)}).encode()
            for at in recent_times(count)]


def average(case: str, topic: str, lines: list[bytes], by: str, of: str, goal: float) -> Search:
    groups = defaultdict(list)
    for fields in map(json.loads, lines):
        groups[str(fields[by])].append(fields[of])

    def check(table: Table) -> None:
        same(sorted(groups), sorted(row[0] for row in table), case)
        assert all(math.isclose(fmean(groups[key]), float(value), rel_tol=1e-6)
                   for key, value in table), f"{case}: an average is wrong"

    return Search(case, topic, f"* | stats by ({by}) avg({of})", check, goal)


def count(case: str, topic: str, condition: str, wanted: int, goal: float) -> Search:
    return Search(case, topic, condition + " | stats count()",
                  lambda table: same([[str(wanted)]], table, case), goal)


def new_searches(rand: random.Random) -> tuple[dict[str, list[bytes]], list[Search]]:
    lines, service, user, took = new_requests(rand, scaled(300_000))
    names = new_words(rand, 200)
    samples = new_samples(rand, names, scaled(10_000))
    failures = new_failures(rand, user, took, scaled(2000))
    pairs = [(fields[user], fields[took]) for fields in map(json.loads, lines)]
    users = Counter(name for name, _ in pairs)
    slow, value = rand.randrange(15_000, 16_000), rand.randrange(256)
    first, second = rand.sample(names[50:], 2)

    def check_top(table: Table) -> None:
        same([n for _, n in users.most_common(10)], [int(n) for _, n in table], "the top counts")
        same([users[name] for name, _ in table], [int(n) for _, n in table], "the top users")

    def check_fields(table: Table) -> None:
        assert [(name, float(ms)) for name, ms in table] == pairs[::-1], "other fields are printed"

    def check_all(table: Table) -> None:
        assert [line.encode() for line, in table] == lines[::-1], "other lines are printed"

    return {"requests": lines, "samples": samples, "failures": failures}, [
        average("average by a field", "requests", lines, service, took, 0.5),
        count("count of a numeric range", "requests", f"{took}:>{slow}",
              sum(ms > slow for _, ms in pairs), 0.5),
        Search("top 10 of 65,000 values", "requests", f"* | top 10 {user}", check_top, 0.5,
               f"* | top 10 ({user})"),
        count("200 fields: count of a value", "samples", f"{first}:={value}",
              sum(json.loads(line)[first] == value for line in samples), 2),
        average("200 fields: average by a field", "samples", samples, first, second, 2),
        average("stack traces: average by a field", "failures", failures, user, took, 2),
        Search("printing two fields", "requests", f"* | fields {user}, {took}", check_fields, 1),
        Search("printing all lines", "requests", "*", check_all, 1)]


def our_search(broker: Web, s: Search) -> bytes:
    return printed(broker, "search", "--no-cache", "--plain", "-t", s.topic, s.query)


def our_search_ms(broker: Web, s: Search) -> float:
    """Without the start of the command, since VictoriaLogs is asked without one."""
    ms, output = cpu_ms(partial(our_search, broker, s), broker)
    s.check([line.split("\t") for line in output.decode().splitlines()])
    return ms - cpu_ms(partial(printed, broker, "version"))[0]


def our_request_ms(broker: Web, s: Search, rows: int) -> float:
    """As VictoriaLogs is asked."""
    form = urlencode({"query": s.query, "topic": s.topic, "no_cache": "1"}).encode()
    return checked_ms(partial(post, broker, "/api/v1/search", [form], FORM),
                      lambda text: same(rows, text.count(b'"type":"group"'), s.case), broker)


def their_search_ms(peer: Daemon, tenant: int, s: Search, rows: int) -> float:
    form = urlencode({"query": s.their_query or s.query}).encode()
    headers = {**FORM, "AccountID": str(tenant)}
    return checked_ms(partial(post, peer, "/select/logsql/query", [form], headers),
                      lambda text: same(rows, text.count(b"\n"), "VictoriaLogs: " + s.case), peer)


def searches() -> None:
    if not os.environ.get("VICTORIA_LOGS"):
        print("searches: skipped, since VICTORIA_LOGS is not set")
        return
    topics, all_searches = new_searches(seeded("searches"))
    with new_broker() as broker, Store() as store:
        for tenant, (topic, lines) in enumerate(topics.items()):
            bodies = [as_text(part) for part in in_parts(lines, 1 + (1 << 20) // len(lines[0]))]
            broker.create(topic, rollway_search="on")
            post(broker, "/api/v1/ingest?topic=" + topic, bodies)
            post(store.server, VICTORIA_INGEST, bodies,
                 {"Content-Type": "application/stream+json", "AccountID": str(tenant)})
        post(store.server, "/internal/force_flush", [b" "])
        wait_for_index(broker, len(topics))
        wait_until_idle(store.server)
        for s in all_searches:
            rows = our_search(broker, s).count(b"\n")
            theirs = partial(their_search_ms, store.server, list(topics).index(s.topic), s, rows)
            results = rounds_of({"Rollway": partial(our_search_ms, broker, s),
                                 "VictoriaLogs": theirs})
            report(s.case, "ms", results, "VictoriaLogs", f"<={s.goal}")
            if not s.case.startswith("printing"):
                results = rounds_of({"Rollway": partial(our_request_ms, broker, s, rows),
                                     "VictoriaLogs": theirs})
                report(s.case + ", over HTTP", "ms", results, "VictoriaLogs", f"<={s.goal}")


# ---- many topics ----


def add_topics(broker: Web, topics: list[str], records: int) -> None:
    """Each gets its records, and a group of the same name with a committed offset."""
    lines = [b'{"msg":"order %d is paid"}' % i for i in range(records)]
    data = [{"index": 0, "records": batch(lines)}]
    broker.rollway("topic", "create", *topics)
    broker.coordinator(topics[0])
    with broker.client() as client:
        for part in in_parts(topics, 100):
            got = client.ask("Produce", 8, transactional_id=None, acks=-1, timeout_ms=100_000,
                             topic_data=[{"name": name, "partition_data": data} for name in part])
            same({0}, {t["partition_responses"][0]["error_code"] for t in got["responses"]})
        for name in topics:
            got = client.ask("OffsetCommit", 8, **commit(name, name, {0: 1}))
            same(0, got["topics"][0]["partitions"][0]["error_code"], "OffsetCommit")
    wait_until_idle(broker)


def time_commands(broker: Web, prefix: str, topics: int, records: int) -> dict[str, list[float]]:
    def names_all(output: bytes) -> None:
        same(topics, len({word for word in output.split() if word.startswith(prefix.encode())}))

    commands: dict[str, tuple[list[str], Callable[[bytes], object]]] = {
        "`topic list`": (["topic", "list", "--plain"], names_all),
        "`topic describe`": (["topic", "describe", "-r", prefix + ".*"], names_all),
        "`group list`": (["group", "list", "--plain"], names_all),
        "`consume`": (["consume", "-e", "-r", prefix + ".*"],
                      lambda output: same(topics * records, output.count(b" is paid"))),
        "`cluster health`": (["cluster", "health"], bool),  # its exit status is the verdict
        "`search`": (["search", "--no-cache", "-c", "paid"],
                     lambda output: same(topics * records, int(output)))}
    return {case: [checked_ms(partial(printed, broker, *words), check, broker)
                   for _ in range(options.rounds)] for case, (words, check) in commands.items()}


def topics() -> None:
    """Eight times the topics and groups should cost eight times as much."""
    few, records = scaled(1000), 10
    prefix, *names = new_words(seeded("topics"), 1 + 8 * few)
    prefix += "-log-"
    names = [prefix + name for name in names]
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    with Web(files=min(most, 16_384)) as broker:
        add_topics(broker, names[:few], records)
        small = time_commands(broker, prefix, few, records)
        add_topics(broker, names[few:], records)
        large = time_commands(broker, prefix, 8 * few, records)
    for case in large:
        beside = f"8 times {few:,} topics"
        results = {"Rollway": [{"ms": ms} for ms in large[case]],
                   beside: [{"ms": 8 * ms} for ms in small[case]]}
        if case == "`search`":
            beside, results = "a fixed goal", limit(results, "a fixed goal", "ms", 200)
        report(f"{8 * few:,} topics: {case}", "ms", results, beside,
               "<=1" if case == "`search`" else "<=1.5")


# ---- work for each byte ----


def encoders() -> None:
    lines, _, user, _ = new_requests(seeded("encoders"), scaled(150_000))
    path, call = here("lines"), "/rollway.v1.BrokerService/"
    with open(path, "wb") as file:
        file.write(as_text(lines))
    masked = [line.replace(b'"%s":"%s"' % (user.encode(), json.loads(line)[user].encode()),
                           b'"%s":"***"' % user.encode()) for line in lines]
    bodies = [as_produce_request("t", part) for part in in_parts(lines)]
    consume = b'{"topic": "t", "untilEnd": true, "start": {"edge": "EDGE_OLDEST"}}'

    def write_ms(write: Callable[[], object], wanted: list[bytes], **keys: Any) -> float:
        broker.create("t", rollway_search="off", **keys)
        ms = cpu_ms(write, broker)[0]
        check_lines(wanted, printed(broker, "consume", "-e", "t"), "the topic")
        broker.delete("t")
        return ms

    def check_response(text: bytes) -> None:
        records = (r for line in text.splitlines() for r in json.loads(line)["result"]["records"])
        assert [base64.b64decode(r["value"]) for r in records] == lines, "Consume has other records"

    with new_broker() as broker:
        produce = partial(printed, broker, "produce", "t", path)
        command = partial(write_ms, produce, lines)
        api = partial(write_ms, partial(post, broker, call + "Produce", bodies), lines)
        report("JSON API: Produce", "ms", rounds_of({"Rollway": api, "`produce`": command}),
               "`produce`", "<=2.5")
        with_mask = partial(write_ms, produce, masked, rollway_mask_fields=user)
        report("a masked field in every line", "ms",
               rounds_of({"Rollway": with_mask, "no mask": command}), "no mask", "<=4")
        broker.create("t", rollway_search="off")
        produce()
        report("JSON API: Consume", "ms", rounds_of({
            "Rollway": partial(checked_ms, partial(post, broker, call + "Consume", [consume]),
                               check_response, broker),
            "`consume`": partial(checked_ms, partial(printed, broker, "consume", "-e", "t"),
                                 lambda text: check_lines(lines, text, "consume"), broker)
        }), "`consume`", "<=3.5")


if __name__ == "__main__":
    run_rows(searches, topics, encoders, seed=1, scale=1.0)
