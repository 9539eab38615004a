#!/usr/bin/env python3
"""One table of spellings against all that takes a time: times.py ROLLWAY. Speaks TAP.

A place is a function that types a text and returns (what came of it, all that was said). Records
and generations lie closely around each point of the table, so how many are older shows the value.
"""

import bisect
import glob
import itertools
import json
import os
import re
import shutil
import time
from datetime import datetime, timezone

from kit import Broker, batch, main, rollway, same, scenario, try_rollway, until
from kit.alerts import group
from kit.letters import reject_all
from kit.logs import Web
from kit.mirror import Mirror
from kit.process import write_file
from kit.web import open_response

MINUTE, HOUR, DAY = 60000, 3600000, 86400000
NOON = 1709208000000  # 2024-02-29T12:00Z

# Milliseconds, or a function of now. None is refused everywhere.
SPANS = {"0.75h": 45 * MINUTE, "29min60s": 30 * MINUTE, "20minutes": 20 * MINUTE,
         "PT10M": 10 * MINUTE, "3min": 3 * MINUTE, "3M": 3 * MINUTE, "1h30": None, "1month": None}
POINTS = {
    "-1w": lambda now: now - 7 * DAY,
    "-1.5h": lambda now: now - 90 * MINUTE,
    "now-2h": lambda now: now - 2 * HOUR,
    "3days": lambda now: now - 3 * DAY,
    "3M": lambda now: now - 3 * MINUTE,
    "yesterday": lambda now: now // DAY * DAY - DAY,
    "2024-03": NOON + 12 * HOUR,
    "2024-02-29T12": NOON,
    "2024-02-29 9:30:00.25 -0300": NOON + 30 * MINUTE + 250,
    "1709208000007": NOON + 7,
    "2023-02-29": None,
    "tomorrow": None,
}

WARNING = "M is minutes, not months"
REFUSAL = re.compile("needs a duration|not a valid offset|(is|is not|must be) a (time|duration)|"
                     "expected a (time|step|duration)|months are not|a duration is expected|"
                     "a time up to|how often|time:DURATION|block with a time|queues will ignore|"
                     r"(rollway: |\"message\":\")\S+[ =]3M: M is minutes")
REFUSED, TAKEN = "refused", "taken"  # the latter where nothing shows the value
LOKI, LINES = "/loki/api/v1/", '{topic="t"}'
RULE = {"alert": "Always", "expr": "vector(1)"}
names = (f"n{i}" for i in itertools.count())


def now_ms():
    return int(time.time() * 1000)


def value_of(meaning, now):
    return meaning(now) if callable(meaning) else meaning


def ms_of(date):
    return round(datetime.fromisoformat(date).timestamp() * 1000)


def check(name, place, table, shown=lambda ms: ms, refuses_months=False):
    for text, meaning in table.items():
        began = now_ms()
        got, said = place(text)
        where = f"{name} {text}: {got}, {said[:500]}"
        if meaning is None or (refuses_months and text == "3M"):
            same(REFUSED, got, where)
            continue
        least, most = (shown(value_of(meaning, now)) for now in (began, now_ms()))
        assert got == TAKEN or (got != REFUSED and least <= got <= most), f"{where}; not {least}"
        same(text == "3M", WARNING in said, where)


def command(b, line, look=lambda out: TAKEN):
    """In the line, {} stands for the text, and {new} for a name that is not in use."""
    def place(text):
        done = b.try_rollway(*(word.format(text, new=next(names)) for word in line.split()))
        said = done.stdout + done.stderr
        if REFUSAL.search(said):
            assert done.returncode or "queues will ignore" in said, said
            return REFUSED, said
        same(0, done.returncode, f"{line} {text}: {said}")
        return look(said), said
    return place


def request(b, path, look=lambda out: TAKEN, body=None, **params):
    def place(text):
        typed = {name: str(value).replace("{}", text) for name, value in params.items()}
        with open_response(b.url, path, body, **typed) as response:
            out = response.read().decode()
        if response.status == 400 and REFUSAL.search(out):
            return REFUSED, out
        assert response.status < 300, f"{path} {typed}: {out}"
        return look(out), response.getheader("Rollway-Warning", "")
    return place


