"""clang-tidy (.clang-tidy) on every C file that c_unchecked.txt does not name, and on such headers.

Needs a build, for the compiler's options and the generated headers (ROLLWAY_BUILD names another
folder). ROLLWAY_TIDY="FILE..." looks at these only. ROLLWAY_TIDY_NODES is how many states the
analyzer explores in a function, if not its default of 225000.
"""
import json
import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor

import common

UNCHECKED = "tools/lint/c_unchecked.txt"
FINDING = re.compile(r"(?m)^(\S+):(\d+):\d+: (warning|error): (.*)")
# For programs that tests compile themselves.
OWN_OPTIONS = ["--", "-std=gnu17", "-D_GNU_SOURCE", "-I../include", "-I../src"]


def main() -> None:
    top = common.root()
    build = os.path.join(top, os.environ.get("ROLLWAY_BUILD", "build"))
    unchecked = set(common.read(top, UNCHECKED).splitlines())
    checked = set(common.files(top, (".c", ".h"))) - unchecked
    sources = os.environ.get("ROLLWAY_TIDY", "").split() or [p for p in checked if p[-1] == "c"]

    nodes = os.environ.get("ROLLWAY_TIDY_NODES")
    budget = ["-Xclang", "-analyzer-config", "-Xclang", f"max-nodes={nodes}"] if nodes else []

    def name(path: str) -> str:
        return os.path.relpath(os.path.join(build, path), top)

    known = {name(e["file"]) for e in json.loads(common.read(build, "compile_commands.json"))}

    def findings(source: str) -> set[tuple[str, int, str]]:
        # gcc has judged the warnings, and some of its options are unknown here.
        command = ["clang-tidy-14", "--quiet", "--extra-arg=-w", os.path.join(top, source)]
        command += ["--extra-arg=" + word for word in budget]
        command += ["-p", build] if source in known else OWN_OPTIONS
        done = subprocess.run(command, cwd=build, capture_output=True, text=True)
        rows = {
            (name(path), int(line), text)
            for path, line, kind, text in FINDING.findall(done.stdout)
            if kind == "error" or name(path) in checked
        }
        return rows or ({(source, 1, done.stderr[-300:])} if done.returncode else set())

    found, told = common.Findings(), set[tuple[str, int, str]]()
    with ThreadPoolExecutor(int(os.environ.get("ROLLWAY_JOBS", os.cpu_count() or 1))) as pool:
        for rows in pool.map(findings, sorted(sources)):
            for row in sorted(rows - told):
                found.add(*row)
            told |= rows  # a header's come again with each file that includes it
    found.exit()


if __name__ == "__main__":
    main()
