#!/usr/bin/env python3
"""Renews the figures of the manual, the README and bench/goals.md from bench/results.

    performance.py           writes them; script/bench does that after a measurement
    performance.py --check   names what is out of date, and fails; script/lint does that

A page marks a place with <!-- figures: NAME --> and <!-- end -->. A table has every row of its
measurement that has a peer, so that no row is left out for being lost.
"""
import json
import math
import re
import sys
from functools import partial
from html import escape
from pathlib import Path
from typing import Any, Callable, Iterator, NamedTuple, Sequence

TOP = Path(__file__).resolve().parent.parent
PAGES = ("docs/reference/performance.md", "docs/operations/production.md", "README.md",
         "bench/goals.md")
BLOCK = re.compile(r"(<!-- figures: ([\w-]+) -->\n).*?(<!-- end -->)", re.S)
# Closer than this, neither is called ahead. A ratio of speeds has moved so far between two runs
# at one commit; sizes, and shares of a modelled volume, hardly move.
LEVEL, LEVEL_OF_SIZES = 1.3, 1.05
SHARE = "of the bandwidth"
SIZES = ("bytes", "MB", "MiB", SHARE)

Result = dict[str, Any]
Rounds = Sequence[float]  # includes the lowest and the highest round; empty if they are unknown


class Row(NamedTuple):
    case: str
    unit: str
    ours: float
    peer: str
    theirs: float
    commit: str = ""  # where it is not that of its file
    ratios: Rounds = ()  # of ours to theirs
    spans: Sequence[Rounds] = ((), ())  # of ours and of theirs

    def lead_at(self, ratio: float) -> float:
        return ratio if "/" in self.unit or self.unit == SHARE else 1 / ratio

    def lead(self) -> float:
        """How many times better ours is: below 1 the peer is ahead."""
        return self.lead_at(self.ours / self.theirs)

    def is_level(self) -> bool:
        noise = LEVEL_OF_SIZES if self.unit in SIZES else LEVEL
        rounds_disagree = min(self.ratios, default=1) < 1 < max(self.ratios, default=1)
        return rounds_disagree or 1 / noise < self.lead() < noise


# For each name of a figure: its unit, and what it adds to the name of the case. More is better
# exactly where the unit has a slash, or is SHARE.
FIGURES = {
    "mb": ("MB", "memory"), "gb_per_s": ("GB/s", ""), "gb_per_cpu_s": ("GB/processor s", "cost"),
    "p50_us": ("µs", "median latency"), "p99_ms": ("ms", "p99 latency"), "ms": ("ms", ""),
    "requests_per_s": ("requests/s", ""), "messages_per_s": ("records/s", ""), "per_s": ("/s", ""),
    "seconds": ("s", "pause"), "broker_cpu_us": ("µs", "processor time"),
    "percent_of_core": ("% of a core", ""), "start_s": ("s", ""),
    "librdkafka_s": ("s", "pause of librdkafka"), "java_s": ("s", "pause of Java's client"),
    "worst_librdkafka_s": ("s", "the worst of librdkafka"),
    "worst_java_s": ("s", "the worst of Java's client"),
    "p50_ms": ("ms", "p50 latency"), "p999_ms": ("ms", "p99.9 latency"),
    "flushes": ("", "disk flushes a request"), "read_mb": ("MB", "read"),
    "cpu_s_a_gb": ("s", "processor time for a GB"),
    "mb_per_s": ("MB/s", ""), "written_mb": ("MB", "written"),
    "records_per_cpu_s": ("records/processor s", ""),
    "produce_mb_per_s": ("MB/s", "produce"), "produce_cpu_s": ("s", "CPU time per GB produced"),
    "consume_mb_per_s": ("MB/s", "consume"), "consume_cpu_s": ("s", "CPU time per GB consumed"),
    "share": (SHARE, "throughput"), "amplification": ("bytes", "written per stored byte"),
    "writes_per_mb": ("", "writes per stored MB"),
}


