"""Regenerates the tables of two reference pages: reference.py [--check]

commands.md comes from the help of build/rollway, and api-versions.md from schema/. The text before
a page's first second-level heading is written by hand and stays.
"""
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import gen_wire

TOP = Path(__file__).resolve().parent.parent
FIRST_OWN_KEY = 10000  # requests that only Rollway has


def help_text(*command: str) -> str:
    program = TOP / os.environ.get("ROLLWAY_BUILD", "build") / "rollway"
    return subprocess.check_output([str(program), *command, "--help", "--color=never"], text=True)


def table(title: str, *columns: str) -> str:
    return f"\n## {title}\n\n| {' | '.join(columns)} |\n|{'---|' * len(columns)}"


def commands() -> Iterator[str]:
    yield table("Exit codes", "Code", "Meaning")
    codes = help_text("topic", "list").split("\nExit status:")[1]
    for code, meaning in re.findall(r"(?m)^ +(\d+)  (.*)", codes):
        yield f"| {code} | {meaning} |"
    for title, rows in re.findall(r"(?m)^([A-Z].*)\n((?:  .*\n)+)", help_text()):
        yield table(title, "Command", "Purpose")
        for name, summary in re.findall(r"(?m)^  (\S.*?)  +(.*)", rows):
            yield f"| `rollway {name}` | {summary} |"


def api_versions() -> Iterator[str]:
    yield table("Supported requests", "Key", "Request", "Lowest version", "Highest version")
    schemas = [gen_wire.File(str(p)) for p in TOP.glob("schema/*.txt") if p.stem != "errors"]
    for api in sorted((s for s in schemas if s.kind == "api"), key=lambda s: s.key):
        lowest, highest = api.advertised
        if highest >= 0 and api.key < FIRST_OWN_KEY:
            yield f"| {api.key} | {api.name} | {lowest} | {highest} |"


def main() -> None:
    for name, lines in ("commands", commands()), ("api-versions", api_versions()):
        page = TOP / "docs/reference" / f"{name}.md"
        present = page.read_text(encoding="utf-8")
        wanted = present.partition("\n## ")[0] + "\n".join(lines) + "\n"
        if "--check" not in sys.argv:
            page.write_text(wanted, encoding="utf-8")
        elif present != wanted:
            sys.exit(f"docs/reference/{name}.md is out of date: run python3 tools/reference.py")


if __name__ == "__main__":
    main()
