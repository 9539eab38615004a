"""Calls go one way: no circle between folders, or between the rooms of one, neither among what
layers.txt allows nor among the symbols that the objects of a build leave undefined.

Includes can not show this for a file at the top of its folder, which any room may include: here
each such file counts as a room of its own, unless layers.txt calls the folder a core. A circle
of such files alone passes, unless it calls the folder strict. Needs a build (ROLLWAY_BUILD names
another folder).
"""
import collections
import json
import os
import re
import subprocess
from collections.abc import Iterator

import common
import layers

TABLE = "tools/lint/layers.txt"
# Their functions are those of libraries, which they load when needed.
STAND_INS = ("os/codec_libs.c", "os/snappy_lib.c")
Graph = dict[str, dict[str, str]]  # who uses whom, with an example


def circles(uses: Graph) -> Iterator[list[str]]:
    """The shortest circle through each node that has one, each told once."""
    told = set()
    for start in sorted(uses):
        paths, seen = collections.deque([[start]]), set[str]()
        while paths:
            path = paths.popleft()
            if start in uses.get(path[-1], {}):
                if frozenset(path) not in told:
                    told.add(frozenset(path))
                    yield path + [start]
                break
            onward = sorted(uses.get(path[-1], {}).keys() - seen)
            seen.update(onward)
            paths.extend(path + [node] for node in onward)


def permitted(top: str) -> Graph:
    allowed, _, _ = layers.table(os.path.join(top, TABLE))
    return {
        name: {os.path.join(os.path.dirname(name), other): "" for other in others}
        for name, others in allowed.items()
    }


def folders(top: str, kind: str) -> list[str]:
    return " ".join(re.findall(rf"(?m)^{kind} (.*)", common.read(top, TABLE))).split()


def objects(top: str, build: str) -> dict[str, str]:
    """{object: its source below src/}, of those that are built"""
    found = {}
    for entry in json.loads(common.read(build, "compile_commands.json")):
        source = os.path.relpath(os.path.join(build, entry["file"]), os.path.join(top, "src"))
        built = entry["output"].startswith(("src/", "rollway.p/"))
        if built and not source.startswith("..") and os.path.exists(f"{build}/{entry['output']}"):
            found[entry["output"]] = source
    return found


def used(top: str, build: str) -> Graph:
    sources = objects(top, build)
    if not sources:
        raise FileNotFoundError(build)
    listing = subprocess.run(["nm", "-gAP", *sources], cwd=build, check=True, capture_output=True)
    rows = [line.split()[:3] for line in listing.stdout.decode().splitlines()]
    home = {symbol: sources[obj[:-1]] for obj, symbol, letter in rows if letter not in "Uw"}
    home = {symbol: source for symbol, source in home.items() if source not in STAND_INS}
    cores = folders(top, "core")
    uses: Graph = collections.defaultdict(dict)
    for obj, symbol, letter in rows:
        if letter in "Uw" and symbol in home:
            pair = sources[obj[:-1]], home[symbol]
            user, owner = (source.split("/") for source in pair)
            depth = 1 if user[0] != owner[0] else 2
            if depth == 2 and user[0] in cores and len(owner) == 2:
                continue
            uses["/".join(user[:depth])].setdefault(
                "/".join(owner[:depth]), f"{pair[0]} uses {symbol}"
            )
    return {name: {k: v for k, v in others.items() if k != name} for name, others in uses.items()}


def forbidden(top: str, uses: Graph) -> Iterator[tuple[str, str]]:
    """The rooms of strict folders that call a room which they may not include, and that room."""
    rooms = {name: others for name, others in permitted(top).items()
             if os.path.dirname(name) in folders(top, "strict")}
    for user, others in rooms.items():
        for owner in sorted(uses.get(user, {}).keys() & rooms.keys() - others.keys()):
            yield user, owner


def main() -> None:
    top = common.root()
    found = common.Findings()
    for circle in circles(permitted(top)):
        found.add(TABLE, 1, "allows a circle: " + " -> ".join(circle))
    try:
        uses = used(top, os.path.join(top, os.environ.get("ROLLWAY_BUILD", "build")))
    except FileNotFoundError:
        found.add("src", 1, "no objects: build first (script/build)")
        uses = {}
    for user, owner in forbidden(top, uses):
        found.add("src/" + user, 1, f"may not call {owner} (layers.txt): {uses[user][owner]}")
    for circle in circles(uses):
        # Files that are no rooms may be parts of one thing.
        is_strict = circle[0].split("/")[0] in folders(top, "strict")
        if is_strict or not all(name.endswith(".c") for name in circle):
            calls = "; ".join(uses[a][b] for a, b in zip(circle, circle[1:]))
            found.add("src/" + circle[0], 1, "a circle (news goes up by callback): " + calls)
    found.exit()


if __name__ == "__main__":
    main()