# The names of cases are keys of bench/results. The pages show these parts of them in other words.
LABELS = {
    "cost": "CPU efficiency",
    "SIGKILL, it also leads the quorum": "SIGKILL of leader and controller",
    "a leader falls silent": "unresponsive leader",
    "silent, it also leads the quorum": "unresponsive leader and controller",
    "pause of librdkafka": "median, librdkafka",
    "pause of Java's client": "median, Java",
    "the worst of librdkafka": "worst, librdkafka",
    "the worst of Java's client": "worst, Java",
    "three empty nodes to an acknowledgement": "cluster bootstrap to first acknowledgement",
    "a replica is filled (R 10 ms, S 5 ms)": "an empty replica catches up (R 10 ms, S 5 ms)",
    "a write meanwhile": "a write during that catch-up",
    "memory meanwhile": "memory during compaction",
    "a producer's p99 meanwhile": "producer p99, median window",
    "its p99 in the worst quarter of a second": "producer p99, worst window",
    "taking in and indexing": "ingestion and indexing",
    "one without a word": "a regular expression without a literal",
    "one without a word, zstd": "a regular expression without a literal, zstd",
    "more memory while it packs, reads and searches": "extra memory to pack, read and search",
    "more memory while the store hangs": "extra memory while the store hangs",
    "a producer's p99 beside the packers of 2 cores": "producer p99 during packing, 2 cores",
    "a producer's p99 beside the packers of 32 cores":
        "producer p99 during packing, 32 assumed cores",
    "a first backup into a folder": "a first backup into a directory",
    "1 x 100 B, gathered": "1 x 100 B, buffered",
}


def label_of(text: str) -> str:
    parts = (LABELS.get(part, part) for part in text.split(": "))
    return ": ".join(parts).replace("processor", "CPU")


def row_of(case: str, figure: str, ours: float, peer: str, theirs: float) -> Row:
    name, _, unit = figure.rpartition("_")
    unit, detail = FIGURES.get(figure, (unit, name))
    return Row(f"{case}: {detail}" if detail else case, unit, ours, peer, theirs)


def row_with_rounds(r: Result, peer: str, theirs: float) -> Row:
    row = row_of(r["case"], r["figure"], r["rollway"], peer, theirs)
    return row._replace(commit=r.get("commit", ""), ratios=r.get("range", ()),
                        spans=r.get("spans", row.spans))


def cluster(results: list[Result]) -> Iterator[Row]:
    for r in results:
        if r["beside"].startswith("Kafka"):
            yield row_with_rounds(r, r["beside"], r["theirs"])


def security(results: list[Result]) -> Iterator[Row]:
    for r in results:
        if r.get("beside") == "kafka":
            ours, kafka = (1 / seconds for seconds in r["s_per_gb"])
            yield Row(r["case"].partition(",")[0], "GB/processor s", ours, "Kafka", kafka,
                      ratios=[1 / ratio for ratio in r["range"]])


def grpc(results: list[Result]) -> Iterator[Row]:
    peers = {"Kafka": "Kafka's protocol", "nothing": "an empty server"}
    for r in results:
        case = f"{r['name']}: {r['counted']}"
        yield Row(case, "records/processor s", r["grpc"], peers[r["limit"]], r["limit_value"])


def producer(results: list[Result]) -> Iterator[Row]:
    ours = {r["name"]: r for r in results if r["subject"] == "rollway"}
    for r in results:
        if r["subject"] == "kafka" and "limit" not in r["name"]:
            row = row_of(r["name"], r["figure"], ours[r["name"]]["value"], "Kafka", r["value"])
            spans = [side.get("rounds", ()) for side in (ours[r["name"]], r)]
            yield row._replace(ratios=[a / b for a, b in zip(*spans)], spans=spans)


def groups(results: list[Result]) -> Iterator[Row]:
    for r in results:
        if "Kafka" in r:
            yield row_with_rounds(r, "Kafka", r["Kafka"])


