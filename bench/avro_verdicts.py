#!/usr/bin/env python3
"""Whether one Avro schema reads another: Rollway's verdicts beside Apache Avro's. Names come from
small pools, so that they meet by chance. Pairs that Avro calls invalid are counted apart."""

import collections
import json
import random
import subprocess
import sys
from pathlib import Path
from typing import Any, Iterator

from common import begin, keep, new_parser, tool

DEFAULTS: dict[str, Any] = {
    "null": None, "boolean": False, "int": 7, "long": 2**40, "float": 0.5, "double": 1e30,
    "bytes": "\u00ff", "string": "", "array": [], "map": {}, "enum": "A", "fixed": "ab"}
PRIMITIVES = list(DEFAULTS)[:8]
LOGICAL: list[dict[str, Any]] = [
    {"type": "int", "logicalType": "date"}, {"type": "long", "logicalType": "time-micros"},
    {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}]
NAMES = [f"T{i}" for i in range(30)]


def kind_of(schema: Any) -> str:
    if isinstance(schema, list):
        return "union"
    return str(schema["type"] if isinstance(schema, dict) else schema)


def new_field(r: random.Random, name: str, depth: int) -> dict[str, Any]:
    field = {"name": name, "type": new_type(r, depth)}
    sample = r.choice(field["type"]) if kind_of(field["type"]) == "union" else field["type"]
    if kind_of(sample) in DEFAULTS and r.random() < 0.5:
        field["default"] = DEFAULTS[kind_of(sample)]
    return field


def new_record(r: random.Random, name: str, depth: int) -> dict[str, Any]:
    fields = [new_field(r, f, depth + 1) for f in r.sample("abcdef", r.randint(1, 3))]
    return {"type": "record", "name": name, "fields": fields}


def new_type(r: random.Random, depth: int) -> Any:
    way, name = r.randrange(11 if depth < 3 else 6), r.choice(NAMES)
    if way < 3:
        return r.choice(PRIMITIVES)
    if way == 3:
        return r.choice([*(one.copy() for one in LOGICAL), "top.Top"])
    if way == 4:
        return {"type": "enum", "name": name, "symbols": ["A", *r.sample("BCD", 2)]}
    if way == 5:
        return {"type": "fixed", "name": name, "size": 2}
    if way == 6:
        return new_record(r, name, depth)
    if way == 7:
        kind, key = r.choice([("array", "items"), ("map", "values")])
        return {"type": kind, key: new_type(r, depth + 1)}
    branches = [new_type(r, depth + 1) for _ in range(r.randint(1, 3))]
    return list({kind_of(b): b for b in ["null", *branches] if kind_of(b) != "union"}.values())


def slots_in(schema: Any) -> Iterator[tuple[Any, Any]]:
    """The holder and key of every type inside."""
    slots: list[tuple[Any, Any]] = []
    if isinstance(schema, list):
        slots = [(schema, i) for i in range(len(schema))]
    elif isinstance(schema, dict):
        slots = [(f, "type") for f in schema.get("fields", [])]
        slots += [(schema, key) for key in ("items", "values") if key in schema]
    for holder, key in slots:
        yield holder, key
        yield from slots_in(holder[key])


def change_named(r: random.Random, named: dict[str, Any]) -> None:
    way = r.randrange(6)
    if way == 0 and named["name"] != "Top":
        aliases = r.choice([[], [named["name"]], ["top." + named["name"]]])
        named.update(name=r.choice(NAMES), aliases=aliases)
    elif way == 1 and named["name"] != "Top":
        named["namespace"] = "other"
    elif "symbols" in named:
        named.update(r.choice([{"default": "A"}, {}]), symbols=["A", *r.sample("BCDE", 3)])
    elif "size" in named:
        named["size"] = 3
    elif way == 2 and named["fields"]:
        named["fields"].pop(r.randrange(len(named["fields"])))
    elif way == 3 and named["fields"]:
        field = r.choice(named["fields"])
        field.update(name=field["name"] + "x", aliases=r.choice([[], [field["name"]]]))
    else:
        named["fields"].insert(0, new_field(r, r.choice("ghijkl"), 2))


def change(r: random.Random, top: Any) -> None:
    holder, key = r.choice([([top], 0), *slots_in(top)])
    old = holder[key]
    if old is top or isinstance(old, dict) and "name" in old and r.random() < 0.8:
        change_named(r, old)
        return
    if isinstance(old, list):
        holder[key] = r.choice([r.choice(old), old[::-1], old[1:] or old, [*old, "double"]])
    else:
        holder[key] = r.choice([r.choice(PRIMITIVES), ["null", old], new_type(r, 2)])
    if isinstance(holder, dict) and r.random() < 0.9:
        holder.pop("default", None)


def new_lines(r: random.Random) -> Iterator[str]:
    while True:
        top = {**new_record(r, "Top", 0), "namespace": "top"}
        old = json.dumps(top)
        for _ in range(r.randint(1, 3)):
            change(r, top)
        new = json.dumps(top)
        if new != old:
            yield from (f"{new}\t{old}\n", f"{old}\t{new}\n")


def verdicts_of(command: list[str], lines: list[str]) -> list[str]:
    return subprocess.check_output(command, input="".join(lines), text=True).split()


def main() -> None:
    parser = new_parser("build", pairs=100000, seed=1)
    parser.add_argument("--jars", required=True, help="the folder with Apache Avro")
    options = begin(parser)
    judge = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", options.jars + "/*",
             str(Path(__file__).with_name("avro") / "Verdicts.java")]
    source = new_lines(random.Random(options.seed))
    judged: collections.Counter[str] = collections.Counter()
    equal: collections.Counter[str] = collections.Counter()
    while (missing := options.pairs - judged["yes"] - judged["no"]) > 0:
        lines = [next(source) for _ in range(min(2 * missing, 140000))]
        ours = verdicts_of([tool("bench_schema_verdicts")], lines)
        for line, our, their in zip(lines, ours, verdicts_of(judge, lines), strict=True):
            if judged["yes"] + judged["no"] == options.pairs:
                break
            judged[their] += 1
            equal[their] += our == their
            if our != their and judged[their] - equal[their] <= 3:
                print(f"Avro says {their}, Rollway {our}: {line}", end="")
    for verdict, name in ("yes", "compatible"), ("no", "incompatible"), ("invalid", "invalid"):
        print(f"{name:14}{equal[verdict]:8} of {judged[verdict]} are equal")
        keep({"case": name, "equal": equal[verdict], "Apache Avro": judged[verdict]})
    sys.exit(equal != judged)


if __name__ == "__main__":
    main()