def number(pattern):
    def look(out):
        found = re.search(pattern, out, re.M)
        assert found, f"no {pattern} in {out}"
        return int(found[1])
    return look


class Marked(Web):
    """The topic t, the log "log" and the backup "backup" have an entry at each of `marks`."""

    def __init__(self):
        super().__init__("log.retention.ms=-1", "group.initial.rebalance.delay.ms=0",
                         "group.max.session.timeout.ms=1h")
        now = now_ms()
        self.marks = sorted({value_of(meaning, now) + off for meaning in POINTS.values() if meaning
                             for off in ((-MINUTE, MINUTE) if callable(meaning) else (-1, 0))})
        self.fill("t")
        self.configure("t", rollway_search="on")
        records = (json.dumps({"value": "mark", "timestamp": ms}) + "\n" for ms in self.marks)
        rollway("log", "import", "log", "-f", "json", stdin="".join(records))
        self.rollway("cluster", "backup", "backup")
        (manifest,) = glob.glob("backup/generations/*.manifest")
        self.ids = [f"{datetime.fromtimestamp(ms // 1000, timezone.utc):%Y%m%dT%H%M%S}"
                    f".{ms % 1000:03}Z" for ms in self.marks]
        for name in self.ids:
            shutil.copy(manifest, f"backup/generations/{name}.manifest")
        os.remove(manifest)
        write_file("rules.yml", group("g", RULE))

    def fill(self, topic):
        self.create(topic)
        self.produce(topic, 0, batch([b"mark"] * len(self.marks), timestamps=self.marks))

    def older(self, ms):
        return bisect.bisect_left(self.marks, ms)

    def found(self, out):
        return len(re.findall(r"\bmark\b", out))

    def left_out(self, out):
        return len(self.marks) - self.found(out)

    def generation(self, out):
        (index,) = (i for i, name in enumerate(self.ids) if name in out)
        return index + 1

    def trim(self, text):
        self.fill(topic := next(names))
        return command(self, f"topic trim {topic} -y -o @{{}}",
                       lambda _: self.left_out(self.rollway("consume", topic, "-e")))(text)


def first_firing(out):
    return ms_of(re.search(r'"startsAt": ?"(.*?)"', out)[1])


def options_of_points(b):
    """Each with the arguments of check()."""
    def offset(line, look):
        return command(b, line, look), POINTS, b.older, True

    def at(line):
        return command(b, line, b.generation), POINTS, lambda ms: b.older(ms + 1), True

    trial = "alert try rules.yml --json --step 1y"
    return {
        "consume --offset": offset("consume t -e -o @{}", b.left_out),
        "dlq show --offset": offset("dlq show t --json -o @:{}", b.found),
        "group reset --to": offset("group reset g -t t --dry --plain --to @{}",
                                   number(r"^t\t0\t\S*\t(\d+)")),
        "topic trim --offset": (b.trim, POINTS, b.older, True),
        "log export --time": offset("log export log --time {}", b.left_out),
        "backup verify --at": at("backup verify backup --json --at {}"),
        "cluster restore --at": at("cluster restore backup t --dry --suffix x --at {}"),
        "backup restore --at": at("backup restore backup t --dry --suffix x --at {}"),
        "log restore --at": at("log restore backup {new} --at {}"),
        "search --since": (command(b, "search -t t * --since {}", b.left_out), POINTS, b.older),
        "search --until": (command(b, "search -t t * --until {}", b.found), POINTS, b.older),
        "alert try --since": (command(b, trial + " --since {}"), POINTS),
        "alert try --until": (command(b, trial + " --until {}", first_firing), POINTS),
    }