def compaction(results: list[Result]) -> Iterator[Row]:
    ours, kafka = ([r for r in results if r["subject"] == name] for name in ("rollway", "kafka"))
    figures: list[tuple[str, str, Callable[[Result], Any]]] = [
        ("compacting", "MB/s", lambda r: r["mb_per_s"]),
        ("memory meanwhile", "MiB", lambda r: r["memory_before_mib"] + r["more_memory_mib"]),
        ("a producer's p99 meanwhile", "µs",
         lambda r: r["produce_p99_before_us"] * r["produce_p99_ratio"]),
        ("its p99 in the worst quarter of a second", "µs", lambda r: r["worst_window_p99_us"]),
    ]
    for a, b in zip(ours, kafka):
        for case, unit, value in figures:
            yield Row(case, unit, value(a), "Kafka", value(b))


def search(results: list[Result]) -> Iterator[Row]:
    for r in results:
        if "VictoriaLogs" in r and not r["case"].startswith("bound"):
            case, _, unit = r["case"].rpartition(", ")
            yield Row(case, unit, r["rollway"], "VictoriaLogs", r["VictoriaLogs"])


def scan(results: list[Result]) -> Iterator[Row]:
    for r in results:
        case, _, codec = r["case"].partition("; ")
        if codec == "none" and "ripgrep" in r:
            yield Row(case, "ms", r["rollway"], "ripgrep", r["ripgrep"])
        elif codec == "both zstd":
            yield Row(case + ", zstd", "ms", r["rollway"], "ripgrep -z", r["ripgrep -z"])
        elif "native search" in r:
            yield Row(case, "ms", r["rollway"], "native search", r["native search"])


def logger(results: list[Result]) -> Iterator[Row]:
    """Each figure stands beside the library that is best at it."""
    lines = {"numbers": "3 numbers", "order": "4 fields"}
    cases: dict[tuple[str, str], dict[str, float]] = {}
    for r in results:
        if r["case"] == "latency" and r["mode"] == "warm" and r["library"] != "floor":
            threads = "1 thread" if r["threads"] == 1 else f"{r['threads']} threads"
            for figure in ("p50", "p99"):
                case = f"a call with {lines[r['scenario']]}, {threads}: {figure}"
                cases.setdefault((case, "ns"), {})[r["library"]] = r[figure]
        elif r["case"] == "throughput":
            case = f"lines of {lines[r['scenario']]} to a file"
            cases.setdefault((case, "/s"), {})[r["library"]] = r["written_per_s"]
    for (case, unit), values in cases.items():
        ours = values.pop("rollway")
        rows = [Row(case, unit, ours, peer, value) for peer, value in values.items() if value]
        yield from sorted(rows, key=Row.lead)[:1]


def stores(results: list[Result]) -> Iterator[Row]:
    """Each load stands beside the store that is best at it."""
    for rows in stores_by_case(results).values():
        yield max(rows, key=lambda row: row.theirs)


def stores_by_case(results: list[Result]) -> dict[str, list[Row]]:
    cases: dict[str, list[Row]] = {}
    for r in results:
        cases.setdefault(r["case"], []).append(
            Row(r["case"], "/s", r["rollway_rate"], r["limit"], r["limit_rate"],
                ratios=(r["ratio_min"], r["ratio_max"])))
    return cases


