"""Documents use the field's standard terms, so that a reader finds what they search for.

Code spans, code blocks and link targets are not checked, since released names keep their spelling.
With --commands, the help of the built program is checked instead.
"""
import os
import re
import subprocess
import sys

import common

# Only words that have no other meaning here. docs/internals/style.md has the whole list.
TERMS = {
    r"(?<!connection )refus(e[sd]?|ing|als?)": "reject, deny or fail",
    r"(un)?damage[sd]?": "corruption or corrupt",
    r"wrong bits?": "bit flip",
    r"(sub-?)?folders?": "directory",
    r"(go|goes|going|went) on": "continue or resume",
    r"lies? in": "is stored in",
    r"cold storage": "tiered storage",
    r"anew": "again, or recreate",
    r"time-outs?": "timeout",
    r"processor time": "CPU time",
    r"control groups?": "cgroup",
    r"in-sync sets?": "ISR",
    r"founding": "cluster bootstrap",
    r"(sets?|puts?) aside": "quarantine",
    r"the way back": "downgrade or failback",
    r"(stands?|stood) still": "stalled or idle",
    r"sick": "degraded",
    r"step(s|ped)? back": "resign leadership",
}
NOT_PROSE = re.compile(r"(?m)^ *```(?s:.*?)^ *```|(?<=\n\n)( {4}.*\n)+|`[^`]*`|\]\([^)]*\)")
WORDS = "|".join(TERMS).replace(" ", r"\s")
TERM = re.compile(rf"(?i)(?<![\w./=-])({WORDS})(?![\w/=]|[.-]\w)")


def check(found: common.Findings, name: str, text: str) -> None:
    prose = NOT_PROSE.sub(lambda code: "`" + "\n" * code[0].count("\n"), text)
    for match in TERM.finditer(prose):
        words = " ".join(match[0].lower().split())
        better = next(term for pattern, term in TERMS.items() if re.fullmatch(pattern, words))
        found.add(name, common.line_of(prose, match.start()), f'"{words}": write {better}')


def main() -> None:
    top = common.root()
    found = common.Findings()
    if "--commands" in sys.argv:
        program = os.path.join(top, os.environ.get("ROLLWAY_BUILD", "build"), "rollway")
        # A command's man page is generated from the same table as its --help.
        pages = subprocess.check_output([program, "__man"], text=True).splitlines()
        for words in [["--help"], *(["__man", page] for page in pages)]:
            text = subprocess.check_output([program, *words], text=True)
            check(found, " ".join(["rollway", *words]), text.replace("\\", ""))
    else:
        for path in common.files(top, (".md", ".scd")):
            check(found, path, common.read(top, path))
    found.exit()


if __name__ == "__main__":
    main()