OPTIONS_OF_SPANS = {
    "--timeout": "topic list --timeout {}",
    "--connect-timeout": "topic list --connect-timeout {}",
    "produce --linger": "produce t --delivery-timeout 1d --linger {}",
    "produce --delivery-timeout": "produce t --delivery-timeout {}",
    "consume --session-timeout": "consume t -e -g {new} --session-timeout {}",
    "consume --idle-timeout": "consume t -e --idle-timeout {}",
    "pipe --commit-interval": "pipe - --commit-interval {}",
    "pipe --rotate-interval": "pipe - --to-file {new} --rotate-interval {}",
    "alert try --step": "alert try rules.yml --step {}",
    "backup prune --keep-within": "backup prune backup --dry --keep-within {}",
    "cluster backup --keep-within": "cluster backup other --keep-within {}",
    "backup create --keep-within": "backup create other --keep-within {}",
    "cluster promote --wait": "cluster promote --yes --wait {}",
    "cluster promote --idle": "cluster promote --yes --idle {}",
}
OFFSETS_WITHOUT_TIMES = {"pipe --offset", "dlq replay --from", "dlq replay --until",
                         "log export --offset", "log ship --reset-to", "log truncate --to"}


def options_in_help():
    """One that many commands share is named without a command."""
    for name in re.findall(r"^  ([a-z][a-z -]*?)  +\S", rollway("--help"), re.M):
        for option in re.findall(r"^ +(?:-\w, )?(--[\w-]+) (?:TIME|DURATION|OFFSET|MS|SECONDS)\b",
                                 rollway(*name.split(), "--help"), re.M):
            yield option if option in OPTIONS_OF_SPANS else f"{name} {option}"


@scenario("every option that takes a time reads the same spellings")
def _():
    b = Marked()
    points = options_of_points(b)
    same(set(), set(options_in_help()) ^ {*points, *OPTIONS_OF_SPANS, *OFFSETS_WITHOUT_TIMES})
    for name, arguments in points.items():
        check(name, *arguments)
    with Broker() as source:  # with a promoted topic, promote has nothing to wait for
        source.create("mirrored")
        mirror = Mirror(source, b)
        mirror.reaches("mirrored", 0)
        b.rollway("cluster", "promote", "--yes", "--idle", "0")
        mirror.ends()
    for name, line in OPTIONS_OF_SPANS.items():
        check(name, command(b, line), SPANS, refuses_months=not re.search("keep|rotate|step", name))