READERS = {
    "cluster": cluster, "broker": producer, "groups": groups, "compaction": compaction,
    "failover": cluster, "security": security, "grpc": grpc,
    "kafka-tools": cluster, "volume": cluster,
    "search": search, "indexing": search, "scan": scan, "logger-peers": logger, "stores": stores,
    "writers": stores,
}
# The measurement, its row, and the row's title in the README.
HEADLINES = (
    ("cluster", "three idle nodes, the largest: memory", "memory of an idle node"),
    ("kafka-tools", "12 partitions: produce",
     "`kafka-producer-perf-test` with its defaults, 12 partitions, 3 replicas on one disk "
     "(only Rollway syncs)"),
    ("kafka-tools", "1 partition: produce", "the same, 1 partition"),
    ("kafka-tools", "12 partitions: consume", "`kafka-consumer-perf-test`, 12 partitions"),
    ("volume", "ext4, 12 partitions: throughput",
     "the default Java producer on a model of AWS gp3 volumes, ext4, 12 partitions "
     "(only Rollway syncs)"),
    ("volume", "ext4, 1 partition: throughput", "the same volumes, 1 partition"),
    ("cluster", "one small record outstanding: median latency",
     "median latency of one small write, 3 replicas (only Rollway syncs)"),
    ("cluster", "end to end: p99 latency",
     "producer to consumer at {rate} records a second, p99 (only Rollway syncs)"),
    ("failover", "SIGKILL of a leader: pause of librdkafka",
     "librdkafka's median pause when the leader of its partition is killed "
     "(both with a session of 4.5 s, half of Kafka's default)"),
    ("failover", "a leader falls silent: pause",
     "median pause when the leader's machine stops responding (same session timeout)"),
    ("groups", "commits, 1 group", "offset commits of one group (only Rollway syncs)"),
    ("search", "newest 100 with a word", "search: the newest 100 lines with a word"),
    ("logger-peers", "a call with 3 numbers, 1 thread: p50",
     "the logger: median time of a call, beside the fastest other library"),
    ("stores", "1 x 100 B, synced",
     "the embedded log: synced appends of 100 B, beside the fastest of SQLite, RocksDB and LMDB"),
)
ZONES_HEADLINE = (
    "24 clients (R 10 ms, S 8 ms)",
    "across zones: median write of 24 clients, where a simulated round trip of 10 ms and a sync "
    "of 8 ms allow no less than 18 ms")


def results_of(name: str) -> list[Result]:
    """The first tells of the machine."""
    return list(map(json.loads, (TOP / "bench/results" / f"{name}.json").read_text().splitlines()))


def measurement(name: str) -> tuple[Result, list[Row]]:
    machine, *results = results_of(name)
    return machine, list(READERS[name](results))


def amount(value: float, unit: str) -> str:
    digits = 2 - math.floor(math.log10(value)) if value else 0
    return f"{round(value, digits):,.{max(digits, 0)}f}{'' if unit in ('/s', '') else ' '}{unit}"


def range_of(rounds: Rounds, show: Callable[[float], str] = "{:.1f}".format) -> str:
    low, high = show(min(rounds, default=0)), show(max(rounds, default=0))
    return f" ({low}–{high})" if low != high else ""


def verdict(row: Row) -> str:
    lead, leads = row.lead(), [row.lead_at(ratio) for ratio in row.ratios]
    if row.is_level():
        return "level" + range_of(leads)
    if lead > 1:
        return f"Rollway, {lead:.1f}×{range_of(leads)}"
    return f"**{row.peer}, {1 / lead:.1f}×**{range_of([1 / one for one in leads])}"


def markdown(head: list[str], lines: list[list[str]], commits: list[str] | None = None) -> str:
    """Each line names its commit, unless all have the same."""
    if commits and len(set(commits)) > 1:
        head, lines = [*head, "commit"], [[*line, c] for line, c in zip(lines, commits)]
    rule = ["---" if title in ("", "ahead", "goal", "commit") else "--:" for title in head]
    return "".join(f"| {' | '.join(map(label_of, line))} |\n" for line in (head, rule, *lines))


def commits_of(name: str, rows: list[Row]) -> list[str]:
    return [row.commit or results_of(name)[0]["commit"] for row in rows]


def cells(row: Row, names_peer: bool = False) -> list[str]:
    ours, theirs = (amount(value, row.unit) + range_of(rounds, partial(amount, unit=""))
                    for value, rounds in zip((row.ours, row.theirs), row.spans))
    return [row.case, ours, theirs + (f" ({row.peer})" if names_peer else "")]


def table(name: str, rows: list[Row]) -> str:
    peers = {row.peer for row in rows}
    lines = [[*cells(row, len(peers) > 1), verdict(row)] for row in rows]
    head = ["", "Rollway", "peer" if len(peers) > 1 else rows[0].peer, "ahead"]
    return markdown(head, lines, commits_of(name, rows))


