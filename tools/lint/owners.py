"""Each part of struct rw_log is changed only by the directory of src/log that owns it.

The compiler decides: it reads each directory with a copy of handle.h in which the other parts are
const. The struct may also have only so many flags; states that exclude each other are an enum.
"""
import re
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import common
import remembered

HANDLE = "src/log/handle.h"
FLAGS_MAX = 12
PART = re.compile(r"(?m)^    (struct \w+ \w+; +/\* owner: (\w+)/ \*/)$")
FLAGS = re.compile(r"(?m)^ +(?:_Atomic |atomic_)?bool ([\w, ]+);")
COMPILER = ["gcc", "-std=gnu17", "-fsyntax-only", "-Werror", "-ftrack-macro-expansion=0"]


def foreign_changes(top: str, handle: str, room: str, sources: list[str]) -> Iterator[str]:
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "log").mkdir()
        Path(folder, "log/handle.h").write_text(
            PART.sub(lambda part: part[0] if part[2] == room else "const " + part[1], handle))
        done = subprocess.run([*COMPILER, "-I", folder, "-I", "src", *sources], cwd=top,
                              capture_output=True, text=True, check=False)
    if done.returncode:
        yield from re.findall(r"(?m)^.*\berror: .*", done.stderr) or [done.stderr]


def main() -> None:
    top = common.root()
    found = common.Findings()
    handle = common.read(top, HANDLE)
    flags = sum(len(names.split(",")) for names in FLAGS.findall(handle))
    if flags > FLAGS_MAX:
        found.add(HANDLE, 1, f"{flags} boolean fields; at most {FLAGS_MAX} are allowed")
    headers = common.files(top, (".h",), ("src/base", "src/env", "src/batch", "src/log"))
    rooms: dict[str, list[str]] = {}
    for path in common.files(top, (".c",), ("src/log",)):
        if path.count("/") > 2:
            rooms.setdefault(path.split("/")[2], []).append(path)
    for room, sources in rooms.items():
        result = remembered.Result(top, [remembered.version_of("gcc")],
                                   [__file__, *headers, *sources])
        changes = [] if result.has_passed() else list(foreign_changes(top, handle, room, sources))
        for change in changes:
            found.add(f"src/log/{room}", 1, f"changes a part that it does not own: {change}")
        if not changes:
            result.remember_pass()
    found.exit()


if __name__ == "__main__":
    main()