@scenario("so do parameters and queries")
def _():
    b = Marked()
    search, ranged, rules = "/api/v1/search", LOKI + "query_range", group("g", RULE)
    for name, place in {
        "start": request(b, search, b.left_out, query="*", topic="t", start="{}"),
        "end": request(b, search, b.found, query="*", topic="t", end="{}"),
        "Loki's start": request(b, ranged, b.left_out, query=LINES, start="{}"),
        "Loki's end": request(b, ranged, b.found, query=LINES, start=0, end="{}"),
    }.items():
        check(name, place, POINTS, b.older)
    check("_time:", request(b, search, b.left_out, query='_time:>="{}"', topic="t"), POINTS,
          b.older, True)

    def result(out):
        return json.loads(out)["data"]["result"][0]

    check("time", request(b, LOKI + "query", lambda out: round(result(out)["value"][0] * 1000),
                          query="vector(1)", time="{}"), POINTS)

    # With a line in each minute of the hour before noon, a count is a span.
    b.send("minutes", "".join(json.dumps({"_msg": "mark", "time": NOON - i * MINUTE - 1}) + "\n"
                              for i in range(60)))
    lines, hour = '{topic="minutes"}', {"start": NOON - HOUR, "end": NOON}

    def step(out):
        return round((result(out)["values"][1][0] - result(out)["values"][0][0]) * 1000)

    def counted(out):
        return int(result(out)["value"][1]) * MINUTE

    def gap(out):
        return (int(result(out)["values"][0][0]) - int(result(out)["values"][1][0])) // 10**6

    for name, place in {
        "since": request(b, ranged, lambda out: b.found(out) * MINUTE, query=lines, end=NOON,
                         since="{}"),
        "step": request(b, ranged, step, query="vector(1)", step="{}", **hour),
        "interval": request(b, ranged, gap, query=lines, interval="{}", **hour),
        "step of patterns": request(b, LOKI + "patterns", query=lines, step="{}", **hour),
        "step of a trial": request(b, "/api/v1/alerts/try", body=rules, step="{}"),
        "range": request(b, LOKI + "query", counted, time=NOON,
                         query="sum(count_over_time(%s[{}]))" % lines),
        "offset": request(b, LOKI + "query", lambda out: HOUR - counted(out), time=NOON,
                          query="sum(count_over_time(%s[1h] offset {}))" % lines),
        "spread": request(b, "/api/v1/ingest", body="x\n", topic="spread", spread="time:{}"),
    }.items():
        check(name, place, SPANS)
    fullest = "| count by _time:{} | sort by count desc | limit 1"
    check("count by", request(b, search, number(r'"count":(\d+)'), query=fullest, topic="minutes"),
          SPANS, lambda ms: ms // MINUTE, True)


@scenario("so do the settings of brokers, topics, alert rules and the logger")
def _():
    b = Web()
    b.create("t")
    check("retention.ms", command(b, "topic alter t -s retention.ms={}",
                                  lambda _: int(b.configs("t")["retention.ms"])), SPANS,
          refuses_months=True)
    check("log.retention.ms", command(b, "server --check-config -d data -s log.retention.ms={}",
                                      number(r"log.retention.ms\W+(\d+)")), SPANS,
          refuses_months=True)

    # A key whose range does not hold the span has read it when it says so.
    of_brokers = rollway("__config", "markdown").split("## Keys of topics")[0]
    keys = re.findall(r"^\| `(\S+)` \| time ", of_brokers, re.M)
    assert "log.retention.ms" in keys
    for text, ms in SPANS.items():
        settings = (f"--set={key}={text}" for key in keys)
        said = try_rollway("server", "--check-config", "-d", "data", *settings).stderr
        same([] if ms and text != "3M" else keys,
             re.findall(r"for (\S+): expected a duration", said), said)

    def file(content, line):
        def place(text):
            write_file("file", content.replace("{}", text))
            return command(b, line)(text)
        return place

    for rules in (group("g", {**RULE, "for": "{}"}), group("g", {**RULE, "keep_firing_for": "{}"}),
                  group("g", RULE, interval="{}"), group("g", RULE, query_offset="{}")):
        check(rules, file(rules, "alert check file"), SPANS, refuses_months=True)
    rules = group("g", {**RULE, "expr": "count_over_time(%s[{}])" % LINES})
    check(rules, file(rules, "alert check file"), SPANS)

    appenders = ("appender.f.type=file\nappender.f.path=f.log\nappender.b.type=broker\n"
                 f"appender.b.brokers={b.address}\nappender.b.topic=t\nappender.b.spool.dir=s\n")
    for setting in ("metrics.interval=", "overflow=block ", "appender.f.sync=",
                    "appender.f.rotate.age=", "appender.b.request.timeout=",
                    "appender.b.spool.sync=", "appender.b.partition=time:"):
        check(setting, file(appenders + setting + "{}\n", "logger check file"), SPANS)


@scenario("so do the headers of queues, but for what depends on now")
def _():
    b = Web()
    b.create("t")
    b.create("dead")
    fixed = {text: None if callable(meaning) else meaning for text, meaning in POINTS.items()}
    check("delay", command(b, "produce t -H rollway.delay={}"), SPANS)
    check("deliver.at", command(b, "produce t -H rollway.deliver.at={}"), fixed)

    def record(value, ms, key, text):
        headers = [{"key": "rollway." + key, "value": text}]
        return json.dumps({"value": value, "timestamp": ms, "headers": headers}) + "\n"

    now, delays = now_ms(), {text: ms for text, ms in SPANS.items() if ms}
    due = [record("due", now - ms, "delay", text) for text, ms in delays.items()]
    due += [record("due", now, "deliver.at", text) for text, ms in fixed.items() if ms]
    waiting = [record("waits", now - ms + 3 * MINUTE, "delay", text) for text, ms in delays.items()]
    waiting += [record("waits", now, "deliver.at", text.replace("2024", "2424"))
                for text in fixed if "2024" in text]
    b.rollway("produce", "t", "-f", "json", stdin="".join(due + waiting))
    reject_all(b, "t")
    until(lambda: b.end("dead") >= len(due), "what was due is a dead letter")
    same(["due"] * len(due), b.rollway("consume", "dead", "-e").split())


main()