def chart(rows: list[Row]) -> str:
    """Bars from "level" on a logarithmic scale. The colours can be read on light and dark pages."""
    logs = [math.log10(row.lead()) for row in rows]
    low, high = min([-0.3, *logs]), max([0.3, *logs])
    scale = 330 / (high - low)
    zero, height = 410 - low * scale, 22 * len(rows) + 30
    svg = (f'<svg xmlns="http://www.w3.org/2000/svg" width="800" height="{height}" fill="#768390" '
           'font-family="sans-serif" font-size="13">\n'
           f'<path d="M{zero:.0f} 4V{height}" stroke="#768390"/>\n'
           f'<text x="{zero - 8:.0f}" y="16" text-anchor="end">peer ahead</text>\n'
           f'<text x="{zero + 8:.0f}" y="16">Rollway ahead</text>\n')
    for i, (row, log) in enumerate(zip(rows, logs)):
        y, end = 28 + 22 * i, zero + log * scale
        colour, gap, anchor = ("#4585db", 6, "start") if log >= 0 else ("#d9822b", -6, "end")
        colour = "#768390" if row.is_level() else colour
        label = "level" if row.is_level() else f"{10 ** abs(log):.1f}×"
        svg += (f'<text y="{y + 12}">{escape(label_of(row.case))}</text>'
                f'<path d="M{zero:.0f} {y}H{end:.0f}v15H{zero:.0f}z" fill="{colour}"/>'
                f'<text x="{end + gap:.0f}" y="{y + 12}" text-anchor="{anchor}">'
                f'{label}</text>\n')
    return svg + "</svg>\n"


def remarks(results: list[Result]) -> str:
    """What the rows say of themselves."""
    return "".join(note + "\n" for note in dict.fromkeys(r["note"] for r in results if "note" in r))


def goals(name: str) -> str:
    """Leaves out the figures that the manual shows."""
    published = {(row.case, row.ours) for row in measurement(name)[1]} if name in READERS else set()
    results = [r for r in results_of(name) if "met" in r]
    rows = [row_with_rounds(r, r["beside"], r["theirs"]) for r in results]
    lines = []
    for r, row in zip(results, rows):
        low, high = r.get("range", (0, 0))
        goal = r["goal"].replace(">=", "≥ ").replace("<=", "≤ ")
        case, ours, theirs = cells(row, True)
        if name in ("zones", "sickness") or row.peer == "Kafka":
            theirs = row.peer
        ours = "see Performance" if (row.case, row.ours) in published else ours
        lines.append([case, ours, theirs, f"{r['ratio']:.3g}",
                      f"{low:.2f} to {high:.2f}" if low < high else "",
                      goal if r["met"] else f"**{goal}: missed**"])
    if name in ("zones", "sickness"):
        return markdown(["", "baseline", "goal"], [[line[0], line[2], line[-1]] for line in lines])
    head = ["", "Rollway", "baseline", "ratio", "range of rounds", "goal"]
    return f"{markdown(head, lines, commits_of(name, rows))}\n{origin(name, '')}"


def own_rows(name: str) -> list[Row]:
    """Where the baseline is a constant, the ratios give the range of Rollway's rounds."""
    rows = [row_with_rounds(r, r["beside"], r["theirs"]) for r in results_of(name)[1:]
            if "ratio" in r]
    return [row if row.peer == "healthy" else
            row._replace(spans=([ratio * row.theirs for ratio in row.ratios], ())) for row in rows]


def zones() -> str:
    rows = own_rows("zones")
    lines = [cells(row, True) for row in rows]
    text = markdown(["", "Rollway", "limit"], lines, commits_of("zones", rows))
    return f"{text}\n{origin('zones')}"


def sickness() -> str:
    """A pause stands beside its goal in the results, and alone here."""
    rows = own_rows("sickness")
    lines = [cells(row)[:2] + [cells(row)[2] if row.peer == "healthy" else ""] for row in rows]
    text = markdown(["", "Rollway", "while healthy"], lines, commits_of("sickness", rows))
    return f"{text}\n{origin('sickness')}"


def amounts(name: str, beside: str) -> str:
    """Of a measurement whose cases end with their unit. With "goal", only the goals are shown."""
    lines = []
    for r in results_of(name)[1:]:
        case, _, unit = r["case"].rpartition(", ")
        others = [key for key in r if key not in ("case", "rollway", "goal")]
        if beside != "goal":
            theirs = ", ".join(f"{amount(r[key], unit)} ({key})" for key in others)
            lines.append([case, amount(r["rollway"], unit), theirs])
        elif "goal" in r:
            lines.append([case, amount(r["goal"], unit)])
    if beside == "goal":
        return markdown(["", "goal"], lines)
    columns = 3 if any(line[2] for line in lines) else 2
    text = markdown(["", "Rollway", beside][:columns], [line[:columns] for line in lines])
    return f"{text}\n{origin(name)}"


def memory() -> str:
    found = {r["case"]: r["rollway"] for r in results_of("memory")[1:]}
    cases = {case.partition(": ")[2] for case in found}
    text = "| budget | 128 MiB | 512 MiB |\n|---|--:|--:|\n"
    peaks = (f"{found[f'{mib} MiB: peak resident memory, MiB']:.0f} MiB" for mib in (128, 512))
    text += f"| peak resident memory | {' | '.join(peaks)} |\n"
    for end, shown in ("answered", "completed"), ("refused", "rejected"), ("timed out",) * 2:
        panels = [case for case in cases if case.startswith("panels") and end in case]
        counts = (sum(found.get(f"{mib} MiB: {case}", 0) for case in panels) for mib in (128, 512))
        text += f"| dashboard queries {shown} | {' | '.join(map(str, counts))} |\n"
    return f"{text}\n{origin('memory')}"


def startup() -> str:
    rows = results_of("startup")[1:]
    lines = [[r["case"], *(amount(r[key], "s") for key in ("median", "min", "max")),
              f"{r['median'] / rows[0]['median']:.1f}×"] for r in rows]
    return f"{markdown(['', 'median', 'fastest', 'slowest', 'ratio'], lines)}\n{origin('startup')}"


def widths() -> str:
    results = results_of("widths")[1:]
    lines = [[r["case"], f"{r['width']:.1f}", amount(r["per_cpu_s"], r["unit"]),
              amount(r["per_cpu_s"] * r["width"], r["unit"] + "/s")] for r in results]
    text = markdown(["", "width", "per CPU second", "computed limit"], lines)
    return f"{text}\n{origin('widths')}{remarks(results)}"


def interfaces() -> str:
    results = results_of("interfaces")[1:]
    lines = [[r["case"], amount(r["us_per_line"][1], "µs"), f"`{r['beside']}`",
              *(f"{ratio:.1f}×" for ratio in r["ratios"])] for r in results]
    head = ["", "CPU time per line", "baseline", *(f"{n:,} lines" for n in results[0]["lines"])]
    return f"{markdown(head, lines)}\n{origin('interfaces')}"


def sizing() -> str:
    """The steps of a load share half of the cores, and none is wider than its pool allows."""
    rows = {r["case"]: r for r in results_of("widths")[1:]}
    produce, fetch = "Kafka's protocol: produce", "Kafka's protocol: fetch"
    # Per GB, of three nodes that each store all of it.
    cpu_s = sum(r["rollway"] for r in results_of("kafka-tools")[1:]
                if r["case"] == "12 partitions" and r["figure"].endswith("_cpu_s"))
    rows["default clients"] = {**rows[produce], "per_cpu_s": 3 * 1000 / cpu_s}
    loads = {"records from default Java clients, with replication": ["default clients"],
             "records in large batches, written and read once": [produce, fetch],
             "JSON lines, indexed": ["ingestion of JSON lines", "indexing"],
             "the same, also packed for the bucket": ["ingestion of JSON lines", "indexing",
                                                      "packing lines for the bucket"]}

    def rate(steps: list[Result], cores: int) -> str:
        most = min(cores / 2 / sum(1 / r["per_cpu_s"] for r in steps),
                   *(r["per_cpu_s"] * max(1, r["width"] * cores / 32) for r in steps))
        return f"{float(f'{most:.2g}'):,.0f} MB/s"

    sizes = 2, 8, 32
    return markdown(["", *(f"{cores} cores" for cores in sizes)],
                    [[load, *(rate([rows[case] for case in cases], cores) for cores in sizes)]
                     for load, cases in loads.items()])


def all_stores() -> str:
    cases = list(stores_by_case(results_of("stores")[1:]).values())
    lines = []
    for rows in cases:
        best = max(rows, key=lambda row: row.theirs)
        lines.append([*cells(best)[:2], *(cells(row)[2] for row in rows), verdict(best)])
    return markdown(["", "Rollway", *(row.peer for row in cases[0]), "ahead"], lines)


def section(name: str) -> str:
    shown = [r for r in results_of(name) if str(r.get("beside")).startswith("Kafka")]
    text = all_stores() if name == "stores" else table(name, measurement(name)[1])
    return (f"![Who is ahead in each row of the table below, and by how much](charts/{name}.svg)"
            f"\n\n{text}\n{origin(name)}{remarks(shown)}")


def origin(name: str, bench: str = "../../bench/") -> str:
    """bench: the way from the page to that folder."""
    machine = results_of(name)[0]
    command = "loggers" if name == "logger-peers" else name
    gib = int(machine["memory"].split()[0]) / 2**20
    return (f"`script/bench {command}` at commit {machine['commit']}: {machine['cpu']}, "
            f"{gib:.0f} GiB, {machine['file system'].split()[0]}, Linux "
            f"{machine['kernel'].split('-')[0]}. Load averages at its start: {machine['load']}. "
            f"[All rows]({bench}results/{name}.json).\n")


def headlines() -> str:
    rate = re.findall(r"End to end: ([\d,]+) records", remarks(results_of("cluster")))[0]
    lines, commits = [], []
    for name, case, title in HEADLINES:
        rows = [row for row in measurement(name)[1] if row.case == case]
        lines += [[title.format(rate=rate), *cells(row, row.peer != "Kafka")[1:], verdict(row)]
                  for row in rows]
        commits += commits_of(name, rows)
    rows = [row for row in own_rows("zones") if row.case.startswith(ZONES_HEADLINE[0])]
    lines += [[ZONES_HEADLINE[1], cells(row)[1], "not measured", ""] for row in rows]
    commits += commits_of("zones", rows)
    text = markdown(["", "Rollway", "Kafka, or as named", "ahead"], lines, commits)
    is_one_commit = len(set(commits)) == 1
    return text + (f"\nAll are measured at commit {commits[0]}.\n" if is_one_commit else "")


def cases_in(text: str) -> set[str]:
    """Without the rate that a headline names, which each run finds anew."""
    cases = re.findall(r"^\| ([^|]+) \|", text, re.M)
    return {re.sub(r"at [\d,]+ records a second", "at a rate", case) for case in cases}


def renewed(block: re.Match[str]) -> str:
    special: dict[str, Callable[[], str]] = {
        "headlines": headlines, "zones": zones, "sickness": sickness, "memory": memory,
        "widths": widths, "sizing": sizing, "startup": startup, "interfaces": interfaces}
    for name in "cold", "backup", "mirror":
        special[name] = partial(amounts, name, "compared with")
        special[f"goals-{name}"] = partial(amounts, name, "goal")
    for name in "cluster", "zones", "sickness", "damage", "workloads":
        special[f"goals-{name}"] = partial(goals, name)
    text = special[block[2]]() if block[2] in special else section(block[2])
    if lost := sorted(cases_in(block[0]) - cases_in(text)):
        sys.exit(f"The pages stay as they are: bench/results lacks {len(lost)} of the rows of "
                 f'their table "{block[2]}", such as "{lost[0]}". Measure without --only and with '
                 "the peer, or restore bench/results. To drop a row, delete it from the page.")
    return block[1] + text + block[3]


def main() -> int:
    wanted = {page: BLOCK.sub(renewed, (TOP / page).read_text()) for page in PAGES}
    wanted |= {f"docs/reference/charts/{name}.svg": chart(measurement(name)[1])
               for name in READERS}
    stale = [name for name, text in wanted.items()
             if not (TOP / name).exists() or (TOP / name).read_text() != text]
    if sys.argv[1:] == ["--check"]:
        for name in stale:
            print(f"{name}:1: differs from bench/results (python3 tools/performance.py renews it)")
        return bool(stale)
    for name in stale:
        (TOP / name).write_text(wanted[name])
    return 0


sys.exit(main())
